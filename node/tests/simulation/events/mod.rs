//! What happens to the cluster of a scenario. Events overlap, and each fault ends after a random time.
//!
//! This code must not take a lock that a member holds while it uses its disk, because that member may never run again.

mod administration;
mod effects;
mod faults;
mod jobs;
mod lasting;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use kotoba_harness::cluster::Cluster;
use kotoba_simulator::{elapsed, trace};
use rand::seq::IndexedRandom;
use tokio::sync::Mutex;
use tokio::task::JoinSet;
use tokio::time::sleep;

use self::effects::Effect;
use self::faults::Repair;
pub use self::lasting::LastingFault;
use crate::clients::Clients;
use crate::counts::Counts;
use crate::invariants;

/// Dead members and due repairs are looked for at this interval.
const TICK: Duration = Duration::from_millis(20);
const LONGEST_CALM: Duration = Duration::from_secs(5);
const MAX_EVENTS_IN_SPLITS: usize = 4;
/// The clients are busy for this time, and the event strikes in its first half.
const BUSY_TIME: Duration = Duration::from_millis(120);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Event {
    Kill,
    KillOfAll,
    PowerLoss,
    PowerLossOfAll,
    Stop,
    Pause,
    BusyProcessor,
    CutLink,
    Isolation,
    SlowLinks,
    ConnectionReset,
    SlowDisk,
    HangingDisk,
    FailedSync,
    LowSpace,
    LostDisk,
    OlderDisk,
    ClockJump,
    Join,
    Drain,
    Split,
    Merge,
    LeadershipTransfer,
    IndexBuild,
    LargeWrite,
    Burst,
    CommitInPieces,
    ConstraintChange,
    Collection,
    DatabaseReplacement,
    DatabaseCopy,
}

impl Event {
    pub const ALL: [Event; 31] = [
        Event::Kill,
        Event::KillOfAll,
        Event::PowerLoss,
        Event::PowerLossOfAll,
        Event::Stop,
        Event::Pause,
        Event::BusyProcessor,
        Event::CutLink,
        Event::Isolation,
        Event::SlowLinks,
        Event::ConnectionReset,
        Event::SlowDisk,
        Event::HangingDisk,
        Event::FailedSync,
        Event::LowSpace,
        Event::LostDisk,
        Event::OlderDisk,
        Event::ClockJump,
        Event::Join,
        Event::Drain,
        Event::Split,
        Event::Merge,
        Event::LeadershipTransfer,
        Event::IndexBuild,
        Event::LargeWrite,
        Event::Burst,
        Event::CommitInPieces,
        Event::ConstraintChange,
        Event::Collection,
        Event::DatabaseReplacement,
        Event::DatabaseCopy,
    ];
}

/// Causes the events, and starts dead members again as a supervisor would.
pub struct Events {
    pub cluster: Cluster,
    clients: Arc<Clients>,
    kinds: Vec<Event>,
    counts: Counts,
    repairs: Vec<(Duration, Repair)>,
    /// The time at which each dead member starts again.
    restarts: BTreeMap<u64, Duration>,
    /// The requests of the administrator, each with its effect if it succeeded.
    requests: JoinSet<Option<Effect>>,
    founders: usize,
    founding_partitions: u32,
    /// The generation of the constraint on tags. The request that changes it holds the lock.
    tag_constraint: Arc<Mutex<u64>>,
    has_lost_disk: bool,
    /// The member whose disk was copied, and the time from which it may start from the copy.
    copied_disk: Option<(u64, Duration)>,
}

impl Events {
    pub fn new(cluster: Cluster, clients: &Arc<Clients>, kinds: Vec<Event>) -> Self {
        Events {
            founders: cluster.numbers().len(),
            founding_partitions: cluster.running(1).catalogue.get().partitions.len() as u32,
            cluster,
            clients: clients.clone(),
            kinds,
            counts: Counts::default(),
            repairs: Vec::new(),
            restarts: BTreeMap::new(),
            requests: JoinSet::new(),
            tag_constraint: Arc::default(),
            has_lost_disk: false,
            copied_disk: None,
        }
    }

    pub async fn run_for(&mut self, duration: Duration) {
        let end = elapsed() + duration;
        let mut next_event = elapsed();
        let mut events_in_splits = 0;
        while elapsed() < end {
            self.supervise().await;
            // A small split or merge takes 50 ms, so few events would meet it by chance.
            let may_strike_split = events_in_splits < MAX_EVENTS_IN_SPLITS && self.is_splitting();
            if may_strike_split && rand::random_ratio(1, 10) {
                events_in_splits += 1;
            } else if elapsed() < next_event {
                sleep(TICK).await;
                continue;
            } else {
                sleep(Clients::time_to_next_round()).await;
                self.clients.keep_busy(BUSY_TIME);
                sleep(up_to(BUSY_TIME / 2)).await;
            }
            self.collect_dead_members().await;
            if !self.cluster.started().is_empty() {
                self.cause(any(&self.kinds), any(&self.cluster.started())).await;
            }
            next_event = elapsed() + up_to(LONGEST_CALM);
        }
    }

    /// Ends all faults, and waits for the answers to the administrator's requests.
    pub async fn end(&mut self) {
        trace("== all faults end");
        self.kinds.clear();
        for (_, repair) in std::mem::take(&mut self.repairs) {
            self.repair(repair).await;
        }
        self.collect_dead_members().await;
        for member in std::mem::take(&mut self.restarts).into_keys() {
            self.start(member).await;
        }
        for effect in std::mem::take(&mut self.requests)
            .join_all()
            .await
            .into_iter()
            .flatten()
        {
            self.count(effect);
        }
    }

    async fn cause(&mut self, event: Event, member: u64) {
        trace(&format!("== {event:?} at member {member}"));
        match event {
            Event::Kill => self.kill(member).await,
            Event::KillOfAll => self.kill_all().await,
            Event::PowerLoss => self.plan_power_loss(member, false),
            Event::PowerLossOfAll => self.plan_power_loss(member, true),
            Event::Stop => self.stop(member).await,
            Event::Pause => self.pause(member),
            Event::BusyProcessor => self.load_processor(member),
            Event::CutLink => self.cut_links(member, &[any(&self.others(member))]),
            Event::Isolation => self.cut_links(member, &self.others(member)),
            Event::SlowLinks => self.slow_down_links(member),
            Event::ConnectionReset => self.cluster.machine(member).reset_connections(),
            Event::SlowDisk => self.slow_down_disk(member),
            Event::HangingDisk => self.hang_disk(member),
            Event::FailedSync => self.fail_sync(member),
            Event::LowSpace => self.fill_disk(member),
            Event::LostDisk => self.lose_disk(member).await,
            Event::OlderDisk => self.copy_disk(member),
            Event::ClockJump => self.shift_clock(member),
            Event::Join => self.join(),
            Event::Drain => self.drain(member),
            Event::Split => self.split(member),
            Event::Merge => self.merge(member),
            Event::LeadershipTransfer => self.transfer_leadership(member),
            Event::IndexBuild => self.build_index(),
            Event::LargeWrite => self.write_large_values(),
            Event::Burst => self.write_in_burst(),
            Event::CommitInPieces => self.commit_in_pieces(),
            Event::ConstraintChange => self.change_constraint(),
            Event::Collection => self.collect_garbage(),
            Event::DatabaseReplacement => self.replace_database(),
            Event::DatabaseCopy => self.copy_database(),
        }
    }

    async fn supervise(&mut self) {
        self.collect_dead_members().await;
        let now = elapsed();
        for (_, repair) in Vec::from_iter(self.repairs.extract_if(.., |(due, _)| *due <= now)) {
            self.repair(repair).await;
        }
        for (member, _) in Vec::from_iter(self.restarts.extract_if(.., |_, due| *due <= now)) {
            self.start(member).await;
        }
        self.start_from_copy_if_due().await;
    }

    async fn collect_dead_members(&mut self) {
        let mut dead = self.cluster.started();
        dead.retain(|member| !self.cluster.machine(*member).is_running());
        if dead.len() > 1 && dead == self.cluster.started() {
            self.count(Effect::PowerLossOfAll);
        }
        for member in dead {
            self.count(Effect::PowerLoss);
            self.crash(member).await;
        }
    }

    async fn crash(&mut self, member: u64) {
        self.count_work_of(member);
        self.cluster.crash(member).await;
        self.restarts.insert(member, elapsed() + length_of_a_fault() / 2);
    }

    async fn start(&mut self, member: u64) {
        trace(&format!("== member {member} starts"));
        let machine = self.cluster.machine(member);
        machine.repair_disk();
        if self.kinds.contains(&Event::PowerLoss) && rand::random_ratio(1, 4) {
            self.plan_power_loss(member, false);
        }
        match self.cluster.try_start(member).await {
            Ok(()) => {
                self.clients.add_member(self.cluster.bolt(member));
                invariants::watch(self.cluster.host(member));
            }
            Err(error) => {
                assert!(!machine.has_power(), "member {member} cannot start: {error:#}");
                self.count(Effect::PowerLossInRecovery);
                self.restarts.insert(member, elapsed());
            }
        }
    }

    fn others(&self, member: u64) -> Vec<u64> {
        self.cluster
            .numbers()
            .into_iter()
            .filter(|other| *other != member)
            .collect()
    }
}

fn any<T: Copy>(choices: &[T]) -> T {
    *choices.choose(&mut rand::rng()).unwrap()
}

fn up_to(longest: Duration) -> Duration {
    rand::random_range(Duration::ZERO..longest)
}

/// Most faults last about as long as an election. Some outlast the timeouts of requests and of the failure detector.
fn length_of_a_fault() -> Duration {
    up_to(Duration::from_secs(any(&[1, 1, 2, 4, 8, 24])))
}
