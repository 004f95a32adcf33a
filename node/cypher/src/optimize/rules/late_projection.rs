//! Reads the properties that are only returned after ORDER BY and LIMIT, so that they are read for fewer rows.

use crate::optimize::{Optimizer, for_each_list};
use crate::plan::{Analysis, Columns, Operator};

pub(super) fn rewrite(optimizer: &mut Optimizer, statement: &mut Vec<Operator>) {
    for_each_list(statement, |operators| {
        for position in (0..operators.len()).rev() {
            postpone(optimizer, operators, position);
        }
    });
}

fn postpone(optimizer: &Optimizer, operators: &mut Vec<Operator>, position: usize) {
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
    let postponed = Vec::from_iter(values.extract_if(.., |(column, value)| {
        value.as_property().is_some() && !optimizer.value_can_fail(value) && !needed.contains(column)
    }));
    if !postponed.is_empty() {
        operators.insert(position + 1 + count, Operator::Project(postponed));
    }
}
