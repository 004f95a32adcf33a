//! The locks of one transaction, at the member that coordinates it. A task renews them until they are dropped.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kotoba_graph::key::DatabaseId;
use kotoba_graph::placement::DatabaseSlots;
use kotoba_state::ids::{PartitionId, Timestamp};
use kotoba_state::kv::{Key, TxnId};
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::{CancellationToken, DropGuard};

use super::{Keeps, LEASE, LockHolder, LockReply, LockRequest, LockSet, RENEW_INTERVAL, Renewal};
use crate::boundary::{CallError, Partitions};
use crate::message::{Failure, Reply, Request};
use crate::routing::{partition_of_key, spread_within, stored_span, successors};

/// A client that is silent for this long loses the locks that it has not asked for.
const IDLE_LIMIT: Duration = Duration::from_secs(1);
/// An owner that holds locks can be part of a cycle, so it asks early what it waits for. The interval then doubles.
const FIRST_WAIT_OF_A_HOLDER: Duration = Duration::from_millis(20);
/// A partition without a leader must not delay the renewals at the others, or the answer to a commit.
const RENEW_WITHIN: Duration = Duration::from_millis(500);

pub struct Locks {
    database: DatabaseId,
    slots: DatabaseSlots,
    shared: Arc<Shared>,
    renewing: JoinHandle<()>,
    end: DropGuard,
}

struct Shared {
    owner: TxnId,
    partitions: Arc<dyn Partitions>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// The partitions that were asked for locks, each with the explicit locks that it has granted.
    asked: BTreeMap<PartitionId, BTreeSet<Key>>,
    has_queued: bool,
    idle_since: Option<Instant>,
    waits_for: Vec<TxnId>,
}

/// What an owner does if it must wait at a partition that is not above all those where it has locks.
///
/// Every deadlock contains such a wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OutOfOrder {
    /// It reports a deadlock at once. This suits an owner that loses little by taking all its locks again.
    GivesWay,
    /// It waits until a deadlock is detected.
    Waits,
}

/// What the leaders have said when they granted locks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Acquired {
    /// This is only a hint that no other transaction has written the keys since the snapshot.
    pub is_unchanged: bool,
    pub partitions: usize,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LockError {
    #[error("this transaction and another one wait for each other's locks: run this transaction again")]
    Deadlock,
    #[error(
        "a lock was lost, because a partition's leader changed or could not be reached: run this transaction again"
    )]
    Lost,
    #[error("a lock could not be taken: {0}")]
    Unavailable(String),
}

impl Locks {
    /// The locks are also released when `terminated` is cancelled.
    pub(crate) fn new(
        owner: TxnId,
        database: DatabaseId,
        slots: DatabaseSlots,
        partitions: Arc<dyn Partitions>,
        terminated: &CancellationToken,
    ) -> Self {
        let shared = Arc::new(Shared {
            owner,
            partitions,
            state: Mutex::default(),
        });
        let end = terminated.child_token();
        Locks {
            database,
            slots,
            renewing: tokio::spawn(shared.clone().renew_until(end.clone())),
            shared,
            end: end.drop_guard(),
        }
    }

    /// Waits for the locks, and tells `on_wait` whose locks are in the way. The caller bounds the time.
    ///
    /// The partitions are asked in ascending order, so owners that call this only once cannot deadlock.
    pub async fn acquire(
        &mut self,
        locks: LockSet,
        mut snapshot: Option<Timestamp>,
        out_of_order: OutOfOrder,
        on_wait: impl Fn(TxnId),
    ) -> Result<Acquired, LockError> {
        let is_first = self.shared.state().asked.is_empty();
        let mut parts = self.split(self.stored(locks));
        let partitions = parts.len();
        while let Some((partition, locks)) = parts.pop_first() {
            let highest = self.shared.state().asked.keys().next_back().copied();
            let out_of_order = (Some(partition) <= highest).then_some(out_of_order);
            let request = LockRequest {
                owner: self.shared.owner,
                locks: locks.clone(),
                snapshot,
                wait: match (highest, out_of_order) {
                    (None, _) => RENEW_INTERVAL,
                    (Some(_), None) => FIRST_WAIT_OF_A_HOLDER,
                    (Some(_), Some(_)) => Duration::ZERO,
                },
                waits_for: Vec::new(),
            };
            match self.acquire_at(partition, request, out_of_order, &on_wait).await? {
                Some(true) => {}
                Some(false) => snapshot = None,
                None => {
                    let successors = successors(self.shared.partitions.as_ref(), partition);
                    for (child, locks) in self.split(locks) {
                        // The child of a merge may have the locks of another parent already.
                        if successors.contains(&child) {
                            let all = parts.entry(child).or_default();
                            all.shared.extend(locks.shared);
                            all.exclusive.extend(locks.exclusive);
                            all.explicit.extend(locks.explicit);
                        }
                    }
                }
            }
        }
        self.shared.state().has_queued |= is_first && partitions > 0;
        Ok(Acquired {
            is_unchanged: snapshot.is_some(),
            partitions,
        })
    }

    fn stored(&self, locks: LockSet) -> LockSet {
        let spans = |spans: Vec<_>| spans.into_iter().map(|span| stored_span(self.database, span)).collect();
        LockSet {
            shared: spans(locks.shared),
            exclusive: spans(locks.exclusive),
            explicit: locks
                .explicit
                .into_iter()
                .map(|key| self.database.stored(key))
                .collect(),
        }
    }

    fn split(&self, locks: LockSet) -> BTreeMap<PartitionId, LockSet> {
        let layout = self.shared.partitions.layout();
        let spread = |span| spread_within(&layout, self.slots, span);
        let mut parts = BTreeMap::<PartitionId, LockSet>::new();
        for (partition, span) in locks.shared.into_iter().flat_map(spread) {
            parts.entry(partition).or_default().shared.push(span);
        }
        for (partition, span) in locks.exclusive.into_iter().flat_map(spread) {
            parts.entry(partition).or_default().exclusive.push(span);
        }
        for key in locks.explicit {
            parts
                .entry(partition_of_key(&layout, &key))
                .or_default()
                .explicit
                .push(key);
        }
        parts
    }

    /// Returns whether the keys are unchanged, or none if the partition has ended.
    async fn acquire_at(
        &self,
        partition: PartitionId,
        mut request: LockRequest,
        out_of_order: Option<OutOfOrder>,
        on_wait: &impl Fn(TxnId),
    ) -> Result<Option<bool>, LockError> {
        let shared = &self.shared;
        // A lock that was lost must not be taken again, or the commit would not notice the gap.
        request.locks.explicit.retain(|key| !self.has_stored(key));
        shared.state().asked.entry(partition).or_default();
        loop {
            let (blocker, mut chain) = match shared.partitions.call(partition, Request::Lock(request.clone())).await {
                Ok(Reply::Lock(LockReply::Granted { is_unchanged })) => {
                    let mut state = shared.state();
                    state.waits_for.clear();
                    state.asked.entry(partition).or_default().extend(request.locks.explicit);
                    return Ok(Some(is_unchanged));
                }
                Ok(Reply::Lock(LockReply::Waiting { blocker, chain })) => (blocker, chain),
                Ok(other) => return Err(LockError::Unavailable(format!("{other:?} is no answer to a lock"))),
                Err(CallError::Failed(Failure::Ended(_))) => return Ok(None),
                Err(error) => return Err(LockError::Unavailable(error.to_string())),
            };
            let cycle = chain.iter().position(|owner| *owner == shared.owner);
            chain.truncate(cycle.unwrap_or(chain.len()));
            let is_victim = cycle.is_some() && chain.iter().all(|other| rank(*other) < rank(shared.owner));
            match out_of_order {
                Some(OutOfOrder::Waits) if !is_victim => chain.insert(0, shared.owner),
                Some(_) => return Err(LockError::Deadlock),
                None => {}
            }
            blocker.into_iter().for_each(on_wait);
            request.wait = (2 * request.wait).clamp(FIRST_WAIT_OF_A_HOLDER, RENEW_INTERVAL);
            if chain != request.waits_for {
                shared.state().waits_for.clone_from(&chain);
                request.waits_for = chain;
                request.wait = FIRST_WAIT_OF_A_HOLDER;
                let _ = timeout(RENEW_WITHIN, shared.renew(Keeps::All)).await;
            }
        }
    }

    pub fn holder(&self) -> LockHolder {
        LockHolder {
            owner: self.shared.owner,
            has_queued: self.shared.state().has_queued,
        }
    }

    pub fn has_explicit(&self, key: &Key) -> bool {
        self.has_stored(&self.database.stored(key.clone()))
    }

    fn has_stored(&self, key: &Key) -> bool {
        let partition = partition_of_key(&self.shared.partitions.layout(), key);
        self.shared
            .state()
            .asked
            .get(&partition)
            .is_some_and(|keys| keys.contains(key))
    }

    pub fn explicit_count(&self) -> usize {
        self.shared.state().asked.values().map(BTreeSet::len).sum()
    }

    /// Notes whether the transaction waits for its client.
    pub fn set_idle(&self, is_idle: bool) {
        self.shared.state().idle_since = is_idle.then(Instant::now);
    }

    /// Fails unless every explicit lock has been held without a gap.
    pub async fn confirm_explicit(&self) -> Result<(), LockError> {
        let granted = self.explicit_count();
        if granted == 0 {
            return Ok(());
        }
        let replies = self.shared.renew(Keeps::All).await;
        let held = replies.into_iter().map(|reply| match reply {
            Ok(Reply::ExplicitLocks(count)) => count,
            Ok(_) | Err(_) => 0,
        });
        if held.sum::<usize>() == granted {
            Ok(())
        } else {
            Err(LockError::Lost)
        }
    }

    /// Unlike dropping the locks, this waits for the leaders, so that the client's next transaction does not meet them.
    pub async fn release(self) {
        drop(self.end);
        let _ = timeout(RENEW_WITHIN, self.renewing).await;
    }
}

/// The owner with the highest rank in a cycle gives way. The order favours no member.
fn rank(owner: TxnId) -> (u64, TxnId) {
    (owner.counter.reverse_bits(), owner)
}

impl Shared {
    async fn renew_until(self: Arc<Self>, end: CancellationToken) {
        let renewing = async {
            loop {
                sleep(RENEW_INTERVAL).await;
                let _ = timeout(RENEW_WITHIN, self.renew(self.what_to_keep())).await;
            }
        };
        end.run_until_cancelled(renewing).await;
        let _ = timeout(LEASE, self.renew(Keeps::Nothing)).await;
    }

    fn what_to_keep(&self) -> Keeps {
        let mut state = self.state();
        if state.idle_since.is_none_or(|since| since.elapsed() < IDLE_LIMIT) {
            return Keeps::All;
        }
        state.has_queued = false;
        Keeps::Explicit
    }

    async fn renew(&self, keeps: Keeps) -> Vec<Result<Reply, CallError>> {
        let requests = {
            let mut state = self.state();
            let renewal = Renewal {
                owner: self.owner,
                keeps,
                waits_for: state.waits_for.clone(),
            };
            let requests = state
                .asked
                .keys()
                .map(|partition| (*partition, Request::RenewLocks(renewal.clone())))
                .collect();
            if keeps == Keeps::Explicit {
                state.asked.retain(|_, explicit| !explicit.is_empty());
            }
            requests
        };
        self.partitions.call_all(requests).await
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
