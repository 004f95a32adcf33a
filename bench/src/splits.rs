//! How fast partitions are split, and what writers feel of it.

use std::time::{Duration, Instant};

use anyhow::Result;
use kotoba_proto::cluster::Options;
use tokio::time::sleep;

use crate::changes::quantile_ms;
use crate::goals::Bound::{AtLeast, AtMost};
use crate::peer::kotoba::{Cluster, Shape};
use crate::report::Report;
use crate::settings::Settings;
use crate::steady::{Answer, Load, Steady};
use crate::table::Table;

const SHAPE: Shape = Shape {
    members: 3,
    partitions: 4,
    loaded: 200_000,
    value_bytes: 1_024,
};
const SETTLE: Duration = Duration::from_secs(8);
const QUIET: Duration = Duration::from_secs(10);
const RATE: &str = "MiB of values per s";
const LONGEST: &str = "longest ms";
const RELATIVE: &str = "p99 relative to no split";

pub async fn measure(settings: &Settings) -> Result<Report> {
    let mut copying = Table::new(["cluster", "partitions afterwards"], &["duration, s", RATE]);
    let mut writes = Table::new(
        ["load", "partitions afterwards"],
        &["failed", "p99 ms", LONGEST, RELATIVE],
    );
    let (idle, loaded) = (2 * SHAPE.partitions, 4 * SHAPE.partitions);
    for _ in 0..settings.rounds {
        let cluster = Cluster::start(settings, SHAPE).await?;
        sleep(SETTLE).await;
        copying.enter("idle", idle.into(), double(&cluster, idle).await?);
        sleep(SETTLE).await;

        let mut loads = Vec::new();
        for load in Load::all(&cluster.ids).into_iter().filter(Load::is_write) {
            loads.push((load, cluster.members.cluster(0, Options::default())?));
        }
        let steady = Steady::start(loads);
        sleep(QUIET).await;
        let began = steady.now();
        copying.enter("under writers", loaded.into(), double(&cluster, loaded).await?);
        for felt in steady.end().await? {
            let mut answers = felt.answers;
            answers.sort_by_key(Answer::waited);
            let (before, during): (Vec<Answer>, Vec<Answer>) =
                answers.into_iter().partition(|answer| answer.at < began);
            let (failed, p99) = (
                during.iter().filter(|answer| !answer.is_success).count(),
                quantile_ms(&during, 0.99),
            );
            let row = [
                failed as f64,
                p99,
                quantile_ms(&during, 1.0),
                p99 / quantile_ms(&before, 0.99),
            ];
            writes.enter(felt.load.name(), loaded.into(), row);
        }
    }
    let about = format!(
        "Three members hold {} nodes of 1 KiB in {} partitions. `kotoba scale --partitions` doubles them once while the \
         cluster is idle, and once more under writers. Each second the writers send 200 creates, 200 edges and 50 updates of \
         two nodes, whether or not earlier requests were answered.",
        SHAPE.loaded, SHAPE.partitions
    );
    Ok(Report::new("Splits", &about)
        .table(&copying)
        .table(&writes)
        .goal(
            "MiB that a split copies in a second",
            AtLeast(10.0),
            copying.value("idle", idle.into(), RATE),
        )
        .goal(
            "longest wait of a write during splits, in milliseconds",
            AtMost(1_500.0),
            writes.largest(loaded.into(), LONGEST),
        )
        .goal(
            "p99 write latency during splits, relative to none",
            AtMost(3.0),
            writes.largest(loaded.into(), RELATIVE),
        ))
}

async fn double(cluster: &Cluster, partitions: u32) -> Result<[f64; 2]> {
    let began = Instant::now();
    cluster
        .members
        .kotoba(&["scale", "--partitions", &partitions.to_string(), "--wait"])
        .await?;
    let (seconds, mib) = (
        began.elapsed().as_secs_f64(),
        (SHAPE.loaded * SHAPE.value_bytes as u64) >> 20,
    );
    eprintln!("  {partitions} partitions after {seconds:.1} s");
    Ok([seconds, mib as f64 / seconds])
}
