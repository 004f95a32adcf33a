//! The regular expressions of `=~`, which are written in Java's syntax.
//!
//! A pattern is translated for the crate `regex`, which never backtracks. A construct that the crate
//! cannot express is refused.

mod classes;
mod matcher;
mod searcher;
mod translate;

use self::matcher::Matcher;
pub use self::searcher::Searcher;
use self::translate::{LineEnd, translate};
use crate::error::{Error, ErrorKind, Result, quoted};

const MAX_PATTERN_BYTES: usize = 16 << 10;

/// A compiled pattern, which matches whole strings.
///
/// In Java, `$` and `\Z` match at the end of the text and before a line break that ends it. The crate has no such anchor.
/// It has a stricter one and a looser one, and the answer is exact whenever the two agree.
pub struct Regex {
    pattern: String,
    strict: Matcher,
    /// This is `None` if the pattern has no such anchor.
    loose: Option<Matcher>,
}

impl Regex {
    pub fn new(pattern: &str) -> Result<Self> {
        if pattern.len() > MAX_PATTERN_BYTES {
            return Err(refusal(pattern, &format!("it has more than {MAX_PATTERN_BYTES} bytes")));
        }
        let translated = |line_end| translate(pattern, line_end).map_err(|reason| refusal(pattern, reason));
        let strict = translated(LineEnd::OfText)?;
        let loose = translated(LineEnd::OfAnyLine)?;
        Ok(Regex {
            pattern: pattern.to_owned(),
            strict: compile(pattern, &strict)?,
            loose: (loose != strict).then(|| compile(pattern, &loose)).transpose()?,
        })
    }

    /// `work` is awaited between the steps of a long match.
    pub async fn matches<F: Future>(&self, text: &str, work: impl Fn(usize) -> F) -> Result<bool> {
        if self.strict.matches(text, &work).await {
            return Ok(true);
        }
        let without_last_break = text.strip_suffix("\r\n").or_else(|| text.strip_suffix(['\n', '\r']));
        let Some((loose, lines)) = self.loose.as_ref().zip(without_last_break) else {
            return Ok(false);
        };
        if !loose.matches(text, &work).await {
            return Ok(false);
        }
        if lines.contains(['\n', '\r']) {
            let reason = r"$ or \Z before a line break is not supported in a text of several lines; use \z or (?m)";
            return Err(refusal(&self.pattern, reason));
        }
        Ok(true)
    }
}

fn compile(pattern: &str, translated: &str) -> Result<Matcher> {
    Matcher::new(translated).map_err(|message| {
        // The other lines of the message show the translation, which the user has not written.
        let reason = message.lines().last().unwrap_or_default();
        refusal(pattern, reason.trim_start_matches("error: "))
    })
}

fn refusal(pattern: &str, reason: &str) -> Error {
    ErrorKind::Semantic.error(format!(
        "the regular expression {} is refused: {reason}",
        quoted(pattern)
    ))
}
