//! Large properties, which are stored beside their records from format level 4 on.
//!
//! A *lean* record has a [`Reference`] in the place of each such value. A statement that neither reads nor writes the value
//! therefore pays nothing for it. Every write of a value also writes its record, so conflicts and locks concern only the record.
//!
//! Each large value of a node has a key of its own. Those of an edge follow its locator, in the value of the locator's key.
//! The deletion of an edge deletes that key anyway, so it does not have to read the record.
//!
//! Ordinary reads answer with *joined* records, which have all their values. Only the node cache gives lean ones.
//! [`RecordRef`] refuses a lean record, so that no reader can overlook a property.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::block::{edge_block, node_block, property_bytes};
use crate::id::EntityId;
use crate::record::{self, Error, JOINED_FORMAT, LEAN_EDGE_FORMAT, LEAN_FORMAT, Locator, RecordRef, SHORT_FORMAT};
use crate::value::{PackedFloats, Properties, PropertiesRef, Value, ValueRef};
use crate::{key, limits};

/// A value whose encoding is longer is stored beside its record. This belongs to the format.
pub(crate) const MAX_INLINE_BYTES: usize = 1 << 10;

/// The beginning of the blake3 hash of a value's encoding. What is stored of a value is its digest and its encoding.
pub type Digest = [u8; 16];

/// A property whose value is stored beside its record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reference<'a> {
    pub name: &'a str,
    /// What the property adds to the size of its entity.
    block_bytes: usize,
    pub(crate) digest: Digest,
}

/// A record in any format. Only a lean record has references.
#[derive(Debug, PartialEq)]
pub struct LeanRecord<'a> {
    pub is_of_edge: bool,
    pub labels: Vec<&'a str>,
    pub properties: PropertiesRef<'a>,
    /// Invariant: they are in the order of their names, and no property has the name of one.
    pub references: Vec<Reference<'a>>,
}

/// The value of a locator's key, if its edge has large values.
#[derive(Serialize, Deserialize)]
pub(crate) struct LoadedLocator<'a> {
    pub locator: Locator,
    /// Each is a digest and an encoding.
    #[serde(borrow)]
    pub values: Vec<&'a serde_bytes::Bytes>,
}

/// Returns whether a record has references.
#[inline]
pub fn is_lean(record: &[u8]) -> bool {
    matches!(record.first(), Some(&(LEAN_FORMAT | LEAN_EDGE_FORMAT)))
}

/// Returns whether a stored pair is a lean record.
#[inline]
pub fn is_lean_at(key: &[u8], value: &[u8]) -> bool {
    is_lean(value) && key::is_record(key)
}

/// Returns the locator alone, if a stored pair is a locator with large values.
#[inline]
pub fn bare_locator(key: &[u8], value: &[u8]) -> Option<Vec<u8>> {
    (is_lean(value) && key::is_locator(key)).then_some(())?;
    Some(LoadedLocator::of(value).ok()?.locator.encode())
}

/// Returns whether a record that was read is stored as a lean one.
pub fn is_stored_lean(record: &[u8]) -> bool {
    matches!(record.first(), Some(&(LEAN_FORMAT | LEAN_EDGE_FORMAT | JOINED_FORMAT)))
}

/// Returns whether a record is stored with large values in it, as before format level 4.
pub fn is_worth_separating(key: &[u8], record: &[u8]) -> bool {
    record.len() > MAX_INLINE_BYTES
        && !is_stored_lean(record)
        && LeanRecord::at(key, record).is_ok_and(|record| record.has_large_property())
}

/// Returns a joined record as one that is stored with its values in it, which is how backups hold it.
pub fn unseparated(mut record: Vec<u8>) -> Vec<u8> {
    if let Some(format @ &mut JOINED_FORMAT) = record.first_mut() {
        *format = SHORT_FORMAT;
    }
    record
}

/// Returns at least the size of the values that a record refers to.
#[inline]
pub fn referenced_bytes(record: &[u8]) -> usize {
    let of_references = |record: LeanRecord| record.references.iter().map(|reference| reference.block_bytes).sum();
    if is_lean(record) {
        LeanRecord::of(record).map_or(0, of_references)
    } else {
        0
    }
}

/// Decides between a reference and a new value for its property. The reference stays if it refers to an equal value.
pub fn keep_unchanged(references: &mut Vec<Reference>, properties: &mut Properties) {
    references.retain(|reference| {
        let Some(value) = properties.get(reference.name) else {
            return true;
        };
        let (value, mut buffer) = (ValueRef::from(value), Vec::new());
        let packed = match &value {
            ValueRef::List(list) => PackedFloats::of(list, &mut buffer).map(ValueRef::Floats),
            _ => None,
        };
        let encoded = encode_if_large(&packed.unwrap_or(value));
        let is_equal = encoded.is_some_and(|encoded| digest_of(&encoded) == reference.digest);
        if is_equal {
            properties.remove(reference.name);
        }
        is_equal
    });
}

/// Compares a stored value with its digest.
pub(crate) fn check_value(stored: &[u8]) -> Result<(), Error> {
    match stored.split_first_chunk() {
        Some((digest, encoded)) if *digest == digest_of(encoded) => Ok(()),
        _ => Err(Error::Content),
    }
}

impl<'a> LeanRecord<'a> {
    /// Takes any lean record, or the whole record of a node.
    pub fn of(bytes: &'a [u8]) -> Result<Self, Error> {
        Self::of_kind(false, bytes)
    }

    /// Takes any record with its key.
    pub fn at(key: &[u8], bytes: &'a [u8]) -> Result<Self, Error> {
        Self::of_kind(key::is_out_half(key), bytes)
    }

    /// A lean record tells its kind itself.
    pub fn of_kind(is_of_edge: bool, bytes: &'a [u8]) -> Result<Self, Error> {
        let (is_of_edge, (labels, properties, references)) = match bytes.split_first() {
            Some((&LEAN_FORMAT, fields)) => (false, record::decode_all(fields)?),
            Some((&LEAN_EDGE_FORMAT, fields)) => {
                let (properties, references) = record::decode_all(fields)?;
                (true, (Vec::new(), properties, references))
            }
            _ => {
                let whole = whole_record(is_of_edge, bytes)?;
                (is_of_edge, (whole.labels, whole.properties, Vec::new()))
            }
        };
        Ok(LeanRecord {
            is_of_edge,
            labels,
            properties,
            references,
        })
    }

    pub fn reference(&self, name: &str) -> Option<&Reference<'a>> {
        self.references.iter().find(|reference| reference.name == name)
    }

    /// Returns whether the record itself holds a value that belongs beside it.
    pub(crate) fn has_large_property(&self) -> bool {
        let mut values = self.properties.iter();
        values.any(|(_, value)| encode_if_large(value).is_some())
    }

    /// Returns the keys that hold the values of the references. It takes the key of the record, in any database.
    pub fn value_keys(&self, record_key: &[u8]) -> Vec<Vec<u8>> {
        if self.is_of_edge {
            return Vec::from_iter(self.references.first().map(|_| key::locator_of_half(record_key)));
        }
        let key_of = |reference: &Reference| key::large_value(record_key, reference.name);
        self.references.iter().map(key_of).collect()
    }

    /// Returns a joined record that has only the values of these references. It takes what the [keys](Self::value_keys) hold.
    ///
    /// The digests tell which of the given values belong to the record, so there may be others among them.
    pub fn join(&self, stored: &[impl AsRef<[u8]>]) -> Result<Vec<u8>, Error> {
        let mut values = Vec::new();
        for stored in stored {
            if !self.is_of_edge {
                values.push(stored.as_ref());
            } else if let Ok(loaded) = LoadedLocator::of(stored.as_ref()) {
                values.extend(loaded.values.into_iter().map(|value| &**value));
            }
        }
        self.join_values(&values)
    }

    /// Does the same as [`LeanRecord::join`], and takes the values from a whole record of the same entity.
    pub fn join_from(&self, whole: &[u8]) -> Result<Vec<u8>, Error> {
        let whole = whole_record(self.is_of_edge, whole)?;
        let stored_value = |reference: &Reference| {
            let encoded = whole.properties.get(reference.name).and_then(encode_if_large)?;
            Some(with_digest(&encoded))
        };
        self.join_values(&Vec::from_iter(self.references.iter().filter_map(stored_value)))
    }

    fn join_values(&self, values: &[impl AsRef<[u8]>]) -> Result<Vec<u8>, Error> {
        let large_bytes: usize = self.references.iter().map(|reference| reference.block_bytes).sum();
        let mut joined = Vec::with_capacity(large_bytes.min(limits::MAX_ENTITY_BYTES) + MAX_INLINE_BYTES);
        joined.push(JOINED_FORMAT);
        if !self.is_of_edge {
            put(&mut joined, &self.labels);
        }
        let mut inline = self.properties.iter().peekable();
        put(&mut joined, &(inline.len() + self.references.len()));
        for reference in &self.references {
            while let Some(property) = inline.next_if(|(name, _)| *name < reference.name) {
                put(&mut joined, property);
            }
            put(&mut joined, &reference.name);
            let encoded = values
                .iter()
                .find_map(|value| value.as_ref().strip_prefix(&reference.digest));
            joined.extend_from_slice(encoded.ok_or(Error::LargeValue)?);
        }
        inline.for_each(|property| put(&mut joined, property));
        Ok(joined)
    }

    /// A record without references gets format 3.
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut bytes = vec![match (self.references.is_empty(), self.is_of_edge) {
            (true, _) => SHORT_FORMAT,
            (false, true) => LEAN_EDGE_FORMAT,
            (false, false) => LEAN_FORMAT,
        }];
        if !self.is_of_edge {
            put(&mut bytes, &self.labels);
        }
        put(&mut bytes, &self.properties);
        if !self.references.is_empty() {
            put(&mut bytes, &self.references);
        }
        bytes
    }
}

impl<'a> LoadedLocator<'a> {
    pub fn of(bytes: &'a [u8]) -> Result<Self, Error> {
        record::decode_all(bytes.strip_prefix(&[LEAN_EDGE_FORMAT]).ok_or(Error::LargeValue)?)
    }

    pub fn encode(&self) -> Vec<u8> {
        let mut bytes = vec![LEAN_EDGE_FORMAT];
        put(&mut bytes, self);
        bytes
    }
}

fn whole_record(is_of_edge: bool, bytes: &[u8]) -> Result<RecordRef<'_>, Error> {
    match is_of_edge {
        true => RecordRef::of_edge(bytes),
        false => RecordRef::of_node(bytes),
    }
}

/// Returns a checked version of a node that keeps some references. Null properties are left out.
///
/// New large values stay in the record until its commit.
pub fn encode_node(
    id: EntityId,
    labels: &BTreeSet<String>,
    mut properties: Properties,
    references: Vec<Reference>,
) -> Result<Vec<u8>, limits::Error> {
    properties.retain(|_, value| *value != Value::Null);
    limits::check_node(labels, &properties)?;
    let block_bytes = node_block(id, labels, &properties).len();
    encode_checked(Some(labels), block_bytes, &properties, references)
}

/// Does the same as [`encode_node`] for an edge.
pub fn encode_edge(
    id: EntityId,
    edge: &Locator,
    mut properties: Properties,
    references: Vec<Reference>,
) -> Result<Vec<u8>, limits::Error> {
    properties.retain(|_, value| *value != Value::Null);
    limits::check_edge(&edge.edge_type, &properties)?;
    let block_bytes = edge_block(id, &edge.edge_type, edge.source, edge.target, &properties).len();
    encode_checked(None, block_bytes, &properties, references)
}

/// Only a node has labels. `block_bytes` is the size of the entity without its references.
fn encode_checked(
    labels: Option<&BTreeSet<String>>,
    block_bytes: usize,
    properties: &Properties,
    references: Vec<Reference>,
) -> Result<Vec<u8>, limits::Error> {
    let count = properties.len() + references.len();
    if count > limits::MAX_PROPERTIES {
        return Err(limits::Error::Properties(count));
    }
    let large_bytes: usize = references.iter().map(|reference| reference.block_bytes).sum();
    if block_bytes + large_bytes > limits::MAX_ENTITY_BYTES {
        return Err(limits::Error::Entity(block_bytes + large_bytes));
    }
    let mut buffers = vec![Vec::new(); properties.len()];
    let mut properties = PropertiesRef::from(properties);
    record::pack_lists(&mut properties, &mut buffers);
    let record = LeanRecord {
        is_of_edge: labels.is_none(),
        labels: labels.into_iter().flatten().map(String::as_str).collect(),
        properties,
        references,
    };
    Ok(record.encode())
}

impl<'a> Reference<'a> {
    pub(crate) fn new(name: &'a str, value: &ValueRef, digest: Digest) -> Self {
        Reference {
            name,
            block_bytes: property_bytes(name, value),
            digest,
        }
    }
}

pub(crate) fn encode_if_large(value: &ValueRef) -> Option<Vec<u8>> {
    let mut encoded = Vec::new();
    put(&mut encoded, value);
    (encoded.len() > MAX_INLINE_BYTES).then_some(encoded)
}

fn with_digest(encoded: &[u8]) -> Vec<u8> {
    [&digest_of(encoded), encoded].concat()
}

pub(crate) fn digest_of(encoded: &[u8]) -> Digest {
    let hash = blake3::hash(encoded);
    *hash.as_bytes().first_chunk().expect("a hash is longer than a digest")
}

fn put(bytes: &mut Vec<u8>, value: &impl Serialize) {
    let extended = postcard::to_extend(value, std::mem::take(bytes));
    *bytes = extended.expect("sequences know their length, and a vector takes every byte");
}
