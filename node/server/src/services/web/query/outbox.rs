//! The text of an answer that has not been sent yet. It counts against the budget of buffers.
//!
//! An answer is held back while it fits, so that its status can tell the outcome. A larger one is streamed, and its statement
//! then advances only as fast as the client reads.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;
use std::{io, mem};

use axum::body::Body;
use axum::extract::Request;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use kotoba_gateway::admission::{Budget, Client, Grant, UNCOUNTED_BYTES};
use kotoba_gateway::cypher::{Failure, code};
use serde::Serialize;
use tokio::sync::{mpsc, oneshot};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use crate::listen::ConnectionHandle;
use crate::services::bolt::Leaving;
use crate::services::web::{Web, connection};

/// An answer is held back until it has this size.
const HELD_BYTES: usize = 16 << 20;
/// A member with the default memory writes a row of this size. One with little memory writes only `HELD_BYTES`.
const LARGEST_ROW_BYTES: usize = 64 << 20;
/// The connection takes the text in parts of this size, and has only a few of them at a time.
const PART_BYTES: usize = UNCOUNTED_BYTES;
/// Sending less than this would make no room for a row.
const LEAST_FLUSH_BYTES: usize = 1 << 10;
/// A client that takes no part for this time loses its connection.
const READ_WITHIN: Duration = Duration::from_secs(60);

pub struct Outbox {
    /// The status and the headers can be changed while the answer is held.
    pub status: StatusCode,
    pub headers: HeaderMap,
    /// The client for which the text is counted.
    pub client: Client,
    delivery: Delivery,
    connection: Arc<ConnectionHandle>,
    /// A token that is cancelled when the connection has dropped the body of the response.
    abandoned: CancellationToken,
    text: Vec<u8>,
    /// The text must not grow beyond this length while a value is appended.
    limit_bytes: usize,
    buffers: Arc<Budget>,
    grant: Option<Grant>,
    /// The text may reach this length before the budget is asked again.
    counted_bytes: usize,
}

enum Delivery {
    Held(oneshot::Sender<Response>),
    Streaming(mpsc::Sender<Bytes>),
    Ended,
}

/// Runs the work of a request, and returns its response as soon as that begins.
///
/// The rest of the work is a task of its own, because a connection whose client does not read would never poll it.
pub async fn deliver<F>(web: Web, request: Request, work: impl FnOnce(Web, Request, Outbox) -> F) -> Response
where
    F: Future<Output = ()> + Send + 'static,
{
    let _under_way = web.requests.token();
    let (sender, mut receiver) = oneshot::channel();
    let abandoned = CancellationToken::new();
    let outbox = Outbox {
        status: StatusCode::OK,
        headers: HeaderMap::new(),
        client: Client::NONE,
        delivery: Delivery::Held(sender),
        connection: connection(&request).clone(),
        abandoned: abandoned.clone(),
        text: Vec::new(),
        limit_bytes: 0,
        buffers: web.process.admission.buffers.clone(),
        grant: None,
        counted_bytes: UNCOUNTED_BYTES,
    };
    let mut work = Box::pin(work(web.clone(), request, outbox));
    let begun = tokio::select! {
        biased;
        () = &mut work => None,
        response = &mut receiver => Some(response),
    };
    let response = match begun {
        Some(response) => {
            let leaving = Leaving::new(&web.process);
            web.requests.spawn(async move {
                tokio::select! {
                    () = work => {}
                    () = abandoned.cancelled() => {}
                    () = leaving.ends_transaction(false) => {}
                }
            });
            response
        }
        None => receiver.await,
    };
    response.unwrap_or_else(|_| StatusCode::INTERNAL_SERVER_ERROR.into_response())
}

impl Outbox {
    /// Returns whether nothing has been sent yet.
    pub fn is_held(&self) -> bool {
        matches!(self.delivery, Delivery::Held(_))
    }

    /// Returns the text that must precede the next element of the open list.
    pub fn separator(&self) -> &'static str {
        if self.text.last() == Some(&b'[') { "" } else { "," }
    }

    /// Appends a short text, without asking the budget.
    pub fn push(&mut self, text: &str) {
        self.text.extend(text.bytes());
    }

    /// Appends a value between two texts, and sends the earlier text first if there is no room. A failure appends nothing.
    ///
    /// The failure is not transient, because a statement that writes has committed before its first row.
    pub async fn append(&mut self, before: &str, value: &impl Serialize, after: &str) -> Result<(), Failure> {
        if self.text.len() >= LEAST_FLUSH_BYTES {
            self.limit_bytes = if self.is_held() { HELD_BYTES } else { PART_BYTES };
            if self.try_append(before, value, after).is_ok() {
                return Ok(());
            }
            self.flush().await?;
        }
        self.limit_bytes = (self.buffers.terms.capacity / 2).clamp(HELD_BYTES, LARGEST_ROW_BYTES);
        self.try_append(before, value, after).map_err(|cause| {
            let advice =
                "return smaller rows; if the statement wrote outside an explicit transaction, its writes are committed";
            Failure::new(code::TOO_LARGE, format!("a row of the answer {cause}: {advice}"))
        })
    }

    fn try_append(&mut self, before: &str, value: &impl Serialize, after: &str) -> serde_json::Result<()> {
        let length = self.text.len();
        self.push(before);
        serde_json::to_writer(&mut *self, value).inspect_err(|_| self.text.truncate(length))?;
        self.push(after);
        Ok(())
    }

    /// Sends the text so far, and waits until the connection has taken it.
    pub async fn flush(&mut self) -> Result<(), Failure> {
        let is_sent = match mem::replace(&mut self.delivery, Delivery::Ended) {
            Delivery::Held(head) => {
                let (parts, body) = self.streamed_body();
                let _ = head.send((self.status, mem::take(&mut self.headers), body).into_response());
                self.send_through(parts).await
            }
            Delivery::Streaming(parts) => self.send_through(parts).await,
            Delivery::Ended => false,
        };
        self.text.clear();
        self.text.shrink_to(PART_BYTES);
        self.grant = None;
        self.counted_bytes = UNCOUNTED_BYTES;
        if is_sent {
            return Ok(());
        }
        self.connection.close();
        self.delivery = Delivery::Ended;
        Err(Failure::new(code::TERMINATED, "the client does not read its answer"))
    }

    fn streamed_body(&self) -> (mpsc::Sender<Bytes>, Body) {
        let (parts, receiver) = mpsc::channel(1);
        let state = (receiver, self.abandoned.clone().drop_guard());
        let stream = futures::stream::unfold(state, |(mut receiver, guard)| async move {
            let part = receiver.recv().await?;
            Some((Ok::<_, Infallible>(part), (receiver, guard)))
        });
        (parts, Body::from_stream(stream))
    }

    /// Returns whether the connection has taken all parts.
    async fn send_through(&mut self, parts: mpsc::Sender<Bytes>) -> bool {
        self.delivery = Delivery::Streaming(parts.clone());
        for part in self.text.chunks(PART_BYTES) {
            let sent = timeout(READ_WITHIN, parts.send(Bytes::copy_from_slice(part))).await;
            if !matches!(sent, Ok(Ok(()))) {
                return false;
            }
        }
        true
    }

    /// Sends the rest of the answer.
    pub async fn finish(mut self) {
        if self.is_held() && self.text.len() <= PART_BYTES {
            let response = (self.status, mem::take(&mut self.headers), mem::take(&mut self.text));
            return self.replace(response.into_response());
        }
        if self.is_held() {
            self.headers.insert(header::CONTENT_LENGTH, self.text.len().into());
        }
        // After a failure the connection is closed, which is all that the client can be told.
        let _ = self.flush().await;
        self.delivery = Delivery::Ended;
    }

    /// Sends another response in place of an answer that is held.
    pub fn replace(mut self, response: Response) {
        assert!(self.is_held());
        if let Delivery::Held(head) = mem::replace(&mut self.delivery, Delivery::Ended) {
            let _ = head.send(response);
        }
    }
}

/// An answer that is cut short must not look complete, so its connection is closed before its body ends.
impl Drop for Outbox {
    fn drop(&mut self) {
        if matches!(self.delivery, Delivery::Streaming(_)) {
            self.connection.close();
        }
    }
}

/// The budget is asked before the text grows.
impl io::Write for Outbox {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let length = self.text.len() + bytes.len();
        if length > self.limit_bytes {
            let cause = format!("has more than {} MiB", self.limit_bytes >> 20);
            return Err(io::Error::other(cause));
        }
        if length > self.counted_bytes {
            let wanted_bytes = length.next_power_of_two().min(self.limit_bytes);
            self.grant = None;
            self.grant = self.buffers.try_take(self.client, wanted_bytes);
            if self.grant.is_none() {
                self.grant = Some(self.buffers.charge(self.client, self.counted_bytes));
                return Err(io::Error::other("does not fit the memory that is free now"));
            }
            self.counted_bytes = wanted_bytes;
        }
        self.text.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
