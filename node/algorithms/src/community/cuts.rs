//! The nodes and relationships whose loss splits a component of an undirected graph (Hopcroft and Tarjan, 1973).

use fixedbitset::FixedBitSet;

use crate::graph::{Adjacency, Shape};
use crate::{Algorithm, Cancelled, Job, NO_NODE, Node};

pub struct CutSearch;

pub struct Cuts {
    pub articulation_points: FixedBitSet,
    /// The node that the search has reached first begins a bridge. A relationship that has a parallel one is no bridge.
    pub bridges: Vec<[Node; 2]>,
}

struct Frame {
    node: Node,
    /// The earliest visit that the subtree of this node reaches without the relationship from its parent.
    low: u32,
    /// It is cleared when the relationship back to the parent has been skipped once.
    parent: Node,
    children: u32,
    next_position: usize,
}

impl Algorithm for CutSearch {
    type Output = Cuts;

    fn memory(&self, shape: Shape, _: usize) -> usize {
        37 * shape.nodes
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Cuts, Cancelled> {
        let nodes = graph.node_count();
        let mut cuts = Cuts {
            articulation_points: FixedBitSet::with_capacity(nodes),
            bridges: Vec::with_capacity(nodes),
        };
        let mut visits = vec![NO_NODE; nodes];
        let mut path: Vec<Frame> = Vec::with_capacity(nodes);
        let mut visited = 0;
        job.alone(|worker| {
            for root in graph.nodes() {
                let mut entered = Some(root).filter(|root| visits[*root as usize] == NO_NODE);
                loop {
                    worker.spend(2)?;
                    if let Some(node) = entered.take() {
                        visits[node as usize] = visited;
                        path.push(Frame {
                            node,
                            low: visited,
                            parent: path.last().map_or(NO_NODE, |parent| parent.node),
                            children: 0,
                            next_position: graph.positions(node).start,
                        });
                        visited += 1;
                    }
                    let Some(frame) = path.last_mut() else { break };
                    if frame.next_position < graph.positions(frame.node).end {
                        let target = graph.target(frame.next_position);
                        frame.next_position += 1;
                        match visits[target as usize] {
                            NO_NODE => entered = Some(target),
                            _ if target == frame.parent => frame.parent = NO_NODE,
                            visit => frame.low = frame.low.min(visit),
                        }
                        continue;
                    }
                    let Frame { node, low, .. } = *frame;
                    path.pop();
                    let Some(parent) = path.last_mut() else { break };
                    parent.low = parent.low.min(low);
                    parent.children += 1;
                    let parent_visit = visits[parent.node as usize];
                    if low > parent_visit {
                        cuts.bridges.push([parent.node, node]);
                    }
                    if low >= parent_visit && (parent.node != root || parent.children > 1) {
                        cuts.articulation_points.insert(parent.node as usize);
                    }
                }
            }
            Ok(cuts)
        })
    }
}
