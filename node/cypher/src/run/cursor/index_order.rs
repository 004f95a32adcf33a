//! Reads an index in the order of its values, by merging the entries of all slots that hold a part of it.

use std::collections::BTreeMap;
use std::mem;

use kotoba_graph::id::Slot;
use kotoba_graph::key::index::{ordered_part, without_slot};
use kotoba_graph::read::Read;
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
use crate::run::join::{Boxed, join};

const ENTRY_BYTES: usize = 128;
/// Each slot gives at least so many entries, because a further round costs more than they do.
const LEAST_SHARE: usize = 8;
/// That share is smaller if the slots together would give more than this.
const MAX_SPARE_ENTRIES: usize = 256;

pub struct Merge<'a> {
    context: &'a Context,
    lookup: &'a Lookup,
    order: IndexOrder,
    /// The entities that the transaction has written.
    own: Vec<Entity>,
    /// The rest of each slot.
    unread: Vec<Read>,
    /// Entities by their entries without the slot.
    found: BTreeMap<Vec<u8>, Entity>,
    rank: i64,
    ranked_value: Vec<u8>,
    charge: Charge,
}

impl<'a> Merge<'a> {
    pub fn new(context: &'a Context, lookup: &'a Lookup, order: IndexOrder, entries: &schema::Lookup) -> Self {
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
            for pair in pairs {
                let entity = entity_of_entry(pair, self.lookup.of_edges)?;
                if lock(&context.changes).record(&entity).is_none() {
                    let entry = without_slot(&pair.0).to_vec();
                    self.charge.add(ENTRY_BYTES + entry.len())?;
                    self.found.insert(entry, entity);
                }
            }
        }
        Ok(!scans.is_empty())
    }

    async fn next_rows(&mut self, size: usize) -> Result<Batch> {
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
            let next = if self.order.descends {
                self.found.pop_last()
            } else {
                self.found.pop_first()
            };
            let Some((entry, entity)) = next else {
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
        Ok(batch)
    }
}

impl Cursor for Merge<'_> {
    fn page(&mut self, size: usize) -> Boxed<'_, Result<Batch>> {
        Box::pin(self.next_rows(size))
    }

    fn is_done(&self) -> bool {
        self.own.is_empty() && self.unread.is_empty() && self.found.is_empty()
    }
}
