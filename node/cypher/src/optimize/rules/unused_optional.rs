//! Removes an `OPTIONAL MATCH` whose variables nothing reads, if duplicate rows make no difference.
//!
//! Such a clause keeps every row, and can only repeat it.

use std::collections::BTreeMap;

use crate::optimize::duplicates::input_is_set;
use crate::optimize::{Optimizer, for_each_list};
use crate::plan::{Analysis, Column, Operator, Part, Source};

pub(super) fn rewrite(optimizer: &mut Optimizer, statement: &mut Vec<Operator>) {
    let mut uses = optimizer.uses(statement);
    for_each_list(statement, |operators| {
        let mut is_set = false;
        for position in (0..operators.len()).rev() {
            let operator = &operators[position];
            is_set = input_is_set(operator, is_set);
            if !is_set || !is_optional_match(operator) {
                continue;
            }
            let own = uses_in(operator);
            let is_unused = |column: &Column| uses[*column] == own.get(column).copied().unwrap_or(0);
            if operator.fills().iter().all(is_unused) {
                own.into_iter().for_each(|(column, count)| uses[column] -= count);
                operators.remove(position);
            }
        }
    });
}

fn is_optional_match(operator: &Operator) -> bool {
    let Operator::Expand(Source::Apply { branches, is_optional }) = operator else {
        return false;
    };
    let is_match = |operator: &Operator| matches!(operator, Operator::Expand(Source::Match(_)));
    *is_optional && branches.iter().flatten().all(is_match)
}

fn uses_in(operator: &Operator) -> BTreeMap<Column, usize> {
    let mut uses = BTreeMap::new();
    operator.walk(&mut |part| {
        if let Part::Reads(column) = part {
            *uses.entry(**column).or_default() += 1;
        }
    });
    uses
}
