//! The state of each replica: one redb file that is written at checkpoints, and memtables for what came since; for these the
//! log stands when the power fails.

mod blocks;
mod copy_on_write;
mod error;
mod file;
mod generation;
mod keys;
mod layers;
mod machine;
mod memtable;
#[cfg(test)]
mod model_tests;
#[cfg(test)]
mod node_cache_tests;
#[cfg(test)]
mod partition_tests;
mod pins;
mod policy;
mod replay;
mod replica;
mod rewrite;
#[cfg(test)]
mod rewrite_tests;
mod search_cache;
pub mod snapshot;
mod sorted;
mod spool;
#[cfg(test)]
mod tests;
mod transaction;
mod view;

pub use error::StateError;
pub use file::{Applied, FileSettings, StateFile};
pub use generation::ReplicaDirectory;
pub use machine::ReplicaStore;
pub use policy::{CheckpointPolicy, SLOWDOWN_BYTES};
pub use replay::Replay;
pub use replica::ReplicaState;
pub use search_cache::CacheBudget;
pub use view::StateView;
