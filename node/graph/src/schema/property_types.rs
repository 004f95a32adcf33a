//! The types that a constraint can require of a property.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::value::{Value, ValueRef};

/// The positions are stored. They are also the order in which Neo4j writes a union.
pub const SCALAR_TYPES: [&str; 11] = [
    "BOOLEAN",
    "STRING",
    "INTEGER",
    "FLOAT",
    "DATE",
    "LOCAL TIME",
    "ZONED TIME",
    "LOCAL DATETIME",
    "ZONED DATETIME",
    "DURATION",
    "POINT",
];

/// Each bit stands for the type at its position in [`SCALAR_TYPES`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PropertyTypes {
    scalars: u16,
    lists: u16,
}

/// Returns a position in [`SCALAR_TYPES`].
pub fn scalar_type_of(value: &Value) -> Option<usize> {
    Some(match value {
        Value::Boolean(_) => 0,
        Value::String(_) => 1,
        Value::Integer(_) => 2,
        Value::Float(_) => 3,
        Value::Date(_) => 4,
        Value::LocalTime(_) => 5,
        Value::Time(_) => 6,
        Value::LocalDateTime(_) => 7,
        Value::DateTime(_) => 8,
        Value::Duration(_) => 9,
        Value::Point(_) => 10,
        Value::Null
        | Value::Bytes(_)
        | Value::Link(_)
        | Value::List(_)
        | Value::Map(_)
        | Value::Vector(_)
        | Value::Uuid(_) => return None,
    })
}

impl PropertyTypes {
    pub fn allow(&mut self, scalar: usize, as_list: bool) {
        *(if as_list { &mut self.lists } else { &mut self.scalars }) |= 1 << scalar;
    }

    pub fn allows(self, value: &ValueRef) -> bool {
        let bit_of = |value: &ValueRef| scalar_type_of(&value.into()).map_or(0, |scalar| 1 << scalar);
        match value {
            ValueRef::List(list) => {
                list.iter()
                    .fold(self.lists, |fitting, element| fitting & bit_of(element))
                    != 0
            }
            ValueRef::Floats(_) => self.lists & bit_of(&ValueRef::Float(0.0)) != 0,
            scalar => self.scalars & bit_of(scalar) != 0,
        }
    }
}

impl fmt::Display for PropertyTypes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names = |bits: u16| {
            let all = SCALAR_TYPES.into_iter().enumerate();
            all.filter(move |(scalar, _)| bits & (1 << scalar) != 0)
                .map(|(_, name)| name)
        };
        let lists = names(self.lists).map(|name| format!("LIST<{name} NOT NULL>"));
        f.write_str(&Vec::from_iter(names(self.scalars).map(str::to_owned).chain(lists)).join(" | "))
    }
}
