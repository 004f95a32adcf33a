//! Why a load stopped, and why a row cannot be loaded. Both name the file and the line, since that is what a person must fix.

use kotoba_import::rows::Problem;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use kotoba_proto::ClusterError;

use super::journal::JournalError;
use kotoba_terminal::{CommandError, Exit, advice_for, exit_code_of, id};

#[derive(Debug, thiserror::Error)]
pub enum LoadError {
    #[error("cannot read {}: {source}", path.display())]
    Open { path: PathBuf, source: io::Error },
    #[error("no file matches the pattern {}", path.display())]
    NoFileFits { path: PathBuf },
    #[error("{}: {problem}", path.display())]
    Layout { path: PathBuf, problem: LayoutError },
    #[error("mapping {} is invalid: {source}", path.display())]
    Mapping {
        path: PathBuf,
        source: Box<toml::de::Error>,
    },
    #[error("{0}; fix it, or leave such rows out with --skip-bad-rows (--dry-run finds them all)")]
    BadRow(BadRow),
    #[error("more than {0} rows were left out, the last one at {1}; see --max-bad-rows")]
    TooManyBadRows(u64, BadRow),
    #[error("no node with label {label} has a property {property} that holds a text or a number")]
    NoneExist { label: String, property: String },
    #[error("{0} rows cannot be loaded")]
    BadRows(u64),
    #[error("a request to the cluster failed: {0}")]
    Cluster(ClusterError),
    #[error("{rows}: {}", id::shorten_in(source))]
    Send {
        rows: Rows,
        source: ClusterError,
        may_be_created: bool,
    },
    /// Batches whose answers were lost, whose receipts are gone, and whose rows do not tell.
    #[error(
        "cannot tell whether this load created {count} rows, because identical ones have been created since: they \
         are {places}"
    )]
    InDoubt { count: usize, places: String },
    #[error("cannot sort the relationships in the temporary folder: {0}; set TMPDIR to a folder with enough space")]
    Sort(io::Error),
    #[error("{rows}: an earlier run loaded different rows from these lines; restore the file's earlier contents")]
    OtherRows { rows: Rows },
    #[error(transparent)]
    Journal(#[from] JournalError),
    #[error("the load was interrupted")]
    Interrupted,
    /// The reading task panicked or was cancelled.
    #[error("reading stopped unexpectedly: {0}")]
    ReaderStopped(String),
}

impl LoadError {
    pub(super) fn open(path: &Path, source: io::Error) -> Self {
        let path = path.to_owned();
        LoadError::Open { path, source }
    }
}

impl CommandError for LoadError {
    fn command(&self) -> &'static str {
        "load"
    }

    fn exit_code(&self) -> Exit {
        match self {
            LoadError::Send { source: error, .. } | LoadError::Cluster(error) => exit_code_of(error),
            LoadError::Open { .. } | LoadError::Layout { .. } | LoadError::Mapping { .. } => Exit::Usage,
            _ => Exit::Refused,
        }
    }

    fn advice(&self) -> Option<&'static str> {
        match self {
            // The load has already said how to continue.
            LoadError::Send {
                source: ClusterError::UnknownOutcome(_),
                ..
            } => None,
            LoadError::Send { source: error, .. } | LoadError::Cluster(error) => advice_for(error),
            LoadError::InDoubt { .. } => Some(
                "look for these rows in the graph and delete those that this load created; then run the command \
                 again with --resend-in-doubt, which creates all of them again",
            ),
            _ => None,
        }
    }
}

/// A header or a mapping that does not fit the file.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LayoutError {
    #[error("column {column:?}: {problem}")]
    Column { column: String, problem: String },
    #[error("there is no column {column:?}; the columns are {present}")]
    NoColumn { column: String, present: String },
    #[error("two columns are {role}")]
    Twice { role: &'static str },
    #[error("no column is {role}; name it in the header (neo4j-admin style) or describe the file with --mapping")]
    Missing { role: &'static str },
    #[error(
        "cannot tell which of the columns {present} are the ends of a relationship: name them with --start-column and \
         --end-column (a file without a header is loaded with --edge-list)"
    )]
    NoEnds { present: String },
    #[error(
        "the id {id:?} is also in {other}, but plain tables share one set of ids: give the label of each end, as in \
         --start-label Person --end-label Movie, or give each table its id_space in a --mapping"
    )]
    SharedId { id: String, other: String },
    #[error("column {0} cannot have two roles: name another column for one of them")]
    TwoRoles(usize),
    /// A file has two plausible meanings. Each comes with the option that selects it.
    #[error("{observation}: if {}; if {}", meanings[0], meanings[1])]
    Ambiguous { observation: String, meanings: [String; 2] },
    #[error(
        "the file says that its columns name two kinds of nodes: give their labels with --start-label and --end-label"
    )]
    TwoKinds,
    #[error(
        "the table has neither the label of --start-label nor that of --end-label: give one as in --nodes \
         FILE=Label, or as in :ID(Label) if its header has :ID"
    )]
    NeitherEnd,
    #[error("the file has {found} columns, but the header of the mapping has {expected}")]
    HeaderWidth { found: usize, expected: usize },
    #[error(
        "line {line} declares {declared} entries, but the matrix has {found}: download the file again, or load it as it \
         is with --skip-lines {line}, and also with --start-label and --end-label if it is not square"
    )]
    MatrixSize { line: u64, declared: u64, found: u64 },
    #[error("the file is a tar archive: unpack it, and load the unpacked files")]
    Tar,
    #[error(
        "the file is binary, or UTF-16 without a byte order mark: convert it to CSV or Parquet, or add --encoding \
         utf-16le or --encoding utf-16be"
    )]
    Binary,
    #[error("the file is {0}, which cannot be loaded: convert it to {1}")]
    Unsupported(&'static str, &'static str),
    #[error(
        "a Parquet file has its own names of columns, and takes no header file: give the roles with --id-column, or with \
         --start-column and --end-column"
    )]
    HeaderForParquet,
    #[error(
        "the file does not begin with the same header as {0}: if the parts have no header, put a header file first, as in \
         --nodes header.csv,FOLDER"
    )]
    OtherHeader(String),
    #[error(
        "the header has neither :ID nor :START_ID; use --nodes, --relationships, --edge-list or --mapping to specify \
         what the file holds"
    )]
    Unclear,
    #[error("a type is needed: add a column :TYPE, or use --relationships FILE=TYPE")]
    NoType,
    #[error("a type is needed: in the mapping, set type = \"…\", or set type_column to the column that holds the type")]
    NoTypeInMapping,
    #[error(
        "column {first:?} seems to be neither end of a relationship: set start_column and end_column in the mapping"
    )]
    EndsUnclear { first: String },
    #[error("{setting} is {value}")]
    Setting { setting: &'static str, value: String },
    #[error("cannot detect the delimiter in {header:?}: specify it with --delimiter (TAB for a tab)")]
    Delimiter { header: String },
    #[error("two columns set the property {0:?}: rename one, or skip it with {0}:IGNORE")]
    SameName(String),
    #[error(
        "the first line, {first}, holds values instead of column names: put a header file first, as in --nodes \
         header.csv,rows.csv, or set header = [\"…\"] in the mapping"
    )]
    NoHeader { first: String },
    #[error("the file holds both nodes and relationships (_start, _end): load it by itself, as in kotoba load FILE")]
    BothKinds,
    #[error("the file is {0}, which holds a whole graph: load it by itself, as in kotoba load FILE")]
    WholeGraph(&'static str),
    #[error("the file is a part of an export: load its whole folder, as in kotoba load FOLDER")]
    PartOfExport,
    #[error("the file is {0}, to which the options for CSV do not apply: leave them out")]
    NotCsv(&'static str),
    #[error(
        "the file is a dump or a backup of Neo4j, which only Neo4j can read: load it into a Neo4j with neo4j-admin, start \
         that, and run kotoba migrate"
    )]
    Dump,
    #[error("the file is XML, but not GraphML: export the graph as GraphML, CSV or Parquet")]
    OtherXml,
    #[error(
        "the file is JSON, but neither objects in lines or in an array, nor an object with a list of nodes, nor an export \
         of APOC: convert it to one of these, or read it in a statement with apoc.load.json"
    )]
    OtherJson,
    #[error("no record can be read: {0}")]
    NoRecord(String),
    #[error("the file is a Cypher script: run it with kotoba query --file")]
    Script,
    #[error(
        "the file has other columns than {0}, or only one of them is Parquet: give each its own --nodes or --relationships"
    )]
    OtherColumns(String),
    #[error("the file is empty: it has no header")]
    Empty,
    #[error("the header cannot be read: {0}")]
    Header(RowError),
}

impl LayoutError {
    pub(super) fn ambiguous(observation: String, one: &str, other: &str) -> Self {
        let meanings = [one, other].map(str::to_owned);
        LayoutError::Ambiguous { observation, meanings }
    }

    pub(super) fn no_column(header: &csv::StringRecord, column: &str) -> Self {
        let (column, present) = (column.to_owned(), Vec::from_iter(header).join(", "));
        LayoutError::NoColumn { column, present }
    }

    pub(super) fn no_header(first: &csv::StringRecord) -> Self {
        LayoutError::NoHeader {
            first: first.iter().take(4).map(excerpt).collect::<Vec<_>>().join(", "),
        }
    }
}

/// Enough of a text to find it.
pub(super) fn excerpt(text: &str) -> String {
    const SHOWN: usize = 80;
    match text.char_indices().nth(SHOWN) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

/// The rows of one batch.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Rows {
    pub(super) places: Vec<Place>,
}

/// The first and the last: between them there may be rows of other batches.
impl std::fmt::Display for Rows {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.places.iter().min().zip(self.places.iter().max()) {
            Some((first, last)) if first.file == last.file => write!(f, "{first}-{}", last.line),
            Some((first, last)) => write!(f, "{first} to {last}"),
            None => Ok(()),
        }
    }
}

/// A line of a file.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
#[error("{file}:{line}")]
pub struct Place {
    pub file: Arc<str>,
    pub line: u64,
}

/// A row that cannot be loaded.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{place}: {problem}")]
pub struct BadRow {
    pub place: Place,
    pub problem: RowError,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RowError {
    #[error(
        "{found} fields where the header has {expected} (--fill-short-rows reads the omitted fields as missing values)"
    )]
    ShortRow { found: usize, expected: usize },
    #[error(
        "{found} fields where the header has {expected} (if a title precedes the header, use --skip-lines; if a space \
         precedes an opening quote, use --trim-strings)"
    )]
    LongRow { found: usize, expected: usize },
    #[error("column {column:?}: {problem}")]
    Value { column: String, problem: String },
    #[error("the id is empty or stands for a missing value")]
    EmptyId,
    #[error("column {0} holds an id that is neither a string nor an integer: convert the column to one of these")]
    IdType(usize),
    #[error("id {id:?} occurs twice in id space {space:?}")]
    DuplicateId { space: String, id: String },
    #[error(
        "no node has id {id:?} in id space {space:?} (--existing finds the nodes of earlier loads, and \
         --create-missing-nodes creates it)"
    )]
    UnknownNode { space: String, id: String },
    #[error("several nodes have id {id:?} in id space {space:?}")]
    SeveralNodes { space: String, id: String },
    #[error("the type is empty")]
    EmptyType,
    #[error("the text is not in the encoding that --encoding names")]
    NotEncoded,
    #[error(
        "column {column} has no name, and holds {text:?}: name it, or leave it out as :IGNORE (if a title precedes the \
             header, use --skip-lines)"
    )]
    Unnamed { column: usize, text: String },
    #[error("this line repeats the header, perhaps because files were concatenated: remove the line")]
    Header,
    /// A row is malformed, or its node or relationship lacks a part, has a wrong one, or exceeds a limit of the members.
    #[error("{0}")]
    Entity(String),
}

/// These messages name the flags that help.
impl From<Problem> for RowError {
    fn from(problem: Problem) -> Self {
        RowError::Entity(match problem {
            Problem::NotUtf8 => {
                "the text is not UTF-8; specify the file's encoding, for example --encoding windows-1252".to_owned()
            }
            Problem::NotClosed(text) => format!(
                "a quote opens before {text:?} and is never closed; if quotes are ordinary characters in this file, use \
                 --quote none"
            ),
            Problem::BehindQuote(text) => format!(
                "{text:?} follows a closing quote; write a quote inside a quoted field twice, or use --backslash-escapes \
                 if it is written as \\\", or --quote none if quotes are ordinary characters in this file"
            ),
            Problem::TooLong(bytes) => {
                format!("the row has more than {bytes} bytes: is there a quote that is not closed?")
            }
            Problem::TooWide(fields) => format!("the row has more than {fields} fields"),
        })
    }
}
