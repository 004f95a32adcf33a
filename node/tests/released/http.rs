//! The HTTP routes, functions and procedures of released builds are still there.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use serde_json::{Value, json};

use crate::cluster::Cluster;
use crate::lists::nothing_is_missing;
use crate::releases::{folder, this_build};
use crate::request::{Answer, send};
use crate::scripts::fields;
use crate::wait::run;

pub const QUERY: &str = "/db/neo4j/query/v2";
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
    facts
}

fn functions_and_procedures(address: SocketAddr) -> BTreeSet<String> {
    let mut facts = BTreeSet::new();
    for statement in [
        "SHOW FUNCTIONS YIELD name RETURN 'function ' + name",
        "SHOW PROCEDURES YIELD signature RETURN 'procedure ' + signature",
    ] {
        let body = json!({"statement": statement}).to_string();
        let answer = send(address, &format!("POST {QUERY}"), PLAIN, &body).body;
        let rows = answer["data"]["values"].as_array();
        for row in rows.unwrap_or_else(|| panic!("{statement}: {answer}")) {
            facts.insert(row[0].as_str().unwrap().to_owned());
        }
    }
    facts
}
