//! Data of released builds is opened by this one, and is what it was.

use std::path::Path;

use kotoba_harness::graph::{edges, find_edges, find_nodes, get_nodes, nodes};
use kotoba_harness::member::{Member, program};
use kotoba_harness::wait::run;
use kotoba_proto::v1::{Node, Value};
use kotoba_proto::{KotobaCluster, Options};
use tempfile::TempDir;

use crate::answers::{answers, whole_graph};
use crate::archive::unpack;
use crate::cluster::healthy;
use crate::lists::releases;
use crate::making::MEMBERS;
use crate::releases::{folder, text, this_build};
use crate::stored::{Addresses, client, client_of_database, in_database, replayed, start};
use crate::story::{Pair, Story};

/// The data directories as the killed members left them.
fn members(release: &Path) -> TempDir {
    let directory = tempfile::tempdir().unwrap();
    unpack(&release.join("members.tar.zst"), directory.path(), |_| true);
    directory
}

#[test]
fn the_logs_of_released_builds_are_replayed_to_the_states_that_those_had() {
    let _addresses = Addresses::hold();
    run(async {
        for release in releases(&folder()) {
            let data = members(&release);
            let mut states = Vec::new();
            for number in MEMBERS {
                states.extend(replayed(&this_build(), data.path(), number).await);
            }
            same(&states.join("\n"), &text(&release, "states.txt"));
        }
    });
}

#[test]
fn the_data_of_released_builds_is_answered_as_those_did() {
    let _addresses = Addresses::hold();
    run(async {
        for release in releases(&folder()) {
            let data = members(&release);
            let story: Story = serde_json::from_str(&text(&release, "story.json")).unwrap();
            let running = MEMBERS.map(|number| start(&this_build(), data.path(), number, ""));
            let client = client(MEMBERS);
            healthy(&client).await;
            same(&answers(&client, &story).await, &text(&release, "answers.txt"));
            for pair in &story.pairs {
                is_whole(&client, pair).await;
            }
            drop(running);
        }
    });
}

#[test]
fn the_disks_of_released_builds_are_backed_up_and_restored_as_the_graph_that_their_members_serve() {
    let _addresses = Addresses::hold();
    run(async {
        for release in releases(&folder()) {
            let (data, work) = (members(&release), tempfile::tempdir().unwrap());
            let disks = std::fs::read_dir(data.path())
                .unwrap()
                .map(|entry| entry.unwrap().path());
            let mut backup = program(&this_build());
            backup
                .current_dir(&work)
                .args(["backup", "create", "b", "--from-disk"])
                .args(disks);
            let made = backup.output().unwrap();
            assert!(made.status.success(), "{made:?}");
            let restored = Member::founded(&work.path().join("restored"), "").await;
            restored.ask(&["restore", work.path().join("b").to_str().unwrap()]);

            let running = MEMBERS.map(|number| start(&this_build(), data.path(), number, ""));
            let client = client(MEMBERS);
            healthy(&client).await;
            let story: Story = serde_json::from_str(&text(&release, "story.json")).unwrap();
            let (ours, theirs) = (restored.client(), &client);
            let all_edges = async |client: &KotobaCluster| edges(client.fetch_rows(find_edges("")).await.unwrap());
            assert!(all_edges(&ours).await == all_edges(theirs).await);
            // A transaction that was open may end either way.
            let settled = async |client: &KotobaCluster| {
                let mut all = nodes(client.fetch_rows(find_nodes("", [])).await.unwrap());
                all.retain(|id, _| story.pairs.iter().all(|pair| ![pair.left, pair.right].contains(id)));
                // As text, since a NaN equals nothing.
                format!("{all:#?}")
            };
            same(&settled(&ours).await, &settled(theirs).await);
            for pair in &story.pairs {
                is_whole(&ours, pair).await;
            }
            if let Some(database) = &story.database {
                let address = restored.ports.client.to_string();
                let ours = KotobaCluster::connect_as(&address, Options::default(), in_database(database)).unwrap();
                let theirs = client_of_database(MEMBERS, database);
                assert_eq!(whole_graph(&ours).await, whole_graph(&theirs).await);
            }
            drop(running);
        }
    });
}

/// Names the first lines that differ; all of them would fill screens.
fn same(found: &str, expected: &str) {
    let differing = |(found, expected): &(&str, &str)| found != expected;
    let first = found.lines().zip(expected.lines()).find(differing);
    assert_eq!(first.map(|pair| pair.0), first.map(|pair| pair.1));
    assert_eq!(found.lines().count(), expected.lines().count());
}

/// The transaction that the members were killed in has changed both nodes or none, and what was acknowledged is there.
async fn is_whole(client: &KotobaCluster, pair: &Pair) {
    let found = nodes(client.fetch_rows(get_nodes([pair.left, pair.right])).await.unwrap());
    let step = |node: &Node| node.properties.get("step").and_then(Value::as_integer).unwrap_or(0);
    let (left, right) = (step(&found[&pair.left]), step(&found[&pair.right]));
    assert_eq!(left, right, "{pair:?}");
    let possible = pair.acknowledged..=pair.acknowledged + 1;
    assert!(possible.contains(&left), "{left} steps of {pair:?}");
}
