//! The procedures that only check a name, and fail with Neo4j's error codes, which a body in Cypher cannot do.

use kotoba_graph::limits::{MAX_NAME_BYTES, shortened};

use crate::datum::Datum;
use crate::error::{ErrorKind, Result};
use crate::run::procedure::Invocation;

const BAD_NAME: &str = "Neo.ClientError.Schema.TokenNameError";
const INDEX_NOT_FOUND: &str = "Neo.ClientError.Schema.IndexNotFound";
const INVALID_ARGUMENTS: &str = "Neo.ClientError.General.InvalidArguments";

const SECTIONS: [&str; 4] = ["GRAPH COUNTS", "META", "QUERIES", "TOKENS"];

/// Checks the name of a label, a type or a property key. Such names need no creation, because records hold them as text.
pub async fn check_new(call: &Invocation<'_>) -> Result<()> {
    let name = call.arguments[0].as_str().unwrap_or_default();
    if (1..=MAX_NAME_BYTES).contains(&name.len()) {
        return Ok(());
    }
    let reason = format!("a name must have 1 to {MAX_NAME_BYTES} bytes");
    Err(call.failure(reason).with_code(BAD_NAME))
}

pub async fn check_index(call: &Invocation<'_>) -> Result<()> {
    let name = call.arguments[0].as_str().unwrap_or("null");
    let rule = call.context.schema.named(name);
    if rule.is_some_and(|rule| rule.definition.kind.has_entries()) {
        return Ok(());
    }
    let reason = format!("there is no index named {:?}: SHOW INDEXES lists them", shortened(name));
    Err(call.failure(reason).with_code(INDEX_NOT_FOUND))
}

/// Gives the name of a section of `db.stats` in upper case.
pub async fn section(call: &Invocation<'_>) -> Result<()> {
    let given = call.arguments[0].as_str().unwrap_or("null");
    let must_be_collected = matches!(call.arguments[1], Datum::Boolean(true));
    let reason = match SECTIONS.into_iter().find(|name| name.eq_ignore_ascii_case(given)) {
        Some(name) if name == "QUERIES" || !must_be_collected => return call.give([name.into()]).await,
        Some(name) => format!("the section {name} is not collected: db.stats.retrieve computes it when it is called"),
        None => format!(
            "there is no section {:?}: the sections are {}",
            shortened(given),
            SECTIONS.join(", ")
        ),
    };
    Err(ErrorKind::Argument.error(reason).with_code(INVALID_ARGUMENTS))
}
