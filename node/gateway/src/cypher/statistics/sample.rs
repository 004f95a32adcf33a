//! Reads a sample of the nodes of a label. Slots are assigned by hashes, so the first nodes of each partition are as good as any.

use std::collections::BTreeMap;

use bytes::Bytes;
use kotoba_cypher::{SAMPLE_NODES, Sample};
use kotoba_graph::id::EntityId;
use kotoba_graph::key::{self, Key};
use kotoba_graph::read::{Read, SlotScan, edge_of_half};
use kotoba_graph::record::NodeRecord;
use kotoba_graph::value::Value;
use kotoba_transaction::Coordinator;

use super::read;

/// So many nodes are read in one round. Their records may have a mebibyte each.
const NODES_AT_ONCE: usize = 8;
const PAGE_KEYS: usize = 1_024;
/// Once a node is known to have so many edges of a type, the others are not counted.
const MAX_DEGREE: u64 = 1_024;
/// This bounds the work for a node with very many types.
const MAX_ROUNDS: usize = 8;
/// A larger record is sampled without its long values.
const MAX_RECORD_BYTES: usize = 1 << 10;
const MAX_TEXT_CHARACTERS: usize = 32;

/// The number of a node's edges, by whether they are outgoing and by type.
type Degrees = BTreeMap<(bool, String), u64>;

pub async fn of_label(coordinator: &Coordinator, label: &str) -> Option<Sample> {
    let mut sample = Sample::default();
    for nodes in first_nodes(coordinator, label).await?.chunks(NODES_AT_ONCE) {
        let gets = nodes.iter().map(|node| Read::Get { key: key::node(*node) });
        let records = read(coordinator, gets.collect()).await?;
        for (record, degrees) in records.into_iter().zip(degrees_of(coordinator, nodes).await?) {
            if let Some(record) = record.into_value().ok()?.and_then(shortened) {
                sample.add_node(record);
                for ((is_out, edge_type), count) in degrees {
                    sample.add_edges(&edge_type, is_out, count);
                }
            }
        }
    }
    Some(sample)
}

async fn first_nodes(coordinator: &Coordinator, label: &str) -> Option<Vec<EntityId>> {
    let share = SAMPLE_NODES.div_ceil(coordinator.own_partitions().len());
    // Nodes that were created together lie in one partition, which then has to give more than its share.
    let scan = SlotScan::everywhere(key::label_everywhere(label), SAMPLE_NODES.min(8 * share), true);
    let (pairs, _) = read(coordinator, vec![Read::ScanSlots(scan)])
        .await?
        .pop()?
        .into_pairs()
        .ok()?;
    let count = pairs.len().min(SAMPLE_NODES);
    let spread = (0..count).map(|position| match Key::decode(&pairs[position * pairs.len() / count].0) {
        Ok(Key::Label { node, .. }) => Some(node),
        _ => None,
    });
    spread.collect()
}

async fn degrees_of(coordinator: &Coordinator, nodes: &[EntityId]) -> Option<Vec<Degrees>> {
    let mut degrees = vec![Degrees::new(); nodes.len()];
    let mut unread = Vec::new();
    for (position, node) in nodes.iter().enumerate() {
        unread.push((position, true, key::out_halves(*node, None)));
        unread.push((position, false, key::in_halves(*node, None)));
    }
    for _ in 0..MAX_ROUNDS {
        if unread.is_empty() {
            break;
        }
        let scans = unread.iter().map(|(_, _, range)| Read::Scan {
            from: range.from.clone(),
            to: range.to.clone(),
            limit: Some(PAGE_KEYS),
            keys_only: true,
        });
        let pages = read(coordinator, scans.collect()).await?;
        for ((position, is_out, mut range), page) in std::mem::take(&mut unread).into_iter().zip(pages) {
            let (pairs, more) = page.into_pairs().ok()?;
            for (key, _) in &pairs {
                let edge_type = edge_of_half(key).ok()?.1.edge_type;
                let halves = if is_out { key::out_halves } else { key::in_halves };
                let end_of_type = || halves(nodes[position], Some(&edge_type)).to;
                let count = degrees[position].entry((is_out, edge_type.clone())).or_default();
                *count += 1;
                if pairs.last().is_some_and(|(last, _)| last == key) {
                    range.from = if *count >= MAX_DEGREE {
                        end_of_type()
                    } else {
                        key::successor(key)
                    };
                }
            }
            if !more.is_empty() && range.from < range.to {
                unread.push((position, is_out, range));
            }
        }
    }
    Some(degrees)
}

/// The result has a wrong content id, but nothing checks that of a sample.
fn shortened(record: Bytes) -> Option<Bytes> {
    if record.len() <= MAX_RECORD_BYTES {
        return Some(Bytes::copy_from_slice(&record));
    }
    let mut node = NodeRecord::decode(EntityId::for_node(0), &record).ok()?;
    for value in node.properties.values_mut() {
        match value {
            Value::String(text) => *text = text.chars().take(MAX_TEXT_CHARACTERS).collect(),
            Value::Bytes(bytes) => bytes.truncate(MAX_TEXT_CHARACTERS),
            Value::List(_) | Value::Map(_) | Value::Vector(_) => *value = Value::List(Vec::new()),
            _ => {}
        }
    }
    Some(Bytes::copy_from_slice(&node.encode()))
}
