//! What the members would refuse of a row, found where its line is known.

use std::collections::{BTreeMap, BTreeSet};

use kotoba_graph::block::{edge_block, node_block};
use kotoba_graph::id::EntityId;
use kotoba_graph::limits::{self, MAX_NAME_BYTES};
use kotoba_proto::v1::value::Kind;
use kotoba_proto::v1::{CreateEdge, CreateNode, Value};
use kotoba_wire::properties_from;
use prost::Message;

use super::error::RowError;

/// Below this no text, list or row is too long.
const SURELY_SHORT: usize = 64 << 10;

pub(super) fn check_node(node: &CreateNode) -> Result<(), RowError> {
    let are_labels_plain = node.labels.len() <= limits::MAX_LABELS && node.labels.iter().all(|label| fits(label));
    if are_labels_plain && is_plain(&node.properties, node.encoded_len()) {
        return Ok(());
    }
    let labels: BTreeSet<String> = node.labels.iter().cloned().collect();
    let properties = converted(&node.properties)?;
    limits::check_node(&labels, &properties).map_err(refused)?;
    limits::check_size(&node_block(EntityId::for_node(0), &labels, &properties)).map_err(refused)
}

pub(super) fn check_edge(edge: &CreateEdge) -> Result<(), RowError> {
    if is_plain(&edge.properties, edge.encoded_len()) && fits(&edge.r#type) {
        return Ok(());
    }
    let properties = converted(&edge.properties)?;
    limits::check_edge(&edge.r#type, &properties).map_err(refused)?;
    let node = EntityId::for_node(0);
    let id = EntityId::for_edge(0, node.slot());
    limits::check_size(&edge_block(id, &edge.r#type, node, node, &properties)).map_err(refused)
}

/// Whether nothing of it can be beyond a limit; most rows are not looked at any closer.
fn is_plain(properties: &BTreeMap<String, Value>, encoded_bytes: usize) -> bool {
    let is_scalar = |value: &Value| !matches!(value.kind, Some(Kind::List(_) | Kind::Map(_)));
    let is_flat = |value: &Value| match &value.kind {
        Some(Kind::List(list)) => list.values.iter().all(is_scalar),
        _ => is_scalar(value),
    };
    encoded_bytes < SURELY_SHORT
        && properties.len() <= limits::MAX_PROPERTIES
        && properties.iter().all(|(key, value)| fits(key) && is_flat(value))
}

fn fits(name: &str) -> bool {
    (1..=MAX_NAME_BYTES).contains(&name.len())
}

fn converted(properties: &BTreeMap<String, Value>) -> Result<kotoba_graph::value::Properties, RowError> {
    properties_from(properties.clone()).map_err(refused)
}

fn refused(error: impl std::fmt::Display) -> RowError {
    RowError::Entity(error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(label: &str, key: &str, value: Value) -> CreateNode {
        CreateNode {
            labels: vec![label.to_owned()],
            properties: [(key.to_owned(), value)].into(),
        }
    }

    #[test]
    fn what_members_refuse_is_found_before_it_is_sent() {
        assert_eq!(check_node(&node("Person", "name", "Ada".into())), Ok(()));
        let long = "x".repeat(1_100_000);
        for (node, told) in [
            (node(&"L".repeat(300), "name", 1.into()), "256"),
            (node("Person", &"k".repeat(300), 1.into()), "256"),
            (node("Person", "text", long.as_str().into()), "text"),
            (node("Person", "numbers", vec![1; 70_000].into()), "numbers"),
        ] {
            let refused = check_node(&node).unwrap_err().to_string();
            assert!(refused.contains(told), "{refused}");
        }
        let without_type = CreateEdge::default();
        assert!(check_edge(&without_type).is_err());
    }
}
