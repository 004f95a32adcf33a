//! Reads GraphML, as APOC, TinkerPop, NetworkX, igraph, Gephi and yEd write it. <http://graphml.graphdrawing.org/>
//!
//! Only the entities that XML predefines are expanded, so a document can neither grow nor refer to another file.

mod entities;
mod keys;

use std::collections::BTreeMap;
use std::io;
use std::str::FromStr;

use kotoba_proto::value::ValueType;
use quick_xml::XmlVersion;
use quick_xml::escape::resolve_xml_entity;
use quick_xml::events::{BytesRef, BytesStart, Event};

use self::entities::Converter;
use self::keys::Keys;
use super::lines::{Lines, MAX_ENTITY_TEXT_BYTES};
use super::{Found, Reader, invalid};
use crate::load::error::{RowError, excerpt};
use crate::load::remarks::Remarks;
use crate::scan::Entities;

const MAX_DEPTH: usize = 64;
/// The elements that hold the texts of a drawing in yEd and in yEd Live.
const CAPTIONS: [&[u8]; 6] = [
    b"NodeLabel",
    b"EdgeLabel",
    b"AttributeLabel",
    b"MethodLabel",
    b"Label",
    b"Label.Text",
];

/// What the user has said about a file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(in crate::load) struct Options {
    pub has_json_lists: bool,
    pub id_property: Option<IdProperty>,
    /// The type of the property that holds the id of a node.
    pub id_type: Option<ValueType>,
    /// Every node gets these labels.
    pub labels: Vec<String>,
    /// The type of the edges that have none. If it is given, the data `label` are a property.
    pub edge_type: Option<String>,
}

/// The property that holds the id of a node or an edge.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::load) enum IdProperty {
    None,
    Named(String),
}

impl FromStr for IdProperty {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text {
            "" => Err("write the name of a property, or none".to_owned()),
            "none" => Ok(IdProperty::None),
            name => Ok(IdProperty::Named(name.to_owned())),
        }
    }
}

/// An element, as far as it has been read.
#[derive(Default)]
struct Element {
    name: Vec<u8>,
    line: u64,
    attributes: BTreeMap<String, String>,
    /// The text before its first child.
    text: String,
    has_children: bool,
    /// True if the innermost graph around it has undirected edges by default.
    is_undirected: bool,
    /// The keys and texts of its `data` children. The text of a `default` child has an empty key.
    data: Vec<(String, String)>,
    /// The texts of the drawing in its data.
    captions: Vec<String>,
    /// The limit of [`Lines`] does not bound the data of a node that contains further nodes.
    data_bytes: usize,
}

impl Element {
    fn reserve(&mut self, text_bytes: usize) -> Result<(), String> {
        self.data_bytes += size_of::<(String, String)>() + text_bytes;
        if self.data_bytes > MAX_ENTITY_TEXT_BYTES {
            return Err(format!(
                "the data of an element have more than {MAX_ENTITY_TEXT_BYTES} bytes"
            ));
        }
        Ok(())
    }

    fn attribute(&self, name: &str) -> &str {
        self.attributes.get(name).map_or("", String::as_str)
    }
}

pub(super) struct Elements {
    xml: quick_xml::Reader<Lines>,
    kind: Entities,
    options: Options,
    keys: Keys,
    /// The elements whose ends have not come yet.
    open: Vec<Element>,
    /// The first node or edge decides whether the file was exported from Neo4j.
    is_of_neo4j: Option<bool>,
    has_graph: bool,
}

impl Elements {
    pub(super) fn new(text: Lines, kind: Entities, options: Options) -> Self {
        let mut xml = quick_xml::Reader::from_reader(text);
        xml.config_mut().expand_empty_elements = true;
        Elements {
            xml,
            kind,
            options,
            keys: Keys::default(),
            open: Vec::new(),
            is_of_neo4j: None,
            has_graph: false,
        }
    }

    fn next_entity(&mut self, remarks: &mut Remarks) -> Result<Option<Found>, String> {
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
                    if let Some(found) = self.end(remarks)? {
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
        let mut attributes = BTreeMap::new();
        for attribute in start.attributes() {
            let attribute = attribute.map_err(text_of)?;
            let value = attribute.normalized_value(XmlVersion::Implicit1_0).map_err(text_of)?;
            attributes.insert(
                String::from_utf8_lossy(attribute.key.as_ref()).into_owned(),
                value.into_owned(),
            );
        }
        let mut element = Element {
            name: start.local_name().as_ref().to_vec(),
            line,
            attributes,
            ..Element::default()
        };
        if let Some(parent) = self.open.last_mut() {
            parent.has_children = true;
            element.is_undirected = parent.attribute("edgedefault") == "undirected";
        }
        if self.is_of_neo4j.is_none() && matches!(element.name.as_slice(), b"node" | b"edge") {
            self.is_of_neo4j = Some(self.is_exported_by_neo4j(&element));
        }
        self.open.push(element);
        Ok(())
    }

    /// Recognises the files of APOC and of older exporters by their first node or edge.
    ///
    /// They number the ids as `n0` and `e0`. Other programs do so too, but name their keys or their graph in another way.
    fn is_exported_by_neo4j(&self, first: &Element) -> bool {
        let number = first.attribute("id").strip_prefix(['n', 'e']);
        let is_numbered = number.is_some_and(|number| number.parse::<i128>().is_ok());
        let is_in_graph_g = self.open.last().is_some_and(|graph| graph.attribute("id") == "G");
        let has_labels = first.attribute("labels").starts_with(':');
        is_numbered && (has_labels || (is_in_graph_g && self.keys.are_named_by_ids()))
    }

    fn add_text(&mut self, text: &str) {
        if let Some(element) = self.open.last_mut().filter(|element| !element.has_children) {
            element.text.push_str(text);
        }
    }

    /// Closes an element. Returns its entity if it is of the wanted kind.
    fn end(&mut self, remarks: &mut Remarks) -> Result<Option<Found>, String> {
        let mut element = self.open.pop().ok_or("an element ends that has not begun")?;
        self.remark_on(&element, remarks);
        if CAPTIONS.contains(&element.name.as_slice()) {
            return self.add_caption(element).map(|()| None);
        }
        let Some(parent) = self.open.last_mut() else {
            return Ok(None);
        };
        let mut converter = Converter {
            keys: &self.keys,
            options: &self.options,
            is_of_neo4j: self.is_of_neo4j == Some(true),
            remarks,
        };
        let entity = match (parent.name.as_slice(), element.name.as_slice(), self.kind) {
            (b"node" | b"edge", b"data", _) | (b"key", b"default", _) if !element.has_children => {
                let key = element.attributes.remove("key").unwrap_or_default();
                parent.reserve(key.len() + element.text.len())?;
                parent.data.push((key, element.text));
                return Ok(None);
            }
            // Older exporters for Neo4j put the keys inside the graph.
            (b"graphml" | b"graph", b"key", _) => return self.keys.declare(element, self.kind).map(|()| None),
            (b"graph", b"node", Entities::Nodes) => Some((element.line, converter.node(element))),
            (b"graph", b"edge", Entities::Relationships) => Some((element.line, converter.edge(element))),
            (b"graph", b"hyperedge", Entities::Relationships) => {
                let problem = "a hyperedge cannot be loaded, because a relationship has two ends";
                Some((element.line, Err(problem.to_owned())))
            }
            (b"graph", _, _) => None,
            _ => return Ok(None),
        };
        self.xml.get_mut().begin_entity();
        Ok(entity.map(|(line, entity)| (line, entity.map_err(RowError::Entity))))
    }

    /// Gives a text of a drawing to the node or the edge in whose data it stands.
    fn add_caption(&mut self, mut element: Element) -> Result<(), String> {
        let text = element.attributes.remove("Text").unwrap_or(element.text);
        let is_entity = |open: &&mut Element| matches!(open.name.as_slice(), b"node" | b"edge");
        let owner = self.open.iter_mut().rev().find(is_entity);
        if let Some(owner) = owner.filter(|_| !text.trim().is_empty()) {
            owner.reserve(text.len())?;
            owner.captions.push(text.trim().to_owned());
        }
        Ok(())
    }

    /// Warns of an element that the graph has no place for.
    fn remark_on(&mut self, element: &Element, remarks: &mut Remarks) {
        // The file is read once for each kind, and one warning is enough.
        let Some(parent) = self.open.last().filter(|_| self.kind == Entities::Nodes) else {
            return;
        };
        let name = self.keys.name(element.attribute("key"));
        match (parent.name.as_slice(), element.name.as_slice()) {
            (b"node" | b"edge", b"data") if element.has_children => {
                let warning = "they consist of XML elements, which are left out except for the texts of a drawing";
                remarks.add_about("data", name, warning);
            }
            (b"graphml" | b"graph", b"data") if element.has_children || !element.text.trim().is_empty() => {
                remarks.add_about("data", name, "they belong to a whole graph, and are left out");
            }
            (b"graphml", b"graph") if self.has_graph => remarks.add("the graphs of the file are loaded as one"),
            (b"graphml", b"graph") => self.has_graph = true,
            (b"node" | b"edge", b"graph") => {
                remarks.add("nested graphs are flattened, so the nodes lose the group that contains them");
            }
            (b"node" | b"edge", b"data")
            | (b"graphml" | b"graph", b"data" | b"key")
            | (b"graph", b"node" | b"edge" | b"hyperedge") => {}
            (b"graphml" | b"graph" | b"node" | b"edge", other) => {
                let warning = "it is left out with all that it holds";
                remarks.add_about("element", &String::from_utf8_lossy(other), warning);
            }
            _ => {}
        }
    }
}

impl Reader for Elements {
    fn next(&mut self, remarks: &mut Remarks) -> io::Result<Option<Found>> {
        self.next_entity(remarks).map_err(|problem| {
            let line = self.xml.get_ref().line;
            invalid(format!(
                "line {line} is not valid GraphML: {problem}; export the file again"
            ))
        })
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
