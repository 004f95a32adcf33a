//! Reads a text as Java's `SimpleDateFormat` does.
//!
//! A number may have any width, and carries over into the next field if it is beyond its range. Of two fields that say
//! the same thing, the later one counts. Missing fields are those of the beginning of 1970, and text after the end of the
//! pattern is ignored.

use kotoba_temporal::calendar::{Civil, weekday};
use kotoba_temporal::{DAY, SECOND};

use super::calendar::Calendar;
use super::scanner::Scanner;
use super::tokens::{Dialect, ERAS, HALVES_OF_DAY, MONTHS, Pattern, Token, WEEKDAYS, unsupported};
use super::{strict, zone};
use crate::error::Result;
use crate::temporal::Zone;

const LETTERS: &str = "GyYMLwdDEuaHkKhmsSnXxZzV";
const MAX_DIGITS: usize = 32;
const MAX_ABBREVIATION_BYTES: usize = 6;
/// A year of two digits is one of the hundred years that begin so many years before now.
const YEARS_BACK: i64 = 80;

/// Returns the instant of a text in nanoseconds since the epoch, or none if the text does not fit the pattern.
///
/// `zone` applies if the text names none. `now` decides the century of a year with two digits.
pub fn parse(text: &str, pattern: &str, zone: &Zone, now: i128) -> Result<Option<i128>> {
    let Pattern { tokens, is_named, .. } = Pattern::new(pattern, Dialect::Simple)?;
    if is_named {
        return Ok(strict::parse(text, pattern, Dialect::Apoc)?.and_then(|parsed| parsed.first_instant(zone)));
    }
    let mut reader = Reader {
        text: Scanner { rest: text },
        default_zone: zone,
        fields: Vec::new(),
        zone: None,
    };
    for (position, token) in tokens.iter().enumerate() {
        let read = match *token {
            Token::Literal(character) => reader.text.literal(character),
            Token::Field(letter, _) if !LETTERS.contains(letter) => return Err(unsupported(letter)),
            Token::Field(letter, count) => reader.field(letter, count, tokens.get(position + 1).is_some_and(is_number)),
            Token::BeginOptional | Token::EndOptional => unreachable!("the simple dialect has no optional sections"),
        };
        if read.is_none() {
            return Ok(None);
        }
    }
    Ok(Some(reader.instant(now)))
}

fn is_number(token: &Token) -> bool {
    match *token {
        Token::Field('M' | 'L', count) => count <= 2,
        Token::Field(letter, _) => "yYwdDuHkKhmsSn".contains(letter),
        _ => false,
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Field {
    Era,
    Year,
    /// The last two digits of a year.
    ShortYear,
    WeekYear,
    ShortWeekYear,
    Month,
    Day,
    DayOfYear,
    Week,
    /// Monday is 1.
    Weekday,
    HalfOfDay,
    Hour,
    HourOfHalf,
    Minute,
    Second,
    Nanosecond,
}

enum NamedZone<'t> {
    Zone(Zone),
    /// An abbreviation of the call's zone, and the name of that zone.
    Abbreviation(&'t str, &'t str),
}

struct Reader<'t> {
    text: Scanner<'t>,
    default_zone: &'t Zone,
    /// The fields in the order of the text.
    fields: Vec<(Field, i64)>,
    zone: Option<NamedZone<'t>>,
}

impl<'t> Reader<'t> {
    /// Reads a field. A number that touches the next number has at most as many characters as its letters.
    fn field(&mut self, letter: char, count: usize, touches_number: bool) -> Option<()> {
        let before = self.text.rest.len();
        let is_name = matches!((letter, count), ('G' | 'E' | 'a', _) | ('M' | 'L', 3..));
        if !is_name {
            self.text.rest = self.text.rest.trim_start_matches([' ', '\t']);
        }
        let entry = match letter {
            'G' => (Field::Era, self.name(&ERAS)?),
            'M' | 'L' if count >= 3 => (Field::Month, 1 + self.name(&MONTHS)?),
            'E' => (Field::Weekday, 1 + self.name(&WEEKDAYS)?),
            'a' => (Field::HalfOfDay, self.name(&HALVES_OF_DAY)?),
            'X' | 'x' | 'Z' | 'z' | 'V' => {
                self.zone = Some(self.zone(letter, count)?);
                return Some(());
            }
            _ if touches_number => self.number(letter, count, count.checked_sub(before - self.text.rest.len())?)?,
            _ => self.number(letter, count, MAX_DIGITS)?,
        };
        self.fields.push(entry);
        Some(())
    }

    fn number(&mut self, letter: char, count: usize, most: usize) -> Option<(Field, i64)> {
        let is_negative = self.text.eat("-");
        let digits = self.text.digits(most.checked_sub(is_negative.into())?);
        let magnitude = i64::from(digits.parse::<i32>().ok().filter(|_| digits.len() < MAX_DIGITS)?);
        let number = if is_negative { -magnitude } else { magnitude };
        let is_short_year = count <= 2 && digits.len() == 2 && !is_negative;
        Some(match letter {
            'y' if is_short_year => (Field::ShortYear, number),
            'y' => (Field::Year, number),
            'Y' if is_short_year => (Field::ShortWeekYear, number),
            'Y' => (Field::WeekYear, number),
            'M' | 'L' => (Field::Month, number),
            'd' => (Field::Day, number),
            'D' => (Field::DayOfYear, number),
            'w' => (Field::Week, number),
            'u' => (Field::Weekday, (1..=7).contains(&number).then_some(number)?),
            'k' if number == 24 => (Field::Hour, 0),
            'H' | 'k' => (Field::Hour, number),
            'h' if number == 12 => (Field::HourOfHalf, 0),
            'K' | 'h' => (Field::HourOfHalf, number),
            'm' => (Field::Minute, number),
            's' => (Field::Second, number),
            'S' => (Field::Nanosecond, number * (SECOND / 1_000)),
            _ => (Field::Nanosecond, number),
        })
    }

    /// Reads a name or its first three letters, and returns its position.
    fn name(&mut self, names: &[&str]) -> Option<i64> {
        let is_it = |name: &&str| self.text.eat_any_case(name) || self.text.eat_any_case(name.get(..3).unwrap_or(name));
        names.iter().position(is_it).map(|position| position as i64)
    }

    /// Reads a zone. If it lacks the form that Java requires for the letter, it may have any other.
    fn zone(&mut self, letter: char, count: usize) -> Option<NamedZone<'t>> {
        let start = self.text;
        if let Some(offset) = self.offset(letter, count) {
            return Some(NamedZone::Zone(Zone::fixed(offset)));
        }
        self.text = start;
        let word = self.text.peek(MAX_ABBREVIATION_BYTES, |byte| {
            byte.is_ascii_alphabetic() || *byte == b'/'
        });
        // Java ignores an offset after UTC, which gives a wrong instant.
        if word == "UTC" && self.text.rest[word.len()..].starts_with(['+', '-']) {
            self.text.eat(word);
            return self.text.any_offset().map(Zone::fixed).map(NamedZone::Zone);
        }
        // The zone of the call decides what an abbreviation such as CST or IST means.
        if let Some(name) = &self.default_zone.name
            && zone::offset_of_abbreviation(name, word, None).is_some()
        {
            self.text.eat(word);
            return Some(NamedZone::Abbreviation(word, name));
        }
        if let Some(zone) = zone::of_abbreviation(word) {
            self.text.eat(word);
            return Some(NamedZone::Zone(Zone::fixed(zone.offset)));
        }
        let named = self.text.named_zone();
        named
            .or_else(|| self.text.any_offset().map(Zone::fixed))
            .map(NamedZone::Zone)
    }

    fn offset(&mut self, letter: char, count: usize) -> Option<i32> {
        let follows_gmt = matches!(letter, 'z' | 'Z') && self.text.eat_any_case("GMT");
        let Some(sign) = self.text.sign() else {
            return follows_gmt.then_some(0);
        };
        let digits = self.text.digits(2);
        let hours: i32 = digits
            .parse()
            .ok()
            .filter(|hours| *hours < 24 && (digits.len() == 2 || follows_gmt))?;
        let minutes = match (letter, count) {
            ('X', 1) => 0,
            ('X', 3) => self.text.two_digits(":")?,
            ('z' | 'Z', _) if follows_gmt => self
                .text
                .two_digits(":")
                .unwrap_or_else(|| self.text.two_digits("").unwrap_or(0)),
            ('X', 2) | ('z' | 'Z', _) => self.text.two_digits("")?,
            _ => return None,
        };
        Some(sign * (3_600 * hours + 60 * minutes))
    }

    /// Returns the position of the last occurrence of any of these fields. A missing field comes before all others.
    fn position(&self, fields: &[Field]) -> Option<usize> {
        self.fields.iter().rposition(|(field, _)| fields.contains(field))
    }

    /// Returns the position at which two fields are complete, if the text has both.
    fn position_of_both(&self, one: Field, other: Field) -> Option<usize> {
        Some(self.position(&[one])?.max(self.position(&[other])?))
    }

    fn get(&self, field: Field) -> Option<i64> {
        self.position(&[field]).map(|position| self.fields[position].1)
    }

    fn instant(&self, now: i128) -> i128 {
        let today = Civil::of(now.div_euclid(DAY.into()) as i64);
        let first_year = today.year - YEARS_BACK;
        let years = [Field::Year, Field::ShortYear, Field::WeekYear, Field::ShortWeekYear];
        let (field, year) = self
            .position(&years)
            .map_or((Field::Year, 1970), |position| self.fields[position]);
        let is_week_year = matches!(field, Field::WeekYear | Field::ShortWeekYear);
        if matches!(field, Field::Year | Field::WeekYear) {
            return self.instant_in(year, is_week_year);
        }
        let year = first_year + (year - first_year).rem_euclid(100);
        let instant = self.instant_in(year, is_week_year);
        let first_date = Calendar::Gregorian.date(first_year, today.month, today.day);
        if year == first_year && instant < i128::from(first_date) * i128::from(DAY) + now.rem_euclid(DAY.into()) {
            return self.instant_in(year + 100, is_week_year);
        }
        instant
    }

    fn instant_in(&self, year: i64, is_week_year: bool) -> i128 {
        let year = if self.get(Field::Era) == Some(0) {
            1 - year
        } else {
            year
        };
        let local = i128::from(self.date(year, is_week_year)) * i128::from(DAY) + self.time();
        let seconds = local.div_euclid(SECOND.into()) as i64;
        let offset = match &self.zone {
            Some(NamedZone::Abbreviation(abbreviation, name)) => {
                zone::offset_of_abbreviation(name, abbreviation, Some(seconds)).expect("the zone has the abbreviation")
            }
            Some(NamedZone::Zone(zone)) => zone::offset_in_simple(zone, seconds),
            None => zone::offset_in_simple(self.default_zone, seconds),
        };
        local - i128::from(offset) * i128::from(SECOND)
    }

    /// Returns the day by the fields that come last: the day of the month, the day of the year, or a week and its day.
    fn date(&self, year: i64, is_week_year: bool) -> i64 {
        let calendar = Calendar::Historical;
        let day = self.position(&[Field::Day]);
        let day_of_year = self.position(&[Field::DayOfYear]);
        let named_day = self.get(Field::Weekday);
        if let Some(week) = self.get(Field::Week)
            && (is_week_year || self.position_of_both(Field::Week, Field::Weekday) >= day.max(day_of_year))
        {
            return calendar.sunday_of(year, week) + named_day.unwrap_or(0) % 7;
        }
        if day_of_year > day {
            return calendar.date(year, 1, self.get(Field::DayOfYear).unwrap_or(1));
        }
        let date = calendar.date(
            year,
            self.get(Field::Month).unwrap_or(1),
            self.get(Field::Day).unwrap_or(1),
        );
        match named_day {
            Some(named_day) if day.is_none() => date + (named_day - weekday(date)).rem_euclid(7),
            _ => date,
        }
    }

    /// Returns the nanoseconds since the beginning of the day, which may be more than a day has.
    fn time(&self) -> i128 {
        let value = |field| i128::from(self.get(field).unwrap_or(0));
        let hours = if self.position(&[Field::Hour]) > self.position_of_both(Field::HourOfHalf, Field::HalfOfDay) {
            value(Field::Hour)
        } else {
            12 * value(Field::HalfOfDay) + value(Field::HourOfHalf)
        };
        let seconds = 3_600 * hours + 60 * value(Field::Minute) + value(Field::Second);
        seconds * i128::from(SECOND) + value(Field::Nanosecond)
    }
}
