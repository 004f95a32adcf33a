//! Purging: what goes, what stays, and that a command does only so much.

use super::*;

/// These keys lie in the slots 1 and 7. Those with the letter `d` are purged.
const DROPPED: [&str; 3] = ["\0\x01d-one", "\0\x01d-two", "\0\x07d-one"];
const KEPT: [&str; 2] = ["\0\x01c", "\0\x07e"];

fn purge_at(floor: u64, max_versions: u32) -> Purge {
    Purge {
        first_slot: 0,
        suffix_from: key("d"),
        suffix_to: key("e"),
        floor: ts(floor),
        max_versions,
    }
}

/// Checks the bound of each command. The newest version of a key goes with its last older one, so it can be one too many.
fn purge_all(partition: &mut Partition, mut purge: Purge) {
    loop {
        let before = keys_of_versions(partition).len();
        let answer = partition.apply(Command::Purge(purge.clone()));
        let removed = before - keys_of_versions(partition).len();
        assert!(removed <= purge.max_versions as usize + 1, "{removed}");
        let Answer::Purged { resume: Some(slot) } = answer else {
            return;
        };
        purge.first_slot = slot;
    }
}

fn keys_of_versions(partition: &Partition) -> Vec<String> {
    let versions = partition.store.0.keys().filter(|place| keys::is_version(place));
    let keys = versions.filter_map(|place| user_key_of(place));
    keys.map(|key| String::from_utf8(key).unwrap()).collect()
}

fn filled() -> Partition {
    let mut partition = Partition::default();
    partition.wrote(1, 2, DROPPED.into_iter().chain(KEPT).map(put));
    partition
}

/// Collects one version at most, so that the purge finds the others.
fn raise_floors(partition: &mut Partition, floor: u64) {
    partition.record_floor(floor);
    partition.version_floor(floor, 1);
}

#[test]
fn all_versions_in_the_range_go_in_bounded_steps_and_other_keys_stay() {
    for max_versions in [1, 2, 100] {
        let mut partition = filled();
        for commit in [4, 6, 8, 10] {
            partition.wrote(commit, commit, [put_value(DROPPED[0], &commit.to_string())]);
        }
        partition.wrote(12, 12, [delete(DROPPED[1])]);
        raise_floors(&mut partition, 12);
        let purge = purge_at(12, max_versions);
        assert_eq!(first_slot_to_purge(&partition.store, &purge).unwrap(), Some(1));
        purge_all(&mut partition, purge.clone());
        assert_eq!(keys_of_versions(&partition), KEPT);
        assert_eq!(first_slot_to_purge(&partition.store, &purge).unwrap(), None);
        assert!(!partition.version_floor(12, 100), "the garbage queue is emptied");
    }
}

#[test]
fn nothing_goes_until_both_floors_have_reached_that_of_the_purge() {
    for (records, versions) in [(3, 4), (4, 3)] {
        let mut partition = filled();
        partition.record_floor(records);
        partition.version_floor(versions, 1);
        purge_all(&mut partition, purge_at(4, 100));
        assert_eq!(keys_of_versions(&partition).len(), 5);
    }
}

#[test]
fn a_key_stays_if_it_has_an_intent_or_a_version_above_the_floor() {
    let mut partition = filled();
    partition.wrote(2, 6, [delete(DROPPED[0])]);
    let intent = prepare(head(3, 7, ELSEWHERE), [delete(DROPPED[1])]);
    assert_eq!(partition.prepare(intent), PrepareAnswer::Prepared);
    raise_floors(&mut partition, 4);
    purge_all(&mut partition, purge_at(4, 1));
    assert_eq!(
        keys_of_versions(&partition),
        [KEPT[0], DROPPED[0], DROPPED[0], DROPPED[1], KEPT[1]]
    );
}

#[test]
fn a_child_that_is_not_open_asks_for_no_purge() {
    let mut child = filled();
    child.apply(Command::Receive(SplitPage {
        to: key("z"),
        ..SplitPage::default()
    }));
    assert_eq!(first_slot_to_purge(&child.store, &purge_at(12, 1)).unwrap(), None);
    child.apply(Command::Open(Inheritance::default()));
    assert_eq!(first_slot_to_purge(&child.store, &purge_at(12, 1)).unwrap(), Some(1));
}
