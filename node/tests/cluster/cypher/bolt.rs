//! A Bolt client that sends what a test says, and blocks.

use std::collections::{BTreeMap, VecDeque};
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};

use kotoba_bolt::{Dechunker, MAGIC, Metadata, Packer, Piece, Reply, Version};
use kotoba_cypher::Cell;
use kotoba_graph::value::Value;

use super::tck::notation::Written;
use super::tck::{Failure, Table};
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
    /// Behind the handshake.
    pub fn open(address: SocketAddr) -> Self {
        let (mut stream, version, mut agreed) = (TcpStream::connect(address).unwrap(), Version(5, 4), [0; 4]);
        stream
            .set_nodelay(true)
            .and(stream.set_read_timeout(Some(PATIENCE)))
            .unwrap();
        stream
            .write_all([MAGIC, version.to_bytes(), [0; 4], [0; 4], [0; 4]].as_flattened())
            .unwrap();
        stream.read_exact(&mut agreed).unwrap();
        assert_eq!(agreed, version.to_bytes());
        Bolt {
            stream,
            packer: Packer::new(version.dialect()),
            dechunker: Dechunker::default(),
            messages: [Vec::new()].into(),
        }
    }

    /// Behind the login.
    pub fn connect(address: SocketAddr) -> Self {
        Bolt::connect_with(address, map([]))
    }

    /// Connects as a driver whose address names a consistency level.
    pub fn connect_at_level(address: SocketAddr, level: &str) -> Self {
        Bolt::connect_with(address, map([("routing", map([("consistency", level.into())]))]))
    }

    fn connect_with(address: SocketAddr, hello: Value) -> Self {
        let mut bolt = Bolt::open(address);
        bolt.ask(HELLO, &[hello]).unwrap();
        bolt.ask(LOGON, &[map([("scheme", "none".into())])]).unwrap();
        bolt
    }

    pub fn send(&mut self, tag: u8, fields: &[Value]) {
        let mut bytes = Vec::new();
        self.packer.message(tag, fields, &mut bytes);
        self.stream.write_all(&bytes).unwrap();
    }

    /// The records and the metadata of the next answer. IGNORED and the end of the connection are failures of those names.
    pub fn answer(&mut self) -> Result<(Vec<Vec<Cell>>, Metadata), Failure> {
        let failure = |code: &str, message: &str| Failure {
            code: code.to_owned(),
            message: message.to_owned(),
            is_before_rows: false,
        };
        let mut rows = Vec::new();
        loop {
            let message = self.receive().ok_or_else(|| failure("CLOSED", ""))?;
            match Reply::decode(&message).unwrap() {
                Reply::Record(row) => rows.push(row),
                Reply::Success(metadata) => return Ok((rows, metadata)),
                Reply::Ignored => return Err(failure("IGNORED", "")),
                Reply::Failure { code, message } => return Err(failure(&code, &message)),
            }
        }
    }

    fn receive(&mut self) -> Option<Vec<u8>> {
        let mut buffer = [0; 8 << 10];
        while self.messages.len() == 1 {
            let length = match self.stream.read(&mut buffer) {
                Err(error) if error.kind() == std::io::ErrorKind::WouldBlock => panic!("no answer in time"),
                read => read.ok().filter(|length| *length > 0)?,
            };
            let mut input = &buffer[..length];
            while let Some(piece) = self.dechunker.next(&mut input) {
                match piece {
                    Piece::Bytes(bytes) => self.messages.back_mut().unwrap().extend(bytes),
                    Piece::End => self.messages.push_back(Vec::new()),
                }
            }
        }
        self.messages.pop_front()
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
        let servers = list(entry(&answer["rt"], "servers"));
        let server = servers.iter().find(|server| text(entry(server, "role")) == role);
        let addresses = list(entry(server.unwrap(), "addresses"));
        addresses.iter().map(|address| text(address).parse().unwrap()).collect()
    }

    pub fn begin(&mut self) {
        self.ask(BEGIN, &[map([])]).unwrap();
    }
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
