//! Reads the files of `kotoba export --format jsonl`, which have one node or relationship in each line.

use std::io;

use kotoba_proto::v1::CreateNode;
use kotoba_proto::value::{Properties, from_json};
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::{Map, Value as Json};

use super::lines::Lines;
use super::{Entity, Found, Reader};
use crate::load::edge_list::lines::read_line;
use crate::load::error::RowError;
use crate::load::remarks::Remarks;
use crate::scan::Entities;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Line {
    id: u64,
    /// The cluster computes the content id again.
    #[serde(rename = "cid")]
    _cid: IgnoredAny,
    labels: Option<Vec<String>>,
    r#type: Option<String>,
    source: Option<u64>,
    target: Option<u64>,
    properties: Map<String, Json>,
}

pub(super) struct ExportedLines {
    pub text: Lines,
    pub kind: Entities,
}

impl Reader for ExportedLines {
    fn next(&mut self, _: &mut Remarks) -> io::Result<Option<Found>> {
        let mut line = Vec::new();
        loop {
            self.text.begin_entity();
            let number = self.text.line;
            if !read_line(&mut self.text, &mut line)? {
                return Ok(None);
            }
            if line.trim_ascii().is_empty() {
                continue;
            }
            let entity = entity(&line).map_err(|cause| {
                RowError::Entity(format!(
                    "the line is neither a node nor a relationship of kotoba export: {cause}"
                ))
            });
            // A bad line is reported once, with the nodes.
            if matches!(entity, Ok(Entity::Edge { .. })) == (self.kind == Entities::Relationships) {
                return Ok(Some((number, entity)));
            }
        }
    }
}

fn entity(text: &[u8]) -> Result<Entity, String> {
    let line: Line = serde_json::from_slice(text).map_err(|error| error.to_string())?;
    let present = line.properties.into_iter().filter(|(_, json)| !json.is_null());
    let properties: Properties = present.map(|(key, json)| (key, from_json(json))).collect();
    match (line.labels, line.r#type, line.source, line.target) {
        (Some(labels), None, None, None) => Ok(Entity::Node {
            id: line.id.to_string(),
            node: CreateNode { labels, properties },
        }),
        (None, Some(edge_type), Some(source), Some(target)) => Ok(Entity::Edge {
            ends: [source, target].map(|id| id.to_string()),
            edge_type,
            properties,
        }),
        _ => Err("it needs either labels, or a type, a source and a target".to_owned()),
    }
}
