//! Logs the small commands of concurrent transactions as one entry. This exists from format level 3.
//!
//! While few commands are in flight, a new one is proposed at once. Otherwise it waits until they are applied, and shares an
//! entry with the others that arrive meanwhile. Each command keeps its own checks and its own answer.
//!
//! A command joins only after it has its latches and its timestamp, and has refreshed its reads. So a batch waits for no
//! transaction, and the protocol cannot tell it from separate entries.
//!
//! No client waits for the resolution of a committed transaction. It therefore waits for the next entry, unless someone meets
//! an intent first.

use std::mem;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::{Answer, Command};
use kotoba_state::meta::LEVEL_OF_BATCHES;
use tokio::sync::{Notify, oneshot, watch};
use tokio::time::{sleep, timeout};

use super::{PartitionLeader, wrong_answer};
use crate::PATHS;
use crate::message::Failure;

/// With fewer commands in flight, waiting would add more latency than a shared entry saves work.
const BUSY_COMMANDS: usize = 4;
/// A batch waits no longer for the entries before it. Otherwise a slow network would cost each commit a second round trip.
const MAX_DELAY: Duration = Duration::from_millis(5);
/// A resolution waits no longer for the next entry.
const MAX_DELAY_OF_RESOLUTIONS: Duration = Duration::from_millis(50);
/// A larger command has an entry of its own, because sharing would save little of its cost.
const MAX_COMMAND_BYTES: usize = 16 << 10;
/// Together with the bound above, this keeps an entry far below the largest proposal.
const MAX_COMMANDS: usize = 128;

/// The place of a command in its batch. A refused commit is aborted for good, so another order would cause needless conflicts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Place {
    Resolution,
    Commit(Timestamp),
    Prepare,
}

struct Waiting {
    place: Place,
    command: Bytes,
    answer: oneshot::Sender<Result<Answer, Failure>>,
}

#[derive(Default)]
pub(super) struct Batches {
    /// Invariant: while this is not empty, one task is about to take its commands.
    waiting: Mutex<Vec<Waiting>>,
    in_flight: watch::Sender<usize>,
    /// The resolutions that wait for the next entry.
    deferred: Mutex<Vec<Waiting>>,
    intent_met: Notify,
}

/// Counts commands as in flight until it is dropped.
struct InFlight<'a> {
    batches: &'a Batches,
    commands: usize,
}

impl PartitionLeader {
    /// Proposes a command, possibly in one entry with others. A commit must hold its latches until the answer.
    pub(super) async fn propose_in_batch(self: &Arc<Self>, place: Place, command: &Command) -> Result<Answer, Failure> {
        let command = command.encode();
        if command.len() > MAX_COMMAND_BYTES || self.partitions.format_level() < LEVEL_OF_BATCHES {
            return self.propose_entry(command, place.is_latched()).await;
        }
        let mut commands = self.batches.take_deferred();
        if commands.is_empty()
            && let Some(_in_flight) = self.batches.begin_alone()
        {
            return self.propose_entry(command, place.is_latched()).await;
        }
        let (answer, answered) = oneshot::channel();
        let command = Bytes::from(command);
        commands.push(Waiting { place, command, answer });
        self.propose_soon(commands);
        answered.await.unwrap_or(Err(Failure::Unknown))
    }

    /// Proposes the resolution of a small transaction in the entry of the next command.
    pub(super) async fn propose_with_next(self: &Arc<Self>, resolution: &Command) -> Result<Answer, Failure> {
        let place = Place::Resolution;
        let has_room = self.batches.deferred().len() < MAX_COMMANDS;
        if !has_room || self.partitions.format_level() < LEVEL_OF_BATCHES {
            return self.propose_in_batch(place, resolution).await;
        }
        let intent_met = self.batches.intent_met.notified();
        let (answer, mut answered) = oneshot::channel();
        let command = Bytes::from(resolution.encode());
        self.batches.deferred().push(Waiting { place, command, answer });
        tokio::select! {
            biased;
            answer = &mut answered => return answer.unwrap_or(Err(Failure::Unknown)),
            () = intent_met => {}
            () = sleep(MAX_DELAY_OF_RESOLUTIONS) => {}
        }
        self.propose_soon(self.batches.take_deferred());
        answered.await.unwrap_or(Err(Failure::Unknown))
    }

    fn propose_soon(self: &Arc<Self>, commands: Vec<Waiting>) {
        if self.batches.add(commands) {
            tokio::spawn(self.clone().propose_waiting());
        }
    }

    async fn propose_waiting(self: Arc<Self>) {
        let mut in_flight = self.batches.in_flight.subscribe();
        let has_room = async { in_flight.wait_for(|commands| *commands < BUSY_COMMANDS).await.is_ok() };
        // The batch is proposed in either case.
        let _ = timeout(MAX_DELAY, has_room).await;

        let (mut waiting, _in_flight) = self.batches.take();
        waiting.sort_by_key(|one| one.place);
        let mut proposals = Vec::new();
        while !waiting.is_empty() {
            let rest = waiting.split_off(waiting.len().min(MAX_COMMANDS));
            proposals.push(self.propose_batch(mem::replace(&mut waiting, rest)));
        }
        join_all(proposals).await;
    }

    async fn propose_batch(&self, batch: Vec<Waiting>) {
        let commits = batch.iter().filter(|one| one.place.is_latched()).count();
        let entry = Command::Batch(batch.iter().map(|one| one.command.clone()).collect());
        let answers = match self.propose_entry(entry.encode(), commits == batch.len()).await {
            Ok(Answer::Batch(answers)) if answers.len() == batch.len() => answers.into_iter().map(Ok).collect(),
            Ok(other) => vec![Err(wrong_answer(&other)); batch.len()],
            Err(failure) => vec![Err(failure); batch.len()],
        };
        if batch.len() > 1 {
            self.settings.shared_commits.inc_by(commits as u64);
            tracing::trace!(target: PATHS, "batches of several commands");
        }
        for (one, answer) in batch.into_iter().zip(answers) {
            // The sender of a Prepare or of a resolution may have gone.
            let _ = one.answer.send(answer);
        }
    }

    /// An entry that changes unlatched keys must take its turn, or it could undo an Eventual commit that was already answered.
    async fn propose_entry(&self, entry: Vec<u8>, is_latched: bool) -> Result<Answer, Failure> {
        if is_latched {
            self.propose_latched(entry).await
        } else {
            self.propose_unlatched(entry).await
        }
    }
}

impl Place {
    fn is_latched(self) -> bool {
        matches!(self, Place::Commit(_))
    }
}

impl Batches {
    /// Returns none if a command should wait for a batch.
    fn begin_alone(&self) -> Option<InFlight<'_>> {
        let waiting = self.waiting();
        let is_quiet = waiting.is_empty() && *self.in_flight.borrow() < BUSY_COMMANDS;
        is_quiet.then(|| self.count(1))
    }

    /// Returns whether the commands begin a new batch.
    fn add(&self, commands: Vec<Waiting>) -> bool {
        let mut waiting = self.waiting();
        let is_new = waiting.is_empty() && !commands.is_empty();
        waiting.extend(commands);
        is_new
    }

    /// Has the deferred resolutions proposed now, because a request has met an intent.
    pub fn release_resolutions(&self) {
        self.intent_met.notify_waiters();
    }

    fn take_deferred(&self) -> Vec<Waiting> {
        mem::take(&mut *self.deferred())
    }

    fn deferred(&self) -> MutexGuard<'_, Vec<Waiting>> {
        self.deferred.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn take(&self) -> (Vec<Waiting>, InFlight<'_>) {
        let mut waiting = self.waiting();
        let in_flight = self.count(waiting.len());
        (mem::take(&mut *waiting), in_flight)
    }

    fn count(&self, commands: usize) -> InFlight<'_> {
        self.in_flight.send_modify(|in_flight| *in_flight += commands);
        InFlight {
            batches: self,
            commands,
        }
    }

    fn waiting(&self) -> MutexGuard<'_, Vec<Waiting>> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for InFlight<'_> {
    fn drop(&mut self) {
        self.batches
            .in_flight
            .send_modify(|in_flight| *in_flight -= self.commands);
    }
}
