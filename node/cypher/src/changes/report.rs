//! What a transaction has changed, in the form of the parameters that APOC gives to triggers.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use kotoba_graph::id::EntityId;
use kotoba_graph::large_values::{LeanRecord, is_lean};
use kotoba_graph::value::{Properties, Value};

use super::{CHANGE_BYTES, Changes, Entity};
use crate::datum::{Datum, Map};
use crate::error::Result;

/// The parameters of a trigger that contain nodes or relationships.
const PARAMETERS: [(&str, Part); 10] = [
    ("createdNodes", Part::Created(Of::Nodes)),
    ("createdRelationships", Part::Created(Of::Edges)),
    ("deletedNodes", Part::Deleted(Of::Nodes)),
    ("deletedRelationships", Part::Deleted(Of::Edges)),
    ("assignedLabels", Part::AssignedLabels),
    ("removedLabels", Part::RemovedLabels),
    ("assignedNodeProperties", Part::AssignedProperties(Of::Nodes)),
    ("removedNodeProperties", Part::RemovedProperties(Of::Nodes)),
    ("assignedRelationshipProperties", Part::AssignedProperties(Of::Edges)),
    ("removedRelationshipProperties", Part::RemovedProperties(Of::Edges)),
];

#[derive(Clone, Copy)]
enum Part {
    Created(Of),
    Deleted(Of),
    AssignedLabels,
    RemovedLabels,
    AssignedProperties(Of),
    RemovedProperties(Of),
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Of {
    Nodes,
    Edges,
}

/// The net changes of a transaction. An entity that ends as it began is not among them.
#[derive(Debug)]
pub struct ChangeReport {
    entries: Vec<Entry>,
    bytes: usize,
}

#[derive(Debug)]
struct Entry {
    entity: Entity,
    /// This is none for a new entity, and empty for a deleted edge whose record was not read.
    before: Option<Bytes>,
    /// This is none for a deleted entity.
    after: Option<Bytes>,
}

impl Changes {
    pub fn report(&self) -> ChangeReport {
        let changed = self.all().filter(|(_, change)| !change.is_void());
        let entries = Vec::from_iter(changed.map(|(entity, change)| Entry {
            entity,
            before: change.stored.clone(),
            after: change.current.clone(),
        }));
        let records = entries.iter().flat_map(|entry| entry.before.iter().chain(&entry.after));
        ChangeReport {
            bytes: entries.len() * CHANGE_BYTES + records.map(Bytes::len).sum::<usize>(),
            entries,
        }
    }
}

impl ChangeReport {
    pub fn parameter_names() -> impl Iterator<Item = &'static str> {
        PARAMETERS.iter().map(|(name, _)| *name)
    }

    /// Returns whether a parameter shows values that the transaction has replaced or deleted.
    pub fn shows_old_values(parameter: &str) -> bool {
        part_named(parameter).is_some_and(|part| {
            matches!(
                part,
                Part::Deleted(_) | Part::RemovedLabels | Part::AssignedProperties(_) | Part::RemovedProperties(_)
            )
        })
    }

    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// Returns about how much memory the report takes.
    pub fn bytes(&self) -> usize {
        self.bytes
    }

    /// Returns the position and the key of each record whose old values the transaction has not read.
    pub fn unread_records(&self) -> Result<Vec<(usize, Vec<u8>)>> {
        let mut unread = Vec::new();
        for (position, entry) in self.entries.iter().enumerate() {
            if entry.lacks_old_values()? {
                unread.push((position, entry.entity.key()));
            }
        }
        Ok(unread)
    }

    /// Takes the whole stored record for one of the positions that [`Self::unread_records`] has named.
    pub fn add_stored_record(&mut self, position: usize, record: Option<Bytes>) -> Result<()> {
        let entry = &mut self.entries[position];
        let record = record.map_or_else(|| entry.entity.encode(BTreeSet::new(), Properties::new()), Ok)?;
        self.bytes += record.len();
        entry.before = Some(record);
        Ok(())
    }

    /// Returns the last records of the deleted entities, as far as they are whole.
    pub(crate) fn deleted_records(&self) -> BTreeMap<EntityId, Bytes> {
        let deleted = self.entries.iter().filter(|entry| entry.after.is_none());
        let records = deleted.filter_map(|entry| Some((entry.entity.id(), entry.before.clone()?)));
        records
            .filter(|(_, record)| !record.is_empty() && !is_lean(record))
            .collect()
    }

    /// Returns none if the name is not one of [`Self::parameter_names`].
    pub(crate) fn parameter(&self, name: &str) -> Option<Result<Datum>> {
        let entities = |of: Of, is_wanted: fn(&Entry) -> bool| -> Result<Datum> {
            Ok(self.of(of).filter(|entry| is_wanted(entry)).map(Entry::datum).collect())
        };
        Some(match part_named(name)? {
            Part::Created(of) => entities(of, |entry| entry.before.is_none()),
            Part::Deleted(of) => entities(of, |entry| entry.after.is_none()),
            Part::AssignedLabels => self.by_name(Of::Nodes, |entry| entry.labels_only_in(&entry.after, &entry.before)),
            Part::RemovedLabels => self.by_name(Of::Nodes, |entry| entry.labels_only_in(&entry.before, &entry.after)),
            Part::AssignedProperties(of) => self.by_name(of, Entry::assigned_properties),
            Part::RemovedProperties(of) => self.by_name(of, Entry::removed_properties),
        })
    }

    fn of(&self, of: Of) -> impl Iterator<Item = &Entry> {
        self.entries.iter().filter(move |entry| entry.of() == of)
    }

    /// Returns a map from each label or property to the list of its changes.
    fn by_name(&self, of: Of, changes_of: impl Fn(&Entry) -> Result<Vec<(String, Datum)>>) -> Result<Datum> {
        let mut lists = BTreeMap::<String, Vec<Datum>>::new();
        for entry in self.of(of) {
            for (name, change) in changes_of(entry)? {
                lists.entry(name).or_default().push(change);
            }
        }
        Ok(Map::from_iter(lists.into_iter().map(|(name, list)| (name, Datum::from(list)))).into())
    }
}

pub(crate) fn has_entities(parameter: &str) -> bool {
    part_named(parameter).is_some()
}

fn part_named(parameter: &str) -> Option<Part> {
    let found = PARAMETERS.iter().find(|(name, _)| *name == parameter);
    found.map(|(_, part)| *part)
}

impl Entry {
    fn of(&self) -> Of {
        match self.entity {
            Entity::Node(_) => Of::Nodes,
            Entity::Edge(_) => Of::Edges,
        }
    }

    fn datum(&self) -> Datum {
        self.entity.clone().into_datum()
    }

    fn decode<'a>(&self, record: &'a Option<Bytes>) -> Result<Option<LeanRecord<'a>>> {
        let record = record.as_deref().filter(|record| !record.is_empty());
        record.map(|record| self.entity.decode_lean(record)).transpose()
    }

    /// A large value that the transaction has left as it was need not be read.
    fn lacks_old_values(&self) -> Result<bool> {
        let Some(before) = self.decode(&self.before)? else {
            return Ok(self.before.is_some());
        };
        let kept = self.decode(&self.after)?.map_or(0, |after| after.references.len());
        Ok(kept < before.references.len())
    }

    fn labels_only_in(&self, one: &Option<Bytes>, other: &Option<Bytes>) -> Result<Vec<(String, Datum)>> {
        let labels = |record| self.decode(record).map(|record| record.map(|record| record.labels));
        let (own, others) = (labels(one)?.unwrap_or_default(), labels(other)?.unwrap_or_default());
        let only = own.into_iter().filter(|label| !others.contains(label));
        Ok(only.map(|label| (label.to_owned(), self.datum())).collect())
    }

    /// Returns the properties before and after the transaction, without the large values that it has left as they were.
    fn properties(&self) -> Result<(Properties, Properties)> {
        let inline = |record: &Option<LeanRecord>| {
            let properties = record.iter().flat_map(|record| record.properties.iter());
            Properties::from_iter(properties.map(|(key, value)| ((*key).to_owned(), Value::from(value))))
        };
        let after = self.decode(&self.after)?;
        let mut before = inline(&self.decode(&self.before)?);
        before.retain(|key, _| after.as_ref().is_none_or(|after| after.reference(key).is_none()));
        Ok((before, inline(&after)))
    }

    fn assigned_properties(&self) -> Result<Vec<(String, Datum)>> {
        let (mut before, after) = self.properties()?;
        let mut assigned = Vec::new();
        for (key, new) in after {
            let old = before.remove(&key).unwrap_or(Value::Null);
            if old != new {
                let mut change = self.change_of(&key, old);
                change.insert("new".to_owned(), new.into());
                assigned.push((key, change.into()));
            }
        }
        Ok(assigned)
    }

    fn removed_properties(&self) -> Result<Vec<(String, Datum)>> {
        let (before, after) = self.properties()?;
        let removed = before.into_iter().filter(|(key, _)| !after.contains_key(key));
        let change = |(key, old): (String, Value)| {
            let change = self.change_of(&key, old);
            (key, Datum::from(change))
        };
        Ok(removed.map(change).collect())
    }

    fn change_of(&self, key: &str, old: Value) -> Map {
        let holder = match self.of() {
            Of::Nodes => "node",
            Of::Edges => "relationship",
        };
        Map::from([
            ("key".to_owned(), Datum::from(key)),
            ("old".to_owned(), Datum::from(old)),
            (holder.to_owned(), self.datum()),
        ])
    }
}
