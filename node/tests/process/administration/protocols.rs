//! Requests that are mistaken, forgotten or slow, over the Query API and Bolt.

use std::io::{BufRead, BufReader, Read, Write};

use kotoba_harness::bolt::{Bolt, COMMIT, HELLO, PULL, ROLLBACK, RUN, last_word, map};
use kotoba_harness::request::connect;
use kotoba_harness::wait::{ensure, run, until};
use serde_json::json;

use super::{JSON, QUERY, Site};

#[test]
fn the_query_api_refuses_unknown_keys() {
    run(async {
        let site = Site::open().await;
        let answer = site.post("", "", json!({"statement": "CREATE ()", "accesMode": "READ"}));
        assert!(answer.status == 400 && answer.body.to_string().contains("accesMode"));
        assert_eq!(site.post("/tx", "", json!({"query": "CREATE ()"})).status, 400);
        assert_eq!(
            site.post("", "", json!({"statement": "RETURN 1", "txMetadata": {"app": "shop"}}))
                .status,
            202
        );
        assert_eq!(site.count(), "0");
    });
}

#[test]
fn the_query_api_refuses_an_integer_that_it_would_round() {
    run(async {
        let site = Site::open().await;
        for (value, status) in [
            ("9223372036854775808", 400),
            ("[-100000000000000000000000]", 400),
            ("[9223372036854775807, -9223372036854775808]", 202),
            ("[100000000000000000000.0, 0.100000000000000000000, 1e30]", 202),
            (r#""\" 100000000000000000000""#, 202),
        ] {
            let body = format!(r#"{{"statement": "RETURN $a", "parameters": {{"a": {value}}}}}"#);
            assert_eq!(site.post("", "", body).status, status, "{value}");
        }
    });
}

#[test]
fn the_query_api_answers_in_the_preferred_format() {
    run(async {
        let site = Site::open().await;
        let statement = json!({"statement": "RETURN datetime('2020-01-01T12:00Z')"});
        let accepting = |types: &str| site.post("", &format!("accept: {types}\r\n"), &statement);
        for types in [
            "application/json, application/vnd.neo4j.query;q=0.1",
            "text/html, */*; q=.2",
            "text/plain",
        ] {
            assert_eq!(accepting(types).body["data"]["values"][0][0], "2020-01-01T12:00:00Z");
        }
        assert!(
            accepting("application/vnd.neo4j.query.v1.0, application/json")
                .head
                .contains("vnd.neo4j.query")
        );
        assert_eq!(accepting("application/vnd.neo4j.query.v1.9+jsonl").status, 406);
    });
}

#[test]
fn a_client_that_forgets_to_commit_leaves_transactions_to_others() {
    run(async {
        let site = Site::open().await;
        let mut connection = BufReader::new(connect(site.member.ports.http));
        let request = format!("{QUERY}/tx HTTP/1.1\r\nhost: localhost\r\n{JSON}content-length: 0\r\n\r\n");
        for _ in 0..1_000 {
            connection.get_mut().write_all(request.as_bytes()).unwrap();
            // Every answer has one object inside another.
            connection.skip_until(b'}').unwrap();
            connection.skip_until(b'}').unwrap();
        }
        assert_eq!(site.post("/tx", "", "").status, 202);
        assert!((0..1_000).any(|_| site.post("/tx", "", "").status == 503));
        Bolt::connect(site.bolt).begin();
    });
}

#[test]
fn a_driver_is_told_how_long_to_wait_and_gets_empty_chunks_meanwhile() {
    run(async {
        let site = Site::open().await;
        let (_, hello) = Bolt::open(site.bolt).ask(HELLO, &[map([])]).unwrap();
        assert_eq!(hello["hints"], map([("connection.recv_timeout_seconds", 120.into())]));
        let mut bolt = Bolt::connect(site.bolt);
        let endless = "UNWIND range(1, 100000000000) AS i RETURN count(i)";
        bolt.ask(RUN, &[endless.into(), map([]), map([])]).unwrap();
        bolt.send(PULL, &[map([("n", 1.into())])]);
        let mut length = [1; 2];
        bolt.stream.read_exact(&mut length).unwrap();
        assert_eq!(length, [0, 0]);
    });
}

#[test]
fn messages_that_the_bolt_specification_forbids_fail() {
    run(async {
        let site = Site::open().await;
        for tag in [COMMIT, ROLLBACK] {
            let mut bolt = Bolt::connect(site.bolt);
            bolt.ask(RUN, &["RETURN 1".into(), map([]), map([])]).unwrap();
            assert_eq!(
                last_word(&bolt.ask(PULL, &[map([("n", 0.into())])]).unwrap_err()),
                "Invalid"
            );
            bolt.send(tag, &[]);
            assert_eq!(last_word(&bolt.answer().unwrap_err()), "Invalid");
            assert_eq!(bolt.answer().unwrap_err().code, "CLOSED");
        }
    });
}

#[test]
fn a_timeout_stops_a_long_match_and_a_long_sort() {
    run(async {
        let site = Site::open().await;
        let mut bolt = Bolt::connect(site.bolt);
        let text = "WITH reduce(s = 'é ', i IN range(1, 20) | s + s) AS s";
        for statement in [
            format!(r"{text} RETURN s =~ '.*\\b.{{600}}x'"),
            "WITH range(1, 1000000) AS l UNWIND range(1, 5000) AS i RETURN i ORDER BY l, i % 7".to_owned(),
        ] {
            bolt.ask(
                RUN,
                &[statement.as_str().into(), map([]), map([("tx_timeout", 1_000.into())])],
            )
            .unwrap();
            let failure = bolt.ask(PULL, &[map([("n", 1.into())])]).unwrap_err();
            assert_eq!(last_word(&failure), "TransactionTimedOutClientConfiguration");
            // The thread of a statement holds its share of the budget until it has stopped.
            until("the end of the work", || async {
                let used = site
                    .member
                    .metric(r#"kotoba_admission_used_ratio{budget="long_queries"}"#)
                    .await;
                ensure(used == 0.0, || statement.clone())
            })
            .await;
        }
        assert_eq!(
            bolt.query(&format!("{text} RETURN s =~ '(é )*', s =~ '.*x'")),
            "true, false"
        );
        let sorted = format!("{text} UNWIND range(1, 31) AS i WITH i ORDER BY s, i % 10 DESC RETURN collect(i)[..5]");
        assert_eq!(bolt.query(&sorted), "[9, 19, 29, 8, 18]");
    });
}
