//! A commit in flight keeps only its own keys from being read in place.

use std::sync::Arc;

use kotoba_graph::id::{EntityId, Slot};
use kotoba_graph::key::{self, SlotRange};
use kotoba_graph::read::{Answer, Read, SlotScan};
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::{Command, Key};
use kotoba_transaction::{CommitError, Coordinator, LocalViews, ReadFrom, Request};
use tokio::task::JoinHandle;

use crate::harness::gate::Gate;
use crate::harness::router::Fate;
use crate::harness::*;

const MEMBERS: [fn(&Cluster) -> Arc<Coordinator>; 2] = [Cluster::following_coordinator, Cluster::leading_coordinator];

/// A commit that has its latches and its timestamp, and is not in the log yet.
struct CommitInFlight {
    gate: Arc<Gate>,
    commit: JoinHandle<Result<Timestamp, CommitError>>,
}

impl CommitInFlight {
    async fn of(cluster: &Cluster, key: &Key) -> Self {
        let is_commit = |command: &Command| matches!(command, Command::CommitOnePhase(_));
        let gate = cluster.group(0).hold_next(is_commit);
        let commit = cluster.committing(only([put(key, "new")]));
        gate.reached().await;
        CommitInFlight { gate, commit }
    }

    async fn finish(self) {
        self.gate.open();
        joined(self.commit).await.expect("nothing is in the way");
    }
}

async fn read(reader: &Coordinator, views: &mut LocalViews, read: Read) -> Answer {
    let reading = reader.read_for_statement(views, vec![read], 1_000, false);
    let answers = within("the read did not end", reading).await;
    answers.expect("all members answer").remove(0)
}

/// Makes the next read that is sent to a leader hang.
fn forbid_reads_at_leaders(cluster: &Cluster) {
    let is_read = |_, request: &Request| matches!(request, Request::Read { .. } | Request::ReadNewest { .. });
    cluster.router.on_next(Fate::HoldRequest, is_read);
}

#[tokio::test]
async fn other_keys_are_read_in_place_during_a_commit() {
    for member in MEMBERS {
        for from in [ReadFrom::Leaders, ReadFrom::Optimistic] {
            let cluster = Cluster::new(1);
            let [written, other] = ["written", "other"].map(|name| cluster.key(0, name));
            cluster.wrote([put(&other, "old")]).await;
            let commit = CommitInFlight::of(&cluster, &written).await;
            forbid_reads_at_leaders(&cluster);
            let mut views = LocalViews::new(cluster.oracle.issue(), from);
            let answer = read(&member(&cluster), &mut views, get(&other)).await;
            assert_eq!(value(answer).as_deref(), Some("old"));
            commit.finish().await;
        }
    }
}

#[tokio::test]
async fn a_view_that_was_opened_during_a_commit_never_answers_for_its_keys() {
    for member in MEMBERS {
        let cluster = Cluster::new(1);
        let key = |name| cluster.key(0, name);
        let commit = CommitInFlight::of(&cluster, &key("m")).await;
        let reader = member(&cluster);
        let mut views = LocalViews::new(cluster.oracle.issue(), ReadFrom::Leaders);
        assert_eq!(value(read(&reader, &mut views, get(&key("a"))).await), None);
        commit.finish().await;

        let by_key = read(&reader, &mut views, get(&key("m"))).await;
        assert_eq!(value(by_key).as_deref(), Some("new"));
        let by_range = read(&reader, &mut views, scan(&key("a"), &key("z"))).await;
        assert_eq!(pairs(by_range), [(key("m"), b"new".to_vec())]);
    }
}

#[tokio::test]
async fn the_keys_of_a_later_answer_are_not_combined_with_an_earlier_index() {
    let cluster = Cluster::new(1);
    let [written, other] = ["written", "other"].map(|name| cluster.key(0, name));
    let commit = CommitInFlight::of(&cluster, &written).await;
    let (reader, snapshot) = (cluster.following_coordinator(), cluster.oracle.issue());
    read(&reader, &mut LocalViews::new(snapshot, ReadFrom::Leaders), get(&other)).await;
    cluster.group(0).hold_follower();
    commit.finish().await;

    let later = cluster.oracle.issue();
    read(&reader, &mut LocalViews::new(later, ReadFrom::Leaders), get(&other)).await;
    let answer = read(
        &reader,
        &mut LocalViews::new(snapshot, ReadFrom::Leaders),
        get(&written),
    )
    .await;
    assert_eq!(value(answer).as_deref(), Some("new"));
}

#[tokio::test]
async fn the_node_cache_gives_no_list_that_a_commit_in_flight_extends() {
    for member in MEMBERS {
        let cluster = Cluster::new(1);
        let id = |sequence| EntityId::for_edge(sequence, Slot::FIRST);
        let commit = CommitInFlight::of(&cluster, &key::out_half(id(1), "KNOWS", id(2), id(3))).await;
        let reader = member(&cluster);
        let mut views = LocalViews::new(cluster.oracle.issue(), ReadFrom::Leaders);
        reader.prepare_caches(&mut views).await;
        let mut graph = reader.local_graph(&views, true, 0);
        assert_eq!(graph.edge_types(id(1), true), None);
        assert_eq!(graph.edge_types(id(1), false), Some(Vec::new()));
        assert_eq!(graph.edge_types(id(2), true), Some(Vec::new()));
        commit.finish().await;
    }
}

#[tokio::test]
async fn a_scan_of_all_slots_waits_for_the_commit_and_is_read_in_place() {
    for member in MEMBERS {
        let cluster = Cluster::new(1);
        let key = cluster.key(0, "m");
        let commit = CommitInFlight::of(&cluster, &key).await;
        forbid_reads_at_leaders(&cluster);
        let is_wait = |_, request: &Request| matches!(request, Request::ReadIndex { .. });
        let waiting = cluster.router.on_next(Fate::HoldRequest, is_wait);
        let range = SlotRange {
            suffix_from: b"a".to_vec(),
            suffix_to: b"z".to_vec(),
        };
        let reader = member(&cluster);
        let mut views = LocalViews::new(cluster.oracle.issue(), ReadFrom::Leaders);
        let scanning = read(
            &reader,
            &mut views,
            Read::ScanSlots(SlotScan::everywhere(range, 10, false)),
        );
        let finishing = async {
            waiting.reached().await;
            commit.finish().await;
            waiting.open();
        };
        let (answer, ()) = tokio::join!(scanning, finishing);
        assert_eq!(pairs(answer), [(key, b"new".to_vec())]);
    }
}
