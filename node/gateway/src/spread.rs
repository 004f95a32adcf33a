//! Where the new nodes of a large request go. A partition takes a bounded proposal only, so that by their hashes alone the same
//! request would fit one time and not the next. Of more sequences than needed, those are chosen that fill the partitions evenly.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::Range;

use kotoba_graph::id::EntityId;
use kotoba_graph::operation::{EntityRef, Operation};
use kotoba_state::ids::PartitionId;

/// Spare sequences for each partition: the chance that one gets too few for its heavy nodes is negligible.
pub const SPARE_SEQUENCES: u64 = 32;

/// One sequence for each creation, in order. The heaviest node goes first, each to the partition that has least so far.
pub fn sequences(
    operations: &[Operation],
    sizes: &[usize],
    offered: Range<u64>,
    partition_of: impl Fn(EntityId) -> PartitionId,
) -> Vec<u64> {
    let mut partitions: BTreeMap<PartitionId, (usize, Vec<u64>)> = BTreeMap::new();
    for sequence in offered {
        partitions
            .entry(partition_of(EntityId::for_node(sequence)))
            .or_default()
            .1
            .push(sequence);
    }
    let mut weights: BTreeMap<usize, usize> = BTreeMap::new();
    for (at, (operation, size)) in operations.iter().zip(sizes).enumerate() {
        match stored_beside(at, operation) {
            EntityRef::Id(id) => partitions.entry(partition_of(id)).or_default().0 += size,
            EntityRef::Operation(creation) => *weights.entry(creation).or_default() += size,
        }
    }
    let creations = operations
        .iter()
        .enumerate()
        .filter(|(_, operation)| operation.creates());
    let mut weighed: Vec<_> = creations
        .map(|(at, _)| (at, weights.get(&at).copied().unwrap_or(0)))
        .collect();
    weighed.sort_by_key(|(_, weight)| Reverse(*weight));
    let mut chosen = BTreeMap::new();
    for (at, weight) in weighed {
        let open = partitions.values_mut().filter(|(_, sequences)| !sequences.is_empty());
        let (bytes, sequences) = open
            .min_by_key(|(bytes, _)| *bytes)
            .expect("a sequence is offered for every creation");
        *bytes += weight;
        chosen.insert(at, sequences.swap_remove(0));
    }
    chosen.into_values().collect()
}

/// The entity in whose partition an operation's properties are stored.
fn stored_beside(at: usize, operation: &Operation) -> EntityRef {
    match operation {
        Operation::CreateNode { .. } => EntityRef::Operation(at),
        Operation::CreateEdge { source, .. } => *source,
        Operation::UpdateNode { node, .. } | Operation::DeleteNode { node, .. } => *node,
        Operation::UpdateEdge { edge, .. } | Operation::DeleteEdge { edge, .. } => *edge,
    }
}
