//! The regular expressions of `=~`, which are written in Java's syntax.
//!
//! A pattern is translated for the crate `regex`, which takes linear time. A pattern that this crate cannot express, or that
//! would be too large for it, is matched by backtracking.

mod anchors;
mod backtracker;
mod blocks;
mod classes;
mod matcher;
pub mod replace;
mod searcher;
mod translate;

use self::anchors::Anchors;
use self::backtracker::Backtracker;
pub use self::backtracker::Groups;
use self::matcher::Matcher;
pub use self::searcher::Searcher;
use self::translate::{Engine, Translation, translate};
use crate::error::{Error, ErrorKind, Result, quoted};

const MAX_PATTERN_BYTES: usize = 16 << 10;
const MAX_COMPILED_BYTES: usize = 1 << 20;
/// A match by backtracking counts as so many units of a statement's work, so that the statement pauses after a few.
const UNITS_OF_BACKTRACKING: usize = 2_000;

/// A compiled pattern, which matches whole strings.
pub struct Regex {
    linear: Option<Matcher>,
    anchors: Anchors,
    backtracker: Backtracker,
}

impl Regex {
    pub fn new(pattern: &str) -> Result<Self> {
        let translation = translate_for_linear(pattern)?;
        Ok(Regex {
            linear: (!translation.needs_backtracking)
                .then(|| Matcher::new(&translation.text).ok())
                .flatten(),
            anchors: translation.anchors,
            backtracker: Backtracker::new(pattern)?.anchored(),
        })
    }

    /// `work` is awaited between the steps of a long match.
    pub async fn matches<F: Future>(&self, text: &str, work: impl Fn(usize) -> F) -> Result<bool> {
        if let Some(linear) = &self.linear {
            let is_match = linear.matches(text, &work).await;
            let can_be_wrong = if is_match {
                self.anchors.can_invent_match_at_end(text)
            } else {
                self.anchors.can_miss_match(text)
            };
            if !can_be_wrong {
                return Ok(is_match);
            }
        }
        work(UNITS_OF_BACKTRACKING).await;
        self.backtracker.is_match(text)
    }
}

fn translate_for_linear(pattern: &str) -> Result<Translation> {
    if pattern.len() > MAX_PATTERN_BYTES {
        return Err(refusal(pattern, &format!("it has more than {MAX_PATTERN_BYTES} bytes")));
    }
    translate(pattern, Engine::Linear).map_err(|reason| refusal(pattern, reason))
}

fn refusal(pattern: &str, reason: &str) -> Error {
    ErrorKind::Semantic.error(format!(
        "the regular expression {} is refused: {reason}",
        quoted(pattern)
    ))
}
