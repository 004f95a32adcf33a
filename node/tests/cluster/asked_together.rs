//! Several partitions are asked at the same time, wherever their leaders are.

use std::collections::BTreeMap;

use kotoba_harness::cluster::Cluster;
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::until;
use kotoba_state::ids::{MemberId, PartitionId, Timestamp};
use kotoba_state::kv::{Key, Op, Prepare, PrepareAnswer, Push, TxnHead, TxnId, TxnStatus, slot_key};
use kotoba_transaction::{Partitions, Reply, Request, Timestamps};

const ME: MemberId = MemberId(1);
/// Three are led by each member.
const PARTITIONS: u32 = 9;

fn key_in(cluster: &Cluster, partition: PartitionId) -> Key {
    let (slot, _) = cluster.running(ME.0).router.slots_of(partition);
    slot_key(slot, b"key")
}

async fn head(cluster: &Cluster, counter: u64, home: PartitionId) -> TxnHead {
    TxnHead {
        txn: TxnId {
            member: ME,
            incarnation: 0,
            counter,
        },
        start_ts: cluster.running(ME.0).timestamps.take().await.unwrap(),
        primary: key_in(cluster, home),
        deadline_ms: 0,
    }
}

fn prepare(head: &TxnHead, key: Key) -> Request {
    Request::Prepare(Prepare {
        head: head.clone(),
        writes: BTreeMap::from([(key, Op::Put(Vec::new()))]),
        reads: Vec::new(),
        conditions: Vec::new(),
        min_commit_hint: Timestamp(0),
    })
}

/// One that this member leads, and two that another one does.
fn partitions_here_and_there(cluster: &Cluster) -> Result<(PartitionId, [PartitionId; 2]), String> {
    let router = &cluster.running(ME.0).router;
    let mut led: BTreeMap<Option<MemberId>, Vec<PartitionId>> = BTreeMap::new();
    for partition in router.all() {
        led.entry(router.known_leader(partition)).or_default().push(partition);
    }
    let here = led.get(&Some(ME)).and_then(|here| here.first().copied());
    let there = led
        .iter()
        .filter(|(leader, _)| leader.is_some_and(|leader| leader != ME));
    let there = there.into_iter().find_map(|(_, there)| there.first_chunk().copied());
    here.zip(there).ok_or_else(|| format!("{led:?}"))
}

#[test]
fn a_local_leader_is_asked_while_others_have_not_answered() {
    simulate(async {
        let cluster = Cluster::with(Pace::default(), 3, PARTITIONS).await;
        let (here, there) = until("leaders on two members", || async {
            partitions_here_and_there(&cluster)
        })
        .await;
        let router = cluster.running(ME.0).router.clone();
        // In the way there until it is rolled back here, for its coordinator carries on.
        let in_the_way = head(&cluster, 1, here).await;
        let _carries_on = router.under_way.begin(in_the_way.txn);
        let answer = router
            .call(there[0], prepare(&in_the_way, key_in(&cluster, there[0])))
            .await;
        assert_eq!(answer.unwrap(), Reply::Prepare(PrepareAnswer::Prepared));

        let waits = head(&cluster, 2, here).await;
        let roll_back = Request::CheckTxn {
            head: in_the_way,
            push: Push::Abort,
        };
        let requests = [
            (there[0], prepare(&waits, key_in(&cluster, there[0]))),
            (there[1], prepare(&waits, key_in(&cluster, there[1]))),
            (here, roll_back),
        ];
        let answers: Vec<Reply> = router
            .call_all(requests.into())
            .await
            .into_iter()
            .map(Result::unwrap)
            .collect();
        let prepared = || Reply::Prepare(PrepareAnswer::Prepared);
        assert_eq!(answers, [prepared(), prepared(), Reply::Status(TxnStatus::Aborted)]);
    });
}
