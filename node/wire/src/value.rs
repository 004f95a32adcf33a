//! Property values.

use std::collections::BTreeMap;

use kotoba_graph::cid::VersionCid;
use kotoba_graph::value::{Date, DateTime, Duration, LocalDateTime, LocalTime, Point, Properties, Time, Value};
use kotoba_proto::v1;
use kotoba_proto::v1::value::Kind;

use crate::{Encoding, Invalid, untagged};

/// Deepest value that is read off the wire; the graph's own limit is lower and gives the better message.
const MAX_WIRE_DEPTH: usize = 64;

/// The properties of an entity as they were sent.
pub fn properties_from(sent: BTreeMap<String, v1::Value>) -> Result<Properties, Invalid> {
    sent.into_iter()
        .map(|(key, value)| {
            let value = value_from(value).map_err(|invalid| invalid.within(&key))?;
            Ok((key, value))
        })
        .collect()
}

/// One value as it was sent.
pub fn value_from(sent: v1::Value) -> Result<Value, Invalid> {
    read(sent, 0)
}

/// The values of a list as they were sent.
pub fn list_from(sent: v1::ListValue) -> Result<Vec<Value>, Invalid> {
    sent.values.into_iter().map(value_from).collect()
}

fn read(sent: v1::Value, depth: usize) -> Result<Value, Invalid> {
    if depth > MAX_WIRE_DEPTH {
        return Err(Invalid::new("value", format!("is nested deeper than {MAX_WIRE_DEPTH}")));
    }
    if let Some(value) = untagged(&sent) {
        return Ok(value);
    }
    let Some(kind) = sent.kind else {
        return Err(Invalid::new("value", "has no kind; send NullValue for null"));
    };
    Ok(match kind {
        Kind::Null(_) => Value::Null,
        Kind::Boolean(boolean) => Value::Boolean(boolean),
        Kind::Integer(integer) => Value::Integer(integer),
        Kind::Float(float) => Value::Float(float),
        Kind::String(string) => Value::String(string),
        Kind::Bytes(bytes) => Value::Bytes(bytes.to_vec()),
        Kind::Link(cid) => Value::Link(link(&cid)?),
        Kind::List(list) => Value::List(
            list.values
                .into_iter()
                .map(|value| read(value, depth + 1))
                .collect::<Result<_, _>>()?,
        ),
        Kind::Map(map) => Value::Map(
            map.entries
                .into_iter()
                .map(|(key, value)| Ok((key, read(value, depth + 1)?)))
                .collect::<Result<_, _>>()?,
        ),
        Kind::Date(days) => Value::Date(Date { days }),
        Kind::LocalTime(nanoseconds) => Value::LocalTime(LocalTime { nanoseconds }),
        Kind::Time(time) => Value::Time(Time {
            nanoseconds: time.nanoseconds,
            offset_seconds: time.offset_seconds,
        }),
        Kind::LocalDateTime(time) => Value::LocalDateTime(LocalDateTime {
            seconds: time.seconds,
            nanoseconds: time.nanoseconds,
        }),
        Kind::DateTime(time) => Value::DateTime(DateTime {
            seconds: time.seconds,
            nanoseconds: time.nanoseconds,
            offset_seconds: time.offset_seconds,
            zone: (!time.zone.is_empty()).then_some(time.zone),
        }),
        Kind::Duration(duration) => Value::Duration(duration_from(&duration)?),
        Kind::Point(point) => Value::Point(Point {
            srid: point.srid,
            x: point.x,
            y: point.y,
            z: point.z,
        }),
    })
}

/// One value as it is sent.
pub fn value_message(value: &Value, encoding: Encoding) -> v1::Value {
    let kind = match value {
        Value::Null => Kind::Null(v1::NullValue {}),
        Value::Boolean(boolean) => Kind::Boolean(*boolean),
        Value::Integer(integer) => Kind::Integer(*integer),
        Value::Float(float) => Kind::Float(*float),
        Value::String(text) => Kind::String(text.clone()),
        Value::Bytes(bytes) => Kind::Bytes(bytes.clone().into()),
        Value::Link(cid) => Kind::Link(cid.to_bytes().to_vec().into()),
        Value::List(values) => return v1::Value::list(values.iter().map(|value| value_message(value, encoding))),
        Value::Vector(vector) => return encoding.vector(vector),
        Value::Uuid(uuid) => return encoding.uuid(*uuid),
        Value::Map(entries) => {
            return v1::Value::map(
                entries
                    .iter()
                    .map(|(key, value)| (key.clone(), value_message(value, encoding))),
            );
        }
        Value::Date(date) => Kind::Date(date.days),
        Value::LocalTime(time) => Kind::LocalTime(time.nanoseconds),
        &Value::Time(Time {
            nanoseconds,
            offset_seconds,
        }) => Kind::Time(v1::ZonedTime {
            nanoseconds,
            offset_seconds,
        }),
        &Value::LocalDateTime(LocalDateTime { seconds, nanoseconds }) => {
            Kind::LocalDateTime(v1::LocalDateTime { seconds, nanoseconds })
        }
        Value::DateTime(time) => Kind::DateTime(v1::ZonedDateTime {
            seconds: time.seconds,
            nanoseconds: time.nanoseconds,
            offset_seconds: time.offset_seconds,
            zone: time.zone.clone().unwrap_or_default(),
        }),
        Value::Duration(duration) => Kind::Duration(v1::Duration {
            months: duration.months,
            days: duration.days,
            seconds: duration.seconds,
            nanoseconds: duration.nanoseconds.cast_signed(),
        }),
        &Value::Point(Point { srid, x, y, z }) => Kind::Point(v1::Point { srid, x, y, z }),
    };
    v1::Value { kind: Some(kind) }
}

fn link(cid: &[u8]) -> Result<VersionCid, Invalid> {
    VersionCid::from_bytes(cid).map_err(|error| Invalid::new("link", error.to_string()))
}

fn duration_from(sent: &v1::Duration) -> Result<Duration, Invalid> {
    Duration::normalised(sent.months, sent.days, sent.seconds, sent.nanoseconds.into())
        .ok_or_else(|| Invalid::new("duration", "has more seconds than fit 64 bits"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_without_a_kind_and_one_too_deep_are_refused() {
        assert!(value_from(v1::Value { kind: None }).is_err());
        let mut deep = v1::Value {
            kind: Some(Kind::Null(v1::NullValue {})),
        };
        for _ in 0..=MAX_WIRE_DEPTH {
            deep = v1::Value {
                kind: Some(Kind::List(v1::ListValue { values: vec![deep] })),
            };
        }
        assert!(value_from(deep).is_err());
    }
}
