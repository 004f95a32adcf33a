//! Finds the matches of a pattern inside a text, for the string functions of APOC.
//!
//! A search cannot pause, so one that could take long is refused.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use regex::RegexBuilder;
use regex_automata::nfa::thompson::NFA;

use super::translate::{LineEnd, translate};
use super::{MAX_PATTERN_BYTES, refusal};
use crate::error::Result;

const MAX_COMPILED_BYTES: usize = 1 << 20;
/// This bounds the product of a pattern's states and a text's bytes.
const MAX_VISITS: usize = 1 << 30;
const KEPT_PATTERNS: usize = 4;

thread_local! {
    static RECENT: RefCell<BTreeMap<String, Rc<Searcher>>> = RefCell::default();
}

pub struct Searcher {
    pub regex: regex::Regex,
    states: usize,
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

    fn new(pattern: &str) -> Result<Self> {
        if pattern.len() > MAX_PATTERN_BYTES {
            return Err(refusal(pattern, &format!("it has more than {MAX_PATTERN_BYTES} bytes")));
        }
        let translated = translate(pattern, LineEnd::OfText).map_err(|reason| refusal(pattern, reason))?;
        let regex = RegexBuilder::new(&translated).size_limit(MAX_COMPILED_BYTES).build();
        let regex = regex.map_err(|error| refusal(pattern, error.to_string().lines().last().unwrap_or_default()))?;
        let states = NFA::new(&translated).map_or(usize::MAX, |nfa| nfa.states().len());
        Ok(Searcher { regex, states })
    }
}
