//! The nodes that a transaction has added to a label, so that a scan of a small label does not examine all changed nodes.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use kotoba_graph::id::EntityId;
use kotoba_graph::pick;

use super::{Change, Changes};

/// Each write of a node is compared with every label that is kept.
const MAX_LABELS: usize = 64;

/// This has only the labels that were scanned. None stands for all nodes.
#[derive(Debug, Default)]
pub(super) struct AddedNodes(BTreeMap<Option<String>, BTreeSet<EntityId>>);

impl AddedNodes {
    pub fn note_written(&mut self, node: EntityId, change: &Change) {
        for (label, nodes) in &mut self.0 {
            if is_added(change, label.as_deref()) {
                nodes.insert(node);
            } else {
                nodes.remove(&node);
            }
        }
    }
}

impl Changes {
    /// Returns whether a node that the store lists under a label, or among all, has left that list.
    pub(crate) fn hides(&self, node: EntityId, label: Option<&str>) -> bool {
        self.nodes
            .get(&node)
            .is_some_and(|change| !is_listed(change.current.as_ref(), label))
    }

    /// Returns the nodes that have joined that list, and the number of nodes that were examined to find them.
    pub(crate) fn added_nodes(&mut self, label: Option<&str>) -> (Vec<EntityId>, usize) {
        if self.nodes.is_empty() {
            return (Vec::new(), 0);
        }
        let (kept, name) = (&mut self.added_nodes.0, label.map(str::to_owned));
        if let Some(nodes) = kept.get(&name) {
            return (nodes.iter().copied().collect(), nodes.len());
        }
        let added = self.nodes.iter().filter(|(_, change)| is_added(change, label));
        let added = Vec::from_iter(added.map(|(id, _)| *id));
        if kept.len() < MAX_LABELS {
            kept.insert(name, added.iter().copied().collect());
        }
        (added, self.nodes.len())
    }
}

fn is_added(change: &Change, label: Option<&str>) -> bool {
    is_listed(change.current.as_ref(), label) && !is_listed(change.stored.as_ref(), label)
}

/// The records here were all decoded or encoded before.
fn is_listed(record: Option<&Bytes>, label: Option<&str>) -> bool {
    record.is_some_and(|record| label.is_none_or(|label| pick::has_label(record, label).unwrap_or(false)))
}
