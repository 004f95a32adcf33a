//! The two rows in which [`Growth`] is stored. The first is frozen since format level 2, and the second has what level 4 adds.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Growth;
use crate::ids::PartitionId;
use crate::meta::catalogue::Partition;
use crate::meta::regrouping::Regrouping;

#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::meta) struct GrowthRow {
    founding_count: u32,
    target: u32,
    is_automatic: bool,
    halvings: BTreeMap<PartitionId, Halving>,
    id_series: u32,
    cancelled_at_ms: u64,
    is_rebalance_due: bool,
}

/// A split with two children.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Halving {
    children: [Partition; 2],
    is_cancelled: bool,
}

/// This row is stored only while it differs from its default.
#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::meta) struct RowOfLevel4 {
    first_count: Option<u32>,
    other_regroupings: Vec<Regrouping>,
    may_merge: bool,
}

impl Growth {
    pub(in crate::meta) fn from_rows(row: Option<GrowthRow>, added: Option<RowOfLevel4>) -> Option<Self> {
        let row = row?;
        let added = added.unwrap_or_default();
        let halvings = row.halvings.into_iter().map(|(parent, halving)| Regrouping {
            parents: vec![parent],
            children: halving.children.into(),
            is_cancelled: halving.is_cancelled,
        });
        let regroupings = halvings.chain(added.other_regroupings);
        Some(Growth {
            founding_count: row.founding_count,
            first_count: added.first_count.unwrap_or(row.founding_count),
            target: row.target,
            is_automatic: row.is_automatic,
            regroupings: regroupings.map(|one| (one.parents[0], one)).collect(),
            id_series: row.id_series,
            cancelled_at_ms: row.cancelled_at_ms,
            is_rebalance_due: row.is_rebalance_due,
            may_merge: added.may_merge,
        })
    }

    pub(in crate::meta) fn to_rows(growth: Option<&Self>) -> (Option<GrowthRow>, Option<RowOfLevel4>) {
        let Some(growth) = growth else {
            return (None, None);
        };
        let mut row = GrowthRow {
            founding_count: growth.founding_count,
            target: growth.target,
            is_automatic: growth.is_automatic,
            halvings: BTreeMap::new(),
            id_series: growth.id_series,
            cancelled_at_ms: growth.cancelled_at_ms,
            is_rebalance_due: growth.is_rebalance_due,
        };
        let mut added = RowOfLevel4 {
            first_count: Some(growth.first_count).filter(|count| *count != growth.founding_count),
            other_regroupings: Vec::new(),
            may_merge: growth.may_merge,
        };
        for (parent, regrouping) in &growth.regroupings {
            if let Ok(children) = regrouping.children.clone().try_into() {
                let is_cancelled = regrouping.is_cancelled;
                row.halvings.insert(*parent, Halving { children, is_cancelled });
            } else {
                added.other_regroupings.push(regrouping.clone());
            }
        }
        (Some(row), Some(added).filter(|added| *added != RowOfLevel4::default()))
    }
}
