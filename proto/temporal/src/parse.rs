//! Reads dates and times from the text of ISO 8601.

use std::ops::RangeInclusive;

use crate::calendar::{calendar_date, ordinal_date, quarter_date, week_date};
use crate::{Form, MAX_OFFSET_SECONDS, ParseError, Reading, SECOND};

/// The spellings that a parser accepts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Notation {
    /// Every part of the type is written out, with its separators: `2024-02-29T13:45+01:00`. A blank may stand for the
    /// `T`. Files and command lines use this notation, because a bare number there is more likely a mistake than a date.
    Complete,
    /// Cypher also accepts weeks, quarters and days of the year, and lets separators and the smaller parts be left out.
    Cypher,
}

impl Notation {
    /// Reads the text of a value of this form.
    pub fn parse(self, form: Form, text: &str) -> Result<Reading<'_>, ParseError> {
        let (text, zone) = match text.strip_suffix(']').and_then(|rest| rest.split_once('[')) {
            Some((text, zone)) if form.has_zone() && !zone.is_empty() => (text, Some(zone)),
            _ => (text, None),
        };
        let (date, time) = self.split(form, text);
        let (time, offset) = match time.and_then(|time| time.split_at_checked(time.find(['Z', 'z', '+', '-'])?)) {
            Some((time, offset)) if form.has_zone() => {
                (Some(time), Some(parse_offset(offset).ok_or(ParseError::Format)?))
            }
            _ => (time, None),
        };
        let is_complete = time.is_some() == form.has_time() && offset.is_some() == form.has_zone();
        if self == Notation::Complete && !is_complete {
            return Err(ParseError::Format);
        }
        Ok(Reading {
            date: date.map(|date| self.date(date)).transpose()?,
            time: time.map(|time| self.time(time).ok_or(ParseError::Format)).transpose()?,
            offset,
            zone,
        })
    }

    /// Separates the date from the time.
    fn split(self, form: Form, text: &str) -> (Option<&str>, Option<&str>) {
        let separators = match self {
            Notation::Complete => ['T', ' '],
            Notation::Cypher => ['T', 't'],
        };
        if !form.has_date() {
            return (None, Some(text.strip_prefix('T').unwrap_or(text)));
        }
        match text.split_once(separators) {
            Some((date, time)) if form.has_time() => (Some(date), Some(time)),
            _ => (Some(text), None),
        }
    }

    fn date(self, text: &str) -> Result<i64, ParseError> {
        let date = match self {
            Notation::Complete => complete_date(text),
            Notation::Cypher => cypher_date(text),
        };
        Ok(date.ok_or(ParseError::Format)??)
    }

    fn time(self, text: &str) -> Option<i64> {
        let (clock, fraction) = match text.split_once(['.', ',']) {
            Some((clock, digits)) => (
                clock,
                Some(number(digits, 1..=9)? * 10_i64.pow(9 - digits.len() as u32)),
            ),
            None => (text, None),
        };
        let parts = match self {
            Notation::Complete => sexagesimal(clock, 2).filter(|_| clock.contains(':'))?,
            Notation::Cypher => sexagesimal(clock, 1)?,
        };
        if fraction.is_some() && parts.len() < 3 {
            return None;
        }
        let seconds = total_seconds(&parts).filter(|_| parts[0] < 24)?;
        Some(seconds * SECOND + fraction.unwrap_or(0))
    }
}

/// Reads `Z`, `+01`, `+0100`, `+01:00` or `+00:09:21` as seconds east of UTC.
pub fn parse_offset(text: &str) -> Option<i32> {
    let (sign, digits) = match text.split_at_checked(1)? {
        ("Z" | "z", "") => return Some(0),
        ("+", digits) => (1, digits),
        ("-", digits) => (-1, digits),
        _ => return None,
    };
    let seconds = i32::try_from(total_seconds(&sexagesimal(digits, 2)?)?).ok()?;
    (seconds <= MAX_OFFSET_SECONDS).then_some(sign * seconds)
}

/// Reads hours, and optionally minutes and seconds. Without colons, each of several numbers has two digits.
fn sexagesimal(text: &str, least_digits: usize) -> Option<Vec<i64>> {
    let parts: Vec<&str> = if text.contains(':') || text.len() <= 2 {
        text.splitn(3, ':').collect()
    } else if text.len() <= 6 {
        (0..text.len())
            .step_by(2)
            .map(|at| text.get(at..at + 2))
            .collect::<Option<_>>()?
    } else {
        return None;
    };
    parts.into_iter().map(|part| number(part, least_digits..=2)).collect()
}

fn total_seconds(parts: &[i64]) -> Option<i64> {
    let seconds = parts.iter().zip([3_600, 60, 1]).map(|(count, unit)| count * unit).sum();
    parts.iter().all(|part| *part < 60).then_some(seconds)
}

/// Reads a number without a sign that has so many digits.
fn number(text: &str, digits: RangeInclusive<usize>) -> Option<i64> {
    if !digits.contains(&text.len()) || !text.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    text.parse().ok()
}

/// This is absent if the text does not look like a date, and an error if it names a day that does not exist.
type ParsedDate = Option<Result<i64, crate::calendar::OutOfRange>>;

fn complete_date(text: &str) -> ParsedDate {
    let (rest, day) = text.rsplit_once('-')?;
    let (year, month) = rest.rsplit_once('-')?;
    let year = match year.split_at_checked(1)? {
        ("-", digits) => -number(digits, 4..=9)?,
        ("+", digits) => number(digits, 5..=9)?,
        _ => number(year, 4..=9)?,
    };
    Some(calendar_date(year, number(month, 2..=2)?, number(day, 2..=2)?))
}

fn cypher_date(text: &str) -> ParsedDate {
    let (year, rest) = match text.strip_prefix(['+', '-']) {
        Some(unsigned) => text.split_at(1 + unsigned.find(['-', 'W', 'Q']).unwrap_or(unsigned.len())),
        None => text.split_at_checked(4)?,
    };
    let year = year.parse().ok()?;
    let rest = match rest.strip_prefix('-') {
        Some("") => return None,
        Some(rest) => rest,
        // Five digits are the number of a day in a spreadsheet, not a year and a month.
        None if rest.len() == 1 => return None,
        None => rest,
    };
    Some(match rest.bytes().next() {
        None => calendar_date(year, 1, 1),
        Some(b'W') => pair(&rest[1..], 2).map(|(week, day)| week_date(year, week, day))?,
        Some(b'Q') => pair(&rest[1..], 1).map(|(quarter, day)| quarter_date(year, quarter, day))?,
        Some(_) if rest.len() == 3 && !rest.contains('-') => ordinal_date(year, number(rest, 3..=3)?),
        Some(_) => pair(rest, 2).map(|(month, day)| calendar_date(year, month, day))?,
    })
}

/// Reads one or two numbers; a missing second number is 1. Without a dash between them, the first has `width` digits.
fn pair(text: &str, width: usize) -> Option<(i64, i64)> {
    match text.split_once('-').or_else(|| text.split_at_checked(width)) {
        Some((first, second)) if !second.is_empty() => Some((number(first, 1..=width)?, number(second, 1..=2)?)),
        _ => Some((number(text, 1..=width)?, 1)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_notations_read_what_is_printed() {
        for (form, text) in [
            (Form::Date, "0000-01-01"),
            (Form::Date, "-999999999-01-01"),
            (Form::Date, "+10000-02-29"),
            (Form::LocalTime, "00:00:00"),
            (Form::LocalTime, "23:59:59.999999999"),
            (Form::Time, "13:45:09.5-00:00:01"),
            (Form::Time, "00:00:00+18:00"),
            (Form::LocalDateTime, "-0001-12-31T23:59:59.12"),
            (Form::DateTime, "+999999999-12-31T23:59:59Z"),
            (Form::DateTime, "1880-01-01T00:00:00+00:09:21[Europe/Paris]"),
            (Form::DateTime, "2024-02-29T00:30:00-05:00[Etc/GMT+5]"),
        ] {
            for notation in [Notation::Complete, Notation::Cypher] {
                assert_eq!(notation.parse(form, text).unwrap().to_string(), text);
            }
        }
    }

    #[test]
    fn only_cypher_reads_abbreviations() {
        for (form, text, printed) in [
            (Form::Date, "2024", "2024-01-01"),
            (Form::Date, "20240229", "2024-02-29"),
            (Form::Date, "2024-W09-4", "2024-02-29"),
            (Form::LocalTime, "1", "01:00:00"),
            (Form::Time, "13:45", "13:45:00"),
            (Form::LocalDateTime, "2024-060t1345", "2024-02-29T13:45:00"),
        ] {
            assert_eq!(Notation::Cypher.parse(form, text).unwrap().to_string(), printed);
            assert_eq!(Notation::Complete.parse(form, text), Err(ParseError::Format), "{text}");
        }
    }

    #[test]
    fn malformed_text_is_refused() {
        for (form, texts) in [
            (Form::Date, "|2024-|45351|2023-02-29|+1000000000-01-01|é|202é|2024-Wé"),
            (
                Form::LocalTime,
                "|24:00|12:60|021:40|12:00:00.|12:00.5|12:00:00:00|12:00Z|1é2",
            ),
            (
                Form::Time,
                "12:00+01:|12:00+0:130|12:00+18:01|12:00+1|12:00+|12:00Zé|12:00Z[]",
            ),
        ] {
            for text in texts.split('|') {
                assert!(Notation::Cypher.parse(form, text).is_err(), "{text}");
                assert!(Notation::Complete.parse(form, text).is_err(), "{text}");
            }
        }
    }
}
