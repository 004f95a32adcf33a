//! The server: its settings, the member with its disk and identity, the ports, and the services on them.
//!
//! `run` is a process from its start to its end. This crate knows no command; `kotoba-node` starts it from the command line
//! or inside another program.

pub mod access;
mod audit;
pub mod config;
pub mod discovery;
pub mod disk_space;
pub mod listen;
pub mod member;
pub mod metrics;
pub mod run;
pub mod services;
