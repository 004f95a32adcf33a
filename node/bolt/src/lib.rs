//! Bolt, the protocol of Neo4j's drivers, in the versions 4.1 to 6.1: bytes in, bytes out, and no socket.
//!
//! A connection begins with a handshake. Messages follow, each one PackStream structure, cut into chunks.

mod chunk;
mod handshake;
mod pack;
mod reply;
mod request;
mod status;
#[cfg(test)]
mod tests;
mod unpack;

pub use chunk::{Dechunker, Piece};
pub use handshake::{Dialect, HANDSHAKE_BYTES, MAGIC, MANIFEST, Version};
pub use pack::{Answer, Packer};
pub use reply::Reply;
pub use request::{Metadata, Request, is_reset};
pub use unpack::{Malformed, footprint, unpack_message};

/// The tags of PackStream's structures.
mod tag {
    use kotoba_graph::value::CoordinateType;

    pub const NODE: u8 = b'N';
    pub const RELATIONSHIP: u8 = b'R';
    pub const UNBOUND_RELATIONSHIP: u8 = b'r';
    pub const PATH: u8 = b'P';
    pub const DATE: u8 = b'D';
    pub const TIME: u8 = b'T';
    pub const LOCAL_TIME: u8 = b't';
    pub const LOCAL_DATE_TIME: u8 = b'd';
    pub const DATE_TIME: u8 = b'I';
    pub const ZONED_DATE_TIME: u8 = b'i';
    /// These two count the seconds of the wall clock, as Bolt did before 5.0.
    pub const LEGACY_DATE_TIME: u8 = b'F';
    pub const LEGACY_ZONED_DATE_TIME: u8 = b'f';
    pub const DURATION: u8 = b'E';
    pub const POINT_2D: u8 = b'X';
    pub const POINT_3D: u8 = b'Y';
    pub const VECTOR: u8 = b'V';
    /// A server sends this in place of a value that the connection's version has no type for.
    pub const UNSUPPORTED: u8 = b'?';
    /// A UUID is no structure, but this marker and 16 bytes.
    pub const UUID_MARKER: u8 = 0xe0;
    /// The first field of a vector is one of these markers.
    pub const COORDINATE_TYPES: [(u8, CoordinateType); 6] = [
        (0xc8, CoordinateType::Integer8),
        (0xc9, CoordinateType::Integer16),
        (0xca, CoordinateType::Integer32),
        (0xcb, CoordinateType::Integer64),
        (0xc6, CoordinateType::Float32),
        (0xc1, CoordinateType::Float64),
    ];
}

/// The key under which a member names its cluster in the answer to HELLO. Neo4j's drivers ignore it.
pub const CLUSTER_ID_KEY: &str = "kotoba.cluster_id";
