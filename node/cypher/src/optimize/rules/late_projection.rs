//! Computes the values that a sort does not need after ORDER BY and LIMIT.
//!
//! They are computed for fewer rows then, and a row beyond the limit cannot make the statement fail.

use crate::optimize::{Optimizer, for_each_list};
use crate::plan::{Analysis, Columns, Operator};

pub(super) fn rewrite(_: &mut Optimizer, statement: &mut Vec<Operator>) {
    postpone_values(statement);
}

pub fn postpone_values(statement: &mut Vec<Operator>) {
    for_each_list(statement, |operators| {
        for position in (0..operators.len()).rev() {
            postpone(operators, position);
        }
    });
}

fn postpone(operators: &mut Vec<Operator>, position: usize) {
    let [Operator::Project(values), later @ ..] = &mut operators[position..] else {
        return;
    };
    let count = match later {
        [Operator::Sort { .. }, Operator::Limit(_), ..] => 2,
        [Operator::Sort { .. }, Operator::Skip(_), Operator::Limit(_), ..] => 3,
        _ => return,
    };
    let of_values = values.iter().flat_map(|(_, value)| value.needs());
    let needed = Columns::from_iter(later[..count].iter().flat_map(Operator::needs).chain(of_values));
    let postponed = Vec::from_iter(values.extract_if(.., |(column, _)| !needed.contains(column)));
    if postponed.is_empty() {
        return;
    }
    let is_left_empty = values.is_empty();
    operators.insert(position + 1 + count, Operator::Project(postponed));
    if is_left_empty {
        operators.remove(position);
    }
}
