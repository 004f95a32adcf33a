//! The fields of a `json{typed:true}` column, which can hold values that JSON has no type for.
//!
//! Such a value is an object that names its type: `{"$type": "date", "_value": "2024-02-29"}`. A map that has the key
//! `$type` itself is wrapped in the same way, with the type `map`.

use kotoba_proto::ContentId;
use kotoba_proto::v1::value::Kind;
use kotoba_proto::v1::{Point, Value};
use kotoba_proto::value::{Properties, ValueType};

use super::TaggedType;

pub(crate) const TYPE_KEY: &str = "$type";
pub(crate) const VALUE_KEY: &str = "_value";

/// Replaces the typed objects in a value that was read as plain JSON.
pub(super) fn resolve(json: &Value) -> Result<Value, String> {
    if let Some(elements) = json.as_list() {
        return Ok(Value::list(
            elements.iter().map(resolve).collect::<Result<Vec<_>, _>>()?,
        ));
    }
    let Some(entries) = json.as_map() else {
        return Ok(json.clone());
    };
    let Some(type_name) = entries.get(TYPE_KEY) else {
        return resolve_entries(entries);
    };
    let malformed = || format!(r#"a typed value is written as {{"{TYPE_KEY}": "date", "{VALUE_KEY}": "2024-02-29"}}"#);
    let content = entries
        .get(VALUE_KEY)
        .filter(|_| entries.len() == 2)
        .ok_or_else(malformed)?;
    match (type_name.as_str(), &content.kind) {
        (Some("map"), Some(Kind::Map(map))) => resolve_entries(&map.entries),
        (Some("point"), Some(Kind::List(list))) => {
            point(&list.values).ok_or_else(|| "a typed point is a list of an SRID and 2 or 3 floats".to_owned())
        }
        (Some("link"), Some(Kind::String(text))) => text
            .parse::<ContentId>()
            .map(Value::from)
            .map_err(|error| error.to_string()),
        (Some(name), Some(Kind::String(text))) => {
            if let Some(tagged) = TaggedType::named(name) {
                return tagged?.read(text, ';');
            }
            let value_type = name.parse::<ValueType>().map_err(|_| malformed())?;
            super::parse(&value_type, text)
        }
        _ => Err(malformed()),
    }
}

fn resolve_entries(entries: &Properties) -> Result<Value, String> {
    let resolved = entries.iter().map(|(key, json)| Ok((key.clone(), resolve(json)?)));
    Ok(Value::map(resolved.collect::<Result<Vec<_>, String>>()?))
}

/// A client can store a point of any reference system, so this form does not check the SRID or the coordinates.
fn point(parts: &[Value]) -> Option<Value> {
    let (srid, coordinates) = parts.split_first()?;
    let srid = srid.as_integer()?.try_into().ok()?;
    let coordinates: Option<Vec<f64>> = coordinates.iter().map(|json| resolve(json).ok()?.as_float()).collect();
    let point = match coordinates?[..] {
        [x, y] => Point { srid, x, y, z: None },
        [x, y, z] => Point { srid, x, y, z: Some(z) },
        _ => return None,
    };
    Some(Kind::Point(point).into())
}
