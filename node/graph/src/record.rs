//! What is stored under the keys: records of nodes and edges, and locators.
//!
//! One format byte, then postcard. A reader refuses a format it does not know, so that a rolling upgrade can
//! write a new one only when every member reads it. The bytes of format 1 are frozen by a test.
//!
//! Format 2 differs only in its [packed lists](PackedFloats). A commit converts to it from format level 2 on.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::block::{edge_block, node_block};
use crate::cid::VersionCid;
use crate::id::EntityId;
use crate::value::{PackedFloats, Properties, PropertiesRef, Value, ValueRef};
use crate::{key, limits};

pub(crate) const FORMAT: u8 = 1;
pub(crate) const PACKED_FORMAT: u8 = 2;
/// The record of a node or an edge ends with its content id.
const CID_BYTES: usize = 32;
/// A shorter record cannot have a list that is worth packing.
const MIN_BYTES_TO_PACK: usize = 160;

/// One version of a node.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct NodeRecord {
    pub labels: BTreeSet<String>,
    /// Invariant: none is null.
    pub properties: Properties,
    pub cid: VersionCid,
}

/// One version of an edge; its type and ends are in its key.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct EdgeRecord {
    /// Invariant: none is null.
    pub properties: Properties,
    pub cid: VersionCid,
}

/// The record of a node or an edge, read in place: nothing is copied.
#[derive(Debug, PartialEq, Deserialize)]
pub struct RecordRef<'a> {
    /// An edge has none.
    #[serde(borrow)]
    pub labels: Vec<&'a str>,
    pub properties: PropertiesRef<'a>,
    pub cid: VersionCid,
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
    #[error("a record has format {0}, this version reads formats {FORMAT} and {PACKED_FORMAT}: upgrade this member")]
    UnknownFormat(u8),
    #[error("a record is malformed")]
    Malformed(#[source] postcard::Error),
    #[error("a record has {0} bytes too many")]
    TooLong(usize),
    #[error("a record is not what was written: its content has another id than it says")]
    Content,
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
        encode(self)
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, Error> {
        let record = RecordRef::of_node(bytes)?;
        Ok(NodeRecord {
            labels: record.labels.into_iter().map(str::to_owned).collect(),
            properties: (&record.properties).into(),
            cid: record.cid,
        })
    }
}

impl<'a> RecordRef<'a> {
    pub fn of_node(bytes: &'a [u8]) -> Result<Self, Error> {
        decode(bytes)
    }

    pub fn of_edge(bytes: &'a [u8]) -> Result<Self, Error> {
        let (properties, cid) = decode(bytes)?;
        Ok(RecordRef {
            labels: Vec::new(),
            properties,
            cid,
        })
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
        encode(self)
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, Error> {
        let record = RecordRef::of_edge(bytes)?;
        Ok(EdgeRecord {
            properties: (&record.properties).into(),
            cid: record.cid,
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
        decode(bytes)
    }
}

/// Converts the value of a key to format 2. Returns none unless it is a record with a long list of floats.
pub fn pack(key: &[u8], value: &[u8]) -> Option<Vec<u8>> {
    if value.len() < MIN_BYTES_TO_PACK {
        return None;
    }
    let is_node = key::is_node(key);
    let record = match is_node {
        true => RecordRef::of_node(value).ok()?,
        false if key::is_out_half(key) => RecordRef::of_edge(value).ok()?,
        false => return None,
    };
    let mut buffers = vec![Vec::new(); record.properties.iter().len()];
    let mut properties = record.properties;
    let mut has_packed = false;
    for (value, buffer) in properties.values_mut().zip(&mut buffers) {
        if let ValueRef::List(list) = value
            && let Some(floats) = PackedFloats::of(list, buffer)
        {
            *value = ValueRef::Floats(floats);
            has_packed = true;
        }
    }
    let mut bytes = match is_node {
        _ if !has_packed => return None,
        true => encode(&(record.labels, properties, record.cid)),
        false => encode(&(properties, record.cid)),
    };
    bytes[0] = PACKED_FORMAT;
    Some(bytes)
}

/// Returns the content id at the end of a record. It tells whether two records of any formats have the same content.
pub fn cid_bytes(record: &[u8]) -> Option<&[u8; CID_BYTES]> {
    record.last_chunk()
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

fn decode<'a, T: Deserialize<'a>>(bytes: &'a [u8]) -> Result<T, Error> {
    let (format, body) = bytes.split_first().ok_or(Error::Empty)?;
    if ![FORMAT, PACKED_FORMAT].contains(format) {
        return Err(Error::UnknownFormat(*format));
    }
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
            let cid = printable(cid_bytes(&plain).unwrap());
            let expected = format!("020002016510{head}{}017a050107{cid}", bytes.repeat(16));
            assert_eq!(printable(&pack(&key, &plain).unwrap()), expected);
        }
    }

    #[test]
    fn a_packed_list_keeps_its_bits_and_its_content_id() {
        for odd in [-0.0, f64::NAN, -f64::NAN, f64::INFINITY, 1e300, 1e-320, 0.1] {
            let (key, record) = with_list((0..20).map(f64::from).chain([odd]));
            let plain = record.encode();
            let packed = pack(&key, &plain).unwrap();
            crate::sound::check(&key, &packed).unwrap();
            assert_eq!(cid_bytes(&packed), cid_bytes(&plain));
            assert_eq!(NodeRecord::decode(&packed).unwrap().encode(), plain);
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
        assert_eq!(NodeRecord::decode(&record.encode()).unwrap(), record);
        assert!(!record.properties.contains_key("gone"));
        let locator = Locator {
            edge_type: "KNOWS".to_owned(),
            source: EntityId::for_node(1),
            target: EntityId::for_node(2),
        };
        assert_eq!(Locator::decode(&locator.encode()).unwrap(), locator);
        let edge = EdgeRecord::new(EntityId::for_node(3), &locator, record.properties).unwrap();
        assert_eq!(EdgeRecord::decode(&edge.encode()).unwrap(), edge);
    }

    #[test]
    fn a_record_says_the_same_in_place() {
        let record = record();
        let bytes = record.encode();
        let in_place = RecordRef::of_node(&bytes).unwrap();
        assert_eq!((in_place.labels, in_place.cid), (vec!["Person"], record.cid));
        for (key, value) in &record.properties {
            assert_eq!(in_place.properties.get(key).map(Value::from).as_ref(), Some(value));
        }
        assert_eq!(in_place.properties.get("gone"), None);
    }

    #[test]
    fn an_unknown_format_says_what_to_do() {
        let mut bytes = record().encode();
        bytes[0] = 3;
        let error = NodeRecord::decode(&bytes).unwrap_err();
        assert_eq!(
            error.to_string(),
            "a record has format 3, this version reads formats 1 and 2: upgrade this member"
        );
    }

    #[test]
    fn damaged_records_are_refused() {
        let bytes = record().encode();
        assert!(matches!(NodeRecord::decode(&[]), Err(Error::Empty)));
        let cut = NodeRecord::decode(&bytes[..bytes.len() - 1]);
        assert!(matches!(cut, Err(Error::Malformed(_))));
        let long = NodeRecord::decode(&[bytes.as_slice(), &[0]].concat());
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
