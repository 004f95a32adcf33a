//! What writes cost after a cluster has grown to five members, has kept one partition there, or has shrunk to three again.

use std::time::Instant;

use anyhow::Result;

use super::mix::{self, Load};
use super::writes::{Database, LOADS};
use crate::goals::Bound::AtMost;
use crate::members::{DEFAULT_PARTITIONS, Members};
use crate::report::Report;
use crate::settings::Settings;
use crate::table::Table;

const ABOUT: &str = "Four clusters of three members load the graph of the section Writes beside Neo4j. The first stays as it is, \
    and the second grows to five members. The third grows to five after `kotoba scale --partitions 1`. The fourth grows to five and \
    shrinks to three, which merges its partitions into one. They then take turns with the loads of that section. The clients use \
    the members that the routing table names for writes. CPU time is that of all members for one statement.";

const THREE: &str = "1. three members";
const FIVE: &str = "2. five members";
const PINNED: &str = "3. five members, one partition";
const RETURNED: &str = "4. three members after five";
const CPU: &str = "CPU µs";
const RELATIVE: &str = "CPU, relative to three members";

/// Each of these positions in [`LOADS`] comes with its goal on five members.
const MEASURED: [(usize, f64); 3] = [(2, 3.5), (3, 5.5), (4, 4.0)];
const GOAL_OF_PINNED: f64 = 1.4;
const GOAL_OF_RETURNED: f64 = 1.1;

pub async fn measure(settings: &Settings) -> Result<Report> {
    let three = filled(settings, THREE).await?;
    let mut five = filled(settings, FIVE).await?;
    five.grow_to(5, settings.delay).await?;

    let mut pinned = filled(settings, PINNED).await?;
    pinned.kotoba(&["scale", "--partitions", "1"]).await?;
    pinned.grow_to(5, settings.delay).await?;

    let mut returned = filled(settings, RETURNED).await?;
    returned.grow_to(5, settings.delay).await?;
    let began = Instant::now();
    returned.drain(4).await?;
    returned.drain(3).await?;
    returned.wait_until_merged().await?;
    eprintln!("  five members became three in {:.0?}", began.elapsed());

    let mut databases = Vec::new();
    for (name, members) in [(THREE, &three), (FIVE, &five), (PINNED, &pinned), (RETURNED, &returned)] {
        members.wait_until_leaders_rest().await?;
        let writers = members.writers().await?;
        databases.push(Database::connect(name, &members.processes, &writers, LOADS.len()).await?);
    }
    let mut costs = Table::new(["load", "clients"], &[mix::RATE, CPU, RELATIVE]);
    for (position, _) in MEASURED {
        let (name, Load { clients, .. }, _) = LOADS[position];
        for _ in 0..settings.rounds {
            let mut of_three = None;
            for database in &databases {
                let [rate, _, _, cpu_us] = database.sample(position, settings).await?;
                let values = [rate, cpu_us, cpu_us / *of_three.get_or_insert(cpu_us)];
                costs.enter(&format!("{name}, {}", database.name), clients.into(), values);
            }
        }
    }
    Ok(report(&costs))
}

async fn filled(settings: &Settings, name: &'static str) -> Result<Members> {
    let flags = vec!["--merge-after-s=5".to_owned()];
    let members = Members::start_all(settings, 3, DEFAULT_PARTITIONS, flags, true).await?;
    members.wait_until_leaders_rest().await?;
    Database::fill(name, &members.processes, &members.writers().await?).await?;
    Ok(members)
}

fn report(costs: &Table) -> Report {
    let mut report = Report::new("Growing and shrinking", ABOUT).table(costs);
    for (position, goal_of_five) in MEASURED {
        let (name, Load { clients, .. }, _) = LOADS[position];
        for (database, how, goal) in [
            (FIVE, "on five members", goal_of_five),
            (PINNED, "on five members with one partition", GOAL_OF_PINNED),
            (RETURNED, "on three members after five", GOAL_OF_RETURNED),
        ] {
            report = report.goal(
                &format!("processor time {how} ({name}), relative to three"),
                AtMost(goal),
                costs.value(&format!("{name}, {database}"), clients.into(), RELATIVE),
            );
        }
    }
    report
}
