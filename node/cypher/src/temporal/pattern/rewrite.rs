//! Writes what one pattern has read by another pattern.
//!
//! The fields of a text need not determine a date or a time, as with `MMM d` or `YYYY-MM-DD`. Each is then written as it was
//! read, and no other field is computed from it.

use kotoba_temporal::SECOND;
use kotoba_temporal::calendar::{first_of_month, week_date};

use super::calendar::Calendar;
use super::parsed::{Field, Fields, Parsed};
use super::tokens::Dialect;
use super::write::{field, format, format_fields, is_in_utc};
use crate::error::Result;
use crate::temporal::{Moment, invalid};

/// This year has 366 days and 53 weeks of ISO 8601.
const LEAP_YEAR: i64 = 2020;
/// This year has 53 weeks that begin on Sunday.
const YEAR_OF_53_WEEKS: i64 = 2022;

/// Fails if the pattern needs a field that the text does not determine. A text that names a year, a month, a week or a day
/// stands for its beginning.
pub fn rewrite(parsed: &Parsed, pattern: &str) -> Result<String> {
    let as_read = if is_in_utc(pattern) {
        Err(invalid("the format needs a date that the text does not determine"))
    } else {
        format_fields(pattern, Dialect::Apoc, |letter, count, dialect| {
            field(&moment_for(parsed, letter), letter, count, dialect)
        })
    };
    as_read.or_else(|error| format(&parsed.beginning().ok_or(error)?, pattern, Dialect::Apoc))
}

/// Returns a moment that has the text's value in the field of this letter, or that lacks the field.
fn moment_for(parsed: &Parsed, letter: char) -> Moment {
    let known = parsed.moment();
    let is_name_of_zone = matches!(letter, 'V' | 'r');
    Moment {
        date: known.date.or_else(|| date_for(parsed.fields(), letter)),
        time: known.time.or_else(|| time_for(parsed.fields(), letter)),
        zone: known.zone.clone().filter(|zone| is_name_of_zone || zone.has_offset()),
    }
}

fn date_for(fields: &Fields, letter: char) -> Option<i64> {
    let middle_of = |year| first_of_month(year, 7);
    let before_leap_year = first_of_month(LEAP_YEAR, 1) - 1;
    match letter {
        // The years 0 and 1 belong to the eras 0 and 1.
        'G' => fields.get(Field::Year).or(fields.get(Field::Era)).map(middle_of),
        'y' | 'u' => fields.get(Field::Year).map(middle_of),
        'Y' => fields.get(Field::WeekYear).map(middle_of),
        'I' => fields.get(Field::IsoWeekYear).map(middle_of),
        'M' | 'L' | 'Q' | 'q' => Some(first_of_month(LEAP_YEAR, fields.get(Field::Month)?)),
        'd' => Some(before_leap_year + fields.get(Field::Day)?),
        'D' => Some(before_leap_year + fields.get(Field::DayOfYear)?),
        'w' => Some(Calendar::Gregorian.sunday_of(YEAR_OF_53_WEEKS, fields.get(Field::Week)?)),
        'J' => week_date(LEAP_YEAR, fields.get(Field::IsoWeek)?, 1).ok(),
        'E' | 'e' | 'c' | 'j' => week_date(LEAP_YEAR, 1, fields.get(Field::Weekday)?).ok(),
        _ => None,
    }
}

fn time_for(fields: &Fields, letter: char) -> Option<i64> {
    let hour = fields.get(Field::Hour).map(|hour| hour % 24);
    let seconds = match letter {
        'a' => 3_600 * hour.or(fields.get(Field::HalfOfDay).map(|half| 12 * half))?,
        'H' | 'k' => 3_600 * hour?,
        'K' | 'h' => 3_600 * hour.or(fields.get(Field::HourOfHalf))?,
        'm' => 60 * fields.get(Field::Minute)?,
        's' => fields.get(Field::Second)?,
        'S' | 'f' | 'i' | 'n' => return fields.get(Field::Nanosecond).or(fields.get(Field::Second).and(Some(0))),
        _ => return None,
    };
    Some(seconds * SECOND)
}
