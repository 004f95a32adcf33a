//! The command line as typed.

use std::path::PathBuf;

use clap::{Parser, Subcommand, ValueEnum};
use clap_complete::Shell;

const INSTALL: &str = "\
To install the operator, run `make release` in a checkout of KotobaDB, and make its images available to your Kubernetes
cluster as docs/install.md describes. Then install the chart:
  helm install kotoba-operator dist/kotoba-operator.tgz -n kotoba-system --create-namespace";

/// Inspect and manage a KotobaDB cluster in Kubernetes
#[derive(Debug, Parser)]
#[command(name = "kubectl-kotoba", bin_name = "kubectl kotoba", version, after_help = INSTALL)]
pub struct Args {
    #[command(subcommand)]
    pub command: Command,

    #[command(flatten)]
    pub access: Access,

    /// A table for people, or JSON for programs
    #[arg(short, long, global = true, value_enum, default_value = "table")]
    pub output: Format,
}

/// Which Kubernetes is asked, and as which user; the flags are those of kubectl.
#[derive(Clone, Debug, Default, clap::Args)]
pub struct Access {
    /// Namespace of the cluster. Default: the namespace of the kubeconfig
    #[arg(short, long, global = true)]
    pub namespace: Option<String>,

    /// Context of the kubeconfig. Default: the current one
    #[arg(long, global = true)]
    pub context: Option<String>,

    /// Path of the kubeconfig file. Default: KUBECONFIG if it is set, otherwise ~/.kube/config
    #[arg(long, global = true, value_name = "FILE")]
    pub kubeconfig: Option<PathBuf>,

    /// Impersonate this user
    #[arg(long = "as", global = true, value_name = "USER")]
    pub as_user: Option<String>,

    /// Impersonate this group, too; may be repeated
    #[arg(long, global = true, value_name = "GROUP", requires = "as_user")]
    pub as_group: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Format {
    Table,
    Json,
}

#[derive(Debug, Subcommand)]
pub enum Command {
    /// Show the state of the cluster and the operation in progress
    Status(ClusterArgs),
    /// List the members: slot, id, state, health, zone, load
    Members(ClusterArgs),
    /// Show partition counts, and the partitions that one more failure would make unavailable
    Partitions(ClusterArgs),
    /// Move all replicas off a member; this is refused, with the reason, if the other members cannot hold them
    #[command(after_help = "Examples:
  kubectl kotoba drain graph graph-4
  kubectl kotoba members graph              show the progress
  kubectl kotoba cancel graph graph-4       stop the drain and keep the member")]
    Drain(MemberArgs),
    /// Stop draining a member, and keep it in the cluster
    Cancel(MemberArgs),
    /// Ask the operator to recreate all pods, one at a time
    Restart(ClusterArgs),
    /// Explain what the cluster is waiting for, and what you can do about it
    Explain(ClusterArgs),
    /// Open the web console in a browser through a local port; each connection is forwarded to a healthy member
    Console(ConsoleArgs),
    /// Print a shell completion script for the command kubectl-kotoba
    #[command(
        after_help = "`kubectl kotoba <TAB>` needs no script. Instead, create this link in a folder on the PATH:
  ln -s kubectl-kotoba kubectl_complete-kotoba

Examples:
  kubectl kotoba completion bash     load it with source <(...), for example in .bashrc
  kubectl kotoba completion zsh      save it as _kubectl-kotoba in a folder on the fpath
  kubectl kotoba completion fish     save it as ~/.config/fish/completions/kubectl-kotoba.fish"
    )]
    Completion { shell: Shell },
}

#[derive(Debug, clap::Args)]
pub struct ClusterArgs {
    /// Name of the KotobaCluster
    pub cluster: String,
}

#[derive(Debug, clap::Args)]
pub struct MemberArgs {
    /// Name of the KotobaCluster
    pub cluster: String,
    /// Pod name or id of the member
    pub member: String,
}

#[derive(Debug, clap::Args)]
pub struct ConsoleArgs {
    /// Name of the KotobaCluster
    pub cluster: String,
    /// Local port to listen on; 0 picks a free port. Default: 7680, or a free port if 7680 is in use
    #[arg(long)]
    pub port: Option<u16>,
    /// Print the address without opening a browser
    #[arg(long)]
    pub no_browser: bool,
}
