//! Purging: removes all versions of a dropped database's keys, and writes nothing in their place. It exists from format level 4.
//!
//! A deletion by transactions first adds a version to every key, for which a full disk has no room. A purge needs none, but it
//! changes what old snapshots see. It therefore takes only keys that both floors have passed.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::command::{Answer, Key};
use super::digest::StateDigest;
use super::floors::{is_in_split, record_floor, version_floor};
use super::intents::intent_of;
use super::keys;
use super::span::{slot_end, slot_key};
use super::versions::Version;
use crate::ids::Timestamp;
use crate::placement::SLOTS;
use crate::store::{Read, StoreError, Write};

/// One command reads about so many bytes of versions, since it blocks the partition's other writes.
const MAX_BYTES: usize = 4 << 20;

/// One step of a purge.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Purge {
    /// The slots before this one are done.
    pub first_slot: u16,
    /// The range of keys within each slot, as in [`Span::Slots`](super::Span::Slots).
    pub suffix_from: Vec<u8>,
    pub suffix_to: Vec<u8>,
    /// No client reads these keys at this snapshot or a later one. Nothing is removed until both floors have reached it.
    pub floor: Timestamp,
    pub max_versions: u32,
}

/// What one command removes.
#[derive(Default)]
struct Page {
    /// The places of versions that a newer one hides.
    hidden: Vec<Bytes>,
    /// The newest versions of the keys that have no others left.
    newest: Vec<(Key, Version)>,
    bytes: usize,
}

impl Page {
    fn add_newest(&mut self, newest: Option<(Key, Version)>) {
        self.bytes += newest.as_ref().map_or(0, |(_, version)| version.op.size_bytes());
        self.newest.extend(newest);
    }

    fn is_full(&self, max_versions: u32) -> bool {
        self.hidden.len() + self.newest.len() >= max_versions.max(1) as usize || self.bytes >= MAX_BYTES
    }
}

/// Returns the slot of the first key that a purge would remove, once the floors allow it.
pub fn first_slot_to_purge(store: &dyn Read, purge: &Purge) -> Result<Option<u16>, StoreError> {
    // A leader that found something would raise the floors, which must stand still during a split.
    if is_in_split(store)? {
        return Ok(None);
    }
    next_page(store, purge, 1).map(|(_, slot)| slot)
}

pub(super) fn purge(store: &mut dyn Write, purge: &Purge) -> Result<Answer, StoreError> {
    // A version stands for the record of a one-phase commit, so the record floor counts too.
    if is_in_split(store)? || version_floor(store)?.min(record_floor(store)?) < purge.floor {
        return Ok(Answer::Purged { resume: None });
    }
    let (page, resume) = next_page(store, purge, purge.max_versions)?;
    for place in &page.hidden {
        store.delete(place)?;
    }
    let mut digest = StateDigest::load(store)?;
    for (key, version) in &page.newest {
        digest.remove(key, version);
        store.delete(&keys::version(key, version.commit_ts))?;
    }
    digest.save(store)?;
    Ok(Answer::Purged { resume })
}

/// Returns a page, and the slot in which it became full.
fn next_page(store: &dyn Read, purge: &Purge, max_versions: u32) -> Result<(Page, Option<u16>), StoreError> {
    let mut page = Page::default();
    // All slots are searched, because the entries of plain indexes do not lie in the partition of their slot.
    for slot in purge.first_slot..SLOTS {
        add_slot(store, purge, slot, max_versions, &mut page)?;
        if page.is_full(max_versions) {
            return Ok((page, Some(slot)));
        }
    }
    Ok((page, None))
}

/// The newest version of a key is added last, so that an older one never takes its place.
fn add_slot(store: &dyn Read, purge: &Purge, slot: u16, max_versions: u32, page: &mut Page) -> Result<(), StoreError> {
    let (from, to) = keys::versions_in(&slot_key(slot, &purge.suffix_from), &slot_end(slot, &purge.suffix_to));
    let mut last_key = None;
    let mut newest: Option<(Key, Version)> = None;
    for pair in store.scan(&from, &to)? {
        let (place, bytes) = pair?;
        let (key, commit_ts) = keys::parse_version(&place)?;
        let is_hidden = last_key.as_ref() == Some(&key);
        if !is_hidden {
            page.add_newest(newest.take());
        }
        if page.is_full(max_versions) {
            return Ok(());
        }
        if is_hidden {
            page.hidden.extend(newest.is_some().then_some(place));
            continue;
        }
        // A change row may name a version above the floor, and an intent was checked against the versions of its key.
        if commit_ts <= purge.floor && intent_of(store, &key)?.is_none() {
            newest = Some((key.clone(), Version::of_bytes(commit_ts, &bytes)?));
        }
        last_key = Some(key);
    }
    page.add_newest(newest);
    Ok(())
}
