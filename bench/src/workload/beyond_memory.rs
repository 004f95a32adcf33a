//! One member and Neo4j, each within 4 GiB, load a graph that outgrows their caches and answer the statements on it.

use std::path::{Path, PathBuf};

use anyhow::Result;
use tempfile::TempDir;

use super::loaders::{FIRST, LOAD_COLUMNS, NEO4J, file_options, load_member, load_neo4j};
use super::timings::{ONE, Timings};
use super::{GENERATOR, python};
use crate::goals::Bound::AtMost;
use crate::memory_limit::MemoryLimit;
use crate::neo4j::NEO4J_IP;
use crate::report::Report;
use crate::settings::Settings;
use crate::table::Table;

const TITLE: &str = "A graph beyond memory";
const LIMIT_MIB: u64 = 4_096;
/// A member in a container with that limit would plan with 3 GiB.
const MEMBER_FLAGS: [&str; 2] = ["--memory-mib=3072", "--request-timeout-ms=600000"];
const STATEMENTS: &str = "^(?!large|grid|LDBC)";

pub async fn measure(settings: &Settings) -> Result<Report> {
    let Some(script) = &settings.programs.neo4j else {
        let reason = "This part was skipped, because Neo4j needs Java 21 and Maven.";
        return Ok(Report::new(TITLE, reason));
    };
    let [Ok(member_limit), Ok(neo4j_limit)] = ["member", "neo4j"].map(|name| MemoryLimit::new(name, LIMIT_MIB)) else {
        let reason = "This part was skipped, because it needs the right to create control groups.";
        return Ok(Report::new(TITLE, reason));
    };
    let home = TempDir::new_in(&settings.data_dir)?;
    let script = neo4j_limit.wrap(script, &["PAGECACHE=2g"], home.path().join("neo4j.sh"))?;
    let mut limited = settings.clone();
    limited.programs.kotoba = member_limit.wrap(&settings.programs.kotoba, &[], home.path().join("kotoba.sh"))?;

    let percent = settings.sizes.beyond_memory_percent;
    let folder = generated_graph(&settings.data_dir, percent).await?;
    let (file_options, nodes) = (file_options(&folder)?, percent * 2_000);
    let progress = format!("--progress={}", home.path().join("progress").display());
    let initial = [&["--initial".to_owned(), progress], &file_options[..]].concat();
    let mut loads = Table::new(["database and command", "nodes"], &LOAD_COLUMNS);
    let (member, figures) = load_member(&limited, MEMBER_FLAGS.map(str::to_owned).into(), &initial).await?;
    loads.enter(FIRST, nodes, figures);
    eprintln!("{}", loads.text());
    let (neo4j, figures) = load_neo4j(&script, home.path(), &file_options).await?;
    loads.enter(NEO4J, nodes, figures);
    eprintln!("{}", loads.text());

    let (files, neo4j_address) = (folder.display().to_string(), format!("{NEO4J_IP}:7687"));
    let measure = ["bench/src/workload/measure.py", "no LDBC folder", &files];
    let addresses = [neo4j_address.as_str(), &member.bolt_address(0)?];
    let options = ["--only", STATEMENTS, "--rounds", "1", "--new-parameters"];
    let timings = Timings::parse(&python(&[&measure[..], &addresses, &options].concat()).await?)?;

    let about = "The method is that of the previous section. The graph has ten relationships for each node. A control group limits \
                 each database to 4 GiB, including its loader and the files that the kernel caches. Neo4j has a heap of 1 GiB and a \
                 page cache of 2 GiB. The member has the defaults for such a container, and a time limit of ten minutes.";
    let about_statements = format!(
        "Each statement is warmed up, and then timed in one round with other parameters. All answers are compared. The peak memory \
         was {:.0} MiB for the member and {:.0} MiB for Neo4j.",
        member.processes[0].peak_memory_mib()?,
        neo4j.peak_memory_mib()?
    );
    let ratio = |(class, _)| timings.mean_time(class, ONE..ONE + 1) / timings.mean_time(class, 0..1);
    Ok(Report::new(TITLE, about)
        .table(&loads)
        .heading("Statements beyond memory", &about_statements)
        .table(&classes(&timings))
        .goal(
            "geometric mean of the statements beyond memory, relative to Neo4j",
            AtMost(1.0),
            Some(timings.mean_ratio(ONE)),
        )
        .goal(
            "worst class of statements beyond memory, relative to Neo4j",
            AtMost(3.0),
            timings.class_sizes().map(ratio).reduce(f64::max),
        ))
}

/// The files stay in the data directory for later runs, because generating them takes a quarter of an hour.
async fn generated_graph(data_dir: &Path, percent: u64) -> Result<PathBuf> {
    let folder = data_dir.join(format!("graph-{percent}"));
    if !folder.exists() {
        let unfinished = TempDir::new_in(data_dir)?;
        let scale = (percent as f64 / 100.0).to_string();
        python(&[GENERATOR, &unfinished.path().display().to_string(), "--scale", &scale]).await?;
        std::fs::rename(unfinished.keep(), &folder)?;
    }
    Ok(folder)
}

fn classes(timings: &Timings) -> Table {
    let mut table = Table::new(["class", "statements"], &["Neo4j ms", "one member ms", "ratio"]);
    for (class, statements) in timings.class_sizes() {
        let [neo4j, member] = [0, ONE].map(|database| timings.mean_time(class, database..database + 1));
        table.enter(class, statements, [neo4j, member, member / neo4j]);
    }
    let count = timings.class_sizes().map(|(_, statements)| statements).sum();
    table.enter(
        "**geometric mean**",
        count,
        [f64::NAN, f64::NAN, timings.mean_ratio(ONE)],
    );
    table
}
