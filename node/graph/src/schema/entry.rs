//! From a record to its entries, and to the constraints that it breaks.

use super::{Digest, Kind, Rule, Schema};
use crate::id::{EntityId, Slot};
use crate::key::index::{Prefix, entity_of, is_search_entry, without_entity};
use crate::key::{self, Key};
use crate::large_values::{LeanRecord, Reference, is_lean};
use crate::limits::shortened;
use crate::read::{self, Read, SlotScan};
use crate::record::{Locator, RecordRef};
use crate::value::{PropertiesRef, Value};

/// Entries of one value that are read at once. Only a constraint that is being built has more than one.
const RIVALS: usize = 8;

#[derive(Clone, Debug, PartialEq)]
pub struct Entry {
    pub key: Vec<u8>,
    /// An entry of a search index begins with its [`Digest`]. An entry of an edge ends with its locator.
    pub value: Vec<u8>,
    /// Of the indexed properties.
    pub values: Vec<Value>,
}

/// The words are those that Neo4j's tools look for.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct Violation(pub String);

/// A node or an edge with its record.
struct Subject<'a> {
    id: EntityId,
    locator: Option<Locator>,
    record: RecordRef<'a>,
}

impl Subject<'_> {
    fn encoded_locator(&self) -> Vec<u8> {
        self.locator.as_ref().map(Locator::encode).unwrap_or_default()
    }
}

/// A rule with the entry that an entity has in it; an error where the entity lacks a property that the rule requires.
pub type Verdict<'a> = (&'a Rule, Result<Option<Entry>, Violation>);

impl Schema {
    /// What the rules that writers keep say of the record at a key. Keys of other kinds have no entries.
    ///
    /// A rule of the kind [`Kind::Substrings`] comes twice.
    ///
    /// A rule that needs a value which a lean record lacks is left out. If it is a search index, the record is assumed to have an
    /// entry, whose digest is zero. See [`Schema::needs_large_values`].
    pub fn entries(&self, key: &[u8], record: &[u8]) -> Result<Vec<Verdict<'_>>, read::Error> {
        let Some((id, locator)) = self.has_rules_for(key) else {
            return Ok(Vec::new());
        };
        let lean = LeanRecord::of_kind(locator.is_some(), record).map_err(|source| read::Error::record(key, source))?;
        let references = lean.references;
        let record = RecordRef {
            labels: lean.labels,
            properties: lean.properties,
            stored_cid: None,
        };
        let subject = Subject { id, record, locator };
        let mut rules = match &subject.locator {
            Some(locator) => Vec::from_iter(self.rules_of(true, &locator.edge_type)),
            None => Vec::from_iter(
                subject
                    .record
                    .labels
                    .iter()
                    .flat_map(|label| self.rules_of(false, label)),
            ),
        };
        rules.sort_by_key(|rule| rule.id);
        rules.dedup_by_key(|rule| rule.id);
        let mut verdicts = Vec::with_capacity(rules.len());
        for rule in rules.into_iter().filter(|rule| rule.is_maintained()) {
            if rule.uses_any(&references) {
                if rule.definition.search_method().is_some() {
                    verdicts.push((rule, Ok(Some(rule.entry_with_digest(&subject, Digest::default())))));
                }
                continue;
            }
            if rule.definition.search().is_none() {
                verdicts.push((rule, self.entry(rule, &subject)));
            }
            if rule.definition.search_method().is_some() {
                verdicts.push((rule, Ok(rule.search_entry(&subject))));
            }
        }
        Ok(verdicts)
    }

    /// Returns whether a write needs values that the lean record before it lacks.
    ///
    /// It does if it changes the verdict of a rule that uses one of them. Otherwise [`Schema::entries`] gives the right difference
    /// between the two records. It also does if it changes some large values of an edge and keeps others, because they share a key.
    pub fn needs_large_values(&self, key: &[u8], before: &[u8], after: Option<&[u8]>) -> bool {
        if !is_lean(before) || key::is_node(key) && !self.has_rules_for_nodes() {
            return false;
        }
        let after = after.map(|after| LeanRecord::at(key, after)).transpose();
        let (Ok(mut before), Ok(mut after)) = (LeanRecord::of(before), after) else {
            return true;
        };
        let keeps_some_values = |after: &LeanRecord| {
            !after.references.is_empty() && (after.references != before.references || after.has_large_property())
        };
        if before.is_of_edge && after.as_ref().is_some_and(keeps_some_values) {
            return true;
        }
        let Some((_, locator)) = self.has_rules_for(key) else {
            return false;
        };
        // For rules, the type of an edge is what a label is for a node.
        let edge_type = locator.as_ref().map(|locator| locator.edge_type.as_str());
        before.labels.extend(edge_type);
        after.iter_mut().for_each(|after| after.labels.extend(edge_type));
        let applies_to =
            |rule: &Rule, record: &LeanRecord| rule.definition.labels().any(|label| record.labels.contains(&&**label));
        let is_unchanged = |rule: &Rule, after: &LeanRecord| {
            let has_same_value = |name: &String| {
                let [one, other] = [&before, after].map(|record| (record.reference(name), record.properties.get(name)));
                // Equal values can have different entries, as 0.0 and -0.0 have.
                postcard::to_allocvec(&one).ok() == postcard::to_allocvec(&other).ok()
            };
            applies_to(rule, &before) && rule.definition.properties.iter().all(has_same_value)
        };
        let needs_them = |rule: &Rule| {
            let after = after.as_ref().filter(|after| applies_to(rule, after));
            // The key of a search index's entry is known without the values, so the old entry can be replaced or deleted.
            let for_old_entry = rule.is_ordered() && applies_to(rule, &before) && rule.uses_any(&before.references);
            let for_new_verdict = after.is_some_and(|after| rule.uses_any(&after.references));
            (for_old_entry || for_new_verdict) && !after.is_some_and(|after| is_unchanged(rule, after))
        };
        let labels = before.labels.iter().chain(after.iter().flat_map(|after| &after.labels));
        let mut rules = labels.flat_map(|label| self.rules_of(before.is_of_edge, label));
        rules.any(|rule| rule.is_maintained() && needs_them(rule))
    }

    /// Returns whether a lean record lacks a value that is part of the key of one of its entries.
    pub fn orders_by_large_value(&self, edge_type: Option<&str>, record: &[u8]) -> bool {
        let orders = |record: LeanRecord| {
            let labels = record.labels.iter().copied().chain(edge_type);
            let mut rules = labels.flat_map(|label| self.rules_of(record.is_of_edge, label));
            rules.any(|rule| rule.is_ordered() && rule.uses_any(&record.references))
        };
        is_lean(record) && !self.rules.is_empty() && LeanRecord::of(record).is_ok_and(orders)
    }

    /// Returns the entries that a record has in one index.
    pub fn entries_in(
        &self,
        rule: &Rule,
        key: &[u8],
        record: &[u8],
    ) -> Result<Result<Vec<Entry>, Violation>, read::Error> {
        let own = self
            .entries(key, record)?
            .into_iter()
            .filter(|(own, _)| own.id == rule.id);
        Ok(own.filter_map(|(_, entry)| entry.transpose()).collect())
    }

    /// The entity whose record a key holds, where a rule may apply to it.
    pub fn has_rules_for(&self, key: &[u8]) -> Option<(EntityId, Option<Locator>)> {
        self.rules.first()?;
        match Key::decode(key).ok()? {
            Key::Node(id) if self.has_rules_for_nodes() => Some((id, None)),
            Key::Out {
                source,
                edge_type,
                target,
                edge,
            } if self.rules_of(true, &edge_type).any(Rule::is_maintained) => Some((
                edge,
                Some(Locator {
                    edge_type,
                    source,
                    target,
                }),
            )),
            _ => None,
        }
    }

    fn entry(&self, rule: &Rule, subject: &Subject) -> Result<Option<Entry>, Violation> {
        let kind = &rule.definition.kind;
        if let (Kind::Typed(types), [property]) = (kind, &rule.definition.properties[..])
            && subject
                .record
                .properties
                .get(property)
                .is_some_and(|value| !types.allows(value))
        {
            let (subject, label) = rule.subject(subject.id);
            return Err(Violation(format!(
                "{subject} with {label} has the property `{property}` of a wrong type: it must be {types} (constraint {:?})",
                rule.name
            )));
        }
        let values = match rule.values(&subject.record.properties) {
            Err(missing) if kind.requires_properties() => return Err(rule.lacks(subject.id, missing)),
            Ok(values) if kind.has_entries() => values,
            _ => return Ok(None),
        };
        let prefix = values.iter().fold(rule.prefix(), Prefix::and);
        let slot = if kind.is_unique() {
            self.unique_slot(&prefix)
        } else {
            self.first_slot(subject.id.slot())
        };
        Ok(Some(Entry {
            key: prefix.entry(slot, subject.id),
            value: subject.encoded_locator(),
            values,
        }))
    }

    /// The slot of the first unique entry of a new node. A node that lives there is created in one partition.
    pub fn home_of<'l>(&self, labels: impl IntoIterator<Item = &'l str>, properties: &PropertiesRef) -> Option<Slot> {
        let rules = labels.into_iter().flat_map(|label| self.rules_of(false, label));
        let unique = rules.filter(|rule| rule.is_enforced() && rule.definition.kind.is_unique());
        let with_values = unique.filter_map(|rule| Some((rule, rule.values(properties).ok()?)));
        let (rule, values) = with_values.min_by_key(|(rule, _)| rule.id)?;
        Some(self.unique_slot(&values.iter().fold(rule.prefix(), Prefix::and)))
    }

    /// Returns the slot of the unique entry that has all the values of a prefix.
    pub(super) fn unique_slot(&self, prefix: &Prefix) -> Slot {
        self.options.slots.fold(prefix.hashed_slot())
    }
}

impl Rule {
    pub(super) fn prefix(&self) -> Prefix {
        match &self.definition.kind {
            Kind::Search(_) => Prefix::of_search(self.id),
            kind => Prefix::of(self.id, kind.is_unique()),
        }
    }

    fn search_entry(&self, subject: &Subject) -> Option<Entry> {
        let digest = self.definition.indexed(&subject.record)?.digest();
        Some(self.entry_with_digest(subject, digest))
    }

    fn entry_with_digest(&self, subject: &Subject, digest: Digest) -> Entry {
        Entry {
            key: Prefix::of_search(self.id).entry(subject.id.slot(), subject.id),
            value: [&digest[..], &subject.encoded_locator()].concat(),
            values: Vec::new(),
        }
    }

    /// Returns whether the keys of its entries contain the values.
    fn is_ordered(&self) -> bool {
        self.definition.kind.has_entries() && self.definition.search().is_none()
    }

    fn uses_any(&self, references: &[Reference]) -> bool {
        let is_used = |reference: &Reference| self.definition.properties.iter().any(|name| name == reference.name);
        references.iter().any(is_used)
    }

    /// Or the first property that is missing.
    fn values(&self, properties: &PropertiesRef) -> Result<Vec<Value>, &str> {
        let names = self.definition.properties.iter();
        names
            .map(|name| properties.get(name).map(Value::from).ok_or(name.as_str()))
            .collect()
    }

    /// Finds the entities that it may apply to in some slots; see [`Rule::record_key`].
    ///
    /// There is one read for each label, so a node can be found more than once.
    pub fn subjects(&self, first: Slot, last: Slot, limit: usize) -> Vec<Read> {
        let ranges = match self.definition.of_edges {
            true => vec![key::out_halves_everywhere()],
            false => Vec::from_iter(self.definition.labels().map(|label| key::label_everywhere(label))),
        };
        let scan = |range| SlotScan {
            first,
            last,
            ..SlotScan::everywhere(range, limit, true)
        };
        ranges.into_iter().map(scan).map(Read::ScanSlots).collect()
    }

    /// Of a key that was found so; none for an edge of another type.
    pub fn record_key(&self, found: &[u8]) -> Result<Option<Vec<u8>>, read::Error> {
        match Key::decode(found)? {
            Key::Label { node, .. } => Ok(Some(key::node(node))),
            Key::Out { edge_type, .. } => {
                let is_indexed = self.definition.labels().any(|label| *label == edge_type);
                Ok(is_indexed.then(|| found.to_vec()))
            }
            _ => Err(read::Error::foreign(found)),
        }
    }

    /// Finds its entries in some slots.
    pub fn stored_entries(&self, first: Slot, last: Slot, limit: usize) -> Vec<Read> {
        let of_substrings = (self.definition.kind == Kind::Substrings).then(|| Prefix::of_search(self.id));
        let scan = |prefix: Prefix| SlotScan {
            first,
            last,
            ..SlotScan::everywhere(prefix.range(&[]), limit, false)
        };
        let prefixes = [self.prefix()].into_iter().chain(of_substrings);
        prefixes.map(scan).map(Read::ScanSlots).collect()
    }

    /// Returns the key of the record that a stored entry points to.
    pub fn record_of_entry(&self, entry: &[u8], value: &[u8]) -> Result<Vec<u8>, read::Error> {
        let id = entity_of(entry)?;
        if !self.definition.of_edges {
            return Ok(key::node(id));
        }
        let locator = match is_search_entry(entry) {
            true => value.get(size_of::<Digest>()..).unwrap_or_default(),
            false => value,
        };
        let locator = Locator::decode(locator).map_err(|_| read::Error::foreign(entry))?;
        Ok(locator.out_half(id))
    }

    fn subject(&self, id: EntityId) -> (String, String) {
        let (what, has) = if self.definition.of_edges {
            ("Relationship", "type")
        } else {
            ("Node", "label")
        };
        (
            format!("{what}({})", id.to_short()),
            format!("{has} `{}`", self.definition.label),
        )
    }

    fn lacks(&self, id: EntityId, property: &str) -> Violation {
        let (subject, label) = self.subject(id);
        Violation(format!(
            "{subject} with {label} must have the property `{property}` (constraint {:?})",
            self.name
        ))
    }

    /// Another entity has the values of an entry.
    pub fn is_taken(&self, entry: &Entry, holder: EntityId) -> Violation {
        let ((subject, label), pairs) = (self.subject(holder), self.pairs(entry));
        Violation(format!(
            "{subject} already exists with {label} and property {pairs} (constraint {:?})",
            self.name
        ))
    }

    /// Two entities had them before there was this rule.
    pub fn is_shared(&self, entry: &Entry, one: EntityId, other: EntityId) -> Violation {
        let ((one, label), (other, _)) = (self.subject(one), self.subject(other));
        Violation(format!(
            "both {one} and {other} have the {label} and property {}",
            self.pairs(entry)
        ))
    }

    fn pairs(&self, entry: &Entry) -> String {
        let pairs = self
            .definition
            .properties
            .iter()
            .zip(&entry.values)
            .map(|(name, value)| match value {
                Value::String(text) => format!("`{name}` = {:?}", shortened(text)),
                Value::Uuid(uuid) => format!("`{name}` = {uuid}"),
                Value::Integer(integer) => format!("`{name}` = {integer}"),
                _ => format!("`{name}` of the same value"),
            });
        Vec::from_iter(pairs).join(", ")
    }
}

impl Entry {
    /// Finds the entries of a unique index that have its values, itself included.
    pub fn rivals(&self) -> Read {
        let from = without_entity(&self.key).to_vec();
        Read::Scan {
            to: key::end_of(&from),
            from,
            limit: Some(RIVALS),
            keys_only: true,
        }
    }
}
