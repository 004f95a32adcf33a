//! The language over a store in memory.

#![allow(clippy::unwrap_used, reason = "a test fails where it unwraps")]

mod conformance;
mod counts;
mod differential;
mod examples;
mod indexes;
mod limits;
mod lists;
mod local;
mod memory;
mod paging;
mod plans;
mod spellings;
