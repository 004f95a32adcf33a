//! The steps that all upgrades share, whether the members are replaced one at a time or all at once.

use std::path::Path;

use kotoba_harness::wait::{ensure, until};
use kotoba_state::meta::LEVEL;
use serde_json::Value;

use crate::clients::Written;
use crate::cluster::Cluster;
use crate::releases::this_build;

/// The index on the rows of [`crate::clients`].
pub const INDEX: &str = "CREATE INDEX numbers IF NOT EXISTS FOR (n:Row) ON (n.number)";

/// Waits until all members run this build, while the cluster still has the level of its release and can be rolled back.
pub async fn await_window(cluster: &Cluster, level: u32) {
    let status = until_printed(cluster, "status", "state", "window".into()).await;
    assert_eq!(status["level"], level, "{status}");
    assert_eq!(status["can_go_back"], true, "{status}");
}

/// Finishes the upgrade, and waits until the cluster has the level of this build and has converted its state files.
pub async fn finish(cluster: &Cluster) {
    until_printed(cluster, "finish", "can_go_back", false.into()).await;
    until_printed(cluster, "status", "level", LEVEL.into()).await;
    crate::cluster::has_blocks(&cluster.client()).await;
}

/// Does the same as [`finish`], and checks that large values in the formats of the earlier level stay whole when a write converts them.
pub async fn finish_with_large_values(cluster: &Cluster) {
    let values =
        "{text: reduce(text = '', x IN range(1, 500) | text + 'word'), embedding: [x IN range(1, 300) | x / 7.0]}";
    let create = format!("CREATE (n:Large {values})-[:LARGE {values}]->(n)");
    let pattern = "MATCH (n:Large)-[r]->()";
    let read = format!("{pattern} RETURN n.text, n.embedding, r.text, r.embedding");
    cluster.rows(&create).await.unwrap();
    let before = cluster.rows(&read).await.unwrap();
    assert_eq!(before[0]["r.embedding"][6], 1.0);
    finish(cluster).await;
    for rank in 1..=2 {
        let update = format!("{pattern} SET n.rank = {rank}, r.rank = {rank}");
        until("a write", || cluster.rows(&update)).await;
        assert_eq!(cluster.rows(&read).await.unwrap(), before);
    }
    cluster.rows(&format!("{pattern} DETACH DELETE n")).await.unwrap();
}

/// Repeats `kotoba upgrade COMMAND` until a field of its result has a value, and returns that result.
async fn until_printed(cluster: &Cluster, command: &str, field: &str, wanted: Value) -> Value {
    until(&format!("{field} to be {wanted}"), || async {
        let mut asked = cluster.command(&this_build(), &["upgrade", command, "-o", "json"]);
        let output = asked.output().await.unwrap();
        let printed: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
        ensure(printed[field] == wanted, || format!("{output:?}")).map(|()| printed)
    })
    .await
}

/// Checks that [`INDEX`] has an entry for each written row, and that all indexes of the database agree with its graph.
pub async fn assert_indexed(cluster: &Cluster, database: &str, written: &Written) {
    let await_indexes = format!("USE {database} CALL db.awaitIndexes()");
    cluster.rows(&await_indexes).await.unwrap();
    let check = ["index", "check", "--database", database, "-o", "json"];
    let checked = cluster.ask(&this_build(), &check).await;
    let line = checked.lines().find(|line| line.contains("\"numbers\""));
    let index: Value = serde_json::from_str(line.expect(&checked)).unwrap();
    assert_eq!(index["entries"], written.rows.len(), "{checked}");
}

/// Takes a backup with this build, and returns its messages.
pub async fn back_up(cluster: &Cluster, store: &Path) -> String {
    let arguments = ["backup", "create", "--verify", store.to_str().unwrap()];
    let made = cluster.command(&this_build(), &arguments).output().await.unwrap();
    assert!(made.status.success(), "{made:?}");
    String::from_utf8_lossy(&made.stderr).into_owned()
}
