use std::fs::{File, read_to_string};
use std::sync::Arc;

use futures::FutureExt;
use kotoba_state::ids::{GroupId, MemberId, ReplicaId};
use kotoba_state::machine::{EntryPosition, StateMachine};
use kotoba_state::store::{StoreError, Write};

use super::check_state;
use crate::{Groups, GroupsConfig, PeerAddresses, Settings};

struct NoPeers;

impl PeerAddresses for NoPeers {
    fn address(&self, _: MemberId) -> Option<String> {
        None
    }

    fn format_level(&self) -> u32 {
        kotoba_state::meta::LEVEL
    }
}

struct NoState;

impl StateMachine for NoState {
    fn apply(&self, _: &mut dyn Write, _: EntryPosition, _: &[u8]) -> Result<Vec<u8>, StoreError> {
        Ok(Vec::new())
    }
}

/// The runtime has one thread, so the Raft core logs to this subscriber, and cannot answer before the check is dropped.
#[tokio::test]
async fn an_abandoned_check_of_the_state_logs_no_error() {
    let directory = tempfile::tempdir().unwrap();
    let log = tempfile::NamedTempFile::new().unwrap();
    let subscriber = tracing_subscriber::fmt()
        .with_max_level(tracing::Level::ERROR)
        .with_writer(File::create(log.path()).unwrap());
    let _guard = tracing::subscriber::set_default(subscriber.finish());
    let config = GroupsConfig {
        data_dir: directory.path().to_owned(),
        cluster_id: "test".to_owned(),
        member_id: MemberId(1),
        settings: Settings::default(),
        disk_space: Arc::new(()),
        writes_blocks: true,
        link_filter: None,
        connector: kotoba_tls::Connector::default(),
    };
    let groups = Groups::open(config, Arc::new(NoPeers), Box::new(|fatal| panic!("{fatal}")));
    let groups = groups.await.unwrap();
    let group = groups.start_replica(GroupId::Meta, ReplicaId(1), Arc::new(NoState));
    let raft = group.await.unwrap().local().raft;

    assert_eq!(check_state(&raft, |_| true).now_or_never(), None);
    // The core answers in order, so it has now handled the abandoned check.
    assert!(check_state(&raft, |_| true).await);
    assert_eq!(read_to_string(log.path()).unwrap(), "");

    groups.shutdown().await;
    assert!(!check_state(&raft, |_| true).await);
}
