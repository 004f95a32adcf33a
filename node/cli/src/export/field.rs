//! A value as a field of a CSV file. Pure.
//!
//! A type of neo4j-admin's is chosen where `kotoba load` reads the same value back from it; else `bytes` or `json`, which only
//! `kotoba load` knows.

use kotoba_proto::v1::value::Kind;
use kotoba_proto::v1::{Point, Value};
use kotoba_proto::value::{ValueType, to_json};

use crate::load::read_back;

pub(super) const LIST_SEPARATOR: &str = ";";

#[derive(Debug, PartialEq)]
pub(super) struct Field {
    pub value_type: ValueType,
    pub text: String,
    /// False where only JSON can hold the value, and turns a part of it into a text, as a date in a map.
    pub is_exact: bool,
}

impl Field {
    pub(super) fn of(value: &Value) -> Self {
        let field = |(value_type, text): (ValueType, String)| {
            // A text that is not empty needs no check, and most fields are such.
            let is_text = value_type == ValueType::String && !text.is_empty();
            let is_exact = is_text || read_back::value(&value_type, &text).is_some_and(|read| is_same(&read, value));
            Field {
                value_type,
                text,
                is_exact,
            }
        };
        let plain = plain(value).map(field).filter(|field| field.is_exact);
        plain.unwrap_or_else(|| field((ValueType::Json, to_json(value).to_string())))
    }
}

/// The name of a type in a header. For neo4j-admin `int` and `float` have 32 bits.
pub(super) fn type_name(value_type: &ValueType) -> String {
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

/// By their encodings, in which NaN equals itself and the two zeros differ.
fn is_same(one: &Value, other: &Value) -> bool {
    prost::Message::encode_to_vec(one) == prost::Message::encode_to_vec(other)
}

#[cfg(test)]
mod tests {
    use kotoba_proto::value::from_json;
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;

    fn written(value: &Value) -> String {
        let field = Field::of(value);
        format!(
            "{} {}{}",
            type_name(&field.value_type),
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
        let dated = Value::map([("on".to_owned(), Kind::Date(0).into())]);
        assert_eq!(written(&dated), "json {\"on\":\"1970-01-01\"} ~");
    }

    proptest! {
        #[test]
        fn every_finite_number_is_exact_in_its_own_type(float in any::<f64>(), integer in any::<i64>()) {
            for (value, value_type) in [(float.into(), ValueType::Float), (integer.into(), ValueType::Integer)] {
                let field = Field::of(&value);
                prop_assert!(field.is_exact && field.value_type == value_type, "{field:?}");
            }
        }
    }
}
