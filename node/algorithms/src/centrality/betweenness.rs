//! The number of shortest paths that pass through each node (Brandes, 2001).

use rand::Rng;

use super::fixed_point_scale;
use crate::graph::{Adjacency, Shape};
use crate::heap::NodeHeap;
use crate::job::Worker;
use crate::{Algorithm, Cancelled, Job, NO_NODE, Node, random};

pub struct Betweenness {
    /// Only the paths from so many nodes are counted. A node with more relationships is more likely to be chosen.
    pub sampling_size: Option<usize>,
    pub seed: u64,
}

/// The state of one thread.
struct Search {
    /// The nodes that were reached from the present source, the nearest first.
    order: Vec<Node>,
    /// The number of hops. In a weighted graph it is the position in `order`.
    ranks: Vec<u32>,
    /// First the number of shortest paths to a node. Then its dependency plus one, divided by that number.
    paths: Vec<f64>,
    /// These two are empty for an unweighted graph.
    distances: Vec<f64>,
    heap: NodeHeap,
    /// The sum of each node's dependencies, in fixed point.
    totals: Vec<u128>,
}

impl Algorithm for Betweenness {
    type Output = Vec<f64>;

    fn memory(&self, shape: Shape, threads: usize) -> usize {
        let for_weights = if shape.is_weighted {
            8 + NodeHeap::BYTES_OF_A_NODE
        } else {
            0
        };
        shape.nodes * (12 + threads * (32 + for_weights))
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Vec<f64>, Cancelled> {
        let shape = graph.shape();
        let scale = fixed_point_scale(shape.nodes);
        let sources = job.alone(|worker| self.sources(graph, worker))?.into_iter();
        let searches = job.for_each(
            sources,
            || Search::new(shape),
            |worker, search, source| {
                if shape.is_weighted {
                    search.count_weighted_paths(graph, worker, source)?;
                } else {
                    search.count_paths(graph, worker, source)?;
                }
                search.add_dependencies(graph, worker, scale)
            },
        )?;
        // An undirected path is found from both of its ends.
        let divisor = if shape.is_undirected { 2.0 * scale } else { scale };
        let total = |node: usize| searches.iter().map(|search| search.totals[node]).sum::<u128>();
        Ok((0..shape.nodes).map(|node| total(node) as f64 / divisor).collect())
    }
}

impl Betweenness {
    /// This is a weighted sample without replacement (Efraimidis and Spirakis, 2006).
    fn sources(&self, graph: &Adjacency, worker: &mut Worker) -> Result<Vec<Node>, Cancelled> {
        let Some(size) = self.sampling_size.filter(|size| *size < graph.node_count()) else {
            return Ok(graph.nodes().collect());
        };
        let mut random = random(self.seed, 0);
        let mut keys = Vec::with_capacity(graph.node_count());
        for node in graph.nodes() {
            worker.spend(8)?;
            keys.push((-(1.0 - random.random::<f64>()).ln() / graph.degree(node) as f64, node));
        }
        keys.select_nth_unstable_by(size, |left, right| left.0.abs().total_cmp(&right.0.abs()));
        Ok(keys[..size].iter().map(|(_, node)| *node).collect())
    }
}

impl Search {
    fn new(shape: Shape) -> Self {
        let weighted_nodes = if shape.is_weighted { shape.nodes } else { 0 };
        Search {
            order: Vec::with_capacity(shape.nodes),
            ranks: vec![NO_NODE; shape.nodes],
            paths: vec![0.0; shape.nodes],
            distances: vec![f64::INFINITY; weighted_nodes],
            heap: NodeHeap::new(weighted_nodes),
            totals: vec![0; shape.nodes],
        }
    }

    fn count_paths(&mut self, graph: &Adjacency, worker: &mut Worker, source: Node) -> Result<(), Cancelled> {
        let Search {
            order, ranks, paths, ..
        } = self;
        order.push(source);
        ranks[source as usize] = 0;
        paths[source as usize] = 1.0;
        let mut next = 0;
        while let Some(&node) = order.get(next) {
            next += 1;
            worker.spend(graph.degree(node))?;
            let hops = ranks[node as usize] + 1;
            let own_paths = paths[node as usize];
            for &target in graph.targets(node) {
                let rank = &mut ranks[target as usize];
                if *rank == NO_NODE {
                    *rank = hops;
                    paths[target as usize] = own_paths;
                    order.push(target);
                } else if *rank == hops {
                    paths[target as usize] += own_paths;
                }
            }
        }
        Ok(())
    }

    fn count_weighted_paths(&mut self, graph: &Adjacency, worker: &mut Worker, source: Node) -> Result<(), Cancelled> {
        self.distances[source as usize] = 0.0;
        self.paths[source as usize] = 1.0;
        self.heap.lower(source, 0.0);
        while let Some(node) = self.heap.pop() {
            worker.spend(16 + graph.degree(node))?;
            self.ranks[node as usize] = self.order.len() as u32;
            self.order.push(node);
            let own_distance = self.distances[node as usize];
            let own_paths = self.paths[node as usize];
            graph.visit(node, |target, weight| {
                let distance = own_distance + weight;
                let known = &mut self.distances[target as usize];
                if distance <= *known && distance.is_finite() && self.ranks[target as usize] == NO_NODE {
                    let earlier_paths = if distance == *known {
                        self.paths[target as usize]
                    } else {
                        0.0
                    };
                    self.paths[target as usize] = earlier_paths + own_paths;
                    *known = distance;
                    self.heap.lower(target, distance);
                }
            });
        }
        Ok(())
    }

    /// Also prepares the search for the next source.
    fn add_dependencies(&mut self, graph: &Adjacency, worker: &mut Worker, scale: f64) -> Result<(), Cancelled> {
        let Search {
            order,
            ranks,
            paths,
            distances,
            totals,
            ..
        } = self;
        for &node in order[1..].iter().rev() {
            worker.spend(graph.degree(node))?;
            let own_rank = ranks[node as usize];
            let mut sum = 0.0;
            match distances.get(node as usize) {
                None => {
                    let successors = graph
                        .targets(node)
                        .iter()
                        .filter(|target| ranks[**target as usize] == own_rank + 1);
                    successors.for_each(|target| sum += paths[*target as usize]);
                }
                Some(own_distance) => graph.visit(node, |target, weight| {
                    let target = target as usize;
                    if distances[target] == own_distance + weight && (own_rank + 1..NO_NODE).contains(&ranks[target]) {
                        sum += paths[target];
                    }
                }),
            }
            let own_paths = &mut paths[node as usize];
            let dependency = sum * *own_paths;
            *own_paths = (1.0 + dependency) / *own_paths;
            totals[node as usize] += u128::from((dependency * scale) as u64);
        }
        for node in order.drain(..) {
            ranks[node as usize] = NO_NODE;
            if let Some(distance) = distances.get_mut(node as usize) {
                *distance = f64::INFINITY;
            }
        }
        Ok(())
    }
}
