//! The parts that all commands of `kotoba` share: their options, logins, connections, output, progress and errors.
//!
//! This crate holds no command. The commands are in `kotoba-cli` and `kotoba-transfer`.

pub mod bolt;
pub mod cell;
mod client;
pub mod entity;
mod error;
pub mod id;
pub mod login;
pub mod output;
pub mod pace;
pub mod progress;
pub mod shown;
pub mod table;

pub use client::{ClientArgs, ConsistencyArg, PAGE_ROWS, UNREACHABLE_AFTER};
pub use error::{CliError, CommandError, Exit, advice_for, exit_code_of};
