//! The consistency level that a driver asks for, in the query of its address or in the metadata of a transaction.

use std::time::Duration;

use kotoba_bolt::Metadata;
use kotoba_gateway::cypher::{Failure, code};
use kotoba_gateway::{Level, Reading};
use kotoba_graph::limits::shortened;
use kotoba_graph::value::Value;

pub const LEVEL_KEY: &str = "kotoba.consistency";
pub const STALENESS_KEY: &str = "kotoba.max_staleness_ms";

/// What a client has chosen. A transaction is Strong unless something else is chosen.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Choice {
    level: Option<Level>,
    max_staleness: Option<Duration>,
}

impl Choice {
    /// Reads a routing context, in which drivers pass on the query of a `neo4j://` address.
    pub fn of_address(context: &Metadata) -> Result<Self, Failure> {
        Self::of(context, "consistency", "max_staleness_ms")
    }

    /// Reads the metadata of a transaction.
    pub fn of_transaction(entries: &Metadata) -> Result<Self, Failure> {
        Self::of(entries, LEVEL_KEY, STALENESS_KEY)
    }

    fn of(entries: &Metadata, level_key: &str, staleness_key: &str) -> Result<Self, Failure> {
        let level = entries.get(level_key).map(|value| {
            level_of(value).ok_or_else(|| invalid(level_key, "strong, read-your-writes or eventual", value))
        });
        let max_staleness = entries.get(staleness_key).map(|value| {
            milliseconds_of(value).ok_or_else(|| invalid(staleness_key, "a number of milliseconds", value))
        });
        Ok(Choice {
            level: level.transpose()?,
            max_staleness: max_staleness.transpose()?,
        })
    }

    /// Returns whether a replica that does not lead may answer by itself.
    pub fn is_weak(self) -> bool {
        self.level.is_some_and(|level| level != Level::Strong)
    }

    /// Returns the reading with whatever was chosen in place of its own values.
    pub fn apply_to(self, reading: Reading) -> Reading {
        Reading {
            level: self.level.unwrap_or(reading.level),
            max_staleness: self.max_staleness.or(reading.max_staleness),
            ..reading
        }
    }
}

fn level_of(value: &Value) -> Option<Level> {
    let Value::String(name) = value else {
        return None;
    };
    match name.to_ascii_lowercase().as_str() {
        "strong" => Some(Level::Strong),
        "read-your-writes" => Some(Level::ReadYourWrites),
        "eventual" => Some(Level::Eventual),
        _ => None,
    }
}

/// An address has only text, and JavaScript's driver sends plain numbers as floats.
fn milliseconds_of(value: &Value) -> Option<Duration> {
    let milliseconds: u32 = match value {
        Value::Integer(number) => (*number).try_into().ok()?,
        Value::Float(number) if (0.0..=f64::from(u32::MAX)).contains(number) => *number as u32,
        Value::String(text) => text.parse().ok()?,
        _ => return None,
    };
    Some(Duration::from_millis(milliseconds.into()))
}

fn invalid(key: &str, expected: &str, value: &Value) -> Failure {
    let found = match value {
        Value::String(text) => format!(", not {:?}", shortened(text)),
        _ => String::new(),
    };
    Failure::new(code::INVALID_REQUEST, format!("{key} must be {expected}{found}"))
}
