//! `gds.graph.generate`, which makes a projection of a random graph. Its nodes are not in the database.

use std::collections::BTreeSet;

use kotoba_algorithms::Node;
use kotoba_algorithms::graph::{DegreeDistribution, Orientation, RandomGraph};
use kotoba_graph::value::Value;

use super::{ORIENTATIONS, add, new_name};
use crate::context::Context;
use crate::fields::Fields;
use crate::memory::{Part, Reservation};
use crate::options::{Options, checked_name, float, integer, word};
use crate::projection::{ALL, Label, Merge, Projection, RelationshipProperty, TypeDraft};
use crate::{Error, Page, Result};

const TYPE: &str = "REL";
const DISTRIBUTIONS: [(&str, DegreeDistribution); 3] = [
    ("UNIFORM", DegreeDistribution::Uniform),
    ("RANDOM", DegreeDistribution::Normal),
    ("POWER_LAW", DegreeDistribution::PowerLaw),
];

/// The property of the relationships. Its values are evenly distributed between two bounds, which may be equal.
struct Weight {
    name: String,
    least: f64,
    greatest: f64,
}

pub fn from_random_graph(context: &Context) -> Result<Page> {
    let mut options = context.begin(context.argument(3), "readConcurrency")?;
    let name = new_name(context)?;
    let graph = read_graph(context, &mut options)?;
    let orientation = options.word("orientation", &ORIENTATIONS)?;
    let (aggregation, merge) = word("aggregation", &options.take_or("aggregation", "NONE"), &Merge::WORDS)?;
    options.shown.set("aggregation", aggregation);
    let weight = Weight::read(&options.take_or("relationshipProperty", Fields::default()))?;
    options.finish()?;

    let projection = generate(context, graph, orientation, merge, weight.as_ref())?;
    let shown = |option: &str| options.shown.0.get(option).cloned();
    let mut result = Fields::default()
        .with("name", &name)
        .with("nodes", projection.ids.len())
        .with("relationships", projection.relationship_count())
        .with("averageDegree", graph.average_degree as f64)
        .with("generateMillis", context.milliseconds_since(context.began));
    for option in ["relationshipSeed", "relationshipDistribution", "relationshipProperty"] {
        result.set(option, shown(option));
    }
    add(context, &name, projection, options.shown)?;
    Ok(result.into_page())
}

fn read_graph(context: &Context, options: &mut Options) -> Result<RandomGraph> {
    let positive = |name: &str, position| {
        let number = integer(name, context.argument(position))?;
        let number = u64::try_from(number).ok().filter(|number| *number > 0);
        number.ok_or_else(|| Error::refused(format!("Must provide positive {name}")))
    };
    let nodes = positive("nodeCount", 1)?;
    let average_degree = positive("averageDegree", 2)?;
    if nodes.saturating_mul(average_degree) >= u64::from(u32::MAX) {
        return Err(Error::refused(format!(
            "The product of `nodeCount` and `averageDegree` must be less than {}.",
            u32::MAX
        )));
    }
    let allows_loops = options.flag("allowSelfLoops", false)?;
    if nodes == 1 && !allows_loops {
        return Err(Error::refused(
            "All relationships of a single node are loops: raise `nodeCount`, or set `allowSelfLoops`",
        ));
    }
    let seed = options.optional_integer("relationshipSeed")?;
    Ok(RandomGraph {
        nodes: nodes as Node,
        average_degree: average_degree as usize,
        distribution: options.word("relationshipDistribution", &DISTRIBUTIONS)?,
        allows_loops,
        seed: seed.map_or(context.caller.seed, i64::cast_unsigned),
    })
}

fn generate(
    context: &Context,
    graph: RandomGraph,
    orientation: Orientation,
    merge: Merge,
    weight: Option<&Weight>,
) -> Result<Projection> {
    let host = context.host;
    let job = context.job();
    let count = graph.nodes as usize;
    let listed = count * graph.average_degree;
    let stored = listed * if orientation == Orientation::Undirected { 2 } else { 1 };
    // A graph that is too large is refused before any work. The draft then reserves its memory as it grows.
    let expected = TypeDraft::memory(count, listed, stored, usize::from(weight.is_some()));
    let mut reservation = Reservation::of(host, 8 * count + expected)?;
    reservation.release(expected)?;

    let mut projection = Projection::empty(host)?;
    projection.is_writable = false;
    let ids = job.alone(|_| Ok(Vec::from_iter(0..i64::from(graph.nodes))))?;
    projection.ids = Part::new(ids, 8 * count, reservation)?;
    let label = job.alone(|_| Ok(Label::new(host, count, 0..count, BTreeSet::new())))??;
    projection.labels.insert(ALL.to_owned(), label);

    let mut draft = TypeDraft::new(host, orientation, merge)?;
    if let Some(weight) = weight {
        draft.add_property(RelationshipProperty {
            merge,
            ..RelationshipProperty::transient(&weight.name)
        })?;
    }
    let value_of = |share: &f64, _| Ok(weight.map_or(f64::NAN, |weight| weight.at(*share)));
    draft.add_all(&job, graph.relationships(), value_of)?;
    projection.types.insert(TYPE.to_owned(), draft.finish(count, &job)?);
    Ok(projection)
}

impl Weight {
    /// An empty map stands for no property.
    fn read(map: &Value) -> Result<Option<Self>> {
        if matches!(map, Value::Map(entries) if entries.is_empty()) {
            return Ok(None);
        }
        let mut options = Options::new(map)?;
        let name = options.required_name("name")?;
        let kind = checked_name("type", &options.required("type")?)?;
        let [least, greatest] = match kind.to_uppercase().as_str() {
            "FIXED" => [float("value", &options.required("value")?)?; 2],
            "RANDOM" => {
                let least = options.float("min", 0.0, ..)?;
                let greatest = options.float("max", 1.0, ..)?;
                if greatest <= least {
                    return Err(Error::refused("Max value must be greater than min value"));
                }
                [least, greatest]
            }
            _ => {
                return Err(Error::refused(format!(
                    "Unknown Relationship property generator: {kind}. The `type` is FIXED or RANDOM."
                )));
            }
        };
        options.finish()?;
        Ok(Some(Weight { name, least, greatest }))
    }

    /// Returns the value that lies at a share of the way between the bounds.
    fn at(&self, share: f64) -> f64 {
        if self.least == self.greatest {
            return self.least;
        }
        // The difference of the bounds could overflow.
        self.least * (1.0 - share) + self.greatest * share
    }
}
