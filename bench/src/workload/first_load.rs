//! The time and the disk space of loading the social graph, and its reads with a cache that is too small.

use anyhow::Result;
use tempfile::TempDir;

use super::loaders::{DISK, FIRST, LOAD_COLUMNS, MIB, NEO4J, file_options, load_member, load_neo4j};
use super::timings::Timings;
use super::{GENERATOR, python};
use crate::goals::Bound::AtMost;
use crate::neo4j::NEO4J_IP;
use crate::report::Report;
use crate::settings::Settings;
use crate::table::Table;

const TITLE: &str = "The first load and a small cache";
const ORDINARY: &str = "one member, `kotoba load`";
const READS: &str = "^(?!write|fresh|large|grid|LDBC)";

pub async fn measure(settings: &Settings) -> Result<Report> {
    let Some(script) = &settings.programs.neo4j else {
        let reason = "This part was skipped, because Neo4j needs Java 21 and Maven.";
        return Ok(Report::new(TITLE, reason));
    };
    let home = TempDir::new_in(&settings.data_dir)?;
    let folder = home.path().join("import");
    let files = folder.display().to_string();
    let scale = settings.sizes.workload_percent as f64 / 100.0;
    python(&[GENERATOR, &files, "--scale", &scale.to_string()]).await?;
    let (file_options, nodes) = (file_options(&folder)?, (scale * 200_000.0) as u64);
    let progress = format!("--progress={}", home.path().join("progress").display());
    let initial = [&["--initial".to_owned(), progress], &file_options[..]].concat();

    let mut loads = Table::new(["database and command", "nodes"], &LOAD_COLUMNS);
    let mut load_all = async || {
        let (_, figures) = load_member(settings, Vec::new(), &initial[1..]).await?;
        loads.enter(ORDINARY, nodes, figures);
        let (member, figures) = load_member(settings, Vec::new(), &initial).await?;
        loads.enter(FIRST, nodes, figures);
        let neo4j_home = TempDir::new_in(home.path())?;
        let (neo4j, figures) = load_neo4j(script, neo4j_home.path(), &file_options).await?;
        loads.enter(NEO4J, nodes, figures);
        anyhow::Ok((member, neo4j, neo4j_home))
    };
    for _ in 1..settings.rounds {
        load_all().await?;
    }
    // The databases of the last round answer the reads.
    let (member, _neo4j, _neo4j_home) = load_all().await?;
    eprintln!("{}", loads.text());

    let (neo4j, usual) = (format!("{NEO4J_IP}:7687"), member.bolt_address(0)?);
    time_reads(&files, "0", &[&neo4j, &usual]).await?;
    let filled_mib = member.metric("kotoba_node_cache_bytes").await? / MIB;
    // The node cache takes three quarters of the setting.
    let setting_mib = (filled_mib / 5.0 / 0.75).ceil();
    let (starved, _) = load_member(settings, vec![format!("--state-cache-mib={setting_mib}")], &initial).await?;
    let timings = time_reads(&files, "1000", &[&neo4j, &usual, &starved.bolt_address(0)?]).await?;

    let about = "Each database loads a graph like that of the section Cypher beside Neo4j from CSV, and then builds its \
                 indexes. Disk space is that of the state files or the store files, without logs, once it no longer changes. A \
                 restart lasts from the request to stop until the database serves again.";
    let about_reads = format!(
        "The reads of that section fill {filled_mib:.0} MiB of a member's node cache. Another member has \
         `storage.state_cache_mib = {setting_mib}`, which gives its node cache a fifth of that. Neo4j's page cache holds its \
         whole store. Each round has other parameters, and the kernel may cache all files."
    );
    let disk = |name| Some(loads.value(name, nodes, DISK)? / loads.value(NEO4J, nodes, DISK)?);
    Ok(Report::new(TITLE, about)
        .table(&loads)
        .heading("Reads with a small cache", &about_reads)
        .table(&classes(&timings))
        .goal("disk after a first load, relative to Neo4j", AtMost(0.8), disk(FIRST))
        .goal(
            "disk after an ordinary load, relative to Neo4j",
            AtMost(1.5),
            disk(ORDINARY),
        )
        .goal(
            "geometric mean of the reads with a fifth of their cache, relative to Neo4j",
            AtMost(1.0),
            Some(timings.mean_ratio(2)),
        ))
}

fn classes(timings: &Timings) -> Table {
    let columns = &["Neo4j ms", "default cache, ratio", "small cache, ratio"];
    let mut table = Table::new(["class", "statements"], columns);
    for (class, statements) in timings.class_sizes() {
        let [neo4j, usual, small] = [0, 1, 2].map(|database| timings.mean_time(class, database..database + 1));
        table.enter(class, statements, [neo4j, usual / neo4j, small / neo4j]);
    }
    table
}

async fn time_reads(files: &str, first_binding: &str, addresses: &[&str]) -> Result<Timings> {
    let measure = ["bench/src/workload/measure.py", "no LDBC folder", files];
    let options = [
        "--only",
        READS,
        "--warm-up-ms",
        "500",
        "--new-parameters",
        "--first-binding",
        first_binding,
    ];
    Timings::parse(&python(&[&measure, addresses, &options].concat()).await?)
}
