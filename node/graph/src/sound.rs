//! Whether what is stored is what was written: a record says by its content id what it has to be.

use crate::block::{edge_block_in_place, node_block_in_place};
use crate::cid::VersionCid;
use crate::key::{self, Key};
use crate::large_values::{self, LeanRecord, LoadedLocator};
use crate::read::Error;
use crate::record::{self, Locator, RecordRef};

/// Compares a stored pair with what was written, as far as that can be told from the pair alone.
///
/// Records are compared with their content ids, which cover the ids, types and ends in their keys, too. Other values only have to
/// be readable: they carry no content id. Records of format 3 are among those, and the checksums of their files cover them.
pub fn check(key: &[u8], value: &[u8]) -> Result<(), Error> {
    let of_record = |source| Error::record(key, source);
    match Key::decode(key) {
        Ok(Key::Node(id)) => {
            let record = RecordRef::of_node(value).map_err(of_record)?;
            let block = || node_block_in_place(id, record.labels.iter().copied(), &record.properties);
            same(record.stored_cid, block).map_err(of_record)
        }
        Ok(Key::Out {
            source,
            edge_type,
            target,
            edge,
        }) => {
            let record = RecordRef::of_edge(value).map_err(of_record)?;
            let block = || edge_block_in_place(edge, &edge_type, source, target, &record.properties);
            same(record.stored_cid, block).map_err(of_record)
        }
        Ok(Key::Locator(edge)) => {
            let locator = Locator::decode(value).map_err(of_record)?;
            // An edge lives beside its source.
            match locator.source.slot() == edge.slot() {
                true => Ok(()),
                false => Err(of_record(record::Error::Content)),
            }
        }
        Ok(Key::In { .. } | Key::Label { .. } | Key::Receipt { .. }) | Err(key::Error::UnknownKind(_)) => Ok(()),
        Err(error) => Err(error.into()),
    }
}

/// Does the same for a pair as it lies in the store. Unlike an answer, that can be a lean record or a large value.
pub fn check_stored(key: &[u8], value: &[u8]) -> Result<(), Error> {
    let checked = if key::is_large_value(key) {
        large_values::check_value(value)
    } else if large_values::is_stored_lean(value) && key::is_record(key) {
        let is_right = |record: LeanRecord| large_values::is_lean(value) && record.is_of_edge == key::is_out_half(key);
        LeanRecord::at(key, value).and_then(|record| is_right(record).then_some(()).ok_or(record::Error::Content))
    } else if large_values::is_lean(value) && key::is_locator(key) {
        let check_values = |loaded: LoadedLocator| {
            loaded
                .values
                .iter()
                .try_for_each(|value| large_values::check_value(value))
        };
        LoadedLocator::of(value).and_then(check_values)
    } else {
        return check(key, value);
    };
    checked.map_err(|source| Error::record(key, source))
}

fn same(stored: Option<VersionCid>, block: impl FnOnce() -> Vec<u8>) -> Result<(), record::Error> {
    match stored.is_none_or(|stored| VersionCid::of_block(&block()) == stored) {
        true => Ok(()),
        false => Err(record::Error::Content),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::id::EntityId;
    use crate::record::{EdgeRecord, NodeRecord};
    use crate::value::{Properties, Value};

    fn properties() -> Properties {
        let nested = Properties::from([("$".to_owned(), Value::from(1.5)), ("aa".to_owned(), Value::from("x"))]);
        Properties::from([
            ("city".to_owned(), Value::from("Bern")),
            ("a".to_owned(), Value::List(vec![Value::Null, Value::Map(nested)])),
            ("raw".to_owned(), Value::Bytes(vec![1, 2, 3])),
        ])
    }

    /// A pair of each kind that has a record or a locator.
    fn pairs() -> Vec<(Vec<u8>, Vec<u8>)> {
        let (node, other) = (EntityId::for_node(1), EntityId::for_node(2));
        let labels = BTreeSet::from(["Person".to_owned(), "City".to_owned()]);
        let record = NodeRecord::new(node, labels, properties()).unwrap();
        let edge = EntityId::for_edge(3, node.slot());
        let locator = Locator {
            edge_type: "KNOWS".to_owned(),
            source: node,
            target: other,
        };
        let of_edge = EdgeRecord::new(edge, &locator, properties()).unwrap();
        vec![
            (key::node(node), record.encode()),
            (locator.out_half(edge), of_edge.encode()),
            (key::locator(edge), locator.encode()),
        ]
    }

    #[test]
    fn what_was_written_is_sound_and_no_other_byte_of_a_record_is() {
        for (key, value) in pairs() {
            check(&key, &value).unwrap();
            let is_record = !matches!(Key::decode(&key), Ok(Key::Locator(_)));
            for at in (0..value.len()).filter(|_| is_record) {
                let mut damaged = value.clone();
                damaged[at] ^= 1;
                assert!(check(&key, &damaged).is_err(), "byte {at} of {}", key::printable(&key));
            }
            for length in 0..value.len() {
                assert!(check(&key, &value[..length]).is_err(), "cut to {length}");
            }
        }
    }

    #[test]
    fn a_record_under_another_key_is_not_sound() {
        let of = |number| key::node(EntityId::for_node(number));
        let (_, value) = pairs().remove(0);
        assert!(check(&of(2), &value).is_err());
    }

    #[test]
    fn keys_of_newer_kinds_are_left_alone() {
        check(&[0, 0, b'~', 1], b"whatever").unwrap();
    }
}
