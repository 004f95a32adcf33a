//! Which version a connection speaks.

pub const MAGIC: [u8; 4] = [0x60, 0x60, 0xb0, 0x17];
/// The magic, and four proposals.
pub const HANDSHAKE_BYTES: usize = 20;

/// A client proposes this to get a list of all versions, from which it then chooses.
pub const MANIFEST: [u8; 4] = [0, 0, 1, 0xff];

/// Major and minor.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Version(pub u8, pub u8);

/// The newest first. No driver speaks 5.5.
const SPOKEN: [Version; 14] = [
    Version(6, 1),
    Version(6, 0),
    Version(5, 8),
    Version(5, 7),
    Version(5, 6),
    Version(5, 4),
    Version(5, 3),
    Version(5, 2),
    Version(5, 1),
    Version(5, 0),
    Version(4, 4),
    Version(4, 3),
    Version(4, 2),
    Version(4, 1),
];

/// How values are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Dialect {
    pub has_element_ids: bool,
    /// The seconds of a zoned time count from the epoch in UTC. A driver of 4.4 may ask for that.
    pub is_utc: bool,
    /// A failure has a status of GQL beside its code.
    pub has_gql_errors: bool,
    /// Otherwise, a vector is sent as a list.
    pub has_vectors: bool,
    /// Otherwise, a UUID is sent as a string.
    pub has_uuids: bool,
}

impl Version {
    /// The best of the client's first proposal that is spoken here. A proposal names a version, and how many before it will do.
    pub fn negotiate(proposals: &[u8]) -> Option<Version> {
        proposals.as_chunks().0.iter().find_map(|&[_, range, minor, major]| {
            SPOKEN
                .into_iter()
                .find(|own| own.0 == major && (minor.saturating_sub(range)..=minor).contains(&own.1))
        })
    }

    /// Returns the list of all versions, if the client prefers it to its other proposals.
    pub fn manifest_for(proposals: &[u8]) -> Option<Vec<u8>> {
        let is_known = |proposal: &&[u8; 4]| **proposal == MANIFEST || Version::negotiate(*proposal).is_some();
        if *proposals.as_chunks().0.iter().find(is_known)? != MANIFEST {
            return None;
        }
        let no_capabilities = [0];
        Some(
            [
                &MANIFEST[..],
                &[SPOKEN.len() as u8],
                SPOKEN.map(Version::to_bytes).as_flattened(),
                &no_capabilities,
            ]
            .concat(),
        )
    }

    /// The answer to the handshake.
    pub fn to_bytes(self) -> [u8; 4] {
        [0, 0, self.1, self.0]
    }

    /// Before, HELLO holds the login.
    pub fn has_logon(self) -> bool {
        self >= Version(5, 1)
    }

    /// Older drivers fail if the counters of a summary say whether they contain updates.
    pub fn has_update_flags(self) -> bool {
        self >= Version(4, 4)
    }

    /// A summary then tells the outcome as a status of GQL.
    pub fn has_statuses(self) -> bool {
        self >= Version(5, 6)
    }

    /// BEGIN, and RUN outside a transaction, then name the database.
    pub fn names_database(self) -> bool {
        self >= Version(5, 8)
    }

    /// The answer to LOGON then has the server's own address.
    pub fn advertises_address(self) -> bool {
        self >= Version(5, 8)
    }

    pub fn dialect(self) -> Dialect {
        Dialect {
            has_element_ids: self.0 >= 5,
            is_utc: self.0 >= 5,
            has_gql_errors: self >= Version(5, 7),
            has_vectors: self >= Version(6, 0),
            has_uuids: self >= Version(6, 1),
        }
    }
}
