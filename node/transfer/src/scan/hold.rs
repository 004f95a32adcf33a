//! Keeps the cluster from dropping the versions of the snapshot that an export or a comparison reads.

use std::time::Duration;

use kotoba_proto::KotobaCluster;
use kotoba_proto::cluster::BackupCalls;
use tokio::task::JoinHandle;
use tokio::time::{sleep, timeout};

use kotoba_terminal::progress::Bar;

/// A hold ends ten minutes after its last renewal.
const RENEW_EVERY: Duration = Duration::from_secs(30);
const RELEASED_WITHIN: Duration = Duration::from_secs(5);

pub(super) struct Hold {
    calls: BackupCalls,
    id: String,
    renewals: JoinHandle<()>,
}

impl Hold {
    /// An export also runs without a hold, because it may well end before its snapshot expires.
    pub(super) async fn take(cluster: KotobaCluster, snapshot: u64, bar: &Bar) -> Self {
        let (calls, id) = (BackupCalls(cluster), format!("{:016x}", rand::random::<u64>()));
        if let Err(error) = calls.hold_export(&id, Some(snapshot)).await {
            bar.say(&format!(
                "warning: the snapshot is not held, so the export may fail after storage.history_retention_s: {error}"
            ));
        }
        let (own_calls, own_id) = (calls.clone(), id.clone());
        let renewals = tokio::spawn(async move {
            loop {
                sleep(RENEW_EVERY).await;
                // A lasting failure shows in the reads.
                let _ = own_calls.hold_export(&own_id, Some(snapshot)).await;
            }
        });
        Hold { calls, id, renewals }
    }

    /// A hold that cannot be released ends by itself.
    pub(super) async fn release(self) {
        self.renewals.abort();
        let _ = timeout(RELEASED_WITHIN, self.calls.hold_export(&self.id, None)).await;
    }
}
