//! The JSON of an answer, written as its rows come. It counts against the budget of buffers until it is sent.

use std::io;
use std::sync::Arc;

use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use kotoba_cypher::{Cell, Counters, Description};
use kotoba_gateway::admission::{Budget, Client, Grant, UNCOUNTED_BYTES};
use kotoba_gateway::cypher::{Failure, Notification, Summary, code};
use kotoba_proto::MAX_MESSAGE_BYTES;
use kotoba_state::ids::Timestamp;
use serde::Serialize;
use serde_json::{Value, json};

use super::encode::Encoded;
use super::json::Format;
use super::transactions::NOT_FOUND;
use crate::services::bolt::metadata;

pub struct Answer {
    format: Format,
    /// An object that is not closed yet.
    text: Vec<u8>,
    client: Client,
    buffers: Arc<Budget>,
    grant: Option<Grant>,
    /// The text may reach this length before the budget is asked again.
    counted_bytes: usize,
}

impl Answer {
    pub fn new(format: Format, client: Client, buffers: Arc<Budget>) -> Self {
        Answer {
            format,
            text: b"{".into(),
            client,
            buffers,
            grant: None,
            counted_bytes: UNCOUNTED_BYTES,
        }
    }

    pub fn fields(&mut self, names: &[String]) {
        self.text
            .extend(format!(r#""data":{{"fields":{},"values":["#, json!(names)).bytes());
    }

    /// Its failures are not transient: a statement that writes has committed before its first row.
    pub fn rows(&mut self, rows: &[Vec<Cell>]) -> Result<(), Failure> {
        for row in rows {
            self.row(&Encoded(self.format, row))?;
        }
        Ok(())
    }

    /// Appends an element of a list. After a failure, the text is as it was before.
    pub fn row(&mut self, row: &impl Serialize) -> Result<(), Failure> {
        let before = self.text.len();
        self.element("");
        serde_json::to_writer(&mut *self, row).map_err(|cause| {
            self.text.truncate(before);
            too_large(cause)
        })
    }

    /// Fails if the text is beyond its limit or its budget. Only rows are checked as they are written.
    pub fn check_size(&mut self) -> Result<(), Failure> {
        io::Write::write(self, &[]).map(drop).map_err(too_large)
    }

    /// Ends the lists and objects that these brackets close.
    pub fn close(&mut self, brackets: &str) {
        self.text.extend(brackets.bytes());
    }

    /// Ends the rows.
    pub fn summary(&mut self, summary: Summary, wants_counters: bool) {
        self.text.extend(b"]}");
        self.add("queryType", metadata::query_type(&summary).into());
        if wants_counters {
            self.add("counters", counters(&summary.counters));
        }
        if let Some(description) = &summary.description {
            let mut root = operator(description);
            root["arguments"]["string-representation"] = description.table().into();
            self.add(
                if description.work.is_some() {
                    "profiledQueryPlan"
                } else {
                    "queryPlan"
                },
                root,
            );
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
        self.element(&format!(r#""{key}":{value}"#));
    }

    pub fn element(&mut self, json: &str) {
        if !matches!(self.text.last(), Some(b'{' | b'[')) {
            self.text.push(b',');
        }
        self.text.extend(json.bytes());
    }
}

/// The budget is asked before the text grows.
impl io::Write for Answer {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let length = self.text.len() + bytes.len();
        if length > MAX_MESSAGE_BYTES {
            return Err(io::Error::other(format!(
                "has more than {} MiB",
                MAX_MESSAGE_BYTES >> 20
            )));
        }
        if length > self.counted_bytes {
            self.counted_bytes = length.next_power_of_two();
            self.grant = None;
            let grant = self.buffers.try_take(self.client, self.counted_bytes);
            self.grant = Some(grant.ok_or_else(|| io::Error::other("does not fit the memory that is free now"))?);
        }
        self.text.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl AsRef<[u8]> for Answer {
    fn as_ref(&self) -> &[u8] {
        &self.text
    }
}

impl IntoResponse for Answer {
    fn into_response(mut self) -> Response {
        self.text.push(b'}');
        let headers = [(header::CONTENT_TYPE, self.format.media_type())];
        (StatusCode::ACCEPTED, headers, Bytes::from_owner(self)).into_response()
    }
}

fn too_large(cause: impl std::fmt::Display) -> Failure {
    let advice = "return fewer rows, or use a driver; if the statement wrote outside an explicit transaction, its writes are \
                  committed";
    Failure::new(code::TOO_LARGE, format!("the answer {cause}: {advice}"))
}

pub fn of_failure(Failure { code, message }: &Failure) -> Response {
    let status = match *code {
        code::DATABASE_NOT_FOUND | NOT_FOUND => StatusCode::NOT_FOUND,
        code::UNAUTHORIZED | code::TOKEN_EXPIRED => StatusCode::UNAUTHORIZED,
        code::FORBIDDEN => StatusCode::FORBIDDEN,
        code::RATE_LIMIT => StatusCode::TOO_MANY_REQUESTS,
        code if code.starts_with("Neo.ClientError.") => StatusCode::BAD_REQUEST,
        code if code.starts_with("Neo.TransientError.") => StatusCode::SERVICE_UNAVAILABLE,
        _ => StatusCode::INTERNAL_SERVER_ERROR,
    };
    let body = json!({"errors": [{"code": code, "message": message}]});
    let challenge = (status == StatusCode::UNAUTHORIZED)
        .then_some([(header::WWW_AUTHENTICATE, r#"Basic realm="KotobaDB", charset="UTF-8""#)]);
    (
        status,
        challenge,
        [(header::CONTENT_TYPE, Format::Plain.media_type())],
        body.to_string(),
    )
        .into_response()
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
