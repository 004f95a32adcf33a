//! Reads the nodes and relationships of a definition from the store, at one snapshot. It does not fill the node cache.

use std::collections::BTreeSet;

use kotoba_algorithms::{Node, Supervisor};
use kotoba_graph::id::EntityId;
use kotoba_graph::key::{self, Key, SlotRange};
use kotoba_graph::read::{Answer, Read, SlotScan};
use kotoba_graph::record::RecordRef;
use kotoba_graph::value::{Value, ValueRef};

use super::definition::{Definition, LabelDefinition, TypeDefinition};
use super::missing_end;
use crate::context::Context;
use crate::fields::quoted_list;
use crate::memory::Reservation;
use crate::projection::{ANY, Builder, Cell, Projection, TypeDraft};
use crate::{Counts, Error, Result};

/// One partition answers with so many keys at a time.
const PAGE_KEYS: usize = 4_096;
/// So many single nodes are read at a time.
const PAGE_READS: usize = 256;
/// If at most one of so many nodes is projected, seeking their relationships costs less than scanning all.
const NODES_OF_A_SEEK: usize = 8;
/// The share of the progress that the nodes stand for.
const SHARE_OF_NODES: f64 = 0.2;

/// The labels and types of a definition that nothing in the database has.
#[derive(Default)]
pub struct Unused {
    pub labels: Vec<String>,
    pub types: Vec<String>,
}

pub fn project(context: &Context, definition: &Definition) -> Result<(Projection, Unused)> {
    let mut builder = Builder::new(context.host);
    let mut unused = Unused::default();
    for label in &definition.labels {
        if !add_nodes(context, label, &mut builder)? && label.label != ANY {
            unused.labels.push(label.label.clone());
        }
    }
    unused.types = add_relationships(context, definition, &mut builder)?;
    Ok((builder.finish(&context.job())?, unused))
}

/// Returns whether the label has nodes.
fn add_nodes(context: &Context, definition: &LabelDefinition, builder: &mut Builder) -> Result<bool> {
    let properties = &definition.properties;
    builder.declare_label(&definition.name, properties.iter().map(|property| &property.name))?;
    let mut unseen = BTreeSet::new();
    for property in properties {
        builder.note_default(&property.name, &property.default)?;
        unseen.extend((property.default == Cell::Missing).then_some(&property.key));
    }
    let mut has_nodes = false;
    let mut add = |key: &[u8], record: &[u8]| {
        let id = node_of(key)?.to_signed_short();
        let node = builder.node_of(id).map_or_else(|| builder.add_node(id), Ok)?;
        has_nodes = true;
        if !properties.is_empty() {
            let record = RecordRef::of_node(record).map_err(Error::refused)?;
            for property in properties {
                let value = record.properties.get(&property.key);
                if value.is_some() {
                    unseen.remove(&property.key);
                }
                let cell = value.map_or_else(|| Ok(property.default.clone()), cell_of)?;
                builder.set_property(node, &property.name, cell)?;
            }
        }
        builder.add_label(node, &definition.name)
    };
    if definition.label == ANY {
        read_all(
            context,
            everywhere(key::nodes_everywhere(), properties.is_empty()),
            &mut add,
        )?;
    } else if properties.is_empty() {
        read_all(
            context,
            everywhere(key::label_everywhere(&definition.label), true),
            &mut add,
        )?;
    } else {
        let mut reservation = Reservation::new(context.host);
        let mut nodes = Vec::new();
        read_all(
            context,
            everywhere(key::label_everywhere(&definition.label), true),
            |key, _| {
                let count = nodes.len() + 1;
                reservation.make_room(&mut nodes, count)?;
                node_of(key).map(|node| nodes.push(node))
            },
        )?;
        let gets = nodes.into_iter().map(|node| Read::Get { key: key::node(node) });
        read_all(context, gets, &mut add)?;
    }
    if has_nodes && !unseen.is_empty() {
        return Err(not_found("Node", unseen));
    }
    Ok(has_nodes)
}

fn cell_of(value: &ValueRef) -> Result<Cell> {
    match value {
        ValueRef::Floats(floats) => Ok(Cell::Floats(floats.iter().collect())),
        other => Cell::of(&Value::from(other)),
    }
}

/// One projected type, while its relationships are read.
struct Reading<'a> {
    definition: &'a TypeDefinition,
    draft: TypeDraft,
    /// A relationship of the type was read, even if its nodes are not projected.
    is_seen: bool,
}

/// Returns the types that have no relationships.
fn add_relationships(context: &Context, definition: &Definition, builder: &mut Builder) -> Result<Vec<String>> {
    let mut readings = Vec::new();
    let mut unseen = BTreeSet::new();
    for definition in &definition.types {
        let mut draft = TypeDraft::new(context.host, definition.orientation, definition.merge)?;
        for (key, property) in &definition.properties {
            draft.add_property(property.clone())?;
            unseen.extend((key != ANY && property.default.is_none()).then_some(key));
        }
        readings.push(Reading {
            definition,
            draft,
            is_seen: false,
        });
    }
    let mut keys = definition.types.iter().flat_map(|of_type| &of_type.properties);
    let keys_only = keys.all(|(key, _)| key == ANY);
    let has_all_nodes = definition.labels.iter().any(|label| label.label == ANY);
    let all_nodes = if has_all_nodes {
        builder.node_count()
    } else {
        context.host.count_nodes()?
    };
    let seeks = !definition.validates && builder.node_count() * NODES_OF_A_SEEK < all_nodes;
    let sources = if seeks { builder.node_count() } else { all_nodes };
    let mut passed = 0_usize;
    let mut last_source = None;
    let add = |key: &[u8], record: &[u8]| {
        let Key::Out {
            source,
            edge_type,
            target,
            ..
        } = Key::decode(key).map_err(Error::refused)?
        else {
            return Err(foreign(key));
        };
        let source_node = match last_source {
            Some((id, node)) if id == source => node,
            _ => {
                passed += 1;
                context.report(SHARE_OF_NODES + (1.0 - SHARE_OF_NODES) * passed as f64 / sources.max(passed) as f64);
                last_source
                    .insert((source, builder.node_of(source.to_signed_short())))
                    .1
            }
        };
        let is_wanted = |reading: &&mut Reading| [ANY, &edge_type].contains(&reading.definition.type_name.as_str());
        for reading in readings.iter_mut().filter(is_wanted) {
            reading.is_seen = true;
            let pair: [Node; 2] = match (source_node, builder.node_of(target.to_signed_short())) {
                (Some(source), Some(target)) => [source, target],
                _ if !definition.validates => continue,
                (None, _) => return Err(missing_end("source", source.to_signed_short())),
                (_, None) => return Err(missing_end("target", target.to_signed_short())),
            };
            let record = (!keys_only)
                .then(|| RecordRef::of_edge(record))
                .transpose()
                .map_err(Error::refused)?;
            reading.draft.add(pair, |position, _| {
                let key = &reading.definition.properties[position].0;
                let value = record.as_ref().and_then(|record| record.properties.get(key));
                if value.is_some() {
                    unseen.remove(key);
                }
                weight_of(key, value)
            })?;
        }
        Ok(())
    };
    context.report(SHARE_OF_NODES);
    if seeks {
        let _reservation = Reservation::of(context.host, 16 * builder.node_count())?;
        let mut nodes = Vec::from_iter(builder.ids().filter_map(EntityId::from_signed_short));
        nodes.sort_unstable();
        read_all(
            context,
            nodes.into_iter().map(|node| relationships_of(node, keys_only)),
            add,
        )?;
    } else {
        read_all(context, everywhere(key::out_halves_everywhere(), keys_only), add)?;
    }
    let mut unseen_types = readings
        .iter()
        .filter(|reading| !reading.is_seen && reading.definition.type_name != ANY)
        .peekable();
    // The nodes that were not sought may have such relationships.
    let counts = if seeks && unseen_types.peek().is_some() {
        context.host.counts()?
    } else {
        Counts::default()
    };
    let mut unused = Vec::from_iter(unseen_types.map(|reading| reading.definition.type_name.clone()));
    unused.retain(|name| !counts.types.contains_key(name));
    // A type without relationships says nothing about the spelling of its properties.
    let projected = readings.iter().filter(|reading| reading.draft.count() > 0);
    let expected = BTreeSet::from_iter(
        projected
            .flat_map(|reading| &reading.definition.properties)
            .map(|(key, _)| key),
    );
    unseen.retain(|key| expected.contains(key));
    if !unseen.is_empty() {
        return Err(not_found("Relationship", unseen));
    }
    let named = |reading: Reading| (reading.definition.name.clone(), reading.draft);
    builder.types.extend(readings.into_iter().map(named));
    Ok(unused)
}

fn weight_of(key: &str, value: Option<&ValueRef>) -> Result<Option<f64>> {
    match value {
        _ if key == ANY => Ok(Some(1.0)),
        None => Ok(None),
        Some(ValueRef::Integer(integer)) => Ok(Some(*integer as f64)),
        Some(ValueRef::Float(float)) => Ok(Some(*float)),
        Some(other) => crate::options::float(key, &Value::from(other)).map(Some),
    }
}

fn everywhere(range: SlotRange, keys_only: bool) -> impl Iterator<Item = Read> {
    std::iter::once(Read::ScanSlots(SlotScan::everywhere(range, PAGE_KEYS, keys_only)))
}

fn relationships_of(node: EntityId, keys_only: bool) -> Read {
    let key::Range { from, to } = key::out_halves(node, None);
    Read::Scan {
        from,
        to,
        limit: Some(PAGE_KEYS),
        keys_only,
    }
}

/// Gives each pair of some reads to `take`. One round of reads is one turn.
fn read_all(
    context: &Context,
    mut reads: impl Iterator<Item = Read>,
    mut take: impl FnMut(&[u8], &[u8]) -> Result<()>,
) -> Result<()> {
    let mut round = Vec::new();
    loop {
        round.extend(reads.by_ref().take(PAGE_READS.saturating_sub(round.len())));
        if round.is_empty() {
            return Ok(());
        }
        let _turn = context.take_turn()?;
        let answers = context.host.read(round.clone())?;
        for (read, answer) in std::mem::take(&mut round).into_iter().zip(answers) {
            match (read, answer) {
                (read, Answer::Deferred) => round.push(read),
                (Read::Get { key }, answer) => {
                    if let Some(value) = answer.into_value().map_err(Error::refused)? {
                        take(&key, &value)?;
                    }
                }
                (_, answer) => {
                    let (pairs, more) = answer.into_pairs().map_err(Error::refused)?;
                    pairs.iter().try_for_each(|(key, value)| take(key, value))?;
                    round.extend(more);
                }
            }
        }
    }
}

fn node_of(key: &[u8]) -> Result<EntityId> {
    match Key::decode(key).map_err(Error::refused)? {
        Key::Node(node) | Key::Label { node, .. } => Ok(node),
        _ => Err(foreign(key)),
    }
}

fn foreign(key: &[u8]) -> Error {
    Error::refused(kotoba_graph::read::Error::ForeignKey {
        found: key::printable(key),
    })
}

fn not_found(kind: &str, keys: BTreeSet<&String>) -> Error {
    let keys = quoted_list(keys);
    Error::refused(format!(
        "{kind} properties not found: {}. Correct the key, or give it a `defaultValue`.",
        keys.trim_matches(['[', ']'])
    ))
}
