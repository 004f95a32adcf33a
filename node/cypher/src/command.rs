//! Statements that change the schema, or wait for it. The caller runs them, outside any transaction.

use std::time::Duration;

use kotoba_graph::schema::Definition;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SchemaCommand {
    Create {
        name: Option<String>,
        definition: Definition,
        if_not_exists: bool,
    },
    Drop {
        name: String,
        is_constraint: bool,
        if_exists: bool,
    },
    /// Until one index is online, or all.
    Await { name: Option<String>, within: Duration },
    /// Makes the entries of an index agree with the records.
    Repair { name: String },
}
