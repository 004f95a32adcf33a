//! A parsed JSON value. Unlike a map of Cypher, an object keeps the order of its keys, which a path can observe.

use std::cell::Cell;
use std::fmt;

use serde::de::{self, DeserializeSeed, MapAccess, SeqAccess, Visitor};

use super::failure;
use super::lenient_json::{StrictJson, to_strict_json};
use crate::datum::{Datum, Map};
use crate::error::Result;
use crate::meter::Meter;

#[derive(Clone)]
pub enum Document {
    /// Null, a boolean, a number or a string.
    Scalar(Datum),
    Array(Vec<Document>),
    /// Invariant: the keys are distinct.
    Object(Vec<(String, Document)>),
}

/// Reads the values of a text in APOC's lenient JSON, one after the other.
pub struct Documents {
    json: StrictJson,
    position: usize,
    nulls_read: Cell<usize>,
}

impl Documents {
    pub fn new(text: &str) -> Self {
        Documents {
            json: to_strict_json(text),
            position: 0,
            nulls_read: Cell::new(0),
        }
    }

    /// Returns the text that has not been read yet.
    pub fn rest(&self) -> &str {
        self.json.text[self.position..].trim_start()
    }

    /// Returns the next value. Its depth is bounded by the parser.
    pub fn read(&mut self, meter: &Meter) -> Result<Option<Document>> {
        let malformed = |error: serde_json::Error| failure(format!("the text is not valid JSON: {error}"));
        let text = &self.json.text[self.position..];
        let mut values = serde_json::Deserializer::from_str(text).into_iter::<de::IgnoredAny>();
        if values.next().transpose().map_err(malformed)?.is_none() {
            return Ok(None);
        }
        let first = &text[..values.byte_offset()];
        self.position += first.len();
        let bytes_left = Cell::new(meter.limit());
        let parsing = Parsing {
            documents: self,
            bytes_left: &bytes_left,
        };
        match parsing.deserialize(&mut serde_json::Deserializer::from_str(first)) {
            Ok(value) => Ok(Some(value)),
            Err(_) if bytes_left.get() == 0 => Err(meter.exceeded()),
            Err(error) => Err(malformed(error)),
        }
    }

    /// Returns the value for which the next `null` of the strict text stands.
    fn read_null(&self) -> Datum {
        let before = self.nulls_read.replace(self.nulls_read.get() + 1);
        let numbers = &self.json.numbers;
        let found = numbers.binary_search_by_key(&before, |(nulls, _)| *nulls);
        found.map_or(Datum::Null, |position| Datum::Float(numbers[position].1))
    }
}

impl Document {
    /// Returns the elements of an array or the values of an object.
    pub fn children(&self) -> impl Iterator<Item = &Document> {
        let (elements, entries): (&[_], &[_]) = match self {
            Document::Scalar(_) => (&[], &[]),
            Document::Array(elements) => (elements, &[]),
            Document::Object(entries) => (&[], entries),
        };
        elements.iter().chain(entries.iter().map(|(_, value)| value))
    }

    /// Returns the number of children of an array or an object.
    pub fn length(&self) -> Option<usize> {
        match self {
            Document::Scalar(_) => None,
            Document::Array(elements) => Some(elements.len()),
            Document::Object(entries) => Some(entries.len()),
        }
    }

    /// Returns about how much memory the value takes.
    pub fn bytes(&self) -> usize {
        self.own_bytes() + self.children().map(Document::bytes).sum::<usize>()
    }

    /// Returns about how much memory the value takes without its children.
    fn own_bytes(&self) -> usize {
        let content = match self {
            Document::Scalar(scalar) => scalar.as_str().map_or(0, str::len),
            Document::Array(_) => 0,
            Document::Object(entries) => entries.iter().map(|(key, _)| size_of::<String>() + key.len()).sum(),
        };
        size_of::<Document>() + content
    }
}

impl From<Document> for Datum {
    fn from(document: Document) -> Self {
        match document {
            Document::Scalar(scalar) => scalar,
            Document::Array(elements) => elements.into_iter().map(Datum::from).collect(),
            Document::Object(entries) => {
                Map::from_iter(entries.into_iter().map(|(key, value)| (key, value.into()))).into()
            }
        }
    }
}

/// A repeated key keeps its first position and its last value.
fn without_repeated_keys(mut entries: Vec<(String, Document)>) -> Vec<(String, Document)> {
    let mut positions = Vec::from_iter(0..entries.len());
    positions.sort_by_key(|position| &entries[*position].0);
    let mut is_repeated = vec![false; entries.len()];
    for pair in positions.windows(2).rev() {
        if entries[pair[0]].0 == entries[pair[1]].0 {
            entries.swap(pair[0], pair[1]);
            is_repeated[pair[1]] = true;
        }
    }
    let mut is_repeated = is_repeated.into_iter();
    entries.retain(|_| is_repeated.next() == Some(false));
    entries
}

/// Builds a value, and fails when that has used up some bytes.
#[derive(Clone, Copy)]
struct Parsing<'a> {
    documents: &'a Documents,
    bytes_left: &'a Cell<usize>,
}

impl<'de> DeserializeSeed<'de> for Parsing<'_> {
    type Value = Document;

    fn deserialize<D: de::Deserializer<'de>>(self, input: D) -> Result<Document, D::Error> {
        let value = input.deserialize_any(self)?;
        self.bytes_left
            .set(self.bytes_left.get().saturating_sub(value.own_bytes()));
        if self.bytes_left.get() == 0 {
            return Err(de::Error::custom("the value is too large"));
        }
        Ok(value)
    }
}

impl<'de> Visitor<'de> for Parsing<'_> {
    type Value = Document;

    fn expecting(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_unit<E>(self) -> Result<Document, E> {
        Ok(Document::Scalar(self.documents.read_null()))
    }

    fn visit_bool<E>(self, value: bool) -> Result<Document, E> {
        Ok(Document::Scalar(Datum::Boolean(value)))
    }

    fn visit_i64<E>(self, value: i64) -> Result<Document, E> {
        Ok(Document::Scalar(Datum::Integer(value)))
    }

    fn visit_u64<E>(self, value: u64) -> Result<Document, E> {
        Ok(Document::Scalar(
            i64::try_from(value).map_or(Datum::Float(value as f64), Datum::Integer),
        ))
    }

    fn visit_f64<E>(self, value: f64) -> Result<Document, E> {
        Ok(Document::Scalar(Datum::Float(value)))
    }

    fn visit_str<E>(self, value: &str) -> Result<Document, E> {
        Ok(Document::Scalar(value.into()))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut elements: A) -> Result<Document, A::Error> {
        let all: Result<_, _> = std::iter::from_fn(|| elements.next_element_seed(self).transpose()).collect();
        all.map(Document::Array)
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<Document, A::Error> {
        let mut all = Vec::new();
        while let Some(key) = entries.next_key()? {
            all.push((key, entries.next_value_seed(self)?));
        }
        Ok(Document::Object(without_repeated_keys(all)))
    }
}
