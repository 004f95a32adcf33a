//! The automata that find the terms of wildcards, regular expressions and fuzzy terms in a dictionary.

use std::sync::OnceLock;

use levenshtein_automata::{DFA, LevenshteinAutomatonBuilder};
use regex_automata::dfa::{Automaton, StartKind, dense};
use regex_automata::nfa::thompson;
use regex_automata::util::primitives::StateID;
use regex_automata::util::{start, syntax};
use regex_automata::{Anchored, MatchKind};

const MAX_AUTOMATON_BYTES: usize = 512 << 10;
/// A class such as `\w` takes kilobytes when it is parsed, before the limit on the automaton applies.
const MAX_REGEX_BYTES: usize = 4 << 10;

/// Accepts the terms that match a regular expression from their beginning to their end.
pub(super) struct RegexAutomaton {
    dfa: dense::DFA<Vec<u32>>,
    start: StateID,
}

impl RegexAutomaton {
    pub fn new(regex: &str) -> Result<Self, &'static str> {
        const TOO_COMPLEX: &str = "the wildcard or regular expression is too complex";
        if regex.len() > MAX_REGEX_BYTES {
            return Err(TOO_COMPLEX);
        }
        let syntax = syntax::Config::new().dot_matches_new_line(true).nest_limit(32);
        let tree = syntax::parse_with(regex, &syntax).map_err(|_| "the regular expression is not valid")?;
        let nfa_config = thompson::Config::new()
            .nfa_size_limit(Some(MAX_AUTOMATON_BYTES))
            .which_captures(thompson::WhichCaptures::None);
        let nfa = thompson::Compiler::new().configure(nfa_config).build_from_hir(&tree);
        let dfa_config = dense::Config::new()
            .start_kind(StartKind::Anchored)
            .match_kind(MatchKind::All)
            .dfa_size_limit(Some(MAX_AUTOMATON_BYTES))
            .determinize_size_limit(Some(MAX_AUTOMATON_BYTES));
        let dfa = dense::Builder::new()
            .configure(dfa_config)
            .build_from_nfa(&nfa.map_err(|_| TOO_COMPLEX)?)
            .map_err(|_| TOO_COMPLEX)?;
        let anchored = start::Config::new().anchored(Anchored::Yes);
        let start = dfa.start_state(&anchored).map_err(|_| TOO_COMPLEX)?;
        Ok(RegexAutomaton { dfa, start })
    }
}

impl fst::Automaton for RegexAutomaton {
    type State = StateID;

    fn start(&self) -> StateID {
        self.start
    }

    fn is_match(&self, state: &StateID) -> bool {
        self.dfa.is_match_state(self.dfa.next_eoi_state(*state))
    }

    fn can_match(&self, state: &StateID) -> bool {
        !self.dfa.is_dead_state(*state)
    }

    fn accept(&self, state: &StateID, byte: u8) -> StateID {
        self.dfa.next_state(*state, byte)
    }
}

/// Returns an automaton for the terms within up to two edits of a word. Swapping two neighbours is one edit.
pub(super) fn within_edits(word: &str, edits: u8) -> DFA {
    static BUILDERS: [OnceLock<LevenshteinAutomatonBuilder>; 3] = [const { OnceLock::new() }; 3];
    let edits = edits.min(2);
    let builder = BUILDERS[usize::from(edits)].get_or_init(|| LevenshteinAutomatonBuilder::new(edits, true));
    builder.build_dfa(word)
}
