//! A table of blocks is compared with a plain map, also after its bytes were changed.

use std::collections::BTreeMap;
use std::ops::Bound;

use proptest::prelude::*;
use redb::{Database, ReadableDatabase, ReadableTable, TableDefinition};

use super::format::{BLOCK_BYTES, Checked};
use super::{BlockReader, pack, write_changes};
use crate::store::keys::PinnedKeys;
use crate::store::sorted::Content;

const KEYS: TableDefinition<&[u8], &[u8]> = TableDefinition::new("keys");

type Map = BTreeMap<Vec<u8>, Vec<u8>>;
type Changes = BTreeMap<Vec<u8>, Option<Vec<u8>>>;

struct Table {
    database: Database,
    stored: Content,
    uncompressed: Content,
}

impl Table {
    fn new() -> Self {
        let backend = redb::backends::InMemoryBackend::new();
        Table {
            database: Database::builder().create_with_backend(backend).unwrap(),
            stored: Content::default(),
            uncompressed: Content::default(),
        }
    }

    /// Stores these values as they are.
    fn of_blocks(blocks: &Map) -> Self {
        let table = Table::new();
        let write = table.database.begin_write().unwrap();
        let mut keys = write.open_table(KEYS).unwrap();
        for (key, block) in blocks {
            keys.insert(key.as_slice(), block.as_slice()).unwrap();
        }
        drop(keys);
        write.commit().unwrap();
        table
    }

    fn write(&mut self, changes: &Changes) -> Result<(), redb::Error> {
        let changes = Vec::from_iter(changes.iter().map(|(key, change)| (key.as_slice(), change.as_deref())));
        let write = self.database.begin_write()?;
        let mut keys = write.open_table(KEYS)?;
        write_changes(&mut keys, &mut self.stored, &mut self.uncompressed, &changes)?;
        drop(keys);
        Ok(write.commit()?)
    }

    fn pin(&self) -> PinnedKeys {
        let table = self.database.begin_read().unwrap().open_table(KEYS).unwrap();
        PinnedKeys::Blocks(BlockReader::new(table))
    }

    fn blocks(&self) -> Map {
        let table = self.database.begin_read().unwrap().open_table(KEYS).unwrap();
        let blocks = table.iter().unwrap().map(Result::unwrap);
        blocks
            .map(|(key, block)| (key.value().to_vec(), block.value().to_vec()))
            .collect()
    }
}

fn size_of_pairs(map: &Map) -> Content {
    let mut content = Content::default();
    map.iter().for_each(|(key, value)| content.add(key, value));
    content
}

fn scanned(keys: &PinnedKeys, from: &[u8], to: Bound<&[u8]>) -> Option<Vec<(Vec<u8>, Vec<u8>)>> {
    let pairs = keys.scan(from, to).ok()?;
    pairs
        .map(|pair| pair.ok().map(|(key, value)| (key.into(), value.into())))
        .collect()
}

/// Keys share prefixes and suffixes, and some are prefixes of others.
fn key() -> impl Strategy<Value = Vec<u8>> {
    prop::collection::vec(prop::sample::select(vec![0, 1, 2, u8::MAX]), 0..6)
}

fn changes() -> impl Strategy<Value = Changes> {
    let bytes = prop_oneof![8 => 0..60_usize, 2 => 200..1_100_usize, 1 => Just(5_000_usize)];
    let value =
        (bytes, 1..40_usize).prop_map(|(bytes, period)| Vec::from_iter((0..bytes).map(|at| (at % period) as u8)));
    prop::collection::btree_map(key(), prop::option::weighted(0.7, value), 0..150)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn the_blocks_hold_what_a_map_holds(
        checkpoints in prop::collection::vec(changes(), 1..6),
        ranges in prop::collection::vec((key(), key(), 0..30_usize), 20),
    ) {
        let (mut table, mut map) = (Table::new(), Map::new());
        for changes in checkpoints {
            table.write(&changes).unwrap();
            for (key, change) in changes {
                match change {
                    Some(value) => drop(map.insert(key, value)),
                    None => drop(map.remove(&key)),
                }
            }
            let keys = table.pin();
            prop_assert_eq!(scanned(&keys, &[], Bound::Unbounded), Some(Vec::from_iter(map.clone())));
            prop_assert_eq!(table.uncompressed, size_of_pairs(&map));
            prop_assert_eq!(table.stored, size_of_pairs(&table.blocks()));
            for (one, other, skipped) in &ranges {
                let (from, to) = (one.min(other), one.max(other));
                let expected = Vec::from_iter(map.range(from.clone()..to.clone()).map(|(key, value)| (key.clone(), value.clone())));
                let from_the_end = expected.iter().nth_back(*skipped).map(|(key, _)| key.clone());
                prop_assert_eq!(keys.nth_key_back(from, to, *skipped).unwrap().map(Vec::from), from_the_end);
                prop_assert_eq!(scanned(&keys, from, Bound::Excluded(to)), Some(expected));
                prop_assert_eq!(keys.get(one).unwrap().map(Vec::from), map.get(one).cloned());
            }
        }
    }
}

#[test]
fn format_4_is_frozen() {
    let pairs: [(&[u8], &[u8]); 2] = [(b"key1-ts", b"value"), (b"key22-ts", b"vault")];
    let stored = b"\0\x07\0\0\x05key1-tsvalue\x03\x02\x03\x02\x0322ult\0\xea\x1e\xcd\x48";
    assert_eq!(pack(&pairs), [(b"key22-ts".to_vec(), stored.to_vec())]);

    // Another version of the library may compress differently, but it must read this.
    let compressed = b"\xd7\x07\x00\x00\x8f\x00\x01\x00\x00\xd0\x0f\x6b\x07\x01\x00\xff\xff\xff\xff\xff\
        \xff\xff\xbe\x50\x07\x07\x07\x07\x07\x03\x80\x64\xf3\x88";
    let table = Table::of_blocks(&Map::from([(b"k".to_vec(), compressed.to_vec())]));
    assert_eq!(table.pin().get(b"k").unwrap().unwrap(), vec![7; 2_000]);
}

#[test]
fn single_inserts_leave_no_tiny_blocks() {
    let mut table = Table::new();
    for number in (0..300_u16).chain((300..600).rev()) {
        let value = blake3::hash(&number.to_be_bytes()).as_bytes().to_vec();
        table
            .write(&Changes::from([(number.to_be_bytes().to_vec(), Some(value))]))
            .unwrap();
    }
    for (key, block) in table.blocks() {
        assert!(
            (BLOCK_BYTES / 2..BLOCK_BYTES * 2).contains(&block.len()),
            "{}",
            block.len()
        );
        assert!(!Checked::new(&key, &block).unwrap().is_alone());
    }
}

/// Each case changes one bit of a block or of its key.
#[test]
fn damage_is_never_read_as_a_value_or_as_an_absent_key_and_is_never_written_again() {
    let value_of = |number: u8| vec![number; if number == 40 { 2_000 } else { 60 }];
    let pairs = Vec::from_iter((0..60).map(|number| (vec![4 * number], value_of(number))));
    let sound = Map::from_iter(pack(&pairs));
    assert!(sound.len() > 3);
    for (key, block) in &sound {
        let flips = (0..8)
            .map(|bit| (0, 1 << bit))
            .chain((1..=block.len()).step_by(17).map(|at| (at, 1)));
        for (at, bit) in flips {
            let mut bytes = [key.as_slice(), block].concat();
            bytes[at] ^= bit;
            // A changed key stays at its place in the page, which a map can imitate only while the order is the same.
            let position = sound.keys().position(|own| own == key).unwrap();
            let mut damaged = sound.clone();
            damaged.remove(key);
            damaged.insert(bytes[..1].to_vec(), bytes[1..].to_vec());
            if damaged.len() < sound.len() || damaged.keys().nth(position).unwrap() != &bytes[..1] {
                continue;
            }

            let mut table = Table::of_blocks(&damaged);
            let keys = table.pin();
            assert_eq!(scanned(&keys, &[], Bound::Unbounded), None);
            for (key, value) in &pairs {
                assert!(keys.get(key).map_or(true, |found| found.as_deref() == Some(value)));
            }
            let written = table.write(&Changes::from([(key.clone(), Some(vec![1]))]));
            assert!(matches!(written, Err(redb::Error::Corrupted(_))), "{written:?}");
        }
    }
}
