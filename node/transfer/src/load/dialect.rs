//! How the text of a file becomes fields: as the user says, or as its first lines show.

use std::sync::LazyLock;

use clap::Args;
use encoding_rs::Encoding;
pub(super) use kotoba_import::rows::Quote;
use kotoba_import::rows::{self, Style};
use kotoba_proto::value::ValueType;
use regex::bytes::Regex;

use super::document::graphml::IdProperty;
use super::error::LayoutError;
use super::field::{Decimal, parse_date_format};
use super::mapping::Mapping;
use super::pattern;

/// What divides columns in files that people bring.
pub(super) const DELIMITERS: [char; 4] = [',', ';', '\t', '|'];
/// Lines that are looked at where the header alone does not tell the delimiter.
const COMPARED_LINES: usize = 20;

/// What the user has said of the files.
#[derive(Clone, Debug, Default, Args)]
pub(super) struct Dialect {
    /// Character that separates columns, or TAB for a tab; by default, it is detected from the first lines
    #[arg(long, value_name = "CHAR", value_parser = parse_separator)]
    pub delimiter: Option<char>,
    /// Character between the elements of a list; default ';'
    #[arg(long, value_name = "CHAR", value_parser = parse_separator)]
    pub array_delimiter: Option<char>,
    /// Character that quotes fields, or `none` if no field is quoted; default '"'
    #[arg(long, value_name = "CHAR", value_parser = parse_quote)]
    pub quote: Option<Quote>,
    /// Inside quotes, read \" as a quote and \\ as a backslash, as Spark writes them; spaces around fields are kept
    #[arg(long)]
    pub backslash_escapes: bool,
    /// Make a property such as address.town of each entry of a struct in Parquet, or of an object in a table of JSON
    #[arg(long)]
    pub flatten: bool,
    /// Keep the spaces around all unquoted fields, also around ids, and also if the header has spaces after its delimiters
    #[arg(long)]
    pub keep_spaces: bool,
    /// Remove the spaces around unquoted strings
    #[arg(long, conflicts_with = "keep_spaces")]
    pub trim_strings: bool,
    /// Read the fields that a row omits at its end as missing values
    #[arg(long)]
    pub fill_short_rows: bool,
    /// Text encoding of the files if they are not UTF-8 and have no byte order mark, such as windows-1252 or utf-16le
    #[arg(long, alias = "input-encoding", value_name = "NAME", value_parser = parse_encoding)]
    pub encoding: Option<&'static Encoding>,
    /// Number of lines to skip above the header, such as a title; not needed if the header has :ID or :START_ID
    #[arg(long, value_name = "N")]
    pub skip_lines: Option<u16>,
    /// Decimal separator of numbers; by default, it is detected from the first rows
    #[arg(long, value_name = "point|comma")]
    pub decimal: Option<Decimal>,
    /// Format of ambiguous dates, such as %d/%m/%Y or %m/%d/%y
    #[arg(long, value_name = "FORMAT", value_parser = parse_date_format)]
    pub date_format: Option<String>,
    /// Text to treat as a missing value, like an empty field, such as NULL or N/A; repeatable
    #[arg(long = "null", value_name = "TEXT")]
    pub nulls: Vec<String>,
    /// Type of the property that holds a node's id, unless the header or the mapping gives a type; by default string, but
    /// int for an edge list or a plain table whose ids are all integers
    #[arg(long, value_name = "TYPE")]
    pub id_type: Option<ValueType>,
    /// Property that holds the ids of a GraphML file, or `none` to leave them out; default `id`, but `none` for APOC's
    /// files
    #[arg(long, value_name = "NAME")]
    pub id_property: Option<IdProperty>,
    /// Read a string that holds a JSON array as a list, and one that holds a point as APOC writes it as a point
    #[arg(long)]
    pub json_lists: bool,
}

/// How text becomes fields; decided.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Format {
    pub delimiter: u8,
    pub array_delimiter: char,
    pub quote: Quote,
    pub spaces: Spaces,
    pub has_backslash_escapes: bool,
}

/// What becomes of the spaces around an unquoted field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Spaces {
    Kept,
    /// Spaces are kept in string properties, and removed from ids and from other values.
    KeptInStrings,
    /// Spaces are removed, because the first line has a space after each delimiter.
    Padding,
    Removed,
}

impl From<Format> for rows::Format {
    fn from(format: Format) -> Self {
        let Format { delimiter, quote, .. } = format;
        let style = match format.spaces {
            _ if format.has_backslash_escapes => Style::Neo4j,
            Spaces::Kept | Spaces::KeptInStrings => Style::Exact,
            Spaces::Padding | Spaces::Removed => Style::Spreadsheet,
        };
        rows::Format {
            delimiter,
            quote,
            style,
        }
    }
}

/// As RFC 4180 has it.
impl Default for Format {
    fn default() -> Self {
        Format {
            delimiter: b',',
            array_delimiter: ';',
            quote: Quote::Character(b'"'),
            spaces: Spaces::KeptInStrings,
            has_backslash_escapes: false,
        }
    }
}

impl Dialect {
    /// Returns these options, with those of a mapping where the user has given none.
    pub(super) fn or_mapping(&self, mapping: &Mapping) -> Result<Self, LayoutError> {
        fn parsed<T>(
            setting: &'static str,
            text: &Option<String>,
            parse: fn(&str) -> Result<T, String>,
        ) -> Result<Option<T>, LayoutError> {
            let value = text.as_deref().map(parse).transpose();
            value.map_err(|value| LayoutError::Setting { setting, value })
        }

        if mapping.keep_spaces && mapping.trim_strings {
            let (setting, value) = ("trim_strings", "not allowed with keep_spaces".to_owned());
            return Err(LayoutError::Setting { setting, value });
        }
        let delimiter = parsed("delimiter", &mapping.delimiter, parse_separator)?;
        let array_delimiter = parsed("array_delimiter", &mapping.array_delimiter, parse_separator)?;
        let encoding = parsed("encoding", &mapping.encoding, parse_encoding)?;
        let date_format = parsed("date_format", &mapping.date_format, parse_date_format)?;
        Ok(Dialect {
            delimiter: self.delimiter.or(delimiter),
            array_delimiter: self.array_delimiter.or(array_delimiter),
            quote: self.quote.or(parsed("quote", &mapping.quote, parse_quote)?),
            encoding: self.encoding.or(encoding),
            skip_lines: self.skip_lines.or(mapping.skip_lines),
            decimal: self.decimal.or(parsed("decimal", &mapping.decimal, str::parse)?),
            date_format: self.date_format.clone().or(date_format),
            nulls: [self.nulls.as_slice(), &mapping.null].concat(),
            keep_spaces: self.keep_spaces || mapping.keep_spaces && !self.trim_strings,
            trim_strings: self.trim_strings || mapping.trim_strings && !self.keep_spaces,
            fill_short_rows: self.fill_short_rows || mapping.fill_short_rows,
            ..self.clone()
        })
    }

    /// Returns whether the user has given an option that only tables have.
    pub(super) fn has_options_for_tables(&self) -> bool {
        let separators = self.delimiter.or(self.array_delimiter).is_some() || self.quote.is_some();
        let notation = self.decimal.is_some() || self.date_format.is_some() || !self.nulls.is_empty();
        separators || notation || self.skip_lines.is_some() || self.keep_spaces
    }

    /// Decides for a file that begins so, and says how many bytes there are no row: Excel's line `sep=;`.
    pub(super) fn decide(&self, beginning: &[u8]) -> Result<(Format, usize), LayoutError> {
        let quote = self.quote.unwrap_or(Quote::Character(b'"'));
        let (named, passed_over) = named_delimiter(beginning);
        let delimiter = match self.delimiter.or(named) {
            Some(delimiter) => delimiter,
            None => recognised(beginning, quote)?,
        };
        let spaces = if self.trim_strings {
            Spaces::Removed
        } else if self.keep_spaces || self.backslash_escapes || quote == Quote::None {
            Spaces::Kept
        } else if is_padded(&beginning[passed_over.min(beginning.len())..], delimiter as u8) {
            Spaces::Padding
        } else {
            Spaces::KeptInStrings
        };
        let format = Format {
            // `parse_separator` lets only ASCII through.
            delimiter: delimiter as u8,
            // Also where columns have it: a list is quoted there.
            array_delimiter: self.array_delimiter.unwrap_or(';'),
            quote,
            spaces,
            has_backslash_escapes: self.backslash_escapes,
        };
        if self.backslash_escapes && quote == Quote::None {
            return Err(LayoutError::Setting {
                setting: "--backslash-escapes",
                value: "of no use without quotes".to_owned(),
            });
        }
        Ok((format, passed_over))
    }
}

/// Returns whether the first line has a space after each delimiter, as in `id, name`.
fn is_padded(text: &[u8], delimiter: u8) -> bool {
    let line = text
        .trim_ascii_start()
        .split(|byte| matches!(byte, b'\n' | b'\r'))
        .next();
    let fields = line.unwrap_or_default().split(|byte| *byte == delimiter).skip(1);
    let mut fields = fields.filter(|field| !field.is_empty()).peekable();
    fields.peek().is_some() && fields.all(|field| field.starts_with(b" "))
}

/// How many lines stand above a header that shows by its roles: a title, or comments.
pub(super) fn lines_above_header(beginning: &[u8]) -> u16 {
    static ROLE: LazyLock<Regex> = LazyLock::new(|| pattern(r#":(START_)?ID(\([^)]*\))?(\{[^}]*\})?"?\s*([,;\t|]|$)"#));
    let mut lines = beginning.split(|byte| *byte == b'\n').take(COMPARED_LINES);
    let Some(header) = lines.clone().position(|line| ROLE.is_match(line)) else {
        return 0;
    };
    // A line with several values is a row, or a header without roles.
    let is_title = |line: &[u8]| {
        let fields = line.split(|byte| DELIMITERS.contains(&char::from(*byte)));
        line.starts_with(b"#") || fields.filter(|field| !field.trim_ascii().is_empty()).count() <= 1
    };
    match named_delimiter(beginning).0.is_none() && lines.by_ref().take(header).all(is_title) {
        true => header as u16,
        false => 0,
    }
}

/// The delimiter that Excel was told in the first line, and that line's length.
pub(super) fn named_delimiter(beginning: &[u8]) -> (Option<char>, usize) {
    let end = beginning.iter().position(|byte| *byte == b'\n');
    let line = &beginning[..end.unwrap_or(beginning.len())];
    let named = line.trim_ascii_end().strip_prefix(b"sep=");
    // A tab is a blank, too, and may have gone with the end of the line.
    match named {
        Some([]) if line.contains(&b'\t') => (Some('\t'), line.len() + 1),
        Some([delimiter]) if delimiter.is_ascii() => (Some(char::from(*delimiter)), line.len() + 1),
        _ => (None, 0),
    }
}

/// The delimiter that the header shows; where it has several of them, the one that all first lines have as often.
fn recognised(beginning: &[u8], quote: Quote) -> Result<char, LayoutError> {
    let lines = beginning
        .split(|byte| matches!(byte, b'\n' | b'\r'))
        .filter(|line| !line.is_empty());
    let lines: Vec<&[u8]> = lines.take(COMPARED_LINES).collect();
    let Some(header) = lines.first() else {
        return Ok(',');
    };
    let found: Vec<char> = DELIMITERS
        .into_iter()
        .filter(|delimiter| count(header, *delimiter, quote) > 0)
        .collect();
    let is_regular = |delimiter: &char| {
        let mut counts = lines.iter().map(|line| count(line, *delimiter, quote));
        let first = counts.next();
        // The last line may not be whole.
        lines.len() > 2 && counts.take(lines.len() - 2).all(|count| Some(count) == first)
    };
    let regular: Vec<char> = found.iter().copied().filter(is_regular).collect();
    match (&found[..], &regular[..]) {
        ([], _) => Ok(','),
        ([only], _) | (_, [only]) => Ok(*only),
        _ => Err(LayoutError::Delimiter {
            header: String::from_utf8_lossy(header).chars().take(80).collect(),
        }),
    }
}

/// How often a character stands in a line, outside of quotes and of the options in a header's braces.
fn count(line: &[u8], character: char, quote: Quote) -> usize {
    let (mut is_quoted, mut depth, mut count) = (false, 0_usize, 0);
    for byte in line {
        match byte {
            byte if quote == Quote::Character(*byte) => is_quoted = !is_quoted,
            b'{' => depth += 1,
            b'}' => depth = depth.saturating_sub(1),
            byte if !is_quoted && depth == 0 && char::from(*byte) == character => count += 1,
            _ => {}
        }
    }
    count
}

/// One ASCII character, also as `U+001F`, or `TAB`.
pub(super) fn parse_separator(text: &str) -> Result<char, String> {
    let mut characters = text.chars();
    match (characters.next(), characters.next()) {
        (Some(character), None) if character.is_ascii() => Ok(character),
        _ if text.eq_ignore_ascii_case("TAB") || text == "\\t" => Ok('\t'),
        _ => {
            let code = text
                .strip_prefix("U+")
                .and_then(|code| u8::from_str_radix(code, 16).ok());
            code.filter(u8::is_ascii)
                .map(char::from)
                .ok_or_else(|| format!("{text:?}: write one ASCII character, or TAB"))
        }
    }
}

pub(super) fn parse_quote(text: &str) -> Result<Quote, String> {
    match text {
        "none" => Ok(Quote::None),
        _ => parse_separator(text).map(|character| Quote::Character(character as u8)),
    }
}

pub(super) fn parse_encoding(text: &str) -> Result<&'static Encoding, String> {
    let known = Encoding::for_label(text.as_bytes());
    known.ok_or_else(|| format!("{text:?}: write a name such as windows-1252, iso-8859-2, gbk, shift_jis or utf-16le"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn delimiter(text: &str) -> Result<char, LayoutError> {
        let (format, _) = Dialect::default().decide(text.as_bytes())?;
        Ok(char::from(format.delimiter))
    }

    #[test]
    fn the_delimiter_shows_in_the_first_lines() {
        for (text, expected) in [
            ("id:ID,name\n1,a;b\n", ','),
            ("name;city\r\nMira;Bonn\r\n", ';'),
            ("id:ID\tname\n1\ta,b\n", '\t'),
            ("id:ID|text:STRING\n", '|'),
            ("name\nSmith, John\n", ','),
            (":ID(P){id-type:int,label:X}|name\n", '|'),
            ("\"a,b\";c\n1;2\n", ';'),
            ("", ','),
            ("price, net;price, gross\n1;2\n3;4\n5;6\n", ';'),
            ("sep=;\r\nid:ID;a,b\r\n", ';'),
            ("sep=\t\r\na,b\tc\n", '\t'),
            ("sep=x,name\n", ','),
        ] {
            assert_eq!(delimiter(text), Ok(expected), "{text:?}");
        }
        assert!(matches!(delimiter("a,b;c\n"), Err(LayoutError::Delimiter { .. })));
    }

    #[test]
    fn separators_are_single_characters() {
        assert_eq!(parse_separator("|"), Ok('|'));
        assert_eq!(parse_separator("TAB"), Ok('\t'));
        assert_eq!(parse_quote("none"), Ok(Quote::None));
        for wrong in ["", "||", "é"] {
            assert!(parse_separator(wrong).is_err(), "{wrong}");
        }
        assert!(parse_encoding("latin1").is_ok() && parse_encoding("nonsense").is_err());
    }
}
