//! The syntax tree. Chains of operators are lists, so that its depth is that of the text's brackets.

use kotoba_graph::value::Value;

use crate::command::Command;
pub use crate::datum::Arithmetic;
use crate::datum::ValueType;
use crate::language::Language;

/// An offset in the text. All are equal, so that two expressions compare by what they say.
#[derive(Clone, Copy, Debug)]
pub struct Place(pub usize);

impl PartialEq for Place {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

#[derive(Debug, PartialEq)]
pub struct Name {
    pub text: String,
    pub at: Place,
}

/// What the prefix `CYPHER` and the `USE` clauses of a statement have named.
pub struct Preamble {
    pub language: Option<Language>,
    pub database: Option<String>,
}

pub enum Statement {
    Query(Mode, Query),
    Command(Command),
    ExplainedCommand(Command),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    Run,
    /// The plan is told, and not run.
    Explain,
    /// The plan is told with what each operator did.
    Profile,
}

/// Invariant: no list is empty.
#[derive(Debug, PartialEq)]
pub enum Query {
    Clauses(Vec<Clause>),
    Union {
        parts: Vec<Query>,
        is_distinct: bool,
    },
    /// The branches of `WHEN … THEN …`. The condition of `ELSE` is the literal true.
    Conditional(Vec<(Expr, Query)>),
    /// The queries that `NEXT` separates.
    Sequence(Vec<Query>),
}

impl Query {
    pub fn place(&self) -> Place {
        match self {
            Query::Clauses(clauses) => clauses[0].at,
            Query::Union { parts, .. } | Query::Sequence(parts) => parts[0].place(),
            Query::Conditional(branches) => branches[0].0.at,
        }
    }
}

#[derive(Debug, PartialEq)]
pub struct Clause {
    pub kind: ClauseKind,
    pub at: Place,
}

#[derive(Debug, PartialEq)]
pub enum ClauseKind {
    Match {
        is_optional: bool,
        patterns: Vec<Pattern>,
        search: Option<Box<Search>>,
        filter: Option<Expr>,
    },
    Unwind(Expr, Name),
    Let(Vec<(Name, Expr)>),
    Filter(Expr),
    With(Box<Projection>),
    Return(Box<Projection>),
    Finish,
    Create(Vec<Pattern>),
    Merge {
        pattern: Box<Pattern>,
        on_create: Vec<Assignment>,
        on_match: Vec<Assignment>,
    },
    /// SET and REMOVE.
    Set(Vec<Assignment>),
    Delete {
        detach: bool,
        targets: Vec<Expr>,
    },
    Foreach(Name, Expr, Vec<Clause>),
    Subquery {
        is_optional: bool,
        imports: Imports,
        query: Query,
        batches: Option<Box<Batches>>,
    },
    Call(Box<Call>),
    LoadCsv(Box<LoadCsv>),
}

#[derive(Debug, PartialEq)]
pub struct LoadCsv {
    pub has_headers: bool,
    pub url: Expr,
    pub variable: Name,
    pub delimiter: String,
}

/// `IN TRANSACTIONS`.
#[derive(Debug, PartialEq)]
pub struct Batches {
    pub is_concurrent: bool,
    /// The number in `IN 4 CONCURRENT TRANSACTIONS`.
    pub concurrency: Option<Expr>,
    pub rows: Option<Expr>,
    /// The list of the expressions after `DISJOINT BY`.
    pub disjoint_by: Option<Expr>,
    /// The number in `ON ERROR RETRY FOR 3 SECONDS`.
    pub retry_seconds: Option<Expr>,
    pub on_error: OnError,
    pub status: Option<Name>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OnError {
    Fail,
    Continue,
    Break,
}

/// The outer variables that a `CALL { }` sees.
#[derive(Debug, PartialEq)]
pub enum Imports {
    /// Those that a leading WITH names.
    ByWith,
    All,
    Named(Vec<Name>),
}

#[derive(Debug, PartialEq)]
pub struct Call {
    pub is_optional: bool,
    pub procedure: Name,
    /// None without brackets: parameters of the inputs' names are the arguments then.
    pub arguments: Option<Vec<Expr>>,
    pub yields: Yields,
    pub filter: Option<Expr>,
}

/// `SEARCH n IN (VECTOR INDEX name FOR vector WHERE filter LIMIT limit) SCORE AS score`.
#[derive(Debug, PartialEq)]
pub struct Search {
    pub variable: Name,
    pub index: Expr,
    pub vector: Expr,
    pub filter: Option<Expr>,
    pub limit: Expr,
    pub score: Option<Name>,
}

#[derive(Debug, PartialEq)]
pub enum Yields {
    Absent,
    All,
    /// Outputs with their aliases.
    Named(Vec<(Name, Option<Name>)>),
}

#[derive(Debug, Default, PartialEq)]
pub struct Projection {
    pub is_distinct: bool,
    pub has_star: bool,
    pub items: Vec<Item>,
    pub group_by: Option<GroupBy>,
    /// The `ORDER BY` or the `WHERE` calls an aggregating function.
    pub modifiers_aggregate: bool,
    /// With whether it descends.
    pub order: Vec<(Expr, bool)>,
    pub skip: Option<Expr>,
    pub limit: Option<Expr>,
    pub filter: Option<Expr>,
}

#[derive(Debug, PartialEq)]
pub enum GroupBy {
    /// The keys are the items that do not aggregate.
    All,
    Keys(Vec<Item>),
}

#[derive(Debug, PartialEq)]
pub struct Item {
    pub value: Expr,
    /// The alias, else the variable of a map projection, else the text of the expression.
    pub name: String,
    /// It has an alias, or is a variable.
    pub is_named: bool,
    pub aggregates: bool,
}

impl Item {
    /// Returns the variable of an item that is a map projection without an alias.
    pub fn projected_variable(&self) -> Option<&str> {
        match &*self.value.kind {
            ExprKind::MapProjection(subject, ..) if !self.is_named => match &*subject.kind {
                ExprKind::Variable(name) => Some(name),
                _ => None,
            },
            _ => None,
        }
    }

    /// Tells whether the item is a map projection that has taken the name of its variable.
    pub fn is_named_after_projection(&self) -> bool {
        self.projected_variable() == Some(self.name.as_str())
    }
}

#[derive(Debug, PartialEq)]
pub enum Assignment {
    /// An entity with keys and values. All values are computed before any is stored, and a null removes its property.
    Entries(Expr, Vec<(Expr, Expr)>),
    Properties {
        target: Expr,
        values: Expr,
        replaces: bool,
    },
    Labels {
        target: Expr,
        /// Each is a string, or a list of them.
        labels: Vec<Expr>,
        adds: bool,
    },
}

#[derive(Debug, PartialEq)]
pub struct Pattern {
    pub name: Option<Name>,
    pub shortest: Option<Shortest>,
    pub selector: Option<Selector<Expr>>,
    /// This is none unless the text names a path mode or `REPEATABLE ELEMENTS`.
    pub mode: Option<PathMode>,
    /// The condition in `((a)-->(b) WHERE …)`.
    pub filter: Option<Expr>,
    pub start: Element,
    /// Each edge with the node to its right.
    pub hops: Vec<(EdgePattern, Element)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shortest {
    One,
    All,
}

/// What a path may repeat.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum PathMode {
    /// The path may repeat nodes and edges.
    Walk,
    /// The path may repeat nodes, but no edge of its MATCH.
    #[default]
    Trail,
    /// The path is a trail that repeats no node.
    Acyclic,
}

/// Keeps some shortest paths for each pair of end nodes. `ANY k` may return any paths, so it is `SHORTEST k` too.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Selector<Count = usize> {
    /// In the tree and in a plan, this is a literal or a parameter.
    pub count: Count,
    /// The count is that of different lengths, and all paths of these lengths are kept.
    pub of_groups: bool,
}

/// What stands in the brackets of a node or an edge.
#[derive(Debug, PartialEq)]
pub struct Element {
    pub name: Option<Name>,
    pub labels: Option<Labels>,
    /// The element needs these beside `labels`.
    pub dynamic_labels: Vec<DynamicLabels>,
    /// A label expression with a dynamic label under `|` or `!`. It takes the place of the two fields above.
    pub mixed_labels: Option<Box<MixedLabels>>,
    pub properties: Option<Expr>,
    pub filter: Option<Expr>,
    pub at: Place,
}

#[derive(Debug, PartialEq)]
pub struct MixedLabels {
    /// Each [`Labels::DYNAMIC`] in this expression stands for the next of the dynamic labels.
    pub labels: Labels,
    pub dynamic_labels: Vec<DynamicLabels>,
}

/// `$(names)`, `$all(names)` or `$any(names)`.
#[derive(Debug, PartialEq)]
pub struct DynamicLabels {
    pub names: Expr,
    pub is_any: bool,
}

#[derive(Debug, PartialEq)]
pub struct EdgePattern {
    pub element: Element,
    pub direction: Direction,
    pub length: Option<Length>,
    /// If this is set, the hop is a quantified path pattern. Its length counts repetitions, and its element is empty.
    pub repeated: Option<Box<Pattern>>,
}

impl Pattern {
    pub fn nodes(&self) -> impl Iterator<Item = &Element> {
        std::iter::once(&self.start).chain(self.hops.iter().map(|(_, node)| node))
    }
}

/// As seen from the node on the left.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    Out,
    In,
    Both,
}

impl Direction {
    pub fn reversed(self) -> Self {
        match self {
            Direction::Out => Direction::In,
            Direction::In => Direction::Out,
            Direction::Both => Direction::Both,
        }
    }
}

/// Edges of a path, both bounds included.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Length {
    pub min: usize,
    pub max: usize,
}

/// A condition on the labels of a node, or on the type of an edge.
#[derive(Clone, Debug, PartialEq)]
pub enum Labels {
    Name(String),
    Wildcard,
    Not(Box<Labels>),
    All(Vec<Labels>),
    Any(Vec<Labels>),
}

impl Labels {
    /// This holds the place of a dynamic label in a label expression.
    pub const DYNAMIC: Labels = Labels::All(Vec::new());

    pub fn matches(&self, labels: &[&str]) -> bool {
        match self {
            Labels::Name(name) => labels.contains(&name.as_str()),
            Labels::Wildcard => !labels.is_empty(),
            Labels::Not(inner) => !inner.matches(labels),
            Labels::All(all) => all.iter().all(|inner| inner.matches(labels)),
            Labels::Any(any) => any.iter().any(|inner| inner.matches(labels)),
        }
    }

    /// The conditions that all have to hold.
    pub fn conjuncts(&self) -> &[Labels] {
        match self {
            Labels::All(all) => all,
            one => std::slice::from_ref(one),
        }
    }

    /// The conditions of which one has to hold.
    pub fn disjuncts(&self) -> &[Labels] {
        match self {
            Labels::Any(any) => any,
            one => std::slice::from_ref(one),
        }
    }

    pub fn name(&self) -> Option<String> {
        match self {
            Labels::Name(name) => Some(name.clone()),
            _ => None,
        }
    }
}

#[derive(Debug, PartialEq)]
pub struct Expr {
    pub kind: Box<ExprKind>,
    pub at: Place,
}

#[derive(Debug, PartialEq)]
pub enum ExprKind {
    Literal(Value),
    Variable(String),
    Parameter(String),
    List(Vec<Expr>),
    Map(Vec<(String, Expr)>),
    /// `n {.name, age: 3, .*}`; the flag is the star, and a key without a value is a property.
    MapProjection(Expr, bool, Vec<(String, Option<Expr>)>),
    Property(Expr, String),
    Index(Expr, Expr),
    Slice(Expr, Option<Expr>, Option<Expr>),
    HasLabels(Expr, Labels),
    HasDynamicLabels(Expr, MixedLabels),
    /// The texts and the expressions of `s"…"`.
    Interpolation(Vec<Expr>),
    Not(Expr),
    Negate(Expr),
    IsNull(Expr),
    IsTyped(Expr, ValueType),
    /// With the name of the normal form.
    IsNormalized(Expr, &'static str),
    Logic(Logic, Vec<Expr>),
    Compare(Expr, Vec<(Comparison, Expr)>),
    Arithmetic(Expr, Vec<(Arithmetic, Expr)>),
    Test(Test, Expr, Expr),
    Case {
        subject: Option<Expr>,
        branches: Vec<(Expr, Expr)>,
        otherwise: Option<Expr>,
    },
    /// `count(*)` has no arguments.
    Call {
        function: String,
        is_distinct: bool,
        arguments: Vec<Expr>,
    },
    CountRows,
    Comprehension(Iteration, Option<Expr>),
    Quantifier(Quantifier, Iteration),
    Reduce {
        total: Name,
        initial: Expr,
        over: Iteration,
        step: Expr,
        /// The condition of `allReduce`.
        invariant: Option<Expr>,
    },
    /// A pattern as a predicate; or `shortestPath(…)` as a value.
    Pattern(Box<Pattern>),
    PatternComprehension(Box<Pattern>, Option<Expr>, Expr),
    Subquery(Subquery, Query),
}

/// `x IN list WHERE filter`.
#[derive(Debug, PartialEq)]
pub struct Iteration {
    pub variable: Name,
    pub list: Expr,
    pub filter: Option<Expr>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Logic {
    Or,
    Xor,
    And,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Comparison {
    Equal,
    NotEqual,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
}

impl Comparison {
    /// Returns whether the comparison holds if its left operand is less, equal or greater.
    pub fn truths(self) -> [bool; 3] {
        match self {
            Comparison::Equal => [false, true, false],
            Comparison::NotEqual => [true, false, true],
            Comparison::Less => [true, false, false],
            Comparison::LessOrEqual => [true, true, false],
            Comparison::Greater => [false, false, true],
            Comparison::GreaterOrEqual => [false, true, true],
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Test {
    In,
    StartsWith,
    EndsWith,
    Contains,
    Matches,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Quantifier {
    All,
    Any,
    None,
    Single,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Subquery {
    Exists,
    Count,
    Collect,
}
