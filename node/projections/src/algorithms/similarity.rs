//! The algorithms that find similar nodes, by their neighbours or by their properties.

use std::ops::Bound;

use fixedbitset::FixedBitSet;
use kotoba_algorithms::similarity::{
    Feature, Filters, NearestNeighbours, NeighbourhoodMetric, NodeSimilarity, Pair, SetMetric, VectorMetric,
};
use kotoba_graph::value::Value;

use super::inputs::Table;
use super::run::Run;
use super::{Mode, Outcome, refuse};
use crate::distribution;
use crate::fields::Fields;
use crate::options::{NOT_NEGATIVE, POSITIVE, checked_name, elements, word};
use crate::projection::Column;

const DEFAULT_K: usize = 10;
const NEIGHBOURHOOD_METRICS: [(&str, NeighbourhoodMetric); 3] = [
    ("JACCARD", NeighbourhoodMetric::Jaccard),
    ("OVERLAP", NeighbourhoodMetric::Overlap),
    ("COSINE", NeighbourhoodMetric::Cosine),
];
const SET_METRICS: [(&str, SetMetric); 2] = [("JACCARD", SetMetric::Jaccard), ("OVERLAP", SetMetric::Overlap)];
const VECTOR_METRICS: [(&str, VectorMetric); 3] = [
    ("COSINE", VectorMetric::Cosine),
    ("EUCLIDEAN", VectorMetric::Euclidean),
    ("PEARSON", VectorMetric::Pearson),
];

/// The sources and the targets of the pairs. Only the procedures with `filtered` in their names have these options.
struct Ends([Option<FixedBitSet>; 2]);

impl Ends {
    fn read(run: &mut Run) -> Outcome<Self> {
        if !is_filtered(run) {
            return Ok(Ends([None, None]));
        }
        Ok(Ends([
            run.read_filter("sourceNodeFilter")?,
            run.read_filter("targetNodeFilter")?,
        ]))
    }

    fn filters(&self) -> Filters<'_> {
        Filters {
            sources: self.0[0].as_ref(),
            targets: self.0[1].as_ref(),
        }
    }
}

fn is_filtered(run: &Run) -> bool {
    run.context.call.procedure.contains(".filtered.")
}

pub fn of_neighbourhoods(mut run: Run) -> Outcome {
    run.read_weight()?;
    let ends = Ends::read(&mut run)?;
    let options = &mut run.options;
    let top_k = options.count("topK", DEFAULT_K, POSITIVE)?;
    let bottom_k = options.count("bottomK", DEFAULT_K, POSITIVE)?;
    let top_n = options.count("topN", 0, NOT_NEGATIVE)?;
    let bottom_n = options.count("bottomN", 0, NOT_NEGATIVE)?;
    if (top_k != DEFAULT_K && bottom_k != DEFAULT_K) || (top_n > 0 && bottom_n > 0) {
        return refuse("Invalid parameter combination: `topK` excludes `bottomK`, and `topN` excludes `bottomN`");
    }
    let least_degree = options.count("degreeCutoff", 1, POSITIVE)?;
    let greatest_degree = options.count("upperDegreeCutoff", *POSITIVE.end(), least_degree..=*POSITIVE.end())?;
    let algorithm = NodeSimilarity {
        metric: options.word("similarityMetric", &NEIGHBOURHOOD_METRICS)?,
        k: if bottom_k == DEFAULT_K { top_k } else { bottom_k },
        is_ascending: bottom_k != DEFAULT_K,
        cutoff: options.float("similarityCutoff", 1e-42, 0.0..=1.0)?,
        degrees: least_degree..=greatest_degree,
        filters: ends.filters(),
    };
    // Nodes without a common neighbour are never compared, unless the cutoff is 0.
    if options.flag("useComponents", false)? && algorithm.cutoff == 0.0 {
        return refuse("`useComponents` is supported only with a `similarityCutoff` above 0");
    }
    let (similar, graph) = run.compute_on(&algorithm)?;
    if run.context.uses("nodesCompared") {
        let mut compared = 0_usize;
        run.context.job().alone(|worker| {
            for node in graph.nodes().filter(|node| algorithm.filters.is_source(*node)) {
                worker.spend(graph.degree(node))?;
                let degree = graph.distinct_targets(node).filter(|target| *target != node).count();
                compared += usize::from(algorithm.degrees.contains(&degree));
            }
            Ok(())
        })?;
        run.note("nodesCompared", compared);
    }
    if top_n + bottom_n == 0 {
        return give_similar(run, || similar.pairs());
    }
    run.reservation.add(2 * size_of::<Pair>() * similar.pairs().count())?;
    let mut pairs = Vec::from_iter(similar.pairs());
    let sign = if top_n > 0 { -1.0 } else { 1.0 };
    let order = |left: &Pair, right: &Pair| {
        let by_nodes = (left.source, left.target).cmp(&(right.source, right.target));
        (sign * left.similarity)
            .total_cmp(&(sign * right.similarity))
            .then(by_nodes)
    };
    run.context.job().alone(|_| {
        if top_n + bottom_n < pairs.len() {
            pairs.select_nth_unstable_by(top_n + bottom_n, order);
            pairs.truncate(top_n + bottom_n);
        }
        pairs.sort_unstable_by(order);
        Ok(())
    })?;
    give_similar(run, || pairs.iter().copied())
}

fn give_similar<I: Iterator<Item = Pair>>(mut run: Run, pairs: impl Fn() -> I) -> Outcome {
    if run.mode != Mode::Stream {
        let count = pairs().count();
        run.note("similarityPairs", count);
        run.reservation.add(8 * count)?;
        run.note_if_used("similarityDistribution", || {
            let mut similarities = Vec::with_capacity(count);
            similarities.extend(pairs().map(|pair| pair.similarity));
            distribution::of_similarities(similarities)
        })?;
    }
    let pairs = pairs().map(|pair| ([pair.source, pair.target], pair.similarity));
    run.give_pairs(["node1", "node2", "similarity"], pairs)
}

/// The values of one property, with the way in which they are compared.
enum Values {
    Numbers(Vec<f64>),
    Sets(Vec<Vec<i64>>, SetMetric),
    Vectors(Table<f32>, VectorMetric),
}

impl Values {
    /// Without a metric, the first one for the type of the property is used. The name of the metric is returned too.
    fn read(run: &mut Run, name: &str, metric: Option<&Value>) -> Outcome<(Self, &'static str)> {
        fn choose<T: Copy>(metric: Option<&Value>, metrics: &[(&'static str, T)]) -> crate::Result<(&'static str, T)> {
            let is_default =
                |word: &&Value| matches!(word, Value::String(text) if text.eq_ignore_ascii_case("DEFAULT"));
            let metric = metric.filter(|word| !is_default(word));
            metric.map_or(Ok(metrics[0]), |metric| word("similarity metric", metric, metrics))
        }
        let column = run.column("Node property", name)?;
        Ok(if column.is_of_numbers() {
            let is_of_integers = matches!(*column, Column::Integers(_));
            let only = if is_of_integers {
                "LONG_PROPERTY_METRIC"
            } else {
                "DOUBLE_PROPERTY_METRIC"
            };
            let (word, ()) = choose(metric, &[(only, ())])?;
            (Values::Numbers(run.numbers("Node property", name)?), word)
        } else if column.is_of_integer_lists() {
            let (word, metric) = choose(metric, &SET_METRICS)?;
            (Values::Sets(run.sets(name)?, metric), word)
        } else {
            let (word, metric) = choose(metric, &VECTOR_METRICS)?;
            let table = run.table("Node property", &[name.to_owned()], |value| value as f32)?;
            (Values::Vectors(table, metric), word)
        })
    }

    fn feature(&self) -> Feature<'_> {
        match self {
            Values::Numbers(numbers) => Feature::Number(numbers),
            Values::Sets(lists, metric) => Feature::Set { lists, metric: *metric },
            Values::Vectors(table, metric) => Feature::Vector {
                values: &table.values,
                dimensions: table.width,
                metric: *metric,
            },
        }
    }
}

/// The option `nodeProperties` has names, or maps from names to metrics.
fn read_values(run: &mut Run) -> Outcome<Vec<Values>> {
    let given = run.options.required("nodeProperties")?;
    let mut all = Vec::new();
    let mut shown = Fields::default();
    for element in elements(&given) {
        let properties = match element {
            Value::Map(metrics) => metrics
                .iter()
                .map(|(name, metric)| (name.clone(), Some(metric)))
                .collect(),
            name => vec![(checked_name("nodeProperties", name)?, None)],
        };
        for (name, metric) in properties {
            let (values, word) = Values::read(run, &name, metric)?;
            shown.set(&name, word);
            all.push(values);
        }
    }
    if all.is_empty() {
        return refuse("The 'nodeProperties' must not be empty.");
    }
    run.options.shown.set("nodeProperties", shown);
    Ok(all)
}

pub fn nearest_neighbours(mut run: Run) -> Outcome {
    let values = read_values(&mut run)?;
    let features = Vec::from_iter(values.iter().map(Values::feature));
    let ends = Ends::read(&mut run)?;
    let seed = run.read_seed()?;
    let seeds_targets = is_filtered(&run) && run.options.flag("seedTargetNodes", false)?;
    let options = &mut run.options;
    if options.float("perturbationRate", 0.0, 0.0..=1.0)? > 0.0 {
        return refuse("A `perturbationRate` above 0 is not supported: raise `randomJoins` instead");
    }
    let cutoff = options.float("similarityCutoff", 0.0, 0.0..=1.0)?;
    // With `seedTargetNodes`, every source gets `topK` of the chosen targets, however distant they are.
    let ignores_cutoff = seeds_targets && ends.filters().targets.is_some();
    let algorithm = NearestNeighbours {
        features: &features,
        k: options.count("topK", DEFAULT_K, POSITIVE)?,
        cutoff: if ignores_cutoff { 0.0 } else { cutoff },
        max_iterations: options.count("maxIterations", 100, POSITIVE)?,
        delta_threshold: options.float("deltaThreshold", 0.001, 0.0..=1.0)?,
        random_joins: options.count("randomJoins", 10, 0..=1 << 16)?,
        sample_rate: options.float("sampleRate", 0.5, (Bound::Excluded(0.0), Bound::Included(1.0)))?,
        starts_from_relationships: options.word("initialSampler", &[("UNIFORM", false), ("RANDOMWALK", true)])?,
        filters: ends.filters(),
        seed,
    };
    run.uses_relationships = algorithm.starts_from_relationships;
    let nearest = run.compute(&algorithm)?;
    run.note("ranIterations", nearest.iterations);
    run.note("didConverge", nearest.has_converged);
    run.note("nodePairsConsidered", nearest.comparisons as usize);
    run.note(
        "nodesCompared",
        algorithm
            .filters
            .sources
            .map_or(run.view.count(), |sources| sources.count_ones(..)),
    );
    give_similar(run, || nearest.similar.pairs())
}
