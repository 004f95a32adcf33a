//! Commits a transaction that writes or reads too much for one log entry in each partition.
//!
//! All writes are staged as intents in bounded pieces, at the primary too. The reads are checked outside the log, and the
//! commit entry only records the outcome. No entry therefore keeps a partition from its other clients for long.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::join_all;
use kotoba_state::ids::{PartitionId, Timestamp};
use kotoba_state::kv::{Prepare, PrepareAnswer, Push, TxnHead};
use tokio::sync::Semaphore;

use super::{Part, refused, refused_call};
use crate::coordinator::{CommitError, Transaction, Writes};
use crate::message::{Reply, Request};
use crate::routing::{home_slot, partition_of_key};

/// A replica applies a piece of this size in about ten milliseconds.
const PIECE_KEYS: usize = 2_048;
const PIECE_BYTES: usize = 1 << 20;
/// A transaction is large if it has more than this many pieces in one partition.
const PIECES_OF_ONE_ENTRY: usize = 2;
/// With one or two partitions, all keys of an ordinary batch lie together. This many pieces then remain one entry.
const PIECES_OF_FEW_PARTITIONS: usize = 8;
/// A transaction is also large if it has read more keys than this.
const READ_KEYS_OF_ONE_ENTRY: usize = 16_384;
/// More pieces at once would keep the members' processors from Raft's heartbeats.
const PIECES_IN_FLIGHT: usize = 4;
/// All partitions of a member share one log. A transaction that spares its neighbours has one piece of this size in flight.
const SMALL_PIECE_BYTES: usize = 256 << 10;

impl Transaction<'_> {
    pub(super) fn is_large(&self, parts: &BTreeMap<PartitionId, Part>) -> bool {
        let pieces = PIECES_OF_ONE_ENTRY.max(PIECES_OF_FEW_PARTITIONS / self.layout.count() as usize);
        let writes_much = |part: &Part| {
            part.writes.len() + part.conditions.len() > pieces * PIECE_KEYS
                || part.written_bytes() > PIECES_OF_ONE_ENTRY * PIECE_BYTES
        };
        let fills_log = || {
            self.spares_neighbours
                && parts.values().map(Part::written_bytes).sum::<usize>() > PIECES_OF_ONE_ENTRY * PIECE_BYTES
        };
        self.read_keys
            .is_some_and(|keys| keys > READ_KEYS_OF_ONE_ENTRY || parts.values().any(writes_much) || fills_log())
    }

    /// Returns whether the transaction is large under some layout.
    pub(super) fn may_be_large(&self, writes: &Writes) -> bool {
        let writes_much = writes.writes.len() + writes.conditions.len() > PIECES_OF_ONE_ENTRY * PIECE_KEYS
            || writes.size_bytes() > PIECES_OF_ONE_ENTRY * PIECE_BYTES;
        self.read_keys
            .is_some_and(|keys| keys > READ_KEYS_OF_ONE_ENTRY || writes_much)
    }

    pub(super) async fn commit_in_pieces(
        &self,
        mut head: TxnHead,
        mut parts: BTreeMap<PartitionId, Part>,
    ) -> Result<Timestamp, CommitError> {
        head.deadline_ms = TxnHead::DEADLINE_OF_LARGE;
        let _under_way = self.coordinator.under_way.begin(head.txn);
        let primary = partition_of_key(&self.layout, &head.primary);
        let written = parts.values().flat_map(|part| part.writes.keys());
        let slots = BTreeSet::from_iter(written.map(|key| home_slot(&self.layout, key)));
        let committed = match self.stage_all(primary, &head, &mut parts).await {
            Ok(()) => self.commit_at(primary, head.clone(), parts, slots.clone()).await,
            Err(error) => Err(error),
        };
        self.clean_up(head, slots, &committed);
        committed
    }

    async fn stage_all(
        &self,
        primary: PartitionId,
        head: &TxnHead,
        parts: &mut BTreeMap<PartitionId, Part>,
    ) -> Result<(), CommitError> {
        // The push leaves a pending record. The primary would otherwise take the transaction for too old after half a minute.
        let announce = Request::CheckTxn {
            head: head.clone(),
            push: Push::MinCommit(head.start_ts),
        };
        self.coordinator
            .partitions
            .call(primary, announce)
            .await
            .map_err(refused_call)?;
        let turns = Semaphore::new(if self.spares_neighbours { 1 } else { PIECES_IN_FLIGHT });
        let written = parts.iter_mut().filter(|(_, part)| !part.writes.is_empty());
        let staged = written.map(|(partition, part)| self.stage(*partition, part.take_to_prepare(head), &turns));
        join_all(staged).await.into_iter().collect()
    }

    /// A failure closes `turns`, which stops the other partitions. That failure then fails the whole transaction.
    async fn stage(&self, partition: PartitionId, mut rest: Prepare, turns: &Semaphore) -> Result<(), CommitError> {
        let max_bytes = if self.spares_neighbours {
            SMALL_PIECE_BYTES
        } else {
            PIECE_BYTES
        };
        let mut piece = 0;
        while let Some(prepare) = next_piece(&mut rest, max_bytes)
            && let Ok(_turn) = turns.acquire().await
        {
            let request = Request::Stage {
                holder: self.holder,
                piece,
                prepare,
            };
            piece += 1;
            let error = match self.coordinator.partitions.call(partition, request).await {
                Ok(Reply::Prepare(PrepareAnswer::Prepared)) => continue,
                Ok(Reply::Prepare(PrepareAnswer::Refused(refusal))) => refused(refusal),
                Ok(other) => CommitError::Broken(format!("{other:?} is no answer to a piece")),
                Err(error) => refused_call(error),
            };
            turns.close();
            return Err(error);
        }
        Ok(())
    }
}

/// The conditions come after the last write, because a guarded condition stays true only once its intent is in place.
fn next_piece(rest: &mut Prepare, max_bytes: usize) -> Option<Prepare> {
    if rest.writes.is_empty() && rest.conditions.is_empty() {
        return None;
    }
    let (mut writes, mut bytes) = (BTreeMap::new(), 0);
    while writes.len() < PIECE_KEYS
        && bytes < max_bytes
        && let Some((key, op)) = rest.writes.pop_first()
    {
        bytes += key.len() + op.size_bytes();
        writes.insert(key, op);
    }
    let room = if rest.writes.is_empty() {
        PIECE_KEYS - writes.len()
    } else {
        0
    };
    Some(Prepare {
        head: rest.head.clone(),
        writes,
        reads: Vec::new(),
        conditions: rest.conditions.split_off(rest.conditions.len().saturating_sub(room)),
        min_commit_hint: Timestamp(0),
    })
}
