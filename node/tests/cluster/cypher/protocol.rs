//! Bolt's states, results in portions, interrupts, and clients that send what they should not.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::{Duration, Instant};

use kotoba_graph::value::{Date, Value};
use kotoba_harness::bolt::{BEGIN, Bolt, COMMIT, DISCARD, HELLO, PULL, RESET, RUN, last_word, map, rows_text};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::wait::{ensure, run, until};

const ENDLESS: &str = "UNWIND range(1, 9223372036854775807) AS i RETURN count(*)";

fn statement(text: &str) -> [Value; 3] {
    [text.into(), map([]), map([])]
}

fn rows(count: i64) -> [Value; 1] {
    [map([("n", count.into())])]
}

#[test]
fn results_come_in_portions_and_several_of_a_transaction_are_open() {
    run(async {
        let cluster = Cluster::of(1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        bolt.begin();
        bolt.ask(
            RUN,
            &statement("UNWIND range(1, 5) AS i OPTIONAL MATCH (n:Late) RETURN i, n"),
        )
        .unwrap();
        let (first, metadata) = bolt.ask(PULL, &rows(2)).unwrap();
        assert_eq!(
            (rows_text(&first).as_str(), &metadata["has_more"]),
            ("1, null; 2, null", &true.into())
        );
        assert_eq!(bolt.ask(RUN, &statement("CREATE (:Late)")).unwrap().1["qid"], 1.into());
        let (_, summary) = bolt.ask(DISCARD, &rows(-1)).unwrap();
        assert_eq!(summary["type"], "w".into());
        assert_eq!(
            summary["stats"],
            map([
                ("contains-updates", true.into()),
                ("labels-added", 1.into()),
                ("nodes-created", 1.into())
            ])
        );
        let (rest, _) = bolt.ask(PULL, &[map([("n", (-1).into()), ("qid", 0.into())])]).unwrap();
        assert_eq!(rows_text(&rest), "3, null; 4, null; 5, null");
        // Its rows are never asked for.
        bolt.ask(RUN, &statement("CREATE (:Late) RETURN 1")).unwrap();
        bolt.ask(COMMIT, &[]).unwrap();
        assert_eq!(bolt.query("MATCH (n:Late) RETURN count(n)"), "2");
    });
}

#[test]
fn explain_gives_the_type_and_the_variables_of_a_statement_in_a_read_only_transaction() {
    run(async {
        let cluster = Cluster::of(1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        for (text, statement_type, identifiers) in [
            ("EXPLAIN MATCH (n) RETURN count(n) AS count", "r", &["count"][..]),
            (
                "EXPLAIN MATCH (n)-[r]->() WITH n.x AS x RETURN x",
                "r",
                &["n", "r", "x"],
            ),
            ("EXPLAIN MATCH (n) DELETE n", "w", &["n"]),
            ("EXPLAIN CREATE (n) RETURN n", "rw", &["n"]),
            ("EXPLAIN CREATE INDEX FOR (n:A) ON (n.x)", "s", &[]),
        ] {
            bolt.ask(RUN, &[text.into(), map([]), map([("mode", "r".into())])])
                .unwrap();
            let (_, summary) = bolt.ask(PULL, &rows(-1)).unwrap();
            assert_eq!(summary["type"], statement_type.into(), "{text}");
            let Value::Map(plan) = &summary["plan"] else {
                panic!("{text}: {summary:?}");
            };
            let expected = identifiers.iter().map(|name| Value::from(*name)).collect();
            assert_eq!(plan["identifiers"], Value::List(expected), "{text}");
        }
        assert_eq!(bolt.query("MATCH (n) RETURN count(n)"), "0");
    });
}

#[test]
fn behind_a_failure_all_is_ignored_until_a_reset_and_nothing_is_committed() {
    run(async {
        let cluster = Cluster::of(1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        bolt.begin();
        assert_eq!(bolt.query("CREATE (:Lost)"), "");
        bolt.send(RUN, &statement("RETURN 1 / 0"));
        bolt.send(PULL, &rows(-1));
        bolt.send(COMMIT, &[]);
        let answers = [(); 3].map(|()| {
            bolt.answer()
                .map_or_else(|failure| last_word(&failure), |_| String::new())
        });
        assert_eq!(answers, ["", "ArithmeticError", "IGNORED"]);
        bolt.ask(RESET, &[]).unwrap();
        assert_eq!(bolt.query("MATCH (n) RETURN count(n)"), "0");
        for (text, extra, expected) in [
            ("CREATE ()", map([("mode", "r".into())]), "AccessMode"),
            ("RETURN 1", map([("db", "other".into())]), "DatabaseNotFound"),
            (
                "RETURN 1",
                map([("bookmarks", Value::List(vec!["FB:kcwQ".into()]))]),
                "InvalidBookmark",
            ),
            (
                "MATCH (n) RETURN n",
                map([("bookmarks", Value::List(vec!["kotoba:9000000000000000000".into()]))]),
                "InvalidBookmark",
            ),
            (
                ENDLESS,
                map([("tx_timeout", 50.into())]),
                "TransactionTimedOutClientConfiguration",
            ),
            ("RETURN $day", map([]), "ArgumentError"),
            ("RETURN range(1, 100000000)", map([]), "TransactionOutOfMemoryError"),
        ] {
            let ran = bolt.ask(
                RUN,
                &[text.into(), map([("day", Value::Date(Date { days: i64::MAX }))]), extra],
            );
            assert_eq!(
                last_word(&ran.and_then(|_| bolt.ask(PULL, &rows(-1))).unwrap_err()),
                expected,
                "{text}"
            );
        }
    });
}

#[test]
fn a_runaway_statement_holds_up_no_other_and_ends_with_a_reset_or_with_its_client() {
    run(async {
        let cluster = Cluster::of(1).await;
        let budget = cluster.host(1).process.admission.long_queries.clone();
        let is_used = |wanted: bool| {
            until("the budget", move || {
                std::future::ready(ensure((budget.usage().used > 0) == wanted, String::new))
            })
        };
        let mut greedy = [(); 3].map(|()| Bolt::connect(cluster.bolt(1)));
        for bolt in &mut greedy {
            bolt.ask(RUN, &statement(ENDLESS)).unwrap();
            bolt.send(PULL, &rows(-1));
        }
        is_used.clone()(true).await;
        let mut good = Bolt::connect(cluster.bolt(1));
        (0..20).for_each(|_| assert_eq!(good.query("CREATE (n:Good) RETURN labels(n)"), "['Good']"));
        let ([mut reset, gone, also_gone], began) = (greedy, Instant::now());
        reset.send(RESET, &[]);
        assert_eq!(last_word(&reset.answer().unwrap_err()), "Terminated");
        reset.answer().unwrap();
        assert_eq!(reset.query("RETURN 1"), "1");
        drop((gone, also_gone));
        is_used(false).await;
        assert!(began.elapsed() < Duration::from_secs(10), "they ran into their timeout");
    });
}

#[test]
fn garbage_and_floods_end_their_connection_or_their_request_and_nothing_else() {
    run(async {
        let cluster = Cluster::of(1).await;
        let (mut browser, mut answer) = (TcpStream::connect(cluster.bolt(1)).unwrap(), [0; 12]);
        browser
            .write_all(b"GET / HTTP/1.1\r\nhost: a\r\n\r\n")
            .and_then(|()| browser.read_exact(&mut answer))
            .unwrap();
        assert_eq!(&answer, b"HTTP/1.1 400");

        let mut early = Bolt::open(cluster.bolt(1));
        early.send(RUN, &statement("CREATE ()"));
        assert_eq!(
            [(); 2].map(|()| last_word(&early.answer().unwrap_err())),
            ["Invalid", "CLOSED"]
        );
        let mut large = Bolt::open(cluster.bolt(1));
        large.send(HELLO, &[map([("user_agent", Value::String("x".repeat(70_000)))])]);
        assert_eq!(large.answer().unwrap_err().code, "CLOSED");

        let mut bolt = Bolt::connect(cluster.bolt(1));
        let nested = (0..100).fold(Value::Null, |inner, _| Value::List(vec![inner]));
        for (value, words) in [
            (nested, "nest deeper"),
            (Value::Bytes(vec![0; 65 << 20]), "at most 67108864 bytes"),
            (Value::List(vec![map([]); 500_000]), "too many values"),
        ] {
            let failure = bolt.ask(BEGIN, &[map([("x", value)])]).unwrap_err();
            assert!(failure.message.contains(words), "{failure:?}");
        }
        assert_eq!(bolt.query("MATCH (n) RETURN count(n)"), "0");
    });
}
