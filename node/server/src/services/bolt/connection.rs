//! One connection, from its handshake to its end.
//!
//! Behind a failure every request is ignored until a RESET. A RESET does not wait for its turn: it interrupts what runs, unless
//! that is a commit, and what stands before it is ignored.

mod greeting;
mod statements;

use std::future::poll_fn;
use std::io;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::Poll;
use std::time::Duration;

use kotoba_bolt::{Answer, HANDSHAKE_BYTES, MAGIC, Metadata, Packer, Request, Version, footprint, is_reset};
use kotoba_gateway::admission::{Client, Grant, on_own_thread};
use kotoba_gateway::cypher::{Failure, Session, Statement, code};
use kotoba_graph::value::Value;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::time::{Instant, timeout, timeout_at};

use super::consistency::Choice;
use super::fields::{Fields, invalid};
use super::inbox::{Inbox, Message, Received};
use super::leaving::{self, Leaving};
use super::notifications::Filter;
use super::options::TransactionOptions;
use super::outbox::Outbox;
use super::{Bolt, metadata, route};
use crate::access::table::{BOLT, Call};
use crate::access::{Authorizer, Caller, Login, Refusal};
use crate::listen::ConnectionHandle;
use crate::member::Process;
use crate::metrics::Requests;
use crate::services::authorized::refusal_failure;

pub const LOGIN_WITHIN: Duration = Duration::from_secs(30);
/// For the next request while a transaction or a result is open.
const PATIENCE: Duration = Duration::from_secs(60);
/// Drivers keep a connection for an hour. One that is silent for longer has lost its client.
const IDLE_WITHIN: Duration = Duration::from_secs(2 * 3_600);
/// A smaller footprint takes nothing of the budget.
const COUNTED_FROM: usize = 64 << 10;
/// A longer message is counted and decoded on a thread of its own.
const IN_PLACE_BYTES: usize = 64 << 10;
/// For the last answers, and for the last frame of a WebSocket.
const CLOSE_WITHIN: Duration = Duration::from_secs(1);
const NOT_BOLT: &[u8] =
    b"HTTP/1.1 400 Bad Request\r\nconnection: close\r\n\r\nThis port speaks Bolt: connect with bolt:// or neo4j://\n";

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    /// Before HELLO.
    Connected,
    /// Before LOGON.
    Greeted,
    Ready,
    /// Its transaction waited too long for it, and the next request is told so.
    Expired,
    Failed,
    /// It was told to turn to another member, and is closed once it has read that.
    Dismissed,
    Closed,
}

impl State {
    fn has_ended(self) -> bool {
        matches!(self, State::Dismissed | State::Closed)
    }
}

struct Peer {
    process: Arc<Process>,
    authorizer: Arc<Authorizer>,
    handle: Arc<ConnectionHandle>,
    /// Judged again for every statement: a user may be changed meanwhile.
    login: Login,
    requests: Requests,
    client: Client,
    version: Version,
    /// The client has chosen the version from a list.
    has_manifest: bool,
    /// The driver may leave the impersonated user out of a request for a routing table.
    omits_impersonation: bool,
    state: State,
    /// From the first statement on: a member that starts has no gateway yet.
    session: Option<Session>,
    /// The name by which the client has chosen the database of its present transaction, or that of its home database.
    database: String,
    /// The notifications that the connection wants, unless a transaction chooses others.
    default_filter: Filter,
    /// The options with which the present transaction began.
    options: TransactionOptions,
    /// What the driver's address says about its transactions in READ mode.
    consistency: Choice,
    /// Its last transaction needed no majority.
    serves_weak_reads: bool,
    leaving: Leaving,
    needs_neo4j_5: bool,
    /// For the parameters of statements that are open.
    grants: Vec<Grant>,
    out: Outbox,
}

/// A TCP connection, or a WebSocket.
pub trait Transport: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Transport for T {}

/// Where a connection came in.
pub struct Accepted {
    pub handle: Arc<ConnectionHandle>,
    pub client: Client,
}

pub async fn serve(
    mut stream: Box<dyn Transport>,
    Accepted { handle, client }: Accepted,
    bolt: Bolt,
) -> io::Result<()> {
    let (process, cancel) = (bolt.process.clone(), bolt.process.clients_cancel.clone());
    let login_by = Instant::now() + LOGIN_WITHIN;
    let Some(agreed) = cancel
        .run_until_cancelled(timeout_at(login_by, handshake(&mut stream, &bolt.authorizer, &handle)))
        .await
    else {
        return Ok(());
    };
    let (version, has_manifest) = agreed??;
    let (reader, writer) = tokio::io::split(stream);
    let mut inbox = Inbox::new(reader, client, process.admission.buffers.clone());
    let mut peer = Peer {
        leaving: Leaving::new(&process),
        serves_weak_reads: false,
        process,
        authorizer: bolt.authorizer,
        handle,
        login: Login::None,
        needs_neo4j_5: false,
        requests: bolt.metrics.requests.clone(),
        client,
        version,
        has_manifest,
        omits_impersonation: false,
        state: State::Connected,
        session: None,
        database: String::new(),
        default_filter: Filter::default(),
        options: TransactionOptions::default(),
        consistency: Choice::default(),
        grants: Vec::new(),
        out: Outbox::new(Box::new(writer), Packer::new(version.dialect())),
    };
    while !peer.state.has_ended() {
        inbox.is_logged_in = !matches!(peer.state, State::Connected | State::Greeted);
        inbox.client = peer.client;
        let is_open = peer.session.as_ref().is_some_and(|session| !session.is_idle());
        let has_taken_effect = peer.is_in_transaction() && peer.session.as_ref().is_some_and(Session::has_taken_effect);
        let deadline = match (inbox.is_logged_in || peer.session.is_some(), is_open) {
            (false, _) => login_by,
            (true, true) => Instant::now() + PATIENCE,
            (true, false) => Instant::now() + IDLE_WITHIN,
        };
        let received = timeout_at(deadline, inbox.next());
        let received = if is_open {
            tokio::select! {
                biased;
                () = peer.leaving.ends_transaction(has_taken_effect) => None,
                received = received => Some(received),
                () = release_when_terminated(&mut peer.session) => {
                    peer.grants.clear();
                    continue;
                }
            }
        } else {
            // A driver would repeat an expired transaction if it found its connection closed, although batches may be committed.
            let outlasts_impairment = peer.serves_weak_reads || peer.state == State::Expired;
            tokio::select! {
                biased;
                received = received => Some(received),
                () = peer.leaving.ends_idle_connection(outlasts_impairment) => None,
            }
        };
        match received {
            Some(Ok(received)) => peer.answer(received?, &mut inbox).await,
            Some(Err(_)) if is_open => peer.reset(State::Expired),
            // The client reads this as the answer to its next request. If that is its COMMIT, a closed connection alone would leave
            // the outcome unknown.
            None if peer.is_in_transaction() => peer.fail(leaving::stopping(), State::Dismissed),
            Some(Err(_)) | None => peer.state = State::Closed,
        }
        if peer.handle.closes_after_answer() && peer.session.as_ref().is_none_or(Session::is_idle) {
            peer.state = State::Dismissed;
        }
        if !peer.state.has_ended() && (inbox.is_empty() || peer.out.is_full()) {
            peer.out.flush().await?;
        }
    }
    let is_dismissed = peer.state == State::Dismissed;
    peer.reset(State::Closed);
    timeout(CLOSE_WITHIN, peer.out.flush()).await??;
    timeout(CLOSE_WITHIN, peer.out.stream.shutdown()).await??;
    if is_dismissed {
        // Closing a socket with unread input resets the connection, and the client could then lose the failure.
        let _ = timeout(CLOSE_WITHIN, inbox.drain()).await;
    }
    Ok(())
}

/// Frees what a terminated transaction holds, although its client is silent.
async fn release_when_terminated(session: &mut Option<Session>) {
    let Some(session) = session else {
        return std::future::pending().await;
    };
    session.terminated().await;
    session.release_if_terminated();
}

/// Returns the version, and whether the client has chosen it from the manifest.
async fn handshake(
    stream: &mut Box<dyn Transport>,
    authorizer: &Authorizer,
    connection: &ConnectionHandle,
) -> io::Result<(Version, bool)> {
    let mut bytes = [0; HANDSHAKE_BYTES];
    let (magic, proposals) = bytes.split_at_mut(MAGIC.len());
    stream.read_exact(magic).await?;
    if *magic != MAGIC {
        stream.write_all(NOT_BOLT).await?;
        return Err(io::Error::other("the client does not use the Bolt protocol"));
    }
    stream.read_exact(proposals).await?;
    if authorizer.requires_tls_of(connection) {
        let reason = Refusal::NoTls("drivers").to_string();
        authorizer
            .process
            .audit
            .write_refusal(connection.remote, "nothing", BOLT.path, &reason);
        stream.write_all(&[0; 4]).await?;
        stream.flush().await?;
        return Err(io::Error::other(reason));
    }
    if let Some(manifest) = Version::manifest_for(proposals) {
        stream.write_all(&manifest).await?;
        stream.flush().await?;
        // The last byte would choose capabilities, but none was offered.
        let mut choice = [0; 5];
        stream.read_exact(&mut choice).await?;
        let version = Version::negotiate(&choice).filter(|_| choice[4] == 0);
        let version = version.ok_or_else(|| io::Error::other("the client has chosen nothing that was offered"))?;
        return Ok((version, true));
    }
    let version = Version::negotiate(proposals);
    stream.write_all(&version.map_or([0; 4], Version::to_bytes)).await?;
    stream.flush().await?;
    let version = version.ok_or_else(|| io::Error::other("the client speaks no version of Bolt from 4.1 to 6.1"))?;
    Ok((version, false))
}

impl Peer {
    async fn answer(&mut self, received: Received, inbox: &mut Inbox<impl AsyncReadExt + Unpin>) {
        let is_logged_in = inbox.is_logged_in;
        if is_logged_in && received.as_ref().is_ok_and(|message| is_reset(&message.bytes)) {
            self.reset(State::Ready);
            return self.out.put(Answer::Success(&Metadata::new()));
        }
        if self.state == State::Failed || (is_logged_in && inbox.has_reset()) {
            self.reset(State::Failed);
            return self.out.put(Answer::Ignored);
        }
        self.out.begin_request();
        let is_committing = self.session.as_ref().map(Session::is_committing).unwrap_or_default();
        // Drivers repeat explicit transactions at another member. They do not repeat a statement that is its own transaction.
        let can_be_repeated = self.is_in_transaction();
        let outcome = {
            let given_up = self.leaving.ends_request();
            let turns_slow = self.leaving.turns_slow();
            let handling = pin!(self.handle(received));
            if is_logged_in {
                tokio::select! {
                    biased;
                    outcome = interruptible(handling, inbox.interrupted(), &is_committing) => Ok(outcome),
                    cause = turns_slow, if can_be_repeated => Err(cause),
                    cause = given_up => Err(cause),
                }
            } else {
                Ok(Some(handling.await))
            }
        };
        let outcome = match outcome {
            Ok(outcome) => outcome,
            Err(cause) => return self.give_up(cause, can_be_repeated),
        };
        match outcome.unwrap_or_else(|| {
            Err(Failure::new(
                code::TERMINATED,
                "the client has interrupted the transaction",
            ))
        }) {
            Ok(_) if self.state == State::Closed => {}
            Ok(metadata) => self.out.put(Answer::Success(&metadata)),
            Err(failure) => match self.leaving.instead_of(&failure) {
                Some(failure) => self.fail(failure, State::Dismissed),
                None if is_logged_in && self.state != State::Closed => self.fail(failure, State::Failed),
                None => self.fail(failure, State::Closed),
            },
        }
        if self.session.as_ref().is_none_or(Session::has_no_result) {
            self.grants.clear();
        }
    }

    /// Ends the connection in the middle of a request. Some drivers repeat a transaction whose connection closes without an
    /// answer, even during its commit.
    fn give_up(&mut self, cause: Failure, was_in_transaction: bool) {
        match self.session.as_ref().map(|session| session.abandon(cause)) {
            Some(failure) if was_in_transaction || !failure.is_retried() => self.fail(failure, State::Dismissed),
            // The request may be sending the last rows of a statement that has committed, so no failure may say otherwise.
            Some(_) | None => self.reset(State::Closed),
        }
    }

    fn fail(&mut self, failure: Failure, state: State) {
        let Failure { code, message } = &match &self.session {
            Some(session) => session.reported(failure),
            None => failure,
        };
        self.requests.failed_with("Bolt", (*code).to_owned());
        self.out.put(Answer::Failure { code, message });
        self.reset(state);
    }

    fn reset(&mut self, state: State) {
        self.session.iter_mut().for_each(Session::reset);
        self.grants.clear();
        self.state = state;
    }

    async fn handle(&mut self, received: Received) -> Result<Metadata, Failure> {
        let message = received?;
        let bytes = message.bytes.len();
        let _timer = self.requests.begin("Bolt");
        if self.is_in_transaction() {
            self.leaving.check_open_transaction()?;
        }
        match (self.state, self.decode(message).await?) {
            (_, Request::Goodbye) => self.state = State::Closed,
            (State::Connected, Request::Hello(extra)) => return self.hello(extra).await,
            (State::Greeted, Request::Logon(token)) => return self.logon(token).await,
            (State::Expired, _) => {
                let message = format!(
                    "the transaction was rolled back: its client sent nothing for {} s",
                    PATIENCE.as_secs()
                );
                return Err(Failure::new(code::TIMED_OUT, message));
            }
            (State::Ready, Request::Logoff) if self.version.has_logon() && self.session()?.is_idle() => {
                self.handle.note_user(None);
                self.state = State::Greeted;
            }
            (State::Ready, Request::Telemetry) => {}
            (State::Ready, Request::Route { context, extra }) => return self.route(context, extra).await,
            (State::Ready, Request::Begin(extra)) => return self.begin(extra).await,
            (
                State::Ready,
                Request::Run {
                    text,
                    parameters,
                    extra,
                },
            ) => {
                let statement = Statement {
                    text,
                    parameters,
                    bytes,
                };
                return self.run(statement, extra).await;
            }
            (State::Ready, Request::Fetch { rows, result, discards }) => {
                return self.fetch(result, rows, discards).await;
            }
            (State::Ready, Request::Commit | Request::Rollback) if !self.is_in_transaction() => {
                // The specification makes this a violation of the protocol, which ends the connection.
                self.state = State::Closed;
                return Err(Failure::new(
                    code::INVALID_REQUEST,
                    "there is no transaction to commit or roll back",
                ));
            }
            (State::Ready, Request::Commit) => {
                self.leaving.check_commit()?;
                self.admit(BOLT).await?;
                let (session, out) = self.session_and_outbox()?;
                let committed = out.keep_alive_during(session.commit()).await?;
                return Ok(metadata::of([("bookmark", metadata::bookmark(committed))]));
            }
            (State::Ready, Request::Rollback) => self.reset(State::Ready),
            _ => {
                return Err(Failure::new(
                    code::INVALID_REQUEST,
                    "the Bolt protocol does not allow this message in the connection's current state",
                ));
            }
        }
        Ok(Metadata::new())
    }

    /// Counts the memory of a request before it is taken.
    async fn decode(&mut self, message: Message) -> Result<Request, Failure> {
        let malformed = |error| Failure::new(code::INVALID_REQUEST, format!("the message cannot be read: {error}"));
        let (is_short, message) = (message.bytes.len() <= IN_PLACE_BYTES, Arc::new(message));
        let counted = message.clone();
        let bytes = anywhere(is_short, move || footprint(&counted.bytes))
            .await
            .map_err(malformed)?;
        if bytes >= COUNTED_FROM {
            let checked = self.process.admission.check_footprint(bytes);
            checked.map_err(|too_large| Failure::new(code::INVALID_REQUEST, too_large))?;
            let grant = Box::pin(self.process.admission.requests.take(self.client, bytes));
            self.grants.push(self.out.keep_alive_during(grant).await?);
        }
        let decode = move || Request::decode(&message.bytes);
        let request = if is_short {
            decode()
        } else {
            self.out.keep_alive_during(anywhere(false, decode)).await
        };
        request.map_err(malformed)
    }

    /// A message is counted before its database is known, so it counts for the tenants of the previous transaction.
    fn note_tenants(&mut self, caller: &Caller, database: &str) {
        self.client = caller.client_in(self.client.connection, database);
    }

    async fn admit(&mut self, call: Call) -> Result<Caller, Failure> {
        let identified = self.authorizer.identify(self.handle.clone(), self.login.clone(), call);
        let identified = self.out.keep_alive_during(identified).await;
        let is_in_transaction = self.is_in_transaction();
        let admitted = identified
            .inspect(|caller| self.handle.note_user(caller.user_name()))
            .and_then(|caller| match is_in_transaction {
                true => Ok(caller),
                false => caller.check_expiry(call).map(|()| caller),
            })
            .and_then(|caller| caller.impersonating(self.options.impersonated.as_deref()))
            .and_then(|caller| caller.check(call).map(|()| caller));
        admitted.map_err(|refusal| refusal_failure(&self.process, &refusal))
    }

    fn is_in_transaction(&self) -> bool {
        self.session.as_ref().is_some_and(Session::is_in_transaction)
    }

    fn session(&mut self) -> Result<&mut Session, Failure> {
        Ok(self.session_and_outbox()?.0)
    }

    fn session_and_outbox(&mut self) -> Result<(&mut Session, &mut Outbox), Failure> {
        let session = match self.session.take() {
            Some(session) => session,
            None => super::open_session(&self.process, self.client)?,
        };
        Ok((self.session.insert(session), &mut self.out))
    }

    /// Every member knows every database that a bookmark could wait for, or asks the leader for it.
    async fn route(&mut self, context: Metadata, extra: Metadata) -> Result<Metadata, Failure> {
        // A driver looks for the table under the name that it has asked for.
        let asks_for_empty_name = self.omits_impersonation && extra.get("db") == Some(&"".into());
        let mut fields = Fields::new(extra);
        let asked = TransactionOptions::take_target(&mut fields)?;
        fields.finish("ROUTE")?;
        if self.is_in_transaction() {
            return Err(invalid("ROUTE cannot be sent inside a transaction"));
        }
        let may_be_for_other_user =
            self.omits_impersonation && asked.impersonated.is_none() && asked.database.is_none();
        self.options.impersonated = asked.impersonated;
        let database = self.admit(BOLT).await?.chosen_database(asked.database.as_deref());
        let table = Box::pin(route::table_for(&self.process, &self.handle, context, &database));
        let table = self.out.keep_alive_during(table).await?;
        // The driver sends this name with its next transaction. An empty name means the home database of that transaction's user.
        let name = if asks_for_empty_name || (may_be_for_other_user && route::has_home_databases(&self.process)) {
            String::new()
        } else {
            database
        };
        let entries = metadata::of([
            ("ttl", table.ttl_s.into()),
            ("db", Value::String(name)),
            ("servers", table.servers),
        ]);
        Ok(metadata::of([("rt", Value::Map(entries))]))
    }
}

async fn anywhere<T: Send + 'static>(is_short: bool, work: impl FnOnce() -> T + Send + 'static) -> T {
    match is_short {
        true => work(),
        false => on_own_thread(async { work() }).await,
    }
}

/// None where the interrupt came first. It waits for a commit, whose outcome the client has to hear.
async fn interruptible<T>(
    mut work: Pin<&mut impl Future<Output = T>>,
    interrupt: impl Future<Output = ()>,
    is_committing: &AtomicBool,
) -> Option<T> {
    let (mut interrupt, mut is_interrupted) = (pin!(interrupt), false);
    poll_fn(|context| {
        if let Poll::Ready(outcome) = work.as_mut().poll(context) {
            return Poll::Ready(Some(outcome));
        }
        is_interrupted = is_interrupted || interrupt.as_mut().poll(context).is_ready();
        match is_interrupted && !is_committing.load(Ordering::Relaxed) {
            true => Poll::Ready(None),
            false => Poll::Pending,
        }
    })
    .await
}
