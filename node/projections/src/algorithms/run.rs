//! One call of an algorithm: the options that all have, the graph that it gets, and its memory.

use std::sync::Arc;
use std::time::Duration;

use kotoba_algorithms::Algorithm;
use kotoba_algorithms::graph::{Adjacency, Selection, Shape};
use kotoba_graph::value::Value;

use super::{Mode, Outcome, Product, Stop, refuse};
use crate::context::Context;
use crate::estimate::Estimate;
use crate::fields::{Fields, IntoValue, quoted_list};
use crate::memory::Reservation;
use crate::options::Options;
use crate::project::Definition;
use crate::projection::{ANY, Projection, View};
use crate::store::Key;
use crate::{Error, Result};

/// Each node may take so much after the computation, for the columns and the summaries of the result.
const RESULT_BYTES_OF_A_NODE: usize = 32;

pub struct Run<'a> {
    pub context: &'a Context<'a>,
    pub mode: Mode,
    pub options: Options,
    pub view: View,
    /// The outputs of the modes that give one row.
    pub summary: Fields,
    pub reservation: Reservation,
    /// Whether the algorithm gets any relationships.
    pub uses_relationships: bool,
    pub(super) key: Key,
    /// The names that the modes `mutate` and `write` give to the result.
    pub(super) new_property: Option<String>,
    pub(super) new_type: Option<String>,
    /// The time at which the last phase has ended.
    pub(super) phase_ended: Duration,
    types: Vec<String>,
    weight: Option<String>,
    is_estimate: bool,
    /// An estimate can be for a projection that does not exist. This is then the estimate for that projection.
    planned: Option<Planned>,
}

struct Planned {
    estimate: Estimate,
    is_undirected: bool,
}

impl<'a> Run<'a> {
    pub fn new(context: &'a Context<'a>, mode: Mode, product: Product, is_estimate: bool) -> Result<Self> {
        let mut options = context.begin(context.argument(1), "concurrency")?;
        let mut labels = options.names("nodeLabels", &[ANY])?;
        let mut types = options.names("relationshipTypes", &[ANY])?;
        let mut planned = None;
        let (key, projection) = if is_estimate && matches!(context.argument(0), Value::Map(_)) {
            planned = Some(Planned::read(context)?);
            labels.clear();
            types.clear();
            (context.own_key(""), Arc::new(Projection::empty(context.host)?))
        } else {
            context.get(&context.graph_name()?)?
        };
        let names = match mode {
            _ if product == Product::NamedProperties => None,
            Mode::Stream | Mode::Stats => None,
            Mode::Mutate => Some(["mutateProperty", "mutateRelationshipType"]),
            Mode::Write => Some(["writeProperty", "writeRelationshipType"]),
        };
        let mut read = |name: Option<&'static str>| name.map(|name| options.required_name(name)).transpose();
        let new_type = read(
            names
                .map(|[_, of_type]| of_type)
                .filter(|_| product != Product::NodeProperty),
        )?;
        let new_property = read(
            names
                .map(|[property, _]| property)
                .filter(|_| product != Product::Relationships),
        )?;
        match (mode, &new_type, &new_property) {
            (Mode::Write, ..) => context.begin_writing(&mut options, &projection)?,
            (_, Some(name), _) => projection.check_new_type(name)?,
            (_, None, Some(name)) => projection.check_new_property(name)?,
            (_, None, None) => {}
        }
        Ok(Run {
            context,
            mode,
            options,
            types: projection.types_named(&types)?,
            view: View::new(context.host, projection, &labels)?,
            summary: Fields::default(),
            reservation: Reservation::new(context.host),
            uses_relationships: true,
            key,
            new_property,
            new_type,
            phase_ended: context.began,
            weight: None,
            is_estimate,
            planned,
        })
    }

    pub fn is_planned(&self) -> bool {
        self.planned.is_some()
    }

    /// Reads the option `relationshipWeightProperty`, and returns whether it is set.
    pub fn read_weight(&mut self) -> Result<bool> {
        self.weight = self.options.optional_name("relationshipWeightProperty")?;
        let Some(weight) = &self.weight else {
            return Ok(false);
        };
        let types = &self.view.projection.types;
        let lacking = Vec::from_iter(
            self.types
                .iter()
                .filter(|name| types[*name].position_of(weight).is_none()),
        );
        if !lacking.is_empty() {
            return Err(Error::refused(format!(
                "Relationship weight property `{weight}` not found in relationship types {}.",
                quoted_list(lacking)
            )));
        }
        Ok(true)
    }

    pub fn read_seed(&mut self) -> Result<u64> {
        let seed = self.options.optional_integer("randomSeed")?;
        Ok(seed.map_or(self.context.caller.seed, i64::cast_unsigned))
    }

    pub fn require_directed(&self) -> Outcome<()> {
        let undirected = self.types_that(|shape| shape.is_undirected);
        if undirected.is_empty() || self.is_estimate {
            return Ok(());
        }
        refuse(format!(
            "This algorithm requires a directed graph, but the types {} are undirected.",
            quoted_list(undirected)
        ))
    }

    pub fn require_undirected(&self, algorithm: &str) -> Outcome<()> {
        let directed = self.types_that(|shape| !shape.is_undirected);
        if directed.is_empty() || self.is_estimate {
            return Ok(());
        }
        refuse(format!(
            "{algorithm} requires relationship projections to be UNDIRECTED. It works only with undirected graphs, and the \
             types {} are directed: project them with the orientation UNDIRECTED",
            quoted_list(directed)
        ))
    }

    fn types_that(&self, test: impl Fn(Shape) -> bool) -> Vec<&String> {
        let types = &self.view.projection.types;
        Vec::from_iter(self.types.iter().filter(|name| test(types[*name].graph.shape())))
    }

    /// Reserves the memory of a computation, and returns its graph. All options must have been read.
    pub fn prepare(&mut self, memory: impl FnOnce(Shape, usize) -> usize) -> Outcome<Adjacency> {
        self.options.finish()?;
        let projection = self.view.projection.clone();
        let adjacency = |name: &String| {
            let of_type = &projection.types[name];
            of_type
                .relationships
                .adjacency(self.weight.as_ref().and_then(|weight| of_type.position_of(weight)))
        };
        let parts = Vec::from_iter(self.types.iter().filter(|_| self.uses_relationships).map(adjacency));
        let selection = Selection {
            node_count: projection.ids.len(),
            parts: &parts,
            nodes: self.view.subset(),
        };
        let shape = self.planned.as_ref().map_or(selection.shape(), |planned| Shape {
            nodes: planned.estimate.nodes,
            relationships: planned.estimate.relationships,
            is_weighted: self.weight.is_some(),
            is_undirected: planned.is_undirected,
        });
        let mut estimate = Estimate {
            nodes: shape.nodes,
            relationships: shape.relationships,
            components: vec![
                ("input", selection.memory() + self.reservation.bytes()),
                ("algorithm", memory(shape, self.context.threads())),
                ("result", RESULT_BYTES_OF_A_NODE * shape.nodes),
            ],
        };
        if self.is_estimate {
            if !self.uses_relationships && self.planned.is_none() {
                estimate.relationships = self.types.iter().map(|name| projection.types[name].count()).sum();
            }
            estimate
                .components
                .extend(self.planned.iter().map(|planned| ("graph", planned.estimate.bytes())));
            return Err(Stop::Estimated(estimate));
        }
        self.reservation.set(estimate.bytes())?;
        let graph = selection.build(&self.context.job())?;
        self.end_phase("preProcessingMillis");
        Ok(graph)
    }

    /// Also returns the graph on which the algorithm has run.
    pub fn compute_on<A: Algorithm>(&mut self, algorithm: &A) -> Outcome<(A::Output, Adjacency)> {
        let graph = self.prepare(|shape, threads| algorithm.memory(shape, threads))?;
        let output = algorithm.run(&graph, &self.context.job())?;
        self.end_phase("computeMillis");
        Ok((output, graph))
    }

    pub fn compute<A: Algorithm>(&mut self, algorithm: &A) -> Outcome<A::Output> {
        self.compute_on(algorithm).map(|(output, _)| output)
    }

    /// Adds the time since the last phase to the summary.
    pub fn end_phase(&mut self, name: &str) {
        self.summary
            .set(name, self.context.milliseconds_since(self.phase_ended));
        self.phase_ended = self.context.host.now();
    }

    pub fn note(&mut self, name: &str, value: impl IntoValue) {
        self.summary.set(name, value);
    }

    /// Adds an output to the summary if the statement uses it. The work takes one turn.
    pub fn note_if_used(&mut self, name: &str, value: impl FnOnce() -> Fields) -> Outcome<()> {
        if self.context.uses(name) {
            self.summary.set(name, self.context.job().alone(|_| Ok(value()))?);
        }
        Ok(())
    }
}

impl Planned {
    /// The first argument is a map with the arguments and options of `gds.graph.project.estimate`.
    fn read(context: &Context) -> Result<Self> {
        let mut options = Options::new(context.argument(0))?;
        let (Some(labels), Some(types)) = (options.take("nodeProjection"), options.take("relationshipProjection"))
        else {
            return Err(Error::refused(
                "Missing information for implicit graph creation. Specify `nodeProjection` and `relationshipProjection`.",
            ));
        };
        let definition = Definition::read(context, &labels, &types, &mut options)?;
        Ok(Planned {
            estimate: definition.estimate(context, &mut options)?,
            is_undirected: definition.is_undirected(),
        })
    }
}
