//! Answers which nodes have edges of a type, and how many of these edges the nodes of a label have.
//!
//! The node cache keeps the degrees of a slot's nodes for each direction and type that was asked for. They are made from the cached
//! lists of these nodes, so a slot that was written costs no more than it costs a statement that scans.

use std::sync::Arc;

use bytes::Bytes;
use kotoba_cache::summary::degrees_of_slot;
use kotoba_graph::count::{Incidence, KEYS_AT_ONCE};
use kotoba_graph::id::{EntityId, Slot};
use kotoba_graph::key::{self, DatabaseId};
use kotoba_graph::local::{Ids, MAX_JOINED_HALVES, Wanted};
use kotoba_graph::read::{Answer, Pair, Read, SlotScan};
use kotoba_state::store::StoreError;

use super::evaluate::Reader;
use super::summaries::Origin;

const ID_BYTES: usize = size_of::<u64>();
/// A summary holds a node and its degree, each in eight bytes, for every node whose degree is not zero.
const DEGREE_BYTES: usize = 2 * ID_BYTES;

fn set_slot(prefix: &mut [u8], slot: Slot) {
    prefix[..2].copy_from_slice(&slot.number().to_be_bytes());
}

/// Returns the number of each node in a summary, with its degree.
fn degrees_in(summary: &[u8]) -> impl Iterator<Item = (u64, u64)> {
    let entries = summary.as_chunks::<DEGREE_BYTES>().0.iter();
    entries
        .map(|entry| u128::from_be_bytes(*entry))
        .map(|both| ((both >> 64) as u64, both as u64))
}

/// Both lists ascend.
fn sum_of_degrees(summary: &[u8], nodes: &Ids) -> u64 {
    let mut nodes = nodes.iter().map(EntityId::number).peekable();
    let is_listed = |(node, _): &(u64, u64)| {
        while nodes.next_if(|other| other < node).is_some() {}
        nodes.peek() == Some(node)
    };
    degrees_in(summary).filter(is_listed).map(|(_, degree)| degree).sum()
}

impl Reader<'_> {
    pub(super) fn incident_nodes(&mut self, scan: &SlotScan, question: &Incidence) -> Result<Answer, StoreError> {
        // Each answer has a reader of its own, so together they could otherwise empty the cache.
        self.cache.stop_evicting();
        let mut list = Vec::new();
        key::put_halves_begin(
            &mut list,
            EntityId::for_node(0),
            question.is_out,
            Some(&question.edge_type),
        );
        let database = scan.database();
        let mut subject = degrees_of_slot(&database.stored(list));
        let label_prefix = |label: &String| database.stored(key::label_everywhere(label).in_slot(scan.first).0);
        let mut label = question.counted_label.as_ref().map(label_prefix);

        let last_key = self.cache.loaded_keys + KEYS_AT_ONCE;
        let (mut value, mut count, mut next) = (Vec::new(), 0, Some(scan.first));
        while let Some(slot) = next.filter(|slot| *slot <= scan.last) {
            set_slot(&mut subject, slot);
            if let Some(label) = &mut label {
                set_slot(label, slot);
                let nodes = self.nodes_under(label, &mut Origin::new())?;
                if !nodes.0.is_empty() {
                    count += sum_of_degrees(&self.degrees(slot, &subject, question)?, &nodes);
                }
            } else {
                let degrees = self.degrees(slot, &subject, question)?;
                value.extend(degrees_in(&degrees).flat_map(|(node, _)| node.to_be_bytes()));
            }
            next = slot.next();
            if self.cache.loaded_keys >= last_key || value.len() >= self.bytes_left {
                break;
            }
        }
        if label.is_some() {
            value.extend(count.to_be_bytes());
        }
        self.spend(value.len());
        let rest = next.and_then(|next| scan.within(next, Slot::LAST));
        let question = question.clone();
        Ok(Answer::Pairs {
            pairs: vec![(Bytes::new(), value.into())],
            more: Vec::from_iter(rest.map(|scan| Read::IncidentNodes { scan, question })),
        })
    }

    fn degrees(&mut self, slot: Slot, subject: &[u8], question: &Incidence) -> Result<Arc<[u8]>, StoreError> {
        if let Some(kept) = self.kept(subject) {
            return Ok(kept.bytes);
        }
        let (mut summary, mut origin, mut list) = (Vec::new(), Origin::new(), Vec::new());
        let database = DatabaseId::of(subject);
        let nodes = self.nodes_under(&database.stored(key::nodes_everywhere().in_slot(slot).0), &mut origin)?;
        self.cache.loaded_keys += nodes.iter().len() / 8;
        for node in nodes.iter() {
            list.clear();
            key::put_halves_begin(&mut list, node, question.is_out, Some(&question.edge_type));
            database.insert_prefix(&mut list, 0);
            let degree = self.length_of(&list, &mut origin)?;
            if degree > 0 {
                summary.extend([node.number(), degree as u64].map(u64::to_be_bytes).as_flattened());
            }
        }
        Ok(self.keep(subject, summary, &origin))
    }

    /// Returns the nodes of a slot, or those that have a label there.
    fn nodes_under(&mut self, prefix: &[u8], origin: &mut Origin) -> Result<Ids, StoreError> {
        let cached = self.cache.ids(self.view, prefix);
        if let Some((ids, since)) = cached.filter(|(_, since)| *since <= self.snapshot) {
            origin.since = origin.since.max(since);
            self.since = self.since.max(since);
            return Ok(ids);
        }
        let mut all = Vec::new();
        self.read_all(prefix, origin, |keys| {
            all.extend_from_slice(&Ids::pack(prefix, keys)?.0);
            Some(())
        })?;
        Ok(Ids(all.into()))
    }

    fn length_of(&mut self, list: &[u8], origin: &mut Origin) -> Result<usize, StoreError> {
        let wanted = Wanted {
            records: false,
            max_loaded: MAX_JOINED_HALVES,
        };
        let cached = self.cache.halves(self.view, list, wanted);
        if let Some((halves, since)) = cached.filter(|(_, since)| *since <= self.snapshot) {
            origin.since = origin.since.max(since);
            self.since = self.since.max(since);
            return Ok(halves.len());
        }
        let mut length = 0;
        self.read_all(list, origin, |keys| {
            length += keys.len();
            Some(())
        })?;
        Ok(length)
    }

    /// Gives all keys with a prefix, page by page. `take` returns none if a key is malformed.
    fn read_all(
        &mut self,
        prefix: &[u8],
        origin: &mut Origin,
        mut take: impl FnMut(&[Pair]) -> Option<()>,
    ) -> Result<(), StoreError> {
        let (mut next, end) = (Some(prefix.to_vec()), key::end_of(prefix));
        while let Some(from) = next {
            let (keys, resume) = self.keys_in(&from, &end, origin)?;
            self.cache.loaded_keys += keys.len();
            take(&keys).ok_or_else(|| StoreError::new("the key of a node or of a label is malformed"))?;
            // An intent makes the answer void.
            origin.may_be_kept &= self.blocked.is_empty();
            next = resume.filter(|_| self.blocked.is_empty());
        }
        Ok(())
    }
}
