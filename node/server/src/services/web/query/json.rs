//! The API's two kinds of JSON, and parameters in them.
//!
//! Plain JSON has strings for what it cannot say; typed JSON names the type of each value.

use data_encoding::BASE64;
use kotoba_cypher::{TemporalForm, parse_duration, parse_temporal};
use kotoba_graph::limits::shortened;
use kotoba_graph::value::{CoordinateType, Point, Value, Vector};
use serde_json::Value as Json;

/// As over Bolt.
const MAX_DEPTH: usize = 64;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Format {
    Plain,
    Typed,
    /// This is version 1.1 of typed JSON. Earlier formats get a list in place of a vector.
    TypedWithVectors,
    /// This is version 1.2. Earlier formats get a string in place of a UUID.
    TypedWithUuids,
}

impl Format {
    /// A parameter.
    pub fn value(self, json: Json) -> Result<Value, String> {
        self.nested(json, 1)
    }

    fn nested(self, mut json: Json, depth: usize) -> Result<Value, String> {
        if depth > MAX_DEPTH {
            return Err(format!("values nest deeper than {MAX_DEPTH} levels"));
        }
        if self != Format::Plain {
            let (Some(Json::String(name)), Some(value)) = (json.get("$type").cloned(), json.get_mut("_value")) else {
                return Err(r#"a typed value is {"$type": …, "_value": …}"#.to_owned());
            };
            json = match (name.as_str(), value.take()) {
                ("Null", own @ Json::Null)
                | ("Boolean", own @ Json::Bool(_))
                | ("String", own @ Json::String(_))
                | ("List", own @ Json::Array(_))
                | ("Map", own @ Json::Object(_)) => own,
                ("Vector", content) => return vector(&content).map(Value::Vector),
                (name, other) => {
                    let text = other.as_str().map_or_else(|| other.to_string(), str::to_owned);
                    return parsed(name, &text)
                        .ok_or_else(|| format!("{:?} is not a valid {:?}", shortened(&text), shortened(name)));
                }
            };
        }
        let inner = |json| self.nested(json, depth + 1);
        Ok(match json {
            Json::Null => Value::Null,
            Json::Bool(boolean) => boolean.into(),
            Json::Number(number) => number
                .as_i64()
                .map_or_else(|| number.as_f64().unwrap_or(f64::NAN).into(), Value::from),
            Json::String(text) => Value::String(text),
            Json::Array(elements) => Value::List(elements.into_iter().map(inner).collect::<Result<_, _>>()?),
            Json::Object(entries) => {
                let entries = entries.into_iter().map(|(key, json)| Ok((key, inner(json)?)));
                Value::Map(entries.collect::<Result<_, String>>()?)
            }
        })
    }
}

/// Returns the first integer of a JSON text that does not fit in 64 bits. The parser would round it to a float.
pub fn oversized_integer(mut json: &[u8]) -> Option<&str> {
    let is_numeric = |byte: &&u8| byte.is_ascii_digit() || b"+-.eE".contains(byte);
    let mut is_in_string = false;
    loop {
        let mut length = 1;
        match json.first()? {
            b'"' => is_in_string = !is_in_string,
            b'\\' => length = 2,
            b'-' | b'0'..=b'9' if !is_in_string => {
                length = json.iter().take_while(is_numeric).count();
                let number = str::from_utf8(&json[..length]).ok()?;
                if !number.contains(['.', 'e', 'E']) && number.parse::<i64>().is_err() {
                    return Some(number);
                }
            }
            _ => {}
        }
        json = json.get(length..)?;
    }
}

fn vector(content: &Json) -> Result<Vector, String> {
    let coordinate_type = content["coordinatesType"].as_str().and_then(CoordinateType::named);
    let texts = content["coordinates"]
        .as_array()
        .and_then(|all| all.iter().map(Json::as_str).collect::<Option<Vec<_>>>());
    let (coordinate_type, texts) = coordinate_type
        .zip(texts)
        .ok_or(r#"a vector is written as {"coordinatesType": "FLOAT32", "coordinates": ["1.5"]}"#)?;
    Vector::of_texts(coordinate_type, texts).map_err(|invalid| invalid.to_string())
}

fn parsed(type_name: &str, text: &str) -> Option<Value> {
    let temporal = |form| parse_temporal(form, text, 0).ok();
    match type_name {
        "Integer" => text.parse().ok().map(Value::Integer),
        "Float" => text.parse().ok().map(Value::Float),
        "Base64" => BASE64.decode(text.as_bytes()).ok().map(Value::Bytes),
        "Date" => temporal(TemporalForm::Date),
        "LocalTime" => temporal(TemporalForm::LocalTime),
        "Time" => temporal(TemporalForm::Time),
        "LocalDateTime" => temporal(TemporalForm::LocalDateTime),
        "OffsetDateTime" | "ZonedDateTime" => temporal(TemporalForm::DateTime),
        "Duration" => parse_duration(text).ok(),
        "Point" => point(text).map(Value::Point),
        "UUID" => text.parse().ok().map(Value::Uuid),
        _ => None,
    }
}

/// `SRID=7203;POINT (1.5 2)`
fn point(text: &str) -> Option<Point> {
    let (srid, shape) = text.strip_prefix("SRID=")?.split_once(";POINT")?;
    let coordinates = shape.strip_suffix(')')?.split_once('(')?.1.split_whitespace();
    let (x, y, z) = match coordinates
        .map(|number| number.parse().ok())
        .collect::<Option<Vec<f64>>>()?[..]
    {
        [x, y] => (x, y, None),
        [x, y, z] => (x, y, Some(z)),
        _ => return None,
    };
    Some(Point {
        srid: srid.parse().ok()?,
        x,
        y,
        z,
    })
}

#[cfg(test)]
mod tests {
    use kotoba_cypher::Cell;
    use serde_json::json;

    use super::super::encode::Encoded;
    use super::super::media::Media;
    use super::*;

    impl Format {
        fn json(self, cell: &Cell) -> Json {
            json!(Encoded(self, cell))
        }
    }

    #[test]
    fn the_accepted_version_decides_whether_vectors_and_uuids_keep_their_types() {
        let vector = json!({"$type": "Vector", "_value": {"coordinatesType": "INT64", "coordinates": ["1"]}});
        let uuid = json!({"$type": "UUID", "_value": "00000000-0000-0001-0000-000000000001"});
        let returned = |version: &str, sent: &Json| {
            let format = Media::accepted_by(&format!("application/vnd.neo4j.query{version}"))
                .unwrap()
                .format;
            format.json(&Format::Typed.value(sent.clone()).unwrap().into())
        };
        assert_eq!(returned("", &vector)["$type"], "List");
        assert_eq!(returned(".v1.1", &vector), vector);
        assert_eq!(returned(".v1.1", &uuid)["$type"], "String");
        assert_eq!(returned(".v1.2", &uuid), uuid);
    }

    #[test]
    fn a_typed_value_comes_back_as_it_was_sent() {
        for (name, value) in [
            ("Null", json!(null)),
            ("Boolean", json!(true)),
            ("Integer", json!("-9223372036854775808")),
            ("Float", json!("1.0")),
            ("Float", json!("-Infinity")),
            ("Float", json!("NaN")),
            ("Base64", json!("A2+/")),
            ("Date", json!("1815-12-10")),
            ("LocalTime", json!("12:50:35.556")),
            ("Time", json!("12:50:35+01:00")),
            ("LocalDateTime", json!("2015-07-04T19:32:24")),
            ("OffsetDateTime", json!("2015-11-21T21:40:32.142Z")),
            ("ZonedDateTime", json!("2015-07-21T21:40:32+02:00[Europe/Berlin]")),
            ("Duration", json!("P14DT16H12M")),
            ("Point", json!("SRID=7203;POINT (1.2 3.4)")),
            ("Point", json!("SRID=9157;POINT Z (1.0 2.0 3.0)")),
            (
                "Map",
                json!({"$type": {"$type": "List", "_value": [{"$type": "String", "_value": "1"}]}}),
            ),
        ] {
            let sent = json!({"$type": name, "_value": value});
            assert_eq!(
                Format::Typed.json(&Format::Typed.value(sent.clone()).unwrap().into()),
                sent
            );
        }
    }

    #[test]
    fn what_is_not_of_its_type_is_refused() {
        let typed = |name, value| json!({"$type": name, "_value": value});
        for sent in [
            json!(1),
            json!([]),
            typed("Integer", "1.5"),
            typed("Date", "x"),
            typed("Node", "1"),
            typed("List", ""),
        ] {
            assert!(Format::Typed.value(sent.clone()).is_err(), "{sent}");
        }
        assert!(
            Format::Plain
                .value((0..MAX_DEPTH).fold(json!(1), |inner, _| json!([inner])))
                .is_err()
        );
    }
}
