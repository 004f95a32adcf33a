//! A client that sends Cypher over Bolt: in explicit transactions, in single statements, and with `IN TRANSACTIONS`.

use std::sync::Arc;
use std::time::Duration;

use kotoba_conformance::tck::Failure;
use kotoba_gateway::cypher::code;
use kotoba_graph::value::Value;
use kotoba_harness::bolt::{BEGIN, COMMIT, ROLLBACK, RUN, map};
use kotoba_simulator::elapsed;

use super::Clients;
use super::session::{Session, integers, outcome_of, remark};
use crate::history::{Level, Outcome};
use crate::model::{LISTS, Step, Values};

pub const STORE_NUMBER: &str = "CREATE (:Done {number: $n})";
const MAX_STEPS: usize = 4;
const POLLS: usize = 6;
const BATCHES: usize = 3;
const LONGEST_HOLD_OF_LOCK: Duration = Duration::from_millis(60);
/// A read of the past chooses among this many of the newest commits.
const PAST_COMMITS: usize = 50;

pub fn run_client(clients: &Arc<Clients>) {
    let mut strong = Session::new(clients, "strong");
    let mut eventual = Session::new(clients, "eventual");
    let mut after_write = Session::new(clients, "read-your-writes");
    // The past may have been collected.
    let mut past = Session::new(clients, "strong").tolerating(&[code::INVALID_BOOKMARK]);
    let mut batches = Session::new(clients, "strong").tolerating(&[code::PARTLY_COMMITTED]);
    let steps = |step: fn() -> Step| Vec::from_iter((0..rand::random_range(1..=MAX_STEPS)).map(|_| step()));
    while !clients.must_stop() {
        std::thread::sleep(clients.pause());
        match rand::random_range(0..40) {
            0..2 => strong.disconnect(),
            2..4 => drop(eventual.read_at(Level::Eventual, steps(Step::random_read), map([]))),
            4..6 => past.read_the_past(steps(Step::random_read)),
            6 => strong.poll(Step::random_read()),
            7..14 => drop(strong.read(steps(Step::random_read))),
            14..16 => strong.write_and_read_at(&mut after_write),
            16 => batches.write_in_batches(),
            17..19 => {
                let list = rand::random_range(0..LISTS);
                strong.write_in_transaction(vec![Step::Lock { list }, Step::random()]);
            }
            19..29 => strong.write_in_transaction(steps(Step::random)),
            _ => drop(strong.write_in_statement(steps(Step::random))),
        }
    }
}

impl Session {
    pub fn read(&mut self, steps: Vec<Step>) -> Result<(), Failure> {
        self.read_at(Level::Strong, steps, map([]))
    }

    /// The session and the options of the transaction must ask for the level.
    fn read_at(&mut self, level: Level, steps: Vec<Step>, mut options: Value) -> Result<(), Failure> {
        let began = elapsed();
        if let Value::Map(options) = &mut options {
            options.insert("mode".to_owned(), "r".into());
        }
        let mut results = Vec::new();
        if rand::random() {
            self.ask(RUN, &[Value::String(statement_of(&steps, "")), map([]), options])?;
            results = results_of(self.pull()?);
        } else {
            self.ask(BEGIN, &[options])?;
            self.run_steps(&steps, 0, &mut results)?;
            self.ask(COMMIT, &[])?;
        }
        self.clients.note_read(began, steps, results, level);
        Ok(())
    }

    /// A member reads optimistically only if it has run the same text before.
    fn poll(&mut self, step: Step) {
        let _ = (0..POLLS).try_for_each(|_| self.read(vec![step]));
    }

    fn read_the_past(&mut self, steps: Vec<Step>) {
        if let Some(timestamp) = self.clients.timestamp_in_stream(PAST_COMMITS) {
            let options = map([("tx_metadata", map([("kotoba.asOf", timestamp.into())]))]);
            let _ = self.read_at(Level::AsOf(timestamp), steps, options);
        }
    }

    fn write_and_read_at(&mut self, reader: &mut Session) {
        let list = rand::random_range(0..LISTS);
        if let Ok(number) = self.write_in_statement(vec![Step::Append { list }]) {
            let options = map([("bookmarks", Value::List(vec![self.summary["bookmark"].clone()]))]);
            let steps = vec![Step::ReadList { list }, Step::random_read()];
            let _ = reader.read_at(Level::ReadYourWrites(number), steps, options);
        }
    }

    /// Returns the number of the transaction.
    pub fn write_in_statement(&mut self, steps: Vec<Step>) -> Result<i64, Failure> {
        self.connect()?;
        let (number, mut write) = self.clients.begin_write(steps);
        let answer = self.run(&statement_of(&write.steps, STORE_NUMBER), number.into());
        let answer = answer.map(|rows| write.results = results_of(rows));
        self.clients
            .end_write(number, write, outcome_of(&answer), remark(&answer));
        answer.map(|()| number)
    }

    /// A lock must be the first step.
    fn write_in_transaction(&mut self, steps: Vec<Step>) {
        let (number, mut write) = self.clients.begin_write(steps);
        if self.ask(BEGIN, &[map([])]).is_err() {
            return;
        }
        let (first, others) = write.steps.split_at(1);
        let mut ran = self.run_steps(first, number, &mut write.results);
        let first_answered = elapsed();
        if let [Step::Lock { .. }] = first {
            std::thread::sleep(rand::random_range(Duration::ZERO..LONGEST_HOLD_OF_LOCK));
        }
        ran = ran.and_then(|()| self.run_steps(others, number, &mut write.results));
        let mut answer = ran.and_then(|()| self.run(STORE_NUMBER, number.into()));
        if let [Step::Lock { list }] = *first {
            write.lock = Some((list, first_answered..elapsed()));
        }
        let mut outcome = Outcome::Refused;
        if answer.is_ok() && rand::random_ratio(1, 20) {
            answer = self.ask(ROLLBACK, &[]);
        } else if answer.is_ok() {
            answer = self.ask(COMMIT, &[]);
            outcome = outcome_of(&answer);
        }
        self.clients.end_write(number, write, outcome, remark(&answer));
    }

    /// A driver would repeat the whole statement after a transient error, so none of its transactions may have committed then.
    fn write_in_batches(&mut self) {
        const STATEMENT: &str = "UNWIND $n AS row CALL (row) { MATCH (l:List {key: row[1]}) SET l.values = l.values + row[0] \
                                 CREATE (:Done {number: row[0]}) } IN TRANSACTIONS OF 1 ROW";
        let mut rows = Vec::new();
        let mut writes = Vec::new();
        for _ in 0..BATCHES {
            let list = rand::random_range(0..LISTS);
            let (number, mut write) = self.clients.begin_write(vec![Step::Append { list }]);
            write.follows = writes.last().map(|(previous, _)| *previous);
            rows.push(Value::List(vec![number.into(), (list as i64).into()]));
            writes.push((number, write));
        }
        let answer = self.run(STATEMENT, Value::List(rows));
        for (number, write) in writes {
            self.clients
                .end_write(number, write, outcome_of(&answer), remark(&answer));
        }
    }

    fn run_steps(&mut self, steps: &[Step], number: i64, results: &mut Vec<Values>) -> Result<(), Failure> {
        for step in steps {
            results.extend(results_of(self.run(&step.cypher(), number.into())?));
        }
        Ok(())
    }
}

pub fn statement_of(steps: &[Step], last_clause: &str) -> String {
    let columns = Vec::from_iter((0..steps.len()).map(|position| format!("result{position}")));
    let mut statement = String::new();
    for (step, column) in steps.iter().zip(&columns) {
        statement += &format!("CALL () {{ {} AS {column} }} ", step.cypher());
    }
    format!("{statement}{last_clause} RETURN {}", columns.join(", "))
}

pub fn results_of(rows: Vec<Vec<Value>>) -> Vec<Values> {
    let [row] = &rows[..] else {
        panic!("a step has returned these rows instead of one: {rows:?}");
    };
    row.iter().map(integers).collect()
}
