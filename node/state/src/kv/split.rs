//! The parent's side of a split or a merge. Splits exist from format level 2, and merges from level 4. `docs/design/splits.md`
//! describes the steps.
//!
//! While a parent sends, its floors stand still, and every write of a version or of a transaction record is noted in a queue.
//! The children get the versions, then the records, and then whatever the queue names. These three spaces follow each other in
//! the store, so the *position* of a child is a place in the parent's store.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::changes::Recording;
use super::command::Key;
use super::floors::{closed_ts, record_floor, version_floor};
use super::intents::has_intents;
use super::keys::{self, Scalar};
use super::receive::{Copied, Inheritance};
use super::records;
use super::span::{after, slot_of};
use crate::ids::PartitionId;
use crate::ids::Timestamp;
use crate::known_ranges::{KnownRange, RangeKind};
use crate::store::{Pairs, Read, StoreError, Write};

/// One command deletes so many rows of the queue of a cancelled split.
const ROWS_DELETED_AT_ONCE: usize = 4_096;

/// The last split or merge of a partition. An attempt is named by its first child, whose id is larger in each later attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SplitState {
    Sending(PartitionId),
    Cancelled(PartitionId),
    /// The children have everything, and the partition changes no more.
    Ended(PartitionId),
    /// The child of a merge has everything, and the partition waits for the decision of the first parent. If that ends, this one
    /// stays frozen until it is deleted.
    Frozen(PartitionId),
}

/// Why a parent serves no request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Closure {
    Ended,
    Frozen,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SplitCommand {
    Begin(PartitionId),
    /// The commit point of a split. It does nothing if there is an intent, or a queue row at or after the children's position.
    End {
        attempt: PartitionId,
        position: Key,
    },
    /// It has to be repeated until the answer says that the queue is empty.
    Cancel(PartitionId),
    /// Begins a merge if necessary, and voids its earlier rounds. A parent that is frozen in one of those thaws.
    ///
    /// This and `Cancel` may be sent to another parent only after the first parent has logged them.
    BeginRound {
        attempt: PartitionId,
        round: u64,
    },
    /// Freezes a parent other than the first, under the conditions of `End`. It does nothing in a round that is void.
    Freeze {
        attempt: PartitionId,
        round: u64,
        position: Key,
    },
    /// The commit point of a merge, in the log of the first parent. All others must have answered that they are frozen in this
    /// round. It has the conditions of `End`, and does nothing in a round that is void.
    EndRound {
        attempt: PartitionId,
        round: u64,
        position: Key,
        /// The first parent adopts these values of the others, so that a later leader can open the child without them.
        others: Inheritance,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SplitAnswer {
    pub state: Option<SplitState>,
    pub has_queue: bool,
}

/// What lies between two positions of a parent.
#[derive(Debug, Default)]
pub struct Outgoing {
    /// Each item comes with the key that decides which child gets it.
    pub items: Vec<(Key, Copied)>,
    pub to: Key,
    /// The view has nothing after this page.
    pub is_last: bool,
}

impl SplitState {
    pub fn load(store: &dyn Read) -> Result<Option<Self>, StoreError> {
        let stored = store.get(&keys::scalar(Scalar::Split))?;
        let parsed = stored.map(|bytes| postcard::from_bytes(&bytes).map_err(StoreError::new));
        parsed.transpose()
    }

    fn save(self, store: &mut dyn Write) -> Result<(), StoreError> {
        let bytes = postcard::to_extend(&self, Vec::new()).map_err(StoreError::new)?;
        store.put(&keys::scalar(Scalar::Split), &bytes)
    }
}

/// Returns why a partition refuses requests, if it does.
pub fn closure(store: &dyn Read) -> Result<Option<Closure>, StoreError> {
    Ok(match SplitState::load(store)? {
        Some(SplitState::Ended(_)) => Some(Closure::Ended),
        Some(SplitState::Frozen(_)) => Some(Closure::Frozen),
        Some(SplitState::Sending(_) | SplitState::Cancelled(_)) | None => None,
    })
}

/// Returns the latest round of a merge that a parent has logged, or 0. The rounds of each attempt count from 1.
pub fn merge_round(store: &dyn Read) -> Result<u64, StoreError> {
    let Some(bytes) = store.get(&keys::scalar(Scalar::Round))? else {
        return Ok(0);
    };
    let bytes = bytes.as_ref().try_into().map_err(|_| keys::damaged("round"))?;
    Ok(u64::from_be_bytes(bytes))
}

/// A command of an earlier attempt changes nothing.
pub(super) fn apply(store: &mut dyn Write, command: &SplitCommand) -> Result<SplitAnswer, StoreError> {
    let before = SplitState::load(store)?;
    let is_new = |attempt: PartitionId| match before {
        None => true,
        Some(SplitState::Cancelled(earlier)) => earlier < attempt,
        Some(SplitState::Sending(_) | SplitState::Ended(_) | SplitState::Frozen(_)) => false,
    };
    let is_sending = |attempt: PartitionId| before == Some(SplitState::Sending(attempt));
    let is_open = |attempt: PartitionId| is_sending(attempt) || before == Some(SplitState::Frozen(attempt));
    let logged_round = merge_round(store)?;
    let changed = match *command {
        SplitCommand::Begin(attempt) if is_new(attempt) => Some(SplitState::Sending(attempt)),
        SplitCommand::Cancel(attempt) if is_new(attempt) || is_open(attempt) => {
            if logged_round > 0 {
                store.delete(&keys::scalar(Scalar::Round))?;
            }
            Some(SplitState::Cancelled(attempt))
        }
        SplitCommand::End { attempt, ref position } if is_sending(attempt) && is_all_sent(store, position)? => {
            Some(SplitState::Ended(attempt))
        }
        SplitCommand::BeginRound { attempt, round } if is_new(attempt) || is_open(attempt) && round > logged_round => {
            store.put(&keys::scalar(Scalar::Round), &round.to_be_bytes())?;
            Some(SplitState::Sending(attempt))
        }
        SplitCommand::Freeze {
            attempt,
            round,
            ref position,
        } if is_open(attempt) && round >= logged_round && is_all_sent(store, position)? => {
            store.put(&keys::scalar(Scalar::Round), &round.to_be_bytes())?;
            Some(SplitState::Frozen(attempt))
        }
        SplitCommand::EndRound {
            attempt,
            round,
            ref position,
            ref others,
        } if is_sending(attempt) && round == logged_round && is_all_sent(store, position)? => {
            others.adopt(store)?;
            Some(SplitState::Ended(attempt))
        }
        SplitCommand::Begin(_)
        | SplitCommand::Cancel(_)
        | SplitCommand::End { .. }
        | SplitCommand::BeginRound { .. }
        | SplitCommand::Freeze { .. }
        | SplitCommand::EndRound { .. } => None,
    };
    changed.map(|state| state.save(store)).transpose()?;
    let state = changed.or(before);
    if let Some(SplitState::Cancelled(_)) = state {
        for row in queue_rows(store, &[], ROWS_DELETED_AT_ONCE)? {
            store.delete(&row)?;
        }
    }
    let has_queue = !queue_rows(store, &[], 1)?.is_empty();
    Ok(SplitAnswer { state, has_queue })
}

fn is_all_sent(store: &dyn Read, position: &[u8]) -> Result<bool, StoreError> {
    Ok(is_in_queue(position) && queue_rows(store, position, 1)?.is_empty() && !has_intents(store)?)
}

/// Returns whether a child at this position has everything that was there when the split began.
pub fn is_in_queue(position: &[u8]) -> bool {
    position >= keys::split_queue().0.as_slice()
}

/// Returns the slot of the key at which a child's position stands, unless the child has all versions.
pub fn slot_at(position: &[u8]) -> Option<u16> {
    if position >= keys::all_versions().1.as_slice() {
        return None;
    }
    Some(keys::user_key_of(position).map_or(0, |key| slot_of(&key)))
}

fn queue_rows(store: &dyn Read, from: &[u8], count: usize) -> Result<Vec<Bytes>, StoreError> {
    let (start, end) = keys::split_queue();
    let rows = store.scan(from.max(&start), &end)?.take(count);
    rows.map(|row| Ok(row?.0)).collect()
}

/// Reads about `max_bytes` from a position on. The view must show that the parent sends.
pub fn outgoing(view: &dyn Read, from: &[u8], max_bytes: usize) -> Result<Outgoing, StoreError> {
    let (mut page, mut bytes) = (Outgoing::default(), 0);
    page.to = from.to_vec();
    for (start, end) in [keys::all_versions(), keys::all_records(), keys::split_queue()] {
        if page.to >= end {
            continue;
        }
        page.to = page.to.max(start);
        for pair in view.scan(&page.to, &end)? {
            let (row, value) = pair?;
            let (place, value) = match keys::queued_place(&row) {
                Some(place) => (place, view.get(place)?.ok_or_else(|| keys::damaged("row of a split"))?),
                None => (&row[..], value),
            };
            bytes += place.len() + value.len();
            if bytes > max_bytes && !page.items.is_empty() {
                return Ok(page);
            }
            page.items.push(item_at(place, value)?);
            page.to = after(&row);
        }
    }
    page.is_last = true;
    Ok(page)
}

fn item_at(place: &[u8], bytes: Bytes) -> Result<(Key, Copied), StoreError> {
    if !keys::is_version(place) {
        return Ok((records::parse(&bytes)?.head.primary, Copied::Record(bytes)));
    }
    let (key, commit_ts) = keys::parse_version(place)?;
    let version = Copied::Version {
        key: Bytes::copy_from_slice(&key),
        commit_ts,
        bytes,
    };
    Ok((key, version))
}

pub fn inheritance(view: &dyn Read) -> Result<Inheritance, StoreError> {
    Ok(Inheritance {
        closed: closed_ts(view)?,
        record_floor: record_floor(view)?,
        version_floor: version_floor(view)?,
        recording: Recording::load(view)?,
    })
}

/// The store of a parent that sends. It adds a queue row for each version and record that one log entry writes.
pub(super) struct Queueing<'a> {
    pub store: &'a mut dyn Write,
    pub index: u64,
}

impl Read for Queueing<'_> {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        self.store.get(key)
    }

    fn scan<'a>(&'a self, from: &[u8], to: &[u8]) -> Result<Pairs<'a>, StoreError> {
        self.store.scan(from, to)
    }

    fn next_known_range(&self, kind: RangeKind, from: &[u8], to: &[u8], up_to: Timestamp) -> Option<KnownRange> {
        self.store.next_known_range(kind, from, to, up_to)
    }

    fn keep_known_range(&self, kind: RangeKind, range: KnownRange) {
        self.store.keep_known_range(kind, range);
    }
}

impl Write for Queueing<'_> {
    fn put(&mut self, key: &[u8], value: &[u8]) -> Result<(), StoreError> {
        if keys::is_version(key) || keys::is_record(key) {
            self.store.put(&keys::split_queue_row(self.index, key), &[])?;
        }
        self.store.put(key, value)
    }

    fn delete(&mut self, key: &[u8]) -> Result<(), StoreError> {
        self.store.delete(key)
    }
}
