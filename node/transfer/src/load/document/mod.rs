//! Files that describe each of their nodes and relationships themselves, and so need neither a header nor a mapping.
//!
//! A document may hold both kinds in any order. It is read once for its nodes, and once more for its relationships.

pub(super) mod apoc_json;
mod exported;
pub(super) mod graphml;
pub(super) mod json_values;
pub(super) mod lines;
pub(super) mod spool;

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use encoding_rs::Encoding;
use kotoba_proto::v1::CreateNode;
use kotoba_proto::value::Properties;

use super::error::{LoadError, RowError};
use super::input::Input;
use super::remarks::Remarks;
use crate::scan::Entities;

#[derive(Clone, Debug)]
pub(super) struct Document {
    pub input: Input,
    pub syntax: Syntax,
    pub encoding: Option<&'static Encoding>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Syntax {
    ApocJson,
    Exported,
    GraphMl(graphml::Options),
    Spool,
}

/// The ids are those of the file.
#[derive(Debug, PartialEq)]
pub(super) enum Entity {
    Node {
        id: String,
        node: CreateNode,
    },
    Edge {
        ends: [String; 2],
        edge_type: String,
        properties: Properties,
    },
}

/// An entity with the line in which it begins, or the reason why it cannot be loaded.
pub(super) type Found = (u64, Result<Entity, RowError>);

/// An error means that the rest of the file cannot be read.
pub(super) trait Reader {
    fn next(&mut self, remarks: &mut Remarks) -> io::Result<Option<Found>>;
}

impl Document {
    pub(super) fn spool(path: &Path) -> Result<Self, LoadError> {
        Ok(Document {
            input: Input::of(path)?,
            syntax: Syntax::Spool,
            encoding: None,
        })
    }

    /// Gives only the entities of one kind. `count` grows by the bytes that are read.
    pub(super) fn open(&self, kind: Entities, count: &Arc<AtomicU64>) -> Result<Box<dyn Reader>, LoadError> {
        let unreadable = |error| self.input.unreadable(error);
        let text = || lines::Lines::new(self.input.text(self.encoding, count)?).map_err(unreadable);
        Ok(match &self.syntax {
            Syntax::ApocJson => Box::new(apoc_json::Objects::new(text()?, kind).map_err(unreadable)?),
            Syntax::Exported => Box::new(exported::ExportedLines { text: text()?, kind }),
            Syntax::GraphMl(options) => Box::new(graphml::Elements::new(text()?, kind, options.clone())),
            Syntax::Spool => Box::new(spool::Records::new(self.input.file()?, count.clone())),
        })
    }

    pub(super) fn name(&self) -> Arc<str> {
        self.input.path.display().to_string().into()
    }
}

fn invalid(message: String) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, message)
}
