//! The state machine of a partition over a state with its layers, held against the same over a plain map.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kotoba_state::ids::{GroupId, MemberId, ReplicaId, Timestamp};
use kotoba_state::kv::{
    Command as PartitionCommand, CommitOnePhase, Condition, ConditionKind, Decided, Key, Op, PartitionMachine, Prepare,
    TxnHead, TxnId,
};
use kotoba_state::machine::{EntryPosition, StateMachine};
use kotoba_state::store::MemoryStore;
use proptest::prelude::*;
use proptest::test_runner::TestCaseResult;

use super::{FileSettings, ReplicaState};
use crate::log::{LogStore, ReplicaLogHandle};
use crate::types::{Command, Entry, LeaderId, LogId, Payload, ReplicaKey};

/// The length of the key of a node.
const HEAD_BYTES: usize = 11;
const KEY: ReplicaKey = ReplicaKey {
    group: GroupId::Meta,
    replica: ReplicaId(1),
};
const TERM: u64 = 1;
const NODES: u8 = 4;

/// What a transaction does, by the nodes that it touches.
#[derive(Clone, Debug)]
struct Wants {
    /// Nodes that are put, or deleted, and their edges.
    writes: Vec<(u8, Option<u8>, bool)>,
    exist: Vec<u8>,
    absent: Vec<u8>,
}

#[derive(Clone, Debug)]
enum Step {
    Commit(Wants),
    Prepare(Wants),
    /// Of the transaction that was prepared so many before the last one.
    Resolve {
        back: usize,
        committed: bool,
    },
    Collect,
}

fn wants() -> impl Strategy<Value = Wants> {
    let write = (0..NODES, proptest::option::weighted(0.6, 0..3_u8), any::<bool>());
    let nodes = || proptest::collection::vec(0..NODES, 0..3);
    (proptest::collection::vec(write, 1..4), nodes(), nodes()).prop_map(|(writes, exist, absent)| Wants {
        writes,
        exist,
        absent,
    })
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        6 => wants().prop_map(Step::Commit),
        4 => wants().prop_map(Step::Prepare),
        4 => (0..3_usize, any::<bool>()).prop_map(|(back, committed)| Step::Resolve { back, committed }),
        1 => Just(Step::Collect),
    ]
}

/// As long as the head of a key, with zeros as the ids of nodes have them.
fn node(number: u8) -> Key {
    let mut key = vec![0; HEAD_BYTES];
    key[HEAD_BYTES - 1] = number;
    key
}

impl Wants {
    fn writes(&self) -> BTreeMap<Key, Op> {
        let writes = self.writes.iter().map(|(number, edge, is_put)| {
            let key = [node(*number), edge.iter().copied().collect()].concat();
            (key, if *is_put { Op::Put(vec![1]) } else { Op::Delete })
        });
        writes.collect()
    }

    fn conditions(&self) -> Vec<Condition> {
        let of_kind = |numbers: &[u8], kind| -> Vec<Condition> {
            let condition = |number: &u8| Condition {
                key: node(*number),
                kind,
                guarded: true,
            };
            numbers.iter().map(condition).collect()
        };
        [
            of_kind(&self.exist, ConditionKind::Exists),
            of_kind(&self.absent, ConditionKind::Absent),
        ]
        .concat()
    }
}

/// Makes commands of steps.
#[derive(Default)]
struct Clients {
    clock: u64,
    prepared: Vec<TxnId>,
}

impl Clients {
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

    fn command(&mut self, step: &Step) -> Option<PartitionCommand> {
        Some(match step {
            Step::Commit(wants) => {
                let writes = wants.writes();
                let head = self.head(writes.keys().next()?.clone());
                PartitionCommand::CommitOnePhase(CommitOnePhase {
                    head,
                    commit_ts: self.tick(),
                    epoch: TERM,
                    writes,
                    reads: Vec::new(),
                    conditions: wants.conditions(),
                    prepared: BTreeSet::new(),
                })
            }
            Step::Prepare(wants) => {
                let head = self.head(vec![9; HEAD_BYTES]);
                self.prepared.push(head.txn);
                PartitionCommand::Prepare(Prepare {
                    head,
                    writes: wants.writes(),
                    reads: Vec::new(),
                    conditions: wants.conditions(),
                    min_commit_hint: Timestamp(0),
                })
            }
            Step::Resolve { back, committed } => PartitionCommand::ResolveIntents {
                txn: *self.prepared.iter().rev().nth(*back)?,
                decided: match committed {
                    true => Decided::Committed(self.tick()),
                    false => Decided::Aborted,
                },
            },
            Step::Collect => PartitionCommand::VersionFloor {
                floor: self.tick(),
                max_versions: 100,
            },
        })
    }
}

struct World {
    state: ReplicaState,
    plain: MemoryStore,
    next_index: u64,
    _log: ReplicaLogHandle,
    _store: LogStore,
    _directory: tempfile::TempDir,
}

impl World {
    async fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let store = LogStore::of_a_test(directory.path(), true);
        let log = store.create(KEY).await.unwrap();
        let state = ReplicaState::open(
            &directory.path().join("state"),
            KEY,
            FileSettings::of_a_test(),
            Arc::new(PartitionMachine),
            log.clone(),
            Arc::default(),
        );
        World {
            state: state.unwrap(),
            plain: MemoryStore::default(),
            next_index: 0,
            _log: log,
            _store: store,
            _directory: directory,
        }
    }

    /// Applies commands in one go.
    fn apply(&mut self, commands: &[PartitionCommand]) -> TestCaseResult {
        let leader = LeaderId {
            term: TERM,
            node_id: ReplicaId(1),
        };
        let (mut entries, mut expected) = (Vec::new(), Vec::new());
        for command in commands {
            let (index, bytes) = (self.next_index, command.encode());
            self.next_index += 1;
            let at = EntryPosition { term: TERM, index };
            expected.push(PartitionMachine.apply(&mut self.plain, at, &bytes).unwrap());
            entries.push(Entry {
                log_id: LogId::new(leader, index),
                payload: Payload::Normal(Command::from(bytes::Bytes::from(bytes))),
            });
        }
        let answers = self.state.apply(&entries).unwrap();
        let answers: Vec<_> = answers.into_iter().map(|answer| answer.0).collect();
        prop_assert_eq!(answers, expected);
        let view = self.state.view().unwrap();
        let pairs = view.all().unwrap().map(Result::unwrap);
        let pairs: BTreeMap<Vec<u8>, Vec<u8>> = pairs.map(|(key, value)| (key.into(), value.into())).collect();
        prop_assert_eq!(&pairs, &self.plain.0);
        Ok(())
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn a_partition_answers_and_keeps_the_same_over_layers_as_over_a_plain_map(
        steps in proptest::collection::vec((proptest::collection::vec(step(), 1..5), any::<bool>()), 1..24)
    ) {
        let runtime = tokio::runtime::Runtime::new().unwrap();
        runtime.block_on(async {
            let (mut world, mut clients) = (World::new().await, Clients::default());
            for (together, is_checkpoint_due) in steps {
                let commands: Vec<_> = together.iter().filter_map(|step| clients.command(step)).collect();
                tokio::task::block_in_place(|| {
                    world.apply(&commands)?;
                    if is_checkpoint_due {
                        world.state.checkpoint().unwrap();
                    }
                    TestCaseResult::Ok(())
                })?;
            }
            TestCaseResult::Ok(())
        })?;
    }
}
