//! A second cluster follows the first and takes over, and a third is recovered to the moment before a mistake.

use anyhow::{Result, ensure};
use k8s_openapi::jiff::Timestamp;
use kotoba_proto::cluster::ChangeCalls;
use kotoba_proto::v1::Cell;
use kotoba_proto::{KotobaCluster, Options};
use serde_json::{Value, json};

use super::{LIMIT, WRITES_AFTER, apply, create, delete_with_disks, expect, wait_until_ready};
use crate::kubectl::Kubectl;
use crate::say::say;
use crate::steps::backup;
use crate::trial::Trial;
use crate::wait::{until, when_none};
use crate::writer::check::check;

const VOLUME: &str = "disaster-backups";
const GRAPH: &str =
    "CALL () { MATCH (x) RETURN x UNION ALL MATCH ()-[x]->() RETURN x } RETURN id(x) AS id, cid(x) ORDER BY id";

pub async fn follow_and_recover(trial: &mut Trial) -> Result<()> {
    // Clients need no login here, but the follower logs in all the same.
    let source = create(trial, json!({"replicas": 3, "changes": {}})).await?;
    expect(&source, ("ChangesRecorded", "True", "Recording"), &["86400 s"]).await?;
    let store = backup::make_volume(trial, VOLUME).await?;
    let spec =
        json!({"cluster": trial.installation.cluster, "store": store, "schedule": "0 3 1 1 *", "continuous": true});
    let schedule = backup::apply(trial, "KotobaBackupSchedule", "continuous", spec).await?;
    // An archive continues only the backups that are made after it has begun.
    expect(&schedule, ("Archiving", "True", "Archiving"), &[]).await?;
    switch_over(trial, &store).await?;
    expect(&schedule, ("Archiving", "True", "Archiving"), &[]).await?;
    recover(trial, &store).await?;
    let kubectl = Kubectl::find(trial).await?;
    kubectl.run("delete kotobabackupschedules,kotobabackups --all").await?;
    kubectl
        .run(&format!("delete pvc {VOLUME} --wait=false"))
        .await
        .map(drop)
}

async fn switch_over(trial: &mut Trial, store: &Value) -> Result<()> {
    let (name, namespace) = (trial.installation.cluster, trial.installation.namespace);
    let writer = trial.writer().await?;
    backup::once(trial, "base", store).await?;
    let mut second = trial.neighbour("second")?;
    let follow = json!({
        "source": format!("{name}.{namespace}.svc:7700"), "secret": format!("{name}-admin"), "caConfigMap": format!("{name}-ca"),
    });
    let spec = json!({"replicas": 3, "partitions": 2, "bootstrap": {"recovery": {"store": store}}, "follow": follow});
    let follower = apply(&second, spec).await?;
    expect(&follower, ("Following", "True", "Following"), &[]).await?;
    writer.wait_for_more(WRITES_AFTER).await?;
    let promoted = KotobaCluster::connect(&second.address().await?)?;
    let refusal = rows(&promoted, "CREATE ()").await.err().map(|error| error.to_string());
    ensure!(
        refusal.as_ref().is_some_and(|text| text.contains("takes no writes")),
        "the follower said {refusal:?}"
    );

    expect(&follower, ("Writable", "False", "Following"), &[]).await?;
    let plugin = Kubectl::plugin(trial)?;
    plugin.is_refused("promote second --failover", "--yes").await?;
    say(plugin.program("promote second").run(LIMIT).await?);
    expect(&follower, ("Following", "False", "Promoted"), &["takes writes"]).await?;
    trial.finish(writer, "a switchover").await?;
    check(&second.database().await?, &trial.ledger).await?;
    let old = KotobaCluster::connect(&trial.address().await?)?;
    ensure!(
        rows(&old, GRAPH).await? == rows(&promoted, GRAPH).await?,
        "the two clusters differ"
    );
    ensure!(rows(&old, "CREATE ()").await.is_err(), "the old source takes writes");
    rows(&promoted, "CREATE (:Promoted)").await?;
    expect(&trial.resource(), ("Writable", "False", "ReadOnly"), &[]).await?;
    let table = Kubectl::find(trial).await?.run("get kc").await?;
    ensure!(table.contains(" ReadOnly ") && table.contains(" Writable "), "{table}");
    delete_with_disks(&mut second).await?;
    Ok(ChangeCalls(old).set_read_only(false).await?)
}

async fn recover(trial: &mut Trial, store: &Value) -> Result<()> {
    let source = KotobaCluster::connect(&trial.address().await?)?;
    rows(&source, "CREATE (:Last)").await?;
    let (last, calls) = (source.bookmark(), ChangeCalls(source.clone()));
    until("a moment after the last write", LIMIT, || async {
        let snapshot = calls
            .find_snapshot(Timestamp::now().as_millisecond().cast_unsigned())
            .await?;
        Ok(when_none((snapshot < last).then(|| "the timeline lacks it".to_owned())))
    })
    .await?;
    let moment = Timestamp::now();
    rows(&source, "MATCH (n) DETACH DELETE n").await?;
    let then = source.with_options(Options {
        as_of: Some(calls.find_snapshot(moment.as_millisecond().cast_unsigned()).await?),
        ..Options::default()
    });
    let expected = rows(&then, GRAPH).await?;

    let mut third = trial.neighbour("third")?;
    let recovery = json!({"store": store, "to": moment.to_string()});
    wait_until_ready(&apply(&third, json!({"bootstrap": {"recovery": recovery}})).await?).await?;
    let recovered = rows(&KotobaCluster::connect(&third.address().await?)?, GRAPH).await?;
    ensure!(
        expected.len() > WRITES_AFTER && recovered == expected,
        "the recovered cluster has {} entities, and the source had {}",
        recovered.len(),
        expected.len()
    );
    say(format!("the {} entities as of {moment} are recovered", recovered.len()));
    delete_with_disks(&mut third).await
}

pub(super) async fn rows(cluster: &KotobaCluster, statement: &str) -> Result<Vec<Vec<Cell>>> {
    let (mut records, mut rows) = (cluster.run(statement, Default::default()).await?, Vec::new());
    while let Some(row) = records.next().await? {
        rows.push(row);
    }
    Ok(rows)
}
