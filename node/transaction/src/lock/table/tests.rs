use std::time::Duration;

use super::*;

fn id(counter: u64) -> TxnId {
    TxnId {
        counter,
        ..TxnId::default()
    }
}

fn exclusive(key: u8) -> LockSet {
    LockSet {
        exclusive: vec![Span::Key(vec![key])],
        ..LockSet::default()
    }
}

fn shared(from: u8, to: u8) -> LockSet {
    LockSet {
        shared: vec![Span::Range {
            from: vec![from],
            to: vec![to],
        }],
        ..LockSet::default()
    }
}

fn request(owner: u64, locks: LockSet) -> LockRequest {
    LockRequest {
        owner: id(owner),
        locks,
        snapshot: None,
        wait: Duration::ZERO,
        waits_for: Vec::new(),
    }
}

/// Returns the owner that the request waits for, if any.
fn ask(table: &mut LockTable, owner: u64, locks: LockSet) -> Vec<u64> {
    assert!(table.enqueue(&request(owner, locks), Instant::now()));
    match table.try_grant(id(owner)) {
        Turn::Granted => Vec::new(),
        Turn::Waits { blocker, .. } => vec![blocker.counter],
        Turn::Dropped => panic!("the request was dropped"),
    }
}

fn renew(table: &mut LockTable, owner: u64, keeps: Keeps) -> usize {
    table.renew(
        Renewal {
            owner: id(owner),
            keeps,
            waits_for: Vec::new(),
        },
        Instant::now(),
    )
}

fn forbids(table: &LockTable, writer: Option<LockHolder>, key: u8) -> bool {
    table.forbids(writer, [vec![key]].iter())
}

#[test]
fn a_later_reader_does_not_pass_a_waiting_writer() {
    let table = &mut LockTable::default();
    assert!(ask(table, 1, shared(0, 9)).is_empty());
    assert!(ask(table, 2, shared(0, 5)).is_empty());
    assert_eq!(ask(table, 3, exclusive(5)), [1]);
    assert_eq!(ask(table, 4, shared(0, 9)), [3]);
    renew(table, 1, Keeps::Nothing);
    assert_eq!(ask(table, 4, shared(0, 9)), [3]);
    assert!(ask(table, 3, exclusive(5)).is_empty());
}

#[test]
fn an_owner_passes_the_requests_that_wait_for_it() {
    let table = &mut LockTable::default();
    assert!(ask(table, 1, shared(0, 9)).is_empty());
    assert_eq!(ask(table, 2, exclusive(5)), [1]);
    assert!(ask(table, 1, exclusive(5)).is_empty());
}

#[test]
fn only_explicit_locks_stop_a_writer_that_has_queued_and_outlast_an_idle_client() {
    let table = &mut LockTable::default();
    ask(
        table,
        1,
        LockSet {
            explicit: vec![vec![7]],
            ..exclusive(5)
        },
    );
    let writer = |owner, has_queued| {
        Some(LockHolder {
            owner: id(owner),
            has_queued,
        })
    };
    assert!(forbids(table, None, 5) && forbids(table, writer(2, false), 5));
    assert!(!forbids(table, writer(2, true), 5) && forbids(table, writer(2, true), 7));
    assert!(!forbids(table, writer(1, false), 7));
    assert_eq!(renew(table, 1, Keeps::Explicit), 1);
    assert!(!forbids(table, None, 5) && forbids(table, None, 7));
}

#[test]
fn locks_end_with_their_lease_and_with_the_term() {
    for (term, after, is_held) in [(0, Duration::ZERO, true), (0, LEASE, false), (1, Duration::ZERO, false)] {
        let table = &mut LockTable::default();
        ask(table, 1, exclusive(5));
        table.expire(term, Instant::now() + after);
        assert_eq!(forbids(table, None, 5), is_held);
    }
}

#[test]
fn a_full_table_takes_only_repeated_requests() {
    let (mut table, now) = (LockTable::default(), Instant::now());
    let taken = (0..).take_while(|owner| table.enqueue(&request(*owner, exclusive(5)), now));
    assert_eq!(taken.take(2 * MAX_OWNERS).count(), MAX_OWNERS);
    assert!(table.enqueue(&request(0, exclusive(5)), now));
}
