//! The commit: one phase where one partition is written; where several are, all but the primary are prepared before it.

mod large;
mod pauses;

use std::collections::{BTreeMap, BTreeSet};
use std::mem;
use std::time::Duration;

use futures::future::BoxFuture;
use kotoba_graph::key;
use kotoba_state::ids::{PartitionId, Timestamp};
use kotoba_state::kv::{
    Condition, ConditionKind, Key, Op, Prepare, PrepareAnswer, Push, Refusal, Span, TxnHead, TxnStatus, slot_key,
    slot_of,
};
use kotoba_state::machine::MAX_PROPOSAL_BYTES;
use kotoba_state::placement::Layout;
use tokio::time::{Instant, sleep};

use super::{CommitError, Durability, Transaction, Writes};
use crate::PATHS;
use crate::boundary::{CallError, GroupError};
use crate::coordinator::outcomes::Phases;
use crate::message::{
    Failure, OnePhase, OnePhaseReply, Refresh, RefreshReply, RemotePartition, RemoteReads, Reply, Request,
};
use crate::routing::{call_by_key, has_copies, home_slot, partition_of_key, spread_within, stored_span};

/// How long the truth about a commit is asked for before it is called unknown.
const ASK_OUTCOME_FOR: Duration = Duration::from_secs(10);
const ASK_AGAIN_AFTER: Duration = Duration::from_millis(50);
/// This bounds the messages that renew a large transaction.
const SPANS_PER_ROUND: usize = 8_192;

/// What a transaction does on one partition.
#[derive(Debug, Default)]
struct Part {
    writes: BTreeMap<Key, Op>,
    spans: Vec<Span>,
    conditions: Vec<Condition>,
}

impl Part {
    /// Of keys and values: its command has at least these.
    fn written_bytes(&self) -> usize {
        self.writes.iter().map(|(key, op)| key.len() + op.size_bytes()).sum()
    }

    /// Leaves what must be refreshed all the same: where the transaction has left intents, guarded conditions hold anyway.
    fn take_to_prepare(&mut self, head: &TxnHead) -> Prepare {
        let unguarded = self.conditions.iter().filter(|condition| !condition.guarded);
        let unguarded = unguarded.cloned().collect();
        Prepare {
            head: head.clone(),
            writes: mem::take(&mut self.writes),
            reads: self.spans.clone(),
            conditions: mem::replace(&mut self.conditions, unguarded),
            min_commit_hint: Timestamp(0),
        }
    }
}

/// Not all that had to be prepared is.
struct Unprepared {
    /// Of the first that did not.
    error: CommitError,
    /// These have put no intents.
    refused_by: BTreeSet<PartitionId>,
}

impl<'a> Transaction<'a> {
    /// Commits; the timestamp is the client's bookmark. Every other outcome says what is known.
    pub async fn commit(self, writes: Writes) -> Result<Timestamp, CommitError> {
        self.commit_for(writes, 1).await
    }

    /// Moves the start to the present, provided that nothing that was read or is to be changed has changed since. Primaries forget
    /// outcomes after half a minute, and refuse a transaction that started before what they have forgotten.
    pub async fn renew(&mut self, writes: &Writes) -> Result<(), CommitError> {
        let Some(start) = self.start else { return Ok(()) };
        let changed = writes.writes.iter().filter(|(_, op)| !matches!(op, Op::Create(_)));
        let spans = self
            .spans
            .iter()
            .cloned()
            .chain(changed.map(|(key, _)| Span::Key(key.clone())))
            .map(|span| stored_span(self.coordinator.database, span));
        let layout = self.coordinator.partitions.layout();
        let mut spans = Vec::from_iter(spans.flat_map(|span| spread_within(&layout, self.coordinator.slots, span)));
        let now = self.coordinator.timestamp().await.map_err(CommitError::Unavailable)?;
        while !spans.is_empty() {
            let mut parts = BTreeMap::<PartitionId, Part>::new();
            for (partition, span) in spans.drain(spans.len().saturating_sub(SPANS_PER_ROUND)..) {
                parts.entry(partition).or_default().spans.push(span);
            }
            self.refresh(start, now, parts).await?;
        }
        self.start = Some(now);
        Ok(())
    }

    /// As [`Transaction::commit`], for so many transactions that share it. One that failed was one attempt.
    pub(super) fn commit_for(
        mut self,
        mut writes: Writes,
        sharing: u64,
    ) -> BoxFuture<'a, Result<Timestamp, CommitError>> {
        Box::pin(async move {
            let (outcomes, database) = (self.coordinator.outcomes(), self.coordinator.database);
            self.coordinator.check_slots(&writes)?;
            writes.write_author(self.id);
            let writes = self.coordinator.stored_writes(writes);
            if !database.is_default() {
                self.spans = self.spans.drain(..).map(|span| stored_span(database, span)).collect();
            }
            let (phases, mut ended) = self.run_across_regroupings(writes).await;
            if let Err(CommitError::ConditionFailed(key)) = &mut ended {
                *key = database.plain(key).into_owned();
            }
            let failed_for_all = ended.as_ref().is_err_and(CommitError::applied_nothing);
            outcomes.note(phases, &ended, if failed_for_all { 1 } else { sharing });
            if sharing > 1 {
                outcomes.shared.inc_by(sharing);
            }
            ended
        })
    }

    /// No key depends on the layout, so a commit that has met the end of a partition can be sent again under a new id.
    async fn run_across_regroupings(mut self, mut writes: Writes) -> (Phases, Result<Timestamp, CommitError>) {
        loop {
            self.layout = self.coordinator.partitions.layout();
            if self.layout.is_regrouping {
                Box::pin(self.await_pauses(&writes)).await;
                self.layout = self.coordinator.partitions.layout();
            }
            let is_kept = self.layout.is_regrouping && writes.size_bytes() <= MAX_PROPOSAL_BYTES;
            let kept = is_kept.then(|| (writes.clone(), self.spans.clone()));
            let (phases, ended) = self.run_phases(writes).await;
            let has_met_end = || {
                let present = self.coordinator.partitions.layout();
                matches!(ended, Err(CommitError::Conflict(_))) && self.layout.all() != present.all()
            };
            let Some(kept) = kept.filter(|_| has_met_end()) else {
                return (phases, ended);
            };
            (writes, self.spans) = kept;
            self.id = self.coordinator.next_id();
        }
    }

    async fn run_phases(&mut self, writes: Writes) -> (Phases, Result<Timestamp, CommitError>) {
        self.schema_version = writes.schema_version;
        let parts = self.split(writes);
        let is_large = self.is_large(&parts);
        if !is_large && parts.values().any(|part| part.written_bytes() > MAX_PROPOSAL_BYTES) {
            let limit = GroupError::TooLarge {
                limit: MAX_PROPOSAL_BYTES,
            };
            return (Phases::None, Err(CommitError::TooLarge(limit.to_string())));
        }
        let start = match self.start_for_writing().await {
            Ok(start) => start,
            Err(error) => return (Phases::None, Err(error)),
        };
        let written: Vec<PartitionId> = parts
            .iter()
            .filter(|(_, part)| !part.writes.is_empty())
            .map(|(id, _)| *id)
            .collect();
        let Some(primary) = primary_of(&parts) else {
            return (Phases::None, self.check_only(start, parts).await);
        };
        let head = self.head(start, primary);
        if is_large {
            tracing::trace!(target: PATHS, "commits in pieces");
            return (Phases::Two, Box::pin(self.commit_in_pieces(head, parts)).await);
        }
        match written.as_slice() {
            [only] => (Phases::One, self.commit_at(*only, head, parts, BTreeSet::new()).await),
            _ => (Phases::Two, self.two_phase(head, parts).await),
        }
    }

    fn split(&mut self, writes: Writes) -> BTreeMap<PartitionId, Part> {
        let layout = &self.layout;
        let mut parts: BTreeMap<PartitionId, Part> = BTreeMap::new();
        for (key, op) in writes.writes {
            let deletes_marker = || op == Op::Delete && key::index::index_of_marker(&key).is_some();
            if layout.has_split() && (key::index::is_fence(&key) || deletes_marker()) {
                // Each partition checks the fence in its own first slot, and may have a copy of a marker there. Only the layout
                // of the commit is sure to name them all.
                let (first, last) = layout.founding_slots(slot_of(&key));
                for partition in layout.within(first, last) {
                    let own = slot_key(layout.slots_of(partition).0, key::index::without_slot(&key));
                    parts.entry(partition).or_default().writes.insert(own, op.clone());
                }
                continue;
            }
            let partition = partition_of_key(layout, &key);
            // After a merge, no later commit would delete a copy in the first slot of a former parent.
            if !has_copies(&key) || slot_of(&key) == layout.slots_of(partition).0 {
                parts.entry(partition).or_default().writes.insert(key, op);
            }
        }
        for condition in writes.conditions {
            let partition = partition_of_key(layout, &condition.key);
            parts.entry(partition).or_default().conditions.push(condition);
        }
        for span in mem::take(&mut self.spans) {
            for (partition, span) in spread_within(layout, self.coordinator.slots, span) {
                let part = parts.entry(partition).or_default();
                // What is written is looked at anyway, and no other transaction may have written it since either.
                if !matches!(&span, Span::Key(key) if part.writes.contains_key(key)) {
                    part.spans.push(span);
                }
            }
        }
        parts
    }

    /// Nothing is written: the reads were of one snapshot, and the conditions must hold at one timestamp too.
    async fn check_only(&self, start: Timestamp, parts: BTreeMap<PartitionId, Part>) -> Result<Timestamp, CommitError> {
        if parts.values().all(|part| part.conditions.is_empty()) {
            return Ok(start);
        }
        let now = self.coordinator.timestamp().await.map_err(CommitError::Unavailable)?;
        self.refresh(start, now, parts).await.map(|()| now)
    }

    /// Checks that these reads and conditions still hold at the timestamp `now`.
    async fn refresh(
        &self,
        start: Timestamp,
        now: Timestamp,
        parts: BTreeMap<PartitionId, Part>,
    ) -> Result<(), CommitError> {
        let mut head = self.head(start, Key::new());
        if self.is_large(&parts) {
            head.deadline_ms = TxnHead::DEADLINE_OF_LARGE;
        }
        let refreshes = parts.into_iter().map(|(partition, part)| {
            let refresh = Refresh {
                head: head.clone(),
                commit_ts: now,
                spans: part.spans,
                conditions: part.conditions,
            };
            (partition, Request::Refresh(refresh))
        });
        for answer in self.coordinator.partitions.call_all(refreshes.collect()).await {
            still_holds(answer)?;
        }
        Ok(())
    }

    /// Prepares every written partition but the primary, which then checks and commits its own part in one phase: that entry is
    /// the commit point. Its leader takes the timestamp, after all prepares were answered.
    async fn two_phase(&self, head: TxnHead, mut parts: BTreeMap<PartitionId, Part>) -> Result<Timestamp, CommitError> {
        let _under_way = self.coordinator.under_way.begin(head.txn);
        let primary = partition_of_key(&self.layout, &head.primary);
        let mut prepared = prepared_slots(&self.layout, primary, &parts);
        let committed = match self.prepare_all_but(primary, &head, &mut parts).await {
            Ok(()) => self.commit_at(primary, head.clone(), parts, prepared.clone()).await,
            Err(unprepared) => {
                prepared.retain(|slot| !unprepared.refused_by.contains(&self.layout.partition_of(*slot)));
                Err(unprepared.error)
            }
        };
        self.clean_up(head, prepared, &committed);
        committed
    }

    /// Sees to the intents that were left in these slots.
    fn clean_up(&self, head: TxnHead, prepared: BTreeSet<u16>, committed: &Result<Timestamp, CommitError>) {
        match committed {
            Ok(at) => self.coordinator.resolve_in_background(head, *at, prepared),
            // A reader that meets the intent of a lost message resolves it by asking the primary.
            Err(_) if prepared.is_empty() => {}
            // Told already or not, it ends only by what the primary's log says.
            Err(_) => self.coordinator.abort_in_background(head, prepared),
        }
    }

    async fn prepare_all_but(
        &self,
        primary: PartitionId,
        head: &TxnHead,
        parts: &mut BTreeMap<PartitionId, Part>,
    ) -> Result<(), Unprepared> {
        let others = parts
            .iter_mut()
            .filter(|(partition, part)| **partition != primary && !part.writes.is_empty());
        let calls = others.map(|(partition, part)| {
            let prepare = part.take_to_prepare(head);
            let request = match self.holder {
                Some(holder) => Request::PrepareUnderLocks(holder, prepare),
                None => Request::Prepare(prepare),
            };
            (*partition, request)
        });
        let calls: Vec<_> = calls.collect();
        let asked: Vec<PartitionId> = calls.iter().map(|(partition, _)| *partition).collect();
        let mut refused_by = BTreeSet::new();
        let mut first = None;
        for (partition, answer) in asked.into_iter().zip(self.coordinator.partitions.call_all(calls).await) {
            let error = match answer {
                Ok(Reply::Prepare(PrepareAnswer::Prepared)) => continue,
                Ok(Reply::Prepare(PrepareAnswer::Refused(refusal))) => {
                    refused_by.insert(partition);
                    refused(refusal)
                }
                Ok(other) => CommitError::Broken(format!("{other:?} is no answer to a prepare")),
                // Prepared or not: without a commit it is aborted.
                Err(error) => refused_call(error),
            };
            first.get_or_insert(error);
        }
        match first {
            None => Ok(()),
            Some(error) => Err(Unprepared { error, refused_by }),
        }
    }

    /// Sends the commit to the primary. Once it is out, only the primary knows how it ended.
    async fn commit_at(
        &self,
        primary: PartitionId,
        head: TxnHead,
        mut parts: BTreeMap<PartitionId, Part>,
        prepared: BTreeSet<u16>,
    ) -> Result<Timestamp, CommitError> {
        // The reads of a large transaction are refreshed at the primary too, so that its log entry stays short.
        let mut own = if head.is_large() {
            Part::default()
        } else {
            parts.remove(&primary).unwrap_or_default()
        };
        // One transaction writes a version's fences in all partitions. Once it has committed, every commit point that came before
        // it in any log has its timestamp, so that a later snapshot shows it. No latch is needed for that.
        let slot = self.layout.slots_of(primary).0;
        let database = self.coordinator.database;
        let fence = self
            .schema_version
            .map(|version| database.stored(key::index::fence(slot, version + 1)));
        // The same holds for the tombstones of a database.
        let tombstone = (fence.is_some() && !database.is_default()).then(|| database.tombstone(slot));
        own.conditions
            .extend(tombstone.iter().chain(&fence).map(|key| Condition {
                key: key.clone(),
                kind: ConditionKind::Absent,
                guarded: true,
            }));
        let one_phase = OnePhase {
            head: head.clone(),
            writes: own.writes,
            reads: own.spans,
            conditions: own.conditions,
            elsewhere: parts
                .into_iter()
                .filter_map(|(id, part)| self.elsewhere(id, part))
                .collect(),
            prepared,
        };
        let request = match (self.holder, self.durability) {
            (Some(holder), _) => Request::OnePhaseUnderLocks(holder, one_phase),
            (None, Durability::Quorum) => Request::OnePhase(one_phase),
            (None, Durability::LeaderDisk) => Request::OnePhaseEventual(one_phase),
        };
        match self.coordinator.partitions.call(primary, request).await {
            Ok(Reply::OnePhase(reply)) => one_phase_outcome(reply).map_err(|error| match error {
                CommitError::ConditionFailed(key) if Some(&key) == fence.as_ref() => {
                    CommitError::Conflict("an index or a constraint was changed meanwhile".to_owned())
                }
                CommitError::ConditionFailed(key) if Some(&key) == tombstone.as_ref() => CommitError::Dropped,
                other => other,
            }),
            Ok(other) => Err(CommitError::Broken(format!("{other:?} is no answer to a commit"))),
            Err(error) if was_never_done(&error) => Err(refused_call(error)),
            Err(error) => self.learn_outcome(&head, &error.to_string()).await,
        }
    }

    /// What is refreshed on another partition.
    fn elsewhere(&self, partition: PartitionId, part: Part) -> Option<RemoteReads> {
        let elsewhere = RemoteReads {
            partition: RemotePartition::new(&self.layout, partition),
            spans: part.spans,
            conditions: part.conditions,
        };
        let needed = !elsewhere.spans.is_empty() || !elsewhere.conditions.is_empty();
        needed.then_some(elsewhere)
    }

    /// Asks the primary for the truth, aborting what has no outcome: its answer is in the log and final.
    async fn learn_outcome(&self, head: &TxnHead, cause: &str) -> Result<Timestamp, CommitError> {
        let deadline = Instant::now() + ASK_OUTCOME_FOR;
        while Instant::now() < deadline {
            let request = Request::CheckTxn {
                head: head.clone(),
                push: Push::Abort,
            };
            match call_by_key(self.coordinator.partitions(), &head.primary, request).await {
                Ok(Reply::Status(TxnStatus::Committed(at))) => return Ok(at),
                Ok(Reply::Status(TxnStatus::Aborted)) => {
                    return Err(CommitError::Conflict(format!("given up: {cause}")));
                }
                Ok(Reply::Status(TxnStatus::Gone)) => break,
                Err(_) if self.coordinator.partitions.is_isolated() => break,
                Ok(_) | Err(_) => sleep(ASK_AGAIN_AFTER).await,
            }
        }
        Err(CommitError::UnknownOutcome(cause.to_owned()))
    }
}

/// The key whose partition decides.
///
/// Of transactions that change the same keys one comes through, for all decide in the first partition that they write. What only
/// creates is in no transaction's way, and decides where it writes the most: there it needs no intents.
fn primary_of(parts: &BTreeMap<PartitionId, Part>) -> Option<Key> {
    let changes = |op: &Op| matches!(op, Op::Put(_) | Op::Delete);
    let written = || parts.values().filter(|part| !part.writes.is_empty());
    let part = match written().any(|part| part.writes.values().any(changes)) {
        true => written().next(),
        false => written().max_by_key(|part| part.writes.len()),
    };
    part?.writes.keys().next().cloned()
}

/// Slots that are written on other partitions than the primary.
fn prepared_slots(layout: &Layout, primary: PartitionId, parts: &BTreeMap<PartitionId, Part>) -> BTreeSet<u16> {
    let others = parts.iter().filter(|(partition, _)| **partition != primary);
    others
        .flat_map(|(_, part)| part.writes.keys())
        .map(|key| home_slot(layout, key))
        .collect()
}

fn still_holds(answer: Result<Reply, CallError>) -> Result<(), CommitError> {
    match answer {
        Ok(Reply::Refresh(RefreshReply::Valid)) => Ok(()),
        Ok(Reply::Refresh(RefreshReply::Changed)) => Err(CommitError::Conflict(
            "data that this transaction read has changed".to_owned(),
        )),
        Ok(Reply::Refresh(RefreshReply::ConditionFailed(key))) => Err(CommitError::ConditionFailed(key)),
        Ok(other) => Err(CommitError::Broken(format!("{other:?} is no answer to a refresh"))),
        Err(error) => Err(refused_call(error)),
    }
}

fn one_phase_outcome(reply: OnePhaseReply) -> Result<Timestamp, CommitError> {
    match reply {
        OnePhaseReply::Committed(at) => Ok(at),
        OnePhaseReply::Refused(refusal) | OnePhaseReply::NotProposed(refusal) => Err(refused(refusal)),
        OnePhaseReply::Aborted => Err(CommitError::Conflict("rolled back by another transaction".to_owned())),
        // The request was sent once, so no earlier attempt can have committed.
        OnePhaseReply::TooOld => Err(CommitError::Conflict("this transaction took too long".to_owned())),
    }
}

/// Nothing was sent to a log.
fn was_never_done(error: &CallError) -> bool {
    match error {
        CallError::Unavailable(_) => true,
        CallError::Unknown(_) => false,
        CallError::Failed(failure) => match failure {
            Failure::NotLeader { .. }
            | Failure::Busy(_)
            | Failure::TooOld
            | Failure::TooLarge(_)
            | Failure::DiskFull(_)
            | Failure::Locked
            | Failure::Ended(_)
            | Failure::Frozen => true,
            Failure::Unknown | Failure::Broken(_) => false,
        },
    }
}

fn refused_call(error: CallError) -> CommitError {
    match error {
        CallError::Failed(Failure::TooLarge(cause)) => CommitError::TooLarge(cause),
        CallError::Failed(Failure::DiskFull(cause)) => CommitError::DiskFull(cause),
        CallError::Failed(Failure::Broken(cause)) => CommitError::Broken(cause),
        CallError::Failed(Failure::Locked) => CommitError::Locked,
        CallError::Failed(Failure::Busy(cause)) => CommitError::Conflict(cause),
        CallError::Failed(ended @ Failure::Ended(_)) => CommitError::Conflict(ended.to_string()),
        CallError::Failed(Failure::TooOld) => CommitError::Conflict("this transaction took too long".to_owned()),
        other => CommitError::Unavailable(other.to_string()),
    }
}

fn refused(refusal: Refusal) -> CommitError {
    match refusal {
        Refusal::ConditionFailed { key, .. } => CommitError::ConditionFailed(key),
        Refusal::WriteConflict { .. } => {
            CommitError::Conflict("data that this transaction writes was changed concurrently".to_owned())
        }
        Refusal::ReadConflict { .. } => CommitError::Conflict("data that this transaction read has changed".to_owned()),
        Refusal::Intent { holder, .. } => CommitError::Conflict(format!(
            "transaction {} has an unfinished write to the same data",
            holder.txn
        )),
        Refusal::ConditionConflict { .. } => CommitError::Conflict("a condition changed meanwhile".to_owned()),
        Refusal::TooOld => CommitError::Conflict("this transaction took too long".to_owned()),
    }
}
