//! Reads an index in the order of `ORDER BY`, so that the search ends after `SKIP + LIMIT` rows.
//!
//! The sort stays in the plan. It orders ties, values that the index has truncated, and the transaction's own writes.

use crate::optimize::{Optimizer, for_each_list, ordering};
use crate::plan::{IndexOrder, Lookup, Operator, Probe, Source};

pub(super) fn rewrite(optimizer: &mut Optimizer, statement: &mut Vec<Operator>) {
    for_each_list(statement, |operators| {
        if let Some(top) = ordering::top(operators)
            && let [
                Operator::Expand(Source::Lookup(lookup)),
                ..,
                Operator::Sort { rank, .. },
            ] = &mut operators[top.source..=top.sort]
            && let Some(key) = ordered_property(optimizer, lookup)
            && top.key.as_property() == Some((lookup.column, key))
        {
            lookup.order = Some(IndexOrder {
                descends: top.descends,
                rank: *rank.insert(optimizer.column()),
                skip: None,
            });
        }
    });
}

/// Entries are in the order of the last property if all other properties have one value.
fn ordered_property<'a>(optimizer: &Optimizer<'a>, lookup: &Lookup) -> Option<&'a str> {
    let (last, others) = optimizer
        .planning
        .schema
        .rule(lookup.index_id)?
        .definition
        .properties
        .split_last()?;
    let has = |name: &String, wanted| {
        lookup
            .probes
            .iter()
            .any(|(key, probe, _)| key == name && *probe == wanted)
    };
    let is_one_range =
        others.iter().all(|name| has(name, Probe::Equal)) && !has(last, Probe::Equal) && !has(last, Probe::In);
    let mut probes = lookup.probes.iter();
    let is_searched = probes.any(|(_, probe, _)| probe.is_of_substring() || probe.is_of_area());
    (is_one_range && !is_searched).then_some(last)
}
