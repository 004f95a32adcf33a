//! Writes the cells of a result as JSON, straight into the answer. A tree of JSON values would take fifty times the memory.

use data_encoding::BASE64;
use kotoba_cypher::{Cell, EdgeCell, NodeCell, PathCell, temporal_text};
use kotoba_graph::id::EntityId;
use kotoba_graph::value::{Point, Value};
use serde::ser::{Serialize, SerializeMap, SerializeSeq, Serializer};
use std::collections::BTreeMap;

use super::json::Format;

/// A value of a result, or a part of one, in one of the two formats.
pub struct Encoded<'a, T>(pub Format, pub &'a T);

impl Format {
    /// Typed JSON wraps a value in an object that names its type.
    fn tagged<S: Serializer>(self, out: S, name: &str, value: impl Serialize) -> Result<S::Ok, S::Error> {
        if self == Format::Plain {
            return value.serialize(out);
        }
        let mut object = out.serialize_map(None)?;
        object.serialize_entry("$type", name)?;
        object.serialize_entry("_value", &value)?;
        object.end()
    }

    fn key(self, plain: &'static str, typed: &'static str) -> &'static str {
        match self {
            Format::Plain => plain,
            Format::Typed | Format::TypedWithVectors | Format::TypedWithUuids => typed,
        }
    }
}

/// Something that can be written in both formats.
pub trait Encode {
    fn encode<S: Serializer>(&self, format: Format, out: S) -> Result<S::Ok, S::Error>;
}

impl<T: Encode> Serialize for Encoded<'_, T> {
    fn serialize<S: Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
        self.1.encode(self.0, out)
    }
}

impl<T: Encode> Encode for Vec<T> {
    fn encode<S: Serializer>(&self, format: Format, out: S) -> Result<S::Ok, S::Error> {
        out.collect_seq(self.iter().map(|element| Encoded(format, element)))
    }
}

impl<T: Encode> Encode for BTreeMap<String, T> {
    fn encode<S: Serializer>(&self, format: Format, out: S) -> Result<S::Ok, S::Error> {
        out.collect_map(self.iter().map(|(key, value)| (key, Encoded(format, value))))
    }
}

impl Encode for Cell {
    fn encode<S: Serializer>(&self, format: Format, out: S) -> Result<S::Ok, S::Error> {
        match self {
            Cell::Value(value) => value.encode(format, out),
            Cell::List(cells) => format.tagged(out, "List", Encoded(format, cells)),
            Cell::Map(entries) => format.tagged(out, "Map", Encoded(format, entries)),
            Cell::Node(node) => format.tagged(out, "Node", Encoded(format, &**node)),
            Cell::Edge(edge) => format.tagged(out, "Relationship", Encoded(format, &**edge)),
            Cell::Path(path) => format.tagged(out, "Path", Encoded(format, path)),
        }
    }
}

impl Encode for Value {
    fn encode<S: Serializer>(&self, format: Format, out: S) -> Result<S::Ok, S::Error> {
        let temporal = |out, name| format.tagged(out, name, temporal_text(self));
        match self {
            Value::Null => format.tagged(out, "Null", ()),
            Value::Boolean(boolean) => format.tagged(out, "Boolean", boolean),
            Value::Integer(integer) if format == Format::Plain => integer.serialize(out),
            Value::Integer(integer) => format.tagged(out, "Integer", integer.to_string()),
            Value::Float(float) if format == Format::Plain && float.is_finite() => float.serialize(out),
            Value::Float(float) => format.tagged(out, "Float", format!("{float:?}").replace("inf", "Infinity")),
            Value::String(text) => format.tagged(out, "String", text),
            Value::Link(cid) => format.tagged(out, "String", cid.to_string()),
            Value::Bytes(bytes) => format.tagged(out, "Base64", BASE64.encode(bytes)),
            Value::List(values) => format.tagged(out, "List", Encoded(format, values)),
            Value::Map(entries) => format.tagged(out, "Map", Encoded(format, entries)),
            Value::Vector(vector) if format >= Format::TypedWithVectors => {
                let content = serde_json::json!({
                    "coordinatesType": vector.coordinate_type.name().replace("INTEGER", "INT"),
                    "coordinates": Vec::from_iter(vector.texts()),
                });
                format.tagged(out, "Vector", content)
            }
            Value::Vector(vector) => vector.to_list().encode(format, out),
            Value::Uuid(uuid) if format >= Format::TypedWithUuids => format.tagged(out, "UUID", uuid.to_string()),
            Value::Uuid(uuid) => format.tagged(out, "String", uuid.to_string()),
            Value::Date(_) => temporal(out, "Date"),
            Value::LocalTime(_) => temporal(out, "LocalTime"),
            Value::Time(_) => temporal(out, "Time"),
            Value::LocalDateTime(_) => temporal(out, "LocalDateTime"),
            // Plain JSON has ISO 8601, which cannot name a zone.
            Value::DateTime(time) if time.zone.is_some() && format == Format::Plain => {
                let mut with_offset = time.clone();
                with_offset.zone = None;
                Value::DateTime(with_offset).encode(format, out)
            }
            Value::DateTime(time) if time.zone.is_some() => temporal(out, "ZonedDateTime"),
            Value::DateTime(_) => temporal(out, "OffsetDateTime"),
            Value::Duration(_) => temporal(out, "Duration"),
            Value::Point(Point { srid, x, y, z: None }) => {
                format.tagged(out, "Point", format!("SRID={srid};POINT ({x:?} {y:?})"))
            }
            Value::Point(Point { srid, x, y, z: Some(z) }) => {
                format.tagged(out, "Point", format!("SRID={srid};POINT Z ({x:?} {y:?} {z:?})"))
            }
        }
    }
}

impl Encode for NodeCell {
    fn encode<S: Serializer>(&self, format: Format, out: S) -> Result<S::Ok, S::Error> {
        let mut object = out.serialize_map(None)?;
        object.serialize_entry(format.key("elementId", "_element_id"), &element_id(self.id))?;
        object.serialize_entry(format.key("labels", "_labels"), &self.labels)?;
        object.serialize_entry(
            format.key("properties", "_properties"),
            &Encoded(format, &self.properties),
        )?;
        object.end()
    }
}

impl Encode for EdgeCell {
    fn encode<S: Serializer>(&self, format: Format, out: S) -> Result<S::Ok, S::Error> {
        let mut object = out.serialize_map(None)?;
        object.serialize_entry(format.key("elementId", "_element_id"), &element_id(self.id))?;
        object.serialize_entry(
            format.key("startNodeElementId", "_start_node_element_id"),
            &element_id(self.source),
        )?;
        object.serialize_entry(
            format.key("endNodeElementId", "_end_node_element_id"),
            &element_id(self.target),
        )?;
        object.serialize_entry(format.key("type", "_type"), &self.edge_type)?;
        object.serialize_entry(
            format.key("properties", "_properties"),
            &Encoded(format, &self.properties),
        )?;
        object.end()
    }
}

impl Encode for PathCell {
    fn encode<S: Serializer>(&self, format: Format, out: S) -> Result<S::Ok, S::Error> {
        let mut list = out.serialize_seq(None)?;
        list.serialize_element(&Encoded(format, &Cell::Node(self.start.clone())))?;
        for (edge, node) in &self.hops {
            list.serialize_element(&Encoded(format, &Cell::Edge(edge.clone())))?;
            list.serialize_element(&Encoded(format, &Cell::Node(node.clone())))?;
        }
        list.end()
    }
}

pub fn element_id(id: EntityId) -> String {
    id.to_signed_short().to_string()
}
