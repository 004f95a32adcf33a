//! The procedures that list, show and drop projections and their parts, and that list the running jobs.

pub mod collapse;
pub mod nodes;
pub mod relationships;
mod schema;

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use kotoba_graph::value::{DateTime, LocalTime, NANOSECONDS_PER_DAY, Value};

use crate::context::Context;
use crate::distribution;
use crate::fields::{Fields, quoted_list};
use crate::memory::{Reservation, shown_bytes};
use crate::options::{checked_name, names};
use crate::projection::Projection;
use crate::store::{Key, Task};
use crate::{Error, Page, Result};

const MARKS_OF_A_PROGRESS_BAR: usize = 10;

pub fn exists(context: &Context) -> Result<Page> {
    let name = context.graph_name()?;
    let exists = context.store.projections().contains_key(&context.own_key(&name));
    Ok(Fields::default()
        .with("graphName", name)
        .with("exists", exists)
        .into_page())
}

/// Without a name, it lists all projections that the caller may see.
pub fn list(context: &Context) -> Result<Page> {
    let name = optional_name("graphName", context.argument(0))?;
    let is_listed = |key: &Key| context.may_see(key) && name.as_ref().is_none_or(|name| *name == key.name);
    let listed = Vec::from_iter(
        (context.store.projections().iter())
            .filter(|(key, _)| is_listed(key))
            .map(|(key, projection)| (key.name.clone(), projection.clone())),
    );
    let mut rows = Vec::new();
    for (name, projection) in listed {
        let mut row = described(context, &name, &projection);
        if context.uses("degreeDistribution") {
            row.set("degreeDistribution", degree_distribution(context, &projection)?);
        }
        rows.push(row);
    }
    context.give_fields(rows.into_iter())
}

/// Lists the projections of all databases, so that an administrator can find what takes the memory.
pub fn list_all(context: &Context) -> Result<Page> {
    let is_listed = |key: &Key| context.caller.is_admin || key.user == context.caller.user;
    let row = |(key, projection): (&Key, &Arc<Projection>)| {
        Fields::default()
            .with("database", &key.database_name)
            .with("user", &key.user)
            .with("graphName", &key.name)
            .with("sizeInBytes", projection.bytes())
    };
    let projections = context.store.projections().clone();
    context.give_fields(projections.iter().filter(|(key, _)| is_listed(key)).map(row))
}

fn degree_distribution(context: &Context, projection: &Projection) -> Result<Fields> {
    let _reservation = Reservation::of(context.host, 8 * projection.ids.len())?;
    let mut degrees = vec![0.0; projection.ids.len()];
    Ok(context.job().alone(|worker| {
        for graph in projection.types.values().map(|of_type| &of_type.graph) {
            worker.spend(degrees.len())?;
            graph
                .nodes()
                .zip(&mut degrees)
                .for_each(|(node, degree)| *degree += graph.degree(node) as f64);
        }
        Ok(distribution::of_degrees(degrees))
    })?)
}

/// Nothing is dropped if one of several names is missing.
pub fn drop(context: &Context) -> Result<Page> {
    let fails_if_missing = *context.argument(1) != Value::Boolean(false);
    let database = optional_name("dbName", context.argument(2))?;
    if let Some(other) = database.filter(|name| !name.eq_ignore_ascii_case(&context.caller.database_name)) {
        return Err(Error::refused(format!(
            "Drop the projection in a session of the database `{other}`."
        )));
    }
    if *context.argument(3) != Value::Null {
        context.act_for(context.argument(3))?;
    }
    let mut found = Vec::<(Key, Arc<Projection>)>::new();
    for name in names("graphName", context.argument(0))? {
        match context.find(&name)? {
            None if fails_if_missing => return Err(context.not_found(&name)),
            projection => found.extend(projection),
        }
    }
    found.retain(|(key, _)| context.store.projections().remove(key).is_some());
    context.give_fields(
        found
            .iter()
            .map(|(key, projection)| described(context, &key.name, projection)),
    )
}

fn described(context: &Context, name: &str, projection: &Projection) -> Fields {
    let nodes = projection.ids.len();
    let relationships = projection.relationship_count();
    let pairs = nodes as f64 * (nodes as f64 - 1.0);
    Fields::default()
        .with("graphName", name)
        .with("database", &context.caller.database_name)
        .with(
            "databaseLocation",
            if projection.is_writable { "local" } else { "none" },
        )
        .with("memoryUsage", shown_bytes(projection.bytes()))
        .with("sizeInBytes", projection.bytes())
        .with("nodeCount", nodes)
        .with("relationshipCount", relationships)
        .with("configuration", Value::clone(&projection.configuration))
        .with("density", if nodes > 1 { relationships as f64 / pairs } else { 0.0 })
        .with("creationTime", date_time(projection.created))
        .with("modificationTime", date_time(projection.modified))
        .with("schema", schema::of(projection, false))
        .with("schemaWithOrientation", schema::of(projection, true))
}

fn date_time(since_epoch: Duration) -> Value {
    Value::DateTime(DateTime {
        seconds: since_epoch.as_secs().cast_signed(),
        nanoseconds: since_epoch.subsec_nanos(),
        offset_seconds: 0,
        zone: None,
    })
}

pub fn list_progress(context: &Context) -> Result<Page> {
    let id = optional_name("jobId", context.argument(0))?;
    let mut tasks = context.store.tasks();
    tasks.retain(|task| context.may_see(&task.key) && id.as_ref().is_none_or(|id| *id == task.key.name));
    if let Some(id) = id.filter(|_| tasks.is_empty()) {
        return Err(Error::refused(format!("No task with job id `{id}` was found.")));
    }
    let rows = Vec::from_iter(tasks.into_iter().map(|task| progress_of(context, &task)));
    context.give_fields(rows.into_iter())
}

fn progress_of(context: &Context, task: &Task) -> Fields {
    let share = f64::from_bits(task.progress.load(Relaxed)).clamp(0.0, 1.0);
    let marks = "#".repeat((share * MARKS_OF_A_PROGRESS_BAR as f64) as usize);
    let nanoseconds = (task.began.as_nanos() % NANOSECONDS_PER_DAY as u128) as u64;
    Fields::default()
        .with("username", &task.key.user)
        .with("jobId", &task.key.name)
        .with("taskName", &task.procedure)
        .with("progress", format!("{}%", (share * 10_000.0).floor() / 100.0))
        .with("progressBar", format!("[{marks:~<MARKS_OF_A_PROGRESS_BAR$}]"))
        .with("status", "RUNNING")
        .with("timeStarted", Value::LocalTime(LocalTime { nanoseconds }))
        .with(
            "elapsedTime",
            format!("{} seconds", context.milliseconds_since(task.began) / 1_000),
        )
}

/// A null and an empty string both stand for no name.
fn optional_name(name: &str, value: &Value) -> Result<Option<String>> {
    match value {
        Value::Null => Ok(None),
        Value::String(text) if text.is_empty() => Ok(None),
        _ => checked_name(name, value).map(Some),
    }
}

/// Returns those of some labels or types that have all of some properties. If `*` was not given, each has to have them.
fn having_properties(
    kind: &str,
    is_any: bool,
    mut names: Vec<String>,
    properties: &[String],
    defined: impl Fn(&str) -> Vec<String>,
) -> Result<Vec<String>> {
    let lacking = |name: &str| {
        let defined = defined(name);
        Vec::from_iter(properties.iter().filter(|property| !defined.contains(property)))
    };
    if let Some(name) = names.iter().find(|name| !is_any && !lacking(name).is_empty()) {
        return Err(Error::refused(format!(
            "Expecting all specified {kind} projections to have all given properties defined. Could not find property \
             key(s) {} for label {name}. Defined keys: {}.",
            quoted_list(lacking(name)),
            quoted_list(defined(name))
        )));
    }
    names.retain(|name| lacking(name).is_empty());
    if names.is_empty() && !properties.is_empty() {
        return Err(Error::refused(format!(
            "Expecting at least one {kind} projection to contain property key(s) {}.",
            quoted_list(properties)
        )));
    }
    Ok(names)
}
