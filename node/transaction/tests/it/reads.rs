//! What a step of reading may give.

use kotoba_graph::read::{Answer, Read};
use kotoba_transaction::{LocalViews, ReadError, ReadFrom, StepAnswers};

use crate::harness::*;

#[tokio::test]
async fn a_step_that_gives_more_than_it_may_is_refused() {
    let cluster = Cluster::new(3);
    let keys: Vec<_> = (0..3).map(|partition| cluster.key(partition, "k")).collect();
    cluster.wrote(keys.iter().map(|key| put(key, &"x".repeat(100)))).await;
    let snapshot = cluster.oracle.issue();
    let read = async |max_bytes| {
        let reads = keys.iter().map(get).collect();
        cluster
            .coordinator()
            .read_at(snapshot, ReadFrom::Leaders, reads, max_bytes)
            .await
    };
    assert_eq!(read(300).await.unwrap().len(), 3);
    assert_eq!(read(299).await, Err(ReadError::TooMuch { limit: 299 }));
}

#[tokio::test]
async fn a_step_of_a_query_puts_off_what_would_be_more_than_it_may_give() {
    let cluster = Cluster::new(3);
    let keys: Vec<_> = (0..12)
        .map(|number| cluster.key(number % 3, &number.to_string()))
        .collect();
    cluster.wrote(keys.iter().map(|key| put(key, &"x".repeat(100)))).await;
    let snapshot = cluster.oracle.issue();
    let coordinator = cluster.coordinator();
    for (max_bytes, at_once) in [(1, 3), (300, 3), (600, 6), (1_200, 12)] {
        let mut reads: Vec<_> = keys.iter().map(get).collect();
        while !reads.is_empty() {
            let (asked, mut views) = (reads.clone(), LocalViews::new(snapshot, ReadFrom::Leaders));
            let step = coordinator.read_step(&mut views, reads, max_bytes, false);
            let StepAnswers { answers, deferred, .. } = step.await.unwrap();
            let (later, now): (Vec<_>, Vec<_>) = asked
                .into_iter()
                .zip(answers)
                .partition(|(_, answer)| *answer == Answer::Deferred);
            assert_eq!(now.len(), at_once);
            assert!(now.iter().all(|(_, answer)| answer.bytes() == 100), "{now:?}");
            reads = later.into_iter().map(|(read, _)| read).collect();
            assert_eq!(deferred, reads);
        }
    }
}

#[tokio::test]
async fn a_scan_that_was_put_off_goes_on_from_its_page() {
    let cluster = Cluster::new(3);
    let keys: Vec<_> = (0..9)
        .map(|number| cluster.key(number % 3, &number.to_string()))
        .collect();
    cluster.wrote(keys.iter().map(|key| put(key, &"x".repeat(100)))).await;
    let snapshot = cluster.oracle.issue();
    let coordinator = cluster.coordinator();
    let end = |key: &Vec<u8>| [key.as_slice(), &[0]].concat();
    let scan = |key: &Vec<u8>| Read::Scan {
        from: key.clone(),
        to: end(key),
        limit: None,
        keys_only: false,
    };
    let (mut reads, mut found, mut steps): (Vec<_>, _, _) = (keys.iter().map(scan).collect(), Vec::new(), 0);
    while !reads.is_empty() {
        let mut views = LocalViews::new(snapshot, ReadFrom::Leaders);
        let step = coordinator.read_step(&mut views, reads, 250, false);
        let StepAnswers { answers, deferred, .. } = step.await.unwrap();
        assert_eq!(deferred, []);
        reads = Vec::new();
        for answer in answers {
            let Answer::Pairs { pairs, more } = answer else {
                panic!("{answer:?} is no page")
            };
            found.extend(pairs.into_iter().map(|(key, _)| key.to_vec()));
            reads.extend(more);
        }
        steps += 1;
    }
    found.sort();
    let mut all = keys;
    all.sort();
    assert_eq!(found, all);
    assert!(steps > 1);
}
