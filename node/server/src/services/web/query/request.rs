//! The body of a request. Its memory is counted before it is taken, as that of a Bolt message.

use std::collections::BTreeMap;
use std::time::Duration;

use axum::body::Body;
use axum::extract::Request;
use axum::http::header;
use http_body_util::BodyExt;
use kotoba_gateway::admission::{Admission, Client, Grant, UNCOUNTED_BYTES, on_own_thread};
use kotoba_gateway::cypher::{Failure, Statement};
use kotoba_graph::limits::shortened;
use kotoba_graph::value::Properties;
use kotoba_proto::MAX_MESSAGE_BYTES;
use serde::Deserialize;
use serde::de::DeserializeOwned;

use super::json::{Format, oversized_integer};
use super::media::Media;
use crate::services::bolt::fields::invalid;
use crate::services::bolt::metadata::latest_bookmark;
use crate::services::bolt::notifications::Filter;
use crate::services::bolt::options::{TransactionMetadata, TransactionOptions, is_implicit, timeout_of};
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
    tx_metadata: Option<BTreeMap<String, serde_json::Value>>,
    tx_type: Option<String>,
    notifications_filter: Option<FilterFields>,
}

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct FilterFields {
    minimum_severity_level: Option<String>,
    disabled_categories: Option<Vec<String>>,
}

pub struct Asked {
    /// Its text may be empty.
    pub statement: Statement,
    pub options: TransactionOptions,
    pub wants_counters: bool,
    _grant: Option<Grant>,
}

type Decode<T> = fn(&[u8], Format, Option<Grant>) -> Result<T, Failure>;

pub async fn read<T: Send + 'static>(
    request: Request,
    client: Client,
    admission: &Admission,
    decode: Decode<T>,
) -> Result<T, Failure> {
    let format = Media::format_of_body(text(&request, header::CONTENT_TYPE));
    let received = tokio::time::timeout(BODY_WITHIN, receive(request.into_body(), client, admission)).await;
    let (body, _buffer) = received.map_err(|_| invalid(format!("the body took longer than {BODY_WITHIN:?}")))??;
    // An HTML form can send any other type, without the browser's preflight.
    let format = format.or(body.is_empty().then_some(Format::Plain)).ok_or_else(|| {
        invalid(
            "the body must be JSON: send the header Content-Type: application/json, or a type of typed JSON up to v1.2",
        )
    })?;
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

/// Estimates the memory of a body: as JSON, as values, and again in the statement.
fn footprint(body: &[u8]) -> usize {
    let mut is_in_string = false;
    let mut is_escaped = false;
    let cost = |byte: &u8| {
        match byte {
            _ if is_escaped => is_escaped = false,
            b'\\' => is_escaped = is_in_string,
            b'"' => is_in_string = !is_in_string,
            b'{' if !is_in_string => return 1_800,
            b'[' | b',' if !is_in_string => return 128,
            _ => {}
        }
        4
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

/// Reads the parameters or the metadata. `noun` names one of their entries in an error.
pub(super) fn values(
    noun: &str,
    sent: Option<BTreeMap<String, serde_json::Value>>,
    format: Format,
) -> Result<Properties, Failure> {
    let entry = |(name, json): (String, _)| match format.value(json) {
        Ok(value) => Ok((name, value)),
        Err(fault) => Err(invalid(format!("{noun} {:?}: {fault}", shortened(&name)))),
    };
    sent.into_iter().flatten().map(entry).collect()
}

pub(super) fn is_read_only(access_mode: Option<&str>) -> Result<Option<bool>, Failure> {
    match access_mode.map(str::to_uppercase).as_deref() {
        None => Ok(None),
        Some("READ") => Ok(Some(true)),
        Some("WRITE") => Ok(Some(false)),
        Some(_) => Err(invalid("accessMode must be READ or WRITE")),
    }
}

pub(super) fn decode(body: &[u8], format: Format, grant: Option<Grant>) -> Result<Asked, Failure> {
    let fields: Fields = fields(body, format)?;
    let filter = fields.notifications_filter.unwrap_or_default();
    Ok(Asked {
        statement: Statement {
            text: fields.statement.unwrap_or_default(),
            parameters: values("parameter", fields.parameters, format)?,
            bytes: body.len(),
        },
        options: TransactionOptions {
            database: None,
            impersonated: fields.impersonated_user.filter(|name| !name.is_empty()),
            is_read_only: is_read_only(fields.access_mode.as_deref())?,
            bookmark: latest_bookmark(&fields.bookmarks.unwrap_or_default())?,
            timeout: timeout_of(1_000 * i64::from(fields.max_execution_time.unwrap_or_default())),
            is_implicit: is_implicit("txType", fields.tx_type.as_deref())?,
            filter: Filter::new(filter.minimum_severity_level, filter.disabled_categories)?,
            metadata: TransactionMetadata::new(values("txMetadata", fields.tx_metadata, format)?)?,
        },
        wants_counters: fields.include_counters.unwrap_or_default(),
        _grant: grant,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn punctuation_counts_only_outside_of_strings() {
        let document = serde_json::json!(r#"[{"a": "\\"}, {"b": "\""}]"#).to_string();
        assert_eq!(footprint(document.as_bytes()), 4 * document.len());
        assert!(footprint(br#""\\"{"#) > 1_800);
    }
}
