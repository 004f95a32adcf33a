//! Reading the live pairs of a snapshot, and ingesting them elsewhere.

use super::*;

const ALL: (&[u8], &[u8]) = (b"", b"\xff");

fn source() -> Partition {
    let mut partition = Partition::default();
    for number in 1..=20 {
        partition.wrote(
            number,
            2 * number,
            [put_value(&format!("k{}", number % 7), &number.to_string())],
        );
    }
    partition.wrote(21, 50, [delete("k3")]);
    partition
}

fn pages(partition: &Partition, at: u64, max_bytes: usize) -> Vec<Vec<u8>> {
    let (mut pages, mut next) = (Vec::new(), Some(Key::new()));
    while let Some(from) = next {
        let page = live_at(
            &partition.store,
            (&from, ALL.1),
            ts(at),
            max_bytes,
            &Known::new(),
            take_all,
        )
        .unwrap();
        assert_eq!(page.blocked, []);
        pages.push(page.pairs);
        next = page.resume;
    }
    pages
}

fn seal(partition: &mut Partition) -> Answer {
    partition.apply(Command::Seal { snapshot: ts(50) })
}

#[test]
fn the_forms_are_frozen() {
    let pair = LivePair {
        key: b"k",
        commit_ts: ts(300),
        value: b"vw",
    };
    let mut pairs = Vec::new();
    pair.put(&mut pairs);
    assert_eq!(pairs, b"\x01k\xac\x02\x02vw");
    assert_eq!(LivePair::all_in(&pairs).map(Result::unwrap).collect::<Vec<_>>(), [pair]);
    for cut in 1..pairs.len() {
        let taken = Vec::from_iter(LivePair::all_in(&pairs[..cut]));
        assert!(matches!(taken[..], [Err(_)]), "{cut}");
    }
    assert_eq!(Command::Ingest(vec![7]).encode(), [4, 10, 1, 7]);
    assert_eq!(Command::Seal { snapshot: ts(5) }.encode(), [4, 11, 5]);
}

#[test]
fn pages_of_any_size_in_any_order_and_twice_give_the_digest_of_the_snapshot() {
    let mut source = source();
    let at_the_snapshot = digest(&source.store).unwrap();
    source.wrote(22, 60, [put("k1"), put("k3"), delete("k2"), put("later")]);
    for max_bytes in [0, 1, 9, 1_000] {
        let (pages, mut target) = (pages(&source, 50, max_bytes), Partition::default());
        assert_eq!(pages.len() == 1, max_bytes == 1_000);
        for page in pages.iter().rev().chain(&pages) {
            assert_eq!(target.apply(Command::Ingest(page.clone())), Answer::Ingested);
        }
        assert_eq!(seal(&mut target), Answer::Sealed(at_the_snapshot));
        assert_eq!(version_floor(&target.store).unwrap(), ts(50));
    }
}

#[test]
fn behind_the_seal_nothing_is_ingested_and_its_answer_stays() {
    let (page, mut target) = (pages(&source(), 50, 1_000).concat(), Partition::default());
    let sealed = seal(&mut target);
    target.wrote(30, 70, [put("new")]);
    let before = target.store.clone();
    target.apply(Command::Ingest(page));
    assert_eq!((seal(&mut target), target.store), (sealed, before));
}

#[test]
fn receipts_that_were_there_before_are_no_part_of_the_sealed_digest() {
    let (source, mut target) = (source(), Partition::default());
    target.wrote(1, 5, [(key("receipt"), Op::PutTemporary(vec![1]))]);
    target.apply(Command::Ingest(pages(&source, 50, 1_000).concat()));
    assert_eq!(seal(&mut target), Answer::Sealed(digest(&source.store).unwrap()));
}

#[test]
fn an_intent_blocks_its_page_until_its_outcome_is_known() {
    let mut partition = Partition::default();
    partition.prepare(Prepare {
        head: head(1, 5, ELSEWHERE),
        writes: BTreeMap::from([put("k")]),
        reads: Vec::new(),
        conditions: Vec::new(),
        min_commit_hint: ts(0),
    });
    let read = |known: &Known| live_at(&partition.store, ALL, ts(10), 1_000, known, take_all).unwrap();
    assert_eq!(read(&Known::new()).blocked.len(), 1);
    assert_eq!(read(&Known::from([(txn(1), Settled::RolledBack)])), LivePage::default());
    let page = read(&Known::from([(txn(1), Settled::Committed(ts(8)))]));
    let pair = LivePair::all_in(&page.pairs).next().unwrap().unwrap();
    assert_eq!((pair.key, pair.commit_ts), (b"k".as_slice(), ts(8)));
}
