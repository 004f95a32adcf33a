//! How the writes of a transaction change the counts of labels and of relationship types.

use std::collections::BTreeMap;

use kotoba_graph::count::Counted;
use kotoba_graph::pick;

use super::{Changes, damaged};
use crate::error::Result;

impl Changes {
    /// Returns what has to be added to the stored count of each name.
    pub(crate) fn count_differences(&self, counted: Counted) -> Result<BTreeMap<String, i64>> {
        let mut differences = BTreeMap::<String, i64>::new();
        if counted == Counted::EdgeTypes {
            for (edge, change) in self.edges.values() {
                let difference = i64::from(change.current.is_some()) - i64::from(change.stored.is_some());
                *differences.entry(edge.locator.edge_type.clone()).or_default() += difference;
            }
            return Ok(differences);
        }
        for change in self.nodes.values() {
            for (record, difference) in [(&change.stored, -1), (&change.current, 1)] {
                let Some(record) = record else { continue };
                for label in pick::labels(record).map_err(damaged)? {
                    *differences.entry(label.to_owned()).or_default() += difference;
                }
            }
        }
        Ok(differences)
    }
}
