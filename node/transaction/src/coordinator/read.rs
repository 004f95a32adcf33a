//! Snapshot reads over all partitions: fan out, merge, and remember what was looked at.

use std::collections::BTreeMap;

use bytes::Bytes;
use futures::future::{join_all, try_join};
use kotoba_graph::key::index::follows_its_entity;
use kotoba_graph::placement::DatabaseSlots;
use kotoba_graph::read::{Answer, Read};
use kotoba_graph::sound;
use kotoba_state::ids::{PartitionId, Timestamp};
use kotoba_state::kv::{KeptVersions, Key};
use kotoba_state::placement::Layout;

use super::copies::{Damaged, note_damaged};
use super::fetch::Fetcher;
use super::local_reads::Step;
use super::{Coordinator, LocalViews, ReadError, Transaction};
use crate::boundary::CallError;
use crate::message::{Failure, Newest, Reply, Request, span_of};
use crate::routing::{call_by_key, keep_to_bounds, spread_read};

/// Reads of one partition, each with the position of the read it answers.
pub(super) type Routed = BTreeMap<PartitionId, Vec<(usize, Read)>>;

/// What a step of a query gave.
#[derive(Debug, PartialEq)]
pub struct StepAnswers {
    /// Each at the position of its read.
    pub answers: Vec<Answer>,
    /// Gets without an answer, in the order of their positions: with them the step would have taken more than it may.
    pub deferred: Vec<Read>,
    /// Each message names a record that no copy can give.
    pub lost: Vec<String>,
}

/// What the reads of one step of a transaction may give.
pub const MAX_TRANSACTION_BYTES: usize = 256 << 20;

/// Which replicas answer reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReadFrom {
    /// Leaders answer at any snapshot, and so do local followers that have reached a read index.
    Leaders,
    /// The same replicas answer, but a read fails with [`ReadError::Changed`] if its keys have changed since the snapshot.
    Optimistic,
    /// The nearest replica that has reached the snapshot, else the leader. For snapshots that are, or soon will be, closed.
    Replicas,
}

impl Transaction<'_> {
    /// Answers each read at its position, all at the transaction's snapshot, and keeps them as its read set.
    pub async fn read(&mut self, reads: Vec<Read>) -> Result<Vec<Answer>, ReadError> {
        self.read_at_most(reads, MAX_TRANSACTION_BYTES).await
    }

    /// As [`Transaction::read`]; larger answers are [`ReadError::TooMuch`].
    pub async fn read_at_most(&mut self, reads: Vec<Read>, max_bytes: usize) -> Result<Vec<Answer>, ReadError> {
        self.spans.extend(reads.iter().map(span_of));
        let coordinator = self.coordinator;
        // Mostly nothing that it reads has changed of late, and then it needs no timestamp of its own.
        if self.start.is_none()
            && let Some(known) = coordinator.optimistic_snapshot(Timestamp(0)).await
        {
            let read = coordinator.read_at(known, ReadFrom::Optimistic, reads.clone(), max_bytes);
            match read.await {
                Err(ReadError::Changed) => {}
                read => {
                    (self.start, self.reads_from) = (Some(known), ReadFrom::Optimistic);
                    return read;
                }
            }
        }
        let snapshot = self.snapshot().await?;
        coordinator.read_at(snapshot, self.reads_from, reads, max_bytes).await
    }
}

impl Coordinator {
    /// A timestamp to read at: above every commit that was acknowledged before this call, as far as leases can be trusted.
    pub async fn snapshot_to_read(&self) -> Result<Timestamp, ReadError> {
        self.timestamp_to_read().await.map_err(ReadError::Unavailable)
    }

    /// As [`Coordinator::snapshot_to_read`], where what is written follows from what is read.
    pub async fn take_snapshot(&self) -> Result<Timestamp, ReadError> {
        self.timestamp().await.map_err(ReadError::Unavailable)
    }

    /// Answers each read at its position, at a snapshot, without any transaction. It is given up where the answers take more
    /// than `max_bytes`; then at most one value of each partition is held beyond that.
    pub async fn read_at(
        &self,
        snapshot: Timestamp,
        from: ReadFrom,
        reads: Vec<Read>,
        max_bytes: usize,
    ) -> Result<Vec<Answer>, ReadError> {
        let mut views = LocalViews::new(snapshot, from);
        let read = self.read_most(&mut views, reads, max_bytes, false).await;
        let Step { answers, left, lost } = self.note_change(read)?;
        if !left.is_empty() || bytes_of(&answers) > max_bytes {
            return Err(ReadError::TooMuch { limit: max_bytes });
        }
        // An answer to a get says so itself, and only the query that asked for it fails.
        let is_said = |lost: &str| {
            answers
                .iter()
                .any(|answer| matches!(answer, Answer::Lost(what) if **what == *lost))
        };
        match lost.into_iter().find(|lost| !is_said(lost)) {
            Some(lost) => Err(ReadError::Lost(lost)),
            None => Ok(answers),
        }
    }

    /// Answers one step of a typed query. If the answers take more than `max_bytes`, some reads are deferred, but never all.
    ///
    /// `may_block` tells that the caller has a thread of its own.
    pub async fn read_step(
        &self,
        views: &mut LocalViews,
        reads: Vec<Read>,
        max_bytes: usize,
        may_block: bool,
    ) -> Result<StepAnswers, ReadError> {
        let read = self.read_most(views, reads, max_bytes, may_block).await;
        let Step {
            mut answers,
            left,
            lost,
        } = self.note_change(read)?;
        let deferred = deferred(&mut answers, left);
        Ok(StepAnswers {
            answers,
            deferred,
            lost,
        })
    }

    /// Does the same as [`Coordinator::read_step`] for a Cypher statement, which fails if a record is lost.
    ///
    /// At the same time it fetches what the statement's local graph has missed.
    pub async fn read_for_statement(
        &self,
        views: &mut LocalViews,
        reads: Vec<Read>,
        max_bytes: usize,
        may_block: bool,
    ) -> Result<Vec<Answer>, ReadError> {
        let wants = views.fetched.as_ref().map(|fetched| fetched.lock().0.take_wants());
        let mut step = match wants.filter(|wants| !wants.is_empty()).zip(views.fetched.clone()) {
            None => self.read_most(views, reads, max_bytes, may_block).await?,
            Some((wants, fetched)) => {
                let fetcher = Fetcher {
                    fetched: &fetched,
                    horizon: views.horizon,
                    from: views.from,
                    max_bytes,
                };
                let fetching = Box::pin(self.fetch(fetcher, wants));
                try_join(fetching, self.read_most(views, reads, max_bytes, may_block))
                    .await?
                    .1
            }
        };
        if let Some(lost) = step.lost.pop() {
            return Err(ReadError::Lost(lost));
        }
        deferred(&mut step.answers, step.left);
        Ok(step.answers)
    }

    /// Asks for what is left as it is asked of other members; gives what is still left.
    pub(super) async fn ask_most(
        &self,
        snapshot: Timestamp,
        from: ReadFrom,
        answers: &mut [Answer],
        mut left: Routed,
        max_bytes: usize,
        damaged: &mut Vec<Damaged>,
    ) -> Result<Routed, ReadError> {
        let mut bytes = bytes_of(answers);
        while !left.is_empty() && bytes < max_bytes {
            // Each partition gives as much as goes into one message; what is left is asked for in the next round.
            let replies = self.read_once(snapshot, from, &left, max_bytes - bytes).await?;
            let layout = self.partitions.layout();
            for ((partition, routed), reply) in std::mem::take(&mut left).into_iter().zip(replies) {
                let Some(reply) = reply else {
                    for (position, read) in routed {
                        route(&layout, self.slots, read, position, &mut left);
                    }
                    continue;
                };
                let (given, rest) = take_answers(routed, answers_at(snapshot, reply)?)?;
                for (position, read, mut part) in given {
                    keep_to_bounds(&layout, partition, &read, &mut part);
                    note_damaged(position, &read, &part, damaged);
                    bytes += part.bytes();
                    merge(&mut answers[position], part);
                }
                if !rest.is_empty() {
                    left.entry(partition).or_default().extend(rest);
                }
            }
        }
        Ok(left)
    }

    /// One message of answers from each partition, in their order. A partition that has ended gives none.
    async fn read_once(
        &self,
        snapshot: Timestamp,
        from: ReadFrom,
        routed: &Routed,
        max_bytes: usize,
    ) -> Result<Vec<Option<Reply>>, ReadError> {
        let max_bytes = max_bytes / routed.len().max(1);
        let mut replies = match from {
            ReadFrom::Leaders | ReadFrom::Optimistic => BTreeMap::new(),
            ReadFrom::Replicas => self.read_near(snapshot, routed, max_bytes).await,
        };
        let far = routed.iter().filter(|(partition, _)| !replies.contains_key(*partition));
        let request = |(partition, routed): (&PartitionId, &Vec<(usize, Read)>)| {
            let reads = reads_of(routed);
            let request = match from {
                ReadFrom::Leaders | ReadFrom::Replicas => Request::Read {
                    snapshot,
                    reads,
                    max_bytes,
                },
                ReadFrom::Optimistic => Request::ReadNewest {
                    at_least: snapshot,
                    reads,
                    max_bytes,
                },
            };
            (*partition, request)
        };
        let requests: Vec<_> = far.map(request).collect();
        let asked: Vec<PartitionId> = requests.iter().map(|(partition, _)| *partition).collect();
        for (partition, reply) in asked.into_iter().zip(self.partitions.call_all(requests).await) {
            let reply = match reply {
                Err(CallError::Failed(Failure::Broken(cause))) => {
                    let reads = routed
                        .get(&partition)
                        .map(|routed| reads_of(routed))
                        .unwrap_or_default();
                    self.read_elsewhere(partition, snapshot, reads, max_bytes, cause)
                        .await?
                }
                Err(CallError::Failed(Failure::Ended(_))) => continue,
                reply => reply?,
            };
            replies.insert(partition, reply);
        }
        Ok(routed.keys().map(|partition| replies.remove(partition)).collect())
    }

    /// What the nearest replicas give, those that have reached the snapshot.
    async fn read_near(&self, snapshot: Timestamp, routed: &Routed, max_bytes: usize) -> BTreeMap<PartitionId, Reply> {
        let ask = |(partition, routed): (&PartitionId, &Vec<(usize, Read)>)| {
            let reads = reads_of(routed);
            let request = Request::ReadReplica {
                snapshot,
                reads,
                max_bytes,
            };
            let partition = *partition;
            async move {
                match self.partitions.call_replica(partition, request).await {
                    Some(reply @ Reply::Read(_)) => Some((partition, reply)),
                    Some(_) | None => None,
                }
            }
        };
        join_all(routed.iter().map(ask)).await.into_iter().flatten().collect()
    }

    /// The present value of one key and a snapshot that shows it, no older than an issued timestamp; none where a timestamp
    /// has to be taken to read it.
    pub async fn read_newest(
        &self,
        key: Key,
        at_least: Timestamp,
    ) -> Result<Option<(Timestamp, Option<Bytes>)>, ReadError> {
        // Only a round of reads checks that the database exists.
        if !self.database.is_default() {
            return Ok(None);
        }
        let request = Request::ReadNewest {
            at_least,
            reads: vec![Read::Get { key: key.clone() }],
            max_bytes: usize::MAX,
        };
        let newest = match call_by_key(self.partitions(), &key, request).await {
            Ok(Reply::Newest(newest)) => newest,
            // Of what its leader cannot read there are copies.
            Ok(Reply::Undecided) | Err(CallError::Failed(Failure::Broken(_))) => return Ok(None),
            Ok(other) => return Err(ReadError::Broken(format!("{other:?} is no newest version"))),
            Err(error) => return Err(error.into()),
        };
        match newest.answers.into_iter().next() {
            // Another copy has it at a snapshot.
            Some(Answer::Value(Some(value))) if sound::check(&key, &value).is_err() => Ok(None),
            Some(Answer::Value(value)) => Ok(Some((newest.since, value))),
            other => Err(ReadError::Broken(format!("{other:?} is no value of a key"))),
        }
    }

    /// The kept versions of a key up to a snapshot, newest first, and whether older ones were left out.
    pub async fn history_of(&self, snapshot: Timestamp, key: Key, limit: u32) -> Result<KeptVersions, ReadError> {
        let key = self.database.stored(key);
        let request = Request::History {
            snapshot,
            key: key.clone(),
            limit,
        };
        match call_by_key(self.partitions(), &key, request).await? {
            Reply::History { mut versions, more } => {
                let mut newest_that_shows_it = snapshot;
                for (since, value) in &mut versions {
                    if let Some(value) = value {
                        *value = self.sound_copy(newest_that_shows_it, &key, value.clone()).await?;
                    }
                    newest_that_shows_it = Timestamp(since.0.saturating_sub(1));
                }
                Ok(KeptVersions { versions, more })
            }
            other => Err(ReadError::Broken(format!("{other:?} is no history"))),
        }
    }
}

/// Adds a read to those of the partitions that answer it, and returns an empty answer.
pub(super) fn route(layout: &Layout, slots: DatabaseSlots, read: Read, position: usize, routed: &mut Routed) -> Answer {
    let empty = match read {
        Read::Get { .. } => Answer::Value(None),
        _ => Answer::Pairs {
            pairs: Vec::new(),
            more: Vec::new(),
        },
    };
    // Single keys, such as markers and positions, may lie outside the slots of their database.
    let asks_any_partition = slots == DatabaseSlots::ALL || read.single_key().is_some();
    let mut put = |partition, read| {
        if asks_any_partition || slots.overlaps(layout.slots_of(partition)) {
            routed.entry(partition).or_default().push((position, read));
        }
    };
    if let Some(read) = slots.narrow(read) {
        spread_read(layout, read, &mut put);
    }
    empty
}

fn bytes_of(answers: &[Answer]) -> usize {
    answers.iter().map(Answer::bytes).sum()
}

/// Notes in the answers what is left: a scan goes on from there, and gets are given back.
fn deferred(answers: &mut [Answer], left: Routed) -> Vec<Read> {
    let mut gets = BTreeMap::new();
    for (position, read) in left.into_values().flatten() {
        match &mut answers[position] {
            Answer::Pairs { more, .. } => more.push(read),
            answer => {
                *answer = Answer::Deferred;
                gets.insert(position, read);
            }
        }
    }
    gets.into_values().collect()
}

fn reads_of(routed: &[(usize, Read)]) -> Vec<Read> {
    routed.iter().map(|(_, read)| read.clone()).collect()
}

/// Answers with their positions and reads, and the reads that have yet to be answered.
type Taken = (Vec<(usize, Read, Answer)>, Vec<(usize, Read)>);

/// Pairs a partition's reads with its answers to the first of them, of which there is at least one.
fn take_answers(mut routed: Vec<(usize, Read)>, part: Vec<Answer>) -> Result<Taken, ReadError> {
    if !(1..=routed.len()).contains(&part.len()) {
        let (reads, answers) = (routed.len(), part.len());
        return Err(ReadError::Broken(format!("{answers} answers to {reads} reads")));
    }
    let rest = routed.split_off(part.len());
    let answered = routed.into_iter().zip(part);
    Ok((
        answered
            .map(|((position, read), answer)| (position, read, answer))
            .collect(),
        rest,
    ))
}

/// What a partition holds at the snapshot.
fn answers_at(snapshot: Timestamp, reply: Reply) -> Result<Vec<Answer>, ReadError> {
    match reply {
        Reply::Read(answers) => Ok(answers),
        Reply::Newest(Newest { since, answers }) if since <= snapshot => Ok(answers),
        Reply::Newest(_) | Reply::Undecided => Err(ReadError::Changed),
        other => Err(ReadError::Broken(format!("{other:?} is no answer to these reads"))),
    }
}

/// Puts one partition's part into the answer to the whole read.
pub(super) fn merge(answer: &mut Answer, part: Answer) {
    match (answer, part) {
        (Answer::Pairs { pairs, more }, Answer::Pairs { pairs: new, more: left }) => {
            // The order of a statement's rows must not depend on which partitions are read in place.
            let position = new
                .first()
                .map_or(0, |(first, _)| pairs.partition_point(|(key, _)| key < first));
            let may_interleave = !pairs.is_empty() && new.first().is_some_and(|(key, _)| follows_its_entity(key));
            pairs.splice(position..position, new);
            if may_interleave {
                pairs.sort();
            }
            more.extend(left);
            more.sort();
        }
        (answer, part) => *answer = part,
    }
}
