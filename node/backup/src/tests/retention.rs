//! What pruning and the deletion of one backup leave of the backups and of their archive.

use super::*;

const STREAM: u64 = 1;
const NIGHTLY: &str = "schedule/nightly";
const SINGLE: &str = "backup/first/uid";

/// The timestamps of these clusters rise by ten a day.
fn timestamp(days_ago: i64) -> u64 {
    (1_000 - 10 * days_ago) as u64
}

fn recorded(cluster_id: &str, tag: &str, days_ago: i64) -> Head {
    Head {
        level: meta::LEVEL,
        tag: tag.to_owned(),
        change_stream: Some(STREAM),
        snapshot: timestamp(days_ago),
        ..head(cluster_id, days_ago)
    }
}

fn restored(cluster_id: &str, from: &str, days_ago: i64) -> Head {
    Head {
        restored_from: Some(from.to_owned()),
        ..recorded(cluster_id, NIGHTLY, days_ago)
    }
}

/// Writes an object for each day that began so many days ago. Only its name is read.
fn archive_days(folder: &TempDir, cluster_id: &str, days_ago: impl IntoIterator<Item = i64>) {
    let changes = folder.path().join(cluster_id).join("changes");
    fs::create_dir_all(&changes).unwrap();
    for day in days_ago {
        let time_ms = jiff::Timestamp::now().as_millisecond() - day * DAY_MS + DAY_MS / 2;
        let name = format!("{STREAM}-{}-{}-{time_ms}.kc", timestamp(day), timestamp(day - 1));
        fs::write(changes.join(name), "").unwrap();
    }
}

fn archived_days(folder: &TempDir, cluster_id: &str) -> usize {
    let changes = folder.path().join(cluster_id).join("changes");
    fs::read_dir(changes).map_or(0, Iterator::count)
}

async fn prune_nightly(store: &Store, cluster_id: &str, earlier: &[&str], retention: Retention) -> Result<(), Error> {
    let earlier = Vec::from_iter(earlier.iter().map(|id| (*id).to_owned()));
    let series = Series {
        cluster_id: Some(cluster_id),
        tag: Some(NIGHTLY),
        verified: None,
        earlier_cluster_ids: &earlier,
    };
    prune(store, series, retention, &()).await.map(drop)
}

/// Flips a bit, which only a verification finds.
fn damage(folder: &TempDir, backup: &Listed) {
    let mut files = files_of(folder, backup).into_iter();
    let object = files.find(|file| file.extension().unwrap() == "kb").unwrap();
    let mut bytes = fs::read(&object).unwrap();
    bytes[0] ^= 1;
    fs::write(object, bytes).unwrap();
}

#[tokio::test]
async fn an_old_backup_holds_the_archive_only_if_a_promised_recovery_begins_with_it() {
    let of_earlier_release = Head {
        level: 4,
        ..recorded("c", SINGLE, 9)
    };
    for (old, days_left) in [
        (recorded("c", SINGLE, 9), 2),
        (head("c", 9), 2),
        (recorded("c", "before the archive", 12), 2),
        (recorded("c", "schedule/weekly", 8), 8),
        (of_earlier_release, 9),
    ] {
        let (folder, store) = store();
        let old = made(&store, old).await;
        made(&store, recorded("c", NIGHTLY, 5)).await;
        let newest = made(&store, recorded("c", NIGHTLY, 2)).await;
        archive_days(&folder, "c", 1..=10);
        prune_nightly(&store, "c", &[], keeping(1, 0)).await.unwrap();
        assert_eq!(archived_days(&folder, "c"), days_left, "{:?}", old.head());
        assert_eq!(ids(&store).await, [old.id, newest.id]);
    }
}

#[tokio::test]
async fn a_single_backup_holds_the_archive_while_no_series_can_use_it() {
    let (folder, store) = store();
    made(&store, recorded("c", SINGLE, 9)).await;
    made(&store, head("c", 5)).await;
    let broken = made(&store, recorded("c", NIGHTLY, 2)).await;
    damage(&folder, &broken);
    verify(&store, &broken, &()).await.unwrap_err();
    archive_days(&folder, "c", 1..=10);
    prune_nightly(&store, "c", &[], keeping(1, 0)).await.unwrap();
    assert_eq!(archived_days(&folder, "c"), 9);
}

#[tokio::test]
async fn a_backup_before_the_pruned_archive_passes_its_verification() {
    let (folder, store) = store();
    let single = made(&store, recorded("c", SINGLE, 9)).await;
    archive_days(&folder, "c", 1..=2);
    let verified = async || verify_archive(&store, single.head().unwrap(), &()).await;
    assert!(verified().await.unwrap_err().to_string().contains("has a gap"));
    made(&store, recorded("c", NIGHTLY, 2)).await;
    assert_eq!(verified().await.unwrap(), None);
}

#[tokio::test]
async fn a_series_goes_on_across_a_restore_whose_first_backup_displaces_none() {
    let (folder, store) = store();
    let single = made(&store, recorded("lost", SINGLE, 10)).await;
    for days_ago in [9, 7] {
        made(&store, recorded("lost", NIGHTLY, days_ago)).await;
    }
    archive_days(&folder, "lost", 6..=9);
    for (days_ago, backups_left, days_left) in [(4, 3, 4), (3, 2, 2), (2, 1, 0)] {
        made(&store, restored("new", "lost", days_ago)).await;
        prune_nightly(&store, "new", &["lost"], keeping(2, 0)).await.unwrap();
        let left = list(&store, Some("lost")).await.unwrap();
        assert_eq!((left.len(), archived_days(&folder, "lost")), (backups_left, days_left));
        assert_eq!(left[0].id, single.id);
    }
}

#[tokio::test]
async fn the_backups_of_an_earlier_cluster_stay_unless_sound_ones_replace_them() {
    for (earlier, from, days, is_damaged, is_kept) in [
        (&["lost"][..], "lost", 0, false, false),
        // The new cluster is a copy or a follower, whose source has a schedule of the same name.
        (&[][..], "lost", 0, false, true),
        (&["lost"][..], "another", 0, false, true),
        (&["lost"][..], "lost", 30, false, true),
        (&["lost"][..], "lost", 0, true, true),
    ] {
        let (folder, store) = store();
        let old = made(&store, recorded("lost", NIGHTLY, 9)).await;
        archive_days(&folder, "lost", [9]);
        made(&store, restored("new", from, 2)).await;
        let newest = made(&store, restored("new", from, 1)).await;
        if is_damaged {
            damage(&folder, &newest);
        }
        let pruned = prune_nightly(&store, "new", earlier, keeping(1, days)).await;
        assert_eq!(pruned.is_err(), is_damaged);
        assert_eq!(
            ids(&store).await.contains(&old.id),
            is_kept,
            "{earlier:?} {from} {days}"
        );
        assert_eq!(archived_days(&folder, "lost"), usize::from(is_kept));
    }
}

#[tokio::test]
async fn a_second_attempt_to_restore_keeps_the_source_and_later_prunes_the_first_attempt() {
    let (_folder, store) = store();
    made(&store, recorded("lost", NIGHTLY, 9)).await;
    made(&store, restored("wrong", "lost", 3)).await;
    for (days_ago, left) in [(2, 3), (1, 1)] {
        made(&store, restored("right", "lost", days_ago)).await;
        prune_nightly(&store, "right", &["lost", "wrong"], keeping(1, 0))
            .await
            .unwrap();
        assert_eq!(ids(&store).await.len(), left);
    }
}

async fn refusal_to_delete(store: &Store, id: &str) -> String {
    let before = ids(store).await;
    let refusal = delete(store, id, None, false, &()).await.unwrap_err();
    assert_eq!(ids(store).await, before);
    refusal.to_string()
}

#[tokio::test]
async fn one_backup_is_deleted_with_its_part_of_the_archive_and_the_last_only_by_force() {
    let (folder, store) = store();
    let old = made(&store, recorded("c", "", 9)).await;
    let last = made(&store, recorded("c", "", 2)).await;
    let unrelated = made(&store, head("other", 1)).await;
    archive_days(&folder, "c", 1..=9);
    delete(&store, &old.id, None, false, &()).await.unwrap();
    assert_eq!(archived_days(&folder, "c"), 2);
    for (id, words) in [
        (old.id.as_str(), "has no backup"),
        ("latest", "is not the id"),
        (last.id.as_str(), "no other complete backup"),
    ] {
        let refusal = refusal_to_delete(&store, id).await;
        assert!(refusal.contains(words), "{refusal}");
    }
    delete(&store, &last.id, None, true, &()).await.unwrap();
    assert_eq!(ids(&store).await, [unrelated.id]);
    assert_eq!(archived_days(&folder, "c"), 0);
}

#[tokio::test]
async fn a_backup_that_runs_or_that_no_other_replaces_is_not_deleted() {
    let (folder, store) = store();
    let old = made(&store, recorded("c", "", 9)).await;
    let after_gap = made(&store, recorded("c", "", 3)).await;
    archive_days(&folder, "c", [9, 3]);
    let running = recorded("c", "", 0);
    Writer::begin(&store, running.clone(), &()).await.unwrap();
    assert!(
        refusal_to_delete(&store, &running.id)
            .await
            .contains("may still be running")
    );
    assert!(
        refusal_to_delete(&store, &after_gap.id)
            .await
            .contains("newest archived changes")
    );
    damage(&folder, &after_gap);
    assert!(refusal_to_delete(&store, &old.id).await.contains("is damaged"));

    made(&store, restored("new", "c", 1)).await;
    delete(&store, &after_gap.id, None, false, &()).await.unwrap();
    let refusal = refusal_to_delete(&store, &old.id).await;
    assert!(refusal.contains("newest archived changes"), "{refusal}");
}
