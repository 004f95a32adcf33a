//! Requests to several partitions that one member leads, in one message.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use futures::future::join_all;
use futures::{Stream, StreamExt};
use kotoba_proto::calls::CallChannel;
use kotoba_proto::v1::peer_service_client::PeerServiceClient;
use kotoba_proto::v1::{PartPartition, PartitionsRequest, PartitionsResponse};
use kotoba_state::ids::{MemberId, PartitionId};
use kotoba_transaction::{CallError, Partitions, Reply, Request, message};
use tokio::time::{Instant, timeout_at};
use tonic::{Response, Status};

use super::{Attempt, Router, may_be_done_twice, of_response};

/// Bytes of requests in one message; far below the largest, and several of the largest prepares.
const BATCH_BYTES: usize = 8 << 20;

/// One of several requests.
pub(super) struct Part {
    /// Among them.
    position: usize,
    partition: PartitionId,
    request: Request,
}

/// What goes to one member.
pub(super) struct Batch {
    member: MemberId,
    /// Each as it is sent, too.
    parts: Vec<(Part, Bytes)>,
}

/// By the position of its request.
pub(super) type Answered = (usize, Result<Reply, CallError>);

impl Router {
    /// Requests that may go together, and all others. Together go those to another member that is known to lead at least two of
    /// the partitions, if they may be asked again where the answer is lost.
    pub(super) fn batches(&self, requests: Vec<(PartitionId, Request)>) -> (Vec<Batch>, Vec<Part>) {
        let mut by_member: BTreeMap<MemberId, Vec<Part>> = BTreeMap::new();
        let mut others = Vec::new();
        for (position, (partition, request)) in requests.into_iter().enumerate() {
            let leader = self
                .known_leader(partition)
                .filter(|leader| *leader != self.peers.me() && may_be_done_twice(&request));
            let part = Part {
                position,
                partition,
                request,
            };
            match leader {
                Some(leader) => by_member.entry(leader).or_default().push(part),
                None => others.push(part),
            }
        }
        let mut batches = Vec::new();
        for (member, parts) in by_member {
            match parts.len() {
                1 => others.extend(parts),
                _ => batches.extend(in_messages(member, parts)),
            }
        }
        (batches, others)
    }

    /// Whatever is not answered in the time of one call is asked for by itself.
    pub(super) async fn call_batch(&self, mut batch: Batch) -> Vec<Answered> {
        let mut answers = self.ask_at_once(&batch).await;
        batch
            .parts
            .retain(|(part, _)| answers.iter().all(|(position, _)| *position != part.position));
        let missing = batch.parts.into_iter().map(|(part, _)| part).collect();
        answers.extend(self.call_each(missing).await);
        answers
    }

    /// All at once.
    pub(super) async fn call_each(&self, parts: Vec<Part>) -> Vec<Answered> {
        let call = |part: Part| async move { (part.position, self.call(part.partition, part.request).await) };
        join_all(parts.into_iter().map(call)).await
    }

    async fn ask_at_once(&self, batch: &Batch) -> Vec<Answered> {
        let part = |(part, body): &(Part, Bytes)| PartPartition {
            partition: part.partition.0,
            body: body.clone(),
        };
        let message = PartitionsRequest {
            envelope: self.peers.envelope(batch.member),
            parts: batch.parts.iter().map(part).collect(),
        };
        self.sent.fetch_add(1, Ordering::Relaxed);
        // The channel's own timeout ends where the answers begin.
        let deadline = Instant::now() + self.peers.call_timeout();
        let ask = |mut client: PeerServiceClient<CallChannel>| async move {
            let answers = client.partitions(message).await?.into_inner();
            Ok(Response::new(batch.answered(answers, deadline).await))
        };
        self.peers.call(batch.member, ask).await.unwrap_or_default()
    }
}

impl Batch {
    async fn answered(
        &self,
        mut answers: impl Stream<Item = Result<PartitionsResponse, Status>> + Unpin,
        deadline: Instant,
    ) -> Vec<Answered> {
        let mut answered = Vec::new();
        while let Ok(Some(Ok(answer))) = timeout_at(deadline, answers.next()).await {
            let asked = usize::try_from(answer.position).ok().and_then(|at| self.parts.get(at));
            let response = message::decode::<kotoba_transaction::Response>(&answer.body);
            if let (Some((part, _)), Ok(response)) = (asked, response) {
                answered.extend(settled(response).map(|answer| (part.position, answer)));
            }
        }
        answered
    }
}

fn settled(response: kotoba_transaction::Response) -> Option<Result<Reply, CallError>> {
    match of_response(response) {
        Attempt::Answered(reply) => Some(Ok(reply)),
        Attempt::Failed(failure) => Some(Err(failure.into())),
        Attempt::Elsewhere(..) | Attempt::Unknown(_) | Attempt::Ended(_) | Attempt::Frozen => None,
    }
}

fn in_messages(member: MemberId, parts: Vec<Part>) -> Vec<Batch> {
    let mut batches: Vec<Batch> = Vec::new();
    let mut bytes = usize::MAX;
    for part in parts {
        let body = Bytes::from(message::encode(&part.request));
        if bytes.saturating_add(body.len()) > BATCH_BYTES {
            batches.push(Batch {
                member,
                parts: Vec::new(),
            });
            bytes = 0;
        }
        bytes += body.len();
        batches
            .last_mut()
            .expect("the first part begins a batch")
            .parts
            .push((part, body));
    }
    batches
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use futures::stream;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_member_that_answers_in_part_and_falls_silent_is_left_after_the_time_of_a_call() {
        let part = |position| {
            let part = Part {
                position,
                partition: PartitionId(0),
                request: Request::GiveUpReadLease,
            };
            (part, Bytes::new())
        };
        let batch = Batch {
            member: MemberId(2),
            parts: vec![part(4), part(7)],
        };
        let second = PartitionsResponse {
            position: 1,
            body: message::encode::<kotoba_transaction::Response>(&Ok(Reply::Resolved)).into(),
        };
        let answers = stream::iter([Ok(second)]).chain(stream::pending());
        let deadline = Instant::now() + Duration::from_secs(5);
        let answered = batch.answered(answers, deadline).await;
        assert_eq!(answered, [(7, Ok(Reply::Resolved))]);
        assert_eq!(Instant::now(), deadline);
    }
}
