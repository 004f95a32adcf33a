//! A port on this machine that leads to the HTTP port of a member, through the API server.
//!
//! `kubectl port-forward` keeps to one pod, and ends with it. Here every connection looks for a pod anew.

use std::io::{IsTerminal, Write};
use std::net::Ipv4Addr;
use std::process::Stdio;
use std::time::Duration;

use k8s_openapi::api::core::v1::Pod;
use kotoba_operator::names::{ClusterName, HTTP_PORT};
use kotoba_proto::terminal::printable_lines;
use kube::ResourceExt;
use kube::api::{Api, ListParams, Portforwarder};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::args::ConsoleArgs;
use crate::error::Error;
use crate::resource::Kubernetes;

const PORT: u16 = HTTP_PORT as u16;
/// For the list of pods, and for each pod's forward.
const ANSWER_WITHIN: Duration = Duration::from_secs(5);
/// More wait until some have ended.
const MAX_CONNECTIONS: usize = 256;

/// Until the process is ended.
pub async fn serve(kubernetes: Kubernetes, args: ConsoleArgs, out: &mut impl Write) -> Result<(), Error> {
    kubernetes.cluster(&args.cluster).await?;
    let pods = Pods {
        api: Api::namespaced(kubernetes.client, &kubernetes.namespace),
        cluster: ClusterName {
            namespace: kubernetes.namespace,
            name: args.cluster,
        },
    };
    // Missing rights are told here, and not by a page that does not load.
    pods.forward(0).await?.1.abort();
    let listener = listen(args.port).await?;
    let address = format!("http://{}", listener.local_addr()?);
    writeln!(
        out,
        "The console of {} is at {address} (ctrl-c ends it)",
        pods.cluster.name
    )?;
    out.flush()?;
    if !args.no_browser && std::io::stdout().is_terminal() {
        open_browser(&address);
    }
    let mut connections = JoinSet::new();
    for number in 0.. {
        connections.spawn(pods.clone().relay(listener.accept().await?.0, number));
        while connections.try_join_next().is_some() {}
        if connections.len() == MAX_CONNECTIONS {
            connections.join_next().await;
        }
    }
    Ok(())
}

/// The browser keeps history and saved queries by port, so the usual one is tried first.
async fn listen(typed: Option<u16>) -> Result<TcpListener, Error> {
    let bind = async |port| {
        TcpListener::bind((Ipv4Addr::LOCALHOST, port))
            .await
            .map_err(|source| Error::Listen { port, source })
    };
    match bind(typed.unwrap_or(PORT)).await {
        Err(_) if typed.is_none() => bind(0).await,
        bound => bound,
    }
}

/// Where there is no such program the address is printed all the same.
fn open_browser(address: &str) {
    let mut program = tokio::process::Command::new(if cfg!(target_os = "macos") { "open" } else { "xdg-open" });
    let _ = program
        .arg(address)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn();
}

#[derive(Clone)]
struct Pods {
    api: Api<Pod>,
    cluster: ClusterName,
}

impl Pods {
    async fn relay(self, mut local: TcpStream, number: usize) {
        match self.forward(number).await {
            Ok((pod, mut forwarder)) => {
                let mut remote = forwarder.take_stream(PORT).expect("a forwarded port has a stream");
                let _ = local.set_nodelay(true);
                tokio::select! {
                    // Either end may go away at any time.
                    _ = tokio::io::copy_bidirectional(&mut local, &mut remote) => {}
                    Some(reason) = forwarder.take_error(PORT).expect("a forwarded port has its errors") => {
                        eprintln!("kubectl kotoba: the connection to pod {pod} has ended: {}", printable_lines(reason));
                    }
                }
                forwarder.abort();
            }
            Err(error) => eprintln!("kubectl kotoba: {}", printable_lines(error.with_causes())),
        }
    }

    async fn forward(&self, number: usize) -> Result<(String, Portforwarder), Error> {
        let name = self.cluster.name.clone();
        let listed = timeout(
            ANSWER_WITHIN,
            self.api
                .list(&ListParams::default().labels(&self.cluster.selector_text())),
        )
        .await;
        let listed = listed.map_err(|_| Error::Deadline {
            pod: "the API server".to_owned(),
        })?;
        let listed = listed.map_err(|source| Error::Pods {
            name: name.clone(),
            source: Box::new(source),
        })?;
        let mut error = Error::NobodyToAsk(name);
        for pod in in_order(&listed.items, number) {
            error = match timeout(ANSWER_WITHIN, self.api.portforward(&pod, &[PORT])).await {
                Ok(Ok(forwarder)) => return Ok((pod, forwarder)),
                Ok(Err(source)) => Error::Forward {
                    pod,
                    source: Box::new(source),
                },
                Err(_) => Error::Deadline { pod },
            };
        }
        Err(error)
    }
}

/// Ready pods take turns, since one may have failed a moment ago. Behind them come the others that run: a cluster without a majority
/// has none that is ready, and its console says why.
pub fn in_order(pods: &[Pod], number: usize) -> Vec<String> {
    let runs = |pod: &&Pod| {
        pod.status
            .as_ref()
            .is_some_and(|status| status.phase.as_deref() == Some("Running"))
    };
    let is_ready = |pod: &&Pod| {
        let mut conditions = pod.status.iter().flat_map(|status| status.conditions.iter().flatten());
        conditions.any(|condition| condition.type_ == "Ready" && condition.status == "True")
    };
    let staying = pods
        .iter()
        .filter(runs)
        .filter(|pod| pod.metadata.deletion_timestamp.is_none());
    let in_turn = |mut pods: Vec<&Pod>| {
        let first = number % pods.len().max(1);
        pods.rotate_left(first);
        Vec::from_iter(pods.into_iter().map(ResourceExt::name_any))
    };
    let (ready, others) = staying.partition(is_ready);
    [in_turn(ready), in_turn(others)].concat()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn ready_pods_take_turns_and_pods_that_end_are_left_out() {
        let pod = |name: &str, phase: &str, ready: &str, deleted: Option<&str>| -> Pod {
            let status = json!({"phase": phase, "conditions": [{"type": "Ready", "status": ready}]});
            serde_json::from_value(json!({"metadata": {"name": name, "deletionTimestamp": deleted}, "status": status}))
                .unwrap()
        };
        let pods = [
            pod("starts", "Running", "False", None),
            pod("a", "Running", "True", None),
            pod("ends", "Running", "True", Some("2026-01-01T00:00:00Z")),
            pod("waits", "Pending", "False", None),
            pod("b", "Running", "True", None),
        ];
        assert_eq!(in_order(&pods, 0), ["a", "b", "starts"]);
        assert_eq!(in_order(&pods, 1), ["b", "a", "starts"]);
    }
}
