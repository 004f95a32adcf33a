//! Bolt, the protocol of Neo4j's drivers, in the versions 4.4 and 5.0 to 5.4: bytes in, bytes out, and no socket.
//!
//! A connection begins with a handshake. Messages follow, each one PackStream structure, cut into chunks.

mod chunk;
mod handshake;
mod pack;
mod reply;
mod request;
#[cfg(test)]
mod tests;
mod unpack;

pub use chunk::{Dechunker, Piece};
pub use handshake::{Dialect, HANDSHAKE_BYTES, MAGIC, Version};
pub use pack::{Answer, Packer};
pub use reply::Reply;
pub use request::{Metadata, Request, is_reset};
pub use unpack::{Malformed, footprint, unpack_message};

/// The tags of PackStream's structures.
mod tag {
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
}
