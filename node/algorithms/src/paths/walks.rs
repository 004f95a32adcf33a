//! Random walks whose next step depends on the previous node (Grover and Leskovec, 2016).

use rand::Rng;

use crate::graph::{Adjacency, Shape, TargetDraws};
use crate::job::Worker;
use crate::{Algorithm, Cancelled, Job, NO_NODE, Node, random};

/// A step is drawn and then accepted by chance. After so many rejections it is drawn from all steps with their exact chances.
const MAX_REJECTIONS: usize = 16;
const WALKS_OF_A_CHUNK: usize = 64;

/// The chance of a step is proportional to its weight, divided by one of the two factors if that applies.
#[derive(Clone, Copy)]
pub struct RandomWalks<'a> {
    /// If there are none, walks begin at every node.
    pub sources: &'a [Node],
    pub walks_per_node: usize,
    /// The most nodes of a walk. A walk ends earlier at a node without relationships.
    pub length: usize,
    /// It applies to a step back to the previous node.
    pub return_factor: f64,
    /// It applies to a step to a node that the previous node has no relationship to.
    pub in_out_factor: f64,
    pub seed: u64,
}

pub struct Walks {
    /// Each walk has a row of `length` nodes, which is filled up with a number that is no node.
    rows: Vec<Node>,
    length: usize,
}

/// Makes the walks on one graph. A walk is the same whenever it is made.
pub(crate) struct Walker<'a> {
    options: RandomWalks<'a>,
    graph: &'a Adjacency,
    draws: TargetDraws<'a>,
}

impl Algorithm for RandomWalks<'_> {
    type Output = Walks;

    fn memory(&self, shape: Shape, _: usize) -> usize {
        let rows = self.count(shape.nodes).saturating_mul(self.length).saturating_mul(4);
        rows.saturating_add(Walker::bytes(shape))
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Walks, Cancelled> {
        let walker = job.alone(|worker| Walker::new(*self, graph, worker))?;
        let length = self.length.max(1);
        let mut rows = vec![NO_NODE; walker.count() * length];
        let walks = rows.chunks_mut(WALKS_OF_A_CHUNK * length).enumerate();
        job.for_each(
            walks,
            || (),
            |worker, (), (chunk, rows)| {
                let mut rows = rows.chunks_mut(length).enumerate();
                rows.try_for_each(|(position, row)| {
                    walker.walk(worker, WALKS_OF_A_CHUNK * chunk + position, row).map(drop)
                })
            },
        )?;
        Ok(Walks { rows, length })
    }
}

impl RandomWalks<'_> {
    fn count(&self, nodes: usize) -> usize {
        self.walks_per_node.saturating_mul(if self.sources.is_empty() {
            nodes
        } else {
            self.sources.len()
        })
    }
}

impl Walks {
    /// A node without relationships has no walk.
    pub fn iter(&self) -> impl Iterator<Item = &[Node]> {
        let rows = self.rows.chunks(self.length);
        rows.map(|row| &row[..row.partition_point(|node| *node != NO_NODE)])
            .filter(|walk| walk.len() > 1)
    }
}

impl<'a> Walker<'a> {
    pub fn bytes(shape: Shape) -> usize {
        TargetDraws::bytes(shape)
    }

    pub fn new(options: RandomWalks<'a>, graph: &'a Adjacency, worker: &mut Worker) -> Result<Self, Cancelled> {
        let draws = TargetDraws::new(graph, worker)?;
        Ok(Walker { options, graph, draws })
    }

    pub fn count(&self) -> usize {
        self.options.count(self.graph.node_count())
    }

    /// Writes the walk with this number into a row, and returns the number of its nodes.
    pub fn walk(&self, worker: &mut Worker, number: usize, row: &mut [Node]) -> Result<usize, Cancelled> {
        let source = number % (self.count() / self.options.walks_per_node);
        let mut random = random(self.options.seed, number as u64);
        row[0] = self.options.sources.get(source).copied().unwrap_or(source as Node);
        for length in 1..row.len() {
            let previous = length.checked_sub(2).map(|position| row[position]);
            match self.step(worker, previous, row[length - 1], &mut random)? {
                Some(next) => row[length] = next,
                None => return Ok(length),
            }
        }
        Ok(row.len())
    }

    fn step(
        &self,
        worker: &mut Worker,
        previous: Option<Node>,
        node: Node,
        random: &mut impl Rng,
    ) -> Result<Option<Node>, Cancelled> {
        let RandomWalks {
            return_factor,
            in_out_factor,
            ..
        } = self.options;
        let previous = previous.filter(|_| return_factor != 1.0 || in_out_factor != 1.0);
        let least_factor = return_factor.min(in_out_factor).min(1.0);
        let acceptance = |next: Node| match previous {
            None => 1.0,
            Some(previous) if next == previous => least_factor / return_factor,
            Some(previous) if self.graph.targets(previous).binary_search(&next).is_ok() => least_factor,
            Some(_) => least_factor / in_out_factor,
        };
        for _ in 0..MAX_REJECTIONS {
            worker.spend(16)?;
            match self.draws.draw(node, random) {
                Some(next) if previous.is_some() && random.random::<f64>() >= acceptance(next) => {}
                drawn => return Ok(drawn),
            }
        }
        worker.spend(8 * self.graph.degree(node))?;
        let mut total = 0.0;
        let mut chosen = None;
        self.graph.visit(node, |next, weight| {
            let chance = weight.max(0.0) * acceptance(next);
            total += chance;
            if random.random::<f64>() * total < chance {
                chosen = Some(next);
            }
        });
        Ok(chosen)
    }
}
