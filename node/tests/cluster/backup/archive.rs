//! Point-in-time recovery: `kotoba backup archive` and `kotoba restore --to`.

use std::path::{Path, PathBuf};
use std::process::Child;

use kotoba_graph::change::{Author, Batch, time_text};
use kotoba_graph::key::is_author;
use kotoba_harness::bolt::{Bolt, map};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{ended, kill};
use kotoba_harness::wait::{ensure, run, until};

use super::follower::Pair;
use super::{command, done, files, fill, graph, lines, refused};
use crate::changes::recording;
use crate::changes::workload::{Workload, execute};
use crate::databases::query_in;

pub fn archiver(cluster: &Cluster, folder: &Path) -> Child {
    command(cluster, folder, "backup archive store --interval-s 1")
        .spawn()
        .unwrap()
}

/// Returns the objects in their order, each with its last timestamp and its time.
fn objects(folder: &Path) -> Vec<(u64, u64, PathBuf)> {
    let with_numbers = |path: PathBuf| {
        let name = path.file_stem().unwrap().to_str().unwrap();
        let numbers = Vec::from_iter(name.split('-').map(|number| number.parse::<u64>().unwrap()));
        (numbers[2], numbers[3], path)
    };
    let mut objects = Vec::from_iter(files(&folder.join("store"), ".kc").into_iter().map(with_numbers));
    objects.sort();
    objects
}

/// Runs a statement, and waits for its object. Returns the statement's bookmark, and the time of the object.
pub async fn archived(cluster: &Cluster, folder: &Path, statement: &str) -> (u64, u64) {
    let bookmark = execute(&cluster.client(), statement, [0, 0]).await.unwrap();
    let time_ms = until("an object with the change", || async {
        let found = objects(folder).into_iter().find(|(through, ..)| *through >= bookmark);
        found.map(|(_, time_ms, _)| time_ms).ok_or("none")
    });
    (bookmark, time_ms.await)
}

#[test]
fn a_restore_reaches_the_moment_before_a_mistaken_deletion() {
    run(async {
        let (mut source, folder) = (recording(3).await, tempfile::tempdir().unwrap());
        let folder = folder.path();
        fill(&source.client(), 2).await;
        let workload = Workload::start(&source.client());
        done(command(&source, folder, "backup create store")).await;
        let first = archiver(&source, folder);
        archived(&source, folder, "CREATE (:Early)").await;
        kill(first);
        workload.progress(30).await;
        let second = archiver(&source, folder);
        source.crash(2).await;
        workload.progress(30).await;
        workload.finish().await;
        execute(&source.client(), "CREATE INDEX wanted FOR (n:Item) ON (n.k)", [0, 0])
            .await
            .unwrap();
        let (before, time_ms) = archived(&source, folder, "CREATE (:Last)").await;
        let (deletion, _) = archived(&source, folder, "MATCH (n) DETACH DELETE n").await;
        execute(&source.client(), "DROP INDEX wanted", [0, 0]).await.unwrap();
        archived(&source, folder, "CREATE (:Later)").await;
        // A backup after the target is passed over.
        done(command(&source, folder, "backup create store")).await;
        archived(&source, folder, "CREATE (:Latest)").await;
        kill(second);

        let expected = graph(&source.client(), Some(before)).await;
        let newest_id = Bolt::connect(source.bolt(1)).query("MATCH (n:Latest) RETURN id(n)");
        for target in [time_text(time_ms), (deletion - 1).to_string()] {
            let restored = Cluster::with(Default::default(), 1, 3).await;
            let line = format!("restore store --to {target}");
            // It is killed while the changes are applied, or just after that, and goes on.
            let interrupted = command(&restored, folder, &line).spawn().unwrap();
            let is_loaded = |status: &kotoba_proto::v1::GetStatusResponse| {
                status
                    .restore
                    .as_ref()
                    .is_some_and(|restore| restore.objects_loaded == restore.objects)
            };
            restored.status_where("the loaded backup", is_loaded).await;
            kill(interrupted);
            done(command(&restored, folder, &line)).await;
            assert!(graph(&restored.client(), None).await == expected, "{target}");
            let bolt = &mut Bolt::connect(restored.bolt(1));
            assert_eq!(bolt.query("SHOW RANGE INDEXES YIELD name, state"), "'wanted', 'ONLINE'");
            assert_eq!(bolt.query(&format!("CREATE (n) RETURN id(n) > {newest_id}")), "true");
            refused(
                command(&restored, folder, &format!("restore store --to {deletion}")),
                &["repeat that command"],
            )
            .await;
        }
        let restored = Cluster::of(1).await;
        done(command(&restored, folder, "restore store --to latest")).await;
        assert!(graph(&restored.client(), None).await == graph(&source.client(), None).await);
        for check in ["backup verify store", "backup drill store"] {
            assert!(done(command(&source, folder, check)).await.0["archived_until"].is_string());
        }

        let count = objects(folder).len();
        lines(&ended(command(&source, folder, "backup prune store --keep 1")).await);
        assert!((1..count / 2).contains(&objects(folder).len()));
        done(command(&source, folder, "backup drill store")).await;
    });
}

#[test]
fn a_restore_applies_the_archive_unless_a_backup_is_named_and_keeps_its_target() {
    run(async {
        let source = recording(1).await;
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path();
        execute(&source.client(), "CREATE (:Saved)", [0, 0]).await.unwrap();
        let (backup, _) = done(command(&source, folder, "backup create store")).await;
        let archiver = archiver(&source, folder);
        archived(&source, folder, "CREATE (:Archived)").await;
        let newest = Cluster::of(1).await;
        done(command(&newest, folder, "restore store")).await;
        let named = Cluster::of(1).await;
        let line = format!("restore store --backup {}", backup["id"].as_str().unwrap());
        done(command(&named, folder, &line)).await;

        archived(&source, folder, "CREATE (:Later)").await;
        kill(archiver);
        for (restored, nodes) in [(&newest, "2"), (&named, "1")] {
            done(command(restored, folder, "restore store")).await;
            assert_eq!(
                Bolt::connect(restored.bolt(1)).query("MATCH (n) RETURN count(n)"),
                nodes
            );
        }
    });
}

#[test]
fn an_archive_keeps_the_authors_and_a_restore_and_a_follower_pass_over_them() {
    run(async {
        let (source, folder) = (recording(1).await, tempfile::tempdir().unwrap());
        let folder = folder.path();
        crate::databases::wait_for_level(&source).await;
        let bolt = &mut Bolt::connect(source.bolt(1));
        let of_shop = || map([("tx_metadata", map([("app", "shop".into())]))]);
        bolt.query_with("CREATE (:Saved)", of_shop()).unwrap();
        done(command(&source, folder, "backup create store")).await;
        let pair = Pair::new(source, 1).await;
        let (source, running) = (&pair.source, [archiver(&pair.source, folder), pair.run()]);
        // This transaction takes several pages.
        let large = "UNWIND range(1, 30) AS k CREATE (:Item {text: apoc.text.repeat(randomUUID(), 3000)})";
        bolt.query_with(large, of_shop()).unwrap();
        archived(source, folder, "CREATE (:Anonymous)").await;
        pair.caught_up().await;
        running.into_iter().for_each(kill);

        let mut authors = Vec::new();
        for (.., path) in objects(folder) {
            let batch = batch_in(&std::fs::read(path).unwrap());
            let headers = batch.iter().map(Result::unwrap).filter(|change| is_author(change.key));
            authors.extend(headers.map(|header| Author::decode(header.after.unwrap()).unwrap().metadata));
        }
        assert_eq!(authors, [[("app".to_owned(), "shop".into())].into()]);

        pair.assert_equal().await;
        let restored = Cluster::of(1).await;
        done(command(&restored, folder, "restore store --to latest")).await;
        assert!(graph(&restored.client(), None).await == graph(&source.client(), None).await);
        let line = "restore store --to latest --database neo4j --as copy";
        done(command(&restored, folder, line)).await;
        let count = "MATCH (n) RETURN count(n)";
        assert_eq!(query_in(&mut Bolt::connect(restored.bolt(1)), "copy", count), "32");
    });
}

/// An object has four bytes of its format, a checksum, and the compressed contents, which begin with the batch.
fn batch_in(object: &[u8]) -> Batch {
    let mut contents = Vec::new();
    let mut decoder = ruzstd::decoding::StreamingDecoder::new(&object[4 + 32..]).unwrap();
    std::io::Read::read_to_end(&mut decoder, &mut contents).unwrap();
    let length_bytes = 1 + contents.iter().take_while(|byte| **byte >= 0x80).count();
    Batch::decode(&contents[length_bytes..]).unwrap()
}

#[test]
fn a_gap_or_a_damaged_object_is_refused_before_anything_is_loaded_and_an_archive_begins_anew() {
    run(async {
        let (source, target, folder) = (recording(1).await, Cluster::of(1).await, tempfile::tempdir().unwrap());
        let folder = folder.path();
        refused(
            command(&target, folder, "backup archive store"),
            &["kotoba changes enable"],
        )
        .await;
        done(command(&source, folder, "backup create store")).await;
        let first = archiver(&source, folder);
        let mut times = Vec::new();
        for _ in 0..3 {
            times.push(time_text(archived(&source, folder, "CREATE (:Item)").await.1));
        }
        kill(first);
        let restore = |to: &str| command(&target, folder, &format!("restore store --to {to}"));
        refused(
            restore("2999-01-01T00:00:00Z"),
            &["the archive ends before it", &format!("to {}", times[2])],
        )
        .await;
        refused(restore("2001-01-01T00:00:00Z"), &["no backup lies before it"]).await;
        refused(restore("noon"), &["with its offset", "latest"]).await;

        let middle = objects(folder).into_iter().rev().nth(1).unwrap().2;
        let sound = std::fs::read(&middle).unwrap();
        let mut flipped = sound.clone();
        *flipped.last_mut().unwrap() ^= 1;
        let of_another_name = std::fs::read(&objects(folder)[0].2).unwrap();
        let reachable = format!("to {}", times[0]);
        for damaged in [flipped, sound[..sound.len() / 2].to_vec(), Vec::new(), of_another_name] {
            std::fs::write(&middle, damaged).unwrap();
            refused(restore("latest"), &["is damaged", &reachable]).await;
            refused(command(&source, folder, "backup verify store"), &["is damaged"]).await;
        }
        std::fs::remove_file(&middle).unwrap();
        for to in ["latest", &times[2]] {
            refused(restore(to), &["has a gap", &reachable]).await;
        }
        refused(
            command(&target, folder, "restore store"),
            &["has a gap", &reachable, "with --to", "with --backup"],
        )
        .await;
        refused(
            command(&source, folder, "backup verify store"),
            &["is sound, but the archive has a gap"],
        )
        .await;
        assert_eq!(target.client().get_status().await.unwrap().restore, None);

        // The archiver has stalled beyond the retention.
        execute(&source.client(), "MATCH (n) SET n.lost = true", [0, 0])
            .await
            .unwrap();
        source.forget_the_past().await;
        let count = objects(folder).len();
        let second = archiver(&source, folder);
        until("a new object", || async {
            ensure(objects(folder).len() > count, String::new)
        })
        .await;
        done(command(&source, folder, "backup create store")).await;
        archived(&source, folder, "CREATE (:Item)").await;
        kill(second);
        done(restore("latest")).await;
        assert!(graph(&target.client(), None).await == graph(&source.client(), None).await);
    });
}

#[test]
fn a_recovered_cluster_and_a_follower_refuse_the_timestamps_of_their_source_after_the_backup() {
    run(async {
        let source = recording(1).await;
        let folder = tempfile::tempdir().unwrap();
        let client = source.client();
        let set_price = async |price| execute(&client, "MERGE (n:Item) SET n.price = $a", [price, 0]).await;
        set_price(1).await.unwrap();
        done(command(&source, folder.path(), "backup create store")).await;
        let pair = Pair::new(source, 1).await;
        let carriers = [pair.run(), archiver(&pair.source, folder.path())];
        let of_source = set_price(2).await.unwrap();
        archived(&pair.source, folder.path(), "MATCH (n) SET n.price = 3").await;
        pair.caught_up().await;
        carriers.into_iter().for_each(kill);
        let recovered = Cluster::of(1).await;
        done(command(&recovered, folder.path(), "restore store --to latest")).await;

        for copy in [&recovered, &pair.follower] {
            let price_at = |at: u64| {
                let extra = map([("tx_metadata", map([("kotoba.asOf", at.cast_signed().into())]))]);
                let answer = Bolt::connect(copy.bolt(1)).query_with("MATCH (n) RETURN n.price", extra);
                answer.map_or_else(|failure| failure.message, |(rows, _)| rows)
            };
            let answer = price_at(of_source);
            assert!(answer.contains("before this cluster was restored"), "{answer}");
            let restore = copy.running(1).catalogue.get().restore.clone().unwrap();
            assert_eq!(price_at(restore.backup.snapshot.0), "1");
            let own = execute(&copy.client(), "MATCH (n) RETURN n", [0, 0]).await.unwrap();
            assert_eq!(price_at(own), "3");
        }
    });
}
