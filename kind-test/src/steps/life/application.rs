//! Pods that run one statement, as an application with its own login would.

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use kube::api::{Api, DeleteParams, LogParams, PostParams};
use serde_json::{Value, json};

use super::LIMIT;
use crate::settings::Installation;
use crate::trial::Trial;
use crate::wait::{until, when_none};

const FOLDER: &str = "/var/run/graph";

#[derive(Clone, Copy)]
pub enum Login<'a> {
    /// The pod logs in as admin, with the Secret and the ConfigMaps of the cluster.
    Admin,
    /// The pod knows nothing but this generated Secret.
    Password(&'a str),
    Certificate(&'a str),
    Token {
        account: &'a str,
        audience: &'a str,
    },
}

/// Runs `kotoba query` with these arguments, and requires that it prints the text, as a result or as an error.
pub async fn expect_output(trial: &Trial, login: Login<'_>, arguments: &[&str], expected: &str) -> Result<()> {
    let pod = manifest(trial, login, arguments)?;
    expect_output_of(trial, trial.installation.namespace, pod, expected).await
}

/// Runs `kotoba query` with these arguments in a pod of another namespace, which knows nothing but the cluster's address.
pub async fn expect_output_of_stranger(trial: &Trial, arguments: &[&str], expected: &str) -> Result<()> {
    let Installation { namespace, cluster, .. } = trial.installation;
    let address = format!("--cluster={cluster}.{namespace}.svc:7700");
    let args = [&[address.as_str(), "query", "--csv"], arguments].concat();
    let pod = pod_with(trial, json!({"args": args}))?;
    expect_output_of(trial, trial.installation.operator_namespace, pod, expected).await
}

async fn expect_output_of(trial: &Trial, namespace: &str, manifest: Value, expected: &str) -> Result<()> {
    let pods: Api<Pod> = Api::namespaced(trial.kube.clone(), namespace);
    let arguments = manifest["spec"]["containers"][0]["args"].clone();
    let pod = serde_json::from_value(manifest)?;
    let name = pods
        .create(&PostParams::default(), &pod)
        .await
        .context("creating a pod")?
        .name_any();
    until("end of the application", LIMIT, || async {
        let phase = pods.get(&name).await?.status.and_then(|status| status.phase);
        let has_ended = matches!(phase.as_deref(), Some("Succeeded" | "Failed"));
        Ok(when_none((!has_ended).then(|| format!("it is {phase:?}"))))
    })
    .await?;
    let printed = pods.logs(&name, &LogParams::default()).await?;
    pods.delete(&name, &DeleteParams::default()).await?;
    ensure!(
        printed.contains(expected),
        "{arguments} printed {printed:?} instead of {expected:?}"
    );
    Ok(())
}

fn manifest(trial: &Trial, login: Login<'_>, arguments: &[&str]) -> Result<Value> {
    let cluster = trial.installation.cluster;
    let connection = json!({"configMapRef": {"name": format!("{cluster}-connection")}});
    let ca = json!({"configMap": {"name": format!("{cluster}-ca")}});
    let (account, variables, files, flags) = match login {
        Login::Admin => ("default", connection, json!([ca]), Vec::new()),
        Login::Password(secret) | Login::Certificate(secret) => {
            let flags = match login {
                Login::Certificate(_) => vec![("cert", "tls.crt"), ("key", "tls.key")],
                _ => Vec::new(),
            };
            let files = json!([{"secret": {"name": secret}}]);
            ("default", json!({"secretRef": {"name": secret}}), files, flags)
        }
        Login::Token { account, audience } => {
            let files = json!([{"serviceAccountToken": {"path": "token", "audience": audience}}, ca]);
            (account, connection, files, vec![("token-file", "token")])
        }
    };
    let mut args = vec!["query".to_owned(), "--csv".to_owned()];
    let flags = flags.into_iter().chain([("ca", "ca.crt")]);
    args.extend(flags.map(|(flag, file)| format!("--{flag}={FOLDER}/{file}")));
    args.extend(arguments.iter().map(|argument| (*argument).to_owned()));
    let mut container = json!({
        "args": args,
        "envFrom": [variables],
        "volumeMounts": [{"name": "login", "mountPath": FOLDER}],
    });
    if matches!(login, Login::Admin) {
        let key = |key: &str| json!({"secretKeyRef": {"name": format!("{cluster}-admin"), "key": key}});
        container["env"] = json!([
            {"name": "KOTOBA_USER", "valueFrom": key("username")},
            {"name": "KOTOBA_PASSWORD", "valueFrom": key("password")},
        ]);
    }
    let mut pod = pod_with(trial, container)?;
    pod["spec"]["serviceAccountName"] = json!(account);
    pod["spec"]["volumes"] = json!([{"name": "login", "projected": {"sources": files}}]);
    Ok(pod)
}

/// Returns a pod that runs `kotoba` once, in a container with these further fields.
fn pod_with(trial: &Trial, mut container: Value) -> Result<Value> {
    container["name"] = json!("application");
    container["image"] = json!(trial.images()?.node.name());
    container["securityContext"] = json!({"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}});
    Ok(json!({
        "metadata": {"generateName": "application-"},
        "spec": {
            "restartPolicy": "Never",
            "securityContext": {"runAsNonRoot": true, "seccompProfile": {"type": "RuntimeDefault"}},
            "containers": [container],
        },
    }))
}
