//! Reads files and URLs for `LOAD CSV` and `apoc.load.json`.

use std::fmt::Display;
use std::io::Read;
use std::sync::{Arc, Mutex, PoisonError};

use csv::StringRecord;
use kotoba_cypher::{ErrorKind, Handle, Reply, TextRequest};
use kotoba_graph::limits::shortened;
use kotoba_graph::value::Value;
use kotoba_import::Download;
use kotoba_import::rows::{Format, Next, Quote, Rows, Style};
use kotoba_import::text::Text;
use tokio::task::spawn_blocking;

use super::{Failure, code};
use crate::Gateway;
use crate::admission::{Client, Grant};

/// A page of rows ends after so many bytes.
const PAGE_BYTES: usize = 512 << 10;

struct CsvFile {
    name: String,
    rows: Mutex<Rows<Text>>,
    _place: Grant,
}

fn unreadable(name: &str, reason: impl Display) -> Failure {
    Failure::new(
        code::EXTERNAL_RESOURCE,
        format!("cannot load {:?}: {reason}", shortened(name)),
    )
}

/// A URL can contain a password or a token, which a message must not repeat.
pub(super) fn shown(url: &str) -> String {
    let plain = url.split('?').next().unwrap_or_default();
    match (plain.split_once("://"), plain.rsplit_once('@')) {
        (Some((scheme, _)), Some((_, rest))) if scheme != "file" => format!("{scheme}://{rest}"),
        _ => plain.to_owned(),
    }
}

/// Returns whether a statement may load from a server, so that its literals may contain a password, a signature or a header.
///
/// This looks at the whole text, because a URL may be put together from parts, or stand in a nested statement.
pub(super) fn may_have_credentials(text: &str) -> bool {
    let contains = |word: &str| {
        let mut windows = text.as_bytes().windows(word.len());
        windows.any(|window| window.eq_ignore_ascii_case(word.as_bytes()))
    };
    contains("load") && (contains("http") || contains("jsonParams"))
}

impl Gateway {
    pub(super) async fn open_csv(&self, client: Client, url: &str, delimiter: u8) -> Result<Reply, Failure> {
        let place = self.admission.files.take_now(client, 1)?;
        let opened = self.sources.open(url, Download::default()).await;
        let opened = opened.map_err(|error| unreadable(&shown(url), error))?;
        let format = Format {
            delimiter,
            quote: Quote::Character(b'"'),
            style: Style::Neo4j,
        };
        let file = CsvFile {
            name: opened.name.clone(),
            rows: Mutex::new(Rows::new(opened.text, format)),
            _place: place,
        };
        Ok(Reply::Opened {
            handle: Arc::new(file),
            name: opened.name,
        })
    }

    /// APOC reports every failure with the code for procedures.
    pub(super) async fn read_text(&self, client: Client, request: TextRequest) -> Result<Reply, Failure> {
        let TextRequest {
            url,
            headers,
            payload,
            max_bytes,
        } = request;
        let place = self.admission.files.take_now(client, 1)?;
        let name = shown(&url);
        let failure =
            |reason: String| Failure::new(ErrorKind::ProcedureFailed.code(), unreadable(&name, reason).message);
        // APOC also takes the bare name of a file.
        let url = if url.contains(':') {
            url
        } else {
            format!("file:///{url}")
        };
        let opened = self.sources.open(&url, Download { headers, payload }).await;
        let mut source = opened
            .map_err(|error| failure(error.to_string()))?
            .text
            .take(max_bytes as u64 + 1);
        let read = spawn_blocking(move || {
            let (mut bytes, _place) = (Vec::new(), place);
            source.read_to_end(&mut bytes).map_err(|error| error.to_string())?;
            if bytes.len() > max_bytes {
                return Err(format!(
                    "it has more than {} MiB: divide it, or use LOAD CSV",
                    max_bytes >> 20
                ));
            }
            String::from_utf8(bytes).map_err(|_| "the text is not UTF-8".to_owned())
        });
        read.await
            .map_err(|error| error.to_string())
            .flatten()
            .map(Reply::Text)
            .map_err(failure)
    }
}

pub(super) async fn read_csv(handle: Handle) -> Result<Reply, Failure> {
    let file = handle.downcast::<CsvFile>().expect("only this file makes handles");
    let page = spawn_blocking(move || file.next_page()).await;
    page.map_err(|error| Failure::new(code::BROKEN, error))?
        .map(Reply::Rows)
}

impl CsvFile {
    fn next_page(&self) -> Result<Vec<Vec<Value>>, Failure> {
        let mut rows = self.rows.lock().unwrap_or_else(PoisonError::into_inner);
        let mut record = StringRecord::new();
        let mut page = Vec::new();
        let mut bytes = 0;
        while bytes < PAGE_BYTES {
            match rows.next(&mut record).map_err(|error| unreadable(&self.name, error))? {
                Next::End => break,
                Next::Bad { line, problem } => return Err(unreadable(&self.name, format!("line {line}: {problem}"))),
                Next::Row { .. } => {
                    let value = |(position, field): (usize, &str)| match field {
                        "" if !rows.was_quoted(position) => Value::Null,
                        _ => field.into(),
                    };
                    bytes += record.as_slice().len() + record.len() * size_of::<Value>();
                    page.push(record.iter().enumerate().map(value).collect());
                }
            }
        }
        Ok(page)
    }
}
