//! The expected answers of Cypher statements. Tests compare them with the executor in memory, and with clusters over Bolt.

#![allow(clippy::unwrap_used, reason = "a test fails where it unwraps")]

pub mod naive;
pub mod tck;
