//! Virtual nodes and edges, which procedures make to describe a graph. They exist until their statement ends, have
//! negative ids, and are never stored.

use bytes::Bytes;
use kotoba_graph::id::EntityId;

use crate::changes::Entity;
use crate::error::{ErrorKind, Result};
use crate::meter::Charge;

pub struct VirtualGraph {
    /// The position of a record is the number of its id.
    records: Vec<Bytes>,
    charge: Charge,
}

impl VirtualGraph {
    pub fn new(charge: Charge) -> Self {
        VirtualGraph {
            records: Vec::new(),
            charge,
        }
    }

    /// Returns the id of the record that is added next.
    pub fn next_id(&self) -> EntityId {
        EntityId::for_virtual(self.records.len() as u64)
    }

    pub fn add(&mut self, record: Bytes) -> Result<()> {
        self.charge.add(size_of::<Bytes>() + record.len())?;
        self.records.push(record);
        Ok(())
    }

    pub fn record(&self, number: u64) -> Option<Bytes> {
        self.records.get(usize::try_from(number).ok()?).cloned()
    }
}

/// Refuses a write to a virtual entity, and an edge that has a virtual end.
pub fn check_is_real(entity: &Entity) -> Result<()> {
    let ids = match entity {
        Entity::Node(id) => [*id; 3],
        Entity::Edge(edge) => [edge.id, edge.locator.source, edge.locator.target],
    };
    if ids.iter().any(|id| id.virtual_number().is_some()) {
        let message = "a virtual node or relationship cannot be changed, deleted or connected to the graph";
        return Err(ErrorKind::EntityNotFound.error(message));
    }
    Ok(())
}
