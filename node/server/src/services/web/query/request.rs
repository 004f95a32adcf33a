//! The body of a request. Its memory is counted before it is taken, as that of a Bolt message.

use std::collections::BTreeMap;
use std::time::Duration;

use axum::body::Body;
use axum::extract::Request;
use axum::http::header;
use http_body_util::BodyExt;
use kotoba_gateway::admission::{Admission, Client, Grant, UNCOUNTED_BYTES, on_own_thread};
use kotoba_gateway::cypher::{Failure, Options, Statement, code};
use kotoba_graph::limits::shortened;
use kotoba_graph::value::{Properties, Value};
use kotoba_proto::MAX_MESSAGE_BYTES;
use serde::Deserialize;
use serde::de::{DeserializeOwned, IgnoredAny};

use super::json::{Format, oversized_integer};
use crate::services::bolt::metadata;
use crate::services::web::text;

const BODY_WITHIN: Duration = Duration::from_secs(30);
/// A longer body is decoded on a thread of its own.
const IN_PLACE_BYTES: usize = 64 << 10;

/// An unknown key is refused, because a mistyped one would change what the request does.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
struct Fields {
    statement: Option<String>,
    parameters: Option<BTreeMap<String, serde_json::Value>>,
    bookmarks: Option<Vec<String>>,
    access_mode: Option<String>,
    /// In seconds.
    max_execution_time: Option<u32>,
    include_counters: Option<bool>,
    impersonated_user: Option<String>,
    // Neo4j's clients send these keys, which have no effect here.
    #[serde(rename = "txMetadata")]
    _tx_metadata: IgnoredAny,
    #[serde(rename = "txType")]
    _tx_type: IgnoredAny,
    #[serde(rename = "notificationsFilter")]
    _notifications_filter: IgnoredAny,
}

pub struct Asked {
    /// Its text may be empty.
    pub statement: Statement,
    pub options: Options,
    pub wants_counters: bool,
    pub impersonated: Option<String>,
    _grant: Option<Grant>,
}

type Decode<T> = fn(&[u8], Format, Option<Grant>) -> Result<T, Failure>;

pub async fn read<T: Send + 'static>(
    request: Request,
    client: Client,
    admission: &Admission,
    decode: Decode<T>,
) -> Result<T, Failure> {
    let kind = text(&request, header::CONTENT_TYPE).to_ascii_lowercase();
    let format = Format::of(&kind);
    let received = tokio::time::timeout(BODY_WITHIN, receive(request.into_body(), client, admission)).await;
    let (body, _buffer) = received.map_err(|_| invalid(format!("the body took longer than {BODY_WITHIN:?}")))??;
    // An HTML form can send any other type, without the browser's preflight.
    if !body.is_empty() && format == Format::Plain && !kind.starts_with("application/json") {
        return Err(invalid(
            "the body must be JSON: send the header Content-Type: application/json",
        ));
    }
    let grant = match footprint(&body) {
        ..UNCOUNTED_BYTES => None,
        bytes => {
            admission.check_footprint(bytes).map_err(invalid)?;
            Some(admission.requests.take(client, bytes).await?)
        }
    };
    match body.len() <= IN_PLACE_BYTES {
        true => decode(&body, format, grant),
        false => on_own_thread(async move { decode(&body, format, grant) }).await,
    }
}

async fn receive(mut body: Body, client: Client, admission: &Admission) -> Result<(Vec<u8>, Option<Grant>), Failure> {
    let (mut bytes, mut grant, buffers) = (Vec::new(), None, &admission.buffers);
    while let Some(frame) = body.frame().await {
        let data = frame.map_err(invalid)?.into_data().unwrap_or_default();
        let length = bytes.len() + data.len();
        if length > MAX_MESSAGE_BYTES {
            return Err(invalid(format!(
                "a body can have at most {MAX_MESSAGE_BYTES} bytes: split the data over several requests"
            )));
        }
        if length > bytes.capacity().max(UNCOUNTED_BYTES) {
            let capacity = length.next_power_of_two();
            drop(grant.take());
            grant = Some(buffers.take_now(client, capacity)?);
            bytes.reserve_exact(capacity - bytes.len());
        }
        bytes.extend(data);
    }
    Ok((bytes, grant))
}

/// As JSON, as values, and again in the statement. Punctuation in strings only makes it larger.
fn footprint(body: &[u8]) -> usize {
    let cost = |byte: &u8| match byte {
        b'{' => 1_800,
        b'[' | b',' => 128,
        _ => 4,
    };
    body.iter().map(cost).sum()
}

/// An empty body has the default fields.
pub(super) fn fields<T: Default + DeserializeOwned>(body: &[u8], format: Format) -> Result<T, Failure> {
    // Windows' tools begin a file with a byte order mark.
    let fields = match body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(body).trim_ascii() {
        [] => T::default(),
        json => serde_json::from_slice(json).map_err(|error| invalid(format!("the body cannot be read: {error}")))?,
    };
    if format == Format::Plain
        && let Some(integer) = oversized_integer(body)
    {
        return Err(invalid(format!(
            "the integer {} does not fit in 64 bits: send it as a string, or as a float with a decimal point",
            shortened(integer)
        )));
    }
    Ok(fields)
}

pub(super) fn parameters(
    sent: Option<BTreeMap<String, serde_json::Value>>,
    format: Format,
) -> Result<Properties, Failure> {
    let parameter = |(name, json): (String, _)| match format.value(json) {
        Ok(value) => Ok((name, value)),
        Err(fault) => Err(invalid(format!("parameter {:?}: {fault}", shortened(&name)))),
    };
    sent.into_iter().flatten().map(parameter).collect()
}

pub(super) fn options(access_mode: Option<&str>, bookmarks: Vec<String>, timeout_ms: i64) -> Result<Options, Failure> {
    let mode = match access_mode.map(str::to_uppercase).as_deref() {
        Some("READ") => "r",
        Some("WRITE") | None => "w",
        Some(_) => return Err(invalid("accessMode must be READ or WRITE")),
    };
    metadata::options(&metadata::of([
        ("mode", mode.into()),
        (
            "bookmarks",
            Value::List(bookmarks.into_iter().map(Value::String).collect()),
        ),
        ("tx_timeout", timeout_ms.into()),
    ]))
}

pub(super) fn decode(body: &[u8], format: Format, grant: Option<Grant>) -> Result<Asked, Failure> {
    let fields: Fields = fields(body, format)?;
    let timeout_ms = 1_000 * i64::from(fields.max_execution_time.unwrap_or_default());
    Ok(Asked {
        statement: Statement {
            text: fields.statement.unwrap_or_default(),
            parameters: parameters(fields.parameters, format)?,
            bytes: body.len(),
        },
        options: options(
            fields.access_mode.as_deref(),
            fields.bookmarks.unwrap_or_default(),
            timeout_ms,
        )?,
        wants_counters: fields.include_counters.unwrap_or_default(),
        impersonated: fields.impersonated_user.filter(|name| !name.is_empty()),
        _grant: grant,
    })
}

pub(super) fn invalid(message: impl ToString) -> Failure {
    Failure::new(code::INVALID_REQUEST, message)
}
