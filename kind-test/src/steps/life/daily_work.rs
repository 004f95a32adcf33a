//! The commands of the plugin, a rotated key and a suspension, on a cluster that requires a login and archives to S3.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};

use super::closing::LOGIN_REQUIRED;
use super::{LIMIT, create, delete_with_disks, expect};
use crate::kubectl::Kubectl;
use crate::kubernetes::resource::Resource;
use crate::process::Program;
use crate::s3::{self, S3};
use crate::say::say;
use crate::steps::backup;
use crate::tools;
use crate::trial::Trial;

const KEYS: &str = "daily-keys";
const IN_A_VARIABLE: &str = "password-in-a-variable";
const ARCHIVING: (&str, &str, &str) = ("Archiving", "True", "Archiving");

pub async fn with_an_archive(trial: &mut Trial) -> Result<()> {
    let Some(mut s3) = s3::start(trial).await? else {
        return Ok(());
    };
    let kubectl = Kubectl::find(trial).await?;
    let name = trial.installation.cluster;
    let template =
        json!({"spec": {"containers": [{"name": "kotoba", "env": [{"name": "TOKEN", "value": IN_A_VARIABLE}]}]}});
    let cluster = create(trial, json!({"access": {}, "changes": {}, "podTemplate": template})).await?;
    Kubectl::plugin(trial)?
        .is_refused(&format!("backup {name}"), "no store is known")
        .await?;
    put_key(&kubectl, s3::KEY).await?;
    let store = json!({"url": "s3://backups/daily", "endpoint": s3.endpoint, "secret": KEYS});
    let spec = json!({"cluster": name, "store": store, "schedule": "0 3 1 1 *", "continuous": true});
    let schedule = backup::apply(trial, "KotobaBackupSchedule", name, spec).await?;
    shell(trial, "CREATE (:First)").await?;
    let made = plugin(trial, "backup", &[]).await?;
    ensure!(made.contains("1 nodes"), "{made}");
    shell(trial, "CREATE (:Second)").await?;
    expect(&cluster, ARCHIVING, &[]).await?;

    rotate_key(trial, &mut s3, &schedule).await?;
    look_at_it(trial).await?;
    cluster.edit(&json!({"spec": {"suspend": true}})).await?;
    expect(&schedule, ("Archiving", "False", "Suspended"), &[]).await?;
    recover(trial, store).await?;
    kubectl.run("delete kotobabackupschedules,kotobabackups --all").await?;
    kubectl.run(&format!("delete secret {KEYS}")).await.map(drop)
}

/// Runs a command of the plugin on the cluster of the trial.
async fn plugin(trial: &Trial, command: &str, arguments: &[&str]) -> Result<String> {
    plugin_command(trial, command).await?.args(arguments).run(LIMIT).await
}

async fn shell(trial: &Trial, statement: &str) -> Result<String> {
    let script = trial.scratch("script.cypher")?;
    std::fs::write(&script, format!("{statement};\n"))?;
    plugin_command(trial, "shell -o json")
        .await?
        .input(std::fs::File::open(script)?)
        .run(LIMIT)
        .await
}

async fn plugin_command(trial: &Trial, command: &str) -> Result<Program> {
    let kubectl = tools::find(&trial.settings, "kubectl").await?;
    let folder = kubectl.parent().context("kubectl is in no folder")?;
    let path = format!("{}:{}", folder.display(), std::env::var("PATH")?);
    let program = Kubectl::plugin(trial)?.program(command).env("PATH", path);
    Ok(program.arg(trial.installation.cluster))
}

async fn put_key(kubectl: &Kubectl, key: &str) -> Result<()> {
    kubectl.run(&format!("delete secret {KEYS} --ignore-not-found")).await?;
    let keys = format!(
        "--from-literal=AWS_ACCESS_KEY_ID={key} --from-literal=AWS_SECRET_ACCESS_KEY={}",
        s3::SECRET
    );
    kubectl
        .run(&format!("create secret generic {KEYS} {keys}"))
        .await
        .map(drop)
}

async fn rotate_key(trial: &mut Trial, s3: &mut S3, schedule: &Resource) -> Result<()> {
    s3.replace_key("second-key").await?;
    let revoked = Instant::now();
    shell(trial, "CREATE (:Third)").await?;
    expect(
        schedule,
        ("Archiving", "False", "Failing"),
        &["InvalidAccessKeyId", "Secret"],
    )
    .await?;
    let delay = revoked.elapsed();
    trial
        .figures
        .push(format!("a revoked key was reported after {} s", delay.as_secs()));
    ensure!(
        delay < Duration::from_mins(1),
        "the failure was reported after {delay:?}"
    );
    put_key(&Kubectl::find(trial).await?, "second-key").await?;
    expect(schedule, ARCHIVING, &[]).await.map(drop)
}

async fn look_at_it(trial: &Trial) -> Result<()> {
    let name = trial.installation.cluster;
    let printed = plugin(trial, "backups", &["-o", "json"]).await?;
    let listed: Value = serde_json::from_str(printed.lines().last().context("no backup is listed")?)?;
    say(listed.to_string());
    ensure!(
        listed["recoverable_until"].as_str() > listed["time"].as_str(),
        "{listed}"
    );
    let oldest: Value = serde_json::from_str(printed.lines().next().unwrap_or_default())?;
    plugin(
        trial,
        "backups",
        &["--delete", oldest["id"].as_str().unwrap_or_default()],
    )
    .await?;
    let left = plugin(trial, "backups", &["-o", "json"]).await?;
    ensure!(
        left.lines().count() + 1 == printed.lines().count(),
        "the store has {left}"
    );
    for (flags, words) in [
        (&["--tail=1000"], "serving clients"),
        (&["--jobs"], "archiving the changes"),
    ] {
        let log = plugin(trial, "logs", flags).await?;
        ensure!(log.contains(words), "the log lacks {words:?}: {log}");
    }
    let report = plugin(trial, "report", &[]).await?;
    for words in [
        "KotobaBackupSchedule",
        "PersistentVolumeClaim",
        "\"Event\"",
        "serving clients",
        "the status changed",
    ] {
        ensure!(report.contains(words), "the report lacks {words:?}");
    }
    let command = format!("get secret {name}-admin -o go-template={{{{.data.password|base64decode}}}}");
    let password = Kubectl::find(trial).await?.run(&command).await?;
    for secret in [IN_A_VARIABLE, s3::SECRET, &password, "PRIVATE KEY"] {
        ensure!(!report.contains(secret), "the report contains {secret:?}");
    }
    Ok(())
}

async fn recover(trial: &Trial, store: Value) -> Result<()> {
    let mut copy = trial.neighbour("daily-copy")?;
    // Without further fields, the copy is closed and has the archived changes too.
    let recovered = create(
        &copy,
        json!({"access": null, "bootstrap": {"recovery": {"store": store}}}),
    )
    .await?;
    expect(&recovered, LOGIN_REQUIRED, &[]).await?;
    let count = shell(&copy, "MATCH (n) RETURN count(n) AS nodes").await?;
    ensure!(count.contains(r#""nodes":3"#), "the recovered cluster has {count}");
    delete_with_disks(&mut copy).await
}
