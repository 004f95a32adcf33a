//! Streams, writes and drops the properties of a projection's nodes, and adds labels.

use std::sync::Arc;

use kotoba_algorithms::Node;
use kotoba_graph::value::Value;

use super::having_properties;
use crate::context::Context;
use crate::fields::{Fields, IntoValue, list, quoted_list};
use crate::memory::Reservation;
use crate::options::{Options, checked_name, elements, integer, names, wrong_type};
use crate::project::passing_nodes;
use crate::projection::{ALL, ANY, Column, Label, Projection, View};
use crate::{Error, Page, Result};

pub fn stream(context: &Context) -> Result<Page> {
    let mut options = context.begin(context.argument(3), "concurrency")?;
    let lists_labels = options.flag("listNodeLabels", false)?;
    options.finish()?;
    let properties = names("nodeProperties", context.argument(1))?;
    let (_, projection) = context.get(&context.graph_name()?)?;
    let view = view_with(context, &projection, &properties)?;
    let labels_of = |node: usize| {
        let labels = projection.labels.iter().filter(|_| lists_labels);
        let labels = labels.filter(|(name, label)| *name != ALL && label.nodes.contains(node));
        list(labels.map(|(name, _)| name))
    };
    let row = |(node, property): (Node, &String)| {
        let original = view.original(node) as usize;
        let value = projection.properties[property].column.value(original);
        vec![
            view.id(node).into_value(),
            property.into_value(),
            value,
            labels_of(original),
        ]
    };
    let cells = view
        .nodes()
        .flat_map(|node| properties.iter().map(move |property| (node, property)));
    context.give_rows(
        &["nodeId", "nodeProperty", "propertyValue", "nodeLabels"],
        cells.map(row),
    )
}

/// A map among the properties gives them other keys in the database.
pub fn write(context: &Context) -> Result<Page> {
    let mut options = context.begin(context.argument(3), "concurrency")?;
    let (key, projection) = context.get(&context.graph_name()?)?;
    context.begin_writing(&mut options, &projection)?;
    options.finish()?;
    let mut properties = Vec::new();
    let mut keys = Vec::new();
    for element in elements(context.argument(1)) {
        if let Value::Map(renamed) = element {
            properties.extend(renamed.keys().cloned());
            keys.extend(
                renamed
                    .values()
                    .map(|key| checked_name("nodeProperties", key))
                    .collect::<Result<Vec<_>>>()?,
            );
        } else {
            properties.push(checked_name("nodeProperties", element)?);
            keys.extend(properties.last().cloned());
        }
    }
    let view = view_with(context, &projection, &properties)?;
    let columns = Vec::from_iter(properties.iter().map(|name| &*projection.properties[name].column));
    let values = |node| {
        columns
            .iter()
            .map(|column| column.value(view.original(node) as usize))
            .collect()
    };
    context.write_nodes(&keys, view.nodes().map(|node| (view.id(node), values(node))))?;
    let result = Fields::default()
        .with("graphName", key.name)
        .with("nodeProperties", list(keys));
    Ok(result.with("configuration", options.shown).into_page())
}

/// Returns the nodes of the labels in the third argument.
fn view_with(context: &Context, projection: &Arc<Projection>, properties: &[String]) -> Result<View> {
    let given = names("nodeLabels", context.argument(2))?;
    let is_any = given.iter().any(|label| label == ANY);
    let defined = |label: &str| projection.labels[label].properties.iter().cloned().collect();
    let labels = having_properties("node", is_any, projection.labels_named(&given)?, properties, defined)?;
    View::new(context.host, projection.clone(), &labels)
}

pub fn drop(context: &Context) -> Result<Page> {
    let mut options = context.begin(context.argument(2), "concurrency")?;
    let fails_if_missing = options.flag("failIfMissing", true)?;
    options.finish()?;
    let (key, seen) = context.get(&context.graph_name()?)?;
    let mut properties = names("nodeProperties", context.argument(1))?;
    properties.sort_unstable();
    properties.dedup();
    let mut removed = 0;
    context.change(&key, &seen, |projection| {
        let missing = Vec::from_iter(properties.extract_if(.., |name| !projection.properties.contains_key(name)));
        if fails_if_missing && !missing.is_empty() {
            return Err(Error::refused(format!(
                "Could not find property key(s) {}. Defined keys: {}.",
                quoted_list(missing),
                quoted_list(projection.properties.keys())
            )));
        }
        for name in &properties {
            projection.properties.remove(name);
            removed += projection.ids.len();
            for label in projection.labels.values_mut() {
                label.properties.remove(name);
            }
        }
        Ok(())
    })?;
    let result = Fields::default()
        .with("graphName", key.name)
        .with("nodeProperties", list(properties));
    Ok(result.with("propertiesRemoved", removed).into_page())
}

/// The new label has all properties of the projection. A label that exists gets the nodes in addition.
pub fn add_label(context: &Context) -> Result<Page> {
    let mut options = context.begin(context.argument(2), "concurrency")?;
    let (key, seen) = context.get(&context.graph_name()?)?;
    let (name, nodes, _reservation) = labelled_nodes(context, &mut options, &seen)?;
    context.change(&key, &seen, |projection| {
        let earlier = projection
            .labels
            .get(&name)
            .into_iter()
            .flat_map(|label| label.nodes.ones());
        let members = earlier.chain(nodes.iter().map(|node| *node as usize));
        let properties = projection.properties.keys().cloned().collect();
        let label = Label::new(context.host, projection.ids.len(), members, properties)?;
        projection.labels.insert(name.clone(), label);
        Ok(())
    })?;
    let result = result_of_label(context, &seen, options).with("nodeLabelsWritten", nodes.len());
    Ok(result
        .with("mutateMillis", context.milliseconds_since(context.began))
        .into_page())
}

pub fn write_label(context: &Context) -> Result<Page> {
    let mut options = context.begin(context.argument(2), "concurrency")?;
    let (_, projection) = context.get(&context.graph_name()?)?;
    context.begin_writing(&mut options, &projection)?;
    let (name, nodes, _reservation) = labelled_nodes(context, &mut options, &projection)?;
    context.write_label(&name, nodes.iter().map(|node| projection.ids[*node as usize]))?;
    Ok(result_of_label(context, &projection, options).into_page())
}

/// Returns the label, and the nodes that pass the filter.
fn labelled_nodes(
    context: &Context,
    options: &mut Options,
    projection: &Projection,
) -> Result<(String, Vec<Node>, Reservation)> {
    let name = checked_name("nodeLabel", context.argument(1))?;
    let filter = options.required("nodeFilter")?;
    options.finish()?;
    let condition = context.call.conditions.first();
    let condition = condition.ok_or_else(|| wrong_type("nodeFilter", "String", &filter))?;
    let (nodes, reservation) = passing_nodes(context, projection, condition)?;
    Ok((name, nodes, reservation))
}

fn result_of_label(context: &Context, projection: &Projection, options: Options) -> Fields {
    Fields::default()
        .with("graphName", context.argument(0).clone())
        .with("nodeLabel", context.argument(1).clone())
        .with("nodeCount", projection.ids.len())
        .with("configuration", options.shown)
}

/// This does the work of the function `gds.util.nodeProperty`.
pub fn property(context: &Context) -> Result<Page> {
    let (_, projection) = context.get(&context.graph_name()?)?;
    let id = integer("nodeId", context.argument(1))?;
    let name = checked_name("propertyKey", context.argument(2))?;
    let labels = projection.labels_named(&names("nodeLabel", context.argument(3))?)?;
    let labels = labels.iter().map(|label| &projection.labels[label]);
    let labels = Vec::from_iter(labels.filter(|label| label.properties.contains(&name)));
    if labels.is_empty() {
        return Err(Error::refused(format!(
            "No node projection with property '{name}' exists."
        )));
    }
    let node = projection.node_of(id);
    let node = node.ok_or_else(|| Error::refused(format!("Node id {id} does not exist.")))? as usize;
    let has_it = labels.iter().any(|label| label.nodes.contains(node));
    let value = has_it.then(|| Column::null_if_missing(projection.properties[&name].column.value(node)));
    Ok(Fields::default().with("value", value).into_page())
}
