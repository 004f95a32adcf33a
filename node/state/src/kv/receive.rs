//! The child's side of a split or a merge: it takes pages of its parents until it is opened.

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
use crate::ids::{PartitionId, Timestamp};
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

/// The values of a parent that its children continue with.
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

impl Inheritance {
    /// Returns the values with which the child of two parents continues. A lower floor would promise data that one parent lacks.
    pub fn joined(self, other: Inheritance) -> Inheritance {
        Inheritance {
            closed: self.closed.max(other.closed),
            record_floor: self.record_floor.max(other.record_floor),
            version_floor: self.version_floor.max(other.version_floor),
            recording: std::cmp::max_by_key(self.recording, other.recording, |recording| recording.stream),
        }
    }

    /// Raises the values of a partition to these.
    pub(super) fn adopt(&self, store: &mut dyn Write) -> Result<(), StoreError> {
        raise(store, Scalar::ClosedTs, self.closed)?;
        raise(store, Scalar::RecordFloor, self.record_floor)?;
        raise(store, Scalar::VersionFloor, self.version_floor)?;
        self.recording.begin(store)
    }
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

/// Gives the child of a split a page.
pub(super) fn receive(store: &mut dyn Write, page: &SplitPage) -> Result<Received, StoreError> {
    let mut reception = Reception::load(store)?.unwrap_or(Reception::At(Key::new()));
    if page.continues(&reception) {
        add_items(store, page)?;
        reception = Reception::At(page.to.clone());
        reception.save(store)?;
    }
    Ok(Received {
        reception,
        digest: digest(store)?,
    })
}

/// Gives the child of a merge a page. The answer has the position and the digest of what has come from this parent.
pub(super) fn receive_from(
    store: &mut dyn Write,
    parent: PartitionId,
    page: &SplitPage,
) -> Result<Received, StoreError> {
    let place = keys::reception_from(parent);
    let mut received = match store.get(&place)? {
        Some(bytes) => postcard::from_bytes(&bytes).map_err(StoreError::new)?,
        None => Received {
            reception: Reception::load(store)?.unwrap_or(Reception::At(Key::new())),
            digest: StateDigest::default().bytes(),
        },
    };
    if page.continues(&received.reception) {
        let mut digest = StateDigest::from_bytes(received.digest);
        digest.add_sum(add_items(store, page)?);
        received = Received {
            reception: Reception::At(page.to.clone()),
            digest: digest.bytes(),
        };
        let bytes = postcard::to_extend(&received, Vec::new()).map_err(StoreError::new)?;
        store.put(&place, &bytes)?;
        // The child's own position stays at the beginning. It only tells that the child is not open.
        Reception::At(Key::new()).save(store)?;
    }
    Ok(received)
}

impl SplitPage {
    /// A child takes a page only if it leaves no gap and moves the position on.
    ///
    /// A late page can hold an outdated record. The queue row of the newer one then lies after that page, so it is sent again.
    fn continues(&self, reception: &Reception) -> bool {
        matches!(reception, Reception::At(position) if (&self.from..&self.to).contains(&position))
    }
}

/// Stores the items of a page, and returns what they have added to the digest.
fn add_items(store: &mut dyn Write, page: &SplitPage) -> Result<StateDigest, StoreError> {
    let mut added = StateDigest::default();
    let are_keys_new = are_keys_new(store, &page.items)?;
    let mut previous_key = None;
    for item in &page.items {
        match item {
            Copied::Record(bytes) => records::save(store, &records::parse(bytes)?)?,
            Copied::Version { key, commit_ts, bytes } => {
                let version = Version::of_bytes(*commit_ts, bytes)?;
                let is_first = are_keys_new && previous_key.replace(key) != Some(key);
                let known = if is_first { None } else { newest(store, key)? };
                add_version(store, &mut added, key, &version, known, &page.parent)?;
            }
        }
    }
    let mut digest = StateDigest::load(store)?;
    digest.add_sum(added);
    digest.save(store)?;
    Ok(added)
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

/// The first parent must have ended. A second command changes nothing.
pub(super) fn open(store: &mut dyn Write, parent: &Inheritance) -> Result<(), StoreError> {
    parent.adopt(store)?;
    let (from, to) = keys::receptions_from_parents();
    let rows: Vec<_> = store.scan(&from, &to)?.collect::<Result<_, _>>()?;
    for (place, _) in rows {
        store.delete(&place)?;
    }
    Reception::Opened.save(store)
}
