//! Change rows: an index of the versions of some kinds of keys, in the order of their commits. They exist from format level 2.
//!
//! A row is empty. Its place is the commit timestamp, a rank and the written key. The states before and after the change are the
//! versions of that key, so the rows are dropped by the same floor.
//!
//! From format level 4, a transaction can write a temporary *header* key that describes it. Its row precedes the transaction's
//! other rows in all partitions.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::command::{Key, Op};
use super::floors::version_floor;
use super::intents::{MetIntent, one_of_each_transaction};
use super::keys::{self, Scalar};
use super::read::{Known, Seen, see};
use super::span::kind_of;
use super::versions::stored_at;
use crate::ids::Timestamp;
use crate::store::{Read, StoreError, Write};

/// The kind of a header key. No earlier format level has keys of this kind.
const HEADER_KIND: u8 = b'A';
/// These bytes take the place of the rank in the row of a header. They sort before rank 0 with any key, because no kind is 0.
const HEADER_RANK: [u8; 4] = [0; 4];

/// Which writes a partition records.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recording {
    /// Identifies one period of recording, or one pause. A later one has a larger number.
    pub stream: u64,
    /// The kinds of the recorded keys. A kind may depend on those before it. It is empty during a pause.
    pub kinds: Vec<u8>,
}

/// A place in the order of all changes. That order is the same across partitions.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ChangePlace {
    pub commit_ts: Timestamp,
    /// The rank, and then the key. It is empty at the beginning of a transaction.
    #[serde(with = "serde_bytes")]
    pub within: Vec<u8>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    pub place: ChangePlace,
    pub before: Option<Bytes>,
    pub after: Option<Bytes>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangePage {
    pub changes: Vec<Change>,
    /// Where the next page begins. It is none if this page reaches the snapshot.
    pub next: Option<ChangePlace>,
}

impl Recording {
    pub fn load(store: &dyn Read) -> Result<Self, StoreError> {
        match store.get(&keys::scalar(Scalar::Recording))? {
            None => Ok(Recording::default()),
            Some(bytes) => postcard::from_bytes(&bytes).map_err(StoreError::new),
        }
    }

    /// A command that comes late changes nothing.
    pub(super) fn begin(&self, store: &mut dyn Write) -> Result<(), StoreError> {
        if self.stream <= Recording::load(store)?.stream {
            return Ok(());
        }
        let bytes = postcard::to_extend(self, Vec::new()).map_err(StoreError::new)?;
        store.put(&keys::scalar(Scalar::Recording), &bytes)
    }

    /// The rank puts deletions first, in the reverse order of the kinds, so that a transaction can be replayed in this order.
    pub(super) fn add(&self, store: &mut dyn Write, at: Timestamp, key: &[u8], op: &Op) -> Result<(), StoreError> {
        if !self.kinds.is_empty() && kind_of(key) == Some(HEADER_KIND) && matches!(op, Op::PutTemporary(_)) {
            return store.put(&keys::change(at, &[&HEADER_RANK, key].concat()), &[]);
        }
        let Some(position) = self.kinds.iter().position(|kind| kind_of(key) == Some(*kind)) else {
            return Ok(());
        };
        let rank = match op {
            Op::Delete => self.kinds.len() - 1 - position,
            Op::Put(_) | Op::PutTemporary(_) | Op::Create(_) => self.kinds.len() + position,
        };
        store.put(&keys::change(at, &[&[rank as u8], key].concat()), &[])
    }
}

impl ChangePlace {
    /// Returns the place that follows all changes at or below a timestamp.
    pub fn after(timestamp: Timestamp) -> Self {
        ChangePlace {
            commit_ts: Timestamp(timestamp.0.saturating_add(1)),
            within: Vec::new(),
        }
    }

    /// Returns the place that follows the change at this one.
    pub fn successor(mut self) -> Self {
        self.within.push(0);
        self
    }

    pub fn key(&self) -> &[u8] {
        let rank_bytes = if self.is_header() { HEADER_RANK.len() } else { 1 };
        self.within.get(rank_bytes..).unwrap_or_default()
    }

    /// Returns whether this is the place of the key that describes a transaction.
    pub fn is_header(&self) -> bool {
        self.within.starts_with(&HEADER_RANK)
    }
}

impl Change {
    pub fn size_bytes(&self) -> usize {
        let states = [&self.before, &self.after].into_iter().flatten();
        size_of::<Self>() + self.place.within.len() + states.map(Bytes::len).sum::<usize>()
    }
}

/// Returns an intent of each transaction that may commit at or below a snapshot. Such a transaction has no change rows yet.
pub fn unrecorded(view: &dyn Read, snapshot: Timestamp, known: &Known) -> Result<Vec<MetIntent>, StoreError> {
    let mut intents = one_of_each_transaction(view)?;
    intents.retain(|met| !matches!(see(&met.intent, snapshot, known), Seen::Ignore));
    Ok(intents)
}

/// Reads the changes from a place up to a snapshot. The page is complete only if nothing is [`unrecorded`], and if the place lies
/// above the version floor. `complete` may replace each value. It also gets the key, and a snapshot that shows the value.
pub fn changes_at(
    view: &dyn Read,
    from: &ChangePlace,
    snapshot: Timestamp,
    max_bytes: usize,
    mut complete: impl FnMut(&[u8], Timestamp, Bytes) -> Result<Bytes, StoreError>,
) -> Result<ChangePage, StoreError> {
    let (_, end) = keys::changes_up_to(snapshot);
    let (mut page, mut bytes) = (ChangePage::default(), 0);
    if from.commit_ts > snapshot {
        return Ok(page);
    }
    for row in view.scan(&keys::change(from.commit_ts, &from.within), &end)? {
        let (commit_ts, within) = keys::parse_change(&row?.0)?;
        let place = ChangePlace { commit_ts, within };
        if bytes >= max_bytes.max(1) {
            page.next = Some(place);
            break;
        }
        let after = stored_at(view, place.key(), commit_ts)?.filter(|version| version.commit_ts == commit_ts);
        let after = after.ok_or_else(|| keys::damaged("version that a change row names"))?;
        let just_before = Timestamp(commit_ts.0.saturating_sub(1));
        let before = stored_at(view, place.key(), just_before)?.and_then(|version| version.value);
        let mut completed = |at, value: Option<Bytes>| value.map(|value| complete(place.key(), at, value)).transpose();
        let (before, after) = (completed(just_before, before)?, completed(commit_ts, after.value)?);
        let change = Change { place, before, after };
        bytes += change.size_bytes();
        page.changes.push(change);
    }
    Ok(page)
}

/// Returns a timestamp after which the partition has no change up to a snapshot. It is that of the last change, or the version
/// floor if no later change is kept. The answer holds only if nothing is [`unrecorded`].
pub fn last_change(view: &dyn Read, snapshot: Timestamp) -> Result<Timestamp, StoreError> {
    let mut last = version_floor(view)?.min(snapshot);
    let mut at_most = snapshot;
    // The store scans only forwards, so this bisects the timestamps.
    while last < at_most {
        let middle = Timestamp(last.0 + (at_most.0 - last.0).div_ceil(2));
        let (_, end) = keys::changes_up_to(at_most);
        match view.scan(&keys::change(middle, &[]), &end)?.next().transpose()? {
            Some((row, _)) => last = keys::parse_change(&row)?.0,
            None => at_most = Timestamp(middle.0 - 1),
        }
    }
    Ok(last)
}

/// Returns the places of up to `count` rows at or below a timestamp.
pub(super) fn rows_up_to(store: &dyn Read, limit: Timestamp, count: usize) -> Result<Vec<Key>, StoreError> {
    let (from, to) = keys::changes_up_to(limit);
    store
        .scan(&from, &to)?
        .take(count)
        .map(|row| Ok(row?.0.to_vec()))
        .collect()
}

/// Drops up to `budget` rows at or below a timestamp. Returns whether more remain.
pub(super) fn drop_rows(store: &mut dyn Write, limit: Timestamp, budget: u32) -> Result<bool, StoreError> {
    let budget = budget.max(1) as usize;
    let rows = rows_up_to(store, limit, budget + 1)?;
    rows.iter().take(budget).try_for_each(|row| store.delete(row))?;
    Ok(rows.len() > budget)
}
