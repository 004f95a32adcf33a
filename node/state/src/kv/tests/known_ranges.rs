//! Known ranges make scans and checks cheaper, and change no answer.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use bytes::Bytes;
use proptest::prelude::*;

use super::*;
use crate::known_ranges::{KnownRange, KnownRanges, RangeKind};
use crate::kv::{keys, start_of_last};
use crate::store::{Pairs, Read, Write};

const KEYS: u64 = 12;

/// A store that keeps known ranges as a replica does. A clone is a view of its step.
#[derive(Clone)]
struct Remembering {
    store: MemoryStore,
    step: u64,
    ranges: Rc<RefCell<KnownRanges>>,
    /// The number of seeks and of pairs that were read.
    cost: Rc<Cell<usize>>,
}

impl Remembering {
    fn new() -> Self {
        Remembering {
            store: MemoryStore::default(),
            step: 0,
            ranges: Rc::new(RefCell::new(KnownRanges::new(1 << 20))),
            cost: Rc::default(),
        }
    }

    fn apply(&mut self, command: Command) -> Answer {
        self.step += 1;
        let at = EntryPosition {
            term: TERM,
            index: self.step,
        };
        PartitionMachine.apply_command(self, at, command).unwrap()
    }

    fn commit(&mut self, writes: impl IntoIterator<Item = (Key, Op)>, reads: Vec<Span>) {
        let commit = self.step + 2;
        let mut command = one_phase(head(commit, commit - 1, ""), commit, writes);
        command.reads = reads;
        let answer = self.apply(Command::CommitOnePhase(command));
        assert_eq!(answer, Answer::OnePhase(OnePhaseAnswer::Committed(ts(commit))));
    }
}

impl Read for Remembering {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        self.store.get(key)
    }

    fn scan<'a>(&'a self, from: &[u8], to: &[u8]) -> Result<Pairs<'a>, StoreError> {
        let count = || self.cost.set(self.cost.get() + 1);
        if keys::is_version(from) {
            count();
        }
        Ok(Box::new(self.store.scan(from, to)?.inspect(move |_| count())))
    }

    fn next_known_range(&self, kind: RangeKind, from: &[u8], to: &[u8], up_to: Timestamp) -> Option<KnownRange> {
        self.ranges.borrow().next(kind, from, to, up_to, self.step)
    }

    fn keep_known_range(&self, kind: RangeKind, range: KnownRange) {
        self.ranges.borrow_mut().keep(kind, range, self.step);
    }
}

impl Write for Remembering {
    fn put(&mut self, place: &[u8], value: &[u8]) -> Result<(), StoreError> {
        if let Some(key) = user_key_of(place).filter(|_| is_version(place)) {
            self.ranges.borrow_mut().note_version(&key, self.step);
        }
        self.store.put(place, value)
    }

    fn delete(&mut self, place: &[u8]) -> Result<(), StoreError> {
        self.store.delete(place)
    }
}

fn job(number: u64) -> Key {
    key(&format!("qq{number:06}"))
}

fn jobs(from: u64, to: u64) -> Span {
    Span::Range {
        from: job(from),
        to: job(to),
    }
}

fn scan(view: &dyn Read, (from, to): (u64, u64), snapshot: u64, pairs: usize) -> ScanPage {
    let limits = ScanLimits { pairs, bytes: 1 << 20 };
    scan_at(view, &job(from), &job(to), ts(snapshot), limits, false, &Known::new()).unwrap()
}

/// Returns the cost of the last hundred of so many jobs. `place` gives the position of each job's key.
fn cost_of_queue(count: u64, place: impl Fn(u64) -> u64) -> usize {
    let mut replica = Remembering::new();
    for number in 0..count {
        if number == count - 100 {
            replica.cost.set(0);
        }
        replica.commit([(job(place(number)), Op::Put(Vec::new()))], Vec::new());
        if number >= 5 {
            let waiting = scan(&replica, (0, 999_999), replica.step + 1, 100).pairs;
            assert_eq!(waiting.len(), 6);
            replica.commit([(job(place(number - 5)), Op::Delete)], vec![jobs(0, 999_999)]);
        }
    }
    replica.cost.get()
}

#[test]
fn a_job_costs_no_more_after_many_others() {
    let places: [fn(u64) -> u64; 2] = [|number| number, |number| number * 7_919 % 100_003];
    for place in places {
        let (early, late) = (cost_of_queue(200, place), cost_of_queue(2_000, place));
        assert!(late < early * 5 / 4, "{late} after {early}");
    }
}

#[test]
fn a_descending_scan_begins_before_a_dead_range() {
    let mut replica = Remembering::new();
    replica.commit((0..100).map(|number| (job(number), Op::Put(Vec::new()))), Vec::new());
    let mut starts = Vec::new();
    for first in [90, 70, 50] {
        replica.commit((first..100).map(|number| (job(number), Op::Delete)), Vec::new());
        let snapshot = replica.step + 1;
        scan(&replica, (0, 100), snapshot, 100);
        starts.push(start_of_last(&replica, (&job(0), &job(100)), ts(snapshot), 2).unwrap());
    }
    assert_eq!(starts, [job(88), job(68), job(48)]);
    let before_deletions = start_of_last(&replica, (&job(0), &job(100)), ts(2), 2).unwrap();
    assert_eq!(before_deletions, job(99));
}

#[test]
fn a_commit_reads_only_the_part_of_a_long_range_that_was_written_since_the_last_check() {
    let mut replica = Remembering::new();
    replica.commit((0..1_000).map(|number| (job(number), Op::Put(Vec::new()))), Vec::new());
    replica.commit([(job(500), Op::Delete)], vec![jobs(0, 1_000)]);
    assert!(replica.cost.take() > 1_000);
    replica.commit([put("other")], vec![jobs(0, 1_000)]);
    assert!(replica.cost.get() < 10, "{}", replica.cost.get());
}

#[derive(Clone, Debug)]
enum Step {
    Write {
        writes: Vec<(u64, bool)>,
        read: (u64, u64),
        claims: bool,
        age: u64,
        is_prepared: bool,
    },
    Resolve {
        commits: bool,
    },
    Collect {
        age: u64,
        max_versions: u32,
    },
    /// Scans and refreshes in the view of an earlier step.
    Look {
        range: (u64, u64),
        view_age: usize,
        age: u64,
        pairs: usize,
    },
}

fn step() -> impl Strategy<Value = Step> {
    let range = || (0..KEYS / 3, 0..=KEYS);
    let age = || prop_oneof![3 => Just(0), 1 => 0..8_u64];
    let writes = prop::collection::vec((0..KEYS, prop::bool::weighted(0.2)), 1..5);
    let rarely = || prop::bool::weighted(0.15);
    prop_oneof![
        8 => (writes, range(), rarely(), age(), rarely()).prop_map(|(writes, read, claims, age, is_prepared)| {
            Step::Write { writes, read, claims, age, is_prepared }
        }),
        2 => any::<bool>().prop_map(|commits| Step::Resolve { commits }),
        1 => (4..20_u64, 1..8_u32).prop_map(|(age, max_versions)| Step::Collect { age, max_versions }),
        8 => (range(), 0..4_usize, age(), 1..6_usize).prop_map(|(range, view_age, age, pairs)| {
            Step::Look { range, view_age, age, pairs }
        }),
    ]
}

/// Requires that none of the first ten keys exists.
fn claim() -> Condition {
    condition("qq00000", ConditionKind::Vacant)
}

fn compare_looks(view: &Remembering, range: (u64, u64), snapshot: u64, pairs: usize) {
    let (found, expected) = (
        scan(view, range, snapshot, pairs),
        scan(&view.store, range, snapshot, pairs),
    );
    assert_eq!(found.pairs, expected.pairs);
    assert!(found.since <= ts(snapshot));
    let (found, expected) = (scan(view, range, snapshot, 99), scan(&view.store, range, snapshot, 99));
    assert!(found.since >= expected.since);
    assert_eq!((found.pairs, found.blocked), (expected.pairs, expected.blocked));

    let (head, reads) = (head(0, snapshot, ""), [jobs(range.0, range.1)]);
    let refreshed = |view: &dyn Read| refresh(view, &head, ts(snapshot + 2), &reads, &[claim()]).unwrap();
    assert_eq!(refreshed(view), refreshed(&view.store));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(2_000))]

    #[test]
    fn one_log_gives_the_same_answers_with_and_without_known_ranges(steps in prop::collection::vec(step(), 1..80)) {
        let (mut plain, mut replica) = (Partition::default(), Remembering::new());
        let (mut views, mut prepared) = (vec![replica.clone()], Vec::new());
        let mut clock = 100;
        for step in steps {
            let command = match step {
                Step::Look { range, view_age, age, pairs } => {
                    compare_looks(&views[views.len().saturating_sub(1 + view_age)], range, clock - age, pairs);
                    continue;
                }
                Step::Write { writes, read, claims, age, is_prepared } => {
                    let op = |is_put| if is_put { Op::Put(clock.to_string().into()) } else { Op::Delete };
                    let writes = writes.into_iter().map(|(number, is_put)| (job(number), op(is_put)));
                    let head = head(clock, clock - age, ELSEWHERE);
                    let (reads, conditions) = (vec![jobs(read.0, read.1)], Vec::from_iter(claims.then(claim)));
                    if is_prepared {
                        prepared.push(head.txn);
                        Command::Prepare(Prepare { reads, conditions, ..prepare(head, writes) })
                    } else {
                        let command = one_phase(head, clock + 1, writes);
                        Command::CommitOnePhase(CommitOnePhase { reads, conditions, ..command })
                    }
                }
                Step::Resolve { commits } => Command::ResolveIntents {
                    txn: prepared.pop().unwrap_or(txn(0)),
                    decided: if commits { Decided::Committed(ts(clock + 1)) } else { Decided::Aborted },
                },
                Step::Collect { age, max_versions } => {
                    let floor = ts(clock - age);
                    let records = Command::RecordFloor { floor, max_records: 99 };
                    prop_assert_eq!(replica.apply(records.clone()), plain.apply(records));
                    Command::VersionFloor { floor, max_versions }
                }
            };
            clock += 1;
            prop_assert_eq!(replica.apply(command.clone()), plain.apply(command));
            prop_assert_eq!(&replica.store, &plain.store);
            views.push(replica.clone());
        }
    }
}
