//! Snapshots on their way between members.

mod fetch;
mod receive;
mod send;

pub use fetch::{FetchError, fetch};
pub use receive::receive;
pub use send::{send, serve};
