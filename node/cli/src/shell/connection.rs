//! A Bolt connection as its client has it.

use std::collections::VecDeque;
use std::io;
use std::time::Duration;

use kotoba_bolt::{Dechunker, MAGIC, Packer, Piece, Reply, Version};
use kotoba_graph::value::Value;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

const HELLO: u8 = 0x01;
const LOGON: u8 = 0x6a;
pub const RESET: u8 = 0x0f;
pub const RUN: u8 = 0x10;
pub const BEGIN: u8 = 0x11;
pub const COMMIT: u8 = 0x12;
pub const PULL: u8 = 0x3f;
pub const ROUTE: u8 = 0x66;
const VERSION: Version = Version(5, 4);
const OPEN_WITHIN: Duration = Duration::from_secs(3);
/// Of one row; more than a statement may hold, unless its member was told otherwise.
const MAX_MESSAGE_BYTES: usize = 1 << 30;

pub struct Connection {
    pub address: String,
    stream: TcpStream,
    dechunker: Dechunker,
    partial: Vec<u8>,
    complete: VecDeque<Vec<u8>>,
}

pub fn map<const N: usize>(entries: [(&str, Value); N]) -> Value {
    Value::Map(entries.map(|(key, value)| (key.to_owned(), value)).into())
}

impl Connection {
    pub async fn open(address: &str) -> io::Result<Self> {
        tokio::time::timeout(OPEN_WITHIN, Self::log_in(address)).await?
    }

    async fn log_in(address: &str) -> io::Result<Self> {
        let (mut stream, mut agreed) = (TcpStream::connect(address).await?, [0; 4]);
        stream.set_nodelay(true)?;
        stream
            .write_all([MAGIC, VERSION.to_bytes(), [0; 4], [0; 4], [0; 4]].as_flattened())
            .await?;
        if stream.read_exact(&mut agreed).await.is_err() || agreed != VERSION.to_bytes() {
            return Err(io::Error::other("this port does not speak Bolt"));
        }
        let mut connection = Connection {
            address: address.to_owned(),
            stream,
            dechunker: Dechunker::default(),
            partial: Vec::new(),
            complete: VecDeque::new(),
        };
        let agent = concat!("kotoba-shell/", env!("CARGO_PKG_VERSION"));
        for (tag, field) in [
            (HELLO, ("user_agent", agent.into())),
            (LOGON, ("scheme", "none".into())),
        ] {
            connection.send(tag, &[map([field])]).await?;
            if let Reply::Failure { message, .. } = connection.receive().await? {
                return Err(io::Error::other(message));
            }
        }
        Ok(connection)
    }

    /// Between requests a member sends nothing but the end of the connection.
    pub fn is_closed(&self) -> bool {
        !self
            .stream
            .try_read(&mut [0])
            .is_err_and(|error| error.kind() == io::ErrorKind::WouldBlock)
    }

    pub async fn send(&mut self, tag: u8, fields: &[Value]) -> io::Result<()> {
        let mut bytes = Vec::new();
        Packer::new(VERSION.dialect()).message(tag, fields, &mut bytes);
        self.stream.write_all(&bytes).await
    }

    /// Nothing is lost where it is dropped.
    pub async fn receive(&mut self) -> io::Result<Reply> {
        loop {
            if let Some(message) = self.complete.pop_front() {
                return Reply::decode(&message).map_err(io::Error::other);
            }
            let mut buffer = Vec::with_capacity(64 << 10);
            if self.stream.read_buf(&mut buffer).await? == 0 {
                return Err(io::Error::other("the member has closed the connection"));
            }
            let mut input = &buffer[..];
            while let Some(piece) = self.dechunker.next(&mut input) {
                match piece {
                    Piece::Bytes(_) if self.partial.len() > MAX_MESSAGE_BYTES => {
                        return Err(io::Error::other("a row is too large"));
                    }
                    Piece::Bytes(bytes) => self.partial.extend(bytes),
                    Piece::End => self.complete.push_back(std::mem::take(&mut self.partial)),
                }
            }
        }
    }
}
