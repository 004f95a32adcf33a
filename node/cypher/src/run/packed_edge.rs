//! Edges in a form that can be copied. A statement numbers the edge types that it meets.

use std::sync::{Arc, Mutex};

use kotoba_graph::id::EntityId;
use kotoba_graph::record::Locator;

use super::context::lock;
use crate::datum::Edge;
use crate::hashed::HashMap;

#[derive(Clone, Copy, Debug)]
pub struct PackedEdge {
    pub id: EntityId,
    pub source: EntityId,
    pub target: EntityId,
    pub edge_type: TypeNumber,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TypeNumber(u32);

#[derive(Default)]
pub struct EdgeTypes(Mutex<Names>);

#[derive(Default)]
struct Names {
    by_number: Vec<Arc<str>>,
    numbers: HashMap<Arc<str>, TypeNumber>,
}

impl PackedEdge {
    #[inline]
    pub fn other_end(&self, end: EntityId) -> EntityId {
        if self.source == end { self.target } else { self.source }
    }
}

impl EdgeTypes {
    pub fn number(&self, name: &str) -> TypeNumber {
        let mut names = lock(&self.0);
        if let Some(number) = names.numbers.get(name) {
            return *number;
        }
        let number = TypeNumber(names.by_number.len() as u32);
        let name = Arc::<str>::from(name);
        names.by_number.push(name.clone());
        names.numbers.insert(name, number);
        number
    }

    pub fn name(&self, number: TypeNumber) -> Arc<str> {
        lock(&self.0).by_number[number.0 as usize].clone()
    }

    pub fn pack(&self, id: EntityId, locator: &Locator) -> PackedEdge {
        PackedEdge {
            id,
            source: locator.source,
            target: locator.target,
            edge_type: self.number(&locator.edge_type),
        }
    }

    pub fn unpack(&self, edge: PackedEdge) -> Arc<Edge> {
        let locator = Locator {
            edge_type: lock(&self.0).by_number[edge.edge_type.0 as usize].to_string(),
            source: edge.source,
            target: edge.target,
        };
        Arc::new(Edge { id: edge.id, locator })
    }
}
