//! Reads and writes temporal values by patterns such as `yyyy-MM-dd`, for Cypher's own functions and for APOC.
//!
//! There are two readers, as in Java. Each keeps the fields of a text apart until the text ends, and then resolves them.

mod calendar;
pub mod duration;
mod lenient;
mod named;
mod parsed;
mod rewrite;
mod scanner;
mod strict;
mod tokens;
mod write;
mod zone;

pub use lenient::parse as parse_leniently;
pub use rewrite::rewrite;
pub use strict::parse as parse_strictly;
pub use tokens::Dialect;
pub use write::{format, format_duration, format_instant};
pub use zone::of_argument as zone_of_argument;
