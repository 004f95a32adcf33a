//! One run: a cluster serves clients under random events, recovers, and is checked.

use std::sync::Arc;
use std::time::Duration;

use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::outcome_of;
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::{block_on, logged_errors};
use kotoba_harness::wait::{ensure, until};
use kotoba_proto::cluster::ChangeCalls;
use kotoba_simulator::{elapsed, trace};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};

use crate::clients::Clients;
use crate::clients::drivers::Drivers;
use crate::counts::Counts;
use crate::events::{Event, Events, LastingFault};
use crate::invariants;
use crate::recovery::{RECOVERY_TIME, by, check_stored_data, wait_for_collection, wait_for_growth, wait_for_recovery};
use crate::stream::Consumer;

/// The stream is kept for longer than any clock of a scenario is off.
const RETENTION_S: u32 = 7 * 24 * 3_600;
/// Members accept no shorter time.
const HISTORY_RETENTION: Duration = Duration::from_secs(120);
/// With this number of partitions, the cluster chooses that number and the replication factor.
const AUTOMATIC: u32 = 0;
/// The default would outlast every run.
const MERGE_AFTER: Duration = Duration::from_secs(2);
/// Faults can make a request to leave fail, so it is made so many times.
const ROUNDS_OF_SHRINKING: u32 = 4;

#[derive(Debug)]
pub struct Scenario {
    pub members: u64,
    pub partitions: u32,
    /// This many members join without a request of an administrator.
    pub newcomers: u64,
    /// The newcomers leave again while the events continue.
    pub shrinks: bool,
    /// A run with only a few kinds of events combines them more often than a run with all.
    pub events: Vec<Event>,
    /// This fault replaces the random events.
    pub lasting_fault: Option<LastingFault>,
    pub duration: Duration,
    pub kept_entries: u64,
    pub checkpoint_age: Duration,
    pub state_cache_bytes: usize,
    pub gathers_leaders: Option<bool>,
    pub has_long_list: bool,
    /// The run continues until the leaders have collected its old versions by themselves.
    pub outlasts_retention: bool,
}

impl Scenario {
    /// Any 36 consecutive seeds have every lasting fault. One seed in eight grows in the default way.
    pub fn of_seed(seed: u64) -> Self {
        let scenario = Scenario::of_fixed_size(seed);
        match seed % 8 {
            1 => scenario.growing_by_itself(seed / 8),
            3 | 7 => Scenario {
                lasting_fault: Some(LastingFault::ALL[(seed / 4) as usize % LastingFault::ALL.len()]),
                ..scenario
            },
            _ => scenario,
        }
    }

    pub fn of_fixed_size(seed: u64) -> Self {
        let random = &mut StdRng::seed_from_u64(seed);
        let kinds = random.random_range(3..=11);
        Scenario {
            members: random.random_range(3..=5),
            partitions: *[1, 2, 2, 4].choose(random).unwrap(),
            newcomers: 0,
            shrinks: false,
            events: Event::ALL.choose_multiple(random, kinds).copied().collect(),
            lasting_fault: None,
            duration: Duration::from_secs(60),
            kept_entries: *[5, 30, 1_000].choose(random).unwrap(),
            checkpoint_age: Duration::from_millis(*[100, 1_000, 5_000].choose(random).unwrap()),
            state_cache_bytes: *[64 << 10, 1 << 20, 32 << 20].choose(random).unwrap(),
            gathers_leaders: Some(random.random()),
            has_long_list: random.random_ratio(1, 4),
            outlasts_retention: random.random_ratio(1, 16),
        }
    }

    fn growing_by_itself(mut self, variant: u64) -> Self {
        (self.members, self.newcomers) = [(1, 2), (3, 1), (1, 3), (3, 2)][variant as usize % 4];
        self.shrinks = self.newcomers == 2 && self.members == 3;
        self.partitions = AUTOMATIC;
        self.gathers_leaders = None;
        let needs_copies = |event: &Event| matches!(event, Event::LostDisk | Event::OlderDisk | Event::FailedSync);
        let resizes = |event: &Event| matches!(event, Event::Join | Event::Drain | Event::Split | Event::Merge);
        let has_copies = self.members >= 3 && !self.shrinks;
        self.events
            .retain(|event| !resizes(event) && (has_copies || !needs_copies(event)));
        if self.events.is_empty() {
            self.events.push(Event::Kill);
        }
        self
    }

    /// Returns the printed [`Counts`]. Panics if a check fails.
    pub fn run(self) -> String {
        block_on(self.run_and_check()).to_string()
    }

    pub async fn run_and_check(self) -> Counts {
        trace(&format!("== {self:?}"));
        let cluster = self.found_cluster().await;
        let clients = Arc::<Clients>::default();
        let list_ids = clients.create_graph(&cluster).await;
        if self.has_long_list {
            clients.create_long_list();
        }
        if self.lasting_fault.is_some() {
            Drivers::create_lists(&cluster).await;
        }
        let consumer = Consumer::from_now(&clients);
        let consumer = tokio::task::spawn_blocking(|| consumer.follow_until_stopped());
        let running_clients = clients.start(&cluster, &list_ids);

        let mut events = Events::new(cluster, &clients, self.events);
        events.plan_newcomers(self.newcomers);
        match self.lasting_fault {
            Some(fault) => events.run_lasting(fault).await,
            None => events.run_for(self.duration).await,
        }
        for _ in 0..if self.shrinks { ROUNDS_OF_SHRINKING } else { 0 } {
            events.remove_newcomers();
            events.run_for(self.duration / ROUNDS_OF_SHRINKING).await;
        }
        let deadline = elapsed() + RECOVERY_TIME;
        clients.stop();
        events.end().await;
        running_clients.join_all().await;
        let mut consumer = consumer.await.unwrap();

        if self.shrinks {
            events.remove_newcomers();
            events.end().await;
        }
        let cluster = &events.cluster;
        let is_automatic = self.partitions == AUTOMATIC;
        if is_automatic {
            let members = if self.shrinks {
                self.members
            } else {
                self.members + self.newcomers
            };
            wait_for_growth(cluster, members, deadline).await;
        }
        wait_for_recovery(cluster, &clients, deadline).await;
        by(deadline, async || {
            consumer.catch_up().map_err(|failure| failure.message)
        })
        .await;
        if self.outlasts_retention {
            wait_for_collection(cluster, &clients).await;
        }
        let mut counts = Counts::default();
        counts.add("runs that the leaders have collected", self.outlasts_retention.into());
        counts.add(
            "clusters that raised their factor by themselves",
            (is_automatic && self.members < 3).into(),
        );
        counts.add(
            "clusters that split by themselves",
            (is_automatic && self.members + self.newcomers > 3).into(),
        );
        counts.add("clusters that grew and shrank by themselves", self.shrinks.into());

        let mut history = clients.history.lock().unwrap().clone();
        history.last_disturbance = history.last_disturbance.max(invariants::last_election());
        let graph = history.check(&mut counts).unwrap_or_else(|anomaly| panic!("{anomaly}"));
        check_stored_data(
            cluster,
            &graph,
            history.stream.iter().map(|commit| commit.numbers.len()).sum(),
        )
        .await;
        check_no_damage(cluster);
        counts.add_printed(&events.into_counts().await.to_string());
        counts
    }

    pub async fn found_cluster(&self) -> Cluster {
        let pace = Pace {
            has_default_timers: true,
            has_usual_ports: true,
            snapshot_every_entries: 4 * self.kept_entries,
            kept_entries: self.kept_entries,
            checkpoint_age: self.checkpoint_age,
            state_cache_bytes: self.state_cache_bytes,
            history_retention: Some(HISTORY_RETENTION),
            gather_leaders: self.gathers_leaders,
            ..Pace::merging_after(MERGE_AFTER)
        };
        let cluster = Cluster::with(pace, self.members, self.partitions).await;
        for member in cluster.numbers() {
            invariants::watch(cluster.host(member));
            until("the newest format level", || async {
                let level = cluster.running(member).catalogue.get().level;
                ensure(level == kotoba_state::meta::LEVEL, || format!("level {level}"))
            })
            .await;
        }
        if self.partitions != AUTOMATIC {
            // An automatic factor would follow the drains down to one copy, which no lost disk can survive.
            outcome_of(&cluster, "scale --replication-factor 3").await.unwrap();
        }
        ChangeCalls(cluster.client()).set_changes(RETENTION_S).await.unwrap();
        cluster
    }
}

/// A member repairs a damaged replica from the others, which would hide a missing sync. It logs an error when it does.
fn check_no_damage(cluster: &Cluster) {
    let has_failed_sync = |member: &u64| cluster.machine(*member).effects().failed_syncs > 0;
    let errors = logged_errors();
    assert!(
        errors.is_empty() || cluster.numbers().iter().any(has_failed_sync),
        "no disk has failed, but members have logged errors:\n{}",
        errors.concat()
    );
}
