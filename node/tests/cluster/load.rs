//! `kotoba load`, killed and run again: the graph is what one run without a break makes of the same files.

mod initial;
mod plain;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Child;

use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{ended, kill, kotoba, stderr};
use kotoba_harness::graph::{delete_node, edges, find_edges, find_nodes, nodes};
use kotoba_harness::wait::{run, until_count};
use kotoba_proto::v1::{CreateNode, Edge, FindNodes, Node, Value};

const PEOPLE: u64 = 3_000;
const PROGRESS: &str = "load.progress";

/// Two files of nodes and one of relationships.
fn write_files(folder: &Path) {
    let mut people = "id:ID(P){id-type:int},name,born:int,langs:string[],:LABEL\n".to_owned();
    let mut knows = ":START_ID(P),:END_ID(P),since:date,:TYPE\n".to_owned();
    for id in 0..PEOPLE {
        let label = ["Person", "Person;Writer"][id as usize % 2];
        people += &format!("{id},Name {id},{},en;fr{id},{label}\n", 1700 + id % 300);
        let (other, edge_type) = ((id * 7 + 1) % PEOPLE, ["KNOWS", "LIKES"][id as usize % 2]);
        knows += &format!("{id},{other},1833-06-{:02},{edge_type}\n", id % 28 + 1);
    }
    let places: String = (0..200).map(|id| format!("p{id},Place\n")).collect();
    std::fs::write(folder.join("people.csv"), people).unwrap();
    std::fs::write(folder.join("places.csv"), format!("key:ID(Q),:LABEL\n{places}")).unwrap();
    std::fs::write(folder.join("relations.csv"), knows).unwrap();
}

/// The load as it is typed, and typed again.
fn arguments(more: &[&'static str]) -> Vec<&'static str> {
    let load = [
        "load",
        ".",
        "--batch",
        "50",
        "--concurrency",
        "4",
        "--progress",
        PROGRESS,
    ];
    [&load, more].concat()
}

/// What a graph holds, by natural keys: the ids and the order in which it was made do not show.
#[derive(Debug, PartialEq, Eq)]
struct Content {
    nodes: Vec<String>,
    edges: Vec<String>,
    /// How many of which labels, and of which type.
    counts: BTreeMap<String, usize>,
}

fn key_of(node: &Node) -> String {
    let keys = ["id", "key"].iter().filter_map(|key| node.properties.get(*key));
    keys.map(text).collect()
}

fn text(value: &Value) -> String {
    kotoba_proto::value::to_json(value).to_string()
}

fn properties(properties: &BTreeMap<String, Value>) -> String {
    let texts = properties.iter().map(|(key, value)| format!("{key}={}", text(value)));
    texts.collect::<Vec<_>>().join(",")
}

async fn content(cluster: &Cluster) -> Content {
    let client = cluster.client();
    let all = nodes(client.fetch_rows(FindNodes::default()).await.unwrap());
    let keys: BTreeMap<u64, String> = all.values().map(|node| (node.id, key_of(node))).collect();
    let edge = |edge: &Edge| {
        let (source, target) = (&keys[&edge.source], &keys[&edge.target]);
        format!("{source}-{}>{target} {}", edge.r#type, properties(&edge.properties))
    };
    let all_edges = edges(client.fetch_rows(find_edges("")).await.unwrap());
    let mut counts = BTreeMap::new();
    let labels = all.values().map(|node| node.labels.join(":"));
    for name in labels.chain(all_edges.values().map(|edge| edge.r#type.clone())) {
        *counts.entry(name).or_default() += 1;
    }
    let mut content = Content {
        nodes: all
            .values()
            .map(|node| format!("{} {:?} {}", key_of(node), node.labels, properties(&node.properties)))
            .collect(),
        edges: all_edges.values().map(edge).collect(),
        counts,
    };
    content.nodes.sort();
    content.edges.sort();
    content
}

/// The graph that one run without a break makes.
async fn undisturbed(folder: &Path) -> Content {
    let cluster = Cluster::of(1).await;
    let loaded = ended(kotoba(&cluster, folder, arguments(&[]))).await;
    assert!(loaded.status.success(), "{}", stderr(&loaded));
    assert_eq!(stderr(&loaded), "", "nobody watches");
    assert!(
        !folder.join(PROGRESS).exists(),
        "the progress of a load that is done is deleted"
    );
    content(&cluster).await
}

fn start(cluster: &Cluster, folder: &Path) -> Child {
    kotoba(cluster, folder, arguments(&[])).spawn().unwrap()
}

/// Kills a load as soon as it has noted so many bytes of progress.
async fn kill_at(cluster: &Cluster, folder: &Path, bytes: u64) {
    let mut child = start(cluster, folder);
    until_count("bytes of progress", bytes, || {
        assert!(
            child.try_wait().unwrap().is_none(),
            "the load has ended before {bytes} bytes of progress"
        );
        std::future::ready(std::fs::metadata(folder.join(PROGRESS)).map_or(0, |file| file.len()))
    })
    .await;
    kill(child);
}

async fn kill_among_relationships(cluster: &Cluster, folder: &Path, count: u64) {
    let client = cluster.client();
    let mut child = start(cluster, folder);
    until_count("relationships", count, || {
        assert!(
            child.try_wait().unwrap().is_none(),
            "the load has ended before {count} relationships"
        );
        let client = client.clone();
        async move { client.count(find_edges("")).await.unwrap() }
    })
    .await;
    kill(child);
}

#[test]
fn a_load_that_is_killed_again_and_again_makes_the_graph_of_one_that_is_not() {
    run(async {
        let folder = tempfile::tempdir().unwrap();
        write_files(folder.path());
        let wanted = undisturbed(folder.path()).await;
        assert_eq!((wanted.nodes.len(), wanted.edges.len()), (3_200, 3_000));

        let cluster = Cluster::of(3).await;
        for bytes in [1, 3_000, 9_000, 20_000] {
            kill_at(&cluster, folder.path(), bytes).await;
        }
        for count in [1, 900, 2_000] {
            kill_among_relationships(&cluster, folder.path(), count).await;
        }
        let loaded = ended(kotoba(&cluster, folder.path(), arguments(&["-o", "json"]))).await;
        assert!(loaded.status.success(), "{}", stderr(&loaded));
        let summary: serde_json::Value = serde_json::from_slice(&loaded.stdout).unwrap();
        assert_eq!(summary["nodes"], 3_200);
        assert!(summary["created_earlier"].as_u64().unwrap() > 3_200, "{summary}");
        assert_eq!(content(&cluster).await, wanted);
    });
}

/// Cuts off the last record of the progress where it is the answer to a batch, which then is created and not known to be.
fn lose_last_answer(folder: &Path) -> bool {
    /// Length and checksum stand before a record; its first byte is its kind.
    const HEAD: usize = 12;
    const CREATED: u8 = 2;
    let progress = std::fs::read(folder.join(PROGRESS)).unwrap();
    let (mut last, mut next) = (0, "KTB-LOAD2".len());
    while let Some(length) = progress[next..].first_chunk() {
        (last, next) = (next, next + HEAD + u32::from_le_bytes(*length) as usize);
    }
    let is_answer = progress[last + HEAD] == CREATED;
    if is_answer {
        std::fs::write(folder.join(PROGRESS), &progress[..last]).unwrap();
    }
    is_answer
}

#[test]
fn batches_whose_receipts_are_gone_are_found_by_their_rows() {
    run(async {
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path();
        write_files(folder);
        let wanted = undisturbed(folder).await;
        let cluster = Cluster::of(3).await;
        for bytes in (6_000..).step_by(1_500) {
            kill_at(&cluster, folder, bytes).await;
            if lose_last_answer(folder) {
                break;
            }
        }
        cluster.forget_the_past().await;
        for count in (300..).step_by(100) {
            kill_among_relationships(&cluster, folder, count).await;
            if lose_last_answer(folder) {
                break;
            }
        }
        cluster.forget_the_past().await;
        let loaded = ended(kotoba(&cluster, folder, arguments(&[]))).await;
        let told = stderr(&loaded);
        assert!(
            loaded.status.success() && told.contains("looking in the graph"),
            "{told}"
        );
        assert_eq!(content(&cluster).await, wanted);
    });
}

#[test]
fn rows_that_another_client_created_too_are_listed_and_created_again_only_when_asked_for() {
    run(async {
        let folder = tempfile::tempdir().unwrap();
        write_files(folder.path());
        let wanted = undisturbed(folder.path()).await;
        let cluster = Cluster::of(3).await;
        for bytes in (6_000..).step_by(1_500) {
            kill_at(&cluster, folder.path(), bytes).await;
            if lose_last_answer(folder.path()) {
                break;
            }
        }
        let client = cluster.client();
        let mut people: Vec<_> = nodes(client.fetch_rows(find_nodes("Person", [])).await.unwrap())
            .into_values()
            .collect();
        people.sort_by_key(|node| node.properties["id"].as_integer());
        let mut twins = BTreeSet::new();
        for batch in people.chunks(50) {
            let twin = |node: &Node| {
                CreateNode {
                    labels: node.labels.clone(),
                    properties: node.properties.clone(),
                }
                .into()
            };
            let created = client
                .execute_operations(batch.iter().map(twin).collect())
                .await
                .unwrap();
            twins.extend(created.iter().map(|outcome| outcome.id));
        }
        cluster.forget_the_past().await;

        let refused = ended(kotoba(&cluster, folder.path(), arguments(&[]))).await;
        let told = stderr(&refused);
        assert_eq!(refused.status.code(), Some(1), "{told}");
        assert!(
            told.contains("load.progress.in-doubt") && told.contains("--resend-in-doubt"),
            "{told}"
        );
        assert_eq!(cluster.client().count(find_edges("")).await.unwrap(), 0);

        // As it says: those in doubt are looked for, and those that are there deleted.
        let in_doubt = people_in_doubt(folder.path());
        assert!(
            (50..=250).contains(&in_doubt.len()),
            "only batches that have twins: {}",
            in_doubt.len()
        );
        let people = nodes(client.fetch_rows(find_nodes("Person", [])).await.unwrap());
        let is_in_doubt = |node: &&Node| in_doubt.contains(&node.properties["id"].as_integer().unwrap());
        let deletions: Vec<_> = people
            .values()
            .filter(|node| is_in_doubt(node) || twins.contains(&node.id))
            .map(|node| delete_node(node.id, false))
            .collect();
        for some in deletions.chunks(500) {
            client.execute_operations(some.to_vec()).await.unwrap();
        }
        let loaded = ended(kotoba(&cluster, folder.path(), arguments(&["--resend-in-doubt"]))).await;
        assert!(loaded.status.success(), "{}", stderr(&loaded));
        assert_eq!(content(&cluster).await, wanted);
        assert!(!folder.path().join("load.progress.in-doubt").exists());
    });
}

/// The people whose lines are listed as in doubt.
fn people_in_doubt(folder: &Path) -> BTreeSet<i64> {
    let list = std::fs::read_to_string(folder.join("load.progress.in-doubt")).unwrap();
    let lines = list.lines().filter_map(|line| line.split_once("people.csv:"));
    // The header is line 1, and the first person has id 0.
    lines.map(|(_, line)| line.parse::<i64>().unwrap() - 2).collect()
}

#[test]
fn a_bad_row_is_put_right_and_the_load_goes_on_behind_it() {
    run(async {
        let folder = tempfile::tempdir().unwrap();
        write_files(folder.path());
        let wanted = undisturbed(folder.path()).await;
        let path = folder.path().join("people.csv");
        let good = std::fs::read_to_string(&path).unwrap();
        std::fs::write(&path, good.replace("\n2000,Name 2000,", "\n2000,Name 2000,x")).unwrap();

        let cluster = Cluster::of(1).await;
        let stopped = ended(kotoba(&cluster, folder.path(), arguments(&[]))).await;
        assert!(
            stderr(&stopped).contains("people.csv:2002: column \"born\""),
            "{}",
            stderr(&stopped)
        );
        // It stopped in order, so nothing is in doubt, however late it goes on.
        cluster.forget_the_past().await;

        std::fs::write(&path, good.replace("\n5,Name 5,", "\n5,Name five,")).unwrap();
        let other_rows = ended(kotoba(&cluster, folder.path(), arguments(&[]))).await;
        let told = stderr(&other_rows);
        assert!(
            told.contains("people.csv:2-51: an earlier run loaded different rows"),
            "{told}"
        );

        std::fs::write(&path, good).unwrap();
        let loaded = ended(kotoba(&cluster, folder.path(), arguments(&[]))).await;
        assert!(loaded.status.success(), "{}", stderr(&loaded));
        assert_eq!(content(&cluster).await, wanted);
    });
}

async fn succeeds(cluster: &Cluster, folder: &Path, arguments: &[&str]) -> String {
    let done = ended(kotoba(cluster, folder, arguments.to_vec())).await;
    assert!(done.status.success(), "{arguments:?}: {}", stderr(&done));
    String::from_utf8(done.stdout).unwrap()
}

#[test]
fn a_load_that_created_nothing_begins_anew_whatever_was_mended() {
    run(async {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("n.csv");
        std::fs::write(&file, "id:ID,n:int\n1,1\n2,two\n3,3\n").unwrap();
        let cluster = Cluster::of(1).await;
        let load = ["load", "--nodes", "n.csv=N"];
        let refused = ended(kotoba(&cluster, folder.path(), load.to_vec())).await;
        assert!(stderr(&refused).contains("n.csv:3:"), "{}", stderr(&refused));
        std::fs::write(&file, "id:ID,n:float,:LABEL\n1,1,\n2,2,\n3,3,\n").unwrap();
        succeeds(&cluster, folder.path(), &load).await;
        assert_eq!(cluster.client().count(find_nodes("N", [])).await.unwrap(), 3);
    });
}

#[test]
fn later_files_name_nodes_that_are_there_and_all_of_a_label_are_deleted() {
    run(async {
        let folder = tempfile::tempdir().unwrap();
        let write = |name: &str, text: String| std::fs::write(folder.path().join(name), text).unwrap();
        // So many that the first node loses them in portions.
        const ENDS: usize = 6_000;
        write(
            "n.csv",
            format!("id:ID\n{}", (0..400).map(|id| format!("{id}\n")).collect::<String>()),
        );
        write(
            "r.csv",
            format!(
                ":START_ID,:END_ID\n{}",
                (0..ENDS).map(|end| format!("0,{}\n", end % 400)).collect::<String>()
            ),
        );
        write("lost.csv", ":START_ID,:END_ID\n1,2\n1,400\n".to_owned());
        let cluster = Cluster::of(1).await;
        let client = cluster.client();
        succeeds(&cluster, folder.path(), &["load", "--nodes", "n.csv=N"]).await;

        let lost = ["load", "--relationships", "lost.csv=T", "--existing", "N.id"];
        let refused = ended(kotoba(&cluster, folder.path(), lost.to_vec())).await;
        assert!(
            stderr(&refused).contains("lost.csv:3: no node has id \"400\""),
            "{}",
            stderr(&refused)
        );
        assert_eq!(client.count(find_edges("T")).await.unwrap(), 0);
        succeeds(
            &cluster,
            folder.path(),
            &["load", "--relationships", "r.csv=T", "--existing", "N.id"],
        )
        .await;
        assert_eq!(client.count(find_edges("T")).await.unwrap(), ENDS as u64);

        let some = [
            "node", "delete", "--label", "N", "--where", "id=7", "--detach", "-o", "json",
        ];
        assert_eq!(succeeds(&cluster, folder.path(), &some).await.trim(), "{\"deleted\":1}");
        let all = ["node", "delete", "--label", "N", "--detach", "-o", "json"];
        assert_eq!(
            succeeds(&cluster, folder.path(), &all).await.trim(),
            "{\"deleted\":399}"
        );
        assert_eq!(client.count(find_edges("")).await.unwrap(), 0);
    });
}

/// Deletes a node that has so many relationships to itself, and returns what the command has said about it.
async fn delete_node_with_edges(edge_type: &str, count: usize) -> String {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let rows = format!("0,0,{edge_type}\n").repeat(count);
    std::fs::write(folder.join("n.csv"), ":ID\n0\n").unwrap();
    std::fs::write(folder.join("r.csv"), format!(":START_ID,:END_ID,:TYPE\n{rows}")).unwrap();
    let cluster = Cluster::of(1).await;
    let client = cluster.client();
    // An unoptimised build needs longer than the usual patience, so only the deadline of the test applies.
    let output_of = async |arguments: &[&str]| {
        let mut command = kotoba(&cluster, folder, arguments);
        let output = tokio::task::spawn_blocking(move || command.output().unwrap());
        let output = output.await.unwrap();
        assert!(output.status.success(), "{}", stderr(&output));
        output
    };
    output_of(&["load", "."]).await;
    let (id, _) = nodes(client.fetch_rows(FindNodes::default()).await.unwrap())
        .pop_first()
        .unwrap();
    let told = stderr(&output_of(&["node", "delete", &id.to_string(), "--detach"]).await);
    assert_eq!(content(&cluster).await.counts, BTreeMap::new());
    told
}

#[test]
fn a_node_with_more_edges_than_one_entry_holds_is_deleted_in_one_transaction() {
    run(async {
        // A long type is in two keys of each relationship.
        let told = delete_node_with_edges(&"T".repeat(250), 9_000).await;
        assert!(!told.contains("not one transaction"), "{told}");
    });
}

#[test]
fn a_node_with_more_edges_than_one_transaction_holds_is_deleted() {
    run(async {
        let told = delete_node_with_edges("T", 100_001).await;
        assert!(told.contains("not one transaction"), "{told}");
    });
}

#[test]
fn what_is_printed_is_found_and_a_search_for_nothing_says_why() {
    run(async {
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path();
        let file = ":ID,d:date,text,at:datetime{timezone:Europe/Oslo},took:duration,lang:string[]\n\
                    1,2021-01-05,2021-01-05,2021-01-05T10:00,PT1M,de;en\n\
                    Total,2019-01-05,2019-01-05,2019-01-05T10:00,PT2M,fr\n";
        std::fs::write(folder.join("n.csv"), file).unwrap();
        let cluster = Cluster::of(1).await;
        succeeds(&cluster, folder, &["load", "."]).await;
        for condition in [
            "d>=2020-06-01",
            "d=2021-01-05",
            "text>=2020-06-01",
            "at<2020-06-01",
            "at=2021-01-05T10:00:00+01:00[Europe/Oslo]",
            "took=P0M0DT60S",
        ] {
            let count = succeeds(&cluster, folder, &["node", "find", "--count", "-w", condition]).await;
            assert_eq!(count, "1\n", "{condition}");
        }
        for (command, code, told) in [
            ("node find -w lang=de", 0, "lang holds lists"),
            ("node find --count -w d:string>2020-06-01", 0, "compared as a string"),
            ("load . --dry-run", 0, "n.csv:3 may be a row of totals"),
            ("node history 1", 1, "not found"),
            ("edge list 1", 1, "not found"),
            ("traverse 1", 1, "not found"),
            ("path 1 1", 1, "kotoba: node "),
            ("node delete --label=", 2, "--label"),
        ] {
            let answer = ended(kotoba(&cluster, folder, command.split(' '))).await;
            assert!(
                answer.status.code() == Some(code) && stderr(&answer).contains(told),
                "{command}: {answer:?}"
            );
        }
    });
}
