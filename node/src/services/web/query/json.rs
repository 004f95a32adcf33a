//! Values from and to the API's two kinds of JSON. Plain JSON has strings for what it cannot say; typed JSON names the type of each value.

use data_encoding::BASE64;
use kotoba_cypher::{Cell, EdgeCell, NodeCell, TemporalForm, parse_duration, parse_temporal, temporal_text};
use kotoba_graph::id::EntityId;
use kotoba_graph::limits::shortened;
use kotoba_graph::value::{Point, Properties, Value};
use serde_json::{Value as Json, json};

const TYPED: &str = "application/vnd.neo4j.query";
/// As over Bolt.
const MAX_DEPTH: usize = 64;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    Plain,
    Typed,
}

impl Format {
    /// By `Accept` or `Content-Type`.
    pub fn of(media_types: &str) -> Self {
        if media_types.contains(TYPED) {
            Format::Typed
        } else {
            Format::Plain
        }
    }

    pub fn media_type(self) -> &'static str {
        match self {
            Format::Plain => "application/json",
            Format::Typed => TYPED,
        }
    }

    pub fn json(self, cell: &Cell) -> Json {
        match cell {
            Cell::Value(value) => self.stored(value),
            Cell::List(cells) => self.tagged("List", cells.iter().map(|cell| self.json(cell)).collect()),
            Cell::Map(entries) => self.tagged(
                "Map",
                entries.iter().map(|(key, cell)| (key, self.json(cell))).collect(),
            ),
            Cell::Node(node) => self.node(node),
            Cell::Edge(edge) => self.edge(edge),
            Cell::Path(path) => {
                let hops = path
                    .hops
                    .iter()
                    .flat_map(|(edge, node)| [self.edge(edge), self.node(node)]);
                self.tagged("Path", std::iter::once(self.node(&path.start)).chain(hops).collect())
            }
        }
    }

    fn tagged(self, name: &str, value: Json) -> Json {
        match self {
            Format::Plain => value,
            Format::Typed => Json::from_iter([("$type", name.into()), ("_value", value)]),
        }
    }

    fn stored(self, value: &Value) -> Json {
        let temporal = |name| (name, json!(temporal_text(value)));
        let (name, json) = match value {
            Value::Null => ("Null", Json::Null),
            Value::Boolean(boolean) => ("Boolean", json!(boolean)),
            Value::Integer(integer) if self == Format::Plain => ("Integer", json!(integer)),
            Value::Integer(integer) => ("Integer", json!(integer.to_string())),
            Value::Float(float) if self == Format::Plain && float.is_finite() => ("Float", json!(float)),
            Value::Float(float) => ("Float", json!(format!("{float:?}").replace("inf", "Infinity"))),
            Value::String(text) => ("String", json!(text)),
            Value::Link(cid) => ("String", json!(cid.to_string())),
            Value::Bytes(bytes) => ("Base64", json!(BASE64.encode(bytes))),
            Value::List(values) => ("List", values.iter().map(|value| self.stored(value)).collect()),
            Value::Map(entries) => ("Map", self.properties(entries)),
            Value::Date(_) => temporal("Date"),
            Value::LocalTime(_) => temporal("LocalTime"),
            Value::Time(_) => temporal("Time"),
            Value::LocalDateTime(_) => temporal("LocalDateTime"),
            Value::DateTime(time) if time.zone.is_some() => temporal("ZonedDateTime"),
            Value::DateTime(_) => temporal("OffsetDateTime"),
            Value::Duration(_) => temporal("Duration"),
            Value::Point(Point { srid, x, y, z: None }) => ("Point", json!(format!("SRID={srid};POINT ({x:?} {y:?})"))),
            Value::Point(Point { srid, x, y, z: Some(z) }) => {
                ("Point", json!(format!("SRID={srid};POINT Z ({x:?} {y:?} {z:?})")))
            }
        };
        self.tagged(name, json)
    }

    fn properties(self, properties: &Properties) -> Json {
        properties
            .iter()
            .map(|(key, value)| (key, self.stored(value)))
            .collect()
    }

    /// Each field has a name for plain JSON, and one for typed.
    fn entity<const N: usize>(self, name: &str, fields: [(&str, &str, Json); N]) -> Json {
        let field = |(plain, typed, value)| (if self == Format::Plain { plain } else { typed }, value);
        self.tagged(name, fields.into_iter().map(field).collect())
    }

    fn node(self, node: &NodeCell) -> Json {
        self.entity(
            "Node",
            [
                ("elementId", "_element_id", element_id(node.id)),
                ("labels", "_labels", json!(node.labels)),
                ("properties", "_properties", self.properties(&node.properties)),
            ],
        )
    }

    fn edge(self, edge: &EdgeCell) -> Json {
        self.entity(
            "Relationship",
            [
                ("elementId", "_element_id", element_id(edge.id)),
                ("startNodeElementId", "_start_node_element_id", element_id(edge.source)),
                ("endNodeElementId", "_end_node_element_id", element_id(edge.target)),
                ("type", "_type", json!(edge.edge_type)),
                ("properties", "_properties", self.properties(&edge.properties)),
            ],
        )
    }

    /// A parameter.
    pub fn value(self, json: Json) -> Result<Value, String> {
        self.nested(json, 1)
    }

    fn nested(self, mut json: Json, depth: usize) -> Result<Value, String> {
        if depth > MAX_DEPTH {
            return Err(format!("values nest deeper than {MAX_DEPTH} levels"));
        }
        if self == Format::Typed {
            let (Some(Json::String(name)), Some(value)) = (json.get("$type").cloned(), json.get_mut("_value")) else {
                return Err(r#"a typed value is {"$type": …, "_value": …}"#.to_owned());
            };
            json = match (name.as_str(), value.take()) {
                ("Null", own @ Json::Null)
                | ("Boolean", own @ Json::Bool(_))
                | ("String", own @ Json::String(_))
                | ("List", own @ Json::Array(_))
                | ("Map", own @ Json::Object(_)) => own,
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

fn element_id(id: EntityId) -> Json {
    id.to_signed_short().to_string().into()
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
    use super::*;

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
