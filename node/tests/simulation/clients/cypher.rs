//! A client that sends Cypher over Bolt, in explicit transactions and in single statements.

use std::net::SocketAddr;
use std::sync::Arc;

use kotoba_conformance::tck::Failure;
use kotoba_gateway::cypher::code;
use kotoba_graph::value::Value;
use kotoba_harness::bolt::{self, BEGIN, Bolt, COMMIT, PULL, ROLLBACK, RUN, hello_at_level, map};
use kotoba_simulator::elapsed;

use super::{Clients, TIMEOUT};
use crate::history::Outcome;
use crate::model::{Step, Values};

const STORE_NUMBER: &str = "CREATE (:Done {number: $n})";
const MAX_STEPS: usize = 4;

pub fn run_client(clients: &Arc<Clients>) {
    let mut strong = Session::new(clients, "strong");
    let mut eventual = Session::new(clients, "eventual");
    let steps = |step: fn() -> Step| Vec::from_iter((0..rand::random_range(1..=MAX_STEPS)).map(|_| step()));
    while !clients.must_stop() {
        std::thread::sleep(clients.pause());
        match rand::random_range(0..16) {
            0 => strong.connection = None,
            1 => drop(eventual.read(steps(Step::random_read))),
            2..6 => drop(strong.read(steps(Step::random_read))),
            6..11 => strong.write_in_transaction(steps(Step::random)),
            _ => drop(strong.write_in_statement(steps(Step::random))),
        }
    }
}

/// A connection to a random member, which is replaced after each failure.
pub struct Session {
    clients: Arc<Clients>,
    level: &'static str,
    only_member: Option<SocketAddr>,
    connection: Option<Bolt>,
}

impl Session {
    pub fn new(clients: &Arc<Clients>, level: &'static str) -> Self {
        Session {
            clients: clients.clone(),
            level,
            only_member: None,
            connection: None,
        }
    }

    pub fn at(clients: &Arc<Clients>, member: SocketAddr) -> Self {
        Session {
            only_member: Some(member),
            ..Session::new(clients, "strong")
        }
    }

    pub fn read(&mut self, steps: Vec<Step>) -> Result<(), Failure> {
        let began = elapsed();
        let read_mode = map([("mode", "r".into())]);
        let mut results = Vec::new();
        if rand::random() {
            self.ask(RUN, &[Value::String(statement_of(&steps, "")), map([]), read_mode])?;
            results = results_of(self.pull()?);
        } else {
            self.ask(BEGIN, &[read_mode])?;
            self.run_steps(&steps, 0, &mut results)?;
            self.ask(COMMIT, &[])?;
        }
        self.clients.note_read(began, steps, results, self.level == "strong");
        Ok(())
    }

    pub fn write_in_statement(&mut self, steps: Vec<Step>) -> Result<(), Failure> {
        self.connect()?;
        let (number, mut write) = self.clients.begin_write(steps);
        let answer = self.run(&statement_of(&write.steps, STORE_NUMBER), number.into());
        let answer = answer.map(|rows| write.results = results_of(rows));
        self.clients
            .end_write(number, write, outcome_of(&answer), remark(&answer));
        answer
    }

    fn write_in_transaction(&mut self, steps: Vec<Step>) {
        let (number, mut write) = self.clients.begin_write(steps);
        if self.ask(BEGIN, &[map([])]).is_err() {
            return;
        }
        let ran = self.run_steps(&write.steps, number, &mut write.results);
        let mut answer = ran.and_then(|()| self.run(STORE_NUMBER, number.into()));
        let mut outcome = Outcome::Refused;
        if answer.is_ok() && rand::random_ratio(1, 20) {
            answer = self.ask(ROLLBACK, &[]);
        } else if answer.is_ok() {
            answer = self.ask(COMMIT, &[]);
            outcome = outcome_of(&answer);
        }
        self.clients.end_write(number, write, outcome, remark(&answer));
    }

    fn run_steps(&mut self, steps: &[Step], number: i64, results: &mut Vec<Values>) -> Result<(), Failure> {
        for step in steps {
            results.extend(results_of(self.run(&step.cypher(), number.into())?));
        }
        Ok(())
    }

    /// Runs a statement whose only parameter is `$n`.
    pub fn run(&mut self, statement: &str, parameter: Value) -> Result<Vec<Vec<Value>>, Failure> {
        self.ask(RUN, &[statement.into(), map([("n", parameter)]), map([])])?;
        self.pull()
    }

    fn pull(&mut self) -> Result<Vec<Vec<Value>>, Failure> {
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

    fn ask(&mut self, tag: u8, fields: &[Value]) -> Result<Vec<Vec<Value>>, Failure> {
        let (rows, _) = self.connect()?.try_ask(tag, fields).inspect_err(|failure| {
            let is_expected = is_refusal(failure) || leaves_outcome_unknown(failure);
            assert!(is_expected, "no fault explains {failure:?}, the answer to {fields:?}");
            self.connection = None;
        })?;
        let values = |row: Vec<kotoba_cypher::Cell>| row.into_iter().map(|cell| cell.into_value().unwrap()).collect();
        Ok(rows.into_iter().map(values).collect())
    }

    fn connect(&mut self) -> Result<&mut Bolt, Failure> {
        if self.connection.is_none() {
            let address = self.only_member.unwrap_or_else(|| self.clients.any_member());
            let connection = Bolt::try_connect(address, hello_at_level(self.level))?;
            connection.stream.set_read_timeout(Some(TIMEOUT)).unwrap();
            self.connection = Some(connection);
        }
        Ok(self.connection.as_mut().unwrap())
    }
}

fn statement_of(steps: &[Step], last_clause: &str) -> String {
    let columns = Vec::from_iter((0..steps.len()).map(|position| format!("result{position}")));
    let mut statement = String::new();
    for (step, column) in steps.iter().zip(&columns) {
        statement += &format!("CALL () {{ {} AS {column} }} ", step.cypher());
    }
    format!("{statement}{last_clause} RETURN {}", columns.join(", "))
}

fn results_of(rows: Vec<Vec<Value>>) -> Vec<Values> {
    let [row] = &rows[..] else {
        panic!("a step has returned these rows instead of one: {rows:?}");
    };
    row.iter().map(integers).collect()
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

fn outcome_of<T>(answer: &Result<T, Failure>) -> Outcome {
    match answer {
        Ok(_) => Outcome::Acknowledged,
        Err(failure) if is_refusal(failure) => Outcome::Refused,
        Err(_) => Outcome::Unknown,
    }
}

fn remark<T>(answer: &Result<T, Failure>) -> &str {
    answer.as_ref().err().map_or("", |failure| &failure.message)
}

/// A driver repeats the transaction after these errors, so it must not have committed.
fn is_refusal(failure: &Failure) -> bool {
    failure.code.starts_with("Neo.TransientError.")
}

fn leaves_outcome_unknown(failure: &Failure) -> bool {
    [bolt::CLOSED, bolt::TIMED_OUT, code::UNKNOWN_OUTCOME].contains(&failure.code.as_str())
}
