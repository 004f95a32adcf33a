//! Reads that a member answers at once from its replicas and caches, and the packed forms in which it caches their answers.
//!
//! Members send these forms to each other from format level 3 on. They are never stored.

use std::ops::{Range, RangeInclusive};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::columns::{Column, ColumnName};
use crate::id::{EntityId, Slot};
use crate::read::Pair;

const ID_BYTES: usize = 8;
const HALF_BYTES: usize = 2 * ID_BYTES;
const OFFSET_BYTES: usize = 4;
/// A list of halves begins with its length and a flag for its records.
const HEADER_BYTES: usize = 5;

/// Prefetching is best for so many nodes at a time. They then stay in the processor's cache until they are used.
pub const PREFETCHED_NODES: usize = 256;
/// Prefetching fewer nodes gains nothing.
pub const MIN_PREFETCHED_NODES: usize = 32;

/// A long list is divided into so many chunks by the first byte of its far ends. The top bit of an id is zero.
pub const CHUNKS: u8 = 128;
/// A longer list is called huge. It is cached only in chunks, because joining them again after each write would take too long.
pub const MAX_JOINED_HALVES: usize = 1 << 18;

/// The graph at one snapshot, as far as it can be read without waiting.
///
/// A method returns none if it has no answer: the data is on another member, a transaction is writing it, a version is newer than
/// the snapshot, or a list is too long. The caller then uses an ordinary [`Read`](crate::read::Read).
pub trait LocalGraph: Send {
    /// Returns the record of a node that exists, which may be [lean](crate::large_values). It has been checked for damage.
    fn node(&mut self, id: EntityId) -> Option<Arc<[u8]>>;

    /// Returns what is stored under a key that holds large values, or the record of an edge.
    fn stored_value(&mut self, key: &[u8]) -> Option<Arc<[u8]>>;

    fn halves(&mut self, list: HalvesOf, wanted: Wanted) -> Option<Halves>;

    /// Returns a long list without records in ascending stretches, so that a write hides only the stretch that it touches.
    fn stretches(&mut self, list: HalvesOf) -> Option<Vec<Stretch>>;

    /// Caches one chunk of a list that the caller has read page by page.
    fn cache_chunk(&mut self, list: HalvesOf, number: u8, wanted: WantedChunk);

    /// Does the same as [`LocalGraph::node`], but does not read a state file.
    fn cached_node(&mut self, id: EntityId) -> Result<Option<Arc<[u8]>>, NeedsLoad>;

    /// Tells that the records of these nodes will be asked for next. This only makes those calls faster.
    fn prefetch_nodes(&mut self, _nodes: &[EntityId]) {}

    /// Does the same for the halves of these nodes.
    fn prefetch_halves(&mut self, _nodes: &[EntityId], _is_out: bool, _edge_type: &str) {}

    /// Tells that keys with these ascending prefixes will be loaded next, so that the disk can read several of them at a time.
    fn read_ahead(&mut self, _prefixes: Vec<Vec<u8>>) {}

    /// Returns whether the loads of recent statements have needed the disk.
    fn waits_for_disk(&self) -> bool {
        false
    }

    /// Returns at least all types of a node's outgoing or incoming edges, in ascending order.
    fn edge_types(&mut self, node: EntityId, is_out: bool) -> Option<Vec<String>>;

    /// Returns the ids of all keys that consist of this prefix and one id.
    fn ids(&mut self, prefix: &[u8]) -> Option<Ids>;

    /// Returns a column of a slot of which this member has a replica. A column is built when it is asked for the second time.
    fn column(&mut self, slot: Slot, name: ColumnName) -> Option<Column>;

    /// Returns true if the key is known to exist.
    fn has_key(&mut self, key: &[u8]) -> bool;

    /// Returns whether the last read had no answer, and the statement's next round will fetch one from another member.
    fn is_fetching(&self) -> bool;

    /// Returns whether reads in this slot can have an answer without a round.
    fn has_slot(&mut self, slot: Slot) -> bool;

    /// Returns false once the cache has had no room for what this reader has loaded.
    fn is_caching(&self) -> bool;

    /// Lets the next loads evict other entries, however much the statement has loaded before.
    fn resume_evicting(&mut self) {}

    /// Returns about how many keys were read from the store since the last call. A cache hit reads none.
    fn take_loaded_keys(&mut self) -> usize;

    /// Tells that a round has ended. More replicas and caches may be readable now.
    fn retry_replicas(&mut self);
}

/// A replica of this member probably has the answer, but its cache does not.
#[derive(Clone, Copy, Debug)]
pub struct NeedsLoad;

/// Names the edges of one node that have one direction and one type.
#[derive(Clone, Copy, Debug)]
pub struct HalvesOf<'a> {
    pub node: EntityId,
    pub is_out: bool,
    pub edge_type: &'a str,
}

#[derive(Clone, Copy, Debug)]
pub struct Wanted {
    /// Only out halves have records.
    pub records: bool,
    /// A longer list is given only if it is cached already.
    pub max_loaded: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct WantedChunk {
    /// A longer chunk is given only if it is cached already.
    pub max_loaded: usize,
    /// The reader has found more than [`MAX_JOINED_HALVES`] in the whole list.
    pub is_of_huge_list: bool,
}

/// Ids in ascending order.
#[derive(Clone, Debug)]
pub struct Ids(pub Arc<[u8]>);

/// The far ends and the ids of some edges in ascending order, and possibly their records.
#[derive(Clone, Debug)]
pub struct Halves(pub Arc<[u8]>);

/// Consecutive chunks of a long list.
#[derive(Debug)]
pub struct Stretch {
    pub chunks: RangeInclusive<u8>,
    /// This is none if the chunks need an ordinary read.
    pub halves: Option<Halves>,
}

impl Stretch {
    /// Takes all chunks of a list. Neighbours that are unknown become one stretch, and so need one read.
    pub fn all_of(chunks: &[Option<Halves>]) -> Vec<Stretch> {
        let mut next = 0;
        let runs = chunks.chunk_by(|one, other| one.is_none() && other.is_none());
        Vec::from_iter(runs.map(|run| {
            let first = next;
            next += run.len() as u8;
            Stretch {
                chunks: first..=next - 1,
                halves: run[0].clone(),
            }
        }))
    }
}

#[inline]
fn id_at(bytes: &[u8], at: usize) -> EntityId {
    let number = bytes[at..].first_chunk().map(|id| u64::from_be_bytes(*id));
    number
        .and_then(EntityId::from_number)
        .expect("ids are checked when they are packed")
}

#[inline]
fn number_at(bytes: &[u8], at: usize) -> usize {
    u32::from_le_bytes(*bytes[at..].first_chunk().expect("the list was packed here")) as usize
}

/// Searches ids that are in ascending order. One transaction gives its nodes consecutive ids, so that case is tried first.
#[inline]
pub(crate) fn position_among(ids: &[[u8; ID_BYTES]], id: EntityId) -> Option<usize> {
    let number_of = |own: &[u8; ID_BYTES]| u64::from_be_bytes(*own);
    let distance = usize::try_from(id.number().checked_sub(number_of(ids.first()?))?).ok()?;
    if ids.get(distance).map(number_of) == Some(id.number()) {
        return Some(distance);
    }
    ids.binary_search_by_key(&id.number(), number_of).ok()
}

/// Returns what follows the prefix of a key, if that is exactly so many ids.
fn ids_of(key: &[u8], prefix_bytes: usize, count: usize) -> Option<&[u8]> {
    let ids = key.get(prefix_bytes..).filter(|ids| ids.len() == count * ID_BYTES)?;
    Ids::is_well_formed(ids).then_some(ids)
}

impl Ids {
    /// Returns none if a key has another form.
    pub fn pack(prefix: &[u8], pairs: &[Pair]) -> Option<Self> {
        let mut bytes = Vec::with_capacity(pairs.len() * ID_BYTES);
        for (key, _) in pairs {
            bytes.extend_from_slice(ids_of(key, prefix.len(), 1)?);
        }
        Some(Ids(bytes.into()))
    }

    /// Checks bytes that another member has sent.
    pub fn is_well_formed(bytes: &[u8]) -> bool {
        let is_id = |id: &[u8; ID_BYTES]| EntityId::from_number(u64::from_be_bytes(*id)).is_some();
        let (ids, rest) = bytes.as_chunks();
        rest.is_empty() && ids.iter().all(is_id)
    }

    pub fn iter(&self) -> impl ExactSizeIterator<Item = EntityId> {
        self.0.chunks_exact(ID_BYTES).map(|id| id_at(id, 0))
    }

    #[inline]
    pub fn contains(&self, id: EntityId) -> bool {
        position_among(self.0.as_chunks().0, id).is_some()
    }
}

impl Halves {
    /// Returns none if a key has another form.
    pub fn pack(prefix: &[u8], pairs: &[Pair], with_records: bool) -> Option<Self> {
        let mut bytes = Vec::with_capacity(HEADER_BYTES + pairs.len() * HALF_BYTES);
        bytes.extend(u32::try_from(pairs.len()).ok()?.to_le_bytes());
        bytes.push(u8::from(with_records));
        for (key, _) in pairs {
            bytes.extend_from_slice(ids_of(key, prefix.len(), 2)?);
        }
        if with_records {
            let mut offset = bytes.len() + (pairs.len() + 1) * OFFSET_BYTES;
            for length in pairs.iter().map(|(_, record)| record.len()).chain([0]) {
                bytes.extend(u32::try_from(offset).ok()?.to_le_bytes());
                offset += length;
            }
            pairs.iter().for_each(|(_, record)| bytes.extend_from_slice(record));
        }
        Some(Halves(bytes.into()))
    }

    /// Joins lists without records, which follow each other in the order of their keys.
    pub fn join(parts: &[Halves]) -> Option<Self> {
        let count: usize = parts.iter().map(Halves::len).sum();
        let mut bytes = Vec::with_capacity(HEADER_BYTES + count * HALF_BYTES);
        bytes.extend(u32::try_from(count).ok()?.to_le_bytes());
        bytes.push(0);
        for part in parts {
            bytes.extend_from_slice(part.keys().as_flattened());
        }
        Some(Halves(bytes.into()))
    }

    /// Checks bytes that another member has sent.
    pub fn is_well_formed(bytes: &[u8]) -> bool {
        let Some((header, body)) = bytes.split_at_checked(HEADER_BYTES) else {
            return false;
        };
        let count = number_at(header, 0);
        let Some((keys, rest)) = body.split_at_checked(count * HALF_BYTES) else {
            return false;
        };
        let are_records_in_order = || {
            let offsets = (0..=count).map(|position| number_at(rest, position * OFFSET_BYTES));
            rest.len() >= (count + 1) * OFFSET_BYTES && offsets.chain([bytes.len()]).is_sorted()
        };
        Ids::is_well_formed(keys) && (header[HEADER_BYTES - 1] == 0 || are_records_in_order())
    }

    pub fn without_records(self) -> Self {
        if !self.has_records() {
            return self;
        }
        let mut bytes = self.0[..HEADER_BYTES + self.len() * HALF_BYTES].to_vec();
        bytes[HEADER_BYTES - 1] = 0;
        Halves(bytes.into())
    }

    #[inline]
    pub fn len(&self) -> usize {
        number_at(&self.0, 0)
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    pub fn has_records(&self) -> bool {
        self.0[HEADER_BYTES - 1] != 0
    }

    /// Returns the far end and the id of an edge.
    #[inline]
    pub fn get(&self, position: usize) -> (EntityId, EntityId) {
        let at = HEADER_BYTES + position * HALF_BYTES;
        (id_at(&self.0, at), id_at(&self.0, at + ID_BYTES))
    }

    #[inline]
    pub fn far_ends(&self) -> impl Iterator<Item = EntityId> {
        self.keys().iter().map(|half| id_at(half, 0))
    }

    /// Returns the positions of the edges that lead to a node.
    pub fn leading_to(&self, node: EntityId) -> Range<usize> {
        let far_end = |half: &[u8; HALF_BYTES]| (u128::from_be_bytes(*half) >> 64) as u64;
        let halves = self.keys();
        let start = halves.partition_point(|half| far_end(half) < node.number());
        start..start + halves[start..].partition_point(|half| far_end(half) == node.number())
    }

    /// Returns none if the list has no such edge, or no records.
    pub fn record(&self, far_end: EntityId, edge: EntityId) -> Option<&[u8]> {
        let wanted = u128::from(far_end.number()) << 64 | u128::from(edge.number());
        let found = self
            .keys()
            .binary_search_by_key(&wanted, |half| u128::from_be_bytes(*half));
        let position = found.ok().filter(|_| self.has_records())?;
        let at = HEADER_BYTES + self.len() * HALF_BYTES + position * OFFSET_BYTES;
        Some(&self.0[number_at(&self.0, at)..number_at(&self.0, at + OFFSET_BYTES)])
    }

    #[inline]
    fn keys(&self) -> &[[u8; HALF_BYTES]] {
        &self.0[HEADER_BYTES..].as_chunks().0[..self.len()]
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::key;

    #[test]
    fn packed_halves_give_their_edges_and_records() {
        let id = |number| EntityId::from_number(number).unwrap();
        let prefix = key::out_halves_begin(id(1), Some("T"));
        let pair = |(far, edge): (u64, u64)| {
            let key = key::out_half(id(1), "T", id(far), id(edge));
            (key.into(), vec![edge as u8; edge as usize].into())
        };
        let pairs = [(2, 9), (4, 0), (4, 3), (7, 1)].map(pair);
        let halves = Halves::pack(&prefix, &pairs, true).unwrap();
        assert_eq!((halves.len(), halves.get(2)), (4, (id(4), id(3))));
        assert_eq!(
            [1, 4, 7, 8].map(|far| halves.leading_to(id(far))),
            [0..0, 1..3, 3..4, 4..4]
        );
        assert_eq!(halves.record(id(4), id(3)), Some(&[3; 3][..]));
        assert_eq!(halves.record(id(7), id(1)), Some(&[1][..]));
        assert_eq!(halves.record(id(4), id(1)), None);
        let without_records = Halves::pack(&prefix, &pairs, false).unwrap();
        assert_eq!(without_records.record(id(4), id(3)), None);
        assert!(Halves::pack(&prefix[1..], &pairs, false).is_none());

        assert_eq!(halves.clone().without_records().0, without_records.0);
        for whole in [halves.0, without_records.0] {
            assert!(Halves::is_well_formed(&whole));
            assert!((0..whole.len()).all(|length| !Halves::is_well_formed(&whole[..length])));
        }
    }
}
