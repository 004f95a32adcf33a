//! The first part of a plan runs on the members that have the partitions.

use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::{Cluster, PARTITIONS};
use kotoba_harness::comparison::query;
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::simulate;
use serde_json::{Value, json};

use super::access_paths::{has_conflict_after_a_write, wait_for_operator};
use super::chunks::four_members;
use super::http::post;

const STATEMENTS: [(&str, &str); 5] = [
    (
        "MATCH (n:N) RETURN count(n.i), sum(n.i), avg(n.i), max(toUpper(n.s))",
        "200, 20100, 100.5, 'X'",
    ),
    (
        "MATCH (n:N) WITH n ORDER BY -n.i LIMIT 2 RETURN collect(n.i)",
        "[200, 199]",
    ),
    ("MATCH (:N)-[r:T]->() WITH DISTINCT r.k AS k RETURN sum(k)", "3"),
    ("MATCH (n:N) WHERE n.i % 100 = 7 RETURN sum(DISTINCT n.i)", "114"),
    ("MATCH (n:N) RETURN sum(1 / (n.i - 150))", "ArithmeticError"),
];

/// Returns the first operator of this type in a plan.
fn operator<'a>(plan: &'a Value, name: &str) -> Option<&'a Value> {
    if plan["operatorType"].as_str()?.starts_with(name) {
        return Some(plan);
    }
    plan["children"]
        .as_array()?
        .iter()
        .find_map(|child| operator(child, name))
}

#[test]
fn a_member_without_replicas_sends_fragments_and_needs_none_of_them() {
    simulate(async {
        // A member with a cache would scan so few nodes itself.
        let pace = Pace {
            remote_cache: false,
            ..Pace::default()
        };
        let mut cluster = Cluster::with(pace, 3, PARTITIONS).await;
        let gateway = cluster.add().await;
        cluster.join(gateway, 1).await.unwrap();
        cluster.ready().await;
        let mut bolt = Bolt::connect(cluster.bolt(gateway));
        // The constraint spreads the nodes over the partitions.
        assert_eq!(
            query(&mut bolt, "CREATE CONSTRAINT FOR (n:N) REQUIRE n.u IS UNIQUE"),
            ""
        );
        let create = "UNWIND range(1, 200) AS i CREATE (:N {u: i, i: i, s: 'x'})-[:T {k: i % 3}]->()";
        assert_eq!(query(&mut bolt, create), "");

        // A partition that the gateway reads itself shares its partial row with its neighbours.
        let profile = json!({"statement": format!("PROFILE {}", STATEMENTS[0].0)});
        let plan = post(cluster.host(gateway).addresses.http, "", profile).body["profiledQueryPlan"].take();
        let rows = |name| operator(&plan, name).map(|found| found["records"].clone());
        assert_eq!(rows("PartialAggregation"), Some(json!(PARTITIONS)), "{plan}");
        let scan = operator(&plan, "NodeByLabelScan").unwrap();
        assert_eq!(scan["arguments"]["EstimatedRows"], 200.0, "{plan}");
        assert_eq!(rows("NodeByLabelScan"), Some(json!(200)), "{plan}");
        assert!(
            plan.to_string().contains("partitions: 0 on this member, 4 on others"),
            "{plan}"
        );

        let check = |bolt: &mut Bolt| {
            for (statement, expected) in STATEMENTS {
                assert_eq!(query(bolt, statement), expected, "{statement}");
            }
        };
        check(&mut bolt);
        cluster.lead_all_from(1).await;
        check(&mut bolt);
        cluster.crash(1).await;
        check(&mut bolt);

        bolt.begin();
        assert_eq!(bolt.query("CREATE (:N {i: 1000})"), "");
        assert_eq!(bolt.query("MATCH (n:N) RETURN sum(n.i)"), "21100");
    });
}

#[test]
fn a_transaction_that_may_write_uses_fragments_and_conflicts_with_writes_to_what_they_have_read() {
    simulate(async {
        const READ: &str = "MATCH (n:N) RETURN sum(n.i + COUNT { (n)--() })";
        let (cluster, gateway) = four_members().await;
        let mut writer = Bolt::connect(cluster.bolt(1));
        let create = "UNWIND range(1, 20000) AS i CALL (i) { CREATE (:N {i: i}) } IN TRANSACTIONS OF 2000 ROWS";
        assert_eq!(query(&mut writer, create), "");
        wait_for_operator(&cluster, gateway, READ, "Gather").await;

        let mut reader = Bolt::connect(cluster.bolt(gateway));
        for write in [
            None,
            Some("CREATE (:N {i: 1})"),
            Some("MATCH (n:N) WITH n LIMIT 1 SET n.i = -5"),
            Some("MATCH (n:N) WITH n LIMIT 1 CREATE (n)-[:T]->(n)"),
        ] {
            let before = query(&mut reader, READ);
            reader.begin();
            assert_eq!(reader.query(READ), before);
            write.iter().for_each(|write| assert_eq!(query(&mut writer, write), ""));
            assert_eq!(has_conflict_after_a_write(&mut reader), write.is_some(), "{write:?}");
        }

        // Each partition that ran the fragment has given a row of its own.
        let profile = json!({"statement": format!("PROFILE {READ}")});
        let plan = post(cluster.host(gateway).addresses.http, "/tx", profile).body["profiledQueryPlan"].take();
        let partial_rows = operator(&plan, "PartialAggregation").map(|found| &found["records"]);
        assert_eq!(partial_rows, Some(&json!(PARTITIONS)), "{plan}");
    });
}
