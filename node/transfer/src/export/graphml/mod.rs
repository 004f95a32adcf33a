//! Writes an export as one GraphML file, with labels and types in APOC's form. <http://graphml.graphdrawing.org/>
//!
//! The keys stand before the graph, but are known only after the last row. So the elements go to a scratch file first,
//! and only the keys stay in memory.

mod data;
mod escape;

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufWriter, Seek, Write};

use kotoba_proto::v1::{Edge, Node, Row, row};
use kotoba_proto::value::Properties;
use kotoba_terminal::entity::unknown_row;
use kotoba_terminal::{CliError, id};

use self::data::{Data, KeyType};
use self::escape::{Escaped, forbidden_character};
use super::folder::{self, Folder};
use super::tally::Tally;

const FILE_NAME: &str = "graph.graphml";
/// `kotoba load` reads no more keys than this. The limit also bounds the memory of an export.
const MAX_KEYS: usize = 65_536;

/// A GraphML file that is being written.
pub(super) struct GraphMl {
    /// The number of each key, from which its id is made.
    keys: BTreeMap<Key, usize>,
    scratch: BufWriter<File>,
    inexact: Tally,
}

/// The declaration of a property. A property with values of several types has a key for each type.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    element: &'static str,
    name: String,
    key_type: KeyType,
}

/// The node or the relationship that is being written.
#[derive(Clone, Copy)]
enum Owner {
    Node(u64),
    Relationship(u64),
}

impl GraphMl {
    pub(super) fn new(folder: &Folder) -> io::Result<Self> {
        Ok(GraphMl {
            keys: BTreeMap::new(),
            scratch: BufWriter::new(folder.scratch()?),
            inexact: Tally::default(),
        })
    }

    pub(super) fn add(&mut self, row: Row) -> Result<(), CliError> {
        match row.kind.ok_or_else(unknown_row)? {
            row::Kind::Node(node) => self.add_node(&node),
            row::Kind::Edge(edge) => self.add_edge(&edge),
        }
    }

    /// Writes the labels twice, as APOC does: a load reads the attribute, and other programs read the data.
    fn add_node(&mut self, node: &Node) -> Result<(), CliError> {
        let owner = Owner::Node(id::short(node.id));
        for label in &node.labels {
            let place = || format!("the label {label:?} of {owner}");
            if label.contains(':') {
                return Err(not_in_graphml(&format!(
                    "{}, because colons divide the labels",
                    place()
                )));
            }
            check_text(label, place)?;
        }
        // Even a node without labels has the colon. It tells a load that the ids are internal ones.
        let labels = format!(":{}", node.labels.join(":"));
        write!(
            self.scratch,
            r#"<node id="n{}" labels="{}">"#,
            id::short(node.id),
            Escaped(&labels)
        )?;
        self.write_data(owner, "labels", &Data::string(&labels))?;
        self.write_properties(owner, &node.properties)?;
        Ok(writeln!(self.scratch, "</node>")?)
    }

    /// Writes an edge without an id if possible, because NetworkX would store the id in place of a property named `id`.
    ///
    /// An edge with the property `key` needs one, or else NetworkX merges the parallel edges that have the same key.
    fn add_edge(&mut self, edge: &Edge) -> Result<(), CliError> {
        let owner = Owner::Relationship(id::short(edge.id));
        let edge_type = edge.r#type.as_str();
        check_text(edge_type, || format!("the type {edge_type:?} of {owner}"))?;
        write!(self.scratch, "<edge")?;
        if edge.properties.contains_key("key") {
            write!(self.scratch, r#" id="e{}""#, id::short(edge.id))?;
        }
        write!(
            self.scratch,
            r#" source="n{}" target="n{}" label="{}">"#,
            id::short(edge.source),
            id::short(edge.target),
            Escaped(edge_type)
        )?;
        self.write_data(owner, "label", &Data::string(edge_type))?;
        // A load drops the first data named TYPE that equal the type, because APOC repeats the type in that way.
        if edge
            .properties
            .get("TYPE")
            .is_some_and(|value| Data::of(value).text == edge_type)
        {
            self.write_data(owner, "TYPE", &Data::string(edge_type))?;
        }
        self.write_properties(owner, &edge.properties)?;
        Ok(writeln!(self.scratch, "</edge>")?)
    }

    fn write_properties(&mut self, owner: Owner, properties: &Properties) -> Result<(), CliError> {
        for (name, value) in properties {
            let place = || format!("the property {name:?} of {owner}");
            let data = Data::of(value);
            check_text(name, || format!("the name of {}", place()))?;
            check_text(&data.text, place)?;
            if !data.is_exact {
                self.inexact.add(place);
            }
            self.write_data(owner, name, &data)?;
        }
        Ok(())
    }

    fn write_data(&mut self, owner: Owner, name: &str, data: &Data) -> Result<(), CliError> {
        let key = Key {
            element: owner.element(),
            name: name.to_owned(),
            key_type: data.key_type,
        };
        let next_number = self.keys.len();
        let number = *self.keys.entry(key).or_insert(next_number);
        if number == MAX_KEYS {
            return Err(not_in_graphml(&format!("a graph that needs more than {MAX_KEYS} keys")));
        }
        Ok(write!(
            self.scratch,
            r#"<data key="d{number}">{}</data>"#,
            Escaped(&data.text)
        )?)
    }

    /// Writes the file, and returns what its reader has to know.
    pub(super) fn finish(self, folder: &Folder) -> io::Result<Option<String>> {
        let mut file = folder.create(FILE_NAME)?;
        writeln!(file, r#"<?xml version="1.0" encoding="UTF-8"?>"#)?;
        writeln!(file, r#"<graphml xmlns="http://graphml.graphdrawing.org/xmlns">"#)?;
        for (key, number) in &self.keys {
            writeln!(
                file,
                r#"<key id="d{number}" for="{}" attr.name="{}" {}/>"#,
                key.element,
                Escaped(&key.name),
                key.key_type.attributes()
            )?;
        }
        writeln!(file, r#"<graph id="G" edgedefault="directed">"#)?;
        let mut elements = self.scratch.into_inner()?;
        elements.rewind()?;
        io::copy(&mut elements, &mut file)?;
        writeln!(file, "</graph>\n</graphml>")?;
        folder::close(file)?;
        Ok(self
            .inexact
            .remark("values that are written as strings, because GraphML lacks their types"))
    }
}

impl Owner {
    fn element(self) -> &'static str {
        match self {
            Owner::Node(_) => "node",
            Owner::Relationship(_) => "edge",
        }
    }
}

impl std::fmt::Display for Owner {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Owner::Node(id) => write!(formatter, "node {id}"),
            Owner::Relationship(id) => write!(formatter, "relationship {id}"),
        }
    }
}

/// Fails if XML cannot hold the text. `place` says where the text is stored.
fn check_text(text: &str, place: impl Fn() -> String) -> Result<(), CliError> {
    match forbidden_character(text) {
        None => Ok(()),
        Some(character) => Err(not_in_graphml(&format!(
            "{}, because XML forbids the character U+{:04X}",
            place(),
            u32::from(character)
        ))),
    }
}

fn not_in_graphml(what: &str) -> CliError {
    CliError::Refused(format!(
        "GraphML cannot hold {what}: export with another --format, such as jsonl"
    ))
}
