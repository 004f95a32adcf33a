//! A program that uses what the client library gained in 0.3.0.

use kotoba_proto::cluster::ChangeCalls;
use kotoba_proto::v1::ReadChangesRequest;
use kotoba_proto::{ClusterError, KotobaCluster};

pub async fn run(addresses: &str) -> Result<(), ClusterError> {
    let cluster = KotobaCluster::connect(addresses)?;
    let changes = ChangeCalls(cluster.clone());
    changes.set_changes(3600).await?;
    let status = cluster.get_status().await?;
    assert_eq!(status.all_members().count(), 3);
    assert!(!status.is_read_replica(status.member_id));

    let mut created = cluster
        .run("CREATE (:Note {text: 'recorded'})", Default::default())
        .await?;
    assert!(created.next().await?.is_none());
    let request = ReadChangesRequest {
        cluster_id: status.cluster_id,
        stream: status.changes.unwrap().stream,
        after: created.summary().unwrap().bookmark - 1,
        resume: None,
    };
    assert!(!changes.read(request).await?.batch.is_empty());

    changes.set_read_only(true).await?;
    assert!(cluster.run("CREATE (:Note)", Default::default()).await.is_err());
    changes.set_read_only(false).await
}
