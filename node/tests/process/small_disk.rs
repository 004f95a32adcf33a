//! A member on a file system that really is full: a small one in memory, mounted for the test.

use std::fs::{self, File};
use std::io::Write;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use futures::future::join_all;
use kotoba_harness::bolt::{Bolt, map};
use kotoba_harness::graph::{create_node, find_nodes, get_nodes, nodes};
use kotoba_harness::member::{Member, Ports, found};
use kotoba_harness::wait::{becomes, ensure, run, until};
use kotoba_proto::{ClusterError, Credentials, KotobaCluster, RequestNumber};
use rand::distr::{Alphanumeric, SampleString};
use tempfile::TempDir;

const SIZE: &str = "size=128m";
const LARGER: &str = "size=256m";
/// Writes at a time, and what each holds.
const WRITERS: usize = 8;
const NODE_BYTES: usize = 200_000;
/// More than fit the disk.
const MOST_WRITES: usize = 2_000;
const MOST_FILLINGS: usize = 20;
/// Much less than fits the disk, and more than the ballast.
const SOME_WRITES: usize = 150;
/// What was applied is written after five seconds.
const CHECKPOINTS_WITHIN: Duration = Duration::from_secs(10);
/// A purge begins 30 s after the drop. The history would keep the versions for ten minutes.
const PURGED_WITHIN: Duration = Duration::from_secs(90);
const WRITES_AFTER_A_DROP: usize = 40;

/// A mounted file system, unmounted when it is dropped.
pub struct SmallDisk {
    directory: TempDir,
}

impl SmallDisk {
    /// None where this user may not mount.
    pub fn mount(size: &str) -> Option<Self> {
        let directory = tempfile::tempdir().unwrap();
        let mounted = Self::command("mount", &["-t", "tmpfs", "-o", size, "tmpfs"], directory.path());
        if !mounted {
            kotoba_testing::unsupported("this user may not mount a file system of its own");
            return None;
        }
        Some(SmallDisk { directory })
    }

    fn command(program: &str, arguments: &[&str], directory: &Path) -> bool {
        let ended = Command::new(program).args(arguments).arg(directory).output();
        ended.is_ok_and(|output| output.status.success())
    }

    pub fn data_dir(&self) -> PathBuf {
        self.directory.path().join("data")
    }

    fn enlarge(&self) {
        let options = format!("remount,{LARGER}");
        assert!(Self::command("mount", &["-o", &options], self.directory.path()));
    }

    /// Another process's file takes everything up to the last byte.
    fn fill(&self) -> PathBuf {
        let path = self.directory.path().join("not-ours");
        let mut file = File::create(&path).unwrap();
        let block = vec![7; 1 << 16];
        while file.write_all(&block).is_ok() {}
        while file.write_all(&[7]).is_ok() {}
        path
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        Self::command("umount", &["--lazy"], self.directory.path());
    }
}

fn incompressible_text() -> String {
    Alphanumeric.sample_string(&mut rand::rng(), NODE_BYTES)
}

/// Writes until a write is refused for want of room; gives the ids of what was acknowledged.
async fn write_until_full(client: &KotobaCluster) -> (Vec<u64>, String) {
    let mut written = Vec::new();
    let value = incompressible_text();
    for _ in 0..MOST_WRITES / WRITERS {
        let writes =
            (0..WRITERS).map(|_| client.execute_operation(create_node("Large", [("value", value.as_str().into())])));
        let mut refused = None;
        for answer in join_all(writes).await {
            match answer {
                Ok(outcome) => written.push(outcome.id),
                Err(error @ ClusterError::DiskFull(_)) => refused = Some(error.to_string()),
                Err(error) => panic!("a write on a filling disk was answered: {error}"),
            }
        }
        if let Some(refused) = refused {
            return (written, refused);
        }
    }
    panic!("{MOST_WRITES} writes of {NODE_BYTES} bytes fit {SIZE}");
}

async fn all_there(client: &KotobaCluster, written: &[u64]) {
    for chunk in written.chunks(20) {
        let found = nodes(client.fetch_rows(get_nodes(chunk.iter().copied())).await.unwrap());
        assert_eq!(found.len(), chunk.len(), "acknowledged nodes are lost");
    }
    let count = client.count(find_nodes("Large", [])).await.unwrap();
    assert_eq!(count, written.len() as u64);
}

/// What should tell that the disk is full, and does not.
async fn missing(member: &Member) -> Vec<String> {
    let told = [
        (member.ask(&["status"]), "full: takes no writes"),
        (member.ask(&["health"]), "make room on it or enlarge it"),
        (member.probe("/readyz").await, "ok, but the disk is full"),
        (member.probe("/metrics").await, "kotoba_disk_full 1"),
    ];
    let missing = told.into_iter().filter(|(told, wanted)| !told.contains(wanted));
    missing.map(|(told, _)| told).collect()
}

#[test]
fn a_disk_filled_by_writes_refuses_more_serves_reads_and_takes_writes_again_when_it_is_enlarged() {
    let Some(disk) = SmallDisk::mount(SIZE) else { return };
    run(async {
        let mut member = Member::founded(&disk.data_dir(), "").await;
        let client = member.client();
        let mut written = Vec::new();
        let mut told = Vec::new();
        // What is in memory may take less room than is kept for it: then there is some again when it is on the disk.
        for _ in 0..MOST_FILLINGS {
            let (more, refused) = write_until_full(&client).await;
            written.extend(more);
            assert!(refused.contains("the disk of member 1 is full"), "{refused}");
            assert!(refused.contains("MiB in reserve"), "{refused}");
            all_there(&client, &written).await;
            told = missing(&member).await;
            if told.is_empty() {
                break;
            }
        }
        assert!(told.is_empty(), "{told:?}");

        disk.enlarge();
        let operation = create_node("Large", [("value", "small".into())]);
        let outcome = until("a write", || async {
            client.execute_operation(operation.clone()).await
        })
        .await;
        written.push(outcome.id);
        all_there(&client, &written).await;
        assert!(member.is_running(), "{}", member.log());
    });
}

fn number(filling: u8, write: u64) -> RequestNumber {
    RequestNumber {
        client_id: [filling; 16],
        sequence: write,
        sent_after: None,
    }
}

/// What was acknowledged and is in memory only has no room then, and the ballast is not enough for it.
#[test]
fn a_disk_that_is_filled_before_what_is_in_memory_is_written_stops_no_replica() {
    let Some(disk) = SmallDisk::mount(LARGER) else { return };
    run(async {
        let mut member = Member::start(Ports::free(), &disk.data_dir(), "");
        found(std::slice::from_ref(&member), &["--partitions", "16"]).await;
        let client = member.client();
        let mut written = Vec::new();
        let mut waits = false;
        // Where all was written before the disk was full, once more.
        for filling in 0..3 {
            let outcome = until("a write", || async {
                client.execute_operation(create_node("Large", [])).await
            })
            .await;
            written.push(outcome.id);
            let value = incompressible_text();
            let large = || vec![create_node("Large", [("value", value.as_str().into())])];
            // Under numbers of their own they lie in all partitions. One partition alone would write its own to the disk at once.
            let writes = (0..SOME_WRITES).map(|write| client.execute_numbered(number(filling, write as u64), large()));
            for answer in join_all(writes).await {
                written.extend(answer.unwrap().iter().map(|outcome| outcome.id));
            }
            let not_ours = disk.fill();
            let told = || member.log().contains("a write waits for room on the disk");
            waits = becomes(told, CHECKPOINTS_WITHIN).await;
            all_there(&client, &written).await;
            fs::remove_file(&not_ours).unwrap();
            if waits {
                break;
            }
        }
        assert!(waits, "{}", member.log());
        let outcome = until("a write", || async {
            client.execute_operation(create_node("Large", [])).await
        })
        .await;
        written.push(outcome.id);
        all_there(&client, &written).await;
        assert!(member.is_running(), "{}", member.log());
        assert!(!member.log().contains("a replica stops"), "{}", member.log());
        member.stop().await;
    });
}

#[test]
fn a_disk_that_another_process_fills_to_the_last_byte_stops_writes_only_and_only_for_that_long() {
    let Some(disk) = SmallDisk::mount(SIZE) else { return };
    run(async {
        let mut member = Member::founded(&disk.data_dir(), "").await;
        let client = member.client();
        let mut written = Vec::new();
        for _ in 0..20 {
            let outcome = client.execute_operation(create_node("Large", [])).await.unwrap();
            written.push(outcome.id);
        }
        let not_ours = disk.fill();
        until("a refused write", || async {
            match client.execute_operation(create_node("Tried", [])).await {
                Err(ClusterError::DiskFull(_)) => Ok(()),
                other => Err(format!("{other:?}")),
            }
        })
        .await;
        all_there(&client, &written).await;
        assert!(member.is_running(), "{}", member.log());

        // It also starts on a full disk, after a crash.
        let (ports, data_dir) = (member.ports, disk.data_dir());
        member.kill();
        fs::metadata(&not_ours).unwrap();
        let mut member = Member::start(ports, &data_dir, "");
        member.ready().await;
        all_there(&client, &written).await;
        let answer = client.execute_operation(create_node("Large", [])).await;
        assert!(matches!(answer, Err(ClusterError::DiskFull(_))), "{answer:?}");

        fs::remove_file(&not_ours).unwrap();
        let outcome = until("a write", || async {
            client.execute_operation(create_node("Large", [])).await
        })
        .await;
        written.push(outcome.id);
        all_there(&client, &written).await;
        assert!(member.is_running(), "{}", member.log());
        member.stop().await;
    });
}

#[test]
fn a_partition_that_was_split_gives_its_disk_space_back() {
    run(async {
        let data = tempfile::tempdir().unwrap();
        let settings = "[log]\nfilter = \"info,kotoba_node::member::scrub=debug\"\n[storage]\nscrub_interval_s = 400";
        let member = Member::founded(data.path(), settings).await;
        // After its first round, the scrubber pauses for longer than this test takes.
        until("a scrub", || async {
            ensure(member.log().contains("scrubbed"), || member.log())
        })
        .await;
        member.ask(&["scale", "--partitions", "2", "--wait"]);
        until(
            "only the files of the halves and of the meta group to be open",
            || async {
                let descriptors = fs::read_dir(format!("/proc/{}/fd", member.pid())).unwrap();
                let paths = descriptors.filter_map(|descriptor| fs::read_link(descriptor.ok()?.path()).ok());
                let states = Vec::from_iter(paths.filter(|path| path.to_string_lossy().contains(".redb")));
                let has_split = member.log().contains("a split or a merge ends");
                ensure(has_split && states.len() == 3, || format!("{states:?}"))
            },
        )
        .await;
    });
}

/// Fills the disk through the database `shop`, after `neo4j` has got some large nodes, and drops `shop`.
async fn writes_resume_after_a_drop(disk: &SmallDisk, kept_nodes: usize) -> Member {
    let ports = Ports::free();
    let bolt_address = SocketAddr::new(ports.client.ip(), 7687);
    let member = Member::start(ports, &disk.data_dir(), &format!("bolt = \"{bolt_address}\""));
    found(std::slice::from_ref(&member), &[]).await;
    let administer = |command| Bolt::connect(bolt_address).query_with(command, map([("db", "system".into())]));
    until("a new database", || async { administer("CREATE DATABASE shop") }).await;

    let client = member.client();
    let large = || create_node("Large", [("value", incompressible_text().as_str().into())]);
    let mut kept = Vec::new();
    for _ in 0..kept_nodes {
        let outcome = until("a write", || client.execute_operation(large())).await;
        kept.push(outcome.id);
    }
    let credentials = Credentials::default().with_database("shop").unwrap();
    let shop = KotobaCluster::connect_as(&ports.client.to_string(), client.options().clone(), credentials).unwrap();
    // Data in memory count twice, so there can be room again after a checkpoint.
    let has_room = || member.ask(&["health"]).starts_with("healthy");
    write_until_full(&shop).await;
    while becomes(has_room, CHECKPOINTS_WITHIN).await {
        write_until_full(&shop).await;
    }

    administer("DROP DATABASE shop").unwrap();
    let is_purged = || member.log().contains("the data of a dropped database are deleted");
    assert!(becomes(is_purged, PURGED_WITHIN).await, "{}", member.log());
    for _ in 0..WRITES_AFTER_A_DROP {
        let outcome = until("a write", || client.execute_operation(large())).await;
        kept.push(outcome.id);
    }
    all_there(&client, &kept).await;
    member
}

#[test]
#[ignore = "takes a minute"]
fn dropping_the_database_that_has_filled_the_disk_gives_the_space_back() {
    let Some(disk) = SmallDisk::mount(SIZE) else { return };
    run(async {
        let member = writes_resume_after_a_drop(&disk, 3).await;
        until("twice the reserve of free space", || async {
            let free_bytes = member.metric("kotoba_disk_free_bytes").await;
            let reserve_bytes = member.metric("kotoba_disk_reserve_bytes").await;
            ensure(free_bytes > 2.0 * reserve_bytes, || format!("{free_bytes}"))
        })
        .await;
    });
}

/// The remaining data are too large for a rewrite of the file, so the new writes have to use the space inside it.
#[test]
#[ignore = "takes a minute"]
fn writes_resume_after_a_drop_even_if_another_database_is_larger_than_the_reserve() {
    let Some(disk) = SmallDisk::mount(LARGER) else { return };
    run(async {
        writes_resume_after_a_drop(&disk, 250).await;
    });
}
