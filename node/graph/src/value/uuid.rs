//! UUIDs as values. The library's own type is not stored, so that no update of it can change a record.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use uuid::fmt::Hyphenated;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Uuid(pub [u8; 16]);

impl fmt::Display for Uuid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        uuid::Uuid::from_bytes(self.0).fmt(f)
    }
}

impl FromStr for Uuid {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text.parse::<Hyphenated>() {
            Ok(parsed) => Ok(Uuid(parsed.into_uuid().into_bytes())),
            Err(_) => Err("a UUID is written like 550e8400-e29b-41d4-a716-446655440000"),
        }
    }
}
