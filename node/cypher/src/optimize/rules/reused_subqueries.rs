//! Runs a subquery, or the lookup of a unique value, only once if it depends on no variable.
//!
//! The value of an expression is remembered until the statement writes. The rows of a `CALL` or of a lookup are joined to each
//! batch as those of a hash join without keys. No write can intervene there, because an update waits for all its input.

use std::mem;

use crate::datum::Datum;
use crate::optimize::Optimizer;
use crate::plan::{Analysis, Expr, Join, Lookup, Operator, PartMut, Probe, Source};

pub(super) fn rewrite(optimizer: &mut Optimizer, statement: &mut Vec<Operator>) {
    if !optimizer.has_stable_graph {
        return;
    }
    join_independent_rows(optimizer, statement, Callers::Statement);
    PartMut::Operators(statement).rewrite(&mut |part| {
        if let PartMut::Expr(expr @ Expr::Subquery(..)) = part
            && is_independent(expr)
        {
            *expr = Expr::Once(Box::new(mem::replace(expr, Expr::Constant(Datum::Null))));
        }
    });
}

/// Says for whom a list of operators runs.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Callers {
    Statement,
    OneRow,
    ManyRows,
}

fn is_independent(piece: &impl Analysis) -> bool {
    piece.needs().is_empty() && !piece.is_volatile()
}

fn join_independent_rows(optimizer: &Optimizer, operators: &mut Vec<Operator>, callers: Callers) {
    let mut has_many_rows = callers == Callers::ManyRows;
    let mut position = 0;
    while let Some(operator) = operators.get_mut(position) {
        let inner_callers = if has_many_rows {
            Callers::ManyRows
        } else {
            Callers::OneRow
        };
        let is_single = matches!(operator, Operator::Expand(Source::Lookup(lookup)) if is_unique(optimizer, lookup));
        let multiplies_rows = matches!(operator, Operator::Expand(_)) && !is_single;
        let length = match has_many_rows {
            true => independent_length(optimizer, &operators[position..], callers),
            false => 0,
        };
        if length > 0 {
            let join = Join {
                build: operators.drain(position..position + length).collect(),
                build_keys: Vec::new(),
                probe_keys: Vec::new(),
            };
            operators.insert(position, Operator::Expand(Source::Join(Box::new(join))));
        } else if let operator @ (Operator::Filter(_)
        | Operator::Project(_)
        | Operator::Aggregate(_)
        | Operator::Expand(Source::Apply { .. })) = &mut operators[position]
        {
            operator.parts_mut(&mut |part| in_subqueries(optimizer, part, inner_callers));
        }
        has_many_rows |= multiplies_rows;
        position += 1;
    }
}

fn in_subqueries(optimizer: &Optimizer, part: PartMut, callers: Callers) {
    match part {
        PartMut::Operators(operators) => join_independent_rows(optimizer, operators, callers),
        PartMut::Expr(expr) => expr.parts_mut(&mut |part| in_subqueries(optimizer, part, callers)),
        PartMut::Reads(_) | PartMut::Fills(_) => {}
    }
}

/// Returns how many of the first operators give the same rows for every input row, and are worth a join.
fn independent_length(optimizer: &Optimizer, operators: &[Operator], callers: Callers) -> usize {
    let [first @ Operator::Expand(source), later @ ..] = operators else {
        return 0;
    };
    match source {
        Source::Lookup(lookup) if is_unique(optimizer, lookup) && is_independent(first) => {
            let tests_only_it = |condition: &Expr| {
                condition.needs().iter().all(|column| *column == lookup.column)
                    && !optimizer.condition_can_fail(condition)
            };
            1 + usize::from(matches!(later.first(), Some(Operator::Filter(condition)) if tests_only_it(condition)))
        }
        Source::Apply { branches, .. } if is_independent(first) => {
            // A join takes all rows of the subquery at once. That must not undo a LIMIT that would end it early.
            let is_limit = |operator: &Operator| matches!(operator, Operator::Limit(_));
            let is_bounded = |branch: &Vec<Operator>| {
                let is_harmless = |operator: &&Operator| match operator {
                    Operator::Project(values) => !values.iter().any(|(_, value)| optimizer.value_can_fail(value)),
                    _ => false,
                };
                let last = branch.iter().rfind(|operator| !is_harmless(operator));
                last.is_some_and(|last| is_limit(last) || takes_all_rows(last))
            };
            let all_are_taken = match later.iter().find(|own| is_limit(own) || takes_all_rows(own)) {
                Some(next) => takes_all_rows(next),
                None => callers == Callers::Statement,
            };
            usize::from(all_are_taken || branches.iter().all(is_bounded))
        }
        _ => 0,
    }
}

fn takes_all_rows(operator: &Operator) -> bool {
    matches!(
        operator,
        Operator::Aggregate(_) | Operator::Sort { rank: None, .. } | Operator::Update { .. }
    )
}

fn is_unique(optimizer: &Optimizer, lookup: &Lookup) -> bool {
    let is_given = |name: &String| {
        let mut probes = lookup.probes.iter();
        probes.any(|(key, probe, _)| key == name && *probe == Probe::Equal)
    };
    let index = optimizer.planning.schema.rule(lookup.index_id);
    index.is_some_and(|index| index.definition.kind.is_unique() && index.definition.properties.iter().all(is_given))
}
