//! The algorithms that give each node a score of its importance.

use kotoba_algorithms::centrality::{Betweenness, Closeness, Degree, Eigenvector, PageRank, Ranks};
use kotoba_algorithms::scaling::Scaler;

use super::Outcome;
use super::run::Run;
use super::scaling::read_scaler;
use crate::distribution;
use crate::options::{NOT_NEGATIVE, POSITIVE};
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

fn give_scores(mut run: Run, scores: Vec<f64>) -> Outcome {
    run.note_if_used("centralityDistribution", || distribution::of_scores(scores.clone()))?;
    run.give_column("score", Column::Floats(scores))
}
