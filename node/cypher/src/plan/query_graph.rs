//! The logical form of a pattern: nodes, links between them, and conditions. It says nothing about the order of the search.

use super::{Column, Columns, Expr, StepFilter};
use crate::syntax::tree::{Direction, Length, PathMode, Selector, Shortest};

#[derive(Clone, Debug, Default)]
pub struct QueryGraph {
    /// The columns that the pattern fills. Its other nodes and edges come from the input.
    pub columns: Columns,
    /// Each node occurs once, in the order of the text.
    pub nodes: Vec<Column>,
    pub links: Vec<Link>,
    pub paths: Vec<NamedPath>,
    pub conditions: Vec<Expr>,
    pub selection: Option<Selection>,
    /// The number of later `MATCH` clauses that were merged into it.
    pub merged_clauses: usize,
}

/// An edge of a pattern, a trail of edges, or a quantified path pattern.
#[derive(Clone, Debug)]
pub struct Link {
    /// It holds the edge, or the list of all edges if the link has a length.
    pub column: Column,
    /// The left and the right node.
    pub ends: [Column; 2],
    pub direction: Direction,
    /// The types are sorted. An empty list allows all types.
    pub types: Vec<String>,
    pub length: Option<Length>,
    pub each: Option<Box<StepFilter>>,
    pub shortest: Option<Shortest>,
    pub mode: PathMode,
    /// If this is set, the length counts repetitions of this pattern.
    pub repeated: Option<Box<Repeated>>,
    /// The position of its `MATCH` among those that were merged. Links of different clauses may use the same edge.
    pub clause: usize,
}

/// The inside of a quantified path pattern.
#[derive(Clone, Debug)]
pub struct Repeated {
    /// Its links form one path from left to right.
    pub graph: QueryGraph,
    /// Each variable has a column for one repetition, and a column for the list of all repetitions.
    pub groups: Vec<(Column, Column)>,
}

#[derive(Clone, Debug)]
pub struct NamedPath {
    pub column: Column,
    pub start: Column,
    pub links: Vec<Column>,
}

/// A selector such as `SHORTEST 2`. The links of its query graph form one path from left to right.
#[derive(Clone, Debug)]
pub struct Selection {
    pub selector: Selector<Expr>,
    /// The selector chooses among the paths that meet these conditions. Those of the query graph filter its choice.
    pub conditions: Vec<Expr>,
}

impl QueryGraph {
    /// Returns the first and the last node of a query graph that is one path with at least one link.
    pub fn ends(&self) -> [Column; 2] {
        [self.links[0].ends[0], self.links[self.links.len() - 1].ends[1]]
    }
}

impl Link {
    /// Returns the columns that following the link fills, apart from its ends.
    pub fn columns(&self) -> impl Iterator<Item = Column> {
        let groups = self.repeated.iter().flat_map(|repeated| &repeated.groups);
        groups.map(|(_, list)| *list).chain([self.column])
    }

    /// Returns whether a search has to keep the edges of two links apart. A shortest path may use those of any other link.
    pub fn must_avoid_edges_of(&self, other: &Link) -> bool {
        if self.shortest.is_some()
            || other.shortest.is_some()
            || self.clause != other.clause
            || self.mode == PathMode::Walk
        {
            return false;
        }
        self.types.is_empty()
            || other.types.is_empty()
            || self.types.iter().any(|name| other.types.binary_search(name).is_ok())
    }
}

impl NamedPath {
    pub fn projection(&self) -> (Column, Expr) {
        (self.column, Expr::Path(self.start, self.links.clone()))
    }
}
