//! Priority queues that can be merged (Fredman, Sedgewick, Sleator and Tarjan, 1986).
//!
//! Each item stores the difference between its key and that of its parent, so all keys of a queue can be raised at once.

use crate::Cancelled;
use crate::job::Worker;

/// Items are numbered from zero. A queue is named by its item with the least key.
pub(super) type Item = usize;

/// The empty queue, and the end of a list of items.
pub(super) const NONE: Item = Item::MAX;

#[derive(Clone, Copy)]
struct Entry {
    key: f64,
    first_child: Item,
    next: Item,
    /// The sibling before this item, or else its parent.
    previous: Item,
}

pub(super) struct PairingHeaps {
    entries: Vec<Entry>,
}

impl Entry {
    const ALONE: Entry = Entry {
        key: 0.0,
        first_child: NONE,
        next: NONE,
        previous: NONE,
    };
}

impl PairingHeaps {
    pub const BYTES_OF_AN_ITEM: usize = size_of::<Entry>();

    pub fn new(items: usize) -> Self {
        PairingHeaps {
            entries: vec![Entry::ALONE; items],
        }
    }

    /// The least key of the empty queue is infinite.
    pub fn least_key(&self, queue: Item) -> f64 {
        self.entries.get(queue).map_or(f64::INFINITY, |entry| entry.key)
    }

    pub fn raise_keys(&mut self, queue: Item, amount: f64) {
        if let Some(entry) = self.entries.get_mut(queue) {
            entry.key += amount;
        }
    }

    /// Adds an item that is in no queue, and returns the new name of the queue.
    pub fn insert(&mut self, queue: Item, item: Item, key: f64) -> Item {
        self.entries[item] = Entry { key, ..Entry::ALONE };
        self.merge(queue, item)
    }

    /// Returns the name of the merged queue.
    pub fn merge(&mut self, left: Item, right: Item) -> Item {
        if left == NONE || right == NONE {
            return left.min(right);
        }
        let [parent, child] = if self.entries[left].key <= self.entries[right].key {
            [left, right]
        } else {
            [right, left]
        };
        self.entries[child].key -= self.entries[parent].key;
        self.entries[child].previous = parent;
        self.set_next(child, self.entries[parent].first_child);
        self.entries[parent].first_child = child;
        parent
    }

    /// Removes an item from its queue, and returns the new name of the queue.
    pub fn remove(&mut self, worker: &mut Worker, queue: Item, item: Item) -> Result<Item, Cancelled> {
        let removed = self.entries[item];
        let children = self.merge_siblings(worker, removed.first_child)?;
        self.raise_keys(children, removed.key);
        if item == queue {
            return Ok(children);
        }
        let mut replacement = removed.next;
        if children != NONE {
            self.set_next(children, removed.next);
            replacement = children;
        }
        if replacement != NONE {
            self.entries[replacement].previous = removed.previous;
        }
        let previous = &mut self.entries[removed.previous];
        if previous.first_child == item {
            previous.first_child = replacement;
        } else {
            previous.next = replacement;
        }
        Ok(queue)
    }

    fn set_next(&mut self, item: Item, next: Item) {
        self.entries[item].next = next;
        if next != NONE {
            self.entries[next].previous = item;
        }
    }

    /// Merges the siblings in pairs from the first to the last, and then the pairs from the last to the first.
    fn merge_siblings(&mut self, worker: &mut Worker, mut first: Item) -> Result<Item, Cancelled> {
        let mut pairs = NONE;
        while first != NONE {
            worker.spend(16)?;
            let second = self.entries[first].next;
            let rest = self.entries.get(second).map_or(NONE, |entry| entry.next);
            let pair = self.merge(first, second);
            self.entries[pair].next = pairs;
            pairs = pair;
            first = rest;
        }
        let mut queue = NONE;
        while pairs != NONE {
            worker.spend(8)?;
            let rest = self.entries[pairs].next;
            queue = self.merge(queue, pairs);
            pairs = rest;
        }
        Ok(queue)
    }
}
