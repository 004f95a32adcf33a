//! Decides whether a node that is nearer to the start than the least length of a pattern is the end of a longer trail.
//!
//! The search runs backward over the edges that the breadth-first search has seen. It tries each trail of the least length. The
//! rest of the way to the start is then a shortest path that avoids the edges of this trail.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use kotoba_graph::id::EntityId;

use crate::hashed::{HashMap, HashSet};
use crate::run::context::Context;
use crate::syntax::tree::Length;

/// An edge, as seen from the node that it leads to.
#[derive(Clone, Copy)]
pub struct Arrival {
    pub edge: EntityId,
    pub from: EntityId,
    /// The distance of `from` from the start.
    pub distance: usize,
}

pub struct NearEnds {
    length: Length,
    /// The arrivals at a node are in the order of their distances.
    arrivals: HashMap<EntityId, Vec<Arrival>>,
    count: usize,
}

impl NearEnds {
    pub fn new(length: Length) -> Self {
        NearEnds {
            length,
            arrivals: HashMap::default(),
            count: 0,
        }
    }

    pub fn add(&mut self, to: EntityId, arrival: Arrival) {
        self.arrivals.entry(to).or_default().push(arrival);
        self.count += 1;
    }

    /// A growing list has up to twice the room that it needs.
    pub fn bytes(&self) -> usize {
        2 * (self.count * size_of::<Arrival>() + self.arrivals.len() * size_of::<(EntityId, Vec<Arrival>)>())
    }

    /// Returns the arrivals at a node from which a trail can reach the start, if it has so many edges after the node.
    fn usable(&self, node: EntityId, later_edges: usize) -> &[Arrival] {
        let all = self.arrivals.get(&node).map_or(&[][..], Vec::as_slice);
        &all[..all.partition_point(|arrival| arrival.distance + 1 + later_edges <= self.length.max)]
    }

    pub async fn is_end(&self, context: &Context, node: EntityId) -> bool {
        let mut used = Vec::new();
        let mut untried = vec![self.usable(node, 0).iter()];
        while let Some(arrivals) = untried.last_mut() {
            context.work(1).await;
            let Some(arrival) = arrivals.find(|arrival| !used.contains(&arrival.edge)) else {
                untried.pop();
                used.pop();
                continue;
            };
            used.push(arrival.edge);
            if used.len() < self.length.min {
                untried.push(self.usable(arrival.from, used.len()).iter());
            } else if self.reaches_start(context, *arrival, &used).await {
                return true;
            } else {
                used.pop();
            }
        }
        false
    }

    /// This is the algorithm A*. The distances are exact unless the shortest path needs one of the used edges.
    async fn reaches_start(&self, context: &Context, last: Arrival, used: &[EntityId]) -> bool {
        let entry =
            |arrival: &Arrival, edges: usize| Reverse((edges + arrival.distance, arrival.distance, arrival.from));
        let mut open = BinaryHeap::from([entry(&last, used.len())]);
        let mut settled = HashSet::default();
        while let Some(Reverse((total, distance, node))) = open.pop() {
            if distance == 0 {
                return true;
            }
            if settled.insert(node) {
                let edges = total - distance;
                let arrivals = self.usable(node, edges);
                context.work(1 + arrivals.len() / 2).await;
                let unused = arrivals.iter().filter(|arrival| !used.contains(&arrival.edge));
                open.extend(unused.map(|arrival| entry(arrival, edges + 1)));
            }
        }
        false
    }
}
