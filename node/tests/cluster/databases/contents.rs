//! Each database has its own graph, schema, changes and history, over every protocol.

use kotoba_harness::bolt::{Bolt, COMMIT, map};
use kotoba_harness::cluster::{Cluster, PARTITIONS};
use kotoba_harness::command::{ended, kotoba, stderr};
use kotoba_harness::graph::{create_node, delete_node, find_nodes, get_nodes, nodes};
use kotoba_harness::request::send;
use kotoba_harness::wait::run;
use serde_json::json;

use super::{assert_holds, client_in, create, fill, query_in, run_in};
use crate::changes::recording;
use crate::splits::scale;

const GRAPHS: [(&str, u32); 3] = [("neo4j", 30), ("shop", 40), ("bank", 50)];

#[test]
fn databases_with_equal_names_of_labels_and_indexes_stay_apart_through_writes_splits_and_restarts() {
    run(async {
        // With four members, each reads some partitions from another one.
        let mut cluster = Cluster::with(Default::default(), 4, PARTITIONS).await;
        let check = |cluster: &Cluster, removed: u32| {
            for member in [1, 4] {
                let bolt = &mut Bolt::connect(cluster.bolt(member));
                for (name, nodes) in GRAPHS {
                    assert_holds(bolt, name, name, nodes - if name == "shop" { removed } else { 0 });
                }
            }
        };
        create(&cluster, "shop").await;
        create(&cluster, "bank").await;
        let bolt = &mut Bolt::connect(cluster.bolt(2));
        GRAPHS.into_iter().for_each(|(name, nodes)| fill(bolt, name, nodes));
        check(&cluster, 0);
        run_in(bolt, "shop", &["MATCH (n:Item) WHERE n.k > 35 DETACH DELETE n"]);
        check(&cluster, 5);
        scale(&cluster, 2 * PARTITIONS).await;
        check(&cluster, 5);
        assert_eq!(
            query_in(bolt, "shop", "CREATE (:Item {k: 35})"),
            "ConstraintValidationFailed"
        );
        run_in(bolt, "shop", &["MATCH (n:Item) WHERE n.k > 33 DETACH DELETE n"]);
        cluster.restart(1).await;
        cluster.ready().await;
        check(&cluster, 7);

        run_in(bolt, "shop", &["DROP CONSTRAINT once", "CREATE (:Item {k: 1})"]);
        for name in ["neo4j", "bank"] {
            assert_eq!(
                query_in(bolt, name, "CREATE (:Item {k: 1})"),
                "ConstraintValidationFailed"
            );
        }
    });
}

#[test]
fn every_protocol_chooses_a_database_and_an_id_of_another_one_finds_nothing() {
    run(async {
        let cluster = Cluster::of(1).await;
        create(&cluster, "shop").await;
        let (shop, bolt) = (client_in(&cluster, "shop"), &mut Bolt::connect(cluster.bolt(1)));
        let id = shop.execute_operation(create_node("Sold", [])).await.unwrap().id;
        assert_eq!(nodes(shop.fetch_rows(find_nodes("Sold", [])).await.unwrap()).len(), 1);
        for query in [find_nodes("Sold", []), get_nodes([id])] {
            assert_eq!(nodes(cluster.client().fetch_rows(query).await.unwrap()).len(), 0);
        }
        assert!(cluster.client().execute_operation(delete_node(id, true)).await.is_err());

        let id = query_in(bolt, "shop", "MATCH (n) RETURN id(n)");
        let by_id = format!("MATCH (n) WHERE id(n) = {id} RETURN labels(n)");
        assert_eq!(bolt.query(&by_id), "");
        assert_eq!(query_in(bolt, "SHOP", &by_id), "['Sold']");
        assert_eq!(bolt.query(&format!("USE shop {by_id}")), "['Sold']");
        assert_eq!(query_in(bolt, "shop", &format!("USE neo4j {by_id}")), "");
        assert_eq!(query_in(bolt, "shop", "CALL db.info() YIELD name"), "'shop'");
        assert_eq!(query_in(bolt, "absent", &by_id), "DatabaseNotFound");
        for other in [
            "CALL { USE shop MATCH (n) RETURN n } RETURN n",
            "RETURN 1 AS n UNION USE shop MATCH (n) RETURN n",
            "CALL apoc.cypher.run('USE shop MATCH (n) RETURN n', {})",
        ] {
            assert!(bolt.table(other, &[].into()).is_err(), "{other}");
        }
        // A statement before a transaction is not the first statement of that transaction.
        assert_eq!(bolt.query("RETURN 1"), "1");
        bolt.begin();
        assert_eq!(bolt.query(&format!("USE shop {by_id}")), "['Sold']");
        assert_eq!(bolt.query("CREATE (:Bought)"), "");
        bolt.ask(COMMIT, &[]).unwrap();
        bolt.begin();
        assert_eq!(bolt.query("MATCH (n) RETURN count(n)"), "0");
        assert_eq!(bolt.query("USE shop MATCH (n) RETURN count(n)"), "SemanticError");

        let statement = json!({"statement": "MATCH (n) RETURN count(n) * 111"});
        let post = |path: &str, body: &serde_json::Value| {
            let address = cluster.host(1).addresses.http;
            send(
                address,
                &format!("POST /db/{path}"),
                "content-type: application/json\r\n",
                &body.to_string(),
            )
        };
        assert!(post("shop/query/v2", &statement).body.to_string().contains("222"));
        assert!(
            post("shop/tx/commit", &json!({"statements": [statement]}))
                .body
                .to_string()
                .contains("222")
        );
        assert!(!post("neo4j/query/v2", &statement).body.to_string().contains("222"));
        assert_eq!(post("absent/query/v2", &statement).status, 404);
    });
}

#[test]
fn the_commands_export_and_load_one_database() {
    run(async {
        let (cluster, folder) = (Cluster::of(1).await, tempfile::tempdir().unwrap());
        create(&cluster, "shop").await;
        create(&cluster, "copy").await;
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        fill(bolt, "shop", 20);
        let command = |line: &'static str| ended(kotoba(&cluster, folder.path(), line.split(' ')));
        for line in [
            "export files --database shop",
            "load files --database copy",
            "query --database copy CREATE(:Added)",
        ] {
            let output = command(line).await;
            assert!(output.status.success(), "{line}: {}", stderr(&output));
        }
        assert_eq!(query_in(bolt, "copy", "MATCH (n) RETURN count(n)"), "21");
        assert_eq!(query_in(bolt, "copy", "MATCH ()-[r]->() RETURN count(r)"), "19");
        assert_eq!(bolt.query("MATCH (n) RETURN count(n)"), "0");
        for (line, words) in [
            ("load files --database absent", "there is no database"),
            ("status --database shop", "concerns the whole cluster"),
        ] {
            let output = command(line).await;
            assert!(
                !output.status.success() && stderr(&output).contains(words),
                "{line}: {}",
                stderr(&output)
            );
        }
    });
}

#[test]
fn changes_and_the_past_are_those_of_one_database() {
    run(async {
        let cluster = recording(1).await;
        create(&cluster, "shop").await;
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        let positions = ["neo4j", "shop"].map(|name| query_in(bolt, name, "CALL db.cdc.current()"));
        run_in(bolt, "neo4j", &["CREATE (:Item {owner: 'neo4j'})"]);
        let in_shop = || ("db", "shop".into());
        let (_, bookmark) = bolt
            .query_with("CREATE (:Item {owner: 'shop'})", map([in_shop()]))
            .unwrap();
        run_in(bolt, "shop", &["MATCH (n) DELETE n"]);
        let changes = |position| {
            format!(
                "CALL db.cdc.query({position}) YIELD event RETURN event.operation, event.state.after.properties.owner"
            )
        };
        assert_eq!(query_in(bolt, "neo4j", &changes(&positions[0])), "'c', 'neo4j'");
        assert_eq!(
            query_in(bolt, "shop", &changes(&positions[1])),
            "'c', 'shop'; 'd', null"
        );
        let foreign = bolt.query_with(&changes(&positions[0]), map([in_shop()])).unwrap_err();
        assert!(foreign.message.contains("another cluster or database"), "{foreign:?}");
        let past = map([in_shop(), ("tx_metadata", map([("kotoba.asOf", bookmark)]))]);
        assert_eq!(bolt.query_with("MATCH (n) RETURN n.owner", past).unwrap().0, "'shop'");
    });
}
