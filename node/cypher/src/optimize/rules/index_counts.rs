//! Counts the nodes in a range of an index without reading their records.
//!
//! The lookup marks each entry whose value lies strictly inside its bounds. The filter behind it tests only the other rows.

use std::mem;

use super::folded_rows::is_needed;
use crate::datum::Datum;
use crate::optimize::conditions::is_copyable;
use crate::optimize::{Optimizer, for_each_list};
use crate::plan::{Analysis, Columns, Expr, Lookup, Operator, Probe, Source};
use crate::syntax::tree::{Comparison, Labels, Logic};

pub(super) fn rewrite(optimizer: &mut Optimizer, statement: &mut Vec<Operator>) {
    // An update could change a node between the reading of its entry and the filter.
    if optimizer.writes {
        return;
    }
    for_each_list(statement, |operators| {
        for position in 0..operators.len() {
            if let [
                Operator::Expand(Source::Lookup(lookup)),
                Operator::Filter(condition),
                consumer @ Operator::Aggregate(_),
                ..,
            ] = &mut operators[position..]
                && !is_needed(&Columns::from([lookup.column]), std::slice::from_ref(consumer))
                && let Some(probes) = probes_of(optimizer, lookup, condition)
            {
                let column = optimizer.column();
                lookup.probes = probes;
                lookup.is_inside = Some(column);
                let tested = mem::replace(condition, Expr::Column(column));
                *condition = Expr::Logic(Logic::Or, vec![Expr::Column(column), tested]);
            }
        }
    });
}

/// Returns the probes that say all that a condition says, apart from the label and from whether the bounds are included.
fn probes_of(optimizer: &Optimizer, lookup: &Lookup, condition: &Expr) -> Option<Vec<(String, Probe, Expr)>> {
    let definition = &optimizer.planning.schema.rule(lookup.index_id)?.definition;
    let [key] = definition.properties.as_slice() else {
        return None;
    };
    if lookup.of_edges || lookup.order.is_some() {
        return None;
    }
    let is_indexed = |expr: &Expr| expr.as_property() == Some((lookup.column, key));
    let mut probes = Vec::new();
    for conjunct in condition.clone().into_conjuncts() {
        match &conjunct {
            Expr::HasLabels(subject, Labels::Name(label))
                if subject.as_column() == Some(lookup.column) && *label == lookup.label => {}
            Expr::Not(inner) if matches!(&**inner, Expr::IsNull(subject) if is_indexed(subject)) => {
                probes.push((Probe::Exists, Expr::Constant(Datum::Null)));
            }
            Expr::Compare(first, rest) => {
                let lefts = std::iter::once(&**first).chain(rest.iter().map(|(_, operand)| operand));
                for (left, (comparison, right)) in lefts.zip(rest) {
                    let (smaller, larger) = match comparison {
                        Comparison::Less | Comparison::LessOrEqual => (left, right),
                        Comparison::Greater | Comparison::GreaterOrEqual => (right, left),
                        Comparison::Equal | Comparison::NotEqual => return None,
                    };
                    probes.push(match (is_indexed(smaller), is_indexed(larger)) {
                        (true, false) => (Probe::AtMost, larger.clone()),
                        (false, true) => (Probe::AtLeast, smaller.clone()),
                        (true, true) | (false, false) => return None,
                    });
                }
            }
            _ => return None,
        }
    }
    let is_known = |operand: &Expr| is_copyable(operand) && !operand.needs().contains(&lookup.column);
    // A lookup with further probes reads a narrower range.
    let is_complete = probes.len() == lookup.probes.len() && probes.iter().all(|(_, operand)| is_known(operand));
    let probes = probes.into_iter().map(|(probe, operand)| (key.clone(), probe, operand));
    is_complete.then(|| probes.collect())
}
