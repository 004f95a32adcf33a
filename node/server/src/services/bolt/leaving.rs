//! How a member gets its Bolt clients to turn to another one: when it stops, when it cannot work, and when it falls silent.
//!
//! After `DatabaseUnavailable`, a driver drops the address and repeats the transaction. A driver behind a load balancer has only
//! one address, so its connection is closed too.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use futures::future::BoxFuture;
use kotoba_gateway::cypher::{Failure, Session, code};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, sleep_until};
use tokio_util::sync::CancellationToken;

use crate::member::Process;
use crate::member::fitness::Impairment;

const STOPPING: &str = "this member is shutting down";
/// Transactions that are open when the member stops get this long to end.
const TRANSACTIONS_END_WITHIN: Duration = Duration::from_secs(5);
/// Requests that are under way get this long, so that a commit which began at the last moment can end.
const REQUESTS_END_WITHIN: Duration = Duration::from_secs(7);
/// The member waits this long for the next request of a transaction that has taken effect, to answer it with a failure. The
/// drivers for Java and JavaScript repeat a transaction whose connection was closed while they sent nothing.
pub const DRIVERS_END_WITHIN: Duration = Duration::from_secs(20);

/// A request that is under way gets this long to end, after the member has found that its disk hangs.
const STALLED_REQUESTS_END_WITHIN: Duration = Duration::from_secs(2);

/// A machine that hangs or is cut off closes no connection, so its drivers turn to another member only after this time. Some
/// drivers also apply the limit to sending a message, so a shorter one would fail large parameters on a slow link.
const RECEIVE_TIMEOUT: Duration = Duration::from_secs(6);
const RECEIVE_TIMEOUT_WITH_REGIONS: Duration = Duration::from_secs(10);
/// Neo4j's usual receive timeout. It applies if no other member could take over, or if the driver would repeat a commit.
const LONG_RECEIVE_TIMEOUT: Duration = Duration::from_secs(120);
/// The drivers that report an unknown outcome when their connection times out during a commit. Those for Java and JavaScript
/// run the transaction again instead, so a stall of a few seconds would apply it twice.
const DRIVERS_THAT_REPEAT_NO_COMMIT: [&str; 1] = ["neo4j-python/"];

/// Returns the time after which a driver should give up a connection on which it waits and receives nothing.
pub fn receive_timeout(process: &Process, driver: &str) -> Duration {
    let repeats_no_commit = DRIVERS_THAT_REPEAT_NO_COMMIT
        .iter()
        .any(|name| driver.starts_with(name));
    let catalogue = process
        .running()
        .map(|running| running.catalogue.get())
        .unwrap_or_default();
    let automatic = if !repeats_no_commit {
        LONG_RECEIVE_TIMEOUT
    } else if catalogue.has_regions() {
        RECEIVE_TIMEOUT_WITH_REGIONS
    } else if catalogue.members.values().filter(|member| member.meta_voter).count() >= 3 {
        RECEIVE_TIMEOUT
    } else {
        LONG_RECEIVE_TIMEOUT
    };
    process.config.receive_timeout.unwrap_or(automatic)
}

/// The reasons for which one connection has to end.
pub struct Leaving {
    stop: CancellationToken,
    stopped_at: Arc<OnceLock<Instant>>,
    /// The session of a member that has ended would wait for every timeout. A new connection is told the reason.
    end_of_member: CancellationToken,
    refusal: watch::Receiver<Option<Impairment>>,
}

impl Leaving {
    pub fn new(process: &Process) -> Self {
        Leaving {
            stop: process.clients_cancel.child_token(),
            end_of_member: process.next_end_of_member(),
            stopped_at: process.clients_cancelled_at.clone(),
            refusal: process.fitness.watch_refusal(),
        }
    }

    /// Completes when a connection without a transaction should be closed. One that serves weak reads outlasts an impairment.
    pub async fn ends_idle_connection(&mut self, serves_weak_reads: bool) {
        let impairment_begins = async {
            while self.refusal.changed().await.is_ok() {
                if self.refusal.borrow_and_update().is_some() {
                    return;
                }
            }
        };
        tokio::select! {
            () = self.stop.cancelled() => {}
            () = self.end_of_member.cancelled() => {}
            () = impairment_begins, if !serves_weak_reads => {}
        }
    }

    /// Completes when the member stops or ends, and no longer waits for the client of an open transaction.
    pub async fn ends_transaction(&self, has_taken_effect: bool) {
        if has_taken_effect {
            return after_stop(&self.stop, &self.stopped_at, DRIVERS_END_WITHIN).await;
        }
        let is_over = after_stop(&self.stop, &self.stopped_at, TRANSACTIONS_END_WITHIN);
        self.end_of_member.run_until_cancelled(is_over).await;
    }

    /// Refuses a request of an open transaction that has had its time.
    pub fn check_open_transaction(&self) -> Result<(), Failure> {
        let is_over = |stopped_at: &Instant| stopped_at.elapsed() >= TRANSACTIONS_END_WITHIN;
        if self.stopped_at.get().is_some_and(is_over) || self.end_of_member.is_cancelled() {
            return Err(Failure::new(code::UNAVAILABLE, STOPPING));
        }
        Ok(())
    }

    /// Returns a future that gives the cause when a request should be given up: the member stops or ends, or its disk hangs.
    pub fn ends_request(&self) -> impl Future<Output = Failure> + use<> {
        let mut refusal = self.refusal.clone();
        let stop = self.stop.clone();
        let stopped_at = self.stopped_at.clone();
        let end_of_member = self.end_of_member.clone();
        let is_stalled = |refusal: &Option<Impairment>| *refusal == Some(Impairment::StalledDisk);
        let disk_hangs = async move {
            while refusal.wait_for(is_stalled).await.is_ok() {
                sleep(STALLED_REQUESTS_END_WITHIN).await;
                if is_stalled(&refusal.borrow()) {
                    return;
                }
            }
            std::future::pending().await
        };
        async move {
            let cause = tokio::select! {
                () = disk_hangs => Impairment::StalledDisk.refusal(),
                () = after_stop(&stop, &stopped_at, REQUESTS_END_WITHIN) => STOPPING.to_owned(),
                () = end_of_member.cancelled() => STOPPING.to_owned(),
            };
            Failure::new(code::UNAVAILABLE, cause)
        }
    }

    /// Makes a call of a session, unless it has to be given up. This is for protocols whose clients cannot interrupt it.
    pub async fn call<T>(
        &self,
        session: &mut Session,
        call: impl FnOnce(&mut Session) -> BoxFuture<'_, Result<T, Failure>>,
    ) -> Result<T, Failure> {
        let cause = tokio::select! {
            biased;
            outcome = call(session) => return outcome,
            cause = self.ends_request() => cause,
        };
        Err(session.abandon(cause))
    }

    /// Returns a future that completes when this member is slow. A transaction would then end sooner at another member.
    pub fn turns_slow(&self) -> impl Future<Output = Failure> + use<> {
        let mut refusal = self.refusal.clone();
        async move {
            let is_slow = |refusal: &Option<Impairment>| *refusal == Some(Impairment::Slow);
            if refusal.wait_for(is_slow).await.is_err() {
                std::future::pending::<()>().await;
            }
            Failure::new(code::UNAVAILABLE, Impairment::Slow.refusal())
        }
    }

    /// Refuses a commit at a slow member. Its client would otherwise not learn the outcome.
    pub fn check_commit(&self) -> Result<(), Failure> {
        let refusal = self.refusal.borrow();
        let slowness = refusal.as_ref().filter(|refusal| **refusal == Impairment::Slow);
        slowness.map_or(Ok(()), refuse_transaction)
    }

    /// Refuses a new transaction if the member stops or cannot work.
    pub fn check_new_transaction(&self, needs_majority: bool) -> Result<(), Failure> {
        if self.stop.is_cancelled() {
            return Err(stopping());
        }
        let refusal = self.refusal.borrow();
        refusal
            .as_ref()
            .filter(|_| needs_majority)
            .map_or(Ok(()), refuse_transaction)
    }

    /// Returns the failure that sends the client away, if this member is the likely cause of the given one.
    pub fn instead_of(&self, failure: &Failure) -> Option<Failure> {
        if ![code::OUTDATED, code::UNAVAILABLE].contains(&failure.code) {
            return None;
        }
        let cause = match &*self.refusal.borrow() {
            Some(impairment) => impairment.refusal(),
            None if self.stop.is_cancelled() => STOPPING.to_owned(),
            None => return None,
        };
        // The failure may say that a command could still take effect.
        let message = if failure.message.contains(&cause) {
            failure.message.clone()
        } else {
            format!("{cause} ({})", failure.message)
        };
        Some(Failure::new(code::UNAVAILABLE, message))
    }
}

/// Completes so long after the member has begun to stop.
async fn after_stop(stop: &CancellationToken, stopped_at: &OnceLock<Instant>, delay: Duration) {
    stop.cancelled().await;
    sleep_until(*stopped_at.get_or_init(Instant::now) + delay).await;
}

pub fn stopping() -> Failure {
    let message = format!("{STOPPING}, and the transaction was not committed: run it at another member");
    Failure::new(code::UNAVAILABLE, message)
}

/// An isolated member lets a transaction begin, because some statements need no majority. The others fail at once.
pub fn refuse_transaction(impairment: &Impairment) -> Result<(), Failure> {
    if *impairment == Impairment::Isolated {
        return Ok(());
    }
    Err(Failure::new(code::UNAVAILABLE, impairment.refusal()))
}
