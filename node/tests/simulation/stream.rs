//! A consumer of the change stream. It resumes at any member after a failure, and often in the middle of a transaction.

use std::sync::Arc;
use std::time::Duration;

use kotoba_conformance::tck::Failure;
use kotoba_graph::value::Value;

use crate::clients::Clients;
use crate::clients::session::{Session, integer, integers};
use crate::history::Commit;

const BATCH_ROWS: usize = 47;
const LONGEST_PAUSE: Duration = Duration::from_secs(2);

pub struct Consumer {
    clients: Arc<Clients>,
    session: Session,
    position: Value,
    next_sequence: i64,
}

impl Consumer {
    pub fn from_now(clients: &Arc<Clients>) -> Self {
        let mut session = Session::new(clients, "strong");
        let rows = session.run("CALL db.cdc.current()", Value::Null).unwrap();
        Consumer {
            clients: clients.clone(),
            session,
            position: rows[0][0].clone(),
            next_sequence: 0,
        }
    }

    pub fn follow_until_stopped(mut self) -> Self {
        while !self.clients.must_stop() {
            std::thread::sleep(rand::random_range(Duration::ZERO..LONGEST_PAUSE));
            let _ = self.catch_up();
        }
        self
    }

    pub fn catch_up(&mut self) -> Result<(), Failure> {
        let statement = format!(
            "CALL db.cdc.query($n) YIELD id, txId, seq, event WITH *, event.state.after.properties AS after \
             RETURN id, txId, seq, event.labels[0], after.number, after.key, after.values, \
             all(state IN [event.state.before.properties, after] WHERE state.version IS NULL OR \
             coalesce(state.text STARTS WITH 'word' + state.version + ' ', false)) LIMIT {BATCH_ROWS}"
        );
        loop {
            let rows = self.session.run(&statement, self.position.clone())?;
            let is_last = rows.len() < BATCH_ROWS;
            for row in rows {
                self.take(row.try_into().unwrap());
            }
            if is_last {
                return Ok(());
            }
        }
    }

    fn take(&mut self, [position, timestamp, sequence, label, number, key, values, is_whole]: [Value; 8]) {
        assert_eq!(
            is_whole,
            Value::Boolean(true),
            "an event lacks the text of its document"
        );
        let stream = &mut self.clients.history.lock().unwrap().stream;
        let timestamp = integer(&timestamp);
        if stream.last().is_none_or(|commit| commit.timestamp < timestamp) {
            self.next_sequence = 0;
            stream.push(Commit {
                timestamp,
                ..Commit::default()
            });
        }
        let commit = stream.last_mut().unwrap();
        let expected = (commit.timestamp, self.next_sequence);
        assert_eq!((timestamp, integer(&sequence)), expected, "the stream is out of order");
        if label == "Done".into() {
            commit.numbers.push(integer(&number));
        } else if label == "List".into() {
            commit.changed_lists.insert(integer(&key) as usize, integers(&values));
        }
        self.next_sequence += 1;
        self.position = position;
    }
}
