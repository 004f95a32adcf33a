//! Several applications share a cluster, each with its own database and login.

use anyhow::{Result, ensure};
use kotoba_proto::{Credentials, KotobaCluster, Options};
use serde_json::json;

use super::application::{Login, expect_output};
use super::disasters::rows;
use super::logins::{log_in_as_admin, with_access};
use super::{LIMIT, WRITES_AFTER, apply, create, expect, finish, wait_until_ready};
use crate::kubectl::Kubectl;
use crate::kubernetes::resource::{Resource, State};
use crate::say::say;
use crate::steps::backup;
use crate::steps::secure::{ca, password_in};
use crate::trial::Trial;
use crate::wait::{until, when_none};

const VOLUME: &str = "tenant-backups";
const BOOKS: &str = "MATCH (b:Book) RETURN count(b) AS books";
const DENIED: &str = "does not have the privilege ACCESS";

fn resource(trial: &Trial, kind: &str, name: &str) -> Resource {
    Resource::of_kind(&trial.kube, kind, trial.installation.namespace, name)
}

async fn apply_example(trial: &Trial) -> Result<()> {
    let kubectl = Kubectl::find(trial).await?;
    let name = trial.installation.cluster;
    let example = std::fs::read_to_string(trial.settings.repository.join("docs/examples/tenants.yaml"))?;
    let file = trial.scratch("tenants.yaml")?;
    std::fs::write(&file, example.replace("sample", name))?;
    kubectl.run(&format!("apply -f {}", file.display())).await.map(drop)
}

/// Applies the example of the manual before its cluster exists.
pub async fn two_databases(trial: &mut Trial) -> Result<()> {
    apply_example(trial).await?;
    let shop = resource(trial, "KotobaDatabase", "shop");
    expect(&shop, ("Ready", "False", "WaitingForCluster"), &["no KotobaCluster"]).await?;
    let mut spec = with_access();
    (spec["replicas"], spec["access"]) = (json!(3), json!({"serviceAccounts": true}));
    wait_until_ready(&apply(trial, spec).await?).await?;
    use_example(trial).await
}

/// Turns logins on in a cluster that runs, and applies the example of the manual to it.
pub async fn in_running_cluster(trial: &mut Trial) -> Result<()> {
    let mut spec = with_access();
    spec["access"] = json!({"anonymous": "None", "serviceAccounts": true});
    let cluster = trial.resource();
    cluster.edit(&json!({"spec": spec})).await?;
    expect(&cluster, ("AccessControlled", "True", "LoginRequired"), &[]).await?;
    apply_example(trial).await?;
    use_example(trial).await
}

async fn use_example(trial: &mut Trial) -> Result<()> {
    let kubectl = Kubectl::find(trial).await?;
    let name = trial.installation.cluster;
    kubectl
        .run("wait kdb,ku --all --for=condition=Ready --timeout=50s")
        .await?;
    say(kubectl.run("get kdb,ku").await?);
    for kind in ["kdb shop", "ku shop-app"] {
        let rename = format!(r#"patch {kind} --type merge -p {{"spec":{{"name":"other"}}}}"#);
        kubectl.is_refused(&rename, "cannot be renamed").await?;
    }

    let audience = &format!("kotoba.dev/{}/{name}", trial.installation.namespace);
    let librarian = Login::Token {
        account: "library",
        audience,
    };
    each_reaches_only_its_database(trial, librarian, audience).await?;
    restore_under_a_writer(trial, librarian).await?;
    delete_resources(trial).await?;
    kubectl.run("delete serviceaccount library").await.map(drop)
}

async fn each_reaches_only_its_database(trial: &Trial, librarian: Login<'_>, audience: &str) -> Result<()> {
    let shopkeeper = Login::Password("shop-login");
    let stranger = Login::Token {
        account: "default",
        audience,
    };
    let for_another_cluster = Login::Token {
        account: "library",
        audience: "kotoba.dev/elsewhere/other",
    };
    let creation = "UNWIND range(1, 500) AS n CREATE (:Book {number: n}) RETURN count(*) AS created";
    for (login, arguments, expected) in [
        (librarian, &[creation][..], "created\n500\n"),
        (librarian, &["--database=shop", BOOKS], DENIED),
        (librarian, &["--database=neo4j", BOOKS], DENIED),
        (shopkeeper, &[BOOKS], "books\n0\n"),
        (shopkeeper, &["--database=library", BOOKS], DENIED),
        (stranger, &["--database=library", BOOKS], "does not have"),
        (for_another_cluster, &[BOOKS], "its audience"),
    ] {
        expect_output(trial, login, arguments, expected).await?;
    }
    let grants = json!([{"database": "library", "role": "Reader"}]);
    let spec = json!({"cluster": trial.installation.cluster, "certificateSecret": "report-login", "grants": grants});
    let report = backup::apply(trial, "KotobaUser", "report", spec).await?;
    expect(&report, ("Ready", "True", "Created"), &[]).await?;
    expect_output(trial, Login::Certificate("report-login"), &[BOOKS], "books\n500\n").await
}

pub(super) async fn as_admin(trial: &mut Trial) -> Result<KotobaCluster> {
    log_in_as_admin(trial).await?;
    let address = trial.forward().await?;
    Ok(KotobaCluster::connect_as(
        &address,
        Options::default(),
        trial.credentials.clone(),
    )?)
}

async fn restore_under_a_writer(trial: &mut Trial, librarian: Login<'_>) -> Result<()> {
    let admin = as_admin(trial).await?;
    let name = trial.installation.cluster;
    trial.credentials = Credentials::default()
        .with_tls(Some(&ca(trial).await?), None)?
        .with_password("shop-app", &password_in(trial, "shop-login").await?);
    let writer = trial.writer().await?;
    backup::once(trial, "tenants", &backup::make_volume(trial, VOLUME).await?).await?;
    rows(&admin, "DROP DATABASE library").await?;
    let library = resource(trial, "KotobaDatabase", "library");
    expect(&library, ("Ready", "False", "Dropped"), &["kubectl kotoba restore"]).await?;
    writer.wait_for_more(WRITES_AFTER).await?;

    let plugin = Kubectl::plugin(trial)?;
    plugin
        .is_refused(&format!("restore {name} --database shop"), "exists")
        .await?;
    say(plugin
        .program(&format!("restore {name} --database library"))
        .run(LIMIT)
        .await?);
    expect(&library, ("Ready", "True", "Adopted"), &[]).await?;
    expect(
        &resource(trial, "KotobaUser", "library-app"),
        ("Ready", "True", "Created"),
        &[],
    )
    .await?;
    expect_output(trial, librarian, &[BOOKS], "books\n500\n").await?;
    finish(trial, writer).await?;
    let kubectl = Kubectl::find(trial).await?;
    kubectl.run("delete kotobabackup tenants").await?;
    kubectl
        .run(&format!("delete jobs --selector kotoba.dev/job-of={name}"))
        .await?;
    kubectl
        .run(&format!("delete pvc {VOLUME} --wait=false"))
        .await
        .map(drop)
}

/// Only the database that a resource has created under the policy `Delete` goes with it.
async fn delete_resources(trial: &mut Trial) -> Result<()> {
    let kubectl = Kubectl::find(trial).await?;
    let admin = as_admin(trial).await?;
    let spec = json!({"cluster": trial.installation.cluster, "deletionPolicy": "Delete"});
    let scratch = backup::apply(trial, "KotobaDatabase", "scratch", spec).await?;
    expect(&scratch, ("Ready", "True", "Created"), &["is dropped"]).await?;
    kubectl.run("delete kdb,ku --all").await?;
    until("end of the users and their certificates", LIMIT, || async {
        let users = rows(&admin, "SHOW USERS").await?.len();
        let secrets = kubectl
            .run("get secrets --selector kotoba.dev/user --field-selector type=kubernetes.io/tls --output name")
            .await?;
        Ok(when_none(
            (users > 1 || !secrets.is_empty()).then(|| format!("{users} users, and {secrets}")),
        ))
    })
    .await?;
    until("drop of the database", LIMIT, || async {
        let left = rows(&admin, "SHOW DATABASES WHERE name = 'scratch'").await?;
        Ok(when_none((!left.is_empty()).then(|| "it exists".to_owned())))
    })
    .await?;
    let kept = rows(&admin, "SHOW DATABASES WHERE name IN ['shop', 'library']").await?;
    ensure!(kept.len() == 2, "only these databases are left: {kept:?}");
    Ok(())
}

/// The API server of Kubernetes serves as the OpenID Connect provider.
pub async fn open_id_connect(trial: &mut Trial) -> Result<()> {
    const BINDING: &str = "clusterrolebinding kotoba-test-discovery";
    if !trial.platform.is_ours() {
        kotoba_testing::unsupported("the issuer of this Kubernetes is not known");
        return Ok(());
    }
    let auditor = format!("system:serviceaccount:{}:default", trial.installation.namespace);
    let issuer = json!({
        "name": "corp", "url": "https://kubernetes.default.svc.cluster.local", "caConfigMap": "kube-root-ca.crt",
        "audience": "graph", "groupsClaim": "sub", "mappings": [{"group": auditor, "role": "reader"}],
    });
    let cluster = create(trial, json!({"access": {"issuers": [issuer]}})).await?;
    expect(&cluster, ("TokensAccepted", "False", "Failing"), &["403"]).await?;
    let kubectl = Kubectl::find(trial).await?;
    let role = "--clusterrole system:service-account-issuer-discovery --group system:unauthenticated";
    kubectl.run(&format!("create {BINDING} {role}")).await?;
    expect(&cluster, ("TokensAccepted", "True", "Accepted"), &["corp"]).await?;
    let login = Login::Token {
        account: "default",
        audience: "graph",
    };
    expect_output(
        trial,
        login,
        &["SHOW CURRENT USER YIELD user"],
        &format!("corp:{auditor}"),
    )
    .await?;
    expect_output(trial, login, &["CREATE ()"], "does not have").await?;

    cluster.edit(&json!({"spec": {"access": {"issuers": null}}})).await?;
    let still_there = |state: &State| state.condition("TokensAccepted").map(|left| left.to_string());
    cluster.wait_until("end of the issuer", LIMIT, still_there).await?;
    expect_output(trial, login, &["RETURN 1"], "no key of a known issuer").await?;
    kubectl.run(&format!("delete {BINDING}")).await.map(drop)
}
