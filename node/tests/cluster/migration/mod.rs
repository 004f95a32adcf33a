//! `kotoba migrate`. Each scenario reads another KotobaDB over Bolt here, and a real Neo4j in `real_neo4j`.

mod real_neo4j;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io::{BufRead, BufReader};
use std::net::SocketAddr;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::{Child, Command};

use kotoba_graph::value::Value;
use kotoba_harness::bolt::{Bolt, map};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{end_of, ended, kill, kotoba, outcome_of, stderr};
use kotoba_harness::graph::find_nodes;
use kotoba_harness::wait::{PATIENCE, becomes, ensure, run, until};
use kotoba_state::meta::LEVEL_OF_TENANTS;
use tokio::task::block_in_place;

/// Each line is a statement. Together they make a graph with every type of value and every kind of index.
const GRAPH: &str = include_str!("graph.cypher");
const CONTENT: [&str; 4] = [
    "MATCH (a) RETURN a.n, COLLECT { UNWIND labels(a) AS label RETURN label ORDER BY label }, properties(a)",
    "MATCH (a)-[r]->(b) RETURN a.n, type(r), b.n, properties(r)",
    "SHOW INDEXES YIELD name, type, entityType, state WHERE type <> 'LOOKUP' RETURN name, type, entityType, state",
    "SHOW CONSTRAINTS YIELD name, labelsOrTypes, properties",
];

fn rows(bolt: SocketAddr, statement: &str) -> Vec<String> {
    let parameters = BTreeMap::from([("bytes".to_owned(), Value::Bytes(vec![0, 1, 254]))]);
    let hello = map([
        ("user_agent", "test".into()),
        ("bolt_agent", map([("product", "test".into())])),
    ]);
    let table = block_in_place(|| Bolt::try_connect(bolt, hello)?.table(statement, &parameters));
    let (_, rows) = table.unwrap_or_else(|failure| panic!("{statement}: {failure:?}"));
    let mut rows = Vec::from_iter(rows.iter().map(|row| format!("{row:?}")));
    rows.sort();
    rows
}

fn fill(source: SocketAddr) {
    for statement in GRAPH.lines().chain(["CALL db.awaitIndexes()"]) {
        rows(source, statement);
    }
}

/// This does not rely on the comparison that the command makes.
fn assert_same_content(one: SocketAddr, other: SocketAddr) {
    for statement in CONTENT {
        let (one, other) = (rows(one, statement), rows(other, statement));
        for (one, other) in one.iter().zip(&other) {
            assert_eq!(one, other);
        }
        assert!(one.len() == other.len() && !one.is_empty(), "{statement}");
    }
}

fn command(source: SocketAddr, target: &Cluster, folder: &Path, more: &[&str]) -> Command {
    let from = format!("neo4j://{source}");
    kotoba(target, folder, [&["migrate", "--from", &from], more].concat())
}

/// Returns all that the command has printed, as an error if it has failed.
async fn migrate(source: SocketAddr, target: &Cluster, more: &[&str]) -> Result<String, String> {
    let folder = tempfile::tempdir().unwrap();
    let output = ended(command(source, target, folder.path(), more)).await;
    assert_eq!(
        std::fs::read_dir(folder.path()).unwrap().count(),
        0,
        "{}",
        stderr(&output)
    );
    let printed = stderr(&output) + &String::from_utf8_lossy(&output.stdout);
    if output.status.success() {
        Ok(printed)
    } else {
        Err(printed)
    }
}

#[track_caller]
fn assert_says(printed: &str, all: &[&str]) {
    assert!(all.iter().all(|words| printed.contains(words)), "{printed}");
}

/// The source must hold the graph of [`fill`]. Returns a cluster with a copy of it.
async fn moves_every_value_and_finds_later_differences(source: SocketAddr) -> Cluster {
    let target = Cluster::of(1).await;
    let printed = migrate(source, &target, &["--dry-run"]).await.unwrap();
    assert_says(&printed, &["45 nodes, 46 relationships can be moved"]);
    let printed = migrate(source, &target, &[]).await.unwrap();
    assert_says(&printed, &["Odd `one:Second", "45 nodes, 46 relationships were moved"]);
    assert!(!printed.contains("by transactions"), "{printed}");
    assert!(!printed.contains("triggers") && !printed.contains("jobs"), "{printed}");
    assert_same_content(source, target.bolt(1));
    assert_says(
        &migrate(source, &target, &[]).await.unwrap_err(),
        &["already has nodes"],
    );

    rows(target.bolt(1), "MATCH (a:Value {n: 8}) SET a.v = 1");
    rows(target.bolt(1), "DROP INDEX has_v");
    let printed = migrate(source, &target, &["--verify-only"]).await.unwrap_err();
    let differences = [
        "nodes Value: both have 43, but their contents differ",
        "(Value) {n: 8, v: 1.0}",
        "(Value) {n: 8, v: 1}",
        "only in Neo4j: RANGE INDEX `has_v`",
    ];
    assert_says(&printed, &differences);
    rows(target.bolt(1), "MATCH (a:Value {n: 8}) SET a.v = 1.0");
    rows(target.bolt(1), "CREATE INDEX has_v FOR ()-[r:HAS]-() ON (r.v)");
    assert_says(
        &migrate(source, &target, &["--verify-only"]).await.unwrap(),
        &["are equal"],
    );
    target
}

async fn cluster_with_triggers_enabled() -> Cluster {
    let cluster = Cluster::of(1).await;
    let has_level = || cluster.running(1).catalogue.get().level >= LEVEL_OF_TENANTS;
    assert!(becomes(has_level, PATIENCE).await);
    cluster
}

/// The source must be empty. `prefix` begins each statement that changes its triggers.
async fn prints_triggers_and_jobs(source: SocketAddr, prefix: &str) {
    let list = "CALL apoc.trigger.list()";
    rows(source, "CREATE (:Before)");
    for call in [
        r"install('neo4j', 'it\'s', 'UNWIND $createdNodes AS n // \\ ;\nSET n.v = \'a\' + $p', {phase: 'before'},
            {params: {p: '\u202E', `odd key`: [1, 1.0, 1e30, {a: null}]}})",
        "install('neo4j', 'paused', 'CREATE (:Never)', {phase: 'afterAsync'})",
        "stop('neo4j', 'paused')",
    ] {
        rows(source, &format!("{prefix}CALL apoc.trigger.{call}"));
    }
    rows(source, "CALL apoc.periodic.repeat('totals', 'RETURN 1', 3600)");
    // Neo4j applies a change of its triggers later.
    let is_paused = || !rows(source, &format!("{list} YIELD paused WHERE paused RETURN 1")).is_empty();
    assert!(becomes(is_paused, PATIENCE).await);

    let target = cluster_with_triggers_enabled().await;
    let printed = migrate(source, &target, &[]).await.unwrap();
    assert_says(&printed, &["'totals' runs every 3600 s"]);
    assert!(rows(target.bolt(1), list).is_empty());
    for statement in printed.lines().filter(|line| line.starts_with("CALL ")) {
        rows(target.bolt(1), statement);
    }
    assert_eq!(rows(target.bolt(1), list), rows(source, list));
}

/// Starts the command, and returns it when it has printed these words.
fn run_until(mut command: Command, words: &str) -> Child {
    let mut child = command.spawn().unwrap();
    let (mut output, mut printed) = (BufReader::with_capacity(1, child.stderr.take().unwrap()), String::new());
    while !printed.contains(words) {
        assert!(
            block_in_place(|| output.read_line(&mut printed)).unwrap() > 0,
            "{printed}"
        );
    }
    child.stderr = Some(output.into_inner());
    child
}

fn add_many(source: SocketAddr) {
    let statement = "UNWIND range(100, 2099) AS n CREATE (a:Many {n: n})-[:TO]->(b:Many {n: -n}), (a)-[:TO]->(b)";
    rows(source, statement);
}

async fn survives_kills(source: SocketAddr, is_written: bool) {
    let (mut target, folder) = (Cluster::of(3).await, tempfile::tempdir().unwrap());
    if is_written {
        rows(target.bolt(1), "CREATE (a) WITH a RETURN 1");
        rows(target.bolt(1), "MATCH (a) DELETE a");
    }
    let again = |target: &Cluster| command(source, target, folder.path(), &[]);
    kill(run_until(again(&target), "copying the nodes"));
    kill(run_until(again(&target), "copying the relationships"));
    let work_dir = std::fs::read_dir(folder.path()).unwrap().next().unwrap().unwrap();
    assert_eq!(work_dir.metadata().unwrap().permissions().mode() & 0o777, 0o700);

    let child = run_until(
        again(&target),
        if is_written {
            "by transactions"
        } else {
            "loading the graph"
        },
    );
    if is_written {
        until("a loaded node", || async {
            ensure(
                target.client().count(find_nodes("", [])).await.unwrap() > 0,
                String::new,
            )
        })
        .await;
    } else {
        assert!(becomes(|| target.running(1).catalogue.get().restore.is_some(), PATIENCE).await);
    }
    kill(child);
    let other_options = ended(command(source, &target, folder.path(), &["--keep-id", "old"])).await;
    assert_says(
        &stderr(&other_options),
        &["an unfinished migration with another --keep-id"],
    );

    let child = RefCell::new(run_until(again(&target), "resuming"));
    target.crash(target.meta_leader().await).await;
    // This run waits for elections, loads the graph, builds all indexes and compares the databases.
    let has_ended = || child.borrow_mut().try_wait().unwrap().is_some();
    assert!(becomes(has_ended, 3 * PATIENCE).await, "the command still runs");
    let output = end_of(child.into_inner()).await;
    assert!(output.status.success(), "{}", stderr(&output));
    assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 0);
    assert_same_content(source, target.bolt(target.started()[0]));
}

#[test]
fn every_value_and_index_is_moved_and_later_differences_are_found() {
    run(async {
        let source = Cluster::of(1).await;
        fill(source.bolt(1));
        moves_every_value_and_finds_later_differences(source.bolt(1)).await;
    });
}

#[test]
fn the_printed_statements_install_the_triggers_of_the_source() {
    run(async {
        let source = cluster_with_triggers_enabled().await;
        prints_triggers_and_jobs(source.bolt(1), "").await;
    });
}

#[test]
fn a_migration_survives_kills_of_the_command_and_of_a_member() {
    for is_written in [false, true] {
        run(async {
            let source = Cluster::of(1).await;
            fill(source.bolt(1));
            add_many(source.bolt(1));
            survives_kills(source.bolt(1), is_written).await;
        });
    }
}

#[test]
fn nothing_is_written_if_a_value_an_index_or_an_option_is_in_the_way() {
    run(async {
        let (source, target) = (Cluster::of(1).await, Cluster::of(1).await);
        // A map stands for a value that Bolt 5 has no type for.
        let odd = "node create --label A --property kept:int=1 --property odd:json={}";
        outcome_of(&source, odd).await.unwrap();
        rows(source.bolt(1), "CREATE INDEX taken FOR (a:A) ON (a.kept)");
        rows(target.bolt(1), "CREATE INDEX taken FOR (a:B) ON (a.kept)");
        let refusal = async |more: &[&str]| migrate(source.bolt(1), &target, more).await.unwrap_err();
        assert_says(&refusal(&[]).await, &["stands in the way"]);
        rows(target.bolt(1), "DROP INDEX taken");
        assert_says(
            &refusal(&[]).await,
            &["(A): property odd has the type", "--skip-unsupported"],
        );
        assert_says(
            &refusal(&["--keep-id", "kept"]).await,
            &["already has the property kept"],
        );
        assert_says(&refusal(&["--from-database", "absent"]).await, &["DatabaseNotFound"]);

        let options = ["--skip-unsupported", "--keep-id", "old"];
        assert_says(
            &migrate(source.bolt(1), &target, &options).await.unwrap(),
            &["leaving out"],
        );
        assert_eq!(
            rows(target.bolt(1), "MATCH (a) RETURN properties(a)"),
            rows(source.bolt(1), "MATCH (a) RETURN {kept: 1, old: id(a)}")
        );
    });
}

#[test]
fn load_migrate_and_restore_give_the_same_advice_for_a_dump() {
    run(async {
        let cluster = Cluster::of(1).await;
        let folder = tempfile::tempdir().unwrap();
        let refusal = async |arguments: &[&str]| {
            let output = ended(kotoba(&cluster, folder.path(), arguments.to_vec())).await;
            assert!(!output.status.success());
            stderr(&output)
        };
        for (name, beginning) in [
            ("five", b"DZV1\x28\xb5\x2f\xfd"),
            ("four.dump", b"\x28\xb5\x2f\xfd\0\0\0\0"),
            ("three.dump", b"\x1f\x8b\x08\0\0\0\0\0"),
        ] {
            std::fs::write(folder.path().join(name), beginning).unwrap();
            let advice = refusal(&["load", name]).await.replace("kotoba: load: ", "kotoba: ");
            assert_says(&advice, &["a dump or a backup of Neo4j"]);
            assert_eq!(refusal(&["migrate", "--from", name]).await, advice);
            assert_eq!(refusal(&["restore", name]).await, advice);
        }
        std::fs::create_dir(folder.path().join("own.backup")).unwrap();
        assert!(!refusal(&["restore", "own.backup"]).await.contains("Neo4j"));
    });
}
