//! Transactions that write what follows from their reads.

use std::sync::Arc;

use futures::future::join_all;
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::Key;
use kotoba_transaction::{CommitError, Coordinator, Request};

use crate::harness::router::Fate;
use crate::harness::*;

const MANY: usize = 40;

async fn add_one(coordinator: &Coordinator, key: &Key) -> Result<Timestamp, CommitError> {
    let mut transaction = coordinator.begin();
    let mut answers = within("a read did not end", transaction.read(vec![get(key)])).await?;
    let number = value(answers.remove(0)).map_or(0, |number| number.parse::<usize>().expect("a number"));
    let writes = only([put(key, &(number + 1).to_string())]);
    within("a commit did not end", transaction.commit(writes)).await
}

/// As a gateway does: anew where another one was in the way.
async fn add_one_to(coordinator: &Arc<Coordinator>, key: &Key) {
    loop {
        let updated = add_one(coordinator, key).await;
        if !is_conflict(&updated) {
            assert!(updated.is_ok(), "{updated:?}");
            return;
        }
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

/// What one of them reads is in the hands of a transaction that does not end.
#[tokio::test]
async fn an_update_that_meets_an_intent_holds_up_no_other() {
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

/// It begins at a timestamp that its member knows, and takes one where something has changed since.
#[tokio::test]
async fn what_has_changed_since_the_known_timestamp_is_read_anew() {
    let cluster = Cluster::new(2);
    let key = cluster.key(0, "number");
    let known = cluster.wrote([put(&key, "1")]).await;
    cluster.wrote([put(&key, "5")]).await;
    cluster.oracle.lend_only(known);
    let issued = cluster.oracle.newest();
    let updated = add_one(&cluster.coordinator(), &key).await;
    assert!(updated.is_ok(), "{updated:?}");
    assert_eq!(cluster.oracle.newest().0 - issued.0, 2, "to read, and to commit");
    assert_eq!(cluster.read_now(&key).await.as_deref(), Some("6"));
    let issued = cluster.oracle.newest();
    cluster.oracle.lend_only(issued);
    add_one_to(&cluster.coordinator(), &key).await;
    assert_eq!(cluster.oracle.newest().0 - issued.0, 1, "to commit");
    assert_eq!(cluster.read_now(&key).await.as_deref(), Some("7"));
}
