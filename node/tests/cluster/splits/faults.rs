//! Members die, stay away, leave and run out of space during a split.

use std::sync::Arc;

use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{ended, kotoba, outcome_of, stderr};
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{becomes, ensure, until};
use kotoba_harness::writer::Writer;
use kotoba_state::ids::{GroupId, MemberId, PartitionId};
use kotoba_state::kv::{Reception, SplitState};
use kotoba_state::meta::{Command, GrowthCommand};
use kotoba_transaction::Coordinator;
use tokio::sync::Semaphore;

use super::{begin_scaling, create_index, wait_for_partitions};
use crate::changes::workload::Workload;
use crate::cypher::indexes::CHECK;

const PARENT: PartitionId = PartitionId(0);

/// The states between the steps of a split.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    Founded,
    Begun,
    Copying,
    Ended,
    Opened,
    Finished,
}

/// A cluster with one partition, whose split takes a step only when the test allows it.
struct Stepped {
    cluster: Cluster,
    steps: Arc<Semaphore>,
    members: u64,
}

impl Stepped {
    async fn new(members: u64) -> Self {
        let steps = Arc::new(Semaphore::new(0));
        let pace = Pace {
            split_steps: Some(steps.clone()),
            ..Pace::with_short_log()
        };
        let cluster = Cluster::with(pace, members, 1).await;
        begin_scaling(&cluster, 1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        create_index(&mut bolt);
        // These need several pages.
        bolt.query("UNWIND range(1, 24) AS i CREATE (:Large {text: apoc.text.repeat(randomUUID(), 2000)})");
        Stepped {
            cluster,
            steps,
            members,
        }
    }

    /// Returns the latest stage that any member shows.
    fn stage(&self) -> Stage {
        let of_member = |member| {
            let running = self.cluster.running(member);
            let view = |partition| running.partitions.get(partition)?.group.view().ok();
            let catalogue = running.catalogue.get();
            let child = catalogue.regroupings().next().and_then(|split| view(split.attempt()));
            let reception = child.and_then(|child| Reception::load(&child).unwrap());
            match (
                view(PARENT).and_then(|parent| SplitState::load(&parent).unwrap()),
                reception,
            ) {
                _ if catalogue.layout().has_ended(PARENT) => Stage::Finished,
                (_, Some(Reception::Opened)) => Stage::Opened,
                (Some(SplitState::Ended(_)), _) => Stage::Ended,
                (_, Some(Reception::At(_))) => Stage::Copying,
                (Some(SplitState::Sending(_)), _) => Stage::Begun,
                _ => Stage::Founded,
            }
        };
        (1..=self.members).map(of_member).max().unwrap()
    }

    async fn advance_to(&self, stage: Stage) {
        let is_open = |status: &kotoba_proto::v1::GetStatusResponse| {
            status
                .growth
                .as_ref()
                .is_some_and(|growth| !growth.splitting_partitions.is_empty())
        };
        self.cluster.status_where("a split", is_open).await;
        until("the next stage", || async {
            // A step that has its permit may still be under way, so it gets time to show its effect.
            let is_reached = becomes(|| self.stage() >= stage, std::time::Duration::from_millis(400)).await;
            if !is_reached && self.steps.available_permits() == 0 {
                self.steps.add_permits(1);
            }
            ensure(is_reached, || format!("{:?}", self.stage()))
        })
        .await;
        self.steps.forget_permits(usize::MAX);
    }

    fn run_freely(&self) {
        self.steps.add_permits(1_000_000);
    }

    async fn leader(&self) -> u64 {
        until("the parent's leader", || async {
            let leads = |member: &u64| {
                let local = self.cluster.running(*member).partitions.get(PARENT);
                local.is_some_and(|local| local.group.leadership().leading)
            };
            (1..=self.members).find(leads).ok_or("none")
        })
        .await
    }

    async fn cancellations(&self, count: u32) {
        let growth = || self.cluster.running(1).catalogue.get().growth.clone().unwrap();
        until("a cancellation", || async {
            ensure(growth().id_series >= count, || format!("{:?}", growth()))
        })
        .await;
    }
}

#[test]
fn the_leader_dies_between_every_two_steps_and_nothing_is_lost() {
    simulate(async {
        let mut split = Stepped::new(3).await;
        let (writer, workload) = (
            Writer::start(split.cluster.client(), "W"),
            Workload::start(&split.cluster.client()),
        );
        writer.progress(20).await;
        begin_scaling(&split.cluster, 2).await;
        for stage in [
            Stage::Founded,
            Stage::Begun,
            Stage::Copying,
            Stage::Ended,
            Stage::Opened,
        ] {
            split.advance_to(stage).await;
            if split.stage() == Stage::Finished {
                break;
            }
            let victims = std::collections::BTreeSet::from([split.leader().await, split.cluster.meta_leader().await]);
            for victim in victims {
                split.cluster.crash(victim).await;
                if stage < Stage::Ended {
                    writer.progress(5).await;
                }
                split.cluster.start(victim).await;
                split.cluster.ready().await;
            }
        }
        split.run_freely();
        wait_for_partitions(&split.cluster, 2).await;
        writer.progress(20).await;
        workload.finish().await;
        writer.finish().await.check(&split.cluster.client()).await;
        assert_eq!(Bolt::connect(split.cluster.bolt(2)).query(CHECK), "2, 0, 0");
        split.cluster.balanced().await;
        split.cluster.agree().await;
    });
}

#[test]
fn a_member_that_is_away_catches_up_with_the_children_and_deletes_the_parent() {
    simulate(async {
        let mut split = Stepped::new(3).await;
        let writer = Writer::start(split.cluster.client(), "W");
        begin_scaling(&split.cluster, 2).await;
        split.advance_to(Stage::Begun).await;
        split.cluster.crash(3).await;
        split.run_freely();
        wait_for_partitions(&split.cluster, 2).await;
        writer.progress(30).await;
        split.cluster.start(3).await;
        split.cluster.ready().await;
        writer.finish().await.check(&split.cluster.client_of(3)).await;
        split.cluster.balanced().await;
        split.cluster.agree().await;
        assert!(split.cluster.running(3).partitions.get(PARENT).is_none());
        let groups = split.cluster.running(3).groups.clone();
        let is_deleted = || {
            groups
                .stored()
                .iter()
                .all(|(group, _)| *group != GroupId::Partition(PARENT))
        };
        assert!(becomes(is_deleted, kotoba_harness::wait::PATIENCE).await);
    });
}

#[test]
fn the_disk_of_a_member_that_lacks_the_halves_still_has_the_whole_partition() {
    simulate(async {
        let mut split = Stepped::new(3).await;
        split.cluster.agree().await;
        begin_scaling(&split.cluster, 2).await;
        split.advance_to(Stage::Copying).await;
        split.cluster.stop(3).await;
        split.run_freely();
        wait_for_partitions(&split.cluster, 2).await;
        // The other members lose the halves, and can only tell the third one of the split.
        for groups in [1, 2].map(|member| split.cluster.running(member).groups.clone()) {
            for (group, replica) in groups.stored().into_iter().filter(|(group, _)| *group != GroupId::Meta) {
                groups.retire_replica(group, replica).await.unwrap();
            }
        }
        split.cluster.start(3).await;
        let has_left_the_parent = || {
            let member = split.cluster.running(3);
            member.catalogue.get().layout().has_ended(PARENT) && member.groups.get(GroupId::Partition(PARENT)).is_none()
        };
        assert!(becomes(has_left_the_parent, kotoba_harness::wait::PATIENCE).await);
        split.cluster.crash_all(&[1, 2, 3]).await;

        let folder = tempfile::tempdir().unwrap();
        let restored = Cluster::of(1).await;
        let back_up = format!(
            "backup create store --from-disk {}",
            split.cluster.data_dir(3).display()
        );
        for line in [&back_up, "restore store"] {
            let output = ended(kotoba(&restored, folder.path(), line.split(' '))).await;
            assert!(output.status.success(), "{}", stderr(&output));
        }
        let count = Bolt::connect(restored.bolt(1)).query("MATCH (n:Large) RETURN count(n.text)");
        assert_eq!(count, "24");
    });
}

#[test]
fn a_split_whose_founder_is_away_says_so_and_is_cancelled() {
    simulate(async {
        let mut split = Stepped::new(3).await;
        split.run_freely();
        split.cluster.crash(3).await;
        begin_scaling(&split.cluster, 2).await;
        // The meta leader chose the founder just before it died.
        let begin = Command::Grow(GrowthCommand::BeginSplit {
            parent: PARENT,
            leader: MemberId(3),
        });
        let meta = split.cluster.running(1).meta_client.clone();
        meta.propose(&begin, kotoba_harness::wait::PATIENCE).await.unwrap();
        until("the reason in the status", || async {
            let status = outcome_of(&split.cluster, "status").await?;
            let reason = "a new partition is still starting, and member 3 does not answer";
            ensure(status.contains(reason), || status)
        })
        .await;
        split.cancellations(1).await;
        assert_eq!(Bolt::connect(split.cluster.bolt(1)).query("CREATE (:Item)"), "");
    });
}

#[test]
fn a_full_disk_and_a_drain_cancel_a_split_which_then_begins_again() {
    simulate(async {
        let split = Stepped::new(4).await;
        let writer = Writer::start(split.cluster.client(), "W");
        let catalogue = split.cluster.running(1).catalogue.get();
        let holder = (2..=4)
            .find(|member| catalogue.replica_on(PARENT, MemberId(*member)).is_some())
            .unwrap();
        begin_scaling(&split.cluster, 2).await;
        let is_cancelled = || {
            let mut catalogues = (1..=4).map(|member| split.cluster.running(member).catalogue.get());
            catalogues.all(|catalogue| catalogue.regroupings().all(|split| split.is_cancelled))
        };
        for cancellations in 1..=2 {
            split.advance_to(Stage::Copying).await;
            match cancellations {
                1 => split.cluster.volume(holder).fill(),
                _ => drop(
                    outcome_of(&split.cluster, &format!("member drain {holder} --no-wait"))
                        .await
                        .unwrap(),
                ),
            }
            assert!(becomes(is_cancelled, kotoba_harness::wait::PATIENCE).await);
            split.run_freely();
            split.cancellations(cancellations).await;
            split.steps.forget_permits(usize::MAX);
            writer.progress(10).await;
            split.cluster.volume(holder).empty();
        }
        split.run_freely();
        wait_for_partitions(&split.cluster, 2).await;
        split.cluster.balanced().await;
        assert!(split.cluster.running(holder).partitions.all().is_empty());
        writer.finish().await.check(&split.cluster.client()).await;
    });
}

#[test]
fn a_writer_with_an_old_schema_is_fenced_in_every_half() {
    simulate(async {
        let cluster = Cluster::with(Pace::default(), 1, 1).await;
        begin_scaling(&cluster, 1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        bolt.query("CREATE INDEX FOR (n:Before) ON (n.k)");
        bolt.query("CALL db.awaitIndexes()");
        super::scale(&cluster, 4).await;
        let (member, unused_incarnation) = (cluster.running(1), 1_000);
        let (timestamps, router) = (member.timestamps.clone(), member.router.clone());
        let (under_way, clock) = (router.under_way.clone(), member.clock.clone());
        let coordinator = Coordinator::new(member.me, unused_incarnation, timestamps, router, under_way, clock);
        let commit = async |slot: u16, schema_version: u64| {
            let key = kotoba_state::kv::slot_key(slot, b"zz");
            let writes = kotoba_transaction::Writes {
                writes: [(key, kotoba_state::kv::Op::Delete)].into(),
                conditions: Vec::new(),
                schema_version: Some(schema_version),
                author: None,
            };
            coordinator.begin().commit(writes).await
        };
        // Building an index takes two versions.
        for (stale, current) in [(1, 2), (3, 4)] {
            for slot in [0, 1_024, 2_048, 4_095] {
                let refusal = commit(slot, stale).await.unwrap_err().to_string();
                assert!(refusal.contains("an index or a constraint was changed"), "{refusal}");
                commit(slot, current).await.unwrap();
            }
            bolt.query(&format!("CREATE INDEX FOR (n:After{stale}) ON (n.k)"));
            bolt.query("CALL db.awaitIndexes()");
        }
    });
}
