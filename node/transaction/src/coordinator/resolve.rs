//! After the outcome: secondaries are resolved in the background, so that readers do not have to.
//!
//! Nothing waits for it, and a crash in the middle loses nothing: the next reader or writer resolves what is left.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use kotoba_state::ids::{PartitionId, Timestamp};
use kotoba_state::kv::{Decided, Push, Resolved, TxnHead, TxnStatus};
use tokio::sync::mpsc;
use tokio::time::timeout;

use super::Coordinator;
use crate::boundary::Partitions;
use crate::message::{Reply, Request};
use crate::routing::{call_by_key, partition_of_key, resolve_intents};

/// How long what is resolved waits for more of it.
const FORGET_TOGETHER: Duration = Duration::from_secs(1);
/// Transactions that are told of together, and that may wait to be; of more, maintenance tells.
pub(super) const MAX_FORGOTTEN: usize = 1_024;

impl Coordinator {
    /// Resolves the intents that a committed transaction has left in these slots, and then tells its primary.
    pub(super) fn resolve_in_background(&self, head: TxnHead, at: Timestamp, slots: BTreeSet<u16>) {
        let Ok(permit) = self.resolving.clone().try_acquire_owned() else {
            return;
        };
        let (partitions, forgetting) = (self.partitions.clone(), self.forgetting.clone());
        tokio::spawn(async move {
            let _permit = permit;
            let txn = head.txn;
            let home = partition_of_key(&partitions.layout(), &head.primary);
            let slots = resolve_intents(partitions.as_ref(), txn, Decided::Committed(at), slots).await;
            if !slots.is_empty() {
                // If the queue is full, the primary's maintenance finds the transaction later.
                let _ = forgetting.try_send((home, Resolved { txn, slots }));
            }
        });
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

/// Tells primaries what is resolved, of many transactions at once: no caller waits for it, and each entry costs as much as a write.
pub(super) async fn forget(partitions: Arc<dyn Partitions>, mut resolved: mpsc::Receiver<(PartitionId, Resolved)>) {
    let mut batch = Vec::new();
    while resolved.recv_many(&mut batch, MAX_FORGOTTEN).await > 0 {
        let fill = async {
            while batch.len() < MAX_FORGOTTEN
                && let Some(more) = resolved.recv().await
            {
                batch.push(more);
            }
        };
        let _ = timeout(FORGET_TOGETHER, fill).await;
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
