//! `--from-disk`: the way back when a majority is lost.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{ended, kill};
use kotoba_harness::disks::{copy_crash_image, state_file};
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::run;
use kotoba_harness::writer::Writer;
use kotoba_state::ids::{GroupId, PartitionId};

use super::archive::{archived, archiver};
use super::{command, done, fill, graph, lines, refused};
use crate::changes::recording;
use crate::changes::workload::execute;

fn content(directory: &Path) -> BTreeMap<PathBuf, blake3::Hash> {
    let entries = fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path());
    let hashed = entries.flat_map(|path| match path.is_dir() {
        true => content(&path),
        false => BTreeMap::from([(path.clone(), blake3::hash(&fs::read(path).unwrap()))]),
    });
    hashed.collect()
}

fn from_disks(cluster: &Cluster, members: &[u64]) -> String {
    let directories = members
        .iter()
        .map(|member| cluster.data_dir(*member).display().to_string());
    format!(
        "backup create b --verify --from-disk {}",
        Vec::from_iter(directories).join(" ")
    )
}

#[test]
fn the_last_of_three_disks_gives_a_sound_graph_and_is_not_changed() {
    simulate(async {
        let (mut source, folder) = (Cluster::of(3).await, tempfile::tempdir().unwrap());
        let folder = folder.path();
        fill(&source.client(), 5).await;
        source.agree().await;
        let settled = graph(&source.client(), None).await;
        refused(
            command(&source, folder, &from_disks(&source, &[1])),
            &["a member runs on"],
        )
        .await;
        refused(
            command(&source, folder, "backup create b --from-disk ."),
            &["data directory of a member"],
        )
        .await;
        let writer = Writer::start(source.client(), "W");
        writer.progress(80).await;
        source.crash_all(&[2, 3]).await;
        let health = ended(command(&source, folder, "health")).await;
        assert!(
            String::from_utf8_lossy(&health.stdout).contains("backup create --from-disk"),
            "{health:?}"
        );
        source.crash(1).await;

        let before = content(&source.data_dir(1));
        let (made, said) = done(command(&source, folder, &from_disks(&source, &[1]))).await;
        assert!(said.contains("no majority of the replicas of any partition"), "{said}");
        assert!(content(&source.data_dir(1)) == before);
        let target = Cluster::of(1).await;
        let (_, said) = done(command(&target, folder, "restore b")).await;
        assert!(said.contains("no majority"), "{said}");
        let (nodes, edges) = graph(&target.client(), None).await;
        assert_eq!(
            (&made["nodes"], &made["relationships"]),
            (&nodes.len().into(), &edges.len().into())
        );
        assert!(settled.0.iter().all(|(id, node)| nodes.get(id) == Some(node)) && nodes.len() > settled.0.len() + 10);
        assert!(settled.1.iter().all(|(id, edge)| edges.get(id) == Some(edge)) && edges.len() > settled.1.len() + 10);
    });
}

#[test]
fn a_majority_of_the_disks_has_every_acknowledged_write_also_where_one_is_behind_and_damaged() {
    simulate(async {
        let (mut source, folder) = (Cluster::of(3).await, tempfile::tempdir().unwrap());
        let writer = Writer::start(source.client(), "W");
        writer.progress(40).await;
        source.crash(1).await;
        writer.progress(40).await;
        let ledger = writer.finish().await;
        source.crash_all(&[2, 3]).await;
        let (_, said) = done(command(&source, folder.path(), &from_disks(&source, &[1, 2]))).await;
        assert!(said.contains("all that was acknowledged"), "{said}");

        let cut = state_file(&source.data_dir(1), GroupId::Partition(PartitionId(0)));
        fs::File::options().write(true).open(cut).unwrap().set_len(100).unwrap();
        fs::remove_dir_all(source.data_dir(3).join("log")).unwrap();
        let (_, said) = done(command(&source, folder.path(), &from_disks(&source, &[3, 2, 1]))).await;
        assert!(said.contains("the log of") && said.contains("is not read"), "{said}");
        let target = Cluster::of(1).await;
        done(command(&target, folder.path(), "restore b")).await;
        let (nodes, edges) = graph(&target.client(), None).await;
        let is_certain = |id: &u64| !ledger.uncertain.contains(id);
        for (id, cid) in ledger.nodes.iter().filter(|(id, _)| is_certain(id)) {
            assert_eq!(kotoba_harness::graph::cid(&nodes[id].cid), *cid);
        }
        for (id, edge) in ledger.edges.iter().filter(|(id, _)| is_certain(id)) {
            assert_eq!(kotoba_harness::graph::cid(&edges[id].cid), edge.cid);
        }
        assert!(
            ledger
                .deleted
                .iter()
                .filter(|id| is_certain(id))
                .all(|id| !nodes.contains_key(id))
        );
    });
}

#[test]
fn backups_across_a_doubling_and_from_the_disks_after_it_hold_the_whole_graph() {
    simulate(async {
        let (mut source, folder) = (Cluster::of(1).await, tempfile::tempdir().unwrap());
        super::fill(&source.client(), 10).await;
        let whole = graph(&source.client(), None).await;
        let assert_restored = async |store: &str| {
            let target = Cluster::of(1).await;
            crate::splits::scale(&target, 8).await;
            done(command(&target, folder.path(), &format!("restore {store}"))).await;
            assert!(graph(&target.client(), None).await == whole);
        };
        crate::splits::begin_scaling(&source, 16).await;
        done(command(&source, folder.path(), "backup create during --verify")).await;
        assert_restored("during").await;
        crate::splits::wait_for_partitions(&source, 16).await;
        done(command(&source, folder.path(), "backup create after --verify")).await;
        assert_restored("after").await;
        source.crash(1).await;
        done(command(&source, folder.path(), &from_disks(&source, &[1]))).await;
        assert_restored("b").await;
    });
}

#[test]
fn a_rescue_is_restored_only_if_the_store_has_no_later_data() {
    run(async {
        let source = recording(1).await;
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path();
        let save_disk = |name: &str| copy_crash_image(&source.data_dir(1), &folder.join(name));
        let create = async |flags: &str| {
            let line = format!("backup create store{flags}");
            done(command(&source, folder, &line)).await.0["id"].clone()
        };
        let restored_nodes = async || {
            let target = Cluster::of(1).await;
            done(command(&target, folder, "restore store")).await;
            graph(&target.client(), None).await.0.len()
        };
        execute(&source.client(), "UNWIND [1, 2, 3] AS k CREATE ({k: k})", [0, 0])
            .await
            .unwrap();
        // This disk has reserved the timestamps of the later backup.
        save_disk("oldest");
        execute(&source.client(), "CREATE ({k: 4})", [0, 0]).await.unwrap();
        let regular = create("").await;
        create(" --from-disk oldest").await;
        assert_eq!(restored_nodes().await, 4);

        // Only deletions make this disk newer than the backup.
        execute(&source.client(), "MATCH (n) WHERE n.k > 2 DELETE n", [0, 0])
            .await
            .unwrap();
        save_disk("newer");
        let newer = create(" --from-disk newer").await;
        assert_eq!(restored_nodes().await, 2);
        create(" --from-disk oldest").await;
        lines(&ended(command(&source, folder, "backup prune store --keep 1")).await);
        let kept = lines(&ended(command(&source, folder, "backup list store")).await);
        assert_eq!(
            Vec::from_iter(kept.iter().map(|backup| &backup["id"])),
            [&regular, &newer]
        );

        let archiver = archiver(&source, folder);
        archived(&source, folder, "CREATE ()").await;
        kill(archiver);
        assert_eq!(restored_nodes().await, 3);
    });
}
