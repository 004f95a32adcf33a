//! A follower cluster: `kotoba restore --follower`, `kotoba follow` and `kotoba read-only`.

use std::path::Path;
use std::process::Child;
use std::time::Duration;

use kotoba_graph::change::Batch;
use kotoba_harness::bolt::{Bolt, COMMIT, last_word};
use kotoba_harness::cluster::{CLUSTER, Cluster};
use kotoba_harness::command::{end_of, health_says, kill, outcome_of, stderr};
use kotoba_harness::graph::create_node;
use kotoba_harness::settings::Pace;
use kotoba_harness::wait::{ensure, run, until};
use kotoba_proto::cluster::ChangeCalls;
use kotoba_proto::v1::{GetStatusResponse, ReadChangesRequest};
use kotoba_proto::{ClusterError, KotobaCluster};
use kotoba_state::ids::MemberId;
use tempfile::TempDir;

use super::{command, done, fill, graph, refused};
use crate::changes::workload::{Workload, execute};
use crate::changes::{HOUR_S, enable, recording};

const RULES: &str = "SHOW INDEXES YIELD name, type, state WHERE type <> 'LOOKUP' RETURN name, state ORDER BY name";

pub struct Pair {
    pub source: Cluster,
    pub follower: Cluster,
    folder: TempDir,
}

async fn second_cluster(members: u64, partitions: u32) -> Cluster {
    let pace = Pace {
        cluster_id: "second",
        ..Pace::default()
    };
    Cluster::with(pace, members, partitions).await
}

impl Pair {
    /// The follower has fewer partitions than its source.
    pub async fn new(source: Cluster, members: u64) -> Self {
        let (folder, follower) = (tempfile::tempdir().unwrap(), second_cluster(members, 2).await);
        done(command(&source, folder.path(), "backup create store")).await;
        done(command(&follower, folder.path(), "restore store --follower")).await;
        Pair {
            source,
            follower,
            folder,
        }
    }

    pub fn follow(&self, what: &str) -> std::process::Command {
        let line = format!("follow {what} --source {}", self.source.addresses());
        command(&self.follower, self.folder.path(), &line)
    }

    pub fn run(&self) -> Child {
        self.follow("run").spawn().unwrap()
    }

    /// Returns the snapshot of a read. The read finds nothing, because a scan of a large graph could run out of time.
    async fn timestamp_of_source(&self) -> u64 {
        execute(&self.source.client(), "MATCH (n:Absent) RETURN n", [0, 0])
            .await
            .unwrap()
    }

    /// Waits until the follower has everything that the source has acknowledged.
    pub async fn caught_up(&self) {
        let now = self.timestamp_of_source().await;
        let has_it = |status: &GetStatusResponse| status.follow.as_ref().unwrap().timestamp >= now;
        self.follower.status_where("the changes of the source", has_it).await;
    }

    pub async fn assert_equal(&self) {
        assert!(graph(&self.source.client(), None).await == graph(&self.follower.client(), None).await);
    }
}

async fn assert_refuses_writes(cluster: &Cluster, member: u64, words: &str) {
    let bolt = &mut Bolt::connect(cluster.bolt(member));
    for statement in [
        "CREATE (:Item)",
        "MATCH (n) SET n.x = 1",
        "CREATE INDEX FOR (n:Other) ON (n.x)",
        "CALL gds.wcc.write('g', {writeProperty: 'c'})",
    ] {
        let failure = bolt.table(statement, &[].into()).unwrap_err();
        assert!(
            last_word(&failure) == "AccessMode" && failure.message.contains(words),
            "{failure:?}"
        );
    }
    let typed = cluster
        .client_of(member)
        .execute_operation(create_node("Item", []))
        .await;
    assert!(
        matches!(&typed, Err(ClusterError::Refused(reason)) if reason.contains(words)),
        "{typed:?}"
    );
}

#[test]
fn a_follower_keeps_up_through_crashes_and_schema_changes_and_takes_no_writes() {
    run(async {
        let source = recording(3).await;
        let bolt = &mut Bolt::connect(source.bolt(1));
        fill(&source.client(), 2).await;
        bolt.query("CREATE CONSTRAINT once FOR (n:Once) REQUIRE n.k IS UNIQUE");
        let workload = Workload::start(&source.client());
        let mut pair = Pair::new(source, 3).await;
        health_says(&pair.follower, true, "start `kotoba follow run`").await;
        assert_refuses_writes(&pair.follower, 2, "follows cluster test-cluster").await;

        // Two appliers do no harm.
        let (first, second) = (pair.run(), pair.run());
        bolt.query("DROP CONSTRAINT once");
        bolt.query("CREATE (:Once {k: 1}), (:Once {k: 1})");
        bolt.query("CREATE INDEX byKey FOR (n:Item) ON (n.k)");
        workload.progress(50).await;
        kill(first);
        pair.source.crash(2).await;
        pair.follower.crash(1).await;
        workload.progress(50).await;
        pair.source.start(2).await;
        pair.follower.start(1).await;
        workload.finish().await;
        pair.follower.ready().await;
        pair.caught_up().await;
        pair.assert_equal().await;
        let reader = std::cell::RefCell::new(Bolt::connect(pair.follower.bolt(1)));
        until("the source's indexes", || async {
            let rules = reader.borrow_mut().query(RULES);
            ensure(rules == "'byKey', 'ONLINE'", || rules)
        })
        .await;
        for statement in [
            "CALL kotoba.checkIndexes()",
            "MATCH (n:Marked) RETURN count(n)",
            "MATCH ()<-[r]-() RETURN count(r)",
        ] {
            assert_eq!(reader.borrow_mut().query(statement), bolt.query(statement));
        }
        let projected = "CALL gds.graph.project('g', '*', '*') YIELD nodeCount, relationshipCount";
        let counted = "RETURN COUNT { () }, COUNT { ()-->() }";
        assert_eq!(reader.borrow_mut().query(projected), bolt.query(counted));
        let (status, _) = done(command(&pair.follower, pair.folder.path(), "follow status")).await;
        assert!(
            status["state"] == "following" && status["lag_ms"].as_u64().unwrap() < 30_000,
            "{status}"
        );
        kill(second);
    });
}

#[test]
fn readers_of_a_follower_see_a_transaction_of_many_pages_whole_or_not_at_all() {
    run(async {
        let pair = Pair::new(recording(1).await, 1).await;
        let (bolt, applier) = (&mut Bolt::connect(pair.source.bolt(1)), pair.run());
        let large = "WITH reduce(t = '', i IN range(1, 100) | t + '0123456789') AS t UNWIND range(1, 6000) AS k CREATE (:Big {k: k, t: t})";
        for (statement, before, after) in [(large, "0", "6000"), ("MATCH (n:Big) DELETE n", "6000", "0")] {
            assert_eq!(bolt.query(statement), "");
            until("the transaction", || async {
                let count = Bolt::connect(pair.follower.bolt(1)).query("MATCH (n:Big) RETURN count(n.k)");
                assert!(count == before || count == after, "{count}");
                ensure(count == after, String::new)
            })
            .await;
        }
        kill(applier);
    });
}

#[test]
fn a_transaction_that_takes_longer_than_a_request_is_applied() {
    run(async {
        let pair = Pair::new(recording(1).await, 1).await;
        let large = "UNWIND range(1, 8000) AS k CREATE (:A:B:C {k: k})-[:TO]->(:D:E:F)";
        assert_eq!(Bolt::connect(pair.source.bolt(1)).query(large), "");
        let written = pair.timestamp_of_source().await;
        let applier = pair.follow("run --timeout-s 1").spawn().unwrap();
        // The attempts that run out of time take several times as long as the transaction, which can exceed the usual
        // patience. Only the deadline of the whole test limits this wait.
        let has_it = |status: GetStatusResponse| status.follow.unwrap().timestamp >= written;
        while !pair.follower.client().get_status().await.is_ok_and(has_it) {
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
        kill(applier);
        let count = Bolt::connect(pair.follower.bolt(1)).query("MATCH ()-[r]->() RETURN count(r)");
        assert_eq!(count, "8000");
    });
}

/// Creates numbered nodes until it is refused, and returns the numbers that were acknowledged.
async fn write_until_refused(client: KotobaCluster) -> Vec<i64> {
    let mut acknowledged = Vec::new();
    for number in 0.. {
        match client
            .execute_operation(create_node("Written", [("n", number.into())]))
            .await
        {
            Ok(_) => acknowledged.push(number),
            Err(ClusterError::Refused(_)) => break,
            Err(_) => {}
        }
    }
    acknowledged
}

#[test]
fn a_switchover_that_is_killed_at_any_moment_loses_nothing_and_never_has_two_writers() {
    run(async {
        let pair = Pair::new(recording(3).await, 1).await;
        let (applier, writer) = (pair.run(), tokio::spawn(write_until_refused(pair.source.client())));
        let bolt = &mut Bolt::connect(pair.source.bolt(1));
        bolt.query("CREATE CONSTRAINT late FOR (n:Late) REQUIRE n.k IS UNIQUE");
        bolt.begin();
        bolt.query("CREATE (:Late {k: 1})");
        // Each attempt gets a little further before it is killed.
        let mut lifetime = Duration::from_millis(20);
        loop {
            let mut promotion = pair.follow("promote").spawn().unwrap();
            let ended =
                kotoba_harness::wait::becomes(|| false, lifetime).await || promotion.try_wait().unwrap().is_some();
            if !ended {
                promotion.kill().unwrap();
            }
            let has_promoted = promotion.wait().unwrap().success();
            if execute(&pair.follower.client(), "CREATE (n) DELETE n", [0, 0])
                .await
                .is_ok()
            {
                assert_refuses_writes(&pair.source, 3, "read-only").await;
            }
            assert_eq!(ended, has_promoted);
            if has_promoted {
                break;
            }
            lifetime += lifetime / 4;
        }
        assert_eq!(last_word(&bolt.ask(COMMIT, &[]).unwrap_err()), "AccessMode");
        let acknowledged = writer.await.unwrap();
        assert!(end_of(applier).await.status.success());
        pair.assert_equal().await;
        let promoted = &mut Bolt::connect(pair.follower.bolt(1));
        assert_eq!(
            promoted.query("MATCH (n:Written) RETURN count(DISTINCT n.n)"),
            acknowledged.len().to_string()
        );
        assert_eq!(
            promoted.query("CREATE (:Late {k: 1}), (:Late {k: 1})"),
            "ConstraintValidationFailed"
        );

        let old = execute(&pair.source.client(), "MATCH (n) RETURN count(n)", [0, 0])
            .await
            .unwrap();
        assert!(execute(&pair.follower.client(), "CREATE (:New)", [0, 0]).await.unwrap() > old + (1 << 39));
        assert_eq!(
            promoted.query("MATCH (n:New), (w:Written) WITH id(n) AS n, max(id(w)) AS w RETURN n > w"),
            "true"
        );
        outcome_of(&pair.source, "read-only off").await.unwrap();
        assert_eq!(Bolt::connect(pair.source.bolt(1)).query("CREATE (:Item)"), "");
    });
}

#[test]
fn a_member_whose_catalogue_lags_commits_nothing_once_the_cluster_is_read_only() {
    run(async {
        let cluster = recording(3).await;
        let leader = cluster.meta_leader().await;
        let lagging = leader % 3 + 1;
        let bolt = &mut Bolt::connect(cluster.bolt(lagging));
        assert_eq!(bolt.query("CREATE (:Item)"), "");
        cluster.lead_all_from(leader).await;
        cluster.links.cut(MemberId(leader), MemberId(lagging));
        ChangeCalls(cluster.client_of(leader))
            .set_read_only(true)
            .await
            .unwrap();
        assert_eq!(cluster.running(lagging).catalogue.get().read_only_since, None);
        bolt.begin();
        assert_eq!(bolt.query("CREATE (:Item)"), "");
        assert!(bolt.ask(COMMIT, &[]).is_err());
        assert_eq!(
            Bolt::connect(cluster.bolt(leader)).query("MATCH (n) RETURN count(n)"),
            "1"
        );
    });
}

pub async fn first_batch(pair: &Pair) -> Batch {
    let follow = pair.follower.client().get_status().await.unwrap().follow.unwrap();
    batch_after(pair, follow.timestamp).await
}

pub async fn batch_after(pair: &Pair, after: u64) -> Batch {
    let request = ReadChangesRequest {
        cluster_id: CLUSTER.to_owned(),
        stream: pair.source.running(1).catalogue.get().changes.stream,
        after,
        resume: None,
    };
    Batch::decode(&ChangeCalls(pair.source.client()).read(request).await.unwrap().batch).unwrap()
}

#[test]
fn a_failover_says_what_was_lost_and_takes_nothing_more_from_the_old_source() {
    run(async {
        let mut pair = Pair::new(recording(1).await, 1).await;
        let applier = pair.run();
        execute(&pair.source.client(), "CREATE (:Kept)", [0, 0]).await.unwrap();
        pair.caught_up().await;
        kill(applier);
        execute(&pair.source.client(), "CREATE (:Lost)", [0, 0]).await.unwrap();
        let late = first_batch(&pair).await;
        let switchover = pair.follow("promote --timeout-s 2");
        pair.source.crash(1).await;
        refused(switchover, &["again"]).await;
        let failover = |line| command(&pair.follower, Path::new("."), line);
        refused(
            failover("follow promote --failover"),
            &["loses all changes of cluster test-cluster after 2", "--yes"],
        )
        .await;
        let (promoted, said) = done(failover("follow promote --failover --yes")).await;
        let position = promoted["position"].as_str().unwrap();
        assert!(
            said.contains("kotoba read-only on") && said.contains(position),
            "{said}"
        );

        pair.source.start(1).await;
        pair.source.ready().await;
        let lost = outcome_of(&pair.source, &format!("changes --no-wait --after {position}"))
            .await
            .unwrap();
        assert!(lost.lines().count() == 1 && lost.contains(":Lost"), "{lost}");
        let refusal = ChangeCalls(pair.follower.client())
            .apply(late.encode().into())
            .await
            .unwrap_err();
        assert!(refusal.to_string().contains("was promoted"), "{refusal}");
        assert!(stderr(&end_of(pair.run()).await).contains("was promoted"));
        assert_eq!(
            Bolt::connect(pair.follower.bolt(1))
                .query("CREATE (:New) WITH 1 AS one MATCH (n) RETURN labels(n) AS l ORDER BY l"),
            "['Kept']; ['New']"
        );
    });
}

#[test]
fn wrong_sources_targets_and_batches_are_refused_with_the_reason() {
    run(async {
        let (source, folder) = (Cluster::of(1).await, tempfile::tempdir().unwrap());
        let (other, same_id) = (second_cluster(1, 2).await, Cluster::of(1).await);
        let on = |cluster, line: &str| command(cluster, folder.path(), line);
        done(on(&source, "backup create early")).await;
        refused(
            on(&other, "restore early --follower"),
            &["kotoba changes enable", "new backup"],
        )
        .await;
        enable(&source, HOUR_S).await;
        execute(&source.client(), "CREATE (:Item {v: 0})", [0, 0])
            .await
            .unwrap();
        done(on(&source, "backup create store")).await;
        refused(on(&same_id, "restore store --follower"), &["another id"]).await;
        execute(&other.client(), "CREATE (:Own)", [0, 0]).await.unwrap();
        refused(on(&other, "restore store --follower"), &["has been written"]).await;
        refused(
            on(&other, &format!("follow run --source {}", source.addresses())),
            &["second is not a follower"],
        )
        .await;

        let pair = Pair::new(source, 1).await;
        let on_follower = |line: &str| command(&pair.follower, pair.folder.path(), line);
        refused(on_follower("restore store"), &["with --follower"]).await;
        for what in ["run", "promote"] {
            let itself = format!("follow {what} --source {}", pair.follower.addresses());
            refused(
                on_follower(&itself),
                &["the source is cluster second", "cluster test-cluster are needed"],
            )
            .await;
        }
        // This one has the source's id, and another history.
        enable(&same_id, HOUR_S).await;
        refused(
            on_follower(&format!("follow run --source {}", same_id.addresses())),
            &["not kept"],
        )
        .await;

        let early = first_batch(&pair).await.through;
        for value in 1..=2 {
            execute(&pair.source.client(), "MATCH (n) SET n.v = $a", [value, 0])
                .await
                .unwrap();
        }
        let whole = first_batch(&pair).await;
        let mut without_the_first = Vec::new();
        whole.iter().last().unwrap().unwrap().put(&mut without_the_first);
        let differing = Batch {
            changes: without_the_first,
            ..whole.clone()
        };
        let with_a_gap = Batch {
            from: early,
            ..whole.clone()
        };
        let apply =
            async |cluster: &Cluster, batch: &Batch| ChangeCalls(cluster.client()).apply(batch.encode().into()).await;
        for (cluster, batch, words) in [
            (&other, &whole, "not a follower"),
            (&pair.follower, &differing, "differs from its source: node 1"),
            (&pair.follower, &with_a_gap, "has them only up to"),
        ] {
            let refusal = apply(cluster, batch).await.unwrap_err().to_string();
            assert!(refusal.contains(words), "{refusal}");
        }
        for _ in 0..2 {
            assert_eq!(apply(&pair.follower, &whole).await.unwrap(), whole.through);
        }
        pair.assert_equal().await;

        // A follower that has stalled for too long goes on answering.
        execute(&pair.source.client(), "MATCH (n) SET n.v = 3", [0, 0])
            .await
            .unwrap();
        pair.source.forget_the_past().await;
        refused(pair.follow("run"), &["The oldest position is"]).await;
        refused(pair.follow("promote"), &["The oldest position is"]).await;
        assert_eq!(Bolt::connect(pair.follower.bolt(1)).query("MATCH (n) RETURN n.v"), "2");
        execute(&pair.source.client(), "CREATE (:StillWritable)", [0, 0])
            .await
            .unwrap();
    });
}

#[test]
fn a_follower_keeps_up_while_both_clusters_are_split() {
    run(async {
        let pair = Pair::new(recording(1).await, 1).await;
        let (applier, workload) = (pair.run(), Workload::start(&pair.source.client()));
        workload.progress(20).await;
        tokio::join!(
            crate::splits::scale(&pair.source, 8),
            crate::splits::scale(&pair.follower, 8)
        );
        workload.progress(20).await;
        workload.finish().await;
        pair.caught_up().await;
        pair.assert_equal().await;
        kill(applier);
    });
}
