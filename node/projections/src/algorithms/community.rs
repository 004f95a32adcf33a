//! The algorithms that put each node into a community, a component or a cluster.

use fixedbitset::FixedBitSet;
use kotoba_algorithms::community::{
    Colouring, Community, KMeans, LabelPropagation, LocalMoving, Louvain, MaxCut, Refinement, Silhouettes,
    SpeakerListener, Start, StrongComponents, WeakComponents,
};
use kotoba_algorithms::{Algorithm, Node};
use kotoba_graph::value::Value;

use super::run::Run;
use super::{Mode, Outcome, refuse};
use crate::distribution;
use crate::fields::list;
use crate::options::{ABOVE_ZERO, NOT_NEGATIVE, POSITIVE, elements, float};
use crate::projection::{Cell, Column};

const MAX_LEVELS: usize = 1_000;
const DEFAULT_BATCH_SIZE: usize = 10_000;

/// The names of the outputs and options of an algorithm.
struct Words {
    id: &'static str,
    count: &'static str,
    distribution: &'static str,
    least_size: Option<&'static str>,
}

const OF_COMMUNITIES: Words = Words {
    id: "communityId",
    count: "communityCount",
    distribution: "communityDistribution",
    least_size: Some("minCommunitySize"),
};
const OF_COMPONENTS: Words = Words {
    id: "componentId",
    count: "componentCount",
    distribution: "componentDistribution",
    least_size: Some("minComponentSize"),
};

/// The communities that a property gives to the nodes, with numbers from zero.
pub struct Seeds {
    pub communities: Vec<Community>,
    /// The value of each community. They ascend. A node without a value has a community of its own, with a greater value.
    pub values: Vec<i64>,
    /// The number of values that the property has given. They come first.
    pub given_count: usize,
}

/// How the communities of a result are shown.
struct Naming {
    words: Words,
    seeds: Option<Seeds>,
    is_consecutive: bool,
    /// The nodes of smaller communities are neither streamed nor written.
    least_size: usize,
}

impl Seeds {
    pub fn read(run: &mut Run, kind: &str, property: &str) -> Outcome<Self> {
        let given = run.integers(kind, property)?;
        run.reservation.add(12 * given.len())?;
        Ok(run.context.job().alone(|_| Ok(Seeds::of(&given)))?)
    }

    fn of(given: &[i64]) -> Self {
        let mut values = given.to_vec();
        values.retain(|value| *value != Column::MISSING_INTEGER);
        values.sort_unstable();
        values.dedup();
        let known = values.len();
        let mut community_of = |value: &i64| {
            values[..known].binary_search(value).unwrap_or_else(|_| {
                values.push(values.last().map_or(0, |last| last.wrapping_add(1)));
                values.len() - 1
            }) as Community
        };
        let communities = given.iter().map(&mut community_of).collect();
        Seeds {
            communities,
            values,
            given_count: known,
        }
    }

    /// A community that an algorithm has added gets a value beyond all others.
    fn value_of(&self, community: Community) -> i64 {
        let last = self.values.len() - 1;
        let beyond = (community as usize).saturating_sub(last);
        self.values[(community as usize).min(last)].wrapping_add(beyond as i64)
    }
}

impl Naming {
    fn read(run: &mut Run, words: Words, takes_seeds: bool) -> Outcome<Self> {
        let is_consecutive = run.options.flag("consecutiveIds", false)?;
        let mut seeds = None;
        if takes_seeds && let Some(property) = run.options.optional_name("seedProperty")? {
            if is_consecutive {
                return refuse("Seeding and the `consecutiveIds` option cannot be used at the same time.");
            }
            seeds = Some(Seeds::read(run, "Seed property", &property)?);
        }
        Ok(Naming {
            seeds,
            is_consecutive,
            ..Naming::read_least_size(run, words)?
        })
    }

    /// Reads the options of an algorithm that has neither seeds nor the option `consecutiveIds`.
    fn read_least_size(run: &mut Run, words: Words) -> Outcome<Self> {
        let option = words
            .least_size
            .filter(|_| matches!(run.mode, Mode::Stream | Mode::Write));
        let least_size = option
            .map(|name| run.options.optional_count(name, POSITIVE))
            .transpose()?;
        Ok(Naming {
            words,
            seeds: None,
            is_consecutive: false,
            least_size: least_size.flatten().unwrap_or(1),
        })
    }

    fn seeds(&self) -> Option<&[Community]> {
        self.seeds.as_ref().map(|seeds| seeds.communities.as_slice())
    }

    fn id_of(&self, community: Community) -> i64 {
        self.seeds
            .as_ref()
            .map_or(community.into(), |seeds| seeds.value_of(community))
    }

    /// Adds the summary, and returns the ids of the communities with the nodes that are shown.
    fn finish(
        &self,
        run: &mut Run,
        communities: &[Community],
        id_of: impl Fn(Community) -> i64,
    ) -> Outcome<(Column, FixedBitSet)> {
        let count = communities.iter().max().map_or(0, |last| *last as usize + 1);
        let mut sizes = vec![0_u32; count];
        communities.iter().for_each(|community| sizes[*community as usize] += 1);
        let used = || sizes.iter().filter(|size| **size > 0);
        run.note(self.words.count, used().count());
        run.note_if_used(self.words.distribution, || {
            distribution::of_sizes(used().map(|size| f64::from(*size)).collect())
        })?;
        let mut shown = FixedBitSet::with_capacity(communities.len());
        shown.extend(
            (0..communities.len()).filter(|node| sizes[communities[*node] as usize] as usize >= self.least_size),
        );
        if !self.is_consecutive {
            return Ok((
                Column::Integers(communities.iter().copied().map(id_of).collect()),
                shown,
            ));
        }
        let mut numbers = sizes;
        numbers.fill(Community::MAX);
        let mut next = 0;
        for node in shown.ones() {
            let number = &mut numbers[communities[node] as usize];
            if *number == Community::MAX {
                *number = next;
                next += 1;
            }
        }
        let ids = communities.iter().map(|community| numbers[*community as usize].into());
        Ok((Column::Integers(ids.collect()), shown))
    }

    fn give(self, mut run: Run, communities: &[Community]) -> Outcome {
        let (ids, shown) = self.finish(&mut run, communities, |community| self.id_of(community))?;
        run.give_nodes(vec![(self.words.id, ids)], Some(&shown))
    }
}

pub fn weak_components(mut run: Run) -> Outcome {
    let is_weighted = run.read_weight()?;
    let threshold = run.options.float("threshold", 0.0, ..)?;
    if threshold > 0.0 && !is_weighted {
        return refuse("Specifying a threshold requires `relationshipWeightProperty` to be set.");
    }
    let naming = Naming::read(&mut run, OF_COMPONENTS, true)?;
    let threshold = is_weighted.then_some(threshold);
    let mut components = run.compute(&WeakComponents { threshold })?;
    if let Some(seeds) = naming.seeds() {
        join_by_seeds(&mut components, seeds);
    }
    naming.give(run, &components)
}

/// Components that share a seed become one. Each component gets its least seed.
fn join_by_seeds(components: &mut [Community], seeds: &[Community]) {
    fn root(parents: &mut [Community], mut seed: Community) -> Community {
        while parents[seed as usize] != seed {
            parents[seed as usize] = parents[parents[seed as usize] as usize];
            seed = parents[seed as usize];
        }
        seed
    }
    let mut parents = Vec::from_iter(0..seeds.len() as Community);
    for (seed, first) in seeds.iter().zip(components.iter()) {
        let [own, other] = [*seed, seeds[*first as usize]].map(|seed| root(&mut parents, seed));
        parents[own.max(other) as usize] = own.min(other);
    }
    for (component, seed) in components.iter_mut().zip(seeds) {
        *component = root(&mut parents, *seed);
    }
}

pub fn strong_components(mut run: Run) -> Outcome {
    let words = Words {
        least_size: None,
        ..OF_COMPONENTS
    };
    let naming = Naming::read(&mut run, words, false)?;
    let components = run.compute(&StrongComponents)?;
    naming.give(run, &components)
}

/// Without seeds, a community has the id of one of the nodes.
pub fn label_propagation(mut run: Run) -> Outcome {
    run.read_weight()?;
    let naming = Naming::read(&mut run, OF_COMMUNITIES, true)?;
    let property = run.options.optional_name("nodeWeightProperty")?;
    let mut node_weights = property
        .map(|name| run.numbers("Node weight property", &name))
        .transpose()?;
    for weight in node_weights.iter_mut().flatten().filter(|weight| weight.is_nan()) {
        *weight = 1.0;
    }
    let algorithm = LabelPropagation {
        max_iterations: run.options.count("maxIterations", 10, POSITIVE)?,
        seeds: naming.seeds(),
        node_weights: node_weights.as_deref(),
    };
    let result = run.compute(&algorithm)?;
    run.note("ranIterations", result.iterations);
    run.note("didConverge", result.has_converged);
    let view = run.view.clone();
    let id_of = |label| {
        naming
            .seeds
            .as_ref()
            .map_or_else(|| view.id(label), |seeds| seeds.value_of(label))
    };
    let (ids, shown) = naming.finish(&mut run, &result.labels, id_of)?;
    run.give_nodes(vec![(naming.words.id, ids)], Some(&shown))
}

pub fn louvain(mut run: Run) -> Outcome {
    let max_iterations = run.options.count("maxIterations", 10, POSITIVE)?;
    optimize_modularity(run, max_iterations, 1.0, None)
}

pub fn leiden(mut run: Run) -> Outcome {
    /// The sweeps of a level end much earlier, when they gain less than the tolerance.
    const MAX_SWEEPS: usize = 100;
    run.require_undirected("The Leiden algorithm")?;
    let resolution = run.options.float("gamma", 1.0, 0.0..)?;
    let refinement = Refinement {
        theta: run.options.float("theta", 0.01, ABOVE_ZERO)?,
        seed: run.read_seed()?,
    };
    optimize_modularity(run, MAX_SWEEPS, resolution, Some(refinement))
}

fn optimize_modularity(
    mut run: Run,
    max_iterations: usize,
    resolution: f64,
    refinement: Option<Refinement>,
) -> Outcome {
    run.read_weight()?;
    let naming = Naming::read(&mut run, OF_COMMUNITIES, true)?;
    let algorithm = Louvain {
        max_levels: run.options.count("maxLevels", 10, 1..=MAX_LEVELS)?,
        max_iterations,
        tolerance: run.options.float("tolerance", 1e-4, 0.0..)?,
        resolution,
        refinement,
        seeds: naming.seeds(),
        keeps_all_levels: run.options.flag("includeIntermediateCommunities", false)?,
    };
    if algorithm.keeps_all_levels && naming.is_consecutive {
        return refuse(
            "`includeIntermediateCommunities` and the `consecutiveIds` option cannot be used at the same time.",
        );
    }
    let hierarchy = run.compute(&algorithm)?;
    run.note("ranLevels", hierarchy.modularities.len());
    run.note("didConverge", hierarchy.has_converged);
    run.note("modularity", hierarchy.modularities.last().copied());
    run.note("modularities", list(hierarchy.modularities));
    let levels = hierarchy.levels;
    let last = levels.last().map(Vec::as_slice).unwrap_or_default();
    let (ids, shown) = naming.finish(&mut run, last, |community| naming.id_of(community))?;
    let mut columns = vec![(naming.words.id, ids)];
    if algorithm.keeps_all_levels {
        run.reservation
            .add(last.len() * (size_of::<Cell>() + 8 * levels.len()))?;
        let of_node = |node: usize| Cell::Integers(levels.iter().map(|level| naming.id_of(level[node])).collect());
        columns.insert(
            0,
            (
                "intermediateCommunityIds",
                Column::Lists((0..last.len()).map(of_node).collect()),
            ),
        );
    }
    run.give_nodes(columns, Some(&shown))
}

/// One thread moves the nodes, so the size of a thread's batches has no effect.
pub fn local_moving(mut run: Run) -> Outcome {
    run.read_weight()?;
    run.options.count("batchSize", DEFAULT_BATCH_SIZE, NOT_NEGATIVE)?;
    let naming = Naming::read(&mut run, OF_COMMUNITIES, true)?;
    if naming
        .seeds
        .iter()
        .any(|seeds| seeds.values.first().is_some_and(|least| *least < 0))
    {
        return refuse("Seeded values should be non-negative.");
    }
    let algorithm = LocalMoving {
        max_iterations: run.options.count("maxIterations", 10, POSITIVE)?,
        tolerance: run.options.float("tolerance", 1e-4, 0.0..)?,
        seeds: naming.seeds(),
    };
    let moved = run.compute(&algorithm)?;
    run.note("nodes", moved.communities.len());
    run.note("ranIterations", moved.sweeps.count);
    run.note("didConverge", moved.sweeps.has_converged);
    run.note("modularity", moved.modularity);
    naming.give(run, &moved.communities)
}

/// One iteration always gives a proper colouring, because one thread colours all nodes.
pub fn colouring(mut run: Run) -> Outcome {
    run.options.count("maxIterations", 10, POSITIVE)?;
    run.options.count("batchSize", DEFAULT_BATCH_SIZE, NOT_NEGATIVE)?;
    let words = Words {
        id: "color",
        count: "colorCount",
        ..OF_COMMUNITIES
    };
    let naming = Naming::read_least_size(&mut run, words)?;
    let colours = run.compute(&Colouring)?;
    run.note("ranIterations", 1_usize);
    run.note("didConverge", true);
    naming.give(run, &colours)
}

pub fn max_cut(mut run: Run) -> Outcome {
    run.read_weight()?;
    let naming = Naming::read_least_size(&mut run, OF_COMMUNITIES)?;
    let algorithm = MaxCut {
        k: run.options.count("k", 2, 2..=i8::MAX as usize)? as u8,
        attempts: run.options.count("iterations", 8, POSITIVE)?,
        max_shaken: run.options.count("vnsMaxNeighborhoodOrder", 0, NOT_NEGATIVE)?,
        seed: run.read_seed()?,
    };
    let cut = run.compute(&algorithm)?;
    run.note("cutCost", cut.weight);
    naming.give(run, &cut.parts)
}

/// A community has the id of one of the nodes. The procedure has no `randomSeed`, so the seed is always the same.
pub fn speaker_listener(mut run: Run) -> Outcome {
    let mut name = run.read_property_options("RANGE")?;
    if name.is_empty() {
        name = "communityIds".to_owned();
    }
    run.check_new_properties(std::slice::from_ref(&name))?;
    let algorithm = SpeakerListener {
        iterations: run.options.required_count("maxIterations", POSITIVE)?,
        threshold: run.options.float("minAssociationStrength", 0.2, ..)?,
        seed: 0,
    };
    let memberships = run.compute(&algorithm)?;
    run.note("ranIterations", algorithm.iterations);
    run.note("didConverge", false);
    run.reservation
        .add(8 * memberships.iter().map(<[_]>::len).sum::<usize>())?;
    let ids = |labels: &[Node]| Cell::Integers(labels.iter().map(|label| run.view.id(*label)).collect());
    let cells = run.context.job().alone(|_| Ok(memberships.iter().map(ids).collect()))?;
    run.give_properties(vec![(name, Column::Lists(cells))], None)
}

pub fn k_means(mut run: Run) -> Outcome {
    run.uses_relationships = false;
    let property = run.options.required_name("nodeProperty")?;
    if run.column("Node property", &property)?.is_of_numbers() {
        return refuse(format!(
            "Unsupported node property value type: `{property}` must have lists of floats."
        ));
    }
    let table = run.vectors("Node property", &[property])?;
    let k = run.options.count("k", 10, POSITIVE)?;
    let given = read_centroids(&run.options.take_or("seedCentroids", list::<f64>([])), k, table.width)?;
    let starts = [
        ("UNIFORM", Start::Uniform),
        ("KMEANSPP", Start::Spread),
        ("KMEANS++", Start::Spread),
    ];
    let start = run.options.word("initialSampler", &starts)?;
    if matches!(start, Start::Spread) {
        run.options.shown.set("initialSampler", starts[1].0);
    }
    let algorithm = KMeans {
        values: &table.values,
        dimensions: table.width.max(1),
        k,
        max_iterations: run.options.count("maxIterations", 10, POSITIVE)?,
        delta_threshold: run.options.float("deltaThreshold", 0.05, 0.0..=1.0)?,
        runs: run.options.count("numberOfRestarts", 1, POSITIVE)?,
        start: if given.is_empty() { start } else { Start::Given(&given) },
        seed: run.read_seed()?,
    };
    if !given.is_empty() && k > run.view.count() {
        return refuse("There are more seeded centroids than nodes.");
    }
    let wants_silhouettes = run.options.flag("computeSilhouette", false)?;
    let (result, graph) = run.compute_on(&algorithm)?;
    run.note("averageDistanceToCentroid", result.average_distance());
    if run.context.uses("centroids") {
        run.reservation.add(size_of::<Value>() * result.centroids.len())?;
        let centroids = result.centroids.chunks(algorithm.dimensions);
        run.note("centroids", list(centroids.map(|row| list(row.iter().copied()))));
    }
    let clusters = Vec::from_iter(result.members.iter().map(|(cluster, _)| *cluster));
    let silhouettes = if wants_silhouettes {
        let silhouettes = Silhouettes {
            values: &table.values,
            dimensions: table.width,
            clusters: &clusters,
        };
        run.reservation
            .add(silhouettes.memory(graph.shape(), run.context.threads()))?;
        silhouettes.run(&graph, &run.context.job())?
    } else {
        vec![-1.0; clusters.len()]
    };
    run.note(
        "averageSilhouette",
        if wants_silhouettes {
            distribution::mean(&silhouettes)
        } else {
            0.0
        },
    );
    let naming = Naming {
        words: OF_COMMUNITIES,
        seeds: None,
        is_consecutive: false,
        least_size: 1,
    };
    let (ids, _) = naming.finish(&mut run, &clusters, i64::from)?;
    let distances = result.members.iter().map(|(_, distance)| f64::from(*distance));
    let columns = vec![
        (naming.words.id, ids),
        ("distanceFromCentroid", Column::Floats(distances.collect())),
        ("silhouette", Column::Floats(silhouettes)),
    ];
    run.give_nodes(columns, None)
}

fn read_centroids(value: &Value, k: usize, width: usize) -> Outcome<Vec<f32>> {
    let rows = elements(value);
    if !rows.is_empty() && (rows.len() != k || rows.iter().any(|row| elements(row).len() != width)) {
        return refuse(format!("`seedCentroids` must have {k} lists of {width} numbers each."));
    }
    let values = rows
        .iter()
        .flat_map(elements)
        .map(|value| float("seedCentroids", value).map(|value| value as f32));
    Ok(values.collect::<crate::Result<_>>()?)
}
