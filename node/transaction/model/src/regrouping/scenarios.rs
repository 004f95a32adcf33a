//! The scenarios of splits and merges, and the rules without which some scenario must fail.

use super::{Extra, Kind, Model, Program, Rule, TXNS};

const fn program(reads: &'static [usize], writes: &'static [usize]) -> Program {
    Program { reads, writes }
}

const SCENARIOS: [([Program; TXNS], Extra); 12] = [
    ([program(&[], &[0, 1]), program(&[0, 1], &[])], Extra::Nothing),
    ([program(&[], &[0, 2]), program(&[2, 0], &[])], Extra::Nothing),
    ([program(&[], &[2, 1]), program(&[1, 2], &[])], Extra::Nothing),
    ([program(&[1], &[2]), program(&[2], &[1])], Extra::Nothing),
    ([program(&[0], &[2]), program(&[2], &[0])], Extra::Nothing),
    ([program(&[0], &[1]), program(&[1], &[0])], Extra::Nothing),
    ([program(&[1], &[2, 0]), program(&[], &[1])], Extra::Nothing),
    ([program(&[1, 2], &[1, 2]), program(&[2, 1], &[2, 1])], Extra::Nothing),
    ([program(&[], &[1]), program(&[0, 1], &[])], Extra::ClosedReads),
    ([program(&[], &[1, 0]), program(&[1, 0], &[])], Extra::ClosedReads),
    ([program(&[], &[1]), program(&[0, 1], &[])], Extra::Collection),
    ([program(&[], &[1, 2]), program(&[2, 1], &[])], Extra::LostAnswers),
];

const RULES_OF_BOTH: [Rule; 9] = [
    Rule::EndNeedsNoIntent,
    Rule::EndNeedsEmptyQueue,
    Rule::WritesAreQueued,
    Rule::RecordsAreCopied,
    Rule::ReadsCheckEnd,
    Rule::EndedRefusesCommands,
    Rule::ChildrenServeAfterEnd,
    Rule::ResolverAsksChildren,
    Rule::RefreshChecksEnd,
];

const RULES_OF_SPLITS: [Rule; 1] = [Rule::RefreshNamesPartition];

const RULES_OF_MERGES: [Rule; 12] = [
    Rule::FreezeNeedsNoIntent,
    Rule::FreezeNeedsEmptyQueue,
    Rule::FrozenRefusesReads,
    Rule::FrozenRefusesRefreshes,
    Rule::FrozenRefusesCommands,
    Rule::FrozenRefusesClosing,
    Rule::EndNeedsCurrentRound,
    Rule::EndNeedsFrozenParents,
    Rule::OnlyFirstParentThaws,
    Rule::LateThawSparesLaterRounds,
    Rule::RecordFloorIsMaximum,
    Rule::VersionFloorIsMaximum,
];

pub fn check_splits() -> bool {
    check(Kind::Split, &RULES_OF_SPLITS)
}

pub fn check_merges() -> bool {
    check(Kind::Merge, &RULES_OF_MERGES)
}

/// Checks every scenario, and then that leaving out any rule gives a counterexample.
fn check(kind: Kind, own_rules: &[Rule]) -> bool {
    let search = |(programs, extra), without| Model { kind, programs, extra, without }.search();
    let mut passed = true;
    for scenario in SCENARIOS {
        let outcome = search(scenario, None);
        passed &= outcome.is_ok();
        println!("{scenario:?}: {}", outcome.map_or_else(|trace| trace, |states| format!("{states} states")));
    }
    for rule in RULES_OF_BOTH.iter().chain(own_rules) {
        let found = SCENARIOS.into_iter().find_map(|scenario| search(scenario, Some(*rule)).err());
        passed &= found.is_some();
        println!("without {rule:?}: {}", found.as_deref().and_then(|trace| trace.split(':').next()).unwrap_or("NOT DETECTED"));
    }
    passed
}
