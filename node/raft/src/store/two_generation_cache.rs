//! A map of what was used lately, bounded in bytes: what is not used while half of them are put goes.

use std::collections::HashMap;
use std::mem;

use foldhash::fast::RandomState;
use smallvec::SmallVec;

/// Most keys are short enough to lie in the map itself, where comparing them needs no further access to memory.
type Key = SmallVec<[u8; 48]>;
type Map<V> = HashMap<Key, Weighed<V>, RandomState>;

pub struct TwoGenerationCache<V> {
    /// Of those used lately, and of those before them.
    half_bytes: usize,
    now: Map<V>,
    now_bytes: usize,
    /// What is not used before `now` is full goes.
    before: Map<V>,
}

struct Weighed<V> {
    value: V,
    bytes: usize,
}

impl<V> TwoGenerationCache<V> {
    /// Keeps about so many bytes.
    pub fn new(bytes: usize) -> Self {
        TwoGenerationCache {
            half_bytes: bytes / 2,
            now: HashMap::default(),
            now_bytes: 0,
            before: HashMap::default(),
        }
    }

    /// Uses what is kept.
    pub fn read<T>(&mut self, key: &[u8], read: impl FnOnce(&V) -> T) -> Option<T> {
        if let Some(found) = self.now.get(key) {
            return Some(read(&found.value));
        }
        let (key, found) = self.before.remove_entry(key)?;
        let answer = read(&found.value);
        self.insert(key, found.value, found.bytes);
        Some(answer)
    }

    /// Keeps a value that takes so many bytes, its key and place among them.
    pub fn put(&mut self, key: &[u8], value: V, bytes: usize) {
        self.insert(Key::from_slice(key), value, bytes);
    }

    fn insert(&mut self, key: Key, value: V, bytes: usize) {
        if self.now_bytes + bytes > self.half_bytes {
            self.before = mem::take(&mut self.now);
            self.now_bytes = 0;
        }
        self.now_bytes += bytes;
        if let Some(replaced) = self.now.insert(key, Weighed { value, bytes }) {
            self.now_bytes -= replaced.bytes;
        }
    }

    pub fn retain(&mut self, mut stays: impl FnMut(&[u8], &V) -> bool) {
        for map in [&mut self.now, &mut self.before] {
            map.retain(|key, weighed| stays(key, &weighed.value));
        }
        self.now_bytes = self.now.values().map(|weighed| weighed.bytes).sum();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_kept_is_bounded_and_what_is_used_stays() {
        let bytes = 20_000;
        let mut recent = TwoGenerationCache::new(bytes);
        for number in 0..1_000_u32 {
            recent.put(&number.to_be_bytes(), number, 100);
            assert_eq!(
                recent.read(&[0; 4], |kept| *kept),
                Some(0),
                "the first is used all the time: {number}"
            );
        }
        let sum = |map: &Map<u32>| map.values().map(|weighed| weighed.bytes).sum::<usize>();
        assert_eq!(sum(&recent.now), recent.now_bytes);
        assert!(sum(&recent.now) + sum(&recent.before) <= bytes);
        assert!(recent.now.len() + recent.before.len() > 100);
        recent.retain(|_, number| *number == 0);
        assert_eq!((recent.now_bytes, recent.read(&[0; 4], |kept| *kept)), (100, Some(0)));
        recent.put(&[0; 4], 1, 50);
        assert_eq!((recent.now_bytes, recent.read(&[0; 4], |kept| *kept)), (50, Some(1)));
    }
}
