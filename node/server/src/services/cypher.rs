//! Cypher in `ExecuteQuery`: one statement as a transaction of its own, its rows as a stream.

use std::sync::Arc;

use futures::Stream;
use kotoba_cypher::Cell;
use kotoba_gateway::admission::Admission;
use kotoba_gateway::cypher::{Failure, Options, Page, Session, Statement, code};
use kotoba_gateway::{Gateway, Reading};
use kotoba_proto::encoded::ExecuteQueryResponse;
use kotoba_proto::error::status;
use kotoba_proto::v1::error_detail::Kind;
use kotoba_proto::v1::{Cypher, Record, Summary};
use kotoba_wire::{Encoding, cell_message};
use prost::Message;
use tonic::Status;
use tonic::codegen::http::Extensions;

use super::admitted::client_of;
use super::authorized::{caller_of, refused};

/// With records of the largest size a message stays below its limit.
const ROWS_PER_MESSAGE: usize = 256;

struct Answering {
    session: Session,
    admission: Arc<Admission>,
    /// Until they are sent.
    columns: Vec<String>,
    rows: u64,
    encoding: Encoding,
    /// Hold the memory of the request.
    _admitted: Extensions,
}

pub async fn execute(
    gateway: Arc<Gateway>,
    database: String,
    admission: Arc<Admission>,
    admitted: Extensions,
    cypher: Cypher,
    reading: Reading,
    encoding: Encoding,
) -> Result<impl Stream<Item = Result<ExecuteQueryResponse, Status>> + Send, Status> {
    let statement = Statement {
        bytes: cypher.encoded_len(),
        text: cypher.text,
        parameters: kotoba_wire::properties_from(cypher.parameters)
            .map_err(|invalid| status(Kind::Invalid, invalid.to_string()))?,
    };
    let mut session = Session::new(gateway, client_of(&admitted));
    let options = Options {
        reading,
        ..Options::default()
    };
    let (caller, _) = caller_of(&admitted)?;
    session.use_database(&database, caller).await.map_err(failure_status)?;
    let (_, columns) = session
        .run(statement, options, Arc::new(caller.clone()))
        .await
        .map_err(failure_status)?;
    let answering = Answering {
        session,
        admission,
        columns,
        rows: 0,
        encoding,
        _admitted: admitted,
    };
    Ok(futures::stream::try_unfold(answering, |mut answering| async {
        if answering.session.is_idle() {
            return Ok(None);
        }
        let pulled = answering.session.pull(None, ROWS_PER_MESSAGE).await;
        let page = pulled.map_err(|failure| failure_status(answering.session.reported(failure)))?;
        answering.check_size(&page).map_err(failure_status)?;
        Ok(Some((answering.message(page), answering)))
    }))
}

impl Answering {
    /// The values of a message are several times as large as the cells that they are made from.
    fn check_size(&self, page: &Page) -> Result<(), Failure> {
        let memory: usize = page.rows.iter().flatten().map(Cell::memory).sum();
        let copies = size_of::<kotoba_proto::v1::Cell>().div_ceil(size_of::<Cell>());
        self.admission.check_footprint(copies * memory).map_err(|_| {
let message = "the rows need more memory than this member has for one message: return smaller rows, or raise memory_mib; if the statement wrote, its writes are committed";
Failure::new(code::TOO_LARGE, message)
})
    }

    fn message(&mut self, Page { rows, summary, .. }: Page) -> ExecuteQueryResponse {
        self.rows += rows.len() as u64;
        let record = |row: &Vec<_>| Record {
            cells: row.iter().map(|cell| cell_message(cell, self.encoding)).collect(),
        };
        ExecuteQueryResponse {
            columns: std::mem::take(&mut self.columns),
            records: rows.iter().map(record).collect(),
            done: summary.is_some(),
            row_count: summary.as_ref().map_or(0, |_| self.rows),
            summary: summary.map(|summary| Summary {
                counters: summary
                    .counters
                    .named()
                    .map(|(name, count)| (name.to_owned(), count))
                    .collect(),
                bookmark: summary.bookmark.unwrap_or_default().0,
                plan: summary
                    .description
                    .map(|description| description.table())
                    .unwrap_or_default(),
            }),
            ..ExecuteQueryResponse::default()
        }
    }
}

fn failure_status(failure: Failure) -> Status {
    let kind = match failure.code {
        code::FORBIDDEN => return refused(tonic::Code::PermissionDenied, failure.message),
        code::DISK_FULL => Kind::DiskFull,
        code::UNKNOWN_OUTCOME => Kind::UnknownOutcome,
        transient if transient.starts_with("Neo.TransientError.") => Kind::Transient,
        text if text.ends_with(".SyntaxError") || text.ends_with(".ParameterMissing") => Kind::Invalid,
        _ => Kind::Refused,
    };
    status(kind, failure.to_string())
}
