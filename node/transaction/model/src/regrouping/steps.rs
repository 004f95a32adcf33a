//! The steps of a split or a merge. A message that was sent once may arrive at any later time, and more than once.

use super::{HALVES, KEYS, Kind, Model, Record, Rule, Stage, State, TXNS, WHOLE};

/// Two rounds let a message of one round meet the next one.
const ROUNDS: usize = 2;

/// The rounds of a merge.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Rounds {
    /// The round in the log of the first parent.
    current: usize,
    /// The latest round of which the upper parent knows.
    known: usize,
    pub frozen_in: Option<usize>,
    /// For each round, whether the upper parent has answered that it is frozen.
    has_frozen: [bool; ROUNDS],
}

type Steps = Vec<(String, State)>;

impl Model {
    pub(super) fn regrouping_steps(&self, state: &State, next: &mut Steps) {
        let mut add = |label: &str, after: State| next.push((label.to_owned(), after));
        let with = |stage| State { stage, ..*state };
        if state.stage == Stage::NotBegun {
            add("begin", State { queued: [true; 2], ..with(Stage::Sending) });
        }
        if state.stage == Stage::Sending {
            add("cancel", with(Stage::Cancelled));
            for half in (0..2).filter(|half| state.queued[*half]) {
                add("copy", self.copy(*state, half));
            }
            if self.may_end(state) {
                add("end", self.inherit(with(Stage::Ended)));
            }
        }
        let is_early = state.stage == Stage::Sending && state.queued == [false; 2];
        if state.stage == Stage::Ended || is_early && !self.has(Rule::ChildrenServeAfterEnd) {
            add("publish", State { is_published: true, ..*state });
        }
        if self.kind == Kind::Merge && state.stage != Stage::NotBegun {
            self.round_steps(state, next);
        }
    }

    fn may_end(&self, state: &State) -> bool {
        let first = self.owner(0, false);
        let is_sent = (0..2).all(|half| self.owner(half, false) != first || !state.queued[half]);
        let is_clear = state.partitions[first].intents == [None; KEYS];
        let Rounds { current, has_frozen, .. } = state.rounds;
        let are_others_frozen = self.kind == Kind::Split
            || has_frozen[current]
            || has_frozen.contains(&true) && !self.has(Rule::EndNeedsCurrentRound)
            || state.queued == [false; 2] && !self.has(Rule::EndNeedsFrozenParents);
        (is_sent || !self.has(Rule::EndNeedsEmptyQueue)) && (is_clear || !self.has(Rule::EndNeedsNoIntent)) && are_others_frozen
    }

    fn round_steps(&self, state: &State, next: &mut Steps) {
        let mut add = |label: String, rounds: Rounds| next.push((label, State { rounds, ..*state }));
        let rounds = state.rounds;
        if state.stage == Stage::Sending && rounds.current + 1 < ROUNDS {
            add("next round".to_owned(), Rounds { current: rounds.current + 1, ..rounds });
        }
        if state.stage == Stage::Cancelled || !self.has(Rule::OnlyFirstParentThaws) {
            add("thaw without a round".to_owned(), Rounds { frozen_in: None, ..rounds });
        }
        let is_sent = !state.queued[1] || !self.has(Rule::FreezeNeedsEmptyQueue);
        let is_clear = state.partitions[HALVES[1]].intents == [None; KEYS] || !self.has(Rule::FreezeNeedsNoIntent);
        for round in 0..=rounds.current {
            let stays_frozen = |frozen_in: &usize| *frozen_in >= round && self.has(Rule::LateThawSparesLaterRounds);
            let thawed = Rounds { known: rounds.known.max(round), frozen_in: rounds.frozen_in.filter(stays_frozen), ..rounds };
            add(format!("the upper parent hears of round {round}"), thawed);
            if round >= rounds.known && is_sent && is_clear {
                let mut frozen = Rounds { known: round, frozen_in: Some(round), ..rounds };
                frozen.has_frozen[round] = true;
                add(format!("freeze in round {round}"), frozen);
            }
        }
    }

    /// A record that is gone is not stored, so only the record floor tells a child of it.
    fn copy(&self, mut state: State, half: usize) -> State {
        let parent = state.partitions[self.owner(half, false)];
        let child = &mut state.partitions[self.owner(half, true)];
        child.versions[half] = parent.versions[half];
        child.collected[half] = parent.collected[half];
        for txn in self.transactions_with_primary(half) {
            if parent.records[txn] != Record::Gone && self.has(Rule::RecordsAreCopied) {
                child.records[txn] = parent.records[txn];
            }
        }
        state.queued[half] = false;
        state
    }

    /// Gives the children the closed timestamps and the floors of the parents. Without a rule, only the first parent counts.
    fn inherit(&self, mut state: State) -> State {
        for half in 0..2 {
            let source = self.owner(half, false);
            let parent = state.partitions[source];
            let counts = |rule| source == WHOLE || half == 0 || self.has(rule);
            let child = &mut state.partitions[self.owner(half, true)];
            child.closed = child.closed.max(parent.closed);
            if counts(Rule::VersionFloorIsMaximum) {
                child.version_floor = child.version_floor.max(parent.version_floor);
            }
            for txn in self.transactions_with_primary(half) {
                if parent.records[txn] == Record::Gone && counts(Rule::RecordFloorIsMaximum) {
                    child.records[txn] = Record::Gone;
                }
            }
        }
        state
    }

    fn transactions_with_primary(&self, key: usize) -> impl Iterator<Item = usize> + '_ {
        (0..TXNS).filter(move |txn| self.programs[*txn].writes.first() == Some(&key))
    }
}
