//! Refresh: whether what a transaction read at its start is still so at its commit timestamp.

use std::collections::BTreeSet;

use super::command::{Condition, Key, Refusal, TxnHead, TxnId};
use super::conflict::{could_falsify, failed, holds_at, on_single_keys};
use super::floors::version_floor;
use super::intents::{self, MetIntent};
use super::keys;
use super::newest::ChangeSearch;
use super::span::Span;
use crate::ids::Timestamp;
use crate::store::{Read, StoreError};

/// Foreign intents after which a refresh stops looking: one that stays open is enough to refuse.
const MAX_INTENTS: usize = 128;

/// What a refresh found in one view.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RefreshOutcome {
    Unchanged,
    Refused(Refusal),
    /// Intents of others: those whose transactions are decided are resolved and the refresh made again; an open
    /// one refuses.
    Blocked(Vec<MetIntent>),
}

/// Compares reads at `head.start_ts` and unguarded conditions with the state at `commit_ts`.
pub fn refresh(
    view: &dyn Read,
    head: &TxnHead,
    commit_ts: Timestamp,
    reads: &[Span],
    conditions: &[Condition],
) -> Result<RefreshOutcome, StoreError> {
    if head.start_ts < version_floor(view)? {
        return Ok(RefreshOutcome::Refused(Refusal::TooOld));
    }
    // No log entry checks the reads of a large transaction. A guarded condition of another transaction relies on such a check
    // to see its write, even if that has committed above `commit_ts`.
    let until = if head.is_large() {
        Timestamp(u64::MAX)
    } else {
        commit_ts
    };
    if let Some(key) = changed(view, head, until, reads)? {
        return Ok(RefreshOutcome::Refused(Refusal::ReadConflict { key }));
    }
    let mut blocked = foreign_intents(view, head.txn, reads)?;
    for condition in &on_single_keys(view, conditions, head.start_ts)? {
        let holds = holds_at(view, condition, commit_ts)?;
        match intents::foreign(view, &condition.key, head.txn)? {
            Some(intent) if !holds || could_falsify(condition.kind, &intent.op) => {
                let key = condition.key.clone();
                blocked.push(MetIntent { key, intent });
            }
            Some(_) | None if holds => {}
            Some(_) | None => return Ok(RefreshOutcome::Refused(failed(condition))),
        }
    }
    Ok(if blocked.is_empty() {
        RefreshOutcome::Unchanged
    } else {
        RefreshOutcome::Blocked(blocked)
    })
}

fn changed(view: &dyn Read, head: &TxnHead, commit_ts: Timestamp, reads: &[Span]) -> Result<Option<Key>, StoreError> {
    for span in reads {
        let changes = ChangeSearch::new(view, span, head.start_ts, commit_ts);
        for (from, to) in span.ranges() {
            if let Some(key) = changes.first_in(&from, &to)? {
                return Ok(Some(key));
            }
        }
    }
    Ok(None)
}

/// Returns the first intents that other transactions have in these spans.
pub fn foreign_intents(view: &dyn Read, txn: TxnId, reads: &[Span]) -> Result<Vec<MetIntent>, StoreError> {
    let mut met = Vec::new();
    let mut seen = BTreeSet::new();
    for (from, to) in reads.iter().flat_map(Span::ranges) {
        let (start, end) = keys::intents_in(&from, &to);
        for pair in view.scan(&start, &end)? {
            let (place, bytes) = pair?;
            let intent = intents::parse(&bytes)?;
            let key = keys::parse_intent(&place);
            if intent.head.txn != txn && seen.insert(key.clone()) {
                met.push(MetIntent { key, intent });
            }
            if met.len() >= MAX_INTENTS {
                return Ok(met);
            }
        }
    }
    Ok(met)
}
