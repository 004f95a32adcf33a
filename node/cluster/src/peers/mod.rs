//! Calls to other members, apart from Raft's own streams.

pub mod clients;
pub mod isolation;
pub mod level;
pub mod relay;
