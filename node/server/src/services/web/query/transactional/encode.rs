//! Writes one row of a result in the formats `row` and `graph`.

use std::collections::BTreeMap;
use std::sync::Arc;

use kotoba_cypher::{Cell, EdgeCell, NodeCell, PathCell, temporal_text};
use kotoba_graph::id::EntityId;
use kotoba_graph::value::{Point, Properties, Value};
use serde::ser::{Serialize, SerializeMap, Serializer};
use serde_json::json;

use super::super::encode::{Encoded, element_id};
use super::super::json::Format;
use super::request::Wanted;

pub type Nodes = BTreeMap<EntityId, Arc<NodeCell>>;

/// An element of `data`.
pub struct Datum<'a> {
    pub row: &'a [Cell],
    pub wanted: Wanted,
    /// The graph takes the ends of its relationships from here, unless the row has them.
    pub ends: &'a Nodes,
}

impl Serialize for Datum<'_> {
    fn serialize<S: Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
        let mut object = out.serialize_map(None)?;
        if self.wanted.row {
            object.serialize_entry("row", &List(|| self.row.iter().map(Bare)))?;
            object.serialize_entry("meta", &List(|| leaves(self.row).map(Meta)))?;
        }
        if self.wanted.graph {
            object.serialize_entry("graph", &Graph::of(self.row).with_ends(self.ends))?;
        }
        object.end()
    }
}

/// A list whose elements are made while it is written.
struct List<F>(F);

impl<F: Fn() -> I, I: Iterator<Item: Serialize>> Serialize for List<F> {
    fn serialize<S: Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
        out.collect_seq(self.0())
    }
}

/// Returns the cells that are neither lists nor maps, also from inside of those.
fn leaves(row: &[Cell]) -> impl Iterator<Item = &Cell> {
    let mut pending = Vec::from_iter(row.iter().rev());
    std::iter::from_fn(move || {
        loop {
            match pending.pop()? {
                Cell::List(cells) => pending.extend(cells.iter().rev()),
                Cell::Map(entries) => pending.extend(entries.values().rev()),
                leaf => return Some(leaf),
            }
        }
    })
}

fn steps(path: &PathCell) -> impl Iterator<Item = Cell> {
    let hops = path.hops.iter();
    let hops = hops.flat_map(|(edge, node)| [Cell::Edge(edge.clone()), Cell::Node(node.clone())]);
    std::iter::once(Cell::Node(path.start.clone())).chain(hops)
}

/// A value in which a node or a relationship is only its properties.
struct Bare<'a, T>(&'a T);

impl Serialize for Bare<'_, Cell> {
    fn serialize<S: Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
        match self.0 {
            Cell::Value(value) => Bare(value).serialize(out),
            Cell::List(cells) => out.collect_seq(cells.iter().map(Bare)),
            Cell::Map(entries) => out.collect_map(entries.iter().map(|(key, cell)| (key, Bare(cell)))),
            Cell::Node(node) => Bare(&node.properties).serialize(out),
            Cell::Edge(edge) => Bare(&edge.properties).serialize(out),
            Cell::Path(path) => out.collect_seq(Vec::from_iter(steps(path)).iter().map(Bare)),
        }
    }
}

impl Serialize for Bare<'_, Properties> {
    fn serialize<S: Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
        out.collect_map(self.0.iter().map(|(key, value)| (key, Bare(value))))
    }
}

impl Serialize for Bare<'_, Value> {
    fn serialize<S: Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
        match self.0 {
            Value::List(values) => out.collect_seq(values.iter().map(Bare)),
            Value::Map(entries) => Bare(entries).serialize(out),
            Value::Bytes(bytes) => out.collect_seq(bytes.iter().map(|byte| byte.cast_signed())),
            Value::Point(point) => geo_json(point).serialize(out),
            time @ (Value::LocalTime(_) | Value::Time(_) | Value::LocalDateTime(_) | Value::DateTime(_)) => {
                temporal_text(time).map(as_java_writes_it).serialize(out)
            }
            other => Encoded(Format::Plain, other).serialize(out),
        }
    }
}

/// Java leaves out seconds that are zero, and writes a fraction with three, six or nine digits.
fn as_java_writes_it(mut time: String) -> String {
    let Some(minutes) = time.find(':') else {
        return time;
    };
    let (seconds, fraction) = (minutes + ":mm".len(), minutes + ":mm:ss".len());
    match time.get(fraction..).and_then(|rest| rest.strip_prefix('.')) {
        Some(rest) => {
            let digits = rest.bytes().take_while(u8::is_ascii_digit).count();
            time.insert_str(fraction + 1 + digits, &"0".repeat(digits.next_multiple_of(3) - digits));
        }
        None if time.get(seconds..fraction) == Some(":00") => time.replace_range(seconds..fraction, ""),
        None => {}
    }
    time
}

fn geo_json(Point { srid, x, y, z }: &Point) -> serde_json::Value {
    let (name, registry) = match srid {
        7203 => (Some("cartesian"), "sr-org"),
        9157 => (Some("cartesian-3d"), "sr-org"),
        4326 => (Some("wgs-84"), "epsg"),
        4979 => (Some("wgs-84-3d"), "epsg"),
        _ => (None, "epsg"),
    };
    let link = format!("https://spatialreference.org/ref/{registry}/{srid}/ogcwkt/");
    json!({
        "type": "Point",
        "coordinates": Vec::from_iter([x, y].into_iter().chain(z)),
        "crs": {"srid": srid, "name": name, "type": "link", "properties": {"href": link, "type": "ogcwkt"}},
    })
}

/// What the bare form of a cell does not tell.
struct Meta<'a>(&'a Cell);

impl Serialize for Meta<'_> {
    fn serialize<S: Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
        let entity = |id: EntityId, kind, exists: bool| json!({"id": id.to_signed_short(), "elementId": element_id(id), "type": kind, "deleted": !exists});
        let type_name = match self.0 {
            Cell::Node(node) => return entity(node.id, "node", node.exists).serialize(out),
            Cell::Edge(edge) => return entity(edge.id, "relationship", edge.exists).serialize(out),
            Cell::Path(path) => return out.collect_seq(Vec::from_iter(steps(path)).iter().map(Meta)),
            Cell::Value(Value::Date(_)) => "date",
            Cell::Value(Value::LocalTime(_)) => "localtime",
            Cell::Value(Value::Time(_)) => "time",
            Cell::Value(Value::LocalDateTime(_)) => "localdatetime",
            Cell::Value(Value::DateTime(_)) => "datetime",
            Cell::Value(Value::Duration(_)) => "duration",
            Cell::Value(Value::Point(_)) => "point",
            Cell::Value(_) | Cell::List(_) | Cell::Map(_) => return out.serialize_none(),
        };
        json!({"type": type_name}).serialize(out)
    }
}

/// The distinct nodes and relationships of a row.
#[derive(Default)]
pub struct Graph {
    nodes: Nodes,
    edges: BTreeMap<EntityId, Arc<EdgeCell>>,
}

impl Graph {
    pub fn of(row: &[Cell]) -> Self {
        let mut graph = Graph::default();
        leaves(row).for_each(|cell| graph.add(cell));
        graph
    }

    fn add(&mut self, cell: &Cell) {
        match cell {
            Cell::Node(node) => drop(self.nodes.insert(node.id, node.clone())),
            Cell::Edge(edge) => drop(self.edges.insert(edge.id, edge.clone())),
            Cell::Path(path) => steps(path).for_each(|step| self.add(&step)),
            Cell::Value(_) | Cell::List(_) | Cell::Map(_) => {}
        }
    }

    pub fn missing_ends(&self) -> Vec<EntityId> {
        let existing = self.edges.values().filter(|edge| edge.exists);
        let ends = existing.flat_map(|edge| [edge.source, edge.target]);
        ends.filter(|end| !self.nodes.contains_key(end)).collect()
    }

    fn with_ends(mut self, known: &Nodes) -> Self {
        let ends = self.missing_ends().into_iter().filter_map(|end| known.get(&end));
        self.nodes.extend(ends.map(|node| (node.id, node.clone())));
        self
    }
}

impl Serialize for Graph {
    fn serialize<S: Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
        let mut object = out.serialize_map(None)?;
        object.serialize_entry("nodes", &List(|| self.nodes.values().map(|node| Whole(&**node))))?;
        object.serialize_entry(
            "relationships",
            &List(|| self.edges.values().map(|edge| Whole(&**edge))),
        )?;
        object.end()
    }
}

/// A node or a relationship of a graph.
struct Whole<'a, T>(&'a T);

fn begin_entity<S: Serializer>(out: S, id: EntityId, exists: bool) -> Result<S::SerializeMap, S::Error> {
    let mut object = out.serialize_map(None)?;
    object.serialize_entry("id", &element_id(id))?;
    object.serialize_entry("elementId", &element_id(id))?;
    if !exists {
        object.serialize_entry("deleted", &true)?;
    }
    Ok(object)
}

impl Serialize for Whole<'_, NodeCell> {
    fn serialize<S: Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
        let node = self.0;
        let mut object = begin_entity(out, node.id, node.exists)?;
        if node.exists {
            object.serialize_entry("labels", &node.labels)?;
            object.serialize_entry("properties", &Bare(&node.properties))?;
        }
        object.end()
    }
}

impl Serialize for Whole<'_, EdgeCell> {
    fn serialize<S: Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
        let edge = self.0;
        let mut object = begin_entity(out, edge.id, edge.exists)?;
        if edge.exists {
            object.serialize_entry("type", &edge.edge_type)?;
            for (keys, end) in [
                (["startNode", "startNodeElementId"], edge.source),
                (["endNode", "endNodeElementId"], edge.target),
            ] {
                keys.iter()
                    .try_for_each(|key| object.serialize_entry(key, &element_id(end)))?;
            }
            object.serialize_entry("properties", &Bare(&edge.properties))?;
        }
        object.end()
    }
}
