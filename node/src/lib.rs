//! The KotobaDB process: settings, the member with its disk and identity, ports, and the services on them.
//!
//! `run` is a process from its start to its end; `command` is the command line of the binary; `embedded` is a member inside another
//! program. Only what this page exports is a stable interface; the modules are public for the tests.

pub mod access;
mod audit;
pub mod command;
pub mod config;
pub mod dev;
pub mod discovery;
pub mod disk_space;
pub mod embedded;
pub mod listen;
pub mod member;
pub mod metrics;
pub mod run;
pub mod services;

pub use embedded::{ClusterConfig, EmbeddedMember, KotobaCluster, NodeId, StartError};
