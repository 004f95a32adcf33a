//! Reads the nodes and then the relationships of an export, page by page.

use std::collections::{BTreeMap, BTreeSet};
use std::iter::Chain;
use std::slice::Chunks;

use crate::datum::{Datum, Kinds, Map};
use crate::error::Result;
use crate::meter::Charge;
use crate::run::apoc::options::Config;
use crate::run::apoc::subgraph::{Element, Subgraph, read_elements};
use crate::run::nested::NestedRows;
use crate::run::{Context, Invocation, Nested};

const ALL_ELEMENTS: &str = "MATCH (node) RETURN node AS element UNION ALL MATCH ()-[rel]->() RETURN rel AS element";
/// The records of so many listed elements are read together.
const PAGE_ELEMENTS: usize = 256;
/// A name takes about so much memory in a survey, beside its text.
const NAME_BYTES: usize = 96;

pub struct Source {
    /// This is none if only the schema is exported.
    elements: Option<Elements>,
    /// The column `source` begins with this word.
    origin: &'static str,
    pub survey: Survey,
}

enum Elements {
    All(Box<Nested>),
    Listed(Subgraph),
}

/// What a first pass has found. Most formats need it for their headers.
pub struct Survey {
    pub nodes: Census,
    pub relationships: Census,
    charge: Charge,
}

#[derive(Default)]
pub struct Census {
    count: usize,
    /// These are the labels or the types.
    pub names: BTreeSet<String>,
    pub properties: BTreeMap<String, Shape>,
}

/// The kinds of the values of a property, and those of their elements if they are lists.
#[derive(Clone, Copy)]
pub struct Shape {
    pub values: Kinds,
    pub elements: Kinds,
}

pub enum Pages<'a> {
    Scanned(NestedRows<'a>),
    Listed(Chain<Chunks<'a, Datum>, Chunks<'a, Datum>>),
    Empty,
}

impl Source {
    /// `kind` is the last part of the name of the procedure.
    pub async fn open(call: &Invocation<'_>, kind: &str, config: Config<'_>) -> Result<Self> {
        let first = &call.arguments[0];
        let (origin, elements) = match kind {
            "schema" => ("database", None),
            "all" => {
                let scan = Nested::compile_reading(call, ALL_ELEMENTS, &Map::new()).await?;
                ("database", Some(Elements::All(Box::new(scan))))
            }
            "data" => {
                let subgraph = Subgraph::of_lists(call, first, &call.arguments[1]).await?;
                ("data", Some(Elements::Listed(subgraph)))
            }
            "graph" => {
                let subgraph = Subgraph::of_map(call, first.as_entries()).await?;
                ("graph", Some(Elements::Listed(subgraph)))
            }
            _ => {
                let mut subgraph = Subgraph::of_statement(call, call.text(0)?, config.map("params")?).await?;
                if config.flag("nodesOfRelationships", false)? {
                    subgraph.add_ends_of_relationships()?;
                }
                ("statement", Some(Elements::Listed(subgraph)))
            }
        };
        let mut survey = Survey {
            nodes: Census::default(),
            relationships: Census::default(),
            charge: call.context.meter.open(),
        };
        let mut pages = Pages::of(elements.as_ref(), call.context);
        while let Some(page) = pages.next(call.context).await? {
            page.iter().try_for_each(|element| survey.add(element))?;
        }
        drop(pages);
        Ok(Source {
            elements,
            origin,
            survey,
        })
    }

    pub fn pages<'a>(&'a self, context: &'a Context) -> Pages<'a> {
        Pages::of(self.elements.as_ref(), context)
    }

    pub fn is_part_of_graph(&self) -> bool {
        matches!(self.elements, Some(Elements::Listed(_)))
    }

    /// Returns the value of the column `source`.
    pub fn description(&self) -> String {
        let (nodes, relationships) = (self.survey.nodes.count, self.survey.relationships.count);
        format!("{}: nodes({nodes}), rels({relationships})", self.origin)
    }
}

impl<'a> Pages<'a> {
    fn of(elements: Option<&'a Elements>, context: &'a Context) -> Self {
        match elements {
            None => Pages::Empty,
            Some(Elements::All(scan)) => Pages::Scanned(scan.rows(context)),
            Some(Elements::Listed(subgraph)) => {
                let relationships = subgraph.relationships.chunks(PAGE_ELEMENTS);
                Pages::Listed(subgraph.nodes.chunks(PAGE_ELEMENTS).chain(relationships))
            }
        }
    }

    pub async fn next(&mut self, context: &Context) -> Result<Option<Vec<Element>>> {
        let values = match self {
            Pages::Empty => None,
            Pages::Listed(chunks) => chunks.next().map(<[Datum]>::to_vec),
            Pages::Scanned(scan) => {
                let rows = scan.next().await?;
                rows.map(|rows| rows.iter().flat_map(Map::values).cloned().collect())
            }
        };
        match values {
            Some(values) => read_elements(context, &values).await.map(Some),
            None => Ok(None),
        }
    }
}

impl Survey {
    pub fn of(&self, of_nodes: bool) -> &Census {
        if of_nodes { &self.nodes } else { &self.relationships }
    }

    fn add(&mut self, element: &Element) -> Result<()> {
        let census = match element.is_node() {
            true => &mut self.nodes,
            false => &mut self.relationships,
        };
        census.count += 1;
        for name in &element.names {
            if census.names.insert(name.clone()) {
                self.charge.add(NAME_BYTES + name.len())?;
            }
        }
        for (key, value) in element.properties.iter() {
            if !census.properties.contains_key(key) {
                self.charge.add(NAME_BYTES + key.len())?;
            }
            let shape = census.properties.entry(key.clone()).or_insert(Shape {
                values: Kinds::NONE,
                elements: Kinds::NONE,
            });
            shape.values = shape.values.or(value.kind());
            let elements = value.as_list().unwrap_or_default().iter();
            shape.elements = elements.map(Datum::kind).fold(shape.elements, Kinds::or);
        }
        Ok(())
    }
}
