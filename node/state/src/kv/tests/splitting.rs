//! A parent and its two children. Keys below "m" belong to the lower one.

use proptest::prelude::*;

use super::*;
use crate::ids::PartitionId;
use crate::store::Read;

const ATTEMPT: PartitionId = PartitionId(4);
const NAMES: [&str; 4] = ["aaN1", "bbN2", "xxN3", "yyN4"];

#[derive(Default)]
struct Family {
    parent: Partition,
    children: [Partition; 2],
    /// Every page that was ever read, with its child.
    pages: Vec<(usize, SplitPage)>,
}

impl Family {
    fn split(&mut self, command: SplitCommand) -> SplitAnswer {
        match self.parent.apply(Command::Split(command)) {
            Answer::Split(answer) => answer,
            other => panic!("{other:?}"),
        }
    }

    fn position(&self) -> Key {
        let position = |child: &Partition| match Reception::load(&child.store).unwrap() {
            Some(Reception::At(position)) => position,
            _ => Key::new(),
        };
        self.children.iter().map(position).min().unwrap()
    }

    /// Returns whether the page is the last one.
    fn send(&mut self, max_bytes: usize, reaches: [bool; 2]) -> bool {
        let from = self.position();
        let outgoing = outgoing(&self.parent.store, &from, max_bytes).unwrap();
        for (half, arrives) in reaches.into_iter().enumerate() {
            let own = outgoing
                .items
                .iter()
                .filter(|(home, _)| usize::from(*home >= key("m")) == half);
            let page = SplitPage {
                from: from.clone(),
                to: outgoing.to.clone(),
                items: own.map(|(_, item)| item.clone()).collect(),
                parent: inheritance(&self.parent.store).unwrap(),
            };
            self.pages.push((half, page.clone()));
            if arrives {
                self.children[half].apply(Command::Receive(page));
            }
        }
        outgoing.is_last
    }

    fn end(&mut self) -> bool {
        let (attempt, position) = (ATTEMPT, self.position());
        self.split(SplitCommand::End { attempt, position }).state == Some(SplitState::Ended(ATTEMPT))
    }

    fn send_all(&mut self) {
        while !self.send(100, [true; 2]) {}
    }
}

fn all_changes(partition: &Partition) -> Vec<Change> {
    let page = changes_at(
        &partition.store,
        &ChangePlace::after(ts(0)),
        ts(u64::MAX),
        usize::MAX,
        |_, _, value| Ok(value),
    );
    page.unwrap().changes
}

/// Returns the rows that are left after everything was collected.
fn collected(partition: &mut Partition) -> Vec<(Key, Key)> {
    partition.record_floor(1_000_000);
    while partition.version_floor(1_000_000, 100) {}
    let rows = partition.store.scan(&[2], &[10]).unwrap().map(Result::unwrap);
    rows.map(|(place, value)| (place.to_vec(), value.to_vec())).collect()
}

proptest! {
    #[test]
    fn the_children_equal_the_parent_however_pages_are_lost_repeated_and_overtaken_by_writes(
        begin in 0usize..30,
        steps in prop::collection::vec((0u8..9, 0usize..64), 30..120),
    ) {
        let mut family = Family::default();
        family.parent.apply(Command::SetChanges(Recording { stream: 1, kinds: vec![b'N'] }));
        let mut heads = Vec::new();
        for (at, (kind, choice)) in steps.into_iter().enumerate() {
            let (now, name) = (2 * at as u64 + 2, NAMES[choice % 4]);
            if at == begin {
                family.split(SplitCommand::Begin(ATTEMPT));
            }
            match kind {
                0 | 1 => family.parent.wrote(now, now, [put_value(name, &now.to_string())]),
                2 => family.parent.wrote(now, now, [delete(name)]),
                3 => {
                    heads.push(head(now, now, name));
                    family.parent.check(&head(now, now, name), 0, Push::MinCommit(ts(now)));
                }
                4 if !heads.is_empty() => drop(family.parent.abort(&heads[choice % heads.len()])),
                5..=7 if at >= begin => drop(family.send(choice * 2, [choice % 3 != 0, choice % 5 != 0])),
                8 if !family.pages.is_empty() => {
                    let (half, page) = family.pages[choice % family.pages.len()].clone();
                    family.children[half].apply(Command::Receive(page));
                }
                _ => {}
            }
        }
        family.send_all();
        prop_assert!(family.end());
        let inherited = inheritance(&family.parent.store).unwrap();
        family.children.iter_mut().for_each(|child| drop(child.apply(Command::Open(inherited.clone()))));

        let child_of = |name: &[u8]| &family.children[usize::from(name >= b"m".as_slice())];
        for (name, snapshot) in NAMES.into_iter().flat_map(|name| (0..250).map(move |snapshot| (name, snapshot))) {
            prop_assert_eq!(child_of(name.as_bytes()).read(name, snapshot), family.parent.read(name, snapshot));
        }
        for head in &heads {
            let of = |partition: &Partition| status(&partition.store, head).unwrap();
            prop_assert_eq!(of(child_of(&head.primary)), of(&family.parent));
        }
        let mut changes = family.children.iter().flat_map(all_changes).collect::<Vec<_>>();
        changes.sort_by_key(|change| change.place.clone());
        prop_assert_eq!(changes, all_changes(&family.parent));

        for head in &heads {
            family.children[usize::from(head.primary >= key("m"))].abort(head);
        }
        let live = NAMES.iter().filter(|name| family.parent.read(name, 250).is_some()).count();
        prop_assert_eq!(family.children.iter_mut().flat_map(collected).count(), live, "a child keeps garbage");
    }
}

#[test]
fn a_parent_ends_only_without_intents_and_unsent_writes_and_then_refuses_every_command() {
    let mut family = Family::default();
    family.parent.wrote(1, 5, [put("aaN1")]);
    assert!(!family.end());
    family.split(SplitCommand::Begin(ATTEMPT));
    assert!(!family.end());
    family.parent.prepare(prepare(head(2, 6, ELSEWHERE), [put("xxN3")]));
    family.send_all();
    assert!(!family.end());
    family.parent.resolve(2, Decided::Committed(ts(7)));
    assert!(!family.end());
    family.send_all();
    assert!(family.end());

    let commit = one_phase(head(3, 8, ""), 9, [put("aaN1")]);
    assert!(!would_commit(&family.parent.store, TERM, &commit).unwrap());
    for command in [Command::CommitOnePhase(commit), Command::CloseTs { closed: ts(9) }] {
        assert_eq!(family.parent.apply(command), Answer::Ended);
    }
    assert_eq!(
        family.split(SplitCommand::Cancel(ATTEMPT)).state,
        Some(SplitState::Ended(ATTEMPT))
    );
}

#[test]
fn floors_stand_still_until_a_split_is_cancelled_and_its_late_commands_change_nothing() {
    let mut family = Family::default();
    family.parent.wrote(1, 5, [put("aaN1")]);
    family.split(SplitCommand::Begin(ATTEMPT));
    family.parent.wrote(2, 7, [delete("aaN1")]);
    family.send_all();
    assert_eq!(family.parent.record_floor(10).0, ts(0));
    family.parent.version_floor(10, 100);
    assert!(family.parent.read("aaN1", 5).is_some());
    let floors = Floors {
        records: ts(10),
        versions: ts(10),
    };
    assert!(!droppable(&family.children[0].store, floors, 100).unwrap().versions);

    assert!(!family.split(SplitCommand::Cancel(ATTEMPT)).has_queue);
    assert_eq!(
        family.split(SplitCommand::Begin(ATTEMPT)).state,
        Some(SplitState::Cancelled(ATTEMPT))
    );
    assert!(!family.end());
    assert_eq!(collected(&mut family.parent), []);
    let next = PartitionId(10_004);
    family.split(SplitCommand::Begin(next));
    assert_eq!(
        family.split(SplitCommand::Cancel(ATTEMPT)).state,
        Some(SplitState::Sending(next))
    );
}
