//! Values as `toString` writes them.

use kotoba_graph::value::{Value, Vector};

use super::{Datum, name_of_system};
use crate::temporal::temporal_text;

impl Datum {
    /// None of null, and of what has no text: lists, maps, entities, paths and bytes.
    pub fn to_text(&self) -> Option<String> {
        match self {
            Datum::Boolean(boolean) => Some(boolean.to_string()),
            Datum::Integer(integer) => Some(integer.to_string()),
            Datum::Float(float) => Some(float_text(*float)),
            Datum::String(text) => Some(String::clone(text)),
            Datum::Other(value) => match &**value {
                Value::Link(cid) => Some(cid.to_string()),
                Value::Uuid(uuid) => Some(uuid.to_string()),
                Value::Vector(vector) => Some(vector_text(vector)),
                Value::Point(point) => {
                    let [x, y] = [point.x, point.y].map(float_text);
                    let z = point.z.map(|z| format!(", z: {}", float_text(z))).unwrap_or_default();
                    let system = match name_of_system(point.srid) {
                        Some(name) => format!("crs: '{name}'"),
                        None => format!("srid: {}", point.srid),
                    };
                    Some(format!("point({{x: {x}, y: {y}{z}, {system}}})"))
                }
                other => temporal_text(other),
            },
            _ => None,
        }
    }
}

fn vector_text(vector: &Vector) -> String {
    vector.expression(|text| match text.parse() {
        Ok(float) if vector.coordinate_type.is_float() => float_text(float),
        _ => text,
    })
}

/// As Java writes it, which is what programs for Neo4j expect.
fn float_text(float: f64) -> String {
    if float.is_infinite() {
        return if float > 0.0 { "Infinity" } else { "-Infinity" }.to_owned();
    }
    if float == 0.0 || float.is_nan() || (1e-3..1e7).contains(&float.abs()) {
        return format!("{float:?}");
    }
    let text = format!("{float:E}");
    match text.contains('.') {
        true => text,
        false => text.replace('E', ".0E"),
    }
}
