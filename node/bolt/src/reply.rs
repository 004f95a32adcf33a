//! The messages of a member as its client reads them, in Bolt 5.0 to 5.6.

use std::sync::Arc;

use kotoba_graph::cell::{Cell, EdgeCell, NodeCell, PathCell};
use kotoba_graph::id::EntityId;
use kotoba_graph::value::Value;

use crate::pack::{FAILURE, IGNORED, RECORD, SUCCESS};
use crate::request::Metadata;
use crate::tag;
use crate::unpack::{Head, Malformed, Unpacker};

/// A plan has two levels for each of its operators.
const MAX_DEPTH: usize = 512;

#[derive(Debug, PartialEq)]
pub enum Reply {
    Success(Metadata),
    Record(Vec<Cell>),
    Ignored,
    Failure { code: String, message: String },
}

impl Reply {
    pub fn decode(message: &[u8]) -> Result<Self, Malformed> {
        let mut unpacker = Unpacker {
            rest: message,
            max_depth: MAX_DEPTH,
        };
        let Head::Structure(tag, count) = unpacker.head()? else {
            return Err(Malformed::Marker(message[0]));
        };
        let reply = match (tag, count) {
            (IGNORED, 0) => Some(Reply::Ignored),
            (RECORD, 1) => list(cell(&mut unpacker, 1)?).map(Reply::Record),
            (SUCCESS | FAILURE, 1) => match unpacker.value(1)? {
                Value::Map(metadata) if tag == SUCCESS => Some(Reply::Success(metadata)),
                Value::Map(metadata) => failure(metadata),
                _ => None,
            },
            _ => None,
        };
        reply
            .filter(|_| unpacker.rest.is_empty())
            .ok_or(Malformed::Message(tag))
    }
}

fn failure(mut metadata: Metadata) -> Option<Reply> {
    let code = metadata.remove("code").or_else(|| metadata.remove("neo4j_code"))?;
    match (code, metadata.remove("message")?) {
        (Value::String(code), Value::String(message)) => Some(Reply::Failure { code, message }),
        _ => None,
    }
}

fn cell(unpacker: &mut Unpacker, depth: usize) -> Result<Cell, Malformed> {
    let before = *unpacker;
    let cells = |unpacker: &mut Unpacker, count| {
        (0..count)
            .map(|_| cell(unpacker, depth + 1))
            .collect::<Result<Vec<_>, _>>()
    };
    Ok(match unpacker.head()? {
        _ if depth > MAX_DEPTH => return Err(Malformed::Depth),
        Head::List(count) => Cell::List(cells(unpacker, count)?),
        Head::Map(count) => {
            let entry = |_| match unpacker.value(depth + 1)? {
                Value::String(key) => Ok((key, cell(unpacker, depth + 1)?)),
                _ => Err(Malformed::Text),
            };
            Cell::Map((0..count).map(entry).collect::<Result<_, _>>()?)
        }
        Head::Structure(tag::PATH, count) => path(cells(unpacker, count)?).ok_or(Malformed::Structure(tag::PATH))?,
        Head::Structure(tag @ (tag::NODE | tag::RELATIONSHIP | tag::UNBOUND_RELATIONSHIP), count) => {
            entity(tag, &unpacker.values(count, depth + 1)?).ok_or(Malformed::Structure(tag))?
        }
        _ => {
            *unpacker = before;
            Cell::Value(unpacker.value(depth)?)
        }
    })
}

fn entity(tag: u8, fields: &[Value]) -> Option<Cell> {
    use Value::{List, Map};
    let edge = |id, source, target, edge_type: &String, properties: &Metadata| {
        let (edge_type, properties) = (edge_type.clone(), properties.clone());
        Cell::Edge(Arc::new(EdgeCell {
            id,
            edge_type,
            source,
            target,
            properties,
            exists: true,
        }))
    };
    Some(match (tag, fields) {
        (tag::NODE, [number, List(labels), Map(properties), text]) => Cell::Node(Arc::new(NodeCell {
            id: id(number, text)?,
            labels: labels
                .iter()
                .map(|label| string(label).cloned())
                .collect::<Option<_>>()?,
            properties: properties.clone(),
            exists: true,
        })),
        (tag::RELATIONSHIP, [number, from, to, name, Map(properties), text, from_text, to_text]) => edge(
            id(number, text)?,
            id(from, from_text)?,
            id(to, to_text)?,
            string(name)?,
            properties,
        ),
        // Its path knows its ends.
        (tag::UNBOUND_RELATIONSHIP, [number, name, Map(properties), text]) => {
            let own = id(number, text)?;
            edge(own, own, own, string(name)?, properties)
        }
        _ => return None,
    })
}

fn path(fields: Vec<Cell>) -> Option<Cell> {
    let [nodes, edges, positions] = <[Cell; 3]>::try_from(fields).ok()?.map(list);
    let (nodes, edges, positions) = (nodes?, edges?, positions?);
    let node = |position: i64| match nodes.get(usize::try_from(position).ok()?)? {
        Cell::Node(node) => Some(node.clone()),
        _ => None,
    };
    let mut path = PathCell {
        start: node(0)?,
        hops: Vec::new(),
    };
    for hop in positions.chunks(2) {
        let [
            Cell::Value(Value::Integer(number)),
            Cell::Value(Value::Integer(position)),
        ] = hop
        else {
            return None;
        };
        let Cell::Edge(edge) = edges.get((number.unsigned_abs() as usize).checked_sub(1)?)? else {
            return None;
        };
        let (from, to) = (
            path.hops.last().map_or(&path.start, |(_, node)| node).id,
            node(*position)?,
        );
        let (source, target) = if *number > 0 { (from, to.id) } else { (to.id, from) };
        path.hops.push((
            Arc::new(EdgeCell {
                source,
                target,
                ..EdgeCell::clone(edge)
            }),
            to,
        ));
    }
    Some(Cell::Path(path))
}

/// An id comes as a number, and as the text of that number.
fn id(number: &Value, text: &Value) -> Option<EntityId> {
    let short = string(text)?.parse().ok()?;
    EntityId::from_signed_short(short).filter(|_| *number == Value::Integer(short))
}

fn string(value: &Value) -> Option<&String> {
    match value {
        Value::String(text) => Some(text),
        _ => None,
    }
}

fn list(cell: Cell) -> Option<Vec<Cell>> {
    match cell {
        Cell::List(cells) => Some(cells),
        _ => None,
    }
}
