//! A large partition gets a second copy while it takes writes.

use std::cell::Cell;
use std::time::{Duration, Instant};

use futures::{StreamExt, stream};
use kotoba_harness::graph::create_node;
use kotoba_harness::member::{Member, Ports, found, kotoba};
use kotoba_harness::wait::{ensure, until};
use kotoba_proto::KotobaCluster;
use kotoba_proto::v1::{JoinClusterRequest, MemberState, Operation, ReplicaRole};
use rand::distr::{Alphanumeric, SampleString};

const WRITE_BYTES_PER_S: usize = 1_000_000;
const LONGEST_WAIT: Duration = Duration::from_millis(1_500);
const OVERLAPPING_WRITES: usize = 4;
const FILL_NODE_BYTES: usize = 100_000;
/// The log of a lone partition grows with the cache. By default it may hold all of 100 MiB, and then no snapshot is needed.
const SHORT_LOG: &str = "state_cache_mib = 32";

fn node_of(bytes: usize) -> Operation {
    let text = Alphanumeric.sample_string(&mut rand::rng(), bytes);
    create_node("Item", [("text", text.as_str().into())])
}

async fn fill(client: &KotobaCluster, mib: usize) {
    let batches = (mib << 20).div_ceil(10 * FILL_NODE_BYTES);
    stream::iter(0..batches)
        .for_each_concurrent(4, |_| async {
            let batch = (0..10).map(|_| node_of(FILL_NODE_BYTES)).collect();
            client.execute_operations(batch).await.unwrap();
        })
        .await;
}

async fn join(first: &Member, second: &Member) {
    until("a joined member", || async {
        let identity = second.ask(&["who-am-i", &second.ports.peer.to_string(), "-o", "json"]);
        let identity: serde_json::Value = serde_json::from_str(&identity).map_err(|_| identity)?;
        let request = JoinClusterRequest {
            peer_address: second.ports.peer.to_string(),
            client_address: second.ports.client.to_string(),
            disk_id: identity["disk_id"].as_str().unwrap().to_owned(),
            ..JoinClusterRequest::default()
        };
        let joined = first.client().join_cluster(request).await;
        joined.map_err(|error| error.to_string())
    })
    .await;
    until("an active member", || async {
        let members = first.client().get_status().await.unwrap().members;
        ensure(members[1].state() == MemberState::Active, || format!("{members:?}"))
    })
    .await;
}

/// Returns when the partition has two voters. It fails at the second snapshot, or when the time is up.
async fn copied(first: &Member, second: &Member, within: Duration) {
    let begun = Instant::now();
    let mut look = tokio::time::interval(Duration::from_millis(500));
    loop {
        look.tick().await;
        let snapshots = second.log().lines().filter(|line| is_partition_snapshot(line)).count();
        assert!(snapshots <= 1, "a second snapshot began after {:?}", begun.elapsed());
        let status = first.client().get_status().await.unwrap();
        let replicas = &status.partitions[0].replicas;
        if replicas.len() == 2 && replicas.iter().all(|replica| replica.role() == ReplicaRole::Voter) {
            assert_eq!(snapshots, 1, "{}", second.log());
            return;
        }
        assert!(begun.elapsed() < within, "{:?}", status.moves);
    }
}

fn is_partition_snapshot(line: &str) -> bool {
    line.contains("a snapshot arrives") && line.contains("of partition")
}

/// Writes at a steady rate until it is dropped, and records the longest wait. The writes may overlap, so that their rate does
/// not depend on how quickly the machine answers a single one.
async fn write(client: &KotobaCluster, write_bytes: usize, longest: &Cell<Duration>, written: &Cell<usize>) {
    let mut turn = tokio::time::interval(Duration::from_secs(1).mul_f64(write_bytes as f64 / WRITE_BYTES_PER_S as f64));
    stream::poll_fn(|context| turn.poll_tick(context).map(Some))
        .for_each_concurrent(OVERLAPPING_WRITES, |_| async {
            let begun = Instant::now();
            client.execute_operation(node_of(write_bytes)).await.unwrap();
            let waited = begun.elapsed();
            assert!(waited <= LONGEST_WAIT, "a write waited for {waited:?}");
            longest.set(waited.max(longest.get()));
            written.set(written.get() + write_bytes);
        })
        .await;
}

fn moves_with_one_snapshot(state_mib: usize, snapshot_mib_per_s: usize, write_bytes: usize, storage_setting: &str) {
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let data = tempfile::tempdir().unwrap();
        let settings = format!("[storage]\nsnapshot_mib_per_s = {snapshot_mib_per_s}\n{storage_setting}");
        let start = |name| Member::start_by(kotoba(), Ports::free(), &data.path().join(name), &settings);
        let members = [start("first"), start("second")];
        let [first, second] = &members;
        found(&members[..1], &["--partitions", "1", "--replication-factor", "2"]).await;
        let client = first.client();
        fill(&client, state_mib).await;

        let (longest, written, begun) = (Cell::new(Duration::ZERO), Cell::new(0), Instant::now());
        let moving = async {
            join(first, second).await;
            first.ask(&["rebalance"]);
            let one_transfer = Duration::from_secs((state_mib / snapshot_mib_per_s) as u64);
            copied(first, second, 4 * one_transfer).await;
            let promoted = Instant::now();
            client.execute_operation(node_of(1)).await.unwrap();
            let waited = promoted.elapsed();
            assert!(
                waited <= LONGEST_WAIT,
                "a write after the promotion waited for {waited:?}"
            );
        };
        tokio::select! {
            () = moving => {}
            () = write(&client, write_bytes, &longest, &written) => {}
        }
        let took = begun.elapsed();
        let longest = longest.get();
        let rate = written.get() as f64 / took.as_secs_f64();
        println!("{state_mib} MiB moved in {took:.0?} under {rate:.0} bytes/s; the longest write took {longest:.0?}");
        assert!(rate > 0.95 * WRITE_BYTES_PER_S as f64, "the writer fell behind");
    });
}

#[test]
#[ignore = "takes long: make soak runs it"]
fn a_partition_moves_under_more_writes_than_its_log_keeps() {
    moves_with_one_snapshot(100, 4, 10_000, SHORT_LOG);
}

#[test]
#[ignore = "takes long: make soak runs it"]
fn a_partition_moves_under_few_large_writes_and_none_of_them_waits() {
    moves_with_one_snapshot(100, 4, 100_000, SHORT_LOG);
}

#[test]
#[ignore = "takes long: make soak runs it"]
fn a_partition_of_two_gib_moves_under_writes() {
    moves_with_one_snapshot(2_048, 8, 50_000, "");
}
