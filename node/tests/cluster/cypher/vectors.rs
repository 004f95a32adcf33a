//! Vectors and UUIDs in indexes and in each protocol. `backup/vectors.rs` copies them between clusters.

use std::fs::{self, File};

use kotoba_graph::value::Uuid;
use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{ended, kotoba, outcome_of};
use kotoba_harness::graph::{create_node, find_nodes, nodes};
use kotoba_harness::settings::Pace;
use kotoba_harness::wait::run;
use kotoba_proto::value::to_json;
use kotoba_wire::Encoding;
use serde_json::json;

use super::follow_page;
use super::http::post;

const ID: &str = "00000000-0000-0001-0000-000000000002";

#[test]
fn indexes_find_and_order_them_on_five_members_and_after_a_split() {
    run(async {
        let cluster = Cluster::with(Pace::default(), 5, 2).await;
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        assert_eq!(
            follow_page(bolt, include_str!("../../../../docs/vectors-and-uuids.md")),
            2
        );
        bolt.query("CREATE CONSTRAINT FOR (n:A) REQUIRE n.v IS UNIQUE");
        bolt.query("CREATE INDEX FOR (n:B) ON n.v");
        let ascending = "[[1], [2], vector([1], 1, INT8), vector([-1], 1, FLOAT), vector([1], 1, FLOAT),
            vector(range(1, 999) + 0, 1000, FLOAT), vector(range(1, 1000), 1000, FLOAT),
            date('2020'), toString(uuid(1, 2)), false, true, uuid(1, 2), uuid(-1, 2), 0]";
        let each = format!("LET all = {ascending} FOR i IN range(0, 13) LET v = all[i]");
        assert_eq!(
            bolt.query(&format!("{each} CREATE (:A {{i: i, v: v}}), (:B {{i: i, v: v}})")),
            ""
        );
        outcome_of(&cluster, "scale --partitions 4 --wait").await.unwrap();
        for member in 1..=5 {
            let bolt = &mut Bolt::connect(cluster.bolt(member));
            assert_eq!(bolt.query("CREATE (:A {v: uuid(1, 2)})"), "ConstraintValidationFailed");
            assert_eq!(
                bolt.query("CREATE (:A {v: vector([1], 1, INT8)})"),
                "ConstraintValidationFailed"
            );
            let sought = format!("{each} MATCH (a:A {{v: v}}), (b:B {{v: v}}) RETURN a.i = i = b.i, count(*)");
            assert_eq!(bolt.query(&sought), "true, 14");
            let sorted =
                "MATCH (b:B) WHERE b.v IS NOT NULL WITH b ORDER BY b.v LIMIT 13 RETURN collect(b.i) = range(0, 12)";
            assert_eq!(bolt.query(sorted), "true");
            assert_eq!(
                bolt.query("MATCH (b:B) WHERE b.v > false RETURN count(*), max(b.v)"),
                "1, true"
            );
            assert_eq!(bolt.query("MATCH (b:B) WHERE b.v > [1] RETURN b.i"), "1");
            assert_eq!(
                bolt.query("MATCH (n:A|B) WITH count(*) AS c GROUP BY n.v RETURN c, count(*)"),
                "2, 14"
            );
        }
        outcome_of(&cluster, "index check").await.unwrap();
    });
}

#[test]
fn older_clients_get_lists_and_strings_and_the_shell_shows_the_types() {
    run(async {
        let cluster = Cluster::of(1).await;
        let created = "CREATE (n:A {e: vector([1.5, 2], 2, FLOAT32), ids: [uuid(1, 2)]}) RETURN n.e, n.ids";
        assert_eq!(
            Bolt::connect(cluster.bolt(1)).query(created),
            format!("[1.5, 2.0], ['{ID}']")
        );
        let plain = json!([[1.5, 2.0], [ID]]);
        let found = nodes(cluster.client().fetch_rows(find_nodes("A", [])).await.unwrap());
        assert_eq!(
            json!(Vec::from_iter(
                found.values().flat_map(|node| node.properties.values().map(to_json))
            )),
            plain
        );
        let read = "MATCH (n:A) RETURN [n.e, n.ids] AS both";
        let answer = post(cluster.host(1).addresses.http, "", json!({"statement": read}));
        assert_eq!(answer.body["data"]["values"][0][0], plain);

        let folder = tempfile::tempdir().unwrap();
        let output = ended(kotoba(&cluster, folder.path(), ["query", read, "-o", "json"])).await;
        assert_eq!(
            serde_json::from_slice::<serde_json::Value>(&output.stdout).unwrap()["both"],
            plain
        );
        let script = folder.path().join("script");
        fs::write(&script, ":param id => uuid(1, 2)\nMATCH (n {ids: [$id]}) RETURN n;").unwrap();
        let mut shell = kotoba(
            &cluster,
            folder.path(),
            ["shell", "--bolt", &cluster.bolt(1).to_string()],
        );
        shell.stdin(File::open(script).unwrap());
        let shown = String::from_utf8(ended(shell).await.stdout).unwrap();
        assert!(
            shown.contains(&format!(
                "(:A {{e: vector([1.5, 2.0], 2, FLOAT32), ids: [uuid('{ID}')]}})"
            )),
            "{shown}"
        );
    });
}

#[test]
fn before_an_upgrade_is_finished_they_are_computed_but_not_stored() {
    run(async {
        let cluster = Cluster::with(
            Pace {
                highest_level: 2,
                ..Pace::default()
            },
            1,
            1,
        )
        .await;
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        assert_eq!(
            bolt.query("RETURN vector_norm(vector([3, 4], 2, INT), EUCLIDEAN)"),
            "5.0"
        );
        for statement in [
            "CREATE ({v: uuid()})",
            "MERGE ({v: [uuid(1, 2)]})",
            "CREATE ()-[r:T]->() SET r += {v: vector([1], 1, INT)}",
            "CALL apoc.create.node([], {v: uuid()})",
        ] {
            let failure = bolt.table(statement, &[].into()).unwrap_err();
            assert!(failure.message.contains("until the upgrade is finished"), "{failure:?}");
        }
        let typed = create_node("A", [("v", Encoding::Tagged.uuid(Uuid([0; 16])))]);
        let refusal = cluster.client().execute_operation(typed).await.unwrap_err();
        assert!(
            refusal.to_string().contains("until the upgrade is finished"),
            "{refusal}"
        );
        assert_eq!(bolt.query("MATCH (n) RETURN count(n)"), "0");
    });
}
