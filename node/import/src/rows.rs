//! Text as rows of fields, by RFC 4180 and no more leniently: a quote that is not closed would hide all rows behind it.
//!
//! [`Style`] says what becomes of blanks and of empty rows.

use std::io::{self, Read};

use csv::StringRecord;
use memchr::{memchr_iter, memchr2, memchr3};

/// Longer than any row that members take; a quote that is not closed is given up here.
const MAX_ROW_BYTES: usize = 16 << 20;
/// Four times the columns of a spreadsheet.
const MAX_FIELDS: usize = 1 << 16;
const FIRST_BUFFER_BYTES: usize = 1 << 20;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Format {
    pub delimiter: u8,
    pub quote: Quote,
    pub style: Style,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Quote {
    /// Quotes are ordinary characters.
    None,
    Character(u8),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Style {
    /// Blanks around a field are not part of it, unless it is quoted or nothing in the file is. A row of empty fields
    /// is passed over.
    Spreadsheet,
    /// Blanks are kept. A row of empty fields is passed over, and so is a line of blanks.
    Exact,
    /// As in Neo4j's `LOAD CSV`, blanks are kept, and only an empty line is passed over. Inside quotes, a backslash
    /// can escape a quote or a backslash.
    Neo4j,
}

/// Why a line is not a row.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Problem {
    #[error("the text is not UTF-8: save the file as UTF-8")]
    NotUtf8,
    #[error("the quote before {0:?} is not closed")]
    NotClosed(String),
    #[error("{0:?} follows a closing quote: write a quote inside a field twice")]
    BehindQuote(String),
    #[error("the row has more than {0} bytes: is there a quote that is not closed?")]
    TooLong(usize),
    #[error("the row has more than {0} fields")]
    TooWide(usize),
}

/// Reads rows one after the other.
pub struct Rows<R> {
    input: R,
    format: Format,
    /// Text that was read; that before `at` is done with.
    buffer: Vec<u8>,
    at: usize,
    ended: bool,
    /// Of `at`, from 1 on.
    line: u64,
    /// The line at `at` was reported as bad. It is passed over only if reading goes on, since it may have no end.
    is_at_bad_line: bool,
    /// For each field of the last row, this says whether it had quotes.
    quoted: Vec<bool>,
}

/// What is next in a file.
#[derive(Debug, PartialEq)]
pub enum Next {
    Row { line: u64 },
    Bad { line: u64, problem: Problem },
    End,
}

/// What the text at a place holds.
enum Split {
    /// A row of so many bytes, its end included.
    Row(usize),
    /// Its end is not read yet.
    Unfinished,
    Bad(Problem),
}

/// Where a field ends: the next begins so many bytes on, or the next row does.
enum FieldEnd {
    Field(usize),
    Row(usize),
}

impl<R: Read> Rows<R> {
    /// `at` is behind what was read to recognise the format.
    pub fn new(input: R, format: Format) -> Self {
        Rows {
            input,
            format,
            buffer: Vec::new(),
            at: 0,
            ended: false,
            line: 1,
            is_at_bad_line: false,
            quoted: Vec::new(),
        }
    }

    /// The text at the beginning, as far as it is read at once, to recognise its format by.
    pub fn beginning(&mut self) -> io::Result<&[u8]> {
        if self.buffer.is_empty() {
            self.read_on()?;
        }
        Ok(&self.buffer[self.at..])
    }

    /// Sets what was recognised, and passes over so many bytes that are no rows.
    pub fn begin(&mut self, format: Format, passed_over: usize) {
        self.format = format;
        self.pass(passed_over.min(self.buffer.len() - self.at));
    }

    /// Reads the next row.
    pub fn next(&mut self, record: &mut StringRecord) -> io::Result<Next> {
        if std::mem::take(&mut self.is_at_bad_line) {
            self.pass_line()?;
        }
        loop {
            let rest = &self.buffer[self.at..];
            if rest.is_empty() && self.ended {
                return Ok(Next::End);
            }
            let line = self.line;
            match split(rest, self.ended, self.format, record, &mut self.quoted) {
                Split::Row(bytes) => {
                    self.pass(bytes);
                    if !self.passes_over(record) {
                        return Ok(Next::Row { line });
                    }
                }
                Split::Unfinished if rest.len() < MAX_ROW_BYTES => self.read_on()?,
                Split::Unfinished => {
                    let problem = Problem::TooLong(MAX_ROW_BYTES);
                    self.is_at_bad_line = true;
                    return Ok(Next::Bad { line, problem });
                }
                Split::Bad(problem) => {
                    self.is_at_bad_line = true;
                    return Ok(Next::Bad { line, problem });
                }
            }
        }
    }

    fn passes_over(&self, record: &StringRecord) -> bool {
        let is_one_plain_field = self.quoted == [false];
        let is_empty = record.iter().all(str::is_empty);
        match self.format.style {
            Style::Spreadsheet => is_empty,
            Style::Exact => is_empty || is_one_plain_field && record[0].trim().is_empty(),
            Style::Neo4j => is_empty && is_one_plain_field,
        }
    }

    pub fn was_quoted(&self, field: usize) -> bool {
        self.quoted[field]
    }

    fn pass(&mut self, bytes: usize) {
        let passed = &self.buffer[self.at..self.at + bytes];
        let feeds = memchr_iter(b'\n', passed).count();
        // Lines of old Macintosh files end with a carriage return alone.
        self.line += feeds.max(usize::from(passed.ends_with(b"\r"))) as u64;
        self.at += bytes;
    }

    /// Passes over one line, whatever it holds.
    pub fn pass_line(&mut self) -> io::Result<()> {
        loop {
            let rest = &self.buffer[self.at..];
            let end = memchr2(b'\n', b'\r', rest).and_then(|end| end_at(rest, end, self.ended, self.format));
            if let Some(FieldEnd::Row(bytes) | FieldEnd::Field(bytes)) = end {
                self.pass(bytes);
                return Ok(());
            }
            let all = rest.len();
            if self.ended {
                self.pass(all);
                return Ok(());
            }
            if all >= MAX_ROW_BYTES {
                // The last byte may be the end of the line.
                self.pass(all - 1);
            }
            self.read_on()?;
        }
    }

    /// Reads as much again as is held, so that a long row is not looked through more than a few times.
    fn read_on(&mut self) -> io::Result<()> {
        self.buffer.drain(..self.at);
        self.at = 0;
        let wanted = self.buffer.len().max(FIRST_BUFFER_BYTES) as u64;
        let read = self.input.by_ref().take(wanted).read_to_end(&mut self.buffer)?;
        self.ended = (read as u64) < wanted;
        Ok(())
    }
}

fn split(text: &[u8], is_last: bool, format: Format, record: &mut StringRecord, had_quotes: &mut Vec<bool>) -> Split {
    record.clear();
    had_quotes.clear();
    let mut at = 0;
    loop {
        let opening = quoted_at(&text[at..], format);
        had_quotes.push(opening.is_some());
        let field = match opening {
            Some((opened, quote)) => quoted(&text[at..], opened, quote, is_last, format, record),
            None => plain(&text[at..], is_last, format, record),
        };
        match field {
            Ok(Some(FieldEnd::Field(_))) if record.len() >= MAX_FIELDS => {
                return Split::Bad(Problem::TooWide(MAX_FIELDS));
            }
            Ok(Some(FieldEnd::Field(bytes))) => at += bytes,
            Ok(Some(FieldEnd::Row(bytes))) => return Split::Row(at + bytes),
            Ok(None) => return Split::Unfinished,
            Err(problem) => return Split::Bad(problem),
        }
    }
}

/// Where the text of a quoted field begins, if this is one.
fn quoted_at(text: &[u8], format: Format) -> Option<(usize, u8)> {
    let Quote::Character(quote) = format.quote else {
        return None;
    };
    let blanks = match format.style {
        Style::Spreadsheet => blanks(text, format),
        Style::Exact | Style::Neo4j => 0,
    };
    (text.get(blanks) == Some(&quote)).then_some((blanks + 1, quote))
}

fn blanks(text: &[u8], format: Format) -> usize {
    let is_blank = |byte: &u8| matches!(byte, b' ' | b'\t') && *byte != format.delimiter;
    text.iter().take_while(|byte| is_blank(byte)).count()
}

/// Adds a field that is not quoted; none where its end is not read yet.
fn plain(text: &[u8], is_last: bool, format: Format, record: &mut StringRecord) -> Result<Option<FieldEnd>, Problem> {
    let Some(end) = memchr3(format.delimiter, b'\n', b'\r', text) else {
        if !is_last {
            return Ok(None);
        }
        push(text, format, record)?;
        return Ok(Some(FieldEnd::Row(text.len())));
    };
    let ended = end_at(text, end, is_last, format);
    if ended.is_some() {
        push(&text[..end], format, record)?;
    }
    Ok(ended)
}

fn push(field: &[u8], format: Format, record: &mut StringRecord) -> Result<(), Problem> {
    let field = std::str::from_utf8(field).map_err(|_| Problem::NotUtf8)?;
    let is_blank = |character| matches!(character, ' ' | '\t') && character != char::from(format.delimiter);
    record.push_field(match format.quote {
        Quote::Character(_) if format.style == Style::Spreadsheet => field.trim_matches(is_blank),
        // Without quotes nothing could keep them, so they belong to the text.
        Quote::Character(_) | Quote::None => field,
    });
    Ok(())
}

/// Adds a field whose text begins at `opened`.
fn quoted(
    text: &[u8],
    opened: usize,
    quote: u8,
    is_last: bool,
    format: Format,
    record: &mut StringRecord,
) -> Result<Option<FieldEnd>, Problem> {
    let mut field = Vec::new();
    let mut at = opened;
    let escape = if format.style == Style::Neo4j { b'\\' } else { quote };
    let closed = loop {
        let Some(length) = memchr2(quote, escape, &text[at..]) else {
            return match is_last {
                true => Err(Problem::NotClosed(beginning(&text[opened..]))),
                false => Ok(None),
            };
        };
        field.extend_from_slice(&text[at..at + length]);
        at += length + 1;
        let is_backslash = text[at - 1] != quote;
        match text.get(at) {
            Some(next) if *next == quote || is_backslash && *next == escape => {
                field.push(*next);
                at += 1;
            }
            None if !is_last => return Ok(None),
            _ if is_backslash => field.push(escape),
            _ => break at,
        }
    };
    let end = closed + blanks(&text[closed..], format);
    let ended = match text.get(end) {
        None if is_last => Some(FieldEnd::Row(end)),
        None => None,
        Some(byte) if *byte == format.delimiter || matches!(byte, b'\n' | b'\r') => end_at(text, end, is_last, format),
        Some(_) => return Err(Problem::BehindQuote(beginning(&text[end..]))),
    };
    if ended.is_some() {
        record.push_field(std::str::from_utf8(&field).map_err(|_| Problem::NotUtf8)?);
    }
    Ok(ended)
}

/// What ends at a delimiter or at the end of a line; none where it cannot be told yet.
fn end_at(text: &[u8], end: usize, is_last: bool, format: Format) -> Option<FieldEnd> {
    match (text[end], text.get(end + 1)) {
        (byte, _) if byte == format.delimiter => Some(FieldEnd::Field(end + 1)),
        (b'\r', Some(b'\n')) => Some(FieldEnd::Row(end + 2)),
        (b'\r', None) if !is_last => None,
        _ => Some(FieldEnd::Row(end + 1)),
    }
}

/// Enough of a text to find it.
fn beginning(text: &[u8]) -> String {
    const SHOWN: usize = 24;
    let line = text
        .split(|byte| matches!(byte, b'\n' | b'\r'))
        .next()
        .unwrap_or_default();
    String::from_utf8_lossy(line).chars().take(SHOWN).collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const FORMAT: Format = Format {
        delimiter: b',',
        quote: Quote::Character(b'"'),
        style: Style::Spreadsheet,
    };

    /// Gives as little at a time as a reader may.
    struct Drops<'a>(&'a [u8], usize);

    impl Read for Drops<'_> {
        fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
            let length = self.1.min(self.0.len()).min(buffer.len());
            buffer[..length].copy_from_slice(&self.0[..length]);
            self.0 = &self.0[length..];
            Ok(length)
        }
    }

    /// Each row with its line, or what is wrong with it.
    fn read(text: &[u8], format: Format) -> Vec<String> {
        let mut rows = Rows::new(Drops(text, 3), format);
        let mut record = StringRecord::new();
        let mut read = Vec::new();
        loop {
            read.push(match rows.next(&mut record).unwrap() {
                Next::Row { line } => format!("{line}: {}", record.iter().collect::<Vec<_>>().join("|")),
                Next::Bad { line, problem } => format!("{line}: {problem}"),
                Next::End => return read,
            });
        }
    }

    #[test]
    fn ordinary_files_are_read_whatever_ends_their_lines() {
        for end in ["\n", "\r\n", "\r"] {
            let text = format!("id,name{end}1,\"Babbage, Charles\"{end}{end}2, Mira {end} 3 , \"a \"\"b\"\"\" ");
            let expected = ["1: id|name", "2: 1|Babbage, Charles", "4: 2|Mira", "5: 3|a \"b\""];
            assert_eq!(read(text.as_bytes(), FORMAT), expected, "{end:?}");
        }
    }

    #[test]
    fn a_quoted_text_keeps_its_blanks_and_lines() {
        assert_eq!(read(b"1,\" a\n b \"\n2,x\n", FORMAT), ["1: 1| a\n b ", "3: 2|x"]);
    }

    #[test]
    fn where_nothing_is_quoted_blanks_belong_to_the_text() {
        let unquoted = Format {
            quote: Quote::None,
            ..FORMAT
        };
        assert_eq!(read(b"1, a \n2,\"b\"\n", unquoted), ["1: 1| a ", "2: 2|\"b\""]);
    }

    #[test]
    fn rows_of_nothing_are_passed_over() {
        assert_eq!(read(b"id,name\n,\n  \n1,a\n,,,\n\n", FORMAT), ["1: id|name", "4: 1|a"]);
        assert!(read(b"", FORMAT).is_empty());
    }

    #[test]
    fn wrong_quotes_are_told_with_their_line_and_cost_no_other_row() {
        let told = read(b"1,ok\n2,\"5 o'clock\n3,tea\n4,cake\n", FORMAT);
        assert_eq!(
            (told[0].as_str(), told[2].as_str(), told[3].as_str()),
            ("1: 1|ok", "3: 3|tea", "4: 4|cake")
        );
        assert!(told[1].starts_with("2: ") && told[1].contains("5 o'clock"), "{told:?}");
        let inside = b"1,\"he said \\\"hi\\\" twice\"\n2,\"3\" pipe\"\n3,\"Foo\" and more\n4,3\" pipe\n";
        let told = read(inside, FORMAT);
        assert!(
            told[0].contains("hi") && told[1].contains("pipe") && told[2].contains("and more"),
            "{told:?}"
        );
        assert_eq!(told[3], "4: 4|3\" pipe");
        let apostrophes = Format {
            quote: Quote::Character(b'\''),
            ..FORMAT
        };
        assert!(read(b"1,'Crohn's colitis'\n", apostrophes)[0].contains("s colitis"));
    }

    #[test]
    fn text_that_is_not_utf_8_spoils_its_row_alone() {
        let told = read(b"1,a\n2,M\xfcller\n3,b\n", FORMAT);
        assert_eq!((told[0].as_str(), told[2].as_str()), ("1: 1|a", "3: 3|b"));
        assert!(told[1].starts_with("2: ") && told[1].contains("UTF-8"), "{told:?}");
    }

    #[test]
    fn a_quote_that_is_never_closed_is_given_up_in_little_memory() {
        let endless = io::Cursor::new(b"1,\"x\n2,y\n".to_vec()).chain(io::repeat(b'z').take(200 << 20));
        let mut rows = Rows::new(endless, FORMAT);
        let mut record = StringRecord::new();
        let first = rows.next(&mut record).unwrap();
        assert!(
            matches!(
                first,
                Next::Bad {
                    line: 1,
                    problem: Problem::TooLong(_)
                }
            ),
            "{first:?}"
        );
        assert_eq!(rows.next(&mut record).unwrap(), Next::Row { line: 2 });
        assert!(rows.buffer.capacity() <= 4 * MAX_ROW_BYTES);
    }

    #[test]
    fn a_bad_row_costs_one_line_whatever_ends_lines() {
        for end in ["\n", "\r\n", "\r"] {
            let told = read(format!("1,\"a\"b{end}2,c{end}").as_bytes(), FORMAT);
            assert_eq!(told[1..], ["2: 2|c"], "{end:?}");
        }
    }

    #[test]
    fn a_line_without_an_end_is_refused_at_once() {
        for (byte, problem) in [
            (b'x', Problem::TooLong(MAX_ROW_BYTES)),
            (b',', Problem::TooWide(MAX_FIELDS)),
        ] {
            let next = Rows::new(io::repeat(byte), FORMAT).next(&mut StringRecord::new());
            assert_eq!(next.unwrap(), Next::Bad { line: 1, problem });
        }
    }

    proptest! {
        /// What a careful program writes comes back as it was.
        #[test]
        fn written_rows_are_read_again(rows in prop::collection::vec(prop::collection::vec("[a ,\"\n\r;é]{0,6}", 2..4), 0..6)) {
            let mut writer = csv::WriterBuilder::new().quote_style(csv::QuoteStyle::Always).flexible(true).from_writer(Vec::new());
            for row in &rows {
                writer.write_record(row).unwrap();
            }
            let text = writer.into_inner().unwrap();
            let mut read = Rows::new(Drops(&text, 5), FORMAT);
            let mut record = StringRecord::new();
            for row in rows.iter().filter(|row| row.iter().any(|field| !field.is_empty())) {
                let next = read.next(&mut record).unwrap();
                let is_row = matches!(next, Next::Row { .. });
                prop_assert!(is_row, "{:?}", next);
                prop_assert!(record.iter().eq(row.iter().map(String::as_str)));
            }
            prop_assert_eq!(read.next(&mut record).unwrap(), Next::End);
        }
    }
}
