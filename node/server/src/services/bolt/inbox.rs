//! The messages that a connection has received and not answered. They are read ahead, within bounds, so that a RESET or the end of
//! the connection can interrupt a statement.

use std::collections::VecDeque;
use std::io;
use std::sync::Arc;

use kotoba_bolt::{Dechunker, Piece, is_reset};
use kotoba_gateway::admission::{Budget, Client, Grant, UNCOUNTED_BYTES};
use kotoba_gateway::cypher::{Failure, code};
use kotoba_proto::MAX_MESSAGE_BYTES;
use tokio::io::{AsyncRead, AsyncReadExt};

/// Before the login.
pub const FIRST_MESSAGE_BYTES: usize = 64 << 10;
/// A member with the default memory takes messages of this size. One with little memory takes only `MAX_MESSAGE_BYTES`.
const LARGEST_MESSAGE_BYTES: usize = 64 << 20;
const READ_BYTES: usize = 8 << 10;
/// With so many waiting no more are read.
const MAX_WAITING: usize = 16;

/// One that could not be kept is answered with why.
pub type Received = Result<Message, Failure>;

#[derive(Default)]
pub struct Message {
    pub bytes: Vec<u8>,
    grant: Option<Grant>,
}

pub struct Inbox<R> {
    stream: R,
    pub client: Client,
    buffers: Arc<Budget>,
    pub is_logged_in: bool,
    input: Box<[u8]>,
    dechunker: Dechunker,
    partial: Received,
    waiting: VecDeque<Received>,
}

impl<R: AsyncRead + Unpin> Inbox<R> {
    pub fn new(stream: R, client: Client, buffers: Arc<Budget>) -> Self {
        Inbox {
            stream,
            client,
            buffers,
            is_logged_in: false,
            input: vec![0; READ_BYTES].into(),
            dechunker: Dechunker::default(),
            partial: Ok(Message::default()),
            waiting: VecDeque::new(),
        }
    }

    pub fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    pub fn has_reset(&self) -> bool {
        self.waiting.iter().flatten().any(|message| is_reset(&message.bytes))
    }

    /// Nothing is lost where it is dropped.
    pub async fn next(&mut self) -> io::Result<Received> {
        loop {
            match self.waiting.pop_front() {
                Some(message) => return Ok(message),
                None => self.read().await?,
            }
        }
    }

    /// Returns when a RESET waits, or the connection has ended.
    pub async fn interrupted(&mut self) {
        while !self.has_reset() {
            if self.waiting.len() >= MAX_WAITING {
                return std::future::pending().await;
            }
            if self.read().await.is_err() {
                return;
            }
        }
    }

    /// Reads and drops all input until the client closes the connection.
    pub async fn drain(&mut self) {
        while let Ok(1..) = self.stream.read(&mut self.input).await {}
    }

    async fn read(&mut self) -> io::Result<()> {
        let length = self.stream.read(&mut self.input).await?;
        if length == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        let mut input = &self.input[..length];
        while let Some(piece) = self.dechunker.next(&mut input) {
            match (piece, &mut self.partial) {
                (Piece::End, partial) => self
                    .waiting
                    .push_back(std::mem::replace(partial, Ok(Message::default()))),
                (Piece::Bytes(bytes), Ok(message))
                    if !self.is_logged_in && message.bytes.len() + bytes.len() > FIRST_MESSAGE_BYTES =>
                {
                    return Err(io::Error::other("a message before the login is too large"));
                }
                (Piece::Bytes(bytes), Ok(message)) => {
                    if let Err(failure) = message.extend(bytes, self.client, &self.buffers) {
                        self.partial = Err(failure);
                    }
                }
                (Piece::Bytes(_), Err(_)) => {}
            }
        }
        Ok(())
    }
}

impl Message {
    /// Bolt does not announce a length, so the budget is asked each time the buffer doubles.
    fn extend(&mut self, bytes: &[u8], client: Client, buffers: &Arc<Budget>) -> Result<(), Failure> {
        let length = self.bytes.len() + bytes.len();
        let limit = (buffers.terms.capacity / 2).clamp(MAX_MESSAGE_BYTES, LARGEST_MESSAGE_BYTES);
        if length > limit {
            return Err(Failure::new(
                code::INVALID_REQUEST,
                format!("a message can have at most {limit} bytes: split the data over several requests"),
            ));
        }
        if length > self.bytes.capacity().max(UNCOUNTED_BYTES) {
            let capacity = length.next_power_of_two().min(limit);
            self.grant = None;
            self.grant = Some(buffers.take_now(client, capacity)?);
            self.bytes.reserve_exact(capacity - self.bytes.len());
        }
        self.bytes.extend(bytes);
        Ok(())
    }
}
