//! `BackupService` asked by a client that is not ours.

use bytes::Bytes;
use kotoba_graph::id::EntityId;
use kotoba_graph::key;
use kotoba_graph::record::NodeRecord;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::graph::{create_node, find_nodes};
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{PATIENCE, becomes};
use kotoba_proto::cluster::BackupCalls;
use kotoba_proto::v1::restore_status::State;
use kotoba_proto::v1::{BackupSnapshot, BeginRestoreRequest, IngestRequest, NoteLoadedRequest, ReadBackupRequest};
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::LivePair;

use super::holds;

fn pair(key: &[u8], commit_ts: u64, value: &[u8]) -> Vec<u8> {
    let (mut pairs, commit_ts) = (Vec::new(), Timestamp(commit_ts));
    LivePair { key, commit_ts, value }.put(&mut pairs);
    pairs
}

fn says<T>(answer: Result<T, kotoba_proto::ClusterError>, words: &str) {
    let said = answer.err().map(|error| error.to_string());
    assert!(
        said.as_ref().is_some_and(|said| said.contains(words)),
        "{words}: {said:?}"
    );
}

#[test]
fn reads_outside_an_issued_snapshot_of_this_cluster_are_refused() {
    simulate(async {
        let cluster = Cluster::of(1).await;
        let calls = BackupCalls(cluster.client());
        says(calls.open(String::new()).await, "an id has");
        let snapshot = calls.open("b".to_owned()).await.unwrap().snapshot.unwrap();
        assert!(becomes(|| holds(&cluster, 1) == [snapshot.timestamp], PATIENCE).await);
        let read = async |change: fn(&mut BackupSnapshot), from: &'static [u8]| {
            let (mut snapshot, from, max_bytes) = (Some(snapshot.clone()), Bytes::from(from), u32::MAX);
            snapshot.iter_mut().for_each(change);
            calls
                .read(
                    0,
                    ReadBackupRequest {
                        snapshot,
                        from,
                        max_bytes,
                    },
                )
                .await
        };
        read(|_| {}, b"").await.unwrap();
        says(read(|_| {}, b"\xff\xff").await, "slot below 4096");
        says(
            read(|snapshot| snapshot.timestamp = u64::MAX, b"").await,
            "never issued",
        );
        says(read(|snapshot| snapshot.cluster_id.push('x'), b"").await, "of another");
        let (backup_id, pairs) = ("b".to_owned(), pair(b"\0\0N", 1, b"").into());
        says(calls.ingest(0, IngestRequest { backup_id, pairs }).await, "no restore");
        cluster.client().execute_operation(create_node("A", [])).await.unwrap();
    });
}

#[test]
fn unsound_pairs_reach_no_log_and_a_cluster_with_another_digest_stays_closed() {
    simulate(async {
        let cluster = Cluster::of(1).await;
        let calls = BackupCalls(cluster.client());
        let begin = |change: fn(&mut BeginRestoreRequest)| {
            let mut request = BeginRestoreRequest {
                snapshot: Some(BackupSnapshot {
                    backup_id: "b".to_owned(),
                    cluster_id: "old".to_owned(),
                    timestamp: 10,
                }),
                digest: vec![7; 32].into(),
                objects: 1,
                ..BeginRestoreRequest::default()
            };
            change(&mut request);
            calls.begin_restore(request)
        };
        says(begin(|request| request.digest.truncate(5)).await, "32 bytes");
        says(begin(|request| request.next_sequence = u64::MAX).await, "no room");
        says(
            begin(|request| request.schema = vec![9, 9].into()).await,
            "cannot be read",
        );
        begin(|_| {}).await.unwrap();

        let node = |slot: u64| {
            let id = EntityId::from_number(slot << 51 | 1).unwrap();
            (
                key::node(id),
                NodeRecord::new(id, Default::default(), Default::default())
                    .unwrap()
                    .encode(),
            )
        };
        let ((key, record), (far_key, far_record)) = (node(0), node(4_000));
        let ingest = |pairs: Vec<u8>| {
            let (backup_id, pairs) = ("b".to_owned(), pairs.into());
            calls.ingest(0, IngestRequest { backup_id, pairs })
        };
        let sound = pair(&key, 5, &record);
        for (pairs, words) in [
            (Vec::new(), "no pairs"),
            ([&sound[..], &sound[..9]].concat(), "cut short"),
            (
                [sound.clone(), pair(&far_key, 5, &far_record)].concat(),
                "in this partition",
            ),
            (pair(&key::index::fence(0, 1), 5, b""), "none of the graph"),
            (pair(&key, 11, &record), "not in the snapshot"),
            (pair(&key, 5, &far_record), "invalid request"),
        ] {
            says(ingest(pairs).await, words);
        }
        ingest(sound).await.unwrap();
        let (backup_id, objects) = ("b".to_owned(), 9);
        calls
            .note_loaded(NoteLoadedRequest { backup_id, objects })
            .await
            .unwrap();
        let has_failed =
            |status: &kotoba_proto::v1::GetStatusResponse| status.restore.as_ref().unwrap().state() == State::Failed;
        cluster.status_where("a failed restore", has_failed).await;
        says(
            cluster.client().count(find_nodes("", [])).await,
            "does not match the digest",
        );
    });
}
