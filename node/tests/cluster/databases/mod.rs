//! Several databases in one cluster. `security/roles.rs` tests who may reach them, and `backup/databases.rs` their backups.

mod contents;
mod copies;
mod full_disk;
mod life_cycle;
mod options;
pub mod placement;

use kotoba_harness::bolt::{Bolt, last_word, map};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::wait::{ensure, until};
use kotoba_proto::{Credentials, KotobaCluster};

/// Returns the rows as text, or the last word of the failure's code.
pub fn query_in(bolt: &mut Bolt, database: &str, statement: &str) -> String {
    match bolt.query_with(statement, map([("db", database.into())])) {
        Ok((rows, _)) => rows,
        Err(failure) => last_word(&failure),
    }
}

/// Runs statements that must succeed.
pub fn run_in(bolt: &mut Bolt, database: &str, statements: &[&str]) {
    for statement in statements {
        let outcome = bolt.query_with(statement, map([("db", database.into())]));
        assert!(outcome.is_ok(), "{statement} in {database}: {outcome:?}");
    }
}

pub fn client_in(cluster: &Cluster, database: &str) -> KotobaCluster {
    let credentials = Credentials::default().with_database(database).unwrap();
    KotobaCluster::connect_as(&cluster.addresses(), cluster.client().options().clone(), credentials).unwrap()
}

/// A new cluster gets its format level a moment after its founding.
pub async fn wait_for_level(cluster: &Cluster) {
    until("format level 3", || async {
        let has_it = |number| cluster.running(number).catalogue.get().level >= 3;
        ensure(cluster.started().into_iter().all(has_it), || "a lower one".to_owned())
    })
    .await;
}

pub async fn create(cluster: &Cluster, name: &str) {
    wait_for_level(cluster).await;
    run_in(
        &mut Bolt::connect(cluster.bolt(1)),
        "system",
        &[&format!("CREATE DATABASE {name}")],
    );
}

/// Every database gets the same labels, names of indexes and unique values. Only `owner` and the number of nodes differ.
pub fn fill(bolt: &mut Bolt, database: &str, nodes: u32) {
    let items = format!(
        "UNWIND range(1, {nodes}) AS k
         CREATE (:Item {{k: k, owner: '{database}', text: 'sold by {database}', vector: [1.0, toFloat(k)]}})"
    );
    let links = format!("MATCH (a:Item), (b:Item {{k: a.k + 1}}) CREATE (a)-[:NEXT {{owner: '{database}'}}]->(b)");
    let statements = [
        "CREATE CONSTRAINT once FOR (n:Item) REQUIRE n.k IS UNIQUE",
        &items,
        "CREATE INDEX owners FOR (n:Item) ON (n.owner)",
        "CREATE INDEX links FOR ()-[r:NEXT]-() ON (r.owner)",
        "CREATE TEXT INDEX texts FOR (n:Item) ON (n.text)",
        "CREATE FULLTEXT INDEX words FOR (n:Item) ON EACH [n.text]",
        "CREATE VECTOR INDEX vectors FOR (n:Item) ON n.vector OPTIONS {indexConfig: {`vector.dimensions`: 2}}",
        "CALL db.awaitIndexes()",
        &links,
    ];
    run_in(bolt, database, &statements);
}

/// Reads what [`fill`] has written for `owner` by every kind of key, cache and index.
pub fn assert_holds(bolt: &mut Bolt, database: &str, owner: &str, nodes: u32) {
    const OWNERS: &str = "RETURN count(n), collect(DISTINCT n.owner)";
    let (of_nodes, of_links) = (format!("{nodes}, ['{owner}']"), format!("{}, ['{owner}']", nodes - 1));
    for (reading, expected) in [
        ("MATCH (n)", &of_nodes),
        ("MATCH (n:Item)", &of_nodes),
        ("MATCH (n:Item) WHERE n.owner > ''", &of_nodes),
        ("MATCH (n:Item) WHERE n.text CONTAINS 'old by'", &of_nodes),
        ("UNWIND range(1, 500) AS k MATCH (n:Item {k: k})", &of_nodes),
        ("MATCH (:Item {k: 1})-[:NEXT*0..]->(n)", &of_nodes),
        (
            "CALL db.index.fulltext.queryNodes('words', 'sold') YIELD node AS n",
            &of_nodes,
        ),
        (
            "CALL db.index.vector.queryNodes('vectors', 500, [1.0, 1.0]) YIELD node AS n",
            &of_nodes,
        ),
        ("MATCH ()-[n]->()", &of_links),
        ("MATCH (:Item)<-[n:NEXT]-()", &of_links),
        ("MATCH ()-[n:NEXT]->() WHERE n.owner > ''", &of_links),
    ] {
        assert_eq!(
            &query_in(bolt, database, &format!("{reading} {OWNERS}")),
            expected,
            "{reading} in {database}"
        );
    }
    for (statement, expected) in [
        ("MATCH (n) RETURN count(n)", nodes.to_string()),
        ("MATCH (n:Item) RETURN count(n)", nodes.to_string()),
        ("MATCH (:Item)-[r:NEXT]->() RETURN count(r)", (nodes - 1).to_string()),
        ("MATCH (n:Item) RETURN max(n.k)", nodes.to_string()),
        ("CALL db.labels()", "'Item'".to_owned()),
        ("CALL db.relationshipTypes()", "'NEXT'".to_owned()),
    ] {
        assert_eq!(
            query_in(bolt, database, statement),
            expected,
            "{statement} in {database}"
        );
    }
}
