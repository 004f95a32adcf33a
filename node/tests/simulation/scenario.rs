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
use crate::counts::Counts;
use crate::events::{Event, Events};
use crate::invariants;
use crate::recovery::{RECOVERY_TIME, by, check_stored_data, wait_for_recovery};
use crate::stream::Consumer;

/// The stream is kept for longer than any clock of a scenario is off.
const RETENTION_S: u32 = 7 * 24 * 3_600;

#[derive(Debug)]
pub struct Scenario {
    pub members: u64,
    pub partitions: u32,
    /// A run with only a few kinds of events combines them more often than a run with all.
    pub events: Vec<Event>,
    pub duration: Duration,
    pub kept_entries: u64,
    pub checkpoint_age: Duration,
    pub state_cache_bytes: usize,
    pub gathers_leaders: bool,
}

impl Scenario {
    pub fn of_seed(seed: u64) -> Self {
        let random = &mut StdRng::seed_from_u64(seed);
        let kinds = random.random_range(3..=10);
        Scenario {
            members: random.random_range(3..=5),
            partitions: *[1, 2, 2, 4].choose(random).unwrap(),
            events: Event::ALL.choose_multiple(random, kinds).copied().collect(),
            duration: Duration::from_secs(60),
            kept_entries: *[5, 30, 1_000].choose(random).unwrap(),
            checkpoint_age: Duration::from_millis(*[100, 1_000, 5_000].choose(random).unwrap()),
            state_cache_bytes: *[64 << 10, 1 << 20, 32 << 20].choose(random).unwrap(),
            gathers_leaders: random.random(),
        }
    }

    /// Returns the printed [`Counts`]. Panics if a check fails.
    pub fn run(self) -> String {
        trace(&format!("== {self:?}"));
        block_on(self.run_and_check()).to_string()
    }

    async fn run_and_check(self) -> Counts {
        let cluster = self.found_cluster().await;
        let clients = Arc::<Clients>::default();
        let list_ids = clients.create_graph(&cluster).await;
        let consumer = Consumer::from_now(&clients);
        let consumer = tokio::task::spawn_blocking(|| consumer.follow_until_stopped());
        let running_clients = clients.start(&cluster, &list_ids);

        let mut events = Events::new(cluster, &clients, self.events);
        events.run_for(self.duration).await;
        let deadline = elapsed() + RECOVERY_TIME;
        clients.stop();
        events.end().await;
        running_clients.join_all().await;
        let mut consumer = consumer.await.unwrap();

        let cluster = &events.cluster;
        wait_for_recovery(cluster, &clients, deadline).await;
        by(deadline, async || {
            consumer.catch_up().map_err(|failure| failure.message)
        })
        .await;
        let history = clients.history.lock().unwrap().clone();
        let mut counts = Counts::default();
        if let Err(anomaly) = history.check(&mut counts) {
            panic!("{anomaly}");
        }
        check_stored_data(cluster, history.stream.iter().map(|commit| commit.numbers.len()).sum()).await;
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
            gather_leaders: Some(self.gathers_leaders),
            ..Pace::default()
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
        // An automatic factor would follow the drains down to one copy, which no lost disk can survive.
        outcome_of(&cluster, "scale --replication-factor 3").await.unwrap();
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
