//! A position in the change stream, which consumers keep as opaque text.

use serde::{Deserialize, Serialize};

use crate::cid::base32;

const FORMAT: u8 = 1;
const CHECKSUM_BYTES: usize = 4;
/// The longest key is that of an edge whose type has the greatest length.
const MAX_TEXT_BYTES: usize = 4_096;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Position {
    /// The commit timestamp of the last transaction that lies before it, wholly or in part.
    pub timestamp: u64,
    /// The number of the last change within that transaction, and its place. It is none after the whole transaction.
    pub inside: Option<(u64, Vec<u8>)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PositionError {
    #[error("is not a position: use the id of a change, of db.cdc.current() or of db.cdc.earliest()")]
    Malformed,
    #[error(
        "is a position of another cluster or database; a restored or promoted cluster has a stream of its own, which begins at \
         db.cdc.earliest()"
    )]
    OtherCluster,
}

impl Position {
    /// Returns the text that takes the place of the cluster's id in the positions of a database.
    pub fn owner(cluster_id: &str, database: crate::key::DatabaseId) -> String {
        match database.is_default() {
            true => cluster_id.to_owned(),
            false => format!("{cluster_id}/{}", database.0),
        }
    }

    /// Returns the position after all changes at or below a timestamp.
    pub fn after(timestamp: u64) -> Self {
        Position {
            timestamp,
            inside: None,
        }
    }

    pub fn to_text(&self, cluster_id: &str) -> String {
        let fields = (cluster_tag(cluster_id), self);
        let mut bytes = postcard::to_extend(&fields, vec![FORMAT]).expect("a vector takes every byte");
        bytes.extend(checksum(&bytes));
        base32::encode(&bytes)
    }

    pub fn parse(text: &str, cluster_id: &str) -> Result<Self, PositionError> {
        let decode = || {
            let bytes = base32::decode(Some(text).filter(|text| text.len() <= MAX_TEXT_BYTES)?)?;
            let (body, sum) = bytes.split_last_chunk()?;
            let fields = body.strip_prefix(&[FORMAT]).filter(|_| checksum(body) == *sum)?;
            postcard::from_bytes::<([u8; 8], Position)>(fields).ok()
        };
        match decode() {
            Some((tag, position)) if tag == cluster_tag(cluster_id) => Ok(position),
            Some(_) => Err(PositionError::OtherCluster),
            None => Err(PositionError::Malformed),
        }
    }
}

fn cluster_tag(cluster_id: &str) -> [u8; 8] {
    hash(cluster_id.as_bytes())
}

fn checksum(bytes: &[u8]) -> [u8; CHECKSUM_BYTES] {
    hash(bytes)
}

fn hash<const N: usize>(bytes: &[u8]) -> [u8; N] {
    let hash = blake3::hash(bytes);
    std::array::from_fn(|at| hash.as_bytes()[at])
}
