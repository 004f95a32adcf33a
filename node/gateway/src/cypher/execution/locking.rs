//! Decides when a transaction takes advisory locks, and whether it has to run again once it has them.

use std::collections::HashSet;

use kotoba_graph::key;
use kotoba_state::kv::{Key, Span};
use kotoba_state::meta::LEVEL_OF_LOCKS;
use kotoba_transaction::Writes;
use kotoba_transaction::lock::{Acquired, LockError, LockSet, Locks, OutOfOrder};
use tokio::time::{Instant, timeout_at};

use super::{Attempt, Running, over_time};
use crate::admission::UNCOUNTED_BYTES;
use crate::cypher::contention::{Fingerprint, Scope};
use crate::cypher::{Failure, code};

/// A conflict marks at most this many different statements of a transaction as contended.
const MAX_WRITERS: usize = 64;

#[derive(Default)]
pub struct Locking {
    pub locks: Option<Locks>,
    /// The client relies on an explicit lock, so the locks cannot be given up and taken again.
    pub is_promised: bool,
    /// The client has seen rows that the locks keep valid.
    protects_rows: bool,
    /// The current statement has locked all that it read.
    has_escalated: bool,
    /// The current statement has queued already, and is running again.
    has_queued: bool,
    /// The statements of the transaction that write.
    writers: HashSet<Fingerprint>,
}

impl Locking {
    pub fn note_writer(&mut self, statement: Fingerprint) {
        if self.writers.len() < MAX_WRITERS {
            self.writers.insert(statement);
        }
    }

    pub fn end_statement(&mut self, is_explicit: bool, has_rows: bool) {
        self.has_queued = false;
        self.has_escalated = false;
        if let Some(locks) = self.locks.as_ref().filter(|_| is_explicit) {
            self.is_promised = locks.explicit_count() > 0;
            self.protects_rows |= has_rows;
        }
    }

    pub async fn release(&mut self) {
        self.has_queued = false;
        self.has_escalated = false;
        if let Some(locks) = self.locks.take() {
            locks.release().await;
        }
    }
}

impl Attempt {
    pub fn can_lock(&self) -> bool {
        self.gateway.schemas.level() >= LEVEL_OF_LOCKS
    }

    pub fn set_idle(&self, is_idle: bool) {
        self.locking.locks.iter().for_each(|locks| locks.set_idle(is_idle));
    }

    pub(super) fn missing_explicit_locks(&mut self) -> Vec<Key> {
        let mut keys = self.transaction.changes.take_explicit_locks();
        keys.retain(|key| self.can_lock() && !self.locking.locks.as_ref().is_some_and(|locks| locks.has_explicit(key)));
        keys
    }

    /// Returns the locks to take before the first statement of a transaction runs.
    pub(super) fn early_locks(&self) -> Option<LockSet> {
        let running = self.running.as_ref().filter(|running| running.run.is_none())?;
        let statement = &running.inputs.statement;
        let has_begun =
            self.transaction.snapshot.is_some() || self.locking.locks.is_some() || !self.transaction.changes.is_empty();
        if has_begun || !statement.plan.writes || statement.plan.has_batches {
            return None;
        }
        let nodes = self.gateway.contention.usual_nodes(statement.fingerprint);
        let exclusive = Vec::from_iter(nodes.into_iter().map(|node| Span::Key(key::node(node))));
        (!exclusive.is_empty()).then(|| LockSet {
            exclusive,
            ..LockSet::default()
        })
    }

    /// The statement still locks its other writes after it has run.
    pub(super) async fn lock_early(&mut self, wanted: LockSet) -> Result<(), Failure> {
        let began = Instant::now();
        self.acquire(wanted).await?;
        self.locking.has_queued = false;
        let running = self.running();
        running.time_left = running
            .time_left
            .checked_sub(began.elapsed())
            .ok_or_else(lock_timeout)?;
        Ok(())
    }

    /// Returns the locks to take after the current statement or batch has run.
    pub(super) fn wanted_locks(&mut self) -> Result<Option<LockSet>, Failure> {
        if !self.running().inputs.statement.plan.writes || !self.can_lock() {
            return Ok(None);
        }
        let explicit = self.missing_explicit_locks();
        let mut wanted = LockSet::default();
        if !explicit.is_empty() && self.locking.has_queued && !self.locking.has_escalated && !self.locking.is_promised {
            // After its wait the statement has chosen other entities, such as the next job of a queue. Newcomers could
            // overtake it at each new choice, so it queues once for everything that it chooses from.
            self.locking.locks = None;
            self.locking.has_escalated = true;
            wanted.exclusive = self.transaction.read_set.spans();
        }
        if let Some(scope) = self.scope(!explicit.is_empty()) {
            wanted = self
                .transaction
                .read_set
                .locks_for_writing(&self.transaction.changes.take_written_keys()?);
            if scope == Scope::WritesAndReads {
                wanted.shared = self.transaction.read_set.spans();
            }
        }
        wanted.explicit = explicit;
        Ok((!wanted.exclusive.is_empty() || !wanted.explicit.is_empty()).then_some(wanted))
    }

    fn scope(&self, has_explicit: bool) -> Option<Scope> {
        let running = self
            .running
            .as_ref()
            .filter(|_| !self.locking.has_queued && self.can_replay())?;
        let contention = &self.gateway.contention;
        // Once the client has seen rows, a first conflict may be impossible to hide from it.
        let is_at_risk = self.is_explicit
            && running.rows > 0
            && self.transaction.snapshot.is_some()
            && self.transaction.changes.bytes() <= UNCOUNTED_BYTES;
        contention.scope(running.inputs.statement.fingerprint).or_else(|| {
            let locks = has_explicit
                || self.locking.locks.is_some()
                || (is_at_risk && contention.allows_precaution(Instant::now()));
            locks.then_some(Scope::Writes)
        })
    }

    /// Takes the locks of a statement that has ended. Returns whether it has to run again.
    pub(super) async fn lock_after(&mut self, ended: &mut Running) -> Result<bool, Failure> {
        let Some(wanted) = ended.wanted.take() else {
            return Ok(false);
        };
        let has_explicit = !wanted.explicit.is_empty();
        let is_changed = self.lock(wanted, ended.inputs.statement.fingerprint).await?;
        if ended.is_first_writer {
            let (statement, nodes) = (
                ended.inputs.statement.fingerprint,
                self.transaction.changes.changed_stored_ids(false),
            );
            self.gateway.contention.note_run(statement, &nodes, is_changed);
        }
        // The next statements must see all that the previous holder of an explicit lock has written.
        if has_explicit && self.is_explicit && self.locking.locks.is_some() {
            return Ok(!self.move_snapshot().await);
        }
        Ok(is_changed)
    }

    /// Returns whether the locked keys may have changed since they were read.
    pub(super) async fn lock(&mut self, wanted: LockSet, statement: Fingerprint) -> Result<bool, Failure> {
        let Some(mut acquired) = self.acquire(wanted).await? else {
            return Ok(true);
        };
        acquired.is_unchanged |= self.transaction.snapshot.is_none();
        self.gateway.contention.note_locks(statement, acquired);
        Ok(!acquired.is_unchanged)
    }

    /// Moves the snapshot to the present, unless something that was read has changed.
    async fn move_snapshot(&mut self) -> bool {
        let Some(snapshot) = &mut self.transaction.snapshot else {
            return true;
        };
        let mut transaction = self
            .gateway
            .coordinator
            .resume(snapshot.at, self.transaction.read_set.spans());
        transaction.allow_pieces(self.transaction.read_set.key_count());
        if transaction.renew(&Writes::default()).await.is_err() {
            return false;
        }
        self.transaction.opened = Instant::now();
        transaction.snapshot().await.map(|now| snapshot.at = now).is_ok()
    }

    /// Queues for the keys of a commit that has lost. Its reads are locked only if its writes do not explain the conflict.
    pub async fn queue_after_conflict(&mut self, mut wanted: LockSet) -> Result<(), Failure> {
        if !self.can_lock() {
            return Ok(());
        }
        self.note_conflict(Scope::Writes);
        if self.locking.locks.is_none()
            && self
                .acquire(wanted.clone())
                .await?
                .is_some_and(|acquired| !acquired.is_unchanged)
        {
            return Ok(());
        }
        self.note_conflict(Scope::WritesAndReads);
        if !self.locking.is_promised {
            self.locking.release().await;
        }
        wanted.shared = self.transaction.read_set.spans();
        // The transaction runs again in any case, so the leaders need not look for changes.
        self.transaction.snapshot = None;
        self.acquire(wanted).await.map(drop)
    }

    fn note_conflict(&self, scope: Scope) {
        for statement in &self.locking.writers {
            self.gateway.contention.note_conflict(*statement, scope);
        }
    }

    /// Returns none if the transaction has given up all its locks to avoid or end a deadlock.
    async fn acquire(&mut self, wanted: LockSet) -> Result<Option<Acquired>, Failure> {
        let limit = Instant::now() + self.gateway.request_timeout;
        let deadline = self.deadline.map_or(limit, |deadline| deadline.min(limit));
        let out_of_order = if self.locking.is_promised || self.locking.protects_rows || !self.can_replay() {
            OutOfOrder::Waits
        } else {
            OutOfOrder::GivesWay
        };
        let activity = &self.activity;
        let locks = self
            .locking
            .locks
            .get_or_insert_with(|| self.gateway.coordinator.locks(&activity.terminated));
        activity.set_lock_owner(locks.holder().owner);
        let snapshot = self.transaction.snapshot.map(|snapshot| snapshot.at);
        let acquired = timeout_at(
            deadline,
            locks.acquire(wanted, snapshot, out_of_order, |owner| {
                activity.set_blocker(Some(owner))
            }),
        )
        .await;
        activity.set_blocker(None);
        match acquired {
            Ok(Ok(acquired)) => {
                self.locking.has_queued = true;
                Ok(Some(acquired))
            }
            Ok(Err(LockError::Deadlock)) if !self.locking.is_promised => {
                self.locking.release().await;
                Ok(None)
            }
            Ok(Err(error)) => Err(error.into()),
            Err(_) if deadline < limit => Err(over_time()),
            Err(_) => Err(lock_timeout()),
        }
    }
}

pub(super) fn lock_timeout() -> Failure {
    let message = "the statement has waited for locks longer than request_timeout_ms: SHOW TRANSACTIONS lists the transactions that are open";
    Failure::new(code::LOCK_TIMED_OUT, message)
}
