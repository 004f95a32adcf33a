//! Builds the values of results, and the lists in error messages.

use kotoba_graph::value::{Properties, Value};

use crate::Page;

/// A map, or the only row of a result.
#[derive(Clone, Debug, Default)]
pub struct Fields(pub Properties);

pub trait IntoValue {
    fn into_value(self) -> Value;
}

impl Fields {
    pub fn set(&mut self, name: &str, value: impl IntoValue) {
        self.0.insert(name.to_owned(), value.into_value());
    }

    pub fn with(mut self, name: &str, value: impl IntoValue) -> Self {
        self.set(name, value);
        self
    }

    pub fn into_page(self) -> Page {
        let (names, row) = self.0.into_iter().unzip();
        Page::Rows { names, rows: vec![row] }
    }
}

impl<K: ToString, V: IntoValue> FromIterator<(K, V)> for Fields {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        let entry = |(name, value): (K, V)| (name.to_string(), value.into_value());
        Fields(entries.into_iter().map(entry).collect())
    }
}

pub fn list<T: IntoValue>(elements: impl IntoIterator<Item = T>) -> Value {
    Value::List(elements.into_iter().map(T::into_value).collect())
}

/// Returns about how much memory a value takes.
pub fn bytes_of(value: &Value) -> usize {
    const BYTES_OF_A_TREE: usize = 640;
    size_of::<Value>()
        + match value {
            Value::String(text) => text.len(),
            Value::Bytes(bytes) => bytes.len(),
            Value::Vector(vector) => vector.bytes.len(),
            Value::List(elements) => elements.iter().map(bytes_of).sum(),
            Value::Map(entries) => {
                let of_entries = entries.iter().map(|(key, value)| key.len() + bytes_of(value));
                BYTES_OF_A_TREE + of_entries.sum::<usize>()
            }
            _ => 0,
        }
}

/// Writes names as in `['a', 'b']`.
pub fn quoted_list(names: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    const MAX_NAMES: usize = 50;
    let quoted = |name: &str| format!("'{}'", kotoba_graph::limits::shortened(name));
    let names = Vec::from_iter(names.into_iter().take(MAX_NAMES).map(|name| quoted(name.as_ref())));
    format!("[{}]", names.join(", "))
}

impl IntoValue for Value {
    fn into_value(self) -> Value {
        self
    }
}

impl IntoValue for Fields {
    fn into_value(self) -> Value {
        Value::Map(self.0)
    }
}

impl IntoValue for bool {
    fn into_value(self) -> Value {
        Value::Boolean(self)
    }
}

impl IntoValue for i64 {
    fn into_value(self) -> Value {
        Value::Integer(self)
    }
}

impl IntoValue for usize {
    fn into_value(self) -> Value {
        Value::Integer(i64::try_from(self).unwrap_or(i64::MAX))
    }
}

impl IntoValue for f64 {
    fn into_value(self) -> Value {
        Value::Float(self)
    }
}

impl IntoValue for f32 {
    fn into_value(self) -> Value {
        Value::Float(self.into())
    }
}

impl IntoValue for &str {
    fn into_value(self) -> Value {
        Value::String(self.to_owned())
    }
}

impl IntoValue for &String {
    fn into_value(self) -> Value {
        Value::String(self.clone())
    }
}

impl IntoValue for String {
    fn into_value(self) -> Value {
        Value::String(self)
    }
}

impl<T: IntoValue> IntoValue for Option<T> {
    fn into_value(self) -> Value {
        self.map_or(Value::Null, T::into_value)
    }
}
