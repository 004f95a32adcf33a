//! Pods that run one statement, as an application with its own login would.

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use kube::api::{Api, DeleteParams, LogParams, PostParams};
use serde_json::{Value, json};

use super::LIMIT;
use crate::trial::Trial;
use crate::wait::{until, when_none};

const FOLDER: &str = "/var/run/graph";

#[derive(Clone, Copy)]
pub enum Login<'a> {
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
    let pods: Api<Pod> = Api::namespaced(trial.kube.clone(), trial.installation.namespace);
    let pod = serde_json::from_value(manifest(trial, login, arguments)?)?;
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
        "{arguments:?} printed {printed:?} instead of {expected:?}"
    );
    Ok(())
}

fn manifest(trial: &Trial, login: Login<'_>, arguments: &[&str]) -> Result<Value> {
    let cluster = trial.installation.cluster;
    let (account, variables, files, flags) = match login {
        Login::Password(secret) | Login::Certificate(secret) => {
            let flags = match login {
                Login::Certificate(_) => vec![("cert", "tls.crt"), ("key", "tls.key")],
                _ => Vec::new(),
            };
            let files = json!([{"secret": {"name": secret}}]);
            ("default", json!({"secretRef": {"name": secret}}), files, flags)
        }
        Login::Token { account, audience } => {
            let files = json!([
                {"serviceAccountToken": {"path": "token", "audience": audience}},
                {"configMap": {"name": format!("{cluster}-ca")}},
            ]);
            let variables = json!({"configMapRef": {"name": format!("{cluster}-connection")}});
            (account, variables, files, vec![("token-file", "token")])
        }
    };
    let mut args = vec!["query".to_owned(), "--csv".to_owned()];
    let flags = flags.into_iter().chain([("ca", "ca.crt")]);
    args.extend(flags.map(|(flag, file)| format!("--{flag}={FOLDER}/{file}")));
    args.extend(arguments.iter().map(|argument| (*argument).to_owned()));
    Ok(json!({
        "metadata": {"generateName": "application-"},
        "spec": {
            "restartPolicy": "Never",
            "serviceAccountName": account,
            "securityContext": {"runAsNonRoot": true, "seccompProfile": {"type": "RuntimeDefault"}},
            "volumes": [{"name": "login", "projected": {"sources": files}}],
            "containers": [{
                "name": "application",
                "image": trial.images()?.node.name(),
                "args": args,
                "envFrom": [variables],
                "volumeMounts": [{"name": "login", "mountPath": FOLDER}],
                "securityContext": {"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}},
            }],
        },
    }))
}
