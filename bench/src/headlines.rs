//! Selects the figures and plots that open RESULTS.md.
//!
//! Every number is read from the stored reports. The sentences here state no result, because a new measurement
//! would make them wrong. The selection includes figures in which KotobaDB is slower than its peers.

use crate::cell::Subject;
use crate::cypher::{FALKOR, MANY, ONE, POSTGRES, THREE, stored};
use crate::operation::Operation;
use crate::page::{GOALS_HEAD, goal_row};
use crate::part::Part;
use crate::peer::Peer;
use crate::plot::Plot;
use crate::report::Report;
use crate::results::Reports;
use crate::table::number;
use crate::{backups, creates, failover, load, workload};

/// Each statement has its description, and its name in the stored report.
const STATEMENTS: [(&str, &str); 4] = [
    ("read a node by an indexed property", "0 hops"),
    ("count the nodes two hops away", "2 hops"),
    ("count the nodes three hops away", "3 hops"),
    ("create a node", "create"),
];

/// Each operation has its description and a number of clients.
const OPERATIONS: [(&str, Operation, u16); 4] = [
    ("create", Operation::Create, 64),
    ("create", Operation::Create, 1),
    ("update", Operation::Update, 64),
    ("strong read", Operation::Read, 64),
];

const GOALS: [(Part, &str); 3] = [
    (Part::Failover, failover::LONGEST_WAIT_GOAL),
    (Part::Load, load::RATE_GOAL),
    (Part::Backups, backups::WRITE_LATENCY_GOAL),
];

/// Returns the section in Markdown. It leaves out the figures of parts that were not measured.
pub fn text(reports: &Reports) -> String {
    let subsections = [
        reports.get(Part::Workload).map(beside_neo4j),
        reports.get(Part::Cypher).map(statements),
        reports.get(Part::Creates).map(operations),
        goals(reports),
    ];
    let text: String = subsections.into_iter().flatten().collect();
    if text.is_empty() {
        return text;
    }
    format!("\n## Headline figures\n{text}")
}

/// Returns the plots that only this section shows. They are drawn from the stored samples.
pub fn plots(reports: &Reports) -> Vec<Plot> {
    reports.get(Part::Cypher).into_iter().flat_map(stored::plots).collect()
}

fn beside_neo4j(report: &Report) -> String {
    let rows = String::from_iter(
        report
            .goals
            .iter()
            .take(workload::HEADLINE_GOALS)
            .map(|goal| goal_row(report, goal)),
    );
    format!(
        "\n### Cypher compared with Neo4j\n\n\
         The section [Cypher beside Neo4j](#cypher-beside-neo4j) has the details.\n\n{GOALS_HEAD}{rows}\n{}\n",
        workload::stored::bars(report).image()
    )
}

fn statements(report: &Report) -> String {
    let mut text = format!(
        "\n### Cypher compared with FalkorDB and PostgreSQL\n\n\
         The table gives statements per second with {MANY} clients. FalkorDB and PostgreSQL each run as one server, \
         so the ratio compares FalkorDB with one member of KotobaDB. A ratio below 1 means that KotobaDB is slower. \
         The section [Cypher](#cypher) has the details.\n\n\
         | statement | KotobaDB, one member | KotobaDB, three members | FalkorDB | PostgreSQL | ratio to FalkorDB |\n\
         |---|--:|--:|--:|--:|--:|\n"
    );
    for (description, statement) in STATEMENTS {
        let [one, three, falkor, postgres] =
            [ONE, THREE, FALKOR, POSTGRES].map(|database| stored::rate(report, statement, database));
        let rates = [one, three, falkor, postgres].map(figure).join(" | ");
        text.push_str(&format!("| {description} | {rates} | {} |\n", ratio(one, falkor)));
    }
    for plot in stored::plots(report) {
        if plot.has_points() {
            text.push_str(&format!("\n{}\n", plot.image()));
        }
    }
    text
}

fn operations(report: &Report) -> String {
    let mut text = String::from(
        "\n### Single records compared with etcd\n\n\
         The table gives operations per second through the typed API. Both databases run with three members. \
         A ratio below 1 means that KotobaDB is slower. The section [Operations](#operations) has the details.\n\n\
         | operation | clients | KotobaDB | etcd | ratio to etcd |\n\
         |---|--:|--:|--:|--:|\n",
    );
    for (description, operation, clients) in OPERATIONS {
        let [ours, etcd] = [Peer::Kotoba, Peer::Etcd].map(|peer| {
            let subject = Subject {
                operation,
                clients,
                peer,
            };
            creates::stored_rate(report, subject)
        });
        let rates = [ours, etcd].map(figure).join(" | ");
        text.push_str(&format!(
            "| {description} | {clients} | {rates} | {} |\n",
            ratio(ours, etcd)
        ));
    }
    for operation in [Operation::Create, Operation::Update, Operation::Read] {
        if let Some(image) = report.image(&operation.to_string()) {
            text.push_str(&format!("\n{image}\n"));
        }
    }
    text
}

fn goals(reports: &Reports) -> Option<String> {
    let mut rows = String::new();
    let mut images = String::new();
    for (part, what) in GOALS {
        let Some(report) = reports.get(part) else {
            continue;
        };
        if let Some(goal) = report.goals.iter().find(|goal| goal.what == what) {
            rows.push_str(&goal_row(report, goal));
        }
        if let Some(image) = report.image(&part.to_string()) {
            images.push_str(&format!("\n{image}\n"));
        }
    }
    if rows.is_empty() {
        return None;
    }
    Some(format!(
        "\n### Failover, loading and backups\n\n\
         These figures are compared with the project's own goals.\n\n{GOALS_HEAD}{rows}{images}"
    ))
}

fn figure(value: Option<f64>) -> String {
    number(value.unwrap_or(f64::NAN))
}

fn ratio(ours: Option<f64>, theirs: Option<f64>) -> String {
    figure(ours.zip(theirs).map(|(ours, theirs)| ours / theirs))
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    /// The figures are looked up by name, so a renamed row or goal would drop out of the headlines unnoticed.
    #[test]
    fn the_committed_results_have_every_headline_figure() {
        let reports = Reports::read(Path::new(env!("CARGO_MANIFEST_DIR"))).unwrap();
        let cypher = reports.get(Part::Cypher).unwrap();
        for (_, statement) in STATEMENTS {
            assert!(stored::rate(cypher, statement, ONE).is_some(), "{statement}");
        }
        let operations = operations(reports.get(Part::Creates).unwrap());
        assert!(!operations.contains("| - |"), "{operations}");
        let goals = goals(&reports).unwrap();
        for (_, what) in GOALS {
            assert!(goals.contains(what), "{what}");
        }
    }
}
