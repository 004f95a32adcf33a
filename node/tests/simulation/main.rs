//! Whole clusters under random faults in virtual time. docs/design/simulation.md describes the scenario and its checks.

#![allow(clippy::unwrap_used, reason = "a test fails where it unwraps")]

mod automation;
mod clients;
mod counts;
mod events;
mod health;
mod history;
mod invariants;
mod model;
mod recovery;
mod scenario;
mod scripted;
mod seeds;
mod stream;
mod volume_snapshots;
