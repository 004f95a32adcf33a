//! The command line of `kotoba`: what a person types, and what they read back.
//!
//! One file per command. A command parses its arguments into messages, calls the cluster as any client would, and prints;
//! it knows nothing of the member's insides. Exit codes: 0 done, 1 refused or not found, 2 usage, 3 unreachable.

mod access;
mod admin;
pub mod backup;
mod bench;
mod bolt;
mod bootstrap;
mod cert;
mod changes;
pub mod delete;
mod edge;
mod entity;
mod error;
mod events;
mod expected;
mod export;
mod filter;
mod follow;
mod health;
mod hint;
mod history;
mod id;
mod issuer;
mod load;
mod login;
mod member;
mod migrate;
mod node;
mod output;
mod pace;
mod path;
mod progress;
mod property;
mod query;
mod reader;
mod rebalance;
mod region;
mod sample;
mod scale;
mod scan;
mod search;
mod shell;
mod status;
mod table;
pub mod text_file;
mod traverse;
mod upgrade;
mod who_am_i;

use std::io::{BufWriter, Stdout, Write};
use std::time::Duration;

use clap::{Args, Subcommand, ValueEnum};
pub use error::CliError;
use futures::future::LocalBoxFuture;
use kotoba_graph::change::Moment;
use kotoba_proto::cluster::DatabaseCalls;
use kotoba_proto::v1::Consistency;
use kotoba_proto::{ClusterError, Credentials, KotobaCluster, Options};
#[doc(hidden)]
pub use load::fuzz;
pub use output::{Format, Output};

/// A person at a terminal wants to hear soon that no member listens there.
const UNREACHABLE_AFTER: Duration = Duration::from_secs(2);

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
    database: Option<String>,
    /// Output format: a table, or one JSON object per line
    #[arg(short, long, global = true, value_enum, default_value_t = Format::Table, help_heading = "Client")]
    pub output: Format,
    /// Timeout of one request, including its retries, in seconds
    #[arg(long, global = true, value_name = "SECONDS", env = "KOTOBA_TIMEOUT_S", default_value_t = 30, value_parser = clap::value_parser!(u64).range(1..=3600), help_heading = "Client")]
    timeout_s: u64,
    /// Consistency level, which sets how recent the data of a read must be and when a write counts as done
    #[arg(long, global = true, value_enum, default_value_t = ConsistencyArg::Strong, help_heading = "Client")]
    consistency: ConsistencyArg,
    /// Bookmark that an earlier write printed, for --consistency read-your-writes
    #[arg(long, global = true, value_name = "TIMESTAMP", help_heading = "Client")]
    bookmark: Option<u64>,
    /// Read the graph as it was at this timestamp, such as the bookmark that a write printed, or at a time such as
    /// 2027-01-14T09:30:00Z
    #[arg(
        id = "as_of",
        long = "as-of",
        global = true,
        value_name = "TIMESTAMP",
        help_heading = "Client"
    )]
    moment: Option<Moment>,
    /// The timestamp of that moment, which is found when the command begins.
    #[arg(skip)]
    as_of: Option<u64>,
    #[command(flatten)]
    login: login::LoginArgs,
    /// Read once, when the command begins.
    #[arg(skip)]
    credentials: Credentials,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum ConsistencyArg {
    /// Read the latest committed data; this needs a majority of the replicas
    Strong,
    /// Read data that is at least as recent as --bookmark
    ReadYourWrites,
    /// Read a consistent snapshot that is at most about a second old
    Eventual,
}

#[derive(Debug, Subcommand)]
pub enum Command {
    Shell(shell::ShellArgs),
    Query(query::QueryArgs),
    #[command(subcommand)]
    Index(query::index::IndexCommand),
    Status(status::StatusArgs),
    Health(health::HealthArgs),
    #[command(subcommand)]
    Node(node::NodeCommand),
    #[command(subcommand)]
    Edge(edge::EdgeCommand),
    Traverse(traverse::TraverseArgs),
    Path(path::PathArgs),
    Load(load::LoadArgs),
    Migrate(migrate::MigrateArgs),
    Export(export::ExportArgs),
    #[command(subcommand)]
    Backup(backup::BackupCommand),
    Restore(backup::RestoreArgs),
    Changes(changes::ChangesArgs),
    #[command(subcommand)]
    Follow(follow::FollowCommand),
    ReadOnly(follow::ReadOnlyArgs),
    Bench(bench::BenchArgs),
    #[command(subcommand)]
    Member(member::MemberCommand),
    #[command(subcommand)]
    Region(region::RegionCommand),
    Rebalance(rebalance::RebalanceArgs),
    Scale(scale::ScaleArgs),
    #[command(subcommand)]
    Upgrade(upgrade::UpgradeCommand),
    #[command(subcommand)]
    User(access::UserCommand),
    Access(access::AccessArgs),
    #[command(subcommand)]
    Issuer(issuer::IssuerCommand),
    #[command(subcommand)]
    Cert(cert::CertCommand),
    Events(events::EventsArgs),
    WhoAmI(who_am_i::WhoAmIArgs),
    Bootstrap(bootstrap::BootstrapArgs),
}

impl Command {
    /// Calls the cluster and prints its answer.
    pub fn run<'a>(
        self,
        client: &'a ClientArgs,
        host: &'a dyn backup::Host,
        output: &'a mut Output<BufWriter<Stdout>>,
    ) -> LocalBoxFuture<'a, Result<(), CliError>> {
        Box::pin(self.dispatch(client, host, output))
    }

    /// Refuses `--database` where it would have no effect. A member of an earlier release would ignore it, too.
    async fn check_database(&self, client: &ClientArgs) -> Result<(), CliError> {
        match self {
            // The shell speaks Bolt, and the other two name a database of a snapshot.
            Command::Shell(_) | Command::Backup(backup::BackupCommand::Create(_)) | Command::Restore(_) => Ok(()),
            Command::Query(_) if client.database.as_deref() == Some("system") => Ok(()),
            Command::Query(_)
            | Command::Index(_)
            | Command::Node(_)
            | Command::Edge(_)
            | Command::Traverse(_)
            | Command::Path(_)
            | Command::Load(_)
            | Command::Migrate(_)
            | Command::Export(_)
            | Command::Bench(_) => {
                if client.database.as_deref() != Some("neo4j") {
                    DatabaseCalls(client.connect()?).get().await?;
                }
                Ok(())
            }
            Command::Changes(args) if args.reads_events() => {
                Ok(DatabaseCalls(client.connect()?).get().await.map(drop)?)
            }
            _ => Err(CliError::Usage(
                "this command concerns the whole cluster: leave out --database".to_owned(),
            )),
        }
    }

    async fn dispatch(
        self,
        client: &ClientArgs,
        host: &dyn backup::Host,
        output: &mut Output<impl Write>,
    ) -> Result<(), CliError> {
        let credentials = match self {
            Command::Cert(_) => Credentials::default(),
            _ => client.login.credentials()?.like(&client.cluster),
        };
        let mut client = ClientArgs {
            credentials,
            ..client.clone()
        };
        let copies_values = match &self {
            Command::Export(args) => args.keeps_types(),
            other => matches!(other, Command::Load(_) | Command::Migrate(_)),
        };
        if copies_values {
            client.credentials = client.credentials.with_tagged_values();
        }
        if let Some(name) = &client.database {
            client.credentials = client.credentials.clone().with_database(name)?;
            self.check_database(&client).await?;
        }
        // The shell may know only a Bolt address, so it passes the moment on.
        if let Some(moment) = client.moment.filter(|_| !matches!(self, Command::Shell(_))) {
            client.as_of = Some(changes::timestamp_of(&client.connect()?, moment).await?);
        }
        let client = &client;
        match self {
            Command::User(command) => access::run_user(command, client, output).await,
            Command::Access(args) => access::run_access(args, client, output).await,
            Command::Issuer(command) => issuer::run(command, client, output).await,
            Command::Cert(command) => cert::run(command, output),
            Command::Shell(args) => shell::run(args, client, output).await,
            Command::Query(args) => match query::run(args, client, output).await? {
                Some(remainder) => shell::continue_script(remainder, client, output).await,
                None => Ok(()),
            },
            Command::Status(args) => status::run(args, client, output).await,
            Command::Health(args) => health::run(args, client, output).await,
            Command::Node(command) => node::run(command, client, output).await,
            Command::Edge(command) => edge::run(command, client, output).await,
            Command::Traverse(args) => traverse::run(args, client, output).await,
            Command::Path(args) => path::run(args, client, output).await,
            Command::Load(args) => load::run(args, client, output).await,
            Command::Migrate(args) => migrate::run(args, client, output).await,
            Command::Export(args) => export::run(args, client, output).await,
            Command::Backup(command) => backup::run(command, client, host, output).await,
            Command::Restore(args) => backup::run_restore(args, client, output).await,
            Command::Changes(args) => changes::run(args, client, output).await,
            Command::Follow(command) => follow::run(command, client, output).await,
            Command::ReadOnly(args) => follow::run_read_only(args, client, output).await,
            Command::Bench(args) => bench::run(args, client, output).await,
            Command::Member(command) => member::run(command, client, output).await,
            Command::Region(command) => region::run(command, client, output).await,
            Command::Rebalance(args) => rebalance::run(args, client, output).await,
            Command::Scale(args) => scale::run(args, client, output).await,
            Command::Index(command) => query::index::run(command, client, output).await,
            Command::Upgrade(command) => upgrade::run(command, client, output).await,
            Command::Events(args) => events::run(args, client, output).await,
            Command::WhoAmI(args) => who_am_i::run(args, client, output).await,
            Command::Bootstrap(args) => bootstrap::run(args, client, output).await,
        }
    }
}

impl ClientArgs {
    /// The cluster for one short command.
    fn connect(&self) -> Result<KotobaCluster, ClusterError> {
        self.connect_with_patience(UNREACHABLE_AFTER)
    }

    /// The cluster for work that should outlive a restart of a member.
    fn connect_with_patience(&self, unreachable_after: Duration) -> Result<KotobaCluster, ClusterError> {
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

    fn deadline(&self) -> Duration {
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

/// Returns a text that names the cluster and the database which a client reaches. A load resumes only where it has begun.
async fn target_id(cluster: &KotobaCluster, cluster_id: String) -> Result<String, ClusterError> {
    match DatabaseCalls(cluster.clone()).get().await {
        Ok(database) if database.number > 0 => Ok(format!(
            "{cluster_id} (database {}, number {})",
            database.name, database.number
        )),
        // A cluster that is being restored refuses this call, and takes its first load in the default database.
        Ok(_) | Err(ClusterError::Unsupported { .. } | ClusterError::Refused(_)) => Ok(cluster_id),
        Err(error) => Err(error),
    }
}
