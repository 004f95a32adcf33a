//! The plan of a statement: lists of operators in which every name is resolved to a column.
//!
//! The binder gives a logical plan, in which each pattern is one [`Source::Match`]. The optimizer replaces these by scans, seeks
//! and hops. Only the resulting physical plan can run.

mod analysis;
mod liveness;
mod parts;
mod path_search;
mod query_graph;
mod weighted;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kotoba_graph::count::Counted;

pub use self::analysis::Analysis;
pub use self::liveness::{Live, Liveness, identity};
pub use self::parts::{Part, PartMut};
pub use self::path_search::{PathSearch, Segment};
pub use self::query_graph::{Link, NamedPath, QueryGraph, Repeated, Selection};
pub use self::weighted::{Factor, Fold};
use crate::builtin::Builtin;
use crate::command::Command;
use crate::datum::Map;
use crate::datum::{Datum, ValueType};
use crate::fragment::{Fragment, Placement};
use crate::function::{Aggregation, Function, RecordPart};
use crate::language::Language;
use crate::mention::Mention;
use crate::procedure::Procedure;
use crate::syntax::tree::{
    Arithmetic, Comparison, Direction, Labels, Length, Logic, Mode, OnError, Quantifier, Shortest, Subquery, Test,
};

/// The place of a variable in a row. No two variables of a statement share one, so the row of a subquery holds that of its caller.
pub type Column = usize;

pub type Columns = BTreeSet<Column>;

/// What a statement in a string gets from the procedure that runs it.
pub struct Nesting<'a> {
    pub variables: &'a Map,
    pub parameters: &'a Map,
    /// The number of statements that enclose it.
    pub depth: usize,
}

/// A statement that can be run, any number of times.
#[derive(Debug)]
pub struct Plan {
    pub(crate) operators: Vec<Operator>,
    pub(crate) outputs: Vec<Column>,
    pub(crate) parameters: Vec<String>,
    /// Of the result; none where the statement returns nothing.
    pub names: Vec<String>,
    pub reads: bool,
    /// The plan probably reads most partitions, because it scans, follows edges or uses an index that is not unique.
    pub reads_widely: bool,
    /// Whether running the plan writes. This is false under EXPLAIN.
    pub writes: bool,
    /// What the statement does, or would do without EXPLAIN.
    pub effect: Effect,
    /// The names of the columns that hold variables. Only EXPLAIN and PROFILE have them.
    pub(crate) variables: BTreeMap<Column, String>,
    /// The schema command that EXPLAIN describes instead of running it.
    pub(crate) explained_command: Option<Command>,
    pub(crate) mode: Mode,
    /// In the place of operators.
    pub command: Option<Command>,
    /// It commits parts of its work, and so cannot be repeated.
    pub has_batches: bool,
    /// It has `IN TRANSACTIONS`, which an explicit transaction refuses. Batches of a procedure are allowed there.
    pub needs_implicit_transaction: bool,
    /// Whether it has a LIMIT, so that some rows may never be needed.
    pub(crate) has_limit: bool,
    /// The database that the `USE` clauses of the statement name, unless that is `system`.
    pub(crate) database: Option<String>,
    /// The version that the prefix `CYPHER` names.
    pub language: Option<Language>,
    pub mentions: Vec<Mention>,
    /// It reads all of the graph on purpose, and may take as long as its snapshot lives.
    pub is_check: bool,
    /// The name of its first procedure or clause that concerns more than the graph and the jobs of its database.
    pub call_beyond_graph: Option<&'static str>,
    /// Whether label tests may use the ids of a label instead of records.
    pub(crate) uses_label_sets: bool,
    /// Whether properties may come from cached columns instead of records.
    pub(crate) uses_columns: bool,
    /// Whether other statistics might give another plan.
    pub uses_statistics: bool,
    /// The placement that it was planned for, if another one might give another plan.
    pub placement: Option<Placement>,
    pub fragment: Option<Fragment>,
    /// The estimated rows of the operators, by their identities. Only EXPLAIN and PROFILE have them.
    pub(crate) estimates: BTreeMap<usize, u64>,
    /// An estimate of the memory that the plan takes.
    pub bytes: usize,
    /// The number of its expressions that are not literals.
    pub(crate) expressions: usize,
    /// The number of columns.
    pub(crate) columns: usize,
    pub(crate) liveness: Liveness,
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
#[derive(Clone, Debug)]
pub enum Operator {
    Filter(Expr),
    Project(Vec<(Column, Expr)>),
    /// Any number of rows for each row.
    Expand(Source),
    Aggregate(Grouping),
    Fold(Box<Fold>),
    Distinct(Vec<Column>),
    Sort {
        /// With whether it descends.
        keys: Vec<(Expr, bool)>,
        /// Their sum is the number of rows that are used; empty where all are.
        bounds: Vec<Expr>,
        /// The column of [`IndexOrder::rank`], if the input is in the order of an index.
        rank: Option<Column>,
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

#[derive(Clone, Debug)]
pub struct Grouping {
    pub keys: Vec<(Column, Expr)>,
    pub aggregates: Vec<Aggregate>,
    /// A later grouping combines the results. An average is therefore left as a sum, and a sum of nothing is null.
    pub is_partial: bool,
    /// Each row counts as often as the product of these columns says. A null counts as 1.
    pub weights: Vec<Column>,
}

#[derive(Clone, Debug)]
pub struct Aggregate {
    pub column: Column,
    pub aggregation: Aggregation,
    pub is_distinct: bool,
    pub arguments: Vec<Expr>,
}

#[derive(Clone, Debug)]
pub enum Source {
    /// All matches of a pattern. This occurs only in a logical plan.
    Match(Box<QueryGraph>),
    Unwind(Column, Expr),
    /// The nodes with a label, or all.
    Scan(Column, Option<String>),
    /// The same within the slots that a fragment runs for.
    PartitionScan(Column, Option<String>),
    /// The rows that a fragment gives for all partitions, in the order of the partitions. Only the first operator can be this.
    Gather(Box<Gather>),
    /// The nodes with a label, or all, by ascending `id()`. Nodes below a number may be left out.
    ScanInOrder {
        column: Column,
        label: Option<String>,
        least: Option<Expr>,
    },
    Incident(Incident),
    Lookup(Lookup),
    /// The rows of the lookup that finds the fewest entities.
    SmallestLookup(Vec<Lookup>),
    /// The rows of one of several plans for the same pattern. The first has the lowest estimated cost.
    Choice(Vec<Alternative>),
    Join(Box<Join>),
    Count(Count),
    /// The nodes, or the edges, with an id of a list.
    Seek {
        column: Column,
        ids: Expr,
        finds_edges: bool,
    },
    Hop(Hop),
    /// One row whose edge column holds the number of the hop's edges, or no row if there are none.
    Degree(Hop),
    Factor(Box<Factor>),
    /// Each end of the hop's trails once. The edge column holds the length of the shortest trail, if the least length is at most 1.
    DistinctEnds(Hop),
    Paths(Box<PathSearch>),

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

#[derive(Clone, Debug)]
pub struct Gather {
    pub operators: Vec<Operator>,
    /// The columns that later operators use.
    pub outputs: Vec<Column>,
    pub placement: Placement,
}

#[derive(Clone, Debug)]
pub enum Callee {
    Given(Arc<Procedure>),
    Native {
        builtin: &'static Builtin,
        /// The number of statements in strings that enclose the call.
        depth: usize,
    },
}

/// The nodes that have an edge of some types, and possibly others. A filter behind it tests the label.
#[derive(Clone, Debug)]
pub struct Incident {
    pub column: Column,
    pub label: Option<String>,
    pub direction: Direction,
    pub types: Vec<String>,
}

/// The nodes with a label, or the edges of a type, that may pass some tests. Filters behind it test them.
#[derive(Clone, Debug)]
pub struct Lookup {
    pub column: Column,
    pub of_edges: bool,
    pub label: String,
    /// Each with its property and its operand.
    pub probes: Vec<(String, Probe, Expr)>,
    /// The name of the index that was chosen for it.
    pub index: String,
    pub index_id: u32,
    pub order: Option<IndexOrder>,
    /// This column is true if an entry alone shows that its node lies strictly inside the bounds. Otherwise it is null.
    pub is_inside: Option<Column>,
}

/// A lookup gives its entities in the order of the last property of its index.
#[derive(Clone, Debug)]
pub struct IndexOrder {
    pub descends: bool,
    /// A row sorts after all rows that have a smaller number in this column. Rows with a null come first, and may sort anywhere.
    pub rank: Column,
    /// The lookup may leave out up to so many of its first rows. Each of its rows has their number in the column, and the sort
    /// and the SKIP behind it subtract that.
    pub skip: Option<Box<(Column, Expr)>>,
}

#[derive(Clone, Debug)]
pub struct Alternative {
    pub operators: Vec<Operator>,
    pub cost: f64,
    pub measure: Option<Measure>,
}

/// The cost of an alternative is taken to grow with the number of rows that its first operators give.
#[derive(Clone, Copy, Debug)]
pub struct Measure {
    pub operators: usize,
    pub expected_rows: f64,
}

/// A hash join. It may also give pairs whose keys differ, so a later filter tests the condition.
#[derive(Clone, Debug)]
pub struct Join {
    /// These operators do not depend on the input.
    pub build: Vec<Operator>,
    pub build_keys: Vec<Expr>,
    pub probe_keys: Vec<Expr>,
}

/// One row, with a kept count.
#[derive(Clone, Debug)]
pub struct Count {
    pub counted: Counted,
    /// Labels or types; empty for all.
    pub names: BTreeSet<String>,
    /// If this is set, only the edges at the nodes of this label are counted. The flag tells whether they lead away from those.
    pub label: Option<(String, bool)>,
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
    Contains,
    EndsWith,
    /// The operand is a list of a point and the greatest distance from it.
    Near,
    /// The operand is a list of two corners.
    InBox,
    Exists,
}

impl Probe {
    pub fn is_of_substring(self) -> bool {
        matches!(self, Probe::Contains | Probe::EndsWith)
    }

    pub fn is_of_area(self) -> bool {
        matches!(self, Probe::Near | Probe::InBox)
    }
}

/// An edge of a pattern, or a trail of them, from a node that the row has.
#[derive(Clone, Debug)]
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
    pub each: Option<Box<StepFilter>>,

    /// The edges that the same MATCH has used already.
    pub unlike: Vec<Column>,
    pub intersection: Option<Box<Intersection>>,
}

/// A hop may leave out the far ends to which no such edge leads from a node of the row.
#[derive(Clone, Debug)]
pub struct Intersection {
    pub node: Column,
    pub direction: Direction,
    pub types: Vec<String>,
}

/// A condition on every edge of a trail, and on the node that the edge leads to.
#[derive(Clone, Debug)]
pub struct StepFilter {
    pub edge: Column,
    pub node: Column,
    pub condition: Expr,
}

/// A node that is compared with the column where the row has it already, and else put there.
#[derive(Clone, Copy, Debug)]
pub struct End {
    pub column: Column,
    pub is_bound: bool,
}

#[derive(Clone, Debug)]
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
        /// Neo4j does not count the writes of a procedure.
        is_counted: bool,
    },
    /// Each row passes through all these steps before the next row begins. A step finds all results of one row, and passes
    /// them on one at a time. `Distinct`, `Skip` and `Limit` are steps of their own, and count all rows.
    RowByRow(Vec<Vec<Operator>>),
    Batches(Box<Batches>),
}

/// A subquery that is committed after every so many rows.
#[derive(Clone, Debug)]
pub struct Batches {
    pub subquery: Update,
    pub rows: Expr,
    /// So many batches may be committing at the same time.
    pub concurrency: Expr,
    /// This column holds a list. Batches that have a value of it in common do not overlap.
    pub disjoint_by: Option<Column>,
    /// A batch fails if it has lost to other transactions for so long.
    pub retry_seconds: Option<Expr>,
    pub on_error: OnError,
    pub status: Option<Column>,
}

#[derive(Clone, Debug)]
pub enum Creation {
    Node {
        column: Column,
        labels: Vec<String>,
        /// Each of these gives more labels.
        dynamic_labels: Vec<Expr>,
        properties: Option<Expr>,
    },
    Edge {
        column: Column,
        edge_type: String,
        /// If this is set, it gives the type instead.
        dynamic_type: Option<Expr>,
        /// The source and the target.
        ends: [Column; 2],
        properties: Option<Expr>,
    },
    Path(Column, Expr),
}

#[derive(Clone, Debug)]
pub struct Assignment {
    pub target: Expr,
    pub change: Change,
}

#[derive(Clone, Debug)]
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

#[derive(Clone, Debug)]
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
    /// Whether the edges in the first columns all differ from those in the second.
    DifferentEdges(Vec<Column>, Vec<Column>),
    /// An early copy of a condition that can fail. It is true if the condition fails.
    Tentative(Box<Expr>),
    /// The original of a [`Expr::Tentative`] condition. It is evaluated only if such a copy has failed.
    Recheck(Box<Expr>),
    /// An expression that reads no column. It keeps its value until the statement writes.
    Once(Box<Expr>),

    Not(Box<Expr>),
    Negate(Box<Expr>),
    IsNull(Box<Expr>),
    IsTyped(Box<Expr>, Box<ValueType>),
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
        /// If this is set, the result tells whether it holds after every step.
        invariant: Option<Box<Expr>>,
    },
    /// Its first node, and its edges or lists of them.
    Path(Column, Vec<Column>),
    /// What it collects is in the column.
    Subquery(Subquery, Vec<Operator>, Column),
}

#[derive(Clone, Debug)]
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

    pub fn into_conjuncts(self) -> Vec<Expr> {
        match self {
            Expr::Logic(Logic::And, operands) => operands.into_iter().flat_map(Expr::into_conjuncts).collect(),
            other => vec![other],
        }
    }

    pub fn is_element_id(&self) -> bool {
        matches!(self, Expr::Function(function, _) if function.name == "elementId")
    }

    pub fn as_column(&self) -> Option<Column> {
        match self {
            Expr::Column(column) => Some(*column),
            _ => None,
        }
    }

    /// Returns the column of `x` if this is `name(x)`.
    pub fn argument_of(&self, name: &str) -> Option<Column> {
        match self {
            Expr::Function(function, arguments) if function.name == name => arguments.first()?.as_column(),
            _ => None,
        }
    }

    /// Returns the column of `x` and the key if this is `x.key`.
    pub fn as_property(&self) -> Option<(Column, &str)> {
        match self {
            Expr::Property(subject, key) => Some((subject.as_column()?, key)),
            _ => None,
        }
    }

    pub fn equal(left: Expr, right: Expr) -> Expr {
        Expr::Compare(Box::new(left), vec![(Comparison::Equal, right)])
    }
}
