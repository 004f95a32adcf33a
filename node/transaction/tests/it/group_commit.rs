//! Transactions that share a commit: each ends as if it had been alone.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use kotoba_graph::change::Author;
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::{Command, ConditionKind, Key, Prepare, PrepareAnswer};
use kotoba_transaction::{CommitError, Coordinator, Durability, Reply, Request, Writes};

use crate::harness::router::Fate;
use crate::harness::*;

const MANY: usize = 40;

async fn commit(coordinator: &Arc<Coordinator>, writes: Writes) -> Result<Timestamp, CommitError> {
    let commit = coordinator.commit_shared(writes, Durability::Quorum);
    within("a commit did not end", commit).await
}

/// Two keys in two partitions.
fn halves(cluster: &Cluster, name: usize) -> [Key; 2] {
    [0, 1].map(|partition| cluster.key(partition, &format!("half {name}")))
}

fn both(halves: &[Key; 2]) -> Writes {
    only(halves.iter().map(|half| put(half, "here")))
}

/// Commits all at once, while a first one is held: so they share.
async fn commit_behind(
    cluster: &Arc<Cluster>,
    coordinator: &Arc<Coordinator>,
    writes: Vec<Writes>,
) -> Vec<Result<Timestamp, CommitError>> {
    let first = commit(coordinator, both(&halves(cluster, usize::MAX)));
    let others = writes.into_iter().map(|writes| commit(coordinator, writes));
    cluster.behind_a_commit(first, others).await
}

fn count(cluster: &Cluster, which: impl Fn(&Command) -> bool) -> usize {
    let log = |partition| cluster.group(partition).log();
    (0..cluster.partitions()).flat_map(log).filter(which).count()
}

fn prepares(cluster: &Cluster) -> usize {
    count(cluster, |command| matches!(command, Command::Prepare(_)))
}

#[tokio::test]
async fn what_comes_together_commits_together() {
    let cluster = Cluster::new(2);
    let coordinator = cluster.coordinator();
    let writes = (0..MANY).map(|name| both(&halves(&cluster, name))).collect();
    let told = commit_behind(&cluster, &coordinator, writes).await;
    let at = told
        .into_iter()
        .collect::<Result<Vec<_>, _>>()
        .expect("nothing is in the way");
    assert!(at.iter().all(|one| *one == at[0]), "{at:?}");
    assert_eq!(prepares(&cluster), 2, "the one that was held, and all others");
    for name in 0..MANY {
        for half in halves(&cluster, name) {
            assert_eq!(cluster.read_now(&half).await.as_deref(), Some("here"), "{name}");
        }
    }
}

#[tokio::test]
async fn transactions_share_a_commit_only_with_their_own_author() {
    let cluster = Cluster::new(2);
    let coordinator = cluster.coordinator();
    let users = ["", "ada", "bob"];
    let of_user = |name: usize| Writes {
        author: Author::of_user(users[name % users.len()]).encode(),
        ..both(&halves(&cluster, name))
    };
    let told = commit_behind(&cluster, &coordinator, (0..MANY).map(of_user).collect()).await;
    let mut user_at = std::collections::BTreeMap::new();
    for (name, commit_ts) in told.into_iter().enumerate() {
        let user = users[name % users.len()];
        assert_eq!(*user_at.entry(commit_ts.unwrap()).or_insert(user), user);
    }
    assert!(user_at.len() <= 2 * users.len(), "{user_at:?}");
}

/// One more entry of one partition's log would cost more than what it adds to those that are written anyway.
#[tokio::test]
async fn an_edge_within_a_partition_goes_along_while_many_join_several() {
    let cluster = Cluster::new(2);
    let coordinator = cluster.coordinator();
    let [node, edge] = ["node", "edge"].map(|name| cluster.key(1, name));
    commit(&coordinator, only([put(&node, "here")])).await.expect("a node");
    let many = || (0..MANY).map(|name| both(&halves(&cluster, name))).collect::<Vec<_>>();
    assert!(!coordinator.shares_commits());
    commit_behind(&cluster, &coordinator, many()).await;
    assert!(coordinator.shares_commits());

    let mut within = only([put(&edge, "here")]);
    within.conditions = vec![condition(&node, ConditionKind::Exists, true)];
    let writes = [many(), vec![within.clone()]].concat();
    let told = commit_behind(&cluster, &coordinator, writes).await;
    assert!(told.iter().all(|one| *one == told[0]), "{told:?}");

    // Alone it is not told to wait for others any more.
    commit(&coordinator, within).await.expect("nothing is in the way");
    assert!(!coordinator.shares_commits());
}

#[tokio::test]
async fn the_intents_of_each_shared_commit_are_resolved_once() {
    const TURNS: usize = 8;
    let cluster = Cluster::new(2);
    let coordinator = cluster.coordinator();
    let client = |name| {
        let (cluster, coordinator) = (&cluster, &coordinator);
        async move {
            for turn in 0..TURNS {
                let writes = both(&halves(cluster, turn * MANY + name));
                commit(coordinator, writes).await.expect("nothing is in the way");
            }
        }
    };
    join_all((0..MANY).map(client)).await;
    within("what the last one left stays", async {
        while !cluster.heads_of_intents(1).is_empty() {
            tokio::task::yield_now().await;
        }
    })
    .await;
    let resolutions = count(&cluster, |command| matches!(command, Command::ResolveIntents { .. }));
    assert_eq!(resolutions, prepares(&cluster));
    for name in 0..TURNS * MANY {
        let [_, half] = halves(&cluster, name);
        assert_eq!(cluster.read_now(&half).await.as_deref(), Some("here"), "{name}");
    }
}

/// Coordinators of earlier releases send this request.
#[tokio::test]
async fn a_prepare_can_resolve_the_intents_of_the_commit_before_it() {
    let cluster = Cluster::new(2);
    let is_resolution = |_, request: &Request| matches!(request, Request::Resolve { .. });
    let resolution = cluster.router.on_next(Fate::HoldRequest, is_resolution);
    let first = halves(&cluster, 0);
    let at = commit(&cluster.coordinator(), both(&first)).await.unwrap();
    resolution.reached().await;
    let committed = cluster.heads_of_intents(1).remove(0);

    let mut head = committed.clone();
    head.txn.counter += 1;
    head.start_ts = cluster.oracle.issue();
    let request = Request::PrepareBehind {
        committed: vec![(committed.txn, at)],
        prepare: Prepare {
            head: head.clone(),
            writes: [put(&halves(&cluster, 1)[1], "next")].into(),
            reads: Vec::new(),
            conditions: Vec::new(),
            min_commit_hint: Timestamp(0),
        },
    };
    let answer = cluster.send(1, request).await;
    assert!(
        matches!(answer, Ok(Reply::Prepare(PrepareAnswer::Prepared))),
        "{answer:?}"
    );
    assert_eq!(cluster.heads_of_intents(1), [head]);
    assert_eq!(cluster.read_now(&first[1]).await.as_deref(), Some("here"));
}

#[tokio::test]
async fn nobody_fails_for_another_ones_sake() {
    let cluster = Cluster::new(2);
    let coordinator = cluster.coordinator();
    let missing = cluster.key(1, "missing");
    let mut writes: Vec<Writes> = (0..MANY).map(|name| both(&halves(&cluster, name))).collect();
    writes[7].conditions = vec![condition(&missing, ConditionKind::Exists, false)];
    let told = commit_behind(&cluster, &coordinator, writes).await;
    for (name, told) in told.into_iter().enumerate() {
        let [half, _] = halves(&cluster, name);
        let is_here = cluster.read_now(&half).await.is_some();
        match name {
            7 => assert_eq!(
                (told, is_here),
                (Err(CommitError::ConditionFailed(missing.clone())), false)
            ),
            _ => assert!(told.is_ok() && is_here, "{name}: {told:?}"),
        }
    }
}

/// One of them is applied, as often as the same request comes at once.
#[tokio::test]
async fn of_equal_requests_only_one_writes_the_receipt() {
    let cluster = Cluster::new(2);
    let coordinator = cluster.coordinator();
    let receipt = cluster.key(0, "receipt");
    let mut writes = only([put(&receipt, "done")]);
    writes.conditions = vec![condition(&receipt, ConditionKind::Absent, true)];
    let told = join_all((0..MANY).map(|_| commit(&coordinator, writes.clone()))).await;
    assert_eq!(told.iter().filter(|told| told.is_ok()).count(), 1, "{told:?}");
    let is_told = |told: &Result<_, CommitError>| *told == Err(CommitError::ConditionFailed(receipt.clone()));
    assert_eq!(told.iter().filter(|told| is_told(told)).count(), MANY - 1, "{told:?}");
}

/// A client that goes away takes no other client with it.
#[tokio::test]
async fn a_queued_commit_ends_though_the_client_before_has_gone() {
    let cluster = Cluster::new(2);
    let coordinator = cluster.coordinator();
    let held = cluster
        .router
        .on_next(Fate::HoldRequest, |_, request| matches!(request, Request::OnePhase(_)));
    let first = tokio::spawn({
        let (coordinator, writes) = (coordinator.clone(), both(&halves(&cluster, 0)));
        async move { commit(&coordinator, writes).await }
    });
    held.reached().await;
    let (second, writes) = (halves(&cluster, 1), both(&halves(&cluster, 1)));
    let waiting = tokio::spawn({
        let coordinator = coordinator.clone();
        async move { commit(&coordinator, writes).await }
    });
    first.abort();
    // It has its patience, and then does not wait for the one that is held.
    joined(waiting).await.expect("nothing is in the way");
    assert_eq!(cluster.read_now(&second[1]).await.as_deref(), Some("here"));
    held.open();
}

/// Under much load all commits are slow, and a commit that left its group would make them slower.
#[tokio::test(start_paused = true)]
async fn commits_stay_in_their_group_while_all_are_slow() {
    const SLOW: Duration = Duration::from_millis(300);
    let cluster = Cluster::new(2);
    let router = cluster.router.clone();
    tokio::spawn(async move {
        loop {
            let held = router.on_next(Fate::HoldRequest, |_, request| matches!(request, Request::OnePhase(_)));
            held.reached().await;
            tokio::spawn(async move {
                tokio::time::sleep(SLOW).await;
                held.open();
            });
        }
    });
    let coordinator = cluster.coordinator();
    let mut prepared = Vec::new();
    for turn in 0..8 {
        let before = prepares(&cluster);
        let names = turn * MANY..(turn + 1) * MANY;
        let told = join_all(names.map(|name| commit(&coordinator, both(&halves(&cluster, name))))).await;
        assert!(told.iter().all(Result::is_ok), "{told:?}");
        prepared.push(prepares(&cluster) - before);
    }
    assert_eq!(prepared[0], MANY, "nothing is known yet, and what is slow may hang");
    assert!(
        prepared[7] <= 2,
        "the first, if it is alone, and all others: {prepared:?}"
    );
}

#[tokio::test]
async fn claims_share_a_commit_unless_they_claim_the_same_value() {
    let cluster = Cluster::new(2);
    let coordinator = cluster.coordinator();
    // Odd and even values lie in different partitions, so some claims are prepared and others are checked at the primary.
    let entry = |value: usize, owner: &str| cluster.key(value % 2, &format!("value {value}/{owner}"));
    let claim = |value: usize, owner: usize| {
        let mut writes = both(&halves(&cluster, owner));
        writes.writes.extend([put(&entry(value, &owner.to_string()), "")]);
        writes
            .conditions
            .push(condition(&entry(value, ""), ConditionKind::Vacant, false));
        writes
    };
    let writes = (0..2 * MANY).map(|owner| claim(owner % MANY, owner)).collect();
    let told = commit_behind(&cluster, &coordinator, writes).await;
    let (first, second) = told.split_at(MANY);
    assert!(first.iter().all(|one| one.is_ok() && *one == first[0]), "{first:?}");
    assert!(
        second
            .iter()
            .all(|one| matches!(one, Err(CommitError::ConditionFailed(_)))),
        "{second:?}"
    );

    cluster.wrote([delete(&entry(3, "3"))]).await;
    commit(&coordinator, claim(3, 2 * MANY))
        .await
        .expect("the value is free again");
}
