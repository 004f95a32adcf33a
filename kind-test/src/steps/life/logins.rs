//! Applications can still log in after the resource or its Secrets have changed.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::Secret;
use kotoba_proto::Credentials;
use kube::api::{Api, Patch, PatchParams};
use serde_json::{Value, json};

use super::{
    LIMIT, apply, create, delete_with_disks, expect, expect_stall, finish, wait_until_ready, write_and_verify,
};
use crate::database::Database;
use crate::database::member::Member;
use crate::kubectl::Kubectl;
use crate::steps::secure::{ca, log_in_by_driver, password_in};
use crate::steps::{connect, operator};
use crate::trial::Trial;
use crate::wait::{Seen, until, when_none};
use crate::{images, inventory};

/// The operator reports a blocked replacement of the CA after five minutes.
const ROTATION_LIMIT: Duration = Duration::from_secs(600);

/// Returns the fields of a cluster that requires a login. Its certificate is valid for a port-forward.
pub(super) fn with_access() -> Value {
    json!({"access": {}, "tls": {"clients": {"names": ["127.0.0.1"]}}})
}

fn admin_secret(trial: &Trial) -> String {
    format!("{}-admin", trial.installation.cluster)
}

/// Makes later connections use the present CA and password, and waits until the database accepts them.
pub(super) async fn log_in_as_admin(trial: &mut Trial) -> Result<()> {
    let password = password_in(trial, &admin_secret(trial)).await?;
    trial.credentials = Credentials::default()
        .with_tls(Some(&ca(trial).await?), None)?
        .with_password("admin", &password);
    let address = trial.forward().await?;
    until("login", LIMIT, || async {
        Member::connect_as(&address, trial.credentials.clone())?
            .status()
            .await?;
        Ok(Seen::Done(()))
    })
    .await
}

/// Applies a Secret of the default type, as a deployment tool does.
async fn set_admin_password(trial: &Trial, password: &str) -> Result<()> {
    let name = admin_secret(trial);
    let secret = json!({
        "apiVersion": "v1", "kind": "Secret", "type": "Opaque",
        "metadata": {"name": name}, "stringData": {"password": password},
    });
    Api::<Secret>::namespaced(trial.kube.clone(), trial.installation.namespace)
        .patch(
            &name,
            &PatchParams::apply("secret-store").force(),
            &Patch::Apply(secret),
        )
        .await?;
    Ok(())
}

pub async fn access_removed(trial: &mut Trial) -> Result<()> {
    let resource = create(trial, with_access()).await?;
    log_in_as_admin(trial).await?;
    let writer = trial.writer().await?;
    resource.edit(&json!({"spec": {"access": null}})).await?;
    wait_until_ready(&resource).await?;
    operator::wait_for_another_look(&resource).await?;
    let command = format!(
        "get configmap {}-connection -o jsonpath={{.data.NEO4J_URI}}",
        resource.name
    );
    let uri = Kubectl::find(trial).await?.run(&command).await?;
    ensure!(uri.starts_with("neo4j+s://"), "passwords are refused at {uri}");
    let state = resource.state().await?;
    ensure!(
        state.status()["connection"]["bolt"] == uri,
        "the status has another address"
    );
    finish(trial, writer).await
}

/// The first release has no users.
pub async fn older_image(trial: &mut Trial) -> Result<()> {
    let Some(released) = images::provide_released(&trial.settings, &trial.platform, images::Release::First).await?
    else {
        return Ok(());
    };
    let resource = create(trial, json!({"image": released.name(), "access": null})).await?;
    write_and_verify(trial).await?;
    resource.edit(&json!({"spec": with_access()})).await?;
    expect_stall(&resource, "AccessPending", &["an image of this release"]).await?;

    let before = inventory::take(trial).await?;
    resource
        .edit(&json!({"spec": {"image": trial.images()?.node.name()}}))
        .await?;
    trial.pods().wait_for_successors(&before.pods, LIMIT).await?;
    expect_stall(&resource, "AccessPending", &["kotoba upgrade finish"]).await?;
    let command = format!("exec {}-0 -- /kotoba upgrade finish", resource.name);
    Kubectl::find(trial).await?.run(&command).await?;
    wait_until_ready(&resource).await?;
    log_in_as_admin(trial).await?;
    write_and_verify(trial).await
}

pub async fn node_port(trial: &mut Trial) -> Result<()> {
    if !trial.platform.is_ours() {
        kotoba_testing::unsupported("the nodes of this Kubernetes may not be routed to this machine");
        return Ok(());
    }
    let reader = json!({"name": "report", "role": "Reader", "passwordSecret": "report"});
    let resource = create(trial, json!({"access": {"users": [reader]}})).await?;
    let kubectl = Kubectl::find(trial).await?;
    let class_of_service = format!(
        "get service {}-external --ignore-not-found -o jsonpath={{.spec.loadBalancerClass}}",
        resource.name
    );
    for class in ["a.test/first", "a.test/second"] {
        resource
            .edit(&json!({"spec": {"expose": {"loadBalancerClass": class}}}))
            .await?;
        until("a Service of that class", LIMIT, || async {
            let found = kubectl.run(&class_of_service).await?;
            Ok(when_none((found != class).then_some(found)))
        })
        .await?;
    }
    // Kubernetes gives the ports below 30086 to other Services only if all higher ones are taken.
    let expose = json!({"type": "NodePort", "loadBalancerClass": null, "nodePorts": {"bolt": 30077}});
    resource.edit(&json!({"spec": {"expose": expose}})).await?;
    let (grpc, bolt) = connect::external(trial, "").await?;
    ensure!(bolt.ends_with(":30077"), "the address is {bolt}");
    connect::wait_for_port(&grpc).await?;
    let trusted = ca(trial).await?;
    let address = bolt.strip_prefix("neo4j+s://").context("the address asks for no TLS")?;
    log_in_by_driver(trial, &trusted, address).await?;

    log_in_as_admin(trial).await?;
    let connect = || Member::connect_as(&grpc, trial.credentials.clone());
    let writer = crate::writer::Writer::start(&trial.ledger, connect).await?;
    finish(trial, writer).await
}

pub async fn late_password(trial: &mut Trial) -> Result<()> {
    const PASSWORD: &str = "from-the-secret-store";
    let (kubectl, secret) = (Kubectl::find(trial).await?, admin_secret(trial));
    let resource = apply(trial, with_access()).await?;
    resource.wait_for("Ready", "False", LIMIT).await?;
    kubectl
        .run(&format!(
            "create secret generic {secret} --from-literal=password={PASSWORD}"
        ))
        .await?;
    wait_until_ready(&resource).await?;
    log_in_as_admin(trial).await?;
    write_and_verify(trial).await?;
    delete_with_disks(trial).await?;
    ensure!(
        password_in(trial, &secret).await? == PASSWORD,
        "the password was replaced"
    );
    kubectl.run(&format!("delete secret {secret}")).await.map(drop)
}

pub async fn short_password(trial: &mut Trial) -> Result<()> {
    let secret = admin_secret(trial);
    set_admin_password(trial, "short").await?;
    let resource = apply(trial, with_access()).await?;
    expect_stall(&resource, "SecretUnusable", &[&secret, "8 to 256 characters"]).await?;
    set_admin_password(trial, "long enough").await?;
    wait_until_ready(&resource).await?;
    log_in_as_admin(trial).await?;
    write_and_verify(trial).await?;
    Kubectl::find(trial)
        .await?
        .run(&format!("delete secret {secret}"))
        .await
        .map(drop)
}

/// A generated password is deleted and generated again. Then the user applies their own over it.
pub async fn replaced_password(trial: &mut Trial) -> Result<()> {
    let (kubectl, secret) = (Kubectl::find(trial).await?, admin_secret(trial));
    create(trial, with_access()).await?;
    kubectl.run(&format!("delete secret {secret}")).await?;
    trial.events().wait_for_more("PasswordChanged", 0, LIMIT).await?;
    log_in_as_admin(trial).await?;
    write_and_verify(trial).await?;

    set_admin_password(trial, "chosen much later").await?;
    log_in_as_admin(trial).await?;
    write_and_verify(trial).await?;
    let owners = kubectl
        .run(&format!(
            "get secret {secret} -o jsonpath={{.metadata.ownerReferences}}"
        ))
        .await?;
    ensure!(owners.is_empty(), "the user's password would be deleted with {owners}");
    kubectl.run(&format!("delete secret {secret}")).await.map(drop)
}

/// A roll to a template that fits no node keeps one pod down while the CA is replaced.
pub async fn blocked_rotation(trial: &mut Trial) -> Result<()> {
    let resource = create(trial, json!({"replicas": 3})).await?;
    let (first_ca, writer) = (ca(trial).await?, trial.writer().await?);
    let nowhere = json!({"spec": {"nodeSelector": {"example.com/pool": "none"}}});
    resource.edit(&json!({"spec": {"podTemplate": nowhere}})).await?;
    let down = until("pod without a node", LIMIT, || async {
        let mut pods = trial.pods().list().await?.into_iter();
        let pending = pods.find(|(_, pod)| pod.spec.as_ref().is_some_and(|spec| spec.node_name.is_none()));
        Ok(
            pending.map_or(Seen::Waiting("all pods have one".to_owned()), |(name, _)| {
                Seen::Done(name)
            }),
        )
    })
    .await?;
    resource.annotate("kotoba.dev/rotate-ca", Some("once")).await?;
    resource.wait_for("TLSReady", "False", ROTATION_LIMIT).await?;
    expect(&resource, ("TLSReady", "False", "RotationBlocked"), &[&down]).await?;
    expect_stall(&resource, "RotationBlocked", &[&down, "bring back"]).await?;

    resource.edit(&json!({"spec": {"podTemplate": null}})).await?;
    resource
        .wait_for_reason(("TLSReady", "True", "Valid"), ROTATION_LIMIT)
        .await?;
    ensure!(!ca(trial).await?.contains(&first_ca), "the first CA is still trusted");
    wait_until_ready(&resource).await?;
    finish(trial, writer).await
}
