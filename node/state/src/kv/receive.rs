//! The child's side of a split: it takes pages of its parent until it is opened.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::changes::Recording;
use super::command::Key;
use super::digest::{StateDigest, digest};
use super::floors::raise;
use super::keys::{self, Scalar};
use super::records;
use super::span::after;
use super::versions::{Version, newest, write_one};
use crate::ids::Timestamp;
use crate::store::{Read, StoreError, Write};

/// A version or a transaction record, in its stored form.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Copied {
    Version {
        key: Bytes,
        commit_ts: Timestamp,
        bytes: Bytes,
    },
    Record(Bytes),
}

/// The values of a parent that both children continue with.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Inheritance {
    pub closed: Timestamp,
    pub record_floor: Timestamp,
    pub version_floor: Timestamp,
    pub recording: Recording,
}

/// One child's share of what lies between two positions of its parent.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SplitPage {
    pub from: Key,
    pub to: Key,
    pub items: Vec<Copied>,
    /// These are from the same view as the items.
    pub parent: Inheritance,
}

/// How far a child is. A partition that came from no split, or has got no page yet, stores nothing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Reception {
    At(Key),
    Opened,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Received {
    pub reception: Reception,
    pub digest: [u8; 32],
}

impl Reception {
    pub fn load(store: &dyn Read) -> Result<Option<Self>, StoreError> {
        let stored = store.get(&keys::scalar(Scalar::Reception))?;
        let parsed = stored.map(|bytes| postcard::from_bytes(&bytes).map_err(StoreError::new));
        parsed.transpose()
    }

    fn save(&self, store: &mut dyn Write) -> Result<(), StoreError> {
        let bytes = postcard::to_extend(self, Vec::new()).map_err(StoreError::new)?;
        store.put(&keys::scalar(Scalar::Reception), &bytes)
    }
}

/// Takes a page only if it leaves no gap and moves the position on.
///
/// A late page can hold an outdated record. The queue row of the newer one then lies after that page, so it is sent again.
pub(super) fn receive(store: &mut dyn Write, page: &SplitPage) -> Result<Received, StoreError> {
    let mut reception = Reception::load(store)?.unwrap_or(Reception::At(Key::new()));
    if matches!(&reception, Reception::At(position) if (&page.from..&page.to).contains(&position)) {
        let mut digest = StateDigest::load(store)?;
        let are_keys_new = are_keys_new(store, &page.items)?;
        let mut previous_key = None;
        for item in &page.items {
            match item {
                Copied::Record(bytes) => records::save(store, &records::parse(bytes)?)?,
                Copied::Version { key, commit_ts, bytes } => {
                    let version = Version::of_bytes(*commit_ts, bytes)?;
                    let is_first = are_keys_new && previous_key.replace(key) != Some(key);
                    let known = if is_first { None } else { newest(store, key)? };
                    add_version(store, &mut digest, key, &version, known, &page.parent)?;
                }
            }
        }
        digest.save(store)?;
        reception = Reception::At(page.to.clone());
        reception.save(store)?;
    }
    Ok(Received {
        reception,
        digest: digest(store)?,
    })
}

/// Returns whether the versions are sorted by key, and lie in a range in which the child has none yet.
///
/// This holds for most pages. One seek then replaces a lookup for each key.
fn are_keys_new(store: &dyn Read, items: &[Copied]) -> Result<bool, StoreError> {
    let copied_keys = Vec::from_iter(items.iter().filter_map(|item| match item {
        Copied::Version { key, .. } => Some(key),
        Copied::Record(_) => None,
    }));
    let (Some(first), Some(last)) = (copied_keys.first(), copied_keys.last()) else {
        return Ok(false);
    };
    let (from, to) = keys::versions_in(first, &after(last));
    Ok(copied_keys.is_sorted() && store.scan(&from, &to)?.next().transpose()?.is_none())
}

/// The versions of a key can arrive in any order, and more than once. `known` is the newest one that the child has.
fn add_version(
    store: &mut dyn Write,
    digest: &mut StateDigest,
    key: &[u8],
    version: &Version,
    known: Option<Version>,
    parent: &Inheritance,
) -> Result<(), StoreError> {
    if version.commit_ts > parent.version_floor {
        parent.recording.add(store, version.commit_ts, key, &version.op)?;
    }
    match &known {
        Some(known) if known.commit_ts == version.commit_ts => return Ok(()),
        Some(known) if known.commit_ts > version.commit_ts => store.put(&keys::garbage(known.commit_ts, key), &[])?,
        Some(_) | None => {}
    }
    write_one(store, digest, key, known.as_ref(), version)
}

/// The parent must have ended. A second command changes nothing.
pub(super) fn open(store: &mut dyn Write, parent: &Inheritance) -> Result<(), StoreError> {
    raise(store, Scalar::ClosedTs, parent.closed)?;
    raise(store, Scalar::RecordFloor, parent.record_floor)?;
    raise(store, Scalar::VersionFloor, parent.version_floor)?;
    parent.recording.begin(store)?;
    Reception::Opened.save(store)
}
