//! Tests `allReduce` during the search for a link. If it fails for a path, it fails for every longer path too.
//!
//! The search has to run from left to right, because that is the order of the reduction.

use super::MatchPlanner;
use crate::datum::Datum;
use crate::optimize::conditions::is_small;
use crate::optimize::rules::Rule;
use crate::plan::{Analysis, Columns, Expr, Link};

/// A link with at most so many repetitions may be searched backward, without the test.
const SHORT_REPETITION: usize = 4;

impl MatchPlanner<'_, '_> {
    /// Lets the long links that have a test wait until their left end, and the earlier parts of the tested path, are bound.
    pub(super) fn direct_pruned_links(&mut self) {
        for (position, link) in self.graph.links.iter().enumerate() {
            let is_long = link.length.is_some_and(|length| length.max > SHORT_REPETITION);
            for test in self.invariants_of(link).into_iter().filter(|_| is_long) {
                let earlier = Columns::from_iter(
                    self.graph.links[..position]
                        .iter()
                        .filter(|other| other.shortest.is_none())
                        .map(|other| other.column),
                );
                self.link_needs[position].extend(&test.needs() & &earlier);
                self.link_needs[position].insert(link.ends[0]);
            }
        }
    }

    /// Returns the test for each beginning of a link that is followed now.
    pub(super) fn pruning_filter(&self, link: &Link) -> Option<Expr> {
        let is_ready = |test: &Expr| {
            let others = &test.needs() - &Columns::from_iter(link.columns());
            self.has(link.ends[0]) && others.is_subset(&self.progress.bound)
        };
        let ready = self.invariants_of(link).into_iter().filter(is_ready);
        Expr::all(ready.map(|test| Expr::Tentative(Box::new(test))).collect())
    }

    fn invariants_of(&self, link: &Link) -> Vec<Expr> {
        let applies = link.length.is_some()
            && link.shortest.is_none()
            && self.graph.selection.is_none()
            && self.optimizer.planning.rules.has(Rule::PathConditions);
        if !applies {
            return Vec::new();
        }
        self.graph
            .conditions
            .iter()
            .filter_map(|condition| self.up_to(link, condition))
            .collect()
    }

    /// Returns a copy of an `allReduce` whose list ends with the link, if its list grows with the link.
    fn up_to(&self, link: &Link, condition: &Expr) -> Option<Expr> {
        let Expr::Reduce {
            total,
            over,
            values,
            invariant: invariant @ Some(_),
        } = condition
        else {
            return None;
        };
        let list = self.beginning_of(&over.list, link).filter(|_| is_small(condition))?;
        let over_list = |list| {
            let mut over = over.clone();
            over.list = list;
            Expr::Reduce {
                total: *total,
                over,
                values: values.clone(),
                invariant: invariant.clone(),
            }
        };
        // Anything else that reads the link would see another value in a longer path.
        let other_needs = over_list(Expr::Constant(Datum::Null)).needs();
        link.columns()
            .all(|column| !other_needs.contains(&column))
            .then(|| over_list(list))
    }

    fn beginning_of(&self, list: &Expr, link: &Link) -> Option<Expr> {
        let Expr::Function(function, _) = list else {
            return link
                .columns()
                .find(|own| list.as_column() == Some(*own))
                .map(Expr::Column);
        };
        let column = list.argument_of("nodes").or(list.argument_of("relationships"))?;
        let path = self.graph.paths.iter().find(|path| path.column == column)?;
        let last = path.links.iter().position(|own| *own == link.column)?;
        Some(Expr::Function(
            function,
            vec![Expr::Path(path.start, path.links[..=last].to_vec())],
        ))
    }
}
