//! The procedures of the algorithms.
//!
//! An algorithm is a function that reads its options, calls [`Run::compute`], adds its summary and gives its result to the
//! run. The run does what the mode asks for, once for each shape of result.

mod centrality;
mod community;
mod embedding;
mod inputs;
mod modes;
mod paths;
mod run;
mod scaling;
mod similarity;
mod structure;
mod trees;

use kotoba_algorithms::Cancelled;

use self::run::Run;
use crate::context::Context;
use crate::estimate::Estimate;
use crate::{Error, Page, Result};

/// Why an algorithm has no result.
enum Stop {
    Failed(Error),
    /// The call was for an estimate, which is known when the computation would begin.
    Estimated(Estimate),
}

type Outcome<T = Page> = Result<T, Stop>;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Mode {
    Stream,
    Stats,
    Mutate,
    Write,
}

/// What the modes `mutate` and `write` make of a result.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Product {
    NodeProperty,
    /// Properties of nodes that the algorithm names. The caller need not give a name.
    NamedProperties,
    /// Relationships with one property, which the caller names.
    WeightedRelationships,
    Relationships,
}

type Function = for<'a> fn(Run<'a>) -> Outcome;

/// The catalogue of procedures says which modes each algorithm has.
const ALGORITHMS: &[(&str, Product, Function)] = &[
    ("allShortestPaths", Product::Relationships, paths::between_all),
    ("allShortestPaths.delta", Product::Relationships, paths::delta_stepping),
    ("allShortestPaths.dijkstra", Product::Relationships, paths::from_source),
    ("articleRank", Product::NodeProperty, centrality::article_rank),
    (
        "articulationPoints",
        Product::NodeProperty,
        structure::articulation_points,
    ),
    ("bellmanFord", Product::Relationships, paths::bellman_ford),
    ("betweenness", Product::NodeProperty, centrality::betweenness),
    ("bfs", Product::Relationships, paths::breadth_first),
    ("bridges", Product::Relationships, structure::bridges),
    ("closeness", Product::NodeProperty, centrality::closeness),
    ("closeness.harmonic", Product::NodeProperty, centrality::harmonic),
    ("conductance", Product::NodeProperty, structure::conductance),
    ("dag.longestPath", Product::Relationships, paths::longest_paths),
    ("dag.topologicalSort", Product::NodeProperty, paths::topological_sort),
    ("degree", Product::NodeProperty, centrality::degree),
    ("dfs", Product::Relationships, paths::depth_first),
    ("eigenvector", Product::NodeProperty, centrality::eigenvector),
    ("fastRP", Product::NodeProperty, embedding::fast_rp),
    ("hits", Product::NamedProperties, centrality::hits),
    (
        "influenceMaximization.celf",
        Product::NodeProperty,
        centrality::influence,
    ),
    ("k1coloring", Product::NodeProperty, community::colouring),
    ("kcore", Product::NodeProperty, structure::cores),
    ("kmeans", Product::NodeProperty, community::k_means),
    ("knn", Product::WeightedRelationships, similarity::nearest_neighbours),
    (
        "knn.filtered",
        Product::WeightedRelationships,
        similarity::nearest_neighbours,
    ),
    ("kSpanningTree", Product::NodeProperty, trees::k_spanning_tree),
    ("labelPropagation", Product::NodeProperty, community::label_propagation),
    ("leiden", Product::NodeProperty, community::leiden),
    (
        "localClusteringCoefficient",
        Product::NodeProperty,
        structure::clustering_coefficients,
    ),
    ("louvain", Product::NodeProperty, community::louvain),
    ("maxkcut", Product::NodeProperty, community::max_cut),
    ("modularity", Product::NodeProperty, structure::modularity),
    ("modularityOptimization", Product::NodeProperty, community::local_moving),
    ("node2vec", Product::NodeProperty, embedding::node2vec),
    (
        "nodeSimilarity",
        Product::WeightedRelationships,
        similarity::of_neighbourhoods,
    ),
    (
        "nodeSimilarity.filtered",
        Product::WeightedRelationships,
        similarity::of_neighbourhoods,
    ),
    ("pageRank", Product::NodeProperty, centrality::page_rank),
    (
        "prizeSteinerTree",
        Product::WeightedRelationships,
        trees::prize_steiner_tree,
    ),
    ("randomWalk", Product::NodeProperty, embedding::random_walks),
    ("scaleProperties", Product::NodeProperty, scaling::scale_properties),
    ("scc", Product::NodeProperty, community::strong_components),
    ("shortestPath.astar", Product::Relationships, paths::a_star),
    ("shortestPath.dijkstra", Product::Relationships, paths::dijkstra),
    ("shortestPath.yens", Product::Relationships, paths::yen),
    ("sllpa", Product::NamedProperties, community::speaker_listener),
    ("spanningTree", Product::WeightedRelationships, trees::spanning_tree),
    ("steinerTree", Product::WeightedRelationships, trees::steiner_tree),
    ("triangleCount", Product::NodeProperty, structure::triangles),
    ("triangles", Product::Relationships, structure::triangle_list),
    ("wcc", Product::NodeProperty, community::weak_components),
];

const MODES: [(&str, Mode); 4] = [
    ("stream", Mode::Stream),
    ("stats", Mode::Stats),
    ("mutate", Mode::Mutate),
    ("write", Mode::Write),
];

/// The procedure has a name like `gds.pageRank.stream` or `gds.pageRank.stream.estimate`.
pub fn run(context: &Context) -> Result<Page> {
    let procedure = context.call.procedure.as_str();
    let estimated = procedure.strip_suffix(".estimate");
    let find = || {
        let name = estimated.unwrap_or(procedure).strip_prefix("gds.")?;
        // The name `gds.triangles` has no mode.
        let (name, mode) = name.rsplit_once('.').unwrap_or((name, "stream"));
        let (_, mode) = MODES.into_iter().find(|(word, _)| *word == mode)?;
        let (_, product, function) = ALGORITHMS.iter().find(|(own, ..)| *own == name)?;
        Some((mode, *product, function))
    };
    let unknown =
        || Error::refused("The member that holds the projections runs an older release, which lacks this procedure.");
    let (mode, product, function) = find().ok_or_else(unknown)?;
    match function(Run::new(context, mode, product, estimated.is_some())?) {
        Ok(page) => Ok(page),
        Err(Stop::Estimated(estimate)) => Ok(estimate.into_page(context)),
        Err(Stop::Failed(error)) => Err(error),
    }
}

impl From<Error> for Stop {
    fn from(error: Error) -> Self {
        Stop::Failed(error)
    }
}

impl From<Cancelled> for Stop {
    fn from(cancelled: Cancelled) -> Self {
        Stop::Failed(cancelled.into())
    }
}

fn refuse<T>(reason: impl ToString) -> Outcome<T> {
    Err(Error::refused(reason).into())
}
