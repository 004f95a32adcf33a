//! What a statement and its job send each other. All of it can pass between members, and belongs to format level 3.

use kotoba_algorithms::Cancelled;
use kotoba_graph::value::{Properties, Value};
use serde::{Deserialize, Serialize};

use crate::Condition;

/// In all messages, a node is the number that `id()` gives for it.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Call {
    /// It is spelled as in the catalogue of procedures.
    pub procedure: String,
    pub arguments: Vec<Value>,
    /// The filters among the arguments, which the statement has parsed.
    pub conditions: Vec<Condition>,
    /// The outputs that the statement uses. The job may omit the others.
    pub outputs: Vec<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Caller {
    pub database: u32,
    pub database_name: String,
    /// It is empty if the client has not logged in.
    pub user: String,
    pub is_admin: bool,
    /// The beginning of the statement's text.
    pub statement: String,
    /// It is used unless the call has the option `randomSeed`.
    pub seed: u64,
}

/// One part of what a job gives to its statement.
#[derive(Debug, Serialize, Deserialize)]
pub enum Page {
    /// Rows of the result. An output that is not named is null.
    Rows { names: Vec<String>, rows: Vec<Vec<Value>> },
    /// The job waits for rows from the statement. No rows end its input.
    WantsRows,
    /// Properties for the statement to set. A null leaves its property as it is.
    NodeProperties {
        keys: Vec<String>,
        nodes: Vec<(i64, Vec<Value>)>,
    },
    /// A label for the statement to add.
    Label { label: String, nodes: Vec<i64> },
    /// Relationships for the statement to create, each with its source and target.
    Relationships {
        type_name: String,
        keys: Vec<String>,
        relationships: Vec<([i64; 2], Vec<Value>)>,
    },
}

/// One row from which a projection is built.
#[derive(Debug, Serialize, Deserialize)]
pub enum Row {
    /// The arguments of the aggregating function.
    Aggregated {
        source: i64,
        target: Option<i64>,
        /// This is false if the statement has given numbers instead of nodes.
        are_nodes: bool,
        data: Value,
    },
    /// A row of the first statement of `gds.graph.project.cypher`.
    Node(Properties),
    /// A row of its second statement.
    Relationship(Properties),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum Error {
    /// The same call would fail again.
    #[error("{0}")]
    Refused(String),
    /// The call may succeed later.
    #[error("{0}")]
    Unavailable(String),
}

impl Error {
    pub(crate) fn refused(reason: impl ToString) -> Self {
        Error::Refused(reason.to_string())
    }
}

/// A statement that still waits for a cancelled job has lost its host.
impl From<Cancelled> for Error {
    fn from(_: Cancelled) -> Self {
        Error::Unavailable("the job has ended, because its member no longer holds the projections".to_owned())
    }
}

impl Call {
    /// Returns whether the call creates a projection that needs no other one, so that any member could hold it.
    pub fn creates_projection(&self) -> bool {
        let creating = [
            crate::AGGREGATION,
            "gds.graph.project",
            "gds.graph.project.cypher",
            "gds.graph.generate",
        ];
        creating.contains(&self.procedure.as_str())
    }

    /// Returns whether the call creates, changes or drops a projection.
    pub fn changes_projections(&self) -> bool {
        let changes = [".mutate", ".drop", ".filter", ".rwr", ".cnarw", ".toUndirected"];
        self.creates_projection() || changes.iter().any(|ending| self.procedure.ends_with(ending))
    }
}
