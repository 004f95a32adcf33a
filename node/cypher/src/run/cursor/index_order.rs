//! Reads an index in the order of its values, by merging the entries of all slots that hold a part of it.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::collections::btree_map::OccupiedEntry;
use std::mem;

use kotoba_graph::id::Slot;
use kotoba_graph::key::index::{ordered_part, without_slot};
use kotoba_graph::read::{Pair, Read};
use kotoba_graph::schema;

use super::Cursor;
use super::lookup::entity_of_entry;
use crate::changes::Entity;
use crate::datum::Datum;
use crate::error::Result;
use crate::meter::Charge;
use crate::plan::{IndexOrder, Lookup};
use crate::run::adjacency::limited;
use crate::run::batch::{Batch, Vector};
use crate::run::context::{Context, lock};
use crate::run::evaluate::row_count;
use crate::run::join::{Boxed, join};

const ENTRY_BYTES: usize = 128;
/// Each slot gives at least so many entries, because a further round costs more than they do.
const LEAST_SHARE: usize = 8;
/// That share is smaller if the slots together would give more than this.
const MAX_SPARE_ENTRIES: usize = 256;
/// A SKIP passes over its entries in pages of these sizes.
const MIN_SKIPPED_PAGE: usize = 16;
const MAX_SKIPPED_PAGE: usize = 4_096;

pub struct Merge<'a> {
    context: &'a Context,
    lookup: &'a Lookup,
    order: &'a IndexOrder,
    /// The entities that the transaction has written.
    own: Vec<Entity>,
    /// The rest of each slot.
    unread: Vec<Read>,
    /// Entities by their entries without the slot.
    found: BTreeMap<Vec<u8>, Entity>,
    /// The number of entries that were passed over, once that is done.
    skipped: Option<usize>,
    rank: i64,
    ranked_value: Vec<u8>,
    charge: Charge,
}

impl<'a> Merge<'a> {
    pub fn new(context: &'a Context, lookup: &'a Lookup, order: &'a IndexOrder, entries: &schema::Lookup) -> Self {
        let slots: Vec<Slot> = if entries.is_hashed {
            context.schema.options.slots.iter().collect()
        } else {
            context.schema.entry_slots().collect()
        };
        let mut own = Vec::new();
        let mut unread = Vec::new();
        for (range, _) in &entries.ranges {
            own.extend(lock(&context.changes).indexed(range));
            for (from, to) in slots.iter().map(|slot| range.in_slot(*slot)) {
                unread.push(if order.descends {
                    Read::ScanBack { from, to, limit: 1 }
                } else {
                    Read::Scan {
                        from,
                        to,
                        limit: None,
                        keys_only: false,
                    }
                });
            }
        }
        Merge {
            context,
            lookup,
            order,
            own,
            unread,
            found: BTreeMap::new(),
            skipped: None,
            rank: 0,
            ranked_value: Vec::new(),
            charge: context.meter.open(),
        }
    }

    /// Reads more of the slots that may have one of the next `size` entries. Returns false if there are none.
    async fn read(&mut self, size: usize) -> Result<bool> {
        let context = self.context;
        context.work(size + self.unread.len() / 8).await;
        let last = if self.order.descends {
            self.found.keys().nth_back(size - 1)
        } else {
            self.found.keys().nth(size - 1)
        };
        let scans = Vec::from_iter(self.unread.extract_if(.., |scan| match (scan.unrestricted(), last) {
            (Read::Scan { from, .. }, Some(last)) => without_slot(from) < last.as_slice(),
            (Read::ScanBack { to, .. }, Some(last)) => without_slot(to) > last.as_slice(),
            _ => true,
        }));
        let slots = scans.len().max(1);
        let share = (2 * size)
            .div_ceil(slots)
            .max(LEAST_SHARE.min(MAX_SPARE_ENTRIES / slots));
        for page in join(scans.iter().map(|scan| context.page(limited(scan, share)))).await? {
            let (pairs, more) = page.parts()?;
            self.unread.extend_from_slice(more);
            self.add(pairs)?;
        }
        Ok(!scans.is_empty())
    }

    /// Passes over at most so many entries, and returns their number. Entries with the same rank stay together.
    async fn skip(&mut self, most: usize) -> Result<usize> {
        let mut skipped = 0;
        while self.unread.len() == 1 && most - skipped > self.found.len() + MIN_SKIPPED_PAGE {
            let size = MAX_SKIPPED_PAGE.min(most - skipped - self.found.len());
            match self.skip_page(size).await? {
                0 => break,
                count => skipped += count,
            }
        }
        loop {
            let size = MAX_SKIPPED_PAGE.min(most - skipped) + 1;
            while self.read(size).await? {}
            // The entry after the skipped ones shows where their last rank ends.
            let boundary = match self.order.descends {
                true => self.found.keys().rev().take(size).next_back(),
                false => self.found.keys().take(size).next_back(),
            };
            let boundary = boundary.map(|entry| ordered_part(entry).to_vec());
            let before = skipped;
            while let Some(entry) = self
                .next_entry()
                .filter(|entry| Some(ordered_part(entry.key())) != boundary.as_deref())
            {
                let (entry, _) = entry.remove_entry();
                self.charge.release(ENTRY_BYTES + entry.len());
                skipped += 1;
            }
            if skipped == before {
                return Ok(skipped);
            }
        }
    }

    fn next_entry(&mut self) -> Option<OccupiedEntry<'_, Vec<u8>, Entity>> {
        match self.order.descends {
            true => self.found.last_entry(),
            false => self.found.first_entry(),
        }
    }

    /// Reads a page of the only slot that is left, and keeps only the entries of its last rank. Returns the number of the others.
    async fn skip_page(&mut self, size: usize) -> Result<usize> {
        let page = self.context.page(limited(&self.unread[0], size)).await?;
        let (pairs, more) = page.parts()?;
        self.context.work(pairs.len() / 4).await;
        let value_of = |pair: &Pair| ordered_part(without_slot(&pair.0)).to_vec();
        let (last, latest_found) = match self.order.descends {
            true => (pairs.first(), self.found.keys().next()),
            false => (pairs.last(), self.found.keys().next_back()),
        };
        let Some(last) = last
            .map(value_of)
            .filter(|_| pairs.len() <= size && precede_rest(pairs, more))
        else {
            return Ok(0);
        };
        // An entry that was found earlier may come from another slot, and may sort after the page.
        let earlier = if self.order.descends {
            Ordering::Greater
        } else {
            Ordering::Less
        };
        if latest_found.is_some_and(|entry| ordered_part(entry).cmp(&last) != earlier) {
            return Ok(0);
        }
        let is_of_last_rank = |pair: &&Pair| ordered_part(without_slot(&pair.0)) == last;
        let kept = match self.order.descends {
            true => &pairs[..pairs.iter().take_while(is_of_last_rank).count()],
            false => &pairs[pairs.len() - pairs.iter().rev().take_while(is_of_last_rank).count()..],
        };
        let skipped = mem::take(&mut self.found).len() + pairs.len() - kept.len();
        self.charge.release(usize::MAX);
        self.unread = more.to_vec();
        self.add(kept)?;
        Ok(skipped)
    }

    fn add(&mut self, pairs: &[Pair]) -> Result<()> {
        for pair in pairs {
            let entity = entity_of_entry(pair, self.lookup.of_edges)?;
            if lock(&self.context.changes).record(&entity).is_none() {
                let entry = without_slot(&pair.0).to_vec();
                self.charge.add(ENTRY_BYTES + entry.len())?;
                self.found.insert(entry, entity);
            }
        }
        Ok(())
    }

    async fn next_rows(&mut self, size: usize) -> Result<Batch> {
        if let (Some(skip), None) = (&self.order.skip, self.skipped) {
            let most = row_count(self.context, &skip.1).await?;
            // The entities that the transaction has written may sort anywhere.
            let may_skip = most > 0 && lock(&self.context.changes).is_empty();
            self.skipped = Some(if may_skip { Box::pin(self.skip(most)).await? } else { 0 });
        }
        if !self.own.is_empty() {
            let own = self.own.drain(self.own.len().saturating_sub(size)..);
            return Ok(Batch::of_column(
                self.lookup.column,
                own.map(Entity::into_datum).collect(),
            ));
        }
        while self.read(size).await? {}
        let mut entities = Vec::new();
        let mut ranks = Vec::new();
        while entities.len() < size {
            let Some((entry, entity)) = self.next_entry().map(OccupiedEntry::remove_entry) else {
                break;
            };
            self.charge.release(ENTRY_BYTES + entry.len());
            let previous = mem::replace(&mut self.ranked_value, ordered_part(&entry).to_vec());
            self.rank += i64::from(previous != self.ranked_value);
            entities.push(entity.into_datum());
            ranks.push(Datum::Integer(self.rank));
        }
        let mut batch = Batch::of_column(self.lookup.column, entities);
        batch.set(self.order.rank, Vector::Data(ranks));
        if let (Some(skip), Some(skipped)) = (&self.order.skip, self.skipped) {
            batch.set(skip.0, Vector::Data(vec![Datum::of_count(skipped); batch.len()]));
        }
        Ok(batch)
    }
}

/// Returns whether the entries of a page come before all that are unread. After a split, a page can come from several partitions.
fn precede_rest(pairs: &[Pair], more: &[Read]) -> bool {
    let ([rest], Some((first, _)), Some((last, _))) = (more, pairs.first(), pairs.last()) else {
        return false;
    };
    let is_behind = match rest.unrestricted() {
        Read::Scan { from, .. } => from[..] > last[..],
        Read::ScanBack { to, .. } => to[..] <= first[..],
        _ => false,
    };
    is_behind && pairs.is_sorted_by_key(|(key, _)| key)
}

impl Cursor for Merge<'_> {
    fn page(&mut self, size: usize) -> Boxed<'_, Result<Batch>> {
        Box::pin(self.next_rows(size))
    }

    fn is_done(&self) -> bool {
        self.own.is_empty() && self.unread.is_empty() && self.found.is_empty()
    }
}
