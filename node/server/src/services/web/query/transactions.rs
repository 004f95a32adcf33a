//! The transactions that wait for their next request. The gateway bounds how many are open.

use std::collections::HashMap;
use std::convert::Infallible;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kotoba_gateway::cypher::{Failure, Session, code};
use tokio::time::{Instant, sleep};

use crate::services::bolt::options::TransactionOptions;

const IDLE_WITHIN: Duration = Duration::from_secs(60);
const LOOK_EVERY: Duration = Duration::from_millis(500);
/// These transactions outlive their connections, so the share of a connection does not bound them. Each user may leave so many waiting.
const MAX_WAITING: usize = 750;
pub const NOT_FOUND: &str = "Neo.ClientError.Transaction.TransactionNotFound";

/// A session between two requests.
pub(super) struct Open {
    pub session: Session,
    /// The normal name of the database in the path of the first request.
    pub database: String,
    /// The options of the first request.
    pub options: TransactionOptions,
}

/// By user, database and id.
type Waiting = HashMap<(String, String, String), (Open, Instant)>;

#[derive(Default)]
pub struct Transactions(Mutex<Waiting>);

impl Transactions {
    pub(super) fn check_room(&self, user: &str) -> Result<(), Failure> {
        let waiting = self.waiting();
        let own = waiting
            .iter()
            .filter(|((owner, ..), (open, _))| owner == user && !open.session.is_terminated());
        if own.count() < MAX_WAITING {
            return Ok(());
        }
        let message = "this user has too many transactions over HTTP open on this member: commit or roll back each that you begin";
        Err(Failure::new(code::TOO_MANY_TRANSACTIONS, message))
    }

    /// A request has its transaction to itself.
    pub(super) fn take(&self, user: &str, database: &str, id: &str) -> Result<Open, Failure> {
        let message = "this member has no such transaction: it has ended, has expired, is in use, or was begun at another member, in another database or by another user";
        let waiting = self
            .waiting()
            .remove(&(user.to_owned(), database.to_owned(), id.to_owned()));
        waiting
            .map(|(open, _)| open)
            .ok_or_else(|| Failure::new(NOT_FOUND, message))
    }

    /// Returns the failure of a request that was refused before it could take the transaction that its path names.
    pub(super) fn reported(&self, path: &str, failure: Failure) -> Failure {
        let id = path.split('/').skip_while(|part| *part != "tx").nth(1);
        let Some(id) = id.filter(|_| failure.is_retried()) else {
            return failure;
        };
        match self.waiting().iter().find(|((.., own), _)| own == id) {
            Some((_, (open, _))) => open.session.reported(failure),
            None => failure,
        }
    }

    /// Returns the time at which it expires.
    pub(super) fn keep(&self, user: &str, id: &str, open: Open) -> jiff::Timestamp {
        self.waiting().insert(
            (user.to_owned(), open.database.clone(), id.to_owned()),
            (open, Instant::now() + IDLE_WITHIN),
        );
        jiff::Timestamp::now() + IDLE_WITHIN
    }

    pub async fn expire(&self) -> Infallible {
        loop {
            sleep(LOOK_EVERY).await;
            self.waiting().retain(|_, (open, expires)| {
                open.session.release_if_terminated();
                Instant::now() < *expires
            });
        }
    }

    fn waiting(&self) -> MutexGuard<'_, Waiting> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
