//! An application knows nothing but what the status says: inside Kubernetes by the ConfigMap, outside by the exposed service.

use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use k8s_openapi::api::core::v1::{Pod, Service};
use kube::api::{Api, DeleteParams, LogParams, Patch, PatchParams, PostParams};
use serde_json::{Value, json};

use super::create::MEMBERS;
use crate::kubernetes::reach;
use crate::kubernetes::resource::State;
use crate::process::{Program, last_lines};
use crate::say::say;
use crate::trial::Trial;
use crate::wait::{Seen, until, when_none};

const LIMIT: Duration = Duration::from_secs(90);
const POD_LIMIT: Duration = Duration::from_secs(240);
const DIAL_EVERY: Duration = Duration::from_millis(5);
/// With its installation.
const DRIVER_LIMIT: Duration = Duration::from_secs(240);
const NO_DRIVER: i32 = 77;
const APPLICATION: &str = "application";
const STATEMENT: &str = "RETURN 6 * 7 AS answer";
const ANSWER: &str = "answer\n42";

pub async fn connect(trial: &mut Trial) -> Result<()> {
    let connection = trial.resource().state().await?.status()["connection"].clone();
    say(connection.to_string());
    from_inside(trial, &connection).await?;
    by_node_ports(trial).await?;
    by_a_load_balancer(trial).await
}

/// A client that does not try again dials the service all the time, while a pod stops and its successor starts.
pub async fn while_a_pod_stops(trial: &mut Trial) -> Result<()> {
    let address = trial.address().await?;
    if address.starts_with("127.") {
        kotoba_testing::unsupported("the service's address is not routed to this machine");
        return Ok(());
    }
    let (pods, name) = (trial.pods(), format!("{}-1", trial.installation.cluster));
    let replaced = async {
        let uid = pods.delete(&name, None).await?;
        pods.wait_for_successors(&[(name.clone(), uid)].into(), POD_LIMIT).await
    };
    let (mut dialled, mut pace) = (0, tokio::time::interval(DIAL_EVERY));
    let refused = async {
        while reach::answers(&address).await {
            dialled += 1;
            pace.tick().await;
        }
    };
    tokio::select! {
        replaced = replaced => replaced?,
        () = refused => bail!("a connection to the service failed"),
    }
    say(format!("all {dialled} connections were taken"));
    trial.wait_until_whole(MEMBERS, POD_LIMIT).await.map(drop)
}

/// Its containers are the command line, by the service and by the members' own names.
async fn from_inside(trial: &Trial, connection: &Value) -> Result<()> {
    let image = trial.images()?.node.name();
    let container = |name: &str, arguments: &[&str]| {
        json!({
            "name": name,
            "image": image,
            "args": arguments,
            "envFrom": [{"configMapRef": {"name": connection["configMap"]}}],
            "securityContext": {"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}},
        })
    };
    let pod = json!({
        "metadata": {"name": APPLICATION},
        "spec": {
            "restartPolicy": "Never",
            "securityContext": {"runAsNonRoot": true, "seccompProfile": {"type": "RuntimeDefault"}},
            "containers": [
                container("service", &["query", "--csv", STATEMENT]),
                container("members", &["--cluster", "$(KOTOBA_MEMBERS)", "query", "--csv", STATEMENT]),
            ],
        },
    });
    let pods: Api<Pod> = Api::namespaced(trial.kube.clone(), trial.installation.namespace);
    let made = pods.create(&PostParams::default(), &serde_json::from_value(pod)?).await;
    made.context("making the application's pod")?;
    until("end of the application", LIMIT, || async {
        let phase = pods.get(APPLICATION).await?.status.and_then(|status| status.phase);
        Ok(match phase.as_deref() {
            Some("Succeeded" | "Failed") => Seen::Done(()),
            other => Seen::Waiting(format!("it is {other:?}")),
        })
    })
    .await?;
    for container in ["service", "members"] {
        let of_it = LogParams {
            container: Some(container.to_owned()),
            ..LogParams::default()
        };
        let printed = pods.logs(APPLICATION, &of_it).await.context("reading its log")?;
        ensure!(
            printed.trim_end() == ANSWER,
            "by the {container} it printed {printed:?}"
        );
    }
    pods.delete(APPLICATION, &DeleteParams::default()).await?;
    Ok(())
}

async fn by_node_ports(trial: &Trial) -> Result<()> {
    let resource = trial.resource();
    match resource.try_edit(&json!({"spec": {"expose": {}}})).await {
        Err(error) if format!("{error:#}").contains("expose.openToAll") => {}
        other => bail!("a way in for all was not refused as such: {other:?}"),
    }
    resource
        .edit(&json!({"spec": {"expose": {"type": "NodePort", "openToAll": true}}}))
        .await?;
    say(resource
        .wait_for_reason(("Exposed", "True", "OpenToAll"), LIMIT)
        .await?);
    let (grpc, bolt) = external(trial, "").await?;
    if !trial.platform.is_ours() {
        kotoba_testing::unsupported("the nodes of this Kubernetes may not be routed to this machine");
        return Ok(());
    }
    wait_for_port(&grpc).await?;
    let kotoba = Program::new(trial.settings.binaries().join("kotoba"));
    let printed = kotoba
        .args(["--cluster", &grpc, "query", "--csv", STATEMENT])
        .run(LIMIT)
        .await?;
    ensure!(printed.trim_end() == ANSWER, "at {grpc} it printed {printed:?}");
    let _turn = crate::tools::DRIVER.lock().await;
    let driver = Program::new(trial.settings.repository.join("node/tests/drivers/run.sh")).env("PROGRAM", "count.py");
    let address = bolt.strip_prefix("neo4j://").context("no routing URI")?;
    let output = driver.args(["python==6.*", address]).output(DRIVER_LIMIT).await?;
    match output.status.code() {
        Some(0) => say(format!("a routing driver works at {bolt}")),
        Some(NO_DRIVER) => kotoba_testing::missing("the Python driver could not be installed"),
        Some(_) | None => bail!("the driver at {bolt} says:{}", last_lines(&output)),
    }
    Ok(())
}

pub(super) async fn wait_for_port(address: &str) -> Result<()> {
    until("open node port", LIMIT, || async {
        Ok(when_none(
            (!reach::answers(address).await).then(|| format!("{address} does not answer")),
        ))
    })
    .await
}

/// This Kubernetes has no controller of load balancers, so the test writes the address as one would. No client dials it.
async fn by_a_load_balancer(trial: &Trial) -> Result<()> {
    let (resource, name) = (trial.resource(), format!("{}-external", trial.installation.cluster));
    let limited = json!({"type": "LoadBalancer", "openToAll": false, "sourceRanges": ["203.0.113.0/24"]});
    resource.edit(&json!({"spec": {"expose": limited}})).await?;
    say(resource
        .wait_for_reason(("Exposed", "True", "SourceRanges"), LIMIT)
        .await?);
    let services: Api<Service> = Api::namespaced(trial.kube.clone(), trial.installation.namespace);
    if trial.platform.is_ours() {
        let address = json!({"status": {"loadBalancer": {"ingress": [{"hostname": "graph.example.com"}]}}});
        services
            .patch_status(&name, &PatchParams::default(), &Patch::Merge(address))
            .await?;
        external(trial, "graph.example.com:7700").await?;
    }
    resource.edit(&json!({"spec": {"expose": null}})).await?;
    resource.wait_for("Exposed", "False", LIMIT).await?;
    ensure!(
        services.get_opt(&name).await?.is_none(),
        "the service {name} is still there"
    );
    Ok(())
}

/// Waits till the status has an external gRPC address with this beginning; gives it, and the URI for drivers.
pub(super) async fn external(trial: &Trial, beginning: &str) -> Result<(String, String)> {
    let address = |state: &State, kind: &str| Some(state.status()["connection"]["external"][kind].as_str()?.to_owned());
    let missing = |state: &State| match address(state, "grpc") {
        Some(grpc) if grpc.starts_with(beginning) => None,
        other => Some(format!("it is {other:?}")),
    };
    let state = trial
        .resource()
        .wait_until("external address", POD_LIMIT, missing)
        .await?;
    address(&state, "grpc")
        .zip(address(&state, "bolt"))
        .context("no URI for drivers")
}
