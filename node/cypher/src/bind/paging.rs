//! Tools page by `WHERE id(n) > $last … ORDER BY id(n) LIMIT 1000`. A scan in the order of ids needs no sort, so the limit ends it.

use crate::plan::{Column, Expr, Operator, Source};
use crate::syntax::tree::{Comparison, Logic};

/// Lets the scan that the operators begin with give its rows in the order of these sort keys; false where it cannot.
pub fn scan_in_order(operators: &mut [Operator], keys: &[(Expr, bool)]) -> bool {
    // Up to there the operators have one row.
    let first = operators
        .iter()
        .position(|operator| !matches!(operator, Operator::Project(_)));
    let ([(key, false)], Some([Operator::Expand(source), later @ ..])) =
        (keys, first.map(|first| &mut operators[first..]))
    else {
        return false;
    };
    let Source::Scan(column, label) = source else {
        return false;
    };
    let keeps_order = |operator: &Operator| {
        matches!(
            operator,
            Operator::Filter(_) | Operator::Project(_) | Operator::Expand(_) | Operator::Distinct(_)
        )
    };
    if !later.iter().all(keeps_order) || !is_id_of(*column, projected(key, later)) {
        return false;
    }
    let least = match later.first() {
        Some(Operator::Filter(condition)) => lower_bound(*column, condition),
        _ => None,
    };
    *source = Source::ScanInOrder {
        column: *column,
        label: label.take(),
        least,
    };
    true
}

/// What a column was computed as; any other expression is itself.
fn projected<'a>(key: &'a Expr, operators: &'a [Operator]) -> &'a Expr {
    let mut values = operators.iter().flat_map(|operator| match operator {
        Operator::Project(values) => values.as_slice(),
        _ => &[],
    });
    values
        .find(|(column, _)| matches!(key, Expr::Column(own) if own == column))
        .map_or(key, |(_, value)| value)
}

fn is_id_of(column: Column, expr: &Expr) -> bool {
    matches!(expr, Expr::Function(function, arguments)
        if function.name == "id" && matches!(arguments.as_slice(), [Expr::Column(own)] if *own == column))
}

/// A value that is known before the scan, and below which no id meets the condition. The condition is tested all the same.
fn lower_bound(column: Column, condition: &Expr) -> Option<Expr> {
    let bound = match condition {
        Expr::Logic(Logic::And, conditions) => {
            return conditions.iter().find_map(|condition| lower_bound(column, condition));
        }
        Expr::Compare(left, rest) => match rest.first()? {
            (Comparison::Greater | Comparison::GreaterOrEqual, right) if is_id_of(column, left) => right,
            (Comparison::Less | Comparison::LessOrEqual, right) if is_id_of(column, right) => left,
            _ => return None,
        },
        _ => return None,
    };
    match bound {
        Expr::Constant(value) => Some(Expr::Constant(value.clone())),
        Expr::Parameter(position) => Some(Expr::Parameter(*position)),
        Expr::Column(earlier) if *earlier != column => Some(Expr::Column(*earlier)),
        _ => None,
    }
}
