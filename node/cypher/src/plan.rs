//! What a statement does, with no name left to resolve and no choice left to make.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kotoba_graph::count::Counted;

use crate::builtin::Native;
use crate::command::SchemaCommand;
use crate::datum::Datum;
use crate::function::{Aggregation, Function, RecordPart};
use crate::procedure::Procedure;
use crate::syntax::tree::{
    Arithmetic, Comparison, Direction, Labels, Length, Logic, Mode, OnError, Quantifier, Shortest, Subquery, Test,
};

/// The place of a variable in a row. No two variables of a statement share one, so the row of a subquery holds that of its caller.
pub type Column = usize;

/// A statement that can be run, any number of times.
#[derive(Debug)]
pub struct Plan {
    pub(crate) operators: Vec<Operator>,
    pub(crate) outputs: Vec<Column>,
    pub(crate) parameters: Vec<String>,
    /// Of the result; none where the statement returns nothing.
    pub names: Vec<String>,
    pub reads: bool,
    /// Whether running the plan writes. This is false under EXPLAIN.
    pub writes: bool,
    /// What the statement does, or would do without EXPLAIN.
    pub effect: Effect,
    /// The names of the columns that hold variables. Only EXPLAIN and PROFILE have them.
    pub(crate) variables: BTreeMap<Column, String>,
    /// The schema command that EXPLAIN describes instead of running it.
    pub(crate) explained_command: Option<SchemaCommand>,
    pub(crate) mode: Mode,
    /// In the place of operators.
    pub command: Option<SchemaCommand>,
    /// It commits parts of its work, and so cannot be repeated, or be part of a transaction.
    pub has_batches: bool,
    /// It reads all of the graph on purpose, and may take as long as its snapshot lives.
    pub is_check: bool,
    /// With other sizes of labels it might begin elsewhere.
    pub weighs_labels: bool,
    /// An estimate of the memory that the plan takes.
    pub bytes: usize,
    /// The number of its expressions that are not literals.
    pub(crate) expressions: usize,
}

/// What a statement changes. Clients are told this as the type of the statement.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Effect {
    Reads,
    Writes,
    ChangesSchema,
}

/// Each takes the rows of the one before it. The first takes one row: an empty one, or that of a subquery's caller.
#[derive(Debug)]
pub enum Operator {
    Filter(Expr),
    Project(Vec<(Column, Expr)>),
    /// Any number of rows for each row.
    Expand(Source),
    Aggregate(Grouping),
    Distinct(Vec<Column>),
    Sort {
        /// With whether it descends.
        keys: Vec<(Expr, bool)>,
        /// Their sum is the number of rows that are used; empty where all are.
        bounds: Vec<Expr>,
    },
    Skip(Expr),
    Limit(Expr),
    /// It takes all its rows before it writes, and has written all before it gives one: no reader sees a clause half done.
    Update {
        update: Update,
        /// The records of the entities in these columns are read for many rows at once.
        prefetch: Vec<Column>,
    },
}

#[derive(Debug)]
pub struct Grouping {
    pub keys: Vec<(Column, Expr)>,
    pub aggregates: Vec<Aggregate>,
}

#[derive(Debug)]
pub struct Aggregate {
    pub column: Column,
    pub aggregation: Aggregation,
    pub is_distinct: bool,
    pub arguments: Vec<Expr>,
}

#[derive(Debug)]
pub enum Source {
    Unwind(Column, Expr),
    /// The nodes with a label, or all.
    Scan(Column, Option<String>),
    /// The same by ascending `id()`. Nodes below a number may be left out.
    ScanInOrder {
        column: Column,
        label: Option<String>,
        least: Option<Expr>,
    },
    Lookup(Lookup),
    Count(Count),
    /// The nodes, or the edges, with an id of a list.
    Seek {
        column: Column,
        ids: Expr,
        finds_edges: bool,
    },
    Hop(Hop),
    /// The nodes at the ends of an edge, or of a list of edges, that the row has already.
    Ends {
        left: End,
        pattern: Hop,
    },
    Shortest {
        hop: Hop,
        kind: Shortest,
        path: Option<(Column, Expr)>,
        filter: Option<Expr>,
    },
    /// The rows of all branches.
    Apply {
        branches: Vec<Vec<Operator>>,
        is_optional: bool,
    },
    Call {
        procedure: Callee,
        arguments: Vec<Expr>,
        /// The position of an output, and its column.
        outputs: Vec<(usize, Column)>,
    },
}

#[derive(Debug)]
pub enum Callee {
    Given(Arc<Procedure>),
    Native(&'static str, Native),
}

/// The nodes with a label, or the edges of a type, that may pass some tests. Filters behind it test them.
#[derive(Debug)]
pub struct Lookup {
    pub column: Column,
    pub of_edges: bool,
    pub label: String,
    /// Each with its property and its operand.
    pub probes: Vec<(String, Probe, Expr)>,
    /// The name of the index that was chosen for it.
    pub index: String,
}

/// One row, with a kept count.
#[derive(Debug)]
pub struct Count {
    pub counted: Counted,
    /// Labels or types; empty for all.
    pub names: BTreeSet<String>,
    pub columns: Vec<Column>,
    /// The same row by a scan: for a transaction that has written, and while members may keep no counts.
    pub otherwise: Vec<Operator>,
}

/// A test that an index can narrow down.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Probe {
    Equal,
    In,
    AtMost,
    AtLeast,
    StartsWith,
    Exists,
}

/// An edge of a pattern, or a trail of them, from a node that the row has.
#[derive(Debug)]
pub struct Hop {
    pub from: Column,
    pub to: End,
    /// Takes the edge; with a length their list, in the order of the pattern.
    pub edge: Column,
    pub direction: Direction,
    /// Empty for all.
    pub types: Vec<String>,
    pub length: Option<Length>,
    /// It is walked from the pattern's right to its left.
    pub is_reversed: bool,
    /// What each edge of a trail has to meet, when it is put into that column.
    pub each: Option<(Column, Expr)>,
    /// The edges that the same MATCH has used already.
    pub unlike: Vec<Column>,
}

/// A node that is compared with the column where the row has it already, and else put there.
#[derive(Clone, Copy, Debug)]
pub struct End {
    pub column: Column,
    pub is_bound: bool,
}

#[derive(Debug)]
pub enum Update {
    Create(Vec<Creation>),
    Set(Vec<Assignment>),
    Delete {
        detach: bool,
        targets: Vec<Expr>,
    },
    Merge {
        search: Vec<Operator>,
        create: Vec<Creation>,
        on_create: Vec<Assignment>,
        on_match: Vec<Assignment>,
    },
    /// Runs for one row after the other. Unless it `returns`, the row goes on as it was.
    Subquery {
        operators: Vec<Operator>,
        returns: bool,
    },
    Batches(Box<Batches>),
}

/// A subquery that is committed after every so many rows.
#[derive(Debug)]
pub struct Batches {
    pub subquery: Update,
    pub rows: Expr,
    pub on_error: OnError,
    pub status: Option<Column>,
}

#[derive(Debug)]
pub enum Creation {
    Node {
        column: Column,
        labels: Vec<String>,
        properties: Option<Expr>,
    },
    Edge {
        column: Column,
        edge_type: String,
        /// The source and the target.
        ends: [Column; 2],
        properties: Option<Expr>,
    },
    Path(Column, Expr),
}

#[derive(Debug)]
pub struct Assignment {
    pub target: Expr,
    pub change: Change,
}

#[derive(Debug)]
pub enum Change {
    /// Keys and values. All values are computed before any is stored.
    Entries(Vec<(Expr, Expr)>),
    Properties {
        values: Expr,
        replaces: bool,
    },
    Labels {
        /// Each is a string, or a list of them.
        labels: Vec<Expr>,
        adds: bool,
    },
}

#[derive(Debug)]
pub enum Expr {
    Constant(Datum),
    Column(Column),
    /// By its position among those of the plan.
    Parameter(usize),
    List(Vec<Expr>),
    Map(Vec<(String, Expr)>),
    /// A key without a value is a property of the subject; the flag takes all of them.
    MapProjection(Box<Expr>, bool, Vec<(String, Option<Expr>)>),
    Property(Box<Expr>, String),
    Index(Box<[Expr; 2]>),
    /// The list, from, to.
    Slice(Box<[Expr; 3]>),
    HasLabels(Box<Expr>, Labels),
    /// Whether a column that a pattern takes for a node holds one.
    IsNode(Column),
    Not(Box<Expr>),
    Negate(Box<Expr>),
    IsNull(Box<Expr>),
    Logic(Logic, Vec<Expr>),
    Compare(Box<Expr>, Vec<(Comparison, Expr)>),
    Arithmetic(Box<Expr>, Vec<(Arithmetic, Expr)>),
    Test(Test, Box<[Expr; 2]>),
    Case {
        subject: Option<Box<Expr>>,
        branches: Vec<(Expr, Expr)>,
        otherwise: Box<Expr>,
    },
    Coalesce(Vec<Expr>),
    Function(&'static Function, Vec<Expr>),
    Record(RecordPart, Box<Expr>),
    Comprehension(Box<Iteration>, Option<Box<Expr>>),
    Quantifier(Quantifier, Box<Iteration>),
    Reduce {
        total: Column,
        over: Box<Iteration>,
        /// The initial value and the step.
        values: Box<[Expr; 2]>,
    },
    /// Its first node, and its edges or lists of them.
    Path(Column, Vec<Column>),
    /// What it collects is in the column.
    Subquery(Subquery, Vec<Operator>, Column),
}

#[derive(Debug)]
pub struct Iteration {
    pub column: Column,
    pub list: Expr,
    pub filter: Option<Expr>,
    /// Elements are asked for their properties or labels, so their records are read together.
    pub reads_records: bool,
}

impl Expr {
    pub fn all(mut conditions: Vec<Expr>) -> Option<Expr> {
        match conditions.len() {
            0 | 1 => conditions.pop(),
            _ => Some(Expr::Logic(Logic::And, conditions)),
        }
    }

    pub fn equal(left: Expr, right: Expr) -> Expr {
        Expr::Compare(Box::new(left), vec![(Comparison::Equal, right)])
    }
}
