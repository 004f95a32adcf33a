//! Reads a map of options. Their names ignore case, a null is the default, and an unknown name is an error.

use std::ops::{Bound, RangeBounds, RangeInclusive};

use kotoba_graph::limits::{MAX_NAME_BYTES, shortened};
use kotoba_graph::value::Value;

use crate::fields::{Fields, IntoValue, list};
use crate::{Error, Result};

/// The usual range of a count.
pub const POSITIVE: RangeInclusive<usize> = 1..=i32::MAX as usize;
pub const NOT_NEGATIVE: RangeInclusive<usize> = 0..=i32::MAX as usize;
pub const ABOVE_ZERO: (Bound<f64>, Bound<f64>) = (Bound::Excluded(0.0), Bound::Unbounded);
/// An unknown name is taken for a misspelling of a name that is at least so similar.
const LEAST_SIMILARITY: f64 = 0.8;

#[derive(Default)]
pub struct Options {
    unread: Vec<(String, Value)>,
    known: Vec<&'static str>,
    /// The options that were read, with their defaults. Results show them as `configuration`.
    pub shown: Fields,
}

impl Options {
    pub fn new(map: &Value) -> Result<Self> {
        Options::of_owned(map.clone())
    }

    pub fn of_owned(map: Value) -> Result<Self> {
        let unread = match map {
            Value::Null => Vec::new(),
            Value::Map(entries) => entries.into_iter().collect(),
            other => return Err(wrong_type("configuration", "Map", &other)),
        };
        Ok(Options {
            unread,
            ..Options::default()
        })
    }

    pub fn has(&self, name: &str) -> bool {
        self.unread.iter().any(|(key, _)| key.eq_ignore_ascii_case(name))
    }

    /// Returns an option without adding it to those that are shown.
    pub fn take_unseen(&mut self, name: &'static str) -> Option<Value> {
        self.known.push(name);
        let position = self.unread.iter().position(|(key, _)| key.eq_ignore_ascii_case(name))?;
        Some(self.unread.remove(position).1).filter(|value| *value != Value::Null)
    }

    pub fn take(&mut self, name: &'static str) -> Option<Value> {
        self.take_unseen(name)
            .inspect(|value| self.shown.set(name, value.clone()))
    }

    pub fn take_or(&mut self, name: &'static str, default: impl IntoValue) -> Value {
        let value = self.take_unseen(name).unwrap_or_else(|| default.into_value());
        self.shown.set(name, value.clone());
        value
    }

    pub fn required(&mut self, name: &'static str) -> Result<Value> {
        self.take(name).ok_or_else(|| missing(name))
    }

    pub fn optional_integer(&mut self, name: &'static str) -> Result<Option<i64>> {
        self.take(name).map(|value| integer(name, &value)).transpose()
    }

    pub fn optional_count(&mut self, name: &'static str, range: RangeInclusive<usize>) -> Result<Option<usize>> {
        self.take(name).map(|value| count(name, &value, range)).transpose()
    }

    pub fn required_count(&mut self, name: &'static str, range: RangeInclusive<usize>) -> Result<usize> {
        count(name, &self.required(name)?, range)
    }

    pub fn count(&mut self, name: &'static str, default: usize, range: RangeInclusive<usize>) -> Result<usize> {
        count(name, &self.take_or(name, default), range)
    }

    pub fn float(&mut self, name: &'static str, default: f64, range: impl RangeBounds<f64>) -> Result<f64> {
        let value = float(name, &self.take_or(name, default))?;
        if value.is_finite() && range.contains(&value) {
            self.shown.set(name, value);
            return Ok(value);
        }
        let from = match range.start_bound() {
            Bound::Included(least) => format!("[{least:.2}"),
            Bound::Excluded(limit) => format!("({limit:.2}"),
            Bound::Unbounded => "(-Infinity".to_owned(),
        };
        let to = match range.end_bound() {
            Bound::Included(greatest) => format!("{greatest:.2}]"),
            Bound::Excluded(limit) => format!("{limit:.2})"),
            Bound::Unbounded => "Infinity)".to_owned(),
        };
        Err(out_of_range(name, &format!("{value:?}"), &format!("{from}, {to}")))
    }

    pub fn flag(&mut self, name: &'static str, default: bool) -> Result<bool> {
        match self.take_or(name, default) {
            Value::Boolean(flag) => Ok(flag),
            other => Err(wrong_type(name, "boolean", &other)),
        }
    }

    pub fn optional_name(&mut self, name: &'static str) -> Result<Option<String>> {
        self.take(name).map(|value| checked_name(name, &value)).transpose()
    }

    pub fn required_name(&mut self, name: &'static str) -> Result<String> {
        checked_name(name, &self.required(name)?)
    }

    /// Reads a name or a list of names.
    pub fn names(&mut self, name: &'static str, default: &[&str]) -> Result<Vec<String>> {
        names(name, &self.take_or(name, list(default.iter().copied())))
    }

    /// Reads one of some words, in any case. The first is the default.
    pub fn word<T: Copy>(&mut self, name: &'static str, words: &[(&str, T)]) -> Result<T> {
        let (spelling, meaning) = word(name, &self.take_or(name, words[0].0), words)?;
        self.shown.set(name, spelling);
        Ok(meaning)
    }

    /// Refuses the options that were not read.
    pub fn finish(&self) -> Result<()> {
        let described = |(key, _): &(String, Value)| {
            let key = shortened(key);
            let similarity = |name: &str| strsim::normalized_levenshtein(&key.to_lowercase(), &name.to_lowercase());
            match self.known.iter().find(|name| similarity(name) >= LEAST_SIMILARITY) {
                Some(name) => format!("{key} (Did you mean [{name}]?)"),
                None => key.to_string(),
            }
        };
        let keys = Vec::from_iter(self.unread.iter().take(10).map(described));
        match keys.as_slice() {
            [] => Ok(()),
            [key] => Err(Error::refused(format!("Unexpected configuration key: {key}"))),
            _ => Err(Error::refused(format!(
                "Unexpected configuration keys: {}",
                keys.join(", ")
            ))),
        }
    }
}

/// A float without a fraction counts as an integer, because JavaScript's driver sends all numbers as floats.
pub fn integer(name: &str, value: &Value) -> Result<i64> {
    match value {
        Value::Integer(integer) => Ok(*integer),
        Value::Float(float) if float.fract() == 0.0 => Ok(*float as i64),
        other => Err(wrong_type(name, "Integer", other)),
    }
}

pub fn float(name: &str, value: &Value) -> Result<f64> {
    match value {
        Value::Integer(integer) => Ok(*integer as f64),
        Value::Float(float) => Ok(*float),
        other => Err(wrong_type(name, "double", other)),
    }
}

fn count(name: &str, value: &Value, range: RangeInclusive<usize>) -> Result<usize> {
    let integer = integer(name, value)?;
    let count = usize::try_from(integer).ok().filter(|count| range.contains(count));
    count.ok_or_else(|| {
        out_of_range(
            name,
            &integer.to_string(),
            &format!("[{}, {}]", range.start(), range.end()),
        )
    })
}

/// Returns the name of a projection, a label, a type, a property or a job.
pub fn checked_name(name: &str, value: &Value) -> Result<String> {
    let problem = match value {
        Value::Null => "can not be null or blank, but it was `null`".to_owned(),
        Value::String(text) if text.len() > MAX_NAME_BYTES => format!("can have at most {MAX_NAME_BYTES} bytes"),
        Value::String(text) if text.trim().is_empty() => format!("can not be null or blank, but it was `{text}`"),
        Value::String(text) => return Ok(text.clone()),
        other => return Err(wrong_type(name, "String", other)),
    };
    Err(Error::refused(format!("`{name}` {problem}")))
}

pub fn names(name: &str, value: &Value) -> Result<Vec<String>> {
    elements(value).iter().map(|value| checked_name(name, value)).collect()
}

/// Where a list is expected, a null has no elements, and any other value is a list of one.
pub fn elements(value: &Value) -> &[Value] {
    match value {
        Value::Null => &[],
        Value::List(elements) => elements,
        single => std::slice::from_ref(single),
    }
}

/// Returns the usual spelling of a word, and its meaning.
pub fn word<'a, T: Copy>(name: &str, value: &Value, words: &[(&'a str, T)]) -> Result<(&'a str, T)> {
    let text = checked_name(name, value)?;
    let found = words.iter().find(|(word, _)| word.eq_ignore_ascii_case(&text));
    found.copied().ok_or_else(|| {
        let words = Vec::from_iter(words.iter().map(|(word, _)| *word)).join(", ");
        let text = text.to_uppercase();
        Error::refused(format!(
            "The {name} `{text}` is not supported. Must be one of: [{words}]."
        ))
    })
}

pub fn missing(name: &str) -> Error {
    Error::refused(format!(
        "No value specified for the mandatory configuration parameter `{name}`"
    ))
}

fn out_of_range(name: &str, value: &str, range: &str) -> Error {
    Error::refused(format!(
        "Value for `{name}` was `{value}`, but must be within the range {range}."
    ))
}

pub fn wrong_type(name: &str, wanted: &str, value: &Value) -> Error {
    let found = type_name(value);
    Error::refused(format!(
        "The value of `{name}` must be of type `{wanted}` but was `{found}`."
    ))
}

pub fn type_name(value: &Value) -> &'static str {
    match value {
        Value::Null => "Null",
        Value::Boolean(_) => "Boolean",
        Value::Integer(_) => "Long",
        Value::Float(_) => "Double",
        Value::String(_) => "String",
        Value::Bytes(_) => "Bytes",
        Value::Link(_) => "Link",
        Value::List(_) => "List",
        Value::Map(_) => "Map",
        Value::Date(_) => "Date",
        Value::LocalTime(_) => "LocalTime",
        Value::Time(_) => "Time",
        Value::LocalDateTime(_) => "LocalDateTime",
        Value::DateTime(_) => "DateTime",
        Value::Duration(_) => "Duration",
        Value::Point(_) => "Point",
        Value::Vector(_) => "Vector",
        Value::Uuid(_) => "UUID",
    }
}
