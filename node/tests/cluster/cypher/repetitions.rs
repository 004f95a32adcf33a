//! A driver must not repeat a transaction that has taken effect, so it gets neither a transient error nor a closed connection.

use std::time::Duration;

use kotoba_harness::bolt::{Bolt, CLOSED, COMMIT, last_word};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::request::send;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{ensure, run, until};
use serde_json::json;
use tokio::task::{JoinHandle, spawn_blocking};

use super::http::{JSON, post};

const PAY: &str =
    "CALL apoc.periodic.iterate('UNWIND range(1, 10) AS i RETURN i', 'CREATE (:Payment)', {}) YIELD total RETURN total";
const READ_RATE: &str = "MATCH (r:Rate) RETURN r.n";
const CHANGE_RATE: &str = "MERGE (r:Rate) SET r.n = coalesce(r.n, 0) + 1";
const WRITE: &str = "CREATE (:Receipt)";
const NOT_REPEATED: &str = "ExecutionFailed";
/// A commit returns only after this trigger.
const SLOW_TRIGGER: &str =
    "CALL apoc.trigger.install('neo4j', 'slow', 'CALL apoc.util.sleep(25000)', {phase: 'after'})";

fn failure_of_commit(bolt: &mut Bolt) -> String {
    last_word(&bolt.try_ask(COMMIT, &[]).unwrap_err())
}

/// Begins a commit that has written and then takes long.
async fn begin_slow_commit(cluster: &Cluster, member: u64) -> JoinHandle<String> {
    let [mut bolt, mut other] = [(); 2].map(|()| Bolt::connect(cluster.bolt(member)));
    other.table(SLOW_TRIGGER, &Default::default()).unwrap();
    bolt.begin();
    assert_eq!(bolt.query(WRITE), "");
    let commit = spawn_blocking(move || failure_of_commit(&mut bolt));
    until("the write", || {
        let count = other.query("MATCH (n:Receipt) RETURN count(n)");
        std::future::ready(ensure(count == "1", || count.clone()))
    })
    .await;
    commit
}

#[test]
fn a_conflict_after_committed_batches_is_not_transient() {
    run(async {
        let cluster = Cluster::of(1).await;
        let [mut bolt, mut other] = [(); 2].map(|()| Bolt::connect(cluster.bolt(1)));
        other.query(CHANGE_RATE);
        let project = "CALL gds.graph.project('rates', 'Rate', '*') YIELD nodeCount RETURN 10";
        for (first, error) in [(PAY, NOT_REPEATED), (project, NOT_REPEATED), ("RETURN 10", "Outdated")] {
            bolt.begin();
            assert_eq!(bolt.query(first), "10");
            bolt.query(READ_RATE);
            other.query(CHANGE_RATE);
            assert_eq!(bolt.query(WRITE), "");
            assert_eq!(last_word(&bolt.ask(COMMIT, &[]).unwrap_err()), error, "{first}");
        }

        // Here a later statement meets the conflict.
        other.query("CREATE CONSTRAINT FOR (n:Key) REQUIRE n.k IS UNIQUE");
        let take_key = "CREATE (:Key {k: 1})";
        other.query(take_key);
        let free_key = "MATCH (n:Key) DELETE n";
        bolt.begin();
        bolt.query(PAY);
        bolt.query(READ_RATE);
        other.query(free_key);
        assert_eq!(bolt.query(take_key), NOT_REPEATED);

        let http = cluster.host(1).addresses.http;
        other.query(take_key);
        let begun = post(http, "/tx", json!({"statement": PAY})).body;
        let path = format!("/tx/{}", begun["transaction"]["id"].as_str().unwrap());
        post(http, &path, json!({"statement": READ_RATE}));
        other.query(free_key);
        let answer = post(http, &path, json!({"statement": take_key}));
        let code = json!("Neo.DatabaseError.Statement.ExecutionFailed");
        assert_eq!((answer.status, &answer.body["errors"][0]["code"]), (500, &code));

        other.query(take_key);
        let body = json!({"statements": [{"statement": PAY}, {"statement": READ_RATE}]});
        let begun = send(http, "POST /db/neo4j/tx", JSON, &body.to_string()).body;
        let (_, path) = begun["commit"].as_str().unwrap().split_once("/db/").unwrap();
        other.query(free_key);
        let body = json!({"statements": [{"statement": take_key}]});
        let answer = send(http, &format!("POST /db/{path}"), JSON, &body.to_string());
        assert_eq!(answer.body["errors"][0]["code"], code);
        assert_eq!(other.query("MATCH (p:Payment) RETURN count(p)"), "40");
    });
}

#[test]
fn a_member_that_stops_answers_a_transaction_with_committed_batches_when_its_client_asks() {
    simulate(async {
        let mut cluster = Cluster::of(1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        bolt.begin();
        assert_eq!(bolt.query(PAY), "10");
        let http = cluster.host(1).addresses.http;
        let begun = post(http, "/tx", json!({"statement": PAY})).body;
        let path = format!("/tx/{}/commit", begun["transaction"]["id"].as_str().unwrap());
        let client = spawn_blocking(move || {
            // The time is virtual. Some drivers notice a closed connection even while they ask nothing.
            bolt.stream.set_read_timeout(Some(Duration::from_secs(12))).unwrap();
            assert_eq!(bolt.receive().unwrap_err().kind(), std::io::ErrorKind::WouldBlock);
            assert_eq!(post(http, &path, json!({})).status, 500);
            failure_of_commit(&mut bolt)
        });
        cluster.stop(1).await;
        assert_eq!(client.await.unwrap(), NOT_REPEATED);
    });
}

#[test]
fn a_member_that_stops_answers_a_commit_that_is_under_way() {
    simulate(async {
        let mut cluster = Cluster::of(1).await;
        let commit = begin_slow_commit(&cluster, 1).await;
        cluster.stop(1).await;
        assert_eq!(commit.await.unwrap(), "TransactionCommitFailed");
    });
}

#[test]
fn a_member_whose_disk_hangs_answers_a_commit_that_is_under_way() {
    simulate(async {
        let cluster = Cluster::of(3).await;
        let leader = cluster.meta_leader().await;
        let member = leader % 3 + 1;
        let commit = begin_slow_commit(&cluster, member).await;
        cluster.machine(member).hang_disk();
        // The member notices its disk only when it has something to log.
        Bolt::connect(cluster.bolt(leader)).query("CREATE ROLE clerk");
        assert_eq!(commit.await.unwrap(), "TransactionCommitFailed");
    });
}

#[test]
fn a_killed_connection_first_answers_a_transaction_with_committed_batches() {
    run(async {
        let cluster = Cluster::of(1).await;
        let [mut bolt, mut killer] = [(); 2].map(|()| Bolt::connect(cluster.bolt(1)));
        bolt.begin();
        assert_eq!(bolt.query(PAY), "10");
        let id = killer.query(
            "SHOW TRANSACTIONS YIELD connectionId, currentQuery WHERE currentQuery STARTS WITH 'CALL' RETURN connectionId",
        );
        let kill = format!("CALL dbms.killConnection({id}) YIELD message RETURN message");
        assert_eq!(killer.query(&kill), "'Connection found'");
        assert_eq!(failure_of_commit(&mut bolt), "Terminated");
        assert_eq!(bolt.answer().unwrap_err().code, CLOSED);
    });
}
