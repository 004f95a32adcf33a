//! Runs unchanged code on a virtual clock, network and disk. One seed decides everything, so a failure can be repeated.
//!
//! A program that links this crate gets its own versions of the C library's functions for threads, time, entropy, sockets and
//! files. They call the C library unless the calling thread belongs to a [`Simulation`]. The product must never link it.
//! docs/design/simulation.md describes the models and their limits.

#![cfg_attr(not(all(target_os = "linux", target_env = "gnu")), allow(dead_code))]

mod descriptors;
mod disk;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
#[allow(unsafe_code, reason = "this module replaces functions of the C library")]
mod interpose;
mod machine;
mod network;
mod scheduler;
mod simulation;
mod world;

use std::io::Write;
use std::time::Duration;

pub use machine::{Effects, Machine};
pub use simulation::{Report, Simulation};

/// Returns whether the calling thread belongs to a simulation.
pub fn is_active() -> bool {
    world::current_thread().is_some()
}

/// Returns the virtual time since the simulation began.
pub fn elapsed() -> Duration {
    world::with(|world| world.scheduler.now())
}

/// Prints a line with the virtual time and the calling machine. It has no effect on the run.
pub fn trace(text: &str) {
    world::with(|world| {
        let seconds = world.scheduler.now().as_secs_f64();
        let machine = &world.machines[world.calling_machine()].name;
        let line = format!("{seconds:10.4} {machine:9} {text}\n");
        let _ = std::io::stderr().write_all(line.as_bytes());
    });
}
