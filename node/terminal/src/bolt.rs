//! The client's end of a Bolt connection, to a member or to Neo4j.

use std::collections::VecDeque;
use std::io;
use std::time::Duration;

use futures::FutureExt;
use kotoba_bolt::{Dechunker, MAGIC, MANIFEST, Metadata, Packer, Piece, Reply, Version};
use kotoba_graph::cell::Cell;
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
/// These propose a list of the server's versions, then the versions 5.4 down to 5.0, and then 4.4.
const PROPOSALS: [[u8; 4]; 4] = [MANIFEST, [0, 4, 4, 5], [0, 0, 4, 4], [0; 4]];
const FIRST_WITH_BOLT_AGENT: Version = Version(5, 3);
const CLUSTER_ID_QUERY: &str = "CALL kotoba.status() YIELD clusterId RETURN clusterId";
const OPEN_WITHIN: Duration = Duration::from_secs(3);
/// A login may wait behind a wrong one.
const LOGIN_WITHIN: Duration = Duration::from_secs(10);
/// Of one row; more than a statement may hold, unless its member was told otherwise.
const MAX_MESSAGE_BYTES: usize = 1 << 30;

trait Transport: AsyncRead + AsyncWrite + Send + Sync + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Sync + Unpin> Transport for T {}

/// What a server says of itself, or what a client requires of it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Server {
    pub is_kotoba: bool,
    /// Members of releases before 0.5.0 do not name their cluster when they greet a client.
    pub cluster_id: Option<String>,
}

impl Server {
    fn of_greeting(greeting: &Metadata) -> Self {
        let text = |key| match greeting.get(key) {
            Some(Value::String(text)) => Some(text.clone()),
            _ => None,
        };
        Server {
            is_kotoba: text("server").is_some_and(|agent| agent.contains("+kotoba-")),
            cluster_id: text(kotoba_bolt::CLUSTER_ID_KEY),
        }
    }

    /// Fails if the server that was found contradicts this one.
    fn check(&self, found: &Server) -> io::Result<()> {
        if self.is_kotoba && !found.is_kotoba {
            return Err(io::Error::other(
                "the server on this port is not KotobaDB, and is probably Neo4j",
            ));
        }
        match (&self.cluster_id, &found.cluster_id) {
            (Some(wanted), Some(other)) if wanted != other => Err(io::Error::other(format!(
                "the server on this port belongs to cluster {other}, and not to {wanted}"
            ))),
            _ => Ok(()),
        }
    }
}

pub struct Connection {
    pub address: String,
    pub server: Server,
    version: Version,
    stream: Box<dyn Transport>,
    dechunker: Dechunker,
    partial: Vec<u8>,
    complete: VecDeque<Vec<u8>>,
}

pub fn map<const N: usize>(entries: [(&str, Value); N]) -> Value {
    Value::Map(entries.map(|(key, value)| (key.to_owned(), value)).into())
}

pub fn field<'a>(map: Option<&'a Value>, key: &str) -> Option<&'a Value> {
    match map? {
        Value::Map(entries) => entries.get(key),
        _ => None,
    }
}

pub fn strings(list: Option<&Value>) -> Vec<String> {
    let Some(Value::List(values)) = list else {
        return Vec::new();
    };
    let string = |value: &Value| {
        if let Value::String(text) = value {
            Some(text.clone())
        } else {
            None
        }
    };
    values.iter().filter_map(string).collect()
}

fn no_common_version() -> io::Error {
    io::Error::other("the server speaks none of Bolt 4.4 to 6.1, or it requires TLS and a login")
}

/// Reads the list of the server's versions, and answers with the newest one that is spoken here.
async fn choose_version(stream: &mut Box<dyn Transport>) -> io::Result<Version> {
    let mut newest = None;
    for _ in 0..read_varint(stream).await? {
        newest = newest.max(Version::negotiate(&stream.read_u32().await?.to_be_bytes()));
    }
    let _capabilities = read_varint(stream).await?;
    let version = newest.ok_or_else(no_common_version)?;
    stream.write_all(&[&version.to_bytes()[..], &[0]].concat()).await?;
    Ok(version)
}

async fn read_varint(stream: &mut Box<dyn Transport>) -> io::Result<u64> {
    let mut number = 0;
    for shift in (0..u64::BITS).step_by(7) {
        let byte = stream.read_u8().await?;
        number |= u64::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return Ok(number);
        }
    }
    Err(io::Error::other("this port does not speak Bolt"))
}

impl Connection {
    /// Fails with [`io::ErrorKind::PermissionDenied`] where a certificate or the login is refused.
    pub async fn open(address: &str, credentials: &Credentials, program: &str) -> io::Result<Self> {
        Self::open_to(&Server::default(), address, credentials, program).await
    }

    /// Works like [`Connection::open`], but fails unless the address belongs to the wanted server.
    ///
    /// A server whose greeting shows that it is another one does not get the login.
    pub async fn open_to(wanted: &Server, address: &str, credentials: &Credentials, program: &str) -> io::Result<Self> {
        let mut connection = tokio::time::timeout(OPEN_WITHIN, Self::shake_hands(address, credentials)).await??;
        tokio::time::timeout(LOGIN_WITHIN, connection.log_in(wanted, credentials, program)).await??;
        if wanted.cluster_id.is_some() && connection.server.cluster_id.is_none() {
            let cluster_id = tokio::time::timeout(LOGIN_WITHIN, connection.ask_for_cluster_id()).await??;
            connection.server.cluster_id = Some(cluster_id);
            wanted.check(&connection.server)?;
        }
        Ok(connection)
    }

    async fn ask_for_cluster_id(&mut self) -> io::Result<String> {
        let run = [CLUSTER_ID_QUERY.into(), map([]), map([("db", "system".into())])];
        self.send_all(&[(RUN, &run), (PULL, &[map([("n", (-1).into())])])])
            .await?;
        let unknown = |reason: &str| io::Error::other(format!("the server does not name its cluster: {reason}"));
        let mut cluster_id = None;
        // The replies are the success of RUN, one record, and the success of PULL.
        for _ in 0..3 {
            match self.receive().await? {
                Reply::Record(mut row) => cluster_id = row.pop().and_then(Cell::into_value),
                Reply::Failure { message, .. } => return Err(unknown(&message)),
                Reply::Success(_) | Reply::Ignored => {}
            }
        }
        match cluster_id {
            Some(Value::String(cluster_id)) => Ok(cluster_id),
            _ => Err(unknown("it belongs to none")),
        }
    }

    async fn shake_hands(address: &str, credentials: &Credentials) -> io::Result<Self> {
        let (plain, mut agreed) = (TcpStream::connect(address).await?, [0; 4]);
        plain.set_nodelay(true)?;
        let host = address.rsplit_once(':').map_or(address, |(host, _)| host);
        let mut stream: Box<dyn Transport> = match credentials.tls_for(address) {
            Some(tls) => Box::new(tls.connect(host, plain, Protocol::Http1).await?),
            None => Box::new(plain),
        };
        stream.write_all(&[&MAGIC, PROPOSALS.as_flattened()].concat()).await?;
        let version = match (stream.read_exact(&mut agreed).await.map_err(explain), agreed) {
            (Err(refusal), _) if refusal.kind() == io::ErrorKind::PermissionDenied => return Err(refusal),
            (Ok(_), [0, 0, minor @ 0..=4, major @ 5] | [0, 0, minor @ 4, major @ 4]) => Version(major, minor),
            (Ok(_), MANIFEST) => choose_version(&mut stream).await?,
            (Ok(_), [0, 0, 0, 0]) => return Err(no_common_version()),
            _ => return Err(io::Error::other("this port does not speak Bolt")),
        };
        Ok(Connection {
            address: address.to_owned(),
            server: Server::default(),
            version,
            stream,
            dechunker: Dechunker::default(),
            partial: Vec::new(),
            complete: VecDeque::new(),
        })
    }

    async fn log_in(&mut self, wanted: &Server, credentials: &Credentials, program: &str) -> io::Result<()> {
        // In these versions the login comes before the greeting. Every member offers a newer version.
        if !self.version.has_logon() {
            wanted.check(&Server::default())?;
        }
        let agent = Value::String(format!("{program}/{}", env!("CARGO_PKG_VERSION")));
        let mut hello = Metadata::from([("user_agent".to_owned(), agent.clone())]);
        if self.version >= FIRST_WITH_BOLT_AGENT {
            hello.insert("bolt_agent".to_owned(), map([("product", agent)]));
        }
        if !self.version.dialect().is_utc {
            // Without this patch, a time in the hour that occurs twice does not say which of the two it is.
            hello.insert("patch_bolt".to_owned(), Value::List(vec!["utc".into()]));
        }
        let token = match (credentials.token(), credentials.password()) {
            (Some(token), _) => vec![("scheme", "bearer"), ("credentials", token)],
            (None, Some((user, password))) => vec![("scheme", "basic"), ("principal", user), ("credentials", password)],
            (None, None) => vec![("scheme", "none")],
        };
        let token = Metadata::from_iter(token.into_iter().map(|(key, text)| (key.to_owned(), text.into())));
        let requests = if self.version.has_logon() {
            vec![(HELLO, hello), (LOGON, token)]
        } else {
            hello.extend(token);
            vec![(HELLO, hello)]
        };
        for (tag, entries) in requests {
            self.send(tag, &[Value::Map(entries)]).await?;
            match self.receive().await? {
                Reply::Failure { message, .. } => return Err(io::Error::new(io::ErrorKind::PermissionDenied, message)),
                Reply::Success(greeting) if tag == HELLO => self.server = Server::of_greeting(&greeting),
                Reply::Success(_) | Reply::Record(_) | Reply::Ignored => {}
            }
            wanted.check(&self.server)?;
        }
        Ok(())
    }

    /// Between requests a member sends nothing but the end of the connection.
    pub fn is_closed(&mut self) -> bool {
        self.stream.read_u8().now_or_never().is_some()
    }

    pub async fn send(&mut self, tag: u8, fields: &[Value]) -> io::Result<()> {
        self.send_all(&[(tag, fields)]).await
    }

    /// Sends several messages in one write. Each message is its tag and its fields.
    pub async fn send_all(&mut self, messages: &[(u8, &[Value])]) -> io::Result<()> {
        let mut bytes = Vec::new();
        for (tag, fields) in messages {
            Packer::new(self.version.dialect()).message(*tag, fields, &mut bytes);
        }
        self.stream.write_all(&bytes).await?;
        self.stream.flush().await
    }

    /// Nothing is lost where it is dropped.
    pub async fn receive(&mut self) -> io::Result<Reply> {
        Reply::decode(&self.receive_bytes().await?).map_err(io::Error::other)
    }

    /// Returns the next message if all of it has arrived.
    pub fn take_arrived(&mut self) -> Option<Vec<u8>> {
        self.complete.pop_front()
    }

    /// Returns the next message without decoding it.
    pub async fn receive_bytes(&mut self) -> io::Result<Vec<u8>> {
        loop {
            if let Some(message) = self.take_arrived() {
                return Ok(message);
            }
            let mut buffer = Vec::with_capacity(64 << 10);
            if self.stream.read_buf(&mut buffer).await? == 0 {
                return Err(io::Error::other("the server has closed the connection"));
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
