//! Dates, times and durations: how they are made, read, written and calculated with.
//!
//! The calendar is our own, since openCypher's years go to 999,999,999; only the rules of time zones come from a library.

mod between;
mod calendar;
mod duration;
mod fields;
mod moment;
mod parse;
mod text;
mod truncate;
mod zone;

pub use between::{Measure, between};
pub use duration::{add, duration_of_fields, scale};
pub use fields::{field_of, from_fields};
use kotoba_graph::value::Value;
pub use moment::{Form, Moment};
pub use parse::{parse, parse_duration};
pub use text::temporal_text;
pub use truncate::truncate;
pub use zone::{Zone, offset_in_zone, offset_of_local_time};

use crate::error::{Error, ErrorKind};

const SECOND: i64 = 1_000_000_000;
const SECONDS_PER_DAY: i64 = 86_400;
const DAY: i64 = SECONDS_PER_DAY * SECOND;

/// The entries of a map that describes a value, with their keys in lower case.
pub type Fields = std::collections::BTreeMap<String, Value>;

fn invalid(message: impl Into<String>) -> Error {
    ErrorKind::Argument.error(message)
}

fn out_of_range() -> Error {
    ErrorKind::Arithmetic.error("the result lies outside the years -999,999,999 to 999,999,999")
}
