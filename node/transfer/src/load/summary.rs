//! What a load created, by label and by type.

use std::collections::BTreeMap;
use std::time::Duration;

use indicatif::HumanCount;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::scan::Entities;
use kotoba_terminal::table::Table;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Summary {
    /// By the labels of a node together, `Message:Post`.
    nodes: BTreeMap<String, u64>,
    /// By type.
    edges: BTreeMap<String, u64>,
    pub skipped: u64,
    /// Of all nodes and relationships those that earlier runs of the same load created.
    pub earlier: u64,
}

impl Summary {
    pub(super) fn add_counts(&mut self, entities: Entities, counts: &BTreeMap<String, u64>) {
        for (name, count) in counts {
            self.count(entities, name.clone(), *count);
        }
    }

    pub(crate) fn count(&mut self, entities: Entities, name: String, count: u64) {
        let counts = match entities {
            Entities::Nodes => &mut self.nodes,
            Entities::Relationships => &mut self.edges,
        };
        *counts.entry(name).or_default() += count;
    }

    pub(crate) fn add(&mut self, other: &Summary) {
        self.add_counts(Entities::Nodes, &other.nodes);
        self.add_counts(Entities::Relationships, &other.edges);
    }

    pub(super) fn node_count(&self) -> u64 {
        self.nodes.values().sum()
    }

    pub(super) fn edge_count(&self) -> u64 {
        self.edges.values().sum()
    }

    pub(crate) fn totals(&self) -> String {
        totals((self.node_count(), self.edge_count()))
    }

    pub(crate) fn counts_json(&self) -> Value {
        json!({
            "nodes": self.node_count(),
            "relationships": self.edge_count(),
            "labels": self.nodes,
            "types": self.edges,
        })
    }

    pub(super) fn to_json(&self, took: Duration) -> Value {
        let mut json = self.counts_json();
        json["skipped_rows"] = json!(self.skipped);
        json["created_earlier"] = json!(self.earlier);
        json["seconds"] = json!(took.as_secs_f64());
        json["rows_per_second"] = json!(self.rate(took));
        json
    }

    pub(crate) fn table(&self) -> String {
        let mut table = Table::new(["kind", "name", "count"]);
        for (kind, counts) in [("node", &self.nodes), ("relationship", &self.edges)] {
            for (name, count) in counts {
                table.push([kind.to_owned(), name.clone(), HumanCount(*count).to_string()]);
            }
        }
        table.render()
    }

    pub(super) fn to_text(&self, took: Duration) -> String {
        let clause = |count, text| (count > 0).then(|| format!(", {} {text}", HumanCount(count)));
        let skipped = clause(self.skipped, "rows left out").unwrap_or_default();
        let earlier = clause(self.earlier, "of them by earlier runs").unwrap_or_default();
        let (totals, rate) = (self.totals(), HumanCount(self.rate(took)));
        format!(
            "{}\n{totals} in {:.1} s ({rate} a second){earlier}{skipped}\n",
            self.table(),
            took.as_secs_f64()
        )
    }

    fn rate(&self, took: Duration) -> u64 {
        let rows = (self.node_count() + self.edge_count()).saturating_sub(self.earlier) as f64;
        // A load of nothing in no time has no rate; `as` turns the NaN into 0.
        (rows / took.as_secs_f64()).round() as u64
    }
}

/// `34,735 nodes, 70,842 relationships`.
pub(super) fn totals((nodes, edges): (u64, u64)) -> String {
    format!("{} nodes, {} relationships", HumanCount(nodes), HumanCount(edges))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn summary() -> Summary {
        let mut summary = Summary::default();
        for (labels, count) in [("Person", 1200), ("Person", 34), ("Message:Post", 1)] {
            summary.count(Entities::Nodes, labels.to_owned(), count);
        }
        summary.count(Entities::Relationships, "KNOWS".to_owned(), 7);
        summary
    }

    #[test]
    fn people_get_a_table_and_programs_the_same_numbers() {
        let expected = "\
KIND          NAME          COUNT
node          Message:Post  1
node          Person        1,234
relationship  KNOWS         7

1,235 nodes, 7 relationships in 2.0 s (621 a second)
";
        assert_eq!(summary().to_text(Duration::from_secs(2)), expected);
        let json = summary().to_json(Duration::from_secs(2));
        assert_eq!(json["labels"]["Person"], 1234);
        assert_eq!(json["rows_per_second"], 621);
    }
}
