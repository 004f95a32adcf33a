//! `kotoba load`: fills a graph from files, first all nodes, then the relationships between them.
//!
//! `plan` decides which file is what. A `table` is a CSV or Parquet file, whose rows `layout` turns into operations, and a
//! `document` describes its entities itself. `reader` streams both in batches, `sender` has each batch created once, and
//! `journal` records on disk what was created. No file is ever whole in memory, but the ids of the nodes are.

mod apoc_csv;
mod batch;
mod cells;
mod dialect;
mod document;
mod doubt;
mod edge_list;
mod edits;
mod error;
mod existing;
mod field;
mod file_kind;
mod files;
pub mod fuzz;
mod guess;
mod header;
mod ids;
mod initial;
mod input;
mod journal;
mod layout;
mod limits;
mod mapping;
mod maps;
mod missing_nodes;
mod neptune;
mod parquet;
mod partition;
mod pipeline;
mod plan;
mod preview;
mod progress;
pub(super) mod read_back;
mod reader;
mod records;
mod remarks;
mod rows;
mod sender;
mod sink;
mod sort;
pub(super) mod spooled;
pub(super) mod summary;
mod survey;
mod table;

use std::io::{BufWriter, Stdout, Write};
use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::sync::Arc;
use std::time::Instant;

use clap::Args;
use dialect::Dialect;
use document::graphml::IdProperty;
pub(super) use error::LayoutError;
pub use error::LoadError;
use existing::{Existing, Known};
pub(super) use file_kind::is_dump;
use futures::future::LocalBoxFuture;
use guess::roles::Roles;
use journal::Journal;
use kotoba_proto::KotobaCluster;
use kotoba_proto::cluster::MAX_OPERATIONS;
use kotoba_proto::v1::GetNodes;
use pipeline::Pipeline;
use plan::Plan;
use progress::Progress;
use reader::BadRows;
use sink::{DryRun, Sink};
use tokio_util::sync::CancellationToken;

use kotoba_terminal::output::{Output, note};
use kotoba_terminal::{CliError, ClientArgs};

const CONCURRENCY: u16 = 32;

/// Compiles a regular expression that is written in the source.
fn pattern<R: FromStr<Err = regex::Error>>(text: &str) -> R {
    text.parse().expect("the pattern is valid")
}

/// Returns the first `N` bytes of the BLAKE3 hash. Progress files store these.
fn short_hash<const N: usize>(bytes: &[u8]) -> [u8; N] {
    *blake3::hash(bytes).as_bytes().first_chunk().expect("N is at most 32")
}

/// Load nodes and relationships from edge lists, from CSV, Parquet, JSON or GraphML files, or from APOC's exports
#[derive(Clone, Debug, Default, Args)]
#[command(after_help = "\
The roles and types of plain columns, such as id,name and source,target,weight, are guessed; --preview shows them.
A file with a neo4j-admin header describes its own columns:
  personId:ID(Person),name,born:int,langs:string[],:LABEL
  :START_ID(Person),:END_ID(Person),since:date,:TYPE
A mapping is a TOML file that gives each file's label or type, its id spaces and its column types.
See docs/load.md for all forms.

If a load stops for any reason, run the same command again. The load resumes where it stopped, and creates nothing
twice. It records its progress in ./kotoba-load-….progress, or in the file given with --progress, and deletes that file
when it completes. Running a completed load again therefore creates all its rows a second time.

Examples:
  kotoba load --edge-list friends.txt=KNOWS --node-label Person
  kotoba load --nodes people.csv=Person --relationships knows.csv=KNOWS
  kotoba load --nodes people.csv=Person --dry-run      lists the rows that cannot be loaded
  kotoba load --nodes header.csv,part-*.csv.gz=Person
  kotoba load import/ --initial                        fills a new cluster without transactions
  kotoba load import/                                  loads all CSV and TSV files in the folder
  kotoba load graph.graphml                            also an export of apoc.export.json or apoc.export.csv
  kotoba load --relationships likes.csv=LIKES --existing Person.personId
  kotoba load --mapping ldbc-mini.toml data/ -o json")]
pub struct LoadArgs {
    /// CSV, Parquet or JSON file of nodes, or a graph in GraphML or node-link JSON, with labels to add to those in the file; repeatable. Several files
    /// can share the header of the first, as in header.csv,part-*.csv
    #[arg(long, value_name = "FILE[=LABEL[:LABEL]]")]
    nodes: Vec<String>,
    /// CSV, Parquet or JSON file of relationships, or a graph in GraphML or node-link JSON, with the type for those that have none; repeatable
    #[arg(long, value_name = "FILE[=TYPE]")]
    relationships: Vec<String>,
    /// File with the ids of two nodes and an optional weight in each line, with the type of these relationships, by
    /// default RELATED; the nodes are created too; repeatable
    #[arg(long, value_name = "FILE[=TYPE]", conflicts_with_all = ["existing", "mapping"])]
    edge_list: Vec<String>,
    /// Create each node that a relationship names and no file of nodes holds, with its id as a property
    #[arg(long, conflicts_with = "existing")]
    create_missing_nodes: bool,
    /// Label of the nodes that --edge-list and --create-missing-nodes create, and of plain tables that are given none;
    /// by default, the label of the table of nodes, or else Node
    #[arg(long, value_name = "LABEL[:LABEL]", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    node_label: Option<String>,
    #[command(flatten)]
    roles: Box<Roles>,
    /// Show the role and the type of each column, and load nothing; this needs no cluster
    #[arg(long, conflicts_with = "dry_run")]
    preview: bool,
    /// Look up the start and end nodes of relationships in the graph, by this label and id property; repeatable
    #[arg(long, value_name = "[SPACE=]LABEL.PROPERTY")]
    existing: Vec<Existing>,
    /// TOML file that describes the files in DIR, if they have no neo4j-admin headers
    #[arg(long, value_name = "FILE", conflicts_with_all = ["nodes", "relationships"])]
    mapping: Option<PathBuf>,
    /// Folder that holds the files, or one file that describes itself; the file names in a mapping are relative to the
    /// folder
    dir: Option<PathBuf>,
    #[command(flatten)]
    dialect: Dialect,
    /// Fill a cluster that was never written, without transactions. This is faster, but it needs the role
    /// backup or admin, and the cluster serves no other client until the load ends
    #[arg(long, conflicts_with_all = ["existing", "batch", "concurrency", "not_resumable", "resend_in_doubt"])]
    initial: bool,
    /// Number of rows per transaction, 1 to 1,000
    #[arg(long, default_value_t = MAX_OPERATIONS as u16, value_parser = clap::value_parser!(u16).range(1..=MAX_OPERATIONS as i64))]
    batch: u16,
    /// Maximum number of concurrent transactions, 1 to 256; fewer are used while the cluster answers slowly
    #[arg(long, default_value_t = CONCURRENCY, value_parser = clap::value_parser!(u16).range(1..=256))]
    concurrency: u16,
    /// Skip rows that cannot be loaded, instead of stopping at the first one
    #[arg(long)]
    skip_bad_rows: bool,
    /// With --skip-bad-rows: stop after more than N rows have been skipped
    #[arg(long, default_value_t = 1000, value_name = "N", requires = "skip_bad_rows")]
    max_bad_rows: u64,
    /// Read and check all files, but send nothing to the cluster
    #[arg(long)]
    dry_run: bool,
    /// File that records the progress, so that a stopped load can resume; by default, a file in the current folder. With
    /// --initial, this names a folder
    #[arg(long, value_name = "FILE")]
    progress: Option<PathBuf>,
    /// Keep no progress file; if the load stops, the loaded rows stay, and a second run creates them again
    #[arg(long, conflicts_with = "progress")]
    not_resumable: bool,
    /// Has no effect, because the rows after those already loaded may always be changed
    #[arg(long)]
    accept_changed_files: bool,
    /// Send rows again even if an earlier run may have created them; this can create duplicates
    #[arg(long)]
    resend_in_doubt: bool,
}

/// Runs the command. The future is boxed so that it is compiled in this crate.
pub fn run<'a>(
    args: LoadArgs,
    client: &'a ClientArgs,
    output: &'a mut Output<BufWriter<Stdout>>,
) -> LocalBoxFuture<'a, Result<(), CliError>> {
    Box::pin(run_command(args, client, output))
}

async fn run_command(args: LoadArgs, client: &ClientArgs, output: &mut Output<impl Write>) -> Result<(), CliError> {
    if args.preview {
        return Ok(output.records(preview::records(&args.plan()?))?);
    }
    if args.initial && !args.dry_run {
        return initial::run(&args, client, output).await;
    }
    let plan = args.plan()?;
    if args.dry_run {
        let existing = existing::find(&client.connect()?, &args.existing, &plan).await?;
        return load(&args, plan, DryRun::default(), (existing.into(), None), output).await;
    }
    // A load outlives the restart of a member: it waits for one as long as for any answer.
    let cluster = client.connect_with_patience(client.deadline())?;
    let existing: Arc<[Known]> = existing::find(&cluster, &args.existing, &plan).await?.into();
    let journal = match args.not_resumable {
        true => None,
        false => {
            let path = args.progress.clone().unwrap_or_else(|| args.default_progress(""));
            Some(open_journal(&path, &plan, args.batch.into(), &cluster).await?)
        }
    };
    load(&args, plan, cluster, (existing, journal), output).await
}

async fn load(
    args: &LoadArgs,
    plan: Plan,
    sink: impl Sink,
    (existing, journal): (Arc<[Known]>, Option<Arc<Journal>>),
    output: &mut Output<impl Write>,
) -> Result<(), CliError> {
    let began = Instant::now();
    if journal.as_ref().is_some_and(|journal| journal.created_earlier() > 0) {
        eprintln!("kotoba: resuming where an earlier run stopped");
    }
    let progress = Progress::start(output.format, plan.total_bytes(), args.dry_run);
    // No node is created where a relationship names one that is not there. Relationships are all read before any is sent.
    let is_new = journal.as_ref().is_none_or(|journal| journal.is_of_nothing());
    let checks_first = is_new && !(existing.is_empty() || !plan.has_nodes() || args.skip_bad_rows || args.dry_run);
    let mut check = args.pipeline(DryRun::default(), existing.clone(), None, Progress::silent());
    let mut pipeline = args.pipeline(sink, existing, journal.clone(), progress);
    let stop = pipeline.stop.clone();
    let work = async {
        if checks_first {
            check.run(plan.clone()).await?;
        }
        pipeline.run(plan).await
    };
    let loaded = tokio::select! {
        loaded = work => loaded,
        // If no signal handler can be installed, the load runs to its end.
        Ok(()) = interrupted_twice(&stop) => Err(LoadError::Interrupted),
    };
    let Pipeline { summary, .. } = pipeline;
    if args.dry_run {
        eprintln!("kotoba: a dry run; nothing was sent");
    } else if let Err(error) = &loaded {
        let totals = journal
            .as_ref()
            .map_or(summary.totals(), |journal| summary::totals(journal.totals()));
        eprintln!("kotoba: created before the load stopped, and still there: {totals}");
        if journal.is_some()
            && matches!(
                error,
                LoadError::Send { .. } | LoadError::Cluster(_) | LoadError::Interrupted
            )
        {
            eprintln!("kotoba: run the same command again to resume; it creates nothing twice");
        }
    }
    // What has created nothing is begun anew, whatever is changed until then.
    let is_done = loaded.is_ok() || journal.as_ref().is_some_and(|journal| journal.is_of_nothing());
    if let Some(journal) = journal.filter(|_| is_done) {
        journal.remove().map_err(LoadError::Journal)?;
    }
    loaded?;
    if args.dry_run && !args.skip_bad_rows && summary.skipped > 0 {
        return Err(LoadError::BadRows(summary.skipped).into());
    }
    Ok(output.either(&summary.to_json(began.elapsed()), &summary.to_text(began.elapsed()))?)
}

async fn open_journal(
    path: &Path,
    plan: &Plan,
    batch_rows: usize,
    cluster: &KotobaCluster,
) -> Result<Arc<Journal>, CliError> {
    let rows = cluster.execute_query(GetNodes::default()).await?;
    let terms = journal::Terms {
        cluster_id: &crate::target_id(cluster, cluster.get_status().await?.cluster_id).await?,
        inputs: journal::Inputs::of(plan, batch_rows),
        now: rows.snapshot().0,
    };
    Ok(Arc::new(Journal::open(path, terms).map_err(LoadError::Journal)?))
}

/// The first time what is under way is waited for, so that less is in doubt afterwards.
async fn interrupted_twice(stop: &CancellationToken) -> std::io::Result<()> {
    tokio::signal::ctrl_c().await?;
    eprintln!("kotoba: waiting for the running transactions; press ctrl-c again to stop at once");
    stop.cancel();
    tokio::signal::ctrl_c().await
}

impl LoadArgs {
    fn pipeline<S>(
        &self,
        sink: S,
        existing: Arc<[Known]>,
        journal: Option<Arc<Journal>>,
        progress: Progress,
    ) -> Pipeline<S> {
        Pipeline {
            batch: self.batch.into(),
            bad_rows: self.bad_rows(),
            existing,
            resend_in_doubt: self.resend_in_doubt,
            ..Pipeline::new(sink, self.concurrency.into(), journal, progress)
        }
    }

    fn plan(&self) -> Result<Plan, CliError> {
        let mut plan = match &self.mapping {
            Some(mapping) => Plan::of_mapping(mapping, self.dir.as_deref(), &self.dialect)?,
            None => Plan::of_arguments(self)?,
        };
        missing_nodes::add(&mut plan, self)?;
        if let Some(problem) = self.option_without_effect(&plan) {
            return Err(CliError::Usage(problem.into()));
        }
        plan.notes.iter().for_each(note);
        match plan.is_empty() {
            true => Err(CliError::Usage(
                "nothing to load: name files with --nodes, --relationships or --edge-list, or a folder that has .csv, .tsv, \
                 .parquet or .jsonl files"
                    .into(),
            )),
            false => Ok(plan),
        }
    }

    /// Returns the message about an option that applies to none of the files.
    fn option_without_effect(&self, plan: &Plan) -> Option<&'static str> {
        let creates_nodes = !plan.missing_nodes.sources.is_empty();
        let id_property = self.dialect.id_property.as_ref();
        let has_text_option =
            self.dialect.backslash_escapes || self.dialect.trim_strings || self.dialect.fill_short_rows;
        if self.create_missing_nodes && (!creates_nodes || !plan.edge_documents.is_empty()) {
            Some("--create-missing-nodes applies only to tables of relationships")
        } else if self.node_label.is_some() && !creates_nodes && !plan.used.node_label {
            Some("--node-label applies to none of these files: give a label as in --nodes FILE=Label")
        } else if self.roles.are_given_for_nodes() && !plan.used.node_roles {
            Some("--id-column and --label-column apply only to tables of nodes without a column :ID")
        } else if self.roles.are_given_for_edges() && !plan.used.edge_roles {
            Some(
                "--start-column, --end-column, --type-column, --start-label and --end-label apply only to tables of \
                 relationships without :START_ID",
            )
        } else if self.roles.guess_types && plan.tables().all(table::Table::has_typed_values) {
            Some("--guess-types applies only to CSV files and edge lists")
        } else if self.dialect.flatten && !plan.tables().any(table::Table::has_typed_values) {
            Some("--flatten applies only to Parquet and to tables of JSON")
        } else if has_text_option && plan.tables().all(table::Table::has_typed_values) {
            Some("--backslash-escapes, --trim-strings and --fill-short-rows apply only to CSV files")
        } else if id_property.is_some() && !plan.has_graphml() {
            Some("--id-property applies only to GraphML: in a table, name the id column, as in id:ID")
        } else if id_property == Some(&IdProperty::None) && self.dialect.id_type.is_some() && plan.nodes.is_empty() {
            Some("--id-type has no effect with --id-property none: leave one out")
        } else {
            None
        }
    }

    /// The same for the same files and mapping; in the current folder, since that of the files is often not ours to write.
    ///
    /// Loads of the same files that may run at the same time have different suffixes.
    fn default_progress(&self, suffix: &str) -> PathBuf {
        let whole = |path: &PathBuf| path.canonicalize().unwrap_or_else(|_| path.clone());
        let (mapping, dir) = (self.mapping.as_ref().map(whole), self.dir.as_ref().map(whole));
        let mut command = format!("{mapping:?} {dir:?} {:?} {:?}{suffix}", self.nodes, self.relationships);
        if !self.edge_list.is_empty() {
            command += &format!(" {:?}", self.edge_list);
        }
        let hash = blake3::hash(command.as_bytes()).to_hex();
        PathBuf::from(format!("{}{}.progress", files::PROGRESS_PREFIX, &hash[..12]))
    }

    fn bad_rows(&self) -> BadRows {
        BadRows::allowing(match (self.skip_bad_rows, self.dry_run) {
            (true, _) => self.max_bad_rows,
            (false, true) => u64::MAX,
            (false, false) => 0,
        })
    }
}

#[cfg(test)]
mod tests;
