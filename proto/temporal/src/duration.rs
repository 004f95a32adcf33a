//! The text of durations, such as `P1Y2M3W4DT5H6M7.5S`. A sign may stand before the whole text or before any number.

use std::fmt;
use std::str::FromStr;

use crate::reading::fraction_text;
use crate::{ParseError, SECOND, SECONDS_PER_DAY};

/// The parser counts every amount in this fraction of its unit, so decimal fractions are exact.
const SCALE: i128 = 10_i128.pow(SCALE_DIGITS as u32);
const SCALE_DIGITS: usize = 18;
/// A fraction of a month is converted by the mean month of the Gregorian calendar.
const SECONDS_PER_MONTH: i128 = 2_629_746;

/// A duration has three parts, which do not convert into each other.
///
/// It is printed as Cypher's `toString` prints it: `P1Y2M14DT16H12M`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Duration {
    pub months: i64,
    pub days: i64,
    pub seconds: i64,
    /// This is added to the seconds, also if they are negative. The parser gives a value from 0 to 999,999,999.
    pub nanoseconds: i64,
}

impl Duration {
    /// Prints the three parts as they are stored, even if they are zero: `P14M14DT58320S`.
    pub fn stored_text(self) -> String {
        format!(
            "P{}M{}DT{}S",
            self.months,
            self.days,
            seconds_text(self.total_nanoseconds())
        )
    }

    fn total_nanoseconds(self) -> i128 {
        i128::from(self.seconds) * i128::from(SECOND) + i128::from(self.nanoseconds)
    }
}

fn seconds_text(nanoseconds: i128) -> String {
    let sign = if nanoseconds < 0 { "-" } else { "" };
    let second = i128::from(SECOND);
    format!(
        "{sign}{}{}",
        nanoseconds.abs() / second,
        fraction_text(nanoseconds.abs() % second)
    )
}

impl fmt::Display for Duration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const MINUTE: i128 = 60 * SECOND as i128;
        let nanoseconds = self.total_nanoseconds();
        if self.months == 0 && self.days == 0 && nanoseconds == 0 {
            return f.write_str("PT0S");
        }
        f.write_str("P")?;
        write_amount(f, (self.months / 12).into(), 'Y')?;
        write_amount(f, (self.months % 12).into(), 'M')?;
        write_amount(f, self.days.into(), 'D')?;
        if nanoseconds != 0 {
            f.write_str("T")?;
        }
        write_amount(f, nanoseconds / MINUTE / 60, 'H')?;
        write_amount(f, nanoseconds / MINUTE % 60, 'M')?;
        match nanoseconds % MINUTE {
            0 => Ok(()),
            rest => write!(f, "{}S", seconds_text(rest)),
        }
    }
}

fn write_amount(f: &mut fmt::Formatter<'_>, count: i128, unit: char) -> fmt::Result {
    if count == 0 { Ok(()) } else { write!(f, "{count}{unit}") }
}

impl FromStr for Duration {
    type Err = ParseError;

    /// A fraction of a month or a day goes to the smaller parts. Less than a nanosecond is cut off.
    fn from_str(text: &str) -> Result<Self, ParseError> {
        let text = text.to_ascii_uppercase();
        let (sign, unsigned) = split_sign(&text);
        let body = unsigned.strip_prefix('P').filter(|body| !matches!(*body, "" | "T"));
        let body = body.ok_or(ParseError::Format)?;
        let (date, time) = body.split_once('T').unwrap_or((body, ""));
        let amounts = if body.ends_with(|last: char| last.is_ascii_digit()) {
            by_position(&date.replace('-', ""), &time.replace(':', ""))
        } else {
            by_letter(date, ['Y', 'M', 'W', 'D']).zip(by_letter(time, ['H', 'M', 'S']))
        };
        let (date, time) = amounts.ok_or(ParseError::Format)?;
        sum(date.map(|amount| amount * sign), time.map(|amount| amount * sign)).ok_or(ParseError::TooLong)
    }
}

fn sum([years, months, weeks, days]: [i128; 4], [hours, minutes, seconds]: [i128; 3]) -> Option<Duration> {
    let carry = |larger: i128, factor: i128, smaller: i128| larger.checked_mul(factor)?.checked_add(smaller);
    let seconds_per_day = i128::from(SECONDS_PER_DAY);
    let months = carry(years, 12, months)?;
    let days = carry(weeks, 7, days)?.checked_add(months % SCALE * SECONDS_PER_MONTH / seconds_per_day)?;
    let seconds = carry(carry(hours, 60, minutes)?, 60, seconds)?.checked_add(days % SCALE * seconds_per_day)?;
    let second = i128::from(SECOND);
    let nanoseconds = seconds / (SCALE / second);
    Some(Duration {
        months: (months / SCALE).try_into().ok()?,
        days: (days / SCALE).try_into().ok()?,
        seconds: nanoseconds.div_euclid(second).try_into().ok()?,
        nanoseconds: nanoseconds.rem_euclid(second).try_into().ok()?,
    })
}

/// Each unit may stand once, in this order.
fn by_letter<const N: usize>(mut text: &str, units: [char; N]) -> Option<[i128; N]> {
    let mut amounts = [0; N];
    for (amount, unit) in amounts.iter_mut().zip(units) {
        if let Some((number, rest)) = text.split_once(unit) {
            *amount = scaled(number)?;
            text = rest;
        }
    }
    text.is_empty().then_some(amounts)
}

/// Reads a duration that is written like a date and a time, `P2012-02-02T14:37:21.545`, without its separators.
fn by_position(date: &str, time: &str) -> Option<([i128; 4], [i128; 3])> {
    let date = match date {
        "" => [0; 4],
        _ => [
            scaled(date.get(..4)?)?,
            scaled(date.get(4..6)?)?,
            0,
            scaled(date.get(6..)?)?,
        ],
    };
    let time = match time.len() {
        0 => [0; 3],
        4 => [scaled(time.get(..2)?)?, scaled(time.get(2..)?)?, 0],
        _ => [
            scaled(time.get(..2)?)?,
            scaled(time.get(2..4)?)?,
            scaled(time.get(4..)?)?,
        ],
    };
    Some((date, time))
}

/// Reads a decimal number and multiplies it by [`SCALE`].
fn scaled(text: &str) -> Option<i128> {
    let (sign, digits) = split_sign(text);
    let (whole, fraction) = digits.split_once(['.', ',']).unwrap_or((digits, ""));
    if !whole.bytes().chain(fraction.bytes()).all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let whole = i128::from(whole.parse::<u64>().ok()?);
    let fraction: i128 = format!("{fraction:0<SCALE_DIGITS$.SCALE_DIGITS$}").parse().ok()?;
    Some(sign * (whole * SCALE + fraction))
}

fn split_sign(text: &str) -> (i128, &str) {
    match text.strip_prefix('-') {
        Some(rest) => (-1, rest),
        None => (1, text.strip_prefix('+').unwrap_or(text)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn units_add_up_and_fractions_go_to_the_smaller_ones() {
        for (text, stored, printed) in [
            ("P1Y2M3W4DT5H6M7.5S", "P14M25DT18367.5S", "P1Y2M25DT5H6M7.5S"),
            ("P14M-3DT-0.5S", "P14M-3DT-0.5S", "P1Y2M-3DT-0.5S"),
            ("-P1DT1M", "P0M-1DT-60S", "P-1DT-1M"),
            ("P2.5W", "P0M17DT43200S", "P17DT12H"),
            ("P0.5M", "P0M15DT18873S", "P15DT5H14M33S"),
            ("PT14:37", "P0M0DT52620S", "PT14H37M"),
            ("P0D", "P0M0DT0S", "PT0S"),
        ] {
            let duration: Duration = text.parse().unwrap();
            assert_eq!(duration.stored_text(), stored);
            assert_eq!(duration.to_string(), printed);
        }
    }

    #[test]
    fn both_texts_are_read_back_to_the_ends_of_the_type() {
        let ends = [i64::MIN, -1, 0, 1, i64::MAX];
        for (months, days) in ends.into_iter().flat_map(|months| ends.map(|days| (months, days))) {
            for (seconds, nanoseconds) in ends
                .into_iter()
                .flat_map(|seconds| [(seconds, 0), (seconds, SECOND - 1)])
            {
                let duration = Duration {
                    months,
                    days,
                    seconds,
                    nanoseconds,
                };
                assert_eq!(duration.to_string().parse(), Ok(duration));
                assert_eq!(duration.stored_text().parse(), Ok(duration));
            }
        }
    }

    #[test]
    fn what_is_no_duration_is_refused() {
        for text in "|P|PT|1D|P1|P1H|P1D1Y|P1D1D|P--1D|PT.5S|P18446744073709551615Y".split('|') {
            assert!(text.parse::<Duration>().is_err(), "{text}");
        }
    }
}
