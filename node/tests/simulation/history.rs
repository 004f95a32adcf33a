//! What the clients were told, and the check that one serial order explains all of it. The change stream provides that order.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::counts::Counts;
use crate::model::{Graph, Step, Values};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    Acknowledged,
    Refused,
    Unknown,
}

#[derive(Clone, Debug)]
pub struct Write {
    pub steps: Vec<Step>,
    /// The results of the first steps, as far as the client has received them.
    pub results: Vec<Values>,
    pub began: Duration,
    pub ended: Duration,
    pub outcome: Outcome,
}

#[derive(Clone, Debug)]
pub struct Read {
    pub steps: Vec<Step>,
    pub results: Vec<Values>,
    pub began: Duration,
    pub ended: Duration,
    pub is_strong: bool,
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
}

/// The graph after a commit, and the times between which clients know that the commit happened.
#[derive(Default)]
struct State {
    graph: Graph,
    not_before: Duration,
    seen_by: Option<Duration>,
}

impl State {
    fn note_seen(&mut self, time: Duration) {
        self.seen_by = Some(self.seen_by.map_or(time, |seen| seen.min(time)));
    }
}

impl History {
    pub fn check(&self, counts: &mut Counts) -> Result<(), String> {
        self.check_outcomes(counts)?;
        let mut states = self.replay()?;
        let mut reads = Vec::from_iter(&self.reads);
        reads.sort_by_key(|read| read.began);
        for read in reads {
            counts.add("strong reads", read.is_strong.into());
            counts.add("eventual reads", (!read.is_strong).into());
            check_read(read, &mut states)?;
        }
        Ok(())
    }

    fn check_outcomes(&self, counts: &mut Counts) -> Result<(), String> {
        let committed = Vec::from_iter(self.stream.iter().flat_map(|commit| &commit.numbers));
        let allowed = [
            (Outcome::Acknowledged, 1, "writes acknowledged"),
            (Outcome::Refused, 0, "writes refused"),
            (Outcome::Unknown, 1, "writes with an unknown outcome, committed"),
            (Outcome::Unknown, 0, "writes with an unknown outcome, not committed"),
        ];
        for (_, _, kind) in allowed {
            counts.add(kind, 0);
        }
        for (number, write) in &self.writes {
            let times = committed.iter().filter(|other| **other == number).count();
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
    let must_see = |state: &State| read.is_strong && state.seen_by.is_some_and(|seen| seen < read.began);
    let oldest = states.iter().rposition(must_see).unwrap_or(0);
    for state in states[oldest..]
        .iter_mut()
        .take_while(|state| state.not_before <= read.ended)
    {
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

#[test]
fn each_kind_of_anomaly_is_found() {
    let at = Duration::from_secs;
    let write = |seen: &[i64], began| Write {
        steps: vec![Step::ReadList { list: 0 }, Step::Append { list: 0 }],
        results: vec![seen.to_vec()],
        began: at(began),
        ended: at(began + 5),
        outcome: Outcome::Acknowledged,
    };
    let read = |seen: &[i64], began| Read {
        steps: vec![Step::ReadList { list: 0 }],
        results: vec![seen.to_vec()],
        began: at(began),
        ended: at(began + 1),
        is_strong: true,
    };
    let commit = |number, values: &[i64]| Commit {
        timestamp: number,
        numbers: vec![number],
        changed_lists: [(0, values.to_vec())].into(),
    };
    let valid = History {
        writes: [(1, write(&[], 10)), (2, write(&[1], 20))].into(),
        reads: vec![read(&[1], 20), read(&[1, 2], 21)],
        stream: vec![commit(1, &[1]), commit(2, &[1, 2])],
    };
    valid.check(&mut Counts::default()).unwrap();

    let fails_with = |words: &str, change: &dyn Fn(&mut History)| {
        let mut history = valid.clone();
        change(&mut history);
        let error = history.check(&mut Counts::default()).unwrap_err();
        assert!(error.contains(words), "{error}");
    };
    fails_with("2 0 times", &|history| history.stream.truncate(1));
    fails_with("2 2 times", &|history| history.stream.push(commit(2, &[1, 2, 2])));
    fails_with("Refused", &|history| {
        history.writes.get_mut(&2).unwrap().outcome = Outcome::Refused
    });
    fails_with("should have read", &|history| {
        history.writes.extend([(2, write(&[], 20))])
    });
    fails_with("acknowledged before", &|history| {
        history.writes.extend([(2, write(&[1], 0))])
    });
    fails_with("should have written", &|history| history.stream[1] = commit(2, &[2]));
    // These reads are stale, from the future, and older than an earlier read.
    for wrong in [read(&[], 16), read(&[1, 2], 16), read(&[1], 23)] {
        fails_with("no state", &|history| history.reads.push(wrong.clone()));
    }
}
