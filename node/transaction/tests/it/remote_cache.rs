//! A member without a copy of a partition fetches extracts and caches them, and no read becomes stale by that.

use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;

use kotoba_cache::NodeCacheBudget;
use kotoba_graph::id::{EntityId, Slot};
use kotoba_graph::key;
use kotoba_graph::local::{HalvesOf, LocalGraph, Wanted};
use kotoba_state::ids::{PartitionId, Timestamp};
use kotoba_state::kv::{Closure, Command, Key, Op, SplitCommand, closure, outgoing};
use kotoba_transaction::{Coordinator, Fetched, LocalViews, ReadFrom, Request};

use crate::harness::router::Fate;
use crate::harness::*;

const WANTED: Wanted = Wanted {
    records: false,
    max_loaded: 8,
};

fn id(sequence: u64) -> EntityId {
    EntityId::for_edge(sequence, Slot::LAST)
}

/// Names the edges that the tests count.
fn list() -> HalvesOf<'static> {
    HalvesOf {
        node: id(1),
        is_out: false,
        edge_type: "KNOWS",
    }
}

/// Returns the key of one of these edges.
fn edge(number: u64) -> Key {
    key::in_half(id(1), "KNOWS", id(2), id(number))
}

fn is_fetch(_: PartitionId, request: &Request) -> bool {
    matches!(request, Request::Fetch(_))
}

fn caching_member(cluster: &Cluster) -> Arc<Coordinator> {
    cluster.caching_coordinator(Some(NodeCacheBudget::new(1 << 20)))
}

/// One statement at one snapshot.
struct Statement {
    member: Arc<Coordinator>,
    views: LocalViews,
}

impl Statement {
    fn at(member: &Arc<Coordinator>, snapshot: Timestamp) -> Self {
        Statement {
            member: member.clone(),
            views: LocalViews::of_statement(Fetched::new(snapshot), ReadFrom::Leaders),
        }
    }

    /// Makes rounds as a statement does. Returns none if only an ordinary read could answer.
    async fn read<T>(&mut self, read: impl Fn(&mut dyn LocalGraph) -> Option<T>) -> Option<T> {
        let mut graph = self.member.local_graph(&self.views, true, 0);
        for _ in 0..3 {
            let found = read(graph.as_mut());
            if !graph.is_fetching() {
                return found;
            }
            let round = self
                .member
                .read_for_statement(&mut self.views, Vec::new(), 1 << 20, true);
            within("the round did not end", round)
                .await
                .expect("the leader answers");
            graph.retry_replicas();
        }
        panic!("the statement keeps fetching");
    }

    async fn degree(mut self) -> Option<usize> {
        self.read(|graph| Some(graph.halves(list(), WANTED)?.len())).await
    }
}

/// Returns the degree at a new snapshot, and the number of fetches that it took.
async fn degree_now(cluster: &Cluster, member: &Arc<Coordinator>) -> (Option<usize>, usize) {
    let before = cluster.router.fetches.load(SeqCst);
    let degree = Statement::at(member, cluster.oracle.issue()).degree().await;
    (degree, cluster.router.fetches.load(SeqCst) - before)
}

/// Returns a cluster in which the node has one edge, and a member that has cached this.
async fn with_cached_edge(partitions: usize) -> (Arc<Cluster>, Arc<Coordinator>) {
    let cluster = Cluster::new(partitions);
    let member = caching_member(&cluster);
    cluster.wrote([put(&edge(1), "")]).await;
    assert_eq!(degree_now(&cluster, &member).await, (Some(1), 1));
    assert_eq!(degree_now(&cluster, &member).await, (Some(1), 0));
    (cluster, member)
}

#[tokio::test]
async fn a_list_is_fetched_again_only_after_a_write_to_it() {
    let (cluster, member) = with_cached_edge(1).await;
    cluster
        .wrote([put(&key::in_half(id(7), "KNOWS", id(2), id(3)), "")])
        .await;
    assert_eq!(degree_now(&cluster, &member).await, (Some(1), 0));
    cluster.wrote([put(&edge(2), "")]).await;
    assert_eq!(degree_now(&cluster, &member).await, (Some(2), 1));
    cluster.wrote([(edge(1), Op::Delete)]).await;
    assert_eq!(degree_now(&cluster, &member).await, (Some(1), 1));
}

#[tokio::test]
async fn a_member_without_a_cache_fetches_for_each_statement() {
    let cluster = Cluster::new(1);
    let member = cluster.caching_coordinator(None);
    cluster.wrote([put(&edge(1), "")]).await;
    for _ in 0..2 {
        assert_eq!(degree_now(&cluster, &member).await, (Some(1), 1));
    }
}

#[tokio::test]
async fn the_types_of_a_node_come_with_their_lists() {
    let cluster = Cluster::new(1);
    cluster.wrote([put(&edge(1), "")]).await;
    let mut statement = Statement::at(&cluster.caching_coordinator(None), cluster.oracle.issue());
    let types = statement.read(|graph| graph.edge_types(id(1), false)).await;
    assert_eq!(types.unwrap(), ["KNOWS"]);
    assert_eq!(statement.degree().await, Some(1));
    assert_eq!(cluster.router.fetches.load(SeqCst), 1);
}

#[tokio::test]
async fn a_list_that_is_too_long_is_left_to_ordinary_reads() {
    let cluster = Cluster::new(1);
    cluster.wrote((0..20).map(|number| put(&edge(number), ""))).await;
    assert_eq!(degree_now(&cluster, &caching_member(&cluster)).await, (None, 1));
}

#[tokio::test]
async fn an_older_snapshot_gets_no_newer_list() {
    let (cluster, member) = with_cached_edge(1).await;
    let earlier = cluster.oracle.issue();
    cluster.wrote([put(&edge(2), "")]).await;
    assert_eq!(degree_now(&cluster, &member).await, (Some(2), 1));
    assert_eq!(Statement::at(&member, earlier).degree().await, None);
}

#[tokio::test]
async fn a_commit_in_flight_is_waited_for() {
    let (cluster, member) = with_cached_edge(1).await;
    let gate = cluster
        .group(0)
        .hold_next(|command| matches!(command, Command::CommitOnePhase(_)));
    let commit = cluster.committing(only([put(&edge(2), "")]));
    gate.reached().await;
    let mut reader = tokio::spawn(Statement::at(&member, cluster.oracle.issue()).degree());
    still_waits(&mut reader, "the commit has its timestamp").await;
    gate.open();
    joined(commit).await.unwrap();
    assert_eq!(joined(reader).await, Some(2));
}

#[tokio::test]
async fn an_intent_removes_the_list() {
    let (cluster, member) = with_cached_edge(2).await;
    let is_resolution = |_, request: &Request| matches!(request, Request::Resolve { .. });
    let resolution = cluster.router.on_next(Fate::HoldRequest, is_resolution);
    cluster
        .wrote([put(&cluster.key(0, "primary"), ""), put(&edge(2), "")])
        .await;
    resolution.reached().await;
    assert_eq!(degree_now(&cluster, &member).await, (None, 1));
}

#[tokio::test]
async fn an_extract_that_arrives_after_its_invalidation_is_not_kept() {
    let (cluster, member) = with_cached_edge(1).await;
    cluster.wrote([put(&edge(2), "")]).await;
    let late = cluster.router.on_next(Fate::HoldAnswer, is_fetch);
    let slow = tokio::spawn(Statement::at(&member, cluster.oracle.issue()).degree());
    late.reached().await;
    cluster.wrote([put(&edge(3), "")]).await;
    member
        .prepare_caches(&mut Statement::at(&member, cluster.oracle.issue()).views)
        .await;
    late.open();
    assert_eq!(joined(slow).await, Some(2));
    assert_eq!(degree_now(&cluster, &member).await, (Some(3), 1));
}

#[tokio::test]
async fn an_extract_from_before_the_cache_is_not_kept() {
    let cluster = Cluster::new(1);
    let member = caching_member(&cluster);
    let late = cluster.router.on_next(Fate::HoldAnswer, is_fetch);
    let slow = tokio::spawn(Statement::at(&member, cluster.oracle.issue()).degree());
    late.reached().await;
    cluster.wrote([put(&edge(1), "")]).await;
    let mut other = Statement::at(&member, cluster.oracle.issue());
    assert_eq!(
        other.read(|graph| graph.edge_types(id(7), true)).await,
        Some(Vec::new())
    );
    late.open();
    assert_eq!(joined(slow).await, Some(0));
    assert_eq!(degree_now(&cluster, &member).await, (Some(1), 1));
}

#[tokio::test]
async fn an_answer_that_another_has_overtaken_changes_nothing() {
    let (cluster, member) = with_cached_edge(1).await;
    let prepare = || {
        let (member, mut statement) = (member.clone(), Statement::at(&member, cluster.oracle.issue()));
        tokio::spawn(async move { member.prepare_caches(&mut statement.views).await })
    };
    cluster.wrote([put(&edge(2), "")]).await;
    let late_answer = cluster.router.hold_next_indexes();
    let slow_request = prepare();
    late_answer.reached().await;
    // Requests are ordered by the member that is taken for the leader.
    cluster.router.leader_offset.store(10, SeqCst);
    let late_extract = cluster.router.on_next(Fate::HoldAnswer, is_fetch);
    let slow_fetch = tokio::spawn(Statement::at(&member, cluster.oracle.issue()).degree());
    late_extract.reached().await;
    cluster.wrote([put(&edge(3), "")]).await;
    joined(prepare()).await;
    let snapshot = cluster.oracle.issue();
    member.prepare_caches(&mut Statement::at(&member, snapshot).views).await;

    late_answer.open();
    joined(slow_request).await;
    late_extract.open();
    assert_eq!(joined(slow_fetch).await, Some(2));
    assert_eq!(Statement::at(&member, snapshot).degree().await, Some(3));
}

#[tokio::test]
async fn a_new_leader_replaces_the_cache() {
    let (cluster, member) = with_cached_edge(1).await;
    cluster.move_leadership(0);
    assert_eq!(degree_now(&cluster, &member).await, (Some(1), 1));
    assert_eq!(degree_now(&cluster, &member).await, (Some(1), 0));
}

#[tokio::test]
async fn a_reader_that_the_journal_has_left_behind_gets_a_new_cache() {
    let (cluster, member) = with_cached_edge(1).await;
    cluster.wrote([put(&edge(2), "")]).await;
    cluster
        .wrote((0..100).map(|number| put(&cluster.key(0, &number.to_string()), "")))
        .await;
    assert_eq!(degree_now(&cluster, &member).await, (Some(2), 1));
}

#[tokio::test]
async fn the_cache_of_a_partition_that_was_split_is_not_read() {
    let (cluster, member) = with_cached_edge(1).await;
    let is_cached_now = async || {
        let mut statement = Statement::at(&member, cluster.oracle.issue());
        member.prepare_caches(&mut statement.views).await;
        let mut graph = member.local_graph(&statement.views, true, 0);
        graph.halves(list(), WANTED).is_some()
    };
    let (parent, attempt) = (cluster.group(0), PartitionId(1));
    parent.apply(Command::Split(SplitCommand::Begin(attempt)));
    assert!(is_cached_now().await);

    let position = outgoing(&parent.store(), &[], usize::MAX).unwrap().to;
    parent.apply(Command::Split(SplitCommand::End { attempt, position }));
    assert_eq!(closure(&parent.store()).unwrap(), Some(Closure::Ended));
    assert!(!is_cached_now().await);
}

#[tokio::test]
async fn a_cache_that_its_leader_does_not_confirm_is_not_read() {
    let (cluster, member) = with_cached_edge(1).await;
    cluster.wrote([put(&edge(2), "")]).await;
    let _never = cluster.router.hold_next_indexes();
    assert_eq!(degree_now(&cluster, &member).await, (Some(2), 1));
}

#[tokio::test]
async fn a_collected_deletion_does_not_make_a_list_look_older() {
    let (cluster, member) = with_cached_edge(1).await;
    let earlier = cluster.oracle.issue();
    cluster.wrote([(edge(1), Op::Delete)]).await;
    cluster.group(0).apply(Command::VersionFloor {
        floor: cluster.oracle.issue(),
        max_versions: 100,
    });
    assert_eq!(
        Statement::at(&cluster.caching_coordinator(None), earlier)
            .degree()
            .await,
        None
    );
    assert_eq!(degree_now(&cluster, &member).await, (Some(0), 1));
    assert_eq!(Statement::at(&member, earlier).degree().await, None);
}

#[tokio::test]
async fn a_statement_below_the_floor_gets_nothing_from_the_cache() {
    let (cluster, member) = with_cached_edge(1).await;
    let earlier = cluster.oracle.issue();
    cluster.group(0).apply(Command::VersionFloor {
        floor: cluster.oracle.issue(),
        max_versions: 100,
    });
    assert_eq!(degree_now(&cluster, &member).await, (Some(1), 0));
    assert_eq!(Statement::at(&member, earlier).degree().await, None);
}

#[tokio::test]
async fn a_partition_with_more_invalidations_than_hits_is_not_cached() {
    let (cluster, member) = with_cached_edge(1).await;
    let others = Vec::from_iter((0..10).map(|number| put(&cluster.key(0, &number.to_string()), "")));
    let mut fetches = 0;
    for _ in 0..420 {
        cluster.wrote(others.clone()).await;
        fetches += degree_now(&cluster, &member).await.1;
    }
    assert_eq!(fetches, 11, "the cache is dropped at the 4,096th key");
}
