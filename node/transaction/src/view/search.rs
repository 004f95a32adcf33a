//! Answers a search from one view of a replica.
//!
//! The replica's cache holds rows for the newest versions of the entries. A search first brings the cache up to its own view. It
//! then corrects a private copy for the slots in which its snapshot sees something else.

use std::sync::Arc;

use super::large_values::joined_at;
use bytes::Bytes;
use kotoba_graph::id::{EntityId, Slot};
use kotoba_graph::key::{self, index::entity_of};
use kotoba_graph::large_values::is_lean;
use kotoba_graph::read::{Answer, Read, SlotScan};
use kotoba_graph::record::{Locator, RecordRef};
use kotoba_graph::schema::{Definition, Digest, Method};
use kotoba_graph::sound;
use kotoba_search::{Builder, Question, Rows};
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::{Known, MetIntent, ReadAt, ScanLimits, read_at, scan_at};
use kotoba_state::store::{self, Built, IndexPart, Pair, Read as View, SearchCache, StoreError};

const _: () = assert!(store::SEARCH_KIND == key::index::SEARCH);

const NEWEST: Timestamp = Timestamp(u64::MAX);

pub struct Searched {
    pub answer: Answer,
    /// When the newest of the entries was committed, deletions included.
    pub since: Timestamp,
    /// If there are any, the answer is void.
    pub blocked: Vec<MetIntent>,
}

/// What the cache of a replica holds for one part of an index.
#[derive(Clone)]
struct Cached {
    definition: Definition,
    rows: Rows,
    /// The live rows of these slots are exactly those of their newest entries. The live rows of other slots mean nothing.
    scans: Scans,
}

#[derive(Clone, Copy)]
struct Scan {
    step: u64,
    since: Timestamp,
}

/// This maps slots to their scans. It is an array, because every search looks at all slots of its part.
#[derive(Clone, Default)]
struct Scans {
    first_slot: usize,
    scans: Vec<Option<Scan>>,
}

impl Scans {
    fn get(&self, slot: Slot) -> Option<Scan> {
        *self
            .scans
            .get(usize::from(slot.number()).checked_sub(self.first_slot)?)?
    }

    fn set(&mut self, slot: Slot, scan: Option<Scan>) {
        let slot = usize::from(slot.number());
        if self.scans.is_empty() {
            self.first_slot = slot;
        } else if slot < self.first_slot {
            self.scans.splice(..0, vec![None; self.first_slot - slot]);
            self.first_slot = slot;
        }
        let position = slot - self.first_slot;
        self.scans.resize(self.scans.len().max(position + 1), None);
        self.scans[position] = scan;
    }
}

/// The answer covers only the first of the slots if much has to be built. It then has the read for the others.
pub fn search(
    view: &dyn View,
    snapshot: Timestamp,
    known: &Known,
    entries: &SlotScan,
    encoded: &Bytes,
) -> Result<Searched, StoreError> {
    let malformed = || StoreError::new("a search is malformed");
    let question = Question::decode(encoded).ok_or_else(malformed)?;
    let loader = Loader {
        view,
        definition: &question.definition,
        method: question.definition.search_method().ok_or_else(malformed)?,
        entries,
    };
    let (cached, mut last) = match view.search_cache() {
        Some((cache, step)) => loader.update_cache(cache, question.index, step)?,
        None => (loader.empty(), entries.last),
    };
    let cache = view.search_cache();
    let holds = |slot: Slot, scan: &Scan| {
        let is_unchanged =
            |(cache, step): (&dyn SearchCache, u64)| cache.last_write(slot.number()) <= scan.step.min(step);
        scan.since <= snapshot && cache.is_some_and(is_unchanged)
    };

    let (mut rows, mut builder) = (cached.rows.clone(), loader.builder());
    let (mut since, mut blocked) = (Timestamp(0), Vec::new());
    for slot in slots(entries.first, last) {
        if let Some(scan) = cached.scans.get(slot).filter(|scan| holds(slot, scan)) {
            since = since.max(scan.since);
            continue;
        }
        let loaded = loader.load(slot, snapshot, known, &mut rows, &mut builder)?;
        if let Some(id) = loaded.outdated_entry {
            return Err(StoreError::new(format!(
                "the index entry of entity {} does not fit its record: run `kotoba index check`",
                id.to_short()
            )));
        }
        since = since.max(loaded.since);
        blocked.extend(loaded.blocked);
        if builder.has_built_enough() {
            last = slot;
            break;
        }
    }

    let mut pairs = Vec::new();
    if blocked.is_empty() {
        builder.finish(&mut rows);
        let reply = rows.answer(entries.first..=last, &question.hidden, &question.ask);
        let name = Bytes::copy_from_slice(&entries.first.number().to_be_bytes());
        pairs.push((name, reply.map_err(StoreError::new)?.encode().into()));
    }
    let rest = last.next().and_then(|next| entries.within(next, Slot::LAST));
    let more = Vec::from_iter(rest.map(|entries| Read::Search {
        entries,
        question: encoded.clone(),
    }));
    Ok(Searched {
        answer: Answer::Pairs { pairs, more },
        since,
        blocked,
    })
}

fn slots(first: Slot, last: Slot) -> impl Iterator<Item = Slot> {
    (first.number()..=last.number()).filter_map(Slot::new)
}

/// Reads the entries of one index, and builds their rows.
struct Loader<'a> {
    view: &'a dyn View,
    definition: &'a Definition,
    method: Method,
    entries: &'a SlotScan,
}

/// What came of loading one slot.
#[derive(Default)]
struct Loaded {
    since: Timestamp,
    blocked: Vec<MetIntent>,
    /// The record of this entity has other values than its entry says.
    outdated_entry: Option<EntityId>,
}

impl Loader<'_> {
    fn builder(&self) -> Builder {
        Builder::new(self.method).with_options_of(self.definition)
    }

    fn empty(&self) -> Arc<Cached> {
        Arc::new(Cached {
            definition: self.definition.clone(),
            rows: Rows::default(),
            scans: Scans::default(),
        })
    }

    /// Returns the rows, whether the cache had room for them or not, and the last slot that was brought up to date.
    fn update_cache(&self, cache: &dyn SearchCache, index: u32, step: u64) -> Result<(Arc<Cached>, Slot), StoreError> {
        let mut outcome = None;
        let last_slot = self.entries.last.number();
        let database = self.entries.database().0;
        cache.update(
            IndexPart {
                database,
                index,
                last_slot,
            },
            &mut |built| {
                let kept = built.and_then(|built| built.value.clone().downcast::<Cached>().ok());
                // After a restore, the same id can belong to another index.
                let kept = kept.filter(|kept| kept.definition == *self.definition);
                let kept = kept.unwrap_or_else(|| self.empty());
                if !slots(self.entries.first, self.entries.last).any(|slot| is_due(&kept, slot, cache, step)) {
                    outcome = Some(Ok((kept, self.entries.last)));
                    return None;
                }
                let advanced = outcome.insert(self.advance(&kept, cache, step));
                advanced.as_ref().ok().map(|(cached, _)| Built {
                    value: cached.clone(),
                    bytes: cached.rows.bytes() + size_of_val(&cached.scans.scans[..]),
                })
            },
        );
        outcome.expect("the cache has called the closure")
    }

    fn advance(&self, kept: &Cached, cache: &dyn SearchCache, step: u64) -> Result<(Arc<Cached>, Slot), StoreError> {
        let (mut cached, mut builder, mut last) = (kept.clone(), self.builder(), self.entries.last);
        for slot in cached.rows.remove_wasteful() {
            cached.scans.set(slot, None);
        }
        for slot in slots(self.entries.first, last) {
            if !is_due(&cached, slot, cache, step) {
                continue;
            }
            let loaded = self.load(slot, NEWEST, &Known::new(), &mut cached.rows, &mut builder)?;
            // An outdated entry is no damage here, because writers stop keeping the entries of an index that is dropped.
            let is_complete = loaded.blocked.is_empty() && loaded.outdated_entry.is_none();
            let since = loaded.since;
            cached.scans.set(slot, is_complete.then_some(Scan { step, since }));
            if builder.has_built_enough() {
                last = slot;
                break;
            }
        }
        builder.finish(&mut cached.rows);
        Ok((Arc::new(cached), last))
    }

    /// Makes the live rows of a slot those of its entries at a snapshot. The builder gets the rows that are missing.
    fn load(
        &self,
        slot: Slot,
        at: Timestamp,
        known: &Known,
        rows: &mut Rows,
        builder: &mut Builder,
    ) -> Result<Loaded, StoreError> {
        let (pairs, mut loaded) = self.scan(slot, at, known)?;
        if !loaded.blocked.is_empty() {
            return Ok(loaded);
        }
        let name_of = |(key, value): &Pair| Some((entity_of(key).ok()?, *value.first_chunk()?));
        let names: Option<Vec<(EntityId, Digest)>> = pairs.iter().map(name_of).collect();
        let names = names.ok_or_else(|| StoreError::new("an entry of a search index is malformed"))?;
        for position in rows.set_live(slot..=slot, &names) {
            let (id, digest) = names[position];
            let locator = &pairs[position].1[digest.len()..];
            let key = match self.definition.of_edges {
                true => Locator::decode(locator).map_err(StoreError::new)?.out_half(id),
                false => key::node(id),
            };
            let key = self.entries.database().stored(key);
            let bytes = match read_at(self.view, &key, at, known)? {
                ReadAt::Value { value: Some(bytes), .. } => bytes,
                // An entity whose record was lost can be deleted, and its entries then stay.
                ReadAt::Value { value: None, .. } => continue,
                ReadAt::Blocked(intent) => {
                    loaded.blocked.push(intent);
                    continue;
                }
            };
            let bytes = joined_at(self.view, (&key, bytes), at, known, &mut loaded.blocked)?;
            if is_lean(&bytes) && !loaded.blocked.is_empty() {
                continue;
            }
            sound::check(&key, &bytes).map_err(StoreError::new)?;
            let record = match self.definition.of_edges {
                true => RecordRef::of_edge(&bytes),
                false => RecordRef::of_node(&bytes),
            };
            let values = self.definition.indexed(&record.map_err(StoreError::new)?);
            match values.filter(|values| values.digest() == digest) {
                Some(values) => builder.add(rows, id, digest, locator, values),
                None => loaded.outdated_entry = Some(id),
            }
        }
        Ok(loaded)
    }

    fn scan(&self, slot: Slot, at: Timestamp, known: &Known) -> Result<(Vec<Pair>, Loaded), StoreError> {
        let limits = ScanLimits {
            pairs: usize::MAX,
            bytes: usize::MAX,
        };
        let (from, to) = self.entries.range.in_slot(slot);
        let (mut pairs, mut loaded, mut next) = (Vec::new(), Loaded::default(), Some(from));
        while let Some(from) = next.filter(|_| loaded.blocked.is_empty()) {
            let page = scan_at(self.view, &from, &to, at, limits, false, known)?;
            pairs.extend(page.pairs);
            loaded.since = loaded.since.max(page.since);
            loaded.blocked = page.blocked;
            next = page.resume;
        }
        Ok((pairs, loaded))
    }
}

/// Returns whether the cache lacks the newest entries of a slot, and a view of this step has them.
fn is_due(cached: &Cached, slot: Slot, cache: &dyn SearchCache, step: u64) -> bool {
    let written = cache.last_write(slot.number());
    written <= step && cached.scans.get(slot).is_none_or(|scan| scan.step < written)
}
