//! Change rows: what is recorded, in which order, and when it goes.

use super::*;
use crate::kv::{ChangePlace, Floors, Recording, changes_at, droppable, last_change, unrecorded};

fn record(partition: &mut Partition, stream: u64, kinds: &[u8]) {
    let kinds = kinds.to_vec();
    assert_eq!(
        partition.apply(Command::SetChanges(Recording { stream, kinds })),
        Answer::ChangesSet
    );
}

/// Reads one change a page, and returns each as its timestamp, its key and its states.
fn changes(partition: &Partition, after: u64) -> Vec<String> {
    let (mut next, mut all) = (Some(ChangePlace::after(ts(after))), Vec::new());
    let text = |bytes: Option<&[u8]>| String::from_utf8_lossy(bytes.unwrap_or(b"-")).into_owned();
    while let Some(from) = next {
        let page = changes_at(&partition.store, &from, ts(99), 1, |_, _, value| Ok(value)).unwrap();
        for change in page.changes {
            let [key, before, after] = [
                Some(change.place.key()),
                change.before.as_deref(),
                change.after.as_deref(),
            ]
            .map(text);
            all.push(format!("{} {key} {before}>{after}", change.place.commit_ts));
        }
        next = page.next;
    }
    all
}

#[test]
fn a_transaction_lists_its_deletions_first_and_only_the_recorded_kinds() {
    let mut partition = Partition::default();
    partition.wrote(1, 10, [put_value("aaN1", "x"), put_value("aaO1", "e")]);
    record(&mut partition, 2, b"NO");
    record(&mut partition, 1, b"");
    let writes = [
        delete("aaN1"),
        delete("aaO1"),
        put_value("aaO0", "f"),
        put_value("zzN2", "y"),
        put("aaL1"),
    ];
    partition.wrote(2, 20, writes);
    partition.wrote(3, 30, [put_value("zzN2", "z")]);
    record(&mut partition, 3, b"");
    partition.wrote(4, 40, [put("zzN2")]);
    assert_eq!(
        changes(&partition, 0),
        [
            "20 aaO1 e>-",
            "20 aaN1 x>-",
            "20 zzN2 ->y",
            "20 aaO0 ->f",
            "30 zzN2 y>z"
        ]
    );
}

#[test]
fn the_header_of_a_transaction_precedes_its_changes_in_all_slots() {
    let header = |name: &str| (key(name), Op::PutTemporary(b"ada".to_vec()));
    let mut partition = Partition::default();
    partition.wrote(1, 10, [header("zzA1"), put_value("\0\0O1", "e")]);
    record(&mut partition, 1, b"NO");
    partition.wrote(2, 20, [header("zzA2"), delete("\0\0O1")]);
    // The drop of a database deletes all its keys.
    partition.wrote(3, 30, [delete("zzA2")]);
    assert_eq!(changes(&partition, 0), ["20 zzA2 ->ada", "20 \0\0O1 e>-"]);
}

#[test]
fn the_last_change_is_found_at_every_snapshot_and_is_never_below_the_floor() {
    let mut partition = Partition::default();
    record(&mut partition, 1, b"N");
    let commits = [10, 11, 20, 47];
    for commit_ts in commits {
        partition.wrote(commit_ts, commit_ts, [put(&format!("aaN{commit_ts}"))]);
    }
    partition.wrote(50, 50, [put("aaL1")]);
    for floor in [0, 15, 60] {
        partition.record_floor(floor);
        partition.version_floor(floor, 100);
        for snapshot in floor..70 {
            let last = commits.into_iter().rfind(|commit_ts| *commit_ts <= snapshot);
            let expected = last.unwrap_or(0).max(floor);
            assert_eq!(last_change(&partition.store, ts(snapshot)).unwrap(), ts(expected));
        }
    }
}

#[test]
fn a_committed_transaction_counts_as_unrecorded_until_its_last_piece_is_resolved() {
    let mut partition = Partition::default();
    record(&mut partition, 1, b"N");
    for (piece, name) in [(0, "aaN1"), (1, "aaN2")] {
        let prepare = prepare(head(1, 10, "p"), [put_value(name, "x")]);
        partition.apply(Command::Stage { piece, prepare });
    }
    partition.prepare(prepare(head(2, 50, "p"), [put("aaN3")]));
    let known = Known::from([(txn(1), crate::kv::Settled::Committed(ts(20)))]);
    for pieces_left in [2, 1, 0] {
        assert_eq!(
            unrecorded(&partition.store, ts(30), &known).unwrap().len(),
            pieces_left.min(1)
        );
        assert_eq!(changes(&partition, 0).len(), 2 - pieces_left);
        let decided = Decided::Committed(ts(20));
        partition.apply(Command::ResolveIntents { txn: txn(1), decided });
    }
    assert_eq!(unrecorded(&partition.store, ts(60), &known).unwrap().len(), 1);
}

#[test]
fn the_floor_drops_the_rows_of_a_graph_that_only_grows() {
    let mut partition = Partition::default();
    record(&mut partition, 1, b"N");
    partition.wrote(1, 10, [put("aaN1"), put("aaN2")]);
    partition.wrote(2, 20, [put_value("aaN3", "x")]);
    let floors = Floors {
        records: ts(15),
        versions: ts(15),
    };
    assert!(droppable(&partition.store, floors, 1).unwrap().versions);
    partition.record_floor(15);
    assert!(partition.version_floor(15, 1) && !partition.version_floor(15, 1));
    assert!(!droppable(&partition.store, floors, 1).unwrap().versions);
    assert_eq!(changes(&partition, 0), ["20 aaN3 ->x"]);
}

#[test]
fn a_row_without_its_version_is_damage() {
    let mut partition = Partition::default();
    record(&mut partition, 1, b"N");
    partition.wrote(1, 10, [put("aaN1")]);
    partition.wrote(2, 20, [put("aaN1")]);
    partition.store.0.remove(&crate::kv::keys::version(b"aaN1", ts(20)));
    assert!(
        changes_at(
            &partition.store,
            &ChangePlace::after(ts(10)),
            ts(99),
            1,
            |_, _, value| Ok(value)
        )
        .is_err()
    );
}
