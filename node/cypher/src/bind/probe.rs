//! The conditions of a MATCH that an index can narrow down.

use super::Binder;
use super::order::{Condition, Narrowing, Search};
use crate::datum::Datum;
use crate::error::Result;
use crate::function::{ELEMENT_ID_FORMS, is_element_id};
use crate::plan::{Column, Expr, Probe};
use crate::syntax::tree::{self, Comparison, ExprKind, Test};

impl<'a> Binder<'a> {
    /// Of a condition that has to hold for every match.
    pub(super) fn note_probes(&mut self, condition: &'a tree::Expr, search: &mut Search) -> Result<()> {
        let mut found = Vec::new();
        match &*condition.kind {
            ExprKind::Compare(first, rest) => {
                let lefts = std::iter::once(first).chain(rest.iter().map(|(_, operand)| operand));
                for (left, (comparison, right)) in lefts.zip(rest) {
                    let (of_left, of_right) = match comparison {
                        Comparison::Equal => (Probe::Equal, Probe::Equal),
                        Comparison::NotEqual => continue,
                        Comparison::Less | Comparison::LessOrEqual => (Probe::AtMost, Probe::AtLeast),
                        Comparison::Greater | Comparison::GreaterOrEqual => (Probe::AtLeast, Probe::AtMost),
                    };
                    found.extend([(left, of_left, Some(right)), (right, of_right, Some(left))]);
                }
            }
            ExprKind::Test(Test::In, left, right) => found.push((left, Probe::In, Some(right))),
            ExprKind::Test(Test::StartsWith, left, right) => found.push((left, Probe::StartsWith, Some(right))),
            ExprKind::Test(_, left, _) => found.push((left, Probe::Exists, None)),
            ExprKind::Not(inner) => {
                if let ExprKind::IsNull(subject) = &*inner.kind {
                    found.push((subject, Probe::Exists, None));
                }
            }
            _ => {}
        }
        for (subject, probe, operand) in found {
            if let ExprKind::Property(entity, key) = &*subject.kind
                && let ExprKind::Variable(name) = &*entity.kind
                && let Some(variable) = self.scope.get(name)
            {
                self.note_probe(variable.column, key, probe, operand, search)?;
            }
        }
        Ok(())
    }

    pub(super) fn note_probe(
        &mut self,
        column: Column,
        key: &str,
        mut probe: Probe,
        operand: Option<&'a tree::Expr>,
        search: &mut Search,
    ) -> Result<()> {
        let mut indexes = self.schema.rules.iter().filter(|rule| rule.is_searched());
        if !search.columns.contains(&column)
            || !indexes.any(|rule| rule.definition.properties.iter().any(|name| name == key))
        {
            return Ok(());
        }
        let mut operand = match operand {
            Some(operand) => {
                // It is bound twice, which must not double again with each subquery in it.
                let is_plain = matches!(*operand.kind, ExprKind::Literal(_) | ExprKind::Parameter(_));
                self.spend(if is_plain { 1 } else { 1_000 }, operand.at)?;
                self.condition_of(search, None, |this| this.value(operand))?
            }
            None => Condition {
                expr: Expr::Constant(Datum::Null),
                needs: [].into(),
            },
        };
        if matches!(probe, Probe::Equal) && is_element_id(&operand.expr) {
            probe = Probe::In;
            operand.expr = Expr::Function(&ELEMENT_ID_FORMS, vec![operand.expr]);
        }
        let key = key.to_owned();
        search.narrowings.push(Narrowing {
            column,
            key,
            probe,
            operand,
        });
        Ok(())
    }
}
