//! The limits and the access mode of a database.

use std::sync::atomic::{AtomicU32, Ordering};

use kotoba_harness::bolt::{BEGIN, Bolt, COMMIT, PULL, RUN, last_word, map};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::graph::{create_node, find_nodes};
use kotoba_harness::wait::{ensure, run, until};

use super::{client_in, create, query_in, run_in};

const SHOWN: &str = "SHOW DATABASE shop YIELD access, options";

async fn with_shop(members: u64, settings: &str) -> (Cluster, Bolt) {
    let cluster = Cluster::of(members).await;
    create(&cluster, "shop").await;
    let mut bolt = Bolt::connect(cluster.bolt(1));
    run_in(&mut bolt, "system", &[&format!("ALTER DATABASE shop {settings}")]);
    (cluster, bolt)
}

/// Returns a connection with an open transaction, and the outcome of its first statement.
fn begin_in_shop(cluster: &Cluster, member: u64, statement: &str) -> (Bolt, String) {
    let mut bolt = Bolt::connect(cluster.bolt(member));
    bolt.ask(BEGIN, &[map([("db", "shop".into())])]).unwrap();
    let outcome = bolt.query(statement);
    (bolt, outcome)
}

#[test]
fn options_are_set_shown_and_removed_and_outlast_a_restart() {
    run(async {
        let (mut cluster, mut bolt) =
            with_shop(1, "SET OPTION maxTransactions 50 SET OPTION MAXMEMORYMIB 32 * 2").await;
        assert_eq!(
            bolt.query(SHOWN),
            "'read-write', {maxMemoryMib: 64, maxTransactions: 50}"
        );
        for (command, outcome) in [
            (
                "ALTER DATABASE shop REMOVE OPTION maxMemoryMib SET ACCESS READ ONLY WAIT",
                "",
            ),
            ("ALTER DATABASE absent IF EXISTS SET ACCESS READ ONLY", ""),
            ("CREATE DATABASE blog OPTIONS {maxEntities: 1}", ""),
            ("ALTER DATABASE absent SET ACCESS READ ONLY", "DatabaseNotFound"),
            ("ALTER DATABASE system SET ACCESS READ ONLY", "ArgumentError"),
            (
                "ALTER DATABASE shop SET OPTION maxEntities 5 SET OPTION maxNodes 5",
                "ArgumentError",
            ),
            ("ALTER DATABASE shop SET OPTION maxTransactions '5'", "ArgumentError"),
            (
                "ALTER DATABASE shop SET TOPOLOGY 3 PRIMARIES",
                "UnsupportedAdministrationCommand",
            ),
            (
                "CREATE OR REPLACE DATABASE shop OPTIONS {storeFormat: 'block'}",
                "ArgumentError",
            ),
            ("ALTER DATABASE shop", "SyntaxError"),
        ] {
            assert_eq!(query_in(&mut bolt, "system", command), outcome, "{command}");
        }
        cluster.restart(1).await;
        cluster.ready().await;
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        assert_eq!(bolt.query(SHOWN), "'read-only', {maxTransactions: 50}");
        assert_eq!(query_in(bolt, "blog", "CREATE (), ()"), "EntityLimitReached");
    });
}

#[test]
fn a_database_gets_no_more_transactions_than_its_limit_and_a_termination_frees_them_at_once() {
    run(async {
        let (cluster, mut bolt) = with_shop(1, "SET OPTION maxTransactions 3").await;
        let mut leaked = Vec::from_iter((0..3).map(|_| begin_in_shop(&cluster, 1, "RETURN 1")));
        assert!(leaked.iter().all(|(_, outcome)| outcome == "1"));
        let refused = "MaximumTransactionLimitReached";
        assert_eq!(begin_in_shop(&cluster, 1, "RETURN 1").1, refused);
        assert_eq!(bolt.query("USE shop CREATE ()"), refused);
        assert_eq!(bolt.query("CREATE () RETURN 1"), "1");
        let typed = client_in(&cluster, "shop");
        let mut waiting = tokio::spawn(async move { typed.execute_operation(create_node("Typed", [])).await });
        let early = tokio::time::timeout(std::time::Duration::from_millis(300), &mut waiting);
        assert!(early.await.is_err(), "a typed write is refused and repeated");

        let terminate = "SHOW TRANSACTIONS YIELD transactionId AS id, database WHERE database = 'shop'
            TERMINATE TRANSACTIONS id YIELD message RETURN count(*)";
        assert_eq!(query_in(&mut bolt, "system", terminate), "3");
        assert_eq!(begin_in_shop(&cluster, 1, "RETURN 1").1, "1");
        waiting.await.unwrap().unwrap();
        assert_eq!(leaked[0].0.query("CREATE (:Late)"), "Terminated");
        assert_eq!(last_word(&leaked[1].0.ask(COMMIT, &[]).unwrap_err()), "Terminated");
    });
}

#[test]
fn a_silent_transaction_ends_at_the_timeout_of_its_database_and_frees_its_memory() {
    run(async {
        let (cluster, mut bolt) = with_shop(1, "SET OPTION transactionTimeoutMs 2000").await;
        let budget = cluster.host(1).process.admission.long_queries.clone();
        let (mut silent, outcome) = begin_in_shop(&cluster, 1, "UNWIND range(1, 1000) AS k CREATE (:Item {k: k})");
        assert!(outcome.is_empty() && budget.usage().used > 0, "{outcome}");
        until("the release", || async {
            ensure(budget.usage().used == 0, || "memory in use".to_owned())
        })
        .await;
        let timed_out = "TransactionTimedOutClientConfiguration";
        assert_eq!(last_word(&silent.ask(COMMIT, &[]).unwrap_err()), timed_out);
        assert_eq!(query_in(&mut bolt, "shop", "CALL apoc.util.sleep(20000)"), timed_out);
        assert_eq!(query_in(&mut bolt, "shop", "MATCH (n) RETURN count(n)"), "0");
    });
}

#[test]
fn the_statements_of_a_database_share_its_memory_limit() {
    run(async {
        const SORTED: &str = "UNWIND range(1, 100000) AS i WITH i, 'row ' + i AS text ORDER BY text RETURN i, text";
        let (cluster, mut bolt) = with_shop(1, "SET OPTION maxMemoryMib 32").await;
        let large = "UNWIND range(1, 40) AS i RETURN size(collect(apoc.text.repeat(toString(i % 10), 1000000)))";
        assert_eq!(query_in(&mut bolt, "neo4j", large), "40");
        let failure = bolt.query_with(large, map([("db", "shop".into())])).unwrap_err();
        assert!(
            failure.code.contains("ClientError") && failure.message.contains("maxMemoryMib"),
            "{failure:?}"
        );

        let budget = cluster.host(1).process.admission.long_queries.clone();
        let mut unread = Vec::new();
        let refusal = loop {
            let mut reader = Bolt::connect(cluster.bolt(1));
            reader.ask(BEGIN, &[map([("db", "shop".into())])]).unwrap();
            reader.ask(RUN, &[SORTED.into(), map([]), map([])]).unwrap();
            match reader.ask(PULL, &[map([("n", 1.into())])]) {
                Ok(_) => unread.push(reader),
                Err(failure) => break failure,
            }
            assert!(budget.usage().used <= 32 << 20);
        };
        assert!(
            refusal.code.contains("Transient") && refusal.message.contains("maxMemoryMib"),
            "{refusal:?}"
        );
        assert!(!unread.is_empty());
        assert_eq!(query_in(&mut bolt, "neo4j", large), "40");
        drop(unread);
        let batches = "UNWIND range(1, 3000) AS k CALL (k) { CREATE (:Item {k: k}) } IN TRANSACTIONS";
        run_in(&mut bolt, "shop", &[batches]);
        let scanned = client_in(&cluster, "shop").execute_query(find_nodes("Item", [])).await;
        assert_eq!(scanned.unwrap().collect().await.unwrap().len(), 3000);
    });
}

#[test]
fn a_statement_that_holds_most_of_the_memory_limit_does_not_wait_for_itself() {
    run(async {
        let (cluster, mut bolt) = with_shop(1, "SET OPTION maxMemoryMib 16").await;
        let sorted =
            "UNWIND range(1, 9000) AS i WITH i, apoc.text.repeat('x', 1000) + i AS text ORDER BY text RETURN text";
        let mut reader = Bolt::connect(cluster.bolt(1));
        reader.ask(BEGIN, &[map([("db", "shop".into())])]).unwrap();
        reader.ask(RUN, &[sorted.into(), map([]), map([])]).unwrap();
        reader.ask(PULL, &[map([("n", 1.into())])]).unwrap();
        assert!(cluster.host(1).process.admission.long_queries.usage().used > 8 << 20);
        reader.ask(PULL, &[map([("n", (-1).into())])]).unwrap();
        let large_batches =
            "UNWIND range(1, 3000) AS k CALL (k) { CREATE ({text: apoc.text.repeat('x', 1000)}) } IN TRANSACTIONS";
        run_in(&mut bolt, "shop", &[large_batches]);
    });
}

#[test]
fn a_committed_statement_with_unread_rows_takes_no_place() {
    run(async {
        let (cluster, mut bolt) = with_shop(1, "SET OPTION maxTransactions 1").await;
        let mut writer = Bolt::connect(cluster.bolt(1));
        let statement = "UNWIND range(1, 10) AS k CREATE (n) RETURN n";
        writer
            .ask(RUN, &[statement.into(), map([]), map([("db", "shop".into())])])
            .unwrap();
        writer.ask(PULL, &[map([("n", 1.into())])]).unwrap();
        assert_eq!(query_in(&mut bolt, "shop", "MATCH (n) RETURN count(n)"), "10");
    });
}

#[test]
fn writers_at_one_member_do_not_exceed_the_limit_together() {
    run(async {
        let (cluster, mut bolt) = with_shop(3, "SET OPTION maxEntities 1000").await;
        let writers =
            Vec::from_iter((0..20).map(|_| begin_in_shop(&cluster, 1, "UNWIND range(1, 500) AS k CREATE ()").0));
        std::thread::scope(|scope| {
            for mut writer in writers {
                scope.spawn(move || writer.ask(COMMIT, &[]).is_ok());
            }
        });
        assert_eq!(query_in(&mut bolt, "shop", "MATCH (n) RETURN count(n)"), "1000");
    });
}

#[test]
fn a_full_database_refuses_growth_through_every_member_and_takes_deletions() {
    run(async {
        let (cluster, mut bolt) = with_shop(3, "SET OPTION maxEntities 10").await;
        let full = "EntityLimitReached";
        for (statement, outcome) in [
            ("UNWIND range(1, 3) AS k CREATE (:Item {k: k})-[:OF]->(:Kind)", ""),
            ("CREATE (), ()", full),
            ("CREATE (:Last)", ""),
            ("MATCH (a:Last) CREATE (a)-[:OF]->(a)", full),
            ("UNWIND [1] AS k CALL (k) { CREATE () } IN TRANSACTIONS", full),
            ("MATCH (n:Item) SET n.seen = true", ""),
            ("MATCH (n:Last) DELETE n CREATE (:Instead)", ""),
        ] {
            assert_eq!(query_in(&mut bolt, "shop", statement), outcome, "{statement}");
        }
        let refusal = client_in(&cluster, "shop")
            .execute_operation(create_node("Typed", []))
            .await;
        assert!(refusal.unwrap_err().to_string().contains("maxEntities"));
        let other = &mut Bolt::connect(cluster.bolt(2));
        assert_eq!(query_in(other, "shop", "CREATE ()"), full);
        run_in(other, "shop", &["MATCH (n:Item {k: 1}) DETACH DELETE n"]);
        run_in(&mut bolt, "shop", &["CREATE (), ()"]);
        run_in(&mut bolt, "neo4j", &["UNWIND range(1, 20) AS k CREATE ()"]);
    });
}

#[test]
fn no_member_commits_a_write_after_a_database_has_become_read_only() {
    run(async {
        let (cluster, mut bolt) = with_shop(3, "SET ACCESS READ WRITE").await;
        let (mut open, _) = begin_in_shop(&cluster, 2, "CREATE (:Late)");
        let written = AtomicU32::new(0);
        let addresses = [2, 3].map(|member| cluster.bolt(member));
        let count = std::thread::scope(|scope| {
            for address in addresses {
                let written = &written;
                scope.spawn(move || {
                    let mut writer = Bolt::connect(address);
                    while query_in(&mut writer, "shop", "CREATE (:Item)") != "AccessMode" {
                        written.fetch_add(1, Ordering::Relaxed);
                    }
                });
            }
            while written.load(Ordering::Relaxed) < 20 {
                run_in(&mut bolt, "shop", &["MATCH (n) RETURN count(n)"]);
            }
            run_in(&mut bolt, "shop", &["ALTER DATABASE shop SET ACCESS READ ONLY"]);
            query_in(&mut bolt, "shop", "MATCH (n) RETURN count(n)")
        });
        assert_eq!(last_word(&open.ask(COMMIT, &[]).unwrap_err()), "AccessMode");
        assert_eq!(query_in(&mut bolt, "shop", "MATCH (n) RETURN count(n)"), count);
        assert_eq!(
            query_in(&mut bolt, "shop", "CREATE INDEX FOR (n:Item) ON (n.k)"),
            "AccessMode"
        );
        let refusal = client_in(&cluster, "shop")
            .execute_operation(create_node("Typed", []))
            .await;
        assert!(refusal.unwrap_err().to_string().contains("read-only"));
        run_in(&mut bolt, "neo4j", &["CREATE ()"]);
        run_in(
            &mut bolt,
            "shop",
            &["ALTER DATABASE shop SET ACCESS READ WRITE", "CREATE ()"],
        );
    });
}
