//! The functions and procedures of APOC, Neo4j's standard library, with a pair of files for each group.
//!
//! The `.cypher` file is part of the catalogue in `builtin`. It has the signatures and descriptions, and the bodies that
//! Cypher can express. The `.rs` file has the other bodies. The behaviour follows the answers of APOC 5.26, which
//! `node/tests/oracle` records.

mod atomic;
mod coll;
mod create;
mod cypher;
mod date;
mod date_pattern;
mod dijkstra;
mod edge_filter;
mod expander;
mod java_format;
mod json;
mod map;
mod meta;
mod node;
mod path;
mod periodic;
mod refactor;
mod schema;
mod text;
mod util;

use crate::datum::Datum;
use crate::error::{Error, ErrorKind};
use crate::run::native::Group;

pub const GROUPS: &[Group] = &[
    atomic::GROUP,
    coll::GROUP,
    create::GROUP,
    cypher::GROUP,
    date::GROUP,
    json::GROUP,
    map::GROUP,
    meta::GROUP,
    node::GROUP,
    path::GROUP,
    periodic::GROUP,
    refactor::GROUP,
    schema::GROUP,
    text::GROUP,
    util::GROUP,
];

/// Neo4j reports the failure of a function of APOC with the code for procedures.
fn failure(message: impl Into<String>) -> Error {
    ErrorKind::ProcedureFailed.error(message)
}

/// Returns a value as a key of a map, or as a part of a text.
fn text_of(value: &Datum) -> String {
    match value {
        Datum::List(list) => format!("[{}]", Vec::from_iter(list.iter().map(text_of)).join(", ")),
        Datum::Null => "null".to_owned(),
        other => other.to_text().unwrap_or_else(|| other.kind().to_string()),
    }
}
