//! A Bolt connection as its client has it.

use std::collections::VecDeque;
use std::io;
use std::time::Duration;

use futures::FutureExt;
use kotoba_bolt::{Dechunker, MAGIC, Packer, Piece, Reply, Version};
use kotoba_graph::value::Value;
use kotoba_proto::Credentials;
use kotoba_tls::{Protocol, explain};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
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
/// A login may wait behind a wrong one.
const LOGIN_WITHIN: Duration = Duration::from_secs(10);
/// Of one row; more than a statement may hold, unless its member was told otherwise.
const MAX_MESSAGE_BYTES: usize = 1 << 30;

trait Transport: AsyncRead + AsyncWrite + Send + Sync + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Sync + Unpin> Transport for T {}

pub struct Connection {
    pub address: String,
    stream: Box<dyn Transport>,
    dechunker: Dechunker,
    partial: Vec<u8>,
    complete: VecDeque<Vec<u8>>,
}

pub fn map<const N: usize>(entries: [(&str, Value); N]) -> Value {
    Value::Map(entries.map(|(key, value)| (key.to_owned(), value)).into())
}

impl Connection {
    /// Fails with [`io::ErrorKind::PermissionDenied`] where a certificate or the login is refused.
    pub async fn open(address: &str, credentials: &Credentials) -> io::Result<Self> {
        let mut connection = tokio::time::timeout(OPEN_WITHIN, Self::shake_hands(address, credentials)).await??;
        tokio::time::timeout(LOGIN_WITHIN, connection.log_in(credentials)).await??;
        Ok(connection)
    }

    async fn shake_hands(address: &str, credentials: &Credentials) -> io::Result<Self> {
        let (plain, mut agreed) = (TcpStream::connect(address).await?, [0; 4]);
        plain.set_nodelay(true)?;
        let host = address.rsplit_once(':').map_or(address, |(host, _)| host);
        let mut stream: Box<dyn Transport> = match credentials.tls_for(address) {
            Some(tls) => Box::new(tls.connect(host, plain, Protocol::Http1).await?),
            None => Box::new(plain),
        };
        stream
            .write_all([MAGIC, VERSION.to_bytes(), [0; 4], [0; 4], [0; 4]].as_flattened())
            .await?;
        match stream.read_exact(&mut agreed).await.map_err(explain) {
            Err(refusal) if refusal.kind() == io::ErrorKind::PermissionDenied => return Err(refusal),
            Ok(_) if agreed == VERSION.to_bytes() => {}
            _ => return Err(io::Error::other("this port does not speak Bolt")),
        }
        Ok(Connection {
            address: address.to_owned(),
            stream,
            dechunker: Dechunker::default(),
            partial: Vec::new(),
            complete: VecDeque::new(),
        })
    }

    async fn log_in(&mut self, credentials: &Credentials) -> io::Result<()> {
        let agent = concat!("kotoba-shell/", env!("CARGO_PKG_VERSION"));
        let token = match credentials.password() {
            Some((user, password)) => map([
                ("scheme", "basic".into()),
                ("principal", user.into()),
                ("credentials", password.into()),
            ]),
            None => map([("scheme", "none".into())]),
        };
        for (tag, field) in [(HELLO, map([("user_agent", agent.into())])), (LOGON, token)] {
            self.send(tag, &[field]).await?;
            if let Reply::Failure { message, .. } = self.receive().await? {
                return Err(io::Error::new(io::ErrorKind::PermissionDenied, message));
            }
        }
        Ok(())
    }

    /// Between requests a member sends nothing but the end of the connection.
    pub fn is_closed(&mut self) -> bool {
        self.stream.read_u8().now_or_never().is_some()
    }

    pub async fn send(&mut self, tag: u8, fields: &[Value]) -> io::Result<()> {
        let mut bytes = Vec::new();
        Packer::new(VERSION.dialect()).message(tag, fields, &mut bytes);
        self.stream.write_all(&bytes).await?;
        self.stream.flush().await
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
