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
    /// Move all replicas off a member; this is refused, with the reason, if the other members cannot hold all copies
    #[command(after_help = "Examples:
  kubectl kotoba drain graph graph-4
  kubectl kotoba members graph              show the progress
  kubectl kotoba cancel graph graph-4       stop the drain and keep the member")]
    Drain(DrainArgs),
    /// Stop draining a member, and keep it in the cluster
    Cancel(MemberArgs),
    /// Ask the operator to recreate all pods, one at a time
    Restart(ClusterArgs),
    /// Explain what the cluster is waiting for, and what you can do about it
    Explain(ClusterArgs),
    /// Open the web console in a browser through a local port; each connection is forwarded to a healthy member
    Console(ConsoleArgs),
    /// Open a Cypher shell with all rights, in the pod of a member
    #[command(after_help = "Examples:
  kubectl kotoba shell graph
  kubectl kotoba shell graph < script.cypher")]
    Shell(ShellArgs),
    /// Move a member to a new volume, and thus possibly to another Kubernetes node, without ever having fewer copies
    #[command(after_help = "Examples:
  kubectl kotoba move graph-1               cordon its node first if it is to leave that node
  kubectl kotoba move graph-1 --cancel")]
    Move(MoveArgs),
    /// Make a backup now, and wait until it is verified
    Backup(BackupArgs),
    /// List the backups in the store, and the times that a recovery can reach from each
    #[command(after_help = "Examples:
  kubectl kotoba backups graph              this also works if the cluster is gone
  kubectl kotoba backups graph --delete 20270114T030000Z-5f2a91")]
    Backups(BackupsArgs),
    /// Restore one database from a backup while the cluster runs
    Restore(RestoreArgs),
    /// Save the graph from the remaining disks of a cluster that has lost its majority, and create the cluster again from that
    #[command(after_help = "If the command is interrupted, run it again. See docs/lost-cluster.md.

Examples:
  kubectl kotoba rescue graph --yes
  kubectl kotoba rescue graph --backup-only
  kubectl kotoba rescue graph --yes --without data-graph-1")]
    Rescue(RescueArgs),
    /// Make a follower take writes; by default its source becomes read-only first, and nothing is lost
    Promote(PromoteArgs),
    /// Print the logs of all members and read replicas
    Logs(LogsArgs),
    /// Print the objects, events and logs that a bug report needs as JSON, without secrets
    #[command(after_help = "Examples:
  kubectl kotoba report graph > report.json")]
    Report(ReportArgs),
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
pub struct DrainArgs {
    #[command(flatten)]
    pub member: MemberArgs,
    /// Consent to fewer copies of each partition, if the replication factor is automatic and too few members remain
    #[arg(long)]
    pub lower_copies: bool,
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

#[derive(Debug, clap::Args)]
pub struct MoveArgs {
    /// Pod name of the member or of the read replica
    pub pod: String,
    /// Take the request back; a member that has not been removed yet stays on its volume
    #[arg(long)]
    pub cancel: bool,
}

#[derive(Debug, clap::Args)]
pub struct ShellArgs {
    /// Name of the KotobaCluster
    pub cluster: String,
    /// Arguments of `kotoba shell`
    #[arg(last = true)]
    pub arguments: Vec<String>,
}

#[derive(Debug, clap::Args)]
pub struct BackupArgs {
    /// Name of the KotobaCluster
    pub cluster: String,
    /// The KotobaBackupSchedule whose store is used. Default: the only one, or else the store of the newest KotobaBackup
    #[arg(long, value_name = "NAME")]
    pub schedule: Option<String>,
    #[command(flatten)]
    pub wait: WaitArgs,
}

#[derive(Debug, clap::Args)]
pub struct BackupsArgs {
    #[command(flatten)]
    pub store: BackupArgs,
    /// Delete the backup with this id from the store, and list only that
    #[arg(long, value_name = "ID")]
    pub delete: Option<String>,
    /// Delete it even if no other backup takes its place
    #[arg(long, requires = "delete")]
    pub force: bool,
    /// The image of the database with which the store is read. Default: that of the last backups
    #[arg(long)]
    pub image: Option<String>,
}

#[derive(Debug, clap::Args)]
pub struct RescueArgs {
    /// Name of the KotobaCluster
    pub cluster: String,
    /// Confirm that the cluster and its volumes are replaced, after the remaining disks have been copied
    #[arg(long, conflicts_with = "backup_only")]
    pub yes: bool,
    /// Stop after the backup; the cluster stays suspended, and keeps its volumes
    #[arg(long)]
    pub backup_only: bool,
    /// Give up the volume claim of this name, which cannot be read; may be repeated
    #[arg(long, value_name = "CLAIM")]
    pub without: Vec<String>,
    /// Leave out the partitions that none of the disks has
    #[arg(long)]
    pub partial: bool,
    /// Size of the volume for the copies and the backup. Default: that of all disks, and of one more
    #[arg(long, value_name = "QUANTITY")]
    pub size: Option<String>,
    /// Storage class of that volume. Default: the class of the members
    #[arg(long, value_name = "NAME")]
    pub storage_class: Option<String>,
    /// The image that reads the disks, of 0.6.0 or later. Default: that of the members
    #[arg(long)]
    pub image: Option<String>,
    #[command(flatten)]
    pub wait: WaitArgs,
}

#[derive(Debug, clap::Args)]
pub struct RestoreArgs {
    #[command(flatten)]
    pub store: BackupArgs,
    /// The name of the database in the backup
    #[arg(long, value_name = "NAME")]
    pub database: String,
    /// The name of the restored database, which must not exist. Default: its name in the backup
    #[arg(long, value_name = "NAME")]
    pub new_name: Option<String>,
    /// Apply the archived changes up to this time. Default: all of them, or none with --backup
    #[arg(long, value_name = "TIME")]
    pub to: Option<String>,
    /// The id of the backup, as `backups` lists it. Default: the newest backup of this cluster
    #[arg(long, value_name = "ID")]
    pub backup: Option<String>,
}

#[derive(Debug, clap::Args)]
pub struct PromoteArgs {
    /// Name of the KotobaCluster that follows
    pub cluster: String,
    /// Promote without the source; its changes that the follower lacks are lost
    #[arg(long)]
    pub failover: bool,
    /// Confirm the failover
    #[arg(long, requires = "failover")]
    pub yes: bool,
    #[command(flatten)]
    pub wait: WaitArgs,
}

#[derive(Clone, Copy, Debug, clap::Args)]
pub struct WaitArgs {
    /// Stop waiting after this time; a backup, a restore or a promotion continues
    #[arg(long, value_name = "SECONDS", default_value_t = 3_600, value_parser = clap::value_parser!(u32).range(1..))]
    pub timeout_s: u32,
}

#[derive(Debug, clap::Args)]
pub struct LogsArgs {
    /// Name of the KotobaCluster
    pub cluster: String,
    /// Keep printing new lines
    #[arg(short, long)]
    pub follow: bool,
    /// Print the logs from before the last restart of each container
    #[arg(short, long)]
    pub previous: bool,
    /// Print the logs of backups, restores, archivers and followers instead
    #[arg(long)]
    pub jobs: bool,
    /// Number of recent lines to print for each pod
    #[arg(long, value_name = "LINES", default_value_t = 100)]
    pub tail: u32,
}

#[derive(Debug, clap::Args)]
pub struct ReportArgs {
    /// Name of the KotobaCluster
    pub cluster: String,
    /// Leave out the logs, which can quote statements
    #[arg(long)]
    pub no_logs: bool,
}
