//! Statements on data that is not at hand: a graph that is larger than the cache, and partitions on other members.

use anyhow::{Context, Result, ensure};
use tempfile::TempDir;

use super::timings::Timings;
use super::{GENERATOR, ldbc_folder, loaded_members, python};
use crate::cypher::clients::Bolt;
use crate::goals::Bound::AtMost;
use crate::members::{DEFAULT_PARTITIONS, Members};
use crate::report::Report;
use crate::settings::Settings;
use crate::table::Table;

const TITLE: &str = "Large graphs";
const GROWTH: f64 = 5.0;
/// The smallest cache that can be set holds next to nothing.
const NO_CACHE_MIB: u32 = 1;
const SMALL_CACHE_MIB: u32 = 128;
const SCANNING_MEMBERS: usize = 6;
const TEXT_BYTES: i64 = 200;
const NODES_AT_ONCE: i64 = 2_000;

pub async fn measure(settings: &Settings) -> Result<Report> {
    let scale = settings.sizes.workload_percent as f64 / 100.0;
    let nodes = (scale * 200_000.0) as i64;
    let sent_bytes = bytes_sent_by_scan(settings, nodes).await?;
    let usual = time_statements(settings, scale, NO_CACHE_MIB).await?;
    let large = time_statements(settings, GROWTH * scale, SMALL_CACHE_MIB).await?;

    let mut table = Table::new(["statement", "runs per round"], &["usual size ms", "large ms", "ratio"]);
    let mut worst = None;
    for ((name, runs, usual), (_, _, large)) in usual.of_first_database().zip(large.of_first_database()) {
        table.enter(&name, runs, [usual, large, large / usual]);
        worst = Some(f64::max(worst.unwrap_or(0.0), large / usual));
    }
    let about = format!(
        "One member runs the statements of the section Cypher beside Neo4j twice. First it has that graph and a cache of \
         {NO_CACHE_MIB} MiB. Then it has a graph of {GROWTH} times the size and a cache of {SMALL_CACHE_MIB} MiB. The kernel \
         may cache the files in both cases."
    );
    let read_bytes = nodes * TEXT_BYTES;
    let about_scan = format!(
        "{SCANNING_MEMBERS} members hold {nodes} nodes with a text of {TEXT_BYTES} bytes each. One statement groups the nodes \
         and sums the lengths of their texts. While it ran, the loopback interface carried {sent_bytes} bytes, including \
         heartbeats. The texts alone have {read_bytes} bytes."
    );
    Ok(Report::new(TITLE, &about)
        .table(&table)
        .heading("A scan on six members", &about_scan)
        .goal(
            "time on a graph of five times the size, relative to the usual size without a cache (worst statement)",
            AtMost(7.0),
            worst,
        )
        .goal(
            "bytes that a scan with an aggregation sends on six members, in % of those that it reads",
            AtMost(1.0),
            Some(100.0 * sent_bytes as f64 / read_bytes as f64),
        ))
}

async fn time_statements(settings: &Settings, scale: f64, cache_mib: u32) -> Result<Timings> {
    let folder = TempDir::new_in(&settings.data_dir)?;
    let files = folder.path().join("import").display().to_string();
    python(&[GENERATOR, &files, "--scale", &scale.to_string()]).await?;
    let flags = vec![format!("--state-cache-mib={cache_mib}")];
    let member = loaded_members(settings, 1, flags, &files).await?;
    let measure = [
        "bench/src/workload/measure.py",
        &ldbc_folder(),
        &files,
        &member.bolt_address(0)?,
    ];
    let options = ["--only", "^(?!large|grid|LDBC)", "--warm-up-ms", "0"];
    Timings::parse(&python(&[measure, options].concat()).await?)
}

async fn bytes_sent_by_scan(settings: &Settings, nodes: i64) -> Result<u64> {
    let members = Members::start_with_bolt(settings, SCANNING_MEMBERS, DEFAULT_PARTITIONS).await?;
    let mut client = Bolt::connect(&members.bolt_address(0)?).await?;
    let text = "x".repeat(TEXT_BYTES as usize);
    // The constraint spreads the nodes over all partitions.
    let constraint = "CREATE CONSTRAINT FOR (n:Page) REQUIRE n.id IS UNIQUE";
    client.statement(constraint, "first", 0.into()).await?;
    let create =
        format!("UNWIND range($first, $first + {NODES_AT_ONCE} - 1) AS i CREATE (:Page {{id: i, text: '{text}'}})");
    for first in (0..nodes).step_by(NODES_AT_ONCE as usize) {
        client.statement(&create, "first", first.into()).await?;
    }
    let scan = "MATCH (n:Page) WITH n.id % $groups AS kind, sum(size(n.text)) AS bytes RETURN sum(bytes)";
    let mut sent_bytes = 0;
    // The first run opens connections and samples statistics.
    for _ in 0..3 {
        let before = loopback_bytes()?;
        let total = client.statement(scan, "groups", 10.into()).await?;
        sent_bytes = loopback_bytes()? - before;
        ensure!(
            total >= Some(nodes * TEXT_BYTES),
            "the scan has summed only {total:?} bytes"
        );
    }
    Ok(sent_bytes)
}

fn loopback_bytes() -> Result<u64> {
    let interfaces = std::fs::read_to_string("/proc/net/dev")?;
    let counters = interfaces
        .lines()
        .find_map(|line| line.trim_start().strip_prefix("lo:"));
    let received = counters.and_then(|counters| counters.split_whitespace().next()?.parse().ok());
    received.context("/proc/net/dev has no loopback interface")
}
