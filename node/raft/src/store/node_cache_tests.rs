//! What is kept of a part of a partition's state, held against the same taken out anew.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kotoba_state::ids::{GroupId, MemberId, ReplicaId, Timestamp};
use kotoba_state::kv::{
    Command as PartitionCommand, CommitOnePhase, Decided, Key, Known, Op, PartitionMachine, Prepare, ScanLimits,
    TxnHead, TxnId, scan_at,
};
use kotoba_state::store::{Admit, Extract, Read, Scope};
use proptest::prelude::*;
use proptest::test_runner::TestCaseResult;

use super::{FileSettings, ReplicaState, StateView};
use crate::log::{LogStore, ReplicaLogHandle};
use crate::store::snapshot::{SnapshotData, meta_of};
use crate::types::{Command, Entry, LeaderId, LogId, Payload, ReplicaKey};

const KEY: ReplicaKey = ReplicaKey {
    group: GroupId::Meta,
    replica: ReplicaId(1),
};
const HEAD_BYTES: usize = 11;
const NODES: u8 = 3;
const EDGES: u8 = 3;
const TERM: u64 = 1;

#[derive(Clone, Debug)]
enum Step {
    Commit(Vec<Write>),
    /// Leaves intents.
    Prepare(Vec<Write>),
    /// Of the transaction that was prepared so many before the last one.
    Resolve {
        back: usize,
        committed: bool,
    },
    /// Drops what no snapshot from here on needs.
    Collect,
    Checkpoint,
    /// Holds on to a view.
    Pin,
    /// Replaces the state by its own snapshot.
    Install,
    Rewrite,
}

/// An edge of a node is put, or deleted.
type Write = (u8, u8, bool);

fn step() -> impl Strategy<Value = Step> {
    let writes = || proptest::collection::vec((0..NODES, 0..EDGES, any::<bool>()), 1..3);
    prop_oneof![
        8 => writes().prop_map(Step::Commit),
        4 => writes().prop_map(Step::Prepare),
        4 => (0..3_usize, any::<bool>()).prop_map(|(back, committed)| Step::Resolve { back, committed }),
        2 => Just(Step::Collect),
        2 => Just(Step::Checkpoint),
        2 => Just(Step::Pin),
        1 => Just(Step::Install),
        1 => Just(Step::Rewrite),
    ]
}

/// As long as a head, with zeros as the ids of nodes have them.
fn prefix(node: u8) -> Key {
    let mut prefix = vec![0; HEAD_BYTES];
    prefix[HEAD_BYTES - 1] = node;
    prefix
}

fn ops(writes: &[Write]) -> BTreeMap<Key, Op> {
    let op = |(node, edge, is_put): &Write| {
        let key = [prefix(*node), vec![*edge]].concat();
        (key, if *is_put { Op::Put(vec![*edge]) } else { Op::Delete })
    };
    writes.iter().map(op).collect()
}

struct World {
    state: ReplicaState,
    next_index: u64,
    clock: u64,
    prepared: Vec<TxnId>,
    pinned: Vec<StateView>,
    /// How often something was kept that was asked for.
    found: usize,
    _log: ReplicaLogHandle,
    _store: LogStore,
    _directory: tempfile::TempDir,
}

impl World {
    async fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let store = LogStore::of_a_test(directory.path(), true);
        let log = store.create(KEY).await.unwrap();
        let path = directory.path().join("state");
        let files = FileSettings::of_a_test();
        let state = ReplicaState::open(
            &path,
            KEY,
            files,
            Arc::new(PartitionMachine),
            log.clone(),
            Arc::default(),
        );
        World {
            state: state.unwrap(),
            next_index: 0,
            clock: 0,
            prepared: Vec::new(),
            pinned: Vec::new(),
            found: 0,
            _log: log,
            _store: store,
            _directory: directory,
        }
    }

    fn tick(&mut self) -> Timestamp {
        self.clock += 1;
        Timestamp(self.clock)
    }

    fn head(&mut self, primary: Key) -> TxnHead {
        let start_ts = self.tick();
        TxnHead {
            txn: TxnId {
                member: MemberId(1),
                incarnation: 1,
                counter: start_ts.0,
            },
            start_ts,
            primary,
            deadline_ms: 0,
        }
    }

    fn take(&mut self, step: Step) -> TestCaseResult {
        match step {
            Step::Commit(writes) => {
                let writes = ops(&writes);
                let head = self.head(writes.keys().next().unwrap().clone());
                let commit_ts = self.tick();
                self.apply(&PartitionCommand::CommitOnePhase(CommitOnePhase {
                    head,
                    commit_ts,
                    epoch: TERM,
                    writes,
                    reads: Vec::new(),
                    conditions: Vec::new(),
                    prepared: BTreeSet::new(),
                }));
            }
            Step::Prepare(writes) => {
                let head = self.head(vec![9; HEAD_BYTES]);
                self.prepared.push(head.txn);
                self.apply(&PartitionCommand::Prepare(Prepare {
                    head,
                    writes: ops(&writes),
                    reads: Vec::new(),
                    conditions: Vec::new(),
                    min_commit_hint: Timestamp(0),
                }));
            }
            Step::Resolve { back, committed } => {
                if let Some(txn) = self.prepared.iter().rev().nth(back).copied() {
                    let decided = match committed {
                        true => Decided::Committed(self.tick()),
                        false => Decided::Aborted,
                    };
                    self.apply(&PartitionCommand::ResolveIntents { txn, decided });
                }
            }
            Step::Collect => {
                let floor = self.tick();
                self.apply(&PartitionCommand::RecordFloor {
                    floor,
                    max_records: 100,
                });
                self.apply(&PartitionCommand::VersionFloor {
                    floor,
                    max_versions: 100,
                });
            }
            Step::Checkpoint => self.state.checkpoint().unwrap(),
            Step::Pin => self.pinned.push(self.state.view().unwrap()),
            Step::Install if self.next_index > 0 => {
                let view = self.state.durable_view().unwrap();
                self.state.install(&meta_of(&view), SnapshotData::View(view)).unwrap();
            }
            Step::Install => {}
            Step::Rewrite => assert!(self.state.rewrite().unwrap()),
        }
        let now = self.state.view().unwrap();
        for view in self.pinned.iter().chain([&now]) {
            self.found += same(view)?;
        }
        Ok(())
    }

    fn apply(&mut self, command: &PartitionCommand) {
        let leader = LeaderId {
            term: TERM,
            node_id: ReplicaId(1),
        };
        let entry = Entry {
            log_id: LogId::new(leader, self.next_index),
            payload: Payload::Normal(Command::from(bytes::Bytes::from(command.encode()))),
        };
        self.next_index += 1;
        self.state.apply(&[entry]).unwrap();
    }
}

/// Whether what is kept is what is there; keeps what was not. Gives how much was kept.
fn same(view: &StateView) -> Result<usize, TestCaseError> {
    let mut found = 0;
    for node in 0..NODES {
        let prefix = prefix(node);
        let now = extract(view, &prefix);
        if let Some(kept) = view.extract(Scope::Head, &prefix) {
            prop_assert_eq!(Some(kept), now);
            found += 1;
        } else if let Some(now) = now {
            view.keep_extract(Scope::Head, &prefix, now, Admit::ByEvicting);
        }
    }
    Ok(found)
}

/// The last byte of each key; none where there are intents.
fn extract(view: &StateView, prefix: &[u8]) -> Option<Extract> {
    let end = [prefix, &[u8::MAX]].concat();
    let limits = ScanLimits {
        pairs: usize::MAX,
        bytes: usize::MAX,
    };
    let page = scan_at(view, prefix, &end, Timestamp(u64::MAX), limits, true, &Known::new()).unwrap();
    let last = page.pairs.iter().map(|(key, _)| key[HEAD_BYTES]);
    page.blocked.is_empty().then(|| Extract {
        bytes: last.collect(),
        since: page.since,
    })
}

#[tokio::test(flavor = "multi_thread")]
async fn what_is_kept_stays_until_something_is_written_there() {
    let mut world = World::new().await;
    let mut found = |step| {
        let before = world.found;
        tokio::task::block_in_place(|| world.take(step)).unwrap();
        world.found - before
    };
    let write = |node| vec![(node, 1, true)];
    assert_eq!(found(Step::Commit(write(0))), 0);
    assert_eq!(found(Step::Commit(write(0))), 2);
    assert_eq!(found(Step::Checkpoint), 3);
    assert_eq!(found(Step::Prepare(write(1))), 2);
    assert_eq!(found(Step::Rewrite), 2, "an intent is in the way");
    let resolve = Step::Resolve {
        back: 0,
        committed: true,
    };
    assert_eq!(found(resolve), 2);
    assert_eq!(found(Step::Checkpoint), 3);
    assert_eq!(found(Step::Install), 0, "it is another state");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_view_from_before_a_collection_does_not_use_an_entry_that_lacks_the_tombstone() {
    let mut world = World::new().await;
    let steps = [
        Step::Commit(vec![(0, 1, true)]),
        Step::Commit(vec![(0, 1, false)]),
        Step::Pin,
        Step::Collect,
    ];
    for step in steps {
        tokio::task::block_in_place(|| world.take(step)).unwrap();
    }
    let since = |view: &StateView| view.extract(Scope::Head, &prefix(0)).map(|extract| extract.since);
    assert_eq!(since(&world.state.view().unwrap()), Some(Timestamp(0)));
    assert_eq!(since(&world.pinned[0]), None);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    #[test]
    fn what_is_kept_is_what_would_be_taken_out_anew(steps in proptest::collection::vec(step(), 1..40)) {
        let runtime = tokio::runtime::Runtime::new().unwrap();
        runtime.block_on(async {
            let mut world = World::new().await;
            for step in steps {
                tokio::task::block_in_place(|| world.take(step))?;
            }
            TestCaseResult::Ok(())
        })?;
    }
}
