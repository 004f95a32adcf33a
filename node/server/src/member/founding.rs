//! Founding a cluster: once, by one process, with all first members.
//!
//! On disk, in this order: the identity of every other first member, then the founder's with what is left to do, then
//! the meta group's first membership, then the founding command, then the founder's record that nothing is left. A crash
//! before the founder's identity leaves a bootstrap that is simply given again; one after it is finished at the restart.

use std::sync::Arc;
use std::time::Duration;

use futures::future::try_join_all;
use kotoba_cluster::peers::clients::client_at;
use kotoba_cluster::peers::level::ask_process;
use kotoba_proto::v1::{AssignRequest, WhoAmIResponse};
use kotoba_state::ids::{MemberId, ReplicaId};
use kotoba_state::meta::driver::partitions_for_members;
use kotoba_state::meta::{
    Answer, Command, FirstMember, GrowthCommand, LEVEL_OF_BLOCKS, LEVEL_OF_CYPHER_25, LEVEL_OF_GATHERED_LEADERS,
    LEVEL_OF_MERGES, LEVEL_OF_ONE_PARTITION, LEVEL_OF_SCALING, SAFE_REPLICATION_FACTOR, Scale,
};
use kotoba_state::placement::{Candidate, USUAL_PARTITIONS, choose_voters};
use kotoba_tls::Connector;
use tokio::time::{Instant, sleep};
use tracing::{info, warn};

use super::identity::{Assignment, Founding, PeerAddress};
use super::runtime::MemberRuntime;
use super::{AssignError, Process, first_access};

/// A first member that does not answer fails the bootstrap, which is given again.
const ASSIGN_TIMEOUT: Duration = Duration::from_secs(5);
/// Between two attempts to log the founding.
const RETRY_PAUSE: Duration = Duration::from_millis(200);
/// How long the caller of Bootstrap waits for the founding to be logged; it goes on without the caller.
const FOUNDED_WITHIN: Duration = Duration::from_secs(20);
const META_VOTERS: usize = 3;
const META_VOTERS_LARGE: usize = 5;
/// From this many members on there are more partitions and meta voters.
const LARGE_CLUSTER: usize = 9;
const PARTITIONS_LARGE: u32 = 64;
const MAX_PARALLEL_MOVES: u32 = 2;

/// What Bootstrap was given; zeros stand for defaults.
#[derive(Clone, Debug)]
pub struct FoundingRequest {
    pub cluster_id: String,
    /// Without `meta_voter`, which is chosen here.
    pub members: Vec<FirstMember>,
    pub replication_factor: u32,
    pub partition_count: u32,
}

/// Why a cluster was not founded.
#[derive(Debug, thiserror::Error)]
pub enum FoundError {
    #[error("this process is member {member} of cluster {cluster_id} already")]
    OtherCluster { cluster_id: String, member: MemberId },
    #[error("{0}")]
    Invalid(String),
    #[error("first member {address} cannot be told its identity: {reason}")]
    Assign { address: String, reason: String },
    #[error("the password of the first user cannot be written to the data directory: {0}")]
    Password(std::io::Error),
    #[error(transparent)]
    Process(#[from] AssignError),
    #[error("the cluster is still being initialized: try again")]
    Pending,
}

impl Process {
    /// Founds the cluster from this process; given again for the same cluster, it waits for the same founding.
    pub async fn found(self: &Arc<Self>, request: FoundingRequest) -> Result<MemberId, FoundError> {
        let turn = self.founding_turn.lock().await;
        if let Some(assignment) = self.assignment() {
            if assignment.cluster_id != request.cluster_id {
                return Err(FoundError::OtherCluster {
                    cluster_id: assignment.cluster_id,
                    member: assignment.member,
                });
            }
            drop(turn);
            self.wait_until_founded().await?;
            return Ok(assignment.member);
        }
        if self.config.is_read_replica {
            return Err(FoundError::Invalid(
                "this process is a read replica, which cannot found a cluster: name only voting members".to_owned(),
            ));
        }
        first_access::check_founder(self).map_err(FoundError::Invalid)?;
        // The first plan checks the request, and names the members whose levels decide the second.
        let own_level = self.config.highest_level;
        let others = plan(&self.disk_id(), request.clone(), own_level)?.others;
        let others = try_join_all(others.iter().map(|(address, _)| ask_other(&self.connector, address))).await?;
        let level = others
            .iter()
            .map(|other| other.readable_level)
            .fold(own_level, u32::min);
        let mut plan = plan(&self.disk_id(), request, level)?;
        if let Some(founding) = &mut plan.own.founding
            && first_access::is_closed(&self.config)
        {
            others
                .iter()
                .try_for_each(first_access::check_first_member)
                .map_err(FoundError::Invalid)?;
            let config = self.config.clone();
            let generated = tokio::task::spawn_blocking(move || first_access::generate(&config)).await;
            let generated = generated.unwrap_or_else(|panic| Err(std::io::Error::other(panic)));
            founding.access = Some(generated.map_err(FoundError::Password)?);
        }
        try_join_all(plan.others.iter().map(|other| assign_other(&self.connector, other))).await?;
        let member = plan.own.member;
        self.assign(&self.disk_id(), plan.own, level).await?;
        drop(turn);
        self.wait_until_founded().await?;
        info!(%member, "cluster founded");
        Ok(member)
    }

    async fn wait_until_founded(&self) -> Result<(), FoundError> {
        let deadline = Instant::now() + FOUNDED_WITHIN;
        while self
            .assignment()
            .is_some_and(|assignment| assignment.founding.is_some())
        {
            if Instant::now() >= deadline {
                return Err(FoundError::Pending);
            }
            sleep(RETRY_PAUSE).await;
        }
        Ok(())
    }
}

struct Plan {
    own: Assignment,
    others: Vec<(String, AssignRequest)>,
}

/// Gives ids in the order of the request, which a repeated bootstrap keeps.
fn plan(disk_id: &str, request: FoundingRequest, level: u32) -> Result<Plan, FoundError> {
    let count = request.members.len();
    let members = with_voters(request.members);
    let own = members.iter().position(|member| member.disk_id == disk_id);
    let own = own.ok_or_else(|| {
        FoundError::Invalid(format!(
            "this process, with disk {disk_id}, is not among the first members"
        ))
    })?;
    let most = u32::try_from(count).unwrap_or(u32::MAX);
    let or = |given: u32, default: u32| if given == 0 { default } else { given };
    let replication_factor = or(request.replication_factor, SAFE_REPLICATION_FACTOR.min(most));
    let command = Command::Found {
        cluster_id: request.cluster_id.clone(),
        members: members.clone(),
        replication_factor,
        partition_count: or(
            request.partition_count,
            first_partition_count(most, replication_factor, level),
        ),
        max_parallel_moves: MAX_PARALLEL_MOVES,
    };
    check(&command)?;
    let id = |at: usize| at as u64 + 1;
    let peers: Vec<PeerAddress> = members
        .iter()
        .enumerate()
        .map(|(at, member)| PeerAddress {
            member: MemberId(id(at)),
            address: member.peer_address.clone(),
        })
        .collect();
    let voters = members.iter().enumerate().filter(|(_, member)| member.meta_voter);
    let founding = Founding {
        meta_voters: voters.map(|(at, _)| (ReplicaId(id(at)), MemberId(id(at)))).collect(),
        command,
        level,
        is_factor_automatic: request.replication_factor == 0,
        is_count_automatic: request.partition_count == 0,
        access: None,
    };
    let others = members
        .iter()
        .enumerate()
        .filter(|(at, _)| *at != own)
        .map(|(at, member)| {
            let request = AssignRequest {
                cluster_id: request.cluster_id.clone(),
                member_id: id(at),
                disk_id: member.disk_id.clone(),
                meta_replica_id: id(at),
                peers: peers.iter().map(wire_address).collect(),
                fence: level,
                read_replica: false,
            };
            (member.peer_address.clone(), request)
        });
    Ok(Plan {
        others: others.collect(),
        own: Assignment {
            cluster_id: request.cluster_id.clone(),
            member: MemberId(id(own)),
            meta_replica: ReplicaId(id(own)),
            peers,
            founding: Some(founding),
        },
    })
}

/// While every member holds everything, more partitions would only add messages and log entries.
fn first_partition_count(members: u32, copies: u32, level: u32) -> u32 {
    if members as usize >= LARGE_CLUSTER {
        partitions_for_members(members)
            .next_power_of_two()
            .max(PARTITIONS_LARGE)
    } else if members <= copies && level >= LEVEL_OF_ONE_PARTITION {
        1
    } else if level >= LEVEL_OF_MERGES {
        partitions_for_members(members).next_power_of_two()
    } else {
        USUAL_PARTITIONS
    }
}

/// Refuses before anyone is told an identity what the state machine would refuse after.
fn check(command: &Command) -> Result<(), FoundError> {
    match kotoba_state::meta::check_founding(command) {
        Ok(()) => Ok(()),
        Err(reason) => Err(FoundError::Invalid(reason)),
    }
}

fn with_voters(mut members: Vec<FirstMember>) -> Vec<FirstMember> {
    let candidates: Vec<Candidate> = members
        .iter()
        .enumerate()
        .map(|(at, member)| Candidate {
            id: MemberId(at as u64),
            zone: member.zone.clone(),
        })
        .collect();
    let count = if members.len() >= LARGE_CLUSTER {
        META_VOTERS_LARGE
    } else {
        META_VOTERS
    };
    let voters = choose_voters(&candidates, &Default::default(), count);
    for (at, member) in members.iter_mut().enumerate() {
        member.meta_voter = voters.contains(&MemberId(at as u64));
    }
    members
}

fn wire_address(peer: &PeerAddress) -> kotoba_proto::v1::PeerAddress {
    kotoba_proto::v1::PeerAddress {
        member_id: peer.member.0,
        address: peer.address.clone(),
    }
}

async fn ask_other(connector: &Connector, address: &str) -> Result<WhoAmIResponse, FoundError> {
    let answer = ask_process(connector, address, ASSIGN_TIMEOUT).await;
    let address = address.to_owned();
    answer.map_err(|reason| FoundError::Assign { address, reason })
}

async fn assign_other(connector: &Connector, (address, request): &(String, AssignRequest)) -> Result<(), FoundError> {
    let failed = |reason: String| FoundError::Assign {
        address: address.clone(),
        reason,
    };
    let mut client = client_at(connector, address, ASSIGN_TIMEOUT).map_err(|error| failed(error.to_string()))?;
    client
        .assign(request.clone())
        .await
        .map_err(|status| failed(status.message().to_owned()))?;
    Ok(())
}

/// Does what is left of a founding: gives the meta group its voters, logs the command, and notes that it is done.
pub(super) async fn finish(process: Arc<Process>, running: Arc<MemberRuntime>, founding: Founding) {
    if process
        .cancel
        .run_until_cancelled(process.gate.opened())
        .await
        .is_none()
    {
        return;
    }
    let gathers_leaders = process.config.membership.gather_leaders.unwrap_or(true);
    loop {
        match try_finish(&running, &founding, gathers_leaders).await {
            Ok(()) => break,
            Err(reason) => warn!(reason, "the cluster is not founded yet"),
        }
        tokio::select! {
            () = process.cancel.cancelled() => return,
            () = sleep(RETRY_PAUSE) => {},
        }
    }
    if let Some(file) = first_access::password_file(&process.config).filter(|_| founding.access.is_some()) {
        info!(
            user = first_access::ADMIN,
            password_file = %file.display(),
            "clients of this cluster must log in"
        );
    }
    if let Err(error) = process.finish_founding() {
        // The command is idempotent: the next start does it again.
        warn!(error = %error, "the founding cannot be noted as done");
    }
}

async fn try_finish(running: &MemberRuntime, founding: &Founding, gathers_leaders: bool) -> Result<(), String> {
    let voters = founding.meta_voters.iter().copied().collect();
    running
        .meta
        .initialize(voters)
        .await
        .map_err(|error| error.to_string())?;
    if founding.level >= LEVEL_OF_CYPHER_25 {
        let note = Command::NoteFoundingLevel(founding.level);
        let noted = running.meta_client.propose(&note, ASSIGN_TIMEOUT).await;
        noted.map_err(|error| error.to_string())?;
    }
    if founding.level >= LEVEL_OF_MERGES && founding.is_count_automatic {
        let as_one = Command::Grow(GrowthCommand::FoundAsOne);
        let noted = running.meta_client.propose(&as_one, ASSIGN_TIMEOUT).await;
        noted.map_err(|error| error.to_string())?;
    }
    if let Some(access) = founding.access.clone() {
        let stored = running
            .meta_client
            .propose(&Command::FoundAccess(access), ASSIGN_TIMEOUT)
            .await;
        match stored.map_err(|error| error.to_string())? {
            Answer::Done => {}
            other => return Err(format!("the first policy was answered {other:?}")),
        }
    }
    let answer = running.meta_client.propose(&founding.command, ASSIGN_TIMEOUT).await;
    match answer.map_err(|error| error.to_string())? {
        Answer::Done => {}
        other => return Err(format!("the founding was answered {other:?}")),
    }
    if let (Command::Found { members, .. }, level @ 1..) = (&founding.command, founding.level) {
        // Where another member has joined meanwhile it is refused, and the driver raises the level.
        let fenced = (1..=members.len() as u64).map(MemberId).collect();
        let raised = running
            .meta_client
            .propose(&Command::RaiseLevel { level, fenced }, ASSIGN_TIMEOUT)
            .await;
        if raised.map_err(|error| error.to_string())? == Answer::Done && level >= LEVEL_OF_SCALING {
            // The first members have written their fences before their first state files.
            if level >= LEVEL_OF_BLOCKS {
                let noted = running.meta_client.propose(&Command::NoteBlocks, ASSIGN_TIMEOUT).await;
                noted.map_err(|error| error.to_string())?;
            }
            let scale = Command::InitializeScale(Scale {
                is_factor_automatic: founding.is_factor_automatic,
            });
            let initialized = running.meta_client.propose(&scale, ASSIGN_TIMEOUT).await;
            initialized.map_err(|error| error.to_string())?;
            if founding.is_count_automatic {
                let grow = Command::Grow(GrowthCommand::BeginAutomatic);
                let begun = running.meta_client.propose(&grow, ASSIGN_TIMEOUT).await;
                begun.map_err(|error| error.to_string())?;
            }
            if gathers_leaders && level >= LEVEL_OF_GATHERED_LEADERS {
                let gather = Command::GatherLeaders(true);
                let chosen = running.meta_client.propose(&gather, ASSIGN_TIMEOUT).await;
                chosen.map_err(|error| error.to_string())?;
            }
        }
    }
    Ok(())
}
