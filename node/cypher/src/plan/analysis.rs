//! Facts about a piece of a plan that follow from its parts.

use super::{Columns, Expr, Link, Operator, Part, QueryGraph, Source, Update};

pub trait Analysis {
    /// Visits all parts, at any depth.
    fn walk<'a>(&'a self, visit: &mut dyn FnMut(&Part<'a>));

    /// Returns the columns that the input has to provide.
    fn needs(&self) -> Columns {
        let mut filled = Columns::new();
        let mut needed = Columns::new();
        self.walk(&mut |part| match part {
            Part::Reads(column) if !filled.contains(column) => drop(needed.insert(**column)),
            Part::Fills(column) => drop(filled.insert(*column)),
            _ => {}
        });
        needed
    }

    fn fills(&self) -> Columns {
        let mut filled = Columns::new();
        self.walk(&mut |part| {
            if let Part::Fills(column) = part {
                filled.insert(*column);
            }
        });
        filled
    }

    fn has_expr(&self, test: impl Fn(&Expr) -> bool) -> bool {
        let mut found = false;
        self.walk(&mut |part| found = found || matches!(part, Part::Expr(expr) if test(expr)));
        found
    }

    fn has_operator(&self, test: impl Fn(&Operator) -> bool) -> bool {
        let mut found = false;
        self.walk(&mut |part| found = found || matches!(part, Part::Operators(own) if own.iter().any(&test)));
        found
    }

    fn has_subquery(&self) -> bool {
        self.has_expr(|expr| matches!(expr, Expr::Subquery(..)))
    }

    /// Returns whether it matters how often this runs, because it draws a random number or calls a procedure.
    fn is_volatile(&self) -> bool {
        self.has_operator(Operator::is_call)
            || self.has_expr(|expr| matches!(expr, Expr::Function(function, _) if function.is_random()))
    }
}

impl Operator {
    pub fn is_call(&self) -> bool {
        matches!(self, Operator::Expand(Source::Call { .. }))
    }

    pub fn is_batches(&self) -> bool {
        matches!(
            self,
            Operator::Update {
                update: Update::Batches(_),
                ..
            }
        )
    }

    pub fn reads_widely(&self) -> bool {
        match self {
            Operator::Expand(Source::Hop(hop)) => !hop.to.is_bound,
            Operator::Expand(source) => matches!(
                source,
                Source::Scan(..)
                    | Source::Incident(_)
                    | Source::DistinctEnds(_)
                    | Source::Paths(_)
                    | Source::Shortest { .. }
            ),
            _ => false,
        }
    }
}

impl Analysis for Expr {
    fn walk<'a>(&'a self, visit: &mut dyn FnMut(&Part<'a>)) {
        Part::Expr(self).walk(visit);
    }
}

impl Analysis for Vec<Operator> {
    fn walk<'a>(&'a self, visit: &mut dyn FnMut(&Part<'a>)) {
        Part::Operators(self).walk(visit);
    }
}

impl Analysis for Operator {
    fn walk<'a>(&'a self, visit: &mut dyn FnMut(&Part<'a>)) {
        self.parts(&mut |part| part.walk(visit));
    }
}

impl Analysis for QueryGraph {
    fn walk<'a>(&'a self, visit: &mut dyn FnMut(&Part<'a>)) {
        self.parts(&mut |part| part.walk(visit));
    }
}

impl Analysis for Link {
    fn walk<'a>(&'a self, visit: &mut dyn FnMut(&Part<'a>)) {
        self.parts(&mut |part| part.walk(visit));
    }
}
