//! The command line of `kotoba`: what a person types, and what they read back.
//!
//! One file per command. A command parses its arguments into messages, calls the cluster as any client would, and prints;
//! it knows nothing of the member's insides. Exit codes: 0 done, 1 refused or not found, 2 usage, 3 unreachable.

mod access;
mod admin;
pub mod backup;
mod bench;
mod bootstrap;
mod cert;
mod changes;
mod cypher_shell;
pub mod delete;
mod edge;
mod events;
mod expected;
mod filter;
mod follow;
mod health;
mod hint;
mod history;
mod issuer;
mod majority;
mod member;
mod node;
mod path;
mod property;
mod query;
mod reader;
mod rebalance;
mod region;
mod sample;
mod scale;
mod search;
mod shell;
mod status;
mod traverse;
mod upgrade;
mod who_am_i;

use std::io::{BufWriter, Stdout};

pub use cert::create_first_certificates;
use clap::Subcommand;
pub use cypher_shell::CypherShell;
use futures::future::LocalBoxFuture;
use kotoba_proto::Credentials;
use kotoba_proto::cluster::DatabaseCalls;
pub use kotoba_terminal::output::{Format, Output};
pub use kotoba_terminal::{CliError, ClientArgs};
use kotoba_transfer::{export, load, migrate};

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
        output: &mut Output<BufWriter<Stdout>>,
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
