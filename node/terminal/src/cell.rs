//! A value of a result: for people, for programs, and as a field of CSV.

use kotoba_graph::value as graph;
use kotoba_proto::v1::cell::Kind;
use kotoba_proto::v1::{self, Cell, Edge, Node, Path};
use kotoba_proto::value::{Properties, to_json};
use kotoba_proto::{ClusterError, KotobaCluster};
use kotoba_wire::untagged;
use serde_json::{Value, json};

use crate::entity::{edge_record, node_record, table_json};
use crate::output::Record;

/// Nodes and edges are objects as other commands print them.
pub fn json(cell: &Cell) -> Value {
    let (node, edge) = (
        |node: &Node| entity(node_record(node.clone()), &node.cid),
        |edge: &Edge| entity(edge_record(edge.clone()), &edge.cid),
    );
    match &cell.kind {
        None => Value::Null,
        Some(Kind::Value(value)) => to_json(value),
        Some(Kind::List(list)) => list.cells.iter().map(json).collect(),
        Some(Kind::Map(map)) => map.cells.iter().map(|(key, cell)| (key.clone(), json(cell))).collect(),
        Some(Kind::Node(own)) => node(own),
        Some(Kind::Edge(own)) => edge(own),
        Some(Kind::Path(path)) => {
            json!({"nodes": Vec::from_iter(path.nodes.iter().map(node)), "edges": Vec::from_iter(path.edges.iter().map(edge))})
        }
    }
}

/// Runs a statement with few rows, and returns each row as an object.
pub async fn table(cluster: &KotobaCluster, statement: &str) -> Result<Vec<Value>, ClusterError> {
    let mut records = cluster.run(statement, Default::default()).await?;
    let mut rows = Vec::new();
    while let Some(row) = records.next().await? {
        rows.push(records.columns().iter().cloned().zip(row.iter().map(json)).collect());
    }
    Ok(rows)
}

/// Bolt tells no content id, and a deleted entity has none.
fn entity(record: Record, cid: &[u8]) -> Value {
    let mut json = record.to_json();
    if cid.is_empty() {
        json["cid"] = Value::Null;
    }
    json
}

/// Null is empty, and what has parts is JSON.
pub fn field(cell: &Cell) -> String {
    match json(cell) {
        Value::Null => String::new(),
        Value::String(text) => text,
        other => other.to_string(),
    }
}

/// As a pattern would have it; a string by itself has no quotes.
pub fn text(cell: &Cell) -> String {
    if let Some(Kind::Value(value)) = &cell.kind
        && let Value::String(text) = table_json(value)
    {
        return text;
    }
    literal(cell)
}

/// As Cypher would have it.
pub fn literal(cell: &Cell) -> String {
    match &cell.kind {
        None => Value::Null.to_string(),
        Some(Kind::Value(value)) => value_text(value),
        Some(Kind::List(list)) => format!("[{}]", Vec::from_iter(list.cells.iter().map(literal)).join(", ")),
        Some(Kind::Map(map)) => map_text(map.cells.iter().map(|(key, cell)| (key, literal(cell)))),
        Some(Kind::Node(node)) => node_text(node),
        Some(Kind::Edge(edge)) => edge_text(edge),
        Some(Kind::Path(path)) => path_text(path),
    }
}

fn value_text(value: &v1::Value) -> String {
    match (untagged(value), value.as_list(), value.as_map()) {
        (Some(graph::Value::Vector(vector)), ..) => vector.to_string(),
        (Some(graph::Value::Uuid(uuid)), ..) => format!("uuid('{uuid}')"),
        (_, Some(elements), _) => format!("[{}]", Vec::from_iter(elements.iter().map(value_text)).join(",")),
        (_, _, Some(entries)) => {
            let entries = entries
                .iter()
                .map(|(key, value)| format!("{}:{}", json!(key), value_text(value)));
            format!("{{{}}}", Vec::from_iter(entries).join(","))
        }
        _ => table_json(value).to_string(),
    }
}

fn map_text<'a>(entries: impl Iterator<Item = (&'a String, String)>) -> String {
    format!(
        "{{{}}}",
        Vec::from_iter(entries.map(|(key, value)| format!("{key}: {value}"))).join(", ")
    )
}

fn content(names: &[String], properties: &Properties) -> String {
    let names: String = names.iter().map(|name| format!(":{name}")).collect();
    let map =
        (!properties.is_empty()).then(|| map_text(properties.iter().map(|(key, value)| (key, value_text(value)))));
    format!("{names} {}", map.unwrap_or_default()).trim().to_owned()
}

fn node_text(node: &Node) -> String {
    format!("({})", content(&node.labels, &node.properties))
}

fn edge_text(edge: &Edge) -> String {
    format!("[{}]", content(std::slice::from_ref(&edge.r#type), &edge.properties))
}

fn path_text(path: &Path) -> String {
    let hops = path
        .edges
        .iter()
        .zip(path.nodes.iter().skip(1))
        .map(|(edge, to)| match edge.target == to.id {
            true => format!("-{}->{}", edge_text(edge), node_text(to)),
            false => format!("<-{}-{}", edge_text(edge), node_text(to)),
        });
    path.nodes.first().map(node_text).into_iter().chain(hops).collect()
}
