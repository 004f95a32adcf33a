//! The receiving end of a control lane: every request is a call to one replica, answered when it is done.

use std::sync::Arc;
use std::time::Duration;

use kotoba_proto::v1::RaftMessage;
use kotoba_proto::v1::raft_message::Body;
use openraft::RaftState;
use openraft::type_config::TypeConfigExt;
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinSet;

use super::answer_to;
use super::registry::{LocalReplica, Registry};
use super::service::Messages;
use crate::codec::{Coded, VoteMessage, from_bytes, to_bytes};
use crate::types::{AppendRequest, AppendResult, Raft, TypeConfig};

/// Requests of one peer under way here; beyond, its lane waits. One per group and kind is usual.
const MAX_CALLS: usize = 512;
/// How long the answer to a heartbeat waits for the log to be synced.
const SYNC_WAIT: Duration = Duration::from_millis(10);

/// Serves a lane until it ends.
pub async fn serve(registry: Arc<Registry>, mut messages: Messages, answers: mpsc::Sender<RaftMessage>) {
    let mut calls = JoinSet::new();
    while let Some(batch) = messages.next().await {
        for message in batch {
            while calls.len() >= MAX_CALLS {
                calls.join_next().await;
            }
            let (registry, answers) = (registry.clone(), answers.clone());
            calls.spawn(async move {
                let body = handle(&registry, &message).await.unwrap_or_else(Body::Error);
                // No caller takes the answer when the lane has ended.
                let _ = answers.send(answer_to(&message, body)).await;
            });
        }
        while calls.try_join_next().is_some() {}
    }
}

async fn handle(registry: &Registry, message: &RaftMessage) -> Result<Body, String> {
    let replica = registry.find(message.group, message.to_replica)?;
    let raft = &replica.raft;
    match &message.body {
        Some(Body::AppendRequest(bytes)) => {
            let request = decode(bytes)?;
            registry.check_append(&replica, &request)?;
            let answer = heartbeat(&replica, request).await?;
            replica.pulse.note(&answer);
            Ok(Body::AppendAnswer(to_bytes(&answer).into()))
        }
        Some(Body::VoteRequest(bytes)) => {
            let request = decode::<VoteMessage>(bytes)?.into_request(replica.log.vote());
            replica.check_promise(request.leadership_transfer_from)?;
            let answer = raft.vote(request).await.map_err(text)?;
            Ok(Body::VoteAnswer(to_bytes(&answer).into()))
        }
        Some(Body::PreVoteRequest(bytes)) => {
            let request = decode::<VoteMessage>(bytes)?.into_request(replica.log.vote());
            replica.check_promise(None)?;
            let answer = raft.pre_vote(request).await.map_err(text)?;
            Ok(Body::PreVoteAnswer(to_bytes(&answer).into()))
        }
        Some(Body::TransferLeaderRequest(bytes)) => {
            replica.abstention.check_election()?;
            let answer = raft.handle_transfer_leader(decode(bytes)?).await.map_err(text)?;
            Ok(Body::TransferLeaderAnswer(to_bytes(&answer).into()))
        }
        Some(
            Body::VoteAnswer(_)
            | Body::PreVoteAnswer(_)
            | Body::AppendAnswer(_)
            | Body::TransferLeaderAnswer(_)
            | Body::Error(_)
            | Body::StreamEnd(_),
        )
        | None => Err("this is no request of the control lane".to_owned()),
    }
}

/// openraft answers a heartbeat only when all entries before it are durable, so one slow fsync would cost every leader its lease.
/// The answer promises no entry, only that the follower votes for no other leader for a while: that holds once its core has
/// renewed the lease of a vote that is on disk.
async fn heartbeat(replica: &LocalReplica, request: AppendRequest) -> Result<AppendResult, String> {
    let (vote, previous, received) = (request.vote, request.prev_log_id, TypeConfig::now());
    let needs_no_sync = request.entries.is_empty() && replica.log.vote() == Some(vote);
    let is_renewed = async {
        // The core usually answers during this yield. Setting a short timer would wake another thread for every heartbeat.
        tokio::task::yield_now().await;
        tokio::time::sleep(SYNC_WAIT).await;
        let check = check_state(&replica.raft, move |state| {
            let has_previous = state.log_ids.last().copied() >= previous;
            *state.vote_ref() == vote && state.vote_last_modified() >= Some(received) && has_previous
        });
        check.await
    };
    tokio::select! {
        biased;
        answer = replica.raft.append_entries(request) => answer.map_err(text),
        true = is_renewed, if needs_no_sync => Ok(Ok(previous)),
    }
}

/// Returns false if the replica has stopped. Unlike `Raft::with_raft_state`, this logs no error if the caller stops waiting.
async fn check_state(raft: &Raft, check: impl FnOnce(&RaftState<TypeConfig>) -> bool + Send + 'static) -> bool {
    let (answer, answered) = oneshot::channel();
    let request = raft.external_request(move |state| {
        let _ = answer.send(check(state));
    });
    request.await.is_ok() && answered.await == Ok(true)
}

fn decode<T: Coded>(bytes: &[u8]) -> Result<T, String> {
    from_bytes(bytes).map_err(text)
}

fn text(error: impl std::fmt::Display) -> String {
    error.to_string()
}

#[cfg(test)]
mod tests;
