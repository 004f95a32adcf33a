//! Reads the changes of a cluster in batches of whole transactions.

use std::time::Duration;

use kotoba_graph::change::Batch;
use kotoba_proto::ClusterError;
use kotoba_proto::cluster::ChangeCalls;
use kotoba_proto::v1::ReadChangesRequest;
use tokio::time::{Instant, sleep};

use crate::transfer::read_page;
use crate::{Error, Progress};

const RETRY_AFTER: Duration = Duration::from_secs(1);

/// One change stream of one cluster.
#[derive(Clone)]
pub(crate) struct Stream {
    pub calls: ChangeCalls,
    pub cluster_id: String,
    pub id: u64,
}

impl Stream {
    /// Returns the batch after a timestamp, and whether no write can follow it. After 0 comes an empty batch at the present.
    pub async fn batch_after(&self, after: u64) -> Result<(Batch, bool), Error> {
        let (mut changes, mut resume) = (Vec::new(), None);
        loop {
            let request = ReadChangesRequest {
                cluster_id: self.cluster_id.clone(),
                stream: self.id,
                after,
                resume,
            };
            let page = read_page(&self.calls.0, request).await.map_err(|error| match error {
                ClusterError::NotFound(reason) => Error::ChangesGone(reason),
                other => other.into(),
            })?;
            let mut batch = Batch::decode(&page.batch).map_err(|error| Error::Refused(error.to_string()))?;
            changes.append(&mut batch.changes);
            resume = page.resume;
            if resume.is_none() {
                return Ok((Batch { changes, ..batch }, page.is_last));
            }
        }
    }
}

/// Repeats work for as long as its failure may pass, because a follower and an archiver have to outlive an outage.
pub(crate) async fn persistently<T, Work: Future<Output = Result<T, Error>>>(
    what: &str,
    progress: &dyn Progress,
    work: impl Fn() -> Work,
) -> Result<T, Error> {
    let mut said = String::new();
    let began = Instant::now();
    loop {
        match work().await {
            Err(error) if error.is_resumable() && began.elapsed() < progress.patience() => {
                if std::mem::replace(&mut said, error.to_string()) != said {
                    progress.remark(&format!("{what} has failed, and is being retried: {said}"));
                }
                sleep(RETRY_AFTER).await;
            }
            Ok(done) if !said.is_empty() => {
                progress.remark(&format!("{what} works again"));
                return Ok(done);
            }
            ended => return ended,
        }
    }
}
