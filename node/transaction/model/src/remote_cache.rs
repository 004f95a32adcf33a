//! A model of one member's cache of a remote partition, with one key that is written twice.
//!
//! Statements are not modelled as processes. Every state is checked for all statements that could use the cache in it.

use std::collections::{HashMap, VecDeque};

const WRITES: usize = 2;
/// So many fetches and so many requests for a read index are sent. Their answers arrive in any order.
const MESSAGES: usize = 2;
const FIRST_VALUE: u8 = 9;
const DELETED: u8 = 0;

/// A rule of the design that a mutation leaves out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Rule {
    JournalCoversIntents,
    JournalMustReachBack,
    LatchedKeysAreExcepted,
    LatchesAreCopiedFirst,
    PositionIsOfPublishedView,
    EndIsChecked,
    AnswerChecksState,
    ExtractChecksState,
    NewCacheHasMarks,
    AnswerAppliesToItsPosition,
    LateExtractIsRefused,
    KeysAreRemovedBeforeConfirmation,
    FetchWaitsForLatches,
    SinceIsRaisedToFloor,
    HorizonIsTakenBeforeRequest,
}

const RULES: [Rule; 15] = [
    Rule::JournalCoversIntents,
    Rule::JournalMustReachBack,
    Rule::LatchedKeysAreExcepted,
    Rule::LatchesAreCopiedFirst,
    Rule::PositionIsOfPublishedView,
    Rule::EndIsChecked,
    Rule::AnswerChecksState,
    Rule::ExtractChecksState,
    Rule::NewCacheHasMarks,
    Rule::AnswerAppliesToItsPosition,
    Rule::LateExtractIsRefused,
    Rule::KeysAreRemovedBeforeConfirmation,
    Rule::FetchWaitsForLatches,
    Rule::SinceIsRaisedToFloor,
    Rule::HorizonIsTakenBeforeRequest,
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Write {
    Put,
    Delete,
    /// The transaction's primary is another partition, so it has an intent here and no latch.
    TwoPhase,
}

/// This happens at most once in a scenario, at any moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Event {
    ChangeOfLeader,
    Split,
    JournalOverflows,
    DeletionIsCollected,
}

type Scenario = ([Write; WRITES], Event);

const SCENARIOS: [Scenario; 5] = [
    ([Write::Put, Write::Put], Event::JournalOverflows),
    ([Write::TwoPhase, Write::Put], Event::ChangeOfLeader),
    ([Write::Put, Write::TwoPhase], Event::ChangeOfLeader),
    ([Write::Put, Write::TwoPhase], Event::Split),
    ([Write::Delete, Write::Put], Event::DeletionIsCollected),
];

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
enum Phase {
    #[default]
    Idle,
    /// The write has its latch or its intent.
    Announced,
    Timestamped,
    /// The step has reported other keys to the journal, and is not published.
    Applying,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Position {
    state: u8,
    step: u8,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Extract {
    value: u8,
    since: u8,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Leader {
    position: Position,
    newest: Extract,
    floor: u8,
    /// The last step in the journal that has written the key.
    written: u8,
    lost_through: u8,
    has_ended: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Cache {
    /// This tells the cache from those that it has replaced.
    number: u8,
    position: Position,
    mark: u8,
    entry: Option<Extract>,
    /// Statements at timestamps below this may use the entry.
    confirmed_below: u8,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
enum Fetch {
    #[default]
    NotSent,
    Answered(Position, Extract),
    Done,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
enum Stage {
    #[default]
    NotSent,
    Sent,
    /// The leader has taken one of the two parts of its answer.
    HalfAnswered,
    Answered,
    /// The reader has taken one of its two steps.
    HalfApplied,
    Done,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Request {
    stage: Stage,
    cache: u8,
    position: Position,
    horizon: u8,
    is_latched: bool,
    /// The leader's step, and whether the key was written since the position. It is none if the cache must be dropped.
    written: Option<(u8, bool)>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct State {
    /// Write `n` has the timestamp `n + 1`.
    clock: u8,
    finished_writes: usize,
    phase: Phase,
    has_event_happened: bool,
    leader: Leader,
    cache: Option<Cache>,
    caches_made: u8,
    fetches: [Fetch; MESSAGES],
    requests: [Request; MESSAGES],
    has_wrong_fetch: bool,
}

struct Model {
    scenario: Scenario,
    without: Option<Rule>,
}

impl Model {
    fn has(&self, rule: Rule) -> bool {
        self.without != Some(rule)
    }

    fn value_at(&self, timestamp: u8) -> u8 {
        match timestamp.checked_sub(1).map(|write| self.scenario.0[usize::from(write)]) {
            None => FIRST_VALUE,
            Some(Write::Delete) => DELETED,
            Some(Write::Put | Write::TwoPhase) => timestamp,
        }
    }

    /// Returns whether a statement below a timestamp would get a wrong value from an extract.
    fn is_wrong(&self, extract: Extract, below: u8) -> bool {
        (extract.since..below).any(|snapshot| self.value_at(snapshot) != extract.value)
    }

    /// Returns whether the key has a latch, and whether it has an intent.
    fn obstacles(&self, state: &State) -> (bool, bool) {
        let is_writing = state.phase != Phase::Idle && !state.leader.has_ended;
        let has_intent = self.scenario.0.get(state.finished_writes) == Some(&Write::TwoPhase);
        (is_writing && !has_intent, is_writing && has_intent)
    }

    fn successors(&self, state: &State) -> Vec<(String, State)> {
        let mut next = Vec::new();
        let mut add = |label: String, after: Option<State>| next.extend(after.map(|after| (label, after)));
        add(format!("write: {:?}", state.phase), self.write(*state));
        add(format!("{:?}", self.scenario.1), self.event(*state));
        for number in 0..MESSAGES {
            add(format!("fetch {number}: {:?}", state.fetches[number]), self.fetch(*state, number));
            add(format!("request {number}: {:?}", state.requests[number].stage), self.request(*state, number));
        }
        next
    }

    fn write(&self, mut state: State) -> Option<State> {
        let write = *self.scenario.0.get(state.finished_writes)?;
        // After a split, the writes go to a child.
        let mut leader = state.leader;
        state.phase = match state.phase {
            Phase::Idle => {
                if write == Write::TwoPhase {
                    leader.position.step += 1;
                    if self.has(Rule::JournalCoversIntents) {
                        leader.written = leader.position.step;
                    }
                }
                Phase::Announced
            }
            Phase::Announced => {
                state.clock += 1;
                Phase::Timestamped
            }
            Phase::Timestamped => Phase::Applying,
            Phase::Applying => {
                leader.position.step += 1;
                leader.written = leader.position.step;
                leader.newest = Extract { value: self.value_at(state.clock), since: state.clock };
                state.finished_writes += 1;
                Phase::Idle
            }
        };
        if !leader.has_ended {
            state.leader = leader;
        }
        Some(state)
    }

    fn event(&self, mut state: State) -> Option<State> {
        let (is_latched, _) = self.obstacles(&state);
        let (leader, is_idle) = (&mut state.leader, state.phase == Phase::Idle);
        match self.scenario.1 {
            _ if state.has_event_happened => return None,
            // A commit of the old leader is applied before the new one serves, or never.
            Event::ChangeOfLeader if !is_latched && state.phase != Phase::Applying => {
                (leader.position, leader.written) = (Position { state: 1, step: 0 }, 0);
            }
            Event::Split if is_idle => leader.has_ended = true,
            Event::JournalOverflows => (leader.lost_through, leader.written) = (leader.position.step, 0),
            Event::DeletionIsCollected if is_idle && leader.newest.value == DELETED => {
                leader.position.step += 1;
                (leader.floor, leader.newest.since, leader.written) = (leader.newest.since, 0, leader.position.step);
            }
            Event::ChangeOfLeader | Event::Split | Event::DeletionIsCollected => return None,
        }
        state.has_event_happened = true;
        Some(state)
    }

    fn fetch(&self, mut state: State, number: usize) -> Option<State> {
        state.fetches[number] = match state.fetches[number] {
            Fetch::NotSent if number > 0 && state.fetches[number - 1] == Fetch::NotSent => return None,
            Fetch::NotSent => {
                let ((is_latched, has_intent), leader) = (self.obstacles(&state), state.leader);
                if has_intent || leader.has_ended || is_latched && self.has(Rule::FetchWaitsForLatches) {
                    return None;
                }
                let floor = if self.has(Rule::SinceIsRaisedToFloor) { leader.floor } else { 0 };
                let extract = Extract { since: leader.newest.since.max(floor), ..leader.newest };
                state.has_wrong_fetch |= self.is_wrong(extract, state.clock + 1);
                Fetch::Answered(leader.position, extract)
            }
            Fetch::Answered(position, extract) => {
                state.cache.take_if(|cache| cache.position.state != position.state && self.has(Rule::ExtractChecksState));
                let cache = state.cache.get_or_insert_with(|| {
                    state.caches_made += 1;
                    let mark = if self.has(Rule::NewCacheHasMarks) { position.step } else { 0 };
                    Cache { number: state.caches_made, position, mark, ..Cache::default() }
                });
                if cache.mark <= position.step || !self.has(Rule::LateExtractIsRefused) {
                    cache.entry = Some(extract);
                }
                Fetch::Done
            }
            Fetch::Done => return None,
        };
        Some(state)
    }

    fn written_since(&self, state: &State, position: Position) -> Option<(u8, bool)> {
        let leader = state.leader;
        let is_unknown = position.state != leader.position.state && self.has(Rule::AnswerChecksState)
            || position.step < leader.lost_through && self.has(Rule::JournalMustReachBack)
            || leader.has_ended && self.has(Rule::EndIsChecked);
        let half_step = state.phase == Phase::Applying && !self.has(Rule::PositionIsOfPublishedView);
        (!is_unknown).then_some((leader.position.step + u8::from(half_step), leader.written > position.step))
    }

    fn request(&self, mut state: State, number: usize) -> Option<State> {
        let mut request = state.requests[number];
        // The reader holds a lock while it applies an answer.
        let is_locked = state.requests.iter().any(|other| other.stage == Stage::HalfApplied);
        request.stage = match request.stage {
            Stage::NotSent if number > 0 && state.requests[number - 1].stage == Stage::NotSent => return None,
            Stage::NotSent => {
                let cache = state.cache?;
                (request.cache, request.position, request.horizon) = (cache.number, cache.position, state.clock);
                Stage::Sent
            }
            Stage::Sent | Stage::HalfAnswered => {
                let is_first = request.stage == Stage::Sent;
                if is_first == self.has(Rule::LatchesAreCopiedFirst) {
                    request.is_latched = self.obstacles(&state).0 && self.has(Rule::LatchedKeysAreExcepted);
                } else {
                    request.written = self.written_since(&state, request.position);
                }
                if is_first { Stage::HalfAnswered } else { Stage::Answered }
            }
            Stage::Answered if is_locked => return None,
            Stage::Answered | Stage::HalfApplied => self.apply(&mut state, request),
            Stage::Done => return None,
        };
        state.requests[number] = if request.stage == Stage::Done { Request { stage: Stage::Done, ..Request::default() } } else { request };
        Some(state)
    }

    fn apply(&self, state: &mut State, request: Request) -> Stage {
        let is_first = request.stage == Stage::Answered;
        let Some(cache) = state.cache.as_mut().filter(|cache| cache.number == request.cache) else {
            return Stage::Done;
        };
        if is_first && cache.position != request.position && self.has(Rule::AnswerAppliesToItsPosition) {
            return Stage::Done;
        }
        let Some((step, is_written)) = request.written else {
            state.cache = None;
            return Stage::Done;
        };
        if is_first == self.has(Rule::KeysAreRemovedBeforeConfirmation) {
            if is_written {
                (cache.entry, cache.mark) = (None, step);
            }
        } else {
            cache.position.step = step;
            let horizon = if self.has(Rule::HorizonIsTakenBeforeRequest) { request.horizon } else { state.clock };
            if !request.is_latched {
                cache.confirmed_below = cache.confirmed_below.max(horizon + 1);
            }
        }
        if is_first { Stage::HalfApplied } else { Stage::Done }
    }

    fn violation(&self, state: &State) -> Option<&'static str> {
        let is_stale = |cache: Cache| cache.entry.is_some_and(|entry| self.is_wrong(entry, cache.confirmed_below));
        if state.has_wrong_fetch {
            return Some("a fetch has given a wrong value");
        }
        state.cache.is_some_and(is_stale).then_some("the cache gives a stale value")
    }

    /// Returns the number of states, or a shortest trace to a violation.
    fn search(&self) -> Result<usize, String> {
        let start = State { leader: Leader { newest: Extract { value: FIRST_VALUE, since: 0 }, ..Leader::default() }, ..State::default() };
        let mut origins = HashMap::from([(start, None::<(String, State)>)]);
        let mut open = VecDeque::from([start]);
        let mut hits_after_write = false;
        while let Some(state) = open.pop_front() {
            if let Some(violation) = self.violation(&state) {
                let steps = std::iter::successors(origins[&state].as_ref(), |(_, before)| origins[before].as_ref());
                let trace = steps.fold(String::new(), |later, (label, _)| format!("\n    {label}{later}"));
                return Err(format!("{violation}:{trace}"));
            }
            let hits = |cache: Cache| cache.entry.is_some_and(|entry| (1..cache.confirmed_below).contains(&entry.since));
            hits_after_write |= state.cache.is_some_and(hits);
            for (label, after) in self.successors(&state) {
                origins.entry(after).or_insert_with(|| {
                    open.push_back(after);
                    Some((label, state))
                });
            }
        }
        hits_after_write.then_some(origins.len()).ok_or("the cache never gives a written value".to_owned())
    }
}

/// Checks every scenario, and then that leaving out any rule gives a counterexample.
pub fn check() -> bool {
    let mut passed = true;
    for scenario in SCENARIOS {
        let outcome = Model { scenario, without: None }.search();
        passed &= outcome.is_ok();
        println!("{scenario:?}: {}", outcome.map_or_else(|trace| trace, |states| format!("{states} states")));
    }
    for rule in RULES {
        let found = SCENARIOS.into_iter().find_map(|scenario| Model { scenario, without: Some(rule) }.search().err());
        passed &= found.is_some();
        println!("without {rule:?}: {}", found.as_deref().and_then(|trace| trace.split(':').next()).unwrap_or("NOT DETECTED"));
    }
    passed
}
