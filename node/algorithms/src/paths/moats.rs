//! The forest from which a prize-collecting tree is cut (Goemans and Williamson, 1995).
//!
//! Each node begins as a cluster. A cluster grows a moat around itself until that has used up its prizes. A relationship joins
//! two clusters when the moats around its nodes are as wide as its weight.
//!
//! Each end of a relationship waits in the queue of its cluster until the moats have covered its share of the weight. The rest
//! is then shared out again, so that the whole growth takes nearly linear time (Hegde, Indyk and Schmidt, 2015).

use super::pairing_heaps::{Item, NONE, PairingHeaps};
use crate::graph::{Adjacency, Shape};
use crate::heap::NodeHeap;
use crate::job::Worker;
use crate::{Cancelled, Node};

/// A relationship counts as covered if no more than this share of its weight, or of the time, remains.
const PRECISION: f64 = 1e-9;

#[derive(Clone, Copy)]
pub(super) struct Edge {
    pub ends: [Node; 2],
    pub weight: f64,
}

/// A node of a union-find structure. Only `parent` and `delay` have a meaning unless the node is a root.
struct Cluster {
    parent: Node,
    size: u32,
    /// The sum of the delays from a node to its root is the time for which the moats around the node have not grown.
    delay: f64,
    /// The time at which the cluster stops growing, or has stopped.
    deadline: f64,
    /// The ends of edges, by the times at which their shares are covered. Edge `e` has the ends `2e` and `2e + 1`.
    ends: Item,
    /// The key that the cluster has among the events, or infinity. It may be earlier than its next event.
    scheduled: f64,
}

struct Growth {
    now: f64,
    clusters: Vec<Cluster>,
    heaps: PairingHeaps,
    events: NodeHeap,
}

pub(super) fn memory(shape: Shape) -> usize {
    let of_node = size_of::<Cluster>() + NodeHeap::BYTES_OF_A_NODE + size_of::<Edge>();
    shape.nodes * of_node + shape.relationships * (size_of::<Edge>() / 2 + PairingHeaps::BYTES_OF_AN_ITEM)
}

/// Returns the edges that have joined clusters. The graph must be undirected, and no prize may be negative.
pub(super) fn grow_forest(
    graph: &Adjacency,
    worker: &mut Worker,
    prize: impl Fn(Node) -> f64,
) -> Result<Vec<Edge>, Cancelled> {
    let edges = edges_of(graph, worker)?;
    let alone = |node| Cluster {
        parent: node,
        size: 1,
        delay: 0.0,
        deadline: prize(node),
        ends: NONE,
        scheduled: f64::INFINITY,
    };
    let mut growth = Growth {
        now: 0.0,
        clusters: graph.nodes().map(alone).collect(),
        heaps: PairingHeaps::new(2 * edges.len()),
        events: NodeHeap::new(graph.node_count()),
    };
    for end in 0..2 * edges.len() {
        worker.spend(8)?;
        let edge = edges[end / 2];
        growth.add_end(edge.ends[end % 2], end, edge.weight.max(0.0) / 2.0);
    }
    let mut forest = Vec::with_capacity(graph.node_count());
    while let Some(root) = growth.events.pop() {
        worker.spend(32)?;
        let cluster = &mut growth.clusters[root as usize];
        let scheduled = std::mem::replace(&mut cluster.scheduled, f64::INFINITY);
        let end = cluster.ends;
        if growth.heaps.least_key(end) <= scheduled {
            growth.now = growth.now.max(scheduled);
            cluster.ends = growth.heaps.remove(worker, end, end)?;
            if growth.cover(worker, root, edges[end / 2], end)? {
                forest.push(edges[end / 2]);
            }
        }
        growth.schedule(root);
    }
    Ok(forest)
}

/// Returns each relationship once, except for loops and for those whose weight is not finite.
fn edges_of(graph: &Adjacency, worker: &mut Worker) -> Result<Vec<Edge>, Cancelled> {
    let mut edges = Vec::with_capacity(graph.shape().relationships / 2);
    for node in graph.nodes() {
        worker.spend(graph.degree(node))?;
        graph.visit(node, |target, weight| {
            if node < target && weight.is_finite() {
                let ends = [node, target];
                edges.push(Edge { ends, weight });
            }
        });
    }
    Ok(edges)
}

impl Growth {
    /// Returns the cluster of a node, and the width of all moats around the node.
    fn locate(&self, mut node: Node) -> (Node, f64) {
        let mut delay = 0.0;
        loop {
            let cluster = &self.clusters[node as usize];
            delay += cluster.delay;
            if cluster.parent == node {
                return (node, self.now.min(cluster.deadline) - delay);
            }
            node = cluster.parent;
        }
    }

    fn add_end(&mut self, root: Node, end: Item, time: f64) {
        let cluster = &mut self.clusters[root as usize];
        cluster.ends = self.heaps.insert(cluster.ends, end, time);
        self.schedule(root);
    }

    /// A cluster has no event unless it is still growing at that time.
    fn schedule(&mut self, root: Node) {
        let cluster = &mut self.clusters[root as usize];
        let time = self.heaps.least_key(cluster.ends);
        if time < cluster.deadline && time < cluster.scheduled {
            cluster.scheduled = time;
            self.events.lower(root, time);
        }
    }

    /// Handles an end whose share is covered, and returns whether its edge has joined two clusters.
    fn cover(&mut self, worker: &mut Worker, root: Node, edge: Edge, end: Item) -> Result<bool, Cancelled> {
        let other_end = end ^ 1;
        let (_, width) = self.locate(edge.ends[end % 2]);
        let (other_root, other_width) = self.locate(edge.ends[other_end % 2]);
        if other_root == root {
            return Ok(false);
        }
        let rest = edge.weight - width - other_width;
        if rest <= PRECISION * edge.weight.max(self.now) {
            self.join(root, other_root);
            return Ok(true);
        }
        let other = &mut self.clusters[other_root as usize];
        other.ends = self.heaps.remove(worker, other.ends, other_end)?;
        // The end in a cluster that has stopped gets no share. It is due as soon as that cluster grows again.
        let [time, other_time] = if self.now < other.deadline {
            [self.now + rest / 2.0; 2]
        } else {
            [self.now + rest, other.deadline]
        };
        self.add_end(root, end, time);
        self.add_end(other_root, other_end, other_time);
        Ok(false)
    }

    fn join(&mut self, left: Node, right: Node) {
        let mut roots = [left as usize, right as usize];
        roots.sort_unstable_by_key(|root| self.clusters[*root].size);
        let mut deadline = self.now;
        let mut ends = NONE;
        for root in roots {
            let cluster = &mut self.clusters[root];
            let idle = (self.now - cluster.deadline).max(0.0);
            deadline += (cluster.deadline - self.now).max(0.0);
            cluster.delay += idle;
            self.heaps.raise_keys(cluster.ends, idle);
            ends = self.heaps.merge(ends, std::mem::replace(&mut cluster.ends, NONE));
        }
        let [smaller, larger] = roots;
        self.clusters[smaller].parent = larger as Node;
        self.clusters[smaller].delay -= self.clusters[larger].delay;
        self.clusters[larger].size += self.clusters[smaller].size;
        self.clusters[larger].deadline = deadline;
        self.clusters[larger].ends = ends;
        self.schedule(larger as Node);
    }
}
