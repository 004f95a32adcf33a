//! Why a load stopped, and why a row cannot be loaded. Both name the file and the line, since that is what a person must fix.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use kotoba_proto::ClusterError;

use super::journal::JournalError;
use crate::id;

#[derive(Debug, thiserror::Error)]
pub enum LoadError {
    #[error("cannot read {}: {source}", path.display())]
    Open { path: PathBuf, source: io::Error },
    #[error("no file fits the pattern {}", path.display())]
    NoFileFits { path: PathBuf },
    #[error("{}: {problem}", path.display())]
    Layout { path: PathBuf, problem: LayoutError },
    #[error("mapping {} is not understood: {source}", path.display())]
    Mapping {
        path: PathBuf,
        source: Box<toml::de::Error>,
    },
    #[error("{0}; fix it, or leave such rows out with --skip-bad-rows (--dry-run finds them all)")]
    BadRow(BadRow),
    #[error("more than {allowed} rows were left out, the last one at {last}; see --max-bad-rows")]
    TooManyBadRows { allowed: u64, last: BadRow },
    #[error("no node with label {label} has a property {property} that holds a text or a number")]
    NoneExist { label: String, property: String },
    #[error("{0} rows cannot be loaded")]
    BadRows(u64),
    #[error("ask the cluster: {0}")]
    Cluster(ClusterError),
    #[error("{rows}: {}", id::shorten_in(source))]
    Send {
        rows: Rows,
        source: ClusterError,
        may_be_created: bool,
    },
    /// Batches whose answers were lost, whose receipts are gone, and whose rows do not tell.
    #[error(
        "of {count} rows it cannot be told whether this load created them, as equal ones were created since: they are {places}"
    )]
    InDoubt { count: usize, places: String },
    #[error("cannot sort the relationships in the temporary folder: {0}; name one with room in TMPDIR")]
    Sort(io::Error),
    #[error("{rows}: an earlier run has created other rows from there; put the file back as it was")]
    OtherRows { rows: Rows },
    #[error(transparent)]
    Journal(#[from] JournalError),
    #[error("the load was interrupted")]
    Interrupted,
    /// The reading task panicked or was cancelled.
    #[error("reading stopped unexpectedly: {0}")]
    ReaderStopped(String),
}

/// A header or a mapping that does not fit the file.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LayoutError {
    #[error("column {column:?}: {problem}")]
    Column { column: String, problem: String },
    #[error("there is no column {column:?}; there are {present}")]
    NoColumn { column: String, present: String },
    #[error("two columns are {role}")]
    Twice { role: &'static str },
    #[error("no column is {role}; name it in the header (neo4j-admin style) or describe the file with --mapping")]
    Missing { role: &'static str },
    #[error(
        "the header has neither :ID nor :START_ID; say with --nodes, --relationships or --mapping what the file is"
    )]
    Unclear,
    #[error("a type is needed: a column :TYPE, or --relationships FILE=TYPE")]
    NoType,
    #[error("a type is needed: type = \"…\", or type_column = the name of the column that has it")]
    NoTypeInMapping,
    #[error(
        "column {first:?} seems to be neither end of a relationship: say which are, by start_column and end_column"
    )]
    EndsUnclear { first: String },
    #[error("{setting} is {value}")]
    Setting { setting: &'static str, value: String },
    #[error("it cannot be told what divides the columns of {header:?}: say it with --delimiter, or TAB")]
    Delimiter { header: String },
    #[error("two columns are the property {0:?}: rename one, or leave it out as {0}:IGNORE")]
    SameName(String),
    #[error(
        "the first line, {first}, holds values and no names of columns: name a file with the header before it, as in \
         --nodes header.csv,rows.csv, or give the mapping header = [\"…\"]"
    )]
    NoHeader { first: String },
    #[error(
        "it holds nodes and relationships (_start, _end): export them to files of their own; APOC does so with {{bulkImport: true}}"
    )]
    BothKinds,
    #[error("the file is empty: it has no header")]
    Empty,
    #[error("the header cannot be read: {0}")]
    Header(RowError),
}

impl LayoutError {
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
pub struct Rows(Vec<Place>);

impl Rows {
    pub(super) fn push(&mut self, place: Place) {
        self.0.push(place);
    }

    pub(super) fn count(&self) -> usize {
        self.0.len()
    }

    pub(super) fn places(&self) -> impl Iterator<Item = &Place> {
        self.0.iter()
    }
}

/// The first and the last: between them there may be rows of other batches.
impl std::fmt::Display for Rows {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.places().min().zip(self.places().max()) {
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
    #[error("{found} fields where the header has {expected}")]
    Fields { found: usize, expected: usize },
    #[error("column {column:?}: {problem}")]
    Value { column: String, problem: String },
    #[error("the id is empty")]
    EmptyId,
    #[error("id {id:?} occurs twice in id space {space:?}")]
    DuplicateId { space: String, id: String },
    #[error("no node has id {id:?} in id space {space:?} (--existing finds the nodes of earlier loads)")]
    UnknownNode { space: String, id: String },
    #[error("several nodes have id {id:?} in id space {space:?}")]
    SeveralNodes { space: String, id: String },
    #[error("the type is empty")]
    EmptyType,
    #[error(
        "the text is not UTF-8; if the file is of an older program, say --encoding windows-1252, or the one that it has"
    )]
    NotUtf8,
    #[error("the text is not in the encoding that --encoding names")]
    NotEncoded,
    #[error("a quote opens before {0:?} and is never closed; where quotes are ordinary characters, say --quote none")]
    NotClosed(String),
    #[error(
        "{0:?} stands behind a closing quote; inside a quoted text a quote is written twice, and where quotes are ordinary \
         characters, say --quote none"
    )]
    BehindQuote(String),
    #[error("the row has more than {0} bytes: is there a quote that is not closed?")]
    TooLong(usize),
    #[error("the row has more than {0} fields")]
    TooWide(usize),
    #[error("column {column} has no name, and holds {text:?}: name it, or leave it out as :IGNORE")]
    Unnamed { column: usize, text: String },
    #[error("the header stands here again: were files joined? remove this line")]
    Header,
    /// A limit that the members hold to.
    #[error("{0}")]
    Limit(String),
}
