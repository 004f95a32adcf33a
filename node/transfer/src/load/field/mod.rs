//! The text of a field as a value of its column's type. Pure.
//!
//! A spelling that has one meaning is read. One that has two, as `1,250` and `01/02/2024` have, needs a setting, which the error names.

pub(super) mod brackets;
mod interval;
mod list;
mod number;
pub(super) mod options;
mod tagged;
mod temporal;
pub(super) mod typed_json;
pub(super) mod warning;

use bytes::Bytes;
use kotoba_graph::limits::MAX_ENTITY_BYTES;
use kotoba_proto::v1::Value;
use kotoba_proto::value::ValueType;
pub(super) use number::Decimal;
pub(crate) use tagged::TaggedType;
pub(super) use temporal::{Zone, parse_date_format};

use super::document::apoc_json;
use super::error::excerpt;

/// A longer field cannot fit an entity, even as hexadecimal digits; it is refused before it takes memory as a value.
const MAX_FIELD_BYTES: usize = 2 * MAX_ENTITY_BYTES;
/// What programs write for a missing value.
const USUAL_NULLS: [&str; 9] = ["null", "\\N", "na", "n/a", "#n/a", "nan", "none", "nil", "-"];

/// How a file spells values.
#[derive(Clone, Debug, Default)]
pub(super) struct Notation {
    pub decimal: Option<Decimal>,
    /// The file may have decimal commas, so that without `decimal` `1.250` has two meanings.
    pub may_group_by_points: bool,
    /// As `strptime` takes it.
    pub date_format: Option<String>,
    /// Texts that stand for a missing value.
    pub nulls: Vec<String>,
    /// A string may hold a list or a point, as APOC writes them.
    pub has_json_lists: bool,
}

/// What the header of a column supplies where a value leaves it out.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Defaults {
    pub zone: Option<Zone>,
    /// The coordinate reference system of points.
    pub crs: Option<String>,
    /// True if objects in JSON can name a type; see [`typed_json`].
    pub is_typed: bool,
    /// True if `""` is an empty value, and if a whole number in a list of floats stays an integer.
    pub is_verbatim: bool,
    /// True if a list of strings is in brackets even where its elements have no quotes, as in `[a, b]`.
    pub has_brackets: bool,
    /// True if the column follows the rules of Amazon Neptune for dates, booleans and lists.
    pub is_neptune: bool,
    /// If this is set, it is the type of the column, whose `ValueType` is then `Json`.
    pub tagged: Option<TaggedType>,
}

impl Notation {
    pub(super) fn is_missing(&self, text: &str) -> bool {
        text.is_empty() || self.nulls.iter().any(|null| null == text)
    }

    /// Returns whether the user has declared that `""` is a missing value.
    pub(super) fn has_empty_null(&self) -> bool {
        self.nulls.iter().any(String::is_empty)
    }

    /// Adopts what is not decided yet from a text that can be read in one way only.
    pub(super) fn learn(&mut self, value_type: &ValueType, text: &str) {
        if self.decimal.is_none() && matches!(value_type, ValueType::Integer | ValueType::Float) {
            self.decimal = Decimal::shown_by(text);
        }
        if self.date_format.is_none() && has_date(value_type) {
            self.date_format = temporal::format_shown_by(text).map(str::to_owned);
        }
    }

    /// Reads a field; the error says what is wrong with it.
    pub(super) fn read(
        &self,
        value_type: &ValueType,
        defaults: &Defaults,
        text: &str,
        separator: char,
    ) -> Result<Value, String> {
        if defaults.is_verbatim && *value_type == ValueType::Bytes {
            return signed_bytes(text, separator);
        }
        if text.len() > MAX_FIELD_BYTES {
            return Err(format!(
                "the value has {} bytes, but a node or relationship can hold at most {MAX_ENTITY_BYTES}",
                text.len()
            ));
        }
        if let Some(tagged) = defaults.tagged {
            if let Some(vector) = list::vector_in_brackets(tagged, text) {
                return vector;
            }
            let has_commas = self.decimal == Some(Decimal::Comma) && separator != ',';
            return tagged.read(&text.replace(',', if has_commas { "." } else { "," }), separator);
        }
        let ValueType::List(element) = value_type else {
            let may_be_list = self.has_json_lists && *value_type == ValueType::String;
            let list = may_be_list.then(|| apoc_json::list_or_point(text)).flatten();
            return list.map_or_else(|| self.scalar(value_type, defaults, text), Ok);
        };
        self.list(element, defaults, text, separator)
    }

    fn scalar(&self, value_type: &ValueType, defaults: &Defaults, whole: &str) -> Result<Value, String> {
        let text = whole.trim();
        let plain = match value_type {
            // Blanks belong to texts alone.
            ValueType::String => return Ok(whole.into()),
            ValueType::Integer => number::plain_integer(text, self)?,
            ValueType::Float if defaults.is_verbatim => {
                return parse(&ValueType::Integer, text).or_else(|_| parse(value_type, text));
            }
            ValueType::Float => number::plain_float(text, self)?,
            ValueType::Boolean if defaults.is_neptune => return Ok(text.eq_ignore_ascii_case("true").into()),
            ValueType::Boolean => plain_boolean(text),
            ValueType::Date
            | ValueType::LocalTime
            | ValueType::Time
            | ValueType::LocalDateTime
            | ValueType::DateTime => {
                temporal::iso(value_type, text, self.date_format.as_deref(), defaults.zone.as_ref())
            }
            ValueType::Point => return point(text, defaults),
            ValueType::Json if defaults.is_typed => return typed_json::resolve(&parse(value_type, text)?),
            ValueType::Duration => interval::iso(text),
            // PostgreSQL writes this prefix before the digits.
            ValueType::Bytes => text.strip_prefix(r"\x").map(str::to_owned),
            ValueType::Null | ValueType::Json | ValueType::List(_) => None,
        };
        let read = plain.and_then(|plain| value_type.parse(&plain, ';').ok());
        read.map_or_else(|| parse(value_type, text), Ok)
    }
}

/// Reads bytes as neo4j-admin does, from numbers between -128 and 127.
fn signed_bytes(text: &str, separator: char) -> Result<Value, String> {
    let parts = text.split_terminator(separator);
    let bytes: Result<Bytes, _> = parts.map(|part| part.parse().map(i8::cast_unsigned)).collect();
    bytes
        .map(Value::from)
        .map_err(|_| format!("{:?} is not a list of bytes from -128 to 127", excerpt(text)))
}

fn plain_boolean(text: &str) -> Option<String> {
    match text.to_ascii_lowercase().as_str() {
        "true" | "t" | "yes" | "y" | "1" => Some("true".to_owned()),
        "false" | "f" | "no" | "n" | "0" => Some("false".to_owned()),
        _ => None,
    }
}

/// A point that names no system has that of its column.
fn point(text: &str, defaults: &Defaults) -> Result<Value, String> {
    let names_system = ["crs", "srid"]
        .iter()
        .any(|key| text.to_ascii_lowercase().contains(key));
    match defaults.crs.as_ref().filter(|_| !names_system) {
        Some(crs) => parse(&ValueType::Point, &text.replacen('{', &format!("{{crs:{crs}, "), 1)),
        None => parse(&ValueType::Point, text),
    }
}

fn parse(value_type: &ValueType, text: &str) -> Result<Value, String> {
    value_type.parse(text, ';').map_err(|error| {
        let shortened = error
            .to_string()
            .replacen(&format!("{text:?}"), &format!("{:?}", excerpt(text)), 1);
        shortened + &advice(value_type, text)
    })
}

fn has_date(value_type: &ValueType) -> bool {
    matches!(
        value_type,
        ValueType::Date | ValueType::LocalDateTime | ValueType::DateTime
    )
}

/// Returns whether some program writes this text for a missing value.
pub(super) fn is_usual_null(text: &str) -> bool {
    USUAL_NULLS.iter().any(|null| null.eq_ignore_ascii_case(text))
}

fn advice(value_type: &ValueType, text: &str) -> String {
    let has_date = has_date(value_type);
    if is_usual_null(text) {
        format!("; if it stands for a missing value, use --null '{text}'")
    } else if has_date && text.parse::<f64>().is_ok() {
        "; if a spreadsheet wrote a day as a number, format the column as dates there".to_owned()
    } else if has_date {
        "; for another format, use --date-format, such as '%d/%m/%Y' or '%m/%d/%y'".to_owned()
    } else {
        String::new()
    }
}
