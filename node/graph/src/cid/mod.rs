//! The content id of one version of a node or an edge.
//!
//! CIDv1, codec dag-cbor, multihash blake3-256, of the canonical block that [`crate::block`]
//! writes. Any IPFS tool can read the id, and anyone with a blake3 can check it. Fixed by tests/vectors/cid.txt.

pub(crate) mod base32;

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

/// Length of the binary form.
pub const CID_BYTES: usize = 36;

/// CID version 1, dag-cbor (0x71), blake3-256 (0x1e), 32 bytes of hash.
const PREFIX: [u8; 4] = [0x01, 0x71, 0x1e, 0x20];

/// The multibase letter of lower-case base32.
const BASE32: char = 'b';

/// Names one version of one entity by its content.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct VersionCid {
    digest: [u8; 32],
}

/// Not a content id of this database.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error("a content id has {CID_BYTES} bytes, not {0}")]
    Length(usize),
    #[error("a content id starts with 01711e20 (CIDv1, dag-cbor, blake3-256)")]
    Prefix,
    #[error("a content id in text is the letter b and lower-case base32 without padding")]
    Text,
}

impl VersionCid {
    /// The id of a canonical block.
    pub fn of_block(block: &[u8]) -> Self {
        VersionCid {
            digest: *blake3::hash(block).as_bytes(),
        }
    }

    pub(crate) fn of_digest(digest: [u8; 32]) -> Self {
        VersionCid { digest }
    }

    /// Returns the hash without the prefix, which is the same in every id.
    pub fn digest(self) -> [u8; 32] {
        self.digest
    }

    pub fn to_bytes(self) -> [u8; CID_BYTES] {
        let mut bytes = [0; CID_BYTES];
        bytes[..PREFIX.len()].copy_from_slice(&PREFIX);
        bytes[PREFIX.len()..].copy_from_slice(&self.digest);
        bytes
    }

    pub fn from_bytes(bytes: &[u8]) -> Result<Self, Error> {
        if bytes.len() != CID_BYTES {
            return Err(Error::Length(bytes.len()));
        }
        let digest = bytes.strip_prefix(&PREFIX).ok_or(Error::Prefix)?;
        let digest = digest.try_into().map_err(|_| Error::Length(bytes.len()))?;
        Ok(VersionCid { digest })
    }
}

impl fmt::Display for VersionCid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{BASE32}{}", base32::encode(&self.to_bytes()))
    }
}

impl fmt::Debug for VersionCid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "VersionCid({self})")
    }
}

impl FromStr for VersionCid {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let digits = text.strip_prefix(BASE32).ok_or(Error::Text)?;
        VersionCid::from_bytes(&base32::decode(digits).ok_or(Error::Text)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_of_other_codecs_hashes_or_lengths_are_refused() {
        let good = VersionCid::of_block(b"block").to_bytes();
        for at in 0..PREFIX.len() {
            let mut other = good;
            other[at] ^= 1;
            assert_eq!(VersionCid::from_bytes(&other), Err(Error::Prefix));
        }
        assert_eq!(VersionCid::from_bytes(&good[..35]), Err(Error::Length(35)));
        let text = VersionCid::from_bytes(&good).unwrap().to_string();
        assert_eq!(text.to_uppercase().parse::<VersionCid>(), Err(Error::Text));
        assert_eq!(text[1..].parse::<VersionCid>(), Err(Error::Text));
    }
}
