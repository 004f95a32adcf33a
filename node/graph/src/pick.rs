//! Picks one property or label from a stored record, and skips everything before it without decoding it.
//!
//! This follows the postcard layout of [`record`](crate::record). It does not notice damage elsewhere in the record, so the
//! record must have been checked before.

use crate::large_values::{Digest, is_lean};
use crate::record::{Error, FORMAT, LEAN_EDGE_FORMAT};
use crate::value::ValueRef;

/// The positions of some variants of [`ValueRef`].
const BOOLEAN: u8 = 1;
const INTEGER: u8 = 2;
const FLOAT: u8 = 3;
const STRING: u8 = 4;
const BYTES: u8 = 5;

/// Fails with [`Error::LargeValue`] if a lean record has only a reference to the value.
#[inline]
pub fn node_property<'a>(record: &'a [u8], key: &str) -> Result<Option<ValueRef<'a>>, Error> {
    let mut input = Input::of(record)?;
    input.has_label(None).ok_or_else(malformed)?;
    input.checked_property(key, is_lean(record))
}

/// Returns the bytes of a node's property, which are empty if the node lacks it. Fails as [`node_property`] does.
#[inline]
pub fn encoded_node_property<'a>(record: &'a [u8], key: &str) -> Result<&'a [u8], Error> {
    let mut input = Input::of(record)?;
    input.has_label(None).ok_or_else(malformed)?;
    input.encoded_property(key, is_lean(record))
}

/// Returns the value of an edge's property if that is an integer. This is faster than [`edge_property`].
#[inline]
pub fn integer_of_edge(record: &[u8], key: &str) -> Option<i64> {
    let mut input = Input::of(record).ok()?;
    input.find(key)?.then(|| encoded_integer(input.0))?
}

/// Returns the integer with which these bytes begin, or none if they begin with another value.
#[inline]
pub fn encoded_integer(bytes: &[u8]) -> Option<i64> {
    let zigzag = Input(bytes.strip_prefix(&[INTEGER])?).number()?;
    Some((zigzag >> 1).cast_signed() ^ -(zigzag & 1).cast_signed())
}

/// Returns the float with which these bytes begin, or none if they begin with another value.
#[inline]
pub fn encoded_float(bytes: &[u8]) -> Option<f64> {
    Some(f64::from_le_bytes(*bytes.strip_prefix(&[FLOAT])?.first_chunk()?))
}

/// Decodes what [`encoded_node_property`] has returned.
#[inline]
pub fn encoded_value(bytes: &[u8]) -> Result<Option<ValueRef<'_>>, Error> {
    if bytes.is_empty() {
        return Ok(None);
    }
    Input(bytes).value().map(Some).ok_or_else(malformed)
}

/// Returns the labels of a node in ascending order.
pub fn labels(record: &[u8]) -> Result<Vec<&str>, Error> {
    let labels = postcard::take_from_bytes(Input::of(record)?.0);
    labels.map(|(labels, _)| labels).map_err(Error::Malformed)
}

/// Fails as [`node_property`] does.
#[inline]
pub fn edge_property<'a>(record: &'a [u8], key: &str) -> Result<Option<ValueRef<'a>>, Error> {
    Input::of(record)?.checked_property(key, is_lean(record))
}

pub fn has_label(record: &[u8], label: &str) -> Result<bool, Error> {
    Input::of(record)?.has_label(Some(label)).ok_or_else(malformed)
}

fn malformed() -> Error {
    Error::Malformed(postcard::Error::DeserializeBadEncoding)
}

/// The unread part of a record. The methods return none if it is malformed.
struct Input<'a>(&'a [u8]);

impl<'a> Input<'a> {
    #[inline]
    fn of(record: &'a [u8]) -> Result<Self, Error> {
        match record.split_first() {
            Some((&(FORMAT..=LEAN_EDGE_FORMAT), body)) => Ok(Input(body)),
            Some((format, _)) => Err(Error::UnknownFormat(*format)),
            None => Err(Error::Empty),
        }
    }

    #[inline]
    fn has_label(&mut self, label: Option<&str>) -> Option<bool> {
        for _ in 0..self.number()? {
            if Some(self.text()?) == label.map(str::as_bytes) {
                return Some(true);
            }
        }
        Some(false)
    }

    #[inline]
    fn property(&mut self, key: &str) -> Option<Option<ValueRef<'a>>> {
        match self.find(key)? {
            true => self.value().map(Some),
            false => Some(None),
        }
    }

    /// Skips to the value of a property. Returns false after the last property if there is no such key.
    #[inline]
    fn find(&mut self, key: &str) -> Option<bool> {
        for _ in 0..self.number()? {
            let own = self.text()?;
            if own.first() == key.as_bytes().first() && own == key.as_bytes() {
                return Some(true);
            }
            self.skip_value()?;
        }
        Some(false)
    }

    #[inline]
    fn checked_property(&mut self, key: &str, is_lean: bool) -> Result<Option<ValueRef<'a>>, Error> {
        match self.property(key) {
            Some(None) if is_lean && self.has_reference(key).ok_or_else(malformed)? => Err(Error::LargeValue),
            found => found.ok_or_else(malformed),
        }
    }

    fn encoded_property(&mut self, key: &str, is_lean: bool) -> Result<&'a [u8], Error> {
        if !self.find(key).ok_or_else(malformed)? {
            let is_large = is_lean && self.has_reference(key).ok_or_else(malformed)?;
            return if is_large { Err(Error::LargeValue) } else { Ok(&[]) };
        }
        let rest = self.0;
        self.skip_value().ok_or_else(malformed)?;
        Ok(&rest[..rest.len() - self.0.len()])
    }

    fn has_reference(&mut self, key: &str) -> Option<bool> {
        for _ in 0..self.number()? {
            if self.text()? == key.as_bytes() {
                return Some(true);
            }
            self.number()?;
            self.bytes(size_of::<Digest>())?;
        }
        Some(false)
    }

    #[inline]
    fn value(&mut self) -> Option<ValueRef<'a>> {
        match *self.0.first()? {
            INTEGER => {
                self.bytes(1)?;
                let zigzag = self.number()?;
                Some(ValueRef::Integer(
                    (zigzag >> 1).cast_signed() ^ -(zigzag & 1).cast_signed(),
                ))
            }
            _ => self.other_value(),
        }
    }

    fn other_value(&mut self) -> Option<ValueRef<'a>> {
        let (value, rest) = postcard::take_from_bytes(self.0).ok()?;
        self.0 = rest;
        Some(value)
    }

    #[inline]
    fn skip_value(&mut self) -> Option<()> {
        match *self.0.first()? {
            BOOLEAN => self.bytes(2).map(drop),
            INTEGER => self.bytes(1).and_then(|_| self.number()).map(drop),
            FLOAT => self.bytes(9).map(drop),
            STRING | BYTES => self.bytes(1).and_then(|_| self.text()).map(drop),
            _ => self.value().map(drop),
        }
    }

    #[inline]
    fn text(&mut self) -> Option<&'a [u8]> {
        let length = self.number()?;
        self.bytes(usize::try_from(length).ok()?)
    }

    #[inline]
    fn bytes(&mut self, count: usize) -> Option<&'a [u8]> {
        self.0.split_off(..count)
    }

    /// Reads an unsigned integer of variable length.
    #[inline(always)]
    fn number(&mut self) -> Option<u64> {
        match self.0.split_first()? {
            (&byte, rest) if byte < 0x80 => {
                self.0 = rest;
                Some(byte.into())
            }
            _ => self.long_number(),
        }
    }

    #[inline]
    fn long_number(&mut self) -> Option<u64> {
        let mut number = 0;
        let mut shift = 0;
        loop {
            let byte = *self.0.split_off_first()?;
            number |= u64::from(byte & 0x7f).checked_shl(shift)?;
            if byte < 0x80 {
                return Some(number);
            }
            shift += 7;
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::id::EntityId;
    use crate::record::{EdgeRecord, Locator, NodeRecord};
    use crate::value::{Date, Value};

    fn value() -> impl Strategy<Value = Value> {
        prop_oneof![
            any::<bool>().prop_map(Value::Boolean),
            any::<i64>().prop_map(Value::Integer),
            (-200..200_i64).prop_map(Value::Integer),
            (-1e9..1e9).prop_map(Value::Float),
            ".{0,200}".prop_map(Value::String),
            any::<Vec<u8>>().prop_map(Value::Bytes),
            (-9_999..9_999_i64).prop_map(|days| Value::Date(Date { days })),
            any::<Vec<i64>>().prop_map(|list| Value::List(list.into_iter().map(Value::Integer).collect())),
        ]
    }

    proptest! {
        #[test]
        fn what_is_picked_is_what_was_stored(
            labels in prop::collection::btree_set("[ab]{1,2}", 0..3),
            properties in prop::collection::btree_map("[ab]{1,2}", value(), 0..5),
            name in "[ab]{1,2}",
        ) {
            let id = EntityId::for_node(1);
            let node = NodeRecord::new(id, labels.clone(), properties.clone()).unwrap().encode();
            let locator = Locator { edge_type: "T".to_owned(), source: id, target: id };
            let edge = EdgeRecord::new(id, &locator, properties.clone()).unwrap().encode();
            let expected = properties.get(&name).map(ValueRef::from);
            prop_assert_eq!(&node_property(&node, &name).unwrap(), &expected);
            prop_assert_eq!(&encoded_value(encoded_node_property(&node, &name).unwrap()).unwrap(), &expected);
            let encoded = encoded_node_property(&node, &name).unwrap();
            let number = encoded_integer(encoded).map(ValueRef::Integer).or(encoded_float(encoded).map(ValueRef::Float));
            let is_number = |value: &ValueRef| matches!(value, ValueRef::Integer(_) | ValueRef::Float(_));
            prop_assert_eq!(number, expected.clone().filter(is_number));
            prop_assert_eq!(integer_of_edge(&edge, &name), encoded_integer(encoded));
            prop_assert_eq!(&edge_property(&edge, &name).unwrap(), &expected);
            prop_assert_eq!(has_label(&node, &name).unwrap(), labels.contains(&name));
        }
    }
}
