//! A backup is the graph of its snapshot, whatever happens meanwhile, and comes back in a cluster of any shape.

use std::path::Path;
use std::process::Child;

use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{end_of, ended, kill, outcome_of};
use kotoba_harness::graph::{create_node, find_nodes, update_node};
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{PATIENCE, becomes, run, until};
use kotoba_harness::writer::Writer;
use kotoba_proto::v1::restore_status::State;
use kotoba_proto::v1::{Consistency, MemberState};
use kotoba_proto::{ClusterError, Options};
use rustix::process::{Pid, Signal, kill_process};

use super::{command, done, files, fill, graph, holds, lines, refused};

const UNIQUE: &str = "CREATE CONSTRAINT items FOR (i:Item) REQUIRE i.n IS UNIQUE";

async fn cypher(cluster: &Cluster, text: &str) -> Result<(), ClusterError> {
    cluster.client().run(text, Default::default()).await.map(drop)
}

/// A slow backup, halted behind its first object.
async fn halted_backup(cluster: &Cluster, folder: &Path) -> Child {
    let mut backup = command(cluster, folder, "backup create b --mib-per-s 1 --parallel 1");
    let backup = backup.spawn().unwrap();
    assert!(becomes(|| !files(&folder.join("b"), ".kb").is_empty(), PATIENCE).await);
    kill_process(Pid::from_child(&backup), Signal::STOP).unwrap();
    assert_eq!(files(&folder.join("b"), "manifest.json").len(), 0);
    backup
}

#[test]
fn a_backup_under_a_writer_a_crash_and_moves_is_restored_into_more_members_and_other_partitions() {
    run(async {
        let (mut source, folder) = (Cluster::with(Pace::default(), 3, 6).await, tempfile::tempdir().unwrap());
        let folder = folder.path();
        fill(&source.client(), 10).await;
        for statement in [
            UNIQUE,
            "CREATE INDEX FOR ()-[r:NEXT]-() ON (r.changed)",
            "CALL db.awaitIndexes()",
        ] {
            cypher(&source, statement).await.unwrap();
        }
        let writer = Writer::start(source.client(), "W");
        writer.progress(60).await;
        let backup = halted_backup(&source, folder).await;
        let joiner = source.add().await;
        source.join(joiner, 1).await.unwrap();
        let is_active = |status: &kotoba_proto::v1::GetStatusResponse| {
            status
                .members
                .get(3)
                .is_some_and(|member| member.state() == MemberState::Active)
        };
        source.status_where("four members", is_active).await;
        assert!(source.rebalance(1).await > 0);
        kill_process(Pid::from_child(&backup), Signal::CONT).unwrap();
        source.crash(2).await;
        let made = lines(&end_of(backup).await).remove(0);
        writer.progress(20).await;
        let ledger = writer.finish().await;
        assert!(becomes(|| holds(&source, 1).is_empty(), PATIENCE).await);
        let expected = graph(&source.client(), made["snapshot"].as_u64()).await;
        assert!(
            ledger.nodes.keys().any(|id| !expected.0.contains_key(id)),
            "nothing came behind the snapshot"
        );
        assert_eq!(
            (&made["nodes"], &made["relationships"]),
            (&expected.0.len().into(), &expected.1.len().into())
        );
        drop(source);

        let target = Cluster::with(Pace::default(), 5, 7).await;
        done(command(&target, folder, "restore b")).await;
        assert!(graph(&target.client(), None).await == expected);
        let (again, _) = done(command(&target, folder, "backup create again --verify")).await;
        assert_eq!(again["digest"], made["digest"]);
        let checked = lines(&ended(command(&target, folder, "index check")).await);
        assert!(checked.iter().any(|index| index["entries"] == 1_000), "{checked:?}");
        let twice = cypher(&target, "CREATE (:Item {n: 7})").await.unwrap_err().to_string();
        assert!(twice.contains("ConstraintValidationFailed"), "{twice}");
        let new = target.client().execute_operation(create_node("New", [])).await.unwrap();
        let sequence = |id: &u64| id & ((1 << 51) - 1);
        assert!(ledger.nodes.keys().all(|lost| sequence(lost) < sequence(&new.id)));
        assert!(ledger.bookmarks.iter().all(|lost| *lost < new.bookmark));
    });
}

#[test]
fn a_backup_that_was_killed_goes_on_with_its_snapshot_unless_that_is_gone() {
    run(async {
        let (cluster, folder) = (
            Cluster::with(Pace::default(), 1, 16).await,
            tempfile::tempdir().unwrap(),
        );
        let (client, folder) = (cluster.client(), folder.path());
        fill(&client, 3).await;
        kill(halted_backup(&cluster, folder).await);
        let (begun, _) = done(command(&cluster, folder, "backup list b")).await;
        assert_eq!(
            (begun["state"].as_str(), holds(&cluster, 1)),
            (Some("unfinished"), vec![begun["snapshot"].as_u64().unwrap()])
        );
        refused(command(&cluster, folder, "backup verify b"), &["no finished backup"]).await;
        let later = client.execute_operation(create_node("Later", [])).await.unwrap().id;
        let (made, said) = done(command(&cluster, folder, "backup create b --verify")).await;
        assert!(said.contains("resuming the backup"), "{said}");
        assert_eq!((&made["id"], &made["nodes"]), (&begun["id"], &300.into()));
        assert_eq!(files(&folder.join("b"), ".kb").len(), 16);

        std::fs::remove_dir_all(folder.join("b")).unwrap();
        kill(halted_backup(&cluster, folder).await);
        client
            .execute_operation(update_node(later, [("n", 1.into())]))
            .await
            .unwrap();
        cluster.forget_the_past().await;
        let (made, said) = done(command(&cluster, folder, "backup create b")).await;
        assert!(said.contains("a new backup begins"), "{said}");
        assert_eq!(made["nodes"], 301);
        assert!(becomes(|| holds(&cluster, 1).is_empty(), PATIENCE).await);
    });
}

#[test]
fn a_restore_that_meets_damage_keeps_the_cluster_closed_and_goes_on_behind_a_crash_of_all_members() {
    simulate(async {
        let (source, folder) = (
            Cluster::with(Pace::default(), 1, 16).await,
            tempfile::tempdir().unwrap(),
        );
        let folder = folder.path();
        fill(&source.client(), 10).await;
        cypher(&source, UNIQUE).await.unwrap();
        let (made, _) = done(command(&source, folder, "backup create b")).await;
        let expected = graph(&source.client(), None).await;
        refused(
            command(&source, folder, "restore b"),
            &["has been written", "new cluster"],
        )
        .await;
        let object = files(&folder.join("b"), ".kb").remove(9);
        let (sound, name) = (
            std::fs::read(&object).unwrap(),
            object.file_name().unwrap().to_str().unwrap(),
        );
        std::fs::write(&object, [&[sound[0] ^ 1], &sound[1..]].concat()).unwrap();

        let mut target = Cluster::of(3).await;
        // After a failed verification, the other two commands would refuse the backup without reading it.
        for line in ["restore b", "backup drill b", "backup verify b"] {
            refused(command(&target, folder, line), &[name, "is damaged"]).await;
        }
        let closed = "the cluster is closed while the backup";
        for line in ["node find", "node create --label A", "backup create other"] {
            refused(command(&target, folder, line), &[closed, "of 16 objects are loaded"]).await;
        }
        assert!(
            cypher(&target, "RETURN 1")
                .await
                .unwrap_err()
                .to_string()
                .contains(closed)
        );
        assert!(
            target
                .client()
                .check_health()
                .await
                .unwrap()
                .findings
                .concat()
                .contains(closed)
        );

        target.crash_all(&[1, 2, 3]).await;
        for member in 1..=3 {
            target.start(member).await;
        }
        target.ready().await;
        std::fs::write(&object, sound).unwrap();
        done(command(&target, folder, "backup verify b")).await;
        source
            .client()
            .execute_operation(create_node("Later", []))
            .await
            .unwrap();
        let (newer, _) = done(command(&source, folder, "backup create b")).await;
        let other = format!("restore b --backup {}", newer["id"].as_str().unwrap());
        refused(command(&target, folder, &other), &["takes no other"]).await;
        let (restored, said) = done(command(&target, folder, "restore b")).await;
        assert!(said.contains("resuming after 9 of 16 objects"), "{said}");
        assert_eq!(restored["id"], made["id"]);
        assert_eq!(
            target.client().get_status().await.unwrap().restore.unwrap().state(),
            State::Done
        );
        assert!(graph(&target.client(), None).await == expected);
        let (_, said) = done(command(&target, folder, "restore b")).await;
        assert!(said.contains("nothing is changed"), "{said}");
        target.agree().await;

        let (drilled, _) = done(command(&source, folder, "backup drill b --dir .")).await;
        assert_eq!(drilled["id"], newer["id"]);
        let mut left = std::fs::read_dir(folder)
            .unwrap()
            .map(|entry| entry.unwrap().file_name());
        assert!(!left.any(|name| name.to_string_lossy().starts_with("kotoba-")));
    });
}

/// Members remember timestamps and snapshots from before the restore.
#[test]
fn right_behind_a_restore_every_member_reads_and_changes_the_restored_graph() {
    simulate(async {
        let (mut source, folder) = (Cluster::of(1).await, tempfile::tempdir().unwrap());
        // Its timestamps go on in another window, far above those of a new cluster.
        source.restart(1).await;
        source.ready().await;
        fill(&source.client(), 2).await;
        done(command(&source, folder.path(), "backup create b")).await;
        let (items, target) = (graph(&source.client(), None).await.0, Cluster::of(3).await);
        let levels = [Consistency::Strong, Consistency::ReadYourWrites, Consistency::Eventual];
        let count = async |member, consistency| {
            let options = Options {
                consistency,
                ..Options::default()
            };
            let client = target.client_of(member).with_options(options);
            client.count(find_nodes("Item", [])).await
        };
        for (member, level) in (1..=3).flat_map(|member| levels.map(|level| (member, level))) {
            assert_eq!(count(member, level).await, Ok(0));
        }
        done(command(&target, folder.path(), "restore b")).await;
        for (member, id) in (1..=3).zip(items.keys()) {
            for level in levels {
                assert_eq!(count(member, level).await, Ok(200), "{member} {level:?}");
            }
            let client = target.client_of(member);
            client
                .execute_operation(update_node(*id, [("n", 0.into())]))
                .await
                .unwrap();
            assert_eq!(client.get_node_history(*id, 0).await.unwrap().versions.len(), 2);
        }
    });
}

/// Makes the only backup in a store claim another size.
fn set_size_in_manifest(store: &Path, bytes: u64) {
    let [path] = files(store, "manifest.json").try_into().unwrap();
    let mut manifest: serde_json::Value = serde_json::from_slice(&std::fs::read(&path).unwrap()).unwrap();
    manifest["content"]["totals"]["bytes"] = bytes.into();
    let content = manifest["content"].to_string();
    let checksum = blake3::hash(content.as_bytes());
    std::fs::write(path, format!("{{\"checksum\":\"{checksum}\",\"content\":{content}}}\n")).unwrap();
}

#[test]
fn only_an_empty_cluster_with_automatic_partitions_is_split_for_a_large_backup() {
    run(async {
        let (source, folder) = (Cluster::with(Pace::default(), 1, 2).await, tempfile::tempdir().unwrap());
        let folder = folder.path();
        fill(&source.client(), 3).await;
        done(command(&source, folder, "backup create b")).await;
        set_size_in_manifest(&folder.join("b"), 40 << 30);
        let expected = graph(&source.client(), None).await;
        let target_count = |cluster: &Cluster| cluster.running(1).catalogue.get().target_partition_count();

        let automatic = Cluster::with(Pace::default(), 1, 2).await;
        for cluster in [&source, &automatic] {
            until("an automatic number", || outcome_of(cluster, "scale --partitions auto")).await;
        }
        refused(command(&source, folder, "restore b"), &["has been written"]).await;
        assert_eq!(target_count(&source), 2);

        let fixed = Cluster::with(Pace::default(), 1, 2).await;
        // The backup claims to be so large that no fewer partitions could later be split on this disk.
        for (cluster, count) in [(&automatic, 16), (&fixed, 2)] {
            done(command(cluster, folder, "restore b")).await;
            let status = cluster.client().get_status().await.unwrap();
            assert_eq!((status.partitions.len() as u32, target_count(cluster)), (count, count));
            assert_eq!(graph(&cluster.client(), None).await, expected);
        }
    });
}
