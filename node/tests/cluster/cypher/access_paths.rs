//! Text indexes, cached index values, rare types and counts by label give what scans give, also beside writers.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;

use kotoba_harness::bolt::{Bolt, COMMIT};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::comparison::query;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{ensure, until};
use tokio::task::spawn_blocking;

use super::chunks::four_members;
use super::http::post;
use super::indexes::CHECK;

/// The planner looks for rare types only among so many nodes.
const USERS: usize = 2_100;
const RARE_TYPE: &str = "MATCH (a)-[:BLOCKED]->(b) RETURN sum(a.id + 7 * b.id) AS found";
/// Each case has a statement that uses an access path, one that scans for the same value, and a write that changes the value.
const CASES: [(&str, &str, &str); 4] = [
    (
        "MATCH (u:User) WHERE u.email CONTAINS '77@' RETURN sum(u.id) AS found",
        "MATCH (u:User) WHERE u.email + '' CONTAINS '77@' RETURN sum(u.id) AS scanned",
        "MATCH (u:User {id: NUMBER}) SET u.email = 'new77@example.org'",
    ),
    (
        "UNWIND [3, 4] AS team MATCH (u:User {team: team}) RETURN sum(u.id) AS found",
        "MATCH (u:User) WHERE u.team + 0 IN [3, 4] RETURN sum(u.id) AS scanned",
        "MATCH (u:User {id: NUMBER}) SET u.team = 3",
    ),
    (
        RARE_TYPE,
        "MATCH (a)-[r]->(b) WHERE type(r) + '' = 'BLOCKED' RETURN sum(a.id + 7 * b.id) AS scanned",
        "MATCH (a:User {id: NUMBER}), (b:User {id: 1}) CREATE (a)-[:BLOCKED]->(b)",
    ),
    (
        "MATCH (:Marked)<-[r:KNOWS]-() RETURN count(r) AS found",
        "MATCH (u:Marked) RETURN sum(size([(u)<-[r:KNOWS]-() | id(r) + 0])) AS scanned",
        "MATCH (u:User {id: NUMBER}) SET u:Marked",
    ),
];
/// This takes back the writes of all cases.
const UNDO: &str = "MATCH (u:User {id: NUMBER}) SET u.email = 7, u.team = null REMOVE u:Marked \
    WITH u MATCH (u)-[r:BLOCKED]->() DELETE r";

/// Returns the members through which to read. The second one has no replica.
async fn cluster_with_users() -> (Cluster, [u64; 2]) {
    let (cluster, without_replicas) = four_members().await;
    let mut bolt = Bolt::connect(cluster.bolt(1));
    for statement in [
        "CREATE CONSTRAINT FOR (u:User) REQUIRE u.id IS UNIQUE",
        "CREATE INDEX FOR (u:User) ON (u.team)",
        &format!(
            "UNWIND range(1, {USERS}) AS i CREATE (:User {{id: i, email: 'user' + i + '@example.org', team: i % 100}})"
        ),
        "MATCH (u:User) WHERE u.id < 100 CREATE (u)-[:KNOWS]->(u)",
        "CREATE TEXT INDEX mail FOR (u:User) ON (u.email)",
        "CALL db.awaitIndexes()",
    ] {
        assert_eq!(query(&mut bolt, statement), "");
    }
    let readers = [2, without_replicas];
    for member in readers {
        wait_for_operator(&cluster, member, RARE_TYPE, "RelationshipTypeScan").await;
        wait_for_operator(&cluster, member, CASES[0].0, "mail CONTAINS").await;
    }
    (cluster, readers)
}

/// A member samples the graph in the background.
pub async fn wait_for_operator(cluster: &Cluster, member: u64, statement: &str, operator: &str) {
    let request = serde_json::json!({"statement": format!("EXPLAIN {statement}")});
    until(operator, || async {
        let plan = post(cluster.host(member).addresses.http, "", request.clone()).body;
        ensure(plan.to_string().contains(operator), || plan.to_string())
    })
    .await;
}

/// A statement that has met conflicts before takes locks, and then reports a conflict before the commit.
pub fn has_conflict_after_a_write(open: &mut Bolt) -> bool {
    let written = open.table("CREATE (:Note)", &Default::default());
    let failure = written.and_then(|_| open.ask(COMMIT, &[])).err();
    failure
        .inspect(|failure| assert!(failure.code.starts_with("Neo.TransientError."), "{failure:?}"))
        .is_some()
}

fn numbered(statement: &str, number: usize) -> String {
    statement.replace("NUMBER", &number.to_string())
}

#[test]
fn access_paths_give_what_scans_give_at_every_snapshot_beside_a_writer() {
    simulate(async {
        let (cluster, members) = cluster_with_users().await;
        let has_ended = Arc::new(AtomicBool::new(false));
        let readers = members.map(|member| {
            let (mut bolt, has_ended) = (Bolt::connect(cluster.bolt(member)), has_ended.clone());
            spawn_blocking(move || {
                let mut answers = Vec::new();
                while !has_ended.load(Relaxed) {
                    for (found, scanned, _) in CASES {
                        let both = format!("CALL {{ {found} }} CALL {{ {scanned} }} RETURN found = scanned, found");
                        let answer = query(&mut bolt, &both);
                        assert!(answer.starts_with("true"), "{found} gives {answer}");
                        answers.push(answer);
                    }
                }
                answers.sort();
                answers.dedup();
                answers.len()
            })
        });
        let mut writer = Bolt::connect(cluster.bolt(1));
        for number in 10..22 {
            for (found, scanned, write) in CASES {
                assert_eq!(query(&mut writer, &numbered(write, number)), "");
                assert_eq!(query(&mut writer, found), query(&mut writer, scanned), "{found}");
            }
            if number % 2 == 0 {
                assert_eq!(query(&mut writer, &numbered(UNDO, number)), "");
            }
        }
        has_ended.store(true, Relaxed);
        for reader in readers {
            assert!(reader.await.unwrap() > CASES.len(), "a reader has seen no write");
        }
        assert_eq!(query(&mut writer, CHECK), "3, 0, 0");
    });
}

#[test]
fn a_transaction_keeps_its_snapshot_and_conflicts_with_a_write_that_an_access_path_would_show() {
    simulate(async {
        let (cluster, members) = cluster_with_users().await;
        let mut writer = Bolt::connect(cluster.bolt(1));
        for (member, number) in members.into_iter().zip(10..) {
            let mut reader = Bolt::connect(cluster.bolt(member));
            for (read, _, write) in CASES {
                let before = query(&mut reader, read);
                reader.begin();
                assert_eq!(reader.query(read), before);
                assert_eq!(query(&mut writer, &numbered(write, number)), "");
                assert_ne!(query(&mut Bolt::connect(cluster.bolt(member)), read), before);
                assert_eq!(reader.query(read), before);
                assert!(has_conflict_after_a_write(&mut reader), "{read}");
            }
        }

        let again = "CREATE TEXT INDEX mail FOR (u:User) ON (u.email)";
        assert_eq!(query(&mut writer, again), "EquivalentSchemaRuleAlreadyExists");
        let listed = "SHOW TEXT INDEXES YIELD name, type RETURN name, type";
        assert_eq!(query(&mut writer, listed), "'mail', 'TEXT'");
    });
}
