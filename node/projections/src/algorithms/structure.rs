//! The algorithms that measure how densely nodes are connected: triangles, cores, cuts, modularity and conductance.

use kotoba_algorithms::community::{
    Conductance, Cores, CutSearch, Modularity, TriangleCount, TriangleList, clustering_coefficient,
};
use kotoba_graph::value::Value;

use super::community::Seeds;
use super::run::Run;
use super::{Mode, Outcome};
use crate::distribution;
use crate::projection::Column;

const ANY_DEGREE: usize = i64::MAX as usize;

pub fn triangles(mut run: Run) -> Outcome {
    run.require_undirected("TriangleCount")?;
    let max_degree = run.options.count("maxDegree", ANY_DEGREE, 2..=ANY_DEGREE)?;
    let counts = run.compute(&TriangleCount { max_degree })?;
    run.note(
        "globalTriangleCount",
        counts.iter().filter(|count| **count > 0).sum::<i64>() / 3,
    );
    run.give_column("triangleCount", Column::Integers(counts))
}

/// The triangles of each batch are found when those before them have been read.
pub fn triangle_list(mut run: Run) -> Outcome {
    run.require_undirected("TriangleCount")?;
    let max_degree = run.options.count("maxDegree", ANY_DEGREE, 2..=ANY_DEGREE)?;
    let mut triangles = run.compute(&TriangleList { max_degree })?;
    let job = run.context.job();
    let mut cancelled = None;
    let batches = std::iter::from_fn(|| {
        let batch = triangles.next_batch(&job).map_err(|error| cancelled = Some(error));
        batch.ok().filter(|batch| !batch.is_empty())
    });
    let rows = batches
        .flatten()
        .map(|triangle| triangle.map(|node| Value::Integer(run.view.id(node))).to_vec());
    let page = run.context.give_rows(&["nodeA", "nodeB", "nodeC"], rows)?;
    cancelled.map_or(Ok(page), |cancelled| Err(cancelled.into()))
}

pub fn clustering_coefficients(mut run: Run) -> Outcome {
    run.require_undirected("LocalClusteringCoefficient")?;
    let (counts, graph) = match run.options.optional_name("triangleCountProperty")? {
        Some(property) => (
            run.integers("Triangle count property", &property)?,
            run.prepare(|_, _| 0)?,
        ),
        None => run.compute_on(&TriangleCount { max_degree: ANY_DEGREE })?,
    };
    let mut coefficients = Vec::with_capacity(counts.len());
    run.context.job().alone(|worker| {
        for (node, count) in graph.nodes().zip(counts) {
            worker.spend(graph.degree(node))?;
            coefficients.push(clustering_coefficient(&graph, node, count));
        }
        Ok(())
    })?;
    run.summary
        .0
        .entry("computeMillis".to_owned())
        .or_insert(Value::Integer(0));
    run.note("averageClusteringCoefficient", distribution::mean(&coefficients));
    run.give_column("localClusteringCoefficient", Column::Floats(coefficients))
}

pub fn cores(mut run: Run) -> Outcome {
    run.require_undirected("K-Core-Decomposition")?;
    let cores = Vec::from_iter(run.compute(&Cores)?.into_iter().map(i64::from));
    run.note("degeneracy", cores.iter().copied().max().unwrap_or(0));
    run.give_column("coreValue", Column::Integers(cores))
}

/// The mode `stream` gives only the articulation points. The other modes give them the value 1, and all other nodes 0.
pub fn articulation_points(mut run: Run) -> Outcome {
    run.require_undirected("Articulation Points")?;
    let points = run.compute(&CutSearch)?.articulation_points;
    run.note("articulationPointCount", points.count_ones(..));
    let column = Column::Integers((0..run.view.count()).map(|node| points.contains(node).into()).collect());
    let shown = (run.mode == Mode::Stream).then_some(&points);
    run.give_nodes(vec![("isArticulationPoint", column)], shown)
}

pub fn bridges(mut run: Run) -> Outcome {
    run.require_undirected("Bridges")?;
    let bridges = run.compute(&CutSearch)?.bridges.into_iter();
    let rows = bridges.map(|bridge| bridge.map(|node| Value::Integer(run.view.id(node))).to_vec());
    Ok(run.context.give_rows(&["from", "to"], rows)?)
}

/// A node whose value is negative or missing is in no community. A community without relationships has no row.
pub fn conductance(mut run: Run) -> Outcome {
    run.read_weight()?;
    let property = run.options.required_name("communityProperty")?;
    let seeds = Seeds::read(&mut run, "Community property", &property)?;
    let communities = &seeds.communities;
    let shares = run.compute(&Conductance { communities })?;
    let rows = seeds.values[..seeds.given_count]
        .iter()
        .zip(shares)
        .filter(|(value, share)| **value >= 0 && !share.is_nan())
        .map(|(value, share)| vec![Value::Integer(*value), Value::Float(share)]);
    Ok(run.context.give_rows(&["community", "conductance"], rows)?)
}

pub fn modularity(mut run: Run) -> Outcome {
    run.read_weight()?;
    let property = run.options.required_name("communityProperty")?;
    let seeds = Seeds::read(&mut run, "Community property", &property)?;
    let communities = &seeds.communities;
    let (shares, graph) = run.compute_on(&Modularity { communities })?;
    if run.mode == Mode::Stream {
        let row = |(value, share): (&i64, f64)| vec![Value::Integer(*value), Value::Float(share)];
        let rows = seeds.values.iter().zip(shares).map(row);
        return Ok(run.context.give_rows(&["communityId", "modularity"], rows)?);
    }
    run.note("relationshipCount", graph.shape().relationships);
    run.note("communityCount", seeds.values.len());
    run.note("modularity", shares.iter().sum::<f64>());
    run.give_summary()
}
