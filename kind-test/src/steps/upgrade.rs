//! A second cluster starts with a released build. It is rolled to this build, back, and forward again, and then the upgrade is
//! finished. No request of the writer may fail. The cluster of the first release is also secured afterwards, and that of the third
//! uses the new features.

use std::time::Duration;

use anyhow::{Result, ensure};
use serde_json::json;

use super::create::MEMBERS;
use super::new_features;
use crate::images::{self, Image};
use crate::kubectl::Kubectl;
use crate::kubernetes::namespaces;
use crate::kubernetes::resource::State;
use crate::process::last_lines;
use crate::say::say;
use crate::trial::Trial;
use crate::wait::{until, when_none};
use crate::writer::{LABEL, SERIAL};

const NAME: &str = "older";
const ROLL_LIMIT: Duration = Duration::from_secs(420);
const COMMAND_LIMIT: Duration = Duration::from_secs(90);

#[derive(Clone, Copy)]
enum Release {
    /// Format level 0, without indexes and TLS.
    First,
    /// Format level 1.
    Second,
    /// Format level 2.
    Third,
}

pub async fn from_first_release(main: &mut Trial) -> Result<()> {
    upgrade(main, Release::First).await
}

pub async fn from_second_release(main: &mut Trial) -> Result<()> {
    upgrade(main, Release::Second).await
}

pub async fn from_third_release(main: &mut Trial) -> Result<()> {
    upgrade(main, Release::Third).await
}

async fn upgrade(main: &mut Trial, release: Release) -> Result<()> {
    let commit = match release {
        Release::First => "f78aa4f",
        Release::Second => "fb0dd75",
        Release::Third => "8aa8fc0d",
    };
    let Some(released) = images::provide_released(&main.settings, &main.platform, commit).await? else {
        return Ok(());
    };
    let mut trial = main.neighbour(NAME)?;
    let namespace = trial.installation.namespace;
    story(&mut trial, release, &released, &main.images()?.node).await?;
    main.figures.append(&mut trial.figures);
    drop(trial);
    namespaces::remove(&main.kube, namespace).await?;
    namespaces::make_restricted(&main.kube, namespace).await?;
    main.helm().install(main.images()?).await
}

async fn story(trial: &mut Trial, release: Release, released: &Image, present: &Image) -> Result<()> {
    let manifest = json!({
        "apiVersion": "kotoba.dev/v1alpha1",
        "kind": "KotobaCluster",
        "metadata": {"name": NAME, "namespace": trial.installation.namespace},
        "spec": {"replicas": MEMBERS, "partitions": 4, "image": released.name(), "storage": {"size": "1Gi"}},
    });
    trial.resource().apply(&manifest).await?;
    trial.resource().wait_for("Ready", "True", ROLL_LIMIT).await?;
    let (writer, index) = (
        trial.writer().await?,
        format!("CREATE INDEX IF NOT EXISTS FOR (n:{}) ON (n.{SERIAL})", *LABEL),
    );
    roll_to(trial, present).await?;
    can_go_back(trial, true).await?;
    let created = trial.kotoba(&["query", &index]).await?.output(COMMAND_LIMIT).await?;
    let said = last_lines(&created);
    match release {
        Release::First => ensure!(
            !created.status.success() && said.contains("kotoba upgrade status"),
            "an index was not refused:{said}"
        ),
        // The released build has to maintain this index after the rollback.
        Release::Second | Release::Third => ensure!(created.status.success(), "an index was refused:{said}"),
    }
    if matches!(release, Release::Third) {
        new_features::are_refused(trial).await?;
    }
    roll_to(trial, released).await?;
    roll_to(trial, present).await?;
    let finish = format!("exec {NAME}-0 -- /kotoba upgrade finish");
    say(Kubectl::find(trial).await?.run(&finish).await?);
    can_go_back(trial, false).await?;
    for statement in [index.as_str(), "CALL db.awaitIndexes(60)"] {
        trial.kotoba(&["query", statement]).await?.run(COMMAND_LIMIT).await?;
    }
    writer.wait_for_more(40).await?;
    let checked = trial.kotoba(&["index", "check"]).await?.run(COMMAND_LIMIT).await?;
    ensure!(checked.contains("index_"), "the index was not checked: {checked}");
    say(trial
        .resource()
        .wait_for_reason(("TLSReady", "True", "Valid"), ROLL_LIMIT)
        .await?);
    writer.wait_for_more(40).await?;
    if matches!(release, Release::Third) {
        new_features::work(trial).await?;
    }
    trial.finish_unharmed(writer, "the upgrade").await?;
    trial.verify_writes().await?;
    match release {
        Release::First => super::secure::secure(trial).await,
        Release::Second => Ok(()),
        // The next writer uses another database, so it needs a new record of acknowledged writes.
        Release::Third => super::life::tenants::in_running_cluster(&mut trial.neighbour(NAME)?).await,
    }
}

async fn roll_to(trial: &mut Trial, image: &Image) -> Result<()> {
    trial.resource().edit(&json!({"spec": {"image": image.name()}})).await?;
    until("pods of the other image", ROLL_LIMIT, || async {
        let pods = trial.pods().list().await?.into_values();
        let images = pods.filter_map(|pod| pod.spec?.containers.into_iter().next()?.image);
        let rolled = images.filter(|own| *own == image.name()).count();
        Ok(when_none((rolled < MEMBERS).then(|| format!("{rolled} have it"))))
    })
    .await?;
    trial.resource().wait_for("MembersUpToDate", "True", ROLL_LIMIT).await?;
    trial.wait_until_whole(MEMBERS, ROLL_LIMIT).await.map(drop)
}

async fn can_go_back(trial: &Trial, expected: bool) -> Result<()> {
    let other = |state: &State| {
        Some(&state.status()["upgrade"])
            .filter(|upgrade| upgrade["canGoBack"] != expected)
            .map(ToString::to_string)
    };
    let state = trial
        .resource()
        .wait_until("status of the upgrade", COMMAND_LIMIT, other)
        .await?;
    say(state.status()["upgrade"]["message"].to_string());
    Ok(())
}
