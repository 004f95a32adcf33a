//! The command line as typed.

use std::path::PathBuf;

use clap::{Parser, Subcommand, ValueEnum};
use clap_complete::Shell;

const INSTALL: &str = concat!(
    "The operator of this version:\n  helm install kotoba-operator ",
    env!("CARGO_PKG_REPOSITORY"),
    "/releases/download/v",
    env!("CARGO_PKG_VERSION"),
    "/kotoba-operator.tgz -n kotoba-system --create-namespace"
);

/// Look at a KotobaDB cluster in Kubernetes, and act on it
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
    /// Namespace of the cluster. Default: that of the kubeconfig
    #[arg(short, long, global = true)]
    pub namespace: Option<String>,

    /// Context of the kubeconfig. Default: the current one
    #[arg(long, global = true)]
    pub context: Option<String>,

    /// The kubeconfig. Default: KUBECONFIG, else ~/.kube/config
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
    /// Show how the cluster is, and what is being done
    Status(ClusterArgs),
    /// List the members: slot, id, state, health, zone, load
    Members(ClusterArgs),
    /// Show the partitions in numbers, and those that one more loss would stop
    Partitions(ClusterArgs),
    /// Move everything off a member; refused, with the reason, where the rest could not hold it
    #[command(after_help = "Examples:
  kubectl kotoba drain graph graph-4
  kubectl kotoba members graph              to see how far it is
  kubectl kotoba cancel graph graph-4       to keep it after all")]
    Drain(MemberArgs),
    /// Keep a member that is being drained
    Cancel(MemberArgs),
    /// Have all pods made anew, one at a time, by the operator
    Restart(ClusterArgs),
    /// Say in sentences what the cluster waits for, and what to do
    Explain(ClusterArgs),
    /// Open the console in a browser, through a port on this machine; each connection goes to a member that is well
    Console(ConsoleArgs),
    /// Print the completion script of a shell, for the program called as kubectl-kotoba
    #[command(
        after_help = "`kubectl kotoba <TAB>` needs no script, but a link on the PATH, which kubectl calls:
  ln -s kubectl-kotoba kubectl_complete-kotoba

Examples:
  kubectl kotoba completion bash     to be sourced: source <(...), in .bashrc for good
  kubectl kotoba completion zsh      to a file _kubectl-kotoba on the fpath
  kubectl kotoba completion fish     to a file ~/.config/fish/completions/kubectl-kotoba.fish"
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
    /// The member: its pod's name, or its id
    pub member: String,
}

#[derive(Debug, clap::Args)]
pub struct ConsoleArgs {
    /// Name of the KotobaCluster
    pub cluster: String,
    /// The port on this machine; 0 is any. Default: 7680, or any if that is taken
    #[arg(long)]
    pub port: Option<u16>,
    /// Only print the address
    #[arg(long)]
    pub no_browser: bool,
}
