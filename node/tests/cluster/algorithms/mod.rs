//! The graph algorithms on real members. `security/roles.rs` tests who may use a projection.

mod derived;
mod host;
mod jobs;
mod writes;

use std::collections::BTreeMap;
use std::process::Command;

use kotoba_harness::bolt::{Bolt, rows_text};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::settings::Pace;
use kotoba_harness::wait::run;

use crate::cypher::drivers::SKIPPED;
use crate::databases::wait_for_level;

/// It would run for hours.
const ENDLESS: &str = "CALL gds.node2vec.stream('ring', {iterations: 16000, walksPerNode: 1000, jobId: 'endless'})";
const PROJECT_RING: &str =
    "CALL gds.graph.project('ring', 'Stop', {NEXT: {orientation: 'UNDIRECTED'}}) YIELD nodeCount, relationshipCount";

async fn cluster_of(pace: Pace, members: u64) -> Cluster {
    let cluster = Cluster::with(pace, members, 2).await;
    wait_for_level(&cluster).await;
    cluster
}

/// Creates a ring of nodes with the numbers `k` from zero, and its projection.
fn create_ring(bolt: &mut Bolt, stops: usize) {
    let statement = format!(
        "UNWIND range(0, {stops} - 1) AS k CREATE (stop:Stop {{k: k}}) WITH collect(stop) AS stops
         UNWIND range(0, {stops} - 1) AS k WITH stops[k] AS stop, stops[(k + 1) % {stops}] AS next
         CREATE (stop)-[:NEXT]->(next)"
    );
    assert_eq!(bolt.query(&statement), "");
    assert_eq!(bolt.query(PROJECT_RING), format!("{stops}, {}", 2 * stops));
}

fn failure_of(bolt: &mut Bolt, statement: &str) -> String {
    let failure = bolt.table(statement, &BTreeMap::new()).unwrap_err();
    format!("{}: {}", failure.code, failure.message)
}

/// Returns the host, and another member.
fn host_and_other(cluster: &Cluster) -> (u64, u64) {
    let known = cluster.started().into_iter();
    let hosts = known.filter_map(|number| cluster.running(number).catalogue.get().projection_host);
    let host = hosts.max_by_key(|host| host.number).unwrap().member.0;
    (
        host,
        cluster
            .started()
            .into_iter()
            .find(|number| *number != host)
            .unwrap_or(host),
    )
}

fn reserved_bytes(cluster: &Cluster, number: u64) -> usize {
    cluster.host(number).process.admission.algorithms.usage().used
}

#[test]
fn three_members_give_the_recorded_answers_of_the_library() {
    run(async {
        let cluster = cluster_of(Pace::default(), 3).await;
        let tests = concat!(env!("CARGO_MANIFEST_DIR"), "/tests");
        let status = Command::new(format!("{tests}/drivers/run.sh"))
            .args(["script", &format!("{tests}/oracle/algorithms/compare.py"), "check"])
            .args([1, 2, 3].map(|number| cluster.bolt(number).to_string()))
            .status();
        match status.unwrap().code() {
            Some(SKIPPED) => kotoba_testing::missing("the Python driver could not be installed"),
            code => assert_eq!(code, Some(0)),
        }
    });
}

#[test]
fn the_example_of_the_manual_gives_what_it_shows() {
    run(async {
        let cluster = cluster_of(Pace::default(), 1).await;
        let compared = crate::cypher::follow_page(
            &mut Bolt::connect(cluster.bolt(1)),
            include_str!("../../../../docs/algorithms.md"),
        );
        assert_eq!(compared, 5);
    });
}

/// Every algorithm is called in each mode, on a graph without nodes, with one node, and with extreme weights.
#[test]
fn no_algorithm_fails_unexpectedly_on_an_unusual_graph() {
    const OPTIONS: &[(&str, &str)] = &[
        ("gds.allShortestPaths.d", "sourceNode: $node"),
        ("gds.bellmanFord.", "sourceNode: $node"),
        ("gds.bfs.", "sourceNode: $node"),
        ("gds.conductance.", "communityProperty: 'k'"),
        ("gds.dfs.", "sourceNode: $node"),
        (
            "gds.fastRP.",
            "embeddingDimension: 2, propertyRatio: 1.0, featureProperties: ['vector']",
        ),
        ("gds.influenceMaximization.", "seedSetSize: 2"),
        ("gds.kSpanningTree.", "sourceNode: $node, k: 2"),
        ("gds.kmeans.", "nodeProperty: 'vector', computeSilhouette: true"),
        ("gds.knn.", "nodeProperties: ['vector', 'k']"),
        ("gds.louvain.", "seedProperty: 'k'"),
        ("gds.modularity.", "communityProperty: 'k'"),
        ("gds.node2vec.", "embeddingDimension: 2, walkLength: 4"),
        ("gds.prizeSteinerTree.", "prizeProperty: 'prize'"),
        (
            "gds.scaleProperties.",
            "nodeProperties: ['vector', 'k'], scaler: 'stdscore'",
        ),
        (
            "gds.shortestPath.astar.",
            "sourceNode: $node, targetNode: $node, latitudeProperty: 'k', longitudeProperty: 'k'",
        ),
        ("gds.shortestPath.dijkstra.", "sourceNode: $node, targetNode: $node"),
        ("gds.shortestPath.yens.", "sourceNode: $node, targetNode: $node, k: 3"),
        ("gds.sllpa.", "maxIterations: 3"),
        ("gds.spanningTree.", "sourceNode: $node"),
        ("gds.steinerTree.", "sourceNode: $node, targetNodes: [$node]"),
    ];
    run(async {
        let cluster = cluster_of(Pace::default(), 1).await;
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        let setup = [
            "UNWIND range(0, 5) AS k CREATE (n {k: k, prize: 1.5 * k, vector: [1.0, 0.0]}) WITH collect(n) AS nodes
             UNWIND [[0, 0, 1.0], [0, 1, -2.0], [1, 2, 0.0], [2, 0, 0.0 / 0.0], [2, 3, 1.0 / 0.0], [3, 4, 1e308], [4, 3, 1e308]] AS row
             WITH nodes[row[0]] AS a, nodes[row[1]] AS b, row[2] AS weight CREATE (a)-[:R {weight: weight}]->(b)",
            "CALL gds.graph.project('all', '*', {R: {orientation: 'UNDIRECTED', properties: 'weight'}}, {nodeProperties: ['k', 'prize', 'vector']})",
            "CALL gds.graph.filter('one', 'all', 'n.k = 0', 'false')",
            "CALL gds.graph.filter('none', 'all', 'false', '*')",
            "CALL gds.graph.project('directed', '*', {R: {properties: 'weight'}})",
        ];
        setup
            .iter()
            .for_each(|statement| drop(bolt.table(statement, &BTreeMap::new()).unwrap()));
        let node = bolt.query("MATCH (n {k: 0}) RETURN id(n)").parse::<i64>().unwrap();
        let parameters = BTreeMap::from([("node".to_owned(), node.into())]);
        let listed = bolt.query("SHOW PROCEDURES YIELD name, category WHERE category = 'Graph algorithms' RETURN name");
        let names = Vec::from_iter(listed.split("; ").map(|name| name.trim_matches('\'')));
        assert!(names.len() > 200, "{listed}");
        for (number, name) in names.into_iter().enumerate() {
            let whole = if name.starts_with("gds.hits.") {
                "directed"
            } else {
                "all"
            };
            for graph in [whole, "one", "none"] {
                let own = OPTIONS.iter().filter(|(beginning, _)| name.starts_with(beginning));
                let mut options = Vec::from_iter(own.map(|(_, options)| (*options).to_owned()));
                options.extend((graph == whole).then(|| "relationshipWeightProperty: 'weight'".to_owned()));
                // The errors say which options an algorithm lacks or does not know.
                let outcome = loop {
                    let statement = format!("CALL {name}('{graph}', {{{}}})", options.join(", "));
                    let outcome = bolt.table(&statement, &parameters).map(|(_, rows)| rows_text(&rows));
                    let message = outcome.as_ref().err().map_or("", |failure| failure.message.as_str());
                    if let Some((_, missing)) = message.split_once("mandatory configuration parameter `") {
                        options.push(format!("{}: 'made{number}'", missing.trim_end_matches('`')));
                    } else if message.ends_with("Unexpected configuration key: relationshipWeightProperty") {
                        options.retain(|option| !option.starts_with("relationshipWeightProperty"));
                    } else {
                        break outcome;
                    }
                };
                if let Err(failure) = outcome {
                    let lacks_node = graph == "none" && failure.message.contains("do not exist in the in-memory graph");
                    assert!(lacks_node, "{name} on {graph}: {}", failure.message);
                }
                if name.ends_with(".mutate") {
                    bolt.query(&format!("CALL gds.graph.drop('{graph}')"));
                    let creation = setup
                        .iter()
                        .find(|statement| statement.contains(&format!("('{graph}'")));
                    bolt.query(creation.unwrap());
                }
            }
        }
    });
}
