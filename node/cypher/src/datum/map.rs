//! A map as two sorted lists. The maps that one expression makes for a batch share the list of their keys.

use std::iter::Zip;
use std::sync::Arc;
use std::{fmt, mem, slice, vec};

use super::Datum;

#[derive(Clone, Default)]
pub struct Map {
    /// Invariant: these are ascending and distinct, and each has its value at the same position.
    keys: Arc<Vec<String>>,
    values: Vec<Datum>,
}

/// The keys of a map expression.
pub struct MapShape {
    keys: Arc<Vec<String>>,
    /// For each key, the position of its last occurrence in the expression.
    positions: Vec<usize>,
}

/// Sorts entries by their keys, and keeps the last one of each key.
fn sorted<T>(entries: impl IntoIterator<Item = (String, T)>) -> (Arc<Vec<String>>, Vec<T>) {
    let mut entries = Vec::from_iter(entries);
    if !entries.is_sorted_by(|(one, _), (next, _)| one < next) {
        entries.reverse();
        entries.sort_by(|(one, _), (other, _)| one.cmp(other));
        entries.dedup_by(|(one, _), (other, _)| one == other);
    }
    let mut keys = Vec::with_capacity(entries.len());
    let mut values = Vec::with_capacity(entries.len());
    for (key, value) in entries {
        keys.push(key);
        values.push(value);
    }
    (Arc::new(keys), values)
}

impl MapShape {
    pub fn of<'a>(keys: impl Iterator<Item = &'a String>) -> Self {
        let (keys, positions) = sorted(keys.cloned().zip(0..));
        MapShape { keys, positions }
    }

    /// `value_at` gives the value for a position in the expression.
    pub fn map(&self, value_at: impl FnMut(usize) -> Datum) -> Map {
        Map {
            keys: self.keys.clone(),
            values: self.positions.iter().copied().map(value_at).collect(),
        }
    }
}

impl Map {
    pub fn new() -> Self {
        Map::default()
    }

    pub fn len(&self) -> usize {
        self.values.len()
    }

    pub fn is_empty(&self) -> bool {
        self.values.is_empty()
    }

    fn position(&self, key: &str) -> Result<usize, usize> {
        self.keys.binary_search_by(|own| own.as_str().cmp(key))
    }

    pub fn get(&self, key: &str) -> Option<&Datum> {
        Some(&self.values[self.position(key).ok()?])
    }

    pub fn keys(&self) -> slice::Iter<'_, String> {
        self.keys.iter()
    }

    pub fn values(&self) -> slice::Iter<'_, Datum> {
        self.values.iter()
    }

    pub fn iter(&self) -> Zip<slice::Iter<'_, String>, slice::Iter<'_, Datum>> {
        self.keys().zip(self.values())
    }

    /// This takes linear time. A large map is collected from its entries instead.
    pub fn insert(&mut self, key: String, value: Datum) {
        match self.position(&key) {
            Ok(position) => self.values[position] = value,
            Err(position) => {
                Arc::make_mut(&mut self.keys).insert(position, key);
                self.values.insert(position, value);
            }
        }
    }
}

impl fmt::Debug for Map {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self).finish()
    }
}

impl FromIterator<(String, Datum)> for Map {
    fn from_iter<I: IntoIterator<Item = (String, Datum)>>(entries: I) -> Self {
        let (keys, values) = sorted(entries);
        Map { keys, values }
    }
}

impl<const N: usize> From<[(String, Datum); N]> for Map {
    fn from(entries: [(String, Datum); N]) -> Self {
        Map::from_iter(entries)
    }
}

impl Extend<(String, Datum)> for Map {
    fn extend<I: IntoIterator<Item = (String, Datum)>>(&mut self, entries: I) {
        *self = mem::take(self).into_iter().chain(entries).collect();
    }
}

impl IntoIterator for Map {
    type Item = (String, Datum);
    type IntoIter = Zip<vec::IntoIter<String>, vec::IntoIter<Datum>>;

    fn into_iter(self) -> Self::IntoIter {
        Arc::unwrap_or_clone(self.keys).into_iter().zip(self.values)
    }
}

impl<'a> IntoIterator for &'a Map {
    type Item = (&'a String, &'a Datum);
    type IntoIter = Zip<slice::Iter<'a, String>, slice::Iter<'a, Datum>>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}
