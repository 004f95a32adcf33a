//! Strongly connected components (Tarjan, 1972). The search has a stack of its own, so a long path cannot overflow the thread's.

use super::Community;
use crate::graph::{Adjacency, Shape};
use crate::{Algorithm, Cancelled, Job, NO_NODE, Node};

/// A component has the number of its node that the search has reached first.
pub struct StrongComponents;

struct Frame {
    node: Node,
    /// The earliest visit among the unassigned nodes that the subtree of this node reaches.
    low: u32,
    next_position: usize,
}

impl Algorithm for StrongComponents {
    type Output = Vec<Community>;

    fn memory(&self, shape: Shape, _: usize) -> usize {
        28 * shape.nodes
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Vec<Community>, Cancelled> {
        let nodes = graph.node_count();
        let mut components = vec![NO_NODE; nodes];
        let mut visits = vec![NO_NODE; nodes];
        let mut unassigned = Vec::with_capacity(nodes);
        let mut path: Vec<Frame> = Vec::with_capacity(nodes);
        let mut visited = 0;
        job.alone(|worker| {
            for root in graph.nodes() {
                let mut entered = Some(root).filter(|root| visits[*root as usize] == NO_NODE);
                loop {
                    worker.spend(2)?;
                    if let Some(node) = entered.take() {
                        visits[node as usize] = visited;
                        unassigned.push(node);
                        path.push(Frame {
                            node,
                            low: visited,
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
                            visit if components[target as usize] == NO_NODE => frame.low = frame.low.min(visit),
                            _ => {}
                        }
                        continue;
                    }
                    let Frame { node, low, .. } = *frame;
                    path.pop();
                    if low == visits[node as usize] {
                        while let Some(member) = unassigned.pop_if(|member| visits[*member as usize] >= low) {
                            components[member as usize] = node;
                        }
                    } else if let Some(parent) = path.last_mut() {
                        parent.low = parent.low.min(low);
                    }
                }
            }
            Ok(components)
        })
    }
}
