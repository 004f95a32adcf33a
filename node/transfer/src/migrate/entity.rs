//! A node or a relationship of either database, and the changes that it undergoes on its way.

use std::collections::BTreeSet;
use std::fmt;

use kotoba_graph::block::{edge_block, node_block};
use kotoba_graph::id::EntityId;
use kotoba_graph::limits::{self, MAX_ENTITY_BYTES, MAX_LABELS, MAX_PROPERTIES, Subject, shortened};
use kotoba_graph::value::{Properties, Value};
use kotoba_proto::v1::{Edge, Node, Row, row};
use kotoba_proto::value::to_json;
use kotoba_wire::{Encoding, properties_from, value_message};
use serde::{Deserialize, Serialize};

use kotoba_terminal::CliError;
use kotoba_terminal::entity::unknown_row;
use kotoba_terminal::id::short;

/// A description shows so many characters of the properties.
const DESCRIBED_CHARACTERS: usize = 300;

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Entity {
    /// This is the id in the database from which it was read.
    pub id: u64,
    pub shape: Shape,
    pub properties: Properties,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Shape {
    Node { labels: BTreeSet<String> },
    Edge { edge_type: String, ends: [u64; 2] },
}

/// The options that change the data.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Adaptation {
    pub id_property: Option<String>,
    pub skips_unsupported: bool,
}

impl Entity {
    pub(super) fn of_neo4j(mut row: Vec<Value>) -> Option<Self> {
        let Value::Map(properties) = row.pop()? else {
            return None;
        };
        let text = |value: &mut Value| match value {
            Value::String(text) => Some(std::mem::take(text)),
            _ => None,
        };
        let (id, shape) = match row.as_mut_slice() {
            [Value::Integer(id), Value::List(labels)] => {
                let labels = labels.iter_mut().map(text).collect::<Option<_>>()?;
                (*id, Shape::Node { labels })
            }
            [
                Value::Integer(id),
                edge_type,
                Value::Integer(start),
                Value::Integer(end),
            ] => {
                let (edge_type, ends) = (text(edge_type)?, [start.cast_unsigned(), end.cast_unsigned()]);
                (*id, Shape::Edge { edge_type, ends })
            }
            _ => return None,
        };
        Some(Entity {
            id: id.cast_unsigned(),
            shape,
            properties,
        })
    }

    /// The ids are the short ones, which Cypher shows.
    pub(super) fn of_target(row: Row) -> Result<Self, CliError> {
        let (id, shape, properties) = match row.kind.ok_or_else(unknown_row)? {
            row::Kind::Node(node) => {
                let labels = BTreeSet::from_iter(node.labels);
                (node.id, Shape::Node { labels }, node.properties)
            }
            row::Kind::Edge(edge) => {
                let (edge_type, ends) = (edge.r#type, [edge.source, edge.target].map(short));
                (edge.id, Shape::Edge { edge_type, ends }, edge.properties)
            }
        };
        Ok(Entity {
            id: short(id),
            shape,
            properties: properties_from(properties).map_err(|_| unknown_row())?,
        })
    }

    pub(super) fn into_row(self) -> Row {
        let convert = |(key, value): (String, Value)| (key, value_message(&value, Encoding::Tagged));
        let (id, properties) = (self.id, self.properties.into_iter().map(convert).collect());
        let kind = match self.shape {
            Shape::Node { labels } => row::Kind::Node(Node {
                id,
                labels: Vec::from_iter(labels),
                properties,
                ..Node::default()
            }),
            Shape::Edge { edge_type, ends } => row::Kind::Edge(Edge {
                id,
                r#type: edge_type,
                source: ends[0],
                target: ends[1],
                properties,
                ..Edge::default()
            }),
        };
        Row {
            kind: Some(kind),
            ..Row::default()
        }
    }

    /// Returns the labels or the type by which it is counted.
    pub(super) fn group(&self) -> String {
        match &self.shape {
            Shape::Node { labels } if labels.is_empty() => "(no label)".to_owned(),
            Shape::Node { labels } => Vec::from_iter(labels.iter().map(String::as_str)).join(":"),
            Shape::Edge { edge_type, .. } => edge_type.clone(),
        }
    }

    /// Returns the canonical form of its labels or type and its properties. No id is a part of it.
    pub(super) fn content(&self) -> Vec<u8> {
        let node = EntityId::for_node(0);
        match &self.shape {
            Shape::Node { labels } => node_block(node, labels, &self.properties),
            Shape::Edge { edge_type, .. } => {
                let id = EntityId::for_edge(0, node.slot());
                edge_block(id, edge_type, node, node, &self.properties)
            }
        }
    }

    pub(super) fn description(&self) -> String {
        let entry = |(key, value): (&String, &Value)| match value {
            Value::Boolean(_) | Value::Integer(_) | Value::Float(_) | Value::String(_) | Value::List(_) => {
                format!("{key}: {}", to_json(&value_message(value, Encoding::Plain)))
            }
            Value::Vector(vector) => format!("{key}: {vector}"),
            Value::Uuid(uuid) => format!("{key}: uuid('{uuid}')"),
            // JSON would show these as strings.
            _ => format!("{key}: {value:?}"),
        };
        let properties = Vec::from_iter(self.properties.iter().map(entry)).join(", ");
        let shown = String::from_iter(properties.chars().take(DESCRIBED_CHARACTERS));
        let omission = if shown.len() < properties.len() { "…" } else { "" };
        format!("{self} {{{shown}{omission}}}")
    }

    /// Removes what KotobaDB cannot store, and describes each removal. Returns none if all of it has to be left out.
    pub(super) fn without_unsupported(mut self, mut report: impl FnMut(&Entity, String)) -> Option<Self> {
        let mut problems = Vec::new();
        let mut is_accepted = |checked: Result<(), limits::Error>| {
            let problem = checked.err().map(|error| error.to_string());
            problem.map(|problem| problems.push(problem)).is_none()
        };
        let mut is_kept = true;
        match &mut self.shape {
            Shape::Node { labels } => {
                labels.retain(|label| is_accepted(limits::check_name(Subject::Label, label)));
                if labels.len() > MAX_LABELS {
                    is_accepted(Err(limits::Error::Labels(labels.len())));
                    *labels = labels.iter().take(MAX_LABELS).cloned().collect();
                }
            }
            Shape::Edge { edge_type, .. } => is_kept = is_accepted(limits::check_name(Subject::EdgeType, edge_type)),
        }
        self.properties
            .retain(|key, value| is_accepted(limits::check_property(key, value)));
        self.properties.retain(|key, value| {
            // Neo4j stores no maps. It sends one in place of a value that this version of Bolt has no type for.
            let Value::Map(description) = value else {
                return true;
            };
            let name = description
                .get("originalType")
                .map(|name| to_json(&value_message(name, Encoding::Plain)));
            let name = name.unwrap_or_else(|| "MAP".into());
            problems.push(format!("property {key} has the type {name}, which cannot be moved"));
            false
        });
        problems.extend(self.drop_largest_properties());
        problems.into_iter().for_each(|problem| report(&self, problem));
        is_kept.then_some(self)
    }

    /// Drops properties until the entity is small enough, and describes each of them.
    fn drop_largest_properties(&mut self) -> Vec<String> {
        let mut bytes = self.content().len();
        let fits = |entity: &Entity, bytes| bytes <= MAX_ENTITY_BYTES && entity.properties.len() <= MAX_PROPERTIES;
        if fits(self, bytes) {
            return Vec::new();
        }
        let size_of_node =
            |properties: &Properties| node_block(EntityId::for_node(0), &BTreeSet::new(), properties).len();
        let sized = |(key, value): (&String, &Value)| {
            let alone = Properties::from([(key.clone(), value.clone())]);
            (size_of_node(&alone) - size_of_node(&Properties::new()), key.clone())
        };
        let mut by_size = BTreeSet::from_iter(self.properties.iter().map(sized));
        let mut problems = Vec::new();
        while !fits(self, bytes)
            && let Some((size, key)) = by_size.pop_last()
        {
            self.properties.remove(&key);
            bytes = bytes.saturating_sub(size);
            problems.push(format!(
                "property {key} does not fit, because an entity holds at most {MAX_ENTITY_BYTES} bytes and {MAX_PROPERTIES} \
                 properties"
            ));
        }
        problems
    }
}

impl fmt::Display for Entity {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (id, group) = (self.id, shortened(&self.group()));
        match self.shape {
            Shape::Node { .. } => write!(formatter, "node {id} ({group})"),
            Shape::Edge { ends: [start, end], .. } => {
                write!(formatter, "relationship {id} ({group} from node {start} to node {end})")
            }
        }
    }
}

impl Adaptation {
    /// Stores the old id, if the user has asked for that.
    pub(super) fn add_id(&self, entity: &mut Entity) -> Result<(), CliError> {
        let Some(key) = &self.id_property else {
            return Ok(());
        };
        match entity.properties.insert(key.clone(), entity.id.cast_signed().into()) {
            None => Ok(()),
            Some(_) => Err(CliError::Usage(format!(
                "{entity} already has the property {key}: choose another one with --keep-id"
            ))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(labels: &[&str], properties: &[(&str, Value)]) -> Entity {
        let labels = labels.iter().map(|label| (*label).to_owned()).collect();
        Entity {
            id: 7,
            shape: Shape::Node { labels },
            properties: Properties::from_iter(properties.iter().map(|(key, value)| ((*key).to_owned(), value.clone()))),
        }
    }

    fn reduced(entity: Entity) -> (Option<Entity>, Vec<String>) {
        let mut problems = Vec::new();
        let kept = entity.without_unsupported(|entity, problem| problems.push(format!("{entity}: {problem}")));
        (kept, problems)
    }

    #[test]
    fn only_the_parts_beyond_a_limit_are_left_out() {
        let text = |bytes| Value::String("x".repeat(bytes));
        let vector = Value::Map([("originalType".to_owned(), "VECTOR(3, FLOAT)".into())].into());
        let kept = [("small", text(1)), ("medium", text(500_000))];
        let dropped = [
            ("huge", text(1_200_000)),
            ("large", text(600_000)),
            ("long", Value::List(vec![1.into(); 70_000])),
            ("vector", vector),
        ];
        let (entity, problems) = reduced(node(&["A", &"L".repeat(300)], &[&kept[..], &dropped].concat()));
        assert_eq!(entity, Some(node(&["A"], &kept)));
        assert_eq!(problems.len(), 5, "{problems:?}");
        assert!(problems[3].starts_with("node 7 (A): property vector has the type \"VECTOR"));
        assert!(problems[4].starts_with("node 7 (A): property large does not fit"));
    }

    #[test]
    fn a_relationship_whose_type_is_too_long_is_left_out() {
        let row = vec![
            1.into(),
            "T".repeat(300).as_str().into(),
            2.into(),
            3.into(),
            Value::Map([].into()),
        ];
        let (entity, problems) = reduced(Entity::of_neo4j(row).unwrap());
        assert_eq!((entity, problems.len()), (None, 1));
    }

    #[test]
    fn the_old_id_replaces_no_property() {
        let adaptation = Adaptation {
            id_property: Some("old".to_owned()),
            skips_unsupported: true,
        };
        let mut entity = node(&[], &[]);
        adaptation.add_id(&mut entity).unwrap();
        assert_eq!(entity, node(&[], &[("old", 7.into())]));
        assert!(adaptation.add_id(&mut entity).is_err());
    }
}
