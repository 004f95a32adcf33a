use super::*;

fn terms(now: u64) -> Terms<'static> {
    Terms {
        cluster_id: "c",
        inputs: Inputs::of(&crate::load::Plan::default(), 500),
        now,
    }
}

fn open(path: &Path, terms: Terms<'_>) -> Arc<Journal> {
    Arc::new(Journal::open(path, terms).unwrap())
}

fn created(ids: &[u64]) -> Created {
    Created {
        content: [1; 16],
        sequences: 0..ids.len() as u64,
        ids: ids.to_vec(),
    }
}

#[tokio::test]
async fn what_was_created_is_known_after_a_crash_and_what_was_sent_is_in_doubt() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("p");
    let first = open(&path, terms(10));
    for batch in 0..3 {
        first.may_send(batch).await.unwrap();
        assert_eq!(first.sent_after(batch), None);
    }
    first.created(1, created(&[7, 8]), 15).await.unwrap();
    let client_id = first.client_id;
    drop(first);

    let second = open(&path, terms(20));
    assert_eq!(second.created_earlier(), 1);
    assert_eq!(second.take_created(1), Some(created(&[7, 8])));
    assert_eq!(second.take_created(0), None);
    assert_eq!(second.client_id, client_id);
    assert_eq!(second.sent_after(0), Some(10));
    // Beyond what the first run could have sent, nothing is in doubt.
    let next = SENT_AFTER_ONE_SYNC;
    assert_eq!(second.sent_after(next - 1), Some(10));
    assert_eq!(second.sent_after(next), None);
    second.may_send(next).await.unwrap();
    drop(second);

    let third = open(&path, terms(30));
    assert_eq!(third.sent_after(next - 1), Some(10));
    assert_eq!(third.sent_after(next), Some(20));
    assert_eq!(third.totals(), (2, 0), "also of batches that this run has not come to");
}

#[tokio::test]
async fn a_sync_is_needed_only_once_for_many_batches() {
    let path = tempfile::NamedTempFile::new().unwrap().into_temp_path();
    let journal = open(&path, terms(10));
    journal.may_send(0).await.unwrap();
    let noted = std::fs::metadata(&path).unwrap().len();
    for batch in 1..SENT_AFTER_ONE_SYNC {
        journal.may_send(batch).await.unwrap();
    }
    assert_eq!(std::fs::metadata(&path).unwrap().len(), noted);
    journal.created(0, created(&[]), 99).await.unwrap();
    journal.may_send(SENT_AFTER_ONE_SYNC).await.unwrap();
    drop(journal);
    // The newest timestamp that was known then stands for what is sent later.
    assert_eq!(open(&path, terms(100)).sent_after(SENT_AFTER_ONE_SYNC), Some(99));
}

#[test]
fn the_progress_of_another_load_is_refused_and_says_what_differs() {
    let path = tempfile::NamedTempFile::new().unwrap().into_temp_path();
    drop(open(&path, terms(10)));
    let elsewhere = Terms {
        cluster_id: "d",
        ..terms(10)
    };
    let error = Journal::open(&path, elsewhere).err().unwrap();
    assert!(matches!(&error, JournalError::OtherCluster { theirs, .. } if theirs == "c"));
    let other_batches = Terms {
        inputs: Inputs::of(&crate::load::Plan::default(), 100),
        ..terms(10)
    };
    let text = Journal::open(&path, other_batches).err().unwrap().to_string();
    assert!(text.contains("--batch was 500, not 100"), "{text}");
}

#[tokio::test]
async fn a_load_that_stopped_in_order_leaves_in_doubt_only_what_it_says() {
    let path = tempfile::NamedTempFile::new().unwrap().into_temp_path();
    let first = open(&path, terms(10));
    first.may_send(0).await.unwrap();
    first.stopped([3].into(), 5).await.unwrap();
    drop(first);

    let second = open(&path, terms(20));
    assert_eq!([0, 3, 4].map(|batch| second.sent_after(batch)), [None, Some(10), None]);
    second.may_send(0).await.unwrap();
    drop(second);

    // The second crashed: what it may have sent is in doubt since then, what was in doubt before, since before.
    let third = open(&path, terms(30));
    assert_eq!(third.sent_after(0), Some(20));
    assert_eq!(third.sent_after(3), Some(10));
}

#[tokio::test]
async fn what_a_crash_left_in_doubt_stays_so_until_it_is_come_to() {
    let path = tempfile::NamedTempFile::new().unwrap().into_temp_path();
    let first = open(&path, terms(10));
    first.may_send(0).await.unwrap();
    first.created(9, created(&[1]), 11).await.unwrap();
    drop(first);
    // Two runs that stop after a few batches, each of which was created now.
    for now in [20, 30] {
        let early = open(&path, terms(now));
        for batch in 0..8 {
            let _ = early.take_created(batch);
            early.may_send(batch).await.unwrap();
            early.created(batch, created(&[2]), now).await.unwrap();
        }
        early.stopped(BTreeSet::new(), 8).await.unwrap();
    }
    let last = open(&path, terms(40));
    assert_eq!(last.sent_after(8), Some(10));
    assert_eq!(last.sent_after(SENT_AFTER_ONE_SYNC - 1), Some(10));
    assert_eq!(last.sent_after(SENT_AFTER_ONE_SYNC), None);
    assert_eq!(last.created_earlier(), 9);
}
