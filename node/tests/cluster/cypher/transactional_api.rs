//! The transactional HTTP API and the discovery document, compared with the recorded answers of Neo4j 5.26.

use std::net::SocketAddr;

use kotoba_harness::cluster::Cluster;
use kotoba_harness::request::{Answer, send};
use kotoba_harness::wait::run;
use serde_json::{Value, json};

use crate::neo4j::Neo4j;

/// Each line is a request with its answer. `ID` in a path stands for the transaction that was begun last.
const RECORDED: &str = include_str!("transactional_api.jsonl");
const JSON: &str = "content-type: application/json\r\naccept: application/json\r\n";
const NEO4J_HTTP_PORT: u16 = 7474;
/// Only the types of these values are compared.
const OWN_VALUES: [&str; 17] = [
    "id",
    "elementId",
    "startNode",
    "endNode",
    "startNodeElementId",
    "endNodeElementId",
    "message",
    "commit",
    "expires",
    "lastBookmarks",
    "notifications",
    "root",
    "bolt_direct",
    "bolt_routing",
    "query",
    "transaction",
    "neo4j_version",
];

fn comparable(value: &Value) -> Value {
    let entry = |(key, value): (&String, &Value)| {
        let mut value = match value {
            Value::String(_) if OWN_VALUES.contains(&key.as_str()) => json!(""),
            Value::Number(_) if OWN_VALUES.contains(&key.as_str()) => json!(0),
            Value::Array(_) if OWN_VALUES.contains(&key.as_str()) => json!([]),
            Value::Object(_) if key == "root" => json!({}),
            other => comparable(other),
        };
        if let ("nodes" | "relationships", Some(entities)) = (key.as_str(), value.as_array_mut()) {
            entities.sort_by_key(Value::to_string);
        }
        (key.clone(), value)
    };
    match value {
        Value::Array(elements) => elements.iter().map(comparable).collect(),
        Value::Object(entries) => entries.iter().map(entry).collect(),
        other => other.clone(),
    }
}

fn check_recorded_answers(http: SocketAddr) {
    let mut id = String::new();
    for line in RECORDED.lines() {
        let case: Value = serde_json::from_str(line).unwrap();
        let text = |key: &str| case[key].as_str().unwrap_or_default();
        let request = text("request").replace("ID", &id);
        let answer = send(http, &request, &format!("{JSON}{}", text("headers")), text("body"));
        assert_eq!(
            (json!(answer.status), comparable(&answer.body)),
            (case["status"].clone(), comparable(&case["answer"])),
            "{request} {}",
            text("body")
        );
        if answer.status == 201 {
            let location = answer.body["commit"].as_str().unwrap().strip_suffix("/commit").unwrap();
            assert!(answer.head.to_lowercase().contains(&format!("location: {location}\r")));
            id = location
                .strip_prefix(&format!("http://{http}/db/neo4j/tx/"))
                .unwrap()
                .to_owned();
            id.parse::<i32>().unwrap();
        }
    }
}

fn commit(http: SocketAddr, statement: Value) -> Answer {
    let body = json!({"statements": [statement]}).to_string();
    send(http, "POST /db/neo4j/tx/commit", JSON, &body)
}

#[test]
fn the_answers_are_those_of_neo4j() {
    run(async {
        let cluster = Cluster::of(1).await;
        check_recorded_answers(cluster.host(1).addresses.http);
    });
}

#[test]
#[ignore = "starts Neo4j"]
fn real_neo4j_gives_the_recorded_answers() {
    let home = tempfile::tempdir().unwrap();
    if let Some(neo4j) = Neo4j::start("5.26.30", home.path()) {
        check_recorded_answers(SocketAddr::new(neo4j.bolt.ip(), NEO4J_HTTP_PORT));
    }
}

#[test]
fn a_graph_has_the_ends_of_its_relationships_on_every_page() {
    run(async {
        let cluster = Cluster::of(1).await;
        let statement = "UNWIND range(1, 600) AS i CREATE ({k: i})-[r:TO {k: i}]->({k: -i}) RETURN r";
        let asked = json!({"statement": statement, "resultDataContents": ["graph"]});
        let answer = commit(cluster.host(1).addresses.http, asked).body;
        let data = answer["results"][0]["data"].as_array().unwrap();
        assert_eq!((data.len(), &answer["errors"]), (600, &json!([])));
        for graph in data.iter().map(|datum| &datum["graph"]) {
            let (edge, nodes) = (&graph["relationships"][0], graph["nodes"].as_array().unwrap());
            let key = |entity: &Value| entity["properties"]["k"].as_i64().unwrap();
            let end = |name: &str| key(nodes.iter().find(|node| node["id"] == edge[name]).unwrap());
            assert_eq!([end("startNode"), -end("endNode")], [key(edge); 2]);
        }
    });
}

#[test]
fn what_is_not_offered_is_an_error_in_valid_json() {
    run(async {
        let cluster = Cluster::of(1).await;
        for (statement, words) in [
            (
                json!({"statement": "RETURN 1", "resultDataContents": ["rest"]}),
                "row and graph",
            ),
            (
                json!({"statement": "RETURN $a", "params": {"a": 1}}),
                "unknown field `params`",
            ),
        ] {
            let errors = commit(cluster.host(1).addresses.http, statement).body["errors"].to_string();
            assert!(errors.contains(words), "{errors}");
        }
    });
}
