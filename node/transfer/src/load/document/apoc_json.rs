//! Reads the files of `apoc.export.json`, in each of its values of `jsonFormat`.
//!
//! The formats differ only in the lists and maps around the objects of the entities.

use std::collections::BTreeMap;
use std::io::{self, BufRead};

use kotoba_proto::v1::value::Kind;
use kotoba_proto::v1::{CreateNode, Point, Value};
use kotoba_proto::value::{Properties, from_json};
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::{Map, Value as Json};

use super::json_values::JsonValues;
use super::lines::Lines;
use super::{Entity, Found, Reader};
use crate::load::error::RowError;
use crate::load::field::warning::{LARGE_INTEGER, has_large_integer};
use crate::load::remarks::Remarks;
use crate::scan::Entities;

/// APOC puts at most a map and another map or a list around an entity.
const MAX_OUTER_DEPTH: usize = 2;

#[derive(Deserialize)]
#[serde(tag = "type", rename_all = "lowercase")]
enum Object {
    Node {
        id: Id,
        #[serde(default)]
        labels: Vec<String>,
        #[serde(flatten)]
        contents: Contents,
    },
    Relationship {
        label: String,
        start: End,
        end: End,
        #[serde(flatten)]
        contents: Contents,
    },
}

#[derive(Deserialize)]
struct Contents {
    #[serde(default)]
    properties: Map<String, Json>,
    #[serde(flatten)]
    others: BTreeMap<String, IgnoredAny>,
}

#[derive(Deserialize)]
struct End {
    id: Id,
}

#[derive(Deserialize)]
#[serde(untagged, expecting = "an id must be a string or an integer")]
enum Id {
    Text(String),
    Number(i64),
}

impl From<Id> for String {
    fn from(id: Id) -> Self {
        match id {
            Id::Text(text) => text,
            Id::Number(number) => number.to_string(),
        }
    }
}

pub(super) struct Objects {
    values: JsonValues,
    kind: Entities,
}

impl Objects {
    pub(super) fn new(mut text: Lines, kind: Entities) -> io::Result<Self> {
        let depth = outer_depth(text.fill_buf()?);
        let values = JsonValues::new(text, depth, &[]);
        Ok(Objects { values, kind })
    }

    /// Returns the properties of the last object, and warns of what is lost of it.
    fn properties(&self, contents: Contents, remarks: &mut Remarks) -> Properties {
        for key in contents.others.keys().filter(|key| *key != "id") {
            remarks.add_about("key", key, "it is left out, because it is not among the properties");
        }
        if has_large_integer(&self.values.object) {
            remarks.add(LARGE_INTEGER);
        }
        let present = contents.properties.into_iter().filter(|(_, json)| !json.is_null());
        present.map(|(key, json)| (key, value(json))).collect()
    }
}

fn outer_depth(beginning: &[u8]) -> usize {
    let beginning = beginning.trim_ascii_start();
    let first_key = beginning.strip_prefix(b"{").unwrap_or_default().trim_ascii_start();
    if first_key.starts_with(br#""nodes""#) || first_key.starts_with(br#""rels""#) {
        MAX_OUTER_DEPTH
    } else {
        usize::from(beginning.starts_with(b"["))
    }
}

impl Reader for Objects {
    fn next(&mut self, remarks: &mut Remarks) -> io::Result<Option<Found>> {
        loop {
            let Some(line) = self.values.next()? else {
                return Ok(None);
            };
            let (object, wants_nodes) = (
                serde_json::from_slice(&self.values.object),
                self.kind == Entities::Nodes,
            );
            let entity = match object {
                Ok(Object::Node { id, labels, contents }) if wants_nodes => {
                    let properties = self.properties(contents, remarks);
                    let (id, node) = (id.into(), CreateNode { labels, properties });
                    Ok(Entity::Node { id, node })
                }
                Ok(Object::Relationship {
                    label,
                    start,
                    end,
                    contents,
                }) if !wants_nodes => Ok(Entity::Edge {
                    ends: [start.id.into(), end.id.into()],
                    edge_type: label,
                    properties: self.properties(contents, remarks),
                }),
                // A bad object is reported once, with the nodes.
                Err(error) if wants_nodes => Err(RowError::Entity(format!(
                    "this JSON is neither a node nor a relationship of apoc.export.json: {error}"
                ))),
                Ok(_) | Err(_) => continue,
            };
            return Ok(Some((line, entity)));
        }
    }
}

/// Converts JSON into a value, and the objects that APOC writes for points into points.
pub(super) fn value(json: Json) -> Value {
    match json {
        Json::Array(elements) => Value::list(elements.into_iter().map(value)),
        other => point(&other).unwrap_or_else(|| from_json(other)),
    }
}

/// Returns the list or the point that APOC has written into a text.
pub(in crate::load) fn list_or_point(text: &str) -> Option<Value> {
    match text.as_bytes().first()? {
        b'[' => serde_json::from_str(text).ok().map(value),
        b'{' => point(&serde_json::from_str(text).ok()?),
        _ => None,
    }
}

fn point(json: &Json) -> Option<Value> {
    let (srid, [x, y, z]) = match json.get("crs")?.as_str()? {
        "cartesian" => (7203, ["x", "y", "z"]),
        "cartesian-3d" => (9157, ["x", "y", "z"]),
        "wgs-84" => (4326, ["longitude", "latitude", "height"]),
        "wgs-84-3d" => (4979, ["longitude", "latitude", "height"]),
        _ => return None,
    };
    let is_other = |(key, json): (&String, &Json)| !json.is_null() && !["crs", x, y, z].contains(&key.as_str());
    let has_other_keys = json.as_object()?.iter().any(is_other) || !(json[z].is_null() || json[z].is_number());
    let (x, y, z) = (json[x].as_f64()?, json[y].as_f64()?, json[z].as_f64());
    let is_spatial = matches!(srid, 9157 | 4979);
    (!has_other_keys && z.is_some() == is_spatial).then(|| Kind::Point(Point { srid, x, y, z }).into())
}
