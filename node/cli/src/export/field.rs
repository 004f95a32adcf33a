//! A value as a field of a CSV file. Pure.
//!
//! A type of neo4j-admin's is chosen where `kotoba load` reads the same value back from it; else `bytes` or `json`, which only
//! `kotoba load` knows.

use kotoba_proto::v1::value::Kind;
use kotoba_proto::v1::{Point, Value};
use kotoba_proto::value::{ValueType, to_json};
use serde_json::json;

use crate::load::read_back::{self, TYPE_KEY, VALUE_KEY};

pub(super) const LIST_SEPARATOR: &str = ";";

#[derive(Debug, PartialEq)]
pub(super) struct Field {
    pub column_type: ColumnType,
    pub text: String,
    /// False if no text gives the value back, as for a date beyond the year 999,999,999. It then loads as a string.
    pub is_exact: bool,
}

/// The type of a column, as its header names it.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct ColumnType {
    pub value_type: ValueType,
    /// True for JSON in which values name their types.
    is_typed: bool,
}

impl Field {
    /// Chooses the simplest type of column from which the value is read back.
    pub(super) fn of(value: &Value) -> Self {
        let field = |value_type: ValueType, is_typed: bool, text: String| {
            // A text that is not empty needs no check, and most fields are such.
            let is_text = value_type == ValueType::String && !text.is_empty();
            let is_exact =
                is_text || read_back::value(&value_type, is_typed, &text).is_some_and(|read| is_same(&read, value));
            Field {
                column_type: ColumnType { value_type, is_typed },
                text,
                is_exact,
            }
        };
        let plain = plain(value).map(|(value_type, text)| field(value_type, false, text));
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
    pub(super) fn name(&self) -> String {
        let options = if self.is_typed { "{typed:true}" } else { "" };
        type_name(&self.value_type) + options
    }
}

/// The name of a type in a header. For neo4j-admin `int` and `float` have 32 bits.
fn type_name(value_type: &ValueType) -> String {
    match value_type {
        ValueType::Integer => "long".to_owned(),
        ValueType::Float => "double".to_owned(),
        ValueType::Boolean => "boolean".to_owned(),
        ValueType::List(element) => format!("{}[]", type_name(element)),
        other => other.to_string(),
    }
}

pub(super) fn is_known_to_neo4j(value_type: &ValueType) -> bool {
    match value_type {
        ValueType::Bytes | ValueType::Json => false,
        ValueType::List(element) => is_known_to_neo4j(element),
        _ => true,
    }
}

fn plain(value: &Value) -> Option<(ValueType, String)> {
    let Some(elements) = value.as_list() else {
        return scalar(value);
    };
    let (types, texts): (Vec<ValueType>, Vec<String>) = elements.iter().map(scalar).collect::<Option<_>>()?;
    Some((
        ValueType::List(Box::new(types.into_iter().next()?)),
        texts.join(LIST_SEPARATOR),
    ))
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
        let field = Field::of(value);
        format!(
            "{} {}{}",
            field.column_type.name(),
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
            (json!(""), "json \"\""),
            (json!([]), "json []"),
            (json!(["a;b"]), "json [\"a;b\"]"),
            (json!([1, 2.5]), "json [1,2.5]"),
            (json!(["a", 1]), "json [\"a\",1]"),
            (json!({"a": [null]}), "json {\"a\":[null]}"),
        ] {
            assert_eq!(written(&from_json(value)), expected);
        }
        assert_eq!(written(&f64::NEG_INFINITY.into()), "double -Infinity");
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
            let field = Field::of(&value);
            assert!(field.is_exact && field.column_type.is_typed, "{field:?}");
        }
    }

    proptest! {
        #[test]
        fn every_finite_number_is_exact_in_its_own_type(float in any::<f64>(), integer in any::<i64>()) {
            for (value, value_type) in [(float.into(), ValueType::Float), (integer.into(), ValueType::Integer)] {
                let field = Field::of(&value);
                prop_assert!(field.is_exact && field.column_type.value_type == value_type, "{field:?}");
            }
        }
    }
}
