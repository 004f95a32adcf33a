//! Tables in which each record names its own values: the objects of JSON, and the edge lists of NetworkX.
//!
//! The columns are the keys of all records, so the whole file is read once to find them.

use std::collections::BTreeMap;
use std::fmt;
use std::io::{self, BufReader, Read};
use std::sync::LazyLock;

use kotoba_import::rows::Problem;
use kotoba_proto::v1::Value;
use kotoba_proto::value::from_json;
use regex::{Regex, bytes};
use serde::Deserializer;
use serde::de::{MapAccess, Visitor};
use serde_json::Value as Json;

use super::cells::{Cell, CellReader};
use super::document::json_values::JsonValues;
use super::document::lines::Lines;
use super::edge_list::ENDS;
use super::edge_list::lines::{is_comment, read_line};
use super::error::RowError;
use super::field::brackets;
use super::field::warning::has_large_integer;
use super::pattern;
use super::rows::ReadRow;
use super::table::Header;

const MAX_KEYS: usize = 65_536;

/// The keys and values of a line, in their written order.
type Entries = Vec<(String, Json)>;

/// How the records of a file are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RecordSyntax {
    JsonLines,
    JsonArray,
    /// The list `nodes` of node-link JSON.
    Nodes,
    /// The same list, in which each node gets its position as the key `id`.
    NumberedNodes,
    /// The list `links` or `edges` of node-link JSON.
    Links,
    /// Two ids are followed by a dictionary of Python.
    NetworkX,
}

impl RecordSyntax {
    /// Returns the columns that come before the keys of the records.
    pub(super) fn first_columns(self) -> &'static [&'static str] {
        match self {
            Self::NetworkX => &ENDS,
            Self::NumberedNodes => &["id"],
            Self::JsonLines | Self::JsonArray | Self::Nodes | Self::Links => &[],
        }
    }
}

/// The text of the records.
enum Text {
    /// This has the last line too.
    Lines(BufReader<Box<dyn Read + Send>>, Vec<u8>),
    Objects(JsonValues),
}

pub(super) struct RecordRows {
    text: Text,
    syntax: RecordSyntax,
    positions: BTreeMap<String, usize>,
    /// The number of the last line, or of the last object in a list.
    number: u64,
}

impl RecordRows {
    pub(super) fn new<'a>(
        text: Box<dyn Read + Send>,
        syntax: RecordSyntax,
        keys: impl Iterator<Item = &'a str>,
    ) -> io::Result<Self> {
        let text = match syntax {
            RecordSyntax::JsonLines | RecordSyntax::NetworkX => Text::Lines(BufReader::new(text), Vec::new()),
            RecordSyntax::JsonArray => Text::Objects(JsonValues::new(Lines::new(text)?, 1, &[])),
            RecordSyntax::Nodes | RecordSyntax::NumberedNodes => {
                Text::Objects(JsonValues::new(Lines::new(text)?, 2, &["nodes"]))
            }
            RecordSyntax::Links => Text::Objects(JsonValues::new(Lines::new(text)?, 2, &["links", "edges"])),
        };
        Ok(RecordRows {
            text,
            syntax,
            positions: keys.map(str::to_owned).zip(0..).collect(),
            number: 0,
        })
    }

    /// Reads all records, and adds their new keys to a header. Returns the problem of the first bad record.
    pub(super) fn extend_header(mut self, header: &mut Header) -> io::Result<Option<String>> {
        let mut problem = None;
        while let Some(entries) = self.next_entries()? {
            problem = problem.or_else(|| entries.as_ref().err().cloned());
            for (key, _) in entries.unwrap_or_default() {
                self.positions.entry(key).or_insert_with_key(|key| {
                    header.push_field(key);
                    header.len() - 1
                });
            }
            if header.len() > MAX_KEYS {
                return Err(io::Error::other(format!("the lines have more than {MAX_KEYS} keys")));
            }
        }
        Ok(problem)
    }

    fn next_entries(&mut self) -> io::Result<Option<Result<Entries, String>>> {
        match &mut self.text {
            Text::Lines(text, line) => {
                let is_networkx = self.syntax == RecordSyntax::NetworkX;
                while read_line(text, line)? {
                    self.number += 1;
                    match line.trim_ascii() {
                        [] => {}
                        line if !is_networkx => return Ok(Some(json_entries(line))),
                        line if is_comment(line) => {}
                        line => return Ok(Some(networkx_entries(line))),
                    }
                }
                Ok(None)
            }
            Text::Objects(values) => {
                if values.next()?.is_none() {
                    return Ok(None);
                }
                let mut entries = json_entries(&values.object);
                if let (RecordSyntax::NumberedNodes, Ok(entries)) = (self.syntax, &mut entries) {
                    entries.push(("id".to_owned(), self.number.into()));
                }
                self.number += 1;
                Ok(Some(entries))
            }
        }
    }
}

impl CellReader for RecordRows {
    fn next(&mut self, cells: &mut Vec<Cell>) -> io::Result<Option<ReadRow>> {
        let Some(mut entries) = self.next_entries()? else {
            return Ok(None);
        };
        cells.resize(self.positions.len(), Ok(Value::null()));
        for (key, json) in entries.iter_mut().flat_map(std::mem::take) {
            let changed = || io::Error::other("the file was changed during the load");
            cells[*self.positions.get(&key).ok_or_else(changed)?] = Ok(from_json(json));
        }
        Ok(Some((self.number, entries.map(drop).map_err(RowError::Entity))))
    }
}

fn json_entries(line: &[u8]) -> Result<Entries, String> {
    static NOT_FINITE: LazyLock<bytes::Regex> = LazyLock::new(|| pattern(r"[:,\[]\s*-?(NaN|Infinity)\s*[,\]}]"));
    if has_large_integer(line) {
        return Err("an integer has more than 64 bits: write it as a string".to_owned());
    }
    let mut json = serde_json::Deserializer::from_slice(line);
    let entries = json
        .deserialize_map(InOrder)
        .and_then(|entries| json.end().map(|()| entries));
    entries.map_err(|error| {
        if error.is_syntax() && NOT_FINITE.is_match(line) {
            return "JSON has no NaN or Infinity: write null instead (allow_nan=False makes Python refuse them)".into();
        }
        format!("the record is not a JSON object: {error}")
    })
}

/// Reads an object without sorting its keys, because the first column may be the id.
struct InOrder;

impl<'de> Visitor<'de> for InOrder {
    type Value = Entries;

    fn expecting(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut object: A) -> Result<Entries, A::Error> {
        std::iter::from_fn(|| object.next_entry().transpose()).collect()
    }
}

fn networkx_entries(line: &[u8]) -> Result<Entries, String> {
    let line = str::from_utf8(line).map_err(|_| RowError::from(Problem::NotUtf8).to_string())?;
    let (ends, dictionary) = line.split_at(line.find('{').unwrap_or(line.len()));
    let ends = ends.trim_end_matches(' ');
    let ends = match ends.chars().next_back() {
        Some(delimiter @ ('\t' | ',' | ';' | '|')) if ends.matches(delimiter).count() == ENDS.len() => {
            Vec::from_iter(ends.split_terminator(delimiter).map(str::trim))
        }
        _ => Vec::from_iter(ends.split_ascii_whitespace()),
    };
    let entries = python_as_json(dictionary).and_then(|json| json_entries(json.as_bytes()).ok());
    let Some(mut entries) = entries.filter(|_| ends.len() == ENDS.len()) else {
        return Err(
            "the line is not two ids and a dictionary of plain values (ids with blanks need another delimiter, such \
             as a tab)"
                .to_owned(),
        );
    };
    for (key, id) in ENDS.into_iter().zip(ends) {
        if entries.iter().any(|(own, _)| own == key) {
            return Err(format!(
                "the dictionary has the key {key:?}, which is the name of an end"
            ));
        }
        entries.push((key.to_owned(), id.into()));
    }
    Ok(entries)
}

/// Rewrites the quotes, constants and tuples of a Python literal. Whatever else JSON lacks stays, and is refused later.
fn python_as_json(mut rest: &str) -> Option<String> {
    // NumPy 2 prints its scalars as `np.float64(0.5)` and `np.True_`.
    static NUMPY: LazyLock<Regex> = LazyLock::new(|| pattern(r"np\.(?:(?:float|u?int)\d+\(([^()]*)\)|(True|False)_)"));
    let mut json = String::new();
    let constants = |text: &str| {
        NUMPY
            .replace_all(text, "${1}${2}")
            .replace("True", "true")
            .replace("False", "false")
            .replace("None", "null")
            .replace(",)", ")")
            .replace('(', "[")
            .replace(')', "]")
    };
    while let Some(opening) = rest.find(['\'', '"']) {
        json += &constants(&rest[..opening]);
        let (string, behind) = brackets::quoted(&rest[opening..])?;
        json += &Json::from(string).to_string();
        rest = behind;
    }
    Some(json + &constants(rest))
}
