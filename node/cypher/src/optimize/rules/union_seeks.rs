//! Answers `OR`, `(n:A|B)` and `[r:A|B]` by a union of seeks or label scans, if every operand has one.

use crate::optimize::Planning;
use crate::optimize::access::{Access, Target};
use crate::optimize::conditions::is_small;
use crate::plan::{Column, Columns, Expr, Operator, Source};
use crate::syntax::tree::Labels;

/// At most so many branches are examined for one entity.
const MAX_BRANCHES: usize = 64;

pub fn best_access<'a>(target: &Target<'a>, planning: Planning<'a>, bound: &Columns) -> Option<Access<'a>> {
    let mut branches_left = MAX_BRANCHES;
    best_within(target, planning, bound, &mut branches_left)
}

fn best_within<'a>(
    target: &Target<'a>,
    planning: Planning<'a>,
    bound: &Columns,
    branches_left: &mut usize,
) -> Option<Access<'a>> {
    let mut best = target.best_without_union(planning);
    for (position, operands) in target.disjunctions.iter().enumerate() {
        let Some(left) = branches_left.checked_sub(operands.len()) else {
            continue;
        };
        *branches_left = left;
        let branches = operands.iter().map(|operand| {
            let mut branch = target.clone();
            branch.disjunctions.drain(..=position);
            branch.add(operand, bound);
            branch.tests.retain(|test| is_small(test.operand));
            best_within(&branch, planning, bound, branches_left)
        });
        let union = branches.collect::<Option<_>>().map(Access::Union);
        if union.as_ref().map(Access::merit) > best.as_ref().map(Access::merit) {
            best = union;
        }
    }
    best
}

/// Returns whether the branches are scans of labels, and a condition only asks for one of those labels.
pub fn implies(accesses: &[Access], column: Column, condition: &Expr) -> bool {
    let Expr::HasLabels(subject, Labels::Any(wanted)) = condition else {
        return false;
    };
    let is_wanted = |access: &Access| match access {
        Access::Scan(Some(label)) => wanted
            .iter()
            .any(|own| matches!(own, Labels::Name(name) if name == label)),
        _ => false,
    };
    subject.as_column() == Some(column) && accesses.iter().all(is_wanted)
}

/// Returns the source that gives each entity of the branches once.
pub fn source(accesses: &[Access], column: Column, is_edge: bool) -> Source {
    let apply = |branches| Source::Apply {
        branches,
        is_optional: false,
    };
    let mut branches = Vec::from_iter(accesses.iter().map(|access| vec![access.operator(column, is_edge)]));
    let labels = accesses.iter().map(|access| match access {
        Access::Scan(Some(label)) => Some(Labels::Name((*label).to_owned())),
        _ => None,
    });
    let Some(labels) = labels.collect::<Option<Vec<_>>>() else {
        return apply(vec![vec![
            Operator::Expand(apply(branches)),
            Operator::Distinct(vec![column]),
        ]]);
    };
    // A scan may find too many nodes to remember, so it skips those with the labels of earlier scans.
    for (position, branch) in branches.iter_mut().enumerate().skip(1) {
        let is_new = Labels::Not(Box::new(Labels::Any(labels[..position].to_vec())));
        branch.push(Operator::Filter(Expr::HasLabels(
            Box::new(Expr::Column(column)),
            is_new,
        )));
    }
    apply(branches)
}
