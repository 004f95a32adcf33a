//! Carries the changes of a source cluster to its follower.

use std::time::Duration;

use bytes::Bytes;
use kotoba_proto::cluster::ChangeCalls;
use kotoba_proto::v1::FollowStatus;
use kotoba_proto::v1::restore_status::State;
use kotoba_proto::{ClusterError, KotobaCluster};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until};

use crate::stream::{Stream, persistently};
use crate::transfer::apply_batch;
use crate::{Error, Progress, access};

/// A follower that has caught up asks its source so often.
const ASK_EVERY: Duration = Duration::from_millis(100);
/// While the source writes nothing, the position moves so often.
const IDLE_STEP: Duration = Duration::from_secs(1);

/// Returns the status of a follower, or refuses a cluster that is none.
pub async fn follow_status(follower: &KotobaCluster) -> Result<FollowStatus, Error> {
    let status = follower.get_status().await?;
    let follow = status.follow.ok_or_else(|| {
        Error::Refused(format!(
            "cluster {} is not a follower: restore a backup into a new cluster with `kotoba restore --follower`",
            status.cluster_id
        ))
    })?;
    match status.restore.filter(|restore| restore.state() != State::Done) {
        Some(restore) if restore.state() == State::Failed => Err(Error::Refused(restore.message)),
        Some(restore) => Err(ClusterError::Transient(restore.message).into()),
        None if follow.timestamp == 0 && !follow.is_promoted => {
            let reason = "the position of the follower cannot be read now: `kotoba health` shows what it waits for";
            Err(ClusterError::Transient(reason.to_owned()).into())
        }
        None => Ok(follow),
    }
}

/// Applies the changes of the source until the follower is promoted. It waits while either cluster is unavailable.
///
/// With `allows_anonymous`, the follower may be open although its source requires a login.
pub async fn follow(
    source: &KotobaCluster,
    follower: &KotobaCluster,
    allows_anonymous: bool,
    progress: &dyn Progress,
) -> Result<(), Error> {
    let status = persistently("asking the follower", progress, || follow_status(follower)).await?;
    if status.is_promoted {
        return Ok(());
    }
    progress.remark(&format!(
        "following cluster {} from timestamp {}",
        status.source_cluster_id, status.timestamp
    ));
    // The next batch is read while the last one is applied.
    let (sender, mut batches) = mpsc::channel(1);
    let apply_all = async {
        while let Some(batch) = batches.recv().await {
            let apply = || apply_batch(follower, Bytes::clone(&batch), progress);
            persistently("writing to the follower", progress, apply).await?;
        }
        Ok(())
    };
    let stream = stream_of(source, &status);
    let check_and_read = async {
        if !allows_anonymous {
            persistently("asking the clusters", progress, || check_access(source, follower)).await?;
        }
        read_all(&stream, status.timestamp, sender, progress).await
    };
    let ended = tokio::select! {
        ended = check_and_read => ended,
        ended = apply_all => ended,
        // The source may be lost, and then no batch is refused.
        () = promotion_of(follower) => Ok(()),
    };
    match ended {
        Err(_) if follow_status(follower).await.is_ok_and(|status| status.is_promoted) => Ok(()),
        ended => ended,
    }
}

/// Fails if the source requires a login, and the follower is open without its owner having asked for that.
pub(crate) async fn check_access(source: &KotobaCluster, follower: &KotobaCluster) -> Result<(), Error> {
    if access::is_restricted(&source.get_status().await?) {
        access::refuse_open_target(&follower.get_status().await?, "the source requires a login")?;
    }
    Ok(())
}

async fn promotion_of(follower: &KotobaCluster) {
    while !follow_status(follower).await.is_ok_and(|status| status.is_promoted) {
        tokio::time::sleep(5 * IDLE_STEP).await;
    }
}

async fn read_all(
    stream: &Stream,
    mut after: u64,
    batches: mpsc::Sender<Bytes>,
    progress: &dyn Progress,
) -> Result<(), Error> {
    let mut idle_until = Instant::now();
    loop {
        let asked = Instant::now();
        let (batch, _) = persistently("reading from the source", progress, || stream.batch_after(after)).await?;
        if !batch.changes.is_empty() || !batch.is_current || asked >= idle_until {
            (after, idle_until) = (batch.through, asked + IDLE_STEP);
            if batches.send(batch.encode().into()).await.is_err() {
                return Ok(());
            }
        }
        if batch.is_current {
            sleep_until(asked + ASK_EVERY).await;
        }
    }
}

pub(crate) fn stream_of(source: &KotobaCluster, status: &FollowStatus) -> Stream {
    Stream {
        calls: ChangeCalls(source.clone()),
        cluster_id: status.source_cluster_id.clone(),
        id: status.stream,
    }
}
