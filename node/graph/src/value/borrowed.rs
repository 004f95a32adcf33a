//! Values as they lie in stored bytes: what is only looked at, or passed on, is not copied.

use serde::{Deserialize, Serialize};

use super::{
    Date, DateTime, Duration, LocalDateTime, LocalTime, PackedFloats, Point, Properties, Time, Uuid, Value, Vector,
};
use crate::cid::VersionCid;

/// A [`Value`] that was not copied. Records store this type, so the order of its variants never changes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum ValueRef<'a> {
    Null,
    Boolean(bool),
    Integer(i64),
    Float(f64),
    String(&'a str),
    Bytes(#[serde(with = "serde_bytes")] &'a [u8]),
    Link(VersionCid),
    List(#[serde(borrow)] Vec<ValueRef<'a>>),
    Map(#[serde(borrow)] PropertiesRef<'a>),
    Date(Date),
    LocalTime(LocalTime),
    Time(Time),
    LocalDateTime(LocalDateTime),
    DateTime(DateTime),
    Duration(Duration),
    Point(Point),
    /// Only a property of a record of format 2 has this form.
    Floats(#[serde(borrow)] PackedFloats<'a>),
    Vector(#[serde(borrow)] Vector<&'a [u8]>),
    Uuid(Uuid),
}

/// Properties, or the entries of a map, in the order of their keys.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PropertiesRef<'a>(#[serde(borrow)] Vec<(&'a str, ValueRef<'a>)>);

impl<'a> PropertiesRef<'a> {
    pub fn get(&self, key: &str) -> Option<&ValueRef<'a>> {
        let at = self.0.binary_search_by(|(known, _)| (*known).cmp(key)).ok()?;
        Some(&self.0[at].1)
    }

    pub fn iter(&self) -> impl ExactSizeIterator<Item = &(&'a str, ValueRef<'a>)> {
        self.0.iter()
    }

    pub(crate) fn retain(&mut self, mut stays: impl FnMut(&'a str, &ValueRef<'a>) -> bool) {
        self.0.retain(|(name, value)| stays(name, value));
    }

    pub(crate) fn values_mut(&mut self) -> impl Iterator<Item = &mut ValueRef<'a>> {
        self.0.iter_mut().map(|(_, value)| value)
    }
}

impl<'a> From<&'a Properties> for PropertiesRef<'a> {
    fn from(properties: &'a Properties) -> Self {
        let entry = |(key, value): (&'a String, &'a Value)| (key.as_str(), value.into());
        PropertiesRef(properties.iter().map(entry).collect())
    }
}

impl From<&PropertiesRef<'_>> for Properties {
    fn from(properties: &PropertiesRef<'_>) -> Self {
        let entry = |(key, value): &(&str, ValueRef)| ((*key).to_owned(), value.into());
        properties.iter().map(entry).collect()
    }
}

impl<'a> From<&'a Value> for ValueRef<'a> {
    fn from(value: &'a Value) -> Self {
        match value {
            Value::Null => ValueRef::Null,
            Value::Boolean(boolean) => ValueRef::Boolean(*boolean),
            Value::Integer(integer) => ValueRef::Integer(*integer),
            Value::Float(float) => ValueRef::Float(*float),
            Value::String(text) => ValueRef::String(text),
            Value::Bytes(bytes) => ValueRef::Bytes(bytes),
            Value::Link(cid) => ValueRef::Link(*cid),
            Value::List(values) => ValueRef::List(values.iter().map(ValueRef::from).collect()),
            Value::Map(entries) => ValueRef::Map(entries.into()),
            Value::Date(date) => ValueRef::Date(*date),
            Value::LocalTime(time) => ValueRef::LocalTime(*time),
            Value::Time(time) => ValueRef::Time(*time),
            Value::LocalDateTime(time) => ValueRef::LocalDateTime(*time),
            Value::DateTime(time) => ValueRef::DateTime(time.clone()),
            Value::Duration(duration) => ValueRef::Duration(*duration),
            Value::Point(point) => ValueRef::Point(*point),
            Value::Vector(vector) => ValueRef::Vector(Vector {
                coordinate_type: vector.coordinate_type,
                bytes: &vector.bytes,
            }),
            Value::Uuid(uuid) => ValueRef::Uuid(*uuid),
        }
    }
}

impl From<&ValueRef<'_>> for Value {
    fn from(value: &ValueRef<'_>) -> Self {
        match value {
            ValueRef::Null => Value::Null,
            ValueRef::Boolean(boolean) => Value::Boolean(*boolean),
            ValueRef::Integer(integer) => Value::Integer(*integer),
            ValueRef::Float(float) => Value::Float(*float),
            ValueRef::String(text) => Value::String((*text).to_owned()),
            ValueRef::Bytes(bytes) => Value::Bytes(bytes.to_vec()),
            ValueRef::Link(cid) => Value::Link(*cid),
            ValueRef::List(values) => Value::List(values.iter().map(Value::from).collect()),
            ValueRef::Map(entries) => Value::Map(entries.into()),
            ValueRef::Date(date) => Value::Date(*date),
            ValueRef::LocalTime(time) => Value::LocalTime(*time),
            ValueRef::Time(time) => Value::Time(*time),
            ValueRef::LocalDateTime(time) => Value::LocalDateTime(*time),
            ValueRef::DateTime(time) => Value::DateTime(time.clone()),
            ValueRef::Duration(duration) => Value::Duration(*duration),
            ValueRef::Point(point) => Value::Point(*point),
            ValueRef::Vector(vector) => Value::Vector(Vector {
                coordinate_type: vector.coordinate_type,
                bytes: vector.bytes.to_vec(),
            }),
            ValueRef::Uuid(uuid) => Value::Uuid(*uuid),
            ValueRef::Floats(floats) => Value::List(floats.iter().map(Value::Float).collect()),
        }
    }
}
