//! A member at work: its groups, its copy of the catalogue, and the services on top of them.

use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, Instant};

use kotoba_cluster::catalogue::addresses::AddressBook;
use kotoba_cluster::catalogue::client::{Committed, MetaClient, MetaError};
use kotoba_cluster::catalogue::driver::{Driver, Observation};
use kotoba_cluster::catalogue::local::LocalCatalogue;
use kotoba_cluster::catalogue::short_members::ShortMembers;
use kotoba_cluster::peers::clients::PeerClients;
use kotoba_cluster::raft_partition::RaftPartition;
use kotoba_cluster::router::{LocalPartitions, Router};
use kotoba_cluster::timestamps::TimestampSource;
use kotoba_cluster::timestamps::oracle::Oracle;
use kotoba_cluster::timestamps::votes::Votes;
use kotoba_gateway::Gateway;
use kotoba_proto::v1::GetStatusResponse;
use kotoba_raft::{Group, Groups, GroupsConfig};
use kotoba_state::ids::{GroupId, MemberId};
use kotoba_state::meta::{Answer, Command, LEVEL_OF_BLOCKS, MetaMachine, Partition, Role};
use kotoba_transaction::clock::WallClock;
use kotoba_transaction::{ClosedSnapshots, Coordinator, LeaderSettings, PartitionLeader};
use prometheus_client::metrics::counter::Counter;
use tokio::sync::{Semaphore, watch};
use tokio::time::sleep;
use tracing::{error, info, warn};

use super::admission::{self, DiskAdmission};
use super::copies::{self, Gate};
use super::identity::Assignment;
use super::replicas::{ReplicaReconciler, ServePartition};
use super::scrub::Scrubber;
use super::{Process, addresses, changes, damage, fitness, founding, removed, restore, zone};
use crate::config::Config;
use crate::disk_space::Space;
use crate::member::status;

/// A status request waits at most this long for the position of a follower.
const POSITION_WITHIN: Duration = Duration::from_millis(500);
/// A status request waits at most this long for the driver to observe the halves of a partition that has just been split.
const OBSERVED_WITHIN: Duration = Duration::from_millis(1_500);
/// A starting member waits this long for the meta leader. It then reports the delay and tries again.
const COME_UP_STEP: Duration = Duration::from_secs(5);
/// A short wait is normal, because the first members start while their cluster is being founded.
const WARN_OF_WAIT_AFTER: Duration = Duration::from_secs(3);
/// A catalogue that is damaged is fetched from the others; they may have been started together with this member.
const FETCHED_WITHIN: Duration = Duration::from_secs(30);
const FETCH_AGAIN_AFTER: Duration = Duration::from_millis(500);
/// Versions are kept this long whatever is asked for: receipts of numbered requests live as long, and clients repeat
/// requests for less; and so do queries that run.
const MIN_RETENTION: Duration = Duration::from_secs(120);

pub(super) const CHECK_THE_DISK: &str = "check the disk, then start this member again";

/// Why the member cannot run on this disk.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    #[error("open the stores of this member")]
    OpenGroups(#[source] kotoba_raft::OpenError),
    #[error("start the replica of the meta group")]
    StartMeta(#[source] kotoba_raft::StartError),
    #[error(
        "the catalogue here is damaged, and no leader of the meta group gave another one within {FETCHED_WITHIN:?}: start the \
         other members first, then this one again"
    )]
    FetchCatalogue(#[source] kotoba_raft::StartError),
    #[error("read the catalogue")]
    ReadCatalogue(#[source] anyhow::Error),
}

/// Why a member does not serve clients.
enum NotUp {
    Removed,
    Yet(String),
}

/// The member.
pub struct MemberRuntime {
    pub me: MemberId,
    pub cluster_id: String,
    pub groups: Groups,
    pub meta: Group,
    pub meta_client: MetaClient,
    pub catalogue: LocalCatalogue,
    pub oracle: Oracle,
    pub timestamps: Arc<TimestampSource>,
    pub peers: Arc<PeerClients>,
    pub partitions: LocalPartitions,
    pub router: Arc<Router>,
    pub observed: watch::Receiver<Option<Arc<Observation>>>,
    /// The process ends: leaders are handed over, and none is wanted here.
    pub stopping: AtomicBool,
    /// A sync of the log has been slow in the last seconds.
    pub has_slow_disk: Arc<AtomicBool>,
    /// The time of day here.
    pub clock: Arc<dyn WallClock>,
    /// The space on the disk here.
    pub space: Arc<Space>,
    /// The members that are short of disk space.
    pub short: Arc<ShortMembers>,
    /// Holds until the catalogue has one.
    pub anonymous: Role,
    /// When the meta leader last asked for this member's replicas.
    pub last_observed: watch::Sender<Instant>,
    /// Why the catalogue does not accept the region of this member's settings.
    pub zone_refusal: watch::Sender<Option<String>>,
    /// The position of a follower, as this member has last read it while it led the meta group.
    pub applied: watch::Sender<Option<kotoba_gateway::Applied>>,
    pub copy_progress: super::regroupings::CopyProgress,
    /// How long the cluster must be calm before an automatic number of partitions falls. It is none if the number never falls.
    pub merge_after: Option<Duration>,
    /// The leaders exist before the coordinator, and count into the same metric.
    shared_commits: Counter,
    /// Counts the pages of splits, merges and restores that the leaders on this member have received.
    received_pages: Counter,
    gateway: OnceLock<Arc<Gateway>>,
}

impl MemberRuntime {
    /// Opens the stores and starts everything; what needs a leader comes up by itself when there is one.
    pub(super) async fn start(process: Arc<Process>, assignment: Assignment) -> Result<Arc<Self>, StartError> {
        let addresses = AddressBook::new(assignment.peers.iter().map(|peer| (peer.member, peer.address.clone())));
        let groups = open_groups(&process, &assignment, &addresses).await?;
        let meta = start_meta(&groups, &assignment, &process.gate).await?;
        let catalogue = LocalCatalogue::follow(meta.clone(), process.member_cancel.clone())
            .await
            .map_err(StartError::ReadCatalogue)?;
        if catalogue.get().access.members_require_tls {
            process.certificates.require_tls_of_members();
        }
        addresses.follow(catalogue.clone());
        let (observed_sender, observed) = watch::channel(None);
        let running = Arc::new(Self::assemble(
            &process,
            &assignment,
            addresses,
            groups,
            meta,
            catalogue,
            observed,
        ));
        running.spawn_tasks(&process, observed_sender);
        tokio::spawn(copies::watch(process.clone(), running.clone(), assignment.clone()));
        if let Some(founding) = assignment.founding {
            tokio::spawn(founding::finish(process.clone(), running.clone(), founding));
        }
        tokio::spawn(running.clone().come_up(process));
        info!(member = %running.me, cluster_id = running.cluster_id, "member started");
        Ok(running)
    }

    fn assemble(
        process: &Process,
        assignment: &Assignment,
        addresses: AddressBook,
        groups: Groups,
        meta: Group,
        catalogue: LocalCatalogue,
        observed: watch::Receiver<Option<Arc<Observation>>>,
    ) -> Self {
        let peers = Arc::new(PeerClients::new(
            assignment.cluster_id.clone(),
            assignment.member,
            Arc::new(addresses),
            Some(process.gate.clone()),
            process.connector.clone(),
            process.config.timing.peer_call_timeout,
        ));
        let partitions = LocalPartitions::default();
        let meta_client = MetaClient::new(
            meta.clone(),
            peers.clone(),
            catalogue.clone(),
            process.config.clock.clone(),
            process.config.raft.lease_reads,
        );
        let oracle = Oracle::start(meta.clone(), Votes::new(meta_client.clone(), peers.clone()));
        let router = Arc::new(Router::new(
            catalogue.clone(),
            partitions.clone(),
            peers.clone(),
            groups.clone(),
        ));
        MemberRuntime {
            me: assignment.member,
            cluster_id: assignment.cluster_id.clone(),
            timestamps: Arc::new(TimestampSource::start(
                oracle.clone(),
                meta_client.clone(),
                router.clone(),
            )),
            oracle,
            meta_client,
            router,
            groups,
            meta,
            catalogue,
            peers,
            partitions,
            observed,
            stopping: AtomicBool::new(false),
            has_slow_disk: Arc::default(),
            clock: process.config.clock.clone(),
            space: process.space.clone(),
            short: Arc::default(),
            anonymous: process.config.security.anonymous.into(),
            last_observed: watch::Sender::new(Instant::now()),
            zone_refusal: watch::Sender::new(None),
            applied: watch::Sender::new(None),
            copy_progress: Default::default(),
            merge_after: process.config.membership.merge_after,
            shared_commits: Counter::default(),
            received_pages: Counter::default(),
            gateway: OnceLock::new(),
        }
    }

    /// Returns a number that rises while data is copied, split, restored or indexed.
    pub fn work_counter(&self) -> u64 {
        let catalogue = self.catalogue.get();
        // The builder of an index stores its progress as a new revision of the schema.
        let databases = catalogue.databases.rows.values();
        let revisions = catalogue.schema.revision + databases.map(|row| row.schema.revision).sum::<u64>();
        self.groups.counts().snapshot_bytes_sent + self.received_pages.get() + revisions
    }

    fn spawn_tasks(self: &Arc<Self>, process: &Arc<Process>, observed: watch::Sender<Option<Arc<Observation>>>) {
        let config = &process.config;
        let reconciler = ReplicaReconciler {
            me: self.me,
            groups: self.groups.clone(),
            meta: self.meta_client.clone(),
            catalogue: self.catalogue.clone(),
            partitions: self.partitions.clone(),
            serve: self.serve_partition(leader_settings(config, self)),
            disk_bytes: self.space.reading().total_bytes,
            rebuilt: Mutex::default(),
            postponed: Mutex::default(),
        };
        tokio::spawn(reconciler.run(process.member_cancel.clone()));
        let scrubber = Scrubber {
            catalogue: self.catalogue.clone(),
            partitions: self.partitions.clone(),
            meta: self.meta_client.clone(),
            config: config.integrity.clone(),
        };
        tokio::spawn(scrubber.run(process.member_cancel.clone()));
        tokio::spawn(damage::report(
            self.router.clone(),
            self.groups.clone(),
            self.meta_client.clone(),
            process.member_cancel.clone(),
        ));
        let driver = Driver {
            meta: self.meta.clone(),
            has_slow_disk: self.has_slow_disk.clone(),
            client: self.meta_client.clone(),
            catalogue: self.catalogue.clone(),
            peers: self.peers.clone(),
            short: self.short.clone(),
            membership: config.membership.clone(),
            interval: config.timing.driver_interval,
            observed,
            leading_since: Instant::now(),
            calm_since: Instant::now(),
            transfers: Mutex::default(),
        };
        tokio::spawn(driver.run(process.member_cancel.clone()));
        tokio::spawn(admission::watch(
            self.clone(),
            self.space.clone(),
            config.timing.driver_interval,
            process.member_cancel.clone(),
        ));
        let cancel = process.member_cancel.clone();
        tokio::spawn(cancel.run_until_cancelled_owned(restore::finish(self.clone())));
        let timeline = changes::keep_timeline(self.clone(), config.history_retention);
        tokio::spawn(process.member_cancel.clone().run_until_cancelled_owned(timeline));
        tokio::spawn(
            process
                .member_cancel
                .clone()
                .run_until_cancelled_owned(changes::drive(self.clone())),
        );
        let regroupings = super::regroupings::run(self.clone(), config.split_steps.clone());
        tokio::spawn(process.member_cancel.clone().run_until_cancelled_owned(regroupings));
        let blocks = super::upgrade::write_blocks_when_allowed(self.clone());
        tokio::spawn(process.member_cancel.clone().run_until_cancelled_owned(blocks));
        tokio::spawn(removed::watch(self.clone(), process.clone()));
        tokio::spawn(fitness::watch(process.clone(), self.clone()));
    }

    fn serve_partition(&self, settings: LeaderSettings) -> ServePartition {
        let (timestamps, router) = (self.timestamps.clone(), self.router.clone());
        let admission = Arc::new(DiskAdmission {
            me: self.me,
            space: self.space.clone(),
            short: self.short.clone(),
            catalogue: self.catalogue.clone(),
            clock: self.clock.clone(),
            timeline: self.meta_client.timeline.clone(),
        });
        Box::new(move |partition: &Partition, group: Group| {
            PartitionLeader::start(
                partition.id,
                Arc::new(RaftPartition(group)),
                timestamps.clone(),
                router.clone(),
                admission.clone(),
                settings.clone(),
            )
        })
    }

    /// Tells the catalogue where this member is now, takes an incarnation, and opens the gateway.
    async fn come_up(self: Arc<Self>, process: Arc<Process>) {
        let describe = self.description(&process);
        let opened = process.gate.opened();
        if process.member_cancel.run_until_cancelled(opened).await.is_none() {
            return;
        }
        let began = Instant::now();
        let mut said = String::new();
        while !process.member_cancel.is_cancelled() {
            match self.try_come_up(&describe).await {
                Ok(incarnation) => {
                    self.recover(COME_UP_STEP).await;
                    self.open_gateway(incarnation, &process).await;
                    let announce = futures::future::join(
                        addresses::announce(self.clone(), addresses::own(&process.config)),
                        zone::announce(self.clone(), &process.config),
                    );
                    process.member_cancel.run_until_cancelled(announce).await;
                    return;
                }
                Err(NotUp::Removed) => return process.remove().await,
                Err(NotUp::Yet(reason)) if reason == said || began.elapsed() < WARN_OF_WAIT_AFTER => {}
                Err(NotUp::Yet(reason)) => {
                    warn!(reason, "this member does not serve clients yet");
                    said = reason;
                }
            }
            sleep(Duration::from_millis(200)).await;
        }
    }

    /// What this member says of itself; one that was removed is told so.
    pub(super) fn description(&self, process: &Process) -> Command {
        Command::DescribeMember {
            member: self.me,
            disk_id: process.disk_id(),
            peer_address: process.config.peer_advertise.clone(),
            client_address: process.config.client_advertise.clone(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
        }
    }

    /// Succeeds only when the local catalogue is current. The gateway takes the partitions, the indexes and the rules of access
    /// from it, and an empty catalogue would give wrong values for all three.
    async fn try_come_up(&self, describe: &Command) -> Result<u64, NotUp> {
        let not_yet = |error: MetaError| NotUp::Yet(error.to_string());
        let described = self.meta_client.propose_and_follow(describe, COME_UP_STEP).await;
        let Committed { answer, is_visible } = described.map_err(not_yet)?;
        match answer {
            Answer::Removed => return Err(NotUp::Removed),
            Answer::Refused(reason) => {
                return Err(NotUp::Yet(format!(
                    "the catalogue does not accept this member: {reason}"
                )));
            }
            _ if !is_visible => {
                let reason =
                    "its copy of the catalogue is not current: check that the other members can reach its peer address";
                return Err(NotUp::Yet(reason.to_owned()));
            }
            _ => {}
        }
        let incarnation = self.meta_client.propose(&Command::NextIncarnation, COME_UP_STEP).await;
        match incarnation.map_err(not_yet)? {
            Answer::Incarnation(incarnation) => Ok(incarnation),
            other => Err(NotUp::Yet(format!("no incarnation was given: {other:?}"))),
        }
    }

    async fn open_gateway(&self, incarnation: u64, process: &Arc<Process>) {
        let coordinator = Coordinator::new(
            self.me,
            incarnation,
            self.timestamps.clone(),
            self.router.clone(),
            self.router.under_way.clone(),
            self.clock.clone(),
        )
        .with_shared_commits(self.shared_commits.clone())
        .with_remote_caches(
            process
                .config
                .queries
                .remote_cache
                .then(|| self.groups.node_cache_budget()),
        );
        let gateway = Gateway::new(
            coordinator,
            ClosedSnapshots::new(self.timestamps.clone(), self.router.clone()),
            self.meta_client.clone(),
            self.catalogue.clone(),
            process.config.timing.request_timeout,
            process.config.queries.clone(),
            process.admission.clone(),
        );
        let owner = Arc::downgrade(process);
        let gateway = gateway.with_observations(self.observed.clone());
        let gateway = gateway.with_sources(process.config.sources.clone());
        let gateway = gateway.with_status(move || Box::pin(super::report::of(owner.clone())));
        copies::switch_jobs_off_after_copy(process, &gateway).await;
        let gateway = self.gateway.get_or_init(|| Arc::new(gateway)).clone();
        let cancel = process.member_cancel.clone();
        tokio::spawn(async move { cancel.run_until_cancelled(gateway.work_in_background()).await });
        info!(member = %self.me, incarnation, "serving clients");
    }

    pub fn has_gateway(&self) -> bool {
        self.gateway.get().is_some()
    }

    /// What answers operations and queries; none before the member has come up.
    pub fn gateway(&self) -> Option<Arc<Gateway>> {
        self.gateway.get().cloned()
    }

    /// The cluster's status as the leader of the meta group sees it; none where this member does not lead.
    pub async fn leader_status(&self) -> Option<GetStatusResponse> {
        let barrier = self.meta.read_barrier();
        self.peers
            .isolation
            .unless_isolated(Duration::ZERO, barrier)
            .await?
            .ok()?;
        self.observed.borrow().as_ref()?;
        if self.catalogue.get().replay.is_some()
            && let Some(gateway) = self.gateway()
            && let Ok(Ok(applied)) = tokio::time::timeout(POSITION_WITHIN, gateway.applied()).await
        {
            self.applied.send_replace(Some(applied));
        }
        let mut observed = self.observed.clone();
        let covering = observed.wait_for(|seen| seen.as_ref().is_none_or(|seen| seen.covers(&self.catalogue.get())));
        let _ = tokio::time::timeout(OBSERVED_WITHIN, async { covering.await.is_ok() }).await;
        let observation = self.observed.borrow().clone()?;
        Some(status::from_leader(self, &observation))
    }
}

fn leader_settings(config: &Config, running: &MemberRuntime) -> LeaderSettings {
    LeaderSettings {
        history_retention: config.history_retention.max(MIN_RETENTION),
        digest_interval: config.integrity.digest_interval,
        large_reads: Arc::new(Semaphore::new(config.processors)),
        shared_commits: running.shared_commits.clone(),
        received_pages: running.received_pages.clone(),
        ..LeaderSettings::default()
    }
}

/// Starts the replica of the meta group. A damaged state is replaced by the leader's, whichever member that is.
async fn start_meta(groups: &Groups, assignment: &Assignment, gate: &Gate) -> Result<Group, StartError> {
    let replica = assignment.meta_replica;
    let start = || groups.start_replica(GroupId::Meta, replica, Arc::new(MetaMachine));
    let damage = match start().await {
        Err(error) if error.is_damage() => error,
        started => return started.map_err(StartError::StartMeta),
    };
    error!(error = %damage, "the catalogue here is damaged: it is fetched from the leader of the meta group");
    let others = || assignment.peers.iter().filter(|peer| peer.member != assignment.member);
    let began = Instant::now();
    while began.elapsed() < FETCHED_WITHIN {
        for other in others() {
            let fetched = groups.fetch_state(GroupId::Meta, replica, other.member, Arc::new(MetaMachine));
            match gate.open_to_fetch(fetched).await {
                Ok(()) => return start().await.map_err(StartError::StartMeta),
                Err(error) => info!(from = %other.member, %error, "the catalogue is not fetched yet"),
            }
        }
        sleep(FETCH_AGAIN_AFTER).await;
    }
    Err(StartError::FetchCatalogue(damage))
}

async fn open_groups(
    process: &Arc<Process>,
    assignment: &Assignment,
    addresses: &AddressBook,
) -> Result<Groups, StartError> {
    let config = GroupsConfig {
        data_dir: process.config.data_dir.clone(),
        cluster_id: assignment.cluster_id.clone(),
        member_id: assignment.member,
        settings: process.config.raft.clone(),
        disk_space: process.space.clone(),
        writes_blocks: process.fence() >= LEVEL_OF_BLOCKS,
        link_filter: Some(process.gate.clone()),
        connector: process.connector.clone(),
    };
    let (reason, cancel) = (process.fatal.clone(), process.cancel.clone());
    let fatal = Box::new(move |fatal: kotoba_raft::Fatal| {
        error!(error = %fatal, "the disk failed: this process ends, and nothing more is acknowledged");
        let _ = reason.set(format!("{fatal}; {CHECK_THE_DISK}"));
        cancel.cancel();
    });
    Groups::open(config, Arc::new(addresses.clone()), fatal)
        .await
        .map_err(StartError::OpenGroups)
}
