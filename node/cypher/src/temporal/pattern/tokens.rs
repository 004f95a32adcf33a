//! Java's patterns of dates and times, such as `yyyy-MM-dd HH:mm`. Names are in English, and weeks are those of the US.

use super::named;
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
pub const ERAS: [&str; 2] = ["BC", "AD"];
pub const FULL_ERAS: [&str; 2] = ["Before Christ", "Anno Domini"];
pub const HALVES_OF_DAY: [&str; 2] = ["AM", "PM"];

/// Java has two classes for patterns, which give some letters different meanings.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Dialect {
    /// `SimpleDateFormat`, which `apoc.date.format`, `apoc.date.parse` and `apoc.temporal.toZonedTemporal` follow.
    Simple,
    /// `DateTimeFormatter`, as Cypher's own functions use it.
    Formatter,
    /// `DateTimeFormatter` of Java 17, as the other functions of APOC use it.
    Apoc,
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
    pub is_named: bool,
}

impl Pattern {
    /// A named format never has the dialect [`Dialect::Simple`].
    pub fn new(text: &str, dialect: Dialect) -> Result<Self> {
        if text.len() > MAX_PATTERN_BYTES {
            return Err(invalid(format!("a format can have at most {MAX_PATTERN_BYTES} bytes")));
        }
        let named = named::pattern_of(text, dialect);
        let is_named = named.is_some();
        let dialect = if is_named { Dialect::Apoc } else { dialect };
        let mut characters = named.unwrap_or(text).chars().peekable();
        let mut tokens = Vec::new();
        let mut is_quoted = false;
        while let Some(character) = characters.next() {
            let has_brackets = dialect != Dialect::Simple && !is_quoted;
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
        Ok(Pattern {
            tokens,
            dialect,
            is_named,
        })
    }

    /// Fails if the pattern has a letter that only named formats may have.
    pub fn without_own_letters(self) -> Result<Self> {
        for token in &self.tokens {
            if let Token::Field(letter, _) = *token
                && !self.is_named
                && named::OWN_LETTERS.contains(letter)
            {
                return Err(unsupported(letter));
            }
        }
        Ok(self)
    }
}

pub fn unsupported(letter: char) -> Error {
    invalid(format!(
        "the letter {letter} is not supported in a format: put text in single quotes"
    ))
}
