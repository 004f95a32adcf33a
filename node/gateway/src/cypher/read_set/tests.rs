use kotoba_graph::id::{EntityId, Slot};
use kotoba_graph::schema::{Definition, Kind};
use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};

use super::*;

fn page(more: impl IntoIterator<Item = Read>) -> Answer {
    Answer::Pairs {
        pairs: Vec::new(),
        more: more.into_iter().collect(),
    }
}

fn scan(from: u8, to: u8) -> Read {
    Read::Scan {
        from: vec![0, 0, b'O', from],
        to: vec![0, 0, b'O', to],
        limit: None,
        keys_only: true,
    }
}

fn span(from: u8, to: u8) -> Span {
    kotoba_transaction::message::span_of(&scan(from, to))
}

#[test]
fn the_pages_of_a_scan_make_one_span_that_ends_where_the_reading_ended() {
    let mut set = ReadSet::default();
    set.add(scan(0, 9), &page([scan(0, 9)]));
    assert_eq!(set.spans(), []);
    set.add(scan(0, 9), &page([scan(3, 9)]));
    set.add(scan(3, 9), &page([scan(5, 9)]));
    assert_eq!(set.spans(), [span(0, 5)]);
    set.add(scan(5, 9), &page([]));
    assert_eq!(set.spans(), [span(0, 9)]);
}

#[test]
fn a_scan_of_slots_covers_once_each_key_that_is_not_left_to_read() {
    let slot = |number| Slot::new(number).unwrap();
    let ids = Vec::from_iter((0..60).map(|n| EntityId::for_node_in(slot(n / 6), n.into())));
    let keys = Vec::from_iter(ids.iter().map(|id| key::label("A", *id)));
    let has = |scan: &SlotScan, key: &Key| scan.ranges().any(|(from, to)| (from..to).contains(key));
    for seed in 0..100 {
        let mut random = StdRng::seed_from_u64(seed);
        let whole = SlotScan::everywhere(key::label_everywhere("A"), 1, true);
        let mut left = [(0, 4), (5, 9)]
            .map(|(first, last)| whole.within(slot(first), slot(last)).unwrap())
            .to_vec();
        let mut set = ReadSet::default();
        set.add(Read::ScanSlots(whole), &page(left.iter().cloned().map(Read::ScanSlots)));
        while !left.is_empty() {
            let asked = left.swap_remove(random.random_range(0..left.len()));
            let last = keys
                .iter()
                .filter(|key| has(&asked, key))
                .nth(random.random_range(0..15));
            let rest = last.map(|key| asked.continued_after(key).unwrap());
            set.add(Read::ScanSlots(asked), &page(rest.clone().map(Read::ScanSlots)));
            left.extend(rest);
            let spans = set.spans();
            let covering = |key: &Key| spans.iter().filter(|span| span.contains(key)).count();
            for (id, key) in ids.iter().zip(&keys) {
                assert_eq!(
                    covering(key),
                    usize::from(!left.iter().any(|scan| has(scan, key))),
                    "seed {seed}"
                );
                assert_eq!(covering(&key::label("B", *id)), 0, "seed {seed}");
            }
        }
        assert_eq!(set.spans().len(), 1, "seed {seed}");
    }
}

#[test]
fn joined_spans_are_bounded_and_cover_every_key() {
    let keys = Vec::from_iter((0..3 * MAX_SPANS as u64).map(|sequence| key::node(EntityId::for_node(sequence))));
    let mut set = ReadSet::default();
    for key in &keys {
        set.add(Read::Get { key: key.clone() }, &Answer::Value(None));
    }
    let spans = set.spans();
    assert!(spans.len() <= MAX_SPANS);
    let covered = RangeSet::from_iter(spans.iter().flat_map(Span::ranges).map(|(from, to)| from..to));
    assert!(keys.iter().all(|key| covered.contains(key)));
    assert!(covered.iter().all(|range| slot_of(&range.start) == slot_of(&range.end)));
}

#[test]
fn a_write_locks_the_range_that_it_falls_into() {
    let mut set = ReadSet::default();
    set.add(scan(0, 3), &page([]));
    set.add(scan(5, 7), &page([]));
    let written = [1, 9].map(|last| vec![0, 0, b'O', last]);
    assert_eq!(
        set.locks_for_writing(&written).exclusive,
        [Span::Key(written[1].clone()), span(0, 3)]
    );
}

#[test]
fn pages_of_several_partitions_make_a_span_up_to_the_nearest_end_and_keys_beyond_it() {
    let within = |slot, scan| Read::Within {
        first: slot,
        last: slot,
        scan: Box::new(scan),
    };
    let key = |last: u8| vec![0, 0, b'O', last];
    let first_pages = Answer::Pairs {
        pairs: [1, 5].map(|last| (key(last).into(), Default::default())).into(),
        more: vec![within(Slot::FIRST, scan(6, 9)), within(Slot::LAST, scan(2, 9))],
    };
    let mut set = ReadSet::default();
    set.add(scan(0, 9), &first_pages);
    assert_eq!(set.spans(), [Span::Key(key(5)), span(0, 2)]);
    set.add(within(Slot::LAST, scan(2, 9)), &page([]));
    assert_eq!(set.spans(), [span(0, 9)]);
}

/// Returns a schema with a unique constraint, and the reads of a lookup that has found a node by it.
fn found_by_unique_value(reads_record: bool) -> (Schema, ReadSet) {
    let definition = Definition {
        kind: Kind::Unique,
        of_edges: false,
        label: "User".to_owned(),
        properties: vec!["id".to_owned()],
    };
    let mut schema = Schema::default();
    schema.create(Some("once"), &definition).unwrap();
    schema.set_state(1, State::Online);
    let (mut set, node) = (ReadSet::default(), EntityId::for_node(1));
    let marker = key::index::marker(Slot::FIRST, 1);
    set.add(Read::Get { key: marker }, &page([]));
    for value in [1, 2] {
        let (from, to) = (value_of(value), key::end_of(&value_of(value)));
        let (limit, keys_only) = (None, false);
        set.add(
            Read::Scan {
                from,
                to,
                limit,
                keys_only,
            },
            &page([]),
        );
    }
    let (index, value) = (1, value_of(1));
    set.add_holders(vec![UniqueHolder { index, value, node }]);
    if reads_record {
        set.add(Read::Get { key: key::node(node) }, &page([]));
    }
    (schema, set)
}

fn value_of(number: u8) -> Key {
    vec![0, number, b'U', 0, 0, 0, 1, number]
}

#[test]
fn a_unique_lookup_is_refreshed_unless_its_record_is_checked_and_its_constraint_is_enforced() {
    let entries = |number| span_of(value_of(number)..key::end_of(&value_of(number)));
    let (mut schema, mut set) = found_by_unique_value(true);
    let record = Span::Key(key::node(EntityId::for_node(1)));
    assert_eq!(set.spans_to_refresh(&schema), [record, entries(2)]);

    let (_, mut without_record) = found_by_unique_value(false);
    assert_eq!(without_record.spans_to_refresh(&schema), [entries(1), entries(2)]);

    schema.drop("once", true).unwrap();
    assert_eq!(set.spans_to_refresh(&schema), set.spans());
}
