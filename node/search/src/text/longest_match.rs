//! A regular expression that finds its longest match at the beginning of a text, as the rule of a lexer does.

use regex_automata::dfa::{Automaton, StartKind, dense};
use regex_automata::util::syntax;
use regex_automata::{Anchored, Input, MatchKind};

pub(super) struct LongestMatch(dense::DFA<Vec<u32>>);

impl LongestMatch {
    /// The pattern matches bytes, without regard to case.
    pub fn new(pattern: &str) -> Self {
        let config = dense::Config::new()
            .match_kind(MatchKind::All)
            .start_kind(StartKind::Anchored);
        let syntax = syntax::Config::new().unicode(false).utf8(false).case_insensitive(true);
        let automaton = dense::Builder::new().configure(config).syntax(syntax).build(pattern);
        LongestMatch(automaton.expect("the patterns of the analyzers are valid"))
    }

    /// Returns the length of the longest match.
    pub fn length(&self, text: &[u8]) -> Option<usize> {
        let found = self.0.try_search_fwd(&Input::new(text).anchored(Anchored::Yes));
        found
            .expect("the automaton takes every byte in an anchored search")
            .map(|end| end.offset())
    }
}
