//! A model of a split or a merge beside the commit protocol. Every router may use the old layout at any time, and the new one once
//! it is published, so a coordinator, a primary and an asker can all differ.
//!
//! This file has the transactions. `steps.rs` has the steps of splits and merges, and `scenarios.rs` what is checked.

mod scenarios;
mod steps;

use std::collections::{HashMap, VecDeque};

pub use scenarios::{check_merges, check_splits};
use steps::Rounds;

/// The keys 0 and 1 lie in the lower and the upper half of one range of slots. Key 2 lies in another partition.
const KEYS: usize = 3;
const TXNS: usize = 2;
const WHOLE: usize = 0;
const HALVES: [usize; 2] = [1, 2];
const OTHER: usize = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    /// The whole is the parent, and the halves are the children.
    Split,
    /// The halves are the parents. The lower one is the first parent, and the upper one is frozen.
    Merge,
}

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
    FreezeNeedsNoIntent,
    FreezeNeedsEmptyQueue,
    FrozenRefusesReads,
    FrozenRefusesRefreshes,
    FrozenRefusesCommands,
    FrozenRefusesClosing,
    EndNeedsCurrentRound,
    EndNeedsFrozenParents,
    OnlyFirstParentThaws,
    LateThawSparesLaterRounds,
    RecordFloorIsMaximum,
    VersionFloorIsMaximum,
}

/// The first written key is the primary.
#[derive(Clone, Copy, Debug)]
struct Program {
    reads: &'static [usize],
    writes: &'static [usize],
}

/// What happens beside the transactions of a scenario. Each of these multiplies the states, so a scenario has only one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Extra {
    Nothing,
    /// Partitions close timestamps, and a transaction that only reads asks followers.
    ClosedReads,
    /// Partitions raise their version floors, and drop old versions.
    Collection,
    /// A coordinator loses the answer to its commit, and asks the primary later.
    LostAnswers,
}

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
    closed: u8,
    /// Snapshots below it are refused.
    version_floor: u8,
    /// For each key, the snapshot below which its versions are missing.
    collected: [u8; KEYS],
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
    /// The coordinator has lost the answer to its commit, and aborts the transaction if the primary knows nothing of it.
    Ask,
    Done,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Txn {
    phase: Phase,
    start_ts: u8,
    commit_ts: u8,
    has_new_layout: bool,
    is_committed: bool,
    is_reported_as_aborted: bool,
    has_read_collected_key: bool,
    /// The commit timestamp of the version that was read, or 0 for the initial value.
    seen: [Option<u8>; KEYS],
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
enum Stage {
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
    /// The stage in the log of the only or the first parent.
    stage: Stage,
    rounds: Rounds,
    /// For each half, whether the parent has something that the child lacks.
    queued: [bool; 2],
    is_published: bool,
}

struct Model {
    kind: Kind,
    programs: [Program; TXNS],
    extra: Extra,
    without: Option<Rule>,
}

impl State {
    fn layouts(&self) -> &'static [bool] {
        if self.is_published { &[false, true] } else { &[false] }
    }

    fn is_frozen(&self, partition: usize) -> bool {
        partition == HALVES[1] && self.rounds.frozen_in.is_some()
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

    fn owner(&self, key: usize, has_new_layout: bool) -> usize {
        match HALVES.get(key) {
            None => OTHER,
            Some(half) if has_new_layout == (self.kind == Kind::Split) => *half,
            Some(_) => WHOLE,
        }
    }

    fn is_parent(&self, partition: usize) -> bool {
        (0..HALVES.len()).any(|key| self.owner(key, false) == partition)
    }

    fn has_ended(&self, state: &State, partition: usize) -> bool {
        partition == self.owner(0, false) && state.stage == Stage::Ended
    }

    /// Returns whether a partition refuses a request under the first rule if it has ended, or under the second if it is frozen.
    fn refuses_under(&self, state: &State, partition: usize, [if_ended, if_frozen]: [Rule; 2]) -> bool {
        self.has_ended(state, partition) && self.has(if_ended) || state.is_frozen(partition) && self.has(if_frozen)
    }

    fn refuses(&self, state: &State, partition: usize) -> bool {
        self.refuses_under(state, partition, [Rule::EndedRefusesCommands, Rule::FrozenRefusesCommands])
    }

    /// The floors of such a parent stand still. The upper parent of a merge still sends after the first one has ended.
    fn is_sending(&self, state: &State, partition: usize) -> bool {
        self.is_parent(partition) && matches!(state.stage, Stage::Sending | Stage::Ended)
    }

    fn queue(&self, state: &mut State, partition: usize, key: usize) {
        if self.is_sending(state, partition) && self.has(Rule::WritesAreQueued) {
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
        self.regrouping_steps(state, &mut next);
        for partition in (0..OTHER).filter(|partition| self.is_parent(*partition) || state.is_published) {
            let label = || format!("partition {partition}: {:?}", self.extra);
            next.extend(self.maintain(*state, partition).map(|after| (label(), after)));
        }
        next
    }

    /// Closes the newest timestamp, or collects the versions below it.
    fn maintain(&self, mut state: State, partition: usize) -> Option<State> {
        let refuses = self.refuses_under(&state, partition, [Rule::EndedRefusesCommands, Rule::FrozenRefusesClosing]);
        match self.extra {
            Extra::ClosedReads if !refuses => state.partitions[partition].closed = state.clock,
            Extra::Collection if !self.is_sending(&state, partition) => {
                state.partitions[partition].version_floor = state.clock;
                state.partitions[partition].collected = [state.clock; KEYS];
            }
            Extra::Nothing | Extra::ClosedReads | Extra::Collection | Extra::LostAnswers => return None,
        }
        Some(state)
    }

    /// Returns whether a read can be answered now.
    fn may_read(&self, state: &State, txn: usize, partition: usize, key: usize) -> bool {
        let own = state.partitions[partition];
        let start_ts = state.txns[txn].start_ts;
        if own.intents[key].is_some() || start_ts < own.version_floor {
            return false;
        }
        if self.extra == Extra::ClosedReads && self.programs[txn].writes.is_empty() {
            return start_ts <= own.closed;
        }
        own.latches[key].is_none() && !self.refuses_under(state, partition, [Rule::ReadsCheckEnd, Rule::FrozenRefusesReads])
    }

    /// A leader that has met an intent asks the primary, and rolls the transaction back if it has no outcome.
    fn ask(&self, mut state: State, partition: usize, key: usize, has_new_layout: bool) -> Option<State> {
        let txn = state.partitions[partition].intents[key]?;
        let primary = self.owner(self.programs[txn].writes[0], has_new_layout);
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
        let place = |key: usize| self.owner(key, own.has_new_layout);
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
                let (key, partition) = (reads[done], self.owner(reads[done], has_new_layout));
                if !self.may_read(&state, txn, partition, key) {
                    return None;
                }
                state.txns[txn].has_read_collected_key |= own.start_ts < state.partitions[partition].collected[key];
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
                let by_first_slot = self.is_parent(place(key)) && !self.has(Rule::RefreshNamesPartition);
                let partition = if by_first_slot { self.owner(0, has_new_layout) } else { place(key) };
                let fails = self.refuses_under(&state, partition, [Rule::RefreshChecksEnd, Rule::FrozenRefusesRefreshes])
                    || state.partitions[partition].latches[key].is_some()
                    || state.conflicts(txn, partition, key, own.commit_ts);
                if fails { Phase::Done } else { Phase::Refresh(done + 1) }
            }
            Phase::Commit => {
                let is_open = state.partitions[primary].records[txn] == Record::Absent && !self.refuses(&state, primary);
                let is_closed = own.commit_ts <= state.partitions[primary].closed;
                if !is_open || is_closed || at_primary().any(|key| state.conflicts(txn, primary, key, u8::MAX)) {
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
                let (key, partition) = (secondary?, self.owner(secondary?, has_new_layout));
                if self.refuses_under(&state, partition, [Rule::ResolverAsksChildren; 2]) {
                    return None;
                }
                if !self.refuses(&state, partition) && state.partitions[partition].intents[key] == Some(txn) {
                    state.partitions[partition].intents[key] = None;
                    self.write_version(&mut state, partition, key, txn);
                }
                Phase::Forget
            }
            Phase::Forget => {
                let partition = self.owner(writes[0], has_new_layout);
                if self.refuses(&state, partition) || self.is_sending(&state, partition) {
                    return None;
                }
                state.partitions[partition].records[txn] = Record::Gone;
                if self.extra == Extra::LostAnswers { Phase::Ask } else { Phase::Done }
            }
            Phase::Ask => {
                let partition = self.owner(writes[0], has_new_layout);
                if self.refuses(&state, partition) {
                    return None;
                }
                state.txns[txn].is_reported_as_aborted = state.partitions[partition].records[txn] == Record::Absent;
                Phase::Done
            }
            Phase::Done => return None,
        };
        Some(state.with_phase(txn, phase))
    }

    fn violation(&self, state: &State) -> Option<&'static str> {
        if state.txns.iter().any(|txn| txn.has_read_collected_key) {
            return Some("a read has missed a collected version");
        }
        if state.txns.iter().any(|txn| txn.is_committed && txn.is_reported_as_aborted) {
            return Some("a committed transaction is reported as aborted");
        }
        for writer in (0..TXNS).filter(|writer| state.txns[*writer].is_committed) {
            let commit_ts = state.txns[writer].commit_ts;
            for key in self.programs[writer].writes {
                let partition = state.partitions[self.owner(*key, state.is_published || state.stage == Stage::Ended)];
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
        let mut commits_in_child = false;
        while let Some(state) = open.pop_front() {
            if let Some(violation) = self.violation(&state) {
                let steps = std::iter::successors(origins[&state].as_ref(), |(_, before)| origins[before].as_ref());
                let trace = steps.fold(String::new(), |later, (label, _)| format!("\n    {label}{later}"));
                return Err(format!("{violation}:{trace}"));
            }
            commits_in_child |= state.txns.iter().any(|txn| txn.is_committed && txn.has_new_layout);
            for (label, after) in self.successors(&state) {
                origins.entry(after).or_insert_with(|| {
                    open.push_back(after);
                    Some((label, state))
                });
            }
        }
        commits_in_child.then_some(origins.len()).ok_or("nothing commits in a child".to_owned())
    }
}
