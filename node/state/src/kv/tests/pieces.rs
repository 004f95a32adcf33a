//! Large transactions, whose intents are staged and resolved in pieces.

use super::*;

fn large() -> TxnHead {
    TxnHead {
        deadline_ms: TxnHead::DEADLINE_OF_LARGE,
        ..head(1, 10, "a")
    }
}

fn stage(partition: &mut Partition, piece: u32, name: &str) -> bool {
    let prepare = prepare(large(), [put(name)]);
    partition.apply(Command::Stage { piece, prepare }) == Answer::Prepare(PrepareAnswer::Prepared)
}

#[test]
fn each_entry_resolves_one_piece() {
    for (decided, is_written) in [(Decided::Committed(ts(20)), true), (Decided::Aborted, false)] {
        let mut partition = Partition::default();
        assert!(stage(&mut partition, 0, "a") && stage(&mut partition, 1, "b") && stage(&mut partition, 0, "a"));
        assert_eq!(
            partition.apply(Command::ResolveIntents { txn: txn(1), decided }),
            Answer::PartlyResolved
        );
        assert!(!partition.has_intent("a") && partition.has_intent("b"));
        partition.resolve(1, decided);
        assert_eq!(
            ["a", "b"].map(|name| partition.read(name, 20).is_some()),
            [is_written; 2]
        );
    }
}

#[test]
fn a_piece_that_arrives_again_after_the_commit_is_refused() {
    let mut partition = Partition::default();
    assert!(stage(&mut partition, 0, "a"));
    partition.resolve(1, Decided::Committed(ts(20)));
    assert!(!stage(&mut partition, 0, "a"));
}

#[test]
fn only_the_refresh_of_a_large_transaction_sees_versions_above_its_timestamp() {
    let mut partition = Partition::default();
    partition.wrote(2, 30, [put("m")]);
    let holds =
        |head| refresh(&partition.store, &head, ts(20), &[range("k", "p")], &[]).unwrap() == RefreshOutcome::Unchanged;
    assert!(holds(head(1, 10, "a")) && !holds(large()));
}
