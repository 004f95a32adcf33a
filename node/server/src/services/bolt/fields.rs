//! Takes the fields out of the map of a request. A field of the wrong type is refused, and so is a field that nothing has taken.

use kotoba_bolt::Metadata;
use kotoba_gateway::cypher::{Failure, code};
use kotoba_graph::limits::shortened;
use kotoba_graph::value::Value;

/// The fields of a request that have not been taken yet. A field that is null counts as absent.
pub struct Fields(Metadata);

impl Fields {
    pub fn new(mut entries: Metadata) -> Self {
        entries.retain(|_, value| *value != Value::Null);
        Fields(entries)
    }

    pub fn text(&mut self, key: &str) -> Result<Option<String>, Failure> {
        self.take(key, "a string", text_of)
    }

    pub fn integer(&mut self, key: &str) -> Result<Option<i64>, Failure> {
        self.take(key, "an integer", |value| match value {
            Value::Integer(number) => Some(number),
            _ => None,
        })
    }

    pub fn map(&mut self, key: &str) -> Result<Option<Metadata>, Failure> {
        self.take(key, "a map", |value| match value {
            Value::Map(entries) => Some(entries),
            _ => None,
        })
    }

    /// Takes a list of strings, and leaves out its nulls.
    pub fn texts(&mut self, key: &str) -> Result<Option<Vec<String>>, Failure> {
        self.take(key, "a list of strings", |value| match value {
            Value::List(values) => {
                let present = values.into_iter().filter(|value| *value != Value::Null);
                present.map(text_of).collect()
            }
            _ => None,
        })
    }

    /// Refuses the fields that are left.
    pub fn finish(self, message: &str) -> Result<(), Failure> {
        match self.0.keys().next() {
            Some(key) => Err(invalid(format!("{message} has no field {:?}", shortened(key)))),
            None => Ok(()),
        }
    }

    fn take<T>(&mut self, key: &str, expected: &str, read: fn(Value) -> Option<T>) -> Result<Option<T>, Failure> {
        let wrong_type = || invalid(format!("{key} must be {expected}"));
        let value = self.0.remove(key);
        value.map(|value| read(value).ok_or_else(wrong_type)).transpose()
    }
}

fn text_of(value: Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text),
        _ => None,
    }
}

pub fn invalid(message: impl ToString) -> Failure {
    Failure::new(code::INVALID_REQUEST, message)
}
