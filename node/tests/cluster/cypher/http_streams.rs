//! Answers of the HTTP APIs that are sent while their statement runs.

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::request::{Answer, connect, send};
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{ensure, run, until};
use serde_json::{Value, json};

use super::http::{JSON, QUERY, post};

const LINES: &str = "application/jsonl";
const TYPED_LINES: &str = "application/vnd.neo4j.query.v1.1+jsonl";
/// This returns 20 MB and some short rows, and then divides by `$last`.
const LARGE: &str =
    "UNWIND range(1, 5000) AS i RETURN CASE WHEN i <= 200 THEN $text WHEN i = 5000 THEN 1 / $last END AS x";
const OTHER_TRANSACTIONS: &str =
    "SHOW TRANSACTIONS YIELD currentQuery WHERE currentQuery STARTS WITH 'UNWIND' RETURN count(*)";

fn large(last: i64) -> Value {
    json!({"statement": LARGE, "parameters": {"text": "x".repeat(100_000), "last": last}})
}

fn post_accepting(http: SocketAddr, media_type: &str, path: &str, body: Value) -> Answer {
    let headers = format!("{JSON}accept: {media_type}\r\n");
    send(http, &format!("{QUERY}{path}"), &headers, &body.to_string())
}

/// Returns the names and the bodies of the events.
fn events(answer: &Answer) -> (Vec<String>, Vec<Value>) {
    let event = |mut event: Value| (event["$event"].as_str().unwrap().to_owned(), event["_body"].take());
    match &answer.body {
        Value::String(text) => text.lines().map(|line| event(line.parse().unwrap())).unzip(),
        only => [event(only.clone())].into_iter().unzip(),
    }
}

#[test]
fn json_lines_have_a_header_the_records_and_a_summary_or_an_error() {
    run(async {
        let cluster = Cluster::of(1).await;
        let http = cluster.host(1).addresses.http;
        let two = json!({"statement": "UNWIND [1, 2] AS a RETURN a"});
        let answer = post_accepting(http, LINES, "", two.clone());
        let (names, bodies) = events(&answer);
        assert_eq!(names, ["Header", "Record", "Record", "Summary"]);
        assert_eq!(bodies[..3], [json!({"fields": ["a"]}), json!([1]), json!([2])]);
        assert!(answer.status == 202 && bodies[3]["bookmarks"].is_array());

        let answer = post_accepting(http, TYPED_LINES, "/tx", two);
        let (_, bodies) = events(&answer);
        assert!(answer.head.contains(TYPED_LINES), "{}", answer.head);
        assert_eq!(bodies[1], json!([{"$type": "Integer", "_value": "1"}]));
        let commit = format!("/tx/{}/commit", bodies[3]["transaction"]["id"].as_str().unwrap());
        assert_eq!(
            events(&post_accepting(http, LINES, &commit, json!({}))).0,
            ["Header", "Summary"]
        );
        let ended = post_accepting(http, LINES, &commit, json!({}));
        assert_eq!((ended.status, events(&ended).0), (404, vec!["Error".to_owned()]));

        let late = json!({"statement": "UNWIND range(5000, 0, -1) AS i RETURN 1 / i"});
        let answer = post_accepting(http, LINES, "", late.clone());
        let (names, bodies) = events(&answer);
        assert_eq!(
            (answer.status, &*names[1], &*names[names.len() - 1]),
            (202, "Record", "Error")
        );
        assert_eq!(
            bodies[names.len() - 1][0]["code"],
            "Neo.ClientError.Statement.ArithmeticError"
        );
        assert_eq!(post(http, "", late).status, 400);
        let newer = post_accepting(http, "application/vnd.neo4j.query.v1.9", "", json!({}));
        assert_eq!(newer.status, 406);
    });
}

#[test]
fn a_large_answer_is_complete_or_ends_with_its_error() {
    run(async {
        let cluster = Cluster::of(1).await;
        let http = cluster.host(1).addresses.http;
        let whole = post(http, "", large(1));
        assert_eq!((whole.status, &whole.body["data"]["values"][4999]), (202, &json!([1])));
        assert!(whole.body["bookmarks"].is_array() && whole.body["errors"].is_null());

        let begun = post(http, "/tx", json!({"statement": "CREATE ()"})).body;
        let path = format!("/tx/{}", begun["transaction"]["id"].as_str().unwrap());
        let failed = post(http, &path, large(0));
        assert_eq!(failed.status, 202);
        assert_eq!(
            failed.body["errors"][0]["code"],
            "Neo.ClientError.Statement.ArithmeticError"
        );
        assert!(failed.body["transaction"].is_null());
        assert_eq!(post(http, &format!("{path}/commit"), json!({})).status, 404);

        let statements = json!({"statements": [large(0)]}).to_string();
        let older = send(http, "POST /db/neo4j/tx/commit", JSON, &statements).body;
        assert!(older["results"][0]["data"].as_array().unwrap().len() >= 200);
        assert_eq!(older["errors"][0]["code"], "Neo.ClientError.Statement.ArithmeticError");
    });
}

/// Asks for a terabyte, and reads only the status.
fn begin_endless_answer(http: SocketAddr) -> TcpStream {
    let statement = "UNWIND range(1, 10000000) AS i RETURN $text";
    let body = json!({"statement": statement, "parameters": {"text": "x".repeat(100_000)}}).to_string();
    let length = body.len();
    let mut stream = connect(http);
    let head = format!("{QUERY} HTTP/1.1\r\nhost: {http}\r\n{JSON}accept: {LINES}\r\ncontent-length: {length}");
    stream.write_all(format!("{head}\r\n\r\n{body}").as_bytes()).unwrap();
    let mut status = [0; 12];
    stream.read_exact(&mut status).unwrap();
    assert_eq!(&status, b"HTTP/1.1 202");
    stream
}

#[test]
fn a_client_that_stops_reading_holds_little_memory_and_loses_its_statement() {
    simulate(async {
        let cluster = Cluster::of(1).await;
        let http = cluster.host(1).addresses.http;
        let buffers = cluster.host(1).process.admission.buffers.clone();
        let has_running = async |expected: &str| {
            let count = Bolt::connect(cluster.bolt(1)).query(OTHER_TRANSACTIONS);
            ensure(count == expected, || count.clone())
        };
        drop(begin_endless_answer(http));
        until("the end of the abandoned statement", || has_running("0")).await;

        let mut stalled = begin_endless_answer(http);
        // The time is virtual.
        tokio::time::sleep(Duration::from_secs(45)).await;
        has_running("1").await.unwrap();
        assert!(buffers.usage().used < 1 << 20);
        until("the end of the stalled statement", || has_running("0")).await;
        assert_eq!(buffers.usage().used, 0);
        let mut rest = Vec::new();
        let _ = stalled.read_to_end(&mut rest);
        assert!(rest.len() < 2 << 20 && !rest.ends_with(b"\r\n0\r\n\r\n"));
    });
}
