//! Compares answers with those of Neo4j. `node/tests/oracle/README.md` describes the cases and the program that runs them.

use std::fs;
use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;

use kotoba_conformance::naive::{Graph, INDEXES, random_pair, random_pair_of_cypher_25};
use kotoba_harness::bolt::{Bolt, map};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::settings::Pace;
use kotoba_harness::wait::{PATIENCE, becomes, run};
use kotoba_state::meta::LEVEL_OF_TENANTS;
use rand::SeedableRng;
use rand::rngs::StdRng;
use tokio::runtime::Runtime;

use super::drivers::SKIPPED;
use super::scripts;
use crate::neo4j::Neo4j;

const RANDOM_GRAPHS: u64 = 40;
const CHANGES_PER_GRAPH: usize = 14;
const VERSION_OF_2026: &str = "2026.08.1";
const CASES_OF_2026: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/oracle/cases-2026");
const IMPORT_DIRECTORY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/oracle/import");

#[test]
fn the_cases_give_the_recorded_answers_of_neo4j() {
    check_on_a_new_cluster(None);
}

#[test]
fn the_cases_of_cypher_25_give_the_recorded_answers_of_neo4j_2026() {
    check_on_a_new_cluster(Some(Path::new(CASES_OF_2026)));
}

#[test]
fn triggers_and_jobs_on_three_members_give_the_recorded_answers_of_apoc() {
    run(async {
        let cluster = Cluster::with(Pace::default(), 3, 2).await;
        let has_level = |number| cluster.running(number).catalogue.get().level >= LEVEL_OF_TENANTS;
        assert!(becomes(|| cluster.started().into_iter().all(has_level), PATIENCE).await);
        let tests = concat!(env!("CARGO_MANIFEST_DIR"), "/tests");
        let status = Command::new(format!("{tests}/drivers/run.sh"))
            .args(["script", &format!("{tests}/oracle/background/compare.py"), "check"])
            .args([1, 2, 3].map(|number| cluster.bolt(number).to_string()))
            .status();
        match status.unwrap().code() {
            Some(SKIPPED) => kotoba_testing::missing("the Python driver could not be installed"),
            code => assert_eq!(code, Some(0)),
        }
    });
}

#[test]
#[ignore = "starts Neo4j"]
fn a_running_neo4j_gives_the_recorded_answers() {
    let directory = tempfile::tempdir().unwrap();
    if let Some(neo4j) = Neo4j::start_as_oracle(&directory.path().join("neo4j-5")) {
        verify_names(neo4j.bolt);
        oracle("verify", neo4j.bolt, None);
    }
    if let Some(neo4j) = Neo4j::start(VERSION_OF_2026, &directory.path().join("neo4j-2026")) {
        verify_names(neo4j.bolt);
        oracle("verify", neo4j.bolt, Some(Path::new(CASES_OF_2026)));
    }
}

#[test]
#[ignore = "starts Neo4j"]
fn random_statements_give_the_answers_of_neo4j_2026() {
    let directory = tempfile::tempdir().unwrap();
    let Some(neo4j) = Neo4j::start(VERSION_OF_2026, &directory.path().join("neo4j")) else {
        return;
    };
    let cases = directory.path().join("random.cypher");
    fs::write(&cases, random_cases(random_pair_of_cypher_25)).unwrap();
    oracle("record", neo4j.bolt, Some(&cases));
    let batches = directory.path().join("batches.cypher");
    oracle("record-random", neo4j.bolt, Some(&batches));
    drop(neo4j);
    check_on_a_new_cluster(Some(&cases));
    check_on_a_new_cluster(Some(&batches));
}

#[test]
#[ignore = "starts Neo4j"]
fn random_statements_give_the_answers_of_neo4j_5() {
    let directory = tempfile::tempdir().unwrap();
    let Some(neo4j) = Neo4j::start_as_oracle(&directory.path().join("neo4j")) else {
        return;
    };
    let cases = directory.path().join("random.cypher");
    fs::write(&cases, random_cases(random_pair)).unwrap();
    oracle("record", neo4j.bolt, Some(&cases));
    let batches = directory.path().join("batches.cypher");
    oracle("record-random", neo4j.bolt, Some(&batches));
    drop(neo4j);
    check_on_a_new_cluster(Some(&cases));
    check_on_a_new_cluster(Some(&batches));
}

#[test]
#[ignore = "starts Neo4j"]
fn random_statements_of_an_exported_script_give_neo4j_the_stored_names() {
    let directory = tempfile::tempdir().unwrap();
    let Some(neo4j) = Neo4j::start(VERSION_OF_2026, &directory.path().join("neo4j")) else {
        return;
    };
    let runtime = Runtime::new().unwrap();
    let cluster = runtime.block_on(Cluster::of(1));
    let source = &mut Bolt::connect(cluster.bolt(1));
    scripts::create_awkward_graph(source);
    let agent = map([("product", "test".into())]);
    let hello = map([("user_agent", "test".into()), ("bolt_agent", agent)]);
    let target = &mut Bolt::try_connect(neo4j.bolt, hello).unwrap();
    for statement in scripts::script(source, "format: 'plain',").split_terminator(";\n") {
        assert_eq!(target.query(statement), "", "{statement}");
    }
    assert_eq!(scripts::facts(target), scripts::facts(source));
}

fn check_on_a_new_cluster(cases: Option<&Path>) {
    let runtime = Runtime::new().unwrap();
    let cluster = runtime.block_on(Cluster::with(
        Pace::with_imports(Path::new(IMPORT_DIRECTORY), &[]),
        1,
        2,
    ));
    oracle("check", cluster.bolt(1), cases);
}

fn oracle(command: &str, bolt: SocketAddr, cases: Option<&Path>) {
    let status = Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/drivers/run.sh"))
        .args(["oracle", command, &bolt.to_string()])
        .args(cases)
        .status()
        .unwrap();
    match status.code() {
        Some(SKIPPED) => kotoba_testing::missing("the Python driver could not be installed"),
        code => assert_eq!(code, Some(0), "the oracle's command `{command}` failed"),
    }
}

/// Compares the functions and procedures that a Neo4j lists with the recording that the binary includes.
fn verify_names(bolt: SocketAddr) {
    let tests = concat!(env!("CARGO_MANIFEST_DIR"), "/tests");
    let status = Command::new(format!("{tests}/drivers/run.sh"))
        .args(["script", &format!("{tests}/oracle/names.py"), "verify"])
        .arg(bolt.to_string())
        .status();
    match status.unwrap().code() {
        Some(SKIPPED) => kotoba_testing::missing("the Python driver could not be installed"),
        code => assert_eq!(code, Some(0), "Neo4j does not list the recorded names"),
    }
}

type Generator = fn(&Graph, &mut StdRng) -> (String, String);

fn random_cases(generate: Generator) -> String {
    Vec::from_iter((0..RANDOM_GRAPHS).map(|seed| random_case(seed, generate))).join("\n\n")
}

/// Returns random changes of a graph, with random queries between them. Every second graph has indexes.
fn random_case(seed: u64, generate: Generator) -> String {
    let mut random = StdRng::seed_from_u64(seed);
    let mut graph = Graph::default();
    let mut statements = Vec::new();
    if seed % 2 == 1 {
        statements.extend(INDEXES.map(str::to_owned));
        statements.push("CALL db.awaitIndexes()".to_owned());
    }
    for step in 0..CHANGES_PER_GRAPH {
        statements.push(graph.change(&mut random));
        let queries = std::iter::repeat_with(|| generate(&graph, &mut random).0);
        statements.extend(queries.filter(|query| !mixes_kinds_of_repetition(query)).take(step / 2));
    }
    statements.join("\n")
}

/// Neo4j refuses a pattern that has both a quantified path and a relationship of variable length.
fn mixes_kinds_of_repetition(query: &str) -> bool {
    query.contains("){") && query.contains("..")
}
