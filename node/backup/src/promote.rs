//! Promotes a follower, with or without its source.

use std::time::Duration;

use kotoba_graph::change::Batch;
use kotoba_proto::cluster::ChangeCalls;
use kotoba_proto::v1::{FollowStatus, PromoteResponse};
use kotoba_proto::{ClusterError, KotobaCluster};
use tokio::time::{Instant, sleep};

use crate::follow::{check_access, follow_status, stream_of};
use crate::stream::Stream;
use crate::transfer::apply_batch;
use crate::{Error, Progress};

const LOOK_EVERY: Duration = Duration::from_millis(200);
const REMARK_EVERY: Duration = Duration::from_secs(5);
/// A build reports its progress after each 64th of the graph.
const STALLED_AFTER: Duration = Duration::from_secs(30 * 60);

/// Makes the source read-only, applies its last changes, and promotes the follower. It can be repeated after any failure.
///
/// With `allows_anonymous`, the follower may be open although its source requires a login.
pub async fn switch_over(
    source: &KotobaCluster,
    follower: &KotobaCluster,
    allows_anonymous: bool,
    progress: &dyn Progress,
) -> Result<PromoteResponse, Error> {
    let status = follow_status(follower).await?;
    if !status.is_promoted {
        if !allows_anonymous {
            check_access(source, follower).await?;
        }
        let stream = stream_of(source, &status);
        // The source takes writes until the follower has caught up and built its indexes.
        let mut position = status.timestamp;
        let mut builds = BuildProgress::new(progress);
        loop {
            position = apply_until(&stream, follower, position, |batch, _| batch.is_current, progress).await?;
            if !builds.are_running(follow_status(follower).await?)? {
                break;
            }
            sleep(LOOK_EVERY).await;
        }
        stream.calls.set_read_only(true).await?;
        progress.remark(&format!("cluster {} is read-only", stream.cluster_id));
        let deadline = Instant::now() + source.options().deadline;
        let mut is_complete = false;
        let is_done = |batch: &Batch, is_last| {
            is_complete = is_last;
            is_last || (batch.is_current && Instant::now() > deadline)
        };
        apply_until(&stream, follower, position, is_done, progress).await?;
        if !is_complete {
            return Err(Error::Refused(format!(
                "cluster {} takes writes again, so the follower was not promoted: run the command again",
                stream.cluster_id
            )));
        }
    }
    promote(follower, progress).await
}

/// Makes the follower take writes, without asking its source. It first builds its constraints, which may take many requests.
pub async fn promote(follower: &KotobaCluster, progress: &dyn Progress) -> Result<PromoteResponse, Error> {
    let calls = ChangeCalls(follower.clone());
    let mut builds = BuildProgress::new(progress);
    loop {
        let is_building = builds.are_running(follow_status(follower).await?)?;
        match calls.promote().await {
            Err(ClusterError::Timeout { .. } | ClusterError::Transient(_)) if is_building => sleep(LOOK_EVERY).await,
            answer => return Ok(answer?),
        }
    }
}

/// Returns the position of the follower.
async fn apply_until(
    stream: &Stream,
    follower: &KotobaCluster,
    mut after: u64,
    mut is_done: impl FnMut(&Batch, bool) -> bool,
    progress: &dyn Progress,
) -> Result<u64, Error> {
    let mut bytes = 0;
    loop {
        let (batch, is_last) = stream.batch_after(after).await?;
        after = apply_batch(follower, batch.encode().into(), progress).await?;
        if is_done(&batch, is_last) {
            return Ok(after);
        }
        bytes += batch.changes.len() as u64;
        progress.advance("catching up", 0, 1, bytes);
    }
}

/// Tells the user how far the follower has built its indexes and constraints.
struct BuildProgress<'a> {
    progress: &'a dyn Progress,
    building: String,
    advanced_at: Instant,
    next_remark: Instant,
}

impl<'a> BuildProgress<'a> {
    fn new(progress: &'a dyn Progress) -> Self {
        BuildProgress {
            progress,
            building: String::new(),
            advanced_at: Instant::now(),
            next_remark: Instant::now(),
        }
    }

    /// Fails if a build has stalled.
    fn are_running(&mut self, status: FollowStatus) -> Result<bool, Error> {
        if status.building.is_empty() {
            return Ok(false);
        }
        if status.building != self.building {
            self.building = status.building;
            self.advanced_at = Instant::now();
        } else if self.advanced_at.elapsed() > STALLED_AFTER {
            return Err(Error::Refused(format!(
                "the follower makes no progress with {}: see `kotoba health`, and then run the command again",
                self.building
            )));
        }
        if Instant::now() >= self.next_remark {
            self.next_remark = Instant::now() + REMARK_EVERY;
            self.progress
                .remark(&format!("the follower is building {}", self.building));
        }
        Ok(true)
    }
}
