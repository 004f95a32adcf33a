//! The arguments of `gds.graph.project`, which say what to read from the store.
//!
//! Labels, types and properties are each given as a name, as a map from new names to options, or as a list of those.

use std::collections::BTreeSet;

use kotoba_algorithms::graph::Orientation;
use kotoba_graph::value::Value;

use crate::context::Context;
use crate::estimate::Estimate;
use crate::fields::{Fields, bytes_of};
use crate::memory::Reservation;
use crate::options::{Options, checked_name, elements, float};
use crate::projection::{ALL, ANY, Builder, Cell, Merge, RelationshipProperty, TypeDraft};
use crate::{Counts, Error, Result};

pub const ORIENTATIONS: [(&str, Orientation); 3] = [
    ("NATURAL", Orientation::Natural),
    ("REVERSE", Orientation::Reverse),
    ("UNDIRECTED", Orientation::Undirected),
];
/// An estimate can be made for so many nodes and relationships.
const MAX_NODES: usize = u32::MAX as usize;
const MAX_RELATIONSHIPS: usize = 1 << 40;
/// A label, a type or a property takes about so much with its defaults, beside the options that were given.
const BYTES_OF_AN_ENTRY: usize = 1_500;
/// The definition, the configuration and the result each show an entry, and the page has it once more.
const COPIES_OF_AN_ENTRY: usize = 4;

pub struct Definition {
    pub labels: Vec<LabelDefinition>,
    pub types: Vec<TypeDefinition>,
    /// A relationship of a projected type whose node is not projected is an error.
    pub validates: bool,
    /// Every label and every type has its own copy of the common properties, so a definition can be far larger than its arguments.
    _reservation: Reservation,
}

pub struct LabelDefinition {
    pub name: String,
    /// The label in the database, or `*`.
    pub label: String,
    pub properties: Vec<NodePropertyDefinition>,
    shown: Fields,
}

pub struct NodePropertyDefinition {
    pub name: String,
    /// The key in the database.
    pub key: String,
    pub default: Cell,
}

pub struct TypeDefinition {
    pub name: String,
    /// The type in the database, or `*`.
    pub type_name: String,
    pub orientation: Orientation,
    pub merge: Merge,
    /// Each property has its key in the database. Every relationship has a value for the key `*`.
    pub properties: Vec<(String, RelationshipProperty)>,
    shown: Fields,
}

impl Definition {
    pub fn read(context: &Context, labels: &Value, types: &Value, options: &mut Options) -> Result<Self> {
        let mut common = |name| {
            options.shown.set(name, Fields::default());
            options.take_unseen(name).unwrap_or(Value::Null)
        };
        let of_all_nodes = common("nodeProperties");
        let of_all_relationships = common("relationshipProperties");
        let mut reservation = Reservation::new(context.host);
        let labels = entries(&[labels], "label", &mut reservation)?
            .into_iter()
            .map(|(name, options)| LabelDefinition::read(name, options, &of_all_nodes, &mut reservation))
            .collect::<Result<_>>()?;
        let types = entries(&[types], "type", &mut reservation)?
            .into_iter()
            .map(|(name, options)| TypeDefinition::read(name, options, &of_all_relationships, &mut reservation))
            .collect::<Result<_>>()?;
        let definition = Definition {
            labels,
            types,
            validates: options.flag("validateRelationships", false)?,
            _reservation: reservation,
        };
        if definition.labels.is_empty() {
            return Err(Error::refused(
                "An empty node projection was given; at least one node label must be projected.",
            ));
        }
        if definition.types.is_empty() {
            return Err(Error::refused(
                "An empty relationship projection was given; at least one relationship type must be projected.",
            ));
        }
        options.shown = definition.shown_in(std::mem::take(&mut options.shown));
        Ok(definition)
    }

    /// Adds the definition, with all defaults, to a result or a configuration.
    pub fn shown_in(&self, fields: Fields) -> Fields {
        let labels = self.labels.iter().map(|label| (&label.name, label.shown.clone()));
        let types = self.types.iter().map(|of_type| (&of_type.name, of_type.shown.clone()));
        fields
            .with("nodeProjection", Fields::from_iter(labels))
            .with("relationshipProjection", Fields::from_iter(types))
    }

    pub fn is_undirected(&self) -> bool {
        self.types
            .iter()
            .all(|of_type| of_type.orientation == Orientation::Undirected)
    }

    /// The options may give the numbers of nodes and relationships. Otherwise, those of the database are used.
    pub fn estimate(&self, context: &Context, options: &mut Options) -> Result<Estimate> {
        let given_nodes = options.optional_count("nodeCount", 0..=MAX_NODES)?;
        let given_relationships = options.optional_count("relationshipCount", 0..=MAX_RELATIONSHIPS)?;
        options.finish()?;
        let is_given = given_nodes.or(given_relationships).is_some();
        let mut counts = Counts::default();
        if !is_given {
            counts = context.host.counts()?;
        }
        let with_label = |label: &LabelDefinition| match label.label.as_str() {
            ANY => counts.nodes,
            name => counts.labels.get(name).copied().unwrap_or(0),
        };
        let nodes = given_nodes.unwrap_or(self.labels.iter().map(with_label).sum::<usize>().min(counts.nodes));
        let properties = self.labels.iter().flat_map(|label| &label.properties);
        let properties = BTreeSet::from_iter(properties.map(|property| &property.name));
        let mut relationships = 0;
        let mut bytes = 0;
        for of_type in &self.types {
            let in_database = match of_type.type_name.as_str() {
                ANY => counts.types.values().sum(),
                name => counts.types.get(name).copied().unwrap_or(0),
            };
            let listed = given_relationships.map_or(in_database, |count| count.div_ceil(self.types.len()));
            let stored = listed
                * if of_type.orientation == Orientation::Undirected {
                    2
                } else {
                    1
                };
            relationships += stored;
            bytes += TypeDraft::memory(nodes, listed, stored, of_type.properties.len());
        }
        let of_nodes = Builder::memory_of_nodes(nodes, self.labels.len(), properties.len());
        Ok(Estimate {
            nodes,
            relationships,
            components: vec![("nodes", of_nodes), ("relationships", bytes)],
        })
    }
}

impl LabelDefinition {
    fn read(name: String, mut options: Options, of_all: &Value, reservation: &mut Reservation) -> Result<Self> {
        let label = checked_name("label", &options.take_or("label", &name))?;
        let own = options.take_unseen("properties").unwrap_or(Value::Null);
        options.finish()?;
        let mut properties = Vec::new();
        let mut shown = Fields::default();
        for (name, mut options) in entries(&[&own, of_all], "property", reservation)? {
            let key = checked_name("property", &options.take_or("property", &name))?;
            let default = Cell::of(&options.take_or("defaultValue", Value::Null))?;
            options.finish()?;
            shown.set(&name, options.shown);
            properties.push(NodePropertyDefinition { name, key, default });
        }
        Ok(LabelDefinition {
            name: if name == ANY { ALL.to_owned() } else { name },
            label,
            properties,
            shown: options.shown.with("properties", shown),
        })
    }
}

impl TypeDefinition {
    fn read(name: String, mut options: Options, of_all: &Value, reservation: &mut Reservation) -> Result<Self> {
        let type_name = checked_name("type", &options.take_or("type", &name))?;
        let orientation = options.word("orientation", &ORIENTATIONS)?;
        let merge = options.word("aggregation", &Merge::WORDS)?;
        // An algorithm that needs the incoming relationships finds them itself.
        options.flag("indexInverse", false)?;
        let own = options.take_unseen("properties").unwrap_or(Value::Null);
        options.finish()?;
        let mut properties = Vec::new();
        let mut shown = Fields::default();
        for (name, mut options) in entries(&[&own, of_all], "property", reservation)? {
            let key = checked_name("property", &options.take_or("property", &name))?;
            let default = Some(options.take_or("defaultValue", Value::Null)).filter(|value| *value != Value::Null);
            let property = RelationshipProperty {
                default: default.map(|value| float("defaultValue", &value)).transpose()?,
                merge: options.word("aggregation", &Merge::WORDS)?.or(merge),
                is_persistent: true,
                name,
            };
            options.finish()?;
            if key == ANY && property.merge != Merge::Count {
                return Err(Error::refused(
                    "A '*' property key can only be used with COUNT aggregation.",
                ));
            }
            shown.set(&property.name, options.shown.with("aggregation", property.merge.word()));
            properties.push((key, property));
        }
        Ok(TypeDefinition {
            name: if name == ANY { ALL.to_owned() } else { name },
            type_name,
            orientation,
            merge,
            properties,
            shown: options.shown.with("properties", shown),
        })
    }
}

/// Returns the names that some arguments define, with their options. A name in the place of options is the option `source`.
fn entries(arguments: &[&Value], source: &str, reservation: &mut Reservation) -> Result<Vec<(String, Options)>> {
    let mut entries = Vec::<(String, Options)>::new();
    let mut names = BTreeSet::new();
    let mut add = |name: &Value, options: &Value| {
        reservation.add(COPIES_OF_AN_ENTRY * (BYTES_OF_AN_ENTRY + 2 * bytes_of(name) + bytes_of(options)))?;
        let name = checked_name(source, name)?;
        if !names.insert(name.clone()) {
            return Err(Error::refused(format!("Duplicate {source} `{name}`")));
        }
        let options = match options {
            Value::String(_) => Options::new(&Value::Map([(source.to_owned(), options.clone())].into()))?,
            _ => Options::new(options)?,
        };
        entries.push((name, options));
        Ok(())
    };
    for element in arguments.iter().flat_map(|argument| elements(argument)) {
        match element {
            Value::Map(map) => map
                .iter()
                .try_for_each(|(name, options)| add(&Value::String(name.clone()), options))?,
            name => add(name, &Value::Null)?,
        }
    }
    Ok(entries)
}
