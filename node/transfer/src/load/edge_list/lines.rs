//! The lines of an edge list as CSV.
//!
//! Comments are removed and blanks become tabs, so that the reader of CSV can split the lines.

use std::io::{self, BufRead, BufReader, Cursor, Read};

use crate::load::dialect::Quote;

/// The reader of CSV refuses a longer line.
const MAX_LINE_BYTES: usize = 17 << 20;

/// How the fields of a line are separated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::load) enum Separation {
    /// Any number of blanks and tabs separates two fields.
    Blanks,
    /// One tab separates two fields, so a field may be empty. Blanks separate them in a line of numbers without a tab.
    Tabs,
    /// Another character separates two fields.
    Delimiter,
}

pub(in crate::load) fn is_comment(line: &[u8]) -> bool {
    matches!(line.trim_ascii_start().first(), Some(b'#' | b'%'))
}

/// Returns whether a text consists of numbers between blanks.
pub(super) fn are_numbers(text: &str) -> bool {
    let is_number = |word: &str| word.contains(|c: char| c.is_ascii_digit()) && word.parse::<f64>().is_ok();
    !text.trim().is_empty() && text.split_ascii_whitespace().all(is_number)
}

/// Reads a line of bounded length, which ends with LF, CRLF or CR. Returns false at the end of the text.
pub(in crate::load) fn read_line(text: &mut impl BufRead, line: &mut Vec<u8>) -> io::Result<bool> {
    line.clear();
    while !matches!(line.last(), Some(b'\n' | b'\r')) {
        let buffer = text.fill_buf()?;
        if buffer.is_empty() {
            break;
        }
        let mut length = buffer.len();
        for end in [b'\n', b'\r'] {
            length = Cursor::new(&buffer[..length]).skip_until(end)?;
        }
        line.extend_from_slice(&buffer[..length]);
        text.consume(length);
        if line.len() > MAX_LINE_BYTES {
            return Err(io::Error::other(format!("a line has more than {MAX_LINE_BYTES} bytes")));
        }
    }
    if line.ends_with(b"\r") && text.fill_buf()?.starts_with(b"\n") {
        line.push(b'\n');
        text.consume(1);
    }
    Ok(!line.is_empty())
}

/// The text of an edge list as CSV. A comment becomes an empty line, so that all lines keep their numbers.
pub(in crate::load) struct AsCsv<R> {
    text: BufReader<R>,
    separation: Separation,
    quote: Quote,
    line: Vec<u8>,
    converted: Cursor<Vec<u8>>,
}

impl<R: Read> AsCsv<R> {
    pub(in crate::load) fn new(text: R, separation: Separation, quote: Quote) -> Self {
        AsCsv {
            text: BufReader::new(text),
            separation,
            quote,
            line: Vec::new(),
            converted: Cursor::default(),
        }
    }

    fn convert_line(&mut self) {
        self.converted.set_position(0);
        let converted = self.converted.get_mut();
        converted.clear();
        if is_comment(&self.line) {
            // After a line that ends with CR, a line feed alone would complete that line end.
            return converted.extend(b"\r\n");
        }
        let has_blanks = match self.separation {
            Separation::Blanks => true,
            Separation::Tabs => !self.line.contains(&b'\t') && str::from_utf8(&self.line).is_ok_and(are_numbers),
            Separation::Delimiter => false,
        };
        if !has_blanks {
            return converted.extend(&self.line);
        }
        let mut is_quoted = false;
        for &byte in self.line.trim_ascii() {
            let begins_field = matches!(converted.last(), None | Some(b'\t'));
            if self.quote == Quote::Character(byte) && (is_quoted || begins_field || converted.last() == Some(&byte)) {
                is_quoted = !is_quoted;
            }
            if is_quoted || !matches!(byte, b' ' | b'\t') {
                converted.push(byte);
            } else if !begins_field {
                converted.push(b'\t');
            }
        }
        converted.push(b'\n');
    }
}

impl<R: Read> Read for AsCsv<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.converted.fill_buf()?.is_empty() && read_line(&mut self.text, &mut self.line)? {
            self.convert_line();
        }
        self.converted.read(buffer)
    }
}
