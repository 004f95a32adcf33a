//! How far replicas that follow have to have applied their logs to show the present: one message to each leader, for all that it
//! leads.

use std::collections::BTreeMap;
use std::iter::repeat;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures::future::join_all;
use kotoba_proto::calls::CallChannel;
use kotoba_proto::v1::peer_service_client::PeerServiceClient;
use kotoba_proto::v1::{ReadIndexesRequest, ReadIndexesResponse};
use kotoba_state::ids::{MemberId, PartitionId, Timestamp};
use kotoba_transaction::ReadIndex;
use tokio::time::Instant;

use super::Router;

impl Router {
    /// None of those whose leader is not known, does not answer, or cannot say it without waiting; nor where this member ends, as it
    /// would get leases with the answers.
    pub(super) async fn ask_indexes(&self, at_least: Timestamp, partitions: &[PartitionId]) -> Vec<Option<u64>> {
        if !self.leases.are_wanted() {
            return vec![None; partitions.len()];
        }
        let mut by_leader: BTreeMap<MemberId, Vec<usize>> = BTreeMap::new();
        for (position, partition) in partitions.iter().enumerate() {
            let leader = self.known_leader(*partition);
            if let Some(leader) = leader.filter(|leader| *leader != self.peers.me()) {
                by_leader.entry(leader).or_default().push(position);
            }
        }
        let ask = |(leader, positions): (MemberId, Vec<usize>)| async move {
            let asked = positions.iter().map(|position| partitions[*position].0).collect();
            let told = self.indexes_of(leader, at_least, asked).await;
            positions.into_iter().zip(told)
        };
        let told = join_all(by_leader.into_iter().map(ask)).await;
        let mut indexes = vec![None; partitions.len()];
        for (position, index) in told.into_iter().flatten() {
            indexes[position] = index;
        }
        indexes
    }

    async fn indexes_of(&self, leader: MemberId, at_least: Timestamp, partitions: Vec<u32>) -> Vec<Option<u64>> {
        self.sent.fetch_add(1, Ordering::Relaxed);
        let request = ReadIndexesRequest {
            envelope: self.peers.envelope(leader),
            at_least: at_least.0,
            partitions: partitions.clone(),
        };
        let asked_at = Instant::now();
        let ask = |mut client: PeerServiceClient<CallChannel>| async move { client.get_read_indexes(request).await };
        let Ok(response) = self.peers.call(leader, ask).await else {
            return Vec::new();
        };
        let told = read_indexes(response);
        let keep = |(partition, read_index): (u32, Option<ReadIndex>)| {
            let read_index = read_index?;
            if !read_index.lease.is_zero()
                && let Some(local) = self.local.get(PartitionId(partition))
            {
                self.leases.note(read_index.counted());
                local.leader.hold_lease(read_index, asked_at);
            }
            Some(read_index.index)
        };
        partitions.into_iter().zip(told).map(keep).collect()
    }
}

fn read_indexes(response: ReadIndexesResponse) -> impl Iterator<Item = Option<ReadIndex>> {
    // An earlier version gives no leases.
    let leases = response.leases_us.into_iter().chain(repeat(0));
    response.ends.into_iter().zip(leases).map(|(end, lease_us)| {
        // 0 says nothing.
        let index = end.checked_sub(1)?;
        let lease = Duration::from_micros(lease_us.into());
        Some(ReadIndex { index, lease })
    })
}
