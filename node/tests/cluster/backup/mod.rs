//! `kotoba backup` and `kotoba restore`, run as a person runs them.

mod archive;
mod calls;
mod clouds;
mod databases;
mod disks;
mod follower;
mod jobs;
mod large_values;
mod restore;
mod rules;
mod s3;
mod seaweed;
mod vectors;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use kotoba_harness::cluster::{CLUSTER, Cluster};
use kotoba_harness::command::{ended, kotoba, stderr};
use kotoba_harness::graph::{create_edge, create_node, edges, edges_of, find_edges, find_nodes, nodes};
use kotoba_proto::v1::{Direction, Edge, Node};
use kotoba_proto::{KotobaCluster, Options};
use serde_json::Value;

/// With ids and content ids.
type Graph = (BTreeMap<u64, Node>, BTreeMap<u64, Edge>);

/// Its output is JSON. No credentials but the test's own can be found.
fn command(cluster: &Cluster, folder: &Path, line: &str) -> Command {
    let mut command = kotoba(cluster, folder, line.split(' ').chain(["-o", "json"]));
    // A simulation reaches no object store.
    if kotoba_simulator::is_active() {
        return command;
    }
    for (name, _) in std::env::vars().filter(|(name, _)| name.starts_with("AWS_")) {
        command.env_remove(name);
    }
    command
        .env("AWS_ACCESS_KEY_ID", seaweed::KEY)
        .env("AWS_SECRET_ACCESS_KEY", seaweed::SECRET);
    command
}

fn lines(output: &Output) -> Vec<Value> {
    assert!(output.status.success(), "{}", stderr(output));
    let text = String::from_utf8_lossy(&output.stdout);
    text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

/// The one line that a command prints, and what it remarks.
async fn done(command: Command) -> (Value, String) {
    let output = ended(command).await;
    let [line] = lines(&output).try_into().unwrap();
    (line, stderr(&output))
}

async fn refused(command: Command, words: &[&str]) {
    let output = ended(command).await;
    let said = stderr(&output);
    assert!(
        !output.status.success() && words.iter().all(|word| said.contains(word)),
        "{words:?}: {said}"
    );
}

/// Batches of 100 nodes of 1 KB, which land in many slots, with edges between the batches.
async fn fill(client: &KotobaCluster, batches: i64) {
    let mut before: Vec<u64> = Vec::new();
    for batch in 0..batches {
        let node = |number: i64| {
            create_node(
                "Item",
                [("n", (batch * 100 + number).into()), ("text", "x".repeat(1_000).into())],
            )
        };
        let made = client.execute_operations((0..100).map(node).collect()).await.unwrap();
        let ids = Vec::from_iter(made.iter().map(|made| made.id));
        let links = Vec::from_iter(
            before
                .iter()
                .zip(&ids)
                .take(5)
                .map(|(from, to)| create_edge("NEXT", *from, *to)),
        );
        if !links.is_empty() {
            client.execute_operations(links).await.unwrap();
        }
        before = ids;
    }
}

/// Also asserts that every edge is found from its target.
async fn graph(client: &KotobaCluster, as_of: Option<u64>) -> Graph {
    let client = client.with_options(Options {
        as_of,
        ..client.options().clone()
    });
    let all_nodes = nodes(client.fetch_rows(find_nodes("", [])).await.unwrap());
    let all_edges = edges(client.fetch_rows(find_edges("")).await.unwrap());
    for (id, edge) in &all_edges {
        let incoming = edges(client.fetch_rows(edges_of(edge.target, Direction::In)).await.unwrap());
        assert!(
            incoming.contains_key(id) && all_nodes.contains_key(&edge.source),
            "{edge:?}"
        );
    }
    (all_nodes, all_edges)
}

/// The files of all backups in a folder whose names end so, in their order.
fn files(store: &Path, ending: &str) -> Vec<PathBuf> {
    let within = |folder: PathBuf| {
        std::fs::read_dir(folder)
            .into_iter()
            .flatten()
            .map(|entry| entry.unwrap().path())
    };
    let all = within(store.join(CLUSTER)).flat_map(within);
    let mut files = Vec::from_iter(all.filter(|file| file.to_string_lossy().ends_with(ending)));
    files.sort();
    files
}

fn holds(cluster: &Cluster, member: u64) -> Vec<u64> {
    let catalogue = cluster.running(member).catalogue.get();
    catalogue.holds.values().map(|hold| hold.snapshot.0).collect()
}
