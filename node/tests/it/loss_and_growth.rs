//! The main job of the database, on real processes with the default settings.

use kotoba_harness::member::{Member, Ports, kotoba};
use kotoba_harness::wait::{ensure, run, until};
use serde_json::{Value, json};

/// So many accounts are added at a time. They are enough to reach every partition.
const BATCH: u64 = 100;

#[test]
fn three_members_take_cypher_lose_a_member_and_grow_to_four() {
    run(async {
        let data = tempfile::tempdir().unwrap();
        let ports = [(); 4].map(|()| Ports::free());
        let founders = [ports[0].peer, ports[1].peer, ports[2].peer];
        let start = |at: usize| Member::start_with_peers(ports[at], &data.path().join(at.to_string()), &founders);

        let [first, second, third] = [0, 1, 2].map(start);
        wait_for_health(&first).await;
        let constraint = "CREATE CONSTRAINT FOR (a:Account) REQUIRE a.number IS UNIQUE";
        command(&first, &["query", constraint]).unwrap();
        add_batch(&first, 1).await;
        assert_batches(&third, 1);

        first.kill();
        add_batch(&second, 2).await;
        assert_batches(&third, 2);

        let first = start(0);
        let fourth = start(3);
        fourth.ready().await;
        wait_for_health(&first).await;
        command(&second, &["rebalance", "--wait"]).unwrap();
        wait_for_health(&fourth).await;
        let members = fourth.client().get_status().await.unwrap().members;
        let replicas: Vec<u32> = members.iter().map(|member| member.replicas).collect();
        assert_eq!(replicas.len(), 4);
        assert!(!replicas.contains(&0), "the members hold {replicas:?} replicas");

        // Some partitions now have a majority only with the new member and the one that was down.
        second.kill();
        add_batch(&fourth, 3).await;
        for member in [&first, &third, &fourth] {
            assert_batches(member, 3);
        }
        let refusal = command(&fourth, &["query", "CREATE (:Account {number: 1})"]).unwrap_err();
        assert!(refusal.contains("ConstraintValidationFailed"), "{refusal}");
    });
}

/// Adds the batch with this number, counted from 1. A commit that meets an election can fail, so it is repeated.
async fn add_batch(member: &Member, batch: u64) {
    let statement = format!(
        "UNWIND range({}, {}) AS number MERGE (a:Account {{number: number}}) MERGE (a)-[:OWNS]->(:Card {{number: number}})",
        (batch - 1) * BATCH + 1,
        batch * BATCH
    );
    until("a committed batch", || async {
        command(member, &["query", &statement])
    })
    .await;
}

#[track_caller]
fn assert_batches(member: &Member, batches: u64) {
    let statement =
        "MATCH (a:Account)-[:OWNS]->(c:Card {number: a.number}) RETURN count(*) AS count, sum(c.number) AS sum";
    let printed = command(member, &["query", statement, "-o", "json"]).unwrap();
    let found: Value = serde_json::from_str(&printed).unwrap();
    let count = batches * BATCH;
    assert_eq!(found, json!({"count": count, "sum": (1..=count).sum::<u64>()}));
}

async fn wait_for_health(member: &Member) {
    until("a healthy cluster", || async { command(member, &["health"]) }).await;
}

/// Returns the output of a command, or its messages if it fails.
fn command(member: &Member, arguments: &[&str]) -> Result<String, String> {
    let address = member.ports.client.to_string();
    let output = kotoba().args(arguments).args(["--cluster", &address]).output().unwrap();
    ensure(output.status.success(), || format!("{output:?}"))?;
    Ok(String::from_utf8(output.stdout).unwrap())
}
