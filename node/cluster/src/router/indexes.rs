//! Both ends of the request for read indexes. One message to a leader covers all partitions that it leads.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use futures::future::join_all;
use kotoba_proto::calls::CallChannel;
use kotoba_proto::v1::peer_service_client::PeerServiceClient;
use kotoba_proto::v1::{ReadIndexesRequest, ReadIndexesResponse};
use kotoba_state::ids::{MemberId, PartitionId, Timestamp};
use kotoba_state::meta::LEVEL_OF_LATCHED_KEYS;
use kotoba_transaction::{Partitions, ReadIndex, message};

use super::{LocalPartitions, Router};

impl Router {
    /// An entry is none if the leader is not known, does not answer, or gives no index.
    pub(super) async fn ask_indexes(&self, at_least: Timestamp, partitions: &[PartitionId]) -> Vec<Option<ReadIndex>> {
        let mut by_leader: BTreeMap<MemberId, Vec<usize>> = BTreeMap::new();
        for (position, partition) in partitions.iter().enumerate() {
            if let Some(leader) = self.known_leader(*partition) {
                by_leader.entry(leader).or_default().push(position);
            }
        }
        let ask = |(leader, positions): (MemberId, Vec<usize>)| async move {
            let asked = Vec::from_iter(positions.iter().map(|position| partitions[*position].0));
            let told = self.indexes_of(leader, at_least, &asked).await;
            positions.into_iter().zip(told)
        };
        let told = join_all(by_leader.into_iter().map(ask)).await;
        let mut indexes = vec![None; partitions.len()];
        for (position, index) in told.into_iter().flatten() {
            indexes[position] = index;
        }
        indexes
    }

    async fn indexes_of(&self, leader: MemberId, at_least: Timestamp, partitions: &[u32]) -> Vec<Option<ReadIndex>> {
        if leader == self.peers.me() {
            return self.local.read_indexes(at_least, partitions).await;
        }
        self.sent.fetch_add(1, Ordering::Relaxed);
        let request = ReadIndexesRequest {
            envelope: self.peers.envelope(leader),
            at_least: at_least.0,
            partitions: partitions.to_vec(),
            accepts_latched_keys: self.format_level() >= LEVEL_OF_LATCHED_KEYS,
        };
        let ask = |mut client: PeerServiceClient<CallChannel>| async move { client.get_read_indexes(request).await };
        let Ok(response) = self.peers.call(leader, ask).await else {
            return Vec::new();
        };
        let read_index = |(partition, end): (&u32, &u64)| {
            let index = end.checked_sub(1)?;
            let latched = match response.latched_keys.get(partition) {
                Some(bytes) => Arc::new(message::decode(bytes).ok()?),
                None => Arc::default(),
            };
            Some(ReadIndex { index, latched })
        };
        partitions.iter().zip(&response.ends).map(read_index).collect()
    }
}

impl LocalPartitions {
    pub async fn answer_read_indexes(&self, request: &ReadIndexesRequest) -> ReadIndexesResponse {
        let indexes = self
            .read_indexes(Timestamp(request.at_least), &request.partitions)
            .await;
        let mut response = ReadIndexesResponse::default();
        for (partition, read_index) in request.partitions.iter().zip(indexes) {
            let usable = read_index.filter(|read_index| request.accepts_latched_keys || read_index.latched.is_empty());
            response.ends.push(usable.as_ref().map_or(0, |usable| usable.index + 1));
            if let Some(usable) = usable.filter(|usable| !usable.latched.is_empty()) {
                let bytes = message::encode(usable.latched.as_ref());
                response.latched_keys.insert(*partition, bytes.into());
            }
        }
        response
    }

    async fn read_indexes(&self, at_least: Timestamp, partitions: &[u32]) -> Vec<Option<ReadIndex>> {
        let read_index = |partition: &u32| {
            let local = self.get(PartitionId(*partition));
            async move { local?.leader.read_index(at_least).await }
        };
        join_all(partitions.iter().map(read_index)).await
    }
}
