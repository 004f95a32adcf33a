//! Streams, writes, drops and copies the relationships of a projection.

use kotoba_algorithms::Node;
use kotoba_algorithms::graph::Orientation;
use kotoba_graph::value::Value;

use super::{having_properties, optional_name};
use crate::context::Context;
use crate::estimate::Estimate;
use crate::fields::{Fields, IntoValue, list, quoted_list};
use crate::options::{checked_name, names, word};
use crate::projection::{ALL, ANY, Merge, Projection, RelationshipProperty, RelationshipType, TypeDraft};
use crate::{Error, Page, Result};

const OUTPUTS: [&str; 5] = [
    "sourceNodeId",
    "targetNodeId",
    "relationshipType",
    "relationshipProperty",
    "propertyValue",
];

pub fn stream(context: &Context) -> Result<Page> {
    context.begin(context.argument(2), "concurrency")?.finish()?;
    let (_, projection) = context.get(&context.graph_name()?)?;
    let projection = &*projection;
    let types = projection.types_named(&names("relationshipTypes", context.argument(1))?)?;
    let rows = types.iter().flat_map(|name| {
        let relationships = projection.types[name].iter();
        relationships.map(move |(pair, _)| row_of(projection, pair, name))
    });
    context.give_rows(&OUTPUTS[..3], rows)
}

pub fn stream_properties(context: &Context) -> Result<Page> {
    context.begin(context.argument(3), "concurrency")?.finish()?;
    let (_, projection) = context.get(&context.graph_name()?)?;
    let projection = &*projection;
    let properties = &names("relationshipProperties", context.argument(1))?;
    let types = types_with(
        projection,
        &names("relationshipTypes", context.argument(2))?,
        properties,
    )?;
    let columns = types
        .iter()
        .flat_map(|name| properties.iter().map(move |property| (name, property)));
    let rows = columns.flat_map(|(name, property)| {
        let of_type = &projection.types[name];
        let values = values_of(of_type, property);
        of_type.iter().map(move |(pair, position)| {
            let mut row = row_of(projection, pair, name);
            row.extend([property.into_value(), Value::Float(values[position])]);
            row
        })
    });
    context.give_rows(&OUTPUTS, rows)
}

fn row_of(projection: &Projection, pair: [Node; 2], type_name: &str) -> Vec<Value> {
    let [source, target] = pair.map(|node| Value::Integer(projection.ids[node as usize]));
    vec![source, target, type_name.into_value()]
}

fn types_with(projection: &Projection, given: &[String], properties: &[String]) -> Result<Vec<String>> {
    let is_any = given.iter().any(|name| name == ANY);
    let defined = |name: &str| {
        projection.types[name]
            .properties
            .iter()
            .map(|own| own.name.clone())
            .collect()
    };
    having_properties(
        "relationship",
        is_any,
        projection.types_named(given)?,
        properties,
        defined,
    )
}

/// The type must have the property.
fn values_of<'a>(of_type: &'a RelationshipType, property: &str) -> &'a [f64] {
    let position = of_type
        .position_of(property)
        .expect("the caller has checked the property");
    of_type.relationships.values(position)
}

/// An undirected relationship is written in both directions.
pub fn write(context: &Context) -> Result<Page> {
    let mut options = context.begin(context.argument(3), "concurrency")?;
    let (key, projection) = context.get(&context.graph_name()?)?;
    context.begin_writing(&mut options, &projection)?;
    options.finish()?;
    let name = checked_name("relationshipType", context.argument(1))?;
    let of_type = type_named(&projection, &name)?;
    let keys = match context.argument(2) {
        keys @ Value::List(_) => names("relationshipProperties", keys)?,
        key => Vec::from_iter(optional_name("relationshipProperty", key)?),
    };
    types_with(&projection, std::slice::from_ref(&name), &keys)?;
    let columns = Vec::from_iter(keys.iter().map(|key| values_of(of_type, key)));
    let written = |(pair, position): ([Node; 2], usize)| {
        let values = columns.iter().map(|column| Value::Float(column[position]));
        (pair.map(|node| projection.ids[node as usize]), values.collect())
    };
    context.write_relationships(&name, &keys, of_type.iter().map(written))?;
    let result = Fields::default()
        .with("graphName", key.name)
        .with("relationshipType", name)
        .with("relationshipProperty", keys.first())
        .with("relationshipProperties", list(&keys))
        .with("configuration", options.shown);
    Ok(result.into_page())
}

pub(super) fn type_named<'a>(projection: &'a Projection, name: &str) -> Result<&'a RelationshipType> {
    projection.types.get(name).ok_or_else(|| {
        Error::refused(format!(
            "Relationship type `{name}` not found. Available types: {}",
            quoted_list(projection.types.keys())
        ))
    })
}

pub fn drop(context: &Context) -> Result<Page> {
    let (key, seen) = context.get(&context.graph_name()?)?;
    let name = checked_name("relationshipType", context.argument(1))?;
    let mut result = Fields::default()
        .with("graphName", &key.name)
        .with("relationshipType", &name);
    context.change(&key, &seen, |projection| {
        let of_type = type_named(projection, &name)?;
        if projection.types.len() == 1 {
            return Err(Error::refused(format!(
                "Deleting the last relationship type ('{name}') from a graph ('{}') is not supported. Use \
                 `gds.graph.drop()` to drop the entire graph instead.",
                key.name
            )));
        }
        let properties = of_type
            .properties
            .iter()
            .map(|property| (&property.name, of_type.count()));
        result.set("deletedProperties", Fields::from_iter(properties));
        result.set("deletedRelationships", of_type.count());
        projection.types.remove(&name);
        Ok(())
    })?;
    Ok(result.into_page())
}

/// The option `aggregation` is a word for all properties, or a map with a word for some.
pub fn to_undirected(context: &Context) -> Result<Page> {
    let mut options = context.begin(context.argument(1), "concurrency")?;
    let name = options.required_name("relationshipType")?;
    let new_name = options.required_name("mutateRelationshipType")?;
    let aggregation = options.take("aggregation").unwrap_or(Value::Null);
    options.finish()?;
    let (key, seen) = context.get(&context.graph_name()?)?;
    let original = type_named(&seen, if name == ANY { ALL } else { &name })?;
    seen.check_new_type(&new_name)?;
    if original.graph.shape().is_undirected {
        return Err(Error::refused(format!(
            "The specified relationship type `{name}` is already undirected."
        )));
    }
    let merge_of = |property: &str| {
        let given = match &aggregation {
            Value::Map(words) => words.get(property),
            Value::Null => None,
            of_all => Some(of_all),
        };
        given.map_or(Ok(Merge::Default), |given| {
            word("aggregation", given, &Merge::WORDS).map(|(_, merge)| merge)
        })
    };
    if let Value::Map(words) = &aggregation {
        types_with(&seen, &[name], &Vec::from_iter(words.keys().cloned()))?;
    }
    if context.call.procedure.ends_with(".estimate") {
        let nodes = seen.ids.len();
        let relationships = original.count();
        let bytes = TypeDraft::memory(nodes, relationships, 2 * relationships, original.properties.len());
        let estimate = Estimate {
            nodes,
            relationships,
            components: vec![("relationships", bytes)],
        };
        return Ok(estimate.into_page(context));
    }
    let mut draft = TypeDraft::new(context.host, Orientation::Undirected, merge_of("")?)?;
    for property in &original.properties {
        draft.add_property(RelationshipProperty {
            merge: merge_of(&property.name)?.or(property.merge),
            ..property.clone()
        })?;
    }
    let job = context.job();
    let value_of = |position: &usize, property| Ok(original.relationships.values(property)[*position]);
    draft.add_all(&job, original.iter(), value_of)?;
    let undirected = draft.finish(seen.ids.len(), &job)?;
    let result = Fields::default()
        .with("inputRelationships", original.count())
        .with("relationshipsWritten", undirected.count())
        .with("computeMillis", context.milliseconds_since(context.began))
        .with("configuration", options.shown);
    context.change(&key, &seen, |projection| {
        projection.check_new_type(&new_name)?;
        projection.types.insert(new_name, undirected);
        Ok(())
    })?;
    let others = ["preProcessingMillis", "postProcessingMillis", "mutateMillis"];
    Ok(others
        .into_iter()
        .fold(result, |result, name| result.with(name, 0_usize))
        .into_page())
}
