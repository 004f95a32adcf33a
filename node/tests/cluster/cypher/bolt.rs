//! A Bolt client that sends what a test says, and blocks.

use std::collections::{BTreeMap, VecDeque};
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::sync::Arc;

use kotoba_bolt::{Dechunker, MAGIC, Metadata, Packer, Piece, Version, unpack_message};
use kotoba_cypher::{Cell, EdgeCell, NodeCell, PathCell};
use kotoba_graph::id::EntityId;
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
pub const LOGON: u8 = 0x6a;
/// The key under which a node, an edge or a path is decoded, with its tag and its fields.
const STRUCTURE: &str = "\0structure";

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
        let mut bolt = Bolt::open(address);
        bolt.ask(HELLO, &[map([])]).unwrap();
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
            let keep = |tag: u8, fields| {
                Some(map([(
                    STRUCTURE,
                    Value::List(vec![i64::from(tag).into(), Value::List(fields)]),
                )]))
            };
            let (tag, mut fields) = unpack_message(&message, keep).unwrap();
            match (tag, fields.pop()) {
                (0x71, Some(Value::List(row))) => rows.push(row.iter().map(cell).collect()),
                (0x70, Some(Value::Map(metadata))) => return Ok((rows, metadata)),
                (0x7e, None) => return Err(failure("IGNORED", "")),
                (0x7f, Some(Value::Map(metadata))) => {
                    return Err(failure(text(&metadata["code"]), text(&metadata["message"])));
                }
                other => panic!("{other:?}"),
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

fn list(value: &Value) -> &[Value] {
    let Value::List(list) = value else { panic!("{value:?}") };
    list
}

fn integer(value: &Value) -> i64 {
    let Value::Integer(integer) = value else {
        panic!("{value:?}")
    };
    *integer
}

fn id(value: &Value) -> EntityId {
    EntityId::from_short(integer(value).cast_unsigned()).unwrap()
}

fn entries(value: &Value) -> &BTreeMap<String, Value> {
    let Value::Map(entries) = value else {
        panic!("{value:?}")
    };
    entries
}

fn fields(structure: &Value) -> &[Value] {
    list(&list(&entries(structure)[STRUCTURE])[1])
}

fn cell(value: &Value) -> Cell {
    match value {
        Value::List(values) => Cell::List(values.iter().map(cell).collect()),
        Value::Map(map) => match map.get(STRUCTURE).map(|structure| integer(&list(structure)[0]) as u8) {
            None => Cell::Map(map.iter().map(|(key, value)| (key.clone(), cell(value))).collect()),
            Some(b'N') => Cell::Node(node(value)),
            Some(b'R') => Cell::Edge(edge(
                &fields(value)[0],
                [1, 2].map(|at| id(&fields(value)[at])),
                &fields(value)[3..],
            )),
            Some(_) => Cell::Path(path(fields(value))),
        },
        scalar => Cell::Value(scalar.clone()),
    }
}

fn node(structure: &Value) -> Arc<NodeCell> {
    let [own, labels, properties, element_id] = fields(structure) else {
        panic!("{structure:?}")
    };
    assert_eq!(text(element_id), integer(own).to_string());
    Arc::new(NodeCell {
        id: id(own),
        labels: list(labels).iter().map(|label| text(label).to_owned()).collect(),
        properties: entries(properties).clone(),
        cid: None,
    })
}

fn edge(own: &Value, [source, target]: [EntityId; 2], rest: &[Value]) -> Arc<EdgeCell> {
    Arc::new(EdgeCell {
        id: id(own),
        edge_type: text(&rest[0]).to_owned(),
        source,
        target,
        properties: entries(&rest[1]).clone(),
        cid: None,
    })
}

fn path(parts: &[Value]) -> PathCell {
    let (nodes, mut hops) = (Vec::from_iter(list(&parts[0]).iter().map(node)), Vec::new());
    let mut from = nodes[0].id;
    for [number, position] in list(&parts[2]).as_chunks().0 {
        let (to, over) = (
            &nodes[integer(position) as usize],
            fields(&list(&parts[1])[integer(number).unsigned_abs() as usize - 1]),
        );
        let ends = if integer(number) > 0 {
            [from, to.id]
        } else {
            [to.id, from]
        };
        hops.push((edge(&over[0], ends, &over[1..]), to.clone()));
        from = to.id;
    }
    let start = nodes[0].clone();
    PathCell { start, hops }
}
