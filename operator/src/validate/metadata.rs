//! Checks `spec.commonMetadata`, and adds it to the templates of pods.

use serde_json::{Map, Value};

use super::Invalid;
use crate::crd::Metadata;
use crate::names::ClusterName;

/// Such a label could put the pod of a job behind the Service for clients.
const RESERVED_PREFIX: &str = "kotoba.dev/";

/// Returns the labels and annotations without those that the operator sets itself.
pub(super) fn common(typed: &Metadata, name: &ClusterName) -> Result<Metadata, Invalid> {
    let mut keys = typed.labels.keys().chain(typed.annotations.keys());
    if let Some(key) = keys.find(|key| key.starts_with(RESERVED_PREFIX)) {
        return Err(Invalid::ReservedKey(key.clone()));
    }
    let own = Metadata {
        labels: name.labels(),
        ..Metadata::default()
    };
    Ok(typed.without(&own))
}

/// Returns the template with the common labels and annotations. Its own take precedence.
pub(super) fn add_to_template(template: &Map<String, Value>, common: &Metadata) -> Map<String, Value> {
    let mut template = template.clone();
    for (field, added) in [("labels", &common.labels), ("annotations", &common.annotations)] {
        for (key, value) in added {
            let metadata = child(&mut template, "metadata");
            if let Some(entries) = metadata.and_then(|metadata| child(metadata, field)) {
                entries.entry(key).or_insert_with(|| value.as_str().into());
            }
        }
    }
    template
}

/// Returns none if the field is no object. The check of the template reports that.
fn child<'a>(object: &'a mut Map<String, Value>, field: &str) -> Option<&'a mut Map<String, Value>> {
    let value = object.entry(field).or_insert(Value::Null);
    if value.is_null() {
        *value = Map::new().into();
    }
    value.as_object_mut()
}
