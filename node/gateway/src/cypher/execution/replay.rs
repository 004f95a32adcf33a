//! Runs the statements of a transaction again at a newer snapshot.
//!
//! If every statement gives the rows and counters that the client has seen, the client would have sent the same statements
//! at that snapshot. The transaction can then continue from there. Each statement gets the same time, random numbers and ids again.

use std::hash::{BuildHasher, DefaultHasher, Hash, Hasher, RandomState};
use std::mem;
use std::ops::Range;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use kotoba_cypher::{Cell, Counters};
use kotoba_graph::cell::properties_memory;
use kotoba_graph::cell::{EdgeCell, NodeCell};
use kotoba_graph::value::{Properties, Value};

use super::{Attempt, Prepared, Progress, now};
use crate::admission::{Grant, UNCOUNTED_BYTES};
use crate::cypher::{Failure, code};

/// A longer transaction is not run again.
const MAX_STATEMENTS: usize = 1_000;

/// A client cannot construct two results with the same digest, because it does not know these keys.
static DIGEST_KEYS: LazyLock<RandomState> = LazyLock::new(RandomState::new);

/// Everything beside the graph that decides the result of a statement.
#[derive(Clone)]
pub struct Inputs {
    pub statement: Arc<Prepared>,
    /// The time since the epoch at which the statement began.
    pub began: Duration,
    pub seed: u64,
    /// The sequences of new ids, in the order in which they were granted.
    pub sequences: Vec<Range<u64>>,
}

impl Inputs {
    pub fn new(statement: Arc<Prepared>) -> Self {
        Inputs {
            statement,
            began: now(),
            seed: rand::random(),
            sequences: Vec::new(),
        }
    }
}

/// The statements that an explicit transaction has finished, each with the digest of its result.
#[derive(Default)]
pub struct Journal {
    entries: Vec<(Inputs, u64)>,
    bytes: usize,
    grant: Option<Grant>,
}

impl Attempt {
    /// Drops the whole journal if the statement does not fit.
    pub(super) fn add_to_journal(&mut self, inputs: Inputs, digest: u64) {
        let Some(journal) = self.journal.as_mut().filter(|_| self.is_explicit) else {
            return;
        };
        let plan = &inputs.statement.plan;
        if !journal
            .entries
            .iter()
            .rev()
            .any(|(earlier, _)| Arc::ptr_eq(&earlier.statement.plan, plan))
        {
            journal.bytes += plan.bytes;
        }
        journal.bytes += properties_memory(&inputs.statement.parameters);
        journal.entries.push((inputs, digest));
        // Journals take only memory that is plentiful, because a transaction can do without one.
        let budget = &self.gateway.admission.long_queries;
        let client = self.client;
        let is_too_large = client.memory_limit.is_some_and(|limit| journal.bytes > limit / 4);
        let fits = journal.bytes <= UNCOUNTED_BYTES
            || journal
                .grant
                .get_or_insert_with(|| budget.charge(client.aside(), 0))
                .try_resize(journal.bytes, budget.terms.capacity / 4);
        if !fits || is_too_large || journal.entries.len() > MAX_STATEMENTS {
            self.journal = None;
        }
    }

    pub fn can_replay(&self) -> bool {
        self.journal.is_some()
    }

    /// Forgets the snapshot, the reads and the changes, and runs the statements of the journal again. The locks are kept.
    pub async fn replay(mut self: Box<Self>) -> Result<Box<Self>, Failure> {
        let journal = self.journal.take().ok_or_else(outdated)?;
        self.gateway.outcomes().retried.inc();
        self.forget_work();
        self.follow_up = None;
        self.is_replaying = true;
        for (inputs, digest) in &journal.entries {
            self.start_with(inputs.clone())?;
            loop {
                let progress;
                (self, progress) = self.advance_statement().await.map_err(|_| outdated())?;
                if matches!(progress, Progress::Done(..)) {
                    break;
                }
            }
            if self.running.take().is_none_or(|ended| ended.digest.finish() != *digest) {
                return Err(outdated());
            }
        }
        // The client believes that it has held its explicit locks since their statements ran.
        if !self.missing_explicit_locks().is_empty() {
            return Err(outdated());
        }
        self.journal = Some(journal);
        self.is_replaying = false;
        Ok(self)
    }
}

fn outdated() -> Failure {
    Failure::new(
        code::OUTDATED,
        "conflict with another transaction: it has changed data that this transaction has read; run this transaction again",
    )
}

/// A hash of all that a client can see of a statement's result.
pub struct Digest(DefaultHasher);

impl Digest {
    pub fn new() -> Self {
        Digest(DIGEST_KEYS.build_hasher())
    }

    pub fn add_rows(&mut self, rows: &[Vec<Cell>]) {
        rows.iter().flatten().for_each(|cell| self.add(cell));
    }

    pub fn add_counters(&mut self, counters: &Counters) {
        counters.named().for_each(|counter| counter.hash(&mut self.0));
    }

    pub fn finish(&self) -> u64 {
        self.0.finish()
    }

    fn add(&mut self, cell: &Cell) {
        mem::discriminant(cell).hash(&mut self.0);
        match cell {
            Cell::Value(value) => self.add_value(value),
            Cell::List(cells) => {
                cells.len().hash(&mut self.0);
                cells.iter().for_each(|cell| self.add(cell));
            }
            Cell::Map(entries) => {
                entries.len().hash(&mut self.0);
                for (key, cell) in entries {
                    key.hash(&mut self.0);
                    self.add(cell);
                }
            }
            Cell::Node(node) => self.add_node(node),
            Cell::Edge(edge) => self.add_edge(edge),
            Cell::Path(path) => {
                path.hops.len().hash(&mut self.0);
                self.add_node(&path.start);
                for (edge, node) in &path.hops {
                    self.add_edge(edge);
                    self.add_node(node);
                }
            }
        }
    }

    fn add_node(&mut self, node: &NodeCell) {
        (node.id, node.exists, &node.labels).hash(&mut self.0);
        self.add_properties(&node.properties);
    }

    /// The type and the ends of an edge never change.
    fn add_edge(&mut self, edge: &EdgeCell) {
        (edge.id, edge.exists).hash(&mut self.0);
        self.add_properties(&edge.properties);
    }

    fn add_properties(&mut self, properties: &Properties) {
        properties.len().hash(&mut self.0);
        for (key, value) in properties {
            key.hash(&mut self.0);
            self.add_value(value);
        }
    }

    fn add_value(&mut self, value: &Value) {
        mem::discriminant(value).hash(&mut self.0);
        match value {
            Value::Integer(integer) => integer.hash(&mut self.0),
            Value::Float(float) => float.to_bits().hash(&mut self.0),
            Value::String(text) => text.hash(&mut self.0),
            Value::Bytes(bytes) => bytes.hash(&mut self.0),
            other => kotoba_transaction::message::encode(other).hash(&mut self.0),
        }
    }
}
