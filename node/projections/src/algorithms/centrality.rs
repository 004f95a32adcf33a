//! The algorithms that give each node a score of its importance.

use kotoba_algorithms::Node;
use kotoba_algorithms::centrality::{Betweenness, Celf, Closeness, Degree, Eigenvector, Hits, PageRank, Ranks};
use kotoba_algorithms::scaling::Scaler;
use kotoba_graph::value::Value;

use super::run::Run;
use super::scaling::read_scaler;
use super::{Mode, Outcome, refuse};
use crate::distribution;
use crate::options::{NOT_NEGATIVE, POSITIVE, checked_name};
use crate::project::ORIENTATIONS;
use crate::projection::Column;

pub fn page_rank(run: Run) -> Outcome {
    damped_rank(run, false)
}

pub fn article_rank(run: Run) -> Outcome {
    damped_rank(run, true)
}

fn damped_rank(mut run: Run, is_article_rank: bool) -> Outcome {
    let (common, scaler) = read_rank_options(&mut run)?;
    let algorithm = PageRank {
        damping_factor: run.options.float("dampingFactor", 0.85, 0.0..1.0)?,
        tolerance: common.tolerance,
        max_iterations: common.max_iterations,
        sources: common.sources,
        is_article_rank,
    };
    let ranks = run.compute(&algorithm)?;
    give_ranks(run, ranks, scaler)
}

pub fn eigenvector(mut run: Run) -> Outcome {
    let (algorithm, scaler) = read_rank_options(&mut run)?;
    let ranks = run.compute(&algorithm)?;
    give_ranks(run, ranks, scaler)
}

/// The options of the eigenvector centrality are those that all ranks have.
fn read_rank_options(run: &mut Run) -> Outcome<(Eigenvector, Option<Scaler>)> {
    run.read_weight()?;
    let options = Eigenvector {
        tolerance: run.options.float("tolerance", 1e-7, 0.0..)?,
        max_iterations: run.options.count("maxIterations", 20, POSITIVE)?,
        sources: run.read_nodes("sourceNodes")?,
    };
    let scaler = run.options.take_or("scaler", "NONE");
    Ok((options, read_scaler(&mut run.options, scaler)?))
}

fn give_ranks(mut run: Run, mut ranks: Ranks, scaler: Option<Scaler>) -> Outcome {
    if let Some(scaler) = scaler {
        scaler.scale(&mut ranks.scores);
    }
    run.note("ranIterations", ranks.iterations);
    run.note("didConverge", ranks.has_converged);
    give_scores(run, ranks.scores)
}

pub fn degree(mut run: Run) -> Outcome {
    run.read_weight()?;
    let orientation = run.options.word("orientation", &ORIENTATIONS)?;
    let scores = run.compute(&Degree { orientation })?;
    give_scores(run, scores)
}

pub fn betweenness(mut run: Run) -> Outcome {
    run.read_weight()?;
    let seed = run.options.optional_integer("samplingSeed")?;
    let algorithm = Betweenness {
        sampling_size: run.options.optional_count("samplingSize", NOT_NEGATIVE)?,
        seed: seed.map_or(run.context.caller.seed, i64::cast_unsigned),
    };
    let scores = run.compute(&algorithm)?;
    give_scores(run, scores)
}

pub fn closeness(mut run: Run) -> Outcome {
    let algorithm = if run.options.flag("useWassermanFaust", false)? {
        Closeness::WassermanFaust
    } else {
        Closeness::Plain
    };
    let scores = run.compute(&algorithm)?;
    give_scores(run, scores)
}

pub fn harmonic(mut run: Run) -> Outcome {
    let scores = run.compute(&Closeness::Harmonic)?;
    give_scores(run, scores)
}

/// The names of the two properties end with `mutateProperty` or `writeProperty`.
pub fn hits(mut run: Run) -> Outcome {
    /// The library counts four steps for each iteration.
    const STEPS_OF_AN_ITERATION: usize = 4;
    run.require_directed()?;
    let suffix = run.read_property_options("AUTO")?;
    let mut read_name =
        |option, default: &str| checked_name(option, &run.options.take_or(option, default)).map(|name| name + &suffix);
    let names = [read_name("authProperty", "auth")?, read_name("hubProperty", "hub")?];
    if names[0] == names[1] {
        return refuse("`authProperty` and `hubProperty` must be different.");
    }
    run.check_new_properties(&names)?;
    let iterations = run.options.count("hitsIterations", 20, POSITIVE)?;
    let scores = run.compute(&Hits { iterations })?;
    run.note("ranIterations", STEPS_OF_AN_ITERATION * iterations);
    run.note("didConverge", false);
    let columns = [scores.authorities, scores.hubs].map(Column::Floats);
    run.give_properties(names.into_iter().zip(columns).collect(), None)
}

/// The mode `stream` gives only the chosen nodes, in the order in which they were chosen. The other modes give the rest 0.
pub fn influence(mut run: Run) -> Outcome {
    let algorithm = Celf {
        count: run.options.required_count("seedSetSize", POSITIVE)?,
        simulations: run.options.count("monteCarloSimulations", 100, POSITIVE)?,
        probability: run.options.float("propagationProbability", 0.1, 0.01..=1.0)?,
        seed: run.read_seed()?,
    };
    let chosen = run.compute(&algorithm)?;
    if run.mode == Mode::Stream {
        let row = |(node, spread): (Node, f64)| vec![Value::Integer(run.view.id(node)), Value::Float(spread)];
        return Ok(run
            .context
            .give_rows(&["nodeId", "spread"], chosen.into_iter().map(row))?);
    }
    run.note("totalSpread", chosen.iter().fold(0.0, |sum, (_, spread)| sum + spread));
    let mut spreads = vec![0.0; run.view.count()];
    for (node, spread) in chosen {
        spreads[node as usize] = spread;
    }
    run.give_column("spread", Column::Floats(spreads))
}

fn give_scores(mut run: Run, scores: Vec<f64>) -> Outcome {
    run.note_if_used("centralityDistribution", || distribution::of_scores(scores.clone()))?;
    run.give_column("score", Column::Floats(scores))
}
