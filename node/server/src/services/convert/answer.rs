//! A part of a query's answer, as messages.

use std::mem;
use std::sync::Arc;

use bytes::BytesMut;
use kotoba_gateway::admission::Grant;
use kotoba_gateway::{Part, QueryError, RowBatch};
use kotoba_graph::query::{Error as GraphError, row_bytes};
use kotoba_proto::encoded::ExecuteQueryResponse;
use kotoba_wire::Encoding;

/// Bytes after which a message takes no further row. Lists of small values are several times as long in protobuf as in memory.
const BYTES_PER_MESSAGE: usize = 1 << 20;

pub struct EncodedPart {
    pub messages: Vec<ExecuteQueryResponse>,
    _buffer: Option<Arc<Grant>>,
}

impl Part for EncodedPart {
    fn encode(mut batch: RowBatch, wants_tags: bool) -> Result<Self, QueryError> {
        Ok(EncodedPart {
            _buffer: batch.buffer.take(),
            messages: messages(batch, if wants_tags { Encoding::Tagged } else { Encoding::Plain })?,
        })
    }
}

/// Nearly always one; the last says whether the answer is done.
fn messages(part: RowBatch, encoding: Encoding) -> Result<Vec<ExecuteQueryResponse>, QueryError> {
    let message = |rows| ExecuteQueryResponse {
        rows,
        snapshot: part.snapshot.at.0,
        staleness_ms: u32::try_from(part.snapshot.staleness.as_millis()).unwrap_or(u32::MAX),
        ..ExecuteQueryResponse::default()
    };
    let mut buffer = BytesMut::with_capacity(part.rows.iter().map(row_bytes).sum());
    let (mut messages, mut rows, mut bytes) = (Vec::new(), Vec::with_capacity(part.rows.len()), 0);
    for row in &part.rows {
        if bytes >= BYTES_PER_MESSAGE {
            messages.push(message(mem::take(&mut rows)));
            bytes = 0;
        }
        let row = kotoba_wire::row(row, encoding, &mut buffer).map_err(GraphError::from)?;
        bytes += row.len();
        rows.push(row);
    }
    messages.push(ExecuteQueryResponse {
        row_count: part.total.unwrap_or(0),
        done: part.total.is_some(),
        cursor: part.cursor.into(),
        ..message(rows)
    });
    Ok(messages)
}
