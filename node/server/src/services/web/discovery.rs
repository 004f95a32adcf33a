//! The document at `/` from which Neo4j's HTTP clients learn the addresses of the APIs.

use axum::extract::Request;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use serde_json::json;

use super::guard::name_in;
use super::{Web, base_url, text};
use crate::services::bolt::metadata::neo4j_version;

/// A browser names HTML among the types that it accepts, and gets the console instead.
pub fn is_wanted(request: &Request) -> bool {
    !text(request, header::ACCEPT).to_ascii_lowercase().contains("text/html")
}

pub fn document(web: &Web, request: &Request) -> Response {
    let base = base_url(request);
    let mut document = json!({
        "query": format!("{base}/db/{{databaseName}}/query/v2"),
        "transaction": format!("{base}/db/{{databaseName}}/tx"),
        "neo4j_version": neo4j_version(&web.process),
        "neo4j_edition": "community",
    });
    if let Some(bolt) = web.process.config.bolt_address() {
        let address = format!("{}:{}", name_in(text(request, header::HOST)), bolt.port());
        document["bolt_routing"] = format!("neo4j://{address}").into();
        document["bolt_direct"] = format!("bolt://{address}").into();
    }
    let headers = [
        (header::CONTENT_TYPE, "application/json"),
        (header::CACHE_CONTROL, "no-store"),
    ];
    (headers, document.to_string()).into_response()
}
