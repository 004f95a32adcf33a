//! Finds the matches of a pattern inside a text, for the string functions of APOC.
//!
//! A search cannot pause, so one that could take long is refused.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;

use regex::RegexBuilder;
use regex_automata::nfa::thompson::NFA;

use super::{Anchors, Backtracker, Groups, MAX_COMPILED_BYTES, refusal, translate_for_linear};
use crate::error::Result;

/// This bounds the product of a pattern's states and a text's bytes.
const MAX_VISITS: usize = 1 << 30;
const KEPT_PATTERNS: usize = 4;
/// So many visits of a state are one unit of work.
const VISITS_PER_UNIT: usize = 128;
/// Compiling a pattern, or a search by backtracking, counts as so many units of work.
const UNITS_OF_SLOW_STEP: usize = 1 << 14;

thread_local! {
    static RECENT: RefCell<BTreeMap<String, Rc<Searcher>>> = RefCell::default();
}

pub struct Searcher {
    linear: Option<regex::Regex>,
    /// The number of states of the linear engine.
    states: usize,
    anchors: Anchors,
    backtracker: Backtracker,
    /// The name of each group, which may be empty. The first is that of group 1.
    pub group_names: Vec<String>,
}

impl Searcher {
    /// Compiles a pattern in Java's syntax, unless this thread has used it recently.
    pub fn for_text(pattern: &str, text: &str) -> Result<Rc<Self>> {
        let searcher = match RECENT.with_borrow(|recent| recent.get(pattern).cloned()) {
            Some(searcher) => searcher,
            None => {
                let searcher = Rc::new(Searcher::new(pattern)?);
                RECENT.with_borrow_mut(|recent| {
                    if recent.len() == KEPT_PATTERNS {
                        recent.pop_first();
                    }
                    recent.insert(pattern.to_owned(), searcher.clone());
                });
                searcher
            }
        };
        if searcher.states.saturating_mul(text.len()) > MAX_VISITS {
            return Err(refusal(pattern, "it is too large for a text of this length"));
        }
        Ok(searcher)
    }

    /// Works like `for_text`, and also returns the units of work that compiling and one search may take.
    pub fn with_cost(pattern: &str, text: &str) -> Result<(Rc<Self>, usize)> {
        let is_compiled = RECENT.with_borrow(|recent| recent.contains_key(pattern));
        let searcher = Searcher::for_text(pattern, text)?;
        let slow_steps = usize::from(!is_compiled) + usize::from(searcher.linear_for(text).is_none());
        let units = 1 + slow_steps * UNITS_OF_SLOW_STEP + searcher.states * text.len() / VISITS_PER_UNIT;
        Ok((searcher, units))
    }

    fn new(pattern: &str) -> Result<Self> {
        let translation = translate_for_linear(pattern)?;
        let compile = || {
            RegexBuilder::new(&translation.text)
                .size_limit(MAX_COMPILED_BYTES)
                .build()
                .ok()
        };
        let linear = (!translation.needs_backtracking).then(compile).flatten();
        let count_states = |_| NFA::new(&translation.text).map_or(usize::MAX, |nfa| nfa.states().len());
        Ok(Searcher {
            states: linear.as_ref().map_or(0, count_states),
            linear,
            anchors: translation.anchors,
            backtracker: Backtracker::new(pattern)?,
            group_names: translation.groups,
        })
    }

    /// Returns the matches that Java finds. An empty match may directly follow one that is not empty.
    pub fn matches<'a>(&'a self, text: &'a str) -> impl Iterator<Item = Result<(Range<usize>, Groups)>> + 'a {
        let linear = self.linear_for(text);
        let mut offset = Some(0);
        std::iter::from_fn(move || {
            let found = self.find_from(linear, text, offset.take()?).transpose()?;
            Some(found.map(|groups| {
                let whole = groups[0].clone().expect("group 0 is the whole match");
                offset = if whole.is_empty() {
                    text[whole.end..].chars().next().map(|next| whole.end + next.len_utf8())
                } else {
                    Some(whole.end)
                };
                (whole, groups)
            }))
        })
    }

    /// Returns the linear engine if it finds all matches in this text.
    fn linear_for(&self, text: &str) -> Option<&regex::Regex> {
        self.linear.as_ref().filter(|_| !self.anchors.can_miss_match(text))
    }

    fn find_from(&self, linear: Option<&regex::Regex>, text: &str, offset: usize) -> Result<Option<Groups>> {
        let Some(linear) = linear else {
            return self.backtracker.find_from(text, offset);
        };
        let Some(groups) = linear.captures_at(text, offset) else {
            return Ok(None);
        };
        let whole = groups.get(0).expect("group 0 is the whole match");
        if whole.end() == text.len() && self.anchors.can_invent_match_at_end(text) {
            return self.backtracker.find_from(text, whole.start());
        }
        Ok(Some(groups.iter().map(|group| Some(group?.range())).collect()))
    }
}
