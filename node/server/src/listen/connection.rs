//! One accepted connection. Its first byte says whether it has TLS; its reader waits for that, and not the port.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use futures::future::BoxFuture;
use kotoba_tls::Stream;
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio::time::{Sleep, sleep, timeout};
use tonic::transport::server::Connected;

use super::connections::Hello;
use super::{Certificates, ConnectionHandle};

/// A connection that counts until it is dropped.
pub struct Connection {
    /// Until the stream is there, or cannot be.
    opening: Option<BoxFuture<'static, io::Result<Stream>>>,
    stream: Option<Stream>,
    handle: Arc<ConnectionHandle>,
    /// What it still has to say, and until when; none once it has.
    hello: Option<(usize, Pin<Box<Sleep>>)>,
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.handle.count_by(None);
    }
}

impl Connection {
    pub(super) fn new(stream: TcpStream, handle: Arc<ConnectionHandle>, hello: Hello, tls: Arc<Certificates>) -> Self {
        // Answers are small and a client waits for each. A connection that is gone already is found out by its reader.
        let _ = stream.set_nodelay(true);
        let opened = handle.clone();
        let opening = timeout(
            hello.within,
            async move { tls.open(stream, hello.protocol, &opened).await },
        );
        Connection {
            opening: Some(Box::pin(async { opening.await? })),
            stream: None,
            handle,
            hello: Some((hello.bytes, Box::pin(sleep(hello.within)))),
        }
    }

    /// Waits for the first byte behind TLS, and leaves it to the reader.
    pub async fn peek(&mut self) -> io::Result<u8> {
        std::future::poll_fn(|context| self.poll_stream(context).map_ok(drop)).await?;
        let mut first = [0];
        match &mut self.stream {
            Some(Stream::Left(plain)) => plain.peek(&mut first).await.map(|_| first[0]),
            Some(Stream::Right(tls)) => Ok(tls.fill_buf().await?.first().copied().unwrap_or_default()),
            None => Err(io::ErrorKind::NotConnected.into()),
        }
    }

    fn poll_stream(&mut self, context: &mut Context<'_>) -> Poll<io::Result<Pin<&mut Stream>>> {
        if self.handle.is_closed(context.waker()) {
            return Poll::Ready(Err(io::ErrorKind::ConnectionAborted.into()));
        }
        if let Some(opening) = &mut self.opening {
            let opened = ready!(opening.as_mut().poll(context));
            self.opening = None;
            self.stream = Some(opened?);
        }
        Poll::Ready(
            self.stream
                .as_mut()
                .map(Pin::new)
                .ok_or(io::ErrorKind::NotConnected.into()),
        )
    }
}

impl Connected for Connection {
    type ConnectInfo = Arc<ConnectionHandle>;

    fn connect_info(&self) -> Self::ConnectInfo {
        self.handle.clone()
    }
}

impl AsyncRead for Connection {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = buffer.filled().len();
        let read = ready!(self.poll_stream(context))?.poll_read(context, buffer);
        if read.is_ready() {
            self.handle.note_activity();
        }
        let Some((missing, deadline)) = &mut self.hello else {
            return read;
        };
        *missing = missing.saturating_sub(buffer.filled().len() - before);
        if *missing == 0 {
            self.hello = None;
        } else if deadline.as_mut().poll(context).is_ready() {
            return Poll::Ready(Err(io::ErrorKind::TimedOut.into()));
        }
        read
    }
}

impl AsyncWrite for Connection {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, buffer: &[u8]) -> Poll<io::Result<usize>> {
        ready!(self.poll_stream(context))?.poll_write(context, buffer)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.poll_stream(context))?.poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self.stream {
            Some(_) => ready!(self.poll_stream(context))?.poll_shutdown(context),
            None => Poll::Ready(Ok(())),
        }
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffers: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        ready!(self.poll_stream(context))?.poll_write_vectored(context, buffers)
    }

    /// TCP and TLS both are.
    fn is_write_vectored(&self) -> bool {
        true
    }
}
