//! The procedures that create a projection: from the store, from the rows of statements, from another projection, or at random.

mod copy;
mod definition;
mod filter;
mod generate;
mod rows;
mod sample;
mod scan;

use std::collections::btree_map::Entry;
use std::sync::Arc;

pub use self::definition::{Definition, ORIENTATIONS};
pub use self::filter::{from_projection, passing_nodes};
pub use self::generate::from_random_graph;
pub use self::rows::{estimate_from_statements, from_aggregation, from_statements};
pub use self::sample::{estimate_from_walks, from_walks};
use crate::context::Context;
use crate::fields::{Fields, list};
use crate::projection::Projection;
use crate::{Error, Page, Result};

pub fn from_store(context: &Context) -> Result<Page> {
    let mut options = context.begin(context.argument(3), "readConcurrency")?;
    let name = new_name(context)?;
    let definition = Definition::read(context, context.argument(1), context.argument(2), &mut options)?;
    options.finish()?;
    let (projection, unused) = scan::project(context, &definition)?;
    let result = add(context, &name, projection, options.shown)?;
    let result = result
        .with(crate::UNUSED_LABELS, list(unused.labels))
        .with(crate::UNUSED_TYPES, list(unused.types));
    Ok(definition.shown_in(result).into_page())
}

pub fn estimate_from_store(context: &Context) -> Result<Page> {
    let mut options = context.begin(context.argument(2), "readConcurrency")?;
    let definition = Definition::read(context, context.argument(0), context.argument(1), &mut options)?;
    Ok(definition.estimate(context, &mut options)?.into_page(context))
}

/// Returns the name of the new projection, so that a name that is taken is refused before any work.
fn new_name(context: &Context) -> Result<String> {
    let name = context.graph_name()?;
    if name.trim() != name {
        return Err(Error::refused(format!(
            "`graphName` must not end or begin with whitespace characters, but got `{name}`."
        )));
    }
    if context.store.projections().contains_key(&context.own_key(&name)) {
        return Err(exists(&name));
    }
    Ok(name)
}

/// Returns the outputs that all of these procedures have.
fn add(context: &Context, name: &str, mut projection: Projection, configuration: Fields) -> Result<Fields> {
    projection.set_configuration(context.host, configuration)?;
    let result = Fields::default()
        .with("graphName", name)
        .with("nodeCount", projection.ids.len())
        .with("relationshipCount", projection.relationship_count())
        .with("projectMillis", context.milliseconds_since(context.began));
    match context.store.projections().entry(context.own_key(name)) {
        Entry::Occupied(_) => return Err(exists(name)),
        Entry::Vacant(place) => place.insert(Arc::new(projection)),
    };
    Ok(result)
}

fn exists(name: &str) -> Error {
    Error::refused(format!("A graph with name '{name}' already exists."))
}

/// Refuses a relationship whose source or target, as `end` says, is not among the nodes.
fn missing_end(end: &str, id: i64) -> Error {
    Error::refused(format!(
        "Failed to load a relationship because its {end}-node with id {id} is not part of the node query or projection. To \
         ignore the relationship, set the configuration parameter `validateRelationships` to false."
    ))
}
