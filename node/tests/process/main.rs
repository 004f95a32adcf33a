//! The binary `kotoba` itself: what it says when it cannot start, and how it stands what the system or clients do to it.
//!
//! If `KOTOBA_BINARY` is set, the tests run that binary instead of the one that was built with them.

#![allow(clippy::unwrap_used, reason = "a test fails where it unwraps")]

mod administration;
mod bootstrap_tls;
mod closed_founding;
mod conformance;
mod connections;
mod ending;
#[path = "../fuzz/targets.rs"]
mod fuzz;
mod greedy;
mod hanging;
mod large_move;
mod lost_member;
mod outages;
mod scale_out;
mod second_restore;
mod small_disk;
mod start;
