//! The optimizer's rules. Each has a file with its name, here or in `matching`.
//!
//! `label_sets` and `cached_columns` change no operator. They apply while a statement runs, and `run/slot_tables` has both.

mod degree_counts;
mod distinct_ends;
mod filter_pushdown;
mod folded_rows;
pub mod fragments;
pub(super) mod hash_joins;
mod id_order;
mod index_counts;
mod index_extremes;
mod index_order;
pub mod index_seeks;
mod index_skips;
pub mod intersections;
mod kept_counts;
pub(super) mod late_projection;
mod merged_matches;
mod path_conditions;
mod rare_types;
mod reused_subqueries;
pub mod smallest_index;
pub mod union_seeks;
mod unused_optional;
mod unused_paths;

use super::Optimizer;
use crate::plan::Operator;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Rule {
    FilterPushdown,
    PathConditions,
    UnusedPaths,
    UnusedOptional,
    MergedMatches,
    IndexExtremes,
    IndexSeeks,
    SmallestIndex,
    UnionSeeks,
    HashJoins,
    JoinOrder,
    Anchors,
    CycleJoins,
    KeptCounts,
    DegreeCounts,
    DistinctEnds,
    IdOrder,
    IndexOrder,
    IndexSkips,
    IndexCounts,
    RareTypes,
    LateProjection,
    Intersections,
    FoldedRows,
    ReusedSubqueries,
    LabelSets,
    CachedColumns,
    Fragments,
}

const NAMES: &[(Rule, &str)] = &[
    (Rule::FilterPushdown, "filter_pushdown"),
    (Rule::PathConditions, "path_conditions"),
    (Rule::UnusedPaths, "unused_paths"),
    (Rule::UnusedOptional, "unused_optional"),
    (Rule::MergedMatches, "merged_matches"),
    (Rule::IndexExtremes, "index_extremes"),
    (Rule::IndexSeeks, "index_seeks"),
    (Rule::SmallestIndex, "smallest_index"),
    (Rule::UnionSeeks, "union_seeks"),
    (Rule::HashJoins, "hash_joins"),
    (Rule::JoinOrder, "join_order"),
    (Rule::Anchors, "anchors"),
    (Rule::CycleJoins, "cycle_joins"),
    (Rule::KeptCounts, "kept_counts"),
    (Rule::DegreeCounts, "degree_counts"),
    (Rule::DistinctEnds, "distinct_ends"),
    (Rule::IdOrder, "id_order"),
    (Rule::IndexOrder, "index_order"),
    (Rule::IndexSkips, "index_skips"),
    (Rule::IndexCounts, "index_counts"),
    (Rule::RareTypes, "rare_types"),
    (Rule::LateProjection, "late_projection"),
    (Rule::Intersections, "intersections"),
    (Rule::FoldedRows, "folded_rows"),
    (Rule::ReusedSubqueries, "reused_subqueries"),
    (Rule::LabelSets, "label_sets"),
    (Rule::CachedColumns, "cached_columns"),
    (Rule::Fragments, "fragments"),
];

/// Rewrites all operators of a statement.
pub(super) type Rewrite = fn(&mut Optimizer, &mut Vec<Operator>);

/// These rules run in this order before the query graphs are planned. Rules that are in neither list take part in that planning.
pub(super) const LOGICAL: [(Rule, Rewrite); 6] = [
    (Rule::FilterPushdown, filter_pushdown::rewrite),
    (Rule::PathConditions, path_conditions::rewrite),
    (Rule::UnusedPaths, unused_paths::rewrite),
    (Rule::UnusedOptional, unused_optional::rewrite),
    (Rule::MergedMatches, merged_matches::rewrite),
    (Rule::IndexExtremes, index_extremes::rewrite),
];

pub(super) const PHYSICAL: [(Rule, Rewrite); 12] = [
    (Rule::KeptCounts, kept_counts::rewrite),
    (Rule::DegreeCounts, degree_counts::rewrite),
    (Rule::DistinctEnds, distinct_ends::rewrite),
    (Rule::IdOrder, id_order::rewrite),
    (Rule::IndexOrder, index_order::rewrite),
    (Rule::RareTypes, rare_types::rewrite),
    (Rule::LateProjection, late_projection::rewrite),
    (Rule::IndexSkips, index_skips::rewrite),
    (Rule::IndexCounts, index_counts::rewrite),
    (Rule::FoldedRows, folded_rows::rewrite),
    (Rule::ReusedSubqueries, reused_subqueries::rewrite),
    (Rule::Fragments, fragments::rewrite),
];

/// The set of rules that the optimizer applies. By default it applies all.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Rules {
    disabled: u32,
}

impl Rules {
    /// Returns all rules except those in a list of names that commas separate. The name `all` stands for every rule.
    pub fn without(names: &str) -> Result<Self, String> {
        let mut disabled = 0;
        for name in names.split(',').map(str::trim).filter(|name| !name.is_empty()) {
            let named = NAMES.iter().filter(|(_, own)| name == "all" || name == *own);
            let bits: u32 = named.map(|(rule, _)| 1 << *rule as u32).sum();
            if bits == 0 {
                let known = Vec::from_iter(NAMES.iter().map(|(_, name)| *name)).join(", ");
                return Err(format!("there is no rule {name:?}: use all, or some of {known}"));
            }
            disabled |= bits;
        }
        Ok(Rules { disabled })
    }

    pub fn disabled(self) -> Vec<&'static str> {
        NAMES
            .iter()
            .filter(|(rule, _)| !self.has(*rule))
            .map(|(_, name)| *name)
            .collect()
    }

    pub(super) fn has(self, rule: Rule) -> bool {
        self.disabled & (1 << rule as u32) == 0
    }
}
