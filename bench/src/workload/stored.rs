//! Reads the ratios of the classes back from a stored report, for the plot of the headlines.

use std::collections::BTreeSet;

use super::timings::{CLASS_HEADS, RATIO_OF_ONE, RATIO_OF_THREE};
use crate::bars::Bars;
use crate::report::Report;
use crate::table::stored_value;

pub fn bars(report: &Report) -> Bars {
    // The first table has every class, and a later one repeats some of them.
    let mut seen = BTreeSet::new();
    let mut groups = Vec::new();
    for row in &report.samples {
        if let (Some(class), Some(count)) = (row[CLASS_HEADS[0]].as_str(), row[CLASS_HEADS[1]].as_u64())
            && seen.insert(class)
        {
            let ratio = |column| stored_value(&report.samples, CLASS_HEADS, class, count, column).unwrap_or(1.0);
            groups.push((class.replace('*', ""), [RATIO_OF_ONE, RATIO_OF_THREE].map(ratio)));
        }
    }
    Bars {
        name: "neo4j",
        title: "Time of Cypher statements by class, relative to Neo4j",
        axis: "ratio (below 1, KotobaDB is faster)",
        series: ["one member", "three members"],
        groups,
    }
}
