//! `apoc.path.*` and `apoc.algo.dijkstra`.

use std::collections::BTreeSet;
use std::sync::Arc;

use kotoba_graph::id::EntityId;

use super::cycles::cycles;
use super::dijkstra::{a_star, a_star_with_config, dijkstra};
use super::edge_filter::EdgeFilter;
use super::expander::Expander;
use super::failure;
use super::options::Config;
use crate::datum::{Datum, EDGE_BYTES, Edge, Path};
use crate::error::Result;
use crate::function::{Arguments, NativeFunction};
use crate::meter::Charge;
use crate::run::native::Group;
use crate::run::{Context, Invocation, NativeProcedure};

pub const GROUP: Group = Group {
    functions: FUNCTIONS,
    procedures: PROCEDURES,
};

const FUNCTIONS: &[NativeFunction] = &[NativeFunction::strict("apoc.path.create", create)];

const PROCEDURES: &[(&str, NativeProcedure)] = &[
    ("apoc.algo.aStar", |call| Box::pin(a_star(call))),
    ("apoc.algo.aStarConfig", |call| Box::pin(a_star_with_config(call))),
    ("apoc.algo.dijkstra", |call| Box::pin(dijkstra(call))),
    ("apoc.nodes.cycles", |call| Box::pin(cycles(call))),
    ("apoc.path.expandConfig", |call| Box::pin(paths(call, false))),
    ("apoc.path.spanningTree", |call| Box::pin(paths(call, true))),
    ("apoc.path.subgraphAll", |call| Box::pin(subgraph(call))),
    ("apoc.path.subgraphNodes", |call| Box::pin(nodes(call))),
];

/// The paths of a search. Each step continues an earlier one, and is known by its position.
pub(super) struct Steps {
    steps: Vec<Step>,
    charge: Charge,
}

pub(super) struct Step {
    pub node: EntityId,
    pub depth: usize,
    /// The step before this one, and the edge from there.
    pub previous: Option<(usize, Arc<Edge>)>,
}

impl Steps {
    pub fn new(context: &Context) -> Self {
        Steps {
            steps: Vec::new(),
            charge: context.meter.open(),
        }
    }

    pub fn add(&mut self, node: EntityId, previous: Option<(usize, Arc<Edge>)>) -> Result<usize> {
        // A search also keeps each step in a queue and in a set.
        self.charge.add(4 * size_of::<Step>() + EDGE_BYTES)?;
        let depth = previous.as_ref().map_or(0, |(step, _)| self.steps[*step].depth + 1);
        self.steps.push(Step { node, depth, previous });
        Ok(self.steps.len() - 1)
    }

    pub fn get(&self, position: usize) -> &Step {
        &self.steps[position]
    }

    /// Returns a step and those before it.
    pub fn back_from(&self, position: usize) -> impl Iterator<Item = &Step> {
        std::iter::successors(Some(self.get(position)), |step| {
            Some(self.get(step.previous.as_ref()?.0))
        })
    }

    pub fn path(&self, position: usize) -> Datum {
        let mut path = Path {
            start: self.get(position).node,
            edges: Vec::new(),
        };
        for step in self.back_from(position) {
            path.start = step.node;
            path.edges.extend(step.previous.iter().map(|(_, edge)| edge.clone()));
        }
        path.edges.reverse();
        path.into()
    }
}

fn create(arguments: &Arguments) -> Result<Datum> {
    let Some(start) = arguments.get(0).as_node() else {
        return Ok(Datum::Null);
    };
    let mut end = start;
    let mut edges = Vec::new();
    for value in arguments.list(1).iter().filter(|value| !value.is_null()) {
        match value {
            Datum::Edge(edge) if edge.locator.source == end || edge.locator.target == end => {
                end = edge.other_end(end);
                edges.push(edge.clone());
            }
            _ => {
                return Err(failure(
                    "each relationship of a path must begin where the one before it ends",
                ));
            }
        }
    }
    Ok(Path { start, edges }.into())
}

async fn paths(call: &Invocation<'_>, visits_nodes_once: bool) -> Result<()> {
    let mut expander = Expander::new(call, visits_nodes_once).await?;
    while let Some(step) = expander.next().await? {
        call.give([expander.steps.path(step)]).await?;
    }
    give_null_if_optional(call, &expander).await
}

async fn nodes(call: &Invocation<'_>) -> Result<()> {
    let mut expander = Expander::new(call, true).await?;
    while let Some(step) = expander.next().await? {
        call.give([Datum::Node(expander.steps.get(step).node)]).await?;
    }
    give_null_if_optional(call, &expander).await
}

async fn give_null_if_optional(call: &Invocation<'_>, expander: &Expander<'_>) -> Result<()> {
    let is_optional = Config(call.arguments[1].as_entries()).flag("optional", false)?;
    if is_optional && expander.found == 0 {
        call.give([Datum::Null]).await?;
    }
    Ok(())
}

async fn subgraph(call: &Invocation<'_>) -> Result<()> {
    let mut expander = Expander::new(call, true).await?;
    let mut nodes = Vec::new();
    while let Some(step) = expander.next().await? {
        nodes.push(expander.steps.get(step).node);
    }
    let members = BTreeSet::from_iter(&nodes);
    let outgoing = EdgeFilter::parse(">");
    let mut between = Vec::new();
    for node in &nodes {
        let mut edges = outgoing.edges_of(call.context, *node);
        while let Some(page) = edges.next().await? {
            let inside = page.into_iter().filter(|(_, other)| members.contains(other));
            between.extend(inside.map(|(edge, _)| Datum::Edge(edge)));
            call.context.meter.check(between.len() * EDGE_BYTES)?;
        }
    }
    call.give([nodes.iter().copied().map(Datum::Node).collect(), between.into()])
        .await
}
