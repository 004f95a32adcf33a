//! Under a writer access is switched on, and the CA replaced while the operator is killed. No request fails, and no pod is made anew.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::{ConfigMap, Secret};
use kotoba_proto::Credentials;
use kube::api::Api;
use serde_json::json;

use super::create::MEMBERS;
use super::{backup, life, operator};
use crate::database::Database;
use crate::database::member::Member;
use crate::inventory;
use crate::kubectl::Kubectl;
use crate::kubernetes::pods::delete_volume_claim;
use crate::kubernetes::reach;
use crate::kubernetes::resource::Resource;
use crate::process::{Program, last_lines};
use crate::say::say;
use crate::trial::Trial;

const PASSWORD: &str = "the-password-of-the-shop";
const BOLT_PORT: u16 = 7687;
const NO_DRIVER: i32 = 77;
const LIMIT: Duration = Duration::from_secs(240);
/// Three times a kubelet's look at the Secret.
const ROTATION_LIMIT: Duration = Duration::from_secs(600);

/// Secures a cluster that this build has founded, and that was open on request.
pub async fn new_cluster(trial: &mut Trial) -> Result<()> {
    life::create(trial, json!({"replicas": MEMBERS})).await?;
    secure(trial).await?;
    let kubectl = Kubectl::find(trial).await?;
    kubectl.run("delete kotobabackup/closed secret/shop").await?;
    delete_volume_claim(&trial.kube, trial.installation.namespace, backup::VOLUME).await
}

pub async fn secure(trial: &mut Trial) -> Result<()> {
    let (kubectl, resource, name) = (
        Kubectl::find(trial).await?,
        trial.resource(),
        trial.installation.cluster,
    );
    let (before, address) = (inventory::take(trial).await?, trial.address().await?);
    let host = address.rsplit_once(':').context("no port")?.0.trim_matches(['[', ']']);
    resource
        .edit(&json!({"spec": {"tls": {"clients": {"names": [host]}}}}))
        .await?;
    wait_for_certificates(&resource, "Loading").await?;
    let first_ca = ca(trial).await?;
    kubectl
        .run(&format!(
            "create secret generic shop --from-literal=password={PASSWORD}"
        ))
        .await?;
    trial.credentials = Credentials::default()
        .with_tls(Some(&first_ca), None)?
        .with_password("shop", PASSWORD);
    let writer = trial.writer().await?;

    let users = json!([
        {"name": "shop", "role": "Writer", "passwordSecret": "shop"},
        {"name": "report", "role": "Reader", "passwordSecret": "report"},
    ]);
    resource
        .edit(&json!({"spec": {"access": {"anonymous": "None", "users": users}}}))
        .await?;
    say(resource
        .wait_for_reason(("AccessControlled", "True", "LoginRequired"), LIMIT)
        .await?);
    say(kubectl.run("get kotobaclusters").await?);
    strangers_are_refused(trial, &address).await?;
    by_driver(trial, &first_ca).await?;
    say(kubectl.run(&format!("exec {name}-0 -- /kotoba user list")).await?);
    Kubectl::plugin(trial)?.run(&format!("cancel {name} {name}-2")).await?;
    back_up(trial).await?;

    resource.annotate("kotoba.dev/rotate-ca", Some("once")).await?;
    say(resource
        .wait_for_reason(("TLSReady", "True", "Rotating"), LIMIT)
        .await?);
    operator::kill(trial).await?;
    wait_for_certificates(&resource, "Rotating").await?;
    let second_ca = ca(trial).await?;
    ensure!(!second_ca.contains(&first_ca), "the first CA is still trusted");
    for trusted in [&first_ca, &second_ca] {
        by_driver(trial, trusted).await?;
    }
    writer.wait_for_more(40).await?;
    trial.finish_unharmed(writer, "access and a new CA").await?;
    ensure!(inventory::take(trial).await?.pods == before.pods, "pods were made anew");
    let log = kubectl
        .run(&format!("logs --selector kotoba.dev/cluster={name} --tail=-1"))
        .await?;
    for line in [
        r#""audit":"login","user":"shop""#,
        r#""audit":"call","user":"(backup)""#,
        r#""audit":"call","user":"admin""#,
    ] {
        ensure!(log.contains(line), "the audit log lacks {line}");
    }
    ensure!(!log.contains(PASSWORD), "a password is in the log");
    trial.verify_writes().await
}

async fn wait_for_certificates(resource: &Resource, first: &str) -> Result<()> {
    resource.wait_for_reason(("TLSReady", "True", first), LIMIT).await?;
    say(resource
        .wait_for_reason(("TLSReady", "True", "Valid"), ROTATION_LIMIT)
        .await?);
    Ok(())
}

pub(super) async fn ca(trial: &Trial) -> Result<String> {
    let maps: Api<ConfigMap> = Api::namespaced(trial.kube.clone(), trial.installation.namespace);
    let map = maps.get(&format!("{}-ca", trial.installation.cluster)).await?;
    map.data.and_then(|mut data| data.remove("ca.crt")).context("no ca.crt")
}

async fn strangers_are_refused(trial: &Trial, address: &str) -> Result<()> {
    let is_refused = async |address: &str, credentials: Credentials, because: &str| {
        let told = Member::connect_as(address, credentials)?.status().await.err();
        let told = told.context("a stranger was served")?.to_string();
        ensure!(told.contains(because), "{told}");
        Ok(())
    };
    is_refused(address, Credentials::default(), "needs a login").await?;
    if address.starts_with("127.") {
        kotoba_testing::unsupported("behind a port-forward no client is on another machine");
        return Ok(());
    }
    let (plain, password) = (
        format!("http://{address}"),
        Credentials::default().with_password("shop", PASSWORD),
    );
    is_refused(&plain, password, "accepts passwords only over TLS").await?;
    trial
        .resource()
        .edit(&json!({"spec": {"tls": {"clients": {"mode": "Required"}}}}))
        .await?;
    trial.resource().wait_for("Ready", "True", LIMIT).await?;
    is_refused(&plain, Credentials::default(), "accepts clients only over TLS").await
}

pub(super) async fn password_in(trial: &Trial, secret: &str) -> Result<String> {
    let secret = Api::<Secret>::namespaced(trial.kube.clone(), trial.installation.namespace)
        .get(secret)
        .await?;
    let password = secret
        .data
        .and_then(|mut data| data.remove("password"))
        .context("no password")?;
    Ok(String::from_utf8(password.0)?)
}

async fn by_driver(trial: &Trial, ca: &str) -> Result<()> {
    let (settings, namespace) = (&trial.settings, trial.installation.namespace);
    let mut service = reach::find_service(&trial.kube, namespace, trial.installation.cluster).await?;
    service.port = BOLT_PORT;
    let reach = reach::open(settings, &trial.platform.kubeconfig, namespace, &service).await?;
    log_in_by_driver(trial, ca, &reach.address).await
}

/// Logs in as the reader `report`, with the password that the operator has generated.
pub(super) async fn log_in_by_driver(trial: &Trial, ca: &str, address: &str) -> Result<()> {
    let settings = &trial.settings;
    let trusted: PathBuf = trial.scratch("ca.crt")?;
    std::fs::write(&trusted, ca)?;
    let _turn = crate::tools::DRIVER.lock().await;
    let output = Program::new(settings.repository.join("node/tests/drivers/run.sh"))
        .env("PROGRAM", "login.py")
        .env("SSL_CERT_FILE", &trusted)
        .env("KOTOBA_PASSWORD", password_in(trial, "report").await?)
        .args(["python==6.*", address, "report"])
        .output(LIMIT)
        .await?;
    match output.status.code() {
        Some(0) => say(format!("a driver logs in at neo4j+s://{address}")),
        Some(NO_DRIVER) => kotoba_testing::missing("the Python driver could not be installed"),
        Some(_) | None => anyhow::bail!("the driver says:{}", last_lines(&output)),
    }
    Ok(())
}

async fn back_up(trial: &Trial) -> Result<()> {
    let store = backup::make_volume(trial, backup::VOLUME).await?;
    backup::once(trial, "closed", &store).await.map(drop)
}
