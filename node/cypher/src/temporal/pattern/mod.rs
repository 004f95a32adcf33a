//! Reads and writes temporal values by patterns such as `yyyy-MM-dd`, for Cypher's own functions and for APOC.

pub mod duration;
mod read;
mod tokens;
mod write;
mod zone;

pub use read::{parse, parse_strictly};
pub use tokens::Dialect;
pub use write::{format, format_duration};
pub use zone::of_argument as zone_of_argument;
