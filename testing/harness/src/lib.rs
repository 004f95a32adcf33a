//! What the test suites of the database share.
//!
//! [`cluster::Cluster`] runs members inside the test's process: in real time under [`wait::run`], and in virtual time under
//! [`simulation::simulate`]. [`member::Member`] runs the binary as a process of its own.

#![allow(clippy::unwrap_used, reason = "a test fails where it unwraps")]

pub mod bolt;
pub mod clock;
pub mod cluster;
pub mod command;
pub mod comparison;
pub mod disks;
pub mod graph;
pub mod host;
mod large_values;
pub mod ledger;
pub mod links;
pub mod member;
pub mod request;
pub mod settings;
pub mod simulation;
pub mod volumes;
pub mod wait;
pub mod writer;
