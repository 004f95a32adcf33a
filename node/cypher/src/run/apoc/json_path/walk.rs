//! Follows the steps of a path through a document.
//!
//! A step is definite if all steps before it select at most one value. A missing value is an error only at such a step.

use std::cell::Cell;

use jsonpath_rust::parser::model::{Segment, Selector};

use super::{Options, is_definite};
use crate::datum::Datum;
use crate::error::Error;
use crate::meter::Meter;
use crate::run::apoc::json_document::Document;

/// A walk cannot pause. It may do so many units of work, and one more for each byte of the document's memory.
const BASE_WORK: usize = 1 << 20;
/// Copying or comparing so many bytes is one unit of work, as is visiting one value.
pub const BYTES_PER_UNIT: usize = 32;
/// A search among so many keys is one unit of work.
const KEYS_PER_UNIT: usize = 8;

/// The reason why a walk has ended early.
pub enum Stop {
    /// The document lacks a value that the path requires.
    Missing,
    Refused(&'static str),
    Failed(Error),
}

impl From<Error> for Stop {
    fn from(error: Error) -> Self {
        Stop::Failed(error)
    }
}

pub type Result<T> = std::result::Result<T, Stop>;

/// The state that a path shares with the paths in its filters.
pub struct Walk<'a> {
    pub root: &'a Document,
    pub meter: &'a Meter,
    work_left: Cell<usize>,
}

impl<'a> Walk<'a> {
    pub fn new(root: &'a Document, meter: &'a Meter) -> Self {
        Walk {
            root,
            meter,
            work_left: Cell::new(BASE_WORK + root.bytes()),
        }
    }

    /// Returns copies of the values that some steps select. If a function follows the steps, none of them is the last.
    pub fn select(
        &self,
        segments: &[Segment],
        start: &Document,
        options: Options,
        has_function: bool,
    ) -> Result<Vec<Document>> {
        let mut selection = Selection {
            walk: self,
            options,
            has_function,
            found: Vec::new(),
            bytes: 0,
        };
        selection.follow(segments, start, true)?;
        Ok(selection.found)
    }

    pub fn work(&self, units: usize) -> Result<()> {
        let left = self.work_left.get().checked_sub(units);
        self.work_left
            .set(left.ok_or(Stop::Refused("it needs too much work for this document"))?);
        Ok(())
    }

    /// Returns the value of an object's key.
    pub fn get<'d>(&self, value: &'d Document, key: &str) -> Result<Option<&'d Document>> {
        let Document::Object(entries) = value else {
            return Ok(None);
        };
        self.work(entries.len() / KEYS_PER_UNIT)?;
        Ok(entries.iter().find(|(own, _)| own == key).map(|(_, value)| value))
    }
}

/// Returns an element of an array. A negative position counts from the end.
pub fn element(value: &Document, position: i64) -> Option<&Document> {
    let Document::Array(elements) = value else {
        return None;
    };
    let origin = if position < 0 { elements.len() } else { 0 };
    elements.get(origin.checked_add_signed(position as isize)?)
}

struct Selection<'a> {
    walk: &'a Walk<'a>,
    options: Options,
    has_function: bool,
    found: Vec<Document>,
    bytes: usize,
}

impl Selection<'_> {
    fn follow(&mut self, segments: &[Segment], value: &Document, is_definite: bool) -> Result<()> {
        self.walk.work(1)?;
        match segments.split_first() {
            Some((segment, rest)) => self.step(segment, rest, value, is_definite),
            None => self.keep(value.clone()),
        }
    }

    /// Returns true if the step before these steps ends the path.
    fn is_last(&self, rest: &[Segment]) -> bool {
        rest.is_empty() && !self.has_function
    }

    fn keep(&mut self, value: Document) -> Result<()> {
        let bytes = value.bytes();
        self.bytes += bytes;
        self.walk.work(bytes / BYTES_PER_UNIT)?;
        self.walk.meter.check(self.bytes)?;
        self.found.push(value);
        Ok(())
    }

    fn step(&mut self, segment: &Segment, rest: &[Segment], value: &Document, was_definite: bool) -> Result<()> {
        let selectors = match segment {
            Segment::Descendant(segment) => return self.scan(segment, rest, value),
            Segment::Selector(selector) => std::slice::from_ref(selector),
            Segment::Selectors(selectors) => selectors,
        };
        let stays_definite = was_definite && is_definite(segment, self.is_last(rest));
        match (selectors, value) {
            // A number after a dot is a key of an object, and a position of an array.
            ([key @ Selector::Name(_), position @ Selector::Index(_)], _) => {
                let selector = if matches!(value, Document::Array(_)) {
                    position
                } else {
                    key
                };
                self.apply(selector, rest, value, [was_definite, stays_definite])
            }
            ([Selector::Name(_), _, ..], Document::Object(_)) if self.is_last(rest) => self.keep_keys(selectors, value),
            _ => {
                let definiteness = [was_definite, stays_definite];
                selectors
                    .iter()
                    .try_for_each(|selector| self.apply(selector, rest, value, definiteness))
            }
        }
    }

    /// Applies one selector. The flags say whether the path is definite before it and after it.
    fn apply(&mut self, selector: &Selector, rest: &[Segment], value: &Document, flags: [bool; 2]) -> Result<()> {
        let [was_definite, is_definite] = flags;
        self.walk.work(1)?;
        match (selector, value) {
            (Selector::Name(key), Document::Object(_)) => match self.walk.get(value, key)? {
                Some(child) => self.follow(rest, child, is_definite),
                None if self.is_last(rest) && self.options.gives_null_for_last_key => {
                    self.keep(Document::Scalar(Datum::Null))
                }
                None => self.miss(self.options.requires_keys || (is_definite && !self.is_last(rest))),
            },
            (Selector::Index(position), Document::Array(_)) => {
                element(value, *position).map_or(Ok(()), |child| self.follow(rest, child, is_definite))
            }
            (Selector::Slice(start, end, _), Document::Array(elements)) => {
                let length = elements.len() as i64;
                let clamped = |bound: i64| (if bound < 0 { bound + length } else { bound }).clamp(0, length) as usize;
                let slice = elements.get(clamped(start.unwrap_or(0))..clamped(end.unwrap_or(length)));
                slice
                    .unwrap_or_default()
                    .iter()
                    .try_for_each(|child| self.follow(rest, child, false))
            }
            (Selector::Wildcard, _) => value.children().try_for_each(|child| self.follow(rest, child, false)),
            (Selector::Filter(_), Document::Scalar(_)) if was_definite => {
                Err(Stop::Refused("a filter needs an array or an object"))
            }
            (Selector::Filter(filter), Document::Array(_) | Document::Object(_)) => {
                // A filter tests the elements of an array, and an object itself.
                let candidates = match value {
                    Document::Array(elements) => elements,
                    Document::Object(_) | Document::Scalar(_) => std::slice::from_ref(value),
                };
                for candidate in candidates {
                    if self.walk.holds(filter, candidate, self.options)? {
                        self.follow(rest, candidate, false)?;
                    }
                }
                Ok(())
            }
            _ => self.miss(was_definite),
        }
    }

    fn miss(&self, is_required: bool) -> Result<()> {
        if is_required && !self.options.suppresses_errors {
            return Err(Stop::Missing);
        }
        Ok(())
    }

    /// Keeps an object with only some of its keys.
    fn keep_keys(&mut self, selectors: &[Selector], object: &Document) -> Result<()> {
        let mut entries = Vec::<(String, Document)>::new();
        for key in keys(selectors) {
            self.walk.work(1 + entries.len() / KEYS_PER_UNIT)?;
            let value = match self.walk.get(object, key)? {
                _ if entries.iter().any(|(own, _)| own == key) => continue,
                Some(value) => value.clone(),
                None if self.options.gives_null_for_last_key => Document::Scalar(Datum::Null),
                None if self.options.requires_keys => return Err(Stop::Missing),
                None => continue,
            };
            entries.push((key.to_owned(), value));
        }
        self.keep(Document::Object(entries))
    }

    /// Applies the step after `..` to a value and to all arrays and objects inside it.
    fn scan(&mut self, segment: &Segment, rest: &[Segment], value: &Document) -> Result<()> {
        self.walk.work(1)?;
        if matches!(value, Document::Scalar(_)) {
            return Ok(());
        }
        let applies = match segment {
            // The scan also reaches the elements of an array, so the following steps would apply to them twice.
            Segment::Selector(Selector::Filter(_)) if matches!(value, Document::Array(_)) && !self.is_last(rest) => {
                false
            }
            Segment::Selector(Selector::Filter(filter)) => self.walk.holds(filter, value, self.options)?,
            _ if self.is_last(rest) && self.options.gives_null_for_last_key => true,
            Segment::Selector(selector) => self.has_keys(value, std::slice::from_ref(selector))?,
            Segment::Selectors(selectors) => !self.is_last(rest) || self.has_keys(value, selectors)?,
            Segment::Descendant(_) => unreachable!("the parser gives no scan inside a scan"),
        };
        if applies {
            self.step(segment, rest, value, false)?;
        }
        value.children().try_for_each(|child| self.scan(segment, rest, child))
    }

    fn has_keys(&self, value: &Document, selectors: &[Selector]) -> Result<bool> {
        for key in keys(selectors) {
            self.walk.work(1)?;
            if self.walk.get(value, key)?.is_none() {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

fn keys(selectors: &[Selector]) -> impl Iterator<Item = &str> {
    selectors.iter().filter_map(|selector| match selector {
        Selector::Name(key) => Some(key.as_str()),
        _ => None,
    })
}
