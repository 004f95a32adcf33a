//! A database in memory that answers as a cluster does: in pages, and with gets deferred.

use std::collections::BTreeMap;
use std::sync::Arc;

use kotoba_cypher::{Cell, Changes, Counters, Environment, Error, Plan, Procedures, Run, Step, compile};
use kotoba_graph::id::Slot;
use kotoba_graph::key;
use kotoba_graph::operation::Write;
use kotoba_graph::read::{Answer, Pair, Read};
use kotoba_graph::value::Value;

pub type Parameters = BTreeMap<String, Value>;

#[derive(Clone)]
pub struct Memory {
    pub pairs: BTreeMap<Vec<u8>, Vec<u8>>,
    pub procedures: Procedures,
    /// Most pairs of a page, and most gets of a step.
    pub page: usize,
    pub memory_bytes: usize,
    /// A statement is given up behind so many.
    pub max_pauses: usize,
    /// New nodes of each transaction go to the next of so many slots.
    pub slots: u16,
    transactions: u16,
    next_sequence: u64,
}

#[derive(Debug, Default)]
pub struct Outcome {
    pub names: Vec<String>,
    pub rows: Vec<Vec<Cell>>,
    pub counters: Counters,
    pub rounds: usize,
    pub reads: usize,
    /// That scans have given.
    pub keys: usize,
    pub is_given_up: bool,
}

impl Default for Memory {
    fn default() -> Self {
        Memory {
            pairs: BTreeMap::new(),
            procedures: Procedures::default(),
            page: usize::MAX,
            memory_bytes: 64 << 20,
            max_pauses: usize::MAX,
            slots: 1,
            transactions: 0,
            next_sequence: 1,
        }
    }
}

impl Memory {
    /// One statement as a transaction.
    pub fn run(&mut self, text: &str) -> Result<Outcome, Error> {
        self.run_with(compile(text, &self.procedures)?, &Parameters::new())
    }

    pub fn run_with(&mut self, plan: Plan, parameters: &Parameters) -> Result<Outcome, Error> {
        let (outcome, changes) = self.statement(plan, parameters, Changes::default())?;
        self.commit(changes);
        Ok(outcome)
    }

    /// One statement of a transaction that has made these changes.
    pub fn statement(
        &mut self,
        plan: Plan,
        parameters: &Parameters,
        changes: Changes,
    ) -> Result<(Outcome, Changes), Error> {
        self.transactions = (self.transactions + 1) % self.slots;
        let environment = Environment {
            statement_began: 1_700_000_000_123_456_789,
            transaction_began: 1_700_000_000_000_000_000,
            seed: self.next_sequence,
            memory_bytes: self.memory_bytes,
            home: Slot::new(self.transactions).unwrap(),
        };
        let mut outcome = Outcome {
            names: plan.names.clone(),
            ..Outcome::default()
        };
        let (mut run, mut pauses) = (Run::new(Arc::new(plan), parameters, changes, environment)?, 0);
        loop {
            match run.advance()? {
                Step::Rows(rows) => outcome.rows.extend(rows),
                Step::Read(reads) => {
                    assert!(!reads.is_empty(), "the statement waits for nothing");
                    (outcome.rounds, outcome.reads) = (outcome.rounds + 1, outcome.reads + reads.len());
                    let answers = reads.into_iter().enumerate();
                    let answers = Vec::from_iter(answers.map(|(position, read)| self.answer(position, read)));
                    for answer in &answers {
                        if let Answer::Pairs { pairs, .. } = answer {
                            outcome.keys += pairs.len();
                        }
                    }
                    run.answer(answers)?;
                }
                Step::Sequences(count) => {
                    self.next_sequence += count;
                    run.grant(self.next_sequence - count..self.next_sequence);
                }
                Step::Paused if pauses == self.max_pauses => {
                    outcome.is_given_up = true;
                    return Ok((outcome, Changes::default()));
                }
                Step::Paused => pauses += 1,
                Step::Done(counters) => return Ok((Outcome { counters, ..outcome }, run.into_changes())),
            }
        }
    }

    pub fn commit(&mut self, changes: Changes) {
        let mutation = changes.into_mutation().unwrap();
        assert!(
            mutation
                .conditions
                .iter()
                .all(|condition| self.pairs.contains_key(&condition.key))
        );
        for (key, write) in mutation.writes {
            match write {
                Write::Create(value) => assert_eq!(self.pairs.insert(key, value), None),
                Write::Put(value) => drop(self.pairs.insert(key, value)),
                Write::Delete => assert!(self.pairs.remove(&key).is_some()),
            }
        }
    }

    fn answer(&self, position: usize, read: Read) -> Answer {
        let (limit, found): (_, Box<dyn Iterator<Item = &Vec<u8>>>) = match &read {
            Read::Get { .. } if position >= self.page => return Answer::Deferred,
            Read::Get { key } => return Answer::Value(self.pairs.get(key).cloned().map(Into::into)),
            Read::Scan { from, to, limit, .. } => (
                limit,
                Box::new(self.pairs.range(from.clone()..to.clone()).map(|(key, _)| key)),
            ),
            Read::ScanSlots(scan) => {
                let keys = self.pairs.range(scan.ranges().next().unwrap().0..).map(|(key, _)| key);
                let suffixes = scan.range.suffix_from.as_slice()..scan.range.suffix_to.as_slice();
                (
                    &scan.limit,
                    Box::new(keys.filter(move |key| suffixes.contains(&&key[2..]))),
                )
            }
            Read::Ends { .. } => panic!("no statement asks for ends"),
        };
        let limit = limit.expect("every scan has a limit").min(self.page);
        let mut pairs: Vec<Pair> = found
            .take(limit + 1)
            .map(|key| (key.clone().into(), Vec::new().into()))
            .collect();
        let has_more = pairs.len() > limit;
        pairs.truncate(limit);
        let more = pairs.last().filter(|_| has_more).map(|(last, _)| match read.clone() {
            Read::ScanSlots(scan) => Read::ScanSlots(scan.continued_after(last).unwrap()),
            Read::Scan {
                to, limit, keys_only, ..
            } => Read::Scan {
                from: key::successor(last),
                to,
                limit,
                keys_only,
            },
            other => other,
        });
        let more = more.into_iter().collect();
        Answer::Pairs { pairs, more }
    }
}
