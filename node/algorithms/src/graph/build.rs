//! Sorts a list of relationships into adjacency arrays.

use std::sync::Arc;

use super::{Adjacency, RowFiller};
use crate::job::Worker;
use crate::{Cancelled, Job, Node};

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
}

impl RelationshipList {
    /// Returns an upper bound of the bytes that [`RelationshipList::build`] allocates at one time.
    pub fn memory(&self, nodes: usize) -> usize {
        let directions = if self.orientation == Orientation::Undirected {
            2
        } else {
            1
        };
        8 * nodes + directions * self.pairs.len() * (12 + 8 * self.properties.len())
    }

    pub fn build(&self, nodes: usize, job: &Job) -> Result<Relationships, Cancelled> {
        job.alone(|worker| {
            let (mut offsets, mut entries) = self.group_by_source(worker, nodes)?;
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
            targets.shrink_to_fit();
            columns.iter_mut().for_each(Vec::shrink_to_fit);
            let is_undirected = self.orientation == Orientation::Undirected;
            Ok(Relationships {
                unweighted: Adjacency::new(offsets, targets, None, is_undirected),
                properties: columns.into_iter().map(Arc::new).collect(),
            })
        })
    }

    /// Returns the offsets of the rows, and their entries. An entry has a target above the position in the list.
    fn group_by_source(&self, worker: &mut Worker, nodes: usize) -> Result<(Vec<usize>, Vec<u64>), Cancelled> {
        let source_ends = match self.orientation {
            Orientation::Natural => 0..1,
            Orientation::Reverse => 1..2,
            Orientation::Undirected => 0..2,
        };
        let sources = self.pairs.iter().flat_map(|pair| &pair[source_ends.clone()]);
        let mut rows = RowFiller::count(worker, nodes, sources.copied())?;
        let mut entries = vec![0; self.pairs.len() * source_ends.len()];
        for (position, pair) in self.pairs.iter().enumerate() {
            worker.spend(4)?;
            for end in source_ends.clone() {
                entries[rows.next_position(pair[end])] = u64::from(pair[1 - end]) << 32 | position as u64;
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
