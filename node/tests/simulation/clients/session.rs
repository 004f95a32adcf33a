//! A Bolt connection of a client, and the meaning of its failures. A failure that no fault explains ends the run.

use std::net::SocketAddr;
use std::sync::Arc;

use kotoba_bolt::Metadata;
use kotoba_conformance::tck::Failure;
use kotoba_cypher::Cell;
use kotoba_gateway::cypher::code;
use kotoba_graph::value::Value;
use kotoba_harness::bolt::{self, Bolt, PULL, RUN, hello_at_level, map};

use super::{Clients, TIMEOUT};
use crate::history::Outcome;
use crate::model::Values;

const CONSTRAINT_VIOLATED: &str = "Neo.ClientError.Schema.ConstraintValidationFailed";

/// A connection to a random member, which is replaced after each failure.
pub struct Session {
    pub(super) clients: Arc<Clients>,
    level: &'static str,
    only_member: Option<SocketAddr>,
    /// The requests of this session may also fail with these codes.
    tolerated: &'static [&'static str],
    connection: Option<Bolt>,
    /// The metadata of the last answer.
    pub(super) summary: Metadata,
}

impl Session {
    pub fn new(clients: &Arc<Clients>, level: &'static str) -> Self {
        Session {
            clients: clients.clone(),
            level,
            only_member: None,
            tolerated: &[],
            connection: None,
            summary: Metadata::new(),
        }
    }

    pub fn at(clients: &Arc<Clients>, member: SocketAddr) -> Self {
        Session {
            only_member: Some(member),
            ..Session::new(clients, "strong")
        }
    }

    pub fn tolerating(self, tolerated: &'static [&'static str]) -> Self {
        Session { tolerated, ..self }
    }

    pub fn disconnect(&mut self) {
        self.connection = None;
    }

    /// Runs a statement whose only parameter is `$n`.
    pub fn run(&mut self, statement: &str, parameter: Value) -> Result<Vec<Vec<Value>>, Failure> {
        self.ask(RUN, &[statement.into(), map([("n", parameter)]), map([])])?;
        self.pull()
    }

    pub(super) fn pull(&mut self) -> Result<Vec<Vec<Value>>, Failure> {
        self.ask(PULL, &[map([("n", (-1).into())])])
    }

    /// Unlike the other requests, this one may fail for any reason. The session cannot be used afterwards.
    pub fn can_read(mut self, database: &str) -> bool {
        let run = [
            "MATCH (n) RETURN count(n)".into(),
            map([]),
            map([("db", database.into())]),
        ];
        self.connect().is_ok_and(|bolt| {
            bolt.try_ask(RUN, &run).is_ok() && bolt.try_ask(PULL, &[map([("n", (-1).into())])]).is_ok()
        })
    }

    pub(super) fn ask(&mut self, tag: u8, fields: &[Value]) -> Result<Vec<Vec<Value>>, Failure> {
        let member = self.connect()?.stream.peer_addr().ok();
        let (rows, summary) = self.connect()?.try_ask(tag, fields).inspect_err(|failure| {
            let is_slow = member.is_some() && member == *self.clients.slow_member.lock().unwrap();
            let is_expected = is_refusal(failure)
                || (is_slow && failure.code == code::TIMED_OUT)
                || leaves_outcome_unknown(failure)
                || self.tolerated.contains(&failure.code.as_str());
            assert!(is_expected, "no fault explains {failure:?}, the answer to {fields:?}");
            self.connection = None;
        })?;
        self.summary = summary;
        Ok(values_of(rows))
    }

    pub(super) fn connect(&mut self) -> Result<&mut Bolt, Failure> {
        if self.connection.is_none() {
            let address = self.only_member.unwrap_or_else(|| self.clients.any_member());
            let connection = Bolt::try_connect(address, hello_at_level(self.level))?;
            connection.stream.set_read_timeout(Some(TIMEOUT)).unwrap();
            self.connection = Some(connection);
        }
        Ok(self.connection.as_mut().unwrap())
    }
}

pub fn values_of(rows: Vec<Vec<Cell>>) -> Vec<Vec<Value>> {
    let values = |row: Vec<Cell>| row.into_iter().map(|cell| cell.into_value().unwrap()).collect();
    rows.into_iter().map(values).collect()
}

pub fn integers(value: &Value) -> Values {
    let Value::List(list) = value else {
        panic!("{value:?} is not a list");
    };
    list.iter().map(integer).collect()
}

pub fn integer(value: &Value) -> i64 {
    let Value::Integer(integer) = value else {
        panic!("{value:?} is not an integer");
    };
    *integer
}

pub fn outcome_of<T>(answer: &Result<T, Failure>) -> Outcome {
    match answer {
        Ok(_) => Outcome::Acknowledged,
        Err(failure) if is_refusal(failure) => Outcome::Refused,
        Err(_) => Outcome::Unknown,
    }
}

pub fn remark<T>(answer: &Result<T, Failure>) -> &str {
    answer.as_ref().err().map_or("", |failure| &failure.message)
}

/// A driver repeats the transaction after a transient error, so it must not have committed. Only tags may violate a constraint.
fn is_refusal(failure: &Failure) -> bool {
    let is_duplicate_tag = failure.code == CONSTRAINT_VIOLATED && failure.message.contains("Tag");
    failure.code.starts_with("Neo.TransientError.") || is_duplicate_tag
}

fn leaves_outcome_unknown(failure: &Failure) -> bool {
    [bolt::CLOSED, bolt::TIMED_OUT, code::UNKNOWN_OUTCOME].contains(&failure.code.as_str())
}
