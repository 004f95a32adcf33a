//! Two ways to add members that each hold the whole graph: more copies, and read replicas.

use anyhow::Result;
use tempfile::TempDir;

use super::members::{LEAST_SCALE, RELATIVE, SMALLER, WARM_UP};
use super::mix::{self, Load, Mix};
use super::{GENERATOR, loaded_members, python, writes};
use crate::bolt::Bolt;
use crate::members::Members;
use crate::report::Report;
use crate::settings::Settings;
use crate::table::Table;

const TITLE: &str = "More copies and read replicas";
const LOADS: [(&str, Load); 3] = [
    ("short reads", mix::SHORT_READS),
    ("10 % writes", mix::MIX),
    ("updates of one node", writes::load(32, &[(100, mix::SET)])),
];

/// A cluster, and the consistency level of its clients.
type Layout<'a> = (&'static str, &'a Members, &'static str);

pub async fn measure(settings: &Settings) -> Result<Report> {
    let home = TempDir::new_in(&settings.data_dir)?;
    let files = home.path().join("import").display().to_string();
    let scale = LEAST_SCALE.max(settings.sizes.workload_percent as f64 / 100.0 / SMALLER);
    python(&[GENERATOR, &files, "--scale", &scale.to_string()]).await?;

    let three = loaded_members(settings, 3, Vec::new(), &files).await?;
    let mut copied = loaded_members(settings, 3, Vec::new(), &files).await?;
    copied.grow_to(5, settings.delay).await?;
    copied.kotoba(&["scale", "--replication-factor", "5", "--wait"]).await?;
    copied.wait_until_leaders_rest().await?;
    let mut extended = loaded_members(settings, 3, Vec::new(), &files).await?;
    for _ in 0..2 {
        extended.add_read_replica(settings.delay).await?;
    }
    let layouts = [
        ("three copies, Strong", &three, "strong"),
        ("five copies, Strong", &copied, "strong"),
        ("three copies, Eventual", &three, "eventual"),
        ("three copies and two read replicas, Eventual", &extended, "eventual"),
    ];
    let table = measure_capacities(settings, &layouts).await?;

    let about = format!(
        "Three clusters of three members load a graph of {:.0} nodes. One stays as it is. One grows to five members, and then \
         raises its replication factor to five. The third gets two read replicas. Every member has 32 clients, whose reads have \
         the consistency level that the row names. Capacity is an **estimate**, as in the previous section.",
        scale * 200_000.0
    );
    Ok(Report::new(TITLE, &about).table(&table))
}

/// Capacities are relative to that of the first layout in the same round.
async fn measure_capacities(settings: &Settings, layouts: &[Layout<'_>]) -> Result<Table> {
    for (_, cluster, level) in layouts {
        for address in cluster.bolt_addresses()? {
            let mut bolt = Bolt::connect(&address).await?;
            for statement in WARM_UP {
                bolt.read_at_level(level, statement, "user", 0.into()).await?;
            }
        }
    }
    let mut table = Table::new(
        ["load and cluster", "members"],
        &[RELATIVE, "capacity per second", "CPU µs"],
    );
    for (load_name, load) in LOADS {
        let mut mixes = Vec::new();
        for (_, cluster, level) in layouts {
            let load = Load {
                clients: load.clients * cluster.processes.len() as u16,
                ..load
            };
            mixes.push(Mix::connect_at_level(&cluster.bolt_addresses()?, load, Some(level)).await?);
        }
        for _ in 0..settings.rounds {
            let mut of_first = None;
            for ((name, cluster, _), mix) in layouts.iter().zip(&mixes) {
                let (capacity, [.., cpu_us]) = mix.capacity(&cluster.processes, settings).await?;
                let values = [capacity / *of_first.get_or_insert(capacity), capacity, cpu_us];
                eprintln!("  {load_name}, {name}: {values:.2?}");
                table.enter(&format!("{load_name}: {name}"), cluster.processes.len() as u64, values);
            }
        }
    }
    Ok(table)
}
