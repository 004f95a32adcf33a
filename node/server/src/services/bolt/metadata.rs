//! The maps that requests and their answers carry.

use std::time::Duration;

use kotoba_bolt::{Metadata, Version};
use kotoba_cypher::Description;
use kotoba_gateway::cypher::{Failure, Summary, code};
use kotoba_graph::value::Value;
use kotoba_state::ids::Timestamp;

use super::notifications;
use crate::member::Process;

const BOOKMARK_PREFIX: &str = "kotoba:";

pub fn neo4j_version(process: &Process) -> &'static str {
    let founding_level = process
        .running()
        .map_or(0, |running| running.catalogue.get().founding_level);
    process.config.queries.neo4j_version.reported(founding_level)
}

/// Older drivers want the beginning, and JavaScript's has a pattern for the rest.
pub fn server_agent(process: &Process) -> Value {
    Value::String(format!(
        "Neo4j/{}+kotoba-{}",
        neo4j_version(process),
        env!("CARGO_PKG_VERSION")
    ))
}

pub fn of<const N: usize>(entries: [(&str, Value); N]) -> Metadata {
    entries
        .into_iter()
        .map(|(key, value)| (key.to_owned(), value))
        .collect()
}

/// Returns the newest timestamp that a list of bookmarks names.
pub fn latest_bookmark(bookmarks: &[String]) -> Result<Option<Timestamp>, Failure> {
    let mut latest = None;
    for bookmark in bookmarks {
        let number = bookmark
            .strip_prefix(BOOKMARK_PREFIX)
            .and_then(|number| number.parse().ok());
        let number = number.ok_or_else(|| {
            Failure::new(
                code::INVALID_BOOKMARK,
                "a bookmark was not issued by KotobaDB: leave it out",
            )
        })?;
        latest = latest.max(Some(Timestamp(number)));
    }
    Ok(latest)
}

pub fn bookmark(at: Timestamp) -> Value {
    Value::String(format!("{BOOKMARK_PREFIX}{}", at.0))
}

pub fn milliseconds(time: Duration) -> Value {
    Value::Integer(time.as_millis() as i64)
}

pub fn query_type(summary: &Summary) -> &'static str {
    match (summary.returns, summary.writes) {
        _ if summary.changes_schema => "s",
        (_, false) => "r",
        (true, true) => "rw",
        (false, true) => "w",
    }
}

pub fn summary(summary: Summary, version: Version, database: &str, took: Duration) -> Metadata {
    let mut metadata = of([
        ("type", query_type(&summary).into()),
        ("db", database.into()),
        ("t_last", milliseconds(took)),
    ]);
    let counters = summary
        .counters
        .named()
        .map(|(name, count)| (name.to_owned(), Value::Integer(count.cast_signed())));
    let mut counters: Metadata = counters.collect();
    if !counters.is_empty() {
        let flag = if summary.counters.system_updates > 0 {
            "contains-system-updates"
        } else {
            "contains-updates"
        };
        counters.extend(version.has_update_flags().then(|| (flag.to_owned(), true.into())));
        metadata.insert("stats".to_owned(), Value::Map(counters));
    }
    metadata.extend(summary.bookmark.map(|at| ("bookmark".to_owned(), bookmark(at))));
    if let Some(description) = &summary.description {
        let key = if description.work.is_some() { "profile" } else { "plan" };
        let mut root = operator(description);
        if let Some(Value::Map(arguments)) = root.get_mut("args") {
            arguments.insert("string-representation".to_owned(), Value::String(description.table()));
            // Neo4j Browser and cypher-shell print these under the plan.
            arguments.extend(of([
                ("version", Value::String(summary.language.number().to_string())),
                ("planner", "COST".into()),
                ("runtime", "KOTOBADB".into()),
            ]));
        }
        metadata.insert(key.to_owned(), Value::Map(root));
    }
    if version.has_statuses() {
        let (status, description) = match (summary.returns, summary.has_rows) {
            (false, _) => ("00001", "note: successful completion - omitted result"),
            (true, false) => ("02000", "note: no data"),
            (true, true) => ("00000", "note: successful completion"),
        };
        let status = of([
            ("gql_status", status.into()),
            ("status_description", description.into()),
        ]);
        let others = summary.notifications.iter().map(notifications::as_status);
        metadata.insert(
            "statuses".to_owned(),
            Value::List(std::iter::once(status).chain(others).map(Value::Map).collect()),
        );
    } else if !summary.notifications.is_empty() {
        let all = summary.notifications.iter().map(notifications::as_map).map(Value::Map);
        metadata.insert("notifications".to_owned(), Value::List(all.collect()));
    }
    metadata
}

fn operator(description: &Description) -> Metadata {
    let children = description.children.iter().map(|child| Value::Map(operator(child)));
    let identifiers = description.identifiers.iter().map(|name| name.as_str().into());
    let mut arguments = of([("Details", description.details.as_str().into())]);
    let mut operator = of([
        ("operatorType", description.operator.into()),
        ("identifiers", Value::List(identifiers.collect())),
        ("children", Value::List(children.collect())),
    ]);
    if let Some(rows) = description.estimated_rows {
        arguments.extend(of([("EstimatedRows", Value::Float(rows as f64))]));
    }
    if let Some(work) = description.work {
        let [rows, reads, messages] =
            [work.rows, work.reads, work.messages].map(|count| Value::Integer(count.cast_signed()));
        arguments.extend(of([
            ("Rows", rows.clone()),
            ("DbHits", reads.clone()),
            ("Messages", messages),
        ]));
        operator.extend(of([("rows", rows), ("dbHits", reads)]));
    }
    operator.insert("args".to_owned(), Value::Map(arguments));
    operator
}
