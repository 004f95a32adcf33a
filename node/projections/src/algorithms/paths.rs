//! The algorithms that find paths.

use kotoba_algorithms::paths::{BellmanFord, Dijkstra, Estimate, LongestPaths, Order, PathTree, Traversal, Yen};
use kotoba_algorithms::{Algorithm, Node, Supervisor};
use kotoba_graph::value::Value;

use super::modes::PathProperties;
use super::run::Run;
use super::{Mode, Outcome, refuse};
use crate::fields::{IntoValue, list};
use crate::options::{ABOVE_ZERO, POSITIVE, integer};

const EARTH_RADIUS_IN_NAUTICAL_MILES: f64 = 6_371.0 * 0.539_957;

pub fn dijkstra(mut run: Run) -> Outcome {
    let mut targets = run.read_nodes("targetNodes")?;
    match run.read_optional_node("targetNode")? {
        None if targets.is_empty() => {
            return refuse("One of `targetNodes` or `targetNode` parameters must be specified");
        }
        Some(_) if !targets.is_empty() => return refuse("Only one of `targetNodes` and `targetNode` can be specified"),
        target => targets.extend(target),
    }
    targets.sort_unstable();
    search(run, &targets, None, false)
}

pub fn from_source(run: Run) -> Outcome {
    search(run, &[], None, false)
}

/// Dijkstra's algorithm finds the same paths, and needs no width of buckets.
pub fn delta_stepping(mut run: Run) -> Outcome {
    run.options.float("delta", 2.0, ABOVE_ZERO)?;
    search(run, &[], None, true)
}

/// The estimate is the distance on the earth in nautical miles, so no weight should be less than that between its nodes.
pub fn a_star(mut run: Run) -> Outcome {
    let target = run.read_node("targetNode")?;
    let mut angles = |option| {
        let property = run.options.required_name(option)?;
        run.numbers("Node property", &property)
    };
    let latitudes = angles("latitudeProperty")?;
    let longitudes = angles("longitudeProperty")?;
    let estimate = |node: Node| {
        let [from, to] = [node, target].map(|node| latitudes[node as usize].to_radians());
        let across = (longitudes[node as usize] - longitudes[target as usize]).to_radians();
        let haversine = ((to - from) / 2.0).sin().powi(2) + from.cos() * to.cos() * (across / 2.0).sin().powi(2);
        // A node without a position has the estimate 0.
        (2.0 * EARTH_RADIUS_IN_NAUTICAL_MILES * haversine.sqrt().asin()).max(0.0)
    };
    search(run, &[target], Some(&estimate), false)
}

/// The targets must be sorted. The paths come in the order of their costs, or else of their last nodes.
fn search(mut run: Run, targets: &[Node], estimate: Option<Estimate>, is_by_node: bool) -> Outcome {
    run.read_weight()?;
    let source = run.read_node("sourceNode")?;
    let properties = run.read_path_properties()?;
    let mut tree = run.compute(&Dijkstra {
        source,
        targets,
        estimate,
    })?;
    if is_by_node {
        tree.reached.sort_unstable();
    }
    let wanted = tree
        .reached
        .iter()
        .filter(|node| targets.is_empty() || targets.binary_search(node).is_ok());
    give_tree(run, properties, &tree, wanted.map(|target| [source, *target]))
}

/// Gives the paths of a tree with these ends. Their steps are listed only if the statement needs them.
fn give_tree(run: Run, properties: PathProperties, tree: &PathTree, ends: impl Iterator<Item = [Node; 2]>) -> Outcome {
    let is_used = |output| run.context.uses(output);
    if properties.needs_steps() || ["nodeIds", "costs", "path", "route"].into_iter().any(is_used) {
        return run.give_paths(properties, ends.filter_map(|[_, target]| tree.path_to(target)));
    }
    if run.mode == Mode::Stream {
        let row = |(index, ends): (i64, [Node; 2])| {
            let [source, target] = ends.map(|node| Value::Integer(run.view.id(node)));
            let cost = Value::Float(tree.cost_to(ends[1]));
            vec![Value::Integer(index), source, target, cost, Value::Boolean(false)]
        };
        let names = ["index", "sourceNode", "targetNode", "totalCost", "isNegativeCycle"];
        return Ok(run.context.give_rows(&names, (0..).zip(ends).map(row))?);
    }
    let relationships = ends.map(|ends| (ends, vec![Value::Float(tree.cost_to(ends[1]))]));
    run.give_relationships(&["totalCost".to_owned()], relationships)
}

/// If the source reaches a negative cycle, the result has such cycles instead of paths. The modes `mutate` and `write` keep
/// them only on request.
pub fn bellman_ford(mut run: Run) -> Outcome {
    run.read_weight()?;
    let algorithm = BellmanFord {
        source: run.read_node("sourceNode")?,
        lists_cycles: match run.mode {
            Mode::Stream => true,
            Mode::Stats => false,
            Mode::Mutate => run.options.flag("mutateNegativeCycles", false)?,
            Mode::Write => run.options.flag("writeNegativeCycles", false)?,
        },
    };
    let mut properties = run.read_path_properties()?;
    let (routes, graph) = run.compute_on(&algorithm)?;
    run.note("containsNegativeCycle", routes.has_negative_cycle());
    if routes.has_negative_cycle() && algorithm.lists_cycles {
        properties.are_negative_cycles = true;
        return run.give_paths(properties, routes.negative_cycles(&graph));
    }
    let ends = routes.tree.reached.iter().map(|target| [algorithm.source, *target]);
    give_tree(run, properties, &routes.tree, ends)
}

/// The paths come in the order of their last nodes.
pub fn longest_paths(mut run: Run) -> Outcome {
    run.read_weight()?;
    let mut paths = run.compute(&LongestPaths)?;
    paths.tree.reached.sort_unstable();
    let targets = paths.tree.reached.iter();
    let ends = targets.map(|target| [paths.sources[*target as usize], *target]);
    give_tree(run, PathProperties::default(), &paths.tree, ends)
}

pub fn topological_sort(mut run: Run) -> Outcome {
    let shows_distances = run.options.flag("computeMaxDistanceFromSource", false)?;
    let tree = run.compute(&LongestPaths)?.tree;
    let row = |node: &Node| {
        let distance = shows_distances.then(|| tree.cost_to(*node));
        vec![Value::Integer(run.view.id(*node)), distance.into_value()]
    };
    let rows = tree.reached.iter().map(row);
    Ok(run.context.give_rows(&["nodeId", "maxDistanceFromSource"], rows)?)
}

pub fn yen(mut run: Run) -> Outcome {
    run.read_weight()?;
    let algorithm = Yen {
        source: run.read_node("sourceNode")?,
        target: run.read_node("targetNode")?,
        k: run.options.required_count("k", POSITIVE)?,
    };
    let properties = run.read_path_properties()?;
    let paths = run.compute(&algorithm)?;
    run.give_paths(properties, paths.into_iter())
}

/// The rows of each source are found when those before them have been read. Only a weighted graph gives a node's own distance.
pub fn between_all(mut run: Run) -> Outcome {
    let is_weighted = run.read_weight()?;
    let from = |source| Dijkstra {
        source,
        targets: &[],
        estimate: None,
    };
    let graph = run.prepare(|shape, threads| from(0).memory(shape, threads))?;
    let job = run.context.job();
    let view = &run.view;
    let mut cancelled = None;
    let trees = graph.nodes().map_while(|source| {
        run.context.report(f64::from(source) / graph.node_count() as f64);
        let tree = from(source).run(&graph, &job);
        tree.map_err(|error| cancelled = Some(error))
            .ok()
            .map(|tree| (source, tree))
    });
    let rows = trees.flat_map(|(source, tree)| {
        (usize::from(!is_weighted)..tree.reached.len()).map(move |position| {
            let target = tree.reached[position];
            let [source_id, target_id] = [source, target].map(|node| Value::Integer(view.id(node)));
            vec![source_id, target_id, Value::Float(tree.cost_to(target))]
        })
    });
    let page = run
        .context
        .give_rows(&["sourceNodeId", "targetNodeId", "distance"], rows)?;
    cancelled.map_or(Ok(page), |cancelled| Err(cancelled.into()))
}

pub fn breadth_first(run: Run) -> Outcome {
    traverse(run, Order::BreadthFirst)
}

pub fn depth_first(run: Run) -> Outcome {
    traverse(run, Order::DepthFirst)
}

/// The mode `mutate` connects each visited node to the next one.
fn traverse(mut run: Run, order: Order) -> Outcome {
    let max_depth = integer("maxDepth", &run.options.take_or("maxDepth", -1_i64))?;
    let algorithm = Traversal {
        order,
        source: run.read_node("sourceNode")?,
        targets: &run.read_nodes("targetNodes")?,
        max_depth: u32::try_from(max_depth).ok(),
    };
    let visited = run.compute(&algorithm)?;
    if run.mode == Mode::Stream {
        let source = Value::Integer(run.view.id(algorithm.source));
        let row = vec![source, list(visited.iter().map(|node| run.view.id(*node)))];
        return Ok(run
            .context
            .give_rows(&["sourceNode", "nodeIds"], std::iter::once(row))?);
    }
    run.give_relationships(&[], visited.windows(2).map(|pair| ([pair[0], pair[1]], Vec::new())))
}
