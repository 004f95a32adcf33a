//! The `key` elements of GraphML, which give the names, types and defaults of properties.

use std::collections::BTreeMap;

use bytes::Bytes;
use kotoba_proto::v1::Value;
use kotoba_proto::value::ValueType;
use serde_json::Value as Json;

use super::Element;
use crate::load::document::apoc_json;
use crate::scan::Entities;

const MAX_KEYS: usize = 65_536;

/// The declaration of a property.
pub(super) struct Key {
    pub name: String,
    pub value_type: ValueType,
    pub default: Option<String>,
}

/// The declared keys by their ids. APOC gives a key of nodes and one of edges the same id.
#[derive(Default)]
pub(super) struct Keys {
    /// The keys for the kind of entity that is being read.
    own: BTreeMap<String, Key>,
    others: BTreeMap<String, Key>,
    /// True if one of the own keys has the name `id`.
    pub has_id: bool,
    /// True if a key has no name, or one that differs from its id.
    has_other_names: bool,
}

impl Keys {
    pub(super) fn declare(&mut self, mut element: Element, kind: Entities) -> Result<(), String> {
        let mut attribute = |name: &str| element.attributes.remove(name);
        let domain = attribute("for").unwrap_or_else(|| "all".to_owned());
        let is_own = matches!(
            (domain.as_str(), kind),
            ("all", _) | ("node", Entities::Nodes) | ("edge", Entities::Relationships)
        );
        let Some(id) = attribute("id") else {
            return if is_own {
                Err("a key has no id".to_owned())
            } else {
                Ok(())
            };
        };
        let value_type = match (attribute("attr.list"), attribute("attr.type")) {
            (Some(name), _) => ValueType::List(Box::new(scalar_type(&name))),
            (None, name) => scalar_type(&name.unwrap_or_default()),
        };
        let name = attribute("attr.name");
        self.has_other_names |= name.as_ref() != Some(&id);
        let key = Key {
            name: name.unwrap_or_else(|| id.clone()),
            value_type,
            default: element.data.pop().map(|(_, text)| text),
        };
        self.has_id |= is_own && key.name == "id";
        let keys = if is_own { &mut self.own } else { &mut self.others };
        keys.insert(id, key);
        if keys.len() > MAX_KEYS {
            return Err(format!("the file declares more than {MAX_KEYS} keys"));
        }
        Ok(())
    }

    pub(super) fn own(&self, id: &str) -> Option<&Key> {
        self.own.get(id)
    }

    /// Returns the name of a key of any kind, or its id if it is not declared.
    pub(super) fn name<'a>(&'a self, id: &'a str) -> &'a str {
        self.own.get(id).or(self.others.get(id)).map_or(id, |key| &key.name)
    }

    pub(super) fn with_defaults(&self) -> impl Iterator<Item = (&String, &String)> {
        self.own
            .iter()
            .filter_map(|(id, key)| Some((id, key.default.as_ref()?)))
    }

    /// Returns whether there are keys, and each has its name as its id.
    pub(super) fn are_named_by_ids(&self) -> bool {
        let has_keys = !self.own.is_empty() || !self.others.is_empty();
        has_keys && !self.has_other_names
    }
}

/// Returns none if the text is not a value of the type.
pub(super) fn value(value_type: &ValueType, text: &str, has_json_lists: bool) -> Option<Value> {
    match value_type {
        ValueType::String => {
            let converted = has_json_lists.then(|| apoc_json::list_or_point(text));
            Some(converted.flatten().unwrap_or_else(|| text.into()))
        }
        ValueType::List(element) => list(element, text),
        ValueType::Boolean => match text.trim().to_ascii_lowercase().as_str() {
            "true" | "1" => Some(true.into()),
            "false" | "0" => Some(false.into()),
            _ => None,
        },
        number => number.parse(text.trim(), ';').ok(),
    }
}

/// A type that GraphML does not define, such as Gephi's colours, is read as a string.
fn scalar_type(name: &str) -> ValueType {
    match name.parse() {
        Ok(known @ (ValueType::Boolean | ValueType::Integer | ValueType::Float)) => known,
        Ok(_) | Err(_) => ValueType::String,
    }
}

/// APOC writes a list as JSON, and an array of bytes as one string in Base64.
fn list(element_type: &ValueType, text: &str) -> Option<Value> {
    let element = |json: Json| match (element_type, json) {
        (ValueType::Float, Json::String(name)) => name.parse::<f64>().ok().map(Value::from),
        (ValueType::Float, number) => number.as_f64().map(Value::from),
        (_, json) => Some(apoc_json::value(json)),
    };
    match serde_json::from_str(text).ok()? {
        Json::Array(elements) => elements
            .into_iter()
            .map(element)
            .collect::<Option<Vec<_>>>()
            .map(Value::list),
        Json::String(encoded) => Some(Bytes::from(data_encoding::BASE64.decode(encoded.as_bytes()).ok()?).into()),
        _ => None,
    }
}
