//! Reads PackStream. No length in it is trusted: memory is taken for what has come, never for what is announced.

use std::collections::BTreeMap;

use kotoba_graph::value::zone::{offset_in_zone, offsets_of_local_time};
use kotoba_graph::value::{Date, DateTime, Duration, LocalDateTime, LocalTime, Point, Time, Uuid, Value, Vector};

use crate::tag;

/// Lists, maps and structures inside each other, below the message and its map of parameters.
const MAX_DEPTH: usize = 66;
/// A value as it is decoded, and again in a statement.
const VALUE_BYTES: usize = 96;
/// The first nodes of both its B-trees.
const MAP_BYTES: usize = 1_200;
const COPIES_OF_TEXT: usize = 4;

/// Bytes that are no message.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Malformed {
    #[error("the message ends in the middle of a value, or has extra bytes after its last value")]
    Length,
    #[error("{0:#04x} is not a valid PackStream marker")]
    Marker(u8),
    #[error("a string is not valid UTF-8, or a map key is not a string")]
    Text,
    #[error("values nest deeper than {} levels", MAX_DEPTH - 2)]
    Depth,
    #[error("structure {0:#04x} cannot be used as a parameter, or has invalid fields")]
    Structure(u8),
    #[error("message {0:#04x} is unknown, or has the wrong fields")]
    Message(u8),
    #[error("PULL and DISCARD take a positive number of rows, or -1 for all")]
    RowCount,
    #[error("qid must be the number of a result, or -1 for the last one")]
    ResultNumber,
    #[error("PULL and DISCARD have no fields but n and qid")]
    FetchField,
}

/// What a value begins with.
pub(crate) enum Head<'a> {
    Scalar(Value),
    Text(&'a [u8]),
    Bytes(&'a [u8]),
    List(usize),
    Map(usize),
    Structure(u8, usize),
}

#[derive(Clone, Copy)]
pub(crate) struct Unpacker<'a> {
    pub rest: &'a [u8],
    pub max_depth: usize,
}

/// About how much memory a message will take once it is decoded. It is counted on the raw bytes, and takes none.
pub fn footprint(message: &[u8]) -> Result<usize, Malformed> {
    let (rest, max_depth) = (message, MAX_DEPTH);
    let (mut unpacker, mut bytes) = (Unpacker { rest, max_depth }, message.len() * COPIES_OF_TEXT);
    while !unpacker.rest.is_empty() {
        bytes += if matches!(unpacker.head()?, Head::Map(_)) {
            MAP_BYTES
        } else {
            VALUE_BYTES
        };
    }
    Ok(bytes)
}

/// The tag of a message, and its fields.
pub fn unpack_message(message: &[u8]) -> Result<(u8, Vec<Value>), Malformed> {
    let mut unpacker = Unpacker {
        rest: message,
        max_depth: MAX_DEPTH,
    };
    let Head::Structure(tag, count) = unpacker.head()? else {
        return Err(Malformed::Marker(message[0]));
    };
    let fields = unpacker.values(count, 1)?;
    unpacker
        .rest
        .is_empty()
        .then_some((tag, fields))
        .ok_or(Malformed::Length)
}

impl<'a> Unpacker<'a> {
    fn take(&mut self, length: usize) -> Result<&'a [u8], Malformed> {
        self.rest.split_off(..length).ok_or(Malformed::Length)
    }

    /// Of 1, 2, 4 or 8 bytes, by the logarithm.
    fn unsigned(&mut self, width: u8) -> Result<u64, Malformed> {
        Ok(self
            .take(1 << width)?
            .iter()
            .fold(0, |number, byte| number << 8 | u64::from(*byte)))
    }

    pub fn head(&mut self) -> Result<Head<'a>, Malformed> {
        let marker = self.take(1)?[0];
        let size = match marker {
            0xcc..=0xce | 0xd0..=0xd2 | 0xd4..=0xd6 | 0xd8..=0xda => self.unsigned(marker & 3)? as usize,
            _ => usize::from(marker & 0xf),
        };
        Ok(match marker {
            ..=0x7f | 0xf0.. => Head::Scalar(Value::Integer(marker.cast_signed().into())),
            0xc0 => Head::Scalar(Value::Null),
            0xc1 => Head::Scalar(Value::Float(f64::from_bits(self.unsigned(3)?))),
            0xc2 | 0xc3 => Head::Scalar(Value::Boolean(marker == 0xc3)),
            0xc8..=0xcb => {
                let unused_bits = 64 - (8 << (marker & 3));
                Head::Scalar(Value::Integer(
                    (self.unsigned(marker & 3)? << unused_bits).cast_signed() >> unused_bits,
                ))
            }
            0xcc..=0xce => Head::Bytes(self.take(size)?),
            0x80..=0x8f | 0xd0..=0xd2 => Head::Text(self.take(size)?),
            0x90..=0x9f | 0xd4..=0xd6 => Head::List(size),
            0xa0..=0xaf | 0xd8..=0xda => Head::Map(size),
            0xb0..=0xbf => Head::Structure(self.take(1)?[0], size),
            tag::UUID_MARKER => Head::Scalar(Value::Uuid(Uuid(
                self.take(16)?.try_into().map_err(|_| Malformed::Length)?,
            ))),
            _ => return Err(Malformed::Marker(marker)),
        })
    }

    pub fn values(&mut self, count: usize, depth: usize) -> Result<Vec<Value>, Malformed> {
        let mut values: Vec<Value> = (0..count).map(|_| self.value(depth)).collect::<Result<_, _>>()?;
        values.shrink_to_fit();
        Ok(values)
    }

    pub fn value(&mut self, depth: usize) -> Result<Value, Malformed> {
        if depth > self.max_depth {
            return Err(Malformed::Depth);
        }
        Ok(match self.head()? {
            Head::Scalar(value) => value,
            Head::Text(bytes) => str::from_utf8(bytes).map_err(|_| Malformed::Text)?.into(),
            Head::Bytes(bytes) => Value::Bytes(bytes.to_vec()),
            Head::List(count) => Value::List(self.values(count, depth + 1)?),
            Head::Map(count) => {
                let mut entries = BTreeMap::new();
                for _ in 0..count {
                    let Value::String(key) = self.value(depth + 1)? else {
                        return Err(Malformed::Text);
                    };
                    entries.insert(key, self.value(depth + 1)?);
                }
                Value::Map(entries)
            }
            Head::Structure(tag, count) => {
                let fields = self.values(count, depth + 1)?;
                structure(tag, &fields).ok_or(Malformed::Structure(tag))?
            }
        })
    }
}

/// Whether a date exists, and its like, is checked where it becomes a parameter.
fn structure(tag: u8, fields: &[Value]) -> Option<Value> {
    use Value::{Float, Integer};
    let point = |srid: i64, x, y, z| {
        Some(Value::Point(Point {
            srid: srid.try_into().ok()?,
            x,
            y,
            z,
        }))
    };
    Some(match (tag, fields) {
        (tag::DATE, &[Integer(days)]) => Value::Date(Date { days }),
        (tag::LOCAL_TIME, &[Integer(nanoseconds)]) => Value::LocalTime(LocalTime {
            nanoseconds: nanoseconds.try_into().ok()?,
        }),
        (tag::TIME, &[Integer(nanoseconds), Integer(offset)]) => Value::Time(Time {
            nanoseconds: nanoseconds.try_into().ok()?,
            offset_seconds: offset.try_into().ok()?,
        }),
        (tag::LOCAL_DATE_TIME, &[Integer(seconds), Integer(nanoseconds)]) => Value::LocalDateTime(LocalDateTime {
            seconds,
            nanoseconds: nanoseconds.try_into().ok()?,
        }),
        (tag::DURATION, &[Integer(months), Integer(days), Integer(seconds), Integer(nanoseconds)]) => {
            Value::Duration(Duration::normalised(months, days, seconds, nanoseconds)?)
        }
        (tag::POINT_2D, &[Integer(srid), Float(x), Float(y)]) => point(srid, x, y, None)?,
        (tag::POINT_3D, &[Integer(srid), Float(x), Float(y), Float(z)]) => point(srid, x, y, Some(z))?,
        (tag::VECTOR, [Value::Bytes(marker), Value::Bytes(bytes)]) => Value::Vector(Vector {
            coordinate_type: tag::COORDINATE_TYPES.iter().find(|(own, _)| *marker == [*own])?.1,
            bytes: bytes.clone(),
        }),
        // Before Bolt 6, a server sends such a map itself.
        (tag::UNSUPPORTED, [name, _, _, _]) => Value::Map([("originalType".to_owned(), name.clone())].into()),
        (_, [Integer(seconds), Integer(nanoseconds), zone]) => {
            Value::DateTime(date_time(tag, *seconds, *nanoseconds, zone)?)
        }
        _ => return None,
    })
}

fn date_time(tag: u8, seconds: i64, nanoseconds: i64, zone: &Value) -> Option<DateTime> {
    let (seconds, zone_offset, zone) = match (tag, zone) {
        (tag::DATE_TIME, Value::Integer(offset)) => (seconds, *offset, None),
        (tag::LEGACY_DATE_TIME, Value::Integer(offset)) => (seconds.checked_sub(*offset)?, *offset, None),
        (tag::ZONED_DATE_TIME, Value::String(name)) => {
            (seconds, offset_in_zone(name, seconds)?.into(), Some(name.clone()))
        }
        (tag::LEGACY_ZONED_DATE_TIME, Value::String(name)) => {
            let (offset, _) = offsets_of_local_time(name, seconds)?;
            let seconds = seconds.checked_sub(offset.into())?;
            return date_time(tag::ZONED_DATE_TIME, seconds, nanoseconds, zone);
        }
        _ => return None,
    };
    Some(DateTime {
        seconds,
        nanoseconds: nanoseconds.try_into().ok()?,
        offset_seconds: zone_offset.try_into().ok()?,
        zone,
    })
}
