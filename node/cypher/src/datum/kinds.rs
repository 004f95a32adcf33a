//! Sets of types: what an expression may be, and what a function takes.

use std::fmt;
use std::ops::BitOr;

use kotoba_graph::value::Value;

use super::Datum;

/// A set of types. Null belongs to every type.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Kinds(u16);

impl Kinds {
    pub const NONE: Kinds = Kinds(0);
    pub const BOOLEAN: Kinds = Kinds(1);
    pub const INTEGER: Kinds = Kinds(1 << 1);
    pub const FLOAT: Kinds = Kinds(1 << 2);
    pub const STRING: Kinds = Kinds(1 << 3);
    pub const LIST: Kinds = Kinds(1 << 4);
    pub const MAP: Kinds = Kinds(1 << 5);
    pub const NODE: Kinds = Kinds(1 << 6);
    pub const EDGE: Kinds = Kinds(1 << 7);
    pub const PATH: Kinds = Kinds(1 << 8);
    /// Dates and times.
    pub const INSTANT: Kinds = Kinds(1 << 9);
    pub const DURATION: Kinds = Kinds(1 << 10);
    pub const POINT: Kinds = Kinds(1 << 11);
    /// Bytes and links.
    pub const BYTES: Kinds = Kinds(1 << 12);
    pub const VECTOR: Kinds = Kinds(1 << 13);
    pub const UUID: Kinds = Kinds(1 << 14);
    pub const ANY: Kinds = Kinds((1 << 15) - 1);
    pub const NUMBER: Kinds = Kinds::INTEGER.or(Kinds::FLOAT);
    pub const ENTITY: Kinds = Kinds::NODE.or(Kinds::EDGE);
    /// What has keys.
    pub const KEYED: Kinds = Kinds::ENTITY.or(Kinds::MAP);

    pub const fn or(self, other: Kinds) -> Kinds {
        Kinds(self.0 | other.0)
    }

    pub const fn and(self, other: Kinds) -> Kinds {
        Kinds(self.0 & other.0)
    }

    pub fn meets(self, other: Kinds) -> bool {
        self.0 & other.0 != 0
    }
}

impl BitOr for Kinds {
    type Output = Self;

    fn bitor(self, other: Self) -> Self {
        self.or(other)
    }
}

impl fmt::Display for Kinds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const NAMES: [&str; 15] = [
            "a boolean",
            "an integer",
            "a float",
            "a string",
            "a list",
            "a map",
            "a node",
            "a relationship",
            "a path",
            "a date or time",
            "a duration",
            "a point",
            "bytes",
            "a vector",
            "a UUID",
        ];
        if *self == Kinds::ANY {
            return f.write_str("null");
        }
        let named = NAMES.iter().enumerate().filter(|(bit, _)| self.meets(Kinds(1 << bit)));
        f.write_str(&named.map(|(_, name)| *name).collect::<Vec<_>>().join(" or "))
    }
}

impl Datum {
    pub fn kind(&self) -> Kinds {
        match self {
            Datum::Null => Kinds::ANY,
            Datum::Boolean(_) => Kinds::BOOLEAN,
            Datum::Integer(_) => Kinds::INTEGER,
            Datum::Float(_) => Kinds::FLOAT,
            Datum::String(_) => Kinds::STRING,
            Datum::List(_) => Kinds::LIST,
            Datum::Map(_) => Kinds::MAP,
            Datum::Node(_) => Kinds::NODE,
            Datum::Edge(_) => Kinds::EDGE,
            Datum::Path(_) => Kinds::PATH,
            Datum::Other(value) => match **value {
                Value::Duration(_) => Kinds::DURATION,
                Value::Point(_) => Kinds::POINT,
                Value::Vector(_) => Kinds::VECTOR,
                Value::Uuid(_) => Kinds::UUID,
                Value::Bytes(_) | Value::Link(_) => Kinds::BYTES,
                _ => Kinds::INSTANT,
            },
        }
    }
}
