//! `gds.graph.sample.*`, which copy the nodes of a projection that random walks visit, and the relationships between them.

use std::ops::Bound::{Excluded, Included};

use kotoba_algorithms::graph::{Adjacency, Sampling, Selection};
use kotoba_algorithms::{Algorithm, Node};
use kotoba_graph::value::Value;

use super::{add, copy, new_name};
use crate::context::Context;
use crate::estimate::Estimate;
use crate::fields::{Fields, list};
use crate::memory::Reservation;
use crate::options::{checked_name, elements, integer};
use crate::projection::{ANY, Projection, View};
use crate::{Error, Page, Result};

/// Each node takes so much while the strata are numbered.
const BYTES_OF_A_STRATUM: usize = 16;

/// The options of one call, which were checked against its projection.
struct Request {
    view: View,
    types: Vec<String>,
    /// The relationships of each type, with their weights.
    parts: Vec<Adjacency>,
    starts: Vec<Node>,
    is_stratified: bool,
    /// The options of the sampling, without the start nodes and the strata.
    sampling: Sampling<'static>,
    configuration: Fields,
}

pub fn from_walks(context: &Context) -> Result<Page> {
    let request = Request::read(context, context.argument(1), context.argument(2))?;
    let name = new_name(context)?;
    let view = &request.view;
    let mut reservation = Reservation::of(context.host, request.estimate().bytes())?;
    let job = context.job();
    let sample = {
        let graph = request.selection().build(&job)?;
        let strata = request.strata(context)?;
        let sampling = Sampling {
            starts: &request.starts,
            strata: &strata,
            ..request.sampling
        };
        sampling.run(&graph, &job)?
    };
    // The parts of the copy reserve their memory themselves.
    reservation.set(view.count() / 8 + 8 * sample.nodes.count_ones(..))?;
    let nodes = Vec::from_iter(sample.nodes.ones().map(|node| view.original(node as Node)));
    let mut projection = copy::part_of(context, &view.projection, &nodes, &request.types, |_, _, _| true)?;
    drop_empty_labels(&mut projection);
    let configuration = copy::inherited_configuration(&view.projection, request.configuration);
    let result = add(context, &name, projection, configuration)?
        .with("fromGraphName", context.argument(1).clone())
        .with("startNodeCount", sample.start_count);
    Ok(result.into_page())
}

pub fn estimate_from_walks(context: &Context) -> Result<Page> {
    let request = Request::read(context, context.argument(0), context.argument(1))?;
    Ok(request.estimate().into_page(context))
}

impl Request {
    fn read(context: &Context, original: &Value, configuration: &Value) -> Result<Self> {
        let mut options = context.begin(configuration, "concurrency")?;
        let labels = options.names("nodeLabels", &[ANY])?;
        let types = options.names("relationshipTypes", &[ANY])?;
        let weight = options.optional_name("relationshipWeightProperty")?;
        let starts = options.take_or("startNodes", list::<i64>([]));
        let is_stratified = options.flag("nodeLabelStratification", false)?;
        let seed = options.optional_integer("randomSeed")?;
        let sampling = Sampling {
            ratio: options.float("samplingRatio", 0.15, (Excluded(0.0), Included(1.0)))?,
            restart_probability: options.float("restartProbability", 0.1, (Excluded(0.0), Excluded(1.0)))?,
            starts: &[],
            strata: &[],
            avoids_common_neighbours: context.call.procedure.starts_with("gds.graph.sample.cnarw"),
            seed: seed.map_or(context.caller.seed, i64::cast_unsigned),
        };
        options.finish()?;
        // The library does not list this option among those of a sample.
        options.shown.0.remove("concurrency");
        let (_, projection) = context.get(&checked_name("fromGraphName", original)?)?;
        let types = projection.types_named(&types)?;
        let view = View::new(context.host, projection.clone(), &labels)?;
        Ok(Request {
            parts: weighted_parts(&projection, &types, weight.as_deref())?,
            starts: start_nodes(&view, &starts)?,
            view,
            types,
            is_stratified,
            sampling,
            configuration: options.shown,
        })
    }

    fn selection(&self) -> Selection<'_> {
        Selection {
            node_count: self.view.projection.ids.len(),
            parts: &self.parts,
            nodes: self.view.subset(),
        }
    }

    /// The copy of a type first takes the room of the whole type, so the result counts as large as the original.
    fn estimate(&self) -> Estimate {
        let selection = self.selection();
        let shape = selection.shape();
        let sampling = Sampling {
            starts: &self.starts,
            ..self.sampling
        };
        let of_strata = BYTES_OF_A_STRATUM * shape.nodes * usize::from(self.is_stratified);
        Estimate {
            nodes: shape.nodes,
            relationships: shape.relationships,
            components: vec![
                ("input", selection.memory() + of_strata),
                ("algorithm", sampling.memory(shape, 1)),
                ("result", self.view.projection.bytes() + 12 * selection.node_count),
            ],
        }
    }

    /// Gives the same number to the nodes that have the same labels. Each label splits the strata of the labels before it.
    fn strata(&self, context: &Context) -> Result<Vec<u32>> {
        if !self.is_stratified {
            return Ok(Vec::new());
        }
        const UNUSED: u32 = u32::MAX;
        let view = &self.view;
        let mut strata = vec![0; view.count()];
        let mut count = 1;
        context.job().alone(|worker| {
            for label in view.labels.iter().map(|name| &view.projection.labels[name]) {
                let mut halves = vec![[UNUSED; 2]; count as usize];
                count = 0;
                for (node, stratum) in view.nodes().zip(&mut strata) {
                    worker.spend(4)?;
                    let has_label = label.nodes.contains(view.original(node) as usize);
                    let half = &mut halves[*stratum as usize][usize::from(has_label)];
                    if *half == UNUSED {
                        *half = count;
                        count += 1;
                    }
                    *stratum = *half;
                }
            }
            Ok(())
        })?;
        Ok(strata)
    }
}

/// Drops the labels that no node has, and the properties that only those labels had.
fn drop_empty_labels(projection: &mut Projection) {
    let labels = &mut projection.labels;
    labels.retain(|_, label| !label.nodes.is_clear());
    let is_used = |name: &String| labels.values().any(|label| label.properties.contains(name));
    projection.properties.retain(|name, _| is_used(name));
}

fn weighted_parts(projection: &Projection, types: &[String], weight: Option<&str>) -> Result<Vec<Adjacency>> {
    let part = |name: &String| {
        let of_type = &projection.types[name];
        let position_of = |weight| {
            of_type.position_of(weight).ok_or_else(|| {
                Error::refused(format!(
                    "Property '{weight}' does not exist for relationships with type '{name}'."
                ))
            })
        };
        Ok(of_type.relationships.adjacency(weight.map(position_of).transpose()?))
    };
    types.iter().map(part).collect()
}

fn start_nodes(view: &View, ids: &Value) -> Result<Vec<Node>> {
    let node_of = |id: &Value| {
        let id = integer("startNodes", id)?;
        let missing = || Error::refused(format!("startNodes nodes do not exist in the in-memory graph: [{id}]"));
        view.node_of(id).ok_or_else(missing)
    };
    let mut nodes = elements(ids).iter().map(node_of).collect::<Result<Vec<_>>>()?;
    nodes.sort_unstable();
    nodes.dedup();
    Ok(nodes)
}
