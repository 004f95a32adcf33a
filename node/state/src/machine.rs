//! What the Raft shell needs of a state machine: bytes in, bytes out.

use crate::ids::{MemberId, ReplicaId};
use crate::store::{Read, StoreError, Write};

/// Largest command that is accepted: four of them fit a message between members, with room for their frames.
pub const MAX_PROPOSAL_BYTES: usize = 4 << 20;

/// Where in the log an entry stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct EntryPosition {
    /// The term of the leader that proposed it.
    pub term: u64,
    pub index: u64,
}

/// The leader of a group, as one replica knows it. Only a read barrier proves that it still leads.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Leadership {
    pub term: u64,
    pub leader: Option<(ReplicaId, MemberId)>,
    /// This replica is the leader.
    pub leading: bool,
}

/// A deterministic state machine over a store.
///
/// A command that cannot be decoded is a bug or a newer version's entry: the replica stops rather than skip it.
pub trait StateMachine: Send + Sync + 'static {
    /// Applies one entry and returns the answer for its proposer.
    fn apply(&self, store: &mut dyn Write, at: EntryPosition, command: &[u8]) -> Result<Vec<u8>, StoreError>;

    /// Whether a short command may change thousands of keys of this state, so that it must not be applied on a thread that sends heartbeats.
    fn is_heavy(&self, _store: &dyn Read, _command: &[u8]) -> bool {
        false
    }

    /// Begins to check a copy of a state on its way; none where nothing in the state says what it has to be.
    fn check_copy(&self) -> Option<Box<dyn CopyCheck>> {
        None
    }
}

/// Finds out whether a copy of a state is what its replicas have written, so that what a disk has damaged is not copied on.
pub trait CopyCheck: Send {
    /// Takes the next pair, in the order of keys.
    fn add(&mut self, key: &[u8], value: &[u8]) -> Result<(), StoreError>;

    /// What it comes to behind the last pair.
    fn is_sound(&self) -> bool;
}
