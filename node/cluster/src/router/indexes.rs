//! Both ends of the request for read indexes. One message to a leader covers all partitions that it leads.
//!
//! If the meta leader leads all partitions, a request for timestamps also asks for their read indexes. That saves a round trip.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use futures::future::join_all;
use kotoba_proto::calls::CallChannel;
use kotoba_proto::v1::peer_service_client::PeerServiceClient;
use kotoba_proto::v1::{ReadIndexesRequest, ReadIndexesResponse};
use kotoba_state::ids::{MemberId, PartitionId, Timestamp};
use kotoba_state::meta::LEVEL_OF_LATCHED_KEYS;
use kotoba_transaction::{FEW_PARTITIONS, Horizon, IndexAnswer, IndexRequest, Partitions, ReadIndex, message};

use super::{LocalPartitions, Router};

impl Router {
    /// Returns the partitions whose read indexes a reader should request together with its timestamp.
    pub(crate) fn partitions_gathered_on(&self, leader: MemberId) -> Vec<u32> {
        let all = self.all();
        let follows = |partition: &PartitionId| {
            self.local.get(*partition).is_some() && self.known_leader(*partition) == Some(leader)
        };
        if all.len() > FEW_PARTITIONS || self.format_level() < LEVEL_OF_LATCHED_KEYS || !all.iter().all(follows) {
            return Vec::new();
        }
        all.iter().map(|partition| partition.0).collect()
    }

    /// Tells the local replicas the read indexes that came with timestamps. The leader must have taken them after the horizon.
    pub(crate) fn note_indexes(&self, horizon: Horizon, partitions: &[u32], response: &ReadIndexesResponse) {
        for (partition, end) in partitions.iter().zip(&response.ends) {
            if let Some(answer) = answer_in(response, *partition, *end)
                && let Some(local) = self.local.get(PartitionId(*partition))
            {
                local.leader.note_read_index(horizon, answer.read_index);
            }
        }
    }

    /// An entry is none if the leader is not known, does not answer, or gives no index.
    pub(super) async fn ask_indexes(&self, at_least: Timestamp, requests: &[IndexRequest]) -> Vec<Option<IndexAnswer>> {
        let mut by_leader: BTreeMap<MemberId, Vec<usize>> = BTreeMap::new();
        for (position, request) in requests.iter().enumerate() {
            if let Some(leader) = self.known_leader(request.partition) {
                by_leader.entry(leader).or_default().push(position);
            }
        }
        let ask = |(leader, positions): (MemberId, Vec<usize>)| async move {
            let asked = Vec::from_iter(positions.iter().map(|position| requests[*position]));
            let told = self.indexes_of(leader, at_least, &asked).await;
            positions.into_iter().zip(told)
        };
        let told = join_all(by_leader.into_iter().map(ask)).await;
        let mut answers = vec![None; requests.len()];
        for (position, answer) in told.into_iter().flatten() {
            answers[position] = answer;
        }
        answers
    }

    async fn indexes_of(
        &self,
        leader: MemberId,
        at_least: Timestamp,
        asked: &[IndexRequest],
    ) -> Vec<Option<IndexAnswer>> {
        if leader == self.peers.me() {
            return self.local.read_indexes(at_least, asked).await;
        }
        self.sent.fetch_add(1, Ordering::Relaxed);
        let position = |asked: &IndexRequest| Some((asked.partition.0, message::encode(&asked.position?).into()));
        let request = ReadIndexesRequest {
            envelope: self.peers.envelope(leader),
            at_least: at_least.0,
            partitions: asked.iter().map(|asked| asked.partition.0).collect(),
            accepts_latched_keys: self.format_level() >= LEVEL_OF_LATCHED_KEYS,
            cache_positions: asked.iter().filter_map(position).collect(),
        };
        let ask = |mut client: PeerServiceClient<CallChannel>| async move { client.get_read_indexes(request).await };
        let Ok(response) = self.peers.call(leader, ask).await else {
            return Vec::new();
        };
        let answer = |(asked, end): (&IndexRequest, &u64)| answer_in(&response, asked.partition.0, *end);
        asked.iter().zip(&response.ends).map(answer).collect()
    }
}

impl LocalPartitions {
    pub async fn answer_read_indexes(&self, request: &ReadIndexesRequest) -> ReadIndexesResponse {
        let asked = request.partitions.iter().map(|partition| IndexRequest {
            partition: PartitionId(*partition),
            position: request
                .cache_positions
                .get(partition)
                .and_then(|bytes| message::decode(bytes).ok()),
        });
        let answers = self
            .read_indexes(Timestamp(request.at_least), &Vec::from_iter(asked))
            .await;
        let is_usable = |answer: &IndexAnswer| request.accepts_latched_keys || answer.read_index.latched.is_empty();
        response_of(
            &request.partitions,
            answers.into_iter().map(|answer| answer.filter(is_usable)),
        )
    }

    /// Returns the read indexes that leases cover. A timestamp must not wait for the majority of a partition.
    pub fn indexes_with_timestamps(&self, last_issued: Timestamp, partitions: &[u32]) -> ReadIndexesResponse {
        let answer = |partition: &u32| {
            let local = self.get(PartitionId(*partition))?;
            Some(IndexAnswer {
                read_index: local.leader.read_index_by_lease(last_issued)?,
                invalidation: None,
            })
        };
        response_of(partitions, partitions.iter().take(FEW_PARTITIONS).map(answer))
    }

    async fn read_indexes(&self, at_least: Timestamp, asked: &[IndexRequest]) -> Vec<Option<IndexAnswer>> {
        let answer = |&IndexRequest { partition, position }| {
            let local = self.get(partition);
            async move { local?.leader.answer_read_index(at_least, position).await }
        };
        join_all(asked.iter().map(answer)).await
    }
}

fn response_of(partitions: &[u32], answers: impl Iterator<Item = Option<IndexAnswer>>) -> ReadIndexesResponse {
    let mut response = ReadIndexesResponse::default();
    for (partition, answer) in partitions.iter().zip(answers) {
        let Some(IndexAnswer {
            read_index,
            invalidation,
        }) = answer
        else {
            response.ends.push(0);
            continue;
        };
        response.ends.push(read_index.index + 1);
        if !read_index.latched.is_empty() {
            let bytes = message::encode(read_index.latched.as_ref());
            response.latched_keys.insert(*partition, bytes.into());
        }
        if let Some(invalidation) = invalidation {
            response
                .invalidations
                .insert(*partition, message::encode(&invalidation).into());
        }
    }
    response
}

fn answer_in(response: &ReadIndexesResponse, partition: u32, end: u64) -> Option<IndexAnswer> {
    let index = end.checked_sub(1)?;
    let latched = match response.latched_keys.get(&partition) {
        Some(bytes) => Arc::new(message::decode(bytes).ok()?),
        None => Arc::default(),
    };
    let invalidation = response.invalidations.get(&partition);
    Some(IndexAnswer {
        read_index: ReadIndex { index, latched },
        invalidation: invalidation.and_then(|bytes| message::decode(bytes).ok()),
    })
}
