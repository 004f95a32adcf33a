//! Repeats a transaction that has lost to another one. A driver would wait a second for that, or not repeat it at all.

use std::collections::BTreeSet;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use kotoba_state::ids::Timestamp;
use kotoba_transaction::lock::LockSet;
use rand::Rng;
use tokio::time::{Instant, sleep};

use super::{Held, Session, ended};
use crate::cypher::execution::{Attempt, Lost, Prepared};
use crate::cypher::{Failure, code};
use crate::key_queue::at_front;
use crate::operations::{FIRST_PAUSE, LAST_PAUSE};

/// An explicit transaction holds all its locks from its third attempt on, so further conflicts are rare.
const ATTEMPTS_OF_A_TRANSACTION: usize = 8;

impl Session {
    /// Commits an explicit transaction, at a newer snapshot if its statements give the same results there.
    pub(super) async fn commit_transaction(&mut self) -> Result<Timestamp, Failure> {
        let mut backoff = Backoff::new(self.gateway.request_timeout);
        loop {
            let Lost { failure, conflict, .. } = match self.commit_attempt().await {
                Ok(bookmark) => return Ok(bookmark),
                Err(lost) => lost,
            };
            let Some((attempt, wanted)) = conflict else {
                return Err(failure);
            };
            if !attempt.can_replay() || !backoff.wait().await || backoff.failures == ATTEMPTS_OF_A_TRANSACTION {
                return Err(failure);
            }
            self.queue_and_replay(attempt, wanted).await?;
        }
    }

    /// Runs a statement that writes and is its own transaction. It commits before its first row is given.
    pub(super) async fn write_and_commit(&mut self) -> Result<(), Failure> {
        let (gateway, statement) = (self.gateway.clone(), self.last()?.statement.clone());
        if statement.plan.has_batches {
            return Box::pin(self.run_batches())
                .await
                .map_err(|failure| partly_committed(&statement, failure));
        }
        let mut backoff = Backoff::new(
            self.options
                .timeout
                .unwrap_or(Duration::MAX)
                .min(gateway.request_timeout),
        );
        let mut front = None;
        loop {
            let Err(Lost {
                failure,
                conflict,
                deleted_node,
            }) = at_front(&mut front, pin!(self.finish_and_commit())).await
            else {
                return Ok(());
            };
            // Another run of a trigger would get the same deleted node as its parameter.
            let is_unrepeatable = statement.is_unrepeatable.load(Ordering::Relaxed)
                || (deleted_node.is_some() && statement.report.is_some());
            let is_isolated = gateway.coordinator.partitions().is_isolated();
            if failure.code != code::OUTDATED || is_unrepeatable || is_isolated || !backoff.wait().await {
                return Err(failure);
            }
            match conflict {
                Some((attempt, wanted)) if attempt.can_lock() => match self.queue_and_replay(attempt, wanted).await {
                    Ok(()) => {
                        *self.last()? = Held::of(statement.clone());
                        self.attempt.as_mut().ok_or_else(ended)?.start(statement.clone())?;
                        continue;
                    }
                    Err(failure) if failure.code == code::OUTDATED => {}
                    Err(failure) => return Err(failure),
                },
                // Until an upgrade has reached format level 2, the losers of one plan queue on their member.
                Some(_) if front.is_none() => {
                    let plan = BTreeSet::from([Arc::as_ptr(&statement.plan).addr().to_be_bytes().to_vec()]);
                    front = Some(gateway.key_queue.enqueue(plan, backoff.deadline).await.ok_or(failure)?);
                }
                Some(_) | None => {}
            }
            gateway.outcomes().retried.inc();
            self.restart(
                statement.clone(),
                self.options.timeout.map(|_| backoff.deadline - Instant::now()),
            )?;
        }
    }

    /// The rows of committed batches are given out early if there are too many to hold.
    async fn run_batches(&mut self) -> Result<(), Failure> {
        self.run_until_held(self.held_bytes_of_batches()).await?;
        if self.last()?.summary.is_none() {
            return Ok(());
        }
        self.finish_and_commit().await.map_err(|lost| lost.failure)
    }

    async fn finish_and_commit(&mut self) -> Result<(), Lost> {
        self.finish_statement(true).await?;
        let bookmark = self.commit_attempt().await?;
        if let Some(summary) = &mut self.last()?.summary {
            summary.bookmark = Some(bookmark);
        }
        Ok(())
    }

    async fn queue_and_replay(&mut self, mut attempt: Box<Attempt>, wanted: LockSet) -> Result<(), Failure> {
        let mut work = Box::pin(async {
            attempt.queue_after_conflict(wanted).await?;
            attempt.replay().await
        });
        self.attempt = Some(self.activity()?.unless_terminated(work.as_mut()).await?);
        Ok(())
    }
}

struct Backoff {
    deadline: Instant,
    pause: Duration,
    failures: usize,
}

impl Backoff {
    fn new(time: Duration) -> Self {
        Backoff {
            deadline: Instant::now() + time,
            pause: FIRST_PAUSE,
            failures: 0,
        }
    }

    /// Returns false if no time is left for another attempt. There is no pause after the first failure.
    async fn wait(&mut self) -> bool {
        let jittered = self.pause.mul_f64(rand::rng().random_range(0.5..1.5));
        if Instant::now() + jittered >= self.deadline {
            return false;
        }
        self.failures += 1;
        if self.failures > 1 {
            sleep(jittered).await;
            self.pause = (self.pause * 2).min(LAST_PAUSE);
        }
        true
    }
}

/// A driver must not repeat the statement, unless a procedure has failed before its first batch.
pub(super) fn partly_committed(statement: &Prepared, failure: Failure) -> Failure {
    if !statement.plan.needs_implicit_transaction && !statement.is_unrepeatable.load(Ordering::Relaxed) {
        return failure;
    }
    let code = if failure.is_retried() {
        code::PARTLY_COMMITTED
    } else {
        failure.code
    };
    let message = failure.message;
    Failure::new(code, format!("{message} (the batches before this one are committed)"))
}
