//! The statements of `bench/workload` and the LDBC reads on Neo4j, on one member and on three.

pub mod beyond_memory;
pub mod copies;
pub mod first_load;
pub mod loaders;
pub mod members;
mod mix;
pub mod restart;
pub mod scaling;
pub mod stored;
pub mod tenants;
mod timings;
pub mod writes;

use std::path::Path;
use std::process::Stdio;

use anyhow::{Context, Result, ensure};
use tempfile::TempDir;
use tokio::process::Command;

use self::mix::Mix;
use self::timings::{ONE, THREE, Timings};
use crate::goals::Bound::{AtLeast, AtMost};
use crate::members::{DEFAULT_PARTITIONS, Members};
use crate::neo4j::{self, NEO4J_IP};
use crate::report::Report;
use crate::settings::Settings;
use crate::table::Table;

const TITLE: &str = "Cypher beside Neo4j";
pub const GENERATOR: &str = "bench/workload/generate.py";
/// So many of the first goals are repeated among the headlines.
pub const HEADLINE_GOALS: usize = 6;
const NAMES: [&str; 3] = ["Neo4j", "one member", "three members"];
/// Neo4j reaches its rate only after so many samples.
const WARM_UP_SAMPLES: u32 = 4;
const READS: &str = "^(?!write|fresh|large|grid|slow)";

pub async fn measure(settings: &Settings) -> Result<Report> {
    let Some(script) = &settings.programs.neo4j else {
        return Ok(Report::new(
            TITLE,
            "This part was skipped, because Neo4j needs Java 21 and Maven.",
        ));
    };
    let home = TempDir::new_in(&settings.data_dir)?;
    let files = home.path().join("import").display().to_string();
    let scale = settings.sizes.workload_percent as f64 / 100.0;
    python(&[GENERATOR, &files, "--scale", &scale.to_string()]).await?;

    let neo4j_process = [neo4j::start_with_2_gib(script, home.path()).await?];
    let neo4j = format!("{NEO4J_IP}:7687");
    let load_neo4j = async { python(&["bench/src/workload/load.py", &ldbc_folder(), &files, &neo4j]).await };
    let (_, one) = tokio::try_join!(load_neo4j, loaded_members(settings, 1, Vec::new(), &files))?;
    let three = loaded_members(settings, 3, Vec::new(), &files).await?;

    let addresses = [neo4j.clone(), one.bolt_address(0)?, three.bolt_address(1)?];
    for address in &addresses {
        python(&["bench/src/workload/schema.py", address, "--shapes"]).await?;
    }
    let rounds = settings.rounds.clamp(3, 10).to_string();
    // Each pass begins at another line of the parameters.
    let run = async |first_binding: &str, only: &str, options: &[&str]| {
        let command = [
            "bench/src/workload/measure.py",
            &ldbc_folder(),
            &files,
            &addresses[0],
            &addresses[1],
            &addresses[2],
            "--rounds",
            &rounds,
            "--shapes",
            "--new-parameters",
            "--first-binding",
            first_binding,
            "--only",
            only,
        ];
        Timings::parse(&python(&[&command, options].concat()).await?)
    };
    eprintln!("  warming up Neo4j");
    run("0", READS, &["--transactions", "--rounds", "1"]).await?;
    let quiet = run(
        "400",
        "^(?!large|grid|slow)",
        &["--transactions", "--warm-up-ms", "500"],
    )
    .await?;
    let alone = run("800", READS, &["--warm-up-ms", "0"]).await?;
    let busy = run(
        "1200",
        READS,
        &["--transactions", "--warm-up-ms", "0", "--beside-writer"],
    )
    .await?;
    let hard = run("0", "^(large|grid|slow)", &["--warm-up-ms", "500"]).await?;
    eprintln!("{}", quiet.classes().text());

    // The mix comes last, because it changes each graph in another way.
    let databases = [
        (Mix::connect(&addresses[..1], mix::MIX).await?, &neo4j_process[..]),
        (Mix::connect(&addresses[1..2], mix::MIX).await?, &one.processes[..]),
        (
            Mix::connect(&three.writers().await?, mix::MIX).await?,
            &three.processes[..],
        ),
    ];
    for _ in 0..WARM_UP_SAMPLES {
        databases[0].0.sample(&neo4j_process, settings).await?;
    }
    let mut rates = Mix::table();
    for _ in 0..settings.rounds {
        for (name, (mix, processes)) in NAMES.iter().zip(&databases) {
            rates.enter(name, mix::CLIENTS.into(), mix.sample(processes, settings).await?);
        }
    }
    eprintln!("{}", rates.text());
    Ok(report(scale, [&quiet, &alone, &busy, &hard], &rates))
}

fn report(scale: f64, [quiet, alone, busy, hard]: [&Timings; 4], rates: &Table) -> Report {
    let [neo4j_rate, rate_of_one, rate_of_three] = NAMES.map(|name| rates.value(name, mix::CLIENTS.into(), mix::RATE));
    let ldbc = if Path::new(&ldbc_folder()).join("answers").exists() {
        "They also hold the mini data set of LDBC SNB. These are not LDBC Benchmark Results."
    } else {
        "The LDBC data set was not found, so its two classes of statements are left out."
    };
    let about = format!(
        "Neo4j 2026.08 Community, one member and three members hold the same social graph of {:.0} nodes and ten times as \
         many relationships. {ldbc} Each server has 2 GiB, and Neo4j uses G1 and Cypher 5. One client runs each statement on \
         the three databases in turns, after a warm-up, and every answer must equal Neo4j's. A statement runs in a \
         transaction that may write, as a driver's default call does, and each round has other parameters. A time runs from \
         the first byte sent to the reply to the commit, and is the median of the rounds. A class has the geometric mean of \
         its statements. A ratio below 1 means that KotobaDB is faster.",
        scale * 200_000.0
    );
    let extremes = [(ONE, "one member"), (THREE, "three members")].map(|(database, name)| {
        let (worst, ratio) = quiet.worst_read(database).unwrap_or_default();
        let median = quiet.median_ratio(database);
        format!("On {name}, the median statement has a ratio of {median:.2}, and the worst read is `{worst}` with {ratio:.2}.")
    });
    let texts = "`statements.toml` and `shapes.toml` in `bench/workload` have the texts, and `results/workload.json` has the \
                 time of each statement. That file also has the classes `grid` and `large`, whose statements need a good plan or \
                 much memory. `bench/src/workload/measure.py` has their texts. Neither they nor the class `slow`, whose \
                 statements each need a rule of their own, are part of the means.";
    let worst_read = |database| Some(quiet.worst_read(database)?.1);
    Report::new(TITLE, &about)
        .table(&quiet.classes())
        .heading("Statements", &format!("{texts} {}", extremes.join(" ")))
        .samples_of(&quiet.statements())
        .samples_of(&hard.statements())
        .heading(
            "Outside a transaction",
            "Each read commits by itself, in one round trip.",
        )
        .table(&alone.classes())
        .heading(
            "Beside a writer",
            "Another client updates a user every 5 ms on each cluster, but not on Neo4j.",
        )
        .table(&busy.classes())
        .heading("Many clients", mix::ABOUT)
        .table(rates)
        .goal(
            "geometric mean of all classes on one member, relative to Neo4j",
            AtMost(0.4),
            Some(quiet.mean_ratio(ONE)),
        )
        .goal(
            "geometric mean of all classes on three members, relative to Neo4j",
            AtMost(0.5),
            Some(quiet.mean_ratio(THREE)),
        )
        .goal(
            "worst read on one member, relative to Neo4j",
            AtMost(3.0),
            worst_read(ONE),
        )
        .goal(
            "worst read on three members, relative to Neo4j",
            AtMost(2.0),
            worst_read(THREE),
        )
        .goal(
            "rate of 32 clients with 10 % writes on one member, relative to Neo4j",
            AtLeast(1.0),
            rate_of_one.zip(neo4j_rate).map(|(own, other)| own / other),
        )
        .goal(
            "rate of 32 clients with 10 % writes on three members, relative to Neo4j",
            AtLeast(1.0),
            rate_of_three.zip(neo4j_rate).map(|(own, other)| own / other),
        )
        .goal(
            "worst statement of the class `access` on one member, relative to Neo4j",
            AtMost(2.0),
            quiet.worst_ratio_in("access", ONE),
        )
        .goal(
            "reads of 2 ms or more in a transaction, relative to the same outside one (one member)",
            AtMost(1.2),
            Some(quiet.relative_to(alone, 2.0)),
        )
        .goal(
            "reads on three members, relative to 1.2 times one member plus 0.4 ms (worst class)",
            AtMost(1.0),
            quiet.cost_of_replicas(),
        )
        .goal(
            "reads on three members beside a writer, relative to the same bound",
            AtMost(1.0),
            busy.cost_of_replicas(),
        )
        .goal(
            "slowest path statement on the grid on three members, in ms",
            AtMost(100.0),
            hard.slowest("grid", THREE),
        )
        .goal(
            "worst statement of the class `slow` on one member, relative to Neo4j",
            AtMost(2.0),
            hard.worst_ratio_in("slow", ONE),
        )
}

async fn loaded_members(settings: &Settings, count: usize, flags: Vec<String>, files: &str) -> Result<Members> {
    eprintln!("  loading the graph into {count} of KotobaDB's members");
    let members = Members::start_all(settings, count, DEFAULT_PARTITIONS, flags, true).await?;
    let binary = settings.programs.kotoba.display().to_string();
    python(&[
        "bench/src/workload/load.py",
        &ldbc_folder(),
        files,
        &members.bolt_address(0)?,
        &binary,
        &members.addresses().join(","),
    ])
    .await?;
    Ok(members)
}

/// The LDBC data set is not in the repository. If this folder does not exist, its statements are left out.
fn ldbc_folder() -> String {
    let shared = std::env::var("KOTOBA_SHARED").unwrap_or_else(|_| "../shared".to_owned());
    format!("{shared}/ldbc-mini")
}

pub async fn python(arguments: &[&str]) -> Result<String> {
    let child = Command::new("python3")
        .arg("-B")
        .args(arguments)
        .stdout(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .context("starting python3")?;
    let output = child.wait_with_output().await?;
    ensure!(output.status.success(), "{} has failed", arguments[0]);
    Ok(String::from_utf8(output.stdout)?)
}
