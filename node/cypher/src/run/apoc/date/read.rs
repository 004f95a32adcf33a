//! Reads a date or a time by a pattern. It is lenient: a number beyond its range carries over into the next field.

use kotoba_temporal::calendar::{Civil, first_of_month};
use kotoba_temporal::{DAY, SECOND};

use super::pattern::{Dialect, MONTHS, Pattern, Token, WEEKDAYS, first_of_week, unsupported};
use super::zone;
use crate::error::{Result, quoted};
use crate::run::apoc::failure;
use crate::temporal::{self, Form, Moment, Zone};

const HOUR: i64 = 3_600 * SECOND;
const MAX_TIME: i64 = 1_000 * DAY;

/// Missing fields are those of the beginning of 1970. Text after the pattern's end is ignored, as it is in Java.
///
/// `this_year` decides the century of a year with two digits.
pub fn parse(text: &str, pattern: &str, dialect: Dialect, this_year: i64) -> Result<Moment> {
    let mismatch = || failure(format!("{} does not fit the format {}", quoted(text), quoted(pattern)));
    if pattern.to_lowercase().starts_with("iso_") && !pattern.to_lowercase().ends_with("l_time") {
        let value = temporal::parse(Form::DateTime, text, 0).map_err(|_| mismatch())?;
        return Ok(Moment::of(&value).ok_or_else(mismatch)?.1);
    }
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
            Token::Field(letter, _) if !"yuYMLwdDEaHkKhmsSfXxZzV".contains(letter) => return Err(unsupported(letter)),
            Token::Field(letter, count) => {
                let touches_next = matches!(tokens.get(position + 1), Some(Token::Field(..)));
                reader.field(letter, count, touches_next)
            }
        };
        if read.is_none() {
            sections.last_mut().ok_or_else(mismatch)?.1 = true;
        }
    }
    Ok(reader.into_moment())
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
        }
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
        match letter {
            'M' | 'L' if count >= 3 => self.civil.month = 1 + self.name(&MONTHS)? as i64,
            'E' => self.weekday = (1 + self.name(&WEEKDAYS)? as i64) % 7,
            'a' => self.is_afternoon = self.name(&["AM", "PM"])? == 1,
            'X' | 'x' | 'Z' | 'z' | 'V' => {
                let name = self.take(usize::MAX, |c| c.is_ascii_alphanumeric() || "+-:/_".contains(c));
                self.zone = Some(zone::of_text(name)?);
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
