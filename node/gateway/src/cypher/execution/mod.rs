//! One attempt at a transaction: its snapshot, what it has read and written, and the statement that runs.

mod batches;
mod commands;
mod commit;
mod constraints;
mod environment;
mod fragments;
mod locking;
mod optimism;
mod prepared;
mod reads;
mod replay;
mod requests;
mod statement;
mod transaction;
mod triggers;

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use kotoba_cypher::{Cell, Counters, Description, Neighbourhoods};
use kotoba_graph::change::Moment;
use kotoba_graph::id::Slot;
use kotoba_state::ids::Timestamp;
use kotoba_transaction::ReadError;
use tokio::time::Instant;

use self::batches::Batches;
pub use self::commit::Lost;
use self::locking::{Locking, lock_timeout};
pub use self::prepared::Prepared;
use self::replay::{Inputs, Journal};
pub use self::requests::read_alone;
use self::statement::Running;
use self::transaction::Transaction;
use super::activity::Activity;
use super::automation::FollowUp;
use super::deferred::DeferredCommands;
use super::{Failure, Notification, Options, code};
use crate::Gateway;
use crate::admission::Client;

/// Parameters or changes of more bytes take milliseconds to convert, and are given a thread.
const SHORT_BYTES: usize = 256 << 10;

pub enum Progress {
    Rows(Vec<Vec<Cell>>),
    /// One transaction of `CALL { } IN TRANSACTIONS` has ended, one page of changes was read, or a job has answered.
    /// The time limit begins again.
    Batch,
    /// The statement starts over, because it had to wait for a lock. Its rows so far are void.
    Again,
    Done(Counters, Option<Box<Description>>, Vec<Notification>),
}

pub struct Attempt {
    gateway: Arc<Gateway>,
    client: Client,
    options: Options,
    /// Whether the client has opened the transaction, and may run more statements before the commit.
    is_explicit: bool,
    /// Since the epoch.
    began: Duration,
    deadline: Option<Instant>,
    /// If the attempt runs a fragment, these are the first and the last slot of its partition.
    fragment_slots: Option<(Slot, Slot)>,
    neighbourhoods: Option<Arc<Neighbourhoods>>,
    transaction: Transaction,
    running: Option<Running>,
    batches: Batches,
    locking: Locking,
    /// Only an explicit transaction that has run a command has this.
    deferred: Option<Box<DeferredCommands>>,
    /// The jobs that a job or a trigger has created or cancelled in this attempt.
    follow_up: Option<Box<FollowUp>>,
    /// This is none if the transaction cannot run again.
    journal: Option<Journal>,
    is_replaying: bool,
    /// The id of the trigger of the phase `before` that is running.
    trigger: Option<u64>,
    /// Whether the commit may check new unique values instead of a read. It cannot name the holder of a value.
    claims_unread: bool,
    activity: Arc<Activity>,
}

fn now() -> Duration {
    SystemTime::now()
        .duration_since(SystemTime::UNIX_EPOCH)
        .unwrap_or_default()
}

impl Attempt {
    pub fn new(gateway: Arc<Gateway>, client: Client, options: Options, activity: Arc<Activity>) -> Box<Self> {
        Box::new(Attempt {
            gateway,
            client,
            options,
            is_explicit: false,
            began: now(),
            deadline: options.timeout.and_then(|timeout| Instant::now().checked_add(timeout)),
            fragment_slots: None,
            neighbourhoods: None,
            transaction: Transaction::new(),
            running: None,
            batches: Batches::default(),
            locking: Locking::default(),
            deferred: None,
            follow_up: None,
            trigger: None,
            journal: (!options.is_read_only).then(Journal::default),
            is_replaying: false,
            claims_unread: false,
            activity,
        })
    }

    /// Marks the first attempt of a statement that is its own transaction.
    pub fn first(mut self: Box<Self>) -> Box<Self> {
        self.claims_unread = true;
        self
    }

    pub fn explicit(mut self: Box<Self>) -> Box<Self> {
        self.is_explicit = true;
        self
    }

    pub fn start(&mut self, statement: Arc<Prepared>) -> Result<(), Failure> {
        if statement.plan.writes {
            self.locking.note_writer(statement.fingerprint);
        }
        self.start_with(Inputs::new(statement))
    }

    /// Runs the statement up to its next rows or its end. A failure, or a caller that goes away, ends the attempt.
    ///
    /// `is_seen` tells whether the client has had rows of the statement.
    pub async fn advance(mut self: Box<Self>, is_seen: bool) -> Result<(Box<Self>, Progress), Failure> {
        if let Some(wanted) = self.early_locks() {
            Box::pin(self.lock_early(wanted)).await?;
        }
        let (mut this, progress) = match self.options.reading.as_of {
            None => self.advance_statement().await?,
            Some(at) => Box::pin(self.advance_in_the_past(at)).await?,
        };
        let Some(mut ended) = this.running.take_if(|_| matches!(progress, Progress::Done(..))) else {
            return Ok((this, progress));
        };
        let began = Instant::now();
        // What follows the last batch of `IN TRANSACTIONS` cannot run again. Its commit decides.
        let runs_again = ended.wanted.is_some()
            && Box::pin(this.lock_after(&mut ended)).await?
            && !ended.inputs.statement.plan.has_batches;
        if runs_again && !is_seen {
            this = Box::pin(this.replay()).await?;
            this.start_with(ended.inputs)?;
            this.running().time_left = ended.time_left.checked_sub(began.elapsed()).ok_or_else(lock_timeout)?;
            return Ok((this, Progress::Again));
        }
        this.add_to_journal(ended.inputs, ended.digest.finish());
        if runs_again {
            this = Box::pin(this.replay()).await?;
        }
        this.locking.end_statement(this.is_explicit, ended.rows > 0);
        Ok((this, progress))
    }

    /// Repeating the transaction would not bring a dropped snapshot back, so that failure must not be a transient one.
    async fn advance_in_the_past(self: Box<Self>, at: Timestamp) -> Result<(Box<Self>, Progress), Failure> {
        let gateway = self.gateway.clone();
        match self.advance_statement().await {
            Err(failure) if failure == ReadError::TooOld.into() => {
                Err(gateway.snapshot_is_gone(Moment::Timestamp(at.0)).await)
            }
            advanced => advanced,
        }
    }

    /// Lets a statement that only reads end early, if it can.
    pub fn discard_rows(&mut self) {
        if let Some(running) = &mut self.running {
            running.is_discarded = !running.inputs.statement.plan.writes;
        }
    }

    pub fn has_written(&self) -> bool {
        !self.transaction.changes.is_empty()
    }

    pub fn options(&self) -> Options {
        self.options
    }

    fn running(&mut self) -> &mut Running {
        self.running
            .as_mut()
            .expect("a session advances only a statement that it has started")
    }
}

pub fn over_time() -> Failure {
    Failure::new(
        code::CLIENT_TIMED_OUT,
        "the transaction took longer than the timeout that its client gave it, or than the option transactionTimeoutMs of its database",
    )
}
