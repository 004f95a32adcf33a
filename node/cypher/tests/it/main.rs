//! The language over a store in memory.

#![allow(clippy::unwrap_used, reason = "a test fails where it unwraps")]

mod aggregations;
mod areas;
mod conformance;
mod counts;
mod derived_reads;
mod differential;
mod examples;
mod index_counts;
mod index_skips;
mod indexes;
mod large_values;
mod limits;
mod lists;
mod local;
mod memory;
mod older_scripts;
mod paging;
mod plans;
mod pruning;
mod spellings;
