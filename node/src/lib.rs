//! The two ways to run KotobaDB: `command` is the command line of the binary, and `embedded` is a member inside another program.
//!
//! Only the types that this page exports are a stable interface. The modules are public for the tests.

pub mod command;
mod container;
pub mod dev;
pub mod embedded;
mod local;

pub use embedded::{ClusterConfig, EmbeddedMember, KotobaCluster, NodeId, StartError};
pub use kotoba_server::{access, config, discovery, disk_space, listen, member, metrics, run, services};
