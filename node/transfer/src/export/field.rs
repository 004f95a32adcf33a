//! A value as a field of a table. Pure.
//!
//! A type of neo4j-admin's is chosen where `kotoba load` reads the same value back from it; else `json`, which only
//! `kotoba load` knows.

use kotoba_proto::v1::value::Kind;
use kotoba_proto::v1::{Point, Value};
use kotoba_proto::value::{ValueType, to_json};
use serde_json::json;

use crate::load::read_back::{self, TYPE_KEY, TaggedType, VALUE_KEY};

pub(super) const USUAL_SEPARATOR: &str = ";";
/// This divides the elements of a list until the export knows that none contains the usual separator.
pub(super) const SAFE_SEPARATOR: &str = "\u{1f}";

#[derive(Debug, PartialEq)]
pub(super) struct Field {
    pub column_type: ColumnType,
    pub text: String,
    /// True if the column needs the option `verbatim`.
    pub is_verbatim: bool,
    /// False if no text gives the value back, as for a date beyond the year 999,999,999. It then loads as a string.
    pub is_exact: bool,
}

/// The type of a column, as its header names it. The elements of an empty list have the type `Null`.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct ColumnType {
    pub value_type: ValueType,
    /// True for JSON in which values name their types.
    pub is_typed: bool,
    /// True if Parquet stores the values with a type of its own, and not as text.
    pub is_native: bool,
    /// If this is set, it is the type of the column, and `value_type` is `Json`.
    pub tagged: Option<TaggedType>,
}

impl Field {
    /// Chooses the simplest type of column from which the value is read back.
    pub(super) fn of(value: &Value, separator: &str) -> Self {
        let (tagged, tagged_text) = TaggedType::write(value, separator).unzip();
        let field = |value_type: ValueType, is_typed: bool, text: String| {
            let has_integers = value
                .as_list()
                .unwrap_or_default()
                .iter()
                .any(|element| element.as_integer().is_some());
            let is_mixed = has_integers && value_type == ValueType::List(Box::new(ValueType::Float));
            let is_verbatim = text.is_empty() || is_mixed || value_type == ValueType::Bytes;
            let column_type = ColumnType {
                value_type,
                is_typed,
                is_native: false,
                tagged,
            };
            let is_read_back = || {
                let read = read_back::value(&column_type.name(is_verbatim), &text, separator.parse().ok()?)?;
                Some(is_same(&read, value))
            };
            // Most fields are strings and integers, which need no check.
            let is_exact = matches!(column_type.value_type, ValueType::String | ValueType::Integer)
                || is_read_back() == Some(true);
            Field {
                column_type,
                text,
                is_verbatim,
                is_exact,
            }
        };
        if let Some(text) = tagged_text {
            return field(ValueType::Json, false, text);
        }
        let plain = plain(value, separator).map(|(value_type, text)| field(value_type, false, text));
        if let Some(plain) = plain.filter(|plain| plain.is_exact) {
            return plain;
        }
        let json = field(ValueType::Json, false, to_json(value).to_string());
        if json.is_exact {
            return json;
        }
        let typed = field(ValueType::Json, true, typed_json(value).to_string());
        if typed.is_exact { typed } else { json }
    }
}

impl ColumnType {
    pub(super) fn name(&self, is_verbatim: bool) -> String {
        match &self.value_type {
            _ if let Some(tagged) = self.tagged => tagged.to_string(),
            ValueType::Json if self.is_typed => "json{typed:true}".to_owned(),
            ValueType::Bytes if is_verbatim => "byte[]{verbatim:true}".to_owned(),
            other if is_verbatim => type_name(other) + "{verbatim:true}",
            other => type_name(other),
        }
    }

    pub(super) fn has_elements(&self) -> bool {
        matches!(self.value_type, ValueType::List(_) | ValueType::Bytes) || self.is_of_vectors()
    }

    pub(super) fn is_of_vectors(&self) -> bool {
        matches!(self.tagged, Some(TaggedType::Vector(..)))
    }

    /// Returns the one of two types that holds the values of both.
    pub(super) fn common<'a>(&'a self, other: &'a ColumnType) -> Option<&'a ColumnType> {
        match (&self.value_type, &other.value_type) {
            _ if self == other => Some(self),
            _ if self.is_native != other.is_native => None,
            (ValueType::List(_), ValueType::List(element)) if **element == ValueType::Null => Some(self),
            (ValueType::List(element), ValueType::List(_)) if **element == ValueType::Null => Some(other),
            _ => None,
        }
    }
}

/// The name of a type in a header. For neo4j-admin `int` and `float` have 32 bits.
fn type_name(value_type: &ValueType) -> String {
    match value_type {
        ValueType::Integer => "long".to_owned(),
        ValueType::Float => "double".to_owned(),
        ValueType::Boolean => "boolean".to_owned(),
        ValueType::Null => "string".to_owned(),
        ValueType::List(element) => format!("{}[]", type_name(element)),
        other => other.to_string(),
    }
}

fn plain(value: &Value, separator: &str) -> Option<(ValueType, String)> {
    if let Some(bytes) = value.as_bytes() {
        let numbers = Vec::from_iter(bytes.iter().map(|byte| byte.cast_signed().to_string()));
        return Some((ValueType::Bytes, numbers.join(separator)));
    }
    let Some(elements) = value.as_list() else {
        return scalar(value);
    };
    let (types, texts): (Vec<ValueType>, Vec<String>) = elements.iter().map(scalar).collect::<Option<_>>()?;
    // Neo4j stores a list of integers and floats as one of floats.
    let element = types
        .iter()
        .find(|element| **element == ValueType::Float)
        .or(types.first());
    let element = element.cloned().unwrap_or(ValueType::Null);
    Some((ValueType::List(Box::new(element)), texts.join(separator)))
}

fn scalar(value: &Value) -> Option<(ValueType, String)> {
    let printed = |value_type| Some((value_type, to_json(value).as_str()?.to_owned()));
    match value.kind.as_ref()? {
        Kind::String(text) => Some((ValueType::String, text.clone())),
        Kind::Boolean(truth) => Some((ValueType::Boolean, truth.to_string())),
        Kind::Integer(number) => Some((ValueType::Integer, number.to_string())),
        // As Java spells it, too.
        Kind::Float(number) => Some((ValueType::Float, format!("{number:?}").replace("inf", "Infinity"))),
        Kind::Point(point) => Some((ValueType::Point, point_text(point))),
        Kind::Bytes(_) => printed(ValueType::Bytes),
        Kind::Date(_) => printed(ValueType::Date),
        Kind::LocalTime(_) => printed(ValueType::LocalTime),
        Kind::Time(_) => printed(ValueType::Time),
        Kind::LocalDateTime(_) => printed(ValueType::LocalDateTime),
        Kind::DateTime(_) => printed(ValueType::DateTime),
        Kind::Duration(_) => printed(ValueType::Duration),
        Kind::Null(_) | Kind::Link(_) | Kind::List(_) | Kind::Map(_) => None,
    }
}

fn point_text(Point { srid, x, y, z }: &Point) -> String {
    let z = z.map(|z| format!(",z:{z:?}")).unwrap_or_default();
    format!("{{srid:{srid},x:{x:?},y:{y:?}{z}}}")
}

/// Writes a value for a `json{typed:true}` column.
fn typed_json(value: &Value) -> serde_json::Value {
    let typed = |name: &str, content: serde_json::Value| json!({TYPE_KEY: name, VALUE_KEY: content});
    if let Some((tagged, text)) = TaggedType::write(value, USUAL_SEPARATOR) {
        return typed(&tagged.to_string(), text.into());
    }
    match &value.kind {
        Some(Kind::Boolean(_) | Kind::Integer(_) | Kind::String(_)) => to_json(value),
        Some(Kind::List(list)) => list.values.iter().map(typed_json).collect(),
        Some(Kind::Map(map)) => {
            let entries = map
                .entries
                .iter()
                .map(|(key, value)| (key, typed_json(value)))
                .collect();
            if map.entries.contains_key(TYPE_KEY) {
                typed("map", entries)
            } else {
                entries
            }
        }
        Some(Kind::Link(_)) => typed("link", to_json(value)),
        Some(Kind::Point(point)) => {
            let coordinates = [point.x, point.y].into_iter().chain(point.z);
            let coordinates = coordinates.map(|coordinate| typed_json(&coordinate.into()));
            typed("point", std::iter::once(point.srid.into()).chain(coordinates).collect())
        }
        _ => match scalar(value) {
            Some((value_type, text)) => typed(&value_type.to_string(), text.into()),
            None => serde_json::Value::Null,
        },
    }
}

/// The two zeros differ. All NaNs are one value, as they are in a content id.
fn is_same(one: &Value, other: &Value) -> bool {
    let is_same_float = |one: f64, other: f64| one.to_bits() == other.to_bits() || (one.is_nan() && other.is_nan());
    match (&one.kind, &other.kind) {
        (Some(Kind::Float(one)), Some(Kind::Float(other))) => is_same_float(*one, *other),
        (Some(Kind::Point(one)), Some(Kind::Point(other))) => {
            let coordinates = |point: &Point| [point.x, point.y, point.z.unwrap_or_default()];
            let mut pairs = coordinates(one).into_iter().zip(coordinates(other));
            one.srid == other.srid
                && one.z.is_some() == other.z.is_some()
                && pairs.all(|(one, other)| is_same_float(one, other))
        }
        (Some(Kind::List(one)), Some(Kind::List(other))) => {
            let mut pairs = one.values.iter().zip(&other.values);
            one.values.len() == other.values.len() && pairs.all(|(one, other)| is_same(one, other))
        }
        (Some(Kind::Map(one)), Some(Kind::Map(other))) => {
            let mut pairs = one.entries.values().zip(other.entries.values());
            one.entries.keys().eq(other.entries.keys()) && pairs.all(|(one, other)| is_same(one, other))
        }
        (one, other) => one == other,
    }
}

#[cfg(test)]
mod tests {
    use kotoba_proto::value::from_json;
    use proptest::prelude::*;

    use super::*;

    fn written(value: &Value) -> String {
        let field = Field::of(value, USUAL_SEPARATOR);
        format!(
            "{} {}{}",
            field.column_type.name(field.is_verbatim),
            field.text,
            if field.is_exact { "" } else { " ~" }
        )
    }

    #[test]
    fn a_value_has_a_type_of_neo4j_where_it_comes_back_from_that() {
        for (value, expected) in [
            (json!(" a, \"b\" "), "string  a, \"b\" "),
            (json!(i64::MIN), "long -9223372036854775808"),
            (json!(1.125), "double 1.125"),
            (json!([true, false]), "boolean[] true;false"),
            (json!(["a", "", " b"]), "string[] a;; b"),
            (json!(""), "string{verbatim:true} "),
            (json!([]), "string[]{verbatim:true} "),
            (json!(["a;b"]), "json [\"a;b\"]"),
            (json!([1, 2.5]), "double[]{verbatim:true} 1;2.5"),
            (json!(["a", 1]), "json [\"a\",1]"),
            (json!({"a": [null]}), "json {\"a\":[null]}"),
        ] {
            assert_eq!(written(&from_json(value)), expected);
        }
        assert_eq!(written(&f64::NEG_INFINITY.into()), "double -Infinity");
        assert_eq!(
            written(&Kind::Bytes(vec![1, 254].into()).into()),
            "byte[]{verbatim:true} 1;-2"
        );
        assert_eq!(written(&f64::NAN.into()), "double NaN");
        assert_eq!(written(&Kind::Date(0).into()), "date 1970-01-01");
        assert_eq!(written(&(-f64::NAN).into()), "double NaN");
    }

    #[test]
    fn json_names_the_types_that_it_does_not_have() {
        let map = |key: &str, value: Value| Value::map([(key.to_owned(), value)]);
        let date = || Value::from(Kind::Date(0));
        let expected = r#"json{typed:true} {"on":{"$type":"date","_value":"1970-01-01"}}"#;
        assert_eq!(written(&map("on", date())), expected);
        let cid: Vec<u8> = [0x01, 0x71, 0x1e, 0x20].into_iter().chain([0; 32]).collect();
        for value in [
            map(TYPE_KEY, date()),
            Kind::Link(cid.into()).into(),
            Value::list([date(), Value::null()]),
        ] {
            let field = Field::of(&value, USUAL_SEPARATOR);
            assert!(field.is_exact && field.column_type.is_typed, "{field:?}");
        }
    }

    proptest! {
        #[test]
        fn every_finite_number_is_exact_in_its_own_type(float in any::<f64>(), integer in any::<i64>()) {
            for (value, value_type) in [(float.into(), ValueType::Float), (integer.into(), ValueType::Integer)] {
                let field = Field::of(&value, USUAL_SEPARATOR);
                prop_assert!(field.is_exact && field.column_type.value_type == value_type, "{field:?}");
            }
        }
    }
}
