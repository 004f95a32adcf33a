use std::collections::BTreeMap;

use proptest::prelude::*;

use super::*;
use crate::id::EntityId;
use crate::key;
use crate::operation::Write;
use crate::record::NodeRecord;
use crate::value::Value;

fn record(labels: &[&str], number: i64) -> Vec<u8> {
    let labels = labels.iter().map(|label| (*label).to_owned()).collect();
    let properties = [("number".to_owned(), Value::Integer(number))].into();
    NodeRecord::new(EntityId::for_node(1), labels, properties)
        .unwrap()
        .encode()
}

fn batch(states: &[Option<&[u8]>]) -> Batch {
    let (key, mut changes) = (key::node(EntityId::for_node(1)), Vec::new());
    for (commit_ts, pair) in (1..).zip(states.windows(2)) {
        let change = RawChange {
            commit_ts,
            key: &key,
            before: digest_of(&key, pair[0]).unwrap(),
            after: pair[1],
        };
        change.put(&mut changes);
    }
    Batch {
        through: states.len() as u64,
        changes,
        ..Batch::default()
    }
}

#[test]
fn the_changes_of_one_record_come_to_one_write_with_its_labels() {
    let (first, second, third) = (record(&["A", "B"], 1), record(&["C"], 2), record(&["B", "D"], 3));
    let batch = batch(&[None, Some(&first), Some(&second), Some(&third)]);
    let (id, mut writes) = (EntityId::for_node(1), BTreeMap::new());
    let net = net_changes(&batch, 1).unwrap();
    let change = net[key::node(id).as_slice()];
    change.add_writes(&key::node(id), Some(&first), &mut writes).unwrap();
    let expected = [
        (key::node(id), Write::Put(third.clone())),
        (key::label("A", id), Write::Delete),
        (key::label("D", id), Write::Put(Vec::new())),
    ];
    assert_eq!(writes, expected.into());
    let differing = change.add_writes(&key::node(id), Some(&second), &mut writes);
    assert!(
        differing
            .unwrap_err()
            .to_string()
            .starts_with(&format!("node {} is not", id.to_short()))
    );
}

#[test]
fn a_damaged_record_and_a_change_outside_its_batch_are_refused() {
    let mut damaged = record(&["A"], 1);
    *damaged.last_mut().unwrap() ^= 1;
    assert!(matches!(
        net_changes(&batch(&[None, Some(&damaged)]), 0),
        Err(ReplayError::Damaged(_))
    ));
    let outside = Batch {
        from: 1,
        ..batch(&[None, Some(&record(&["A"], 1))])
    };
    assert!(matches!(net_changes(&outside, 0), Err(ReplayError::Batch(_))));
}

#[test]
fn a_moment_is_a_timestamp_a_bookmark_or_a_time_with_an_offset() {
    assert_eq!("94".parse(), Ok(Moment::Timestamp(94)));
    assert_eq!("kotoba:94".parse(), Ok(Moment::Timestamp(94)));
    assert_eq!("1970-01-01 01:00:02.5+01:00".parse(), Ok(Moment::Time(2_500)));
    assert_eq!(time_text(2_500).parse(), Ok(Moment::Time(2_500)));
    assert!("2027-01-14T09:30:00".parse::<Moment>().unwrap_err().contains("offset"));
}

proptest! {
    #[test]
    fn a_position_is_read_only_whole_and_by_its_cluster(
        timestamp: u64,
        inside: Option<(u64, Vec<u8>)>,
        cut: prop::sample::Index,
    ) {
        let position = Position { timestamp, inside };
        let text = position.to_text("one");
        prop_assert_eq!(Position::parse(&text, "one"), Ok(position));
        prop_assert_eq!(Position::parse(&text, "other"), Err(PositionError::OtherCluster));
        prop_assert_eq!(Position::parse(&text[..cut.index(text.len())], "one"), Err(PositionError::Malformed));
    }

    #[test]
    fn no_bytes_make_a_batch_panic(bytes: Vec<u8>) {
        let _ = Batch::decode(&bytes);
        let _ = net_changes(&Batch { through: u64::MAX, changes: bytes, ..Batch::default() }, 0);
    }
}
