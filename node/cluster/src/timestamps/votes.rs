//! Reads the votes of other members, with which the oracle proves that it still leads the meta group.

use std::future::ready;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use kotoba_proto::v1::{self, GetMetaVoteRequest};
use kotoba_raft::PersistedVote;
use kotoba_state::ids::{MemberId, ReplicaId};
use tokio::time::{sleep, timeout};
use tonic::Status;

use crate::catalogue::client::MetaClient;
use crate::peers::clients::{DialError, PeerClients};

/// If the preferred voters have not answered after this time, the others are asked as well.
const PATIENCE: Duration = Duration::from_millis(10);
/// Beyond, the oracle asks all.
const ANSWERED_WITHIN: Duration = Duration::from_millis(50);
/// The same limit in a cluster with regions, whose voters may be 100 ms apart.
const ANSWERED_ACROSS_REGIONS_WITHIN: Duration = Duration::from_millis(300);
/// Of so many voters two are a majority.
const MOST_VOTERS: usize = 3;

/// A member gave no vote.
#[derive(Debug, thiserror::Error)]
enum AskError {
    #[error(transparent)]
    Dial(#[from] DialError),
    #[error(transparent)]
    Call(#[from] Status),
}

/// Where votes are had from.
#[derive(Clone)]
pub struct Votes {
    meta: MetaClient,
    peers: Arc<PeerClients>,
    /// The voters that answered first the last time.
    preferred: Arc<Mutex<Vec<MemberId>>>,
}

impl Votes {
    pub fn new(meta: MetaClient, peers: Arc<PeerClients>) -> Self {
        Votes {
            meta,
            peers,
            preferred: Arc::default(),
        }
    }

    /// A vote that is looked at during this call and is not that of the oracle's own member: the one that is here, or where the
    /// oracle is here, another's.
    pub async fn beside(&self, oracle: MemberId) -> Option<PersistedVote> {
        if oracle != self.peers.me() {
            return self.meta.persisted_vote();
        }
        if self.meta.candidates().len() > MOST_VOTERS {
            return None;
        }
        self.of_other_voters().await.pop()
    }

    /// Returns as many votes as this member needs for a majority, or none if too few voters answer in time.
    pub async fn of_other_voters(&self) -> Vec<PersistedVote> {
        let mut others = self.meta.candidates();
        others.retain(|member| *member != self.peers.me());
        let preferred = self.preferred.lock().unwrap_or_else(PoisonError::into_inner).clone();
        others.sort_by_key(|member| !preferred.contains(member));

        let needed = others.len().div_ceil(2);
        let ask_in_turn = |(turn, member)| async move {
            if turn >= needed {
                sleep(PATIENCE).await;
            }
            self.ask(member).await
        };
        let asked: FuturesUnordered<_> = others.into_iter().enumerate().map(ask_in_turn).collect();
        let answers = asked.filter_map(|answer| ready(answer.ok())).take(needed);
        let within = match self.meta.has_regions() {
            true => ANSWERED_ACROSS_REGIONS_WITHIN,
            false => ANSWERED_WITHIN,
        };
        let Ok((answered, votes)) = timeout(within, answers.unzip()).await else {
            return Vec::new();
        };
        *self.preferred.lock().unwrap_or_else(PoisonError::into_inner) = answered;
        votes
    }

    async fn ask(&self, member: MemberId) -> Result<(MemberId, PersistedVote), AskError> {
        let request = GetMetaVoteRequest {
            envelope: self.peers.envelope(member),
        };
        let vote = self.peers.client(member)?.get_meta_vote(request).await?;
        Ok((member, received(vote.into_inner())))
    }
}

pub fn sent(vote: PersistedVote) -> v1::SavedVote {
    v1::SavedVote {
        replica_id: vote.replica.0,
        term: vote.term,
        leader_replica_id: vote.leader.0,
    }
}

pub fn received(vote: v1::SavedVote) -> PersistedVote {
    PersistedVote {
        replica: ReplicaId(vote.replica_id),
        term: vote.term,
        leader: ReplicaId(vote.leader_replica_id),
    }
}
