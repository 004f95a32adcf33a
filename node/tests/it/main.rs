//! The tests of this crate that `make test` runs: what a new user does first, on real processes, and the structure of the
//! workspace. They need no other program and no outside data.

#![allow(clippy::unwrap_used, reason = "a test fails where it unwraps")]

mod dev;
mod loss_and_growth;
#[path = "../process/member.rs"]
#[expect(dead_code, reason = "shared with the tests of processes, which use more of it")]
mod member;
mod structure;
mod tutorial;
#[path = "../cluster/wait.rs"]
mod wait;
