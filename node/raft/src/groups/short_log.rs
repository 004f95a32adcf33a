//! The start of a replica whose log ends before its state.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use kotoba_state::ids::{GroupId, MemberId, PartitionId, ReplicaId};
use kotoba_state::machine::{EntryPosition, StateMachine};
use kotoba_state::store::{StoreError, Write};
use openraft::storage::{IOFlushed, RaftLogStorage};
use openraft::{RaftLogReader, StorageHelper};

use super::{Groups, GroupsConfig};
use crate::fatal::FatalHook;
use crate::log::LogStore;
use crate::settings::Settings;
use crate::store::{FileSettings, ReplicaState, ReplicaStore};
use crate::transport::PeerAddresses;
use crate::types::{Entry, LeaderId, LogId, Payload, ReplicaKey, TypeConfig, Vote};

fn key() -> ReplicaKey {
    ReplicaKey {
        group: GroupId::Partition(PartitionId(1)),
        replica: ReplicaId(5),
    }
}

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

/// Starts the only member of a group, commits ten entries, and stops. Returns the index of the last one.
async fn run_member(directory: &Path, is_new: bool) -> u64 {
    let config = GroupsConfig {
        data_dir: directory.to_owned(),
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
    let group = groups.start_replica(key().group, key().replica, Arc::new(NoState));
    let group = group.await.unwrap();
    if is_new {
        group.initialize([(key().replica, MemberId(1))].into()).await.unwrap();
    }
    let mut leadership = group.watch_leadership();
    let leads = async { leadership.wait_for(|now| now.leading).await.map(drop) };
    let elected = tokio::time::timeout(Duration::from_secs(60), leads).await;
    elected.unwrap().unwrap();
    for _ in 0..10 {
        group.propose(vec![1]).await.unwrap();
    }
    let applied = group.applied_index();
    groups.shutdown().await;
    applied
}

/// A follower has such a log if it crashes after it has installed a snapshot, and before the purge is on its disk.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_log_that_ends_before_its_state_is_purged_even_if_it_has_a_higher_term() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    let applied = run_member(path, true).await;

    let owner = "member 1 of cluster test";
    let on_fatal: FatalHook = Box::new(|fatal| panic!("{fatal}"));
    let store = LogStore::open(path, 0, false, owner, Arc::new(()), Arc::default(), on_fatal).unwrap();
    let mut log = store.replica(key()).unwrap();
    let committed = log.try_get_log_entries(1..2).await.unwrap()[0].log_id;
    log.truncate_after(Some(committed)).await.unwrap();
    log.save_committed(Some(committed)).await.unwrap();
    let uncommitted = Entry {
        log_id: LogId::new(
            LeaderId {
                term: 9,
                node_id: key().replica,
            },
            2,
        ),
        payload: Payload::Blank,
    };
    log.append([uncommitted], IOFlushed::noop()).await.unwrap();
    log.save_vote(&Vote::new(9, key().replica)).await.unwrap();

    // When openraft purges this log by itself, `purge_if_behind` is no longer needed.
    let replica = path.join(format!("replicas/{}-{}", key().group.number(), key().replica));
    let files = FileSettings::of_a_test();
    let state = ReplicaState::open(&replica, key(), files, Arc::new(NoState), log.clone(), Arc::default());
    let mut state = ReplicaStore::new(Arc::new(state.unwrap()));
    let mut helper = StorageHelper::<TypeConfig, _, _>::new(&mut log, &mut state).with_id(key().replica);
    helper.get_initial_state().await.unwrap();
    assert_eq!(log.last_index(), Some(2));
    drop((log, state));
    store.close();

    // Each start adds the empty entry of a new leader. The second finds the log that the first has left.
    assert_eq!(run_member(path, false).await, applied + 11);
    assert_eq!(run_member(path, false).await, applied + 22);
}
