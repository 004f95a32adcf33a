//! Tools page by `WHERE id(n) > $last … ORDER BY id(n) LIMIT 1000`. A scan in the order of ids needs no sort, so the limit ends it.

use crate::optimize::{Optimizer, for_each_list, ordering};
use crate::plan::{Column, Expr, Operator, Source};
use crate::syntax::tree::{Comparison, Logic};

pub(super) fn rewrite(_: &mut Optimizer, statement: &mut Vec<Operator>) {
    for_each_list(statement, scan_in_order);
}

fn scan_in_order(operators: &mut Vec<Operator>) {
    if let Some(top) = ordering::top(operators).filter(|top| !top.descends && !top.has_more_keys)
        && let [Operator::Expand(source), next, ..] = &mut operators[top.source..]
        && let Source::Scan(column, label) = source
        && is_id_of(*column, &top.key)
    {
        let least = match next {
            Operator::Filter(condition) => lower_bound(*column, condition),
            _ => None,
        };
        *source = Source::ScanInOrder {
            column: *column,
            label: label.take(),
            least,
        };
        operators.remove(top.sort);
    }
}

fn is_id_of(column: Column, expr: &Expr) -> bool {
    expr.argument_of("id") == Some(column)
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
