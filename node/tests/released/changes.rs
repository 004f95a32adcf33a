//! Changes pass between the two preceding releases and this build, through an archive and to a follower.

use std::path::Path;

use kotoba_harness::wait::{ensure, run, until};
use serde_json::Value;

use crate::archive::released_program;
use crate::cluster::{Cluster, MEMBERS, has_blocks};
use crate::releases::{FIFTH, FOURTH, THIRD, this_build};
use crate::{documents, shop, upgrade};

#[test]
fn an_archive_of_the_third_release_is_restored_to_a_timestamp_and_continued() {
    archive_is_restored_and_continued(THIRD, Graph::Documents);
}

#[test]
fn an_archive_of_the_fourth_release_is_restored_to_a_timestamp_and_continued() {
    archive_is_restored_and_continued(FOURTH, Graph::DocumentsAndShop);
}

#[test]
fn an_archive_of_the_fifth_release_is_restored_to_a_timestamp_and_continued() {
    archive_is_restored_and_continued(FIFTH, Graph::DocumentsAndShop);
}

#[test]
fn an_archive_spans_the_upgrade_from_the_fifth_release_and_has_the_exact_schema_after_it() {
    archive_spans_the_upgrade(FIFTH, Graph::DocumentsAndShop);
}

#[test]
fn an_archive_spans_the_upgrade_from_the_fourth_release_and_has_the_exact_schema_after_it() {
    archive_spans_the_upgrade(FOURTH, Graph::DocumentsAndShop);
}

#[test]
fn this_build_follows_a_cluster_of_the_fifth_release() {
    this_build_follows(FIFTH, Graph::DocumentsAndShop);
}

#[test]
fn this_build_follows_a_cluster_of_the_fourth_release() {
    this_build_follows(FOURTH, Graph::DocumentsAndShop);
}

#[test]
fn the_fifth_release_follows_this_build_until_the_upgrade_is_finished() {
    release_follows(FIFTH, Graph::DocumentsAndShop);
}

#[test]
fn the_fourth_release_follows_this_build_until_the_upgrade_is_finished() {
    release_follows(FOURTH, Graph::DocumentsAndShop);
}

/// The data of a source, which use the formats of its release.
#[derive(Clone, Copy, PartialEq)]
enum Graph {
    Documents,
    /// This needs format level 3.
    DocumentsAndShop,
}

impl Graph {
    async fn create_schema(self, cluster: &Cluster) {
        documents::create_schema(cluster).await;
        if self == Graph::DocumentsAndShop {
            has_blocks(&cluster.client()).await;
            shop::create_schema(cluster).await;
        }
    }

    /// The documents come last, so the last commit of the default database is that of the whole batch.
    async fn add_batch(self, cluster: &Cluster, batch: u64) {
        if self == Graph::DocumentsAndShop {
            shop::add_batch(cluster, batch).await;
        }
        documents::add_batch(cluster, batch).await;
    }

    /// This also tries to break constraints, so the cluster must take writes.
    async fn assert_batches(self, cluster: &Cluster, batches: u64) {
        documents::assert_batches(cluster, batches).await;
        documents::assert_constraints(cluster).await;
        if self == Graph::DocumentsAndShop {
            shop::assert_batches(cluster, batches).await;
        }
    }
}

fn archive_is_restored_and_continued(release: &str, graph: Graph) {
    let Some(released) = released_program(release) else {
        return;
    };
    run(async {
        let folder = tempfile::tempdir().unwrap();
        let store = folder.path().to_str().unwrap();
        let source = backed_up_source(&released.path, graph, store).await;
        graph.add_batch(&source, 2).await;
        let after_two_batches = last_commit(&source).await;
        source
            .ask(&released.path, &["scale", "--partitions", "4", "--wait"])
            .await;
        graph.add_batch(&source, 3).await;
        archive_until_now(&source, &released.path, store).await;
        assert_restores(store, graph, &after_two_batches, 2).await;

        graph.add_batch(&source, 4).await;
        archive_until_now(&source, &this_build(), store).await;
        drop(source);
        assert_restores(store, graph, "latest", 4).await;
    });
}

fn archive_spans_the_upgrade(release: &str, graph: Graph) {
    let Some(released) = released_program(release) else {
        return;
    };
    run(async {
        let folder = tempfile::tempdir().unwrap();
        let store = folder.path().to_str().unwrap();
        let mut source = backed_up_source(&released.path, graph, store).await;
        source.ask(&this_build(), &["index", "check"]).await;
        graph.add_batch(&source, 2).await;
        for at in 0..MEMBERS {
            source.replace(at, &this_build()).await;
        }
        upgrade::finish(&source).await;
        archive_until_now(&source, &released.path, store).await;
        let create = "CREATE CONSTRAINT brief FOR (n:Brief) REQUIRE n.k IS UNIQUE";
        source.rows(create).await.unwrap();
        graph.add_batch(&source, 3).await;
        let with_the_constraint = last_commit(&source).await;
        source.rows("DROP CONSTRAINT brief").await.unwrap();
        archive_until_now(&source, &this_build(), store).await;
        drop(source);

        let restored = assert_restores(store, graph, &with_the_constraint, 3).await;
        let twins = restored.rows("CREATE (:Brief {k: 1}), (:Brief {k: 1})").await;
        assert!(twins.unwrap_err().contains("ConstraintValidationFailed"));
    });
}

fn this_build_follows(release: &str, graph: Graph) {
    let Some(released) = released_program(release) else {
        return;
    };
    run(async {
        let folder = tempfile::tempdir().unwrap();
        let store = folder.path().to_str().unwrap();
        let source = backed_up_source(&released.path, graph, store).await;
        follow_and_promote(&source, graph, &this_build(), store).await;
    });
}

fn release_follows(release: &str, graph: Graph) {
    let Some(released) = released_program(release) else {
        return;
    };
    run(async {
        let folder = tempfile::tempdir().unwrap();
        let store = folder.path().to_str().unwrap();
        let mut source = backed_up_source(&released.path, graph, store).await;
        for at in 0..MEMBERS {
            source.replace(at, &this_build()).await;
        }
        // The follower begins with the newest backup, so the release also has to read what this build writes at its level.
        source.ask(&this_build(), &["backup", "create", store]).await;
        follow_and_promote(&source, graph, &released.path, store).await;
    });
}

/// Returns a cluster that records its changes, and whose first batch is in a backup.
async fn backed_up_source(build: &Path, graph: Graph, store: &str) -> Cluster {
    let source = Cluster::recording(build).await;
    graph.create_schema(&source).await;
    graph.add_batch(&source, 1).await;
    source.ask(build, &["backup", "create", store]).await;
    source
}

async fn last_commit(cluster: &Cluster) -> String {
    let statement = "CALL db.cdc.earliest() YIELD id CALL db.cdc.query(id) YIELD txId RETURN max(txId) AS last";
    cluster.rows(statement).await.unwrap()[0]["last"].to_string()
}

async fn archive_until_now(source: &Cluster, build: &Path, store: &str) {
    let now_ms = u64::try_from(jiff::Timestamp::now().as_millisecond()).unwrap();
    let arguments = ["backup", "archive", store, "--interval-s", "1"];
    let mut archiver = source.command(build, &arguments).spawn().unwrap();
    until("an archive that reaches the present", || async {
        let status = source.client().get_status().await.map_err(|error| error.to_string())?;
        let archived_ms = status.changes.and_then(|changes| changes.archived_ms);
        ensure(archived_ms > Some(now_ms), || format!("{archived_ms:?} of {now_ms}"))
    })
    .await;
    archiver.kill().await.unwrap();
}

async fn assert_restores(store: &str, graph: Graph, target: &str, batches: u64) -> Cluster {
    let restored = Cluster::of(&this_build()).await;
    // The backups of the third release do not record that their cluster was open.
    restored
        .ask(&this_build(), &["restore", store, "--to", target, "--allow-anonymous"])
        .await;
    graph.assert_batches(&restored, batches).await;
    restored
}

/// A follower of the given build applies writes from before and after a split of its source, and then takes over.
async fn follow_and_promote(source: &Cluster, graph: Graph, build: &Path, store: &str) {
    let follower = Cluster::of(build).await;
    follower.ask(build, &["restore", store, "--follower"]).await;
    let addresses = source.addresses();
    let _carrier = follower
        .command(build, &["follow", "run", "--source", &addresses])
        .spawn()
        .unwrap();
    graph.add_batch(source, 2).await;
    source.ask(build, &["scale", "--partitions", "4", "--wait"]).await;
    graph.add_batch(source, 3).await;
    let expected = nodes_with_ids(source).await.unwrap();
    until("a follower that has caught up", || async {
        let found = nodes_with_ids(&follower).await?;
        ensure(found == expected, || {
            format!("{} of {} nodes", found.len(), expected.len())
        })
    })
    .await;
    documents::assert_batches(&follower, 3).await;

    graph.add_batch(source, 4).await;
    follower
        .ask(build, &["follow", "promote", "--source", &addresses])
        .await;
    graph.add_batch(&follower, 5).await;
    graph.assert_batches(&follower, 5).await;
}

async fn nodes_with_ids(cluster: &Cluster) -> Result<Vec<Value>, String> {
    cluster
        .rows("MATCH (n) RETURN id(n), labels(n), properties(n) ORDER BY id(n)")
        .await
}
