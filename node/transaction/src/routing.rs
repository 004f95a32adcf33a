//! Finds the partitions of keys, spans and reads, and asks again where a partition has been split or merged.
//!
//! A key lies in the partition of its slot, with one exception. The entries of a plain index begin with the first slot of a
//! founding partition, and lie in the partition of their entity. A split therefore changes no key, and a range of such entries
//! is spread over all partitions that have come from the founding one.
//!
//! Each partition has its own copies of the fences and the markers, in its first slot. A merge keeps those of its first parent.

use std::collections::{BTreeMap, BTreeSet};

use kotoba_graph::id::Slot;
use kotoba_graph::key::index::{self, follow_their_entities, follows_its_entity};
use kotoba_graph::key::{DatabaseId, SlotRange};
use kotoba_graph::placement::DatabaseSlots;
use kotoba_graph::read::{Answer, Read, SlotScan};
use kotoba_state::ids::PartitionId;
use kotoba_state::kv::{Decided, Key, SLOT_BYTES, Span, TxnId, slot_of};
use kotoba_state::placement::Layout;

use crate::boundary::{CallError, Partitions};
use crate::message::{Failure, Reply, Request};

/// Returns the slot that decides which partition has a key.
pub fn home_slot(layout: &Layout, key: &[u8]) -> u16 {
    index::home_slot(key, |slot| layout.founding_slots(slot))
}

pub fn partition_of_key(layout: &Layout, key: &[u8]) -> PartitionId {
    layout.partition_of(home_slot(layout, key))
}

/// Returns whether each partition has its own copy of a key.
pub(crate) fn has_copies(key: &[u8]) -> bool {
    index::is_fence(key) || index::index_of_marker(key).is_some()
}

/// Returns the partition of a key, with the key under which that partition has it.
///
/// The slot of a copy may have begun a partition that has since been merged. The child's own copy then stands for it.
fn locate(layout: &Layout, mut key: Key) -> (PartitionId, Key) {
    let partition = partition_of_key(layout, &key);
    if has_copies(&key) {
        key[..SLOT_BYTES].copy_from_slice(&layout.slots_of(partition).0.to_be_bytes());
    }
    (partition, key)
}

/// Returns whether a range that begins with this key can lie in several partitions.
pub(crate) fn is_spread(layout: &Layout, from: &[u8]) -> bool {
    layout.has_split() && follows_its_entity(from)
}

/// Returns the stored form of a span of plain keys.
pub(crate) fn stored_span(database: DatabaseId, span: Span) -> Span {
    match span {
        Span::Key(key) => Span::Key(database.stored(key)),
        Span::Range { from, to } => Span::Range {
            from: database.stored(from),
            to: database.stored(to),
        },
        Span::Slots {
            first,
            last,
            suffix_from,
            suffix_to,
        } => {
            let SlotRange { suffix_from, suffix_to } = database.stored_range(SlotRange { suffix_from, suffix_to });
            Span::Slots {
                first,
                last,
                suffix_from,
                suffix_to,
            }
        }
    }
}

/// Does the same as [`spread`], and leaves out the parts of ranges in which a database with these slots can have no key.
pub(crate) fn spread_within(layout: &Layout, slots: DatabaseSlots, span: Span) -> Vec<(PartitionId, Span)> {
    let keeps_all = slots == DatabaseSlots::ALL || matches!(span, Span::Key(_));
    let mut parts = spread(layout, span);
    parts.retain(|(partition, _)| keeps_all || slots.overlaps(layout.slots_of(*partition)));
    parts
}

/// Cuts a span at the borders of partitions.
pub fn spread(layout: &Layout, span: Span) -> Vec<(PartitionId, Span)> {
    match span {
        Span::Key(key) => {
            let (partition, key) = locate(layout, key);
            vec![(partition, Span::Key(key))]
        }
        Span::Range { ref from, .. } if is_spread(layout, from) => {
            let (first, last) = layout.founding_slots(slot_of(from));
            layout
                .within(first, last)
                .map(|partition| (partition, span.clone()))
                .collect()
        }
        Span::Range { ref from, .. } => vec![(layout.partition_of(slot_of(from)), span)],
        Span::Slots {
            first,
            last,
            suffix_from,
            suffix_to,
        } => {
            let is_of_entries = follow_their_entities(&suffix_from);
            let owners = if is_of_entries { &layout.original() } else { layout };
            let mut parts = Vec::new();
            for (low, high) in owners.within(first, last).map(|owner| layout.slots_of(owner)) {
                let part = Span::Slots {
                    first: first.max(low),
                    last: last.min(high),
                    suffix_from: suffix_from.clone(),
                    suffix_to: suffix_to.clone(),
                };
                parts.extend(layout.within(low, high).map(|partition| (partition, part.clone())));
            }
            parts
        }
    }
}

/// Gives `put` the part of a read that each partition answers.
pub(crate) fn spread_read(layout: &Layout, read: Read, put: &mut dyn FnMut(PartitionId, Read)) {
    match read {
        Read::Get { key } => {
            let (partition, key) = locate(layout, key);
            put(partition, Read::Get { key });
        }
        Read::Within { first, last, scan } => spread_entries(layout, (first.number(), last.number()), &scan, put),
        Read::Scan { ref from, .. } | Read::ScanBack { ref from, .. } if is_spread(layout, from) => {
            spread_entries(layout, layout.founding_slots(slot_of(from)), &read, put);
        }
        Read::Scan { ref from, .. } | Read::ScanBack { ref from, .. } | Read::Ends { of: ref from, .. } => {
            put(layout.partition_of(slot_of(from)), read);
        }
        Read::ScanSlots(scan) if layout.has_split() && follow_their_entities(&scan.range.suffix_from) => {
            for (founding, part) in cut(&layout.original(), &scan) {
                spread_entries(layout, layout.slots_of(founding), &Read::ScanSlots(part), put);
            }
        }
        Read::ScanSlots(scan) => cut(layout, &scan).for_each(|(partition, part)| put(partition, Read::ScanSlots(part))),
        Read::Count(scan) => cut(layout, &scan).for_each(|(partition, part)| put(partition, Read::Count(part))),
        Read::IncidentNodes { scan, question } => {
            for (partition, scan) in cut(layout, &scan) {
                let question = question.clone();
                put(partition, Read::IncidentNodes { scan, question });
            }
        }
        Read::Search { entries, question } => {
            for (partition, entries) in cut(layout, &entries) {
                for entries in parts_of_search(layout, partition, &entries) {
                    let question = question.clone();
                    put(partition, Read::Search { entries, question });
                }
            }
        }
    }
}

/// After a merge, a partition may have more slots than the scan asks for. The scan then keeps its bounds.
fn spread_entries(layout: &Layout, (first, last): (u16, u16), scan: &Read, put: &mut dyn FnMut(PartitionId, Read)) {
    for partition in layout.within(first, last) {
        let (own_first, own_last) = layout.slots_of(partition);
        let (first, last) = as_slots((first.max(own_first), last.min(own_last)));
        let scan = Box::new(scan.clone());
        put(partition, Read::Within { first, last, scan });
    }
}

/// Removes the index entries that a partition has answered beyond the bounds of a read.
///
/// A scan that began before a merge continues once for each parent, and each continuation must give only that parent's entries.
pub(crate) fn keep_to_bounds(layout: &Layout, partition: PartitionId, read: &Read, answer: &mut Answer) {
    if let (Read::Within { first, last, .. }, Answer::Pairs { pairs, .. }) = (read, answer)
        && (*first, *last) != slots_of(layout, partition)
    {
        pairs.retain(|(key, _)| (first.number()..=last.number()).contains(&home_slot(layout, key)));
    }
}

fn cut(layout: &Layout, scan: &SlotScan) -> impl Iterator<Item = (PartitionId, SlotScan)> {
    let partitions = layout.within(scan.first.number(), scan.last.number());
    partitions.filter_map(|partition| {
        let (first, last) = slots_of(layout, partition);
        Some((partition, scan.within(first, last)?))
    })
}

/// A part always ends at the same slot, because a replica names the cached rows of the part by that slot.
fn parts_of_search(layout: &Layout, partition: PartitionId, entries: &SlotScan) -> impl Iterator<Item = SlotScan> {
    let parts = layout.parts_of(partition);
    parts.filter_map(|(first, last)| entries.within(Slot::new(first)?, Slot::new(last)?))
}

fn slots_of(layout: &Layout, partition: PartitionId) -> (Slot, Slot) {
    as_slots(layout.slots_of(partition))
}

fn as_slots((first, last): (u16, u16)) -> (Slot, Slot) {
    (
        Slot::new(first).unwrap_or(Slot::LAST),
        Slot::new(last).unwrap_or(Slot::LAST),
    )
}

/// Asks the leader of the partition that has a key.
pub async fn call_by_key(partitions: &dyn Partitions, key: &[u8], request: Request) -> Result<Reply, CallError> {
    loop {
        let partition = partition_of_key(&partitions.layout(), key);
        match partitions.call(partition, request.clone()).await {
            Err(CallError::Failed(Failure::Ended(_))) => {}
            answer => return answer,
        }
    }
}

/// Asks the leaders of all partitions. The replies cover every slot, some of them twice after a merge.
pub async fn call_everywhere(partitions: &dyn Partitions, request: Request) -> Result<Vec<Reply>, CallError> {
    let mut left = BTreeSet::from_iter(partitions.all());
    let mut replies = Vec::new();
    while !left.is_empty() {
        let requests = std::mem::take(&mut left)
            .into_iter()
            .map(|partition| (partition, request.clone()));
        for answer in partitions.call_all(requests.collect()).await {
            match answer {
                Err(CallError::Failed(Failure::Ended(parent))) => left.extend(successors(partitions, parent)),
                answer => replies.push(answer?),
            }
        }
    }
    Ok(replies)
}

/// Returns the partitions that serve in the place of one that has ended.
pub fn successors(partitions: &dyn Partitions, parent: PartitionId) -> Vec<PartitionId> {
    partitions.layout().overlapping(parent).collect()
}

/// Resolves a transaction's intents in these slots, and returns the slots in which none is left.
pub(crate) async fn resolve_intents(
    partitions: &dyn Partitions,
    txn: TxnId,
    decided: Decided,
    mut left: BTreeSet<u16>,
) -> BTreeSet<u16> {
    let mut resolved = BTreeSet::new();
    while !left.is_empty() {
        let (layout, mut grouped) = (partitions.layout(), BTreeMap::<PartitionId, Vec<u16>>::new());
        for slot in std::mem::take(&mut left) {
            grouped.entry(layout.partition_of(slot)).or_default().push(slot);
        }
        let requests = grouped
            .keys()
            .map(|partition| (*partition, Request::Resolve { txn, decided }));
        let replies = partitions.call_all(requests.collect()).await;
        for (slots, reply) in grouped.into_values().zip(replies) {
            match reply {
                Ok(Reply::Resolved) => resolved.extend(slots),
                // After a split or a merge, the intents may be in the children.
                Ok(Reply::PartlyResolved) | Err(CallError::Failed(Failure::Ended(_))) => left.extend(slots),
                Ok(_) | Err(_) => {}
            }
        }
    }
    resolved
}

#[cfg(test)]
mod tests {
    use kotoba_graph::key::index::Prefix;

    use super::*;

    /// Returns the first and the last slot of each part of a search that begins at a slot.
    fn searched_slots(partitions: u32, first: u16) -> Vec<(u16, u16)> {
        let everywhere = SlotScan::everywhere(Prefix::of_search(1).range(&[]), 0, false);
        let search = Read::Search {
            entries: everywhere.within(Slot::new(first).unwrap(), Slot::LAST).unwrap(),
            question: Default::default(),
        };
        let mut parts = Vec::new();
        spread_read(&Layout::founded(partitions), search, &mut |_, part| match part {
            Read::Search { entries, .. } => parts.push((entries.first.number(), entries.last.number())),
            other => panic!("{other:?} is no search"),
        });
        parts
    }

    #[test]
    fn a_search_of_few_partitions_has_the_parts_of_a_search_of_sixteen() {
        for partitions in [1, 2, 4, 8] {
            assert_eq!(searched_slots(partitions, 0), searched_slots(16, 0));
            assert_eq!(searched_slots(partitions, 300), searched_slots(16, 300));
        }
    }

    #[test]
    fn the_parts_of_a_search_cover_every_slot_once() {
        for partitions in 1..=70 {
            let parts = searched_slots(partitions, 0).into_iter();
            let slots = parts.flat_map(|(first, last)| first..=last);
            assert!(slots.eq(0..=Slot::LAST.number()), "{partitions} partitions");
        }
    }
}
