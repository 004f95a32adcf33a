//! Edge lists: text files with one relationship in each line, as SNAP, KONECT and NetworkX write them.
//!
//! Their comments are removed and their blanks become tabs, so that the reader of CSV can split the lines.

use std::io::{self, BufRead, BufReader, Cursor, Read};

use super::dialect::{Dialect, Format, Quote};
use super::error::{LayoutError, LoadError};
use super::guess::roles::{self, Roles};
use super::input::Input;
use super::table::Header;

pub(super) const WEIGHT: &str = "weight";
pub(super) const ENDS: [&str; 2] = ["source", "target"];
/// The reader of CSV refuses a longer line.
const MAX_LINE_BYTES: u64 = 17 << 20;

/// How the fields of a line are separated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Separation {
    /// Any number of blanks and tabs separates two fields.
    Blanks,
    /// One tab separates two fields, so a field may be empty. Blanks separate them in a line of numbers without a tab.
    Tabs,
    /// Another character separates two fields.
    Delimiter,
    /// The file is a table that begins with its header. It has no comments, and is read as it is.
    Table,
}

/// What the lines of an edge list show about it.
pub(super) struct Outline {
    pub separation: Separation,
    pub format: Format,
    /// The ends are followed by a dictionary of Python, as in `1 2 {'weight': 3}`.
    pub has_dictionaries: bool,
    pub begins_with_comment: bool,
    pub skipped_lines: u16,
    pub notes: Vec<String>,
}

impl Outline {
    pub(super) fn of(input: &Input, dialect: &Dialect) -> Result<Self, LoadError> {
        let mut text = BufReader::new(input.text(dialect.encoding, &Default::default())?);
        let (mut line, mut first, mut notes) = (Vec::new(), Vec::new(), Vec::new());
        let mut skipped_lines = dialect.skip_lines.unwrap_or(0);
        let (mut number, mut has_size_line, mut begins_with_comment) = (0_u64, false, false);
        while read_line(&mut text, &mut line).map_err(|source| input.unreadable(source))? {
            number += 1;
            has_size_line |= number == 1 && line.starts_with(b"%%MatrixMarket") && dialect.skip_lines.is_none();
            if number <= u64::from(skipped_lines) || line.trim_ascii().is_empty() {
                continue;
            }
            // The whole file would be one comment.
            if is_comment(&line) && line.trim_ascii_end().contains(&b'\r') {
                let text = "text whose lines end with a carriage return alone";
                return Err(input.misunderstood(LayoutError::Unsupported(text, "lines that end with a line feed")));
            }
            begins_with_comment |= is_comment(&line) && first.is_empty();
            if is_comment(&line) && !first.is_empty() {
                notes.push(format!(
                    "line {number} is skipped as a comment, like every line that begins with # or %"
                ));
                break;
            } else if !is_comment(&line) && std::mem::take(&mut has_size_line) {
                skipped_lines = u16::try_from(number).unwrap_or(u16::MAX);
            } else if !is_comment(&line) && first.is_empty() {
                first.clone_from(&line);
            }
        }

        let first = String::from_utf8_lossy(&first);
        let has_dictionaries = ends_with_dictionary(first.trim());
        let has_blanks = match dialect.delimiter {
            Some(delimiter) => delimiter == ' ',
            None => are_numbers(&first) && first.trim().contains(' ') || !first.contains([',', ';', '|', '\t']),
        };
        let known = Dialect {
            delimiter: (has_blanks || has_dictionaries).then_some('\t').or(dialect.delimiter),
            ..dialect.clone()
        };
        let decided = known.decide(first.as_bytes());
        let (format, _) = decided.map_err(|problem| input.misunderstood(problem))?;
        Ok(Outline {
            separation: match format.delimiter {
                _ if has_blanks => Separation::Blanks,
                b'\t' => Separation::Tabs,
                _ => Separation::Delimiter,
            },
            format,
            has_dictionaries,
            begins_with_comment,
            skipped_lines,
            notes,
        })
    }
}

/// Returns whether a line ends with a dictionary of Python, behind any delimiter that NetworkX may have been given.
fn ends_with_dictionary(line: &str) -> bool {
    let (ends, dictionary) = line.split_at(line.find('{').unwrap_or(line.len()));
    let is_dictionary = dictionary == "{}" || dictionary.starts_with("{'") && dictionary.ends_with('}');
    is_dictionary && ends.ends_with([' ', '\t', ',', ';', '|'])
}

/// Returns whether the first row names the columns. The second row shows what values look like.
pub(super) fn is_header(first: &Header, second: &Header, given: &Roles) -> bool {
    let is_name = |name: &String| name.parse::<usize>().is_err();
    let has_named_ends = given.start_column.iter().chain(&given.end_column).any(is_name);
    let stands_above_number = |(name, value): (&str, &str)| !are_numbers(name) && are_numbers(value);
    let has_no_number = !first.iter().any(are_numbers);
    has_named_ends
        || roles::has_ends(first)
        || has_no_number && first.iter().zip(second).skip(2).any(stands_above_number)
        || first
            .iter()
            .zip(second)
            .take(2)
            .filter(|pair| stands_above_number(*pair))
            .count()
            == 2
}

/// Returns the names of the columns of a file without a header. A third column of numbers is the weight.
pub(super) fn column_names(first: &Header) -> Header {
    let name = |index: usize| match index {
        0 | 1 => ENDS[index].to_owned(),
        2 if first.get(2).is_none_or(|text| text.is_empty() || are_numbers(text)) => WEIGHT.to_owned(),
        _ => format!("column_{}", index + 1),
    };
    (0..first.len().max(3)).map(name).collect()
}

pub(super) fn is_comment(line: &[u8]) -> bool {
    matches!(line.trim_ascii_start().first(), Some(b'#' | b'%'))
}

pub(super) fn are_numbers(text: &str) -> bool {
    let is_number = |word: &str| word.contains(|c: char| c.is_ascii_digit()) && word.parse::<f64>().is_ok();
    !text.trim().is_empty() && text.split_ascii_whitespace().all(is_number)
}

/// Reads a line of bounded length. Returns false at the end of the text.
pub(super) fn read_line(text: &mut impl BufRead, line: &mut Vec<u8>) -> io::Result<bool> {
    line.clear();
    let length = text.take(MAX_LINE_BYTES).read_until(b'\n', line)?;
    if length as u64 == MAX_LINE_BYTES {
        return Err(io::Error::other(format!("a line has more than {MAX_LINE_BYTES} bytes")));
    }
    Ok(length > 0)
}

/// The text of an edge list as CSV. A comment becomes an empty line, so that all lines keep their numbers.
pub(super) struct AsCsv<R> {
    text: BufReader<R>,
    separation: Separation,
    quote: Quote,
    line: Vec<u8>,
    converted: Cursor<Vec<u8>>,
}

impl<R: Read> AsCsv<R> {
    pub(super) fn new(text: R, separation: Separation, quote: Quote) -> Self {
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
            return converted.push(b'\n');
        }
        let has_blanks = match self.separation {
            Separation::Blanks => true,
            Separation::Tabs => !self.line.contains(&b'\t') && str::from_utf8(&self.line).is_ok_and(are_numbers),
            Separation::Delimiter | Separation::Table => false,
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
