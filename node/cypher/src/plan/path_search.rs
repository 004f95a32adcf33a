//! The physical form of quantified path patterns and of patterns with a selector.

use super::{Column, End, Expr, Hop, Operator};
use crate::syntax::tree::{Length, PathMode, Selector};

#[derive(Clone, Debug)]
pub struct PathSearch {
    pub from: Column,
    /// They are in the order of the search. Without a selector there is exactly one.
    pub segments: Vec<Segment>,
    /// The search runs from the pattern's right to its left.
    pub is_reversed: bool,
    /// The edges that the same MATCH has used already.
    pub unlike: Vec<Column>,
    pub mode: PathMode,
    pub selector: Option<Selector<Expr>>,
    pub path: Option<(Column, Expr)>,
    /// The selector chooses among the whole paths that meet this condition. A search without a selector drops a path
    /// that fails it, and does not extend that path.
    pub filter: Option<Expr>,
    /// The same pattern as one hop, if a search from both ends can answer a selector whose count is 1.
    pub bidirectional: Option<Hop>,
}

/// One link of a path.
#[derive(Clone, Debug)]
pub struct Segment {
    /// These operators find the single repetitions that lead from the node in `entry` to a node in `exit`.
    pub body: Vec<Operator>,
    pub entry: Column,
    pub exit: Column,
    /// The edges of one repetition, in the order of the search.
    pub edges: Vec<Column>,
    /// This is none for a single edge.
    pub repetitions: Option<Length>,
    /// See [`Link::column`](super::Link::column).
    pub column: Column,
    /// See [`Repeated::groups`](super::Repeated::groups).
    pub groups: Vec<(Column, Column)>,
    pub end: End,
    /// A condition on the end alone. Only a search with a selector has one.
    pub end_filter: Option<Expr>,
}

impl Segment {
    pub fn bounds(&self) -> Length {
        self.repetitions.unwrap_or(Length { min: 1, max: 1 })
    }
}
