//! Reads and applies changes with a time limit that grows.
//!
//! A transaction cannot be cut, and a slow link or a small cluster may need longer for it than a request may take. With a fixed
//! limit, a follower would never get past it.

use std::time::Duration;

use bytes::Bytes;
use kotoba_proto::cluster::ChangeCalls;
use kotoba_proto::v1::{ReadChangesRequest, ReadChangesResponse};
use kotoba_proto::{ClusterError, KotobaCluster, Options};

use crate::{Error, Progress};

/// The first attempt at a batch gets the time of one request for each MiB, up to this many times.
const MAX_FIRST_FACTOR: usize = 10;
/// The limit stops doubling here.
const LONG_ATTEMPT: Duration = Duration::from_secs(60 * 60);

/// Returns the position of the cluster after the batch. A member that has the whole batch keeps applying it between attempts.
pub(crate) async fn apply_batch(cluster: &KotobaCluster, batch: Bytes, progress: &dyn Progress) -> Result<u64, Error> {
    let factor = batch.len().div_ceil(1 << 20).clamp(1, MAX_FIRST_FACTOR) as u32;
    let first_deadline = cluster.options().deadline.saturating_mul(factor);
    let apply = |calls: ChangeCalls| {
        let deadline = calls.0.options().deadline;
        if deadline > first_deadline {
            progress.remark(&format!(
                "a batch of {} KiB is still being applied; waiting up to {} s more",
                batch.len().div_ceil(1 << 10),
                deadline.as_secs()
            ));
        }
        let batch = batch.clone();
        async move { calls.apply(batch).await }
    };
    Ok(with_growing_deadline(cluster, first_deadline, apply).await?)
}

pub(crate) async fn read_page(
    cluster: &KotobaCluster,
    request: ReadChangesRequest,
) -> Result<ReadChangesResponse, ClusterError> {
    let read = |calls: ChangeCalls| {
        let request = request.clone();
        async move { calls.read(request).await }
    };
    with_growing_deadline(cluster, cluster.options().deadline, read).await
}

/// Repeats a call that has run out of time with twice the time, for as long as the cluster answers other requests.
async fn with_growing_deadline<T, Call: Future<Output = Result<T, ClusterError>>>(
    cluster: &KotobaCluster,
    mut deadline: Duration,
    call: impl Fn(ChangeCalls) -> Call,
) -> Result<T, ClusterError> {
    loop {
        let options = Options {
            deadline,
            ..cluster.options().clone()
        };
        match call(ChangeCalls(cluster.with_options(options))).await {
            // One member may be down. Any other failure of an earlier attempt is the likelier cause.
            Err(ClusterError::Timeout { last, .. })
                if deadline < LONG_ATTEMPT
                    && matches!(last.as_deref(), None | Some(ClusterError::NetworkError { .. })) => {}
            answer => return answer,
        }
        cluster.get_status().await?;
        deadline *= 2;
    }
}
