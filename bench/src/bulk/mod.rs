//! A large graph is loaded and a tenth of it deleted, by the command line: how fast, and what other clients notice of it.

mod files;
mod postgres;
mod run;

use anyhow::{Context, Result};
use tempfile::TempDir;

use self::run::{BYSTANDER_PER_S, RETENTION_S, Run};
use crate::goals::Bound::{AtLeast, AtMost};
use crate::peer::postgres::Server;
use crate::report::Report;
use crate::settings::Settings;
use crate::table::Table;

const OURS: &str = "KotobaDB, three copies";
const RELATIONSHIPS: &str = "relationships a second";
const LAST_TENTH: &str = "their last tenth, of the first";
const ELECTIONS: &str = "elections";
const P99: &str = "p99 of other clients, ms";
const LEFT: &str = "of that before";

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
        rates: Table::new(["peer", "nodes"], &["nodes a second", RELATIONSHIPS, LAST_TENTH]),
        steps: Table::new(
            ["step", "nodes"],
            &["relationships", "seconds", ELECTIONS, P99, "longest, ms"],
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
        if let Some(programs) = &settings.programs.postgres {
            let server = Server::start(programs, settings).await?;
            let [of_nodes, of_relationships] = postgres::copy(&server, folder.path(), graph).await?;
            tables.rates.enter(
                "PostgreSQL's COPY, one copy",
                nodes,
                [of_nodes, of_relationships, f64::NAN],
            );
        }
    }
    Ok(report(&tables, nodes))
}

fn report(Tables { rates, steps, disk }: &Tables, nodes: u64) -> Report {
    let about = format!(
        "`kotoba load` with its defaults, of nodes and twice as many relationships in no order, whose targets follow a power law; \
         then `kotoba node delete --detach`. The rate of relationships includes their sorting, that of their first tenth does not. Three members keep old versions for \
         {RETENTION_S} s, so that the space of what is deleted comes back within the run. Other clients send {BYSTANDER_PER_S} \
         creates, edges, updates of two nodes and walks a second each, timed from when they were due. PostgreSQL has indexes on \
         ids, label and both directions, and foreign keys for both ends."
    );
    Report::new("A large graph", &about)
        .table(rates)
        .table(steps)
        .table(disk)
        .goal(
            "relationships a second of a large load",
            AtLeast(14_000.0),
            rates.value(OURS, nodes, RELATIONSHIPS),
        )
        .goal(
            "last tenth of its relationships, of the first",
            AtLeast(0.7),
            rates.value(OURS, nodes, LAST_TENTH),
        )
        .goal(
            "p99 of other clients beside it, in ms",
            AtMost(100.0),
            steps.value(run::LOAD, nodes, P99),
        )
        .require(
            "elections during a large load or deletion",
            AtMost(0.0),
            steps.largest(nodes, ELECTIONS),
        )
        .require(
            "state after a tenth of the nodes is deleted, of that before",
            AtMost(run::LEFT_OF_STATE),
            disk.largest(nodes, LEFT),
        )
}
