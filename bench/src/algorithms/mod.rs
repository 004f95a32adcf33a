//! The graph algorithms, beside Neo4j's Graph Data Science library and NetworKit. `measure.py` runs all three.

use std::collections::BTreeMap;
use std::process::Stdio;

use anyhow::{Context, Result, ensure};
use serde::Deserialize;
use tempfile::TempDir;
use tokio::process::Command;

use crate::goals::Bound::{AtLeast, AtMost};
use crate::report::Report;
use crate::settings::Settings;
use crate::table::Table;

/// The Graph Data Science library 2.13 runs only in this version of Neo4j.
pub const NEO4J_VERSION: &str = "5.26";

/// Each kind of work has its goal, as a ratio to the library's time.
const WORK: [(&str, f64); 10] = [
    ("projection", 1.0),
    ("projection with weights", 2.0),
    ("PageRank", 0.15),
    ("components", 0.25),
    ("Louvain", 0.15),
    ("Leiden", 0.5),
    ("triangles", 0.25),
    ("betweenness", 0.5),
    ("FastRP", 0.5),
    ("Dijkstra", 0.5),
];
/// The smaller graph has this part of the relationships of the larger one.
const SMALL_PART: u64 = 50;
/// The library needs a few runs until its code is compiled.
const RUNS_ON_THE_SMALL_GRAPH: u64 = 5;

const RATIO: &str = "relative to GDS";
const ABOUT: &str = "The undirected graphs have ten relationships for each node, skewed degrees, and groups of 200 nodes. \
    KotobaDB has three members with the defaults for the smaller graph, and one member with 8 GiB for the algorithms for the \
    larger one. GDS is Neo4j's Graph Data Science library 2.13. All use one thread. A time is that of a whole statement: the \
    best of five on the smaller graph, and a single one on the larger. Betweenness samples 32 sources, and FastRP has 128 \
    dimensions. Dijkstra finds the paths to all nodes, and both databases sum their costs. NetworKit 11.3 has no database \
    around it.";
const ABOUT_NEIGHBOURS: &str = "One client reads and updates single nodes of the smaller graph, at each member in turn. Another \
    one projects the graph and runs algorithms on it, without a pause.";

/// The times are in seconds. Each time of a database comes with the answer of its statement.
#[derive(Deserialize)]
struct Figures {
    kotoba: BTreeMap<String, [f64; 2]>,
    library: BTreeMap<String, [f64; 2]>,
    networkit: BTreeMap<String, f64>,
    /// The time of the mode `write`, and that of `SET`.
    writes: Option<[f64; 2]>,
    /// The p99 of reads and of updates alone, the same beside jobs, and the number of elections.
    neighbours: Option<[f64; 5]>,
}

pub async fn measure(settings: &Settings) -> Result<Report> {
    let large = settings.sizes.algorithm_relationships;
    let small = large / SMALL_PART;
    let runs = [
        (small, run(settings, small, RUNS_ON_THE_SMALL_GRAPH).await?),
        (large, run(settings, large, 1).await?),
    ];
    let mut times = Table::new(
        ["work", "relationships"],
        &["seconds", "GDS seconds", "NetworKit seconds", RATIO],
    );
    for (work, _) in WORK {
        for (size, figures) in &runs {
            let own = figures.kotoba[work][0];
            let library = figures.library.get(work).map_or(f64::NAN, |[seconds, _]| *seconds);
            let networkit = figures.networkit.get(work).copied().unwrap_or(f64::NAN);
            times.enter(work, *size, [own, library, networkit, own / library]);
        }
    }
    let mut report = Report::new("Graph algorithms", ABOUT).table(&times);
    for (size, _) in &runs {
        let ratios = WORK.iter().filter(|(work, _)| !work.starts_with("projection"));
        let ratios: Option<Vec<f64>> = ratios.map(|(work, _)| times.value(work, *size, RATIO)).collect();
        let mean = ratios.map(|ratios| ratios.iter().product::<f64>().powf(1.0 / ratios.len() as f64));
        let what = format!("geometric mean of the algorithms' times at {size} relationships, {RATIO}");
        report = report.goal(&what, AtMost(0.35), mean);
    }
    for (work, goal) in WORK {
        let worst = runs
            .iter()
            .filter_map(|(size, _)| times.value(work, *size, RATIO))
            .reduce(f64::max);
        report = report.goal(
            &format!("time of {work} at its worse size, {RATIO}"),
            AtMost(goal),
            worst,
        );
    }
    let answer_ratios = |work: &'static str| {
        runs.iter()
            .filter_map(move |(_, figures)| Some(figures.kotoba[work][1] / figures.library.get(work)?[1]))
    };
    let modularity = answer_ratios("Louvain").chain(answer_ratios("Leiden")).reduce(f64::min);
    let mut exact = answer_ratios("triangles").chain(answer_ratios("Dijkstra"));
    ensure!(
        exact.all(|ratio| ratio == 1.0),
        "the triangles or the costs of paths differ from those of GDS"
    );
    let report = report.goal(
        &format!("least modularity of Louvain and Leiden, {RATIO}"),
        AtLeast(0.99),
        modularity,
    );
    add_neighbours(report, small, &runs[0].1)
}

fn add_neighbours(report: Report, size: u64, figures: &Figures) -> Result<Report> {
    let [write, set] = figures
        .writes
        .context("the smaller graph is too large for three members")?;
    let [read, update, read_beside, update_beside, elections] =
        figures.neighbours.context("the client was not measured")?;
    let mut table = Table::new(["request", "relationships"], &["p99 ms alone", "p99 ms beside jobs"]);
    table.enter("read", size, [read, read_beside]);
    table.enter("update", size, [update, update_beside]);
    let slowdown = (read_beside / read).max(update_beside / update);
    Ok(report
        .heading("Other clients beside the algorithms", ABOUT_NEIGHBOURS)
        .table(&table)
        .goal(
            "time of an algorithm's mode `write`, relative to `SET`",
            AtMost(1.0),
            Some(write / set),
        )
        .goal(
            "p99 of a client beside graph algorithms, relative to alone",
            AtMost(3.0),
            Some(slowdown),
        )
        .require("elections beside graph algorithms", AtMost(0.0), Some(elections)))
}

async fn run(settings: &Settings, relationships: u64, runs: u64) -> Result<Figures> {
    let folder = TempDir::new_in(&settings.data_dir)?;
    let script = Command::new("bench/src/algorithms/run.sh")
        .arg(folder.path())
        .args([relationships, runs].map(|number| number.to_string()))
        .arg(&settings.programs.kotoba)
        .args(&settings.programs.neo4j)
        .stdout(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .context("starting the measurement from the root of the repository")?;
    let output = script.wait_with_output().await?;
    ensure!(
        output.status.success(),
        "the measurement of {relationships} relationships has failed"
    );
    Ok(serde_json::from_slice(&output.stdout)?)
}
