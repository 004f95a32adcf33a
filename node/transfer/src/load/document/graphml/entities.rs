//! Turns the `node` and `edge` elements of GraphML into entities.

use std::collections::BTreeSet;

use kotoba_proto::v1::{CreateNode, Value};
use kotoba_proto::value::{Properties, ValueType, to_json};

use super::keys::{self, Keys};
use super::{Element, IdProperty, Options};
use crate::load::document::Entity;
use crate::load::error::excerpt;
use crate::load::field::warning::{LARGE_INTEGER, has_large_integer};
use crate::load::remarks::Remarks;

/// APOC's import gives this type to an edge without one, too.
const DEFAULT_TYPE: &str = "RELATED";

pub(super) struct Converter<'a> {
    pub keys: &'a Keys,
    pub options: &'a Options,
    /// True if the file was exported from Neo4j, whose ids mean nothing outside of it.
    pub is_of_neo4j: bool,
    pub remarks: &'a mut Remarks,
}

impl Converter<'_> {
    pub(super) fn node(&mut self, mut element: Element) -> Result<Entity, String> {
        let id = element.attributes.remove("id").ok_or("the node has no id")?;
        let mut labels = self.options.labels.clone();
        for label in self.take_labels(&mut element).split(':') {
            if !label.is_empty() && !labels.iter().any(|known| known == label) {
                labels.push(label.to_owned());
            }
        }
        let mut properties = self.properties(element)?;
        let id_type = self.options.id_type.clone().unwrap_or(ValueType::String);
        self.store_id(&id, &id_type, &mut properties)?;
        let node = CreateNode { labels, properties };
        Ok(Entity::Node { id, node })
    }

    pub(super) fn edge(&mut self, mut element: Element) -> Result<Entity, String> {
        let mut attribute = |name: &str| element.attributes.remove(name);
        let start = attribute("source").ok_or("the edge has no source")?;
        let end = attribute("target").ok_or("the edge has no target")?;
        let id = attribute("id");
        let has_direction = attribute("directed").map_or(!element.is_undirected, |is_directed| {
            !matches!(is_directed.as_str(), "false" | "0")
        });
        if !has_direction {
            self.remarks.add(
                "each undirected edge becomes one relationship from its source to its target; match it without an arrow",
            );
        }
        let edge_type = self.take_type(&mut element);
        let mut properties = self.properties(element)?;
        if let Some(id) = id {
            self.store_id(&id, &ValueType::String, &mut properties)?;
        }
        Ok(Entity::Edge {
            ends: [start, end],
            edge_type,
            properties,
        })
    }

    /// Returns the labels with colons between them.
    fn take_labels(&mut self, element: &mut Element) -> String {
        let is_list =
            |name: &str, text: &str| name == "labelV" || (matches!(name, "labels" | "TYPE") && text.starts_with(':'));
        if let Some(list) = element.attributes.remove("labels") {
            // APOC repeats the labels as data. Other data of that name are a property.
            self.take_data(element, |name, text| is_list(name, text) && text == list);
            return list;
        }
        let list = self.take_data(element, is_list).unwrap_or_default();
        if !self.is_of_neo4j && list.trim_start_matches(':').contains(':') {
            self.remarks.add("a label with colons is split into several labels");
        }
        list
    }

    fn take_type(&mut self, element: &mut Element) -> String {
        if let Some(label) = element.attributes.remove("label") {
            // APOC repeats the type as data.
            for key in ["label", "TYPE"] {
                self.take_data(element, |name, text| name == key && text == label);
            }
            return label;
        }
        let own = self.take_data(element, |name, _| name == "labelE");
        if let Some(edge_type) = own.or_else(|| self.options.edge_type.clone()) {
            return edge_type;
        }
        let Some(label) = self.take_data(element, |name, text| name == "label" && !text.is_empty()) else {
            return DEFAULT_TYPE.to_owned();
        };
        self.remarks.add(
            "the data \"label\" of an edge become its type; to keep them as a property, use --relationships FILE=TYPE",
        );
        label
    }

    /// Removes the first data of an element whose name and text are wanted.
    fn take_data(&self, element: &mut Element, is_wanted: impl Fn(&str, &str) -> bool) -> Option<String> {
        let fits = |(id, text): &(String, String)| is_wanted(self.keys.own(id).map_or(id, |key| &key.name), text);
        let position = element.data.iter().position(fits)?;
        Some(element.data.remove(position).1)
    }

    fn properties(&mut self, element: Element) -> Result<Properties, String> {
        let mut properties = Properties::new();
        for (id, text) in self.keys.with_defaults() {
            properties.extend(self.property(id, text)?);
        }
        let mut given = BTreeSet::new();
        for (id, text) in &element.data {
            let Some((name, value)) = self.property(id, text)? else {
                continue;
            };
            if !given.insert(name.clone()) && properties.get(&name) != Some(&value) {
                let warning = "an element has several values, and only the last one is loaded";
                self.remarks.add_about("data", &name, warning);
            }
            properties.insert(name, value);
        }
        self.add_captions(element.captions, &mut properties);
        for name in element.attributes.keys() {
            if !name.starts_with("xmlns") && !name.starts_with("parse.") {
                self.remarks.add_about("attribute", name, "it is left out");
            }
        }
        Ok(properties)
    }

    /// Returns none for an empty text, unless it is a string.
    fn property(&mut self, id: &str, text: &str) -> Result<Option<(String, Value)>, String> {
        let (name, value_type) = match self.keys.own(id) {
            Some(key) => (key.name.as_str(), &key.value_type),
            None => {
                let warning =
                    "no key for this kind of element declares them, so they are loaded as strings of this name";
                self.remarks.add_about("data", id, warning);
                (id, &ValueType::String)
            }
        };
        if *value_type != ValueType::String && text.trim().is_empty() {
            return Ok(None);
        }
        let value = keys::value(value_type, text, self.options.has_json_lists)
            .ok_or_else(|| format!("data {name:?}: {:?} is not of the type {value_type}", excerpt(text)))?;
        if value.as_list().is_some() && has_large_integer(text.as_bytes()) {
            self.remarks.add_about("data", name, LARGE_INTEGER);
        }
        Ok(Some((name.to_owned(), value)))
    }

    /// Stores the texts of a drawing as `label`, `label_2` and so on.
    fn add_captions(&mut self, captions: Vec<String>, properties: &mut Properties) {
        let mut stored = BTreeSet::new();
        let mut names = (1..).map(|number| match number {
            1 => "label".to_owned(),
            _ => format!("label_{number}"),
        });
        for caption in captions {
            if stored.insert(caption.clone())
                && let Some(name) = names.find(|name| !properties.contains_key(name))
            {
                self.remarks
                    .add_about("property", &name, "it holds a text of the drawing");
                properties.insert(name, caption.into());
            }
        }
    }

    fn store_id(&mut self, id: &str, id_type: &ValueType, properties: &mut Properties) -> Result<(), String> {
        let name = match &self.options.id_property {
            Some(IdProperty::None) => return Ok(()),
            Some(IdProperty::Named(name)) => name.as_str(),
            None if self.is_of_neo4j && self.options.id_type.is_none() => {
                self.remarks
                    .add("the ids are left out, because they are Neo4j's internal ones; --id-property NAME keeps them");
                return Ok(());
            }
            None => {
                let is_taken = self.keys.has_id || properties.contains_key("id");
                let name = if is_taken { "graphml_id" } else { "id" };
                let warning = "it holds the ids of the file; --id-property gives another name, or none";
                self.remarks.add_about("property", name, warning);
                name
            }
        };
        let Some(other) = properties.get(name) else {
            let value = id_type.parse(id, ';').map_err(|error| format!("the id {error}"))?;
            properties.insert(name.to_owned(), value);
            return Ok(());
        };
        if other.as_str().map_or_else(|| to_json(other).to_string(), str::to_owned) == id {
            return Ok(());
        }
        Err(format!(
            "the id {:?} would replace the data {name:?}: give another name with --id-property",
            excerpt(id)
        ))
    }
}
