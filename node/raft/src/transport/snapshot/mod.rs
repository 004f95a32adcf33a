//! Snapshots on their way between members.

mod fetch;
mod holds;
mod receive;
mod send;

pub use fetch::{FetchError, fetch};
pub use holds::{LogHolds, Transfer};
pub use receive::receive;
pub use send::{send, serve};
