//! Prepare: the first phase of a transaction that writes several partitions, at all of them but its primary.

use super::command::{Prepare, PrepareAnswer};
use super::conflict::{Before, Wanted, check};
use super::intents::{self, NewIntent};
use super::keys;
use crate::store::{Read, StoreError, Write};

/// Each `piece` of a large transaction has its own list of keys, so that no entry handles all of them.
pub(super) fn prepare(
    store: &mut dyn Write,
    command: Prepare,
    piece: Option<u32>,
) -> Result<PrepareAnswer, StoreError> {
    if is_duplicate(store, &command)? {
        return Ok(PrepareAnswer::Prepared);
    }
    let wanted = Wanted {
        head: &command.head,
        writes: &command.writes,
        reads: &command.reads,
        conditions: &command.conditions,
        commit_ts: None,
        primary: None,
    };
    let before = match check(store, &wanted)? {
        Ok(before) => before,
        Err(refusal) => return Ok(PrepareAnswer::Refused(refusal)),
    };
    let list = match piece {
        None => keys::intents_of_txn(command.head.txn),
        Some(_) if command.writes.is_empty() => return Ok(PrepareAnswer::Prepared),
        Some(piece) => keys::intents_of_piece(command.head.txn, piece),
    };
    put_intents(store, &list, command, &before)?;
    Ok(PrepareAnswer::Prepared)
}

fn is_duplicate(store: &dyn Read, command: &Prepare) -> Result<bool, StoreError> {
    for key in command.writes.keys() {
        match intents::intent_of(store, key)? {
            Some(intent) if intent.head.txn == command.head.txn => {}
            Some(_) | None => return Ok(false),
        }
    }
    Ok(!command.writes.is_empty())
}

fn put_intents(store: &mut dyn Write, list: &[u8], command: Prepare, before: &Before) -> Result<(), StoreError> {
    let Prepare {
        head,
        writes,
        min_commit_hint,
        ..
    } = command;
    let intents = writes.iter().zip(before).map(|((key, op), before)| {
        let intent = NewIntent {
            head: &head,
            op,
            min_commit_ts: min_commit_hint,
            is_first: before.is_none(),
        };
        (key, intent)
    });
    intents::put(store, list, intents)
}
