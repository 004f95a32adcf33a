//! The values of a result.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::block::{edge_block, node_block_in_place};
use crate::cid::VersionCid;
use crate::id::EntityId;
use crate::value::{Properties, Value};

/// A map that is not empty allocates a node of a B-tree, which has room for eleven entries.
const MAP_NODE_BYTES: usize = 11 * (size_of::<String>() + size_of::<Value>());

/// One value of a row that a statement returns.
#[derive(Clone, Debug, PartialEq)]
pub enum Cell {
    /// Never a list or a map.
    Value(Value),
    List(Vec<Cell>),
    Map(BTreeMap<String, Cell>),
    Node(Arc<NodeCell>),
    Edge(Arc<EdgeCell>),
    Path(PathCell),
}

/// A node as its transaction sees it; one that was deleted has no labels and no properties.
#[derive(Clone, Debug, PartialEq)]
pub struct NodeCell {
    pub id: EntityId,
    pub labels: Vec<String>,
    pub properties: Properties,
    /// This is false if the transaction has deleted it.
    pub exists: bool,
}

/// An edge, likewise.
#[derive(Clone, Debug, PartialEq)]
pub struct EdgeCell {
    pub id: EntityId,
    pub edge_type: String,
    pub source: EntityId,
    pub target: EntityId,
    pub properties: Properties,
    pub exists: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub struct PathCell {
    pub start: Arc<NodeCell>,
    /// Each edge with the node that it leads to.
    pub hops: Vec<(Arc<EdgeCell>, Arc<NodeCell>)>,
}

impl NodeCell {
    /// Computes the content id. Most clients never ask for it.
    pub fn cid(&self) -> Option<VersionCid> {
        let labels = self.labels.iter().map(String::as_str);
        let block = || node_block_in_place(self.id, labels, &(&self.properties).into());
        self.exists.then(|| VersionCid::of_block(&block()))
    }
}

impl EdgeCell {
    /// Computes the content id.
    pub fn cid(&self) -> Option<VersionCid> {
        let block = || edge_block(self.id, &self.edge_type, self.source, self.target, &self.properties);
        self.exists.then(|| VersionCid::of_block(&block()))
    }
}

impl From<Value> for Cell {
    fn from(value: Value) -> Self {
        match value {
            Value::List(values) => Cell::List(values.into_iter().map(Cell::from).collect()),
            Value::Map(entries) => Cell::Map(entries.into_iter().map(|(key, value)| (key, value.into())).collect()),
            scalar => Cell::Value(scalar),
        }
    }
}

impl Cell {
    /// Returns none if it contains a node, an edge or a path.
    pub fn into_value(self) -> Option<Value> {
        Some(match self {
            Cell::Value(value) => value,
            Cell::List(cells) => Value::List(cells.into_iter().map(Cell::into_value).collect::<Option<_>>()?),
            Cell::Map(entries) => {
                let entry = |(key, cell): (String, Cell)| Some((key, cell.into_value()?));
                Value::Map(entries.into_iter().map(entry).collect::<Option<_>>()?)
            }
            Cell::Node(_) | Cell::Edge(_) | Cell::Path(_) => return None,
        })
    }

    /// Returns about how many bytes it takes on a wire.
    pub fn bytes(&self) -> usize {
        self.weigh(0)
    }

    /// Returns about how much memory a copy takes that shares nothing.
    pub fn memory(&self) -> usize {
        self.weigh(MAP_NODE_BYTES)
    }

    fn weigh(&self, map_bytes: usize) -> usize {
        let properties_bytes = |properties| properties_bytes(properties, map_bytes);
        size_of::<Cell>()
            + match self {
                Cell::Value(value) => value_bytes(value, map_bytes),
                Cell::List(cells) => cells.iter().map(|cell| cell.weigh(map_bytes)).sum(),
                Cell::Map(entries) => {
                    let entry = |(key, cell): (&String, &Cell)| key.len() + cell.weigh(map_bytes);
                    map_bytes * entries.len().min(1) + entries.iter().map(entry).sum::<usize>()
                }
                Cell::Node(node) => properties_bytes(&node.properties),
                Cell::Edge(edge) => properties_bytes(&edge.properties),
                Cell::Path(PathCell { start, hops }) => {
                    let all = hops
                        .iter()
                        .flat_map(|(edge, node)| [&edge.properties, &node.properties]);
                    all.chain([&start.properties]).map(properties_bytes).sum()
                }
            }
    }
}

/// Returns about how much memory the properties of an entity take.
pub fn properties_memory(properties: &Properties) -> usize {
    properties_bytes(properties, MAP_NODE_BYTES)
}

fn properties_bytes(properties: &Properties, map_bytes: usize) -> usize {
    let entry = |(key, value): (&String, &Value)| key.len() + size_of::<Value>() + value_bytes(value, map_bytes);
    size_of::<NodeCell>() + map_bytes * properties.len().min(1) + properties.iter().map(entry).sum::<usize>()
}

/// Beside the value itself.
fn value_bytes(value: &Value, map_bytes: usize) -> usize {
    match value {
        Value::String(text) => text.len(),
        Value::Bytes(bytes) => bytes.len(),
        Value::Vector(vector) => vector.bytes.len(),
        Value::List(values) => {
            size_of_val(values.as_slice()) + values.iter().map(|value| value_bytes(value, map_bytes)).sum::<usize>()
        }
        Value::Map(entries) => properties_bytes(entries, map_bytes),
        _ => 0,
    }
}
