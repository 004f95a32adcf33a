//! One loaded cluster grows from three members to five and to nine, beside one that stays at three.

use std::ops::Range;
use std::time::Duration;

use anyhow::Result;
use tempfile::TempDir;

use super::mix::{self, Load, Mix};
use super::timings::Timings;
use super::{GENERATOR, READS, ldbc_folder, loaded_members, python, writes};
use crate::bolt::Bolt;
use crate::goals::Bound::{AtLeast, AtMost};
use crate::members::Members;
use crate::plot::Plot;
use crate::report::Report;
use crate::settings::Settings;
use crate::table::Table;

const TITLE: &str = "By the number of members";
const DELAY: Duration = Duration::from_millis(1);
/// The graph is so many times smaller than that of the comparison with Neo4j, because six clusters load it.
pub(super) const SMALLER: f64 = 5.0;
/// The generator needs enough users to find typical ones.
pub(super) const LEAST_SCALE: f64 = 0.05;
pub(super) const RELATIVE: &str = "capacity, relative to three members";
const CACHED: &str = "five members, ratio";
const UNCACHED: &str = "five members without the cache, ratio";
const MEAN: &str = "**geometric mean**";

/// Each load has the clients of one member, and may have a goal for its capacity on five members.
const LOADS: [(&str, Load, Option<f64>); 5] = [
    ("short reads", mix::SHORT_READS, Some(1.5)),
    ("10 % writes", mix::MIX, Some(1.35)),
    ("updates of one node", writes::load(32, &[(100, mix::SET)]), Some(1.1)),
    ("new relationships", writes::load(32, &[(100, RELATE)]), None),
    ("imports", writes::load(3, &[(100, writes::IMPORT)]), None),
];
/// The capacity on nine members should be so many times that on five.
const GAIN_OF_NINE: f64 = 1.3;

const RELATE: &str = "MATCH (u:User {id: $user}), (v:User {id: $user / 2}) CREATE (u)-[:LIKES]->(v)";
const CONSTRAINTS_OF_IMPORTS: [&str; 2] = [
    "CREATE CONSTRAINT IF NOT EXISTS FOR (n:Person) REQUIRE n.id IS UNIQUE",
    "CREATE CONSTRAINT IF NOT EXISTS FOR (n:City) REQUIRE n.id IS UNIQUE",
];
/// These read everything that the short reads may need.
pub(super) const WARM_UP: [&str; 2] = [
    "MATCH (a:User) WITH a.id AS id MATCH (u:User {id: id})-[k:FRIEND]-() RETURN count(DISTINCT k.since)",
    "MATCH (u:User)-[:WROTE]->(s) RETURN count(DISTINCT s.created)",
];

struct Figures {
    reads: Table,
    /// These are the geometric mean with the cache, its worst class, and the geometric mean without it.
    read_ratios: [Option<f64>; 3],
    capacities: Table,
}

pub async fn measure(settings: &Settings) -> Result<Report> {
    let home = TempDir::new_in(&settings.data_dir)?;
    let files = home.path().join("import").display().to_string();
    let scale = LEAST_SCALE.max(settings.sizes.workload_percent as f64 / 100.0 / SMALLER);
    python(&[GENERATOR, &files, "--scale", &scale.to_string()]).await?;
    let near = grow(settings, &files, &[5, 9]).await?;
    let delayed = Settings {
        delay: settings.delay + DELAY,
        ..settings.clone()
    };
    Ok(report(scale, &near, &grow(&delayed, &files, &[5]).await?))
}

async fn grow(settings: &Settings, files: &str, sizes: &[usize]) -> Result<Figures> {
    let three = loaded_members(settings, 3, Vec::new(), files).await?;
    let mut grown = loaded_members(settings, 3, Vec::new(), files).await?;
    let mut uncached = loaded_members(settings, 3, vec!["--remote-cache=false".to_owned()], files).await?;
    uncached.grow_to(sizes[0], settings.delay).await?;
    grown.grow_to(sizes[0], settings.delay).await?;
    // The reads come first, because the loads change each graph in another way.
    let (reads, read_ratios) = time_reads(settings, files, [&three, &grown, &uncached]).await?;
    eprintln!("{}", reads.text());
    drop(uncached);

    let columns = &[RELATIVE, "capacity per second", mix::RATE, "CPU µs"];
    let mut capacities = Table::new(["load", "members"], columns);
    for size in sizes {
        grown.grow_to(*size, settings.delay).await?;
        measure_capacities(settings, [&three, &grown], &mut capacities).await?;
    }
    Ok(Figures {
        reads,
        read_ratios,
        capacities,
    })
}

async fn time_reads(settings: &Settings, files: &str, clusters: [&Members; 3]) -> Result<(Table, [Option<f64>; 3])> {
    let mut addresses = Vec::new();
    let mut positions = Vec::<Range<usize>>::new();
    for cluster in clusters {
        let first = addresses.len();
        addresses.extend(cluster.bolt_addresses()?);
        positions.push(first..addresses.len());
    }
    let (ldbc, rounds) = (ldbc_folder(), settings.rounds.min(10).to_string());
    let mut command = vec!["bench/src/workload/measure.py", &ldbc, files];
    command.extend(addresses.iter().map(String::as_str));
    command.extend(["--only", READS, "--warm-up-ms", "0", "--rounds", &rounds]);
    let timings = Timings::parse(&python(&command).await?)?;

    let mut table = Table::new(["class", "statements"], &["three members ms", CACHED, UNCACHED]);
    let (mut worst, mut products, mut classes, mut all_statements) = (0.0_f64, [1.0, 1.0], 0, 0);
    for (class, statements) in timings.class_sizes() {
        let [three, cached, uncached] = [0, 1, 2].map(|cluster| timings.mean_time(class, positions[cluster].clone()));
        table.enter(class, statements, [three, cached / three, uncached / three]);
        worst = worst.max(cached / three);
        products = [products[0] * cached / three, products[1] * uncached / three];
        classes += 1;
        all_statements += statements;
    }
    let [cached, uncached] = products.map(|product| product.powf(1.0 / f64::from(classes)));
    table.enter(MEAN, all_statements, [f64::NAN, cached, uncached]);
    Ok((table, [cached, worst, uncached].map(Some)))
}

async fn measure_capacities(settings: &Settings, clusters: [&Members; 2], table: &mut Table) -> Result<()> {
    for cluster in clusters {
        for address in cluster.bolt_addresses()? {
            let mut bolt = Bolt::connect(&address).await?;
            for statement in CONSTRAINTS_OF_IMPORTS.into_iter().chain(WARM_UP) {
                bolt.rows(statement, "user", 0.into()).await?;
            }
        }
    }
    for (name, load, _) in LOADS {
        let mut mixes = Vec::new();
        for cluster in clusters {
            let clients = load.clients * cluster.processes.len() as u16;
            mixes.push(Mix::connect(&cluster.bolt_addresses()?, Load { clients, ..load }).await?);
        }
        for _ in 0..settings.rounds {
            let mut of_three = None;
            for (cluster, mix) in clusters.iter().zip(&mixes) {
                let (capacity, [rate, _, _, cpu_us]) = mix.capacity(&cluster.processes, settings).await?;
                let values = [capacity / *of_three.get_or_insert(capacity), capacity, rate, cpu_us];
                eprintln!("  {name}, {} members: {values:.2?}", cluster.processes.len());
                table.enter(name, cluster.processes.len() as u64, values);
            }
        }
    }
    Ok(())
}

fn report(scale: f64, near: &Figures, delayed: &Figures) -> Report {
    let about = format!(
        "Three clusters of three members load a graph like that of the section Cypher beside Neo4j, with {:.0} nodes. One stays as it \
         is. One grows to five members and then to nine. The third grows to five with `queries.remote_cache` turned off. Each \
         partition has three copies. One client runs the reads on every member in turn, and all answers must be equal. A time \
         is the mean over the members of a cluster. A ratio above 1 means that five members are slower than three.",
        scale * 200_000.0
    );
    let about_capacity = "All members share one machine, so more of them cannot reach a higher rate here. *Capacity* is an \
        **estimate** of the rate with one processor for each member. It is the inverse of the processor time that the busiest \
        member needs for one statement. It leaves out the limits of disks and networks. Each member has 32 clients, or 3 for \
        imports. The caches are warm. The loads are those of the section Writes beside Neo4j. CPU time is that of all members \
        for one statement.";
    let mut lines = near.capacities.lines(RELATIVE);
    lines.retain(|name, _| LOADS.iter().any(|(own, _, goal)| own == name && goal.is_some()));
    let [cached, worst, uncached] = near.read_ratios;
    let mut report = Report::new(TITLE, &about)
        .table(&near.reads)
        .heading("Estimated capacity", about_capacity)
        .table(&near.capacities)
        .plot(Plot {
            name: "capacity".to_owned(),
            title: "estimated capacity by the number of members".to_owned(),
            x: "members",
            y: RELATIVE,
            lines,
        })
        .heading(
            "With 1 ms between members",
            "This repeats the measurement with 1 ms added to each round trip.",
        )
        .table(&delayed.reads)
        .table(&delayed.capacities)
        .goal(
            "time of cached reads on five members, relative to three",
            AtMost(1.5),
            cached,
        )
        .goal("the same for their worst class", AtMost(2.5), worst)
        .goal(
            "time of reads on five members without the cache, relative to three",
            AtMost(2.0),
            uncached,
        );
    for (name, _, goal) in LOADS {
        let Some(goal) = goal else { continue };
        let [five, nine] = [5, 9].map(|members| near.capacities.value(name, members, RELATIVE));
        let of_five = format!("estimated capacity for {name} on five members, relative to three");
        let of_nine = format!("estimated capacity for {name} on nine members, relative to five");
        let gain = nine.zip(five).map(|(nine, five)| nine / five);
        report = report
            .goal(&of_five, AtLeast(goal), five)
            .goal(&of_nine, AtLeast(GAIN_OF_NINE), gain);
    }
    report
}
