//! The graph on the HTTP port: the Query API, WebSockets, and which pages may use them.

use std::net::{SocketAddr, TcpStream};

use kotoba_bolt::{MAGIC, Version};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::request::{Answer, connect, send};
use kotoba_harness::wait::run;
use serde_json::{Value, json};
use tokio_tungstenite::tungstenite::client::IntoClientRequest;
use tokio_tungstenite::tungstenite::{self, Message, WebSocket};

pub const QUERY: &str = "POST /db/neo4j/query/v2";
pub const JSON: &str = "content-type: application/json\r\n";

pub fn post(address: SocketAddr, path: &str, body: Value) -> Answer {
    send(address, &format!("{QUERY}{path}"), JSON, &body.to_string())
}

fn count(address: SocketAddr) -> Value {
    post(address, "", json!({"statement": "MATCH (n) RETURN count(n)"})).body["data"]["values"][0][0].take()
}

#[test]
fn a_statement_is_answered_in_plain_or_typed_json() {
    run(async {
        let cluster = Cluster::of(1).await;
        let http = cluster.host(1).addresses.http;
        let statement =
            "CREATE p = (a:Person {name: $name})-[:KNOWS {since: date('1833-06-05')}]->() RETURN a, p, elementId(a)";
        let answer = post(
            http,
            "",
            json!({"statement": statement, "parameters": {"name": "<Ada>"}, "includeCounters": true}),
        );
        let (body, row) = (&answer.body, &answer.body["data"]["values"][0]);
        assert_eq!(
            (answer.status, &body["data"]["fields"]),
            (202, &json!(["a", "p", "elementId(a)"])),
            "{body}"
        );
        assert_eq!(
            row[0],
            json!({"elementId": row[2], "labels": ["Person"], "properties": {"name": "<Ada>"}})
        );
        assert_eq!(
            (&row[1][1]["startNodeElementId"], &row[1][1]["properties"]["since"]),
            (&row[2], &json!("1833-06-05"))
        );
        assert_eq!(
            (&body["counters"]["nodesCreated"], &body["queryType"]),
            (&json!(2), &json!("rw"))
        );

        let typed = "content-type: application/vnd.neo4j.query\r\naccept: application/vnd.neo4j.query.v1.1\r\n";
        let day = json!({"$type": "Date", "_value": "1815-12-10"});
        let asked =
            json!({"statement": "RETURN $day.year", "parameters": {"day": day}, "bookmarks": body["bookmarks"]});
        let year = send(http, QUERY, typed, &asked.to_string()).body["data"]["values"].take();
        assert_eq!(year, json!([[{"$type": "Integer", "_value": "1815"}]]));
        let plan = post(http, "", json!({"statement": "PROFILE MATCH (n) RETURN n"})).body;
        assert_eq!(plan["profiledQueryPlan"]["records"], 2, "{plan}");
        assert!(plan["resultAvailableAfter"].as_u64().unwrap() <= plan["resultConsumedAfter"].as_u64().unwrap());
        let document = json!({"statement": "RETURN size($text)", "parameters": {"text": "{},".repeat(400_000)}});
        assert_eq!(post(http, "", document).body["data"]["values"], json!([[1_200_000]]));
    });
}

#[test]
fn a_transaction_spans_requests_and_ends_with_its_first_failure() {
    run(async {
        let cluster = Cluster::of(1).await;
        let (http, create) = (cluster.host(1).addresses.http, || json!({"statement": "CREATE ()"}));
        let begin = || {
            format!(
                "/tx/{}",
                post(http, "/tx", create()).body["transaction"]["id"].as_str().unwrap()
            )
        };
        let [committed, rolled_back, failed] = [(); 3].map(|()| begin());
        assert!(post(http, &committed, create()).body["transaction"]["expires"].is_string());
        assert_eq!(count(http), 0);
        assert_eq!(
            send(http, &format!("DELETE /db/neo4j/query/v2{rolled_back}"), "", "").status,
            200
        );
        assert_eq!(post(http, &failed, json!({"statement": "RETURN 1 / 0"})).status, 400);
        let commit = |path: &String| send(http, &format!("{QUERY}{path}/commit"), "", "").status;
        assert_eq!(
            [&committed, &committed, &rolled_back, &failed].map(commit),
            [202, 404, 404, 404]
        );
        assert_eq!(count(http), 2);
    });
}

#[test]
fn bad_and_endless_requests_are_refused_with_their_cause() {
    run(async {
        let cluster = Cluster::of(1).await;
        let http = cluster.host(1).addresses.http;
        let endless = "UNWIND range(1, 100000) AS a UNWIND range(1, 100000) AS b RETURN count(*)";
        for (body, cause) in [
            (json!({"statement": "RETRUN 1"}).to_string(), "line 1, column 1"),
            (
                json!({"statement": "CREATE ()", "accessMode": "Read"}).to_string(),
                "is read-only",
            ),
            (
                json!({"statement": endless, "maxExecutionTime": 1}).to_string(),
                "TimedOut",
            ),
            (json!({}).to_string(), "no statement"),
            (json!({"query": "RETURN 1"}).to_string(), "unknown field `query`"),
            (json!({"statement": 1}).to_string(), "expected a string"),
            (
                format!(r#"{{"parameters": {{"a": {}"#, "[".repeat(100_000)),
                "recursion limit",
            ),
            ("{},".repeat(400_000), "too many values"),
            (" ".repeat((16 << 20) + 1), "at most 16777216 bytes"),
        ] {
            let answer = send(http, QUERY, JSON, &body);
            assert!(
                answer.status == 400 && answer.body.to_string().contains(cause),
                "{cause}: {}",
                answer.body
            );
        }
        let create = r#"{"statement": "CREATE ()"}"#;
        assert_eq!(send(http, QUERY, "content-type: text/plain\r\n", create).status, 400);
        assert_eq!(send(http, "POST /db/other/query/v2", JSON, create).status, 404);
        assert_eq!(count(http), 0);
    });
}

fn websocket(address: SocketAddr, origin: &str) -> Option<WebSocket<TcpStream>> {
    let mut request = format!("ws://{address}").into_client_request().unwrap();
    request.headers_mut().insert("origin", origin.parse().unwrap());
    tungstenite::client(request, connect(address))
        .ok()
        .map(|(socket, _)| socket)
}

#[test]
fn a_page_of_another_origin_or_under_a_rebound_name_reaches_nothing() {
    run(async {
        let cluster = Cluster::of(1).await;
        let (http, create) = (cluster.host(1).addresses.http, r#"{"statement": "CREATE ()"}"#);
        for headers in [
            "origin: https://other.example\r\n",
            "origin: http://rebound.example\r\nhost: rebound.example\r\n",
        ] {
            let answer = send(http, QUERY, &format!("{JSON}{headers}"), create);
            assert!(
                answer.status == 403 && !answer.head.contains("access-control"),
                "{}",
                answer.head
            );
            assert!(answer.body.to_string().contains("bolt.allowed_origins"));
        }
        assert_eq!(
            send(http, QUERY, &format!("{JSON}origin: http://{http}\r\n"), create).status,
            202
        );
        assert_eq!(count(http), 1);
        assert!(
            [http, cluster.bolt(1)]
                .iter()
                .all(|port| websocket(*port, "https://other.example").is_none())
        );
    });
}

#[test]
fn a_browser_gets_the_console_and_a_program_the_discovery_document() {
    run(async {
        let cluster = Cluster::of(1).await;
        let get = |headers| send(cluster.host(1).addresses.http, "GET /", headers, "");
        let page = get("accept: text/html,application/xhtml+xml,*/*;q=0.8\r\n");
        assert!(page.head.contains("content-security-policy: default-src 'none'"));
        for headers in ["", "accept: */*\r\n"] {
            assert!(get(headers).body["query"].is_string(), "{headers}");
        }
    });
}

#[test]
fn websockets_carry_bolt_in_any_pieces_and_leave_the_probes_their_connections() {
    run(async {
        let cluster = Cluster::of(1).await;
        let http = cluster.host(1).addresses.http;
        // More than the port of the probes has.
        let ports = std::iter::repeat_n(http, 200).chain([cluster.bolt(1)]);
        let mut sockets = Vec::from_iter(ports.map(|port| websocket(port, &format!("http://{port}")).unwrap()));
        assert_eq!(send(http, "GET /livez", "", "").status, 200);
        let version = Version(5, 4).to_bytes();
        for socket in &mut sockets {
            for piece in [MAGIC, version, [0; 4], [0; 4], [0; 4]].as_flattened().chunks(7) {
                socket.send(Message::binary(piece.to_vec())).unwrap();
            }
            assert_eq!(socket.read().unwrap(), Message::binary(version.to_vec()));
        }
        for (socket, message) in sockets
            .iter_mut()
            .zip([Message::text("text"), Message::binary(vec![0; 129 << 10])])
        {
            let _ = socket.send(message);
            let error = socket.read().unwrap_err();
            assert!(!matches!(&error, tungstenite::Error::Io(error) if error.kind() == std::io::ErrorKind::WouldBlock));
        }
    });
}
