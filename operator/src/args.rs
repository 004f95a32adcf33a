//! The command line as typed (`Args`), and what the operator runs with (`Config`).

use std::net::SocketAddr;

use clap::{Parser, Subcommand, ValueEnum};

use crate::platform::Platform;

/// The Kubernetes operator of KotobaDB.
#[derive(Debug, Parser)]
#[command(name = "kotoba-operator", version)]
pub struct Args {
    #[command(subcommand)]
    pub command: Command,
}

#[derive(Debug, Subcommand)]
pub enum Command {
    /// Check an installation: KotobaCluster resources must be readable, and an operator must be renewing its lease.
    Check(CheckArgs),
    /// Print a CustomResourceDefinition as YAML.
    Crd {
        /// The resource whose definition is printed.
        #[arg(value_enum, default_value = "kotobaclusters")]
        kind: crate::crdgen::Kind,
    },
    /// Print the resources and metrics as JSON, from which `make generate` writes docs/reference.
    #[command(hide = true)]
    Reference,
    /// Run the operator until it is told to stop.
    Run(RunArgs),
}

/// The settings of the operator that is checked.
#[derive(Debug, clap::Args)]
pub struct CheckArgs {
    /// Namespaces that the operator watches, separated by commas. Default: all.
    #[arg(long, env = "KOTOBA_WATCH_NAMESPACES", value_delimiter = ',')]
    pub watch_namespaces: Vec<String>,

    /// Namespace of the operator's lease. Default: the namespace of the kubeconfig.
    #[arg(long, env = "POD_NAMESPACE")]
    pub namespace: Option<String>,

    /// Name of the lease that the active operator replica holds.
    #[arg(long, env = "KOTOBA_LEASE_NAME", default_value = "kotoba-operator")]
    pub lease_name: String,
}

#[derive(Debug, clap::Args)]
pub struct RunArgs {
    /// Database image for clusters whose spec does not name an image.
    #[arg(long, env = "KOTOBA_CLUSTER_IMAGE")]
    pub cluster_image: Option<String>,

    /// Namespaces to watch, separated by commas. Default: all.
    #[arg(long, env = "KOTOBA_WATCH_NAMESPACES", value_delimiter = ',')]
    pub watch_namespaces: Vec<String>,

    /// The operator's own namespace. It holds the lease, and its pods may connect to the members' peer port. Default:
    /// the namespace of the kubeconfig.
    #[arg(long, env = "POD_NAMESPACE")]
    pub namespace: Option<String>,

    /// Name of this process among the operator's replicas. Default: the host's name.
    #[arg(long, env = "POD_NAME")]
    pub identity: Option<String>,

    /// Name of the lease that the active operator replica holds.
    #[arg(long, env = "KOTOBA_LEASE_NAME", default_value = "kotoba-operator")]
    pub lease_name: String,

    /// Do not set a user and group id on pods. Use this if the platform assigns them, as OpenShift does.
    #[arg(long, env = "KOTOBA_ASSIGNED_USERS")]
    pub assigned_users: bool,

    /// Do not read Kubernetes nodes, which requires a cluster-wide permission. Zones are then taken only from the
    /// labels of pods.
    #[arg(long, env = "KOTOBA_WITHOUT_NODES")]
    pub without_nodes: bool,

    /// Address on which /livez, /readyz and /metrics are served. 0.0.0.0 also accepts IPv6 if the machine has it.
    #[arg(long, env = "KOTOBA_LISTEN", default_value = "0.0.0.0:8080")]
    pub listen: SocketAddr,

    /// What is logged, as a tracing filter.
    #[arg(long, env = "KOTOBA_LOG", default_value = "info")]
    pub log: String,

    /// How log lines are written.
    #[arg(long, env = "KOTOBA_LOG_FORMAT", value_enum, default_value = "text")]
    pub log_format: LogFormat,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum LogFormat {
    Text,
    Json,
}

/// The settings in use.
#[derive(Clone, Debug)]
pub struct Config {
    pub cluster_image: Option<String>,
    /// Empty: all.
    pub watch_namespaces: Vec<String>,
    pub platform: Platform,
    pub identity: String,
    pub lease_name: String,
    pub listen: SocketAddr,
}

impl From<RunArgs> for Config {
    fn from(typed: RunArgs) -> Self {
        let filled = |text: &String| !text.is_empty();
        let host = || std::env::var("HOSTNAME").ok().filter(filled);
        let pid = || format!("kotoba-operator-{}", std::process::id());
        Config {
            cluster_image: typed.cluster_image.filter(filled),
            watch_namespaces: typed.watch_namespaces.into_iter().filter(filled).collect(),
            platform: Platform {
                namespace: typed.namespace.filter(filled),
                assigns_users: typed.assigned_users,
                hides_nodes: typed.without_nodes,
            },
            identity: typed.identity.filter(filled).or_else(host).unwrap_or_else(pid),
            lease_name: typed.lease_name,
            listen: typed.listen,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn config(typed: &[&str]) -> Config {
        let Command::Run(run) = Args::parse_from(typed).command else {
            panic!("not a run command");
        };
        run.into()
    }

    #[test]
    fn namespaces_are_separated_by_commas_and_none_means_all() {
        let typed = [
            "kotoba-operator",
            "run",
            "--watch-namespaces",
            "a,b",
            "--identity",
            "one",
        ];
        assert_eq!(config(&typed).watch_namespaces, ["a", "b"]);
        assert!(
            config(&["kotoba-operator", "run", "--watch-namespaces", ""])
                .watch_namespaces
                .is_empty()
        );
    }
}
