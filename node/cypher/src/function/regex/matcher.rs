//! Matches a whole text against a pattern, in steps between which the statement can pause.
//!
//! A match may take as long as the size of the pattern times the length of the text, and the searches of the crate `regex`
//! cannot be interrupted. So they are used only where that product is small. Otherwise the automaton is stepped here.

use regex::RegexBuilder;
use regex_automata::hybrid::dfa::DFA;
use regex_automata::nfa::thompson::{NFA, State, WhichCaptures};
use regex_automata::util::primitives::StateID;
use regex_automata::{Anchored, Input};

use super::MAX_COMPILED_BYTES;

/// One step visits at most so many states, which takes a few milliseconds.
const VISITS_PER_STEP: usize = 1 << 20;
/// Most matches visit far fewer states than they might, so one unit of a statement's work stands for this many.
const VISITS_PER_UNIT: usize = 128;

pub struct Matcher {
    regex: regex::Regex,
    nfa: NFA,
}

impl Matcher {
    /// Compiles a pattern in the syntax of the crate `regex`.
    pub fn new(pattern: &str) -> Result<Self, String> {
        let whole = format!(r"\A(?:{pattern})\z");
        let regex = RegexBuilder::new(&whole).size_limit(MAX_COMPILED_BYTES).build();
        let regex = regex.map_err(|error| error.to_string())?;
        let config = NFA::config().which_captures(WhichCaptures::None);
        let nfa = NFA::compiler()
            .configure(config)
            .build(&whole)
            .map_err(|error| error.to_string())?;
        Ok(Matcher { regex, nfa })
    }

    /// `work` is awaited before each step, with the units of work that the step may take.
    pub async fn matches<F: Future>(&self, text: &str, work: &impl Fn(usize) -> F) -> bool {
        let visits = text.len() * self.nfa.states().len();
        work(visits / VISITS_PER_UNIT).await;
        if visits <= VISITS_PER_STEP {
            return self.regex.is_match(text);
        }
        match Box::pin(self.step_dfa(text.as_bytes(), work)).await {
            Some(is_match) => is_match,
            None => Box::pin(self.step_nfa(text.as_bytes(), work)).await,
        }
    }

    fn bytes_per_step(&self) -> usize {
        VISITS_PER_STEP.div_ceil(self.nfa.states().len())
    }

    /// Returns none if the lazy DFA cannot decide, as for a word boundary in a text that is not ASCII.
    async fn step_dfa<F: Future>(&self, text: &[u8], work: &impl Fn(usize) -> F) -> Option<bool> {
        let config = DFA::config().unicode_word_boundary(true);
        let dfa = DFA::builder().configure(config).build_from_nfa(self.nfa.clone()).ok()?;
        let mut cache = dfa.create_cache();
        let mut state = dfa
            .start_state_forward(&mut cache, &Input::new(text).anchored(Anchored::Yes))
            .ok()?;
        for step in text.chunks(self.bytes_per_step()) {
            work(VISITS_PER_STEP / VISITS_PER_UNIT).await;
            for byte in step {
                state = dfa.next_state(&mut cache, state, *byte).ok()?;
                if state.is_dead() || state.is_quit() {
                    return state.is_dead().then_some(false);
                }
            }
        }
        Some(dfa.next_eoi_state(&mut cache, state).ok()?.is_match())
    }

    async fn step_nfa<F: Future>(&self, text: &[u8], work: &impl Fn(usize) -> F) -> bool {
        let mut visited_at = vec![usize::MAX; self.nfa.states().len()];
        let mut current: Vec<StateID> = vec![self.nfa.start_anchored()];
        let mut following = Vec::new();
        for position in 0..=text.len() {
            if position.is_multiple_of(self.bytes_per_step()) {
                work(VISITS_PER_STEP / VISITS_PER_UNIT).await;
            }
            while let Some(id) = current.pop() {
                if std::mem::replace(&mut visited_at[id.as_usize()], position) == position {
                    continue;
                }
                match self.nfa.state(id) {
                    State::ByteRange { trans } => following.extend(trans.matches(text, position).then_some(trans.next)),
                    State::Sparse(transitions) => following.extend(transitions.matches(text, position)),
                    State::Dense(transitions) => following.extend(transitions.matches(text, position)),
                    State::Look { look, next } => {
                        current.extend(self.nfa.look_matcher().matches(*look, text, position).then_some(*next))
                    }
                    State::Union { alternates } => current.extend(alternates),
                    State::BinaryUnion { alt1, alt2 } => current.extend([alt1, alt2]),
                    State::Capture { next, .. } => current.push(*next),
                    State::Fail => {}
                    State::Match { .. } => return true,
                }
            }
            if following.is_empty() {
                break;
            }
            std::mem::swap(&mut current, &mut following);
        }
        false
    }
}

#[cfg(test)]
mod tests {
    use std::task::{Context, Poll, Waker};

    use rand::prelude::*;

    use super::*;

    fn finished<T>(work: impl Future<Output = T>) -> T {
        match std::pin::pin!(work).poll(&mut Context::from_waker(Waker::noop())) {
            Poll::Ready(result) => result,
            Poll::Pending => panic!("nothing pauses here"),
        }
    }

    #[test]
    fn both_automata_agree_with_the_library() {
        let parts = [
            "a",
            "é",
            ".*",
            ".*?",
            "(a|ab|)",
            r"\b",
            r"\B",
            "[^a]+",
            "(?m:$)",
            "(?i:B){0,2}",
            r"\s",
            "|",
        ];
        let mut random = StdRng::seed_from_u64(1);
        let mut matches = 0;
        for _ in 0..300 {
            let pattern = String::from_iter((0..4).map(|_| *parts.choose(&mut random).unwrap()));
            let matcher = Matcher::new(&pattern).unwrap();
            for length in (0..6).cycle().take(30) {
                let text =
                    String::from_iter((0..length).map(|_| ['a', 'b', 'é', ' ', '\n'].choose(&mut random).unwrap()));
                let expected = matcher.regex.is_match(&text);
                let by_dfa = finished(matcher.step_dfa(text.as_bytes(), &std::future::ready));
                let by_nfa = finished(matcher.step_nfa(text.as_bytes(), &std::future::ready));
                assert!(
                    by_dfa == Some(expected) || (by_dfa.is_none() && !text.is_ascii()),
                    "{pattern} {text:?}"
                );
                assert_eq!(by_nfa, expected, "{pattern} {text:?}");
                matches += usize::from(expected);
            }
        }
        assert!(matches > 500, "{matches}");
    }
}
