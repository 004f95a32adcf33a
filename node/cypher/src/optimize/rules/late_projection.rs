//! Computes the values that a sort does not need after ORDER BY and LIMIT.
//!
//! They are computed for fewer rows then, and a row beyond the limit cannot make the statement fail.

use crate::optimize::conditions::is_small;
use crate::optimize::{Optimizer, for_each_list};
use crate::plan::{Analysis, Column, Columns, Expr, Operator};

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
    if let Operator::Sort { keys, .. } = &mut later[0] {
        for (key, _) in keys {
            if let Some(entry) = entry_of_map(key, values) {
                *key = entry;
            }
        }
    }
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

/// Returns the expression of `map.key`, if the map is one of the values. The sort then does not need the whole map.
fn entry_of_map(sort_key: &Expr, values: &[(Column, Expr)]) -> Option<Expr> {
    let (map, key) = sort_key.as_property()?;
    let entry = match &values.iter().find(|(column, _)| *column == map)?.1 {
        Expr::Map(entries) => entries.iter().rfind(|(own, _)| own == key)?.1.clone(),
        Expr::MapProjection(subject, takes_all, entries) => match entries.iter().rfind(|(own, _)| own == key) {
            Some((_, None)) => Expr::Property(subject.clone(), key.to_owned()),
            None if *takes_all => Expr::Property(subject.clone(), key.to_owned()),
            // The projection of null has no entries.
            Some((_, Some(_))) | None => return None,
        },
        _ => return None,
    };
    is_small(&entry).then_some(entry)
}
