//! The part of the graph that an export or a description covers, and its elements with their labels and properties.

use std::collections::BTreeSet;

use kotoba_graph::id::EntityId;

use crate::changes::Entity;
use crate::datum::{Datum, Kinds, Map};
use crate::error::Result;
use crate::meter::Charge;
use crate::run::native::Group;
use crate::run::{Context, Invocation, Nested, entries, prefetch};

pub const GROUP: Group = Group {
    functions: &[],
    procedures: &[("kotoba.subgraph", |call| Box::pin(give_lists(call)))],
};

/// A listed entity takes about so much memory, together with its place in the set of ids.
const LISTED_BYTES: usize = 96;

/// A node or a relationship, with what its record says.
pub struct Element {
    pub id: i64,
    /// These are the labels of a node, or the type of a relationship.
    pub names: Vec<String>,
    /// Only a relationship has a start and an end.
    pub ends: Option<[EntityId; 2]>,
    pub properties: Map,
}

impl Element {
    /// The value must be a node or a relationship.
    pub async fn read(context: &Context, value: &Datum) -> Result<Self> {
        let entity = Entity::of(value).expect("the caller gives a node or a relationship");
        let (names, ends) = match &entity {
            Entity::Edge(edge) => {
                let locator = &edge.locator;
                (vec![locator.edge_type.clone()], Some([locator.source, locator.target]))
            }
            Entity::Node(_) => {
                let record = context.live_record(&entity).await?;
                let labels = entity.decode(&record)?.labels;
                (labels.into_iter().map(str::to_owned).collect(), None)
            }
        };
        Ok(Element {
            id: entity.id().to_signed_short(),
            names,
            ends,
            properties: entries(context, value).await?.into_owned(),
        })
    }

    pub fn is_node(&self) -> bool {
        self.ends.is_none()
    }
}

/// Distinct nodes and relationships, in the order in which they were added.
pub struct Subgraph {
    pub nodes: Vec<Datum>,
    pub relationships: Vec<Datum>,
    ids: BTreeSet<EntityId>,
    charge: Charge,
}

impl Subgraph {
    pub fn new(context: &Context) -> Self {
        Subgraph {
            nodes: Vec::new(),
            relationships: Vec::new(),
            ids: BTreeSet::new(),
            charge: context.meter.open(),
        }
    }

    pub async fn of_lists(call: &Invocation<'_>, nodes: &Datum, relationships: &Datum) -> Result<Self> {
        let mut subgraph = Subgraph::new(call.context);
        for (list, kind) in [(nodes, Kinds::NODE), (relationships, Kinds::EDGE)] {
            let elements = list.as_list();
            let elements = elements.ok_or_else(|| call.failure("the nodes and the relationships must be two lists"))?;
            if let Some(other) = elements.iter().find(|element| element.kind() != kind) {
                return Err(call.failure(format!("an element of the list must be {kind}, not {}", other.kind())));
            }
            call.context.work(elements.len()).await;
            subgraph.add(list)?;
        }
        Ok(subgraph)
    }

    /// The map has the keys `nodes` and `relationships`.
    pub async fn of_map(call: &Invocation<'_>, graph: &Map) -> Result<Self> {
        let list = |key: &str| graph.get(key).unwrap_or(&Datum::Null);
        Subgraph::of_lists(call, list("nodes"), list("relationships")).await
    }

    /// Collects the nodes and relationships that a statement returns, also inside lists, maps and paths.
    pub async fn of_statement(call: &Invocation<'_>, text: &str, parameters: &Map) -> Result<Self> {
        let statement = Nested::compile_reading(call, text, parameters).await?;
        let mut subgraph = Subgraph::new(call.context);
        let mut pages = statement.rows(call.context);
        while let Some(rows) = pages.next().await? {
            for value in rows.iter().flat_map(Map::values) {
                call.context.work_on(value.size()).await;
                subgraph.add(value)?;
            }
        }
        Ok(subgraph)
    }

    pub fn add_ends_of_relationships(&mut self) -> Result<()> {
        for position in 0..self.relationships.len() {
            if let Datum::Edge(edge) = self.relationships[position].clone() {
                self.add(&Datum::Node(edge.locator.source))?;
                self.add(&Datum::Node(edge.locator.target))?;
            }
        }
        Ok(())
    }

    /// Adds the nodes and relationships in a value, also inside lists, maps and paths.
    pub fn add(&mut self, value: &Datum) -> Result<()> {
        let (list, id) = match value {
            Datum::Node(id) => (&mut self.nodes, *id),
            Datum::Edge(edge) => (&mut self.relationships, edge.id),
            Datum::List(list) => return list.iter().try_for_each(|element| self.add(element)),
            Datum::Map(map) => return map.values().try_for_each(|element| self.add(element)),
            Datum::Path(path) => {
                let edges = path.edges.iter().cloned().map(Datum::Edge);
                let mut elements = path.nodes().map(Datum::Node).chain(edges);
                return elements.try_for_each(|element| self.add(&element));
            }
            _ => return Ok(()),
        };
        if self.ids.insert(id) {
            self.charge.add(LISTED_BYTES)?;
            list.push(value.clone());
        }
        Ok(())
    }
}

/// Reads the records of some nodes or relationships together. It also fetches the records of their ends.
pub async fn read_elements(context: &Context, values: &[Datum]) -> Result<Vec<Element>> {
    prefetch(context, values).await?;
    let mut elements = Vec::with_capacity(values.len());
    let mut charge = context.meter.open();
    for value in values {
        let element = Element::read(context, value).await?;
        charge.add(element.properties.values().map(Datum::size).sum())?;
        elements.push(element);
    }
    let ends = elements.iter().filter_map(|element| element.ends).flatten();
    prefetch(context, &Vec::from_iter(ends.map(Datum::Node))).await?;
    Ok(elements)
}

async fn give_lists(call: &Invocation<'_>) -> Result<()> {
    let subgraph = match &call.arguments[0] {
        Datum::String(text) => Subgraph::of_statement(call, text, &Map::new()).await?,
        Datum::Map(graph) => Subgraph::of_map(call, graph).await?,
        _ => return Err(call.failure("the graph must be a statement, or a map with nodes and relationships")),
    };
    call.give([subgraph.nodes.into(), subgraph.relationships.into()]).await
}
