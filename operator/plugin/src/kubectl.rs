//! The commands that hand the terminal over to kubectl: `shell` and `logs`.

use std::io::IsTerminal;
use std::os::unix::process::CommandExt;
use std::process::Command;

use k8s_openapi::api::core::v1::Pod;
use kotoba_operator::names::{CLUSTER_LABEL, CONTAINER, JOB_OF_LABEL};

use crate::args::{Access, LogsArgs, ShellArgs};
use crate::console::in_order;
use crate::error::Error;
use crate::resource::Kubernetes;

/// A cluster has fewer pods than this. By default kubectl follows only five.
const MAX_FOLLOWED_PODS: usize = 128;

/// The shell runs in a member's pod, where it logs in with the member's certificate. No password leaves Kubernetes.
pub async fn shell(kubernetes: &Kubernetes, access: &Access, args: ShellArgs) -> Result<(), Error> {
    kubernetes.cluster(&args.cluster).await?;
    let pods: Vec<Pod> = kubernetes.list(&format!("{CLUSTER_LABEL}={}", args.cluster)).await?;
    let pod = in_order(&pods, 0)
        .into_iter()
        .next()
        .ok_or(Error::NobodyToAsk(args.cluster))?;
    let mut command = kubectl(kubernetes, access);
    command.args(["exec", &pod, "--container", CONTAINER, "--stdin"]);
    if std::io::stdin().is_terminal() && std::io::stdout().is_terminal() {
        command.arg("--tty");
    }
    command.args(["--", "/kotoba", "shell"]).args(args.arguments);
    Err(Error::Kubectl(command.exec()))
}

pub async fn logs(kubernetes: &Kubernetes, access: &Access, args: LogsArgs) -> Result<(), Error> {
    kubernetes.cluster(&args.cluster).await?;
    let [of_members, of_jobs] = selectors(&args.cluster);
    let mut command = kubectl(kubernetes, access);
    command
        .args(["logs", "--container", CONTAINER, "--prefix", "--ignore-errors"])
        .arg(format!("--selector={}", if args.jobs { of_jobs } else { of_members }))
        .arg(format!("--max-log-requests={MAX_FOLLOWED_PODS}"))
        .arg(format!("--tail={}", args.tail))
        .args(args.follow.then_some("--follow"))
        .args(args.previous.then_some("--previous"));
    Err(Error::Kubectl(command.exec()))
}

/// Returns the selector of a cluster's members and read replicas, and that of its jobs.
pub fn selectors(cluster: &str) -> [String; 2] {
    [
        format!("app.kubernetes.io/name=kotoba,app.kubernetes.io/instance={cluster}"),
        format!("{JOB_OF_LABEL}={cluster}"),
    ]
}

fn kubectl(kubernetes: &Kubernetes, access: &Access) -> Command {
    let mut command = Command::new("kubectl");
    command
        .arg(format!("--namespace={}", kubernetes.namespace))
        .args(access.context.iter().map(|context| format!("--context={context}")))
        .args(access.as_user.iter().map(|user| format!("--as={user}")))
        .args(access.as_group.iter().map(|group| format!("--as-group={group}")));
    if let Some(file) = &access.kubeconfig {
        command.arg("--kubeconfig").arg(file);
    }
    command
}
