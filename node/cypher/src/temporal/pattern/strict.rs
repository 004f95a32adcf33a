//! Reads a text as Java's `DateTimeFormatter` does.
//!
//! A number must have the width of its field, a name must have its exact spelling, and no text may remain.

use super::parsed::{Field, Fields, Parsed, Rounding};
use super::scanner::Scanner;
use super::tokens::{Dialect, ERAS, FULL_ERAS, HALVES_OF_DAY, MONTHS, Pattern, Token, WEEKDAYS};
use super::{named, zone};
use crate::error::{Error, Result};
use crate::temporal::{self, Form, Moment, Zone, invalid};

const MAX_DIGITS: usize = 19;

/// Returns none if the text does not fit the pattern, or contradicts itself.
pub fn parse(text: &str, pattern: &str, dialect: Dialect) -> Result<Option<Parsed>> {
    let is_iso = named::is_iso(pattern);
    let Pattern { tokens, is_named, .. } = Pattern::new(pattern, dialect)?.without_own_letters()?;
    let steps = Result::<Vec<Step>>::from_iter(tokens.into_iter().map(|token| Step::of(token, is_named)))?;
    let rounding = match dialect {
        _ if is_iso => Rounding::None,
        Dialect::Apoc => Rounding::DaysAndWeeks,
        Dialect::Formatter | Dialect::Simple => Rounding::Days,
    };
    let parsed = read(text, &steps).and_then(|fields| fields.resolve(rounding));
    if parsed.is_some() || !is_iso {
        return Ok(parsed);
    }
    // The formats of ISO 8601 also take its other notations.
    let value = temporal::parse(Form::DateTime, text, 0).ok();
    Ok(value
        .as_ref()
        .and_then(Moment::of)
        .map(|(_, moment)| Parsed::of_moment(moment)))
}

/// What a token reads.
#[derive(Clone, Copy)]
enum Step {
    Literal(char),
    BeginOptional,
    EndOptional,
    Number(Field, Width),
    /// Two digits, which are a year from 2000 to 2099.
    ShortYear(Field),
    /// One of these names, of which the first has the value `first`. A short name has three letters.
    Name {
        field: Field,
        names: &'static [&'static str],
        first: i64,
        is_short: bool,
    },
    /// The least and the most digits of a fraction.
    Fraction(usize, usize),
    /// A decimal point and a fraction, or nothing.
    OptionalFraction,
    /// An offset in the form of so many letters `X`, and the text that stands for UTC.
    Offset(usize, &'static str),
    /// `GMT` and an offset, whose hours have at least so many digits.
    OffsetFromGmt(usize),
    AnyOffset,
    Zone {
        takes_abbreviations: bool,
    },
    /// The name of a zone in brackets, or nothing.
    OptionalZone,
}

#[derive(Clone, Copy)]
struct Width {
    least: usize,
    most: usize,
    sign: Sign,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Sign {
    Never,
    IfNegative,
    /// A number with more than the least digits must also have a sign.
    IfNegativeOrWide,
}

impl Step {
    fn of(token: Token, is_named: bool) -> Result<Self> {
        match token {
            Token::Literal(character) => Ok(Step::Literal(character)),
            Token::BeginOptional => Ok(Step::BeginOptional),
            Token::EndOptional => Ok(Step::EndOptional),
            Token::Field('X' | 'Z' | 'o', _) if is_named => Ok(Step::AnyOffset),
            Token::Field('S', _) if is_named => Ok(Step::Fraction(1, 9)),
            Token::Field(letter, count) => Step::of_field(letter, count).ok_or_else(|| unreadable(letter, count)),
        }
    }

    fn of_field(letter: char, count: usize) -> Option<Self> {
        let number = |most, sign| {
            Some(Step::Number(
                Field::of(letter)?,
                Width {
                    least: count,
                    most,
                    sign,
                },
            ))
        };
        let name = |field, names, first| {
            Some(Step::Name {
                field,
                names,
                first,
                is_short: count < 4,
            })
        };
        match (letter, count) {
            ('y' | 'u' | 'Y', 2) => Field::of(letter).map(Step::ShortYear),
            ('y' | 'u' | 'Y', 1 | 3) => number(MAX_DIGITS, Sign::IfNegative),
            ('y' | 'u' | 'Y' | 'I', ..=MAX_DIGITS) => number(MAX_DIGITS, Sign::IfNegativeOrWide),
            ('M' | 'L' | 'd' | 'D' | 'H' | 'k' | 'K' | 'h' | 'm' | 's', 1) => number(MAX_DIGITS, Sign::IfNegative),
            ('M' | 'L' | 'd' | 'H' | 'k' | 'K' | 'h' | 'm' | 's' | 'e' | 'J', 2) | ('e' | 'c' | 'j', 1) => {
                number(count, Sign::Never)
            }
            ('w', ..=2) => number(2, Sign::Never),
            ('D', ..=3) => number(3, Sign::Never),
            ('n', ..=MAX_DIGITS) => number(MAX_DIGITS, Sign::Never),
            ('G', ..=3) => name(Field::Era, &ERAS, 0),
            ('G', 4) => name(Field::Era, &FULL_ERAS, 0),
            ('M' | 'L', 3 | 4) => name(Field::Month, &MONTHS, 1),
            ('E', ..=4) | ('e' | 'c', 3 | 4) => name(Field::Weekday, &WEEKDAYS, 1),
            ('a', 1) => name(Field::HalfOfDay, &HALVES_OF_DAY, 0),
            ('S', ..=9) => Some(Step::Fraction(count, count)),
            ('f' | 'i', _) => Some(Step::OptionalFraction),
            ('X', ..=5) | ('Z', 5) => Some(Step::Offset(count, "Z")),
            ('x', 1) => Some(Step::Offset(count, "+00")),
            ('x', 2 | 4) => Some(Step::Offset(count, "+0000")),
            ('x', 3 | 5) => Some(Step::Offset(count, "+00:00")),
            ('Z', ..=3) => Some(Step::Offset(2, "+0000")),
            ('O', 1) => Some(Step::OffsetFromGmt(1)),
            ('O' | 'Z', 4) => Some(Step::OffsetFromGmt(2)),
            ('V', 2) | ('z', ..=4) => Some(Step::Zone {
                takes_abbreviations: letter == 'z',
            }),
            ('r', _) => Some(Step::OptionalZone),
            _ => None,
        }
    }

    /// Returns the least and the most digits of a step that reads a number.
    fn digits(self) -> Option<(usize, usize)> {
        match self {
            Step::Number(_, width) => Some((width.least, width.most)),
            Step::ShortYear(_) => Some((2, 2)),
            Step::Fraction(least, most) => Some((least, most)),
            _ => None,
        }
    }
}

fn unreadable(letter: char, count: usize) -> Error {
    let field = letter.to_string().repeat(count);
    invalid(format!(
        "{field} is not supported in a pattern for reading: put text in single quotes"
    ))
}

/// Returns the digits that a number must leave to the numbers that directly follow it. They must all have a fixed width.
fn reserved_digits(following: &[Step]) -> usize {
    let widths = following.iter().map_while(|step| step.digits());
    let fixed = widths.map(|(least, most)| (least == most).then_some(least));
    fixed.sum::<Option<usize>>().unwrap_or(0)
}

fn read(text: &str, steps: &[Step]) -> Option<Fields> {
    let mut reader = Reader {
        text: Scanner { rest: text },
        fields: Fields::default(),
    };
    // Each open optional section has the reader at its beginning, and a flag that is true if it has not matched.
    let mut sections = Vec::<(Reader, bool)>::new();
    for (position, step) in steps.iter().enumerate() {
        match step {
            Step::BeginOptional => sections.push((reader.clone(), false)),
            Step::EndOptional => {
                if let (before, true) = sections.pop()? {
                    reader = before;
                }
            }
            _ if reader.step(*step, &steps[position + 1..]).is_none() => sections.last_mut()?.1 = true,
            _ => {}
        }
    }
    // A section that is still open ends with the pattern.
    if let Some((before, _)) = sections.into_iter().find(|(_, has_failed)| *has_failed) {
        reader = before;
    }
    reader.text.rest.is_empty().then_some(reader.fields)
}

#[derive(Clone)]
struct Reader<'t> {
    text: Scanner<'t>,
    fields: Fields,
}

impl Reader<'_> {
    fn step(&mut self, step: Step, following: &[Step]) -> Option<()> {
        let (field, value) = match step {
            Step::Literal(character) => return self.text.literal(character),
            Step::BeginOptional | Step::EndOptional => unreachable!("the caller keeps the sections"),
            Step::Number(field, width) => (field, self.number(width, reserved_digits(following))?),
            Step::ShortYear(field) => {
                let digits = Some(self.text.digits(2)).filter(|digits| digits.len() == 2)?;
                (field, 2000 + digits.parse::<i64>().ok()?)
            }
            Step::Name {
                field,
                names,
                first,
                is_short,
            } => {
                let length = if is_short { 3 } else { usize::MAX };
                let position = names
                    .iter()
                    .position(|name| self.text.eat(name.get(..length).unwrap_or(name)))?;
                (field, first + position as i64)
            }
            Step::Fraction(least, most) => (Field::Nanosecond, self.text.fraction(least, most)?),
            Step::OptionalFraction if self.text.eat(".") => (Field::Nanosecond, self.text.fraction(0, 9)?),
            Step::Offset(_, utc) if self.text.eat(utc) => (Field::Offset, 0),
            Step::Offset(count, _) => (Field::Offset, self.offset(count)?.into()),
            Step::OffsetFromGmt(digits) => (Field::Offset, self.offset_from_gmt(digits)?.into()),
            Step::AnyOffset if self.text.eat("GMT") => (Field::Offset, 0),
            Step::AnyOffset => (Field::Offset, self.text.any_offset()?.into()),
            Step::Zone { takes_abbreviations } => {
                self.fields.zone = Some(self.zone(takes_abbreviations)?);
                return Some(());
            }
            Step::OptionalZone if self.text.eat("[") => {
                self.fields.zone = Some(self.zone(false)?);
                return self.text.literal(']');
            }
            Step::OptionalFraction | Step::OptionalZone => return Some(()),
        };
        self.fields.set(field, value)
    }

    fn number(&mut self, width: Width, reserved: usize) -> Option<i64> {
        let sign = self.text.sign();
        let available = self.text.peek(width.most + reserved, u8::is_ascii_digit).len();
        let digits = self.text.digits(available.saturating_sub(reserved).max(width.least));
        let number: i64 = digits.parse().ok().filter(|_| digits.len() >= width.least)?;
        let needs_plus = width.sign == Sign::IfNegativeOrWide && digits.len() > width.least;
        match sign {
            Some(-1) => (width.sign != Sign::Never && number != 0).then_some(-number),
            _ => (sign.is_some() == needs_plus).then_some(number),
        }
    }

    /// Reads an offset with a sign. One letter makes the minutes optional, and four or five allow seconds.
    fn offset(&mut self, count: usize) -> Option<i32> {
        let separator = if matches!(count, 3 | 5) { ":" } else { "" };
        let sign = self.text.sign()?;
        let hours = self.text.two_digits("")?;
        let minutes = self.text.two_digits(separator).or((count == 1).then_some(0))?;
        let seconds = (count >= 4).then(|| self.text.two_digits(separator)).flatten();
        Some(sign * (3_600 * hours + 60 * minutes + seconds.unwrap_or(0)))
    }

    fn offset_from_gmt(&mut self, least_digits: usize) -> Option<i32> {
        self.text.eat("GMT").then_some(())?;
        let Some(sign) = self.text.sign() else {
            return Some(0);
        };
        let digits = self.text.digits(2);
        let hours: i32 = digits.parse().ok().filter(|_| digits.len() >= least_digits)?;
        let minutes = self.text.two_digits(":").or((least_digits == 1).then_some(0))?;
        let seconds = self.text.two_digits(":").unwrap_or(0);
        Some(sign * (3_600 * hours + 60 * minutes + seconds))
    }

    fn zone(&mut self, takes_abbreviations: bool) -> Option<Zone> {
        let start = self.text;
        let prefix = ["UTC", "GMT", "UT"].into_iter().find(|prefix| self.text.eat(prefix));
        let after_prefix = self.text;
        if let Some(offset) = self.offset(5) {
            return Some(Zone::fixed(offset));
        }
        if let Some(prefix) = prefix {
            self.text = after_prefix;
            return zone::of_abbreviation(prefix).or(Some(Zone::UTC));
        }
        self.text = start;
        let named = self.text.named_zone();
        // An abbreviation wins over a zone with the same name, such as CET.
        let mut other = start;
        if takes_abbreviations
            && let Some(abbreviation) = zone::abbreviations().find(|abbreviation| other.eat(abbreviation))
            && other.rest.len() <= self.text.rest.len()
        {
            self.text = other;
            return zone::of_abbreviation(abbreviation);
        }
        named.or_else(|| self.text.eat("Z").then_some(Zone::UTC))
    }
}
