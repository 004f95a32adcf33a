//! What is stored under the keys: records of nodes and edges, and locators.
//!
//! One format byte, then postcard. A reader refuses a format it does not know, so that a rolling upgrade can
//! write a new one only when every member reads it. The bytes of format 1 are frozen by a test.
//!
//! Format 2 differs only in its [packed lists](PackedFloats). A commit converts to it from format level 2 on.
//!
//! Format 3 is format 2 without the content id at its end. Only [`Format::convert`] produces it.
//!
//! Format 4 is the [lean record](crate::large_values) of a node: format 3, followed by its references. Format 5 is such a record
//! after a reader has joined it with its values. It has the layout of format 3, and is never stored. Format 6 is the lean record
//! of an edge, and the locator that holds the values of that record.

use std::borrow::Cow;
use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::block::{edge_block, edge_block_in_place, node_block, node_block_in_place};
use crate::cid::VersionCid;
use crate::id::EntityId;
use crate::key::Key;
use crate::large_values::is_lean;
use crate::value::{PackedFloats, Properties, PropertiesRef, Value, ValueRef};
use crate::{key, limits};

pub(crate) const FORMAT: u8 = 1;
pub(crate) const PACKED_FORMAT: u8 = 2;
pub(crate) const SHORT_FORMAT: u8 = 3;
pub(crate) const LEAN_FORMAT: u8 = 4;
pub(crate) const JOINED_FORMAT: u8 = 5;
pub(crate) const LEAN_EDGE_FORMAT: u8 = 6;
/// In formats 1 and 2, the record of a node or an edge ends with its content id.
const CID_BYTES: usize = 32;
/// A shorter record cannot have a list that is worth packing.
const MIN_BYTES_TO_PACK: usize = 160;

/// The newest format that a commit may write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    Plain,
    Packed,
    /// Nothing in such a record shows damage, so it may be stored only in files that have checksums of their own.
    WithoutCid,
    /// In addition, large values are stored beside their records.
    Lean,
}

/// One version of a node.
#[derive(Clone, Debug, PartialEq)]
pub struct NodeRecord {
    pub labels: BTreeSet<String>,
    /// Invariant: none is null.
    pub properties: Properties,
    pub cid: VersionCid,
}

/// One version of an edge; its type and ends are in its key.
#[derive(Clone, Debug, PartialEq)]
pub struct EdgeRecord {
    /// Invariant: none is null.
    pub properties: Properties,
    pub cid: VersionCid,
}

/// The record of a node or an edge, read in place: nothing is copied.
#[derive(Debug, PartialEq)]
pub struct RecordRef<'a> {
    /// An edge has none.
    pub labels: Vec<&'a str>,
    pub properties: PropertiesRef<'a>,
    /// This is none in format 3.
    pub(crate) stored_cid: Option<VersionCid>,
}

/// Where an edge's halves are: it never changes while the edge lives.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Locator {
    pub edge_type: String,
    pub source: EntityId,
    pub target: EntityId,
}

/// Stored bytes cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("a record is empty")]
    Empty,
    #[error("a record has format {0}, this version reads formats {FORMAT} to {LEAN_EDGE_FORMAT}: upgrade this member")]
    UnknownFormat(u8),
    #[error("a record is malformed")]
    Malformed(#[source] postcard::Error),
    #[error("a record has {0} bytes too many")]
    TooLong(usize),
    #[error("a record is not what was written: its content has another id than it says")]
    Content,
    #[error("a large property value is missing, or belongs to another version of its record")]
    LargeValue,
    #[error("a key is not that of a node or an edge")]
    OtherKey,
}

impl NodeRecord {
    /// A checked version; null properties are left out.
    pub fn new(id: EntityId, labels: BTreeSet<String>, properties: Properties) -> Result<Self, limits::Error> {
        let properties = without_nulls(properties);
        limits::check_node(&labels, &properties)?;
        let block = node_block(id, &labels, &properties);
        limits::check_size(&block)?;
        Ok(NodeRecord {
            labels,
            properties,
            cid: VersionCid::of_block(&block),
        })
    }

    pub fn encode(&self) -> Vec<u8> {
        encode(&(&self.labels, PropertiesRef::from(&self.properties), self.cid))
    }

    pub fn decode(id: EntityId, bytes: &[u8]) -> Result<Self, Error> {
        let record = RecordRef::of_node(bytes)?;
        Ok(NodeRecord {
            cid: record.node_cid(id),
            labels: record.labels.into_iter().map(str::to_owned).collect(),
            properties: (&record.properties).into(),
        })
    }
}

impl<'a> RecordRef<'a> {
    pub fn of_node(bytes: &'a [u8]) -> Result<Self, Error> {
        let ((labels, properties), stored_cid) = decode_with_cid(bytes)?;
        Ok(RecordRef {
            labels,
            properties,
            stored_cid,
        })
    }

    pub fn of_edge(bytes: &'a [u8]) -> Result<Self, Error> {
        let (properties, stored_cid) = decode_with_cid(bytes)?;
        Ok(RecordRef {
            labels: Vec::new(),
            properties,
            stored_cid,
        })
    }

    /// Computes the content id if the record does not have it.
    pub fn node_cid(&self, id: EntityId) -> VersionCid {
        let block = || node_block_in_place(id, self.labels.iter().copied(), &self.properties);
        self.stored_cid.unwrap_or_else(|| VersionCid::of_block(&block()))
    }

    /// Computes the content id if the record does not have it.
    pub fn edge_cid(&self, id: EntityId, edge: &Locator) -> VersionCid {
        let block = || edge_block_in_place(id, &edge.edge_type, edge.source, edge.target, &self.properties);
        self.stored_cid.unwrap_or_else(|| VersionCid::of_block(&block()))
    }

    /// Also returns the content id.
    fn at_key(key: &[u8], bytes: &'a [u8]) -> Result<(VersionCid, Self), Error> {
        match Key::decode(key) {
            Ok(Key::Node(id)) => RecordRef::of_node(bytes).map(|record| (record.node_cid(id), record)),
            Ok(Key::Out {
                source,
                edge_type,
                target,
                edge,
            }) => {
                let locator = Locator {
                    edge_type,
                    source,
                    target,
                };
                RecordRef::of_edge(bytes).map(|record| (record.edge_cid(edge, &locator), record))
            }
            Ok(_) | Err(_) => Err(Error::OtherKey),
        }
    }
}

impl EdgeRecord {
    /// A checked version of the edge at a locator; null properties are left out.
    pub fn new(id: EntityId, locator: &Locator, properties: Properties) -> Result<Self, limits::Error> {
        let properties = without_nulls(properties);
        limits::check_edge(&locator.edge_type, &properties)?;
        let Locator {
            edge_type,
            source,
            target,
        } = locator;
        let block = edge_block(id, edge_type, *source, *target, &properties);
        limits::check_size(&block)?;
        Ok(EdgeRecord {
            properties,
            cid: VersionCid::of_block(&block),
        })
    }

    pub fn encode(&self) -> Vec<u8> {
        encode(&(PropertiesRef::from(&self.properties), self.cid))
    }

    pub fn decode(id: EntityId, locator: &Locator, bytes: &[u8]) -> Result<Self, Error> {
        let record = RecordRef::of_edge(bytes)?;
        Ok(EdgeRecord {
            properties: (&record.properties).into(),
            cid: record.edge_cid(id, locator),
        })
    }
}

impl Locator {
    /// The key of the out half of the edge that has this locator.
    pub fn out_half(&self, edge: EntityId) -> Vec<u8> {
        key::out_half(self.source, &self.edge_type, self.target, edge)
    }

    /// The key of the in half of the edge that has this locator.
    pub fn in_half(&self, edge: EntityId) -> Vec<u8> {
        key::in_half(self.target, &self.edge_type, self.source, edge)
    }

    pub fn encode(&self) -> Vec<u8> {
        encode(self)
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, Error> {
        match bytes.split_first().ok_or(Error::Empty)? {
            (&(FORMAT | PACKED_FORMAT), body) => decode_all(body),
            (format, _) => Err(Error::UnknownFormat(*format)),
        }
    }
}

impl Format {
    /// Converts the value of a key before its commit. Values that are no records stay as they are.
    ///
    /// Large values stay in the record. [`Mutation::convert`](crate::operation::Mutation::convert) moves them.
    pub fn convert(self, key: &[u8], value: &mut Vec<u8>) {
        let converted = match self {
            Format::Plain => unpack_node(key, value),
            Format::Packed | Format::WithoutCid | Format::Lean => pack(key, value),
        };
        if let Some(converted) = converted {
            *value = converted;
        }
        let omits_cid = matches!(self, Format::WithoutCid | Format::Lean);
        if omits_cid && key::is_record(key) && stored_cid(value).is_some() {
            value.truncate(value.len() - CID_BYTES);
            value[0] = SHORT_FORMAT;
        }
    }
}

/// Converts the value of a key to format 2. Returns none unless it is a record of format 1 with a long list of floats.
pub fn pack(key: &[u8], value: &[u8]) -> Option<Vec<u8>> {
    if value.len() < MIN_BYTES_TO_PACK {
        return None;
    }
    stored_cid(value)?;
    let is_node = key::is_node(key);
    let record = match is_node {
        true => RecordRef::of_node(value).ok()?,
        false if key::is_out_half(key) => RecordRef::of_edge(value).ok()?,
        false => return None,
    };
    let cid = record.stored_cid?;
    let mut buffers = vec![Vec::new(); record.properties.iter().len()];
    let mut properties = record.properties;
    let has_packed = pack_lists(&mut properties, &mut buffers);
    let mut bytes = match is_node {
        _ if !has_packed => return None,
        true => encode(&(record.labels, properties, cid)),
        false => encode(&(properties, cid)),
    };
    bytes[0] = PACKED_FORMAT;
    Some(bytes)
}

/// Converts the record of a node from format 2 to format 1. Returns none for any other value.
fn unpack_node(key: &[u8], value: &[u8]) -> Option<Vec<u8>> {
    (value.first() == Some(&PACKED_FORMAT)).then_some(())?;
    match Key::decode(key) {
        Ok(Key::Node(id)) => Some(NodeRecord::decode(id, value).ok()?.encode()),
        Ok(_) | Err(_) => None,
    }
}

/// Takes a buffer for each property. Returns whether it has packed a list.
pub(crate) fn pack_lists<'a>(properties: &mut PropertiesRef<'a>, buffers: &'a mut [Vec<u8>]) -> bool {
    let mut has_packed = false;
    for (value, buffer) in properties.values_mut().zip(buffers) {
        if let ValueRef::List(list) = value
            && let Some(floats) = PackedFloats::of(list, buffer)
        {
            *value = ValueRef::Floats(floats);
            has_packed = true;
        }
    }
    has_packed
}

/// Returns whether the value of a key is a record that members below format level 3 cannot read.
pub fn has_vector_or_uuid(key: &[u8], value: &[u8]) -> bool {
    RecordRef::at_key(key, value).is_ok_and(|(_, record)| Value::Map((&record.properties).into()).has_vector_or_uuid())
}

/// Returns the content id of the record at a key. It is the same in all formats.
pub fn content_id(key: &[u8], record: &[u8]) -> Result<VersionCid, Error> {
    match stored_cid(record) {
        Some(cid) => Ok(cid),
        None => Ok(RecordRef::at_key(key, record)?.0),
    }
}

/// Compares two records of one entity without computing a content id. Each must have a content id, or have its lists packed.
///
/// A lean record differs from every whole one.
pub fn have_same_content(one: &[u8], other: &[u8]) -> bool {
    fn fields(record: &[u8]) -> Option<&[u8]> {
        record.get(1..record.len() - stored_cid(record).map_or(0, |_| CID_BYTES))
    }
    match (stored_cid(one), stored_cid(other)) {
        (Some(one), Some(other)) => one == other,
        _ => is_lean(one) == is_lean(other) && fields(one) == fields(other),
    }
}

/// Returns a record in format 1 or 2, so that its receiver can check it.
pub fn with_content_id<'a>(key: &[u8], bytes: &'a [u8]) -> Result<Cow<'a, [u8]>, Error> {
    let Some((&(SHORT_FORMAT..=LEAN_EDGE_FORMAT), fields)) = bytes.split_first() else {
        return Ok(bytes.into());
    };
    let (cid, record) = RecordRef::at_key(key, bytes)?;
    let mut values = record.properties.iter().map(|(_, value)| value);
    let is_packed = values.any(|value| matches!(value, ValueRef::Floats(_)));
    let format = if is_packed { PACKED_FORMAT } else { FORMAT };
    Ok([&[format], fields, &cid.digest()].concat().into())
}

fn stored_cid(record: &[u8]) -> Option<VersionCid> {
    match record.split_first()? {
        (&(FORMAT | PACKED_FORMAT), body) => body.last_chunk().copied().map(VersionCid::of_digest),
        _ => None,
    }
}

fn without_nulls(properties: Properties) -> Properties {
    properties
        .into_iter()
        .filter(|(_, value)| *value != Value::Null)
        .collect()
}

/// Room for what most records take: growing into it step by step copies them several times.
const MOST_BYTES: usize = 512;

fn encode(record: &impl Serialize) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(MOST_BYTES);
    bytes.push(FORMAT);
    postcard::to_extend(record, bytes).expect("sequences and maps know their length, and a vector takes every byte")
}

fn decode_with_cid<'a, T: Deserialize<'a>>(bytes: &'a [u8]) -> Result<(T, Option<VersionCid>), Error> {
    let (fields, cid) = match bytes.split_first().ok_or(Error::Empty)? {
        (&(SHORT_FORMAT | JOINED_FORMAT), fields) => (fields, None),
        (&(LEAN_FORMAT | LEAN_EDGE_FORMAT), _) => return Err(Error::LargeValue),
        (&(FORMAT | PACKED_FORMAT), body) => {
            let cut_short = Error::Malformed(postcard::Error::DeserializeUnexpectedEnd);
            let (fields, digest) = body.split_last_chunk().ok_or(cut_short)?;
            (fields, Some(VersionCid::of_digest(*digest)))
        }
        (format, _) => return Err(Error::UnknownFormat(*format)),
    };
    Ok((decode_all(fields)?, cid))
}

pub(crate) fn decode_all<'a, T: Deserialize<'a>>(body: &'a [u8]) -> Result<T, Error> {
    match postcard::take_from_bytes(body).map_err(Error::Malformed)? {
        (record, []) => Ok(record),
        (_, rest) => Err(Error::TooLong(rest.len())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::key::printable;
    use crate::value::{Date, Point};

    fn record() -> NodeRecord {
        let properties = Properties::from([
            ("age".to_owned(), Value::from(42)),
            ("born".to_owned(), Value::Date(Date { days: -1 })),
            ("gone".to_owned(), Value::Null),
            (
                "home".to_owned(),
                Value::Point(Point {
                    srid: 7203,
                    x: 1.5,
                    y: 2.0,
                    z: None,
                }),
            ),
        ]);
        let labels = BTreeSet::from(["Person".to_owned()]);
        NodeRecord::new(EntityId::for_node(1), labels, properties).unwrap()
    }

    #[test]
    fn format_1_is_frozen() {
        let fields = "0106506572736f6e0303616765025404626f726e090104686f6d650fa338\
            000000000000f83f000000000000004000";
        let digest = "883d5b94643ca5feafe282f2497a47d6d41cd67892c608ac7d8bc7ba08f8b78f";
        assert_eq!(printable(&record().encode()), format!("01{fields}{digest}"));
    }

    fn with_list(elements: impl Iterator<Item = f64>) -> (Vec<u8>, NodeRecord) {
        let id = EntityId::for_node(1);
        let list = Value::List(elements.map(Value::Float).collect());
        let properties = Properties::from([("e".to_owned(), list), ("z".to_owned(), Value::Bytes(vec![7]))]);
        (key::node(id), NodeRecord::new(id, BTreeSet::new(), properties).unwrap())
    }

    #[test]
    fn format_2_is_frozen() {
        for (element, head, bytes) in [(1.5, "0140", "0000c03f"), (0.1, "008001", "9a9999999999b93f")] {
            let (key, record) = with_list([element; 16].into_iter());
            let plain = record.encode();
            let cid = printable(&record.cid.digest());
            let expected = format!("020002016510{head}{}017a050107{cid}", bytes.repeat(16));
            assert_eq!(printable(&pack(&key, &plain).unwrap()), expected);
        }
    }

    #[test]
    fn format_3_is_frozen_and_gives_the_same_content_id_as_the_others() {
        let [source, target, id] = [1, 2, 3].map(EntityId::for_node);
        let locator = Locator {
            edge_type: "KNOWS".to_owned(),
            source,
            target,
        };
        let edge = EdgeRecord::new(id, &locator, record().properties).unwrap();
        let (key, vector) = with_list([0.5; 40].into_iter());
        for (key, plain, cid) in [
            (key.clone(), record().encode(), record().cid),
            (key, vector.encode(), vector.cid),
            (locator.out_half(id), edge.encode(), edge.cid),
        ] {
            let [packed, mut short] = [Format::Packed, Format::WithoutCid].map(|format| {
                let mut bytes = plain.clone();
                format.convert(&key, &mut bytes);
                bytes
            });
            assert_eq!(short, [&[3], &packed[1..packed.len() - 32]].concat());
            assert_eq!(content_id(&key, &short).unwrap(), cid);
            assert_eq!(with_content_id(&key, &short).unwrap(), packed);
            assert!(have_same_content(&short, &packed) && have_same_content(&plain, &packed));
            crate::sound::check(&key, &short).unwrap();

            // The last 32 bytes of a short record say nothing about its beginning.
            short[3] ^= 1;
            assert!(!have_same_content(&short, &packed));
            assert_ne!(content_id(&key, &short).ok(), Some(cid));
        }
        let mut of_locator = locator.encode();
        Format::WithoutCid.convert(&key::locator(id), &mut of_locator);
        assert_eq!(of_locator, locator.encode());
    }

    #[test]
    fn a_packed_list_keeps_its_bits_and_its_content_id() {
        for odd in [-0.0, f64::NAN, -f64::NAN, f64::INFINITY, 1e300, 1e-320, 0.1] {
            let (key, record) = with_list((0..20).map(f64::from).chain([odd]));
            let plain = record.encode();
            let packed = pack(&key, &plain).unwrap();
            crate::sound::check(&key, &packed).unwrap();
            assert_eq!(content_id(&key, &packed).unwrap(), record.cid);
            assert_eq!(
                NodeRecord::decode(EntityId::for_node(1), &packed).unwrap().encode(),
                plain
            );
            let picked = crate::pick::node_property(&packed, "z").unwrap();
            assert_eq!(picked, Some(ValueRef::Bytes(&[7])));
        }
    }

    #[test]
    fn a_record_without_a_long_list_of_floats_keeps_format_1() {
        let (key, short) = with_list((0..15).map(f64::from));
        let (_, mut mixed) = with_list((0..40).map(f64::from));
        if let Some(Value::List(list)) = mixed.properties.get_mut("e") {
            list.push(Value::Integer(1));
        }
        assert_eq!([short, mixed].map(|record| pack(&key, &record.encode())), [None, None]);
    }

    #[test]
    fn records_come_back_and_hold_no_null() {
        let record = record();
        assert_eq!(
            NodeRecord::decode(EntityId::for_node(1), &record.encode()).unwrap(),
            record
        );
        assert!(!record.properties.contains_key("gone"));
        let locator = Locator {
            edge_type: "KNOWS".to_owned(),
            source: EntityId::for_node(1),
            target: EntityId::for_node(2),
        };
        assert_eq!(Locator::decode(&locator.encode()).unwrap(), locator);
        let edge = EdgeRecord::new(EntityId::for_node(3), &locator, record.properties).unwrap();
        assert_eq!(
            EdgeRecord::decode(EntityId::for_node(3), &locator, &edge.encode()).unwrap(),
            edge
        );
    }

    #[test]
    fn a_record_says_the_same_in_place() {
        let record = record();
        let bytes = record.encode();
        let in_place = RecordRef::of_node(&bytes).unwrap();
        assert_eq!(
            (in_place.labels, in_place.stored_cid),
            (vec!["Person"], Some(record.cid))
        );
        for (key, value) in &record.properties {
            assert_eq!(in_place.properties.get(key).map(Value::from).as_ref(), Some(value));
        }
        assert_eq!(in_place.properties.get("gone"), None);
    }

    #[test]
    fn an_unknown_format_says_what_to_do() {
        let mut bytes = record().encode();
        bytes[0] = 7;
        let error = NodeRecord::decode(EntityId::for_node(1), &bytes).unwrap_err();
        assert_eq!(
            error.to_string(),
            "a record has format 7, this version reads formats 1 to 6: upgrade this member"
        );
    }

    #[test]
    fn damaged_records_are_refused() {
        let bytes = record().encode();
        assert!(matches!(
            NodeRecord::decode(EntityId::for_node(1), &[]),
            Err(Error::Empty)
        ));
        let cut = NodeRecord::decode(EntityId::for_node(1), &bytes[..bytes.len() - 1]);
        assert!(matches!(cut, Err(Error::Malformed(_))));
        let long = NodeRecord::decode(EntityId::for_node(1), &[bytes.as_slice(), &[0]].concat());
        assert!(matches!(long, Err(Error::TooLong(1))));
    }

    #[test]
    fn an_entity_above_its_size_is_refused_although_each_property_fits() {
        let half = Value::Bytes(vec![0; 600_000]);
        let properties = Properties::from([("a".to_owned(), half.clone()), ("b".to_owned(), half)]);
        let refused = NodeRecord::new(EntityId::for_node(1), BTreeSet::new(), properties);
        assert!(matches!(refused, Err(limits::Error::Entity(1_200_000..))));
    }
}
