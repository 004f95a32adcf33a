//! Lets a lookup in the order of an index pass over the entries of a `SKIP`, without reading their records.
//!
//! That is right only if each entry gives exactly one row. The filter behind the lookup must therefore hold for every entry.

use std::mem;

use crate::datum::{Arithmetic, Datum};
use crate::optimize::Optimizer;
use crate::plan::{Expr, Lookup, Operator, Probe, Source};
use crate::syntax::tree::Labels;

/// A smaller SKIP is not worth the subtraction.
const MIN_SKIP: i64 = 100;

pub(super) fn rewrite(optimizer: &mut Optimizer, statement: &mut Vec<Operator>) {
    let [Operator::Expand(Source::Lookup(lookup)), later @ ..] = statement.as_mut_slice() else {
        return;
    };
    let keeps_every_row = |operator: &Operator| match operator {
        Operator::Filter(condition) => condition
            .clone()
            .into_conjuncts()
            .iter()
            .all(|own| is_implied(lookup, own)),
        Operator::Project(values) => !values.iter().any(|(_, value)| optimizer.value_can_fail(value)),
        _ => false,
    };
    let between = later.iter().take_while(|operator| keeps_every_row(operator)).count();
    let (Some(order), [Operator::Sort { keys, bounds, .. }, Operator::Skip(skip), ..]) =
        (&mut lookup.order, &mut later[between..])
    else {
        return;
    };
    let is_worthwhile = match &*skip {
        Expr::Constant(Datum::Integer(count)) => *count >= MIN_SKIP,
        other => matches!(other, Expr::Parameter(_)),
    };
    let [first_bound, _] = bounds.as_mut_slice() else {
        return;
    };
    if !is_worthwhile || keys.iter().any(|(key, _)| optimizer.value_can_fail(key)) {
        return;
    }
    let column = optimizer.column();
    let passed = Expr::Coalesce(vec![Expr::Column(column), Expr::Constant(Datum::Integer(0))]);
    let rest = Expr::Arithmetic(Box::new(skip.clone()), vec![(Arithmetic::Subtract, passed)]);
    first_bound.clone_from(&rest);
    order.skip = Some(Box::new((column, mem::replace(skip, rest))));
}

/// Returns whether every entry that a lookup reads meets a condition.
fn is_implied(lookup: &Lookup, condition: &Expr) -> bool {
    match condition {
        Expr::HasLabels(subject, Labels::Name(label)) => {
            subject.as_column() == Some(lookup.column) && *label == lookup.label
        }
        Expr::Not(inner) => {
            let Expr::IsNull(subject) = &**inner else {
                return false;
            };
            let is_indexed = |(key, probe, _): &(String, Probe, Expr)| {
                *probe == Probe::Exists && subject.as_property() == Some((lookup.column, key))
            };
            lookup.probes.iter().any(is_indexed)
        }
        _ => false,
    }
}
