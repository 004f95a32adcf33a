//! Where batches go: into a cluster, or nowhere when a load is only checked.

use std::sync::atomic::{AtomicU64, Ordering};

use kotoba_proto::v1::Operation;
use kotoba_proto::{ClusterError, KotobaCluster, RequestNumber};

use super::doubt::{self, CreatedSequences, InDoubt, Verdict};

/// What became of a batch.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Answer {
    /// The new ids, in order.
    pub ids: Vec<u64>,
    /// A timestamp from after that.
    pub bookmark: u64,
}

pub(super) trait Sink {
    /// Creates all of a batch or nothing. Where nothing was applied it asks again by itself.
    async fn send(&self, number: RequestNumber, operations: Vec<Operation>) -> Result<Answer, ClusterError>;

    /// Over how many partitions the graph is spread; none where the order of the rows does not matter, as in a dry run, or in
    /// a first load, which sorts its pairs later.
    async fn partitions(&self) -> Result<Option<u32>, ClusterError> {
        Ok(None)
    }

    /// Whether batches were created, by their rows; one verdict for each.
    async fn look_for(&self, batches: &[InDoubt], _: &CreatedSequences) -> Result<Vec<Verdict>, ClusterError> {
        Ok(vec![Verdict::Open; batches.len()])
    }
}

impl Sink for KotobaCluster {
    async fn send(&self, number: RequestNumber, operations: Vec<Operation>) -> Result<Answer, ClusterError> {
        let outcomes = self.execute_numbered(number, operations).await?;
        Ok(Answer {
            bookmark: outcomes.first().map_or(0, |outcome| outcome.bookmark),
            ids: outcomes.into_iter().map(|outcome| outcome.id).collect(),
        })
    }

    async fn partitions(&self) -> Result<Option<u32>, ClusterError> {
        Ok(Some(self.get_cluster_config().await?.partition_count))
    }

    async fn look_for(&self, batches: &[InDoubt], created: &CreatedSequences) -> Result<Vec<Verdict>, ClusterError> {
        doubt::look_for(self, batches, created).await
    }
}

/// Makes up ids, so that relationships can be checked against nodes.
#[derive(Debug, Default)]
pub(super) struct DryRun {
    given: AtomicU64,
}

impl Sink for DryRun {
    async fn send(&self, _: RequestNumber, operations: Vec<Operation>) -> Result<Answer, ClusterError> {
        let count = operations.len() as u64;
        let first = self.given.fetch_add(count, Ordering::Relaxed);
        Ok(Answer {
            ids: (first..first + count).collect(),
            bookmark: 0,
        })
    }
}
