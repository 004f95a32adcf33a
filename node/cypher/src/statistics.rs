//! What the planner knows about a graph: the size of each label, and a sample of its nodes with their degrees.

use std::collections::BTreeMap;

use bytes::Bytes;
use kotoba_graph::count::Counts;

/// A sample has at most so many nodes.
pub const SAMPLE_NODES: usize = 256;

#[derive(Debug, Default)]
pub struct Statistics {
    /// The number of nodes with each label.
    pub labels: Counts,
    /// A label may have no sample.
    pub samples: BTreeMap<String, Sample>,
}

/// Some nodes of one label.
#[derive(Debug, Default)]
pub struct Sample {
    pub(crate) records: Vec<Bytes>,
    /// For each edge type, the degrees of the nodes in the order of `records`. Missing degrees are zero.
    degrees: BTreeMap<String, Degrees>,
}

#[derive(Debug, Default)]
struct Degrees {
    outgoing: Vec<f32>,
    incoming: Vec<f32>,
}

impl Sample {
    /// Adds a node with its stored record.
    pub fn add_node(&mut self, record: Bytes) {
        self.records.push(record);
    }

    /// Adds edges to the node that was added last.
    pub fn add_edges(&mut self, edge_type: &str, is_out: bool, count: u64) {
        let degrees = self.degrees.entry(edge_type.to_owned()).or_default();
        let degrees = if is_out {
            &mut degrees.outgoing
        } else {
            &mut degrees.incoming
        };
        degrees.resize(self.records.len(), 0.0);
        if let Some(last) = degrees.last_mut() {
            *last += count as f32;
        }
    }

    /// Returns about how much memory the sample takes.
    pub fn bytes(&self) -> usize {
        let of_type = |name: &String| name.len() + 2 * size_of::<f32>() * self.records.len();
        self.records
            .iter()
            .map(Bytes::len)
            .chain(self.degrees.keys().map(of_type))
            .sum()
    }

    /// Returns for each node its number of edges of these types, or of all types if none is given.
    pub(crate) fn degrees(&self, types: &[String], outgoing: bool, incoming: bool) -> Vec<f32> {
        let mut sums = vec![0.0; self.records.len()];
        let named = types.iter().filter_map(|name| self.degrees.get(name));
        for degrees in named.chain(self.degrees.values().filter(|_| types.is_empty())) {
            for (side, is_wanted) in [(&degrees.outgoing, outgoing), (&degrees.incoming, incoming)] {
                if is_wanted {
                    sums.iter_mut().zip(side).for_each(|(sum, degree)| *sum += degree);
                }
            }
        }
        sums
    }
}
