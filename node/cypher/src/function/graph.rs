//! Functions of nodes, edges and paths.

use kotoba_graph::id::EntityId;

use super::{Arguments, Function, length};
use crate::datum::{Datum, Edge, Kinds, Path};
use crate::error::Result;
use crate::hashed::HashSet;

const ENTITY: &[Kinds] = &[Kinds::ENTITY];
const EDGE: &[Kinds] = &[Kinds::EDGE];
const PATH: &[Kinds] = &[Kinds::PATH];

pub const FUNCTIONS: &[Function] = &[
    Function::new("id", ENTITY, Kinds::INTEGER, |a| {
        Ok(short_id(a).map_or(Datum::Null, Datum::Integer))
    }),
    Function::new("elementId", ENTITY, Kinds::STRING, |a| {
        Ok(short_id(a).map_or(Datum::Null, |id| id.to_string().into()))
    }),
    Function::new("type", EDGE, Kinds::STRING, |a| {
        of_edge(a, |edge| edge.locator.edge_type.as_str().into())
    }),
    Function::new("startNode", EDGE, Kinds::NODE, |a| {
        of_edge(a, |edge| Datum::Node(edge.locator.source))
    }),
    Function::new("endNode", EDGE, Kinds::NODE, |a| {
        of_edge(a, |edge| Datum::Node(edge.locator.target))
    }),
    Function::new("length", PATH, Kinds::INTEGER, |a| {
        of_path(a, |path| length(path.edges.len()))
    }),
    Function::new("nodes", PATH, Kinds::LIST, |a| {
        of_path(a, |path| Ok(path.nodes().map(Datum::Node).collect()))
    }),
    Function::new("relationships", PATH, Kinds::LIST, |a| {
        of_path(a, |path| Ok(path.edges.iter().cloned().map(Datum::Edge).collect()))
    }),
];

/// The functions that read a record; the evaluator has their bodies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RecordPart {
    Labels,
    Keys,
    Properties,
    Cid,
}

pub const RECORD_PARTS: [(&str, RecordPart); 4] = [
    ("labels", RecordPart::Labels),
    ("keys", RecordPart::Keys),
    ("properties", RecordPart::Properties),
    ("cid", RecordPart::Cid),
];

impl RecordPart {
    pub fn named(name: &str) -> Option<Self> {
        RECORD_PARTS
            .into_iter()
            .find_map(|(own, found)| own.eq_ignore_ascii_case(name).then_some(found))
    }

    /// What it takes, and what it gives.
    pub fn signature(self) -> (Kinds, Kinds) {
        match self {
            RecordPart::Labels => (Kinds::NODE, Kinds::LIST),
            RecordPart::Keys => (Kinds::KEYED, Kinds::LIST),
            RecordPart::Properties => (Kinds::KEYED, Kinds::MAP),
            RecordPart::Cid => (Kinds::ENTITY, Kinds::STRING),
        }
    }
}

/// The entity that a value of `id()` or `elementId()` may name. Its caller still compares the two.
pub fn entity_of(id: &Datum) -> Option<EntityId> {
    let number = match id {
        Datum::Integer(integer) => u64::try_from(*integer).ok()?,
        Datum::Float(float) => *float as u64,
        other => other.as_str()?.parse().ok()?,
    };
    EntityId::from_short(number)
}

/// Returns the integer that has the digits of an element id.
pub fn numeric_element_id(id: &Datum) -> Option<Datum> {
    id.as_str()?.parse().ok().map(Datum::Integer)
}

/// Lists the values that equal an element id, so that an index finds what a comparison finds. No statement can call it.
pub static ELEMENT_ID_FORMS: Function = Function::new("elementIdForms", &[Kinds::STRING], Kinds::LIST, |a| {
    Ok(numeric_element_id(a.get(0))
        .into_iter()
        .chain([a.get(0).clone()])
        .collect())
});

fn short_id(arguments: &Arguments) -> Option<i64> {
    match arguments.get(0) {
        Datum::Node(id) => Some(id.to_signed_short()),
        Datum::Edge(edge) => Some(edge.id.to_signed_short()),
        _ => None,
    }
}

fn of_edge(arguments: &Arguments, part: fn(&Edge) -> Datum) -> Result<Datum> {
    match arguments.get(0) {
        Datum::Edge(edge) => Ok(part(edge)),
        _ => Ok(Datum::Null),
    }
}

fn of_path(arguments: &Arguments, part: fn(&Path) -> Result<Datum>) -> Result<Datum> {
    match arguments.get(0) {
        Datum::Path(path) => part(path),
        _ => Ok(Datum::Null),
    }
}

/// This tests `:$(labels)`. It takes the labels of an entity, the wanted ones, and whether one of them is enough.
pub static HAS_DYNAMIC_LABELS: Function = Function::new("a dynamic label", &[Kinds::ANY; 3], Kinds::BOOLEAN, |a| {
    if a.get(0).is_null() {
        return Ok(Datum::Null);
    }
    let wanted = a.get(1).as_names()?;
    let has = |name: &&str| a.get(0).as_elements().iter().any(|own| own.as_str() == Some(name));
    Ok(Datum::Boolean(if a.is_true(2) {
        wanted.iter().any(has)
    } else {
        wanted.iter().all(has)
    }))
})
.seeing_nulls();

/// This tests that a path repeats no node.
pub static IS_ACYCLIC: Function = Function::new("ACYCLIC", PATH, Kinds::BOOLEAN, |a| {
    of_path(a, |path| {
        Ok(Datum::Boolean(
            HashSet::from_iter(path.nodes()).len() > path.edges.len(),
        ))
    })
});
