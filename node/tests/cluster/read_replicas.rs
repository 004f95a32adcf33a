//! Read replicas: how they join, what they answer at each level, and that the cluster does not depend on them.

use kotoba_graph::value::Value;
use kotoba_harness::bolt::{Bolt, HELLO, last_word, map};
use kotoba_harness::cluster::{Cluster, PARTITIONS, StartOptions};
use kotoba_harness::command::{health_says, outcome_of};
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{ensure, until};
use kotoba_harness::writer::Writer;
use kotoba_node::member::FoundingRequest;
use kotoba_proto::v1::{GetStatusResponse, MemberState};
use kotoba_state::ids::MemberId;

const COUNT: &str = "MATCH (n:Item) RETURN count(n)";

fn with_bookmark(bookmark: &Value) -> Value {
    map([("mode", "r".into()), ("bookmarks", Value::List(vec![bookmark.clone()]))])
}

async fn is_removed(cluster: &Cluster, number: u64) {
    until("a process that knows of its removal", || async {
        ensure(cluster.host(number).process.is_removed(), String::new)
    })
    .await;
}

#[test]
fn a_read_replica_copies_the_graph_and_answers_any_eventual_query_without_the_leaders() {
    simulate(async {
        let mut cluster = Cluster::with(Pace::with_short_log(), 3, PARTITIONS).await;
        let mut home = Bolt::connect(cluster.bolt(1));
        assert_eq!(home.query("CREATE INDEX FOR (n:Item) ON (n.k)"), "");
        assert_eq!(
            home.query("CREATE FULLTEXT INDEX words FOR (n:Item) ON EACH [n.text]"),
            ""
        );
        home.query("CALL db.awaitIndexes()");
        for k in 0..100 {
            home.query(&format!("CREATE (:Item {{k: {k}, text: 'word{k}'}})-[:HAS]->(:Part)"));
        }
        let replica = cluster.add_read_replica("jp").await;
        let context = |level: &str| map([("consistency", level.into()), ("region", "jp".into())]);
        assert_eq!(home.servers(context("eventual"), "READ"), [cluster.bolt(replica)]);
        assert_eq!(home.servers(context("strong"), "READ").len(), 3);
        assert_eq!(home.servers(context("eventual"), "WRITE").len(), 3);

        let mut reader = Bolt::connect_at_level(cluster.bolt(replica), "eventual");
        assert_eq!(reader.read(COUNT).unwrap(), "100");
        cluster.links.isolate(MemberId(replica));
        home.query("CREATE (:Item)");
        let patient = map([
            ("mode", "r".into()),
            ("tx_metadata", map([("kotoba.max_staleness_ms", 600_000.into())])),
        ]);
        for (statement, rows) in [
            (COUNT, "100"),
            (
                "MATCH (n:Item {k: 7})-[:HAS]->(p) RETURN n.text, labels(p)",
                "'word7', ['Part']",
            ),
            ("MATCH (n:Item) WHERE n.text ENDS WITH '9' RETURN sum(n.k)", "540"),
            (
                "CALL db.index.fulltext.queryNodes('words', 'word42') YIELD node RETURN node.k",
                "42",
            ),
        ] {
            assert_eq!(reader.query_with(statement, patient.clone()).unwrap().0, rows);
        }
        cluster.links.heal();
        cluster.agree().await;
    });
}

#[test]
fn a_read_replica_serves_every_level_and_writes() {
    simulate(async {
        let mut cluster = Cluster::of(1).await;
        let replica = cluster.add_read_replica("").await;
        let mut home = Bolt::connect(cluster.bolt(1));
        let mut strong = Bolt::connect(cluster.bolt(replica));
        let mut own_writes = Bolt::connect_at_level(cluster.bolt(replica), "read-your-writes");
        let mut eventual = Bolt::connect_at_level(cluster.bolt(replica), "eventual");
        for count in 1..=20 {
            let writer = if count % 2 == 0 { &mut home } else { &mut eventual };
            let (_, bookmark) = writer.query_with("CREATE (:Item)", map([])).unwrap();
            // The address applies only to READ mode.
            assert_eq!(eventual.query(COUNT), count.to_string());
            // An Eventual read in between must not take the session's bookmark back.
            let (_, bookmark) = eventual.query_with(COUNT, with_bookmark(&bookmark)).unwrap();
            let (rows, _) = own_writes.query_with(COUNT, with_bookmark(&bookmark)).unwrap();
            assert_eq!(rows, count.to_string());
            assert_eq!(strong.read(COUNT).unwrap(), count.to_string());
        }
        let status = cluster.status_where("a status", |_| true).await;
        assert_eq!(status.membership.unwrap().replication_factor, 1);
    });
}

#[test]
fn an_unknown_level_is_refused_with_the_known_ones() {
    simulate(async {
        let cluster = Cluster::of(1).await;
        let mut bolt = Bolt::open(cluster.bolt(1));
        bolt.send(HELLO, &[map([("routing", map([("consistency", "evntual".into())]))])]);
        let expected = "consistency must be strong, read-your-writes or eventual, not \"evntual\"";
        assert_eq!(bolt.answer().unwrap_err().message, expected);
        let mut bolt = Bolt::connect(cluster.bolt(1));
        for entry in [
            ("kotoba.consistency", 1.into()),
            ("kotoba.max_staleness_ms", (-1).into()),
        ] {
            let extra = map([("tx_metadata", map([entry]))]);
            assert_eq!(last_word(&bolt.query_with(COUNT, extra).unwrap_err()), "Invalid");
        }
    });
}

#[test]
fn a_full_or_lost_read_replica_is_named_and_holds_nothing_up() {
    simulate(async {
        let pace = Pace {
            membership: Pace::with_quick_detection().membership,
            ..Pace::with_short_log()
        };
        let mut cluster = Cluster::with(pace, 3, PARTITIONS).await;
        let replica = cluster.add_read_replica("jp").await;
        let listed = outcome_of(&cluster, "member list -o json").await.unwrap();
        assert_eq!(listed.matches("\"read_replica\":true").count(), 1, "{listed}");

        cluster.volume(replica).fill();
        health_says(&cluster, true, "has a full disk").await;
        // A member that is told of a full disk releases the versions that backups hold.
        assert!((1..=3).all(|number| cluster.running(number).short.told().is_empty()));
        cluster.volume(replica).empty();

        cluster.crash(replica).await;
        health_says(&cluster, true, "does not answer, and drivers are sent to other members").await;
        let context = map([("consistency", "eventual".into()), ("region", "jp".into())]);
        assert_eq!(Bolt::connect(cluster.bolt(1)).servers(context, "READ").len(), 3);
        let writer = Writer::start(cluster.client_of(1), "Meanwhile");
        writer.progress(150).await;
        outcome_of(&cluster, "member drain 3 --lower-copies").await.unwrap();
        let ledger = writer.finish().await;

        cluster.start(replica).await;
        let has_caught_up = |status: &GetStatusResponse| status.read_replicas[0].partitions_in_sync == PARTITIONS;
        cluster.status_where("a read replica in sync", has_caught_up).await;
        cluster.agree().await;
        ledger.check(&cluster.client_of(replica)).await;
    });
}

#[test]
fn a_read_replica_is_removed_without_a_drain_and_learns_of_it_even_if_it_was_cut_off() {
    simulate(async {
        let mut cluster = Cluster::of(1).await;
        let (near, far) = (cluster.add_read_replica("").await, cluster.add_read_replica("").await);
        let refusal = outcome_of(&cluster, "member drain 2").await.unwrap_err();
        assert!(refusal.contains("needs no drain"), "{refusal}");
        cluster.links.isolate(MemberId(far));
        for number in [near, far] {
            let command = format!("member remove {number} --cluster {}", cluster.host(1).addresses.client);
            assert!(outcome_of(&cluster, &command).await.unwrap().contains("removed"));
        }
        until("groups without learners", || async {
            let groups = cluster.running(1).groups.list();
            ensure(
                groups.iter().all(|group| group.observe().learners.is_empty()),
                String::new,
            )
        })
        .await;
        cluster.links.heal();
        is_removed(&cluster, near).await;
        is_removed(&cluster, far).await;
    });
}

#[test]
fn a_disk_keeps_its_purpose() {
    simulate(async {
        let mut cluster = Cluster::of(1).await;
        let replica = cluster.add_read_replica("").await;
        for (number, is_read_replica, advice) in [(replica, false, "with"), (1, true, "without")] {
            cluster.stop(number).await;
            cluster.options(number).is_read_replica = is_read_replica;
            let error = format!("{:#}", cluster.try_start(number).await.unwrap_err());
            assert!(error.contains(&format!("start it {advice} --read-replica")), "{error}");
        }
    });
}

#[test]
fn a_read_replica_never_founds_a_cluster_and_never_joins_as_a_voter() {
    simulate(async {
        let mut cluster = Cluster::empty(Pace::default());
        for is_read_replica in [false, true] {
            let number = cluster.new_place();
            cluster.options(number).is_read_replica = is_read_replica;
            cluster.start(number).await;
        }
        let peers = Vec::from_iter([1, 2].map(|number| cluster.host(number).addresses.peer.to_string()));
        let refusal = outcome_of(&cluster, &format!("bootstrap {}", peers.join(" "))).await;
        assert!(refusal.unwrap_err().contains("is a read replica"));
        for founder in [1, 2] {
            let request: FoundingRequest = cluster.founding();
            let error = cluster.host(founder).found(request).await.unwrap_err().to_string();
            assert!(
                error.contains("read replica") || error.contains("--read-replica"),
                "{error}"
            );
        }

        *cluster.options(1) = StartOptions {
            peers: peers.clone(),
            ..StartOptions::default()
        };
        cluster.restart(1).await;
        until("a founded cluster", || async { cluster.host(1).process.ready() }).await;
        let error = cluster.join(2, 1).await.unwrap_err().to_string();
        assert!(error.contains("cannot be a voting member"), "{error}");
        cluster.options(2).peers = peers;
        cluster.restart(2).await;
        cluster.ready().await;
        let status = cluster.status_where("a status", |_| true).await;
        assert_eq!(status.members.len(), 1);
        assert_eq!(
            status.read_replicas[0].member.as_ref().unwrap().state(),
            MemberState::Active
        );
    });
}
