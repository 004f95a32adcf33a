//! The algorithms that find trees.

use kotoba_algorithms::Node;
use kotoba_algorithms::paths::{Branch, KSpanningTree, PrizeTree, SpanningTree, SteinerTree};

use super::run::Run;
use super::{Mode, Outcome, refuse};
use crate::options::{ABOVE_ZERO, POSITIVE};
use crate::projection::Column;

pub fn spanning_tree(mut run: Run) -> Outcome {
    run.require_undirected("The Spanning Tree algorithm")?;
    let algorithm = read_spanning_tree(&mut run)?;
    let branches = run.compute(&algorithm)?;
    give_rooted_tree(run, branches)
}

fn read_spanning_tree(run: &mut Run) -> Outcome<SpanningTree> {
    run.read_weight()?;
    Ok(SpanningTree {
        source: run.read_node("sourceNode")?,
        is_maximum: run
            .options
            .word("objective", &[("minimum", false), ("maximum", true)])?,
    })
}

/// The nodes of the tree get the id of its root, and every other node gets its own id.
pub fn k_spanning_tree(mut run: Run) -> Outcome {
    run.require_undirected("The K-Spanning Tree algorithm")?;
    let algorithm = KSpanningTree {
        spanning: read_spanning_tree(&mut run)?,
        k: run.options.required_count("k", POSITIVE)?,
    };
    let branches = run.compute(&algorithm)?;
    run.note("effectiveNodeCount", branches.iter().flatten().count());
    let root = with_branches(&branches).find(|(node, branch)| branch.parent == *node);
    let id = |(node, branch): (Node, &Option<Branch>)| run.view.id(branch.and(root).map_or(node, |(root, _)| root));
    let ids = (0..).zip(&branches).map(id).collect();
    run.give_column("treeId", Column::Integers(ids))
}

/// Dijkstra's algorithm finds the paths, so the width of buckets has no effect.
pub fn steiner_tree(mut run: Run) -> Outcome {
    run.read_weight()?;
    run.options.float("delta", 2.0, ABOVE_ZERO)?;
    let mut targets = run.read_nodes("targetNodes")?;
    targets.sort_unstable();
    targets.dedup();
    let algorithm = SteinerTree {
        source: run.read_node("sourceNode")?,
        targets: &targets,
        reroutes: run.options.flag("applyRerouting", false)?,
    };
    let branches = run.compute(&algorithm)?;
    let is_reached = |target: &&Node| **target != algorithm.source && branches[**target as usize].is_some();
    run.note("effectiveTargetNodesCount", targets.iter().filter(is_reached).count());
    give_rooted_tree(run, branches)
}

/// The root has no row, so a tree of one node gives no rows.
pub fn prize_steiner_tree(mut run: Run) -> Outcome {
    run.require_undirected("The prize-collecting Steiner tree")?;
    run.read_weight()?;
    let property = run.options.required_name("prizeProperty")?;
    if !run.column("Prize node property", &property)?.is_of_numbers() {
        return refuse(format!(
            "Unsupported node property value type: `{property}` must have numbers."
        ));
    }
    let prizes = &run.numbers("Prize node property", &property)?;
    let branches = run.compute(&PrizeTree { prizes })?;
    give_branches(
        run,
        with_branches(&branches).filter(|(node, branch)| branch.parent != *node),
    )
}

/// The mode `stream` also gives the root, as its own parent.
fn give_rooted_tree(mut run: Run, branches: Vec<Option<Branch>>) -> Outcome {
    run.note("effectiveNodeCount", branches.iter().flatten().count());
    run.note(
        "totalWeight",
        branches.iter().flatten().fold(0.0, |sum, branch| sum + branch.weight),
    );
    let is_stream = run.mode == Mode::Stream;
    give_branches(
        run,
        with_branches(&branches).filter(|(node, branch)| is_stream || branch.parent != *node),
    )
}

fn give_branches(run: Run, branches: impl Iterator<Item = (Node, Branch)>) -> Outcome {
    let pairs = branches.map(|(node, branch)| ([branch.parent, node], branch.weight));
    run.give_pairs(["parentId", "nodeId", "weight"], pairs)
}

/// Returns the nodes of a tree.
fn with_branches(branches: &[Option<Branch>]) -> impl Iterator<Item = (Node, Branch)> {
    (0..)
        .zip(branches)
        .filter_map(|(node, branch)| Some((node, (*branch)?)))
}
