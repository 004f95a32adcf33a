//! A model of a split beside the commit protocol. Every router may use the old layout at any time, and the new one once it is
//! published, so a coordinator, a primary and an asker can all differ.

use std::collections::{HashMap, VecDeque};

/// The keys 0 and 1 lie in the lower and the upper half of the parent. Key 2 lies in another partition.
const KEYS: usize = 3;
const TXNS: usize = 2;
const PARENT: usize = 0;
const CHILDREN: [usize; 2] = [1, 2];
const OTHER: usize = 3;

/// A rule of the design that a mutation leaves out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Rule {
    EndNeedsNoIntent,
    EndNeedsEmptyQueue,
    WritesAreQueued,
    RecordsAreCopied,
    ReadsCheckEnd,
    RefreshChecksEnd,
    RefreshNamesPartition,
    EndedRefusesCommands,
    ChildrenServeAfterEnd,
    ResolverAsksChildren,
}

const RULES: [Rule; 10] = [
    Rule::EndNeedsNoIntent,
    Rule::EndNeedsEmptyQueue,
    Rule::WritesAreQueued,
    Rule::RecordsAreCopied,
    Rule::ReadsCheckEnd,
    Rule::RefreshChecksEnd,
    Rule::RefreshNamesPartition,
    Rule::EndedRefusesCommands,
    Rule::ChildrenServeAfterEnd,
    Rule::ResolverAsksChildren,
];

/// The first written key is the primary.
#[derive(Clone, Copy, Debug)]
struct Program {
    reads: &'static [usize],
    writes: &'static [usize],
}

const fn program(reads: &'static [usize], writes: &'static [usize]) -> Program {
    Program { reads, writes }
}

const SCENARIOS: [[Program; TXNS]; 7] = [
    [program(&[], &[0, 1]), program(&[0, 1], &[])],
    [program(&[], &[0, 2]), program(&[2, 0], &[])],
    [program(&[], &[2, 1]), program(&[1, 2], &[])],
    [program(&[1], &[2]), program(&[2], &[1])],
    [program(&[0], &[1]), program(&[1], &[0])],
    [program(&[1], &[2, 0]), program(&[], &[1])],
    [program(&[1, 2], &[1, 2]), program(&[2, 1], &[2, 1])],
];

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
enum Record {
    #[default]
    Absent,
    Committed,
    Aborted,
    /// It was dropped below the record floor, so an intent that is left counts as rolled back.
    Gone,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Partition {
    /// For each key, whether each transaction has a version.
    versions: [[bool; TXNS]; KEYS],
    intents: [Option<usize>; KEYS],
    latches: [Option<usize>; KEYS],
    records: [Record; TXNS],
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
enum Phase {
    #[default]
    Start,
    Read(usize),
    Prepare,
    Latch,
    Timestamp,
    Refresh(usize),
    Commit,
    Resolve,
    Forget,
    Done,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Txn {
    phase: Phase,
    start_ts: u8,
    commit_ts: u8,
    has_new_layout: bool,
    is_committed: bool,
    /// The commit timestamp of the version that was read, or 0 for the initial value.
    seen: [Option<u8>; KEYS],
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
enum Split {
    #[default]
    NotBegun,
    Sending,
    Cancelled,
    Ended,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct State {
    partitions: [Partition; 4],
    txns: [Txn; TXNS],
    clock: u8,
    split: Split,
    /// For each half, whether the parent has something that the child lacks.
    queued: [bool; 2],
    is_published: bool,
}

struct Model {
    programs: [Program; TXNS],
    without: Option<Rule>,
}

fn owner(key: usize, has_new_layout: bool) -> usize {
    match CHILDREN.get(key) {
        None => OTHER,
        Some(child) if has_new_layout => *child,
        Some(_) => PARENT,
    }
}

impl State {
    fn layouts(&self) -> &'static [bool] {
        if self.is_published { &[false, true] } else { &[false] }
    }

    fn has_ended(&self, partition: usize) -> bool {
        partition == PARENT && self.split == Split::Ended
    }

    fn commits_in(&self, partition: usize, key: usize) -> impl Iterator<Item = u8> + '_ {
        let versions = self.partitions[partition].versions[key];
        (0..TXNS).filter(move |txn| versions[*txn]).map(|txn| self.txns[txn].commit_ts)
    }

    /// Returns whether a key has a foreign intent, or a version from after the start and not after `until`.
    fn conflicts(&self, txn: usize, partition: usize, key: usize, until: u8) -> bool {
        let is_newer = |commit_ts: u8| self.txns[txn].start_ts < commit_ts && commit_ts <= until;
        self.partitions[partition].intents[key].is_some_and(|holder| holder != txn)
            || self.commits_in(partition, key).any(is_newer)
    }

    fn with_phase(mut self, txn: usize, phase: Phase) -> State {
        self.txns[txn].phase = phase;
        if matches!(phase, Phase::Resolve | Phase::Done) {
            let latches = self.partitions.iter_mut().flat_map(|partition| &mut partition.latches);
            latches.filter(|latch| **latch == Some(txn)).for_each(|latch| *latch = None);
        }
        self
    }
}

impl Model {
    fn has(&self, rule: Rule) -> bool {
        self.without != Some(rule)
    }

    fn refuses(&self, state: &State, partition: usize) -> bool {
        state.has_ended(partition) && self.has(Rule::EndedRefusesCommands)
    }

    fn queue(&self, state: &mut State, partition: usize, key: usize) {
        if partition == PARENT && state.split == Split::Sending && self.has(Rule::WritesAreQueued) {
            state.queued[key] = true;
        }
    }

    fn write_version(&self, state: &mut State, partition: usize, key: usize, txn: usize) {
        state.partitions[partition].versions[key][txn] = true;
        self.queue(state, partition, key);
    }

    fn write_record(&self, state: &mut State, partition: usize, txn: usize, record: Record) {
        state.partitions[partition].records[txn] = record;
        self.queue(state, partition, self.programs[txn].writes[0]);
    }

    fn successors(&self, state: &State) -> Vec<(String, State)> {
        let mut next = Vec::new();
        for has_new_layout in state.layouts() {
            for txn in 0..TXNS {
                let label = format!("transaction {txn}: {:?}, new layout {has_new_layout}", state.txns[txn].phase);
                next.extend(self.step(*state, txn, *has_new_layout).map(|after| (label, after)));
            }
            for (partition, key) in (0..=OTHER).flat_map(|partition| (0..KEYS).map(move |key| (partition, key))) {
                let label = || format!("partition {partition} asks about key {key}, new layout {has_new_layout}");
                next.extend(self.ask(*state, partition, key, *has_new_layout).map(|after| (label(), after)));
            }
        }
        self.split_steps(state, &mut next);
        next
    }

    fn split_steps(&self, state: &State, next: &mut Vec<(String, State)>) {
        let mut add = |label: &str, after: State| next.push((label.to_owned(), after));
        let with = |split| State { split, ..*state };
        if state.split == Split::NotBegun {
            add("begin", State { queued: [true; 2], ..with(Split::Sending) });
        }
        if state.split == Split::Sending {
            add("cancel", with(Split::Cancelled));
            for half in (0..2).filter(|half| state.queued[*half]) {
                add("copy", self.copy(*state, half));
            }
            let is_sent = state.queued == [false; 2] || !self.has(Rule::EndNeedsEmptyQueue);
            let is_clear = state.partitions[PARENT].intents == [None; KEYS] || !self.has(Rule::EndNeedsNoIntent);
            if is_sent && is_clear {
                add("end", with(Split::Ended));
            }
        }
        let is_early = state.split == Split::Sending && state.queued == [false; 2];
        if state.split == Split::Ended || is_early && !self.has(Rule::ChildrenServeAfterEnd) {
            add("publish", State { is_published: true, ..*state });
        }
    }

    fn copy(&self, mut state: State, half: usize) -> State {
        let parent = state.partitions[PARENT];
        let child = &mut state.partitions[CHILDREN[half]];
        child.versions[half] = parent.versions[half];
        for txn in (0..TXNS).filter(|txn| self.programs[*txn].writes.first() == Some(&half)) {
            if self.has(Rule::RecordsAreCopied) {
                child.records[txn] = parent.records[txn];
            }
        }
        state.queued[half] = false;
        state
    }

    /// A leader that has met an intent asks the primary, and rolls the transaction back if it has no outcome.
    fn ask(&self, mut state: State, partition: usize, key: usize, has_new_layout: bool) -> Option<State> {
        let txn = state.partitions[partition].intents[key]?;
        let primary = owner(self.programs[txn].writes[0], has_new_layout);
        if self.refuses(&state, primary) || self.refuses(&state, partition) {
            return None;
        }
        match state.partitions[primary].records[txn] {
            Record::Absent => {
                self.write_record(&mut state, primary, txn, Record::Aborted);
                return Some(state);
            }
            Record::Committed => self.write_version(&mut state, partition, key, txn),
            Record::Aborted | Record::Gone => {}
        }
        state.partitions[partition].intents[key] = None;
        Some(state)
    }

    /// `has_new_layout` is the layout of whichever router takes this step.
    fn step(&self, mut state: State, txn: usize, has_new_layout: bool) -> Option<State> {
        let (Program { reads, writes }, own) = (self.programs[txn], state.txns[txn]);
        let place = |key: usize| owner(key, own.has_new_layout);
        let primary = writes.first().map_or(OTHER, |key| place(*key));
        let secondary = writes.iter().copied().find(|key| place(*key) != primary);
        let at_primary = || reads.iter().chain(writes).copied().filter(|key| place(*key) == primary);
        let phase = match own.phase {
            Phase::Start => {
                state.clock += 1;
                state.txns[txn].start_ts = state.clock;
                Phase::Read(0)
            }
            Phase::Read(done) if done == reads.len() && writes.is_empty() => Phase::Done,
            Phase::Read(done) if done == reads.len() => {
                state.txns[txn].has_new_layout = has_new_layout;
                Phase::Prepare
            }
            Phase::Read(done) => {
                let (key, partition) = (reads[done], owner(reads[done], has_new_layout));
                let Partition { intents, latches, .. } = state.partitions[partition];
                if intents[key].or(latches[key]).is_some() || state.has_ended(partition) && self.has(Rule::ReadsCheckEnd) {
                    return None;
                }
                let visible = state.commits_in(partition, key).filter(|commit_ts| *commit_ts <= own.start_ts);
                state.txns[txn].seen[key] = Some(visible.max().unwrap_or(0));
                Phase::Read(done + 1)
            }
            Phase::Prepare => match secondary {
                Some(key) if self.refuses(&state, place(key)) || state.conflicts(txn, place(key), key, u8::MAX) => Phase::Done,
                Some(key) => {
                    state.partitions[place(key)].intents[key] = Some(txn);
                    Phase::Latch
                }
                None => Phase::Latch,
            },
            Phase::Latch => {
                let latches = &mut state.partitions[primary].latches;
                if at_primary().any(|key| latches[key].is_some()) {
                    return None;
                }
                at_primary().for_each(|key| latches[key] = Some(txn));
                Phase::Timestamp
            }
            Phase::Timestamp => {
                state.clock += 1;
                state.txns[txn].commit_ts = state.clock;
                Phase::Refresh(0)
            }
            Phase::Refresh(done) if done == reads.len() => Phase::Commit,
            Phase::Refresh(done) if place(reads[done]) == primary => Phase::Refresh(done + 1),
            Phase::Refresh(done) => {
                let key = reads[done];
                // Without the rule, the primary's leader routes the parent's first slot by its own layout.
                let by_first_slot = place(key) == PARENT && !self.has(Rule::RefreshNamesPartition);
                let partition = if by_first_slot { owner(0, has_new_layout) } else { place(key) };
                let fails = state.has_ended(partition) && self.has(Rule::RefreshChecksEnd)
                    || state.partitions[partition].latches[key].is_some()
                    || state.conflicts(txn, partition, key, own.commit_ts);
                if fails { Phase::Done } else { Phase::Refresh(done + 1) }
            }
            Phase::Commit => {
                let is_open = state.partitions[primary].records[txn] == Record::Absent && !self.refuses(&state, primary);
                if !is_open || at_primary().any(|key| state.conflicts(txn, primary, key, u8::MAX)) {
                    return Some(state.with_phase(txn, Phase::Done));
                }
                for key in writes.iter().filter(|key| place(**key) == primary) {
                    self.write_version(&mut state, primary, *key, txn);
                }
                self.write_record(&mut state, primary, txn, Record::Committed);
                state.txns[txn].is_committed = true;
                if secondary.is_some() { Phase::Resolve } else { Phase::Done }
            }
            Phase::Resolve => {
                let (key, partition) = (secondary?, owner(secondary?, has_new_layout));
                if state.has_ended(partition) && self.has(Rule::ResolverAsksChildren) {
                    return None;
                }
                if !self.refuses(&state, partition) && state.partitions[partition].intents[key] == Some(txn) {
                    state.partitions[partition].intents[key] = None;
                    self.write_version(&mut state, partition, key, txn);
                }
                Phase::Forget
            }
            Phase::Forget => {
                let partition = owner(writes[0], has_new_layout);
                // The floors of a parent stand still while it sends.
                if self.refuses(&state, partition) || partition == PARENT && state.split == Split::Sending {
                    return None;
                }
                state.partitions[partition].records[txn] = Record::Gone;
                Phase::Done
            }
            Phase::Done => return None,
        };
        Some(state.with_phase(txn, phase))
    }

    fn violation(&self, state: &State) -> Option<&'static str> {
        for writer in (0..TXNS).filter(|writer| state.txns[*writer].is_committed) {
            let commit_ts = state.txns[writer].commit_ts;
            for key in self.programs[writer].writes {
                let partition = state.partitions[owner(*key, state.is_published || state.split == Split::Ended)];
                if !partition.versions[*key][writer] && partition.intents[*key] != Some(writer) {
                    return Some("a committed write is lost");
                }
                for reader in (0..TXNS).filter(|reader| *reader != writer).map(|reader| state.txns[reader]) {
                    let valid_until = if reader.is_committed { reader.commit_ts } else { reader.start_ts };
                    if reader.seen[*key].is_some_and(|seen| seen < commit_ts && commit_ts <= valid_until) {
                        return Some("a read has missed a commit");
                    }
                }
            }
        }
        None
    }

    /// Returns the number of states, or a shortest trace to a violation.
    fn search(&self) -> Result<usize, String> {
        let mut origins = HashMap::from([(State::default(), None::<(String, State)>)]);
        let mut open = VecDeque::from([State::default()]);
        let mut commits_after_split = false;
        while let Some(state) = open.pop_front() {
            if let Some(violation) = self.violation(&state) {
                let steps = std::iter::successors(origins[&state].as_ref(), |(_, before)| origins[before].as_ref());
                let trace = steps.fold(String::new(), |later, (label, _)| format!("\n    {label}{later}"));
                return Err(format!("{violation}:{trace}"));
            }
            commits_after_split |= state.txns.iter().any(|txn| txn.is_committed && txn.has_new_layout);
            for (label, after) in self.successors(&state) {
                origins.entry(after).or_insert_with(|| {
                    open.push_back(after);
                    Some((label, state))
                });
            }
        }
        commits_after_split.then_some(origins.len()).ok_or("nothing commits after the split".to_owned())
    }
}

/// Checks every scenario, and then that leaving out any rule gives a counterexample.
pub fn check() -> bool {
    let mut passed = true;
    for programs in SCENARIOS {
        let outcome = Model { programs, without: None }.search();
        passed &= outcome.is_ok();
        println!("{programs:?}: {}", outcome.map_or_else(|trace| trace, |states| format!("{states} states")));
    }
    for rule in RULES {
        let found = SCENARIOS.into_iter().find_map(|programs| Model { programs, without: Some(rule) }.search().err());
        passed &= found.is_some();
        println!("without {rule:?}: {}", found.as_deref().and_then(|trace| trace.split(':').next()).unwrap_or("NOT DETECTED"));
    }
    passed
}
