//! An upgrade from a release that is too old for a rolling one: all members stop, and start again with another build.

use std::path::Path;

use kotoba_harness::graph::find_nodes;
use kotoba_harness::wait::{run, until};
use kotoba_state::meta::LEVEL;

use crate::archive::released_program;
use crate::clients::{Clients, Content, Written};
use crate::cluster::Cluster;
use crate::documents;
use crate::releases::{FIRST, SECOND, THIRD, this_build};
use crate::upgrade::{INDEX, assert_indexed, await_window, back_up, finish_with_large_values};

#[test]
fn members_of_level_0_are_stopped_for_an_upgrade_a_rollback_and_a_finished_upgrade() {
    let Some(released) = released_program(FIRST) else {
        return;
    };
    run(async {
        let mut cluster = Cluster::of(&released.path).await;
        let written = write_more(&cluster, Written::default()).await;
        let written = switch(&mut cluster, &this_build(), written).await;
        await_window(&cluster, 0).await;
        let refusal = cluster.rows(INDEX).await.unwrap_err();
        assert!(refusal.contains("kotoba upgrade status"), "{refusal}");
        // The backup stores nothing in the cluster that the released build cannot read.
        let said = back_up(&cluster, tempfile::tempdir().unwrap().path()).await;
        assert!(said.contains("holds no snapshot"), "{said}");
        let written = switch(&mut cluster, &released.path, written).await;

        upgrade_for_good(&mut cluster, 0, written).await;
        let said = cluster.refused(0, &released.path).await;
        assert!(said.contains("start a newer build"), "{said}");
    });
}

#[test]
fn members_of_level_1_are_stopped_for_an_upgrade_a_rollback_and_a_finished_upgrade() {
    let Some(released) = released_program(SECOND) else {
        return;
    };
    run(async {
        let mut cluster = Cluster::of(&released.path).await;
        // A member of this release may write index entries into the wrong partition until its first restart.
        cluster.replace_all(&released.path).await;
        // Both builds have to maintain this index. Its entries are checked after the upgrade.
        cluster.rows(INDEX).await.unwrap();
        let written = write_more(&cluster, Written::default()).await;
        let written = switch(&mut cluster, &this_build(), written).await;
        await_window(&cluster, 1).await;
        let vector_index = "CREATE VECTOR INDEX FOR (n:Chunk) ON n.e";
        let refusal = cluster.rows(vector_index).await.unwrap_err();
        assert!(refusal.contains("kotoba upgrade status"), "{refusal}");
        for arguments in [["changes", "enable"], ["read-only", "on"]] {
            let output = cluster.command(&this_build(), &arguments).output().await.unwrap();
            let refusal = String::from_utf8_lossy(&output.stderr);
            assert!(
                !output.status.success() && refusal.contains("kotoba upgrade"),
                "{refusal}"
            );
        }
        // The released build could neither read nor restore this list if it were packed.
        let list = "CREATE (:Chunk {e: [i IN range(1, 99) | i / 2.0]})";
        cluster.rows(list).await.unwrap();
        let store = tempfile::tempdir().unwrap();
        let backed_up = written.clone();
        back_up(&cluster, store.path()).await;
        let written = switch(&mut cluster, &released.path, written).await;
        let sizes = cluster.rows("MATCH (n:Chunk) RETURN size(n.e) AS size").await;
        assert_eq!(sizes.unwrap()[0]["size"], 99);

        upgrade_for_good(&mut cluster, 1, written).await;
        let said = cluster.refused(0, &released.path).await;
        assert!(said.contains(&format!("have format level {LEVEL}")), "{said}");
        drop(cluster);

        // After a rollback, the released build has to restore a backup that was taken during the upgrade.
        let restored = Cluster::of(&released.path).await;
        let restore = ["restore", store.path().to_str().unwrap()];
        restored.ask(&released.path, &restore).await;
        backed_up.assert_stored(&restored.client()).await;
        assert_eq!(restored.client().count(find_nodes("Chunk", [])).await.unwrap(), 1);
    });
}

#[test]
fn members_of_level_2_are_stopped_for_an_upgrade_a_rollback_and_a_finished_upgrade() {
    let Some(released) = released_program(THIRD) else {
        return;
    };
    run(async {
        let mut cluster = Cluster::recording(&released.path).await;
        cluster.rows(INDEX).await.unwrap();
        documents::create_schema(&cluster).await;
        documents::add_batch(&cluster, 1).await;
        let written = switch(&mut cluster, &this_build(), Written::default()).await;
        await_window(&cluster, 2).await;
        documents::add_batch(&cluster, 2).await;
        let of_level_3 = [
            "CREATE FULLTEXT INDEX german FOR (d:Document) ON EACH [d.title] \
             OPTIONS {indexConfig: {`fulltext.analyzer`: 'german'}}",
            "CREATE VECTOR INDEX FOR (t:Typed) ON t.e OPTIONS {indexConfig: {`vector.quantization.type`: 'none'}}",
            "CREATE DATABASE shop",
            "CREATE ROLE clerk",
            "CREATE (:Typed {e: vector([1], 1, INT8)})",
            "CREATE (:Typed {ids: [uuid()]})",
        ];
        for statement in of_level_3 {
            let refusal = cluster.rows(statement).await.unwrap_err();
            assert!(refusal.contains("until the upgrade is finished"), "{refusal}");
        }
        let written = switch(&mut cluster, &released.path, written).await;
        documents::assert_batches(&cluster, 2).await;

        upgrade_for_good(&mut cluster, 2, written).await;
        for statement in of_level_3.into_iter().chain(["USE shop CREATE (:Row)"]) {
            cluster.rows(statement).await.unwrap();
        }
        documents::assert_batches(&cluster, 2).await;
        documents::assert_constraints(&cluster).await;
        let components = format!("{:?}", cluster.rows("CALL dbms.components()").await.unwrap());
        assert!(
            components.contains("5.26.0") && !components.contains("Cypher"),
            "{components}"
        );
        let said = cluster.refused(0, &released.path).await;
        assert!(said.contains(&format!("has format level {LEVEL}")), "{said}");
    });
}

/// Restarts all members with a build, which has to find all earlier writes and to take further ones.
async fn switch(cluster: &mut Cluster, build: &Path, written: Written) -> Written {
    cluster.replace_all(build).await;
    written.assert_stored(&cluster.client()).await;
    write_more(cluster, written).await
}

async fn write_more(cluster: &Cluster, written: Written) -> Written {
    let clients = Clients::start(|| cluster.client(), Content::Number, written);
    clients.end().await
}

/// Restarts all members with this build, finishes the upgrade under a writer, and checks the data and the index.
async fn upgrade_for_good(cluster: &mut Cluster, level: u32, written: Written) {
    cluster.replace_all(&this_build()).await;
    await_window(cluster, level).await;
    let clients = Clients::start(|| cluster.client(), Content::Number, written);
    finish_with_large_values(cluster).await;
    until("the index is accepted", || cluster.rows(INDEX)).await;
    let written = clients.end().await;
    written.assert_stored(&cluster.client()).await;
    assert_indexed(cluster, "neo4j", &written).await;
}
