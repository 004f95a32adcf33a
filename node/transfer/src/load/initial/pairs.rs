//! Gives the rows of a first load their ids, and turns them into the pairs that members store.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

use kotoba_backup::FIRST_LOAD_TIMESTAMP;
use kotoba_graph::id::{EntityId, SLOTS, Slot};
use kotoba_graph::key;
use kotoba_graph::record::{EdgeRecord, Format, Locator, NodeRecord};
use kotoba_proto::v1::{CreateEdge, CreateNode, Operation, operation};
use kotoba_proto::{ClusterError, RequestNumber};
use kotoba_state::kv::{LivePair, slot_of};
use kotoba_wire::properties_from;

use crate::load::reader::node_id;
use crate::load::sink::{Answer, Sink};
use crate::load::sort::BucketSort;

/// Pairs beyond this go into a temporary file.
const SORT_MEMORY_BYTES: usize = 64 << 20;
/// So many nodes in a row share a slot. Neighbours in a file are often read together.
const NODES_PER_SLOT: u64 = 64;

/// The pairs so far, by their slots.
pub(super) struct Pairs {
    pub sort: BucketSort,
    pub next_sequence: u64,
    encoded: Vec<u8>,
}

impl Default for Pairs {
    fn default() -> Self {
        Pairs {
            sort: BucketSort::new(SORT_MEMORY_BYTES),
            next_sequence: 1,
            encoded: Vec::new(),
        }
    }
}

/// The bits of the run's number are reversed, so that the nodes are spread evenly however few they are.
fn slot_of_node(sequence: u64) -> Slot {
    let run = (sequence / NODES_PER_SLOT) as u16;
    Slot::new(run.reverse_bits() >> (u16::BITS - SLOTS.ilog2())).expect("the shift leaves the bits of a slot")
}

fn invalid(error: impl ToString) -> ClusterError {
    ClusterError::Invalid(error.to_string())
}

impl Pairs {
    fn add(&mut self, operation: Operation) -> Result<EntityId, ClusterError> {
        let sequence = self.next_sequence;
        self.next_sequence += 1;
        match operation.kind {
            Some(operation::Kind::CreateNode(node)) => self.add_node(sequence, node),
            Some(operation::Kind::CreateEdge(edge)) => self.add_edge(sequence, edge),
            _ => unreachable!("a load only creates"),
        }
    }

    fn add_node(&mut self, sequence: u64, node: CreateNode) -> Result<EntityId, ClusterError> {
        let id = EntityId::for_node_in(slot_of_node(sequence), sequence);
        let properties = properties_from(node.properties).map_err(invalid)?;
        let record = NodeRecord::new(id, BTreeSet::from_iter(node.labels), properties).map_err(invalid)?;
        for label in &record.labels {
            self.put(&key::label(label, id), Vec::new())?;
        }
        self.put(&key::node(id), record.encode())?;
        Ok(id)
    }

    fn add_edge(&mut self, sequence: u64, edge: CreateEdge) -> Result<EntityId, ClusterError> {
        let [source, target] = [&edge.source, &edge.target]
            .map(|end| EntityId::from_number(node_id(end)).expect("the ends have their ids from this load"));
        let locator = Locator {
            edge_type: edge.r#type,
            source,
            target,
        };
        let id = EntityId::for_edge(sequence, source.slot());
        let properties = properties_from(edge.properties).map_err(invalid)?;
        let record = EdgeRecord::new(id, &locator, properties).map_err(invalid)?;
        self.put(&key::locator(id), locator.encode())?;
        self.put(&locator.in_half(id), Vec::new())?;
        self.put(&locator.out_half(id), record.encode())?;
        Ok(id)
    }

    fn put(&mut self, key: &[u8], mut value: Vec<u8>) -> Result<(), ClusterError> {
        Format::WithoutCid.convert(key, &mut value);
        let pair = LivePair {
            key,
            commit_ts: FIRST_LOAD_TIMESTAMP,
            value: &value,
        };
        self.encoded.clear();
        pair.put(&mut self.encoded);
        self.sort.push(slot_of(key).into(), &self.encoded).map_err(|error| {
            ClusterError::Refused(format!(
                "cannot sort in the temporary folder: {error}; set TMPDIR to a folder with enough space"
            ))
        })
    }
}

impl Sink for Mutex<Pairs> {
    async fn send(&self, _: RequestNumber, operations: Vec<Operation>) -> Result<Answer, ClusterError> {
        let mut pairs = self.lock().unwrap_or_else(PoisonError::into_inner);
        let ids = operations
            .into_iter()
            .map(|operation| pairs.add(operation).map(EntityId::number));
        Ok(Answer {
            ids: ids.collect::<Result<_, _>>()?,
            bookmark: 0,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn few_nodes_and_many_are_spread_evenly() {
        for (nodes, parts) in [(1_024, 16), (1 << 19, SLOTS)] {
            let mut counts = vec![0; parts.into()];
            for sequence in 0..nodes {
                counts[usize::from(slot_of_node(sequence).number() / (SLOTS / parts))] += 1;
            }
            assert!(counts.iter().all(|count| *count == nodes / u64::from(parts)));
        }
    }
}
