//! Joins a part of a pattern by a hash table, if only equalities connect it to the rows so far. The part is then searched once.

use crate::optimize::conditions::is_small;
use crate::plan::{Analysis, Columns, Expr};
use crate::syntax::tree::Comparison;

/// Returns the side of an equality that reads only the part, and the side that reads only the bound columns.
pub fn keys(condition: &Expr, part: &Columns, bound: &Columns) -> Option<(Expr, Expr)> {
    let Expr::Compare(left, rest) = condition else {
        return None;
    };
    let [(Comparison::Equal, right)] = rest.as_slice() else {
        return None;
    };
    // An element id also equals a number, which has another hash.
    if left.is_element_id() || right.is_element_id() || !is_small(condition) {
        return None;
    }
    let reads_only = |side: &Expr, columns: &Columns| {
        let needs = side.needs();
        !needs.is_empty() && needs.is_subset(columns)
    };
    let orders = [(&**left, right), (right, &**left)];
    let (build, probe) = orders
        .into_iter()
        .find(|(build, probe)| reads_only(build, part) && reads_only(probe, bound))?;
    Some((build.clone(), probe.clone()))
}
