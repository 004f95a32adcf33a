//! The open transactions of this member, for `SHOW TRANSACTIONS`, `TERMINATE TRANSACTIONS` and the log of slow statements.

use std::collections::BTreeMap;
use std::mem;
use std::net::IpAddr;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use kotoba_graph::change::{Author, bounded_metadata};
use kotoba_graph::value::Properties;
use kotoba_state::kv::TxnId;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::automation::Duty;
use super::usage::Usage;
use super::{Failure, Rights, code};
use crate::Gateway;
use crate::admission::{Client, Grant};
use crate::databases::TransactionPlace;

/// A longer statement is cut.
const MAX_SHOWN_BYTES: usize = 4 << 10;

#[derive(Default)]
pub struct Activities(Mutex<BTreeMap<TxnId, Arc<Activity>>>);

pub struct Activity {
    pub id: TxnId,
    pub database: Arc<str>,
    pub client: Client,
    pub address: IpAddr,
    /// This is empty if the client has not logged in.
    pub user: String,
    pub is_admin: bool,
    /// The user who has logged in, if that user impersonates the other.
    pub impersonated_by: Option<String>,
    /// This is set if the database runs the transaction by itself.
    pub duty: Option<Duty>,
    pub began: Instant,
    /// The option `transactionTimeoutMs` ends the transaction at this time, even if its client is silent.
    pub deadline: Option<Instant>,
    pub terminated: CancellationToken,
    /// What the client is told after a termination.
    cause: OnceLock<Failure>,
    /// The transaction has done something that no rollback undoes, or has begun to.
    has_taken_effect: AtomicBool,
    places: Mutex<Places>,
    slow: Option<Duration>,
    state: Mutex<State>,
    /// The time of the last statement is added to this.
    usage: Mutex<Option<Arc<Usage>>>,
}

/// What a transaction takes of the limits on their number. A termination frees these at once.
#[derive(Default)]
pub struct Places {
    /// Only an explicit transaction has this one.
    pub of_member: Option<Grant>,
    pub of_database: Option<TransactionPlace>,
}

#[derive(Clone)]
pub struct State {
    pub metadata: Properties,
    /// The last statement. It stays while the transaction is idle, because it tells who holds a lock.
    pub statement: String,
    pub statements: u64,
    /// The time at which the last statement was sent.
    pub statement_began: Instant,
    pub is_idle: bool,
    /// The time at which the transaction last became idle or busy.
    pub since: Instant,
    /// The time that the last statement has taken before that.
    busy: Duration,
    pub is_closing: bool,
    pub lock_owner: Option<TxnId>,
    /// The owner of the lock that it waits for, and the start of that wait.
    pub blocker: Option<(TxnId, Instant)>,
}

/// Keeps a transaction listed until it is dropped.
pub struct Listed {
    gateway: Arc<Gateway>,
    pub activity: Arc<Activity>,
}

impl Listed {
    pub fn new(
        gateway: Arc<Gateway>,
        client: Client,
        rights: &dyn Rights,
        metadata: Properties,
        timeout: Option<Duration>,
        duty: Option<Duty>,
    ) -> Self {
        let activity = Arc::new(Activity {
            deadline: timeout.map(|timeout| Instant::now() + timeout),
            duty,
            address: rights.address(),
            user: rights.user().map(|user| user.name).unwrap_or_default(),
            is_admin: rights.is_admin(),
            impersonated_by: rights.impersonated_by().map(str::to_owned),
            ..Activity::anonymous(&gateway, client)
        });
        activity.set_metadata(metadata);
        gateway.activities.all().insert(activity.id, activity.clone());
        Listed { gateway, activity }
    }
}

impl Drop for Listed {
    fn drop(&mut self) {
        self.gateway.activities.all().remove(&self.activity.id);
        *self.activity.places() = Places::default();
        self.activity.replace_statement("", None);
    }
}

impl Activities {
    pub fn all(&self) -> MutexGuard<'_, BTreeMap<TxnId, Arc<Activity>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Activity {
    pub fn anonymous(gateway: &Gateway, client: Client) -> Self {
        let began = Instant::now();
        Activity {
            id: gateway.coordinator.next_id(),
            database: gateway.name.clone(),
            client,
            address: IpAddr::from([0; 4]),
            user: String::new(),
            is_admin: false,
            impersonated_by: None,
            duty: None,
            began,
            deadline: None,
            terminated: CancellationToken::new(),
            cause: OnceLock::new(),
            has_taken_effect: AtomicBool::new(false),
            places: Mutex::default(),
            slow: gateway.query_limits.slow,
            usage: Mutex::default(),
            state: Mutex::new(State {
                metadata: Properties::new(),
                statement: String::new(),
                statements: 0,
                statement_began: began,
                is_idle: true,
                since: began,
                busy: Duration::ZERO,
                is_closing: false,
                lock_owner: None,
                blocker: None,
            }),
        }
    }

    /// Returns an id of Neo4j's form. No two starts of members have the same incarnation.
    pub fn name(&self) -> String {
        format!(
            "{}-transaction-{}{:012}",
            self.database, self.id.incarnation, self.id.counter
        )
    }

    pub fn set_metadata(&self, metadata: Properties) {
        self.state().metadata = bounded_metadata(metadata);
    }

    /// Returns the users and the present metadata of the transaction.
    pub fn author(&self) -> Author {
        Author {
            authenticated_user: self.impersonated_by.as_ref().unwrap_or(&self.user).clone(),
            executing_user: self.user.clone(),
            metadata: self.state().metadata.clone(),
        }
    }

    /// Counts the time of the previous statement, and logs the statement if it was slow.
    pub fn replace_statement(&self, text: &str, usage: Option<Arc<Usage>>) {
        let mut state = self.state();
        let took = state.statement_time();
        let end = (0..=text.len().min(MAX_SHOWN_BYTES)).rfind(|end| text.is_char_boundary(*end));
        let shown = &text[..end.unwrap_or(0)];
        let statement = mem::replace(&mut state.statement, shown.to_owned());
        state.statements += 1;
        state.statement_began = Instant::now();
        state.busy = Duration::ZERO;
        state.since = Instant::now();
        drop(state);
        let previous = mem::replace(&mut *self.usage.lock().unwrap_or_else(PoisonError::into_inner), usage);
        if let Some(previous) = previous {
            previous.add_time(took);
        }
        if self.slow.is_some_and(|slow| took >= slow) && !statement.is_empty() {
            let (transaction, duration_ms) = (self.name(), took.as_millis() as u64);
            tracing::info!(
                transaction,
                user = self.user,
                duration_ms,
                statement,
                "a statement was slow"
            );
        }
    }

    pub fn set_idle(&self, is_idle: bool) {
        let mut state = self.state();
        state.busy = state.statement_time();
        state.is_idle = is_idle;
        state.since = Instant::now();
    }

    pub fn set_lock_owner(&self, owner: TxnId) {
        self.state().lock_owner = Some(owner);
    }

    pub fn set_blocker(&self, owner: Option<TxnId>) {
        let mut state = self.state();
        let since = state.blocker.map_or_else(Instant::now, |(_, since)| since);
        state.blocker = owner.map(|owner| (owner, since));
    }

    /// Notes that no driver may repeat the transaction any more. This must come before the effect can become visible.
    pub fn note_effect(&self) {
        self.has_taken_effect.store(true, Ordering::Relaxed);
    }

    pub fn has_taken_effect(&self) -> bool {
        self.has_taken_effect.load(Ordering::Relaxed)
    }

    /// Returns false if the commit has begun.
    pub fn terminate(&self, cause: Failure) -> bool {
        let state = self.state();
        if !state.is_closing {
            self.cause.get_or_init(|| cause);
            self.terminated.cancel();
            *self.places() = Places::default();
        }
        !state.is_closing
    }

    /// A transaction cannot be terminated while it is closing.
    pub fn set_closing(&self, is_closing: bool) {
        self.state().is_closing = is_closing;
    }

    pub fn check(&self) -> Result<(), Failure> {
        if self.terminated.is_cancelled() {
            Err(self.failure())
        } else {
            Ok(())
        }
    }

    pub async fn unless_terminated<T>(
        &self,
        work: Pin<&mut impl Future<Output = Result<T, Failure>>>,
    ) -> Result<T, Failure> {
        self.terminated
            .run_until_cancelled(work)
            .await
            .ok_or_else(|| self.failure())?
    }

    fn failure(&self) -> Failure {
        self.cause.get().cloned().unwrap_or_else(terminated)
    }

    pub fn places(&self) -> MutexGuard<'_, Places> {
        self.places.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    /// The time that the client takes to read the rows does not count.
    pub fn statement_time(&self) -> Duration {
        if self.is_idle {
            self.busy
        } else {
            self.busy + self.since.elapsed()
        }
    }
}

pub fn terminated() -> Failure {
    Failure::new(code::TERMINATED, "the transaction was ended by TERMINATE TRANSACTIONS")
}
