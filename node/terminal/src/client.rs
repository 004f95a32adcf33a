//! The options with which every command reaches a cluster.

use std::time::Duration;

use clap::{Args, ValueEnum};
use kotoba_graph::change::Moment;
use kotoba_proto::v1::Consistency;
use kotoba_proto::{ClusterError, Credentials, KotobaCluster, Options};

use crate::login;
use crate::output::Format;

/// Rows of one page of a long read: enough that pages cost nothing, few enough that one takes moments.
pub const PAGE_ROWS: u64 = 10_000;
/// A person at a terminal wants to hear soon that no member listens there.
pub const UNREACHABLE_AFTER: Duration = Duration::from_secs(2);

/// How to reach a cluster and how to print; every client command takes them.
#[derive(Clone, Debug, Args)]
pub struct ClientArgs {
    /// Client address of a member, as HOST:PORT, or as https://HOST:PORT for TLS; separate several addresses with
    /// commas
    #[arg(
        short,
        long,
        global = true,
        value_name = "ADDR",
        env = "KOTOBA_CLUSTER",
        default_value = "127.0.0.1:7700",
        help_heading = "Client"
    )]
    pub cluster: String,
    /// Database to use [default: the user's home database, or else neo4j]
    #[arg(long, global = true, value_name = "NAME", value_parser = |name: &str| Ok::<_, String>(kotoba_backup::normal_name(name)), help_heading = "Client")]
    pub database: Option<String>,
    /// Output format: a table, or one JSON object per line
    #[arg(short, long, global = true, value_enum, default_value_t = Format::Table, help_heading = "Client")]
    pub output: Format,
    /// Timeout of one request, including its retries, in seconds
    #[arg(long, global = true, value_name = "SECONDS", env = "KOTOBA_TIMEOUT_S", default_value_t = 30, value_parser = clap::value_parser!(u64).range(1..=3600), help_heading = "Client")]
    pub timeout_s: u64,
    /// Consistency level, which sets how recent the data of a read must be and when a write counts as done
    #[arg(long, global = true, value_enum, default_value_t = ConsistencyArg::Strong, help_heading = "Client")]
    pub consistency: ConsistencyArg,
    /// Bookmark that an earlier write printed, for --consistency read-your-writes
    #[arg(long, global = true, value_name = "TIMESTAMP", help_heading = "Client")]
    pub bookmark: Option<u64>,
    /// Read the graph as it was at this timestamp, such as the bookmark that a write printed, or at a time such as
    /// 2027-01-14T09:30:00Z
    #[arg(
        id = "as_of",
        long = "as-of",
        global = true,
        value_name = "TIMESTAMP",
        help_heading = "Client"
    )]
    pub moment: Option<Moment>,
    /// The timestamp of that moment, which is found when the command begins.
    #[arg(skip)]
    pub as_of: Option<u64>,
    #[command(flatten)]
    pub login: login::LoginArgs,
    /// Read once, when the command begins.
    #[arg(skip)]
    pub credentials: Credentials,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
pub enum ConsistencyArg {
    /// Read the latest committed data; this needs a majority of the replicas
    Strong,
    /// Read data that is at least as recent as --bookmark
    ReadYourWrites,
    /// Read a consistent snapshot that is at most about a second old
    Eventual,
}

impl ClientArgs {
    /// The cluster for one short command.
    pub fn connect(&self) -> Result<KotobaCluster, ClusterError> {
        self.connect_with_patience(UNREACHABLE_AFTER)
    }

    /// The cluster for work that should outlive a restart of a member.
    pub fn connect_with_patience(&self, unreachable_after: Duration) -> Result<KotobaCluster, ClusterError> {
        let options = Options {
            deadline: self.deadline(),
            unreachable_after,
            consistency: self.consistency.into(),
            as_of: self.as_of,
            ..Options::default()
        };
        let cluster = KotobaCluster::connect_as(&self.cluster, options, self.credentials.clone())?;
        cluster.advance_bookmark(self.bookmark.unwrap_or_default());
        Ok(cluster)
    }

    pub fn deadline(&self) -> Duration {
        Duration::from_secs(self.timeout_s)
    }
}

impl From<ConsistencyArg> for Consistency {
    fn from(argument: ConsistencyArg) -> Self {
        match argument {
            ConsistencyArg::Strong => Consistency::Strong,
            ConsistencyArg::ReadYourWrites => Consistency::ReadYourWrites,
            ConsistencyArg::Eventual => Consistency::Eventual,
        }
    }
}
