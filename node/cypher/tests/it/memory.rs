//! A database in memory that answers as a cluster does: in pages, and with gets deferred.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use kotoba_cypher::{
    BatchOutcome, Cell, Changes, Command, Counters, Description, Environment, Error, MAX_PLAN_BYTES, PartialResult,
    Placement, Plan, Planning, Procedures, Reply, Request, Rules, Run, SAMPLE_NODES, Statistics, Step, compile_for,
};
use kotoba_graph::id::{ALL_SLOTS, Slot};
use kotoba_graph::key;
use kotoba_graph::key::Key;
use kotoba_graph::large_values::{LeanRecord, bare_locator, is_lean_at};
use kotoba_graph::operation::{self, Write};
use kotoba_graph::read::{Answer, Pair, Read, edge_of_half};
use kotoba_graph::record::Format;
use kotoba_graph::schema::{Schema, State};
use kotoba_graph::value::Value;

use crate::local::{Local, Locality};

pub type Parameters = BTreeMap<String, Value>;

#[derive(Clone)]
pub struct Memory {
    pub pairs: BTreeMap<Vec<u8>, Vec<u8>>,
    pub procedures: Procedures,
    pub schema: Arc<Schema>,
    /// Most pairs of a page, and most gets of a step.
    pub page: usize,
    pub memory_bytes: usize,
    /// A statement is given up behind so many.
    pub max_pauses: usize,
    /// New nodes of each transaction go to the next of so many slots.
    pub slots: u16,
    pub keeps_counts: bool,
    pub scans_backward: bool,
    pub rules: Rules,
    pub placement: Placement,
    pub locality: Locality,
    pub format: Format,
    transactions: u16,
    next_sequence: u64,
}

#[derive(Debug, Default)]
pub struct Outcome {
    pub names: Vec<String>,
    pub rows: Vec<Vec<Cell>>,
    pub counters: Counters,
    pub description: Option<Description>,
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
            schema: Arc::new(Schema::decode(&[], &[Slot::FIRST, Slot::new(2).unwrap()]).unwrap()),
            page: usize::MAX,
            memory_bytes: 64 << 20,
            max_pauses: usize::MAX,
            slots: 1,
            keeps_counts: true,
            scans_backward: true,
            rules: Rules::default(),
            locality: Locality::Remote,
            format: Format::Lean,
            placement: Placement::default(),
            transactions: 0,
            next_sequence: 1,
        }
    }
}

impl Memory {
    /// One statement as a transaction.
    pub fn run(&mut self, text: &str) -> Result<Outcome, Error> {
        let plan = self.compile(text)?;
        if let Some(command) = &plan.command {
            self.change_schema(command);
            return Ok(Outcome::default());
        }
        self.run_with(plan, &Parameters::new())
    }

    pub fn compile(&self, text: &str) -> Result<Plan, Error> {
        compile_for(
            text,
            &self.procedures,
            Planning {
                schema: &self.schema,
                statistics: &self.statistics(),
                rules: self.rules,
                placement: self.placement,
                default_language: Default::default(),
                max_bytes: MAX_PLAN_BYTES,
            },
        )
    }

    fn statistics(&self) -> Statistics {
        let mut statistics = Statistics::default();
        for key in self.pairs.keys() {
            let Ok(Key::Label { label, node }) = Key::decode(key) else {
                continue;
            };
            let count = statistics.labels.0.entry(label.clone()).or_default();
            *count += 1;
            if *count > SAMPLE_NODES as u64 {
                continue;
            }
            let sample = statistics.samples.entry(label).or_default();
            sample.add_node(self.whole(&key::node(node)).unwrap().into());
            for (is_out, range) in [(true, key::out_halves(node, None)), (false, key::in_halves(node, None))] {
                for (half, _) in self.pairs.range(range.from..range.to) {
                    sample.add_edges(&edge_of_half(half).unwrap().1.edge_type, is_out, 1);
                }
            }
        }
        statistics
    }

    /// An index is online at once.
    fn change_schema(&mut self, command: &Command) {
        let Command::Create { name, definition, .. } = command else {
            panic!("only members run {command:?}");
        };
        let parameters = Parameters::new();
        let name = name.as_ref().map(|name| name.resolve(&parameters).unwrap());
        let schema = Arc::make_mut(&mut self.schema);
        let name = schema.create(name, &definition.with_substrings()).unwrap();
        schema.set_state(schema.named(&name).unwrap().id, State::Online);
        let schema = &*self.schema;
        let entries_of = |key: &Vec<u8>| schema.entries(key, &self.whole(key).unwrap()).unwrap();
        let verdicts = self.pairs.keys().flat_map(entries_of);
        let entries = Vec::from_iter(verdicts.filter_map(|(_, entry)| entry.unwrap()));
        let schema = Arc::make_mut(&mut self.schema);
        self.pairs
            .extend(entries.into_iter().map(|entry| (entry.key, entry.value)));
        self.pairs
            .extend(schema.fence_writes().into_iter().map(|(key, _)| (key, Vec::new())));
        schema.fenced = schema.version;
    }

    pub fn run_with(&mut self, plan: Plan, parameters: &Parameters) -> Result<Outcome, Error> {
        let (outcome, changes) = self.statement(plan, parameters, Changes::default())?;
        changes.check_deleted_nodes()?;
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
        self.run_for(ALL_SLOTS, Arc::new(plan), parameters, changes)
    }

    /// Runs a fragment for some partitions of a few slots each. The statement is left to run it for the others.
    fn run_fragments(&mut self, plan: &Arc<Plan>, parameters: &Parameters) -> Vec<PartialResult> {
        let partitions = [(0, 0), (2, 2), (3, 9), (2_000, Slot::LAST.number())];
        let run = |(first, last)| {
            let slots = (Slot::new(first).unwrap(), Slot::new(last).unwrap());
            let (outcome, _) = self.run_for(slots, plan.clone(), parameters, Changes::default()).ok()?;
            let mut result = PartialResult::new(slots).with_rows(outcome.rows)?;
            outcome.description.iter().for_each(|own| result.add_work(own));
            (!outcome.is_given_up).then_some(result)
        };
        partitions.into_iter().rev().filter_map(run).collect()
    }

    fn run_for(
        &mut self,
        slots: (Slot, Slot),
        plan: Arc<Plan>,
        parameters: &Parameters,
        mut changes: Changes,
    ) -> Result<(Outcome, Changes), Error> {
        changes.follow(&self.schema);
        let environment = Environment {
            database: "neo4j".into(),
            statement_began: 1_700_000_000_123_456_789,
            transaction_began: 1_700_000_000_000_000_000,
            seed: self.next_sequence,
            memory_bytes: self.memory_bytes,
            total_memory_bytes: self.memory_bytes,
            pool: None,
            home: Slot::new(self.transactions).unwrap(),
            neighbourhoods: None,
            slots,
            keeps_counts: self.keeps_counts,
            keeps_summaries: self.keeps_counts,
            scans_backward: self.scans_backward,
            knows_vectors: true,
            default_language: Default::default(),
            neo4j_version: "5.26.0",
            user: None,
        };
        let mut outcome = Outcome {
            names: plan.names.clone(),
            ..Outcome::default()
        };
        let (mut run, mut pauses) = (Run::new(plan.clone(), parameters, changes, environment)?, 0);
        loop {
            let step = run.advance()?;
            // Nothing runs beside the statement, so its reads need no check.
            drop(run.take_local_reads(&mut Default::default()));
            match step {
                Step::Rows(rows) => outcome.rows.extend(rows),
                Step::Read(reads) => {
                    let may_fetch = self.locality == Locality::Fetched;
                    assert!(may_fetch || !reads.is_empty(), "the statement waits for nothing");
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
                Step::OpenLocal if self.locality == Locality::Remote => run.open_local(None, plan.writes),
                Step::OpenLocal => {
                    let graph = Local {
                        pairs: Arc::new(self.pairs.clone()),
                        locality: self.locality,
                        reads: self.next_sequence as usize + outcome.rounds,
                        fetches: Default::default(),
                    };
                    run.open_local(Some(Box::new(graph)), plan.writes);
                }
                Step::Fragment => run.gather(self.run_fragments(&plan.fragment.as_ref().unwrap().plan, parameters)),
                Step::Sequences(count) => {
                    self.next_sequence += count;
                    run.grant(self.next_sequence - count..self.next_sequence);
                }
                Step::Request(request) => run.reply(match request {
                    Request::List(kotoba_cypher::Listing::Databases) => {
                        Reply::Rows(vec![vec!["neo4j".into(), "online".into(), true.into()]])
                    }
                    Request::Settings
                    | Request::Connections(_)
                    | Request::List(_)
                    | Request::StatementStatistics { .. } => Reply::Rows(Vec::new()),
                    Request::Status | Request::Transactions { .. } | Request::Automation { .. } => {
                        Reply::Maps(Vec::new())
                    }
                    Request::StartCommit(_) => Reply::Succeeded(false),
                    Request::RenewInput | Request::Sleep(_) | Request::Command(_) => Reply::Done,
                    Request::LastCommitted => Reply::Rows(vec![vec![Value::Null]]),
                    Request::Metadata => Reply::Maps(Vec::new()),
                    Request::Elapsed => Reply::Elapsed(Duration::ZERO),
                    other => panic!("only members answer {other:?}"),
                }),
                Step::Commit { changes, .. } => {
                    self.commit(*changes);
                    run.committed(BatchOutcome::Committed);
                }
                Step::Paused if pauses == self.max_pauses => {
                    outcome.is_given_up = true;
                    return Ok((outcome, Changes::default()));
                }
                Step::Paused => pauses += 1,
                Step::Done(counters) => {
                    (outcome.counters, outcome.description) = (counters, run.description());
                    return Ok((outcome, run.into_changes()));
                }
            }
        }
    }

    pub fn commit(&mut self, changes: Changes) {
        let (mut indexing, mut answers) = (changes.into_indexing(self.schema.clone()).unwrap(), Vec::new());
        let mut mutation = loop {
            match indexing.advance(answers).unwrap() {
                operation::Step::Read(reads) => {
                    answers = reads
                        .into_iter()
                        .enumerate()
                        .map(|(position, read)| self.answer(position, read))
                        .collect()
                }
                operation::Step::Done(mutation) => break mutation,
            }
        };
        assert!(
            mutation
                .conditions
                .iter()
                .all(|condition| self.pairs.contains_key(&condition.key))
        );
        mutation.convert(self.format).unwrap();
        for (key, write) in mutation.writes {
            match write {
                Write::Create(value) => assert_eq!(self.pairs.insert(key, value), None),
                Write::Put(value) => drop(self.pairs.insert(key, value)),
                // A lean record does not tell whether it has an entry in a search index.
                Write::Delete => assert!(self.pairs.remove(&key).is_some() || key::index::is_search_entry(&key)),
            }
        }
    }

    /// Returns the value of a key as an ordinary read does.
    pub fn whole(&self, key: &[u8]) -> Option<Vec<u8>> {
        let value = self.pairs.get(key)?;
        if !is_lean_at(key, value) {
            return bare_locator(key, value).or_else(|| Some(value.clone()));
        }
        let record = LeanRecord::of(value).unwrap();
        let keys = record.value_keys(key).into_iter();
        Some(record.join(&Vec::from_iter(keys.map(|key| &self.pairs[&key]))).unwrap())
    }

    pub fn answer(&self, position: usize, read: Read) -> Answer {
        let (limit, found): (_, Box<dyn Iterator<Item = &Vec<u8>>>) = match &read {
            Read::Get { .. } if position >= self.page => return Answer::Deferred,
            Read::Get { key } => return Answer::Value(self.whole(key).map(Into::into)),
            Read::Scan { from, to, limit, .. } => (
                limit,
                Box::new(self.pairs.range(from.clone()..to.clone()).map(|(key, _)| key)),
            ),
            Read::ScanSlots(scan) => {
                let keys = self.pairs.range(scan.ranges().next().unwrap().0..).map(|(key, _)| key);
                let last = scan.last.number().to_be_bytes();
                let keys = keys.take_while(move |key| key[..2] <= last[..]);
                let suffixes = scan.range.suffix_from.as_slice()..scan.range.suffix_to.as_slice();
                (
                    &scan.limit,
                    Box::new(keys.filter(move |key| suffixes.contains(&&key[2..]))),
                )
            }
            Read::Within { .. } => unreachable!("this store is never split"),
            Read::Count(scan) => return self.count(scan),
            Read::IncidentNodes { scan, question } => return self.incident_nodes(scan, question),
            Read::Search { entries, question } => return self.search(entries, question),
            Read::ScanBack { from, to, limit } => {
                let mut range = self.pairs.range(from.clone()..to.clone()).rev();
                let last = range.by_ref().take(self.page.min(*limit));
                let mut pairs: Vec<Pair> = last
                    .map(|(key, value)| (key.clone().into(), value.clone().into()))
                    .collect();
                pairs.reverse();
                let rest = range.next().map(|_| Read::ScanBack {
                    from: from.clone(),
                    to: pairs[0].0.to_vec(),
                    limit: *limit,
                });
                return Answer::Pairs {
                    pairs,
                    more: Vec::from_iter(rest),
                };
            }
            Read::Ends { .. } => panic!("no statement asks for ends"),
        };
        let limit = limit.expect("every scan has a limit").min(self.page);
        let has_values = match &read {
            Read::ScanSlots(scan) => !scan.keys_only,
            other => matches!(other, Read::Scan { keys_only: false, .. }),
        };
        let value = |key: &Vec<u8>| {
            if has_values {
                self.whole(key).unwrap()
            } else {
                Vec::new()
            }
        };
        let mut pairs: Vec<Pair> = found
            .take(limit + 1)
            .map(|key: &Vec<u8>| (key.clone().into(), value(key).into()))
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
