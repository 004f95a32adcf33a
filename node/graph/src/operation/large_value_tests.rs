//! A commit stores large values beside their record, and a reader gets the same node back.

use std::collections::{BTreeMap, BTreeSet};

use proptest::prelude::*;

use super::{Mutation, Write};
use crate::block::node_block;
use crate::id::EntityId;
use crate::key::{self, printable};
use crate::large_values::{LeanRecord, bare_locator, encode_node, is_lean, is_worth_separating, keep_unchanged};
use crate::record::{EdgeRecord, Error, Format, Locator, NodeRecord, RecordRef, content_id, with_content_id};
use crate::value::{Properties, Value};
use crate::{limits, pick, sound};

type Store = BTreeMap<Vec<u8>, Vec<u8>>;

fn id() -> EntityId {
    EntityId::for_node(1)
}

fn labels() -> BTreeSet<String> {
    BTreeSet::from(["Chunk".to_owned()])
}

fn plain(properties: &Properties) -> NodeRecord {
    NodeRecord::new(id(), labels(), properties.clone()).unwrap()
}

/// Commits a record of the node, and returns what was written.
fn commit(store: &mut Store, replaced: Option<Vec<u8>>, record: Option<Vec<u8>>, format: Format) -> Mutation {
    let mut mutation = Mutation::default();
    let write = record.map_or(Write::Delete, Write::Put);
    mutation.writes.insert(key::node(id()), write);
    mutation.note_replaced(key::node(id()), replaced.map(Into::into).as_ref());
    mutation.convert(format).unwrap();
    for (key, write) in &mutation.writes {
        match write.value() {
            Some(value) => store.insert(key.clone(), value.clone()),
            None => store.remove(key),
        };
    }
    mutation
}

fn stored(store: &Store) -> Option<Vec<u8>> {
    store.get(&key::node(id())).cloned()
}

fn whole(store: &Store) -> Option<Vec<u8>> {
    let record = stored(store)?;
    if !is_lean(&record) {
        return Some(record);
    }
    let lean = LeanRecord::of(&record).unwrap();
    let values = Vec::from_iter(lean.value_keys(&key::node(id())).iter().map(|key| &store[key]));
    Some(lean.join(&values).unwrap())
}

/// Sets a property as a statement does that has read the lean record.
fn set_in_lean(record: &[u8], name: &str, value: Value) -> Result<Vec<u8>, limits::Error> {
    let mut lean = LeanRecord::of(record).unwrap();
    let mut properties = Properties::from(&lean.properties);
    properties.insert(name.to_owned(), value);
    keep_unchanged(&mut lean.references, &mut properties);
    encode_node(id(), &labels(), properties, lean.references)
}

fn store_with(properties: impl IntoIterator<Item = (&'static str, Value)>) -> Store {
    let properties = Properties::from_iter(properties.into_iter().map(|(name, value)| (name.to_owned(), value)));
    let mut store = Store::new();
    commit(&mut store, None, Some(plain(&properties).encode()), Format::Lean);
    store
}

#[test]
fn format_4_is_frozen() {
    let store = store_with([("a", Value::Bytes(vec![7; 1_022])), ("b", Value::from(1))]);
    let encoded = [&[5, 0xfe, 7][..], &[7; 1_022]].concat();
    let digest = &printable(blake3::hash(&encoded).as_bytes())[..32];
    let node = printable(&key::node(id()));
    let expected = [
        (node.clone(), format!("0401054368756e6b01016202020101618308{digest}")),
        (
            format!("{}56{}610001", &node[..4], &node[6..]),
            format!("{digest}{}", printable(&encoded)),
        ),
    ];
    let found = store.iter().map(|(key, value)| (printable(key), printable(value)));
    assert_eq!(Vec::from_iter(found), expected);
    assert_eq!(store_with([("a", Value::Bytes(vec![7; 1_021]))]).len(), 1);
}

#[test]
fn format_6_is_frozen() {
    let locator = Locator {
        edge_type: "T".to_owned(),
        source: id(),
        target: id(),
    };
    let edge = EntityId::for_edge(2, id().slot());
    let properties = [
        ("a".to_owned(), Value::Bytes(vec![7; 1_022])),
        ("b".to_owned(), Value::from(1)),
    ];
    let record = EdgeRecord::new(edge, &locator, properties.into()).unwrap();
    let mut mutation = Mutation::default();
    mutation
        .writes
        .insert(locator.out_half(edge), Write::Create(record.encode()));
    mutation.convert(Format::Lean).unwrap();
    let [lean, loaded] = [locator.out_half(edge), key::locator(edge)].map(|key| mutation.writes[&key].value().unwrap());

    let encoded = [&[5, 0xfe, 7][..], &[7; 1_022]].concat();
    let digest = &printable(blake3::hash(&encoded).as_bytes())[..32];
    assert_eq!(printable(lean), format!("0601016202020101618308{digest}"));
    let (fields, encoded) = (printable(&locator.encode()[1..]), printable(&encoded));
    assert_eq!(printable(loaded), format!("06{fields}019108{digest}{encoded}"));

    let joined = LeanRecord::of(lean).unwrap().join(&[loaded]).unwrap();
    assert_eq!(EdgeRecord::decode(edge, &locator, &joined).unwrap(), record);
    assert_eq!(bare_locator(&key::locator(edge), loaded), Some(locator.encode()));
    assert!(matches!(pick::edge_property(lean, "a"), Err(Error::LargeValue)));
}

#[test]
fn a_reader_that_expects_a_whole_record_is_refused_a_lean_one() {
    let record = stored(&store_with([("a", Value::String("x".repeat(2_000)))])).unwrap();
    assert!(matches!(RecordRef::of_node(&record), Err(Error::LargeValue)));
    assert!(matches!(pick::node_property(&record, "a"), Err(Error::LargeValue)));
    assert_eq!(pick::node_property(&record, "b").unwrap(), None);
    assert!(sound::check(&key::node(id()), &record).is_err());
}

#[test]
fn a_damaged_value_and_that_of_another_version_are_refused() {
    let [one, other] = ["x", "y"].map(|text| store_with([("a", Value::String(text.repeat(2_000)))]));
    let (key, value) = other.last_key_value().unwrap();
    let record = stored(&one).unwrap();
    let lean = LeanRecord::of(&record).unwrap();
    assert!(lean.join(&[value]).is_err());
    assert!(lean.join_from(&whole(&other).unwrap()).is_err());
    let mut damaged = value.clone();
    damaged[100] ^= 1;
    assert!(sound::check_stored(key, &damaged).is_err());
}

#[test]
fn setting_a_large_value_that_is_there_changes_nothing() {
    let embedding = Value::List(vec![Value::Float(0.1); 300]);
    let record = stored(&store_with([("a", embedding.clone())])).unwrap();
    assert_eq!(set_in_lean(&record, "a", embedding).unwrap(), record);
}

#[test]
fn the_values_beside_a_record_count_towards_the_size_of_its_node() {
    let properties = Properties::from([("a".to_owned(), Value::Bytes(vec![0; 600_000]))]);
    let room = limits::MAX_ENTITY_BYTES - node_block(id(), &labels(), &properties).len();
    let record = stored(&store_with([("a", properties["a"].clone())])).unwrap();
    // The name and the head of the new value take seven bytes.
    set_in_lean(&record, "b", Value::Bytes(vec![0; room - 7])).unwrap();
    let refused = set_in_lean(&record, "b", Value::Bytes(vec![0; room - 6]));
    assert_eq!(refused, Err(limits::Error::Entity(limits::MAX_ENTITY_BYTES + 1)));
}

fn value() -> impl Strategy<Value = Value> {
    let floats = |(length, element)| Value::List(vec![Value::Float(element); length]);
    prop_oneof![
        Just(Value::Null),
        (0..3_i64).prop_map(Value::Integer),
        (1_020..1_024_usize).prop_map(|length| Value::String("x".repeat(length))),
        (
            prop::sample::select(&[20, 200, 400][..]),
            prop::sample::select(&[0.5, 0.1][..])
        )
            .prop_map(floats),
    ]
}

proptest! {
    /// A member whose catalogue lags writes an older format, and may meet lean records all the same.
    #[test]
    fn any_writes_leave_the_whole_node_and_no_other_value(
        steps in prop::collection::vec(("[abc]", value(), any::<bool>(), prop::bool::weighted(0.8)), 1..12),
    ) {
        let (mut store, mut properties) = (Store::new(), Properties::new());
        for (name, value, reads_lean, knows_level) in steps {
            let format = if knows_level { Format::Lean } else { Format::Packed };
            let was_lean = stored(&store).is_some_and(|record| is_lean(&record));
            let is_unchanged = properties.insert(name.clone(), value.clone()) == Some(value.clone());
            let (replaced, record) = match stored(&store).filter(|_| reads_lean && was_lean) {
                Some(lean) => (Some(lean.clone()), set_in_lean(&lean, &name, value).unwrap()),
                None => (whole(&store), plain(&properties).encode()),
            };
            let written = commit(&mut store, replaced, Some(record), format).writes.len();
            prop_assert!(!was_lean || written <= 1 + usize::from(!is_unchanged));

            let (key, expected, found) = (key::node(id()), plain(&properties), whole(&store).unwrap());
            prop_assert_eq!(&NodeRecord::decode(id(), &found).unwrap(), &expected);
            prop_assert_eq!(content_id(&key, &found).unwrap(), expected.cid);
            prop_assert!(with_content_id(&key, &found).unwrap()[0] <= 2);
            let record = stored(&store).unwrap();
            prop_assert_eq!(store.len(), 1 + LeanRecord::of(&record).unwrap().references.len());
            prop_assert!(!knows_level || !is_worth_separating(&key, &record));
            prop_assert!(knows_level || was_lean || store.len() == 1);
            for (key, value) in &store {
                sound::check_stored(key, value).unwrap();
            }
        }
        let replaced = whole(&store);
        commit(&mut store, replaced, None, Format::Lean);
        prop_assert_eq!(store, Store::new());
    }
}
