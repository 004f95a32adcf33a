//! What is written follows from what is read: alone, and with others that come for the same partition.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use kotoba_state::ids::Timestamp;
use kotoba_state::partition::{Command, Key};
use kotoba_transaction::{Acknowledgement, CommitError, Coordinator, Request, Update, UpdateStep};

use crate::harness::router::Fate;
use crate::harness::*;

const MANY: usize = 40;

/// Adds one to a number, in as many steps as there are keys that it reads before.
fn add_one(key: &Key, before: &[Key]) -> Update {
    let mut steps: Vec<Key> = before.iter().chain([key]).cloned().collect();
    let first = steps.remove(0);
    let key = key.clone();
    Update {
        reads: vec![get(&first)],
        next: Box::new(move |mut answers| {
            if !steps.is_empty() {
                return UpdateStep::Read(vec![get(&steps.remove(0))]);
            }
            let number = value(answers.remove(0)).map_or(0, |number| number.parse::<usize>().expect("a number"));
            UpdateStep::Write(only([put(&key, &(number + 1).to_string())]))
        }),
        bytes: 10,
    }
}

async fn update(coordinator: &Arc<Coordinator>, update: Update) -> Result<Option<Timestamp>, CommitError> {
    let update = coordinator.update_shared(update, Acknowledgement::ByMajority);
    within("an update did not end", update).await
}

/// As a gateway does: anew where another one was in the way.
async fn add_one_to(coordinator: &Arc<Coordinator>, key: &Key) {
    loop {
        let updated = update(coordinator, add_one(key, &[])).await;
        if !is_conflict(&updated) {
            assert!(matches!(updated, Ok(Some(_))), "{updated:?}");
            return;
        }
    }
}

/// All at once, while another one is held that came before: so they share.
async fn update_behind(
    cluster: &Arc<Cluster>,
    coordinator: &Arc<Coordinator>,
    updates: Vec<Update>,
) -> Vec<Result<Option<Timestamp>, CommitError>> {
    let first = update(coordinator, add_one(&cluster.key(0, "first"), &[]));
    let others = updates.into_iter().map(|one| update(coordinator, one));
    cluster.behind_a_commit(first, others).await
}

fn numbers(cluster: &Cluster) -> Vec<Key> {
    (0..MANY)
        .map(|name| cluster.key(0, &format!("number {name}")))
        .collect()
}

#[tokio::test]
async fn what_comes_together_is_read_and_commits_together() {
    let cluster = Cluster::new(2);
    let coordinator = cluster.coordinator();
    let numbers = numbers(&cluster);
    for key in &numbers[..MANY / 2] {
        cluster.wrote([put(key, "7")]).await;
    }
    let before = cluster.group(0).log().len();
    // As an edge's place is read before the edge.
    let updates = numbers.iter().enumerate().map(|(at, key)| match at % 3 {
        0 => add_one(key, &[cluster.key(0, &format!("place {at}"))]),
        _ => add_one(key, &[]),
    });
    let told = update_behind(&cluster, &coordinator, updates.collect()).await;
    assert!(
        told.iter().all(|one| matches!(one, Ok(Some(_))) && *one == told[0]),
        "{told:?}"
    );
    let log = cluster.group(0).log();
    let [_held, Command::CommitOnePhase(shared)] = &log[before..] else {
        panic!("not two commits: {:?}", &log[before..])
    };
    // What is written is looked at anyway.
    assert_eq!(shared.reads.len(), MANY.div_ceil(3), "{:?}", shared.reads);
    for (at, key) in numbers.iter().enumerate() {
        let expected = if at < MANY / 2 { "8" } else { "1" };
        assert_eq!(cluster.read_now(key).await.as_deref(), Some(expected), "{at}");
    }
}

#[tokio::test]
async fn of_those_that_change_the_same_each_sees_the_one_before() {
    let cluster = Cluster::new(2);
    let key = cluster.key(0, "number");
    // Of two members, which know nothing of each other.
    let coordinators = [cluster.coordinator(), cluster.coordinator()];
    join_all((0..MANY).map(|at| add_one_to(&coordinators[at % 2], &key))).await;
    assert_eq!(cluster.read_now(&key).await, Some(MANY.to_string()));
}

#[tokio::test]
async fn who_writes_nothing_is_told_and_is_in_nobodys_way() {
    let cluster = Cluster::new(2);
    let coordinator = cluster.coordinator();
    let numbers = numbers(&cluster);
    let updates = numbers.iter().enumerate().map(|(at, key)| match at % 4 {
        0 => Update {
            next: Box::new(|_| UpdateStep::End),
            ..add_one(key, &[])
        },
        _ => add_one(key, &[]),
    });
    let told = update_behind(&cluster, &coordinator, updates.collect()).await;
    for (at, (key, told)) in numbers.iter().zip(told).enumerate() {
        let written = cluster.read_now(key).await;
        match at % 4 {
            0 => assert_eq!((told, written), (Ok(None), None), "{at}"),
            _ => assert!(matches!(told, Ok(Some(_))) && written.is_some(), "{at}: {told:?}"),
        }
    }
}

/// What one of them reads is in the hands of a transaction that does not end.
#[tokio::test]
async fn who_meets_what_is_undecided_holds_the_others_up_for_a_moment_only() {
    let cluster = Cluster::new(2);
    let (taken, free) = (cluster.key(1, "taken"), cluster.key(1, "free"));
    let held = cluster
        .router
        .on_next(Fate::HoldRequest, |_, request| matches!(request, Request::OnePhase(_)));
    let undecided = cluster.committing(only([put(&taken, "5"), put(&cluster.key(0, "primary"), "5")]));
    held.reached().await;
    let coordinator = cluster.coordinator();
    let mut blocked = Box::pin(add_one_to(&coordinator, &taken));
    let others = join_all((0..3).map(|_| add_one_to(&coordinator, &free)));
    tokio::select! {
        biased;
        () = &mut blocked => panic!("it passed what was undecided"),
        _ = others => {}
    }
    held.open();
    joined(undecided).await.expect("nothing is in the way");
    within("it is decided", blocked).await;
    assert_eq!(cluster.read_now(&free).await.as_deref(), Some("3"));
    assert_eq!(cluster.read_now(&taken).await.as_deref(), Some("6"));
}

/// They wait with it for as long as any commit waits for another one's end.
#[tokio::test(start_paused = true)]
async fn who_shares_with_one_that_meets_what_is_undecided_goes_on_alone() {
    let cluster = Cluster::new(2);
    let (primary, taken) = (cluster.key(0, "primary"), cluster.key(1, "taken"));
    let held = cluster
        .router
        .on_next(Fate::HoldRequest, |_, request| matches!(request, Request::OnePhase(_)));
    let undecided = cluster.committing(only([put(&taken, "5"), put(&primary, "5")]));
    held.reached().await;
    let coordinator = cluster.coordinator();
    let keys = ["first", "second", "third"].map(|name| cluster.key(1, name));
    let first = update(&coordinator, add_one(&keys[0], &[]));
    let begun = tokio::time::Instant::now();
    let ended = cluster.behind_a_commit(
        first,
        [&taken, &keys[1], &keys[2]].map(|key| {
            let (coordinator, held, is_taken) = (&coordinator, &held, *key == taken);
            async move {
                add_one_to(coordinator, key).await;
                // Whoever is free lets the other one go.
                held.open();
                (is_taken, begun.elapsed())
            }
        }),
    );
    for (is_taken, after) in within("somebody waits for ever", ended).await {
        assert!(is_taken || after < Duration::from_secs(2), "{after:?}");
    }
    joined(undecided).await.expect("nothing is in the way");
    assert_eq!(cluster.read_now(&taken).await.as_deref(), Some("6"));
}

/// It begins at a timestamp that its member knows, and takes one where something has changed since.
#[tokio::test]
async fn what_has_changed_since_the_known_timestamp_is_read_anew() {
    let cluster = Cluster::new(2);
    let key = cluster.key(0, "number");
    let known = cluster.wrote([put(&key, "1")]).await;
    cluster.wrote([put(&key, "5")]).await;
    cluster.oracle.lend_only(known);
    let issued = cluster.oracle.newest();
    let updated = update(&cluster.coordinator(), add_one(&key, &[])).await;
    assert!(matches!(updated, Ok(Some(_))), "{updated:?}");
    assert_eq!(cluster.oracle.newest().0 - issued.0, 2, "to read, and to commit");
    assert_eq!(cluster.read_now(&key).await.as_deref(), Some("6"));
    let issued = cluster.oracle.newest();
    cluster.oracle.lend_only(issued);
    add_one_to(&cluster.coordinator(), &key).await;
    assert_eq!(cluster.oracle.newest().0 - issued.0, 1, "to commit");
    assert_eq!(cluster.read_now(&key).await.as_deref(), Some("7"));
}
