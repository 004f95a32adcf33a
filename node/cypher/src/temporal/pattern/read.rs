//! Reads a date or a time by a pattern.

use kotoba_temporal::calendar::{Civil, first_of_month, weekday};
use kotoba_temporal::{DAY, SECOND};

use super::tokens::{Dialect, MONTHS, Pattern, Token, WEEKDAYS, first_of_week, unsupported};
use super::zone;
use crate::error::{Result, quoted};
use crate::temporal::{self, Form, Moment, Zone, invalid};

const HOUR: i64 = 3_600 * SECOND;
const MAX_TIME: i64 = 1_000 * DAY;

/// Reads as APOC does. A number beyond its range carries over into the next field.
/// Missing fields are those of the beginning of 1970. Text after the pattern's end is ignored, as it is in Java.
///
/// `this_year` decides the century of a year with two digits.
pub fn parse(text: &str, pattern: &str, dialect: Dialect, this_year: i64) -> Result<Moment> {
    let mismatch = || invalid(format!("{} does not fit the format {}", quoted(text), quoted(pattern)));
    if pattern.to_lowercase().starts_with("iso_") && !pattern.to_lowercase().ends_with("l_time") {
        let value = temporal::parse(Form::DateTime, text, 0).map_err(|_| mismatch())?;
        return Ok(Moment::of(&value).ok_or_else(mismatch)?.1);
    }
    Ok(read(text, pattern, dialect, this_year)?
        .ok_or_else(mismatch)?
        .into_moment())
}

/// Reads as Cypher's constructors do. The moment has a date or a time only if the text determines it.
///
/// Returns none if the text does not fit the pattern.
pub fn parse_strictly(text: &str, pattern: &str) -> Result<Option<Moment>> {
    Ok(read(text, pattern, Dialect::Formatter, 0)?.and_then(Reader::into_checked_moment))
}

fn read<'t>(text: &'t str, pattern: &str, dialect: Dialect, this_year: i64) -> Result<Option<Reader<'t>>> {
    let Pattern { tokens, dialect } = Pattern::new(pattern, dialect)?;
    let mut reader = Reader::new(text, dialect, this_year);
    // Each open optional section has the reader at its beginning, and a flag that is true if it has not matched.
    let mut sections = Vec::<(Reader, bool)>::new();
    for (position, token) in tokens.iter().enumerate() {
        let read = match *token {
            Token::BeginOptional => {
                sections.push((reader.clone(), false));
                continue;
            }
            Token::EndOptional => {
                if let Some((before, true)) = sections.pop() {
                    reader = before;
                }
                continue;
            }
            Token::Literal(character) => reader.rest.strip_prefix(character).map(|rest| reader.rest = rest),
            Token::Field(letter, _) if !"GyuYMLwdDEaHkKhmsSnfXxZzV".contains(letter) => {
                return Err(unsupported(letter));
            }
            Token::Field(letter, count) => {
                let touches_next = matches!(tokens.get(position + 1), Some(Token::Field(..)));
                reader.field(letter, count, touches_next)
            }
        };
        if read.is_none() {
            let Some((_, has_failed)) = sections.last_mut() else {
                return Ok(None);
            };
            *has_failed = true;
        }
    }
    Ok(Some(reader))
}

#[derive(Clone)]
struct Reader<'t> {
    rest: &'t str,
    dialect: Dialect,
    /// A year of two digits is one of the hundred years from this one on.
    first_short_year: i64,
    civil: Civil,
    week: Option<i64>,
    /// Sunday is 0.
    weekday: i64,
    /// The nanoseconds of all fields of the time, without those that PM adds.
    time: i64,
    is_afternoon: bool,
    has_hour_of_day: bool,
    zone: Option<Zone>,
    /// The letters of the fields that were read.
    letters: String,
    is_out_of_range: bool,
}

impl<'t> Reader<'t> {
    fn new(text: &'t str, dialect: Dialect, this_year: i64) -> Self {
        Reader {
            rest: text,
            dialect,
            first_short_year: if dialect == Dialect::Simple {
                this_year - 79
            } else {
                2000
            },
            civil: Civil::of(0),
            week: None,
            weekday: 0,
            time: 0,
            is_afternoon: false,
            has_hour_of_day: false,
            zone: None,
            letters: String::new(),
            is_out_of_range: false,
        }
    }

    fn into_checked_moment(mut self) -> Option<Moment> {
        let letters = std::mem::take(&mut self.letters);
        let has = |any: &str| letters.contains(|letter| any.contains(letter));
        let has_date = (has("yu") && (has("D") || (has("ML") && has("d")))) || (has("Y") && has("w") && has("E"));
        let has_time = has("Hk") || (has("hK") && has("a"));
        if self.is_out_of_range || !self.rest.is_empty() || (has("hK") && !has_time) {
            return None;
        }
        let Civil { year, month, day } = self.civil;
        if has("d") {
            // As in Java, 31 February is the last day of February.
            self.civil.day = day.min(first_of_month(year, month + 1) - first_of_month(year, month));
        } else if day > first_of_month(year + 1, 1) - first_of_month(year, 1) {
            return None;
        }
        let named_day = has("E").then_some(self.weekday);
        let is_within_day = self.time <= DAY;
        let mut moment = self.into_moment();
        moment.date = moment
            .date
            .filter(|date| has_date && named_day.is_none_or(|named| named == weekday(*date) % 7));
        moment.time = moment.time.filter(|_| has_time);
        is_within_day.then_some(moment)
    }

    fn into_moment(self) -> Moment {
        let Civil { year, month, day } = self.civil;
        let date = match self.week {
            Some(week) => first_of_week(first_of_month(year, 1)) + 7 * (week - 1) + self.weekday,
            None => first_of_month(year + (month - 1).div_euclid(12), (month - 1).rem_euclid(12) + 1) + day - 1,
        };
        let time = self.time + 12 * HOUR * i64::from(self.is_afternoon && !self.has_hour_of_day);
        Moment {
            date: Some(date + time / DAY),
            time: Some(time % DAY),
            zone: self.zone,
        }
    }

    fn field(&mut self, letter: char, count: usize, touches_next: bool) -> Option<()> {
        self.letters.push(letter);
        match letter {
            'G' => drop(self.name(&["AD"])?),
            'n' => self.time += self.take(9, |c| c.is_ascii_digit()).parse::<i64>().ok()?,
            'M' | 'L' if count >= 3 => self.civil.month = 1 + self.name(&MONTHS)? as i64,
            'E' => self.weekday = (1 + self.name(&WEEKDAYS)? as i64) % 7,
            'a' => self.is_afternoon = self.name(&["AM", "PM"])? == 1,
            'X' | 'x' | 'Z' | 'z' | 'V' => {
                let name = self.take(usize::MAX, |c| c.is_ascii_alphanumeric() || "+-:/_".contains(c));
                let mut zone = zone::of_text(name)?;
                // An offset before the name tells which one is meant of two equal times on the clock.
                if let Some(earlier) = self.zone.as_ref().filter(|_| zone.name.is_some()) {
                    zone.offset = earlier.offset;
                }
                self.zone = Some(zone);
            }
            'f' if self.take(1, |c| c == '.').is_empty() => {}
            'S' if self.dialect == Dialect::Simple => {
                let milliseconds: i64 = self.take(9, |c| c.is_ascii_digit()).parse().ok()?;
                self.time += milliseconds * (SECOND / 1_000);
            }
            'S' | 'f' => {
                let digits = Some(self.take(9, |c| c.is_ascii_digit())).filter(|digits| !digits.is_empty())?;
                self.time += format!("{digits:0<9}").parse::<i64>().ok()?;
            }
            _ => self.number(letter, count, touches_next)?,
        }
        // A pattern can repeat a field, which must not make the sum overflow.
        self.time = self.time.min(MAX_TIME);
        (self.time < MAX_TIME).then_some(())
    }

    /// A number that touches the next field has exactly as many digits as its letters.
    fn number(&mut self, letter: char, count: usize, touches_next: bool) -> Option<()> {
        self.take(usize::MAX, |c| c == ' ');
        let digits = self.take(if touches_next { count.clamp(2, 4) } else { 4 }, |c| c.is_ascii_digit());
        let number: i64 = digits.parse().ok()?;
        let range = match letter {
            'M' | 'L' => 1..=12,
            'w' => 1..=53,
            'd' => 1..=31,
            'D' => 1..=366,
            'H' | 'k' => 0..=24,
            'h' | 'K' => 0..=12,
            'm' | 's' => 0..=59,
            _ => 0..=i64::MAX,
        };
        self.is_out_of_range |= !range.contains(&number);
        self.has_hour_of_day |= matches!(letter, 'H' | 'k');
        match letter {
            'u' if self.dialect == Dialect::Simple => self.weekday = number % 7,
            'y' | 'u' | 'Y' if count <= 2 && digits.len() == 2 => {
                self.civil.year = self.first_short_year + (number - self.first_short_year).rem_euclid(100);
            }
            'y' | 'u' | 'Y' => self.civil.year = number,
            'M' | 'L' => self.civil.month = number,
            'w' => self.week = Some(number),
            'd' | 'D' => self.civil.day = number,
            'k' if number == 24 => {}
            'h' if number == 12 => {}
            'H' | 'K' | 'k' | 'h' => self.time += number * HOUR,
            'm' => self.time += number * 60 * SECOND,
            _ => self.time += number * SECOND,
        }
        Some(())
    }

    fn take(&mut self, most: usize, is_wanted: impl Fn(char) -> bool) -> &'t str {
        let length = self.rest.chars().take(most).take_while(|c| is_wanted(*c)).count();
        let (taken, rest) = self.rest.split_at(length);
        self.rest = rest;
        taken
    }

    /// Reads a name, or its first three letters, and returns its position.
    fn name(&mut self, names: &[&str]) -> Option<usize> {
        let word = self.take(usize::MAX, |c| c.is_ascii_alphabetic());
        let is_it = |name: &&str| {
            name.eq_ignore_ascii_case(word) || name.get(..3).is_some_and(|short| short.eq_ignore_ascii_case(word))
        };
        names.iter().position(is_it)
    }
}
