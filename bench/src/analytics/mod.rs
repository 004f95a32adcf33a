//! Analytical statements on one member, beside the columnar database Ladybug. `compare.py` runs both.

use std::collections::BTreeSet;
use std::process::Stdio;

use anyhow::{Context, Result, ensure};
use tempfile::TempDir;
use tokio::process::Command;

use crate::goals::Bound::AtMost;
use crate::report::Report;
use crate::settings::Settings;
use crate::table::Table;
use crate::workload::loaders::{file_options, load_member};
use crate::workload::{GENERATOR, python};

const TITLE: &str = "Analytical statements beside Ladybug";
/// The graph is so many times smaller than that of the comparison with Neo4j.
const SMALLER: f64 = 2.0;
/// The generator needs enough users to find typical ones.
const LEAST_SCALE: f64 = 0.05;
const RATIO: &str = "ratio";
const COLUMNS: [&str; 3] = ["Ladybug ms", "one member ms", RATIO];

pub async fn measure(settings: &Settings) -> Result<Report> {
    let home = TempDir::new_in(&settings.data_dir)?;
    let folder = home.path().join("import");
    let scale = LEAST_SCALE.max(settings.sizes.workload_percent as f64 / 100.0 / SMALLER);
    python(&[GENERATOR, &folder.display().to_string(), "--scale", &scale.to_string()]).await?;
    let mut options = file_options(&folder)?;
    options.push("--initial".to_owned());
    options.push(format!("--progress={}", home.path().join("progress").display()));
    let (member, _) = load_member(settings, Vec::new(), &options).await?;

    let script = Command::new("bench/src/analytics/run.sh")
        .arg(&folder)
        .args([member.bolt_address(0)?, member.processes[0].id().to_string()])
        .args(["--rounds", &settings.rounds.max(3).to_string()])
        .stdout(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .context("starting the comparison from the root of the repository")?;
    let output = script.wait_with_output().await?;
    ensure!(output.status.success(), "the comparison with Ladybug has failed");
    report(scale, &String::from_utf8(output.stdout)?)
}

/// Takes the lines that `compare.py` has printed.
fn report(scale: f64, lines: &str) -> Result<Report> {
    let nodes = (scale * 200_000.0) as u64;
    let [mut quiet, mut written] = [(); 2].map(|()| Table::new(["statement", "nodes"], &COLUMNS));
    let mut names = BTreeSet::new();
    for line in lines.lines() {
        let (name, follows_writes, [ladybug, member]): (String, bool, [f64; 2]) = serde_json::from_str(line)?;
        let table = if follows_writes { &mut written } else { &mut quiet };
        table.enter(&name, nodes, [ladybug, member, member / ladybug]);
        names.insert(name);
    }
    let mean = |table: &Table| {
        let logarithms = names.iter().map(|name| Some(table.value(name, nodes, RATIO)?.ln()));
        Some((logarithms.sum::<Option<f64>>()? / names.len() as f64).exp())
    };
    let about = "One member and Ladybug 0.22, the successor of Kuzu, hold a graph like that of the section Cypher beside Neo4j. \
                 They run the statements of `bench/workload/analytics.toml` in turns, after a warm-up, and all answers must be \
                 equal. A time is the processor time of the whole process. Ladybug uses one thread, and the member has its \
                 defaults. A ratio below 1 means that KotobaDB takes less.";
    let about_writes =
        "Before each run, both databases update 100 users and 100 stories, and create 100 relationships.";
    Ok(Report::new(TITLE, about)
        .table(&quiet)
        .heading("Directly after writes", about_writes)
        .table(&written)
        .goal(
            "geometric mean of the analytical statements, relative to Ladybug's processor time",
            AtMost(1.5),
            mean(&quiet),
        )
        .goal(
            "worst analytical statement, relative to Ladybug's processor time",
            AtMost(6.0),
            quiet.largest(nodes, RATIO),
        )
        .goal(
            "geometric mean of the analytical statements directly after writes, relative to Ladybug's processor time",
            AtMost(2.0),
            mean(&written),
        ))
}
