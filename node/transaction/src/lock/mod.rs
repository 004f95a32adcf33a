//! Advisory locks, which let conflicting transactions queue instead of failing.
//!
//! A lock lives in the memory of a partition's leader, and ends with its term or its lease. Isolation never depends on a
//! lock, because every commit makes all of its checks. `docs/design/locks.md` describes the design.

mod owner;
mod table;

use std::time::Duration;

use kotoba_state::ids::Timestamp;
use kotoba_state::kv::{Key, Span, TxnId};
use serde::{Deserialize, Serialize};

pub use self::owner::{Acquired, LockError, Locks, OutOfOrder};
pub(crate) use self::table::{LockTable, Turn};

/// A leader drops the locks of an owner from which it has heard nothing for this long.
const LEASE: Duration = Duration::from_secs(3);
/// An owner renews its leases, and repeats a request that waits, at this interval.
pub(crate) const RENEW_INTERVAL: Duration = Duration::from_millis(250);

/// The keys that a transaction wants to lock.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LockSet {
    pub shared: Vec<Span>,
    pub exclusive: Vec<Span>,
    /// A statement has asked for these exclusive locks, so they are kept while its client is idle.
    pub explicit: Vec<Key>,
}

impl LockSet {
    pub(crate) fn into_spans(self) -> Vec<Span> {
        let explicit = self.explicit.into_iter().map(Span::Key);
        self.shared.into_iter().chain(self.exclusive).chain(explicit).collect()
    }
}

/// Asks for all locks of one partition at once. A repeated request keeps its place in the queue.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LockRequest {
    pub owner: TxnId,
    pub locks: LockSet,
    /// The leader tells whether the locked keys are unchanged since this snapshot.
    pub snapshot: Option<Timestamp>,
    /// The leader answers after this time, even if the request still waits.
    pub wait: Duration,
    /// The chain of the last [`LockReply::Waiting`], with this owner in front if it waits out of order.
    pub waits_for: Vec<TxnId>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LockReply {
    Granted {
        is_unchanged: bool,
    },
    Waiting {
        blocker: Option<TxnId>,
        /// The owners that the request waits for, directly or not, and that themselves wait out of order.
        chain: Vec<TxnId>,
    },
}

/// Extends the lease of an owner's locks, or releases them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Renewal {
    pub owner: TxnId,
    pub keeps: Keeps,
    pub waits_for: Vec<TxnId>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Keeps {
    All,
    Explicit,
    Nothing,
}

/// Names the locks under which a transaction commits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LockHolder {
    pub owner: TxnId,
    /// A transaction that has queued may write other keys when it runs again. Only explicit locks stop it there, because the
    /// owner of another lock is probably waiting for this transaction.
    pub has_queued: bool,
}
