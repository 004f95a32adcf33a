//! Dates, times and durations: how they are made, read, written and calculated with.
//!
//! The calendar and the formats of the text are in `kotoba-temporal`.

mod between;
mod duration;
mod fields;
mod moment;
pub mod pattern;
mod text;
mod truncate;
mod zone;

pub use between::{Measure, between};
pub use duration::{add, duration_of_fields, multiply, scale};
pub use fields::{field_of, from_fields};
use kotoba_graph::value::Value;
pub use kotoba_temporal::Form;
use kotoba_temporal::{DAY, SECOND, SECONDS_PER_DAY, calendar};
pub use moment::Moment;
pub use text::{parse, parse_duration, temporal_text};
pub use truncate::truncate;
pub use zone::Zone;

use crate::error::{Error, ErrorKind};

/// The entries of a map that describes a value, with their keys in lower case.
pub type Fields = std::collections::BTreeMap<String, Value>;

fn invalid(message: impl Into<String>) -> Error {
    ErrorKind::Argument.error(message)
}

/// A value lacks the part that is asked of it, or its type cannot have that part.
fn unsupported(message: impl Into<String>) -> Error {
    ErrorKind::Type.error(message)
}

impl From<calendar::OutOfRange> for Error {
    fn from(error: calendar::OutOfRange) -> Self {
        invalid(error.to_string())
    }
}

fn out_of_range() -> Error {
    ErrorKind::Arithmetic.error("the result lies outside the years -999,999,999 to 999,999,999")
}
