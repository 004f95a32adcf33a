//! Cursors: where an answer was cut by its limit, as opaque bytes in a client's hand.
//!
//! One format byte, then postcard. A cursor carries the snapshot, so that all pages are of one state of the graph, and
//! a fingerprint of the query, so that it is not taken for the cursor of another.

use serde::{Deserialize, Serialize};

use super::{OrderBy, Query};
use crate::id::EntityId;
use crate::value::Value;

const FORMAT: u8 = 1;
/// The same with a checksum of all bytes behind them. Members of format level 0 do not read it.
const CHECKED_FORMAT: u8 = 2;
const CHECKSUM_BYTES: usize = 8;
/// Largest cursor that is read: the values that rows are ordered by are part of one entity, which is smaller.
const MAX_BYTES: usize = 2 << 20;

/// A place in the answer to one query at one snapshot.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Cursor {
    /// The timestamp that the answer is read at.
    pub snapshot: u64,
    fingerprint: [u8; 16],
    pub position: Position,
}

/// The last row that was given.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Position {
    /// Rows come in the order of the keys they are found by.
    Key(Vec<u8>),
    /// Rows come in an order by properties.
    Rank { values: Vec<Value>, id: EntityId },
}

/// Bytes that are no cursor, or not of this query.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CursorError {
    #[error("the cursor is damaged: send it exactly as it was returned, or run the query again without a cursor")]
    Malformed,
    #[error(
        "the cursor has format {0}, but this member reads formats {FORMAT} and {CHECKED_FORMAT}: run the query again without a cursor"
    )]
    UnknownFormat(u8),
    #[error("the cursor belongs to another query: send the same query and order, only the limit may change")]
    OtherQuery,
}

impl Cursor {
    pub fn new(snapshot: u64, query: &Query, order: &[OrderBy], position: Position) -> Self {
        Cursor {
            snapshot,
            fingerprint: fingerprint(query, order),
            position,
        }
    }

    pub fn encode(&self) -> Vec<u8> {
        encode(self, vec![FORMAT])
    }

    pub fn encode_checked(&self) -> Vec<u8> {
        let mut bytes = encode(self, vec![CHECKED_FORMAT]);
        bytes.extend(checksum(&bytes));
        bytes
    }

    /// Reads a cursor that was given for this query.
    pub fn decode(bytes: &[u8], query: &Query, order: &[OrderBy]) -> Result<Self, CursorError> {
        if bytes.len() > MAX_BYTES {
            return Err(CursorError::Malformed);
        }
        let body = match (bytes, bytes.split_last_chunk()) {
            ([FORMAT, body @ ..], _) => body,
            (_, Some((summed @ [CHECKED_FORMAT, body @ ..], sum))) if *sum == checksum(summed) => body,
            ([] | [CHECKED_FORMAT, ..], _) => return Err(CursorError::Malformed),
            ([format, ..], _) => return Err(CursorError::UnknownFormat(*format)),
        };
        let Ok((cursor, [])) = postcard::take_from_bytes::<Cursor>(body) else {
            return Err(CursorError::Malformed);
        };
        if cursor.fingerprint != fingerprint(query, order) {
            return Err(CursorError::OtherQuery);
        }
        Ok(cursor)
    }
}

fn checksum(bytes: &[u8]) -> [u8; CHECKSUM_BYTES] {
    *blake3::hash(bytes).as_bytes().first_chunk().expect("a hash is longer")
}

/// Names a query without its limit.
fn fingerprint(query: &Query, order: &[OrderBy]) -> [u8; 16] {
    let mut query = query.clone();
    if let Some(limit) = query.limit_mut() {
        *limit = None;
    }
    let hash = blake3::hash(&encode(&(query, order), Vec::new()));
    let mut short = [0; 16];
    short.copy_from_slice(&hash.as_bytes()[..16]);
    short
}

fn encode(value: &impl Serialize, into: Vec<u8>) -> Vec<u8> {
    postcard::to_extend(value, into).expect("sequences and maps know their length, and a vector takes every byte")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn find(label: &str, limit: u64) -> Query {
        Query::FindNodes {
            label: Some(label.to_owned()),
            filters: Vec::new(),
            limit: Some(limit),
        }
    }

    fn by(property: &str) -> Vec<OrderBy> {
        vec![OrderBy {
            property: property.to_owned(),
            descending: false,
        }]
    }

    fn cursor() -> Cursor {
        let position = Position::Rank {
            values: vec![Value::from(7)],
            id: EntityId::for_node(1),
        };
        Cursor::new(99, &find("A", 5), &by("p"), position)
    }

    #[test]
    fn a_cursor_comes_back_also_when_only_the_limit_changes() {
        let bytes = cursor().encode();
        assert_eq!(Cursor::decode(&bytes, &find("A", 800), &by("p")), Ok(cursor()));
    }

    #[test]
    fn a_cursor_of_another_query_or_order_is_refused() {
        let bytes = cursor().encode();
        for (query, order) in [(find("B", 5), by("p")), (find("A", 5), by("q"))] {
            assert_eq!(Cursor::decode(&bytes, &query, &order), Err(CursorError::OtherQuery));
        }
    }

    #[test]
    fn bytes_that_are_no_cursor_are_refused_with_what_to_do() {
        let bytes = cursor().encode();
        let decode = |bytes: &[u8]| Cursor::decode(bytes, &find("A", 5), &by("p")).unwrap_err();
        assert_eq!(decode(&[]), CursorError::Malformed);
        assert_eq!(decode(&bytes[..bytes.len() - 1]), CursorError::Malformed);
        assert_eq!(decode(&[&bytes[..], &[0]].concat()), CursorError::Malformed);
        assert_eq!(decode(&[1; 40]), CursorError::Malformed);
        let newer = decode(&[&[3], &bytes[1..]].concat());
        assert_eq!(newer, CursorError::UnknownFormat(3));
        assert!(newer.to_string().contains("run the query again without"));
    }

    #[test]
    fn a_cursor_with_a_checksum_is_read_and_refused_with_any_byte_changed() {
        let bytes = cursor().encode_checked();
        let decode = |bytes: &[u8]| Cursor::decode(bytes, &find("A", 5), &by("p"));
        assert_eq!(decode(&bytes), Ok(cursor()));
        for (at, bits) in (0..bytes.len()).flat_map(|at| (1..=u8::MAX).map(move |bits| (at, bits))) {
            let mut edited = bytes.clone();
            edited[at] ^= bits;
            assert!(decode(&edited).is_err(), "byte {at} ^ {bits}");
        }
    }

    #[test]
    fn a_cursor_of_lists_in_lists_does_not_overflow_the_stack() {
        let seven = encode(&Value::from(7), Vec::new());
        let in_list = encode(&Value::List(vec![Value::from(7)]), Vec::new());
        let (bytes, list) = (cursor().encode(), in_list.strip_suffix(seven.as_slice()).unwrap());
        let (head, tail) = bytes.split_at(bytes.len() - encode(&EntityId::for_node(1), seven).len());
        let nested = |depth| Cursor::decode(&[head, &list.repeat(depth), tail].concat(), &find("A", 5), &by("p"));
        assert_eq!(nested(500_000), Err(CursorError::Malformed));
        assert!(nested(32).is_ok());
    }
}
