//! A manifest without `access` gives a new cluster that requires a login, and leaves an existing open cluster open.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::application::{Login, expect_output, expect_output_of_stranger};
use super::{create, delete, delete_with_disks, expect, finish, wait_until_ready};
use crate::images::{self, Release};
use crate::kubectl::Kubectl;
use crate::say::say;
use crate::steps::absence::replace_operator;
use crate::steps::secure::password_in;
use crate::steps::{operator, upgrade};
use crate::trial::Trial;

pub(super) const LOGIN_REQUIRED: (&str, &str, &str) = ("AccessControlled", "True", "LoginRequired");
const OPEN_TO_ALL: (&str, &str, &str) = ("AccessControlled", "False", "OpenToAll");
const WRITE: &str = "MERGE (n:Visit {answer: 42}) RETURN n.answer AS answer";
const ANSWER: &str = "answer\n42";

pub async fn by_default(trial: &mut Trial) -> Result<()> {
    stays_closed(trial, json!({"access": null})).await
}

/// The image of the fifth release stores no policy when it founds a cluster.
pub async fn with_older_image(trial: &mut Trial) -> Result<()> {
    let Some(released) = images::provide_released(&trial.settings, &trial.platform, Release::Fifth).await? else {
        return Ok(());
    };
    stays_closed(trial, json!({"access": null, "image": released.name()})).await
}

/// Creates a cluster, and then creates it again over its volumes.
async fn stays_closed(trial: &Trial, fields: Value) -> Result<()> {
    let first_password = create_closed(trial, fields.clone()).await?;
    delete(trial).await?;
    let second_password = create_closed(trial, fields).await?;
    ensure!(first_password == second_password, "the password has changed");
    Ok(())
}

/// Returns the password of admin.
async fn create_closed(trial: &Trial, fields: Value) -> Result<String> {
    let secret = format!("{}-admin", trial.installation.cluster);
    let resource = create(trial, fields).await?;
    expect(&resource, LOGIN_REQUIRED, &[&secret]).await?;
    let table = Kubectl::find(trial).await?.run("get kotobaclusters").await?;
    say(&table);
    ensure!(table.contains(&secret), "`kubectl get` does not name the Secret");
    tokio::try_join!(
        expect_output_of_stranger(trial, &[WRITE], "needs a login"),
        expect_output(trial, Login::Admin, &[WRITE], ANSWER),
    )?;
    password_in(trial, &secret).await
}

/// The fifth release founds an open cluster. Its clients notice neither the new operator nor the new image.
pub async fn open_cluster_is_upgraded(main: &mut Trial) -> Result<()> {
    let release = images::provide_released_with_operator(&main.settings, &main.platform, Release::Fifth).await?;
    let Some(released) = release else {
        return Ok(());
    };
    let present = main.images()?.clone();
    replace_operator(main, &released).await?;
    let mut trial = main.neighbour("open")?;
    let fields = json!({"replicas": 3, "access": null});
    let resource = create(&trial, fields.clone()).await?;
    let address = resource.state().await?.status()["connection"]["bolt"].clone();
    let writer = trial.writer().await?;
    replace_operator(main, &present).await?;
    operator::wait_for_another_look(&resource).await?;
    expect(&resource, OPEN_TO_ALL, &["spec.access.anonymous"]).await?;
    upgrade::roll_to(&mut trial, &present.node).await?;
    upgrade::finish(&trial).await?;
    finish(&mut trial, writer).await?;

    delete(&trial).await?;
    trial.close_reach();
    create(&trial, fields).await?;
    expect(&resource, OPEN_TO_ALL, &[]).await?;
    expect_output_of_stranger(&trial, &[WRITE], ANSWER).await?;

    let writer = trial.writer().await?;
    resource
        .edit(&json!({"spec": {"access": {"anonymous": "Admin"}}}))
        .await?;
    wait_until_ready(&resource).await?;
    expect(&resource, ("AccessControlled", "False", "OpenOnRequest"), &[]).await?;
    finish(&mut trial, writer).await?;
    let state = resource.state().await?;
    ensure!(
        state.status()["connection"]["bolt"] == address,
        "the address is no longer {address}"
    );
    main.figures.append(&mut trial.figures);
    delete_with_disks(&mut trial).await
}
