//! Rows as they are sent: from the stored form of a record to that of the wire without a record in between, for rows are most of
//! what an answer costs.
//!
//! Texts, and what has them in it, are written here, by the numbers of their fields in client.proto and value.proto; the generated
//! messages write the rest of their fields, as a message may come in pieces.

use bytes::{BufMut, Bytes, BytesMut};
use kotoba_graph::query::{Entity, Row};
use kotoba_graph::read::Error;
use kotoba_graph::value::{PropertiesRef, ValueRef};
use kotoba_proto::v1;
use kotoba_proto::v1::value::Kind;
use prost::{Message, encode_length_delimiter, length_delimiter_len};

use crate::Encoding;

/// A row as it is sent; `out` is where it is written, and may have room for more.
pub fn row(row: &Row, encoding: Encoding, out: &mut BytesMut) -> Result<Bytes, Error> {
    let record = row.entity.record()?;
    match &row.entity {
        Entity::Node { id, .. } => put_message(out, 1, |out| {
            put_bytes(out, 2, &record.node_cid(*id).to_bytes());
            record
                .labels
                .iter()
                .for_each(|label| put_bytes(out, 3, label.as_bytes()));
            put_entries(out, 4, &record.properties, encoding);
            put_rest(
                out,
                &v1::Node {
                    id: id.number(),
                    ..v1::Node::default()
                },
            );
        }),
        Entity::Edge { id, locator, .. } => put_message(out, 2, |out| {
            put_bytes(out, 2, &record.edge_cid(*id, locator).to_bytes());
            put_bytes(out, 3, locator.edge_type.as_bytes());
            put_entries(out, 6, &record.properties, encoding);
            let rest = v1::Edge {
                id: id.number(),
                source: locator.source.number(),
                target: locator.target.number(),
                ..v1::Edge::default()
            };
            put_rest(out, &rest);
        }),
    }
    put_rest(
        out,
        &v1::Row {
            kind: None,
            depth: row.depth,
        },
    );
    Ok(out.split().freeze())
}

/// The same as a message of its own.
pub fn row_message(row: &Row, encoding: Encoding) -> Result<v1::Row, Error> {
    let sent = self::row(row, encoding, &mut BytesMut::new())?;
    Ok(v1::Row::decode(sent).expect("what was just written can be read"))
}

/// A map is a list of messages that each have a key and a value.
fn put_entries(out: &mut BytesMut, field: u8, entries: &PropertiesRef, encoding: Encoding) {
    for (key, value) in entries.iter() {
        put_message(out, field, |out| {
            put_bytes(out, 1, key.as_bytes());
            put_message(out, 2, |out| put_value(out, value, encoding));
        });
    }
}

fn put_value(out: &mut BytesMut, value: &ValueRef, encoding: Encoding) {
    let kind = match value {
        ValueRef::String(text) => return put_bytes(out, 5, text.as_bytes()),
        ValueRef::Bytes(bytes) => return put_bytes(out, 6, bytes),
        ValueRef::Link(cid) => return put_bytes(out, 7, &cid.to_bytes()),
        ValueRef::List(values) => {
            let put = |out: &mut BytesMut| {
                values
                    .iter()
                    .for_each(|value| put_message(out, 1, |out| put_value(out, value, encoding)))
            };
            return put_message(out, 8, put);
        }
        ValueRef::Floats(floats) => {
            return put_value(
                out,
                &ValueRef::List(floats.iter().map(ValueRef::Float).collect()),
                encoding,
            );
        }
        ValueRef::Map(entries) => return put_message(out, 9, |out| put_entries(out, 1, entries, encoding)),
        ValueRef::Vector(vector) => return put_rest(out, &encoding.vector(vector)),
        ValueRef::Uuid(uuid) => return put_rest(out, &encoding.uuid(*uuid)),
        ValueRef::Null => Kind::Null(v1::NullValue {}),
        ValueRef::Boolean(boolean) => Kind::Boolean(*boolean),
        ValueRef::Integer(integer) => Kind::Integer(*integer),
        ValueRef::Float(float) => Kind::Float(*float),
        ValueRef::Date(date) => Kind::Date(date.days),
        ValueRef::LocalTime(time) => Kind::LocalTime(time.nanoseconds),
        ValueRef::Time(time) => Kind::Time(v1::ZonedTime {
            nanoseconds: time.nanoseconds,
            offset_seconds: time.offset_seconds,
        }),
        ValueRef::LocalDateTime(time) => Kind::LocalDateTime(v1::LocalDateTime {
            seconds: time.seconds,
            nanoseconds: time.nanoseconds,
        }),
        ValueRef::DateTime(time) => Kind::DateTime(v1::ZonedDateTime {
            seconds: time.seconds,
            nanoseconds: time.nanoseconds,
            offset_seconds: time.offset_seconds,
            zone: time.zone.clone().unwrap_or_default(),
        }),
        ValueRef::Duration(duration) => Kind::Duration(v1::Duration {
            months: duration.months,
            days: duration.days,
            seconds: duration.seconds,
            nanoseconds: i32::try_from(duration.nanoseconds).expect("nanoseconds of a duration are below a second"),
        }),
        ValueRef::Point(point) => Kind::Point(v1::Point {
            srid: point.srid,
            x: point.x,
            y: point.y,
            z: point.z,
        }),
    };
    put_rest(out, &v1::Value { kind: Some(kind) });
}

/// The fields of a message that are set.
fn put_rest(out: &mut BytesMut, message: &impl Message) {
    message.encode(out).expect("the buffer grows");
}

/// A text, or bytes; fields are numbered below 16.
fn put_bytes(out: &mut BytesMut, field: u8, bytes: &[u8]) {
    out.put_u8(key(field));
    put_length(out, bytes.len());
    out.extend_from_slice(bytes);
}

/// A message, whose length is known once it is written. Most have one byte of it; others are moved up.
fn put_message(out: &mut BytesMut, field: u8, put: impl FnOnce(&mut BytesMut)) {
    out.put_u8(key(field));
    let start = out.len() + 1;
    out.put_u8(0);
    put(out);
    let length = out.len() - start;
    let more = length_delimiter_len(length) - 1;
    if more > 0 {
        out.put_bytes(0, more);
        out.copy_within(start..start + length, start + more);
    }
    encode_length_delimiter(length, &mut &mut out[start - 1..]).expect("there is room for it");
}

fn put_length(out: &mut BytesMut, length: usize) {
    encode_length_delimiter(length, out).expect("the buffer grows");
}

/// Before a field that begins with its length.
fn key(field: u8) -> u8 {
    const HAS_LENGTH: u8 = 2;
    field << 3 | HAS_LENGTH
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use kotoba_graph::cid::VersionCid;
    use kotoba_graph::id::EntityId;
    use kotoba_graph::record::{EdgeRecord, Locator, NodeRecord};
    use kotoba_graph::value::{Date, DateTime, Duration, LocalDateTime, LocalTime, Point, Properties, Time, Value};

    use super::*;
    use crate::properties_from;

    /// Every kind of value, and lengths that take one, two and three bytes.
    fn properties() -> Properties {
        let cid = VersionCid::of_block(b"block");
        let values = [
            Value::from(true),
            Value::from(i64::MIN),
            Value::from(-0.5),
            Value::from("ada"),
            Value::from("x".repeat(127).as_str()),
            Value::from("x".repeat(128).as_str()),
            Value::Bytes(vec![7; 20_000]),
            Value::List(vec![Value::from("y".repeat(200).as_str()); 100]),
            Value::Bytes(vec![0, 255]),
            Value::Link(cid),
            Value::List(vec![Value::from(1), Value::Null]),
            Value::Map(BTreeMap::from([("k".to_owned(), Value::from(2))])),
            Value::Date(Date { days: -1 }),
            Value::LocalTime(LocalTime { nanoseconds: 7 }),
            Value::Time(Time {
                nanoseconds: 7,
                offset_seconds: -3_600,
            }),
            Value::LocalDateTime(LocalDateTime {
                seconds: -5,
                nanoseconds: 1,
            }),
            Value::DateTime(DateTime {
                seconds: 5,
                nanoseconds: 1,
                offset_seconds: 60,
                zone: Some("Europe/Berlin".to_owned()),
            }),
            Value::Duration(Duration::normalised(1, 2, 3, -4).unwrap()),
            Value::Point(Point {
                srid: 4326,
                x: 1.0,
                y: 2.0,
                z: Some(3.0),
            }),
        ];
        let named = values.into_iter().enumerate();
        named.map(|(at, value)| (format!("p{at}"), value)).collect()
    }

    #[test]
    fn a_node_is_read_as_it_was_stored() {
        let id = EntityId::for_node(7);
        let labels = BTreeSet::from(["A".to_owned(), "B".repeat(200)]);
        let record = NodeRecord::new(id, labels.clone(), properties()).unwrap();
        let row = Row {
            entity: Entity::Node {
                id,
                record: record.encode().into(),
            },
            depth: 3,
        };
        let sent = row_message(&row, Encoding::Plain).unwrap();
        let Some(v1::row::Kind::Node(node)) = sent.kind else {
            panic!("it is a node");
        };
        assert_eq!((sent.depth, node.id), (3, id.number()));
        assert_eq!(node.cid, record.cid.to_bytes().as_slice());
        assert!(node.labels.iter().eq(&labels));
        assert_eq!(properties_from(node.properties), Ok(properties()));
    }

    #[test]
    fn an_edge_is_read_as_it_was_stored() {
        let locator = Locator {
            edge_type: "KNOWS".to_owned(),
            source: EntityId::for_node(1),
            target: EntityId::for_node(2),
        };
        let id = EntityId::for_node(3);
        let record = EdgeRecord::new(id, &locator, properties()).unwrap();
        let row = Row {
            entity: Entity::Edge {
                id,
                locator,
                record: record.encode().into(),
            },
            depth: 0,
        };
        let Some(v1::row::Kind::Edge(edge)) = row_message(&row, Encoding::Plain).unwrap().kind else {
            panic!("it is an edge");
        };
        let ends = [1, 2].map(|number| EntityId::for_node(number).number());
        assert_eq!((edge.r#type.as_str(), [edge.source, edge.target]), ("KNOWS", ends));
        assert_eq!(
            (edge.id, edge.cid),
            (id.number(), record.cid.to_bytes().to_vec().into())
        );
        assert_eq!(properties_from(edge.properties), Ok(properties()));
    }

    #[test]
    fn rows_share_what_they_are_written_to() {
        let id = EntityId::for_node(1);
        let record = NodeRecord::new(id, BTreeSet::new(), Properties::new()).unwrap();
        let rows = [1, 2].map(|depth| Row {
            entity: Entity::Node {
                id,
                record: record.encode().into(),
            },
            depth,
        });
        let mut out = BytesMut::new();
        let sent = rows
            .each_ref()
            .map(|row| super::row(row, Encoding::Plain, &mut out).unwrap());
        for (row, sent) in rows.iter().zip(sent) {
            assert_eq!(v1::Row::decode(sent), Ok(row_message(row, Encoding::Plain).unwrap()));
        }
    }

    #[test]
    fn a_damaged_record_is_named() {
        let row = Row {
            entity: Entity::Node {
                id: EntityId::for_node(1),
                record: [1, 2, 3].into(),
            },
            depth: 0,
        };
        assert!(
            row_message(&row, Encoding::Plain)
                .unwrap_err()
                .to_string()
                .contains("cannot be read")
        );
    }
}
