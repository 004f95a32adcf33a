//! JSONPath in the dialect of Jayway's library, which APOC uses.
//!
//! `notation` rewrites a path in the syntax of RFC 9535, and the crate `jsonpath-rust` parses that. The crate does not
//! evaluate the path, because Jayway's results differ from those of the RFC, and because the work must be bounded.

mod filter;
mod function;
mod notation;
mod walk;

use jsonpath_rust::parser::model::{Segment, Selector};
use jsonpath_rust::parser::parse_json_path;

use self::function::Function;
use self::walk::{Stop, Walk};
use super::failure;
use super::json_document::Document;
use crate::datum::Datum;
use crate::error::{Error, Result, quoted};
use crate::meter::Meter;

/// The evaluation recurses for each step.
const MAX_STEPS: usize = 128;

#[derive(Clone, Copy, Default)]
struct Options {
    always_returns_list: bool,
    /// A map without the last key of the path gives null instead of nothing.
    gives_null_for_last_key: bool,
    /// A path that selects nothing gives null instead of an error.
    suppresses_errors: bool,
    /// A map that lacks a key of the path is an error, also after a wildcard.
    requires_keys: bool,
}

impl Options {
    fn of(names: &Datum) -> Result<Self> {
        let mut options = Options {
            gives_null_for_last_key: names.is_null(),
            suppresses_errors: names.is_null(),
            ..Options::default()
        };
        for name in names.as_elements() {
            match name.as_str() {
                Some("ALWAYS_RETURN_LIST") => options.always_returns_list = true,
                Some("DEFAULT_PATH_LEAF_TO_NULL") => options.gives_null_for_last_key = true,
                Some("REQUIRE_PROPERTIES") => options.requires_keys = true,
                Some("SUPPRESS_EXCEPTIONS") => options.suppresses_errors = true,
                _ => {
                    return Err(failure(
                        "pathOptions can have only ALWAYS_RETURN_LIST, DEFAULT_PATH_LEAF_TO_NULL, REQUIRE_PROPERTIES and \
                         SUPPRESS_EXCEPTIONS",
                    ));
                }
            }
        }
        Ok(options)
    }
}

pub struct JsonPath<'a> {
    text: &'a str,
    segments: Vec<Segment>,
    /// The function at the end of the path, such as `length()`.
    function: Option<Function>,
    options: Options,
}

impl<'a> JsonPath<'a> {
    /// Parses a path and the names of its options. An empty path selects the whole document.
    pub fn new(text: &'a str, options: &Datum) -> Result<Self> {
        let mut path = JsonPath {
            text,
            segments: Vec::new(),
            function: None,
            options: Options::default(),
        };
        if text.is_empty() {
            return Ok(path);
        }
        path.options = Options::of(options)?;
        let (standard, function) = notation::to_standard(text).map_err(|reason| path.refusal(reason))?;
        if let Some(name) = function {
            path.function = Some(Function::named(name).ok_or_else(|| path.refusal(function::SUPPORTED))?);
        }
        path.segments = parse_json_path(&standard)
            .map_err(|_| path.refusal(notation::MALFORMED))?
            .segments;
        if function.is_some() && path.options.always_returns_list {
            return Err(path.refusal("a function cannot be combined with ALWAYS_RETURN_LIST"));
        }
        path.check_scans()?;
        Ok(path)
    }

    /// Refuses the uses of `..` for which Jayway's library gives arbitrary results.
    fn check_scans(&self) -> Result<()> {
        let inner_steps = self.segments.len().saturating_sub(self.function.is_none().into());
        for segment in &self.segments[..inner_steps] {
            if let Segment::Descendant(step) = segment
                && !is_key(step)
                && !matches!(**step, Segment::Selector(Selector::Filter(_)))
            {
                return Err(self.refusal("after .., only a key or a filter can be followed by another step"));
            }
        }
        if let [Segment::Descendant(first), rest @ ..] = &self.segments[..]
            && self.function.is_some()
            && !(is_key(first) && rest.iter().all(is_key))
        {
            return Err(self.refusal("only keys can stand between $.. and a function"));
        }
        Ok(())
    }

    /// Returns the value at the path. If the path can select several values, the result is a list.
    pub fn select(&self, document: Document, meter: &Meter) -> Result<Datum> {
        if self.segments.is_empty() && self.function.is_none() && !self.options.always_returns_list {
            return Ok(document.into());
        }
        let walk = Walk::new(&document, meter);
        let mut found = walk
            .select(&self.segments, &document, self.options, self.function.is_some())
            .map_err(|stop| self.error(stop))?;
        if let Some(function) = self.function {
            // After `$..`, a function takes all selected values together.
            if let Some(Segment::Descendant(_)) = self.segments.first() {
                return function.of_all(&found).map_err(|reason| self.refusal(reason));
            }
            let results = found.iter().map(|value| function.of(value));
            found = Result::from_iter(results).map_err(|reason| self.refusal(reason))?;
        }
        let last = self.segments.len().checked_sub(1).filter(|_| self.function.is_none());
        let mut segments = self.segments.iter().enumerate();
        if self.options.always_returns_list || !segments.all(|(at, segment)| is_definite(segment, Some(at) == last)) {
            return Ok(Document::Array(found).into());
        }
        let value = found
            .pop()
            .map(Datum::from)
            .or(self.options.suppresses_errors.then_some(Datum::Null));
        value.ok_or_else(|| self.error(Stop::Missing))
    }

    fn error(&self, stop: Stop) -> Error {
        match stop {
            Stop::Missing => failure(format!("the document has nothing at the path {}", quoted(self.text))),
            Stop::Refused(reason) => self.refusal(reason),
            Stop::Failed(error) => error,
        }
    }

    fn refusal(&self, reason: &str) -> Error {
        failure(format!("the path {} is refused: {reason}", quoted(self.text)))
    }
}

fn is_key(segment: &Segment) -> bool {
    matches!(segment, Segment::Selector(Selector::Name(_)))
}

/// Returns true if a step selects at most one value. Several keys at the end of a path select one object with these keys.
fn is_definite(segment: &Segment, is_last: bool) -> bool {
    match segment {
        Segment::Selector(selector) => matches!(selector, Selector::Name(_) | Selector::Index(_)),
        Segment::Selectors(selectors) => match selectors[..] {
            [Selector::Name(_), Selector::Index(_)] => true,
            [Selector::Name(_), ..] => is_last,
            _ => false,
        },
        Segment::Descendant(_) => false,
    }
}
