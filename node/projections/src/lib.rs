//! Projections, and the procedures of Neo4j's Graph Data Science library that work on them.
//!
//! A projection is a copy of a part of the graph in memory. One member of a cluster, the host, has all of them. A call of a
//! procedure becomes a job there, which [`run`] does on a thread of its own. This crate does no I/O and reads no clock: it asks
//! its [`Host`]. docs/design/algorithms.md has the design.

mod algorithms;
mod catalogue;
mod condition;
mod context;
mod distribution;
mod estimate;
mod fields;
mod host;
mod memory;
mod message;
mod options;
mod project;
mod projection;
mod store;

pub use kotoba_algorithms::{Cancelled, Turn};

pub use self::condition::{Condition, Operand};
use self::context::Context;
pub use self::host::{Counts, Host};
pub use self::memory::{Grant, Shortage};
pub use self::message::{Call, Caller, Error, Page, Row};
pub use self::store::Store;

type Result<T, E = Error> = std::result::Result<T, E>;

/// The name of the call for the aggregating function, which has the same name as a procedure.
pub const AGGREGATION: &str = "gds.graph.project()";
/// These fields of a result are no outputs. They list the labels and the types that the database does not have.
pub const UNUSED_LABELS: &str = "unusedLabels";
pub const UNUSED_TYPES: &str = "unusedTypes";

/// Runs a procedure, and returns its last page. It has given its other pages to the host before.
pub fn run(host: &dyn Host, store: &Store, caller: &Caller, call: &Call) -> Result<Page> {
    let context = &Context::new(host, store, caller, call);
    match call.procedure.as_str() {
        AGGREGATION => project::from_aggregation(context),
        "gds.graph.project" => project::from_store(context),
        "gds.graph.project.estimate" => project::estimate_from_store(context),
        "gds.graph.project.cypher" => project::from_statements(context),
        "gds.graph.project.cypher.estimate" => project::estimate_from_statements(context),
        "gds.graph.filter" => project::from_projection(context),
        "gds.graph.sample.rwr" | "gds.graph.sample.cnarw" => project::from_walks(context),
        "gds.graph.sample.cnarw.estimate" => project::estimate_from_walks(context),
        "gds.graph.generate" => project::from_random_graph(context),
        "gds.graph.exists" => catalogue::exists(context),
        "gds.graph.list" => catalogue::list(context),
        "kotoba.projections" => catalogue::list_all(context),
        "gds.graph.drop" => catalogue::drop(context),
        "gds.listProgress" => catalogue::list_progress(context),
        "gds.graph.nodeProperty.stream" | "gds.graph.nodeProperties.stream" => catalogue::nodes::stream(context),
        "gds.graph.nodeProperties.write" => catalogue::nodes::write(context),
        "gds.graph.nodeProperties.drop" => catalogue::nodes::drop(context),
        "gds.graph.nodeLabel.mutate" => catalogue::nodes::add_label(context),
        "gds.graph.nodeLabel.write" => catalogue::nodes::write_label(context),
        "kotoba.projectedProperty" => catalogue::nodes::property(context),
        "gds.graph.relationships.stream" => catalogue::relationships::stream(context),
        "gds.graph.relationshipProperty.stream" | "gds.graph.relationshipProperties.stream" => {
            catalogue::relationships::stream_properties(context)
        }
        "gds.graph.relationship.write" | "gds.graph.relationshipProperties.write" => {
            catalogue::relationships::write(context)
        }
        "gds.graph.relationships.drop" => catalogue::relationships::drop(context),
        "gds.graph.relationships.toUndirected" | "gds.graph.relationships.toUndirected.estimate" => {
            catalogue::relationships::to_undirected(context)
        }
        "gds.collapsePath.mutate" => catalogue::collapse::mutate(context),
        _ => algorithms::run(context),
    }
}
