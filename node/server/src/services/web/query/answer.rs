//! The answer of the Query API, as one JSON object or as JSON Lines.

use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use kotoba_cypher::{Cell, Counters, Description};
use kotoba_gateway::cypher::{Failure, Notification, Summary, code};
use kotoba_state::ids::Timestamp;
use serde_json::{Value, json};

use super::encode::Encoded;
use super::json::Format;
use super::media::Media;
use super::outbox::Outbox;
use super::transactions::NOT_FOUND;
use crate::services::bolt::metadata;

pub struct Answer {
    media: Media,
    pub outbox: Outbox,
    has_fields: bool,
    /// The entries that follow the rows, each as `"key":value`.
    summary: Vec<String>,
}

impl Answer {
    pub fn new(media: Media, status: StatusCode, mut outbox: Outbox) -> Self {
        outbox.status = status;
        outbox
            .headers
            .insert(header::CONTENT_TYPE, HeaderValue::from_static(media.name));
        Answer {
            media,
            outbox,
            has_fields: false,
            summary: Vec::new(),
        }
    }

    pub async fn fields(&mut self, names: &[String]) -> Result<(), Failure> {
        let (before, after) = if self.media.has_lines {
            (r#"{"$event":"Header","_body":{"fields":"#, "}}\n")
        } else {
            (r#"{"data":{"fields":"#, r#","values":["#)
        };
        self.outbox.append(before, &names, after).await?;
        self.has_fields = true;
        Ok(())
    }

    /// Appends a page of rows. JSON Lines are sent at once.
    pub async fn rows(&mut self, rows: &[Vec<Cell>]) -> Result<(), Failure> {
        for row in rows {
            let (before, after) = if self.media.has_lines {
                (r#"{"$event":"Record","_body":"#, "}\n")
            } else {
                (self.outbox.separator(), "")
            };
            self.outbox
                .append(before, &Encoded(self.media.format, row), after)
                .await?;
        }
        if self.media.has_lines && !rows.is_empty() {
            self.outbox.flush().await?;
        }
        Ok(())
    }

    pub fn summary(&mut self, summary: Summary, wants_counters: bool) {
        self.add("queryType", metadata::query_type(&summary).into());
        if wants_counters {
            self.add("counters", counters(&summary.counters));
        }
        if let Some(description) = &summary.description {
            let mut root = operator(description);
            root["arguments"]["string-representation"] = description.table().into();
            let is_profiled = description.work.is_some();
            self.add(if is_profiled { "profiledQueryPlan" } else { "queryPlan" }, root);
        }
        if !summary.notifications.is_empty() {
            self.add(
                "notifications",
                summary.notifications.iter().map(notification).collect(),
            );
        }
        summary.bookmark.into_iter().for_each(|at| self.bookmark(at));
    }

    pub fn bookmark(&mut self, at: Timestamp) {
        self.add("bookmarks", json!([Encoded(Format::Plain, &metadata::bookmark(at))]));
    }

    pub fn add(&mut self, key: &'static str, value: Value) {
        self.summary.push(format!(r#""{key}":{value}"#));
    }

    /// Ends the answer with its summary.
    pub async fn finish(mut self) {
        let summary = self.summary.join(",");
        if self.media.has_lines {
            if !self.has_fields {
                self.outbox.push(&event("Header", "{}"));
            }
            self.outbox.push(&event("Summary", &format!("{{{summary}}}")));
        } else {
            self.outbox.push(if self.has_fields { "]}," } else { "{" });
            self.outbox.push(&summary);
            self.outbox.push("}");
        }
        self.outbox.finish().await;
    }

    /// Ends an answer whose status and first rows have been sent. The error takes the place of the summary.
    pub async fn finish_with(mut self, failure: &Failure) {
        let errors = errors(failure);
        if self.media.has_lines {
            self.outbox.push(&event("Error", &errors));
        } else {
            self.outbox.push(&format!(r#"]}},"errors":{errors}}}"#));
        }
        self.outbox.finish().await;
    }
}

fn event(name: &str, body: &str) -> String {
    format!("{{\"$event\":\"{name}\",\"_body\":{body}}}\n")
}

fn errors(Failure { code, message }: &Failure) -> String {
    json!([{"code": code, "message": message}]).to_string()
}

/// Returns the response to a request that has failed before anything was sent.
pub fn of_failure(failure: &Failure, media: Media) -> Response {
    let status = match failure.code {
        code::DATABASE_NOT_FOUND | NOT_FOUND => StatusCode::NOT_FOUND,
        code::UNAUTHORIZED | code::TOKEN_EXPIRED => StatusCode::UNAUTHORIZED,
        code::FORBIDDEN => StatusCode::FORBIDDEN,
        code::RATE_LIMIT => StatusCode::TOO_MANY_REQUESTS,
        // Neo4j gives this mistake of the client the code of a database error.
        code::IMPLICIT_ONLY => StatusCode::BAD_REQUEST,
        code if code.starts_with("Neo.ClientError.") => StatusCode::BAD_REQUEST,
        code if code.starts_with("Neo.TransientError.") => StatusCode::SERVICE_UNAVAILABLE,
        _ => StatusCode::INTERNAL_SERVER_ERROR,
    };
    let (media, body) = if media.has_lines {
        (media, event("Error", &errors(failure)))
    } else {
        (Media::PLAIN, format!(r#"{{"errors":{}}}"#, errors(failure)))
    };
    let challenge = (status == StatusCode::UNAUTHORIZED)
        .then_some([(header::WWW_AUTHENTICATE, r#"Basic realm="KotobaDB", charset="UTF-8""#)]);
    (status, challenge, [(header::CONTENT_TYPE, media.name)], body).into_response()
}

fn counters(counters: &Counters) -> Value {
    json!({
        "containsUpdates": counters.named().next().is_some(),
        "nodesCreated": counters.nodes_created,
        "nodesDeleted": counters.nodes_deleted,
        "relationshipsCreated": counters.relationships_created,
        "relationshipsDeleted": counters.relationships_deleted,
        "propertiesSet": counters.properties_set,
        "labelsAdded": counters.labels_added,
        "labelsRemoved": counters.labels_removed,
        "indexesAdded": counters.indexes_added,
        "indexesRemoved": counters.indexes_removed,
        "constraintsAdded": counters.constraints_added,
        "constraintsRemoved": counters.constraints_removed,
        "containsSystemUpdates": false,
        "systemUpdates": 0,
    })
}

pub fn notification(notification: &Notification) -> serde_json::Value {
    let mut entries = json!({
        "code": notification.code,
        "title": notification.title,
        "description": notification.description,
        "severity": notification.severity,
        "category": notification.category,
    });
    if let Some(position) = notification.position {
        entries["position"] = json!({"offset": position.offset, "line": position.line, "column": position.column});
    }
    entries
}

fn operator(description: &Description) -> Value {
    let mut own = json!({
        "operatorType": description.operator,
        "arguments": {"Details": description.details},
        "identifiers": description.identifiers,
    });
    own["children"] = description.children.iter().map(operator).collect();
    if let Some(rows) = description.estimated_rows {
        own["arguments"]["EstimatedRows"] = (rows as f64).into();
    }
    if let Some(work) = description.work {
        (own["records"], own["dbHits"]) = (work.rows.into(), work.reads.into());
        own["arguments"]["Messages"] = work.messages.into();
    }
    own
}
