//! What a person types after `kotoba backup` and `kotoba restore`.

use std::path::PathBuf;

use clap::{Args, Subcommand, value_parser};
use kotoba_backup::{Choice, Retention};

/// Make, list, check and delete backups
#[derive(Debug, Subcommand)]
pub enum BackupCommand {
    Create(CreateArgs),
    List(ListArgs),
    Verify(VerifyArgs),
    Drill(DrillArgs),
    Prune(PruneArgs),
}

/// Write one snapshot of the whole graph into a folder or a bucket
#[derive(Debug, Args)]
#[command(after_help = "\
Clients may write meanwhile: the backup slows down for them. One that has stopped goes on when the command is run again within an
hour. Keys for S3 come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, the region from AWS_REGION. The manual: docs/backups.md

Examples:
  kotoba backup create backups/
  kotoba backup create s3://backups/graph --endpoint https://s3.example:9000 --verify --keep 14
  kotoba backup create backups/ --from-disk data/m0       a majority is lost: save what stopped members hold")]
pub struct CreateArgs {
    #[command(flatten)]
    pub store: StoreArgs,
    /// Read the backup back when it is written
    #[arg(long)]
    pub verify: bool,
    #[command(flatten)]
    pub keep: KeepArgs,
    /// Read at this rate, whatever clients do [default: as fast as they bear]
    #[arg(long, value_name = "MIB", value_parser = value_parser!(u32).range(1..), conflicts_with = "from_disk")]
    pub mib_per_s: Option<u32>,
    /// Partitions that are read at once; each takes up to 40 MiB of memory
    #[arg(long, value_name = "N", default_value_t = 4, value_parser = value_parser!(u8).range(1..=64))]
    pub parallel: u8,
    /// Begin a new backup, although one is unfinished
    #[arg(long)]
    pub anew: bool,
    /// Names a series: only backups of this tag are gone on with, counted by --keep and deleted
    #[arg(long, value_name = "TEXT", default_value = "", hide_default_value = true)]
    pub tag: String,
    /// Read the data directories of stopped members, and ask no cluster
    #[arg(long, value_name = "DIR", num_args = 1.., conflicts_with_all = ["keep", "keep_days"])]
    pub from_disk: Vec<PathBuf>,
    /// With --from-disk: leave out the partitions that none of the disks has
    #[arg(long, requires = "from_disk")]
    pub partial: bool,
}

/// Show the backups of a store, the oldest first
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  kotoba backup list backups/
  kotoba backup list s3://backups/graph -o json")]
pub struct ListArgs {
    #[command(flatten)]
    pub store: StoreArgs,
    /// Only those of the cluster with this id
    #[arg(long, value_name = "ID")]
    pub of_cluster: Option<String>,
}

/// Read all of a backup and compare its checksums and its digest; needs no cluster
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

/// Prove a backup: restore it into a scratch cluster in this process, which is deleted afterwards
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  kotoba backup drill backups/
  kotoba backup drill s3://backups/graph --dir /mnt/scratch")]
pub struct DrillArgs {
    #[command(flatten)]
    pub store: StoreArgs,
    #[command(flatten)]
    pub choice: ChoiceArgs,
    /// A folder with room for one copy of the graph [default: the one for temporary files]
    #[arg(long, value_name = "DIR")]
    pub dir: Option<PathBuf>,
}

/// Delete old backups, of each cluster by itself; its newest one is verified first, and always stays
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  kotoba backup prune backups/ --keep 14 --dry-run
  kotoba backup prune s3://backups/graph --keep 3 --keep-days 30")]
pub struct PruneArgs {
    #[command(flatten)]
    pub store: StoreArgs,
    #[command(flatten)]
    pub keep: KeepArgs,
    /// Only those of the cluster with this id
    #[arg(long, value_name = "ID")]
    pub of_cluster: Option<String>,
    /// Only those of this tag [default: all count together]
    #[arg(long, value_name = "TEXT")]
    pub tag: Option<String>,
    /// Only show what would be deleted
    #[arg(long)]
    pub dry_run: bool,
}

/// Load a backup into a new cluster, of any number of members and partitions
#[derive(Debug, Args)]
#[command(after_help = "\
The cluster refuses its clients until the digests are equal and the indexes are built. A restore that has stopped goes on when the
command is run again. The manual: docs/backups.md

Examples:
  kotoba restore backups/
  kotoba restore s3://backups/graph --backup 20270114T030000Z-5f2a91")]
pub struct RestoreArgs {
    #[command(flatten)]
    pub store: StoreArgs,
    #[command(flatten)]
    pub choice: ChoiceArgs,
}

#[derive(Debug, Args)]
pub struct StoreArgs {
    /// A folder, or s3://BUCKET/PREFIX
    pub store: String,
    /// The S3 server, where it is not Amazon's
    #[arg(long, value_name = "URL", env = "AWS_ENDPOINT_URL", help_heading = "Store")]
    pub endpoint: Option<String>,
    /// One more certificate authority to trust for the store, in PEM
    #[arg(long, value_name = "FILE", env = "AWS_CA_BUNDLE", help_heading = "Store")]
    pub store_ca: Option<PathBuf>,
    /// For the operator's jobs: the result as JSON, or the error, goes into this file, too
    #[arg(long, value_name = "FILE", hide = true)]
    pub report: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub struct ChoiceArgs {
    /// The id of a backup
    #[arg(long, value_name = "ID", default_value = LATEST)]
    backup: String,
    /// The id of the cluster that was backed up, where the store has several
    #[arg(long, value_name = "ID")]
    of_cluster: Option<String>,
}

const LATEST: &str = "latest";

#[derive(Debug, Args)]
pub struct KeepArgs {
    /// Keep the newest so many backups, and delete older ones
    #[arg(long, value_name = "N", value_parser = value_parser!(u32).range(1..))]
    keep: Option<u32>,
    /// Keep the backups of so many days, too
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
