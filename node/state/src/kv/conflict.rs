//! The checks behind Prepare and CommitOnePhase: rules (a) to (d''') of the protocol.
//!
//! Each was removed once, and the model found the anomaly; none is an optimisation.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use super::command::{Condition, ConditionKind, Key, Op, Refusal, TxnHead, TxnId};
use super::floors::version_floor;
use super::intents::{self, Intent};
use super::merged::Merged;
use super::newest::ChangeSearch;
use super::scan::ScanLimits;
use super::span::Span;
use super::versions::{Stored, Version, newest, stored_at, version_at};
use crate::ids::Timestamp;
use crate::store::{Admit, Extract, Read, Scope, StoreError};

/// A refusal by a rule; none if all is well.
pub type Checked = Result<Option<Refusal>, StoreError>;

/// What stood before, of each key that is to be written; in the order of the keys.
pub(super) type Before = Vec<Option<Version>>;

/// What a transaction wants to do on a partition.
pub(super) struct Wanted<'a> {
    pub head: &'a TxnHead,
    pub writes: &'a BTreeMap<Key, Op>,
    pub reads: &'a [Span],
    pub conditions: &'a [Condition],
    /// The commit timestamp where it is known already (one-phase).
    pub commit_ts: Option<Timestamp>,
    /// The newest version of the primary key, where it was looked up already.
    pub primary: Option<Option<Version>>,
}

/// What applying a one-phase commit to this view would refuse it for, its commit timestamp being above everything.
///
/// A leader asks before it proposes: an intent in the way whose transaction is decided can be cleared first, while a
/// refusal by the state machine is final.
pub fn precheck(
    view: &dyn Read,
    head: &TxnHead,
    writes: &BTreeMap<Key, Op>,
    reads: &[Span],
    conditions: &[Condition],
) -> Checked {
    let wanted = Wanted {
        head,
        writes,
        reads,
        conditions,
        commit_ts: None,
        primary: None,
    };
    Ok(check(view, &wanted)?.err())
}

/// All rules in order; the first that refuses.
///
/// What is created cannot have been there, unless this very command comes late: the transaction has committed since, and all that
/// it wrote here is there. So one such key is looked up for all of them, and none where the primary told already.
pub(super) fn check(store: &dyn Read, wanted: &Wanted) -> Result<Result<Before, Refusal>, StoreError> {
    let TxnHead { txn, start_ts, .. } = *wanted.head;
    if start_ts < version_floor(store)? {
        return Ok(Err(Refusal::TooOld));
    }
    let mut before = Before::with_capacity(wanted.writes.len());
    let mut is_uncommitted = wanted.primary.is_some();
    for (key, op) in wanted.writes {
        let version = match (&wanted.primary, op) {
            (Some(version), _) if *key == wanted.head.primary => version.clone(),
            (_, Op::Create(_)) if is_uncommitted => None,
            (_, op) => {
                let found = newest(store, key)?;
                is_uncommitted |= matches!(op, Op::Create(_)) && found.is_none();
                found
            }
        };
        match check_write(store, txn, start_ts, key, version)? {
            Ok(version) => before.push(version),
            Err(refusal) => return Ok(Err(refusal)),
        }
    }
    for span in wanted.reads {
        if let Some(refusal) = check_read(store, txn, start_ts, span)? {
            return Ok(Err(refusal));
        }
    }
    let written: Vec<&Key> = wanted.writes.keys().collect();
    for condition in on_single_keys(store, wanted.conditions, start_ts)?.iter() {
        let (newest, foreign) = match written.binary_search(&&condition.key) {
            // Had another transaction an intent there, it would have been refused by now.
            Ok(place) => (before[place].as_ref().map(Newest::of_version), None),
            Err(_) => newest_and_foreign(store, &condition.key, txn)?,
        };
        if let Some(refusal) = check_condition(condition, newest, foreign, wanted.commit_ts) {
            return Ok(Err(refusal));
        }
    }
    Ok(Ok(before))
}

/// Replaces each claim by the conditions that every key in its range with a version or an intent is absent.
///
/// It may leave out keys that were deleted up to the start of the transaction, because their conditions hold.
pub(super) fn on_single_keys<'a>(
    store: &dyn Read,
    conditions: &'a [Condition],
    start_ts: Timestamp,
) -> Result<Vec<Cow<'a, Condition>>, StoreError> {
    let mut single = Vec::with_capacity(conditions.len());
    for condition in conditions {
        if condition.kind != ConditionKind::Vacant {
            single.push(Cow::Borrowed(condition));
            continue;
        }
        for (from, to) in condition.span().ranges() {
            let limits = ScanLimits {
                pairs: usize::MAX,
                bytes: usize::MAX,
            };
            let mut keys = Merged::open(store, (&from, &to), Timestamp(u64::MAX), start_ts, limits)?;
            while let Some((key, _)) = keys.next()? {
                single.push(Cow::Owned(Condition {
                    key,
                    kind: ConditionKind::Absent,
                    guarded: false,
                }));
            }
        }
    }
    Ok(single)
}

/// (a) and (c); what the key holds now.
fn check_write(
    store: &dyn Read,
    txn: TxnId,
    start_ts: Timestamp,
    key: &[u8],
    before: Option<Version>,
) -> Result<Result<Option<Version>, Refusal>, StoreError> {
    if before.as_ref().is_some_and(|version| version.commit_ts > start_ts) {
        return Ok(Err(Refusal::WriteConflict { key: key.to_vec() }));
    }
    Ok(match intents::foreign(store, key, txn)? {
        Some(intent) => Err(in_the_way(key, intent)),
        None => Ok(before),
    })
}

/// (b), gaps included.
fn check_read(store: &dyn Read, txn: TxnId, start_ts: Timestamp, span: &Span) -> Checked {
    // A cached key has no intent, and its extract tells when it was last written.
    if let Span::Key(key) = span
        && store
            .extract(Scope::Key, key)
            .is_some_and(|cached| cached.since <= start_ts)
    {
        return Ok(None);
    }
    let changes = ChangeSearch::new(store, span, start_ts, Timestamp(u64::MAX));
    for (from, to) in span.ranges() {
        if let Some(key) = changes.first_in(&from, &to)? {
            return Ok(Some(Refusal::ReadConflict { key }));
        }
        if let Some(met) = intents::foreign_in(store, &from, &to, txn)? {
            return Ok(Some(in_the_way(&met.key, met.intent)));
        }
    }
    Ok(None)
}

/// The newest version of a key, and another transaction's intent on it. That a key exists, and bears no intent, is kept in mind:
/// each new edge asks it of both its nodes. Readers, too, cache a key only if it exists.
fn newest_and_foreign(
    store: &dyn Read,
    key: &[u8],
    txn: TxnId,
) -> Result<(Option<Newest>, Option<Intent>), StoreError> {
    if let Some(Extract { since, .. }) = store.extract(Scope::Key, key) {
        let newest = Newest {
            commit_ts: since,
            exists: true,
        };
        return Ok((Some(newest), None));
    }
    let stored = stored_at(store, key, Timestamp(u64::MAX))?;
    let intent = intents::intent_of(store, key)?;
    if let Some(Stored {
        commit_ts,
        value: Some(_),
    }) = &stored
        && intent.is_none()
    {
        let exists = Extract {
            bytes: Arc::default(),
            since: *commit_ts,
        };
        store.keep_extract(Scope::Key, key, exists, Admit::ByEvicting);
    }
    let foreign = intent.filter(|intent| intent.head.txn != txn);
    Ok((stored.as_ref().map(Newest::of_stored), foreign))
}

/// What a condition asks of the newest version of its key.
#[derive(Clone, Copy)]
struct Newest {
    commit_ts: Timestamp,
    exists: bool,
}

impl Newest {
    fn of_version(version: &Version) -> Self {
        Newest {
            commit_ts: version.commit_ts,
            exists: version.exists(),
        }
    }

    fn of_stored(stored: &Stored) -> Self {
        Newest {
            commit_ts: stored.commit_ts,
            exists: stored.value.is_some(),
        }
    }
}

/// (d), (d') and, with a limit, (d''').
///
/// Where the condition is false and an intent stands on the key, the intent is answered: its transaction may be
/// committed and acknowledged, and "condition failed" would deny what a client knows to be there.
fn check_condition(
    condition: &Condition,
    newest: Option<Newest>,
    foreign: Option<Intent>,
    limit: Option<Timestamp>,
) -> Option<Refusal> {
    if let (Some(limit), Some(newest)) = (limit, newest)
        && newest.commit_ts > limit
    {
        let key = condition.key.clone();
        return Some(Refusal::ConditionConflict { key });
    }
    let holds = holds(condition.kind, newest.is_some_and(|newest| newest.exists));
    match foreign {
        Some(intent) if !holds || could_falsify(condition.kind, &intent.op) => Some(in_the_way(&condition.key, intent)),
        Some(_) | None if holds => None,
        Some(_) | None => Some(failed(condition)),
    }
}

pub(super) fn failed(condition: &Condition) -> Refusal {
    Refusal::ConditionFailed {
        key: condition.key.clone(),
        kind: condition.kind,
    }
}

pub(super) fn holds(kind: ConditionKind, exists: bool) -> bool {
    match kind {
        ConditionKind::Exists => exists,
        ConditionKind::Absent | ConditionKind::Vacant => !exists,
    }
}

/// A Put on an existing key does not disturb 'exists', nor a Delete 'absent'.
pub(super) fn could_falsify(kind: ConditionKind, op: &Op) -> bool {
    match kind {
        ConditionKind::Exists => *op == Op::Delete,
        ConditionKind::Absent | ConditionKind::Vacant => *op != Op::Delete,
    }
}

/// Whether the condition is true at a timestamp.
pub(super) fn holds_at(store: &dyn Read, condition: &Condition, at: Timestamp) -> Result<bool, StoreError> {
    let version = version_at(store, &condition.key, at)?;
    let exists = version.is_some_and(|version| version.exists());
    Ok(holds(condition.kind, exists))
}

fn in_the_way(key: &[u8], intent: Intent) -> Refusal {
    Refusal::Intent {
        key: key.to_vec(),
        holder: intent.head,
    }
}
