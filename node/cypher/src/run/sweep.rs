//! Reads the edges of many nodes, so that all nodes share the rounds that they need.

use std::collections::VecDeque;

use kotoba_graph::id::EntityId;
use kotoba_graph::local::PREFETCHED_NODES;

use super::adjacency::Adjacency;
use super::context::Context;
use super::edge_pattern::EdgePattern;
use super::join::join;
use super::local::Section;
use super::packed_edge::PackedEdge;
use crate::error::Result;

/// The nodes whose edges are being read.
pub struct Frontier<T> {
    /// Each node comes with a value of the caller.
    open: VecDeque<(T, Adjacency)>,
}

impl<T> Default for Frontier<T> {
    fn default() -> Self {
        Frontier { open: VecDeque::new() }
    }
}

impl<T: Send> Frontier<T> {
    pub fn len(&self) -> usize {
        self.open.len()
    }

    pub fn is_empty(&self) -> bool {
        self.open.is_empty()
    }

    pub fn push(&mut self, tag: T, adjacency: Adjacency) {
        self.open.push_back((tag, adjacency));
    }

    pub fn front(&mut self) -> Option<&mut (T, Adjacency)> {
        self.open.front_mut()
    }

    pub fn pop(&mut self) {
        self.open.pop_front();
    }

    pub fn must_read(&self) -> bool {
        self.open.front().is_some_and(|(_, adjacency)| adjacency.must_read())
    }

    /// Reads about `size` edges in all, and at least a page for each node that waits for one.
    pub async fn read(&mut self, context: &Context, size: usize) -> Result<()> {
        let all = self.open.iter_mut().map(|(_, adjacency)| adjacency);
        let waiting = Vec::from_iter(all.filter(|adjacency| adjacency.has_unread()));
        let share = size / waiting.len().max(1);
        let counts = join(waiting.into_iter().map(|adjacency| adjacency.read(context, share))).await?;
        context
            .meter
            .check(counts.into_iter().sum::<usize>() * size_of::<PackedEdge>())
    }
}

/// Walks all edges of some nodes, in the order of the nodes.
pub struct Sweep<'a> {
    context: &'a Context,
    pattern: EdgePattern<'a>,
    waiting: std::vec::IntoIter<EntityId>,
    opened: usize,
    frontier: Frontier<usize>,
}

/// An edge, with the position of the node from which it was reached and with that node.
#[derive(Clone, Copy)]
pub struct Swept {
    pub position: usize,
    pub from: EntityId,
    pub edge: PackedEdge,
}

impl Swept {
    pub fn to(&self) -> EntityId {
        self.edge.other_end(self.from)
    }
}

impl<'a> Sweep<'a> {
    pub fn new(context: &'a Context, pattern: EdgePattern<'a>, nodes: Vec<EntityId>) -> Self {
        Sweep {
            context,
            pattern,
            waiting: nodes.into_iter(),
            opened: 0,
            frontier: Frontier::default(),
        }
    }

    pub fn is_done(&self) -> bool {
        self.frontier.is_empty() && self.waiting.len() == 0
    }

    /// Returns at most so many edges. There may be none although the sweep is not done.
    pub async fn page(&mut self, size: usize) -> Result<Vec<Swept>> {
        let context = self.context;
        let mut found = Vec::new();
        context.locally(|section| self.fill(section, size, &mut found)).await;
        if found.is_empty() && self.frontier.must_read() {
            self.frontier.read(context, 4 * size).await?;
            context.locally(|section| self.fill(section, size, &mut found)).await;
        }
        Ok(found)
    }

    fn fill(&mut self, section: &mut Section, size: usize, found: &mut Vec<Swept>) {
        while found.len() < size && !section.is_spent() {
            if self.frontier.is_empty() || self.frontier.must_read() {
                let has_room = self.frontier.len() < size.min(self.context.batch_rows());
                if has_room && self.opened.is_multiple_of(PREFETCHED_NODES) {
                    let waiting = self.waiting.as_slice();
                    self.pattern
                        .prefetch(section, &waiting[..waiting.len().min(PREFETCHED_NODES)]);
                }
                let Some(node) = has_room.then(|| self.waiting.next()).flatten() else {
                    return;
                };
                self.frontier.push(
                    self.opened,
                    Adjacency::open(self.context, section, &self.pattern, node, None),
                );
                self.opened += 1;
            } else if let Some((position, adjacency)) = self.frontier.front() {
                let (position, from) = (*position, adjacency.node());
                adjacency.drain(self.context, section, size - found.len(), |edge| {
                    found.push(Swept { position, from, edge });
                });
                if adjacency.is_done() {
                    self.frontier.pop();
                }
            }
        }
    }
}
