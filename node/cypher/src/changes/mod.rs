//! What a transaction has written so far. Its own reads look here before they look at the store, and its commit writes the difference.

mod added_nodes;
mod claims;
mod counts;
mod locks;
mod report;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use kotoba_graph::cid::VersionCid;
use kotoba_graph::id::EntityId;
use kotoba_graph::key::{self, SlotRange};
use kotoba_graph::large_values::{self, LeanRecord, Reference, is_lean, is_stored_lean};
use kotoba_graph::operation::{Condition, ConditionKind, Indexing, Mutation, Overlay, Stored, Write, write_node};
use kotoba_graph::pick;
use kotoba_graph::record::{self, EdgeRecord, NodeRecord, RecordRef};
use kotoba_graph::schema::Schema;
use kotoba_graph::value::Properties;

use self::added_nodes::AddedNodes;
pub use self::claims::{Claim, Taken};
pub use self::report::ChangeReport;
pub(crate) use self::report::has_entities;
use crate::datum::{Datum, Edge};
use crate::error::{Error, ErrorKind, Result};

/// Of a changed entity beside its records: its entries here, and its keys at the commit.
const CHANGE_BYTES: usize = 256;
/// Likewise of an index entry beside its key.
const ENTRY_BYTES: usize = 128;

#[derive(Debug, Default)]
pub struct Changes {
    nodes: BTreeMap<EntityId, Change>,
    edges: BTreeMap<EntityId, (Arc<Edge>, Change)>,
    /// By both their ends; those that were deleted again, too.
    created_edges: BTreeMap<EntityId, Vec<Arc<Edge>>>,
    added_nodes: AddedNodes,
    /// The entities that were written since [`Changes::take_written_keys`] last ran.
    unreported: Vec<Entity>,
    schema: Arc<Schema>,
    /// The entries that the current records here have in that schema, without their slots.
    entries: BTreeMap<Vec<u8>, Entity>,
    /// The entities with unique values that were written since [`Changes::take_claims`] last ran.
    unchecked: BTreeMap<EntityId, Entity>,
    /// The beginnings of the entries of unique values that no stored entry has. The commit checks that they are still free.
    free_values: BTreeSet<Vec<u8>>,
    /// See [`Changes::take_explicit_locks`].
    explicit_locks: BTreeSet<Vec<u8>>,
    /// Deleted nodes that may still have edges. The first one has some.
    pub(crate) connected_nodes: Vec<EntityId>,
    bytes: usize,
}

#[derive(Debug)]
struct Change {
    /// None of what the transaction has created; empty of an edge whose record was never read.
    stored: Option<Bytes>,
    /// None of what it has deleted.
    current: Option<Bytes>,
    /// Whether [`Changes::take_written_keys`] has returned the keys of the current record.
    is_reported: bool,
    /// Whether the large values that the commit will read are counted in [`Changes::bytes`].
    counts_large_values: bool,
}

impl Change {
    fn is_void(&self) -> bool {
        has_same_content(&self.stored, &self.current)
    }
}

/// Records have several formats, so equal contents need not have equal bytes.
fn has_same_content(one: &Option<Bytes>, other: &Option<Bytes>) -> bool {
    match (one, other) {
        (Some(one), Some(other)) => record::have_same_content(one, other),
        _ => one == other,
    }
}

/// What one statement did, as Neo4j counts it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counters {
    pub nodes_created: u64,
    pub nodes_deleted: u64,
    pub relationships_created: u64,
    pub relationships_deleted: u64,
    pub properties_set: u64,
    pub labels_added: u64,
    pub labels_removed: u64,
    pub indexes_added: u64,
    pub indexes_removed: u64,
    pub constraints_added: u64,
    pub constraints_removed: u64,
    /// This counts changes of users.
    pub system_updates: u64,
}

impl Counters {
    /// Adds the changes of the graph.
    pub(crate) fn add(&mut self, other: Counters) {
        self.nodes_created += other.nodes_created;
        self.nodes_deleted += other.nodes_deleted;
        self.relationships_created += other.relationships_created;
        self.relationships_deleted += other.relationships_deleted;
        self.properties_set += other.properties_set;
        self.labels_added += other.labels_added;
        self.labels_removed += other.labels_removed;
    }

    /// Those that are not zero, by Neo4j's names.
    pub fn named(&self) -> impl Iterator<Item = (&'static str, u64)> + use<> {
        let all = [
            ("nodes-created", self.nodes_created),
            ("nodes-deleted", self.nodes_deleted),
            ("relationships-created", self.relationships_created),
            ("relationships-deleted", self.relationships_deleted),
            ("properties-set", self.properties_set),
            ("labels-added", self.labels_added),
            ("labels-removed", self.labels_removed),
            ("indexes-added", self.indexes_added),
            ("indexes-removed", self.indexes_removed),
            ("constraints-added", self.constraints_added),
            ("constraints-removed", self.constraints_removed),
            ("system-updates", self.system_updates),
        ];
        all.into_iter().filter(|(_, count)| *count > 0)
    }
}

#[derive(Clone, Debug)]
pub(crate) enum Entity {
    Node(EntityId),
    Edge(Arc<Edge>),
}

impl Entity {
    pub fn of(datum: &Datum) -> Option<Self> {
        match datum {
            Datum::Node(id) => Some(Entity::Node(*id)),
            Datum::Edge(edge) => Some(Entity::Edge(edge.clone())),
            _ => None,
        }
    }

    pub fn id(&self) -> EntityId {
        match self {
            Entity::Node(id) => *id,
            Entity::Edge(edge) => edge.id,
        }
    }

    pub fn into_datum(self) -> Datum {
        match self {
            Entity::Node(id) => Datum::Node(id),
            Entity::Edge(edge) => Datum::Edge(edge),
        }
    }

    /// Of its record.
    pub fn key(&self) -> Vec<u8> {
        match self {
            Entity::Node(id) => key::node(*id),
            Entity::Edge(edge) => edge.locator.out_half(edge.id),
        }
    }

    pub fn decode<'a>(&self, record: &'a [u8]) -> Result<RecordRef<'a>> {
        match self {
            Entity::Node(_) => RecordRef::of_node(record).map_err(damaged),
            Entity::Edge(_) => RecordRef::of_edge(record).map_err(damaged),
        }
    }

    /// Also takes a lean record.
    pub fn decode_lean<'a>(&self, record: &'a [u8]) -> Result<LeanRecord<'a>> {
        LeanRecord::of_kind(matches!(self, Entity::Edge(_)), record).map_err(damaged)
    }

    pub fn edge_type(&self) -> Option<&str> {
        match self {
            Entity::Node(_) => None,
            Entity::Edge(edge) => Some(&edge.locator.edge_type),
        }
    }

    /// Does the same as [`Entity::encode`], and keeps some large values of the stored record unless a property replaces them.
    pub fn encode_lean(
        &self,
        labels: BTreeSet<String>,
        mut properties: Properties,
        mut references: Vec<Reference>,
    ) -> Result<Bytes> {
        large_values::keep_unchanged(&mut references, &mut properties);
        if references.is_empty() {
            return self.encode(labels, properties);
        }
        let record = match self {
            Entity::Node(id) => large_values::encode_node(*id, &labels, properties, references)?,
            Entity::Edge(edge) => large_values::encode_edge(edge.id, &edge.locator, properties, references)?,
        };
        Ok(record.into_boxed_slice().into())
    }

    pub fn content_id(&self, record: &[u8]) -> Result<VersionCid> {
        record::content_id(&self.key(), record).map_err(damaged)
    }

    /// Checks the limits of an entity; null properties are left out.
    pub fn encode(&self, labels: BTreeSet<String>, properties: Properties) -> Result<Bytes> {
        let record = match self {
            Entity::Node(id) => NodeRecord::new(*id, labels, properties)?.encode(),
            Entity::Edge(edge) => EdgeRecord::new(edge.id, &edge.locator, properties)?.encode(),
        };
        // A statement decodes a changed record several times. The commit converts it for the cluster's format level.
        let record = record::pack(&self.key(), &record).unwrap_or(record);
        Ok(record.into_boxed_slice().into())
    }

    pub fn is_deleted(&self) -> Error {
        let what = if matches!(self, Entity::Node(_)) {
            "node"
        } else {
            "relationship"
        };
        let id = self.id().to_short();
        ErrorKind::EntityNotFound.error(format!(
            "DeletedEntityAccess: {what} {id} was deleted in this transaction"
        ))
    }
}

pub(crate) fn damaged(error: record::Error) -> Error {
    ErrorKind::Storage.error(error.to_string())
}

impl Changes {
    pub fn is_empty(&self) -> bool {
        self.nodes.is_empty() && self.edges.is_empty()
    }

    /// About how much memory they take.
    pub fn bytes(&self) -> usize {
        self.bytes + ENTRY_BYTES * self.explicit_locks.len()
    }

    /// Lets the next statement use the indexes of a schema.
    pub fn follow(&mut self, schema: &Arc<Schema>) {
        if std::mem::replace(&mut self.schema, schema.clone()).version == schema.version {
            return;
        }
        self.bytes -= std::mem::take(&mut self.entries)
            .keys()
            .map(|key| ENTRY_BYTES + key.len())
            .sum::<usize>();
        let current = Vec::from_iter(
            self.all()
                .filter_map(|(entity, change)| Some((entity, change.current.clone()?))),
        );
        for (entity, record) in current {
            self.note_entries(&entity, &record, true);
        }
    }

    pub fn schema(&self) -> &Arc<Schema> {
        &self.schema
    }

    fn all(&self) -> impl Iterator<Item = (Entity, &Change)> {
        let nodes = self.nodes.iter().map(|(id, change)| (Entity::Node(*id), change));
        nodes.chain(
            self.edges
                .values()
                .map(|(edge, change)| (Entity::Edge(edge.clone()), change)),
        )
    }

    fn note_entries(&mut self, entity: &Entity, record: &[u8], adds: bool) {
        if self.schema.rules.is_empty() {
            return;
        }
        // The records here were all encoded here.
        let entries = self.schema.entries(&entity.key(), record).unwrap_or_default();
        for (rule, entry) in entries {
            let Ok(Some(entry)) = entry else { continue };
            let key = key::index::without_slot(&entry.key);
            if adds {
                if rule.definition.kind.is_unique() {
                    self.unchecked.insert(entity.id(), entity.clone());
                }
                self.bytes += ENTRY_BYTES + key.len();
                self.entries.insert(key.to_vec(), entity.clone());
            } else if self.entries.remove(key).is_some() {
                self.bytes -= ENTRY_BYTES + key.len();
            }
        }
    }

    /// The entities here that have an entry in a range. Their stored entries do not count.
    pub(crate) fn indexed(&self, range: &SlotRange) -> impl Iterator<Item = Entity> + use<'_> {
        let entries = self.entries.range(range.suffix_from.clone()..range.suffix_to.clone());
        entries.map(|(_, entity)| entity.clone())
    }

    /// Returns the stored nodes or edges that the transaction has changed or deleted, in ascending order.
    pub fn changed_stored_ids(&self, of_edges: bool) -> Vec<EntityId> {
        let if_stored = |id: &EntityId, change: &Change| change.stored.as_ref().map(|_| *id);
        match of_edges {
            true => Vec::from_iter(self.edges.iter().filter_map(|(id, (_, change))| if_stored(id, change))),
            false => Vec::from_iter(self.nodes.iter().filter_map(|(id, change)| if_stored(id, change))),
        }
    }

    /// Those that were created or changed, and are not deleted.
    pub(crate) fn live_edges(&self) -> impl Iterator<Item = &Arc<Edge>> {
        self.edges
            .values()
            .filter(|(_, change)| change.current.is_some())
            .map(|(edge, _)| edge)
    }

    /// None where the transaction has not touched the entity; else its record, or none where it is deleted.
    pub(crate) fn record(&self, entity: &Entity) -> Option<Option<Bytes>> {
        match entity {
            Entity::Node(id) => self.nodes.get(id).map(|change| change.current.clone()),
            Entity::Edge(edge) => self.edges.get(&edge.id).map(|(_, change)| change.current.clone()),
        }
    }

    /// Does the same as [`Changes::record`] for a node, without cloning the record.
    #[inline]
    pub(crate) fn node_record(&self, id: EntityId) -> Option<Option<&[u8]>> {
        self.nodes.get(&id).map(|change| change.current.as_deref())
    }

    /// Returns whether the transaction has created, changed or deleted any edge.
    pub(crate) fn has_edges(&self) -> bool {
        !self.edges.is_empty()
    }

    /// Likewise, of an edge of which only the id is known.
    pub(crate) fn edge(&self, id: EntityId) -> Option<Option<Arc<Edge>>> {
        self.edges
            .get(&id)
            .map(|(edge, change)| change.current.as_ref().map(|_| edge.clone()))
    }

    pub(crate) fn has_created(&self, node: EntityId) -> bool {
        self.nodes.get(&node).is_some_and(|change| change.stored.is_none())
    }

    pub(crate) fn created_edges(&self, node: EntityId) -> &[Arc<Edge>] {
        self.created_edges.get(&node).map_or(&[], Vec::as_slice)
    }

    /// Replaces the record that the transaction has seen. None before is a creation, and none after a deletion.
    pub(crate) fn write(&mut self, entity: &Entity, before: Option<Bytes>, after: Option<Bytes>) {
        let length = |record: &Option<Bytes>| record.as_ref().map_or(0, Bytes::len);
        let first = || {
            self.bytes += CHANGE_BYTES + length(&before);
            Change {
                stored: before.clone(),
                current: None,
                is_reported: true,
                counts_large_values: false,
            }
        };
        let change = match entity {
            Entity::Node(id) => self.nodes.entry(*id).or_insert_with(first),
            Entity::Edge(edge) => {
                &mut self
                    .edges
                    .entry(edge.id)
                    .or_insert_with({
                        let mut first = first;
                        move || (edge.clone(), first())
                    })
                    .1
            }
        };
        self.bytes = self.bytes + length(&after) - length(&change.current);
        let replaced = std::mem::replace(&mut change.current, after.clone());
        if std::mem::replace(&mut change.is_reported, false) {
            self.unreported.push(entity.clone());
        }
        if let Entity::Node(id) = entity {
            self.added_nodes.note_written(*id, change);
        }
        if let Some(stored) = change.stored.as_deref().filter(|stored| is_lean(stored))
            && !change.counts_large_values
            && self.schema.needs_large_values(&entity.key(), stored, after.as_deref())
        {
            // The commit holds the whole record before and after the change.
            self.bytes += 2 * large_values::referenced_bytes(stored);
            change.counts_large_values = true;
        }
        // Programs for Neo4j take a lock by setting a property and removing it again.
        if after.is_some() && replaced.is_some() && change.is_void() && !has_same_content(&replaced, &after) {
            self.lock(entity);
        }
        for (record, adds) in [(replaced, false), (after, true)] {
            record
                .into_iter()
                .for_each(|record| self.note_entries(entity, &record, adds));
        }
        if let (Entity::Edge(edge), None) = (entity, before) {
            for end in BTreeSet::from([edge.locator.source, edge.locator.target]) {
                self.created_edges.entry(end).or_default().push(edge.clone());
            }
        }
    }

    /// Fails if the transaction has deleted a node, but not all of its edges.
    pub fn check_deleted_nodes(&self) -> Result<()> {
        let Some(node) = self.connected_nodes.first() else {
            return Ok(());
        };
        let id = node.to_short();
        Err(ErrorKind::Constraint.error(format!(
            "DeleteConnectedNode: node {id} still has relationships: delete them too, or use DETACH DELETE"
        )))
    }

    /// The machine that gives what the commit writes, under the newest schema.
    pub fn into_indexing(mut self, schema: Arc<Schema>) -> Result<Indexing> {
        self.check_deleted_nodes()?;
        let read = |(entity, change): (Entity, &Change)| {
            Some((entity.key(), change.stored.clone().filter(|record| !record.is_empty())?))
        };
        let stored = match schema.rules.is_empty() {
            true => Stored::new(),
            false => self.all().filter_map(read).collect(),
        };
        let free_values = std::mem::take(&mut self.free_values);
        Ok(Indexing::new(schema, self.into_mutation()?, stored).with_free_values(free_values))
    }

    /// With the nodes that have to exist for it. What is as it was is not written.
    fn into_mutation(self) -> Result<Mutation> {
        let (mut mutation, mut ends) = (Mutation::default(), BTreeSet::new());
        for (id, change) in self.nodes.iter().filter(|(_, change)| !change.is_void()) {
            let before = change.stored.as_deref().map(pick::labels).transpose();
            let after = change
                .current
                .as_deref()
                .map(|record| Ok((pick::labels(record)?, record.to_vec())));
            let (before, after) = (before.map_err(damaged)?, after.transpose().map_err(damaged)?);
            write_node(*id, before, after, &mut mutation.writes);
            if change.stored.as_deref().is_some_and(is_stored_lean) {
                mutation.note_replaced(key::node(*id), change.stored.as_ref());
            }
        }
        for (id, (edge, change)) in self.edges.into_iter().filter(|(_, (_, change))| !change.is_void()) {
            if change.stored.as_deref().is_some_and(is_stored_lean) {
                mutation.note_replaced(edge.locator.out_half(id), change.stored.as_ref());
            }
            if let Some(lean) = change.current.as_deref().filter(|record| is_lean(record)) {
                mutation
                    .writes
                    .insert(edge.locator.out_half(id), Write::Put(lean.to_vec()));
                continue;
            }
            let (mut overlay, locator) = (Overlay::default(), edge.locator.clone());
            match change
                .current
                .as_deref()
                .map(|record| EdgeRecord::decode(id, &locator, record))
                .transpose()
                .map_err(damaged)?
            {
                Some(record) if change.stored.is_none() => {
                    ends.extend([locator.source, locator.target]);
                    overlay.create_edge(id, locator, record);
                }
                record => {
                    overlay.load_edge(id, locator, None);
                    match record {
                        Some(record) => overlay.update_edge(id, record),
                        None => overlay.delete_edge(id),
                    }
                }
            }
            mutation.writes.extend(overlay.writes());
        }
        // A node that is changed here was read, and the commit checks what was read.
        let required = ends.into_iter().filter(|id| !self.nodes.contains_key(id));
        let conditions = required.map(|id| Condition {
            key: key::node(id),
            kind: ConditionKind::Exists,
            guarded: true,
            operation: 0,
            id,
        });
        mutation.conditions = conditions.collect();
        Ok(mutation)
    }
}
