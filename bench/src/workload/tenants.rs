//! The estimated capacity for the writes of many small databases, with each placement, on three, five and nine members.

use anyhow::Result;

use super::members::RELATIVE;
use super::mix::{self, Load, Mix};
use super::writes;
use crate::bolt::Bolt;
use crate::goals::Bound::AtLeast;
use crate::members::{DEFAULT_PARTITIONS, Members};
use crate::report::Report;
use crate::settings::Settings;
use crate::table::Table;

const ABOUT: &str = "Two clusters of three members have 64 databases with the placement `together`, and as many with `spread`. Each \
    database has 1,000 users. One cluster stays as it is, and the other grows to five members and then to nine. Each client writes \
    to one database, at a member that its routing table names for writes. There are 32 clients for each member, or 8 for imports. \
    The loads and the estimate of capacity are those of the section By the number of members.";

const DATABASES: usize = 64;
const TOGETHER: &str = "together";
const PLACEMENTS: [&str; 2] = [TOGETHER, "spread"];
/// Each number of members comes with its goal for databases that are placed together.
const SIZES: [(usize, f64); 2] = [(5, 1.3), (9, 2.0)];

const RELATE: &str = "MATCH (u:User {id: $user}), (v:User {id: ($user * 7919 + 1) % 1000}) CREATE (u)-[:LIKES]->(v)";
/// Each load has the clients of one member.
const LOADS: [(&str, Load); 2] = [
    ("new relationships", writes::load(32, &[(100, RELATE)])),
    ("imports", writes::load(8, &[(100, writes::IMPORT)])),
];
const FILL: [&str; 4] = [
    "CREATE CONSTRAINT FOR (n:User) REQUIRE n.id IS UNIQUE",
    "CREATE CONSTRAINT FOR (n:Person) REQUIRE n.id IS UNIQUE",
    "CREATE CONSTRAINT FOR (n:City) REQUIRE n.id IS UNIQUE",
    "UNWIND range(0, 999) AS id CREATE (:User {id: id})",
];

pub async fn measure(settings: &Settings) -> Result<Report> {
    let three = filled(settings).await?;
    let mut grown = filled(settings).await?;
    let columns = &[RELATIVE, "capacity per second", mix::RATE, "CPU µs"];
    let mut table = Table::new(["load", "members"], columns);
    for (size, _) in SIZES {
        grown.grow_to(size, settings.delay).await?;
        for placement in PLACEMENTS {
            measure_capacities(settings, [&three, &grown], placement, &mut table).await?;
        }
    }
    let mut report = Report::new("Writes of many databases", ABOUT).table(&table);
    for (name, _) in LOADS {
        for (size, goal) in SIZES {
            report = report.goal(
                &format!("estimated capacity for {name} in placed databases on {size} members, relative to three"),
                AtLeast(goal),
                table.value(&format!("{name}, {TOGETHER}"), size as u64, RELATIVE),
            );
        }
    }
    Ok(report)
}

fn names(placement: &str) -> impl Iterator<Item = String> + Clone {
    (0..DATABASES).map(move |number| format!("{placement}{number}"))
}

async fn filled(settings: &Settings) -> Result<Members> {
    let members = Members::start_with_bolt(settings, 3, DEFAULT_PARTITIONS).await?;
    members.wait_until_leaders_rest().await?;
    let mut bolt = Bolt::connect(&members.writers().await?[0]).await?;
    for placement in PLACEMENTS {
        for name in names(placement) {
            let creation = format!("CREATE DATABASE {name} OPTIONS {{placement: $placement}}");
            bolt.rows(&creation, "placement", placement.into()).await?;
            for statement in FILL {
                bolt.rows(&format!("USE {name} {statement}"), "user", 0.into()).await?;
            }
        }
    }
    Ok(members)
}

async fn measure_capacities(
    settings: &Settings,
    clusters: [&Members; 2],
    placement: &str,
    table: &mut Table,
) -> Result<()> {
    for (name, load) in LOADS {
        let mut mixes = Vec::new();
        for cluster in clusters {
            let clients = load.clients * cluster.processes.len() as u16;
            let router = &cluster.bolt_addresses()?[0];
            mixes.push(Mix::connect_routed(router, names(placement), Load { clients, ..load }).await?);
        }
        for _ in 0..settings.rounds {
            let mut of_three = None;
            for (cluster, mix) in clusters.iter().zip(&mixes) {
                let (capacity, [rate, _, _, cpu_us]) = mix.capacity(&cluster.processes, settings).await?;
                let values = [capacity / *of_three.get_or_insert(capacity), capacity, rate, cpu_us];
                let (row, size) = (format!("{name}, {placement}"), cluster.processes.len());
                eprintln!("  {row}, {size} members: {values:.2?}");
                table.enter(&row, size as u64, values);
            }
        }
    }
    Ok(())
}
