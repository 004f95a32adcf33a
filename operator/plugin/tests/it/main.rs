//! These tests run the program `kubectl-kotoba`.

#![allow(clippy::unwrap_used, reason = "a test fails where it unwraps")]

mod access;
#[path = "../../../../node/tests/released/facts.rs"]
#[expect(dead_code, reason = "shared with the tests of members, which use more of it")]
mod facts;
#[path = "../../../../node/tests/released/lists.rs"]
mod lists;
mod released;
