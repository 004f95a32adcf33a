//! Sorts a list of relationships into adjacency arrays.

use std::ops::Range;
use std::sync::Arc;

use super::{Adjacency, RowFiller};
use crate::job::Worker;
use crate::{Cancelled, Job, NO_NODE, Node};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Orientation {
    Natural,
    Reverse,
    Undirected,
}

/// How the values of parallel relationships are combined.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Aggregation {
    /// The first value is taken.
    Single,
    Sum,
    Min,
    Max,
}

pub struct Property {
    /// There is one value for each relationship of the list.
    pub values: Vec<f64>,
    pub aggregation: Aggregation,
}

/// The relationships of one type, in any order. There are fewer than 2³² of them.
pub struct RelationshipList {
    /// The source and the target of each relationship.
    pub pairs: Vec<[Node; 2]>,
    pub properties: Vec<Property>,
    pub orientation: Orientation,
    /// Parallel relationships become one, whose values are aggregated.
    pub merges_parallel: bool,
}

/// The relationships of one type, with all of their properties.
pub struct Relationships {
    unweighted: Adjacency,
    properties: Vec<Arc<Vec<f64>>>,
}

impl Relationships {
    /// `weight` is the position of a property in the list from which these relationships were built.
    pub fn adjacency(&self, weight: Option<usize>) -> Adjacency {
        Adjacency {
            weights: weight.map(|property| self.properties[property].clone()),
            ..self.unweighted.clone()
        }
    }

    /// Returns the values of a property by the positions of the relationships.
    pub fn values(&self, property: usize) -> &[f64] {
        &self.properties[property]
    }

    pub fn bytes(&self) -> usize {
        let shape = self.unweighted.shape();
        shape.bytes() + 8 * self.properties.len() * shape.relationships
    }

    /// Returns the relationships whose positions pass a test, and whose nodes both remain.
    ///
    /// `numbers` has the new number of each node, in ascending order, or [`NO_NODE`]. The result is never larger than `self`.
    pub fn retain(&self, numbers: &[Node], job: &Job, keeps: impl Fn(usize) -> bool) -> Result<Self, Cancelled> {
        let graph = &self.unweighted;
        let most = graph.shape().relationships;
        let mut offsets = Vec::with_capacity(graph.node_count() + 1);
        let mut targets = Vec::with_capacity(most);
        let mut columns = Vec::from_iter(self.properties.iter().map(|_| Vec::with_capacity(most)));
        offsets.push(0);
        job.alone(|worker| {
            for node in graph.nodes().filter(|node| numbers[*node as usize] != NO_NODE) {
                worker.spend(8 * graph.degree(node))?;
                for position in graph.positions(node) {
                    let target = numbers[graph.target(position) as usize];
                    if target != NO_NODE && keeps(position) {
                        targets.push(target);
                        for (column, values) in columns.iter_mut().zip(&self.properties) {
                            column.push(values[position]);
                        }
                    }
                }
                offsets.push(targets.len());
            }
            Ok(())
        })?;
        Ok(Relationships::new(offsets, targets, columns, graph.is_undirected))
    }

    fn new(mut offsets: Vec<usize>, mut targets: Vec<Node>, mut columns: Vec<Vec<f64>>, is_undirected: bool) -> Self {
        offsets.shrink_to_fit();
        targets.shrink_to_fit();
        columns.iter_mut().for_each(Vec::shrink_to_fit);
        Relationships {
            unweighted: Adjacency::new(offsets, targets, None, is_undirected),
            properties: columns.into_iter().map(Arc::new).collect(),
        }
    }
}

impl RelationshipList {
    /// Returns an upper bound of the bytes that [`RelationshipList::build`] allocates at one time.
    pub fn memory(&self, nodes: usize) -> usize {
        Self::memory_for(
            nodes,
            self.pairs.len() * self.source_ends().len(),
            self.properties.len(),
        )
    }

    /// An undirected relationship counts twice.
    pub fn memory_for(nodes: usize, relationships: usize, properties: usize) -> usize {
        let of_sorting = if properties == 0 { 0 } else { 8 };
        8 * (nodes + 1) + relationships * (4 + of_sorting + 8 * properties)
    }

    pub fn build(&self, nodes: usize, job: &Job) -> Result<Relationships, Cancelled> {
        job.alone(|worker| {
            if self.properties.is_empty() {
                self.build_without_properties(worker, nodes)
            } else {
                self.build_with_properties(worker, nodes)
            }
        })
    }

    /// The rows are sorted in the array that the result keeps.
    fn build_without_properties(&self, worker: &mut Worker, nodes: usize) -> Result<Relationships, Cancelled> {
        let (mut offsets, mut targets) = self.group_by_source(worker, nodes, |target, _| target)?;
        let mut start = 0;
        let mut kept = 0;
        for end in &mut offsets[1..] {
            worker.spend(8 * (*end - start))?;
            targets[start..*end].sort_unstable();
            for position in start..*end {
                let is_merged = self.merges_parallel && position > start && targets[position] == targets[kept - 1];
                if !is_merged {
                    targets[kept] = targets[position];
                    kept += 1;
                }
            }
            start = std::mem::replace(end, kept);
        }
        targets.truncate(kept);
        Ok(Relationships::new(offsets, targets, Vec::new(), self.is_undirected()))
    }

    /// An entry of a row has the target above the position in the list.
    fn build_with_properties(&self, worker: &mut Worker, nodes: usize) -> Result<Relationships, Cancelled> {
        let entry = |target, position| u64::from(target) << 32 | position as u64;
        let (mut offsets, mut entries) = self.group_by_source(worker, nodes, entry)?;
        let mut targets = Vec::with_capacity(entries.len());
        let mut columns = Vec::from_iter(self.properties.iter().map(|_| Vec::with_capacity(entries.len())));
        let mut start = 0;
        for end in &mut offsets[1..] {
            let row = &mut entries[start..*end];
            worker.spend(8 * row.len())?;
            row.sort_unstable();
            let are_merged = |left: &u64, right: &u64| self.merges_parallel && left >> 32 == right >> 32;
            for parallel in row.chunk_by(are_merged) {
                targets.push((parallel[0] >> 32) as Node);
                for (column, property) in columns.iter_mut().zip(&self.properties) {
                    column.push(property.aggregate(parallel));
                }
            }
            start = std::mem::replace(end, targets.len());
        }
        drop(entries);
        Ok(Relationships::new(offsets, targets, columns, self.is_undirected()))
    }

    fn is_undirected(&self) -> bool {
        self.orientation == Orientation::Undirected
    }

    /// Returns the ends of a pair from which its relationship leaves.
    fn source_ends(&self) -> Range<usize> {
        match self.orientation {
            Orientation::Natural => 0..1,
            Orientation::Reverse => 1..2,
            Orientation::Undirected => 0..2,
        }
    }

    /// Returns the offsets of the rows, and their entries. An entry is made of a target and its position in the list.
    fn group_by_source<T: Clone + Default>(
        &self,
        worker: &mut Worker,
        nodes: usize,
        entry: impl Fn(Node, usize) -> T,
    ) -> Result<(Vec<usize>, Vec<T>), Cancelled> {
        let source_ends = self.source_ends();
        let sources = self.pairs.iter().flat_map(|pair| &pair[source_ends.clone()]);
        let mut rows = RowFiller::count(worker, nodes, sources.copied())?;
        let mut entries = vec![T::default(); self.pairs.len() * source_ends.len()];
        for (position, pair) in self.pairs.iter().enumerate() {
            worker.spend(4)?;
            for end in source_ends.clone() {
                entries[rows.next_position(pair[end])] = entry(pair[1 - end], position);
            }
        }
        Ok((rows.into_offsets(), entries))
    }
}

impl Property {
    fn aggregate(&self, entries: &[u64]) -> f64 {
        let value = |entry: &u64| self.values[*entry as u32 as usize];
        let combine = |left: f64, right: f64| match self.aggregation {
            Aggregation::Single => left,
            Aggregation::Sum => left + right,
            Aggregation::Min => left.min(right),
            Aggregation::Max => left.max(right),
        };
        entries[1..].iter().map(value).fold(value(&entries[0]), combine)
    }
}
