//! Measures KotobaDB and its peers on this machine, one part after the other, and writes down what came out.

mod algorithms;
mod analytics;
mod applications;
mod backups;
mod bars;
mod bolt;
mod bulk;
mod cell;
mod changes;
mod creates;
mod delay;
mod expiry;
mod failover;
mod goals;
mod headlines;
mod idle;
mod interrupt;
mod machine;
mod measure;
mod members;
mod memory_limit;
mod neighbours;
mod neo4j;
mod operation;
mod page;
mod part;
mod peer;
mod plot;
mod process;
mod recovery;
mod regions;
mod report;
mod results;
mod search;
mod settings;
mod splits;
mod steady;
mod stream;
mod table;
mod workload;
mod writers;

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use clap::Parser;
use clap::builder::ArgPredicate::IsPresent;

use crate::machine::Processors;
use crate::operation::Operation;
use crate::part::Part;
use crate::settings::{Programs, Settings, SizeArgs};

const COMMITTED_RESULTS: &str = "bench";

#[derive(Parser, Debug)]
#[command(
    name = "kotoba-bench",
    about = "Measures KotobaDB side by side with its peers, and writes RESULTS.md and the plots"
)]
struct Args {
    /// Measure nothing, and write RESULTS.md again from the stored results
    #[arg(long)]
    page_only: bool,
    /// The binary `kotoba`
    #[arg(long, default_value = "bin/kotoba")]
    kotoba: PathBuf,
    /// The commit from which that binary was built; the results record it
    #[arg(long)]
    commit: Option<String>,
    /// The Cargo profile with which that binary was built; the results record it
    #[arg(long)]
    profile: Option<String>,
    /// The binary `etcd`; without it only KotobaDB is measured
    #[arg(long)]
    etcd: Option<PathBuf>,
    /// A script that runs Neo4j in the foreground, given a folder and a loopback address; without it Neo4j is left out
    #[arg(long)]
    neo4j: Option<PathBuf>,
    /// The folder for the members' data, on the disk that is to be measured
    #[arg(long, default_value = "target/bench")]
    data_dir: PathBuf,
    /// The parts to measure; RESULTS.md keeps the stored results of the others
    #[arg(long, value_delimiter = ',', value_enum, default_values_t = Part::DEFAULT)]
    only: Vec<Part>,
    /// How many times each measurement is repeated
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..=20))]
    rounds: u32,
    /// The length of each sample in seconds; a warm-up of a fifth of that time comes first
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u64).range(1..=600))]
    seconds: u64,
    /// The numbers of clients for the comparison with etcd
    #[arg(long, value_delimiter = ',', default_values_t = [1, 16, 64, 256], value_parser = clap::value_parser!(u16).range(1..=1024))]
    clients: Vec<u16>,
    /// The operations for the comparison with etcd
    #[arg(long, value_delimiter = ',', value_enum, default_values_t = Operation::ALL)]
    operations: Vec<Operation>,
    /// Add this delay to each round trip of members and clients; the results then go to target/delayed
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..=100))]
    delay_ms: Option<u64>,
    #[command(flatten)]
    sizes: SizeArgs,
    /// Where RESULTS.md goes
    #[arg(
        long,
        default_value = COMMITTED_RESULTS,
        default_value_if("delay_ms", IsPresent, "target/delayed")
    )]
    results: PathBuf,
    /// Where the plots go
    #[arg(
        long,
        default_value = "docs/figures",
        default_value_if("delay_ms", IsPresent, "target/delayed")
    )]
    plots: PathBuf,
}

#[tokio::main]
async fn main() -> Result<()> {
    let args = Args::parse();
    tokio::select! {
        done = run(args) => done,
        interrupted = interrupt::heard() => interrupted,
    }
}

/// A part that fails does not keep the others from being measured.
async fn run(args: Args) -> Result<()> {
    if args.page_only {
        return results::write_page(&args.results, &args.plots);
    }
    for part in &args.only {
        ensure!(
            !Part::CHECKS.contains(part) || args.results != Path::new(COMMITTED_RESULTS),
            "the part {part} is not on the committed page: name another folder with --results"
        );
    }
    let settings = Settings {
        programs: Programs {
            kotoba: args.kotoba,
            etcd: args.etcd,
            neo4j: args.neo4j,
        },
        data_dir: args.data_dir,
        rounds: args.rounds,
        duration: Duration::from_secs(args.seconds),
        delay: Duration::from_millis(args.delay_ms.unwrap_or(0)),
        clients: args.clients,
        operations: args.operations,
        cluster_id: "bench",
        sizes: args.sizes.sizes(),
    };
    std::fs::create_dir_all(&settings.data_dir).context("making the data folder")?;
    let mut conditions = machine::describe(&settings)?;
    conditions.profile = args.profile;
    if let Some(commit) = args.commit {
        conditions.kotoba += &format!(" ({commit})");
    }
    let (mut failed, mut missed) = (Vec::new(), Vec::new());
    for part in args.only {
        eprintln!("kotoba-bench: {part}");
        let began = Instant::now();
        let processors = Processors::now()?;
        match part.measure(&settings).await {
            Ok(mut report) => {
                report.conditions = conditions.clone();
                if settings.programs.neo4j.is_some() {
                    report.conditions.neo4j = part.neo4j_version().map(str::to_owned);
                }
                report.conditions.stolen_percent = Processors::now()?.stolen_percent_since(processors);
                results::write(&args.results, &args.plots, part, &report)?;
                missed.extend(report.missed_requirements);
                eprintln!("kotoba-bench: {part} took {} s", began.elapsed().as_secs());
            }
            Err(error) => {
                eprintln!("kotoba-bench: {part}: {error:#}");
                failed.push(part.to_string());
            }
        }
    }
    ensure!(failed.is_empty(), "not measured: {}", failed.join(", "));
    ensure!(missed.is_empty(), "not reached: {}", missed.join("; "));
    Ok(())
}
