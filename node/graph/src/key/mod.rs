//! Every key of the graph. No other module makes or takes apart a key.
//!
//! A key is slot (two bytes, big endian), kind (one letter), then its fields so that bytes sort as fields do.
//! Outside the default [`database`], the number of the database is stored before the kind. The functions that take a key apart
//! pass over it.
//!
//! | kind | fields | value |
//! |---|---|---|
//! | `N` node record | node | [`crate::record::NodeRecord`] |
//! | `V` large value, from format level 4 on | node, property | see [`crate::large_values`] |
//! | `E` locator | edge | [`crate::record::Locator`], and from format level 4 on the edge's large values |
//! | `O` out half, in the source's slot | source, type, target, edge | [`crate::record::EdgeRecord`] |
//! | `I` in half, in the target's slot | target, type, source, edge | empty |
//! | `L` label index, in the node's slot | label, node | empty |
//! | `R` receipt, in a slot that the request writes | client, sequence | [`crate::receipt::Receipt`] |
//! | `A` author, in the slot of one of the transaction's records, from format level 4 on | transaction | [`crate::change::Author`] |
//! | `F` position, in slot 0, from format level 2 on | | how far the changes of another cluster are applied |
//! | `C` progress, in slot 0, from format level 4 on | | how many slots have no record with a large value in it |
//! | `J` job, in the database's first slot, from format level 4 on | the job's place | its id, and its last due time that has taken effect |
//! | `J` clock, in slot 0, from format level 4 on | 255 | how far a member's clock was behind, and when |
//! | `P`, `U`, `X`, `S` | see [`index`] | |

mod bytes;
pub mod database;
pub mod index;
mod range;
#[cfg(test)]
mod tests;

use std::fmt::Write as _;

pub use database::DatabaseId;
pub use range::{
    Range, SlotRange, end_of, in_halves, in_halves_begin, in_halves_everywhere, label_everywhere, labels_everywhere,
    labels_in, nodes_everywhere, out_halves, out_halves_begin, out_halves_everywhere, put_halves_begin, successor,
    with_type,
};

use crate::id::{EntityId, Slot};

/// What a key is, taken apart.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Key {
    Node(EntityId),
    Locator(EntityId),
    Out {
        source: EntityId,
        edge_type: String,
        target: EntityId,
        edge: EntityId,
    },
    In {
        target: EntityId,
        edge_type: String,
        source: EntityId,
        edge: EntityId,
    },
    Label {
        label: String,
        node: EntityId,
    },
    Receipt {
        slot: Slot,
        client: [u8; 16],
        sequence: u64,
    },
}

/// Bytes that no version of this module wrote.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error("a key is cut short, too long or has fields that cannot be")]
    Malformed,
    #[error("a key has slot {0}, but there are 4096 slots")]
    Slot(u16),
    #[error("a key lies in slot {found}, but its fields belong to slot {expected}")]
    WrongSlot { found: Slot, expected: Slot },
    #[error("a key has the unknown kind {0:#04x}: it was written by a newer version")]
    UnknownKind(u8),
}

/// The third byte of a plain key.
#[derive(Clone, Copy)]
enum Kind {
    Node,
    Locator,
    Out,
    In,
    Label,
    Receipt,
}

impl Kind {
    const fn byte(self) -> u8 {
        match self {
            Kind::Node => b'N',
            Kind::Locator => b'E',
            Kind::Out => b'O',
            Kind::In => b'I',
            Kind::Label => b'L',
            Kind::Receipt => b'R',
        }
    }

    fn of_byte(byte: u8) -> Result<Self, Error> {
        match byte {
            b'N' => Ok(Kind::Node),
            b'E' => Ok(Kind::Locator),
            b'O' => Ok(Kind::Out),
            b'I' => Ok(Kind::In),
            b'L' => Ok(Kind::Label),
            b'R' => Ok(Kind::Receipt),
            other => Err(Error::UnknownKind(other)),
        }
    }
}

/// The key of a node's record.
pub fn node(id: EntityId) -> Vec<u8> {
    let mut key = prefix(id.slot(), Kind::Node, ID_BYTES);
    key.extend(id.number().to_be_bytes());
    key
}

/// Returns the same key as [`node`], without an allocation.
pub fn node_inline(id: EntityId) -> [u8; HEAD_BYTES] {
    let mut key = [Kind::Node.byte(); HEAD_BYTES];
    key[..2].copy_from_slice(&id.slot().number().to_be_bytes());
    key[PREFIX_BYTES..].copy_from_slice(&id.number().to_be_bytes());
    key
}

/// Returns the key of a large value of a node. It takes the key of the node's record, in any database.
pub fn large_value(node_key: &[u8], property: &str) -> Vec<u8> {
    let mut key = large_values_of(node_key);
    bytes::put_text(&mut key, property);
    key
}

/// Returns what the keys of all large values of a node begin with.
pub fn large_values_of(node_key: &[u8]) -> Vec<u8> {
    let mut key = node_key.to_vec();
    key[node_key.len() - database::from_kind(node_key).len()] = LARGE_VALUE;
    key
}

/// The key that finds an edge from its id.
pub fn locator(edge: EntityId) -> Vec<u8> {
    let mut key = prefix(edge.slot(), Kind::Locator, ID_BYTES);
    key.extend(edge.number().to_be_bytes());
    key
}

/// Returns the key of an edge's locator. It takes the key of the edge's out half, in any database.
pub fn locator_of_half(out_half: &[u8]) -> Vec<u8> {
    let before_kind = &out_half[..out_half.len() - database::from_kind(out_half).len()];
    let edge = &out_half[out_half.len().saturating_sub(ID_BYTES)..];
    [before_kind, &[Kind::Locator.byte()], edge].concat()
}

/// The key of an edge's out half, which holds its record.
pub fn out_half(source: EntityId, edge_type: &str, target: EntityId, edge: EntityId) -> Vec<u8> {
    half(Kind::Out, source, edge_type, target, edge)
}

/// The key of an edge's in half.
pub fn in_half(target: EntityId, edge_type: &str, source: EntityId, edge: EntityId) -> Vec<u8> {
    half(Kind::In, target, edge_type, source, edge)
}

fn half(kind: Kind, near: EntityId, edge_type: &str, far: EntityId, edge: EntityId) -> Vec<u8> {
    let mut key = prefix(near.slot(), kind, 3 * ID_BYTES + bytes::text_bytes(edge_type));
    key.extend(near.number().to_be_bytes());
    bytes::put_text(&mut key, edge_type);
    key.extend(far.number().to_be_bytes());
    key.extend(edge.number().to_be_bytes());
    key
}

/// The key that says that a node has a label.
pub fn label(label: &str, node: EntityId) -> Vec<u8> {
    let mut key = prefix(node.slot(), Kind::Label, bytes::text_bytes(label) + ID_BYTES);
    bytes::put_text(&mut key, label);
    key.extend(node.number().to_be_bytes());
    key
}

/// The key of a request's receipt, in a slot that the request writes.
pub fn receipt(slot: Slot, client: [u8; 16], sequence: u64) -> Vec<u8> {
    let mut key = prefix(slot, Kind::Receipt, client.len() + 8);
    key.extend(client);
    key.extend(sequence.to_be_bytes());
    key
}

/// Returns the temporary key that names the author of a transaction in the change stream. `transaction` must be unique.
pub fn author(slot: u16, transaction: &[u8]) -> Vec<u8> {
    [&slot.to_be_bytes()[..], &[AUTHOR], transaction].concat()
}

/// Partitions treat a key of this kind as the header of its transaction.
const AUTHOR: u8 = b'A';

/// The key that says how far the changes of another cluster are applied.
pub const REPLAY_POSITION: [u8; PREFIX_BYTES] = [0, 0, POSITION];
const POSITION: u8 = b'F';
const LARGE_VALUE: u8 = b'V';

/// The key that says in how many slots all large values are stored beside their records.
pub const SEPARATED_SLOTS: [u8; PREFIX_BYTES] = [0, 0, CONVERSION];
const CONVERSION: u8 = b'C';

/// The key that says how far a member's clock was behind the others.
pub const CLOCK_LAG: [u8; PREFIX_BYTES + 1] = [0, 0, JOB, u8::MAX];
const JOB: u8 = b'J';

/// Returns the key that holds the last due time of the job at a place.
pub fn job_progress(slot: Slot, place: u8) -> Vec<u8> {
    let [high, low] = slot.number().to_be_bytes();
    vec![high, low, JOB, place]
}

/// The kinds of the keys that hold records. Edges depend on nodes.
pub const RECORD_KINDS: [u8; 2] = [Kind::Node.byte(), Kind::Out.byte()];

const PREFIX_BYTES: usize = 3;
const ID_BYTES: usize = 8;
/// The slot, the kind and the node with which the key of a node or a half begins.
pub const HEAD_BYTES: usize = PREFIX_BYTES + ID_BYTES;

/// The beginning of a key, with room for its fields.
fn prefix(slot: Slot, kind: Kind, fields: usize) -> Vec<u8> {
    let [high, low] = slot.number().to_be_bytes();
    let mut key = Vec::with_capacity(PREFIX_BYTES + fields);
    key.extend([high, low, kind.byte()]);
    key
}

/// The slot of any key, also of kinds this version does not know.
pub fn slot_of(key: &[u8]) -> Result<Slot, Error> {
    let number = u16::from_be_bytes(bytes::take_array(&mut &*key)?);
    Slot::new(number).ok_or(Error::Slot(number))
}

#[inline]
fn kind_of(key: &[u8]) -> Option<u8> {
    database::from_kind(key).first().copied()
}

/// Returns whether a key, in either form, ends behind the node of a half or before that.
pub fn is_head(key: &[u8]) -> bool {
    database::from_kind(key).len() <= 1 + ID_BYTES
}

/// Whether a key stands for a part of the graph. The others are derived from those, or last for minutes: no backup holds them.
/// A backup has large values in their records.
pub fn is_of_graph(key: &[u8]) -> bool {
    let kind = kind_of(key).unwrap_or_default();
    ![
        Kind::Receipt.byte(),
        AUTHOR,
        POSITION,
        CONVERSION,
        JOB,
        LARGE_VALUE,
        index::PROPERTY,
        index::UNIQUE,
        index::SEARCH,
        index::SCHEMA,
    ]
    .contains(&kind)
}

pub fn is_node(key: &[u8]) -> bool {
    kind_of(key) == Some(Kind::Node.byte())
}

/// Returns whether a key holds the record of a node or of an edge.
pub fn is_record(key: &[u8]) -> bool {
    kind_of(key).is_some_and(|kind| RECORD_KINDS.contains(&kind))
}

pub fn is_author(key: &[u8]) -> bool {
    kind_of(key) == Some(AUTHOR)
}

pub fn is_large_value(key: &[u8]) -> bool {
    kind_of(key) == Some(LARGE_VALUE)
}

/// Returns the label if a key, in any database, is the beginning of the keys of exactly one label.
pub fn label_of_prefix(prefix: &[u8]) -> Option<String> {
    let mut rest = database::from_kind(prefix).strip_prefix(&[Kind::Label.byte()])?;
    bytes::take_text(&mut rest).ok().filter(|_| rest.is_empty())
}

pub fn is_out_half(key: &[u8]) -> bool {
    kind_of(key) == Some(Kind::Out.byte())
}

/// Every edge has one.
pub fn is_locator(key: &[u8]) -> bool {
    kind_of(key) == Some(Kind::Locator.byte())
}

/// Of a half: its near end, and the shortest type.
const BEFORE_FAR_END: usize = PREFIX_BYTES + ID_BYTES + 2;

/// Whether a half is an out half, and the node that it leads to; none for a key of another kind. What lies between is not looked
/// at: a walk asks this of every edge that it meets.
pub fn far_end(key: &[u8]) -> Result<Option<(bool, EntityId)>, Error> {
    let outgoing = match Kind::of_byte(kind_of(key).ok_or(Error::Malformed)?)? {
        Kind::Out => true,
        Kind::In => false,
        Kind::Node | Kind::Locator | Kind::Label | Kind::Receipt => return Ok(None),
    };
    let mut ends = key.last_chunk::<{ 2 * ID_BYTES }>().ok_or(Error::Malformed)?.as_slice();
    if key.len() < BEFORE_FAR_END + ends.len() {
        return Err(Error::Malformed);
    }
    Ok(Some((outgoing, take_id(&mut ends)?)))
}

/// Reads the ids of the nodes that halves lead to, which stand side by side.
pub fn far_ends(ends: &[u8]) -> impl Iterator<Item = Result<EntityId, Error>> {
    let (whole, rest) = ends.as_chunks::<ID_BYTES>();
    let cut = (!rest.is_empty()).then_some(Err(Error::Malformed));
    whole.iter().map(|end| take_id(&mut end.as_slice())).chain(cut)
}

/// A key as hex, for messages.
pub fn printable(key: &[u8]) -> String {
    key.iter().fold(String::new(), |mut text, byte| {
        write!(text, "{byte:02x}").expect("writing to a string cannot fail");
        text
    })
}

impl Key {
    pub fn encode(&self) -> Vec<u8> {
        match self {
            Key::Node(id) => node(*id),
            Key::Locator(edge) => locator(*edge),
            Key::Out {
                source,
                edge_type,
                target,
                edge,
            } => out_half(*source, edge_type, *target, *edge),
            Key::In {
                target,
                edge_type,
                source,
                edge,
            } => in_half(*target, edge_type, *source, *edge),
            Key::Label { label: name, node } => label(name, *node),
            Key::Receipt { slot, client, sequence } => receipt(*slot, *client, *sequence),
        }
    }

    /// Takes a key apart; only what [`Key::encode`] gives is accepted, in any database.
    pub fn decode(key: &[u8]) -> Result<Self, Error> {
        let slot = slot_of(key)?;
        let mut rest = database::from_kind(key);
        let kind = Kind::of_byte(bytes::take_byte(&mut rest)?)?;
        let decoded = Key::decode_fields(slot, kind, &mut rest)?;
        if !rest.is_empty() {
            return Err(Error::Malformed);
        }
        match decoded.slot() {
            expected if expected == slot => Ok(decoded),
            expected => Err(Error::WrongSlot { found: slot, expected }),
        }
    }

    fn decode_fields(slot: Slot, kind: Kind, rest: &mut &[u8]) -> Result<Self, Error> {
        Ok(match kind {
            Kind::Node => Key::Node(take_id(rest)?),
            Kind::Locator => Key::Locator(take_id(rest)?),
            Kind::Out => Key::Out {
                source: take_id(rest)?,
                edge_type: bytes::take_text(rest)?,
                target: take_id(rest)?,
                edge: take_id(rest)?,
            },
            Kind::In => Key::In {
                target: take_id(rest)?,
                edge_type: bytes::take_text(rest)?,
                source: take_id(rest)?,
                edge: take_id(rest)?,
            },
            Kind::Label => Key::Label {
                label: bytes::take_text(rest)?,
                node: take_id(rest)?,
            },
            Kind::Receipt => Key::Receipt {
                slot,
                client: bytes::take_array(rest)?,
                sequence: u64::from_be_bytes(bytes::take_array(rest)?),
            },
        })
    }

    fn slot(&self) -> Slot {
        match self {
            Key::Node(id) | Key::Locator(id) => id.slot(),
            Key::Out { source, .. } => source.slot(),
            Key::In { target, .. } => target.slot(),
            Key::Label { node, .. } => node.slot(),
            Key::Receipt { slot, .. } => *slot,
        }
    }
}

fn take_id(rest: &mut &[u8]) -> Result<EntityId, Error> {
    let number = u64::from_be_bytes(bytes::take_array(rest)?);
    EntityId::from_number(number).ok_or(Error::Malformed)
}
