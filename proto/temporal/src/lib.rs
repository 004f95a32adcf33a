//! The calendar, and the ISO 8601 text of dates, times and durations.
//!
//! The server, the client library and the command line all parse and print temporal values here, so each of them reads
//! what the others write. The calendar is our own, because openCypher's years go to 999,999,999. This crate does not
//! know the rules of time zones: the name of a zone is only a part of the text.

pub mod calendar;
mod duration;
mod parse;
mod reading;

pub use duration::Duration;
pub use parse::{Notation, parse_offset};
pub use reading::{Form, Reading, offset_text};

/// Nanoseconds in a second.
pub const SECOND: i64 = 1_000_000_000;
/// Seconds in a day of 24 hours.
pub const SECONDS_PER_DAY: i64 = 86_400;
/// Nanoseconds in a day of 24 hours.
pub const DAY: i64 = SECONDS_PER_DAY * SECOND;
/// The largest distance of a time zone from UTC, which is 18 hours.
pub const MAX_OFFSET_SECONDS: i32 = 18 * 3_600;

/// The reason why a text is not a temporal value.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ParseError {
    #[error("the text is not in a known format")]
    Format,
    #[error(transparent)]
    Field(#[from] calendar::OutOfRange),
    #[error("the duration is too long")]
    TooLong,
}
