//! Binds the SEARCH of a MATCH. It becomes a call that finds the entity, and the pattern is then matched from there.

use super::Binder;
use super::call::Origin;
use super::scope::Type;
use crate::builtin::Builtin;
use crate::datum::{Datum, Kinds};
use crate::error::{Error, Result};
use crate::plan::{Expr, Operator};
use crate::syntax::tree::{self, Comparison, Element, ExprKind, Logic, Pattern, Search, Test};

impl<'a> Binder<'a> {
    pub(super) fn search(&mut self, search: &'a Search, patterns: &[Pattern]) -> Result<Vec<Operator>> {
        let name = &search.variable;
        let is_named = |element: &Element| element.name.as_ref().is_some_and(|own| own.text == name.text);
        let mut edges = patterns.iter().flat_map(|pattern| &pattern.hops);
        let is_edge = edges.any(|(edge, _)| edge.length.is_none() && is_named(&edge.element));
        if !is_edge && !patterns.iter().flat_map(Pattern::nodes).any(is_named) {
            let message = "SEARCH must name a node or a single relationship of its MATCH";
            return Err(Error::syntax(name.at.0, "UndefinedVariable", message));
        }
        let mut filters = Vec::new();
        if let Some(condition) = &search.filter {
            self.add_search_filters(condition, &name.text, &mut filters)?;
        }
        let arguments = vec![
            self.checked(&search.index, "VECTOR INDEX", Kinds::STRING)?,
            self.checked(&search.limit, "LIMIT", Kinds::INTEGER)?,
            self.checked(&search.vector, "SEARCH", Kinds::LIST.or(Kinds::VECTOR))?,
            Expr::List(filters),
            Expr::Constant(Datum::Boolean(is_edge)),
        ];
        let bound_before = self.find(&name.text, name.at)?;
        let column = match bound_before {
            Some(_) => self.column(),
            None => self.declare(name, Type::of(if is_edge { Kinds::EDGE } else { Kinds::NODE }))?,
        };
        let mut outputs = vec![(0, column)];
        if let Some(score) = &search.score {
            outputs.push((1, self.declare(score, Type::of(Kinds::FLOAT))?));
        }
        let builtin = Builtin::procedure("kotoba.searchVectors").expect("the catalogue has it");
        let mut operators = self.invocation(Origin::Builtin(builtin), arguments, outputs, name.at)?;
        if let Some(variable) = bound_before {
            let is_same = Expr::equal(Expr::Column(variable.column), Expr::Column(column));
            operators.push(Operator::Filter(is_same));
        }
        Ok(operators)
    }

    /// Each filter is a list of a property, an operator and an operand.
    fn add_search_filters(&mut self, condition: &'a tree::Expr, variable: &str, filters: &mut Vec<Expr>) -> Result<()> {
        let property_of = |expr: &'a tree::Expr| match &*expr.kind {
            ExprKind::Property(subject, key) if matches!(&*subject.kind, ExprKind::Variable(name) if name == variable) => {
                Some(key.as_str())
            }
            _ => None,
        };
        let unsupported = || {
            let message = "the WHERE inside SEARCH can test properties with =, <, <=, >, >=, IN and IS NOT NULL, \
                joined by AND: put other conditions behind the closing parenthesis";
            Error::syntax(condition.at.0, "UnsupportedFeature", message)
        };
        let mut add = |property: Option<&str>, operator: &str, operand: Expr| {
            let names = [property.ok_or_else(unsupported)?, operator];
            let names = names.into_iter().map(|name| Expr::Constant(name.into()));
            filters.push(Expr::List(names.chain([operand]).collect()));
            Ok::<_, Error>(())
        };
        let truth = |truth| Expr::Constant(Datum::Boolean(truth));
        match &*condition.kind {
            ExprKind::Logic(Logic::And, parts) => {
                for part in parts {
                    self.add_search_filters(part, variable, filters)?;
                }
            }
            ExprKind::Compare(first, rest) => {
                let lefts = std::iter::once(first).chain(rest.iter().map(|(_, right)| right));
                for (left, (comparison, right)) in lefts.zip(rest) {
                    let (operator, mirrored) = operators_of(*comparison).ok_or_else(unsupported)?;
                    match (property_of(left), property_of(right)) {
                        (property @ Some(_), None) => add(property, operator, self.value(right)?)?,
                        (None, property @ Some(_)) => add(property, mirrored, self.value(left)?)?,
                        _ => return Err(unsupported()),
                    }
                }
            }
            ExprKind::Test(Test::In, subject, list) => add(property_of(subject), "IN", self.value(list)?)?,
            ExprKind::Not(inner) => match &*inner.kind {
                ExprKind::IsNull(subject) => add(property_of(subject), "IS NOT NULL", Expr::Constant(Datum::Null))?,
                _ => add(property_of(inner), "=", truth(false))?,
            },
            _ => add(property_of(condition), "=", truth(true))?,
        }
        Ok(())
    }
}

/// Returns the operator, and the one that says the same when the operands are swapped.
fn operators_of(comparison: Comparison) -> Option<(&'static str, &'static str)> {
    match comparison {
        Comparison::Equal => Some(("=", "=")),
        Comparison::Less => Some(("<", ">")),
        Comparison::LessOrEqual => Some(("<=", ">=")),
        Comparison::Greater => Some((">", "<")),
        Comparison::GreaterOrEqual => Some((">=", "<=")),
        Comparison::NotEqual => None,
    }
}
