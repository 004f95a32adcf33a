//! Small programs of the standard library show what the simulator's threads, network and disk do.

#![allow(clippy::unwrap_used, reason = "a test fails where it unwraps")]

mod disk;
mod network;
mod threads;

use std::collections::BTreeSet;

use kotoba_simulator::Simulation;

/// Asserts that the seeds give each of the expected outcomes, and no other.
#[track_caller]
fn assert_outcomes(seeds: u64, expected: &[&str], body: impl FnOnce() -> String) {
    if let Some(simulation) = Simulation::of_this_test(|_| body()) {
        let outcome = |seed| simulation.run(seed).unwrap_or_else(|failure| panic!("{failure}")).text;
        let expected = BTreeSet::from_iter(expected.iter().map(ToString::to_string));
        assert_eq!(BTreeSet::from_iter((0..seeds).map(outcome)), expected);
    }
}
