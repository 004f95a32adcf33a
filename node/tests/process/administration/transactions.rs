//! Who sees which transactions, what the log says of them, and how large they may be.

use std::collections::BTreeMap;

use kotoba_graph::value::Value;
use kotoba_harness::wait::{ensure, until};

use super::{Bolt, Site, kotoba, map};

#[tokio::test(flavor = "multi_thread")]
async fn users_see_and_terminate_their_own_transactions_and_admins_all() {
    let site = Site::closed().await;
    let [mut writer, mut reader, mut admin] = ["writer", "reader", "admin"].map(|user| site.log_in(user));
    let users = "SHOW TRANSACTIONS YIELD username ORDER BY username";
    for ender in ["writer", "admin"] {
        writer.begin();
        let terminate = format!(
            "TERMINATE TRANSACTION {} YIELD message",
            writer.query("SHOW TRANSACTIONS YIELD transactionId")
        );
        assert_eq!(reader.query(users), "'reader'");
        assert_eq!(admin.query(users), "'admin'; 'writer'");
        assert_eq!(reader.query(&terminate), "'Transaction not found.'");
        assert_eq!(writer.query("RETURN 1"), "1");
        assert_eq!(site.log_in(ender).query(&terminate), "'Transaction terminated.'");
        assert_eq!(writer.query("RETURN 1"), "Terminated");
    }
    assert_eq!(reader.query("MATCH (n) CALL apoc.lock.nodes([n])"), "Forbidden");
}

async fn with_setting(name: &str, value: &str) -> Site {
    let mut serve = kotoba();
    serve.env(name, value);
    Site::start(serve, tempfile::tempdir().unwrap()).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_slow_statement_is_logged_on_one_line_without_its_parameters() {
    let site = with_setting("KOTOBA_QUERY_SLOW_MS", "5").await;
    let parameters = BTreeMap::from([("secret".to_owned(), "hunter2".into())]);
    let slow = "CALL apoc.util.sleep(20)\nRETURN count($secret)";
    Bolt::connect(site.bolt).table(slow, &parameters).unwrap();
    let line = until("the line in the log", || async {
        let log = site.member.log();
        let line = log.lines().find(|line| line.contains("a statement was slow"));
        line.map(str::to_owned).ok_or_else(|| log.clone())
    })
    .await;
    let log = site.member.log();
    assert!(
        line.contains("RETURN count($secret)") && !log.contains("hunter2"),
        "{log}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn batches_take_more_rows_than_fit_into_memory_and_find_them_at_one_snapshot() {
    let site = with_setting("KOTOBA_QUERY_MEMORY_MIB", "48").await;
    let mut bolt = Bolt::connect(site.bolt);
    assert_eq!(bolt.query("UNWIND range(1, 300) AS i CREATE (:A)"), "");
    let rows = format!(
        "MATCH (a:A) UNWIND range(1, 100) AS i WITH i, '{}' + i AS ballast",
        "x".repeat(2_000)
    );
    let copy = format!("{rows} CALL (i) {{ WITH i WHERE i = 1 CREATE (:A) }}");
    // Rows keep only the variables that are used later.
    let uses_ballast = "RETURN left(ballast, 1) LIMIT 1";
    let whole = bolt.table(&format!("{copy} {uses_ballast}"), &BTreeMap::new());
    let refusal = whole.unwrap_err().message;
    assert!(refusal.contains("CALL { } IN TRANSACTIONS"), "{refusal}");
    assert_eq!(bolt.query(&format!("{copy} IN TRANSACTIONS {uses_ballast}")), "'x'");
    assert_eq!(bolt.query("MATCH (a:A) RETURN count(a)"), "600");
    let (_, returned) = bolt
        .table(&format!("{copy} IN TRANSACTIONS RETURN ballast"), &BTreeMap::new())
        .unwrap();
    assert_eq!(returned.len(), 60_000);
    assert_eq!(bolt.query("MATCH (a:A) RETURN count(a)"), "1200");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a quiet machine: make soak runs it"]
async fn large_transactions_commit_with_the_default_settings() {
    let site = Site::open().await;
    let mut bolt = Bolt::connect(site.bolt);
    let row = |id: i64| map([("id", id.into()), ("text", format!("{id:0>200}").as_str().into())]);
    let rows = BTreeMap::from([("rows".to_owned(), Value::List((0..100_000).map(row).collect()))]);
    for _ in 0..2 {
        bolt.table("UNWIND $rows AS row CREATE (n:N) SET n = row", &rows)
            .unwrap();
    }
    for (statement, rows) in [
        ("MATCH (n:N) SET n.one = 1", ""),
        ("MATCH (n:N) RETURN sum(n.one)", "200000"),
        (
            "CREATE (h:Hub) WITH h MATCH (n:N) WHERE n.id < 50000 CREATE (h)-[:ABCDEFGHIJKLMNOPQRST]->(n)",
            "",
        ),
        (
            "MATCH (h:Hub) SET h.degree = COUNT { (h)--() } RETURN h.degree",
            "100000",
        ),
        ("MATCH (h:Hub) DETACH DELETE h", ""),
        ("MATCH (:N)<-[r]-() RETURN count(r)", "0"),
        (
            "UNWIND range(1, 100000000) AS i CREATE ()",
            "TransactionOutOfMemoryError",
        ),
    ] {
        assert_eq!(bolt.query(statement), rows, "{statement}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_audit_log_has_each_write_without_its_literals_and_the_outcome_of_its_transaction() {
    let mut serve = kotoba();
    serve
        .env("KOTOBA_AUDIT", "writes")
        .env("KOTOBA_AUDIT_FILE", "audit.log");
    let site = Site::start(serve, tempfile::tempdir().unwrap()).await;
    let mut bolt = Bolt::connect(site.bolt);
    assert_eq!(bolt.query("CREATE (:Kept {secret: 'a value'}) RETURN 1"), "1");
    bolt.begin();
    assert_eq!(bolt.query("CREATE (:Lost)"), "");
    drop(bolt);
    let log = until("the rollback in the audit log", || async {
        let log = std::fs::read_to_string(site.path("audit.log")).unwrap();
        ensure(log.contains("rolled back"), || log.clone()).map(|()| log)
    });
    let log = log.await;
    let lines = log
        .lines()
        .map(|line| serde_json::from_str::<serde_json::Value>(line).unwrap());
    let lines = Vec::from_iter(lines.filter(|line| line["database"] == "neo4j"));
    let texts = lines
        .iter()
        .map(|line| line["statement"].as_str().or(line["detail"].as_str()).unwrap());
    assert_eq!(
        Vec::from_iter(texts),
        [
            "CREATE (:Kept {secret: ?}) RETURN ?",
            "committed",
            "CREATE (:Lost)",
            "rolled back"
        ]
    );
    assert_eq!(lines[0]["transaction"], lines[1]["transaction"]);
    assert_ne!(lines[1]["transaction"], lines[2]["transaction"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_statement_that_loads_from_a_server_is_listed_without_its_literals() {
    let site = with_setting("KOTOBA_QUERY_SLOW_MS", "5").await;
    let mut loader = Bolt::connect(site.bolt);
    loader.begin();
    let statement =
        "UNWIND [] AS never LOAD CSV FROM 'https://ada:PASSWORD@127.0.0.1/a.csv?sig=SIGNATURE' AS row RETURN row";
    assert_eq!(loader.query(statement), "");
    let listed =
        Bolt::connect(site.bolt).query("SHOW TRANSACTIONS YIELD currentQuery WHERE currentQuery STARTS WITH 'UNWIND'");
    assert_eq!(listed, "'UNWIND [] AS never LOAD CSV FROM ? AS row RETURN row'");
}
