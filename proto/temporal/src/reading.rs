//! The parts of a date or a time, and how they are printed.

use std::fmt;

use crate::calendar::Civil;
use crate::{SECOND, SECONDS_PER_DAY};

/// The five types of dates and times.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Form {
    Date,
    LocalTime,
    Time,
    LocalDateTime,
    DateTime,
}

impl Form {
    pub fn has_date(self) -> bool {
        matches!(self, Form::Date | Form::LocalDateTime | Form::DateTime)
    }

    pub fn has_time(self) -> bool {
        self != Form::Date
    }

    pub fn has_zone(self) -> bool {
        matches!(self, Form::Time | Form::DateTime)
    }
}

/// What a calendar and a wall clock show. A part is absent if the type or the text does not have it.
///
/// It is printed as Neo4j's `toString` prints it: a time always has its seconds, and a fraction has no trailing zeros.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Reading<'a> {
    /// Days since 1970-01-01.
    pub date: Option<i64>,
    /// Nanoseconds since midnight.
    pub time: Option<i64>,
    /// Seconds east of UTC.
    pub offset: Option<i32>,
    /// The name of the time zone.
    pub zone: Option<&'a str>,
}

impl Reading<'_> {
    /// Makes the date and the time that lie so long after 1970-01-01T00:00 on the same clock.
    pub fn of_local(seconds: i64, nanoseconds: u32) -> Self {
        Reading {
            date: Some(seconds.div_euclid(SECONDS_PER_DAY)),
            time: Some(seconds.rem_euclid(SECONDS_PER_DAY) * SECOND + i64::from(nanoseconds)),
            ..Reading::default()
        }
    }
}

impl fmt::Display for Reading<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(days) = self.date {
            let Civil { year, month, day } = Civil::of(days);
            match year {
                0..=9_999 => write!(f, "{year:04}-{month:02}-{day:02}")?,
                _ => write!(f, "{year:+05}-{month:02}-{day:02}")?,
            }
        }
        if let Some(nanoseconds) = self.time {
            let separator = if self.date.is_some() { "T" } else { "" };
            let seconds = nanoseconds / SECOND;
            let fraction = fraction_text((nanoseconds % SECOND).into());
            write!(
                f,
                "{separator}{:02}:{:02}:{:02}{fraction}",
                seconds / 3_600,
                seconds / 60 % 60,
                seconds % 60
            )?;
        }
        if let Some(offset) = self.offset {
            f.write_str(&offset_text(offset))?;
        }
        if let Some(zone) = self.zone {
            write!(f, "[{zone}]")?;
        }
        Ok(())
    }
}

/// Prints an offset as `Z` or `+01:00`. Local mean times need seconds as well: `+00:09:21`.
pub fn offset_text(offset: i32) -> String {
    if offset == 0 {
        return "Z".to_owned();
    }
    let sign = if offset < 0 { '-' } else { '+' };
    let seconds = offset.unsigned_abs();
    let to_the_minute = format!("{sign}{:02}:{:02}", seconds / 3_600, seconds / 60 % 60);
    match seconds % 60 {
        0 => to_the_minute,
        second => format!("{to_the_minute}:{second:02}"),
    }
}

/// Prints a part of a second with its decimal point. The text of zero is empty.
pub(crate) fn fraction_text(nanoseconds: i128) -> String {
    let digits = format!(".{nanoseconds:09}");
    digits.trim_end_matches('0').trim_end_matches('.').to_owned()
}
