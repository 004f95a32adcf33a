//! What a person types after `kotoba backup` and `kotoba restore`.

use std::path::PathBuf;

use clap::{Args, Subcommand, value_parser};
use kotoba_backup::{Choice, DatabaseChoice, Goal, Retention, Target, normal_name};

use kotoba_terminal::CliError;

/// Create, list, check and delete backups
#[derive(Debug, Subcommand)]
pub enum BackupCommand {
    Create(CreateArgs),
    Archive(ArchiveArgs),
    List(ListArgs),
    Verify(VerifyArgs),
    Drill(DrillArgs),
    Prune(PruneArgs),
    Delete(DeleteArgs),
}

/// Back up one snapshot of the whole graph to a folder or a bucket
#[derive(Debug, Args)]
#[command(after_help = "\
Clients can keep writing during a backup, which slows down to leave them capacity. If a backup is interrupted, run the
same command again within an hour to resume it. S3 credentials are read from AWS_ACCESS_KEY_ID and
AWS_SECRET_ACCESS_KEY, and the region from AWS_REGION. See docs/backups.md, and docs/stores.md for other clouds.

Examples:
  kotoba backup create backups/
  kotoba backup create s3://backups/graph --endpoint https://s3.example:9000 --verify --keep 14
  kotoba backup create shop-backups/ --database shop      back up one database instead of all
  kotoba backup create backups/ --from-disk data/m0       after losing a majority, back up a stopped member's disk")]
pub struct CreateArgs {
    #[command(flatten)]
    pub store: StoreArgs,
    /// Read the backup back after writing it, and verify its checksums
    #[arg(long)]
    pub verify: bool,
    /// Include the users, their roles and the hashes of their passwords; this needs the role admin
    #[arg(long)]
    pub with_users: bool,
    #[command(flatten)]
    pub keep: KeepArgs,
    /// Read at this fixed rate in MiB per second, instead of slowing down for clients [default: as fast as they bear]
    #[arg(long, value_name = "MIB", value_parser = value_parser!(u32).range(1..), conflicts_with = "from_disk")]
    pub mib_per_s: Option<u32>,
    /// Number of partitions to read at the same time; each takes up to 40 MiB of memory [default: 4 to 8, to read
    /// from all leading members]
    #[arg(long, value_name = "N", value_parser = value_parser!(u8).range(1..=64))]
    pub parallel: Option<u8>,
    /// Start a new backup instead of resuming an unfinished one
    #[arg(long)]
    pub anew: bool,
    /// Name of a series of backups; only backups with this tag are resumed, counted by --keep and deleted
    #[arg(long, value_name = "TEXT", default_value = "", hide_default_value = true)]
    pub tag: String,
    /// For the operator's jobs: the clusters that this series has saved before a restore, whose backups are pruned too
    #[arg(
        long,
        value_name = "ID",
        env = "KOTOBA_EARLIER_CLUSTERS",
        value_delimiter = ',',
        hide = true
    )]
    pub earlier_clusters: Vec<String>,
    /// Back up from the data directories of stopped members instead of from a running cluster
    #[arg(long, value_name = "DIR", num_args = 1.., conflicts_with_all = ["keep", "keep_days"])]
    pub from_disk: Vec<PathBuf>,
    /// With --from-disk: leave out the partitions that none of the disks has
    #[arg(long, requires = "from_disk")]
    pub partial: bool,
}

/// Save the changes of the graph beside its backups until the command is stopped, for `kotoba restore --to`
#[derive(Debug, Args)]
#[command(after_help = "\
The cluster has to record its changes: see `kotoba changes enable`. The archive goes on after its newest object, or else
after the newest backup in the store. The command waits while the cluster or the store is unavailable. See
docs/point-in-time-recovery.md.

Examples:
  kotoba backup archive backups/
  kotoba backup archive s3://backups/graph --endpoint https://s3.example:9000")]
pub struct ArchiveArgs {
    #[command(flatten)]
    pub store: StoreArgs,
    /// Longest time for which changes wait before they are written to the store, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 10, value_parser = value_parser!(u16).range(1..=300))]
    pub interval_s: u16,
}

/// List the backups in a folder or a bucket, oldest first
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  kotoba backup list backups/
  kotoba backup list s3://backups/graph -o json")]
pub struct ListArgs {
    #[command(flatten)]
    pub store: StoreArgs,
    /// List only the backups of the cluster with this id
    #[arg(long, value_name = "ID")]
    pub of_cluster: Option<String>,
}

/// Read a whole backup and the archived changes after it, and verify their checksums and the digest; no cluster is needed
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  kotoba backup verify backups/
  kotoba backup verify backups/ --backup 20270114T030000Z-5f2a91")]
pub struct VerifyArgs {
    #[command(flatten)]
    pub store: StoreArgs,
    #[command(flatten)]
    pub choice: ChoiceArgs,
}

/// Test a backup by restoring it into a temporary cluster, which runs in this process and is deleted afterwards
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  kotoba backup drill backups/
  kotoba backup drill s3://backups/graph --dir /mnt/scratch")]
pub struct DrillArgs {
    #[command(flatten)]
    pub store: StoreArgs,
    #[command(flatten)]
    pub choice: ChoiceArgs,
    /// Folder for the temporary cluster; it needs room for one copy of the graph [default: the one for temporary files]
    #[arg(long, value_name = "DIR")]
    pub dir: Option<PathBuf>,
}

/// Delete old backups, counting each cluster and tag separately; the newest whole backup is verified first and is always kept
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  kotoba backup prune backups/ --keep 14 --dry-run
  kotoba backup prune s3://backups/graph --keep 3 --keep-days 30")]
pub struct PruneArgs {
    #[command(flatten)]
    pub store: StoreArgs,
    #[command(flatten)]
    pub keep: KeepArgs,
    /// Delete only backups of the cluster with this id
    #[arg(long, value_name = "ID")]
    pub of_cluster: Option<String>,
    /// Count and delete only backups with this tag [default: each tag is counted separately]
    #[arg(long, value_name = "TEXT")]
    pub tag: Option<String>,
    /// Only show what would be deleted
    #[arg(long)]
    pub dry_run: bool,
}

/// Delete one backup, and the archived changes that no other backup needs
#[derive(Debug, Args)]
#[command(after_help = "\
The command asks no question. It first verifies the newest backup that remains. It refuses to delete the last complete
backup of a cluster, the only one that leads to the newest archived changes, and one that may still be running.

Examples:
  kotoba backup delete backups/ --backup 20270114T030000Z-5f2a91")]
pub struct DeleteArgs {
    #[command(flatten)]
    pub store: StoreArgs,
    /// Id of the backup, as `kotoba backup list` shows it
    #[arg(long, value_name = "ID")]
    pub backup: String,
    /// Look only at the backups of the cluster with this id
    #[arg(long, value_name = "ID")]
    pub of_cluster: Option<String>,
    /// Delete the backup even if no other one can take its place
    #[arg(long)]
    pub force: bool,
}

/// Restore a backup into a new cluster of any size, or one of its databases into a running cluster
#[derive(Debug, Args)]
#[command(after_help = "\
Without --backup and --to, the newest state is restored: the newest backup, and all archived changes after it. The
cluster refuses clients until its data matches the backup's digest and its indexes are built. If a restore is
interrupted, run the same command again to resume it. See docs/backups.md.

Examples:
  kotoba restore backups/
  kotoba restore s3://backups/graph --backup 20270114T030000Z-5f2a91
  kotoba restore backups/ --to 2027-01-14T09:30:00Z       apply the archived changes up to that time
  kotoba restore backups/ --follower                      make a follower of the cluster that was backed up
  kotoba restore backups/ --database shop --as shop-old   restore one database into a running cluster")]
pub struct RestoreArgs {
    #[command(flatten)]
    pub store: StoreArgs,
    #[command(flatten)]
    pub choice: ChoiceArgs,
    /// Also restore the users of the backup, except those that exist; this needs the role admin
    #[arg(long)]
    pub with_users: bool,
    /// Apply the archived changes up to this time or timestamp, or all of them with `latest`; without this option,
    /// all are applied unless --backup names a backup
    #[arg(long, value_name = "TIME")]
    to: Option<Target>,
    /// Make the cluster a follower, which takes no writes; `kotoba follow run` then keeps it up to date
    #[arg(long, conflicts_with_all = ["to", "with_users"])]
    pub follower: bool,
    /// With --database: the name of the restored database, which must not exist [default: its name in the backup]
    #[arg(long = "as", value_name = "NAME")]
    new_name: Option<String>,
    /// Restore data that needed a login into a cluster that gives every client all rights
    #[arg(long)]
    pub allow_anonymous: bool,
}

impl RestoreArgs {
    /// Returns none if the whole backup is to be restored.
    pub fn database_choice(&self, database: Option<&str>) -> Result<Option<DatabaseChoice>, CliError> {
        match database {
            None if self.new_name.is_some() => Err(CliError::Usage("--as needs --database".to_owned())),
            None => Ok(None),
            Some(_) if self.follower || self.with_users => Err(CliError::Usage(
                "--follower and --with-users concern the whole cluster: leave them out, or leave out --database"
                    .to_owned(),
            )),
            Some(name) => Ok(Some(DatabaseChoice {
                saved_name: name.to_owned(),
                new_name: normal_name(self.new_name.as_deref().unwrap_or(name)),
                goal: self.goal(),
                allows_anonymous: self.allow_anonymous,
            })),
        }
    }

    pub fn goal(&self) -> Goal {
        match self.to {
            Some(target) => Goal::At(target),
            None if self.follower => Goal::Follower,
            None if self.choice.backup == LATEST => Goal::Newest,
            None => Goal::Backup,
        }
    }
}

#[derive(Debug, Args)]
pub struct StoreArgs {
    /// Location of the backups: a folder, s3://BUCKET/PREFIX, gs://BUCKET/PREFIX or az://CONTAINER/PREFIX
    pub store: String,
    /// URL of the server, if it is not that of Amazon, Google or Azure; the variable applies only to s3://
    #[arg(long, value_name = "URL", env = "AWS_ENDPOINT_URL", help_heading = "Store")]
    pub endpoint: Option<String>,
    /// PEM file of an additional certificate authority to trust for the server
    #[arg(long, value_name = "FILE", env = "AWS_CA_BUNDLE", help_heading = "Store")]
    pub store_ca: Option<PathBuf>,
    /// For the operator's jobs: the result as JSON, or the error, goes into this file, too
    #[arg(long, value_name = "FILE", hide = true)]
    pub report: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub struct ChoiceArgs {
    /// Id of the backup, as `kotoba backup list` shows it
    #[arg(long, value_name = "ID", default_value = LATEST)]
    backup: String,
    /// Id of the cluster that was backed up; needed if the store holds backups of several clusters
    #[arg(long, value_name = "ID")]
    of_cluster: Option<String>,
}

const LATEST: &str = "latest";

#[derive(Debug, Args)]
pub struct KeepArgs {
    /// Keep the newest N backups, and delete older ones
    #[arg(long, value_name = "N", value_parser = value_parser!(u32).range(1..))]
    keep: Option<u32>,
    /// Keep all backups of the last DAYS days, in addition to those that --keep keeps
    #[arg(long, value_name = "DAYS", value_parser = value_parser!(u32).range(1..))]
    keep_days: Option<u32>,
}

impl ChoiceArgs {
    pub fn to_choice(&self) -> Choice {
        Choice {
            backup: Some(self.backup.clone()).filter(|id| id != LATEST),
            cluster_id: self.of_cluster.clone(),
        }
    }
}

impl KeepArgs {
    /// None where everything stays.
    pub fn to_retention(&self, is_dry_run: bool) -> Option<Retention> {
        self.keep.or(self.keep_days).map(|_| Retention {
            count: self.keep.unwrap_or(1),
            days: self.keep_days.unwrap_or(0),
            is_dry_run,
        })
    }
}
