//! A point in the past, as a user names it.

use std::fmt;
use std::str::FromStr;

use crate::limits::shortened;
use crate::value::Value;

const BOOKMARK_PREFIX: &str = "kotoba:";
const FORMS: &str = "a timestamp, a bookmark, or a time with its offset, such as 2027-01-14T09:30:00Z";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Moment {
    Timestamp(u64),
    /// Milliseconds since the epoch.
    Time(u64),
}

impl Moment {
    pub fn of_value(value: &Value) -> Result<Self, String> {
        /// JavaScript's driver sends plain numbers as floats, which are exact below this.
        const MAX_EXACT: f64 = (1u64 << 53) as f64;
        match value {
            Value::String(text) => text.parse(),
            Value::Integer(number @ 0..) => Ok(Moment::Timestamp(number.cast_unsigned())),
            Value::Float(number) if number.fract() == 0.0 && (0.0..MAX_EXACT).contains(number) => {
                Ok(Moment::Timestamp(*number as u64))
            }
            Value::DateTime(time) => {
                let milliseconds = i64::from(time.nanoseconds / 1_000_000);
                Ok(Moment::of_time(
                    time.seconds.saturating_mul(1_000).saturating_add(milliseconds),
                ))
            }
            _ => Err(format!("expected {FORMS}")),
        }
    }

    fn of_time(time_ms: i64) -> Self {
        Moment::Time(time_ms.max(0).cast_unsigned())
    }
}

impl FromStr for Moment {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let text = text.trim();
        if let Ok(timestamp) = text.strip_prefix(BOOKMARK_PREFIX).unwrap_or(text).parse() {
            return Ok(Moment::Timestamp(timestamp));
        }
        match text.parse::<jiff::Timestamp>() {
            Ok(time) => Ok(Moment::of_time(time.as_millisecond())),
            Err(_) => Err(format!("expected {FORMS}, not {:?}", shortened(text))),
        }
    }
}

impl fmt::Display for Moment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Moment::Timestamp(at) => write!(f, "timestamp {at}"),
            Moment::Time(time_ms) => f.write_str(&time_text(*time_ms)),
        }
    }
}

/// Formats milliseconds since the epoch in UTC, in a form that [`Moment`] accepts.
pub fn time_text(time_ms: u64) -> String {
    let time = jiff::Timestamp::from_millisecond(i64::try_from(time_ms).unwrap_or(i64::MAX));
    time.unwrap_or(jiff::Timestamp::MAX).to_string()
}
