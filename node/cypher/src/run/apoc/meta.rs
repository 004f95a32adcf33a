//! `apoc.meta.*`, which tools call to learn a schema.

use kotoba_graph::value::Value;

use crate::datum::{Datum, ValueType};
use crate::function::NativeFunction;
use crate::language::Language;
use crate::run::native::Group;

pub const GROUP: Group = Group {
    functions: FUNCTIONS,
    procedures: &[],
};

const FUNCTIONS: &[NativeFunction] = &[
    NativeFunction::seeing_nulls("apoc.meta.cypher.type", |a| Ok(type_name(a.get(0)).into())),
    NativeFunction::strict("kotoba.propertyType", |a| Ok(property_type(a.get(0)).into())),
    NativeFunction::strict("kotoba.schemaType", |a| {
        Ok(match a.ambient.language {
            Language::Cypher5 => property_type(a.get(0)).into(),
            Language::Cypher25 => ValueType::of(a.values).to_string().into(),
        })
    }),
];

fn type_name(value: &Datum) -> String {
    match value.as_list() {
        Some(list) => format!("LIST OF {}", element_names(list).map_or("ANY", |names| names.apoc)),
        None => names(value).apoc.to_owned(),
    }
}

/// Neo4j stores an empty list as an array of strings.
fn property_type(value: &Datum) -> String {
    match value.as_list() {
        Some([]) => "StringArray".to_owned(),
        Some(list) if list.iter().all(|element| element.as_float().is_some()) && element_names(list).is_none() => {
            "DoubleArray".to_owned()
        }
        Some(list) => format!("{}Array", element_names(list).map_or("Any", |names| names.stored)),
        None => names(value).stored.to_owned(),
    }
}

/// A type has one name in APOC, and another in the procedures `db.schema.*`.
#[derive(Clone, Copy, PartialEq)]
struct Names {
    apoc: &'static str,
    stored: &'static str,
}

/// Returns `None` unless the list has elements and all of them have one type.
fn element_names(list: &[Datum]) -> Option<Names> {
    let first = names(list.first()?);
    list.iter().all(|element| names(element) == first).then_some(first)
}

fn names(value: &Datum) -> Names {
    let (apoc, stored) = match (value, value.as_other()) {
        (Datum::List(_), _) => ("LIST", "List"),
        (Datum::Null, _) => ("NULL", "Null"),
        (Datum::Boolean(_), _) => ("BOOLEAN", "Boolean"),
        (Datum::Integer(_), _) => ("INTEGER", "Long"),
        (Datum::Float(_), _) => ("FLOAT", "Double"),
        (Datum::String(_), _) | (_, Some(Value::Link(_))) => ("STRING", "String"),
        (Datum::Map(_), _) => ("MAP", "Map"),
        (Datum::Node(_), _) => ("NODE", "Node"),
        (Datum::Edge(_), _) => ("RELATIONSHIP", "Relationship"),
        (Datum::Path(_), _) => ("PATH", "Path"),
        (_, Some(Value::Date(_))) => ("DATE", "Date"),
        (_, Some(Value::Time(_))) => ("TIME", "Time"),
        (_, Some(Value::LocalTime(_))) => ("LOCAL_TIME", "LocalTime"),
        (_, Some(Value::DateTime(_))) => ("DATE_TIME", "DateTime"),
        (_, Some(Value::LocalDateTime(_))) => ("LOCAL_DATE_TIME", "LocalDateTime"),
        (_, Some(Value::Duration(_))) => ("DURATION", "Duration"),
        (_, Some(Value::Point(_))) => ("POINT", "Point"),
        (_, Some(Value::Vector(_))) => ("VECTOR", "Vector"),
        (_, Some(Value::Uuid(_))) => ("UUID", "UUID"),
        (Datum::Other(_), _) => ("BYTE_ARRAY", "ByteArray"),
    };
    Names { apoc, stored }
}
