//! Three members with the defaults are loaded as fast as they can be, and then become five while a client writes.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::time::{Duration, Instant};

use futures::{StreamExt, stream};
use kotoba_harness::graph::{create_edge_between, create_node};
use kotoba_harness::member::{Member, Ports, found};
use kotoba_harness::wait::{ensure, until};
use kotoba_proto::KotobaCluster;
use kotoba_proto::v1::{GetStatusResponse, MemberState, MemberStatus, NodeRef, Operation};
use rand::distr::{Alphanumeric, SampleString};

use crate::small_disk::SmallDisk;

/// A row is two nodes and a relationship. So many rows take about 1 GiB in packed state files.
const ROWS_PER_GIB: usize = 720_000;
const ROWS_PER_BATCH: u32 = 300;
const TEXT_BYTES: usize = 860;
const LOADERS: usize = 4;
const WRITE_EVERY: Duration = Duration::from_millis(10);
const LONGEST_WAIT: Duration = Duration::from_secs(2);
const SCALED_WITHIN: Duration = Duration::from_secs(10 * 60);

fn row(number: u32) -> [Operation; 3] {
    // An unoptimised test would take longer to make up each text than the cluster takes to store it.
    static TEXTS: LazyLock<String> = LazyLock::new(|| Alphanumeric.sample_string(&mut rand::rng(), 1 << 20));
    let text = &TEXTS[rand::random_range(0..TEXTS.len() - TEXT_BYTES)..][..TEXT_BYTES];
    [
        create_node("Document", [("text", text.into())]),
        create_node("Author", [("number", i64::from(number).into())]),
        create_edge_between("BY", NodeRef::operation(3 * number), NodeRef::operation(3 * number + 1)),
    ]
}

async fn load(client: &KotobaCluster, rows: usize) {
    let batch = |_| async {
        let operations = (0..ROWS_PER_BATCH).flat_map(row).collect();
        client.execute_operations(operations).await.unwrap();
    };
    let batches = stream::iter(0..rows / ROWS_PER_BATCH as usize);
    batches.for_each_concurrent(LOADERS, batch).await;
}

/// Writes at a steady rate until it is dropped, and records the longest wait.
async fn write(client: &KotobaCluster, longest: &mut Duration) {
    let mut turn = tokio::time::interval(WRITE_EVERY);
    turn.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Skip);
    loop {
        turn.tick().await;
        let begun = Instant::now();
        client.execute_operation(create_node("Note", [])).await.unwrap();
        let waited = begun.elapsed();
        *longest = waited.max(*longest);
        if waited > LONGEST_WAIT / 4 {
            println!("a write waited for {waited:.1?}");
        }
    }
}

/// Returns whether five members hold three copies of each partition, with even numbers of replicas and leaders. Five members
/// need 8 partitions, and disks that are short of room may raise that number to 16.
fn is_even(status: &GetStatusResponse) -> bool {
    let (replicas, leaders) = match status.partitions.len() {
        8 => (4..=5, 1..=2),
        16 => (8..=11, 2..=4),
        _ => return false,
    };
    let has_share = |member: &MemberStatus| replicas.contains(&member.replicas) && leaders.contains(&member.leaders);
    status.members.len() == 5 && status.moves.is_empty() && status.members.iter().all(has_share)
}

/// Waits until the cluster is even, and returns its number of partitions.
async fn until_even(client: &KotobaCluster) -> usize {
    let (begun, mut partitions) = (Instant::now(), 0);
    let mut look = tokio::time::interval(Duration::from_secs(1));
    loop {
        look.tick().await;
        let status = client.get_status().await.unwrap();
        if std::mem::replace(&mut partitions, status.partitions.len()) != partitions {
            println!("{partitions} partitions after {:.0?}", begun.elapsed());
        }
        if is_even(&status) {
            return partitions;
        }
        let waits = (status.growth, status.rebalance, status.members);
        assert!(begun.elapsed() < SCALED_WITHIN, "{waits:?}");
    }
}

async fn three_members(data_dirs: &[PathBuf]) -> Vec<Member> {
    let start = |data_dir: &PathBuf| Member::start(Ports::free(), data_dir, "");
    let members = Vec::from_iter(data_dirs.iter().map(start));
    found(&members, &[]).await;
    members
}

/// Asks for a rebalance as soon as five members are active.
async fn rebalance_five_members(first: &Member) {
    until("five active members", || async {
        let members = first.client().get_status().await.unwrap().members;
        let active = members.iter().filter(|member| member.state() == MemberState::Active);
        ensure(active.count() == 5, || format!("{members:?}"))
    })
    .await;
    first.ask(&["rebalance"]);
}

/// Starts two more members under a writer, runs `after_start`, and waits until all five have their share. Returns the number
/// of partitions.
async fn add_two_members(first: &Member, data_dirs: &[PathBuf], after_start: impl Future<Output = ()>) -> usize {
    let start = |data_dir: &PathBuf| Member::start_with_peers(Ports::free(), data_dir, &[first.ports.peer]);
    let _added = Vec::from_iter(data_dirs.iter().map(start));
    let (client, begun, mut longest) = (first.client(), Instant::now(), Duration::ZERO);
    let growing = async {
        after_start.await;
        until_even(&client).await
    };
    let partitions = tokio::select! {
        partitions = growing => partitions,
        () = write(&client, &mut longest) => unreachable!("the writer does not end"),
    };
    let took = begun.elapsed();
    println!("three members became five in {took:.0?}; the longest write took {longest:.1?}");
    assert!(longest <= LONGEST_WAIT);
    partitions
}

fn used_share(directory: &Path) -> f64 {
    let disk = rustix::fs::statvfs(directory).unwrap();
    1.0 - disk.f_bavail as f64 / disk.f_blocks as f64
}

#[test]
#[ignore = "takes long: make soak runs it"]
fn three_members_with_a_gib_become_five_within_ten_minutes() {
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let data = tempfile::tempdir().unwrap();
        let data_dirs = Vec::from_iter((0..5).map(|member| data.path().join(member.to_string())));
        let members = three_members(&data_dirs[..3]).await;
        let client = members[0].client();
        load(&client, ROWS_PER_GIB).await;
        assert_eq!(client.get_status().await.unwrap().partitions.len(), 1);
        let partitions = add_two_members(&members[0], &data_dirs[3..], async {}).await;
        assert_eq!(partitions, 8);
    });
}

#[test]
#[ignore = "takes long: make soak runs it"]
fn three_members_whose_data_fills_half_of_their_disks_become_five() {
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let Some(disks) = Option::<Vec<_>>::from_iter((0..5).map(|_| SmallDisk::mount("size=1g"))) else {
            return;
        };
        let data_dirs = Vec::from_iter(disks.iter().map(SmallDisk::data_dir));
        let members = three_members(&data_dirs[..3]).await;
        let begun = Instant::now();
        // The ballast and the log take the rest of the half.
        load(&members[0].client(), ROWS_PER_GIB * 46 / 100).await;
        let used = used_share(&data_dirs[0]);
        println!(
            "the load took {:.0?}, and {:.0} % are used",
            begun.elapsed(),
            100.0 * used
        );
        assert!(used >= 0.5, "{used}");
        // The load has already caused the splits. A member that joins after their end gets replicas only from a rebalance.
        add_two_members(&members[0], &data_dirs[3..], rebalance_five_members(&members[0])).await;
    });
}
