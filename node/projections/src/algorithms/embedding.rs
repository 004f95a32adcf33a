//! The algorithms that give each node a vector, and the random walks on which one of them learns.

use std::ops::RangeInclusive;

use kotoba_algorithms::Node;
use kotoba_algorithms::embedding::{FastRp, Features, Node2Vec};
use kotoba_algorithms::paths::RandomWalks;
use kotoba_graph::limits::MAX_ELEMENTS;

use super::run::Run;
use super::{Mode, Outcome, refuse};
use crate::fields::list;
use crate::options::{ABOVE_ZERO, POSITIVE, elements, float};
use crate::projection::Column;

/// A longer list could not be written.
const DIMENSIONS: RangeInclusive<usize> = 1..=MAX_ELEMENTS;
/// Greater values could overflow the formulas for memory and work.
const MOST: usize = 1 << 14;

pub fn fast_rp(mut run: Run) -> Outcome {
    run.read_weight()?;
    let seed = run.read_seed()?;
    let options = &mut run.options;
    let dimensions = options.required_count("embeddingDimension", DIMENSIONS)?;
    let weights = options.take_or("iterationWeights", list([0.0_f64, 1.0, 1.0]));
    let weights = elements(&weights)
        .iter()
        .map(|weight| float("iterationWeights", weight).map(|weight| weight as f32));
    let weights = weights.collect::<crate::Result<Vec<_>>>()?;
    let self_influence = options.float("nodeSelfInfluence", 0.0, ..)? as f32;
    let normalization_strength = options.float("normalizationStrength", 0.0, ..)? as f32;
    let property_ratio = options.float("propertyRatio", 0.0, 0.0..=1.0)?;
    let properties = options.names("featureProperties", &[])?;
    if weights.is_empty() && self_influence == 0.0 {
        return refuse("The value of `iterationWeights` must not be empty if `nodeSelfInfluence` is 0.");
    }
    if property_ratio > 0.0 && properties.is_empty() {
        return refuse("When `propertyRatio` is non-zero, `featureProperties` may not be empty.");
    }
    let table = run.vectors("Feature property", &properties)?;
    let features = Features {
        values: &table.values,
        width: table.width,
        dimensions: (dimensions as f64 * property_ratio) as usize,
    };
    let values = run.compute(&FastRp {
        dimensions,
        iteration_weights: &weights,
        self_influence,
        normalization_strength,
        features: (features.dimensions > 0 && features.width > 0).then_some(features),
        seed,
    })?;
    run.give_column(
        "embedding",
        Column::Vectors {
            values,
            width: dimensions,
        },
    )
}

fn read_walks<'a>(run: &mut Run, sources: &'a [Node]) -> Outcome<RandomWalks<'a>> {
    run.read_weight()?;
    let seed = run.read_seed()?;
    let options = &mut run.options;
    // No walks wait in a buffer.
    options.count("walkBufferSize", 1_000, POSITIVE)?;
    Ok(RandomWalks {
        sources,
        walks_per_node: options.count("walksPerNode", 10, 1..=MOST)?,
        length: options.count("walkLength", 80, 2..=MOST)?,
        return_factor: options.float("returnFactor", 1.0, ABOVE_ZERO)?,
        in_out_factor: options.float("inOutFactor", 1.0, ABOVE_ZERO)?,
        seed,
    })
}

/// The mode `mutate` gives each node the number of its visits.
pub fn random_walks(mut run: Run) -> Outcome {
    let sources = run.read_nodes("sourceNodes")?;
    let algorithm = read_walks(&mut run, &sources)?;
    let walks = run.compute(&algorithm)?;
    if run.mode == Mode::Stream {
        let row = |walk: &[Node]| vec![list(walk.iter().map(|node| run.view.id(*node)))];
        return Ok(run.context.give_rows(&["nodeIds"], walks.iter().map(row))?);
    }
    let mut visits = vec![0; run.view.count()];
    run.context.job().alone(|worker| {
        walks.iter().try_for_each(|walk| {
            walk.iter().for_each(|node| visits[*node as usize] += 1);
            worker.spend(walk.len())
        })
    })?;
    run.give_column("visits", Column::Integers(visits))
}

pub fn node2vec(mut run: Run) -> Outcome {
    let walks = read_walks(&mut run, &[])?;
    let options = &mut run.options;
    let dimensions = options.count("embeddingDimension", 128, DIMENSIONS)?;
    let first_rate = options.float("initialLearningRate", 0.025, ABOVE_ZERO)?;
    let last_rate = options.float("minLearningRate", 0.0001, ABOVE_ZERO)?;
    let scales = [("NORMALIZED", 1.0 / dimensions as f32), ("UNIFORM", 2.0)];
    let algorithm = Node2Vec {
        walks,
        dimensions,
        window_size: options.count("windowSize", 10, 2..=MOST)?,
        negative_samples: options.count("negativeSamplingRate", 5, 1..=MOST)?,
        negative_exponent: options.float("negativeSamplingExponent", 0.75, 0.0..=1.0)?,
        positive_sampling_factor: options.float("positiveSamplingFactor", 0.001, ABOVE_ZERO)?,
        learning_rates: [first_rate as f32, last_rate as f32],
        iterations: options.count("iterations", 1, 1..=MOST)?,
        initial_scale: options.word("embeddingInitializer", &scales)?,
    };
    let learned = run.compute(&algorithm)?;
    run.note("lossPerIteration", list(learned.losses));
    let values = learned.embeddings;
    run.give_column(
        "embedding",
        Column::Vectors {
            values,
            width: dimensions,
        },
    )
}
