//! The functions and procedures of APOC, Neo4j's standard library, with a pair of files for each group.
//!
//! The `.cypher` file is part of the catalogue in `builtin`. It has the signatures and descriptions, and the bodies that
//! Cypher can express. The `.rs` file has the other bodies. The behaviour follows the answers of APOC 5.26, which
//! `node/tests/oracle` records.

mod atomic;
mod automation;
mod coll;
mod collation;
mod create;
mod cycles;
mod cypher;
mod date;
mod dijkstra;
mod document;
mod edge_filter;
mod exact;
mod expander;
mod export;
mod graph;
mod hashing;
mod java_format;
mod java_text;
mod json;
mod json_document;
mod json_path;
mod lenient_json;
mod literal;
mod map;
mod meta;
mod neighbors;
mod node;
mod number;
mod options;
mod path;
mod periodic;
mod refactor;
mod schema;
mod subgraph;
mod text;
mod tree;
mod util;

use self::java_text::text_of;
use crate::error::{Error, ErrorKind};
use crate::run::native::Group;

pub const GROUPS: &[Group] = &[
    atomic::GROUP,
    automation::GROUP,
    coll::GROUP,
    create::GROUP,
    cypher::GROUP,
    date::GROUP,
    exact::GROUP,
    export::GROUP,
    graph::GROUP,
    hashing::GROUP,
    json::GROUP,
    literal::GROUP,
    map::GROUP,
    meta::GROUP,
    neighbors::GROUP,
    node::GROUP,
    number::GROUP,
    options::GROUP,
    path::GROUP,
    periodic::GROUP,
    refactor::GROUP,
    schema::GROUP,
    subgraph::GROUP,
    text::GROUP,
    tree::GROUP,
    util::GROUP,
];

/// Neo4j reports the failure of a function of APOC with the code for procedures.
fn failure(message: impl Into<String>) -> Error {
    ErrorKind::ProcedureFailed.error(message)
}
