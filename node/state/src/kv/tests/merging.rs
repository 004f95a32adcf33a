//! Two parents and their child. Keys below "m" belong to the first parent.

use proptest::prelude::*;

use super::*;
use crate::ids::PartitionId;

const ATTEMPT: PartitionId = PartitionId(10_000);
const IDS: [PartitionId; 2] = [PartitionId(1), PartitionId(2)];
const NAMES: [&str; 4] = ["aaN1", "bbN2", "xxN3", "yyN4"];

#[derive(Default)]
struct Family {
    parents: [Partition; 2],
    child: Partition,
    /// Every page that was ever read, with its parent.
    pages: Vec<(usize, SplitPage)>,
}

fn parent_of(name: &str) -> usize {
    usize::from(name >= "m")
}

impl Family {
    fn step(&mut self, parent: usize, command: SplitCommand) -> Option<SplitState> {
        match self.parents[parent].apply(Command::Split(command)) {
            Answer::Split(answer) => answer.state,
            other => panic!("{other:?}"),
        }
    }

    fn begin_round(&mut self, parent: usize, round: u64) -> Option<SplitState> {
        self.step(
            parent,
            SplitCommand::BeginRound {
                attempt: ATTEMPT,
                round,
            },
        )
    }

    fn deliver(&mut self, parent: usize, page: SplitPage) -> Received {
        let parent = IDS[parent];
        match self.child.apply(Command::ReceiveFrom { parent, page }) {
            Answer::Received(received) => received,
            other => panic!("{other:?}"),
        }
    }

    fn position(&mut self, parent: usize) -> Key {
        match self.deliver(parent, SplitPage::default()).reception {
            Reception::At(position) => position,
            Reception::Opened => panic!("the child is open"),
        }
    }

    /// Returns whether the page is the last one.
    fn send(&mut self, parent: usize, max_bytes: usize, arrives: bool) -> bool {
        let from = self.position(parent);
        let store = &self.parents[parent].store;
        let outgoing = outgoing(store, &from, max_bytes).unwrap();
        let page = SplitPage {
            from,
            to: outgoing.to,
            items: outgoing.items.into_iter().map(|(_, item)| item).collect(),
            parent: inheritance(store).unwrap(),
        };
        self.pages.push((parent, page.clone()));
        if arrives {
            self.deliver(parent, page);
        }
        outgoing.is_last
    }

    fn send_all(&mut self) {
        for parent in 0..2 {
            while !self.send(parent, 100, true) {}
        }
    }

    fn freeze(&mut self, round: u64) -> bool {
        let position = self.position(1);
        let freeze = SplitCommand::Freeze {
            attempt: ATTEMPT,
            round,
            position,
        };
        self.step(1, freeze) == Some(SplitState::Frozen(ATTEMPT))
    }

    fn end(&mut self, round: u64) -> bool {
        let end = SplitCommand::EndRound {
            attempt: ATTEMPT,
            round,
            position: self.position(0),
            others: inheritance(&self.parents[1].store).unwrap(),
        };
        self.step(0, end) == Some(SplitState::Ended(ATTEMPT))
    }

    fn open(&mut self) {
        let inherited = inheritance(&self.parents[0].store).unwrap();
        self.child.apply(Command::Open(inherited));
    }

    fn begun() -> Self {
        let mut family = Family::default();
        for parent in 0..2 {
            assert_eq!(family.begin_round(parent, 1), Some(SplitState::Sending(ATTEMPT)));
        }
        family
    }
}

proptest! {
    #[test]
    fn the_child_equals_its_parents_however_pages_are_lost_repeated_and_overtaken_by_writes(
        begin in 0usize..30,
        steps in prop::collection::vec((0u8..9, 0usize..64), 30..120),
    ) {
        let mut family = Family::default();
        let mut heads = Vec::new();
        for (at, (kind, choice)) in steps.into_iter().enumerate() {
            let now = 2 * at as u64 + 2;
            let name = NAMES[choice % 4];
            if at == begin {
                family.begin_round(0, 1);
                family.begin_round(1, 1);
            }
            let parent = &mut family.parents[parent_of(name)];
            match kind {
                0 | 1 => parent.wrote(now, now, [put_value(name, &now.to_string())]),
                2 => parent.wrote(now, now, [delete(name)]),
                3 => {
                    heads.push((parent_of(name), head(now, now, name)));
                    parent.check(&head(now, now, name), 0, Push::MinCommit(ts(now)));
                }
                4 if !heads.is_empty() => {
                    let (parent, head) = &heads[choice % heads.len()];
                    family.parents[*parent].abort(head);
                }
                5..=7 if at >= begin => drop(family.send(choice % 2, choice * 2, choice % 3 != 0)),
                8 if !family.pages.is_empty() => {
                    let (parent, page) = family.pages[choice % family.pages.len()].clone();
                    family.deliver(parent, page);
                }
                _ => {}
            }
        }
        family.send_all();
        for parent in 0..2 {
            let copied = family.deliver(parent, SplitPage::default()).digest;
            prop_assert_eq!(copied, digest(&family.parents[parent].store).unwrap());
        }
        prop_assert!(family.freeze(1) && family.end(1));
        family.open();

        for (name, snapshot) in NAMES.into_iter().flat_map(|name| (0..250).map(move |snapshot| (name, snapshot))) {
            prop_assert_eq!(family.child.read(name, snapshot), family.parents[parent_of(name)].read(name, snapshot));
        }
        for (parent, head) in &heads {
            prop_assert_eq!(status(&family.child.store, head).unwrap(), status(&family.parents[*parent].store, head).unwrap());
        }
        prop_assert_eq!(digest(&family.child.store).unwrap(), digest_by_scan(&family.child.store).unwrap());
        let opened = family.child.store.0.clone();
        for (parent, page) in family.pages.clone() {
            prop_assert_eq!(family.deliver(parent, page).reception, Reception::Opened);
        }
        prop_assert_eq!(&family.child.store.0, &opened);
    }
}

#[test]
fn a_parent_freezes_only_without_intents_and_unsent_writes_and_then_refuses_every_command() {
    let mut family = Family::begun();
    assert!(!family.freeze(1));
    family.parents[1].prepare(prepare(head(2, 6, ELSEWHERE), [put("xxN3")]));
    family.send_all();
    assert!(!family.freeze(1));
    family.parents[1].resolve(2, Decided::Committed(ts(7)));
    assert!(!family.freeze(1));
    family.send_all();
    assert!(family.freeze(1));

    let commit = one_phase(head(3, 8, ""), 9, [put("xxN3")]);
    assert!(!would_commit(&family.parents[1].store, TERM, &commit).unwrap());
    for command in [Command::CommitOnePhase(commit), Command::CloseTs { closed: ts(9) }] {
        assert_eq!(family.parents[1].apply(command), Answer::Frozen);
    }
}

#[test]
fn a_later_round_thaws_a_parent_and_voids_the_late_commands_of_the_earlier_one() {
    let mut family = Family::begun();
    family.send_all();
    assert!(family.freeze(1));
    assert_eq!(family.begin_round(1, 1), Some(SplitState::Frozen(ATTEMPT)));
    for parent in 0..2 {
        assert_eq!(family.begin_round(parent, 2), Some(SplitState::Sending(ATTEMPT)));
    }
    assert!(!family.freeze(1) && !family.end(1));
    assert!(family.freeze(2));
    for late in [1, 2] {
        assert_eq!(family.begin_round(1, late), Some(SplitState::Frozen(ATTEMPT)));
    }
    assert!(family.end(2));
    assert_eq!(family.begin_round(0, 3), Some(SplitState::Ended(ATTEMPT)));
}

#[test]
fn a_cancellation_thaws_a_parent_whose_next_attempt_counts_its_rounds_again() {
    let mut family = Family::begun();
    family.send_all();
    family.begin_round(1, 5);
    assert!(family.freeze(5));
    let cancelled = Some(SplitState::Cancelled(ATTEMPT));
    assert_eq!(family.step(1, SplitCommand::Cancel(ATTEMPT)), cancelled);
    assert_eq!(family.begin_round(1, 6), cancelled);
    assert!(!family.freeze(6));
    family.parents[1].wrote(1, 5, [put("xxN3")]);
    assert_eq!(merge_round(&family.parents[1].store).unwrap(), 0);
}

#[test]
fn the_child_gets_the_highest_floors_and_keeps_an_unfinished_record_below_them() {
    let mut family = Family::default();
    let open = head(1, 5, "aaN1");
    family.parents[0].check(&open, 0, Push::MinCommit(ts(5)));
    family.parents[0].apply(Command::CloseTs { closed: ts(30) });
    family.parents[1].record_floor(20);
    family.parents[1].version_floor(10, 100);
    for parent in 0..2 {
        family.begin_round(parent, 1);
    }
    family.send_all();
    assert!(family.freeze(1) && family.end(1));
    family.open();

    let inherited = inheritance(&family.child.store).unwrap();
    assert_eq!(
        [inherited.closed, inherited.record_floor, inherited.version_floor],
        [ts(30), ts(20), ts(10)]
    );
    family.child.record_floor(25);
    assert!(matches!(
        status(&family.child.store, &open).unwrap(),
        Status::Pending { .. }
    ));
}
