//! The one thread that writes the log: drains the queue, commits once, completes the callbacks in order.
//!
//! The commit before is the batching window. Only changes that need not be durable soon wait on a timer.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::time::{Duration, Instant};

use kotoba_proto::error::error_chain;

use super::Shared;
use super::disk::{Batch, LogDisk, LogError, Record, Row};
use super::replica::ReplicaLog;
use crate::lock::lock;
use crate::types::{LogId, ReplicaKey, Vote};

/// Changes of one commit: enough to fill a disk's queue, few enough that the first of them does not wait long.
const MAX_CHANGES: usize = 4_096;
/// Bytes of one commit, for the same reason.
const MAX_COMMIT_BYTES: usize = 16 << 20;
/// Purged entries dropped per commit: a purge drops ten thousand at once, and appends must not wait behind it.
const MAX_DROPS: usize = 4_096;
/// How long a change that is not urgent may wait for a batch. What it loses in a crash is found again by Raft.
const LAZY_DELAY: Duration = Duration::from_millis(500);
/// An idle log is synced at this interval, so that a disk which hangs is noticed before it is needed.
const PROBE_EVERY: Duration = Duration::from_secs(10);

/// One change of one replica's log.
pub enum Change {
    Create,
    Append {
        log: Arc<ReplicaLog>,
        records: Vec<Record>,
        /// One past the last record's sequence.
        end: u64,
    },
    Vote {
        log: Arc<ReplicaLog>,
        vote: Vote,
    },
    Truncate {
        sequences: Vec<u64>,
    },
    Purge {
        upto: LogId,
        sequences: Vec<u64>,
    },
    Retire {
        sequences: Vec<u64>,
    },
    /// Changes nothing; done when all before it are durable.
    Barrier,
}

impl Change {
    /// Whether a caller waits for it to be durable.
    fn is_urgent(&self) -> bool {
        match self {
            Change::Create | Change::Append { .. } | Change::Vote { .. } | Change::Retire { .. } | Change::Barrier => {
                true
            }
            Change::Truncate { .. } | Change::Purge { .. } => false,
        }
    }
}

/// Called once with what became of a change.
pub type Done = Box<dyn FnOnce(Result<(), LogError>) + Send>;

/// A change in the queue.
pub struct Queued {
    pub key: ReplicaKey,
    pub change: Change,
    /// Bytes of the queue's budget, given back when it is written.
    pub cost: usize,
    pub done: Option<Done>,
}

pub enum Message {
    Change(Queued),
    /// Writes what is left and ends the thread.
    Close,
}

/// The state of the writer thread.
pub struct Writer {
    shared: Arc<Shared>,
    queue: Receiver<Message>,
    /// Changes that came.
    received: u64,
    rows: BTreeMap<ReplicaKey, Row>,
    /// Sequences that nothing refers to any more.
    doomed: VecDeque<u64>,
    /// When the disk last completed a commit or a probe.
    used_disk_at: Instant,
    closing: bool,
}

impl Writer {
    pub fn new(
        shared: Arc<Shared>,
        queue: Receiver<Message>,
        rows: BTreeMap<ReplicaKey, Row>,
        doomed: VecDeque<u64>,
    ) -> Self {
        Writer {
            shared,
            queue,
            received: 0,
            rows,
            doomed,
            used_disk_at: Instant::now(),
            closing: false,
        }
    }

    pub fn run(mut self) {
        while !self.closing {
            let changes = self.gather();
            self.flush(changes);
        }
        self.shared.disk.close();
    }

    /// Blocks until a change needs an fsync, the batch is full, or `LAZY_DELAY` has passed.
    fn gather(&mut self) -> Vec<Queued> {
        let mut gathered = Gathered::default();
        let deadline = Instant::now() + LAZY_DELAY;
        while self.take_one(&mut gathered, deadline.saturating_duration_since(Instant::now())) {
            if gathered.is_urgent {
                self.take_all(&mut gathered);
                break;
            }
        }
        gathered.changes
    }

    fn take_all(&mut self, gathered: &mut Gathered) {
        while self.take_one(gathered, Duration::ZERO) {}
    }

    /// Whether there was room for one, and one came in this time.
    fn take_one(&mut self, gathered: &mut Gathered, within: Duration) -> bool {
        if self.closing || gathered.is_full() {
            return false;
        }
        match self.queue.recv_timeout(within) {
            Ok(Message::Change(queued)) => {
                self.received += 1;
                gathered.add(queued);
                true
            }
            Err(RecvTimeoutError::Timeout) => false,
            Ok(Message::Close) | Err(RecvTimeoutError::Disconnected) => {
                self.closing = true;
                false
            }
        }
    }

    fn flush(&mut self, mut changes: Vec<Queued>) {
        if let Some(reason) = self.shared.failed.get() {
            return fail(changes, reason);
        }
        let mut batch = self.batch(&mut changes);
        let written = if batch != Batch::default() || self.shared.disk.is_untidy() {
            // The positions are read after the changes were taken, so they include those of the messages that caused them.
            batch.positions = self.shared.positions.others();
            self.commit(&batch)
        } else if changes.is_empty() && self.used_disk_at.elapsed() >= PROBE_EVERY {
            self.use_disk(|disk| disk.probe())
        } else {
            Ok(())
        };
        match written {
            Ok(()) => self.complete(changes),
            Err(error) => self.poison(changes, &error),
        }
    }

    fn commit(&mut self, batch: &Batch) -> Result<(), LogError> {
        let begun = Instant::now();
        self.use_disk(|disk| disk.commit(batch))?;
        self.shared.positions.note_synced(self.shared.disk.last_frame());
        if batch.says_something() {
            self.shared.counters.log_fsync.observe(begun.elapsed());
            self.count(batch);
        }
        Ok(())
    }

    /// Lets other threads see for how long the operation has been under way.
    fn use_disk(&mut self, operation: impl FnOnce(&dyn LogDisk) -> Result<(), LogError>) -> Result<(), LogError> {
        *lock(&self.shared.busy_since) = Some(Instant::now());
        let result = operation(&*self.shared.disk);
        *lock(&self.shared.busy_since) = None;
        self.used_disk_at = Instant::now();
        result
    }

    fn batch(&mut self, changes: &mut [Queued]) -> Batch {
        let mut batch = Batch::default();
        let doomed = self.doomed.len().min(MAX_DROPS);
        batch.drops.extend(self.doomed.drain(..doomed));
        for Queued { key, change, .. } in changes {
            self.add(*key, change, &mut batch);
        }
        let committed = lock(&self.shared.committed).take(self.received);
        for (key, position) in committed {
            self.edit(key, &mut batch, |row| row.committed = position);
        }
        batch
    }

    fn add(&mut self, key: ReplicaKey, change: &mut Change, batch: &mut Batch) {
        match change {
            Change::Create => {
                batch.rows.insert(key, self.rows.entry(key).or_default().clone());
            }
            Change::Append { records, .. } if self.rows.contains_key(&key) => batch.inserts.append(records),
            // Its replica is gone.
            Change::Append { .. } => {}
            Change::Vote { vote, .. } => self.edit(key, batch, |row| row.vote = Some(*vote)),
            // At once: an entry of the same index may follow in this very batch.
            Change::Truncate { sequences } => batch.deletes.append(sequences),
            // The position is written now, so it is durable no later than the first deletion.
            Change::Purge { upto, sequences } => {
                self.edit(key, batch, |row| row.purged = row.purged.max(Some(*upto)));
                self.doomed.extend(sequences.drain(..));
            }
            Change::Retire { sequences } => {
                self.rows.remove(&key);
                batch.rows.remove(&key);
                batch.retired.insert(key);
                self.doomed.extend(sequences.drain(..));
            }
            Change::Barrier => {}
        }
    }

    /// A replica that was retired has no row, and late changes of it do not matter.
    fn edit(&mut self, key: ReplicaKey, batch: &mut Batch, edit: impl FnOnce(&mut Row)) {
        if let Some(row) = self.rows.get_mut(&key) {
            edit(row);
            batch.rows.insert(key, row.clone());
        }
    }

    fn count(&self, batch: &Batch) {
        let bytes: usize = batch.inserts.iter().map(|record| record.entry.len()).sum();
        let counters = &self.shared.counters;
        counters.log_commits.fetch_add(1, Ordering::Relaxed);
        counters.log_bytes.fetch_add(bytes as u64, Ordering::Relaxed);
    }

    /// In queue order: what is reported done implies all that was queued before it.
    fn complete(&self, changes: Vec<Queued>) {
        for queued in changes {
            match queued.change {
                Change::Append { log, end, .. } => lock(&log.state).index.durable_before(end),
                Change::Vote { log, vote } => lock(&log.state).vote = Some(vote),
                Change::Create
                | Change::Truncate { .. }
                | Change::Purge { .. }
                | Change::Retire { .. }
                | Change::Barrier => {}
            }
            self.shared.budget.add_permits(queued.cost);
            if let Some(done) = queued.done {
                done(Ok(()));
            }
        }
    }

    /// An fsync that failed must not be tried again: the kernel may have dropped the pages it could not write.
    fn poison(&self, changes: Vec<Queued>, error: &LogError) {
        let reason = error_chain(error);
        tracing::error!(error = reason, "the raft log cannot be written; this member stops");
        let _ = self.shared.failed.set(reason.clone());
        fail(changes, &reason);
        self.shared.fatal(reason);
    }
}

/// What the next commit writes, in the order in which it came.
#[derive(Default)]
struct Gathered {
    changes: Vec<Queued>,
    bytes: usize,
    /// A caller waits for one of the changes to be durable.
    is_urgent: bool,
}

impl Gathered {
    fn add(&mut self, queued: Queued) {
        self.bytes += queued.cost;
        self.is_urgent |= queued.change.is_urgent();
        self.changes.push(queued);
    }

    fn is_full(&self) -> bool {
        self.changes.len() >= MAX_CHANGES || self.bytes >= MAX_COMMIT_BYTES
    }
}

/// Budget is not given back: the closed semaphore wakes waiting appends.
fn fail(changes: Vec<Queued>, reason: &str) {
    for done in changes.into_iter().filter_map(|queued| queued.done) {
        done(Err(LogError::Failed(reason.to_owned())));
    }
}
