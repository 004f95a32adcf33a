//! Decides which conditions may be moved or copied.
//!
//! A condition that can fail must not fail for a row that the written statement would never have tested. So it stays in its
//! place, and only an [`Expr::Tentative`] copy may run earlier.

use super::Optimizer;
use crate::bind::size::bytes_of;
use crate::datum::Datum;
use crate::plan::{Analysis, Expr};
use crate::syntax::tree::Test;

const SMALL_BYTES: usize = 4 << 10;

impl Optimizer<'_> {
    /// A condition also fails if its value is not a boolean.
    pub(super) fn condition_can_fail(&self, condition: &Expr) -> bool {
        match condition {
            Expr::Constant(Datum::Boolean(_) | Datum::Null) | Expr::Tentative(_) | Expr::DifferentEdges(..) => false,
            Expr::HasLabels(subject, _) => !self.is_entity(subject),
            Expr::Not(operand) => self.condition_can_fail(operand),
            Expr::Logic(_, operands) => operands.iter().any(|operand| self.condition_can_fail(operand)),
            Expr::IsNull(operand) | Expr::IsTyped(operand, _) => self.value_can_fail(operand),
            Expr::Compare(first, rest) => {
                self.value_can_fail(first) || rest.iter().any(|(_, operand)| self.value_can_fail(operand))
            }
            Expr::Test(test, operands) => {
                *test == Test::Matches || operands.iter().any(|operand| self.value_can_fail(operand))
            }
            _ => true,
        }
    }

    pub(super) fn value_can_fail(&self, value: &Expr) -> bool {
        match value {
            Expr::Constant(_) | Expr::Column(_) | Expr::Parameter(_) => false,
            Expr::Property(subject, _) => !self.is_entity(subject),
            Expr::Function(function, arguments) if matches!(function.name, "id" | "elementId") => {
                !self.is_entity(&arguments[0])
            }
            Expr::List(values) | Expr::Coalesce(values) => values.iter().any(|value| self.value_can_fail(value)),
            other => self.condition_can_fail(other),
        }
    }

    fn is_entity(&self, value: &Expr) -> bool {
        value.as_column().is_some_and(|column| self.entities.contains(&column))
    }
}

/// Returns whether an expression may be copied once. Copies of nested subqueries would double with each level.
pub fn is_copyable(expr: &Expr) -> bool {
    !expr.is_volatile()
        && !expr.has_expr(|part| matches!(part, Expr::Subquery(_, operators, _) if operators.has_subquery()))
}

/// Returns whether an expression may be copied many times.
pub fn is_small(expr: &Expr) -> bool {
    bytes_of(expr) <= SMALL_BYTES && !expr.has_subquery() && !expr.is_volatile()
}
