//! What a member knows of the others, and how it reaches them: the catalogue, timestamps, and the route to each partition's leader.
//!
//! It gives `kotoba_transaction` its outside world, over `kotoba_raft`. It knows no sessions, queries or ports.

pub mod catalogue;
pub mod peers;
pub mod raft_partition;
pub mod router;
pub mod timestamps;
