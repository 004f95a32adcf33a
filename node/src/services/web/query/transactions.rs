//! The transactions that wait for their next request. The gateway bounds how many are open.

use std::collections::HashMap;
use std::convert::Infallible;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kotoba_gateway::cypher::{Failure, Session};
use serde_json::json;
use tokio::time::{Instant, sleep};

const IDLE_WITHIN: Duration = Duration::from_secs(60);
const LOOK_EVERY: Duration = Duration::from_secs(5);
pub const NOT_FOUND: &str = "Neo.ClientError.Transaction.TransactionNotFound";

/// By user and id.
type Waiting = HashMap<(String, String), (Session, Instant)>;

#[derive(Default)]
pub struct Transactions(Mutex<Waiting>);

impl Transactions {
    /// A request has its transaction to itself.
    pub(super) fn take(&self, user: &str, id: &str) -> Result<Session, Failure> {
        let message = "this member has no such transaction: it has ended, has expired, is in use, or was begun at another member or by another user";
        let waiting = self.waiting().remove(&(user.to_owned(), id.to_owned()));
        waiting
            .map(|(session, _)| session)
            .ok_or_else(|| Failure::new(NOT_FOUND, message))
    }

    /// Gives what the client is told of it.
    pub(super) fn keep(&self, user: &str, id: Option<String>, session: Session) -> serde_json::Value {
        let id = id.unwrap_or_else(|| uuid::Uuid::new_v4().simple().to_string());
        self.waiting()
            .insert((user.to_owned(), id.clone()), (session, Instant::now() + IDLE_WITHIN));
        json!({"id": id, "expires": format!("{:.0}", jiff::Timestamp::now() + IDLE_WITHIN)})
    }

    pub async fn expire(&self) -> Infallible {
        loop {
            sleep(LOOK_EVERY).await;
            self.waiting().retain(|_, (_, expires)| Instant::now() < *expires);
        }
    }

    fn waiting(&self) -> MutexGuard<'_, Waiting> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
