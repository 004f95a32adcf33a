//! The statements in the body of a request, and the options in its headers.

use std::collections::BTreeMap;

use axum::extract::Request;
use axum::http::{HeaderName, header};
use kotoba_gateway::admission::Grant;
use kotoba_gateway::cypher::{Failure, Statement};
use kotoba_graph::limits::shortened;
use serde::Deserialize;

use super::super::json::Format;
use super::super::request;
use crate::services::bolt::fields::invalid;
use crate::services::bolt::metadata::latest_bookmark;
use crate::services::bolt::options::{TransactionOptions, timeout_of};
use crate::services::web::text;

const INVALID_FORMAT: &str = "Neo.ClientError.Request.InvalidFormat";

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct Body {
    statements: Vec<Fields>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct Fields {
    statement: String,
    parameters: Option<BTreeMap<String, serde_json::Value>>,
    result_data_contents: Option<Vec<String>>,
    include_stats: Option<bool>,
}

pub struct Asked {
    pub statements: Vec<(Statement, Wanted)>,
    _grant: Option<Grant>,
}

/// The parts that the result of a statement has.
#[derive(Clone, Copy, Default)]
pub struct Wanted {
    pub row: bool,
    pub graph: bool,
    pub stats: bool,
}

pub fn decode(body: &[u8], format: Format, grant: Option<Grant>) -> Result<Asked, Failure> {
    if format != Format::Plain {
        return Err(invalid(
            "this API takes no typed JSON: send application/json, or use the Query API",
        ));
    }
    let fields = request::fields(body, Format::Plain);
    let Body { statements } = fields.map_err(|failure| Failure::new(INVALID_FORMAT, failure.message))?;
    let bytes = body.len() / statements.len().max(1);
    let statement = |fields: Fields| {
        let mut wanted = Wanted {
            stats: fields.include_stats.unwrap_or_default(),
            ..Wanted::default()
        };
        for content in fields.result_data_contents.iter().flatten() {
            match content.to_ascii_lowercase().as_str() {
                "row" => wanted.row = true,
                "graph" => wanted.graph = true,
                other => {
                    let message = format!(
                        "resultDataContents can be row and graph, but not {:?}",
                        shortened(other)
                    );
                    return Err(Failure::new(INVALID_FORMAT, message));
                }
            }
        }
        wanted.row |= !wanted.graph;
        let statement = Statement {
            text: fields.statement,
            parameters: request::values("parameter", fields.parameters, Format::Plain)?,
            bytes,
        };
        Ok((statement, wanted))
    };
    Ok(Asked {
        statements: statements.into_iter().map(statement).collect::<Result<_, _>>()?,
        _grant: grant,
    })
}

pub fn options(request: &Request) -> Result<TransactionOptions, Failure> {
    let accepted = text(request, header::ACCEPT);
    if accepted.contains("jolt") && !accepted.contains("application/json") {
        return Err(invalid(
            "Jolt is not offered: accept application/json, or use the Query API for typed values",
        ));
    }
    let named = |name| Some(text(request, HeaderName::from_static(name))).filter(|value| !value.is_empty());
    let bookmarks = serde_json::from_str::<Vec<String>>(named("bookmarks").unwrap_or("[]"));
    let bookmarks = bookmarks.map_err(|_| invalid("the header Bookmarks must be a JSON list of strings"))?;
    let timeout_ms = named("max-execution-time").unwrap_or("0").parse();
    let timeout_ms =
        timeout_ms.map_err(|_| invalid("the header max-execution-time must be a number of milliseconds"))?;
    Ok(TransactionOptions {
        is_read_only: request::is_read_only(named("access-mode"))?,
        bookmark: latest_bookmark(&bookmarks)?,
        timeout: timeout_of(timeout_ms),
        ..TransactionOptions::default()
    })
}
