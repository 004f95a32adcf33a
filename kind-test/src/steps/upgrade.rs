//! A second cluster starts with a released build. It is rolled to this build, back, and forward again, and then the upgrade is
//! finished. No request of the writer may fail. The cluster of the first release is also secured afterwards, and that of the third
//! uses the features of level 3. The fourth release uses those features itself, and its data are checked after every roll.
//! Its cluster then uses the features of level 4. That of the fifth release uses those from its start.

use std::time::Duration;

use anyhow::{Result, ensure};
use serde_json::json;

use super::create::MEMBERS;
use super::{level_4, life, new_features};
use crate::images::{self, Image, Release};
use crate::inventory;
use crate::kubectl::Kubectl;
use crate::kubernetes::namespaces;
use crate::kubernetes::resource::State;
use crate::kubernetes::witness::Witness;
use crate::process::last_lines;
use crate::say::say;
use crate::trial::Trial;
use crate::wait::{until, when_none};
use crate::writer::{LABEL, SERIAL};

const NAME: &str = "older";
const PARTITIONS: u32 = 4;
const ROLL_LIMIT: Duration = Duration::from_secs(420);
const COMMAND_LIMIT: Duration = Duration::from_secs(90);

pub async fn from_first_release(main: &mut Trial) -> Result<()> {
    upgrade(main, Release::First).await
}

pub async fn from_second_release(main: &mut Trial) -> Result<()> {
    upgrade(main, Release::Second).await
}

pub async fn from_third_release(main: &mut Trial) -> Result<()> {
    upgrade(main, Release::Third).await
}

pub async fn from_fourth_release(main: &mut Trial) -> Result<()> {
    upgrade(main, Release::Fourth).await
}

pub async fn from_fifth_release(main: &mut Trial) -> Result<()> {
    upgrade(main, Release::Fifth).await
}

/// Follows the manual's procedure for a cluster that is more than two releases behind.
pub async fn with_all_members_stopped(trial: &mut Trial) -> Result<()> {
    let Some(released) = images::provide_released(&trial.settings, &trial.platform, Release::Second).await? else {
        return Ok(());
    };
    let present = trial.images()?.node.clone();
    let resource = life::create(trial, json!({"replicas": MEMBERS, "image": released.name()})).await?;
    life::write_and_verify(trial).await?;
    let before = inventory::take(trial).await?;

    resource.edit(&json!({"spec": {"suspend": true}})).await?;
    trial.pods().wait_for_none(ROLL_LIMIT).await?;
    resource.edit(&json!({"spec": {"image": present.name()}})).await?;
    resource
        .wait_for_reason(("Ready", "True", "Suspended"), COMMAND_LIMIT)
        .await?;
    let witness = Witness::start(&trial.pods(), MEMBERS).await?;
    resource.edit(&json!({"spec": {"suspend": false}})).await?;
    wait_for_image(trial, &present).await?;
    let replaced = witness.testimony().stopped;
    ensure!(
        replaced.is_empty(),
        "{replaced:?} had to be replaced after the cluster resumed"
    );
    inventory::take(trial).await?.has_members_of(&before)?;
    trial.verify_writes().await?;

    can_go_back(trial, true).await?;
    finish(trial).await?;
    life::write_and_verify(trial).await
}

async fn upgrade(main: &mut Trial, release: Release) -> Result<()> {
    let Some(released) = images::provide_released(&main.settings, &main.platform, release).await? else {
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
    let mut manifest = json!({
        "apiVersion": "kotoba.dev/v1alpha1",
        "kind": "KotobaCluster",
        "metadata": {"name": NAME, "namespace": trial.installation.namespace},
        "spec": {"replicas": MEMBERS, "partitions": PARTITIONS, "image": released.name(), "storage": {"size": "1Gi"}},
    });
    // The first release has no logins, and is open without being asked.
    if release != Release::First {
        manifest["spec"]["access"] = json!({"anonymous": "Admin"});
    }
    trial.resource().apply(&manifest).await?;
    trial.resource().wait_for("Ready", "True", ROLL_LIMIT).await?;
    if release >= Release::Fourth {
        new_features::store(trial).await?;
    }
    if release == Release::Fifth {
        level_4::store(trial).await?;
    }
    check_released_data(trial, release).await?;
    let writer = trial.writer().await?;
    let index = format!("CREATE INDEX IF NOT EXISTS FOR (n:{}) ON (n.{SERIAL})", *LABEL);
    roll_to(trial, present).await?;
    check_released_data(trial, release).await?;
    can_go_back(trial, true).await?;
    let created = trial.kotoba(&["query", &index]).await?.output(COMMAND_LIMIT).await?;
    let said = last_lines(&created);
    match release {
        Release::First => ensure!(
            !created.status.success() && said.contains("kotoba upgrade status"),
            "an index was not refused:{said}"
        ),
        // The released build has to maintain this index after the rollback.
        Release::Second | Release::Third | Release::Fourth | Release::Fifth => {
            ensure!(created.status.success(), "an index was refused:{said}")
        }
    }
    match release {
        Release::First | Release::Second | Release::Fifth => {}
        Release::Third => new_features::are_refused(trial).await?,
        Release::Fourth => level_4::are_refused(trial).await?,
    }
    roll_to(trial, released).await?;
    check_released_data(trial, release).await?;
    roll_to(trial, present).await?;
    finish(trial).await?;
    check_released_data(trial, release).await?;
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
    match release {
        Release::First | Release::Second | Release::Fifth => {}
        Release::Third => new_features::work(trial).await?,
        Release::Fourth => level_4::work(trial, PARTITIONS).await?,
    }
    trial.finish_unharmed(writer, "the upgrade").await?;
    trial.verify_writes().await?;
    match release {
        Release::First => super::secure::secure(trial).await,
        Release::Second => Ok(()),
        // The next writer uses another database, so it needs a new record of acknowledged writes.
        Release::Third => life::tenants::in_running_cluster(&mut trial.neighbour(NAME)?).await,
        Release::Fourth | Release::Fifth => {
            level_4::survive_suspension(trial).await?;
            check_released_data(trial, release).await?;
            trial.verify_writes().await
        }
    }
}

/// Checks the database, the role and the vectors that the fourth release has stored, and what the fifth adds to them.
async fn check_released_data(trial: &mut Trial, release: Release) -> Result<()> {
    match release {
        Release::First | Release::Second | Release::Third => Ok(()),
        Release::Fourth => new_features::check_facts(trial, new_features::NEO4J_VERSION).await,
        Release::Fifth => {
            new_features::check_facts(trial, new_features::NEO4J_VERSION).await?;
            level_4::check_facts(trial).await
        }
    }
}

pub(super) async fn finish(trial: &Trial) -> Result<()> {
    let command = format!("exec {}-0 -- /kotoba upgrade finish", trial.installation.cluster);
    say(Kubectl::find(trial).await?.run(&command).await?);
    can_go_back(trial, false).await
}

pub(super) async fn roll_to(trial: &mut Trial, image: &Image) -> Result<()> {
    trial.resource().edit(&json!({"spec": {"image": image.name()}})).await?;
    wait_for_image(trial, image).await
}

async fn wait_for_image(trial: &mut Trial, image: &Image) -> Result<()> {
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
