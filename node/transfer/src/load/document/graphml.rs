//! Reads GraphML, as APOC, TinkerPop, NetworkX, igraph, Gephi and yEd write it. <http://graphml.graphdrawing.org/>
//!
//! Only the entities that XML predefines are expanded, so a document can neither grow nor refer to another file.

use std::collections::BTreeMap;
use std::io;

use bytes::Bytes;
use kotoba_proto::v1::{CreateNode, Value};
use kotoba_proto::value::{Properties, ValueType};
use quick_xml::XmlVersion;
use quick_xml::escape::resolve_xml_entity;
use quick_xml::events::{BytesRef, BytesStart, Event};
use serde_json::Value as Json;

use super::lines::{Lines, MAX_ENTITY_TEXT_BYTES};
use super::{Entity, Found, Reader, apoc_json, invalid};
use crate::load::error::{RowError, excerpt};
use crate::load::sender::Kind;

const MAX_DEPTH: usize = 64;
const MAX_KEYS: usize = 65_536;
/// APOC's import gives this type to an edge without one, too.
const DEFAULT_TYPE: &str = "RELATED";

type Attributes = BTreeMap<String, String>;

/// The declaration of a property.
#[derive(Clone)]
struct Key {
    name: String,
    value_type: ValueType,
    default: Option<String>,
}

/// An element whose end has not come yet.
struct Open {
    name: Vec<u8>,
    line: u64,
    attributes: Attributes,
    text: String,
    has_children: bool,
    /// The keys and texts of its `data` children. The text of a `default` child has an empty key.
    data: Vec<(String, String)>,
    /// The limit of [`Lines`] does not bound the data of a node that contains further nodes.
    data_bytes: usize,
}

pub(super) struct Elements {
    xml: quick_xml::Reader<Lines>,
    kind: Kind,
    has_json_lists: bool,
    /// The keys for the wanted kind of entity, by their ids.
    keys: BTreeMap<String, Key>,
    open: Vec<Open>,
}

impl Elements {
    pub(super) fn new(text: Lines, kind: Kind, has_json_lists: bool) -> Self {
        let mut xml = quick_xml::Reader::from_reader(text);
        xml.config_mut().expand_empty_elements = true;
        Elements {
            xml,
            kind,
            has_json_lists,
            keys: BTreeMap::new(),
            open: Vec::new(),
        }
    }

    fn next_entity(&mut self) -> Result<Option<Found>, String> {
        let mut buffer = Vec::new();
        loop {
            buffer.clear();
            let line = self.xml.get_ref().line;
            match self.xml.read_event_into(&mut buffer).map_err(text_of)? {
                Event::Start(start) => self.begin(&start, line)?,
                Event::Text(text) => self.add_text(&text.xml10_content().map_err(text_of)?),
                Event::CData(text) => self.add_text(&text.xml10_content().map_err(text_of)?),
                Event::GeneralRef(reference) => self.add_text(&resolve(&reference)?),
                Event::End(_) => {
                    if let Some(found) = self.end()? {
                        return Ok(Some(found));
                    }
                }
                Event::Eof if self.open.is_empty() => return Ok(None),
                Event::Eof => return Err("the file ends before its elements do".to_owned()),
                Event::Empty(_) | Event::Comment(_) | Event::Decl(_) | Event::PI(_) | Event::DocType(_) => {}
            }
        }
    }

    fn begin(&mut self, start: &BytesStart, line: u64) -> Result<(), String> {
        if self.open.len() == MAX_DEPTH {
            return Err(format!("elements nest deeper than {MAX_DEPTH} levels"));
        }
        let mut attributes = Attributes::new();
        for attribute in start.attributes() {
            let attribute = attribute.map_err(text_of)?;
            let value = attribute.normalized_value(XmlVersion::Implicit1_0).map_err(text_of)?;
            attributes.insert(
                String::from_utf8_lossy(attribute.key.as_ref()).into_owned(),
                value.into_owned(),
            );
        }
        if let Some(parent) = self.open.last_mut() {
            parent.has_children = true;
        }
        self.open.push(Open {
            name: start.local_name().as_ref().to_vec(),
            line,
            attributes,
            text: String::new(),
            has_children: false,
            data: Vec::new(),
            data_bytes: 0,
        });
        Ok(())
    }

    fn add_text(&mut self, text: &str) {
        if let Some(element) = self.open.last_mut().filter(|element| !element.has_children) {
            element.text.push_str(text);
        }
    }

    /// Closes an element. Returns its entity if it is of the wanted kind.
    fn end(&mut self) -> Result<Option<Found>, String> {
        let mut element = self.open.pop().ok_or("an element ends that has not begun")?;
        let Some(parent) = self.open.last_mut() else {
            return Ok(None);
        };
        let entity = match (parent.name.as_slice(), element.name.as_slice(), self.kind) {
            // Data that consist of elements, such as the drawings of yEd, are no properties.
            (b"node" | b"edge", b"data", _) | (b"key", b"default", _) if !element.has_children => {
                let key = element.attributes.remove("key").unwrap_or_default();
                parent.data_bytes += size_of::<(String, String)>() + key.len() + element.text.len();
                if parent.data_bytes > MAX_ENTITY_TEXT_BYTES {
                    return Err(format!(
                        "the data of an element have more than {MAX_ENTITY_TEXT_BYTES} bytes"
                    ));
                }
                parent.data.push((key, element.text));
                return Ok(None);
            }
            (b"graphml", b"key", _) => return self.declare(element).map(|()| None),
            (b"graph", b"node", Kind::Nodes) => Some((element.line, self.node(element))),
            (b"graph", b"edge", Kind::Edges) => Some((element.line, self.edge(element))),
            (b"graph", b"hyperedge", Kind::Edges) => {
                let problem = "a hyperedge cannot be loaded, because a relationship has two ends";
                Some((element.line, Err(problem.to_owned())))
            }
            (b"graph", _, _) => None,
            _ => return Ok(None),
        };
        self.xml.get_mut().begin_entity();
        Ok(entity.map(|(line, entity)| (line, entity.map_err(RowError::Entity))))
    }

    fn declare(&mut self, mut element: Open) -> Result<(), String> {
        let mut attribute = |name: &str| element.attributes.remove(name);
        let domain = attribute("for").unwrap_or_else(|| "all".to_owned());
        if !matches!(
            (domain.as_str(), self.kind),
            ("all", _) | ("node", Kind::Nodes) | ("edge", Kind::Edges)
        ) {
            return Ok(());
        }
        let id = attribute("id").ok_or("a key has no id")?;
        let value_type = match (attribute("attr.list"), attribute("attr.type")) {
            (Some(name), _) => ValueType::List(Box::new(scalar_type(&name))),
            (None, name) => scalar_type(&name.unwrap_or_default()),
        };
        let key = Key {
            name: attribute("attr.name").unwrap_or_else(|| id.clone()),
            value_type,
            default: element.data.pop().map(|(_, text)| text),
        };
        self.keys.insert(id, key);
        if self.keys.len() > MAX_KEYS {
            return Err(format!("the file declares more than {MAX_KEYS} keys"));
        }
        Ok(())
    }

    fn node(&self, mut element: Open) -> Result<Entity, String> {
        let id = element.attributes.remove("id").ok_or("the node has no id")?;
        let attribute = element.attributes.remove("labels");
        let is_list =
            |name: &str, text: &str| name == "labelV" || (matches!(name, "labels" | "TYPE") && text.starts_with(':'));
        let list = self.take_data(&mut element, is_list).or(attribute).unwrap_or_default();
        let labels = Vec::from_iter(list.split(':').filter(|label| !label.is_empty()).map(str::to_owned));
        let properties = self.properties(element)?;
        let node = CreateNode { labels, properties };
        Ok(Entity::Node { id, node })
    }

    fn edge(&self, mut element: Open) -> Result<Entity, String> {
        let mut attribute = |name: &str| element.attributes.remove(name);
        let start = attribute("source").ok_or("the edge has no source")?;
        let end = attribute("target").ok_or("the edge has no target")?;
        let edge_type = match attribute("label") {
            Some(label) => {
                // APOC repeats the type as data.
                for key in ["label", "TYPE"] {
                    self.take_data(&mut element, |name, text| name == key && text == label);
                }
                Some(label)
            }
            None => self
                .take_data(&mut element, |name, _| name == "labelE")
                .or_else(|| self.take_data(&mut element, |name, text| name == "label" && !text.is_empty())),
        };
        Ok(Entity::Edge {
            ends: [start, end],
            edge_type: edge_type.unwrap_or_else(|| DEFAULT_TYPE.to_owned()),
            properties: self.properties(element)?,
        })
    }

    /// Removes the first data of an element whose name and text are wanted.
    fn take_data(&self, element: &mut Open, is_wanted: impl Fn(&str, &str) -> bool) -> Option<String> {
        let fits = |(id, text): &(String, String)| is_wanted(self.keys.get(id).map_or(id, |key| &key.name), text);
        let position = element.data.iter().position(fits)?;
        Some(element.data.remove(position).1)
    }

    fn properties(&self, element: Open) -> Result<Properties, String> {
        let defaults = self
            .keys
            .iter()
            .filter_map(|(id, key)| Some((id, key.default.as_ref()?)));
        let mut properties = Properties::new();
        for (id, text) in defaults.chain(element.data.iter().map(|(id, text)| (id, text))) {
            let (name, value_type) = match self.keys.get(id) {
                Some(key) => (&key.name, &key.value_type),
                None => (id, &ValueType::String),
            };
            if *value_type != ValueType::String && text.trim().is_empty() {
                continue;
            }
            let value = self.value(value_type, text);
            let value =
                value.ok_or_else(|| format!("data {name:?}: {:?} is not of the type {value_type}", excerpt(text)))?;
            properties.insert(name.clone(), value);
        }
        Ok(properties)
    }

    fn value(&self, value_type: &ValueType, text: &str) -> Option<Value> {
        match value_type {
            ValueType::String => {
                let converted = self.has_json_lists.then(|| apoc_json::list_or_point(text));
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
}

impl Reader for Elements {
    fn next(&mut self) -> io::Result<Option<Found>> {
        self.next_entity().map_err(|problem| {
            let line = self.xml.get_ref().line;
            invalid(format!(
                "line {line} is not valid GraphML: {problem}; export the file again"
            ))
        })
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

fn resolve(reference: &BytesRef) -> Result<String, String> {
    if let Some(character) = reference.resolve_char_ref().map_err(text_of)? {
        return Ok(character.into());
    }
    let name = reference.decode().map_err(text_of)?;
    let text = resolve_xml_entity(&name).map(str::to_owned);
    text.ok_or_else(|| format!("the entity &{}; is not expanded", excerpt(&name)))
}

fn text_of(error: impl ToString) -> String {
    error.to_string()
}
