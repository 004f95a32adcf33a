//! Statements and transactions, at whichever member answers. Ctrl-C interrupts the request that is under way.

use std::io;

use kotoba_bolt::{Metadata, Reply};
use kotoba_graph::cell::Cell;
use kotoba_graph::change::{Moment, time_text};
use kotoba_graph::value::Value;
use kotoba_proto::ClusterError;
use kotoba_proto::Credentials;
use tokio::signal::unix::{Signal, SignalKind, signal};

use super::addresses::Destination;
use kotoba_terminal::CliError;
use kotoba_terminal::bolt::{BEGIN, COMMIT, Connection, PULL, RESET, ROUTE, RUN, Server, field, map, strings};

const FAILED: &str = "the transaction has failed, and its changes are discarded: end it with :rollback";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Transaction {
    None,
    Open,
    /// The member has rolled it back. The statements that were meant for it must not commit one by one.
    Failed,
}

/// Takes a result as it comes.
pub trait Rows {
    fn columns(&mut self, _names: Vec<String>) -> io::Result<()> {
        Ok(())
    }
    fn row(&mut self, row: Vec<Cell>) -> io::Result<()>;
}

impl Rows for Vec<Vec<Cell>> {
    fn row(&mut self, row: Vec<Cell>) -> io::Result<()> {
        self.push(row);
        Ok(())
    }
}

pub struct Session {
    addresses: Vec<String>,
    /// Every connection has to reach this server.
    server: Server,
    credentials: Credentials,
    connection: Option<Connection>,
    pub transaction: Transaction,
    /// The moment that statements read, if it is not the present.
    pub as_of: Option<Moment>,
    /// Without a name, statements run in the user's home database.
    pub database: Option<String>,
}

impl Session {
    /// Learns of the other members, too.
    pub async fn connect(
        Destination { addresses, server }: Destination,
        credentials: Credentials,
    ) -> Result<Self, CliError> {
        let mut session = Session {
            addresses,
            server,
            credentials,
            connection: None,
            transaction: Transaction::None,
            as_of: None,
            database: None,
        };
        let first = session.take_connection().await?;
        session.server = first.server.clone();
        session.connection = Some(first);
        // The addresses that another kind of server announces cannot be checked.
        if !session.server.is_kotoba {
            return Ok(session);
        }
        let context = map([("address", session.address().await?.as_str().into())]);
        let table = session
            .ask(
                ROUTE,
                &[context, Value::List(Vec::new()), map([("db", "system".into())])],
                &mut Vec::new(),
            )
            .await?;
        let others = routed(&table).unwrap_or_default();
        let others = Vec::from_iter(others.into_iter().filter(|other| !session.addresses.contains(other)));
        session.addresses.extend(others);
        Ok(session)
    }

    /// Of the member that the next request goes to.
    pub async fn address(&mut self) -> Result<String, CliError> {
        let connection = self.take_connection().await?;
        Ok(self.connection.insert(connection).address.clone())
    }

    /// Of the member that answered last.
    pub fn last_address(&self) -> Option<&str> {
        self.addresses.first().map(String::as_str)
    }

    /// Returns the name of the chosen database, or else that of the home database if the member reports it.
    pub async fn database_name(&mut self) -> Option<String> {
        if self.database.is_some() {
            return self.database.clone();
        }
        // The user's next statement reports any failure.
        let summary = self.run("RETURN 1", &Metadata::new(), map([]), &mut Vec::new()).await;
        match summary.ok()?.remove("db")? {
            Value::String(name) => Some(name),
            _ => None,
        }
    }

    /// Gives the summary. `extra` is that of Bolt's RUN.
    pub async fn run(
        &mut self,
        text: &str,
        parameters: &Metadata,
        extra: Value,
        rows: &mut impl Rows,
    ) -> Result<Metadata, CliError> {
        let accepted = self
            .ask(
                RUN,
                &[text.into(), Value::Map(parameters.clone()), self.with_database(extra)],
                rows,
            )
            .await?;
        rows.columns(strings(accepted.get("fields")))?;
        self.ask(PULL, &[map([("n", (-1).into())])], rows).await
    }

    fn with_database(&self, mut extra: Value) -> Value {
        if let (Value::Map(entries), Some(name)) = (&mut extra, &self.database) {
            entries.insert("db".to_owned(), name.as_str().into());
        }
        extra
    }

    /// Returns the `extra` of a user's statement or transaction.
    pub fn extra(&self) -> Value {
        let as_of = match self.as_of {
            None => return map([]),
            Some(Moment::Timestamp(at)) => at.to_string(),
            Some(Moment::Time(time_ms)) => time_text(time_ms),
        };
        map([("tx_metadata", map([("kotoba.asOf", Value::String(as_of))]))])
    }

    pub async fn begin(&mut self) -> Result<(), CliError> {
        if self.transaction == Transaction::Open {
            return Err(CliError::Usage(
                "a transaction is open: end it with :commit or :rollback".to_owned(),
            ));
        }
        self.ask(BEGIN, &[self.with_database(self.extra())], &mut Vec::new())
            .await?;
        self.transaction = Transaction::Open;
        Ok(())
    }

    pub async fn commit(&mut self) -> Result<(), CliError> {
        let committed = match self.transaction {
            Transaction::None => Err(none_open()),
            Transaction::Open => self.ask(COMMIT, &[], &mut Vec::new()).await.map(drop),
            Transaction::Failed => Err(CliError::Refused(
                "the transaction had failed, and is rolled back".to_owned(),
            )),
        };
        self.transaction = Transaction::None;
        committed
    }

    /// A member rolls back when the connection ends.
    pub fn rollback(&mut self) -> Result<(), CliError> {
        match std::mem::replace(&mut self.transaction, Transaction::None) {
            Transaction::None => return Err(none_open()),
            Transaction::Open | Transaction::Failed => self.connection = None,
        }
        Ok(())
    }

    /// After a failure the connection is given up, which ends whatever it had open.
    async fn ask(&mut self, tag: u8, fields: &[Value], rows: &mut impl Rows) -> Result<Metadata, CliError> {
        if self.transaction == Transaction::Failed {
            return Err(CliError::Refused(FAILED.to_owned()));
        }
        let answered = async {
            let mut connection = self.take_connection().await?;
            let (metadata, is_reset) = exchange(&mut connection, tag, fields, rows).await?;
            // The RESET came too late for this request. It has ended a transaction, though, and the request that was to follow.
            if is_reset && (tag == RUN || tag == BEGIN || (tag == PULL && self.transaction == Transaction::Open)) {
                return Err(interrupted());
            }
            self.connection = (!is_reset).then_some(connection);
            Ok(metadata)
        };
        let answered = answered.await;
        if answered.is_err() && self.transaction == Transaction::Open {
            self.transaction = Transaction::Failed;
        }
        answered
    }

    async fn take_connection(&mut self) -> Result<Connection, CliError> {
        self.connection.take_if(Connection::is_closed);
        match self.connection.take() {
            Some(connection) => return Ok(connection),
            None if self.transaction == Transaction::Open => {
                return Err(CliError::Refused(
                    "the connection to the member was lost, and the open transaction was lost with it".to_owned(),
                ));
            }
            None => {}
        }
        let mut reasons = Vec::new();
        for position in 0..self.addresses.len() {
            let address = &self.addresses[position];
            match Connection::open_to(&self.server, address, &self.credentials, "kotoba-shell").await {
                Ok(connection) => {
                    self.addresses.rotate_left(position);
                    return Ok(connection);
                }
                Err(refusal) if refusal.kind() == io::ErrorKind::PermissionDenied => {
                    return Err(CliError::Refused(format!("{address}: {refusal}")));
                }
                Err(error) => reasons.push(error.to_string()),
            }
        }
        reasons.dedup();
        Err(CliError::NoBolt {
            addresses: self.addresses.join(", "),
            reason: reasons.join("; "),
        })
    }
}

/// Also says whether a RESET was sent behind the request. A second Ctrl-C does not wait for the member.
async fn exchange(
    connection: &mut Connection,
    tag: u8,
    fields: &[Value],
    rows: &mut impl Rows,
) -> Result<(Metadata, bool), CliError> {
    let address = connection.address.clone();
    let lost = |error: io::Error| -> CliError {
        let reason = format!("the connection to {address} is lost: {error}");
        match tag {
            PULL | COMMIT => ClusterError::UnknownOutcome(reason).into(),
            _ => CliError::Refused(reason),
        }
    };
    let (mut interrupts, mut is_reset) = (interrupts()?, false);
    connection.send(tag, fields).await.map_err(lost)?;
    loop {
        let reply = tokio::select! {
            biased;
            () = next(&mut interrupts) => None,
            reply = connection.receive() => Some(reply.map_err(lost)?),
        };
        match reply {
            None if is_reset => return Err(lost(io::Error::other("it did not answer"))),
            None => is_reset = connection.send(RESET, &[]).await.map(|()| true).map_err(lost)?,
            Some(Reply::Record(_)) if is_reset => {}
            Some(Reply::Record(row)) => rows.row(row)?,
            Some(Reply::Success(metadata)) => return Ok((metadata, is_reset)),
            Some(Reply::Ignored) => return Err(interrupted()),
            Some(Reply::Failure { code, .. }) if is_reset && code.ends_with(".Terminated") => return Err(interrupted()),
            Some(Reply::Failure { code, message }) => return Err(CliError::Refused(format!("{code}: {message}"))),
        }
    }
}

/// In a pipeline the signal ends the process, as it does every other.
fn interrupts() -> io::Result<Option<Signal>> {
    super::is_interactive()
        .then(|| signal(SignalKind::interrupt()))
        .transpose()
}

async fn next(interrupts: &mut Option<Signal>) {
    match interrupts {
        Some(signal) => drop(signal.recv().await),
        None => std::future::pending().await,
    }
}

fn interrupted() -> CliError {
    CliError::Refused("interrupted".to_owned())
}

fn none_open() -> CliError {
    CliError::Usage("no transaction is open: :begin opens one".to_owned())
}

fn routed(answer: &Metadata) -> Option<Vec<String>> {
    match field(answer.get("rt"), "servers")? {
        Value::List(servers) => Some(strings(field(servers.first(), "addresses"))),
        _ => None,
    }
}
