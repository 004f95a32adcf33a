//! Finds the objects inside the outer lists and maps of a JSON file.
//!
//! Only the text of one object is held at a time, so a file of any size is read in little memory.

use std::io::{self, BufRead};

use super::invalid;
use super::lines::Lines;

/// A longer key of the outermost map is none of those that a reader asks for.
const MAX_KEY_BYTES: usize = 16;

pub(in crate::load) struct JsonValues {
    text: Lines,
    nesting: Nesting,
    /// So many lists and maps are around each object.
    depth: usize,
    /// If this is not empty, only the objects below these keys of the outermost map are read.
    keys: &'static [&'static str],
    /// The last string in the outermost map, with its opening quote.
    key: Vec<u8>,
    /// True until one of `keys` has had a list.
    lacks_list: bool,
    /// True if the last outer bracket has opened a map, in which strings are keys.
    is_in_map: bool,
    /// The text of the last object.
    pub object: Vec<u8>,
}

/// Follows the brackets and strings of JSON, one byte at a time.
#[derive(Default)]
struct Nesting {
    depth: usize,
    is_in_string: bool,
    is_escaped: bool,
}

impl Nesting {
    fn take(&mut self, byte: u8) {
        match byte {
            _ if self.is_escaped => self.is_escaped = false,
            b'\\' if self.is_in_string => self.is_escaped = true,
            b'"' => self.is_in_string = !self.is_in_string,
            _ if self.is_in_string => {}
            b'{' | b'[' => self.depth += 1,
            b'}' | b']' => self.depth = self.depth.saturating_sub(1),
            _ => {}
        }
    }
}

impl JsonValues {
    pub(in crate::load) fn new(text: Lines, depth: usize, keys: &'static [&'static str]) -> Self {
        JsonValues {
            text,
            nesting: Nesting::default(),
            depth,
            keys,
            key: Vec::new(),
            lacks_list: !keys.is_empty(),
            is_in_map: false,
            object: Vec::new(),
        }
    }

    /// Reads the next object, and returns the line in which it begins. Returns none at the end of the file.
    pub(in crate::load) fn next(&mut self) -> io::Result<Option<u64>> {
        self.text.begin_entity();
        while let Some(&byte) = self.text.fill_buf()?.first() {
            let (line, depth) = (self.text.line, self.nesting.depth);
            let is_expected = match byte {
                _ if self.nesting.is_in_string || byte.is_ascii_whitespace() => true,
                b'{' | b'[' if depth == self.depth => {
                    self.read_object()?;
                    if self.is_wanted() {
                        return Ok(Some(line));
                    }
                    self.text.begin_entity();
                    continue;
                }
                b'{' | b'[' => {
                    self.is_in_map = byte == b'{';
                    self.lacks_list &= depth != 1 || !self.is_wanted();
                    true
                }
                b',' | b':' => true,
                b'}' | b']' => depth > 0,
                b'"' if depth == 1 && self.depth > 1 => {
                    self.key.clear();
                    true
                }
                _ => byte == b'"' && depth > 0 && self.is_in_map || depth > 0 && !self.is_wanted(),
            };
            if !is_expected {
                return Err(invalid(format!(
                    "line {line} of this JSON file has text that is neither a node nor a relationship"
                )));
            }
            self.nesting.take(byte);
            if self.nesting.is_in_string && depth == 1 && self.key.len() < MAX_KEY_BYTES {
                self.key.push(byte);
            }
            self.text.consume(1);
        }
        match self.nesting.depth {
            0 if self.lacks_list => Err(invalid(format!(
                "the JSON object has no list named {}: convert it to node-link JSON, or read it with apoc.load.json",
                self.keys.join(" or ")
            ))),
            0 => Ok(None),
            _ => Err(self.cut_short()),
        }
    }

    fn is_wanted(&self) -> bool {
        let key = self.key.get(1..).unwrap_or_default();
        self.keys.is_empty() || self.keys.iter().any(|wanted| wanted.as_bytes() == key)
    }

    fn read_object(&mut self) -> io::Result<()> {
        self.object.clear();
        loop {
            let buffer = self.text.fill_buf()?;
            if buffer.is_empty() {
                return Err(self.cut_short());
            }
            let last = buffer.iter().position(|byte| {
                self.nesting.take(*byte);
                self.nesting.depth == self.depth
            });
            let length = last.map_or(buffer.len(), |last| last + 1);
            self.object.extend(&buffer[..length]);
            self.text.consume(length);
            if last.is_some() {
                return Ok(());
            }
        }
    }

    fn cut_short(&self) -> io::Error {
        invalid(format!(
            "the JSON is not complete at its end in line {}: export it again",
            self.text.line
        ))
    }
}
