//! A Bolt client that sends what a test says, and blocks.

use std::collections::{BTreeMap, VecDeque};
use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use kotoba_bolt::{Dechunker, MAGIC, MANIFEST, Metadata, Packer, Piece, Reply, Version};
use kotoba_conformance::tck::notation::Written;
use kotoba_conformance::tck::{Failure, Table};
use kotoba_cypher::Cell;
use kotoba_graph::value::Value;

use crate::wait::PATIENCE;

pub const HELLO: u8 = 0x01;
pub const RESET: u8 = 0x0f;
pub const RUN: u8 = 0x10;
pub const BEGIN: u8 = 0x11;
pub const COMMIT: u8 = 0x12;
pub const ROLLBACK: u8 = 0x13;
pub const DISCARD: u8 = 0x2f;
pub const PULL: u8 = 0x3f;
pub const ROUTE: u8 = 0x66;
pub const LOGON: u8 = 0x6a;

/// These are the codes of failures of the connection itself.
pub const CLOSED: &str = "CLOSED";
pub const TIMED_OUT: &str = "TIMED_OUT";

pub struct Bolt {
    pub stream: TcpStream,
    packer: Packer,
    dechunker: Dechunker,
    /// The last is not complete.
    messages: VecDeque<Vec<u8>>,
}

pub fn map<const N: usize>(entries: [(&str, Value); N]) -> Value {
    Value::Map(
        entries
            .into_iter()
            .map(|(key, value)| (key.to_owned(), value))
            .collect(),
    )
}

impl Bolt {
    /// Connects and shakes hands, but does not log in.
    pub fn open(address: SocketAddr) -> Self {
        Bolt::try_open(address, PATIENCE).unwrap()
    }

    fn try_open(address: SocketAddr, timeout: Duration) -> io::Result<Self> {
        let version = Version(5, 4);
        let mut stream = TcpStream::connect(address)?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(timeout))?;
        stream.write_all([MAGIC, version.to_bytes(), [0; 4], [0; 4], [0; 4]].as_flattened())?;
        let mut agreed = [0; 4];
        stream.read_exact(&mut agreed)?;
        assert_eq!(agreed, version.to_bytes());
        Ok(Bolt::over(stream, version))
    }

    /// Connects, and chooses a version from the member's list, as new drivers do.
    pub fn open_by_manifest(address: SocketAddr, version: Version) -> Self {
        let mut stream = crate::request::connect(address);
        stream
            .write_all([MAGIC, MANIFEST, [0; 4], [0; 4], [0; 4]].as_flattened())
            .unwrap();
        let mut manifest = Version::manifest_for(&MANIFEST).unwrap();
        stream.read_exact(&mut manifest).unwrap();
        stream.write_all(&[&version.to_bytes()[..], &[0]].concat()).unwrap();
        Bolt::over(stream, version)
    }

    fn over(stream: TcpStream, version: Version) -> Self {
        Bolt {
            stream,
            packer: Packer::new(version.dialect()),
            dechunker: Dechunker::default(),
            messages: [Vec::new()].into(),
        }
    }

    /// Connects and logs in at a member that may be down.
    pub fn try_connect(address: SocketAddr, hello: Value) -> Result<Self, Failure> {
        let mut bolt = Bolt::try_open(address, PATIENCE).map_err(failure_of_connection)?;
        bolt.try_ask(HELLO, &[hello])?;
        bolt.try_ask(LOGON, &[map([("scheme", "none".into())])])?;
        Ok(bolt)
    }

    /// Connects and logs in as Neo4j's driver for Python does. The timeout applies until the member has sent its hint for later answers.
    pub fn try_connect_as_driver(address: SocketAddr, hello: Value, timeout: Duration) -> Result<Self, Failure> {
        let mut bolt = Bolt::try_open(address, timeout).map_err(failure_of_connection)?;
        let Value::Map(mut hello) = hello else {
            panic!("{hello:?}");
        };
        hello.insert("user_agent".to_owned(), "neo4j-python/6.0.0".into());
        let (_, greeting) = bolt.try_ask(HELLO, &[Value::Map(hello)])?;
        let &Value::Integer(seconds) = entry(&greeting["hints"], "connection.recv_timeout_seconds") else {
            panic!("{greeting:?}");
        };
        let hint = Duration::from_secs(seconds.try_into().unwrap());
        bolt.stream.set_read_timeout(Some(hint)).unwrap();
        bolt.try_ask(LOGON, &[map([("scheme", "none".into())])])?;
        Ok(bolt)
    }

    /// Behind the login.
    pub fn connect(address: SocketAddr) -> Self {
        Bolt::try_connect(address, map([])).unwrap()
    }

    /// Connects as a driver whose address names a consistency level.
    pub fn connect_at_level(address: SocketAddr, level: &str) -> Self {
        Bolt::try_connect(address, hello_at_level(level)).unwrap()
    }

    pub fn send(&mut self, tag: u8, fields: &[Value]) {
        self.try_send(tag, fields).unwrap();
    }

    fn try_send(&mut self, tag: u8, fields: &[Value]) -> io::Result<()> {
        let mut bytes = Vec::new();
        self.packer.message(tag, fields, &mut bytes);
        self.stream.write_all(&bytes)
    }

    /// The records and the metadata of the next answer. IGNORED and the end of the connection are failures of those names.
    pub fn answer(&mut self) -> Result<(Vec<Vec<Cell>>, Metadata), Failure> {
        self.try_answer()
            .inspect_err(|failure| assert_ne!(failure.code, TIMED_OUT, "no answer in time"))
    }

    /// Unlike [`Bolt::ask`], this does not panic if the member is gone. After a failure, the caller must connect again.
    pub fn try_ask(&mut self, tag: u8, fields: &[Value]) -> Result<(Vec<Vec<Cell>>, Metadata), Failure> {
        self.try_send(tag, fields).map_err(failure_of_connection)?;
        self.try_answer()
    }

    fn try_answer(&mut self) -> Result<(Vec<Vec<Cell>>, Metadata), Failure> {
        let mut rows = Vec::new();
        loop {
            let message = self.receive().map_err(failure_of_connection)?;
            match Reply::decode(&message).unwrap() {
                Reply::Record(row) => rows.push(row),
                Reply::Success(metadata) => return Ok((rows, metadata)),
                Reply::Ignored => return Err(failure("IGNORED", "")),
                Reply::Failure { code, message } => return Err(failure(&code, &message)),
            }
        }
    }

    /// Returns the next message without decoding it.
    pub fn receive(&mut self) -> io::Result<Vec<u8>> {
        let mut buffer = [0; 8 << 10];
        while self.messages.len() == 1 {
            let length = match self.stream.read(&mut buffer) {
                Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
                read => read?,
            };
            if length == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
            let mut input = &buffer[..length];
            while let Some(piece) = self.dechunker.next(&mut input) {
                match piece {
                    Piece::Bytes(bytes) => self.messages.back_mut().unwrap().extend(bytes),
                    Piece::End => self.messages.push_back(Vec::new()),
                }
            }
        }
        Ok(self.messages.pop_front().unwrap())
    }

    /// Resets behind a failure.
    pub fn ask(&mut self, tag: u8, fields: &[Value]) -> Result<(Vec<Vec<Cell>>, Metadata), Failure> {
        self.send(tag, fields);
        self.answer().inspect_err(|_| {
            self.send(RESET, &[]);
            self.answer().unwrap();
        })
    }

    pub fn table(&mut self, statement: &str, parameters: &BTreeMap<String, Value>) -> Result<Table, Failure> {
        let ran = self.ask(RUN, &[statement.into(), Value::Map(parameters.clone()), map([])]);
        let (_, metadata) = ran.map_err(|failure| Failure {
            is_before_rows: true,
            ..failure
        })?;
        let names = list(&metadata["fields"])
            .iter()
            .map(|name| text(name).to_owned())
            .collect();
        Ok((names, self.ask(PULL, &[map([("n", (-1).into())])])?.0))
    }

    /// The rows as text, or the last word of the failure's code.
    pub fn query(&mut self, statement: &str) -> String {
        self.table(statement, &BTreeMap::new())
            .map_or_else(|failure| last_word(&failure), |(_, rows)| rows_text(&rows))
    }

    /// Runs a statement with the extra fields of RUN. Returns its rows as text, and its bookmark.
    pub fn query_with(&mut self, statement: &str, extra: Value) -> Result<(String, Value), Failure> {
        self.ask(RUN, &[statement.into(), map([]), extra])?;
        let (rows, summary) = self.ask(PULL, &[map([("n", (-1).into())])])?;
        Ok((rows_text(&rows), summary["bookmark"].clone()))
    }

    /// Runs a statement in READ mode.
    pub fn read(&mut self, statement: &str) -> Result<String, Failure> {
        Ok(self.query_with(statement, map([("mode", "r".into())]))?.0)
    }

    /// Returns the addresses of one role in the routing table.
    pub fn servers(&mut self, context: Value, role: &str) -> Vec<SocketAddr> {
        let (_, answer) = self.ask(ROUTE, &[context, Value::List(Vec::new()), map([])]).unwrap();
        servers_in(&answer["rt"], role)
    }

    pub fn begin(&mut self) {
        self.ask(BEGIN, &[map([])]).unwrap();
    }
}

/// Returns the addresses of one role in a routing table.
pub fn servers_in(table: &Value, role: &str) -> Vec<SocketAddr> {
    let mut servers = list(entry(table, "servers")).iter();
    let server = servers.find(|server| text(entry(server, "role")) == role);
    let addresses = server.map_or(&[][..], |server| list(entry(server, "addresses")));
    addresses.iter().map(|address| text(address).parse().unwrap()).collect()
}

pub fn hello_at_level(level: &str) -> Value {
    map([("routing", map([("consistency", level.into())]))])
}

fn failure(code: &str, message: &str) -> Failure {
    Failure {
        code: code.to_owned(),
        message: message.to_owned(),
        is_before_rows: false,
    }
}

fn failure_of_connection(error: io::Error) -> Failure {
    let has_timed_out = error.kind() == io::ErrorKind::WouldBlock;
    failure(if has_timed_out { TIMED_OUT } else { CLOSED }, &error.to_string())
}

pub fn last_word(failure: &Failure) -> String {
    failure.code.rsplit('.').next().unwrap().to_owned()
}

pub fn rows_text(rows: &[Vec<Cell>]) -> String {
    Vec::from_iter(
        rows.iter()
            .map(|row| Vec::from_iter(row.iter().map(|cell| Written::of(cell).text(false))).join(", ")),
    )
    .join("; ")
}

fn text(value: &Value) -> &str {
    let Value::String(text) = value else {
        panic!("{value:?}")
    };
    text
}

fn entry<'a>(value: &'a Value, key: &str) -> &'a Value {
    let Value::Map(map) = value else { panic!("{value:?}") };
    &map[key]
}

fn list(value: &Value) -> &[Value] {
    let Value::List(list) = value else { panic!("{value:?}") };
    list
}
