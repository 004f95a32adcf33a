//! What the change stream costs, and how closely a follower keeps up.

use std::process::Stdio;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use kotoba_proto::KotobaCluster;
use tempfile::TempDir;
use tokio::process::{Child, Command};
use tokio::time::sleep;

use crate::delay::delayed;
use crate::goals::Bound::{AtLeast, AtMost};
use crate::measure::{Drive, sample};
use crate::members::Members;
use crate::operation::Operation;
use crate::peer::MEMBERS;
use crate::peer::kotoba::{Cluster, PARTITIONS, Shape};
use crate::report::Report;
use crate::settings::Settings;
use crate::table::Table;

const CLIENTS: u16 = 64;
const DISTANCE: Duration = Duration::from_millis(80);
const LOOK_EVERY: Duration = Duration::from_millis(100);
const CATCH_UP_LIMIT: Duration = Duration::from_secs(300);
const VERSIONED_NODES: u64 = 50_000;
/// A replica that rests has its checkpoint after 5 s.
const CHECKPOINTED_AFTER: Duration = Duration::from_secs(12);

const OFF: &str = "1. changes off";
const ON: &str = "2. changes on";
const CONSUMED: &str = "3. changes on, with a consumer";
const FOLLOWER: &str = "follower";
const RATE: &str = "creates per s";
const LAG: &str = "p99 lag ms";
const CATCH_UP: &str = "catches up per s";
const SWITCHOVER: &str = "switchover s";

const ABOUT: &str = "64 clients create nodes in three members. Each row has a new cluster. The consumer is `kotoba changes -o \
    json`, which runs on the same processors.";
const ABOUT_FOLLOWER: &str = "The follower has three members too, and `kotoba follow run` reaches the source through a proxy \
    that adds 80 ms. The lag is sampled ten times a second while the clients write. The follower is then stopped while they go \
    on, and catches up after they have ended. The switchover follows while they write again.";
const ABOUT_VERSIONS: &str = "One member has nodes with 100 bytes each, and statements update all of them. The scan reads a \
    property of each node just after an update, so no cache helps it.";

pub async fn measure(settings: &Settings) -> Result<Report> {
    let mut creates = Table::new(["cluster", "clients"], &[RATE, "p99 ms", "members' CPU µs"]);
    let mut follower = Table::new(["cluster", "clients"], &[RATE, "p50 lag ms", LAG, CATCH_UP, SWITCHOVER]);
    let mut versions = Table::new(["graph", "versions of each node"], &["state MiB", "scan ms"]);
    let mut ways = [OFF, ON, CONSUMED];
    for _ in 0..settings.rounds {
        for way in ways {
            creates.enter(way, CLIENTS.into(), measure_creates(settings, way).await?);
        }
        ways.reverse();
        follower.enter(FOLLOWER, CLIENTS.into(), measure_follower(settings).await?);
    }
    measure_versions(settings, &mut versions).await?;
    let relative = |way| Some(creates.value(way, CLIENTS.into(), RATE)? / creates.value(OFF, CLIENTS.into(), RATE)?);
    let figure = |column| follower.value(FOLLOWER, CLIENTS.into(), column);
    Ok(Report::new("The change stream", ABOUT)
        .table(&creates)
        .heading("A follower", ABOUT_FOLLOWER)
        .table(&follower)
        .heading("Old versions", ABOUT_VERSIONS)
        .table(&versions)
        .goal(
            "rate of creates with changes on, relative to off",
            AtLeast(0.9),
            relative(ON),
        )
        .goal("the same with a consumer", AtLeast(0.8), relative(CONSUMED))
        .goal(
            "p99 lag of a follower 80 ms away, in milliseconds",
            AtMost(2_000.0),
            figure(LAG),
        )
        .goal(
            "rate at which a follower catches up, relative to the rate of writing",
            AtLeast(2.0),
            figure(CATCH_UP)
                .zip(figure(RATE))
                .map(|(applied, written)| applied / written),
        )
        .goal("seconds of a switchover", AtMost(5.0), figure(SWITCHOVER)))
}

async fn empty_cluster(settings: &Settings) -> Result<Cluster> {
    let shape = Shape {
        loaded: 0,
        ..Shape::default()
    };
    Cluster::start(settings, shape).await
}

fn spawn(settings: &Settings, members: &Members, arguments: &[&str]) -> Result<Child> {
    let mut command = Command::new(&settings.programs.kotoba);
    command
        .arg("--cluster")
        .arg(members.addresses().join(","))
        .args(arguments);
    let spawned = command
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .kill_on_drop(true)
        .spawn();
    spawned.with_context(|| format!("starting `kotoba {}`", arguments.join(" ")))
}

async fn write(settings: &Settings, cluster: &Cluster) -> Result<crate::cell::Sample> {
    let client = Arc::new(cluster.client(Operation::Create, CLIENTS)?);
    sample(&client, Drive::closed(CLIENTS), &cluster.members.processes, settings).await
}

async fn measure_creates(settings: &Settings, way: &str) -> Result<[f64; 3]> {
    let cluster = empty_cluster(settings).await?;
    if way != OFF {
        cluster.members.kotoba(&["changes", "enable"]).await?;
    }
    let consumer = (way == CONSUMED).then(|| spawn(settings, &cluster.members, &["changes", "-o", "json"]));
    let mut consumer = consumer.transpose()?;
    let sample = write(settings, &cluster).await?;
    ensure!(
        consumer
            .as_mut()
            .is_none_or(|child| matches!(child.try_wait(), Ok(None))),
        "the consumer has ended"
    );
    eprintln!("  {way}: {:.0}/s", sample.per_s);
    Ok([sample.per_s, sample.p99_ms, sample.cpu_us])
}

async fn measure_follower(settings: &Settings) -> Result<[f64; 5]> {
    let (source, store) = (empty_cluster(settings).await?, TempDir::new_in(&settings.data_dir)?);
    let other = Settings {
        cluster_id: "follower",
        ..settings.clone()
    };
    let (follower, store) = (
        Members::start(&other, MEMBERS, PARTITIONS).await?,
        store.path().to_string_lossy(),
    );
    source.members.kotoba(&["changes", "enable"]).await?;
    source.members.kotoba(&["backup", "create", &store]).await?;
    follower.kotoba(&["restore", &store, "--follower"]).await?;
    let address = source.members.addresses().remove(0);
    let port = address.rsplit(':').next().unwrap_or_default().parse()?;
    let far = format!("--source=127.0.0.1:{}", delayed(port, DISTANCE)?);
    let (near, status) = (source.members.only(0)?, follower.only(0)?);

    let mut applier = spawn(settings, &follower, &["follow", "run", &far])?;
    caught_up(&near, &status).await?;
    let longer = Settings {
        duration: 4 * settings.duration,
        ..settings.clone()
    };
    let mut lags = Vec::new();
    let written = tokio::select! {
        written = write(&longer, &source) => written?,
        failed = sample_lags(&status, &mut lags) => return Err(failed),
    };
    lags.sort_unstable();
    let lag = |quantile: f64| {
        lags.get((lags.len() as f64 * quantile) as usize)
            .map_or(f64::NAN, |ms| *ms as f64)
    };
    caught_up(&near, &status).await?;
    applier.kill().await?;

    let before = count(&near).await?;
    write(&longer, &source).await?;
    let (missing, began) = (count(&near).await? - before, Instant::now());
    let _applier = spawn(settings, &follower, &["follow", "run", &far])?;
    caught_up(&near, &status).await?;
    let catch_up = missing as f64 / began.elapsed().as_secs_f64();

    let switch_over = async {
        sleep(settings.duration / 2).await;
        let began = Instant::now();
        follower.kotoba(&["follow", "promote", &far]).await?;
        anyhow::Ok(began.elapsed().as_secs_f64())
    };
    let seconds = tokio::select! {
        seconds = switch_over => seconds?,
        _ = write(&longer, &source) => f64::NAN,
    };
    ensure!(
        count(&near).await? == count(&status).await?,
        "the switchover has lost nodes"
    );
    let figures = [written.per_s, lag(0.5), lag(0.99), catch_up, seconds];
    eprintln!("  follower: {figures:.1?}");
    Ok(figures)
}

async fn sample_lags(follower: &KotobaCluster, lags: &mut Vec<u64>) -> anyhow::Error {
    loop {
        match follower.get_status().await {
            Ok(status) => lags.extend(status.follow.and_then(|follow| follow.lag_ms)),
            Err(error) => return error.into(),
        }
        sleep(LOOK_EVERY).await;
    }
}

async fn caught_up(source: &KotobaCluster, follower: &KotobaCluster) -> Result<()> {
    let (wanted, began) = (run(source, "MATCH (n:Nothing) RETURN n").await?, Instant::now());
    while follower
        .get_status()
        .await?
        .follow
        .is_none_or(|follow| follow.timestamp < wanted || follow.lag_ms.is_none())
    {
        ensure!(began.elapsed() < CATCH_UP_LIMIT, "the follower does not catch up");
        sleep(LOOK_EVERY).await;
    }
    Ok(())
}

/// Returns the statement's bookmark.
async fn run(cluster: &KotobaCluster, statement: &str) -> Result<u64> {
    let mut records = cluster.run(statement, Default::default()).await?;
    while records.next().await?.is_some() {}
    Ok(records.summary().map_or(0, |summary| summary.bookmark))
}

async fn count(cluster: &KotobaCluster) -> Result<u64> {
    Ok(cluster.count(kotoba_proto::v1::FindNodes::default()).await?)
}

async fn measure_versions(settings: &Settings, table: &mut Table) -> Result<()> {
    let members = Members::start(settings, 1, PARTITIONS).await?;
    members.kotoba(&["changes", "enable"]).await?;
    let (cluster, batches) = (members.only(0)?, "IN TRANSACTIONS OF 2000 ROWS");
    let text = "randomUUID() + randomUUID() + left(randomUUID(), 28)";
    let create = format!(
        "UNWIND range(1, {VERSIONED_NODES}) AS k CALL (k) {{ CREATE (:Item {{n: 1, text: {text}}}) }} {batches}"
    );
    run(&cluster, &create).await?;
    for versions in 1..=10 {
        if versions > 1 {
            run(
                &cluster,
                &format!("MATCH (n:Item) CALL (n) {{ SET n.n = {versions} }} {batches}"),
            )
            .await?;
        }
        if [1, 10].contains(&versions) {
            sleep(CHECKPOINTED_AFTER).await;
            let began = Instant::now();
            run(&cluster, "MATCH (n:Item) RETURN sum(n.n)").await?;
            let scan_ms = began.elapsed().as_secs_f64() * 1e3;
            let mib = members.state_bytes(0)? as f64 / f64::from(1 << 20);
            table.enter(&format!("{VERSIONED_NODES} nodes"), versions, [mib, scan_ms]);
        }
    }
    Ok(())
}
