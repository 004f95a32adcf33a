//! A projection: numbered nodes with their labels and properties, and the relationships of each type.

mod builder;
mod column;
mod view;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use fixedbitset::FixedBitSet;
use kotoba_algorithms::Node;
use kotoba_algorithms::graph::{Adjacency, Aggregation, Relationships};
use kotoba_graph::value::Value;

pub use self::builder::{Builder, TypeDraft};
pub use self::column::{Cell, Column};
pub use self::view::View;
use crate::fields::{Fields, IntoValue, bytes_of, quoted_list};
use crate::memory::{Part, Reservation};
use crate::{Error, Host, Result};

/// The label or type that stands for all, in a projection.
pub const ALL: &str = "__ALL__";
/// The label or type that stands for all, in an argument.
pub const ANY: &str = "*";

/// A clone shares all arrays.
#[derive(Clone)]
pub struct Projection {
    /// The ids of the nodes, in ascending order. The position of an id is the number of its node.
    pub ids: Part<Vec<i64>>,
    pub labels: BTreeMap<String, Label>,
    pub properties: BTreeMap<String, NodeProperty>,
    pub types: BTreeMap<String, RelationshipType>,
    pub configuration: Part<Value>,
    /// Whether the ids are those of nodes in the database.
    pub is_writable: bool,
    pub created: Duration,
    pub modified: Duration,
}

#[derive(Clone)]
pub struct Label {
    pub nodes: Part<FixedBitSet>,
    /// The properties that its nodes have.
    pub properties: BTreeSet<String>,
}

#[derive(Clone)]
pub struct NodeProperty {
    /// It has a value for every node, whatever its labels.
    pub column: Part<Column>,
    /// The default value as the schema shows it, if one was given.
    pub default: Option<String>,
    /// Whether it was read from the database.
    pub is_persistent: bool,
}

#[derive(Clone)]
pub struct RelationshipType {
    pub relationships: Part<Relationships>,
    /// The same relationships, without weights.
    pub graph: Adjacency,
    pub properties: Vec<RelationshipProperty>,
}

#[derive(Clone, Debug)]
pub struct RelationshipProperty {
    pub name: String,
    pub default: Option<f64>,
    pub merge: Merge,
    pub is_persistent: bool,
}

/// What becomes of parallel relationships, and of their values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Merge {
    /// A property then follows its type, and a type keeps them all.
    Default,
    None,
    Single,
    Sum,
    Min,
    Max,
    Count,
}

impl Projection {
    pub fn empty(host: &dyn Host) -> Result<Self> {
        Ok(Projection {
            ids: Part::new(Vec::new(), 0, Reservation::new(host))?,
            labels: BTreeMap::new(),
            properties: BTreeMap::new(),
            types: BTreeMap::new(),
            configuration: Part::new(Value::Null, 0, Reservation::new(host))?,
            is_writable: true,
            created: host.now(),
            modified: host.now(),
        })
    }

    pub fn set_configuration(&mut self, host: &dyn Host, configuration: Fields) -> Result<()> {
        let configuration = configuration.into_value();
        let bytes = bytes_of(&configuration);
        self.configuration = Part::new(configuration, bytes, Reservation::new(host))?;
        Ok(())
    }

    pub fn node_of(&self, id: i64) -> Option<Node> {
        self.ids.binary_search(&id).ok().map(|node| node as Node)
    }

    /// An undirected relationship counts twice.
    pub fn relationship_count(&self) -> usize {
        self.types.values().map(RelationshipType::count).sum()
    }

    pub fn bytes(&self) -> usize {
        let of_labels = self.labels.values().map(|label| label.nodes.reserved_bytes());
        let of_properties = self
            .properties
            .values()
            .map(|property| property.column.reserved_bytes());
        let of_types = self
            .types
            .values()
            .map(|of_type| of_type.relationships.reserved_bytes());
        let of_parts: usize = of_labels.chain(of_properties).chain(of_types).sum();
        self.ids.reserved_bytes() + self.configuration.reserved_bytes() + of_parts
    }

    /// Replaces `*` by all labels, and refuses unknown ones.
    pub fn labels_named(&self, names: &[String]) -> Result<Vec<String>> {
        named(&self.labels, names, "nodeLabels", "labels")
    }

    pub fn types_named(&self, names: &[String]) -> Result<Vec<String>> {
        named(&self.types, names, "relationshipTypes", "relationship types")
    }

    pub fn check_new_property(&self, name: &str) -> Result<()> {
        let exists = || Error::refused(format!("Node property `{name}` already exists in the in-memory graph."));
        (!self.properties.contains_key(name)).then_some(()).ok_or_else(exists)
    }

    pub fn check_new_type(&self, name: &str) -> Result<()> {
        let exists = || {
            Error::refused(format!(
                "Relationship type `{name}` already exists in the in-memory graph."
            ))
        };
        (!self.types.contains_key(name)).then_some(()).ok_or_else(exists)
    }
}

fn named<T>(all: &BTreeMap<String, T>, names: &[String], option: &str, kind: &str) -> Result<Vec<String>> {
    if names.iter().any(|name| name == ANY) {
        return Ok(all.keys().cloned().collect());
    }
    let unknown = Vec::from_iter(names.iter().filter(|name| !all.contains_key(*name)));
    if !unknown.is_empty() {
        return Err(Error::refused(format!(
            "Could not find the specified `{option}` of {}. Available {kind} are {}.",
            quoted_list(unknown),
            quoted_list(all.keys())
        )));
    }
    Ok(BTreeSet::from_iter(names).into_iter().cloned().collect())
}

/// Returns the memory of a set of names.
pub fn bytes_of_names<'a>(names: impl IntoIterator<Item = &'a String>) -> usize {
    const BYTES_OF_AN_ENTRY: usize = 128;
    names.into_iter().map(|name| BYTES_OF_AN_ENTRY + name.len()).sum()
}

impl Label {
    /// Reserves and makes a label of a projection with `count` nodes.
    pub fn new(
        host: &dyn Host,
        count: usize,
        nodes: impl Iterator<Item = usize>,
        properties: BTreeSet<String>,
    ) -> Result<Self> {
        let bytes = count / 8 + bytes_of_names(&properties);
        let reservation = Reservation::of(host, bytes)?;
        let mut set = FixedBitSet::with_capacity(count);
        set.extend(nodes);
        let nodes = Part::new(set, bytes, reservation)?;
        Ok(Label { nodes, properties })
    }
}

impl RelationshipType {
    pub fn new(
        relationships: Relationships,
        properties: Vec<RelationshipProperty>,
        reservation: Reservation,
    ) -> Result<Self> {
        let bytes = relationships.bytes() + bytes_of_names(properties.iter().map(|property| &property.name));
        Ok(RelationshipType {
            graph: relationships.adjacency(None),
            relationships: Part::new(relationships, bytes, reservation)?,
            properties,
        })
    }

    pub fn count(&self) -> usize {
        self.graph.shape().relationships
    }

    pub fn position_of(&self, property: &str) -> Option<usize> {
        self.properties.iter().position(|own| own.name == property)
    }

    /// Gives the source and the target of each relationship, with its position.
    pub fn iter(&self) -> impl Iterator<Item = ([Node; 2], usize)> {
        let graph = &self.graph;
        let of_node = move |node| {
            graph
                .positions(node)
                .map(move |position| ([node, graph.target(position)], position))
        };
        graph.nodes().flat_map(of_node)
    }
}

impl RelationshipProperty {
    /// Returns a property that was computed, and that has no default.
    pub fn transient(name: &str) -> Self {
        RelationshipProperty {
            name: name.to_owned(),
            default: None,
            merge: Merge::None,
            is_persistent: false,
        }
    }

    /// Returns what a relationship with this value, or without one, contributes.
    fn contribution(&self, value: Option<f64>) -> f64 {
        match self.merge {
            Merge::Count => value.map_or(0.0, |_| 1.0),
            Merge::Sum => value.or(self.default).unwrap_or(0.0),
            Merge::Min => value.or(self.default).unwrap_or(f64::INFINITY),
            Merge::Max => value.or(self.default).unwrap_or(f64::NEG_INFINITY),
            Merge::Default | Merge::None | Merge::Single => value.or(self.default).unwrap_or(f64::NAN),
        }
    }
}

impl Merge {
    pub const WORDS: [(&str, Merge); 7] = [
        ("DEFAULT", Merge::Default),
        ("NONE", Merge::None),
        ("SINGLE", Merge::Single),
        ("SUM", Merge::Sum),
        ("MIN", Merge::Min),
        ("MAX", Merge::Max),
        ("COUNT", Merge::Count),
    ];

    pub fn word(self) -> &'static str {
        Merge::WORDS[self as usize].0
    }

    pub fn or(self, other: Merge) -> Merge {
        if self == Merge::Default { other } else { self }
    }

    fn aggregation(self) -> Option<Aggregation> {
        match self {
            Merge::Default | Merge::None => None,
            Merge::Single => Some(Aggregation::Single),
            Merge::Sum | Merge::Count => Some(Aggregation::Sum),
            Merge::Min => Some(Aggregation::Min),
            Merge::Max => Some(Aggregation::Max),
        }
    }
}
