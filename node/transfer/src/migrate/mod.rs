//! `kotoba migrate`: copies a running Neo4j into an empty cluster, and verifies the copy.
//!
//! The graph is first copied into local files, because Neo4j promises no order of rows and a load resumes by their positions.
//! Nothing is written to the cluster before all of the graph has been read and checked.

mod automation;
mod copy;
mod digest;
mod dump;
mod entity;
mod neo4j;
mod schema;
mod target;
mod verify;
mod work_dir;

use std::io::{BufWriter, Stdout, Write};
use std::path::{Path, PathBuf};
use std::time::Instant;

use clap::Args;
use futures::future::LocalBoxFuture;
use kotoba_graph::limits::{Subject, check_name};
use serde_json::json;

use self::automation::Automation;
use self::copy::Unsupported;
pub use self::dump::refuse_dump;
use self::entity::Adaptation;
use self::neo4j::{Address, Neo4j};
use self::schema::Rule;
use self::target::Target;
use self::verify::Verdict;
use self::work_dir::{Identity, Stage, WorkDir};
use crate::load::summary::Summary;
use crate::load::{LoadError, spooled};
use crate::scan::Entities;
use kotoba_terminal::login::{LoginArgs, NEO4J_PASSWORD};
use kotoba_terminal::output::{Format, Output, note};
use kotoba_terminal::{CliError, ClientArgs};

/// Kubernetes keeps only the end of a message that has more than 4 KiB.
const REPORT_CHARACTERS: usize = 1_000;

/// Copy the graph and the schema of a running Neo4j into an empty cluster, and verify the copy
#[derive(Debug, Args)]
#[command(after_help = "\
Stop the writers of Neo4j first. Neo4j must have version 4.4 or later. It needs no plugins, and is only read.
If the command stops for any reason, run it again in the same folder to resume. See docs/from-neo4j.md.

Examples:
  kotoba migrate --from neo4j+s://old.example:7687 --from-user neo4j
  kotoba migrate --from bolt://localhost:7688 --dry-run        lists what cannot be moved
  kotoba migrate --from bolt://localhost:7688 --verify-only    compares the two databases")]
pub struct MigrateArgs {
    /// Address of Neo4j as a driver takes it, with the scheme neo4j, neo4j+s, bolt or bolt+s
    #[arg(long, value_name = "URL")]
    from: String,
    /// User of Neo4j, by default neo4j if there is a password; the password comes from NEO4J_PASSWORD, from
    /// --from-password-file or from a prompt
    #[arg(long, value_name = "NAME", env = "NEO4J_USERNAME")]
    from_user: Option<String>,
    /// A file that holds the password of Neo4j
    #[arg(long, value_name = "FILE")]
    from_password_file: Option<PathBuf>,
    /// Database to copy; by default, the home database of the user
    #[arg(long, value_name = "NAME")]
    from_database: Option<String>,
    /// Trust this CA for Neo4j's certificate instead of the public ones
    #[arg(long, value_name = "FILE")]
    from_ca: Option<PathBuf>,
    /// Folder for the copy of the graph and the progress; by default, a new one in the current folder
    #[arg(long, value_name = "FOLDER")]
    work_dir: Option<PathBuf>,
    /// Store the old id() of each node and relationship in this property
    #[arg(long, value_name = "PROPERTY")]
    keep_id: Option<String>,
    /// Leave out the values, indexes and constraints that KotobaDB cannot hold, instead of stopping
    #[arg(long)]
    skip_unsupported: bool,
    /// Copy a Neo4j that needs a password into a cluster that gives every client all rights
    #[arg(long)]
    allow_anonymous: bool,
    /// Read and check all of Neo4j, but write nothing
    #[arg(long, conflicts_with_all = ["verify_only", "work_dir"])]
    dry_run: bool,
    /// Only compare the two databases
    #[arg(long, conflicts_with = "work_dir")]
    verify_only: bool,
    /// For the operator's job: an error goes into this file, too
    #[arg(long, value_name = "FILE", hide = true)]
    report: Option<PathBuf>,
}

struct Migration {
    neo4j: Neo4j,
    target: Target,
    adaptation: Adaptation,
    format: Format,
}

/// Runs the command. The future is boxed so that it is compiled in this crate.
pub fn run<'a>(
    args: MigrateArgs,
    client: &'a ClientArgs,
    output: &'a mut Output<BufWriter<Stdout>>,
) -> LocalBoxFuture<'a, Result<(), CliError>> {
    Box::pin(run_command(args, client, output))
}

async fn run_command(args: MigrateArgs, client: &ClientArgs, output: &mut Output<impl Write>) -> Result<(), CliError> {
    let report = args.report.clone();
    let outcome = migrate(args, client, output).await;
    if let (Err(error), Some(file)) = (&outcome, report)
        && let Err(cause) = std::fs::write(
            &file,
            String::from_iter(error.to_string().chars().take(REPORT_CHARACTERS)),
        )
    {
        note(format!("cannot write {}: {cause}", file.display()));
    }
    outcome
}

async fn migrate(args: MigrateArgs, client: &ClientArgs, output: &mut Output<impl Write>) -> Result<(), CliError> {
    let began = Instant::now();
    let mut migration = Migration::connect(&args, client, output.format).await?;
    // They are read first, because a finished migration cannot be repeated after an error.
    let automation = migration.automation().await?;
    let (summary, conclusion) = if args.dry_run {
        (migration.dry_run().await?, "can be moved; nothing was written")
    } else if args.verify_only {
        (migration.verify().await?.into_result()?, "are equal in both databases")
    } else {
        let summary = migration.move_graph(args.work_dir).await?;
        (summary, "were moved, and are equal in both databases")
    };
    let mut json = summary.counts_json();
    json["verified"] = json!(!args.dry_run);
    json["seconds"] = json!(began.elapsed().as_secs_f64());
    json["triggers"] = json!(automation.statements);
    json["jobs"] = json!(automation.jobs);
    let text = format!("{}\n{} {conclusion}\n{automation}", summary.table(), summary.totals());
    Ok(output.either(&json, &text)?)
}

impl Migration {
    async fn connect(args: &MigrateArgs, client: &ClientArgs, format: Format) -> Result<Self, CliError> {
        if client.as_of.is_some() {
            return Err(CliError::Usage("a migration cannot take --as-of".to_owned()));
        }
        if let Some(property) = &args.keep_id {
            let checked = check_name(Subject::PropertyKey, property);
            checked.map_err(|error| CliError::Usage(format!("--keep-id: {error}")))?;
        }
        refuse_dump(Path::new(&args.from))?;
        let address = Address::parse(&args.from).map_err(CliError::Usage)?;
        if args.from_ca.is_some() && !address.has_tls {
            return Err(CliError::Usage(
                "--from-ca needs an address with TLS, such as neo4j+s://HOST".to_owned(),
            ));
        }
        let has_password = args.from_password_file.is_some() || std::env::var_os(NEO4J_PASSWORD).is_some();
        let login = LoginArgs {
            user: args.from_user.clone().or(has_password.then(|| "neo4j".to_owned())),
            password_file: args.from_password_file.clone(),
            token_file: None,
            ca: args.from_ca.clone(),
            cert: None,
            key: None,
        };
        let credentials = login.credentials_for_neo4j()?;
        let neo4j = Neo4j::connect(&address, credentials, args.from_database.clone()).await?;
        let target = Target::connect(client).await?;
        if login.user.is_some() && !args.allow_anonymous && !args.verify_only {
            let status = target.cluster.get_status().await?;
            match kotoba_backup::refuse_open_target(&status, "Neo4j needs a password") {
                Err(refusal) if args.dry_run => note(format!("without --dry-run, the command will stop: {refusal}")),
                checked => checked?,
            }
        }
        Ok(Migration {
            neo4j,
            target,
            adaptation: Adaptation {
                id_property: args.keep_id.clone(),
                skips_unsupported: args.skip_unsupported,
            },
            format,
        })
    }

    async fn automation(&mut self) -> Result<Automation, CliError> {
        let triggers = self.neo4j.listing_of_apoc("triggers", automation::TRIGGERS).await?;
        let jobs = self.neo4j.listing_of_apoc("jobs", automation::JOBS).await?;
        let database = self.target.database_name().await?;
        let expiring_indexes = self
            .neo4j
            .listing_of_apoc("indexes", automation::EXPIRING_INDEXES)
            .await?;
        Ok(Automation {
            expiring_indexes,
            ..Automation::new(&database, triggers, &jobs)
        })
    }

    async fn dry_run(&mut self) -> Result<Summary, CliError> {
        self.target.check_empty().await?;
        let (mut summary, mut unsupported) = (Summary::default(), Unsupported::default());
        for entities in Entities::BOTH {
            let copied = copy::copy(&mut self.neo4j, entities, &self.adaptation, None, self.format).await?;
            summary.add(&copied.summary);
            unsupported.add(copied.unsupported);
        }
        self.check(unsupported).await?;
        Ok(summary)
    }

    async fn move_graph(&mut self, path: Option<PathBuf>) -> Result<Summary, CliError> {
        let identity = Identity {
            source: self.neo4j.identity().await?,
            cluster_id: self.target.cluster_id.clone(),
            adaptation: self.adaptation.clone(),
        };
        let mut work_dir = WorkDir::open(path, identity)?;
        match self.steps(&mut work_dir).await {
            Ok(verdict) => {
                work_dir.remove()?;
                verdict.into_result()
            }
            Err(error) if work_dir.is_worth_keeping() => {
                note(format!("the progress is kept in {}", work_dir.path().display()));
                Err(CliError::Interrupted(Box::new(error)))
            }
            Err(error) => work_dir.remove().and(Err(error)),
        }
    }

    async fn steps(&mut self, work_dir: &mut WorkDir) -> Result<Verdict, CliError> {
        if work_dir.is_worth_keeping() {
            note("resuming where an earlier run stopped");
        }
        let has_begun = match work_dir.state.stage {
            Stage::Copying => false,
            Stage::FirstLoad => self.target.has_restore,
            Stage::Transactions | Stage::Loaded => true,
        };
        if !has_begun {
            self.target.check_empty().await?;
            self.copy_and_check(work_dir).await?;
            self.target.check_empty().await?;
            work_dir.enter(self.way_to_load().await?)?;
        }
        self.load(work_dir).await?;
        let schema = self.supported_schema(&mut Unsupported::default()).await?;
        self.target.create_schema(&schema, self.format).await?;
        self.verify().await
    }

    async fn copy_and_check(&mut self, work_dir: &mut WorkDir) -> Result<(), CliError> {
        for entities in Entities::BOTH.into_iter().skip(work_dir.state.copies.len()) {
            note(format!("copying the {} from Neo4j", entities.name()));
            let path = work_dir.spool(entities);
            let copied = copy::copy(&mut self.neo4j, entities, &self.adaptation, Some(&path), self.format).await?;
            work_dir.state.copies.push(copied);
            work_dir.enter(Stage::Copying)?;
        }
        let mut unsupported = Unsupported::default();
        let mut is_unchanged = true;
        for (entities, copied) in Entities::BOTH.into_iter().zip(&work_dir.state.copies) {
            unsupported.add(copied.unsupported.clone());
            is_unchanged &= self.neo4j.count(entities).await? == copied.read;
        }
        let checked = if is_unchanged {
            self.check(unsupported).await
        } else {
            Err(written_meanwhile("run the command again"))
        };
        // After a refusal, the user changes Neo4j or the options, so the next run has to copy again.
        if matches!(checked, Err(CliError::Refused(_))) {
            work_dir.state.copies.clear();
        }
        checked
    }

    /// Reports what cannot move, and fails unless that may be left out.
    async fn check(&mut self, mut unsupported: Unsupported) -> Result<(), CliError> {
        let schema = self.supported_schema(&mut unsupported).await?;
        self.target.check_conflicts(&schema).await?;
        for remark in self.neo4j.what_stays_behind().await? {
            note(remark);
        }
        if unsupported.count == 0 {
            return Ok(());
        }
        if !self.adaptation.skips_unsupported {
            return Err(CliError::Refused(format!(
                "KotobaDB cannot hold the following, so nothing was written. Change them in Neo4j, or leave them out with \
                 --skip-unsupported:{unsupported}"
            )));
        }
        note(format!("leaving out the following:{unsupported}"));
        Ok(())
    }

    async fn supported_schema(&mut self, unsupported: &mut Unsupported) -> Result<Vec<Rule>, CliError> {
        let indexes = self.neo4j.table(schema::SHOW_INDEXES).await?;
        let constraints = self.neo4j.table(schema::SHOW_CONSTRAINTS).await?;
        let mut supported = Vec::new();
        for rule in schema::rules(&indexes, &constraints) {
            match self.target.objection_to(&rule).await? {
                None => supported.push(rule),
                Some(objection) => unsupported.push(|| format!("{rule}: {objection}")),
            }
        }
        Ok(supported)
    }

    async fn way_to_load(&self) -> Result<Stage, CliError> {
        Ok(match spooled::obstacle_to_first_load(&self.target.cluster).await? {
            None => Stage::FirstLoad,
            Some(obstacle) => {
                note(format!(
                    "the graph is loaded by transactions, which is slower, because {obstacle}"
                ));
                Stage::Transactions
            }
        })
    }

    async fn load(&self, work_dir: &mut WorkDir) -> Result<(), CliError> {
        let (cluster, stage) = (&self.target.cluster, work_dir.state.stage);
        if stage == Stage::Loaded {
            return Ok(());
        }
        note("loading the graph");
        let (spools, progress) = (
            Entities::BOTH.map(|entities| work_dir.spool(entities)),
            work_dir.progress(),
        );
        let loaded = if stage == Stage::FirstLoad {
            spooled::first_load(cluster, &spools, &progress, self.format).await
        } else {
            spooled::load(cluster, &spools, &progress, self.format).await
        };
        match loaded {
            // All rows were checked, so this is a relationship whose node was created after the nodes were copied.
            Err(error) if matches!(error.downcast_ref(), Some(LoadError::BadRow(_))) => {
                work_dir.state.copies.clear();
                Err(written_meanwhile("migrate into an empty cluster"))
            }
            loaded => loaded.and_then(|()| work_dir.enter(Stage::Loaded)),
        }
    }

    async fn verify(&mut self) -> Result<Verdict, CliError> {
        note("comparing the two databases");
        let mut unsupported = Unsupported::default();
        let schema = self.supported_schema(&mut unsupported).await?;
        let mut verdict = verify::compare(&mut self.neo4j, &self.target, &self.adaptation, self.format).await?;
        verdict.differences.extend(self.target.missing_of(&schema).await?);
        if !self.adaptation.skips_unsupported {
            verdict.differences.extend(unsupported.examples);
        }
        Ok(verdict)
    }
}

fn written_meanwhile(next_step: &str) -> CliError {
    CliError::Refused(format!(
        "Neo4j was written while it was copied: stop its writers, and {next_step}"
    ))
}
