//! Writes values and messages as PackStream.

use std::collections::BTreeMap;

use kotoba_graph::cell::{Cell, EdgeCell, NodeCell, PathCell};
use kotoba_graph::id::EntityId;
use kotoba_graph::value::{DateTime, Value};

use crate::chunk::write_chunks;
use crate::handshake::Dialect;
use crate::request::Metadata;
use crate::{status, tag};

pub(crate) const SUCCESS: u8 = 0x70;
pub(crate) const RECORD: u8 = 0x71;
pub(crate) const IGNORED: u8 = 0x7e;
pub(crate) const FAILURE: u8 = 0x7f;
/// The buffer of a larger message is not kept for the next.
const KEPT_BYTES: usize = 16 << 10;

/// A message of the server.
pub enum Answer<'a> {
    Success(&'a Metadata),
    Record(&'a [Cell]),
    Ignored,
    Failure { code: &'a str, message: &'a str },
}

pub struct Packer {
    pub dialect: Dialect,
    message: Vec<u8>,
}

impl Packer {
    pub fn new(dialect: Dialect) -> Self {
        let message = Vec::new();
        Packer { dialect, message }
    }

    /// Appends an answer, in chunks.
    pub fn answer(&mut self, answer: Answer, out: &mut Vec<u8>) {
        match answer {
            Answer::Success(metadata) => self.structure(SUCCESS, 1).map(metadata, Self::value),
            Answer::Record(cells) => self.structure(RECORD, 1).list(cells, Self::cell),
            Answer::Ignored => self.structure(IGNORED, 0),
            Answer::Failure { code, message } if self.dialect.has_gql_errors => self
                .structure(FAILURE, 1)
                .map(&status::failure(code, message), Self::value),
            Answer::Failure { code, message } => self
                .structure(FAILURE, 1)
                .sized(0xa0, 0xd8, 2)
                .text("code")
                .text(code)
                .text("message")
                .text(message),
        };
        self.finish(out);
    }

    /// Appends any message, in chunks; a client's, too.
    pub fn message(&mut self, tag: u8, fields: &[Value], out: &mut Vec<u8>) {
        fields
            .iter()
            .fold(self.structure(tag, fields.len() as u8), Self::value)
            .finish(out);
    }

    fn finish(&mut self, out: &mut Vec<u8>) {
        write_chunks(&self.message, out);
        self.message.clear();
        self.message.shrink_to(KEPT_BYTES);
    }

    fn bytes(&mut self, marker: u8, bytes: &[u8]) -> &mut Self {
        self.message.push(marker);
        self.message.extend(bytes);
        self
    }

    fn structure(&mut self, tag: u8, fields: u8) -> &mut Self {
        self.bytes(0xb0 | fields, &[tag])
    }

    /// A size below 16 is part of the `tiny` marker, where there is one.
    fn sized(&mut self, tiny: u8, marker: u8, size: usize) -> &mut Self {
        match size {
            ..16 if tiny != 0 => self.bytes(tiny | size as u8, &[]),
            ..0x100 => self.bytes(marker, &[size as u8]),
            0x100..0x1_0000 => self.bytes(marker + 1, &(size as u16).to_be_bytes()),
            _ => self.bytes(marker + 2, &(size as u32).to_be_bytes()),
        }
    }

    fn integer(&mut self, integer: impl Into<i64>) -> &mut Self {
        let integer = integer.into();
        let bytes = integer.to_be_bytes();
        match integer {
            -16..=127 => self.bytes(bytes[7], &[]),
            -128..=-17 => self.bytes(0xc8, &bytes[7..]),
            _ if i16::try_from(integer).is_ok() => self.bytes(0xc9, &bytes[6..]),
            _ if i32::try_from(integer).is_ok() => self.bytes(0xca, &bytes[4..]),
            _ => self.bytes(0xcb, &bytes),
        }
    }

    fn float(&mut self, float: f64) -> &mut Self {
        self.bytes(0xc1, &float.to_be_bytes())
    }

    fn text(&mut self, text: &str) -> &mut Self {
        self.sized(0x80, 0xd0, text.len()).message.extend(text.as_bytes());
        self
    }

    fn byte_array(&mut self, bytes: &[u8]) -> &mut Self {
        self.sized(0, 0xcc, bytes.len()).message.extend(bytes);
        self
    }

    fn list<T>(&mut self, elements: &[T], element: impl for<'a> Fn(&'a mut Self, &T) -> &'a mut Self) -> &mut Self {
        elements.iter().fold(self.sized(0x90, 0xd4, elements.len()), element)
    }

    fn map<T>(
        &mut self,
        entries: &BTreeMap<String, T>,
        value: impl for<'a> Fn(&'a mut Self, &T) -> &'a mut Self,
    ) -> &mut Self {
        entries
            .iter()
            .fold(self.sized(0xa0, 0xd8, entries.len()), |this, (key, entry)| {
                value(this.text(key), entry)
            })
    }

    fn value(&mut self, value: &Value) -> &mut Self {
        match value {
            Value::Null => self.bytes(0xc0, &[]),
            Value::Boolean(boolean) => self.bytes(0xc2 + u8::from(*boolean), &[]),
            Value::Integer(integer) => self.integer(*integer),
            Value::Float(float) => self.float(*float),
            Value::String(text) => self.text(text),
            Value::Bytes(bytes) => self.byte_array(bytes),
            Value::Vector(vector) if self.dialect.has_vectors => {
                let mut types = tag::COORDINATE_TYPES.into_iter();
                let (marker, _) = types
                    .find(|(_, own)| *own == vector.coordinate_type)
                    .expect("each type has a marker");
                self.structure(tag::VECTOR, 2)
                    .byte_array(&[marker])
                    .byte_array(&vector.bytes)
            }
            Value::Vector(vector) => self.value(&vector.to_list()),
            Value::Uuid(uuid) if self.dialect.has_uuids => self.bytes(tag::UUID_MARKER, &uuid.0),
            Value::Uuid(uuid) => self.text(&uuid.to_string()),
            Value::Link(cid) => self.text(&cid.to_string()),
            Value::List(values) => self.list(values, Self::value),
            Value::Map(entries) => self.map(entries, Self::value),
            Value::Date(date) => self.structure(tag::DATE, 1).integer(date.days),
            Value::LocalTime(time) => self
                .structure(tag::LOCAL_TIME, 1)
                .integer(time.nanoseconds.cast_signed()),
            Value::Time(time) => self
                .structure(tag::TIME, 2)
                .integer(time.nanoseconds.cast_signed())
                .integer(time.offset_seconds),
            Value::LocalDateTime(time) => self
                .structure(tag::LOCAL_DATE_TIME, 2)
                .integer(time.seconds)
                .integer(time.nanoseconds),
            Value::DateTime(time) => self.date_time(time),
            Value::Duration(duration) => {
                self.structure(tag::DURATION, 4)
                    .integer(duration.months)
                    .integer(duration.days);
                self.integer(duration.seconds).integer(duration.nanoseconds)
            }
            Value::Point(point) => {
                let (tag, fields) = if point.z.is_some() {
                    (tag::POINT_3D, 4)
                } else {
                    (tag::POINT_2D, 3)
                };
                [point.x, point.y]
                    .into_iter()
                    .chain(point.z)
                    .fold(self.structure(tag, fields).integer(point.srid), Self::float)
            }
        }
    }

    fn date_time(&mut self, time: &DateTime) -> &mut Self {
        let local = time.seconds + i64::from(time.offset_seconds);
        let (tag, seconds) = match (self.dialect.is_utc, &time.zone) {
            (true, None) => (tag::DATE_TIME, time.seconds),
            (true, Some(_)) => (tag::ZONED_DATE_TIME, time.seconds),
            (false, None) => (tag::LEGACY_DATE_TIME, local),
            (false, Some(_)) => (tag::LEGACY_ZONED_DATE_TIME, local),
        };
        self.structure(tag, 3).integer(seconds).integer(time.nanoseconds);
        match &time.zone {
            Some(zone) => self.text(zone),
            None => self.integer(time.offset_seconds),
        }
    }

    fn cell(&mut self, cell: &Cell) -> &mut Self {
        match cell {
            Cell::Value(value) => self.value(value),
            Cell::List(cells) => self.list(cells, Self::cell),
            Cell::Map(entries) => self.map(entries, Self::cell),
            Cell::Node(node) => self.node(node),
            Cell::Edge(edge) => self.edge(tag::RELATIONSHIP, edge, &[edge.id, edge.source, edge.target]),
            Cell::Path(path) => self.path(path),
        }
    }

    /// An entity begins with its ids as numbers, and from 5.0 on ends with the same as texts.
    fn entity(&mut self, tag: u8, ids: &[EntityId], middle: impl FnOnce(&mut Self) -> &mut Self) -> &mut Self {
        let texts = if self.dialect.has_element_ids { ids } else { &[] };
        self.structure(tag, (ids.len() + 2 + texts.len()) as u8);
        middle(
            ids.iter()
                .fold(&mut *self, |this, id| this.integer(id.to_signed_short())),
        );
        texts
            .iter()
            .fold(self, |this, id| this.text(&id.to_signed_short().to_string()))
    }

    fn node(&mut self, node: &NodeCell) -> &mut Self {
        self.entity(tag::NODE, &[node.id], |this| {
            this.list(&node.labels, |this, label| this.text(label))
                .map(&node.properties, Self::value)
        })
    }

    fn edge(&mut self, tag: u8, edge: &EdgeCell, ids: &[EntityId]) -> &mut Self {
        self.entity(tag, ids, |this| {
            this.text(&edge.edge_type).map(&edge.properties, Self::value)
        })
    }

    /// Each node once, the edges, and of each hop the positions of both. That of an edge counts from 1, and is negative backwards.
    fn path(&mut self, path: &PathCell) -> &mut Self {
        let (mut nodes, mut positions) = (vec![&path.start], BTreeMap::from([(path.start.id, 0)]));
        let (mut hops, mut from) = (Vec::new(), path.start.id);
        for (number, (edge, node)) in (1_i64..).zip(&path.hops) {
            let position = *positions.entry(node.id).or_insert_with(|| {
                nodes.push(node);
                nodes.len() as i64 - 1
            });
            hops.extend([if edge.source == from { number } else { -number }, position]);
            from = node.id;
        }
        self.structure(tag::PATH, 3).list(&nodes, |this, node| this.node(node));
        self.list(&path.hops, |this, (edge, _)| {
            this.edge(tag::UNBOUND_RELATIONSHIP, edge, &[edge.id])
        });
        self.list(&hops, |this, position| this.integer(*position))
    }
}
