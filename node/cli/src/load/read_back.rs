//! What a load without settings makes of a text, so that an export can check what it writes.

use csv::StringRecord;
use kotoba_proto::v1::Value;
use kotoba_proto::value::ValueType;

use super::dialect::Format;
pub(crate) use super::field::typed_json::{TYPE_KEY, VALUE_KEY};
use super::field::{Defaults, Notation};
use super::{header, table};

/// The value of a field in a column of that type; none where it is missing or refused.
pub(crate) fn value(value_type: &ValueType, is_typed: bool, text: &str) -> Option<Value> {
    let (notation, separator) = (Notation::default(), Format::default().array_delimiter);
    let defaults = Defaults {
        is_typed,
        ..Defaults::default()
    };
    let read = || notation.read(value_type, &defaults, text, separator).ok();
    (!notation.is_missing(text)).then(read).flatten()
}

/// The key of the property that a column of a header names; none where it names no property, or runs into the next column.
pub(crate) fn key(column: &str) -> Option<String> {
    let header = table::join_options(&StringRecord::from(vec![column, ":ID"]));
    let layout = header::nodes(&header, Vec::new(), Format::default().array_delimiter, None).ok()?;
    let property = layout.shared.properties.into_iter().next()?;
    (header.len() == 2).then_some(property.key)
}
