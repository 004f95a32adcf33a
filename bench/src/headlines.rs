//! Selects the figures and the plot that open RESULTS.md.
//!
//! Every number is read from the stored reports. The sentences here state no result, because a new measurement
//! would make them wrong. The selection includes figures in which KotobaDB is slower than Neo4j.

use crate::page::{GOALS_HEAD, goal_row};
use crate::part::Part;
use crate::results::Reports;
use crate::workload;

const ABOUT_THE_MIX: &str = "Before the 32 clients are measured, only Neo4j is warmed up with their statements. The section \
    [Writes beside Neo4j](#writes-beside-neo4j) measures the same clients on a much smaller graph.";

/// Returns the section in Markdown. It is empty if the comparison with Neo4j was not measured.
pub fn text(reports: &Reports) -> String {
    let Some(report) = reports.get(Part::Workload) else {
        return String::new();
    };
    let goals = report.goals.iter().take(workload::HEADLINE_GOALS);
    let rows: String = goals.map(|goal| goal_row(report, goal)).collect();
    format!(
        "\n## Headline figures\n\n\
         These figures compare KotobaDB with one server of Neo4j Community. All members share the processors of one \
         machine, which therefore applies each write three times for three members.\n\n\
         {GOALS_HEAD}{rows}\n{ABOUT_THE_MIX}\n\n{}\n",
        workload::stored::bars(report).image()
    )
}
