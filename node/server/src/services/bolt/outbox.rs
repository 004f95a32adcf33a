//! The answers of a connection that have not been sent yet.

use std::io;
use std::pin::pin;
use std::time::Duration;

use kotoba_bolt::{Answer, Packer};
use tokio::io::{AsyncWrite, AsyncWriteExt};
use tokio::time::{Instant, timeout, timeout_at};

const KEEP_ALIVE_EVERY: Duration = Duration::from_secs(1);
/// Between two messages, an empty chunk means nothing.
const EMPTY_CHUNK: [u8; 2] = [0, 0];
const WRITE_WITHIN: Duration = Duration::from_secs(60);
const FLUSH_BYTES: usize = 32 << 10;

pub struct Outbox {
    pub stream: Box<dyn AsyncWrite + Send + Unpin>,
    pub packer: Packer,
    bytes: Vec<u8>,
    /// How many of the bytes were written. A flush may be interrupted.
    written: usize,
    has_failed: bool,
    /// When the client's request began, or when it was last sent something since.
    silent_since: Instant,
}

impl Outbox {
    pub fn new(stream: Box<dyn AsyncWrite + Send + Unpin>, packer: Packer) -> Self {
        Outbox {
            stream,
            packer,
            bytes: Vec::new(),
            written: 0,
            has_failed: false,
            silent_since: Instant::now(),
        }
    }

    pub fn put(&mut self, answer: Answer) {
        self.packer.answer(answer, &mut self.bytes);
    }

    pub fn is_full(&self) -> bool {
        self.bytes.len() >= FLUSH_BYTES
    }

    /// Notes that the client has begun to wait, unless it is waiting for an earlier answer already.
    pub fn begin_request(&mut self) {
        if self.bytes.is_empty() {
            self.silent_since = Instant::now();
        }
    }

    /// Awaits the work, and shows the client meanwhile that the member is alive.
    pub async fn keep_alive_during<T>(&mut self, work: impl Future<Output = T>) -> T {
        let mut work = pin!(work);
        loop {
            if let Ok(outcome) = timeout_at(self.silent_since + KEEP_ALIVE_EVERY, &mut work).await {
                return outcome;
            }
            self.bytes.extend(EMPTY_CHUNK);
            // The work may be a commit, which has to finish. The next flush reports the failure.
            let _ = self.flush().await;
        }
    }

    /// Nothing is lost or sent twice if the future is dropped. After a failure it fails at once.
    pub async fn flush(&mut self) -> io::Result<()> {
        while self.written < self.bytes.len() && !self.has_failed {
            match timeout(WRITE_WITHIN, self.stream.write(&self.bytes[self.written..])).await {
                Ok(Ok(length @ 1..)) => self.written += length,
                _ => self.has_failed = true,
            }
        }
        self.has_failed = self.has_failed || !matches!(timeout(WRITE_WITHIN, self.stream.flush()).await, Ok(Ok(())));
        self.silent_since = Instant::now();
        self.written = 0;
        self.bytes.clear();
        self.bytes.shrink_to(FLUSH_BYTES / 4);
        match self.has_failed {
            true => Err(io::Error::other("the client does not read its answers")),
            false => Ok(()),
        }
    }
}
