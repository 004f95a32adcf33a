//! The replicas that messages from peers may be for.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, OnceLock};

use kotoba_state::ids::{GroupId, ReplicaId};
use tokio::time::Instant;

use super::abstention::Abstention;
use super::pulse::Pulse;
use super::snapshot::LogHolds;
use crate::damaged::DamagedStates;
use crate::lock::lock;
use crate::log::ReplicaLogHandle;
use crate::store::ReplicaState;
use crate::types::{AppendRequest, Raft, ReplicaKey, Vote};

/// What the receiving side needs of a replica that runs here.
#[derive(Clone)]
pub struct LocalReplica {
    pub key: ReplicaKey,
    pub raft: Raft,
    pub state: Arc<ReplicaState>,
    pub log: ReplicaLogHandle,
    pub holds: Arc<LogHolds>,
    pub pulse: Arc<Pulse>,
    pub abstention: Arc<Abstention>,
    /// It votes from then on. Before its start it may have answered a leader, whose lease is not over yet; nothing on the disk
    /// says so. None where it has never voted.
    pub votes_from: Option<Instant>,
}

impl LocalReplica {
    /// Refuses a vote that could break such a promise. Only the leader that this replica follows can release it from the
    /// promise, by transferring its leadership.
    pub fn check_promise(&self, transfer_from: Option<Vote>) -> Result<(), String> {
        self.abstention.check_election()?;
        let is_handed_over = transfer_from.is_some() && transfer_from == self.log.vote();
        match self.votes_from {
            Some(from) if Instant::now() < from && !is_handed_over => Err(
                "this replica has just started, and does not vote before a lease that it may have given is over"
                    .to_owned(),
            ),
            Some(_) | None => Ok(()),
        }
    }
}

/// Replicas that run here.
#[derive(Default)]
pub struct Registry {
    replicas: Mutex<BTreeMap<ReplicaKey, LocalReplica>>,
    /// Here and elsewhere, as far as they were to be copied here.
    pub damaged: DamagedStates,
    /// The first group whose leader has contradicted a committed entry here.
    pub contradicted: OnceLock<GroupId>,
}

impl Registry {
    /// Refuses an append request that the replica must not see.
    pub fn check_append(&self, replica: &LocalReplica, request: &AppendRequest) -> Result<(), String> {
        self.check_leader(replica, request.vote)?;
        if let Some(sent) = replica.log.contradiction_in(request)
            && self.contradicted.set(replica.key.group).is_ok()
        {
            tracing::warn!(replica = %replica.key, %sent, "the leader's log contradicts an entry that is committed here");
        }
        self.check_history()
    }

    /// Refuses a leader that the replica must not follow.
    pub fn check_leader(&self, replica: &LocalReplica, vote: Vote) -> Result<(), String> {
        replica.abstention.check_leader(replica.key.group, vote)?;
        self.check_history()
    }

    fn check_history(&self) -> Result<(), String> {
        match self.contradicted.get() {
            Some(_) => Err("the disk of this member has another history than its leader".to_owned()),
            None => Ok(()),
        }
    }

    pub fn insert(&self, replica: LocalReplica) {
        lock(&self.replicas).insert(replica.key, replica);
    }

    pub fn remove(&self, key: ReplicaKey) {
        lock(&self.replicas).remove(&key);
    }

    pub fn all(&self) -> Vec<LocalReplica> {
        lock(&self.replicas).values().cloned().collect()
    }

    pub fn of_groups(&self, is_wanted: impl Fn(GroupId) -> bool) -> Vec<LocalReplica> {
        let replicas = lock(&self.replicas);
        let wanted = replicas.values().filter(|replica| is_wanted(replica.key.group));
        wanted.cloned().collect()
    }

    /// The replica of a group that runs here.
    pub fn of_group(&self, group: u64) -> Result<LocalReplica, String> {
        let replicas = lock(&self.replicas);
        let found = replicas.values().find(|replica| replica.key.group.number() == group);
        found
            .cloned()
            .ok_or_else(|| format!("no replica of group {group} runs here"))
    }

    /// Exactly the replica that is meant, or why not: never another one of the same group.
    pub fn find(&self, group: u64, replica: u64) -> Result<LocalReplica, String> {
        let known = GroupId::from_number(group).ok_or_else(|| format!("no group has the number {group}"))?;
        let key = ReplicaKey {
            group: known,
            replica: ReplicaId(replica),
        };
        let found = lock(&self.replicas).get(&key).cloned();
        found.ok_or_else(|| format!("{key} does not run here"))
    }
}
