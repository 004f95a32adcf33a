//! The functions of APOC that tools call to learn a schema.

use kotoba_graph::value::Value;

use super::Function;
use crate::datum::{Datum, Kinds, Map};

pub const FUNCTIONS: &[Function] = &[
    Function::new("apoc.meta.cypher.type", &[Kinds::ANY], Kinds::STRING, |a| {
        Ok(type_name(a.get(0)).into())
    })
    .seeing_nulls(),
    Function::new("apoc.meta.cypher.types", &[Kinds::MAP], Kinds::MAP, |a| {
        let Datum::Map(map) = a.get(0) else {
            return Ok(Datum::Null);
        };
        Ok(Map::from_iter(map.iter().map(|(key, value)| (key.clone(), type_name(value).into()))).into())
    }),
];

fn type_name(value: &Datum) -> String {
    let name = match (value, value.as_other()) {
        (Datum::List(list), _) => return format!("LIST OF {}", list.first().map_or("ANY".to_owned(), type_name)),
        (Datum::Null, _) => "NULL",
        (Datum::Boolean(_), _) => "BOOLEAN",
        (Datum::Integer(_), _) => "INTEGER",
        (Datum::Float(_), _) => "FLOAT",
        (Datum::String(_), _) | (_, Some(Value::Link(_))) => "STRING",
        (Datum::Map(_), _) => "MAP",
        (Datum::Node(_), _) => "NODE",
        (Datum::Edge(_), _) => "RELATIONSHIP",
        (Datum::Path(_), _) => "PATH",
        (_, Some(Value::Date(_))) => "DATE",
        (_, Some(Value::Time(_))) => "TIME",
        (_, Some(Value::LocalTime(_))) => "LOCAL_TIME",
        (_, Some(Value::DateTime(_))) => "DATE_TIME",
        (_, Some(Value::LocalDateTime(_))) => "LOCAL_DATE_TIME",
        (_, Some(Value::Duration(_))) => "DURATION",
        (_, Some(Value::Point(_))) => "POINT",
        (Datum::Other(_), _) => "BYTE_ARRAY",
    };
    name.to_owned()
}
