//! Backups of pairs that come from memory, into a folder.

mod retention;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use kotoba_graph::id::{EntityId, Slot};
use kotoba_graph::key;
use kotoba_graph::record::{EdgeRecord, Locator, NodeRecord};
use kotoba_graph::value::Properties;
use kotoba_state::ids::{GroupId, MemberId, PartitionId, ReplicaId, Timestamp};
use kotoba_state::kv::{self, Key, LivePair, Op, PartitionMachine, TxnHead, TxnId, slot_key, slot_of};
use kotoba_state::machine::{EntryPosition, StateMachine};
use kotoba_state::meta::{self, FirstMember, MetaMachine};
use kotoba_state::store::MemoryStore;
use tempfile::TempDir;

use crate::create::{Source, Writer};
use crate::listing::choose_to_restore;
use crate::manifest::{self, Unreadable};
use crate::*;

const PARTITIONS: u32 = 2;
const HALF: u16 = 2_048;
const DAY_MS: i64 = 24 * 60 * 60 * 1_000;

/// One pair in each of the first three slots of a partition, a page each; fails from a page on.
struct Pages {
    read: AtomicUsize,
    fails_from: usize,
}

impl Pages {
    fn failing_from(fails_from: usize) -> Self {
        let read = AtomicUsize::new(0);
        Pages { read, fails_from }
    }
}

impl Source for Pages {
    async fn page(&self, from: &[u8]) -> Result<(Bytes, Option<Key>), Error> {
        if self.read.fetch_add(1, Ordering::Relaxed) >= self.fails_from {
            return Err(Error::Refused("gone".to_owned()));
        }
        let (slot, mut pairs) = (slot_of(from), Vec::new());
        let (key, commit_ts, value) = (&slot_key(slot, b"N")[..], Timestamp(7), &b"value"[..]);
        LivePair { key, commit_ts, value }.put(&mut pairs);
        Ok((pairs.into(), (slot % HALF < 2).then(|| slot_key(slot + 1, &[]))))
    }
}

fn options() -> StoreOptions {
    StoreOptions {
        endpoint: None,
        ca_file: None,
        patience: Duration::from_secs(1),
        may_create: false,
    }
}

fn store() -> (TempDir, Store) {
    let folder = tempfile::tempdir().unwrap();
    let store = Store::open(folder.path().to_str().unwrap(), &options()).unwrap();
    (folder, store)
}

fn head(cluster_id: &str, days_ago: i64) -> Head {
    let time_ms = jiff::Timestamp::now().as_millisecond() - days_ago * DAY_MS;
    Head {
        level: 1,
        change_stream: None,
        is_access_restricted: Some(false),
        database: None,
        id: Head::new_id(jiff::Timestamp::from_millisecond(time_ms).unwrap()),
        cluster_id: cluster_id.to_owned(),
        restored_from: None,
        tag: String::new(),
        time_ms,
        order_ms: None,
        snapshot: 9,
        partition_count: PARTITIONS,
        next_sequence: 5,
        schema: vec![1, 2],
    }
}

async fn made(store: &Store, head: Head) -> Listed {
    let writer = Writer::begin(store, head, &()).await.unwrap();
    let manifest = writer
        .write_objects(&Pages::failing_from(usize::MAX), Some(2))
        .await
        .unwrap();
    writer.finish(manifest).await.unwrap()
}

/// One partition with a pair in every 100th slot. Its pages of three pairs take no notice of a backup's ranges.
struct OnePartition;

impl Source for OnePartition {
    async fn page(&self, from: &[u8]) -> Result<(Bytes, Option<Key>), Error> {
        let mut keys = (0..4_096).step_by(100).map(|slot| slot_key(slot, b"N"));
        let mut keys = keys.by_ref().skip_while(|key| key.as_slice() < from);
        let mut pairs = Vec::new();
        for key in keys.by_ref().take(3) {
            let (key, commit_ts, value) = (&key[..], Timestamp(7), &b"value"[..]);
            LivePair { key, commit_ts, value }.put(&mut pairs);
        }
        Ok((pairs.into(), keys.next()))
    }
}

#[tokio::test]
async fn one_partition_is_saved_in_several_ranges_with_each_pair_once() {
    let saved = async |level: u32| {
        let (_folder, store) = store();
        let head = Head {
            partition_count: Head::range_count(1, level),
            ..head("c", 0)
        };
        let writer = Writer::begin(&store, head, &()).await.unwrap();
        writer.write_objects(&OnePartition, Some(4)).await.unwrap()
    };
    let (whole, divided) = (saved(2).await, saved(3).await);
    assert_eq!((whole.objects.len(), divided.objects.len()), (1, 16));
    assert_eq!(whole.totals, divided.totals);
}

fn files_of(folder: &TempDir, backup: &Listed) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder.path().join(backup.folder.as_ref())).unwrap();
    entries.map(|entry| entry.unwrap().path()).collect()
}

async fn verify_newest(store: &Store) -> Result<(), Error> {
    verify(store, &choose(store, &Choice::default(), &()).await?, &())
        .await
        .map(drop)
}

async fn ids(store: &Store) -> Vec<String> {
    let listed = list(store, None).await.unwrap();
    listed.into_iter().map(|backup| backup.id).collect()
}

fn keeping(count: u32, days: u32) -> Retention {
    let is_dry_run = false;
    Retention {
        count,
        days,
        is_dry_run,
    }
}

#[tokio::test]
async fn a_flipped_bit_in_any_byte_of_any_object_is_found_and_named() {
    let (folder, store) = store();
    made(&store, head("c", 1)).await;
    let newest = made(&store, head("c", 0)).await;
    verify_newest(&store).await.unwrap();
    let files = files_of(&folder, &newest);
    assert_eq!(files.len(), 3);
    for file in files {
        let (sound, name) = (fs::read(&file).unwrap(), file.file_name().unwrap().to_str().unwrap());
        let flipped = (0..sound.len()).map(|at| {
            let mut bytes = sound.clone();
            bytes[at] ^= 1 << (at % 8);
            bytes
        });
        for damaged in flipped.chain([Vec::new(), sound[1..].to_vec(), [&sound[..], b"\n"].concat()]) {
            fs::write(&file, damaged).unwrap();
            let error = verify_newest(&store).await.unwrap_err();
            assert!(
                matches!(&error, Error::Damaged { place, .. } if place.ends_with(name)),
                "{error}"
            );
        }
        fs::write(&file, sound).unwrap();
    }
}

#[tokio::test]
async fn a_backup_that_stops_after_any_page_goes_on_without_reading_its_objects_again() {
    let (_whole_folder, whole_store) = store();
    let whole = made(&whole_store, head("c", 0))
        .await
        .manifest(&whole_store)
        .unwrap()
        .totals;
    assert_eq!(whole.nodes, 6);
    for pages in 0..6 {
        let ((_folder, store), head) = (store(), head("c", 0));
        let mut writer = Writer::begin(&store, head.clone(), &()).await.unwrap();
        writer.object_bytes = 1;
        writer
            .write_objects(&Pages::failing_from(pages), Some(1))
            .await
            .unwrap_err();
        assert!(
            verify_newest(&store)
                .await
                .unwrap_err()
                .to_string()
                .contains("no finished backup")
        );

        let (writer, rest) = (
            Writer::resume(&store, head, &()).await.unwrap(),
            Pages::failing_from(6 - pages),
        );
        let manifest = writer.write_objects(&rest, Some(2)).await.unwrap();
        assert_eq!(manifest.totals, whole);
        writer.finish(manifest).await.unwrap();
        verify_newest(&store).await.unwrap();
    }
}

#[tokio::test]
async fn two_processes_may_write_the_same_backup() {
    let ((_folder, store), head, pages) = (store(), head("c", 0), Pages::failing_from(usize::MAX));
    let mut one = Writer::begin(&store, head.clone(), &()).await.unwrap();
    let other = Writer::resume(&store, head, &()).await.unwrap();
    one.object_bytes = 1;
    let (of_one, of_other) = tokio::join!(one.write_objects(&pages, Some(2)), other.write_objects(&pages, Some(2)));
    for (writer, manifest) in [(one, of_one), (other, of_other)] {
        writer.finish(manifest.unwrap()).await.unwrap();
        verify_newest(&store).await.unwrap();
    }
}

#[tokio::test]
async fn among_several_clusters_none_is_guessed() {
    let (folder, store) = store();
    let (one, other) = (made(&store, head("one", 1)).await, made(&store, head("a/b c", 0)).await);
    fs::create_dir_all(folder.path().join("notes/old")).unwrap();
    assert!(matches!(verify_newest(&store).await, Err(Error::Usage(_))));
    let chosen = async |backup: Option<&str>, cluster_id: Option<&str>| {
        let (backup, cluster_id) = (backup.map(str::to_owned), cluster_id.map(str::to_owned));
        choose(&store, &Choice { backup, cluster_id }, &())
            .await
            .ok()
            .map(|backup| backup.id)
    };
    assert_eq!(chosen(None, Some("a/b c")).await, Some(other.id));
    assert_eq!(chosen(Some(&one.id), None).await.as_ref(), Some(&one.id));
    assert_eq!(chosen(Some(&one.id), Some("a/b c")).await, None);
}

#[tokio::test]
async fn the_latest_backup_of_a_cluster_is_not_restored_if_a_descendant_has_a_newer_one() {
    let (_folder, store) = store();
    let descendant = |id, parent: &str, days_ago| Head {
        restored_from: Some(parent.to_owned()),
        ..head(id, days_ago)
    };
    let chosen = async |backup: Option<&str>, cluster_id: &str| {
        let (backup, cluster_id) = (backup.map(str::to_owned), Some(cluster_id.to_owned()));
        let chosen = choose_to_restore(&store, &Choice { backup, cluster_id }, &()).await;
        chosen.map(|backup| backup.id).map_err(|error| error.to_string())
    };
    let first = made(&store, head("first", 5)).await.id;
    made(&store, head("unrelated", 0)).await;
    made(&store, descendant("second", "first", 9)).await;
    assert_eq!(chosen(None, "first").await.as_ref(), Ok(&first));

    let newest = made(&store, descendant("third", "second", 1)).await.id;
    let refusal = chosen(None, "first").await.unwrap_err();
    assert!(refusal.contains(&format!("{newest} of cluster third")), "{refusal}");
    assert!(!refusal.contains("unrelated"), "{refusal}");
    assert_eq!(chosen(Some(&first), "first").await, Ok(first));
    assert_eq!(chosen(None, "third").await, Ok(newest));
}

#[tokio::test]
async fn a_backup_that_does_not_say_whether_it_needed_a_login_counts_as_protected() {
    let open_cluster = kotoba_proto::v1::GetStatusResponse::default();
    for (level, tag, is_access_restricted, is_accepted) in [
        (2, "", None, false),
        (2, "", Some(false), true),
        (3, "", None, true),
        (4, manifest::RESCUE_TAG, None, false),
    ] {
        let (_folder, store) = store();
        let head = Head {
            level,
            tag: tag.to_owned(),
            is_access_restricted,
            ..head("c", 0)
        };
        made(&store, head).await;
        let plan = plan::Plan::new(&store, &Choice::default(), Goal::Newest, &())
            .await
            .unwrap();
        assert_eq!(
            plan.check_target(&store, &open_cluster).is_ok(),
            is_accepted,
            "{level} {tag}"
        );
    }
}

#[tokio::test]
async fn prune_keeps_what_the_count_or_the_days_keep_of_each_cluster() {
    let (folder, store) = store();
    let mut all = Vec::new();
    for (cluster, days_ago) in [("other", 50), ("c", 40), ("c", 20), ("c", 10), ("c", 5)] {
        all.push(made(&store, head(cluster, days_ago)).await.id);
    }
    let stopped = head("c", 3);
    Writer::begin(&store, stopped.clone(), &()).await.unwrap();
    all.push(stopped.id.clone());
    let left = async |retention| {
        prune(&store, Series::default(), retention, &()).await.unwrap();
        let left = ids(&store).await;
        Vec::from_iter((0..all.len()).filter(|at| left.contains(&all[*at])))
    };
    let dry_run = Retention {
        is_dry_run: true,
        ..keeping(1, 0)
    };
    assert_eq!(left(dry_run).await, [0, 1, 2, 3, 4, 5]);
    assert_eq!(left(keeping(1, 30)).await, [0, 2, 3, 4, 5]);
    assert_eq!(left(keeping(2, 7)).await, [0, 3, 4, 5]);
    let begun = fs::File::open(folder.path().join("c").join(stopped.id).join(manifest::BEGUN)).unwrap();
    begun
        .set_modified(SystemTime::now() - Duration::from_secs(25 * 60 * 60))
        .unwrap();
    assert_eq!(left(keeping(0, 0)).await, [0, 4]);
}

#[tokio::test]
async fn a_schedule_prunes_only_its_own_backups() {
    let ((_folder, store), mut all) = (store(), Vec::new());
    for (tag, days_ago) in [("weekly", 9), ("hourly", 3), ("", 2), ("hourly", 1)] {
        let tag = tag.to_owned();
        all.push(
            made(
                &store,
                Head {
                    tag,
                    ..head("c", days_ago)
                },
            )
            .await
            .id,
        );
    }
    let hourly = Series {
        tag: Some("hourly"),
        ..Series::default()
    };
    prune(&store, hourly, keeping(1, 0), &()).await.unwrap();
    all.remove(1);
    assert_eq!(ids(&store).await, all);
}

#[tokio::test]
async fn prune_deletes_nothing_while_the_newest_backup_is_damaged() {
    let (folder, store) = store();
    made(&store, head("c", 1)).await;
    let newest = made(&store, head("c", 0)).await;
    let object = files_of(&folder, &newest)
        .into_iter()
        .find(|file| file.extension().unwrap() == "kb");
    fs::remove_file(object.unwrap()).unwrap();
    let error = prune(&store, Series::default(), keeping(1, 0), &()).await.unwrap_err();
    assert!(error.to_string().contains("it is missing"), "{error}");
    assert_eq!(ids(&store).await.len(), 2);
}

#[test]
fn a_manifest_of_a_later_release_is_not_taken_for_damage() {
    let content = r#"{"format":2,"level":1}"#;
    let checksum = blake3::hash(content.as_bytes()).to_hex();
    let text = format!("{{\"checksum\":\"{checksum}\",\"content\":{content}}}\n");
    assert_eq!(
        manifest::decode::<Manifest>(text.as_bytes()),
        Err(Unreadable::OfLaterRelease)
    );
}

#[test]
fn a_store_that_cannot_be_is_refused_before_any_request() {
    let endpoint = |url: &str| StoreOptions {
        endpoint: Some(url.to_owned()),
        ..options()
    };
    for (url, options, expected) in [
        ("ftp://bucket", options(), "not ftp://"),
        ("az://host:1/container", options(), "az://CONTAINER/PREFIX"),
        ("gs://bucket", endpoint("localhost:9000"), "is not a URL"),
        ("s3://", options(), "s3://BUCKET/PREFIX"),
        ("s3://host:9000/bucket", options(), "--endpoint"),
        ("s3://bucket", endpoint("localhost:9000"), "is not a URL"),
        ("/no/such/folder", options(), "No such file"),
    ] {
        let error = Store::open(url, &options).err().unwrap().to_string();
        assert!(error.contains(expected), "{url}: {error}");
    }
}

/// Two partitions with a node each, on disks that have come differently far with a relationship between them.
mod disks {
    use super::*;

    const AT: EntryPosition = EntryPosition { term: 1, index: 1 };

    fn nodes() -> [EntityId; 2] {
        [0, HALF].map(|slot| EntityId::for_node_in(Slot::new(slot).unwrap(), 1 + u64::from(slot)))
    }

    fn txn(counter: u64, primary: &Key) -> TxnHead {
        let (member, incarnation) = (MemberId(1), 1);
        TxnHead {
            txn: TxnId {
                member,
                incarnation,
                counter,
            },
            start_ts: Timestamp(2 * counter),
            primary: primary.clone(),
            deadline_ms: 0,
        }
    }

    fn commit(store: &mut MemoryStore, counter: u64, writes: Vec<(Key, Vec<u8>)>, prepared: &[u16]) {
        let commit = kv::CommitOnePhase {
            head: txn(counter, &writes[0].0),
            commit_ts: Timestamp(2 * counter + 1),
            epoch: AT.term,
            writes: writes.into_iter().map(|(key, value)| (key, Op::Put(value))).collect(),
            reads: Vec::new(),
            conditions: Vec::new(),
            prepared: prepared.iter().copied().collect(),
        };
        PartitionMachine
            .apply_command(store, AT, kv::Command::CommitOnePhase(commit))
            .unwrap();
    }

    fn partitions(is_prepared: bool, is_committed: bool) -> [MemoryStore; 2] {
        let ([source, target], mut stores) = (nodes(), [MemoryStore::default(), MemoryStore::default()]);
        for (store, node) in stores.iter_mut().zip(nodes()) {
            let record = NodeRecord::new(node, BTreeSet::new(), Properties::new()).unwrap();
            commit(store, 1, vec![(key::node(node), record.encode())], &[]);
        }
        let (edge, edge_type) = (EntityId::for_edge(9, source.slot()), "KNOWS".to_owned());
        let locator = Locator {
            edge_type,
            source,
            target,
        };
        if is_prepared {
            let prepare = kv::Prepare {
                head: txn(2, &key::locator(edge)),
                writes: BTreeMap::from([(locator.in_half(edge), Op::Put(Vec::new()))]),
                reads: Vec::new(),
                conditions: Vec::new(),
                min_commit_hint: Timestamp(0),
            };
            PartitionMachine
                .apply_command(&mut stores[1], AT, kv::Command::Prepare(prepare))
                .unwrap();
        }
        if is_committed {
            let record = EdgeRecord::new(edge, &locator, Properties::new()).unwrap();
            let writes = vec![
                (key::locator(edge), locator.encode()),
                (locator.out_half(edge), record.encode()),
            ];
            commit(&mut stores[0], 2, writes, &[HALF]);
        }
        stores
    }

    /// One of three voters of each group.
    fn disk(id: u64, partitions: impl IntoIterator<Item = MemoryStore>) -> Vec<StoredReplica> {
        let found = meta::Command::Found {
            cluster_id: "c".to_owned(),
            members: vec![FirstMember {
                peer_address: "a:1".to_owned(),
                client_address: "a:2".to_owned(),
                zone: String::new(),
                disk_id: "d".to_owned(),
                name: "a".to_owned(),
                meta_voter: true,
            }],
            replication_factor: 3,
            partition_count: PARTITIONS,
            max_parallel_moves: 1,
        };
        let mut catalogue = MemoryStore::default();
        MetaMachine.apply(&mut catalogue, AT, &found.encode()).unwrap();
        let partitions = (0..).map(|id| GroupId::Partition(PartitionId(id))).zip(partitions);
        let replica = |(group, store): (GroupId, MemoryStore)| StoredReplica {
            group,
            id: ReplicaId(id),
            last_entry: (1, store.0.len() as u64),
            view: Arc::new(store),
            voters: vec![(1..=3).map(ReplicaId).collect()],
            has_log: true,
        };
        partitions.chain([(GroupId::Meta, catalogue)]).map(replica).collect()
    }

    async fn saved(replicas: Vec<StoredReplica>, is_partial: bool) -> Result<(u64, u64, String), Error> {
        let (cluster_id, (_folder, store)) = ("c".to_owned(), store());
        let options = CreateOptions {
            parallel: Some(2),
            bytes_per_s: None,
            tag: String::new(),
            anew: true,
            with_users: false,
            database: None,
        };
        let backup = back_up_disks(
            Disks {
                cluster_id,
                replicas,
                ..Disks::default()
            },
            is_partial,
            &store,
            &options,
            &(),
        )
        .await?;
        let Manifest {
            head, totals, remarks, ..
        } = backup.manifest(&store)?;
        assert!(head.snapshot >= totals.newest_commit);
        Ok((totals.nodes, totals.relationships, remarks.join("; ")))
    }

    #[tokio::test]
    async fn a_relationship_is_saved_with_both_its_halves_or_not_at_all() {
        for (is_prepared, is_committed, relationships, is_half) in
            [(true, true, 1, false), (true, false, 0, false), (false, true, 0, true)]
        {
            let (nodes, saved, remarks) = saved(disk(1, partitions(is_prepared, is_committed)), false)
                .await
                .unwrap();
            assert_eq!((nodes, saved), (2, relationships));
            assert!(
                remarks.contains("no majority of the replicas of any partition"),
                "{remarks}"
            );
            assert_eq!(remarks.contains("1 relationships are left out"), is_half, "{remarks}");
        }
    }

    #[tokio::test]
    async fn of_each_partition_the_newest_replica_is_taken() {
        let mut replicas = disk(1, partitions(true, false));
        replicas.extend(disk(2, partitions(false, true)));
        assert_eq!(saved(replicas, false).await.unwrap(), (2, 1, String::new()));
    }

    #[tokio::test]
    async fn a_partition_that_no_disk_has_is_left_out_only_on_request() {
        let first_alone = || disk(1, partitions(true, true).into_iter().take(1));
        let error = saved(first_alone(), false).await.unwrap_err().to_string();
        assert!(
            error.contains("1 of 2 partitions") && error.contains("--partial"),
            "{error}"
        );
        let (nodes, relationships, remarks) = saved(first_alone(), true).await.unwrap();
        assert_eq!((nodes, relationships), (1, 0));
        assert!(remarks.contains("their nodes are missing"), "{remarks}");
    }
}

#[test]
fn objects_for_amazon_carry_the_checksum_that_object_lock_demands() {
    let checksum = |is_amazon, variable: (&str, &str)| {
        let variables = [(variable.0.to_owned(), variable.1.to_owned())];
        let settings = crate::store::cloud::s3_settings(variables.into_iter(), Default::default(), is_amazon).unwrap();
        settings.get_config_value(&object_store::aws::AmazonS3ConfigKey::Checksum)
    };
    assert!(checksum(true, ("AWS_REGION", "eu-west-1")).is_some());
    assert!(checksum(false, ("AWS_REGION", "eu-west-1")).is_none());
    assert!(checksum(false, ("AWS_CHECKSUM_ALGORITHM", "sha256")).is_some());
}
