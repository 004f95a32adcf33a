//! The nodes of a projection that have one of some labels. They are numbered again, from zero.

use std::sync::Arc;

use fixedbitset::FixedBitSet;
use kotoba_algorithms::Node;

use super::{Column, Projection};
use crate::memory::Reservation;
use crate::{Host, Result};

/// A clone shares the arrays.
#[derive(Clone)]
pub struct View {
    pub projection: Arc<Projection>,
    pub labels: Vec<String>,
    /// This is none if the view has all nodes.
    subset: Option<Arc<Subset>>,
}

struct Subset {
    set: FixedBitSet,
    /// The same nodes in ascending order.
    nodes: Vec<Node>,
    _reservation: Reservation,
}

impl View {
    /// The labels may include `*`.
    pub fn new(host: &dyn Host, projection: Arc<Projection>, labels: &[String]) -> Result<Self> {
        let labels = projection.labels_named(labels)?;
        let mut subset = None;
        if labels.len() < projection.labels.len() {
            let count = projection.ids.len();
            let mut set = FixedBitSet::with_capacity(count);
            labels
                .iter()
                .for_each(|label| set.union_with(&projection.labels[label].nodes));
            subset = Some(Arc::new(Subset {
                _reservation: Reservation::of(host, count / 8 + 8 * set.count_ones(..))?,
                nodes: set.ones().map(|node| node as Node).collect(),
                set,
            }));
        }
        Ok(View {
            projection,
            labels,
            subset,
        })
    }

    pub fn count(&self) -> usize {
        self.subset
            .as_ref()
            .map_or(self.projection.ids.len(), |subset| subset.nodes.len())
    }

    pub fn nodes(&self) -> std::ops::Range<Node> {
        0..self.count() as Node
    }

    /// Returns the nodes by their numbers in the projection, unless the view has all of them.
    pub fn subset(&self) -> Option<&FixedBitSet> {
        self.subset.as_ref().map(|subset| &subset.set)
    }

    /// Returns the number that a node has in the projection.
    #[inline]
    pub fn original(&self, node: Node) -> Node {
        self.subset.as_ref().map_or(node, |subset| subset.nodes[node as usize])
    }

    #[inline]
    pub fn id(&self, node: Node) -> i64 {
        self.projection.ids[self.original(node) as usize]
    }

    /// The inverse of [`View::original`].
    pub fn node_at(&self, original: Node) -> Option<Node> {
        match &self.subset {
            None => Some(original),
            Some(subset) => subset.nodes.binary_search(&original).ok().map(|node| node as Node),
        }
    }

    pub fn node_of(&self, id: i64) -> Option<Node> {
        self.node_at(self.projection.node_of(id)?)
    }

    /// Returns a property that all labels of the view have. Its values are those of all nodes of the projection.
    pub fn column(&self, name: &str) -> Option<&Column> {
        let has_it = |label: &String| self.projection.labels[label].properties.contains(name);
        let property = self.projection.properties.get(name)?;
        self.labels.iter().all(has_it).then_some(&*property.column)
    }
}
