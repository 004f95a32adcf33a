//! Changes pass between the third release and this build, through an archive and to a follower.

use std::path::Path;

use kotoba_harness::wait::{ensure, run, until};
use serde_json::Value;

use crate::archive::released_program;
use crate::cluster::{Cluster, MEMBERS};
use crate::documents::{add_batch, assert_batches, assert_constraints, create_schema};
use crate::releases::this_build;

#[test]
fn an_archive_of_the_third_release_is_restored_to_a_timestamp_and_continued() {
    let Some(released) = released_program("8aa8fc0d") else {
        return;
    };
    run(async {
        let folder = tempfile::tempdir().unwrap();
        let store = folder.path().to_str().unwrap();
        let source = backed_up_source(&released.path, store).await;
        add_batch(&source, 2).await;
        let after_two_batches = last_commit(&source).await;
        source
            .ask(&released.path, &["scale", "--partitions", "4", "--wait"])
            .await;
        add_batch(&source, 3).await;
        archive_until_now(&source, &released.path, store).await;
        assert_restores(store, &after_two_batches, 2).await;

        add_batch(&source, 4).await;
        archive_until_now(&source, &this_build(), store).await;
        drop(source);
        assert_restores(store, "latest", 4).await;
    });
}

#[test]
fn an_archive_spans_the_upgrade_and_has_the_exact_schema_after_it() {
    let Some(released) = released_program("8aa8fc0d") else {
        return;
    };
    run(async {
        let folder = tempfile::tempdir().unwrap();
        let store = folder.path().to_str().unwrap();
        let mut source = backed_up_source(&released.path, store).await;
        // These members cannot check constraints, which must not fail the command.
        source.ask(&this_build(), &["index", "check"]).await;
        add_batch(&source, 2).await;
        for at in 0..MEMBERS {
            source.replace(at, &this_build()).await;
        }
        crate::rolling::upgrade(&source, "finish", "\"level\":3").await;
        archive_until_now(&source, &released.path, store).await;
        let create = "CREATE CONSTRAINT brief FOR (n:Brief) REQUIRE n.k IS UNIQUE";
        source.rows(create).await.unwrap();
        add_batch(&source, 3).await;
        let with_the_constraint = last_commit(&source).await;
        source.rows("DROP CONSTRAINT brief").await.unwrap();
        archive_until_now(&source, &this_build(), store).await;
        drop(source);

        let restored = assert_restores(store, &with_the_constraint, 3).await;
        let twins = restored.rows("CREATE (:Brief {k: 1}), (:Brief {k: 1})").await;
        assert!(twins.unwrap_err().contains("ConstraintValidationFailed"));
    });
}

#[test]
fn this_build_follows_a_cluster_of_the_third_release() {
    let Some(released) = released_program("8aa8fc0d") else {
        return;
    };
    run(async {
        let folder = tempfile::tempdir().unwrap();
        let store = folder.path().to_str().unwrap();
        let source = backed_up_source(&released.path, store).await;
        follow_and_promote(&source, &this_build(), store).await;
    });
}

#[test]
fn the_third_release_follows_this_build_until_the_upgrade_is_finished() {
    let Some(released) = released_program("8aa8fc0d") else {
        return;
    };
    run(async {
        let folder = tempfile::tempdir().unwrap();
        let store = folder.path().to_str().unwrap();
        let mut source = backed_up_source(&released.path, store).await;
        for at in 0..MEMBERS {
            source.replace(at, &this_build()).await;
        }
        // The follower begins with the newest backup, so the release also has to read what this build writes at level 2.
        source.ask(&this_build(), &["backup", "create", store]).await;
        follow_and_promote(&source, &released.path, store).await;
    });
}

/// Returns a cluster that records its changes, and whose first batch of documents is in a backup.
async fn backed_up_source(build: &Path, store: &str) -> Cluster {
    let source = Cluster::recording(build).await;
    create_schema(&source).await;
    add_batch(&source, 1).await;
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

async fn assert_restores(store: &str, target: &str, batches: u64) -> Cluster {
    let restored = Cluster::of(&this_build()).await;
    restored.ask(&this_build(), &["restore", store, "--to", target]).await;
    assert_batches(&restored, batches).await;
    assert_constraints(&restored).await;
    restored
}

/// A follower of the given build applies writes from before and after a split of its source, and then takes over.
async fn follow_and_promote(source: &Cluster, build: &Path, store: &str) {
    let follower = Cluster::of(build).await;
    follower.ask(build, &["restore", store, "--follower"]).await;
    let addresses = source.addresses();
    let _carrier = follower
        .command(build, &["follow", "run", "--source", &addresses])
        .spawn()
        .unwrap();
    add_batch(source, 2).await;
    source.ask(build, &["scale", "--partitions", "4", "--wait"]).await;
    add_batch(source, 3).await;
    let expected = nodes_with_ids(source).await.unwrap();
    until("a follower that has caught up", || async {
        let found = nodes_with_ids(&follower).await?;
        ensure(found == expected, || {
            format!("{} of {} nodes", found.len(), expected.len())
        })
    })
    .await;
    assert_batches(&follower, 3).await;

    add_batch(source, 4).await;
    follower
        .ask(build, &["follow", "promote", "--source", &addresses])
        .await;
    add_batch(&follower, 5).await;
    assert_batches(&follower, 5).await;
    assert_constraints(&follower).await;
}

async fn nodes_with_ids(cluster: &Cluster) -> Result<Vec<Value>, String> {
    cluster
        .rows("MATCH (n) RETURN id(n), labels(n), properties(n) ORDER BY id(n)")
        .await
}
