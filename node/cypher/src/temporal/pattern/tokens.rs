//! Java's patterns of dates and times, such as `yyyy-MM-dd HH:mm`. Names are in English, and weeks are those of the US.

use kotoba_temporal::calendar::{Civil, first_of_month, weekday};

use crate::error::{Error, Result};
use crate::temporal::invalid;

const MAX_PATTERN_BYTES: usize = 1 << 10;
pub const MONTHS: [&str; 12] = [
    "January",
    "February",
    "March",
    "April",
    "May",
    "June",
    "July",
    "August",
    "September",
    "October",
    "November",
    "December",
];
pub const WEEKDAYS: [&str; 7] = [
    "Monday",
    "Tuesday",
    "Wednesday",
    "Thursday",
    "Friday",
    "Saturday",
    "Sunday",
];
/// These formats use two letters that Java lacks. `f` is a fraction without trailing zeros, and `v` is a zone's name in
/// brackets. Both are empty if there is nothing to write.
const NAMED: [(&str, &str); 19] = [
    ("iso_date", "yyyy-MM-dd"),
    ("iso_local_date", "yyyy-MM-dd"),
    ("iso_local_time", "HH:mm:ssf"),
    ("iso_time", "HH:mm:ssf"),
    ("iso_offset_time", "HH:mm:ssfXXX"),
    ("iso_local_date_time", "yyyy-MM-dd'T'HH:mm:ssf"),
    ("iso_offset_date_time", "yyyy-MM-dd'T'HH:mm:ssfXXX"),
    ("iso_zoned_date_time", "yyyy-MM-dd'T'HH:mm:ssfXXXv"),
    ("iso_date_time", "yyyy-MM-dd'T'HH:mm:ssfXXXv"),
    ("iso_instant", "yyyy-MM-dd'T'HH:mm:ssfXXX"),
    ("basic_iso_date", "yyyyMMdd"),
    ("basic_date", "yyyyMMdd"),
    ("date", "yyyy-MM-dd"),
    ("date_time", "yyyy-MM-dd'T'HH:mm:ss.SSSXXX"),
    ("date_time_no_millis", "yyyy-MM-dd'T'HH:mm:ssXXX"),
    ("date_hour_minute", "yyyy-MM-dd'T'HH:mm"),
    ("date_hour_minute_second", "yyyy-MM-dd'T'HH:mm:ss"),
    ("hour_minute", "HH:mm"),
    ("hour_minute_second", "HH:mm:ss"),
];

/// Java has two classes for patterns, which give some letters different meanings.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Dialect {
    /// `SimpleDateFormat`, which `apoc.date.format` and `apoc.date.parse` follow.
    Simple,
    /// `DateTimeFormatter`, which all other functions follow.
    Formatter,
}

#[derive(Clone, Copy)]
pub enum Token {
    Literal(char),
    /// A letter, and how often it is repeated.
    Field(char, usize),
    /// The tokens between these two are left out if the value lacks one of their fields.
    BeginOptional,
    EndOptional,
}

pub struct Pattern {
    pub tokens: Vec<Token>,
    pub dialect: Dialect,
}

impl Pattern {
    /// A named format always has the dialect [`Dialect::Formatter`].
    pub fn new(text: &str, dialect: Dialect) -> Result<Self> {
        if text.len() > MAX_PATTERN_BYTES {
            return Err(invalid(format!("a format can have at most {MAX_PATTERN_BYTES} bytes")));
        }
        let named = NAMED.iter().find(|(name, _)| name.eq_ignore_ascii_case(text));
        let (text, dialect) = named.map_or((text, dialect), |(_, text)| (text, Dialect::Formatter));
        let mut characters = text.chars().peekable();
        let mut tokens = Vec::new();
        let mut is_quoted = false;
        while let Some(character) = characters.next() {
            let has_brackets = dialect == Dialect::Formatter && !is_quoted;
            if character == '\'' && characters.next_if_eq(&'\'').is_none() {
                is_quoted = !is_quoted;
            } else if has_brackets && character == '[' {
                tokens.push(Token::BeginOptional);
            } else if has_brackets && character == ']' {
                tokens.push(Token::EndOptional);
            } else if is_quoted || !character.is_ascii_alphabetic() {
                tokens.push(Token::Literal(character));
            } else {
                let repeats = std::iter::from_fn(|| characters.next_if_eq(&character)).count();
                tokens.push(Token::Field(character, 1 + repeats));
            }
        }
        Ok(Pattern { tokens, dialect })
    }
}

pub fn unsupported(letter: char) -> Error {
    invalid(format!(
        "the letter {letter} is not supported in a format: put text in single quotes"
    ))
}

/// Returns the Sunday with which the week of a day begins.
pub fn first_of_week(day: i64) -> i64 {
    day - weekday(day) % 7
}

/// Returns the year and the number of a day's week. The first week of a year is that of 1 January.
pub fn week_of(day: i64) -> (i64, i64) {
    let sunday = first_of_week(day);
    let year = Civil::of(sunday + 6).year;
    (year, (sunday - first_of_week(first_of_month(year, 1))) / 7 + 1)
}
