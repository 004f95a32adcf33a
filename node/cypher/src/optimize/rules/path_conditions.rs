//! Tests `all` and `none` over the nodes or the edges of a path at each step of the search, instead of on finished paths.

use std::mem;

use crate::optimize::conditions::is_small;
use crate::optimize::{Optimizer, for_each_graph};
use crate::plan::{Analysis, Column, Columns, Expr, Iteration, Link, Operator, PartMut, QueryGraph, StepFilter};
use crate::syntax::tree::Quantifier;

/// A condition is copied for each link, so longer patterns are left alone.
const MAX_LINKS: usize = 16;

/// A condition that every node or every edge of some links has to meet.
struct Invariant {
    links: Vec<Column>,
    of_nodes: bool,
    variable: Column,
    condition: Expr,
}

pub(super) fn rewrite(optimizer: &mut Optimizer, statement: &mut Vec<Operator>) {
    for_each_graph(statement, |graph| {
        let size = |link: &Link| link.repeated.as_ref().map_or(1, |repeated| repeated.graph.links.len());
        if graph.links.iter().map(size).sum::<usize>() > MAX_LINKS {
            return;
        }
        for condition in mem::take(conditions_of_search(graph)) {
            let Some(mut invariant) = Invariant::of(&condition, graph) else {
                conditions_of_search(graph).push(condition);
                continue;
            };
            optimizer.entities.insert(invariant.variable);
            if optimizer.condition_can_fail(&invariant.condition) {
                invariant.condition = Expr::Tentative(Box::new(invariant.condition));
                conditions_of_search(graph).push(Expr::Recheck(Box::new(condition)));
            }
            invariant.add_to(optimizer, graph);
        }
    });
}

fn conditions_of_search(graph: &mut QueryGraph) -> &mut Vec<Expr> {
    match &mut graph.selection {
        Some(selection) => &mut selection.conditions,
        None => &mut graph.conditions,
    }
}

/// Returns an iteration, and the value that its filter must have for every element.
fn universal(condition: &Expr) -> Option<(&Iteration, bool)> {
    match condition {
        Expr::Quantifier(Quantifier::All, over) => Some((over, true)),
        Expr::Quantifier(Quantifier::None, over) => Some((over, false)),
        Expr::Not(inner) => match &**inner {
            Expr::Quantifier(Quantifier::Any, over) => Some((over, false)),
            _ => None,
        },
        _ => None,
    }
}

impl Invariant {
    fn of(condition: &Expr, graph: &QueryGraph) -> Option<Self> {
        let (over, must_hold) = universal(condition)?;
        let filter = over.filter.as_ref().filter(|filter| is_small(filter))?.clone();
        let of_nodes = over.list.argument_of("nodes");
        let links = match of_nodes.or(over.list.argument_of("relationships")) {
            Some(column) => graph.paths.iter().find(|path| path.column == column)?.links.clone(),
            None => vec![over.list.as_column()?],
        };
        let own = || graph.links.iter().filter(|link| links.contains(&link.column));
        // All nodes of a MATCH are known before its shortest paths are searched.
        let is_known = |column: &Column| graph.nodes.contains(column) && own().all(|link| link.shortest.is_some());
        let applies = own().any(|link| link.length.is_some())
            && links.iter().all(|link| graph.columns.contains(link))
            && filter.needs().intersection(&graph.columns).all(is_known);
        applies.then(|| Invariant {
            links,
            of_nodes: of_nodes.is_some(),
            variable: over.column,
            condition: if must_hold { filter } else { Expr::Not(Box::new(filter)) },
        })
    }

    fn add_to(&self, optimizer: &mut Optimizer, graph: &mut QueryGraph) {
        let mut single = Columns::new();
        for link in graph.links.iter_mut().filter(|link| self.links.contains(&link.column)) {
            single.extend(self.subjects(link));
            if let Some(repeated) = &mut link.repeated {
                let inner = Columns::from_iter(repeated.graph.links.iter().flat_map(|link| self.subjects(link)));
                repeated
                    .graph
                    .conditions
                    .extend(inner.into_iter().map(|column| self.about(column)));
            } else if link.length.is_some() {
                let (edge, node, mut conditions) = match link.each.take() {
                    Some(each) => (each.edge, each.node, each.condition.into_conjuncts()),
                    None => (optimizer.column(), optimizer.column(), Vec::new()),
                };
                conditions.push(self.about(if self.of_nodes { node } else { edge }));
                link.each = Expr::all(conditions).map(|condition| Box::new(StepFilter { edge, node, condition }));
            }
        }
        conditions_of_search(graph).extend(single.into_iter().map(|column| self.about(column)));
    }

    /// Returns the columns of a link that hold one entity to which the condition applies.
    fn subjects(&self, link: &Link) -> Vec<Column> {
        if self.of_nodes {
            link.ends.to_vec()
        } else {
            Vec::from_iter(link.length.is_none().then_some(link.column))
        }
    }

    fn about(&self, subject: Column) -> Expr {
        let mut condition = self.condition.clone();
        PartMut::Expr(&mut condition).rewrite(&mut |part| {
            if let PartMut::Reads(column) = part
                && *column == self.variable
            {
                *column = subject;
            }
        });
        condition
    }
}
