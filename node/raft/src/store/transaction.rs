//! The store as a state machine sees it while it applies: what it writes is read back at once, and by no other reader until the
//! step is over.

use std::cell::RefCell;
use std::collections::BTreeSet;

use bytes::Bytes;
use kotoba_state::ids::Timestamp;
use kotoba_state::known_ranges::{KnownRange, RangeKind};
use kotoba_state::store::{Admit, Extract, Pairs, Read, Scope, StoreError, Write};

use super::layers::Layers;
use super::memtable::{Below, Change, Step};

/// A key and its value together: what fits a snapshot block, with room, within the largest message between members.
const MAX_PAIR_BYTES: usize = 12 << 20;

/// One step of a replica. It ends when it is published; a step that fails is the replica's last.
pub struct Transaction {
    layers: Layers,
    /// Keys that the file was asked for in vain. What is put there and deleted soon leaves nothing behind, however many keys its
    /// space has in the file.
    missing: RefCell<BTreeSet<Vec<u8>>>,
}

impl Transaction {
    /// The step after the one that is published.
    pub fn after(layers: &Layers) -> Self {
        Transaction {
            layers: layers.at(layers.step() + 1),
            missing: RefCell::default(),
        }
    }

    pub fn step(&self) -> Step {
        self.layers.step()
    }

    fn change(&self, key: &[u8], change: Change) {
        let below = match self.missing.borrow().contains(key) {
            true => Below::Nothing,
            false => Below::Unknown,
        };
        self.layers.put(key, change, below);
    }
}

impl Read for Transaction {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        let value = self.layers.get(key)?;
        if value.is_none() && self.layers.must_look_for(key) {
            self.missing.borrow_mut().insert(key.to_vec());
        }
        Ok(value)
    }

    fn scan<'a>(&'a self, from: &[u8], to: &[u8]) -> Result<Pairs<'a>, StoreError> {
        self.layers.scan(from, to)
    }

    fn extract(&self, scope: Scope, subject: &[u8]) -> Option<Extract> {
        self.layers.extract(scope, subject)
    }

    fn next_known_range(&self, kind: RangeKind, from: &[u8], to: &[u8], up_to: Timestamp) -> Option<KnownRange> {
        self.layers.next_known_range(kind, from, to, up_to)
    }

    fn keep_known_range(&self, kind: RangeKind, range: KnownRange) {
        self.layers.keep_known_range(kind, range);
    }

    fn keep_extract(&self, scope: Scope, subject: &[u8], extract: Extract, admit: Admit) -> bool {
        self.layers.keep_extract_of_step_before(scope, subject, extract, admit)
    }
}

fn check_size(key: &[u8], value: &[u8]) -> Result<(), StoreError> {
    let bytes = key.len() + value.len();
    if bytes > MAX_PAIR_BYTES {
        return Err(StoreError::new(format!(
            "a pair of {bytes} bytes is above the limit of {MAX_PAIR_BYTES}: no snapshot could carry it"
        )));
    }
    Ok(())
}

impl Write for Transaction {
    fn put_all(&mut self, pairs: &[(&[u8], Bytes)]) -> Result<(), StoreError> {
        pairs.iter().try_for_each(|(key, value)| check_size(key, value))?;
        self.layers.put_all(pairs);
        Ok(())
    }

    fn put(&mut self, key: &[u8], value: &[u8]) -> Result<(), StoreError> {
        check_size(key, value)?;
        self.change(key, Some(Bytes::copy_from_slice(value)));
        Ok(())
    }

    fn delete(&mut self, key: &[u8]) -> Result<(), StoreError> {
        self.change(key, None);
        Ok(())
    }
}
