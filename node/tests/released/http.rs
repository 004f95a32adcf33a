//! The HTTP routes, functions and procedures of released builds are still there.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use kotoba_harness::request::{Answer, send};
use kotoba_harness::wait::run;
use serde_json::{Value, json};

use crate::cluster::Cluster;
use crate::lists::nothing_is_missing;
use crate::releases::{folder, this_build};
use crate::scripts::fields;

const QUERY: &str = "/db/neo4j/query/v2";
const TRANSACTIONS: &str = "/db/neo4j/tx";
const PLAIN: &str = "content-type: application/json\r\n";
pub const TYPED: &str = "content-type: application/json\r\naccept: application/vnd.neo4j.query\r\n";
const PAGES: [&str; 4] = ["/", "/livez", "/readyz", "/metrics"];

#[test]
fn every_route_function_and_procedure_of_released_builds_is_still_there() {
    run(async {
        let cluster = Cluster::of(&this_build()).await;
        cluster.member(0).ready().await;
        let address = cluster.ports[0].http;
        nothing_is_missing(&folder(), "http.txt", &routes(address));
        nothing_is_missing(&folder(), "cypher.txt", &functions_and_procedures(address));
    });
}

/// The status of each route, and the fields of its JSON.
fn routes(address: SocketAddr) -> BTreeSet<String> {
    let mut facts = BTreeSet::new();
    for path in PAGES {
        let status = send(address, &format!("GET {path}"), "", "").status;
        facts.insert(format!("GET {path}: status {status}"));
    }
    let mut ask = |case: &str, line: &str, id: &str, headers: &str, body: &Value| -> Answer {
        let answer = send(address, &line.replace("{id}", id), headers, &body.to_string());
        facts.insert(format!("{line}, {case}: status {}", answer.status));
        fields(&format!("{line}, {case}: "), &answer.body, &mut facts);
        answer
    };
    let write = json!({
        "statement": "CREATE p = (a:Person {name: $name})-[k:KNOWS {since: 1833}]->() RETURN a, k, p",
        "parameters": {"name": "Ada"},
        "includeCounters": true,
    });
    let post = format!("POST {QUERY}");
    ask("plain", &post, "", PLAIN, &write);
    ask("typed", &post, "", TYPED, &write);
    ask("syntax error", &post, "", PLAIN, &json!({"statement": "nonsense"}));
    for end in [format!("{post}/tx/{{id}}/commit"), format!("DELETE {QUERY}/tx/{{id}}")] {
        let begun = ask("plain", &format!("{post}/tx"), "", PLAIN, &write);
        let id = begun.body["transaction"]["id"].as_str().unwrap();
        ask("plain", &format!("{post}/tx/{{id}}"), id, PLAIN, &write);
        ask("plain", &end, id, PLAIN, &json!({}));
        ask("ended", &end, id, PLAIN, &json!({}));
    }
    let values = json!({"statement": "RETURN vector([1], 1, INTEGER8) AS vector, uuid() AS id"});
    for version in ["v1.1", "v1.2"] {
        let headers = format!("{PLAIN}accept: application/vnd.neo4j.query.{version}\r\n");
        ask(version, &post, "", &headers, &values);
    }
    ask("no database", "POST /db/missing/query/v2", "", PLAIN, &write);

    ask("discovery", "GET /", "", "accept: application/json\r\n", &json!({}));
    let statements = json!({"statements": [{
        "statement": write["statement"],
        "parameters": write["parameters"],
        "includeStats": true,
        "resultDataContents": ["row", "graph"],
    }]});
    let nonsense = json!({"statements": [{"statement": "nonsense"}]});
    let nothing = json!({"statements": []});
    let post = format!("POST {TRANSACTIONS}");
    ask("plain", &format!("{post}/commit"), "", PLAIN, &statements);
    ask("syntax error", &format!("{post}/commit"), "", PLAIN, &nonsense);
    for end in [format!("{post}/{{id}}/commit"), format!("DELETE {TRANSACTIONS}/{{id}}")] {
        let begun = ask("plain", &post, "", PLAIN, &statements);
        let id = begun.body["commit"].as_str().unwrap().rsplit('/').nth(1).unwrap();
        ask("plain", &format!("{post}/{{id}}"), id, PLAIN, &statements);
        ask("plain", &end, id, PLAIN, &nothing);
        ask("ended", &end, id, PLAIN, &nothing);
    }
    facts
}

fn functions_and_procedures(address: SocketAddr) -> BTreeSet<String> {
    let rows_of = |statement: &str| -> Vec<Value> {
        let body = json!({"statement": statement}).to_string();
        let answer = send(address, &format!("POST {QUERY}"), PLAIN, &body).body;
        let rows = answer["data"]["values"].as_array();
        rows.unwrap_or_else(|| panic!("{statement}: {answer}")).clone()
    };
    let functions = rows_of("SHOW FUNCTIONS YIELD name").into_iter();
    let mut facts = BTreeSet::from_iter(functions.map(|row| format!("function {}", row[0].as_str().unwrap())));
    for row in rows_of("SHOW PROCEDURES YIELD name, argumentDescription, returnDescription") {
        let [inputs, columns] = [&row[1], &row[2]].map(|fields| {
            let fields = fields.as_array().unwrap().iter();
            Vec::from_iter(fields.map(|field| field["name"].as_str().unwrap()))
        });
        // A procedure may gain columns and optional arguments at their ends, so each beginning that a caller can use is a fact.
        let arguments = row[1].as_array().unwrap().iter();
        let optional = arguments.rev().take_while(|field| field.get("default").is_some());
        for given in inputs.len() - optional.count()..=inputs.len() {
            let call = format!("procedure {}({})", row[0].as_str().unwrap(), inputs[..given].join(", "));
            for length in columns.len().min(1)..=columns.len() {
                facts.insert(format!("{call} :: ({})", columns[..length].join(", ")));
            }
        }
    }
    facts
}
