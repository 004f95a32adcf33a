//! Warnings about unknown names, cartesian products and deprecated calls, and the settings by which a driver switches them off.

use kotoba_graph::value::Value;
use kotoba_harness::bolt::{Bolt, PULL, RUN, map};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::wait::run;

/// Returns the last word of the code of each notification.
fn notifications(bolt: &mut Bolt, statement: &str, settings: Value) -> String {
    bolt.ask(RUN, &[statement.into(), map([]), settings]).unwrap();
    let (_, summary) = bolt.ask(PULL, &[map([("n", (-1).into())])]).unwrap();
    let Some(Value::List(all)) = summary.get("notifications") else {
        return String::new();
    };
    let last_word = |notification: &Value| match notification {
        Value::Map(entries) if let Value::String(code) = &entries["code"] => {
            code.rsplit('.').next().unwrap().to_owned()
        }
        other => panic!("{other:?} is not a notification"),
    };
    Vec::from_iter(all.iter().map(last_word)).join(", ")
}

#[test]
fn a_name_is_reported_only_while_the_graph_lacks_it() {
    run(async {
        let cluster = Cluster::of(3).await;
        let (mut reader, mut writer) = (Bolt::connect(cluster.bolt(1)), Bolt::connect(cluster.bolt(2)));
        let mut explained = |statement: &str| notifications(&mut reader, &format!("EXPLAIN {statement}"), map([]));
        let statement = "MATCH (a:Person)-[:KNOWS]->() RETURN a.name";
        assert_eq!(
            explained(statement),
            "UnknownLabelWarning, UnknownRelationshipTypeWarning, UnknownPropertyKeyWarning"
        );
        assert_eq!(explained("MERGE (a:Person {name: 'Ada'}) RETURN a.name"), "");
        assert_eq!(explained("WITH {born: 1815} AS entries RETURN entries.born"), "");
        writer.query("CREATE (:Person {name: 'Ada'})-[:KNOWS]->()");
        assert_eq!(explained(statement), "");
        assert_eq!(
            explained("MATCH (a:Person), (b:Person) RETURN a, b"),
            "CartesianProduct"
        );
        assert_eq!(explained("MATCH (a:Person), (a)-->(b) RETURN a, b"), "");
    });
}

#[test]
fn a_driver_chooses_notifications_by_severity_and_category() {
    run(async {
        let cluster = Cluster::of(1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        let hidden = |category: &str| map([("notifications_disabled_categories", Value::List(vec![category.into()]))]);
        let least = |severity: &str| map([("notifications_minimum_severity", severity.into())]);
        for (settings, expected) in [
            (least("OFF"), ""),
            (least("WARNING"), "UnknownLabelWarning"),
            (hidden("UNRECOGNIZED"), "CartesianProduct"),
            (hidden("PERFORMANCE"), "UnknownLabelWarning"),
        ] {
            let statement = "EXPLAIN MATCH (a:Absent), (b) RETURN a, b";
            assert_eq!(notifications(&mut bolt, statement, settings), expected);
        }
        for (settings, expected) in [
            (least("OFF"), ""),
            (least("WARNING"), "FeatureDeprecationWarning"),
            (hidden("UNRECOGNIZED"), "FeatureDeprecationWarning"),
            (hidden("DEPRECATION"), ""),
        ] {
            assert_eq!(notifications(&mut bolt, "MATCH (n) RETURN id(n)", settings), expected);
        }
    });
}

#[test]
fn a_projection_of_a_label_or_type_that_nothing_has_is_empty_and_reported() {
    run(async {
        let cluster = Cluster::of(3).await;
        let bolt = &mut Bolt::connect(cluster.bolt(2));
        bolt.query("CREATE (:Person)-[:KNOWS]->(:Person)");
        let mut projected =
            |arguments: &str| notifications(bolt, &format!("CALL gds.graph.project({arguments})"), map([]));
        assert_eq!(projected("'full', 'Person', 'KNOWS'"), "");
        assert_eq!(
            projected("'nodes', 'Person', 'LIKES'"),
            "UnknownRelationshipTypeWarning"
        );
        assert_eq!(projected("'empty', 'Preson', '*'"), "UnknownLabelWarning");
        assert_eq!(
            bolt.query("CALL gds.graph.list() YIELD graphName AS g, nodeCount, relationshipCount RETURN * ORDER BY g"),
            "'empty', 0, 0; 'full', 2, 1; 'nodes', 2, 0"
        );
    });
}
