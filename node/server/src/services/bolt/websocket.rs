//! A WebSocket as a stream of bytes. Its binary messages carry Bolt, and their borders mean nothing.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use futures::{SinkExt, StreamExt};
use hyper::upgrade::{OnUpgrade, Upgraded};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::protocol::{Role, WebSocketConfig};

/// A message is held whole, before any budget counts it. Neo4j's driver sends 1,400 bytes at a time, and a chunk of Bolt fits.
const MAX_MESSAGE_BYTES: usize = 128 << 10;
const READ_BYTES: usize = 8 << 10;
const WRITE_BYTES: usize = 64 << 10;

/// A connection whose request for a WebSocket was granted.
pub struct Upgrade {
    pub connection: OnUpgrade,
    pub accepted: super::Accepted,
}

pub struct WebSocket {
    messages: WebSocketStream<TokioIo<Upgraded>>,
    unread: Bytes,
}

pub async fn open(connection: OnUpgrade) -> io::Result<WebSocket> {
    let connection = TokioIo::new(connection.await.map_err(io::Error::other)?);
    let limits = WebSocketConfig::default()
        .read_buffer_size(READ_BYTES)
        .write_buffer_size(0)
        // Also for the answers to pings, which a client need not read.
        .max_write_buffer_size(4 * WRITE_BYTES)
        .max_frame_size(Some(MAX_MESSAGE_BYTES))
        .max_message_size(Some(MAX_MESSAGE_BYTES));
    Ok(WebSocket {
        messages: WebSocketStream::from_raw_socket(connection, Role::Server, Some(limits)).await,
        unread: Bytes::new(),
    })
}

impl AsyncRead for WebSocket {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        while self.unread.is_empty() {
            match ready!(self.messages.poll_next_unpin(context))
                .transpose()
                .map_err(io::Error::other)?
            {
                Some(Message::Binary(bytes)) => self.unread = bytes,
                Some(Message::Text(_)) => {
                    return Poll::Ready(Err(io::Error::other("Bolt requires binary WebSocket messages")));
                }
                // The library answers pings, and a close.
                Some(_) => {}
                None => return Poll::Ready(Ok(())),
            }
        }
        let length = self.unread.len().min(buffer.remaining());
        buffer.put_slice(&self.unread.split_to(length));
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for WebSocket {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        ready!(self.as_mut().poll_flush(context))?;
        let part = &bytes[..bytes.len().min(WRITE_BYTES)];
        let sent = self
            .messages
            .start_send_unpin(Message::Binary(Bytes::copy_from_slice(part)));
        Poll::Ready(sent.map(|()| part.len()).map_err(io::Error::other))
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.messages.poll_flush_unpin(context).map_err(io::Error::other)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.messages.poll_close_unpin(context).map_err(io::Error::other)
    }
}
