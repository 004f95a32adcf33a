//! The options of requests over Bolt and HTTP take effect or are refused.

use std::net::SocketAddr;

use kotoba_graph::value::Value;
use kotoba_harness::bolt::{BEGIN, Bolt, COMMIT, DISCARD, HELLO, LOGON, PULL, ROUTE, RUN, last_word, map};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::request::send;
use kotoba_harness::wait::run;
use serde_json::{Value as Json, json};

use super::http::{JSON, QUERY, post};

const BATCHES: &str = "UNWIND [1, 2] AS i CALL (i) { CREATE (:Batch) } IN TRANSACTIONS OF 1 ROW";
const COUNT: &str = "MATCH (n) RETURN count(n)";

fn first_value(http: SocketAddr, path: &str, body: Json) -> Json {
    let mut answer = post(http, path, body);
    assert_eq!(answer.status, 202, "{}", answer.body);
    answer.body["data"]["values"][0][0].take()
}

/// Returns the path of the new transaction.
fn begin(http: SocketAddr, body: Json) -> String {
    let answer = post(http, "/tx", body).body;
    let id = answer["transaction"]["id"].as_str();
    format!("/tx/{}", id.unwrap_or_else(|| panic!("{answer}")))
}

fn list(text: &str) -> Value {
    Value::List(vec![text.into()])
}

#[test]
fn only_an_implicit_transaction_runs_batches_and_a_rollback_keeps_them() {
    run(async {
        let cluster = Cluster::of(1).await;
        let http = cluster.host(1).addresses.http;
        assert_eq!(post(http, "/tx", json!({"statement": BATCHES})).status, 400);
        let path = begin(http, json!({"statement": BATCHES, "txType": "implicit"}));
        post(http, &path, json!({"statement": "CREATE (:Lost)"}));
        assert_eq!(first_value(http, &path, json!({"statement": COUNT})), 3);
        send(http, &format!("DELETE /db/neo4j/query/v2{path}"), "", "");
        assert_eq!(first_value(http, "", json!({"statement": COUNT})), 2);

        let mut bolt = Bolt::connect(cluster.bolt(1));
        bolt.ask(BEGIN, &[map([("tx_type", "IMPLICIT".into())])]).unwrap();
        assert_eq!(bolt.query(&format!("{BATCHES} CREATE (:Outer)")), "");
        bolt.ask(COMMIT, &[]).unwrap();
        assert_eq!(bolt.query(COUNT), "6");
    });
}

#[test]
fn the_metadata_and_the_filter_of_the_query_api_reach_the_transaction() {
    run(async {
        let cluster = Cluster::of(1).await;
        let http = cluster.host(1).addresses.http;
        let show = "SHOW TRANSACTIONS YIELD metaData";
        let metadata = json!({"app": "shop", "order": [7]});
        let shown = json!({"statement": show, "txMetadata": metadata});
        assert_eq!(first_value(http, "", shown.clone()), metadata);
        let path = begin(http, shown.clone());
        assert_eq!(first_value(http, &path, json!({"statement": show})), metadata);
        assert_eq!(first_value(http, &format!("{path}/commit"), shown), metadata);

        let create = json!({"statement": "CREATE ()"});
        let past = json!({"kotoba.asOf": post(http, "", create.clone()).body["bookmarks"][0]});
        post(http, "", create);
        assert_eq!(
            first_value(http, "", json!({"statement": COUNT, "txMetadata": past})),
            1
        );
        let path = begin(http, json!({"txMetadata": past}));
        assert_eq!(first_value(http, &path, json!({"statement": COUNT})), 1);
        assert_eq!(post(http, &path, json!({"statement": "CREATE ()"})).status, 400);

        let statement = "EXPLAIN MATCH (a:Absent), (b) RETURN a, b";
        for (filter, expected) in [
            (json!({"minimumSeverityLevel": "OFF"}), &[][..]),
            (json!({"minimumSeverityLevel": "WARNING"}), &["UNRECOGNIZED"]),
            (
                json!({"disabledCategories": ["UNRECOGNIZED", "HINT"]}),
                &["PERFORMANCE"],
            ),
        ] {
            let alone = post(http, "", json!({"statement": statement, "notificationsFilter": filter}));
            let path = begin(http, json!({"notificationsFilter": filter}));
            for answer in [alone, post(http, &path, json!({"statement": statement}))] {
                let notifications = answer.body["notifications"].as_array().into_iter().flatten();
                let categories = notifications.map(|notification| notification["category"].as_str().unwrap());
                assert_eq!(Vec::from_iter(categories), expected);
            }
        }
    });
}

#[test]
fn an_option_of_the_http_apis_that_cannot_take_effect_is_refused() {
    run(async {
        let cluster = Cluster::of(1).await;
        let http = cluster.host(1).addresses.http;
        let refuses = |path: &str, mut body: Json, words: &str| {
            body["statement"] = "CREATE ()".into();
            let answer = post(http, path, body);
            let text = answer.body.to_string();
            assert!(answer.status == 400 && text.contains(words), "{words}: {text}");
        };
        for (body, words) in [
            (json!({"txType": "nested"}), "IMPLICIT or EXPLICIT"),
            (json!({"txType": "EXPLICIT"}), "begin a transaction first"),
            (json!({"txMetadata": 1}), "expected a map"),
            (json!({"txMetadata": {"kotoba.asof": 1}}), "unknown option"),
            (
                json!({"txMetadata": {"kotoba.consistency": "weak"}}),
                "strong, read-your-writes",
            ),
            (
                json!({"notificationsFilter": {"minimumSeverityLevel": "x"}}),
                "minimum severity",
            ),
            (
                json!({"notificationsFilter": {"disabledCategories": ["x"]}}),
                "not a category",
            ),
            (json!({"notificationsFilter": {"x": 1}}), "unknown field"),
        ] {
            refuses("", body, words);
        }
        for later in [
            json!({"accessMode": "READ"}),
            json!({"bookmarks": ["kotoba:1"]}),
            json!({"maxExecutionTime": 1}),
            json!({"txType": "IMPLICIT"}),
            json!({"txMetadata": {"a": 2}}),
            json!({"notificationsFilter": {"minimumSeverityLevel": "OFF"}}),
        ] {
            refuses(
                &begin(http, json!({"txMetadata": {"a": 1}})),
                later,
                "only when it begins",
            );
        }

        let begun = send(http, "POST /db/neo4j/tx", JSON, "").body;
        let commit = begun["commit"]
            .as_str()
            .unwrap()
            .replace(&format!("http://{http}"), "POST ");
        let create = json!({"statements": [{"statement": "CREATE ()"}]}).to_string();
        let answer = send(http, &commit, &format!("{JSON}access-mode: READ\r\n"), &create).body;
        assert!(answer["errors"].to_string().contains("only when it begins"), "{answer}");
        let newer = "content-type: application/vnd.neo4j.query.v1.9\r\n";
        assert_eq!(send(http, QUERY, newer, r#"{"statement": "CREATE ()"}"#).status, 400);
        assert_eq!(first_value(http, "", json!({"statement": COUNT})), 0);
    });
}

#[test]
fn a_field_of_bolt_that_is_unknown_or_has_the_wrong_type_is_refused() {
    run(async {
        let cluster = Cluster::of(1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        for (key, value) in [
            ("tx_timeout", "1".into()),
            ("mode", "read".into()),
            ("db", 1.into()),
            ("imp_user", 1.into()),
            ("bookmarks", "kotoba:1".into()),
            ("tx_metadata", 1.into()),
            ("tx_type", "x".into()),
            ("notifications_minimum_severity", 1.into()),
            ("notifications_disabled_classifications", "HINT".into()),
            ("timeout", 1.into()),
        ] {
            let extra = map([(key, value)]);
            for (tag, fields) in [
                (BEGIN, vec![extra.clone()]),
                (RUN, vec!["CREATE ()".into(), map([]), extra]),
            ] {
                let failure = bolt.ask(tag, &fields).unwrap_err();
                assert!(
                    last_word(&failure) == "Invalid" && failure.message.contains(key),
                    "{failure:?}"
                );
            }
            bolt.query_with("RETURN 1", map([(key, Value::Null)])).unwrap();
        }
        for key in ["db", "imp_user", "mode"] {
            let failure = bolt
                .ask(ROUTE, &[map([]), Value::Null, map([(key, 1.into())])])
                .unwrap_err();
            assert!(failure.message.contains(key), "{failure:?}");
        }
        let foreign = bolt.ask(ROUTE, &[map([]), list("FB:kcwQ"), map([])]).unwrap_err();
        assert_eq!(last_word(&foreign), "InvalidBookmark");
        for (tag, entry) in [(PULL, ("qid", "0".into())), (DISCARD, ("rows", 1.into()))] {
            bolt.ask(RUN, &["RETURN 1".into(), map([]), map([])]).unwrap();
            let failure = bolt.ask(tag, &[map([("n", 1.into()), entry])]).unwrap_err();
            assert_eq!(last_word(&failure), "Invalid");
        }
        for (key, value) in [
            ("user_agent", 1.into()),
            ("routing", 1.into()),
            ("patch_bolt", "utc".into()),
            ("credentials", "secret".into()),
        ] {
            let failure = Bolt::try_connect(cluster.bolt(1), map([(key, value)])).err().unwrap();
            assert!(failure.message.contains(key), "{failure:?}");
        }
        let mut greeted = Bolt::open(cluster.bolt(1));
        greeted.ask(HELLO, &[map([])]).unwrap();
        let failure = greeted
            .try_ask(LOGON, &[map([("password", "secret".into())])])
            .unwrap_err();
        assert_eq!(failure.message, r#"LOGON has no field "password""#);
    });
}

#[test]
fn a_statement_may_repeat_the_options_of_its_transaction_but_not_change_them() {
    run(async {
        let cluster = Cluster::of(1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        let timeout = || ("tx_timeout", 30_000.into());
        let mut run_inside = |extra| {
            bolt.ask(BEGIN, &[map([timeout()])]).unwrap();
            bolt.ask(RUN, &["RETURN 1".into(), map([]), extra])?;
            bolt.ask(COMMIT, &[])
        };
        run_inside(map([timeout(), ("db", "Neo4j".into()), ("mode", "r".into())])).unwrap();
        for entry in [
            ("db", "system".into()),
            ("imp_user", "ada".into()),
            ("tx_timeout", 1.into()),
            ("tx_metadata", map([("kotoba.asOf", 1.into())])),
        ] {
            let failure = run_inside(map([entry])).unwrap_err();
            assert!(failure.message.contains("only when it begins"), "{failure:?}");
        }
    });
}

#[test]
fn a_new_driver_is_told_the_version_the_address_and_the_place_of_an_error() {
    run(async {
        let cluster = Cluster::of(1).await;
        let mut bolt = Bolt::open_by_manifest(cluster.bolt(1), kotoba_bolt::Version(5, 8));
        assert_eq!(bolt.ask(HELLO, &[map([])]).unwrap().1["protocol_version"], "5.8".into());
        let (_, answer) = bolt.ask(LOGON, &[map([("scheme", "none".into())])]).unwrap();
        assert_eq!(answer["advertised_address"], Value::String(cluster.bolt(1).to_string()));

        bolt.send(RUN, &["RETURN 1,\n ' (line 9, é😀' +  x".into(), map([]), map([])]);
        let (_, fields) = kotoba_bolt::unpack_message(&bolt.receive().unwrap()).unwrap();
        let position = map([("line", 2.into()), ("column", 20.into()), ("offset", 29.into())]);
        let expected = map([("_classification", "CLIENT_ERROR".into()), ("_position", position)]);
        let [Value::Map(failure)] = &fields[..] else {
            panic!("{fields:?}");
        };
        assert_eq!(failure["diagnostic_record"], expected);
    });
}
