//! Finds a sort with a limit whose rows all come from one scan or seek, in the order in which that gives them.

use crate::plan::{Expr, Operator};

pub struct Top {
    /// The positions of the two operators.
    pub source: usize,
    pub sort: usize,
    /// The first sort key, as it was computed.
    pub key: Expr,
    pub descends: bool,
    pub has_more_keys: bool,
}

pub fn top(operators: &[Operator]) -> Option<Top> {
    // Up to there the operators have at most one row.
    let source = operators
        .iter()
        .position(|operator| !matches!(operator, Operator::Project(_) | Operator::Filter(_)))?;
    let keeps_order = |operator: &Operator| {
        matches!(
            operator,
            Operator::Filter(_) | Operator::Project(_) | Operator::Expand(_) | Operator::Distinct(_)
        )
    };
    let sort = operators.iter().position(|operator| !keeps_order(operator))?;
    let Operator::Sort { keys, bounds, .. } = &operators[sort] else {
        return None;
    };
    let (key, descends) = keys.first().filter(|_| !bounds.is_empty())?;
    let mut values = operators[source..sort].iter().flat_map(|operator| match operator {
        Operator::Project(values) => values.as_slice(),
        _ => &[],
    });
    let computed = values.find(|(column, _)| key.as_column() == Some(*column));
    Some(Top {
        source,
        sort,
        key: computed.map_or(key, |(_, value)| value).clone(),
        descends: *descends,
        has_more_keys: keys.len() > 1,
    })
}
