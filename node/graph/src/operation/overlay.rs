//! The part of the graph that a request touches: what is stored, and what it is after the operations so far.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;

use super::{Condition, ConditionKind, Stored, Write};
use crate::block::{edge_block, node_block};
use crate::cid::VersionCid;
use crate::id::EntityId;
use crate::key;
use crate::large_values::is_stored_lean;
use crate::record::{EdgeRecord, Locator, NodeRecord};
use crate::value::Properties;

type Writes = BTreeMap<Vec<u8>, Write>;

#[derive(Debug, Default)]
pub struct Overlay {
    nodes: BTreeMap<EntityId, NodeState>,
    edges: BTreeMap<EntityId, EdgeState>,
    /// The edges in `edges` by their ends; deleted ones too.
    edges_of: BTreeMap<EntityId, BTreeSet<EntityId>>,
    /// What is told of nodes and edges whose records no copy can give. They can be deleted, and nothing else.
    lost: BTreeMap<EntityId, Box<str>>,
    /// Nodes that were not read but must exist, with the first operation that needs each.
    required: BTreeMap<EntityId, usize>,
    /// See [`Mutation::stored_lean`](super::Mutation::stored_lean).
    pub(super) stored_lean: Stored,
    /// The keys of the large values of lost nodes.
    pub(super) values_of_lost: Vec<(EntityId, Vec<u8>)>,
}

#[derive(Debug)]
struct NodeState {
    stored: Option<NodeRecord>,
    current: Option<NodeRecord>,
}

#[derive(Debug)]
struct EdgeState {
    locator: Locator,
    stored: bool,
    current: EdgeContent,
}

#[derive(Debug)]
enum EdgeContent {
    /// It is in the store, and only its being there matters so far.
    Unread,
    Stored(EdgeRecord),
    New(EdgeRecord),
    Deleted,
}

impl Overlay {
    pub fn edge_count(&self) -> usize {
        self.edges.len()
    }

    /// Remembers what the store holds for a node.
    pub fn load_node(&mut self, id: EntityId, stored: Option<NodeRecord>) {
        let current = stored.clone();
        self.nodes.insert(id, NodeState { stored, current });
    }

    /// Remembers the bytes of a record, if its write will need them.
    pub(super) fn note_record(&mut self, key: impl FnOnce() -> Vec<u8>, record: &Bytes) {
        if is_stored_lean(record) {
            self.stored_lean.insert(key(), record.clone());
        }
    }

    /// Remembers a node of which the store knows the labels alone.
    pub fn load_lost_node(&mut self, id: EntityId, labels: BTreeSet<String>, lost: Box<str>) {
        let properties = Properties::new();
        let cid = VersionCid::of_block(&node_block(id, &labels, &properties));
        self.lost.insert(id, lost);
        self.load_node(
            id,
            Some(NodeRecord {
                labels,
                properties,
                cid,
            }),
        );
    }

    /// Remembers an edge of which the store knows the ends alone.
    pub fn load_lost_edge(&mut self, id: EntityId, locator: Locator, lost: Box<str>) {
        let properties = Properties::new();
        let Locator {
            edge_type,
            source,
            target,
        } = &locator;
        let cid = VersionCid::of_block(&edge_block(id, edge_type, *source, *target, &properties));
        self.lost.insert(id, lost);
        self.load_edge(id, locator, Some(EdgeRecord { properties, cid }));
    }

    /// What is told of a node or an edge whose record no copy can give.
    pub fn lost(&self, id: EntityId) -> Option<&str> {
        self.lost.get(&id).map(|lost| &**lost)
    }

    /// Remembers that the store holds an edge; its record may come later, or never.
    pub fn load_edge(&mut self, id: EntityId, locator: Locator, record: Option<EdgeRecord>) {
        let content = record.map_or(EdgeContent::Unread, EdgeContent::Stored);
        let keeps_record = matches!(content, EdgeContent::Unread) && self.edges.contains_key(&id);
        if !keeps_record {
            self.insert_edge(id, locator, true, content);
        }
    }

    fn insert_edge(&mut self, id: EntityId, locator: Locator, stored: bool, current: EdgeContent) {
        for end in [locator.source, locator.target] {
            self.edges_of.entry(end).or_default().insert(id);
        }
        let state = EdgeState {
            locator,
            stored,
            current,
        };
        self.edges.insert(id, state);
    }

    /// A node that was read or created, as it is now.
    pub fn node(&self, id: EntityId) -> Option<&NodeRecord> {
        self.nodes.get(&id)?.current.as_ref()
    }

    /// Whether a node exists as far as is known; one that was not read becomes a condition.
    pub fn require_node(&mut self, id: EntityId, operation: usize) -> bool {
        match self.nodes.get(&id) {
            Some(state) => state.current.is_some(),
            None => {
                self.required.entry(id).or_insert(operation);
                true
            }
        }
    }

    /// An edge that was read or created, as it is now.
    pub fn edge(&self, id: EntityId) -> Option<(&Locator, &EdgeRecord)> {
        let state = self.edges.get(&id)?;
        match &state.current {
            EdgeContent::Stored(record) | EdgeContent::New(record) => Some((&state.locator, record)),
            EdgeContent::Unread => {
                unreachable!("the record of every edge that an operation names is read first")
            }
            EdgeContent::Deleted => None,
        }
    }

    /// The edges of a node that was scanned, as they are now.
    pub fn edges_of(&self, node: EntityId) -> Vec<EntityId> {
        let ids = self.edges_of.get(&node).into_iter().flatten();
        ids.filter(|id| !matches!(self.edges[id].current, EdgeContent::Deleted))
            .copied()
            .collect()
    }

    pub fn put_node(&mut self, id: EntityId, record: NodeRecord) {
        let state = self.nodes.entry(id).or_insert(NodeState {
            stored: None,
            current: None,
        });
        state.current = Some(record);
    }

    pub fn delete_node(&mut self, id: EntityId) {
        self.lost.remove(&id);
        if let Some(state) = self.nodes.get_mut(&id) {
            state.current = None;
        }
    }

    pub fn create_edge(&mut self, id: EntityId, locator: Locator, record: EdgeRecord) {
        self.insert_edge(id, locator, false, EdgeContent::New(record));
    }

    pub fn update_edge(&mut self, id: EntityId, record: EdgeRecord) {
        if let Some(state) = self.edges.get_mut(&id) {
            state.current = EdgeContent::New(record);
        }
    }

    pub fn delete_edge(&mut self, id: EntityId) {
        self.lost.remove(&id);
        if let Some(state) = self.edges.get_mut(&id) {
            state.current = EdgeContent::Deleted;
        }
    }

    /// The difference between what is stored and what is now.
    pub fn writes(&self) -> Writes {
        let mut writes = Writes::new();
        for (id, state) in &self.nodes {
            state.write(*id, &mut writes);
        }
        for (id, state) in &self.edges {
            state.write(*id, &mut writes);
        }
        for (node, value) in &self.values_of_lost {
            if writes.get(&key::node(*node)) == Some(&Write::Delete) {
                writes.insert(value.clone(), Write::Delete);
            }
        }
        writes
    }

    /// What must hold for nodes that were not read.
    pub fn conditions(&self, writes: &Writes) -> Vec<Condition> {
        let required = self.required.iter();
        required
            .map(|(id, operation)| Condition {
                key: key::node(*id),
                kind: ConditionKind::Exists,
                guarded: writes_a_half(*id, writes),
                operation: *operation,
                id: *id,
            })
            .collect()
    }
}

/// Whether there is a write in a range that the node's delete reads. Without one (an edge that the same request
/// creates and deletes) nothing stops a concurrent delete of the node, and the condition needs a refresh.
fn writes_a_half(node: EntityId, writes: &Writes) -> bool {
    let ranges = [key::out_halves(node, None), key::in_halves(node, None)];
    ranges
        .into_iter()
        .any(|range| writes.range(range.from..range.to).next().is_some())
}

impl NodeState {
    fn write(&self, id: EntityId, writes: &mut Writes) {
        if self.stored.is_none() && self.current.is_none() {
            return;
        }
        let before = self.stored.as_ref().map(label_names);
        let after = self
            .current
            .as_ref()
            .map(|record| (label_names(record), record.encode()));
        write_node(id, before, after, writes);
    }
}

fn label_names(record: &NodeRecord) -> Vec<&str> {
    record.labels.iter().map(String::as_str).collect()
}

/// Adds the writes of a node's record and of its labels. It takes the labels before, and the labels and the record afterwards.
pub fn write_node(id: EntityId, before: Option<Vec<&str>>, after: Option<(Vec<&str>, Vec<u8>)>, writes: &mut Writes) {
    let put = match before {
        Some(_) => Write::Put,
        None => Write::Create,
    };
    let (after, record) = after.unzip();
    writes.insert(key::node(id), record.map_or(Write::Delete, put));
    let (before, after) = (before.unwrap_or_default(), after.unwrap_or_default());
    for label in before.iter().filter(|label| !after.contains(label)) {
        writes.insert(key::label(label, id), Write::Delete);
    }
    for label in after.iter().filter(|label| !before.contains(label)) {
        writes.insert(key::label(label, id), put(Vec::new()));
    }
}

impl EdgeState {
    fn write(&self, id: EntityId, writes: &mut Writes) {
        match (&self.current, self.stored) {
            (EdgeContent::New(record), true) => {
                writes.insert(self.locator.out_half(id), Write::Put(record.encode()));
            }
            (EdgeContent::New(record), false) => {
                writes.insert(self.locator.out_half(id), Write::Create(record.encode()));
                writes.insert(self.locator.in_half(id), Write::Create(Vec::new()));
                writes.insert(key::locator(id), Write::Create(self.locator.encode()));
            }
            (EdgeContent::Deleted, true) => {
                writes.insert(self.locator.out_half(id), Write::Delete);
                writes.insert(self.locator.in_half(id), Write::Delete);
                writes.insert(key::locator(id), Write::Delete);
            }
            (EdgeContent::Deleted, false) | (EdgeContent::Unread | EdgeContent::Stored(_), _) => {}
        }
    }
}
