//! The tests of this crate that `make test` runs: what a new user does first, on real processes, and the structure of the
//! workspace. They need no other program and no outside data.

#![allow(clippy::unwrap_used, reason = "a test fails where it unwraps")]

mod dev;
mod loss_and_growth;
mod structure;
mod tutorial;
