//! A priority queue of nodes in which a key can be lowered. Unlike a queue with stale entries, it needs memory only by node.

use crate::{NO_NODE, Node};

const CHILDREN: usize = 4;

pub(crate) struct NodeHeap {
    entries: Vec<(f64, Node)>,
    positions: Vec<u32>,
}

impl NodeHeap {
    pub const BYTES_OF_A_NODE: usize = 20;

    pub fn new(nodes: usize) -> Self {
        NodeHeap {
            entries: Vec::with_capacity(nodes),
            positions: vec![NO_NODE; nodes],
        }
    }

    /// Adds a node. If the node is in the queue already, the new key must not be greater.
    #[inline]
    pub fn lower(&mut self, node: Node, key: f64) {
        let mut position = self.positions[node as usize] as usize;
        if position == NO_NODE as usize {
            position = self.entries.len();
            self.entries.push((key, node));
        }
        while position > 0 {
            let parent = (position - 1) / CHILDREN;
            if self.entries[parent].0 <= key {
                break;
            }
            self.put(position, self.entries[parent]);
            position = parent;
        }
        self.put(position, (key, node));
    }

    /// Removes a node with the least key.
    #[inline]
    pub fn pop(&mut self) -> Option<Node> {
        let last = self.entries.pop()?;
        let (_, first) = self.entries.first().copied().unwrap_or(last);
        if !self.entries.is_empty() {
            self.sink(last);
        }
        self.positions[first as usize] = NO_NODE;
        Some(first)
    }

    /// The queue is empty when all nodes have been taken. They come in no particular order.
    pub fn drain(&mut self) -> impl Iterator<Item = Node> {
        self.entries.drain(..).map(|(_, node)| {
            self.positions[node as usize] = NO_NODE;
            node
        })
    }

    fn sink(&mut self, entry: (f64, Node)) {
        let mut position = 0;
        while position * CHILDREN + 1 < self.entries.len() {
            let first = position * CHILDREN + 1;
            let mut least = first;
            for child in first + 1..self.entries.len().min(first + CHILDREN) {
                if self.entries[child].0 < self.entries[least].0 {
                    least = child;
                }
            }
            if entry.0 <= self.entries[least].0 {
                break;
            }
            self.put(position, self.entries[least]);
            position = least;
        }
        self.put(position, entry);
    }

    #[inline]
    fn put(&mut self, position: usize, entry: (f64, Node)) {
        self.entries[position] = entry;
        self.positions[entry.1 as usize] = position as u32;
    }
}
