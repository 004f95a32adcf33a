//! What the clients were told, and the check that one serial order explains all of it. The change stream provides that order.

mod promises;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use crate::counts::Counts;
use crate::model::{Graph, Step, Values};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Outcome {
    Acknowledged,
    /// An Eventual write is acknowledged before a majority has it.
    AcknowledgedByLeader,
    Refused,
    #[default]
    Unknown,
}

/// The states that a read may see.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Level {
    Strong,
    Eventual,
    /// The read has the bookmark of the transaction with this number.
    ReadYourWrites(i64),
    /// The read asks for the state at this timestamp.
    AsOf(i64),
}

impl Level {
    const NAMES: [&str; 4] = [
        "strong reads",
        "eventual reads",
        "reads with a bookmark",
        "reads of the past",
    ];

    fn name(self) -> &'static str {
        match self {
            Level::Strong => Self::NAMES[0],
            Level::Eventual => Self::NAMES[1],
            Level::ReadYourWrites(_) => Self::NAMES[2],
            Level::AsOf(_) => Self::NAMES[3],
        }
    }
}

#[derive(Clone, Debug, Default)]
pub struct Write {
    pub steps: Vec<Step>,
    /// The results of the first steps, as far as the client has received them.
    pub results: Vec<Values>,
    pub began: Duration,
    pub ended: Duration,
    pub outcome: Outcome,
    /// The list whose explicit lock the client held, and the time from the grant until it sent the commit.
    pub lock: Option<(usize, Range<Duration>)>,
    /// The number of the previous transaction of the same statement with `IN TRANSACTIONS`.
    pub follows: Option<i64>,
}

#[derive(Clone, Debug)]
pub struct Read {
    pub steps: Vec<Step>,
    pub results: Vec<Values>,
    pub began: Duration,
    pub ended: Duration,
    pub level: Level,
}

/// The changes with one timestamp. Transactions that do not depend on each other may share it.
#[derive(Clone, Debug, Default)]
pub struct Commit {
    pub timestamp: i64,
    pub numbers: Vec<i64>,
    pub changed_lists: BTreeMap<usize, Values>,
}

#[derive(Clone, Default)]
pub struct History {
    pub writes: BTreeMap<i64, Write>,
    pub reads: Vec<Read>,
    pub stream: Vec<Commit>,
    /// The times from each acknowledged creation of the constraint on tags until the next request to drop it.
    pub unique_tags: Vec<Range<Duration>>,
    /// An Eventual write that began after this time cannot be lost.
    pub last_disturbance: Duration,
}

/// The graph after a commit, and the times between which clients know that the commit happened.
#[derive(Default)]
struct State {
    graph: Graph,
    commit: Commit,
    not_before: Duration,
    seen_by: Option<Duration>,
}

impl State {
    fn note_seen(&mut self, time: Duration) {
        self.seen_by = Some(self.seen_by.map_or(time, |seen| seen.min(time)));
    }
}

impl History {
    /// Returns the graph after the last commit.
    pub fn check(&self, counts: &mut Counts) -> Result<Graph, String> {
        self.check_outcomes(counts)?;
        let mut states = self.replay()?;
        self.check_locks(counts)?;
        self.check_batches(counts)?;
        self.check_unique_tags(&states, counts)?;
        for name in Level::NAMES {
            counts.add(name, 0);
        }
        let mut reads = Vec::from_iter(&self.reads);
        reads.sort_by_key(|read| read.began);
        for read in reads {
            counts.add(read.level.name(), 1);
            check_read(read, &mut states)?;
        }
        Ok(states.pop().unwrap().graph)
    }

    /// Returns the graph that holds only these transactions, if the cluster could have been in that state at some moment since
    /// `earliest`. Concurrent transactions that do not depend on each other may become durable in any order.
    pub fn state_with(&self, numbers: &BTreeSet<i64>, earliest: Duration) -> Result<Graph, String> {
        let committed = Vec::from_iter(self.stream.iter().flat_map(|commit| &commit.numbers));
        if let Some(number) = numbers.iter().find(|number| !committed.contains(number)) {
            return Err(format!("transaction {number} was never committed"));
        }
        let moment = numbers.iter().map(|number| self.writes[number].began);
        let moment = moment.fold(earliest, Duration::max);
        let mut graph = Graph::default();
        for number in committed {
            let write = &self.writes[number];
            if numbers.contains(number) {
                if !graph.run(*number, &write.steps).starts_with(&write.results) {
                    return Err(format!("transaction {number} has read a write that is missing"));
                }
            } else if write.outcome == Outcome::Acknowledged && write.ended < moment {
                return Err(format!(
                    "transaction {number} is missing, although later ones are there"
                ));
            }
        }
        Ok(graph)
    }

    fn check_outcomes(&self, counts: &mut Counts) -> Result<(), String> {
        let committed = Vec::from_iter(self.stream.iter().flat_map(|commit| &commit.numbers));
        let allowed = [
            (Outcome::Acknowledged, 1, "writes acknowledged"),
            (Outcome::AcknowledgedByLeader, 1, "eventual writes"),
            (Outcome::Refused, 0, "writes refused"),
            (Outcome::Unknown, 1, "writes with an unknown outcome, committed"),
            (Outcome::Unknown, 0, "writes with an unknown outcome, not committed"),
        ];
        for (_, _, kind) in allowed {
            counts.add(kind, 0);
        }
        for (number, write) in &self.writes {
            let times = committed.iter().filter(|other| **other == number).count();
            if write.outcome == Outcome::AcknowledgedByLeader && times == 0 && write.began < self.last_disturbance {
                counts.add("eventual writes lost", 1);
                continue;
            }
            let Some((_, _, kind)) = allowed.iter().find(|case| (case.0, case.1) == (write.outcome, times)) else {
                return Err(format!("the stream has transaction {number} {times} times: {write:?}"));
            };
            counts.add(kind, 1);
        }
        Ok(())
    }

    /// Returns the empty graph, and the state after each commit.
    fn replay(&self) -> Result<Vec<State>, String> {
        let mut states = vec![State::default()];
        for commit in &self.stream {
            let before = states.last().unwrap();
            let mut state = State {
                graph: before.graph.clone(),
                commit: commit.clone(),
                not_before: before.not_before,
                seen_by: None,
            };
            for number in &commit.numbers {
                let write = &self.writes[number];
                let expected = state.graph.run(*number, &write.steps);
                if !expected.starts_with(&write.results) {
                    return Err(format!("transaction {number} should have read {expected:?}: {write:?}"));
                }
                state.not_before = state.not_before.max(write.began);
                if write.outcome == Outcome::Acknowledged {
                    state.note_seen(write.ended);
                }
            }
            if state.seen_by.is_some_and(|seen| seen < state.not_before) {
                return Err(format!(
                    "{commit:?} was acknowledged before a transaction began that precedes it"
                ));
            }
            let lists = state.graph.lists.iter().cloned().enumerate();
            let changed = BTreeMap::from_iter(lists.filter(|(list, values)| *values != before.graph.lists[*list]));
            if changed != commit.changed_lists {
                return Err(format!("{commit:?} should have written {changed:?}"));
            }
            states.push(state);
        }
        Ok(states)
    }
}

/// Finds the oldest state that explains a read. A later strong read must not see an older one.
fn check_read(read: &Read, states: &mut [State]) -> Result<(), String> {
    let must_see = |state: &State| match read.level {
        Level::Strong => state.seen_by.is_some_and(|seen| seen < read.began),
        Level::Eventual => false,
        Level::ReadYourWrites(number) => state.commit.numbers.contains(&number),
        Level::AsOf(timestamp) => state.commit.timestamp <= timestamp,
    };
    let may_see = |state: &&mut State| match read.level {
        Level::AsOf(timestamp) => state.commit.timestamp <= timestamp,
        Level::Strong | Level::Eventual | Level::ReadYourWrites(_) => state.not_before <= read.ended,
    };
    let oldest = states.iter().rposition(must_see).unwrap_or(0);
    for state in states[oldest..].iter_mut().take_while(may_see) {
        if state.graph.run(0, &read.steps) == read.results {
            state.note_seen(read.ended);
            return Ok(());
        }
    }
    let expected = states[oldest].graph.run(0, &read.steps);
    Err(format!(
        "no state of its time explains {read:?}; the oldest gives {expected:?}"
    ))
}
