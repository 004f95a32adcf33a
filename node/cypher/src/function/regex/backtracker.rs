//! Matches the patterns that the linear engine cannot take, by backtracking with a limit on the number of steps.
//!
//! A match cannot pause. One step may read the whole text, so a longer text is allowed fewer steps.

use std::ops::Range;
use std::sync::OnceLock;

use fancy_regex::RegexBuilder;

use super::translate::{Engine, translate};
use super::{MAX_COMPILED_BYTES, refusal};
use crate::error::{Error, Result};

/// This bounds the product of the steps of a match and the bytes of its text.
const MAX_VISITS: usize = 1 << 30;
/// The library takes its limit when it compiles. So a pattern is compiled for the first of these lengths that holds the text.
const TEXT_BYTES: [usize; 6] = [1 << 10, 1 << 12, 1 << 14, 1 << 17, 1 << 20, 1 << 26];

/// The places of a match and of its groups.
pub type Groups = Vec<Option<Range<usize>>>;

pub struct Backtracker {
    pattern: String,
    translated: String,
    compiled: [OnceLock<Result<fancy_regex::Regex, String>>; TEXT_BYTES.len()],
}

impl Backtracker {
    /// Makes a matcher that finds the pattern anywhere in a text.
    pub fn new(pattern: &str) -> Result<Self> {
        let translation = translate(pattern, Engine::Backtracking).map_err(|reason| refusal(pattern, reason))?;
        Ok(Backtracker {
            pattern: pattern.to_owned(),
            translated: translation.text,
            compiled: Default::default(),
        })
    }

    /// Makes it match only whole texts.
    pub fn anchored(mut self) -> Self {
        self.translated = format!(r"\A(?:{})\z", self.translated);
        self
    }

    pub fn is_match(&self, text: &str) -> Result<bool> {
        self.regex_for(text)?.is_match(text).map_err(|_| self.too_many_steps())
    }

    /// Returns the first match that begins at an offset or after it.
    pub fn find_from(&self, text: &str, offset: usize) -> Result<Option<Groups>> {
        let found = self.regex_for(text)?.captures_from_pos(text, offset);
        let found = found.map_err(|_| self.too_many_steps())?;
        Ok(found.map(|groups| groups.iter().map(|group| Some(group?.range())).collect()))
    }

    fn regex_for(&self, text: &str) -> Result<&fancy_regex::Regex> {
        let class = TEXT_BYTES.iter().position(|bytes| text.len() <= *bytes);
        let class = class.ok_or_else(|| self.too_many_steps())?;
        let compile = || {
            RegexBuilder::new(&self.translated)
                .backtrack_limit(MAX_VISITS / TEXT_BYTES[class])
                .delegate_size_limit(MAX_COMPILED_BYTES)
                .build()
                .map_err(|error| error.to_string())
        };
        let compiled = self.compiled[class].get_or_init(compile);
        compiled.as_ref().map_err(|reason| refusal(&self.pattern, reason))
    }

    fn too_many_steps(&self) -> Error {
        let reason = "it needs too many steps of backtracking for this text: simplify it, or use a shorter text";
        refusal(&self.pattern, reason)
    }
}
