//! The operators that let one row stand for several. The number of those is the product of the row's weights.

use super::{Column, Expr, Hop, Operator, Source};

/// Replaces the rows that agree in some nodes and edges by the first of them.
#[derive(Clone, Debug)]
pub struct Fold {
    /// Each of these holds a node, an edge or null.
    pub keys: Vec<Column>,
    pub weights: Vec<Column>,
    /// This takes the number of rows for which a folded row stands.
    pub column: Column,
}

/// Counts the rows of a hop instead of making them. A row whose count is zero is removed.
#[derive(Clone, Debug)]
pub struct Factor {
    /// These are a [`Source::Degree`], or a [`Source::Hop`] and a filter. They read no column but the start of the hop.
    pub operators: Vec<Operator>,
    /// This is the column that a [`Source::Degree`] fills.
    pub degree: Option<Column>,
    /// The edges in these columns are not counted.
    pub unlike: Vec<Column>,
    /// So many further edges are not counted. Earlier factors stand for the hops that have used them.
    pub taken: usize,
    /// A row whose count is zero stays, and gets null.
    pub is_optional: bool,
    /// Each row has another start, so no count is worth remembering.
    pub is_new_node: bool,
    /// This takes the count.
    pub column: Column,
}

impl Factor {
    #[inline]
    pub fn hop(&self) -> &Hop {
        match &self.operators[0] {
            Operator::Expand(Source::Hop(hop) | Source::Degree(hop)) => hop,
            _ => unreachable!("a factor begins with a hop"),
        }
    }

    pub fn condition(&self) -> Option<&Expr> {
        match self.operators.get(1)? {
            Operator::Filter(condition) => Some(condition),
            _ => unreachable!("only a filter follows the hop of a factor"),
        }
    }
}
