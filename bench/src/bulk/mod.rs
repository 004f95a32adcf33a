//! A large graph is loaded and a tenth of it deleted, by the command line: how fast, and what other clients notice of it.

mod files;
mod run;
mod timeline;

use anyhow::{Context, Result};
use tempfile::TempDir;

use self::run::{BYSTANDER_PER_S, RETENTION_S, Run};
use crate::goals::Bound::{AtLeast, AtMost};
use crate::report::Report;
use crate::settings::Settings;
use crate::table::Table;

const OURS: &str = "KotobaDB, three replicas";
const RELATIONSHIPS: &str = "relationships per second";
const LAST_TENTH: &str = "rate of the last tenth relative to the first";
const ELECTIONS: &str = "elections";
const P99: &str = "p99 of other clients, ms";
const LEFT: &str = "after deletions relative to at rest";

struct Tables {
    rates: Table,
    steps: Table,
    disk: Table,
}

pub async fn measure(settings: &Settings) -> Result<Report> {
    let nodes = settings.sizes.bulk_nodes;
    let folder = TempDir::new_in(&settings.data_dir).context("making a folder for the files")?;
    let graph = tokio::task::block_in_place(|| files::write(folder.path(), nodes)).context("writing the files")?;
    let mut tables = Tables {
        rates: Table::new(["database", "nodes"], &["nodes per second", RELATIONSHIPS, LAST_TENTH]),
        steps: Table::new(
            ["step", "nodes"],
            &[
                "relationships",
                "seconds",
                ELECTIONS,
                P99,
                "longest wait of other clients, ms",
            ],
        ),
        disk: Table::new(
            ["state of a member", "nodes"],
            &["after the load, MiB", "at rest, MiB", "after the deletions, MiB", LEFT],
        ),
    };
    for _ in 0..settings.rounds {
        Run::start(settings, graph, &mut tables)
            .await?
            .all(folder.path())
            .await?;
    }
    Ok(report(&tables, nodes))
}

fn report(Tables { rates, steps, disk }: &Tables, nodes: u64) -> Report {
    let about = format!(
        "`kotoba load` runs with its default options and loads nodes and twice as many relationships into \
         three members. The relationships are in random order, and their targets follow a power law. The \
         overall rate of relationships includes the time to sort them, but the rate of their first tenth does \
         not. Then `kotoba node delete --detach` deletes the node with the most relationships, and after that \
         a tenth of the nodes. The members keep old versions for {RETENTION_S} s, so that the space of \
         deleted data is freed within the run.\n\n\
         During each step, other clients send creates, edges, updates of two nodes and traversals, each at a \
         fixed rate of {BYSTANDER_PER_S} per second."
    );
    Report::new("A large graph", &about)
        .table(rates)
        .table(steps)
        .table(disk)
        .goal(
            "relationships per second in a large load",
            AtLeast(14_000.0),
            rates.value(OURS, nodes, RELATIONSHIPS),
        )
        .goal(
            "rate of the last tenth of the relationships, relative to the first tenth",
            AtLeast(0.7),
            rates.value(OURS, nodes, LAST_TENTH),
        )
        .goal(
            "p99 latency of other clients during a large load, in ms",
            AtMost(100.0),
            steps.value(run::LOAD, nodes, P99),
        )
        .require(
            "elections during a large load or deletion",
            AtMost(0.0),
            steps.largest(nodes, ELECTIONS),
        )
        .require(
            "size of the state after deleting a tenth of the nodes, relative to before",
            AtMost(run::LEFT_OF_STATE),
            disk.largest(nodes, LEFT),
        )
}
