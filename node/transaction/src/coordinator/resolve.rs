//! After the outcome: secondaries are resolved in the background, so that readers do not have to.
//!
//! Nothing waits for it, and a crash in the middle loses nothing: the next reader or writer resolves what is left.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kotoba_state::ids::{PartitionId, Timestamp};
use kotoba_state::kv::{Decided, Push, Resolved, TxnHead, TxnId, TxnStatus};
use kotoba_state::placement::Layout;
use tokio::sync::mpsc;
use tokio::time::sleep;

use super::Coordinator;
use crate::boundary::Partitions;
use crate::message::{Reply, Request};
use crate::routing::{call_by_key, partition_of_key, resolve_intents};

/// How long what is resolved waits for more of it.
const FORGET_TOGETHER: Duration = Duration::from_millis(50);
/// Transactions that are told of together, and that may wait to be; of more, maintenance tells.
pub(super) const MAX_FORGOTTEN: usize = 1_024;

/// A transaction that has committed, and whose intents may still stand on other partitions than its primary's.
#[derive(Debug)]
pub(super) struct Unresolved {
    pub head: TxnHead,
    pub at: Timestamp,
    /// Where it has left intents.
    pub slots: BTreeSet<u16>,
}

/// Transactions that the next commit resolves by the way: its entries are then those of both.
#[derive(Debug, Default)]
pub(super) struct Left(Mutex<Vec<Unresolved>>);

impl Left {
    pub fn leave(&self, unresolved: Unresolved) {
        self.lock().push(unresolved);
    }

    pub fn take(&self) -> Vec<Unresolved> {
        mem::take(&mut *self.lock())
    }

    fn lock(&self) -> MutexGuard<'_, Vec<Unresolved>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Coordinator {
    /// Where no commit comes to do it by the way.
    pub(super) fn resolve_what_is_left(&self) {
        self.left
            .take()
            .into_iter()
            .for_each(|left| self.resolve_in_background(left));
    }

    pub(super) fn resolve_in_background(&self, unresolved: Unresolved) {
        let Ok(permit) = self.resolving.clone().try_acquire_owned() else {
            return;
        };
        let (partitions, forgetting) = (self.partitions.clone(), self.forgetting.clone());
        tokio::spawn(async move {
            let _permit = permit;
            let txn = unresolved.head.txn;
            let home = partition_of_key(&partitions.layout(), &unresolved.head.primary);
            let slots = resolve_intents(
                partitions.as_ref(),
                txn,
                Decided::Committed(unresolved.at),
                unresolved.slots,
            )
            .await;
            tell_resolved(&forgetting, home, Resolved { txn, slots });
        });
    }

    /// Behind a commit that has resolved what was left on these partitions: tells the primaries, and sees to the rest.
    pub(super) fn resolved_by_the_way(&self, layout: &Layout, left: Vec<Unresolved>, on: &BTreeSet<PartitionId>) {
        for mut unresolved in left {
            let is_resolved = |slot: &u16| on.contains(&layout.partition_of(*slot));
            let (slots, rest) = mem::take(&mut unresolved.slots).into_iter().partition(is_resolved);
            unresolved.slots = rest;
            let home = partition_of_key(layout, &unresolved.head.primary);
            let txn = unresolved.head.txn;
            tell_resolved(&self.forgetting, home, Resolved { txn, slots });
            if !unresolved.slots.is_empty() {
                self.resolve_in_background(unresolved);
            }
        }
    }

    pub(super) fn abort_in_background(&self, head: TxnHead, participants: BTreeSet<u16>) {
        let Ok(permit) = self.resolving.clone().try_acquire_owned() else {
            return;
        };
        let partitions = self.partitions.clone();
        tokio::spawn(async move {
            let _permit = permit;
            let txn = head.txn;
            let primary = head.primary.clone();
            let request = Request::CheckTxn {
                head,
                push: Push::Abort,
            };
            // Only a tombstone in the log lets the intents go.
            if !matches!(
                call_by_key(partitions.as_ref(), &primary, request).await,
                Ok(Reply::Status(TxnStatus::Aborted))
            ) {
                return;
            }
            resolve_intents(partitions.as_ref(), txn, Decided::Aborted, participants).await;
        });
    }
}

/// Of those that are left: which have intents on a partition, and when each committed.
pub(super) fn committed_on(layout: &Layout, partition: PartitionId, left: &[Unresolved]) -> Vec<(TxnId, Timestamp)> {
    let is_here = |slot: &u16| layout.partition_of(*slot) == partition;
    let here = left.iter().filter(|unresolved| unresolved.slots.iter().any(is_here));
    here.map(|unresolved| (unresolved.head.txn, unresolved.at)).collect()
}

/// What is not told now is found again by the primary's maintenance.
fn tell_resolved(forgetting: &mpsc::Sender<(PartitionId, Resolved)>, home: PartitionId, resolved: Resolved) {
    if !resolved.slots.is_empty() {
        let _ = forgetting.try_send((home, resolved));
    }
}

/// Tells primaries what is resolved, of many transactions at once: no caller waits for it, and each entry costs as much as a write.
pub(super) async fn forget(partitions: Arc<dyn Partitions>, mut resolved: mpsc::Receiver<(PartitionId, Resolved)>) {
    let mut batch = Vec::new();
    while resolved.recv_many(&mut batch, MAX_FORGOTTEN).await > 0 {
        sleep(FORGET_TOGETHER).await;
        while batch.len() < MAX_FORGOTTEN
            && let Ok(more) = resolved.try_recv()
        {
            batch.push(more);
        }
        let mut by_home: BTreeMap<PartitionId, Vec<Resolved>> = BTreeMap::new();
        for (home, resolved) in batch.drain(..) {
            by_home.entry(home).or_default().push(resolved);
        }
        let requests = by_home
            .into_iter()
            .map(|(home, resolved)| (home, Request::Forget(resolved)));
        partitions.call_all(requests.collect()).await;
    }
}
