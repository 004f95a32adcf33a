//! A change in the shape that Neo4j's change data capture gives it.

use std::collections::{BTreeMap, BTreeSet};

use crate::cid::VersionCid;
use crate::id::EntityId;
use crate::key::{self, Key};
use crate::read;
use crate::record::{Locator, RecordRef, content_id};
use crate::schema::{Definition, Kind, Schema, State};
use crate::value::{Properties, Value};

/// The constraints whose properties identify an entity.
#[derive(Clone, Debug, Default)]
pub struct KeyRules(Vec<Definition>);

/// A node or an edge, before or after a change. The type of an edge is its only label.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct EntityState {
    pub labels: Vec<String>,
    pub properties: Properties,
    cid: VersionCid,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Event {
    pub(super) id: EntityId,
    /// This is none for a node.
    pub locator: Option<Locator>,
    pub(super) before: Option<EntityState>,
    pub(super) after: Option<EntityState>,
}

/// The start or the end node of an edge, at the time of the edge's change.
#[derive(Clone, Debug, PartialEq)]
pub struct End {
    pub(super) id: EntityId,
    pub(super) labels: Vec<String>,
    pub(super) keys: Vec<(String, Properties)>,
}

impl KeyRules {
    /// These are the key constraints, and the unique constraints whose properties must exist.
    pub fn of(schema: &Schema) -> Self {
        let online = || {
            let rules = schema.rules.iter().filter(|rule| rule.state == State::Online);
            rules.map(|rule| &rule.definition)
        };
        let required: BTreeSet<_> = online()
            .filter(|rule| matches!(rule.kind, Kind::Exists | Kind::Key))
            .flat_map(|rule| rule.properties.iter().map(|name| (rule.of_edges, &rule.label, name)))
            .collect();
        let is_key = |rule: &&Definition| {
            let mut names = rule.properties.iter();
            rule.kind.is_unique() && names.all(|name| required.contains(&(rule.of_edges, &rule.label, name)))
        };
        KeyRules(online().filter(is_key).cloned().collect())
    }

    /// Returns the label and the values of each key, from the first of the states that has it.
    pub(super) fn keys(&self, is_edge: bool, states: &[&EntityState]) -> Vec<(String, Properties)> {
        let values = |rule: &Definition, state: &EntityState| -> Option<Properties> {
            let value = |name: &String| Some((name.clone(), state.properties.get(name)?.clone()));
            let is_subject = state.labels.contains(&rule.label);
            is_subject.then(|| rule.properties.iter().map(value).collect())?
        };
        let rules = self.0.iter().filter(|rule| rule.of_edges == is_edge);
        rules
            .filter_map(|rule| Some((rule.label.clone(), states.iter().find_map(|state| values(rule, state))?)))
            .collect()
    }
}

impl EntityState {
    fn of(key: &[u8], record: &[u8], locator: Option<&Locator>) -> Result<Self, read::Error> {
        let cid = content_id(key, record).map_err(|error| read::Error::record(key, error))?;
        let decoded = match locator {
            None => RecordRef::of_node(record),
            Some(_) => RecordRef::of_edge(record),
        };
        let record = decoded.map_err(|error| read::Error::record(key, error))?;
        let labels = record.labels.into_iter().map(str::to_owned);
        Ok(EntityState {
            labels: labels.chain(locator.map(|edge| edge.edge_type.clone())).collect(),
            properties: (&record.properties).into(),
            cid,
        })
    }

    fn into_value(self, is_node: bool) -> Value {
        let labels = is_node.then(|| ("labels", texts(&self.labels)));
        let fields = [
            ("properties", Value::Map(self.properties)),
            ("cid", Value::String(self.cid.to_string())),
        ];
        map(fields.into_iter().chain(labels))
    }
}

impl End {
    pub fn of(id: EntityId, record: &[u8], rules: &KeyRules) -> Result<Self, read::Error> {
        let state = EntityState::of(&key::node(id), record, None)?;
        Ok(End {
            id,
            keys: rules.keys(false, &[&state]),
            labels: state.labels,
        })
    }

    fn to_value(&self) -> Value {
        map([
            ("elementId", element_id(self.id)),
            ("labels", texts(&self.labels)),
            ("keys", by_label(self.keys.clone())),
        ])
    }
}

impl Event {
    pub fn of(key: &[u8], before: Option<&[u8]>, after: Option<&[u8]>) -> Result<Self, read::Error> {
        let (id, locator) = match Key::decode(key)? {
            Key::Node(id) => (id, None),
            Key::Out {
                source,
                edge_type,
                target,
                edge,
            } => {
                let locator = Locator {
                    edge_type,
                    source,
                    target,
                };
                (edge, Some(locator))
            }
            Key::Locator(_) | Key::In { .. } | Key::Label { .. } | Key::Receipt { .. } => {
                return Err(key::Error::Malformed.into());
            }
        };
        let state = |record: Option<&[u8]>| {
            let state = record.map(|record| EntityState::of(key, record, locator.as_ref()));
            state.transpose()
        };
        let (before, after) = (state(before)?, state(after)?);
        Ok(Event {
            id,
            locator,
            before,
            after,
        })
    }

    pub fn is_deletion(&self) -> bool {
        self.after.is_none()
    }

    pub(super) fn operation(&self) -> &'static str {
        match (&self.before, &self.after) {
            (None, _) => "c",
            (Some(_), Some(_)) => "u",
            (Some(_), None) => "d",
        }
    }

    /// Returns the state before the change first.
    pub(super) fn states(&self) -> Vec<&EntityState> {
        self.before.iter().chain(&self.after).collect()
    }

    /// An edge needs its start and its end.
    pub fn into_value(self, rules: &KeyRules, ends: Option<[&End; 2]>) -> Value {
        let is_node = self.locator.is_none();
        let states = self.states();
        let keys = rules.keys(!is_node, &states);
        let mut fields = vec![
            ("elementId", element_id(self.id)),
            ("operation", self.operation().into()),
        ];
        match &self.locator {
            None => fields.extend([
                ("eventType", "n".into()),
                ("labels", texts(states.first().map_or(&[][..], |state| &state.labels))),
                ("keys", by_label(keys)),
            ]),
            Some(locator) => fields.extend([
                ("eventType", "r".into()),
                ("type", locator.edge_type.as_str().into()),
                (
                    "keys",
                    Value::List(keys.into_iter().map(|(_, key)| Value::Map(key)).collect()),
                ),
            ]),
        }
        let ends = ends.into_iter().flatten().map(End::to_value);
        fields.extend(["start", "end"].into_iter().zip(ends));
        let state = |state: Option<EntityState>| state.map_or(Value::Null, |state| state.into_value(is_node));
        fields.push((
            "state",
            map([("before", state(self.before)), ("after", state(self.after))]),
        ));
        map(fields)
    }
}

pub(super) fn element_id(id: EntityId) -> Value {
    Value::String(id.to_short().to_string())
}

fn by_label(keys: Vec<(String, Properties)>) -> Value {
    let mut grouped = BTreeMap::<String, Vec<Value>>::new();
    for (label, key) in keys {
        grouped.entry(label).or_default().push(Value::Map(key));
    }
    Value::Map(
        grouped
            .into_iter()
            .map(|(label, keys)| (label, Value::List(keys)))
            .collect(),
    )
}

fn texts(texts: &[String]) -> Value {
    Value::List(texts.iter().cloned().map(Value::String).collect())
}

fn map<'a>(fields: impl IntoIterator<Item = (&'a str, Value)>) -> Value {
    Value::Map(
        fields
            .into_iter()
            .map(|(name, value)| (name.to_owned(), value))
            .collect(),
    )
}
