//! What a load without settings makes of a text, so that an export can check what it writes.

use csv::StringRecord;
use kotoba_proto::v1::Value;

use super::field::Notation;
pub(crate) use super::field::TaggedType;
pub(crate) use super::field::typed_json::{TYPE_KEY, VALUE_KEY};
pub(crate) use super::header::ARRAY_DELIMITER;
use super::{header, table};

/// An export writes its indexes and constraints into this file, which a load does not take for a table.
pub(crate) const SCHEMA_FILE: &str = "schema.cypher";
/// An export writes its triggers and jobs into this file.
pub(crate) const AUTOMATION_FILE: &str = "automation.cypher";

/// The value of a field in a column of that type; none where it is refused.
pub(crate) fn value(column_type: &str, text: &str, separator: char) -> Option<Value> {
    let (value_type, mut defaults) = header::column_type("", column_type).ok()?;
    // A load assumes this if the first fields of a column are all in brackets.
    defaults.has_brackets = true;
    Notation::default().read(&value_type, &defaults, text, separator).ok()
}

/// The key of the property that a column of a header names; none where it names no property, or runs into the next column.
pub(crate) fn key(column: &str) -> Option<String> {
    let header = table::join_options(&StringRecord::from(vec![column, ":ID"]));
    let layout = header::nodes(&header, Vec::new(), None).ok()?;
    let property = layout.shared.properties.into_iter().next()?;
    (header.len() == 2).then_some(property.key)
}
