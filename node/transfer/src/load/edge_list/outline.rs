//! Reads the lines of an edge list once, to find its separator and what its comments declare.
//!
//! KONECT and Matrix Market name their format in the first line. <http://konect.cc/>,
//! <https://math.nist.gov/MatrixMarket/formats.html>

use std::io::BufReader;
use std::sync::LazyLock;

use regex::Regex;

use super::lines::{Separation, are_numbers, is_comment, read_line};
use crate::load::dialect::{DELIMITERS, Dialect, Format};
use crate::load::error::{LayoutError, LoadError, excerpt};
use crate::load::input::Input;
use crate::load::pattern;

/// A header is looked for in so many lines.
const FIRST_LINES: usize = 10;

/// A line with its number.
pub(super) type Line = (u64, String);

/// What the lines of an edge list show about it.
#[derive(Default)]
pub(super) struct Outline {
    /// The first lines that are neither empty nor comments.
    pub first_lines: Vec<Line>,
    /// The number of all such lines.
    pub line_count: u64,
    /// The last comment before them.
    pub comment: Option<Line>,
    /// The number of the first comment after the first of them.
    pub late_comment: Option<u64>,
    pub skipped_lines: u16,
    /// The default labels of the ends, if the file declares two kinds of nodes.
    pub end_labels: Option<[&'static str; 2]>,
    /// True if the first line names the format, so that the file has no header.
    pub has_banner: bool,
}

impl Outline {
    pub(super) fn of(input: &Input, dialect: &Dialect) -> Result<Self, LoadError> {
        let mut text = BufReader::new(input.text(dialect.encoding, &Default::default())?);
        let mut outline = Outline {
            skipped_lines: dialect.skip_lines.unwrap_or(0),
            ..Outline::default()
        };
        let (mut line, mut number, mut banner) = (Vec::new(), 0_u64, None);
        let is_filler = |byte: &u8| byte.is_ascii_whitespace() || DELIMITERS.contains(&char::from(*byte));
        while read_line(&mut text, &mut line).map_err(|source| input.unreadable(source))? {
            number += 1;
            let numbered = || {
                (
                    number,
                    String::from_utf8_lossy(&line).trim_end_matches(['\r', '\n']).to_owned(),
                )
            };
            if number <= u64::from(outline.skipped_lines) || line.iter().all(is_filler) {
                continue;
            } else if !is_comment(&line) {
                outline.line_count += 1;
                if outline.first_lines.len() < FIRST_LINES {
                    outline.first_lines.push(numbered());
                }
            } else if outline.line_count > 0 {
                outline.late_comment.get_or_insert(number);
            } else {
                banner.get_or_insert_with(|| numbered().1.to_ascii_lowercase());
                outline.comment = Some(numbered());
            }
        }
        let applied = outline.apply_banner(&banner.unwrap_or_default());
        applied.map_err(|problem| input.misunderstood(problem))?;
        Ok(outline)
    }

    /// Applies the first comment, if it names a format. The Network Repository writes `%MatrixMarket` with a single `%`.
    fn apply_banner(&mut self, comment: &str) -> Result<(), LayoutError> {
        let words = comment.trim_start().strip_prefix('%').unwrap_or_default();
        match Vec::from_iter(words.trim_start_matches('%').split_ascii_whitespace())[..] {
            ["bip", ..] => self.end_labels = Some(["Left", "Right"]),
            ["sym" | "asym", ..] => {}
            ["matrixmarket", _, "array", ..] => {
                return Err(LayoutError::Unsupported(
                    "a dense matrix",
                    "the coordinate format of Matrix Market",
                ));
            }
            ["matrixmarket", ..] => self.skip_size_line()?,
            _ => return Ok(()),
        }
        self.has_banner = true;
        Ok(())
    }

    /// Skips the line in which a matrix gives the numbers of its rows, columns and entries.
    fn skip_size_line(&mut self) -> Result<(), LayoutError> {
        let Some([rows, columns, entries]) = self.first_integers().and_then(|sizes| <[u64; 3]>::try_from(sizes).ok())
        else {
            return Ok(());
        };
        let (number, _) = self.first_lines.remove(0);
        self.line_count -= 1;
        if entries != self.line_count {
            return Err(LayoutError::MatrixSize {
                line: number,
                declared: entries,
                found: self.line_count,
            });
        }
        self.skipped_lines = u16::try_from(number).unwrap_or(u16::MAX);
        self.end_labels = (rows != columns).then_some(["Row", "Column"]);
        Ok(())
    }

    /// Returns the fields of the first line, if they are all natural numbers.
    pub(super) fn first_integers(&self) -> Option<Vec<u64>> {
        fields(&self.first_lines.first()?.1)
            .map(|field| field.parse().ok())
            .collect()
    }

    fn first_line(&self) -> &str {
        self.first_lines.first().map_or("", |(_, line)| line)
    }

    /// Returns whether the ends are followed by a dictionary of Python, as in `1 2 {'weight': 3}`.
    pub(super) fn has_dictionaries(&self) -> bool {
        let line = self.first_line().trim();
        let (ends, dictionary) = line.split_at(line.find('{').unwrap_or(line.len()));
        let is_dictionary = dictionary == "{}" || dictionary.starts_with("{'") && dictionary.ends_with('}');
        is_dictionary && (ends.ends_with(' ') || ends.ends_with(DELIMITERS))
    }

    /// Decides how the fields of a line are separated.
    pub(super) fn format(&self, dialect: &Dialect) -> Result<(Separation, Format), LayoutError> {
        // Two ids between blanks are followed by a comma or the like, as in `1 2 0,5`.
        static MIXED: LazyLock<Regex> =
            LazyLock::new(|| pattern(r"^\s*(\d+ +\d+( [^\t]*)?[,;|]|[^,;|\t]+ [^,;|\t]+ -?\d+,\d+( |$))"));
        static TUPLE: LazyLock<Regex> = LazyLock::new(|| pattern(r"^\s*[\[(][^\])]*,"));
        // A spreadsheet with decimal commas writes `1;2;0,5`.
        static SEMICOLONS: LazyLock<Regex> = LazyLock::new(|| pattern(r"^[^,;|\t]+;[^,;|\t]+;[^|\t]*\d,\d"));
        let first = self.first_line();
        if dialect.delimiter.is_none() && MIXED.is_match(first) {
            let delimiter = first.chars().find(|c| DELIMITERS.contains(c)).unwrap_or(',');
            return Err(LayoutError::ambiguous(
                format!("the line {:?} has two possible delimiters", excerpt(first)),
                "blanks separate its fields, add --delimiter ' '",
                &format!("its first id has blanks, add --delimiter '{delimiter}'"),
            ));
        }
        if dialect.delimiter.is_none() && TUPLE.is_match(first) {
            return Err(LayoutError::ambiguous(
                format!("the line {:?} has a comma inside brackets", excerpt(first)),
                "it is a list or a tuple, write the ids without brackets",
                "the brackets are part of the ids, add --delimiter",
            ));
        }
        let has_blanks = match dialect.delimiter {
            Some(delimiter) => delimiter == ' ',
            None => are_numbers(first) && first.trim().contains(' ') || !first.contains(DELIMITERS),
        };
        let known = Dialect {
            delimiter: has_blanks
                .then_some('\t')
                .or(dialect.delimiter)
                .or(SEMICOLONS.is_match(first).then_some(';')),
            ..dialect.clone()
        };
        let (format, _) = known.decide(first.as_bytes())?;
        let separation = match format.delimiter {
            _ if has_blanks => Separation::Blanks,
            b'\t' => Separation::Tabs,
            _ => Separation::Delimiter,
        };
        Ok((separation, format))
    }
}

/// Splits a line at its likeliest delimiter, or at blanks if it has none.
pub(super) fn fields(line: &str) -> impl Iterator<Item = &str> {
    let separator = ['\t', ';', '|', ','].into_iter().find(|own| line.contains(*own));
    let fields = line
        .split(separator.unwrap_or(' '))
        .map(|field| field.trim().trim_matches('"'));
    fields.filter(|field| !field.is_empty())
}
