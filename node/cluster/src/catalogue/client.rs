//! Changing the catalogue from any member: the command goes to the meta leader, wherever it is.
//!
//! Every command is idempotent or compare-and-set, so it is sent again until a leader answers or the deadline passes.

use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::BoxFuture;
use kotoba_proto::v1::MetaCommand;
use kotoba_proto::v1::pass_on_request::Call;
use kotoba_proto::v1::pass_on_response::Answer as Answered;
use kotoba_raft::{Group, LeaderSearch, PersistedVote, ProposeError};
use kotoba_state::ids::MemberId;
use kotoba_state::meta::{Answer, Command};
use kotoba_transaction::clock::WallClock;

use super::local::LocalCatalogue;
use super::rights::{self, RightsLease};
use super::timeline::Timeline;
use crate::peers::clients::PeerClients;
use crate::peers::isolation::ISOLATED;

/// The catalogue could not be changed in time.
#[derive(Clone, Debug, thiserror::Error)]
pub enum MetaError {
    #[error("no leader of the meta group answered within {0:?}: are a majority of the meta voters running?")]
    NoLeader(Duration),
    #[error("no leader of the meta group answered: {ISOLATED}")]
    Isolated,
    #[error("the meta leader's answer is not understood: {0}")]
    Answer(String),
}

/// A command that the meta group has committed.
pub struct Committed {
    pub answer: Answer,
    /// Whether the local catalogue contains the command and everything before it.
    pub is_visible: bool,
}

/// The way to the meta leader.
#[derive(Clone)]
pub struct MetaClient {
    pub(super) meta: Group,
    pub peers: Arc<PeerClients>,
    pub timeline: Timeline,
    pub(super) catalogue: LocalCatalogue,
    pub(super) rights: Arc<RightsLease>,
    clock: Arc<dyn WallClock>,
}

impl MetaClient {
    /// Without `has_leases`, each confirmation of the rights asks the meta leader.
    pub fn new(
        meta: Group,
        peers: Arc<PeerClients>,
        catalogue: LocalCatalogue,
        clock: Arc<dyn WallClock>,
        has_leases: bool,
    ) -> Self {
        MetaClient {
            timeline: Timeline::new(meta.clone()),
            meta,
            peers,
            catalogue,
            rights: Arc::new(RightsLease::new(has_leases)),
            clock,
        }
    }

    /// The time of day here, for commands that record when something happened.
    pub fn now_ms(&self) -> u64 {
        self.clock.now_ms()
    }

    /// Applies a command and returns its answer. It waits for the local catalogue to show the change, but a catalogue that
    /// lags for longer is no failure, because the command is committed. A change of rights holds on all members when this returns.
    pub async fn propose(&self, command: &Command, within: Duration) -> Result<Answer, MetaError> {
        Ok(self.propose_and_follow(command, within).await?.answer)
    }

    /// Like [`Self::propose`], for a caller that relies on the local catalogue afterwards.
    pub async fn propose_and_follow(&self, command: &Command, within: Duration) -> Result<Committed, MetaError> {
        let deadline = Instant::now() + within;
        let (answer, index) = self.commit(command, within).await?;
        if matches!(command, Command::ChangeAccess(_)) && answer == Answer::Done {
            Box::pin(rights::await_all_members(&self.peers, &self.catalogue, index)).await;
        }
        let is_visible = self.catalogue.wait_for_index(index, deadline).await;
        Ok(Committed { answer, is_visible })
    }

    /// Applies a command, and returns its answer and its index in the log. It does not wait for the local catalogue, which gets
    /// nothing while the link to the meta leader is cut.
    pub fn commit<'a>(
        &'a self,
        command: &'a Command,
        within: Duration,
    ) -> BoxFuture<'a, Result<(Answer, u64), MetaError>> {
        Box::pin(async move {
            let deadline = Instant::now() + within;
            let body = command.encode_at(self.now_ms());
            let mut search = None;
            while Instant::now() < deadline {
                for member in self.recipients_of(command) {
                    if let Some((answer, index)) = self.propose_to(member, &body).await {
                        let answer = Answer::decode(&answer).map_err(|cause| MetaError::Answer(cause.to_string()))?;
                        return Ok((answer, index));
                    }
                }
                if self.peers.isolation.ends_waiting().await {
                    return Err(MetaError::Isolated);
                }
                search.get_or_insert_with(|| self.search()).pause().await;
            }
            Err(MetaError::NoLeader(within))
        })
    }

    /// The member that leads the meta group, as far as this one knows.
    pub fn leader(&self) -> Option<MemberId> {
        self.meta.leadership().leader.map(|(_, member)| member)
    }

    pub fn has_regions(&self) -> bool {
        self.catalogue.get().has_regions()
    }

    pub fn is_leader(&self) -> bool {
        self.leader() == Some(self.peers.me())
    }

    /// The vote of the meta replica that is here.
    pub fn persisted_vote(&self) -> Option<PersistedVote> {
        self.meta.persisted_vote()
    }

    /// A search for the leader, for callers that ask all candidates in rounds.
    pub fn search(&self) -> LeaderSearch {
        LeaderSearch::new(Some(&self.meta))
    }

    /// The known leader first, then every other voter: a stale hint must not hide the new leader.
    pub fn candidates(&self) -> Vec<MemberId> {
        let leader = self.leader();
        let catalogue = self.catalogue.get();
        let others = catalogue
            .members
            .values()
            .filter(|member| member.meta_voter && Some(member.id) != leader)
            .map(|member| member.id);
        leader.into_iter().chain(others).collect()
    }

    /// Any member can tell one that describes itself that it was removed. The voters that it knows may all have left.
    fn recipients_of(&self, command: &Command) -> Vec<MemberId> {
        let mut recipients = self.candidates();
        if matches!(command, Command::DescribeMember { .. }) {
            let mut others = self.peers.members();
            others.retain(|member| !recipients.contains(member));
            recipients.extend(others);
        }
        recipients
    }

    async fn propose_to(&self, member: MemberId, body: &[u8]) -> Option<(Vec<u8>, u64)> {
        if member == self.peers.me() {
            return match self.meta.propose(body.to_vec()).await {
                Ok(proposed) => Some((proposed.answer, proposed.index)),
                Err(ProposeError::NotLeader { .. } | ProposeError::Unknown | ProposeError::Stopped) => None,
                Err(ProposeError::TooLarge { .. }) => None,
            };
        }
        let request = MetaCommand {
            envelope: self.peers.envelope(member),
            body: body.to_vec().into(),
        };
        match self.peers.ask(member, Call::ProposeMeta(request)).await {
            Ok(Answered::ProposeMeta(answer)) => Some((answer.body.to_vec(), answer.applied_index)),
            Ok(_) | Err(_) => None,
        }
    }
}
