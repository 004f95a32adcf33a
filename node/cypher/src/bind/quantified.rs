//! Binds quantified path patterns. Their variables are single nodes and edges inside the parentheses, and lists outside.

use std::collections::BTreeMap;

use super::Binder;
use super::scope::Type;
use crate::datum::{Datum, Kinds};
use crate::error::{Error, Result};
use crate::function::Function;
use crate::plan::{Analysis, Column, Expr, Iteration, Operator, QueryGraph, Repeated};
use crate::syntax::tree::{EdgePattern, Name, Pattern, Quantifier, Subquery};

impl<'a> Binder<'a> {
    /// Declares the lists of a hop that is a quantified path pattern.
    pub(super) fn declare_groups(&mut self, hop: &'a EdgePattern) -> Result<()> {
        let Some(pattern) = &hop.repeated else {
            return Ok(());
        };
        let refuse = |message| Err(Error::syntax(hop.element.at.0, "InvalidRelationshipPattern", message));
        if pattern.hops.is_empty() || pattern.hops.iter().any(|(edge, _)| edge.length.is_some()) {
            return refuse(
                "a quantified path pattern needs at least one relationship, and cannot contain another quantifier or a variable length",
            );
        }

        if pattern.name.is_some() {
            return refuse("a quantified path pattern cannot contain a path variable");
        }
        if hop.length.is_some_and(|length| length.max < length.min.max(1)) {
            return refuse("the upper bound of a quantifier must be at least 1, and not less than its lower bound");
        }
        for (name, kinds) in variables_of(pattern) {
            self.declare(name, Type::list_of(kinds))?;
        }
        Ok(())
    }

    /// Binds the inside of a quantified path pattern.
    pub(super) fn repeated(&mut self, pattern: &'a Pattern) -> Result<Repeated> {
        self.in_inner_scope(pattern.start.at, |this| {
            let mut lists = Vec::new();
            for (name, _) in variables_of(pattern) {
                lists.push((name, this.variable(&name.text, name.at)?.column));
                this.scope.remove(&name.text);
            }
            let (graph, _) = this.query_graph(std::slice::from_ref(pattern), None)?;
            let groups = lists
                .into_iter()
                .map(|(name, list)| Ok((this.variable(&name.text, name.at)?.column, list)));
            Ok(Repeated {
                graph,
                groups: groups.collect::<Result<_>>()?,
            })
        })
    }

    /// Moves the conditions that use other variables of the MATCH than the `early` nodes out of the parentheses.
    pub(super) fn hoist_conditions(
        &mut self,
        repeated: &mut Repeated,
        edges: Column,
        early: &[Column],
        outer: &mut QueryGraph,
    ) {
        let is_late = |condition: &mut Expr| {
            condition
                .needs()
                .intersection(&outer.columns)
                .any(|column| !early.contains(column))
        };
        let Some(condition) = Expr::all(repeated.graph.conditions.extract_if(.., is_late).collect()) else {
            return;
        };
        let position = self.column();
        let mut lists = BTreeMap::new();
        for one in condition.needs().intersection(&repeated.graph.columns) {
            lists.insert(*one, self.column());
        }
        let elements = lists.iter().map(|(one, list)| {
            (
                *one,
                Expr::Index(Box::new([Expr::Column(*list), Expr::Column(position)])),
            )
        });
        let condition = Expr::Subquery(
            Subquery::Exists,
            vec![Operator::Project(elements.collect()), Operator::Filter(condition)],
            0,
        );
        let call = |name, arguments| Expr::Function(Function::named(name).expect("the function exists"), arguments);
        let count = call(
            "size",
            vec![Expr::Column(lists.values().next().copied().unwrap_or(edges))],
        );
        // Negative positions count from the end of a list.
        let positions = call(
            "range",
            vec![Expr::Negate(Box::new(count)), Expr::Constant(Datum::Integer(-1))],
        );
        outer.conditions.push(for_all(position, positions, condition));
        outer.columns.extend(lists.values());
        repeated.groups.extend(lists);
    }
}

fn for_all(column: Column, list: Expr, condition: Expr) -> Expr {
    Expr::Quantifier(
        Quantifier::All,
        Box::new(Iteration {
            column,
            list,
            filter: Some(condition),
            reads_records: false,
        }),
    )
}

/// Returns each variable once.
fn variables_of(pattern: &Pattern) -> impl Iterator<Item = (&Name, Kinds)> {
    let nodes = pattern.nodes().map(|node| (node, Kinds::NODE));
    let edges = pattern.hops.iter().map(|(edge, _)| (&edge.element, Kinds::EDGE));
    let named = nodes
        .chain(edges)
        .filter_map(|(element, kinds)| Some((element.name.as_ref()?, kinds)));
    BTreeMap::from_iter(named.map(|(name, kinds)| (&name.text, (name, kinds)))).into_values()
}
