//! Turns the stored reports into the text of RESULTS.md: the headline figures, the conditions of the measurement,
//! all goals, and then a section for each part.

use std::collections::{BTreeMap, BTreeSet};

use crate::goals::Goal;
use crate::report::Report;
use crate::results::Reports;
use crate::table::number;
use crate::{headlines, neo4j, plot};

pub const GOALS_HEAD: &str = "| section | figure | goal | measured | result |\n|---|---|--:|--:|---|\n";

const INTRODUCTION: &str = "# Benchmark results

This page shows how fast KotobaDB is, compared with other databases and with the project's own goals. The servers and
the load generator share one machine, which the section [Conditions](#conditions) describes. `make bench` generates
the page from the samples in `results/`, so do not edit it. `bench/README.md` explains the method.
";

const CONDITIONS: &str = "
## Conditions

A round is one repetition of a measurement. A figure from several rounds is their median, and ± gives half of their
range. A figure without ± may come from a single round, so small differences can be noise.

p50 is the median latency, and p99 is the latency that 99 % of the requests do not exceed. If requests are sent at a
fixed rate, latency counts from the time for which a request was scheduled. CPU µs is the processor time of all server
processes together for one operation.

The length of a sample applies to the sections in which clients run for a fixed time and which state no other time.
Stolen CPU is the share of the wanted processor time that the host gave to other virtual machines. A high share makes
the figures of that section less reliable.

A section describes the build that the table names for it. Later builds can be faster or slower. The profile
`release` is that of the published binaries, and any other profile is less optimised.
";

/// Returns the page. `plots` is the path from the folder of the page to the folder of the plots.
pub fn text(reports: &Reports, plots: &str) -> String {
    let mut page = String::from(INTRODUCTION);
    page.push_str(&headlines::text(reports));
    page.push_str(&conditions(reports));
    page.push_str("\n## Goals\n\nA figure that is relative to another is a ratio: 2 means twice as much.\n\n");
    page.push_str(GOALS_HEAD);
    for report in reports.iter() {
        for goal in &report.goals {
            page.push_str(&goal_row(report, goal));
        }
    }
    for report in reports.iter() {
        page.push_str(&format!("\n## {}\n\n", report.title));
        if let Some(version) = other_neo4j(report) {
            page.push_str(&format!(
                "**This section was measured against Neo4j {version}, not {}.**\n\n",
                neo4j::VERSION
            ));
        }
        page.push_str(&format!("{}\n", report.text.trim_end()));
    }
    page.replace(plot::FOLDER, plots)
}

/// Returns the version of Neo4j in a report if it differs from the version with which the page compares.
fn other_neo4j(report: &Report) -> Option<&str> {
    let version = report.conditions.neo4j.as_deref();
    version.filter(|version| *version != neo4j::VERSION)
}

/// Names each distinct machine once, followed by the sections that were measured on it.
fn conditions(reports: &Reports) -> String {
    let mut by_machine: BTreeMap<&str, Vec<&Report>> = BTreeMap::new();
    for report in reports.iter() {
        by_machine
            .entry(report.conditions.machine.as_str())
            .or_default()
            .push(report);
    }
    let mut text = String::from(CONDITIONS);
    for (machine, measured_there) in by_machine {
        text.push_str(&format!(
            "\nThe following sections were measured on a machine with {machine}.\n"
        ));
        let peers: BTreeSet<&String> = measured_there
            .iter()
            .flat_map(|report| &report.conditions.peers)
            .collect();
        if !peers.is_empty() {
            let versions: Vec<String> = peers.iter().map(|peer| format!("`{peer}`")).collect();
            text.push_str(&format!(
                "The recorded versions of other databases are {}.\n",
                versions.join(" and ")
            ));
        }
        text.push_str("\n| section | build | profile | Neo4j | rounds | length of a sample, s | added delay, ms | stolen CPU, % |\n");
        text.push_str("|---|---|---|---|--:|--:|--:|--:|\n");
        for report in measured_there {
            let conditions = &report.conditions;
            text.push_str(&format!(
                "| {} | {} | {} | {} | {} | {} | {} | {} |\n",
                link(report),
                conditions.kotoba,
                conditions.profile.as_deref().unwrap_or("not recorded"),
                conditions.neo4j.as_deref().unwrap_or("-"),
                conditions.rounds,
                conditions.seconds,
                conditions.delay_ms,
                conditions.stolen_percent,
            ));
        }
    }
    text
}

/// Returns a row for the table that begins with [`GOALS_HEAD`].
pub fn goal_row(report: &Report, goal: &Goal) -> String {
    let (measured, verdict) = match goal.measured {
        Some(value) => (number(value), verdict(goal, value)),
        None => ("-".to_owned(), "not measured".to_owned()),
    };
    // The version is named only in the goals that depend on it.
    let version = other_neo4j(report).filter(|_| goal.what.contains("Neo4j") || goal.what.contains("GDS"));
    let label = version.map(|version| format!(" (Neo4j {version})")).unwrap_or_default();
    format!(
        "| {} | {}{label} | {} | {measured} | {verdict} |\n",
        link(report),
        goal.what,
        goal.bound
    )
}

fn link(report: &Report) -> String {
    format!("[{}](#{})", report.title, report.title.to_lowercase().replace(' ', "-"))
}

/// If the rounds disagree, the verdict also says how many of them reached the goal.
fn verdict(goal: &Goal, measured: f64) -> String {
    let reached = goal.reached_in();
    let rounds = goal.rounds.len();
    match goal.bound.holds(measured) {
        true if reached == rounds => "reached".to_owned(),
        true => format!("reached, in {reached} of {rounds} rounds"),
        false if reached == 0 => "**not reached**".to_owned(),
        false => format!("**not reached**, except in {reached} of {rounds} rounds"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::goals::Bound;
    use crate::part::Part;

    fn report(title: &str, machine: &str, measured: Option<f64>) -> Report {
        let mut report = Report::new(title, "Members are killed.").goal("gap", Bound::AtMost(1.5), measured);
        report.conditions.machine = machine.to_owned();
        report
    }

    #[test]
    fn a_goal_that_was_not_measured_is_not_said_to_be_reached() {
        let reports = Reports(vec![
            (Part::Failover, report("Failover", "2 cores", None)),
            (Part::Neighbours, report("Greedy neighbours", "2 cores", Some(1.25))),
        ]);
        let page = text(&reports, ".");
        assert!(page.contains("\n## Failover\n\nMembers are killed.\n"));
        assert!(page.contains("| [Failover](#failover) | gap | ≤ 1.5 | - | not measured |"));
        assert!(page.contains("| [Greedy neighbours](#greedy-neighbours) | gap | ≤ 1.5 | 1.25 | reached |"));
    }

    #[test]
    fn figures_of_another_version_of_neo4j_are_labelled() {
        let page_with = |version: &str| {
            let mut report =
                report("Search", "2 cores", None).goal("time, relative to Neo4j", Bound::AtMost(1.0), None);
            report.conditions.neo4j = Some(version.to_owned());
            text(&Reports(vec![(Part::Search, report)]), ".")
        };
        let other = page_with("5.26");
        assert!(other.contains("## Search\n\n**This section was measured against Neo4j 5.26, not "));
        assert!(other.contains("| time, relative to Neo4j (Neo4j 5.26) |"));
        assert!(other.contains("| gap |"));
        let usual = page_with(neo4j::VERSION);
        assert!(usual.contains("## Search\n\nMembers are killed."));
        assert!(usual.contains("| time, relative to Neo4j |"));
    }

    #[test]
    fn the_conditions_name_the_profile_of_the_database() {
        let mut tuned = report("Idle", "2 cores", None);
        tuned.conditions.profile = Some("tuning".to_owned());
        let reports = Reports(vec![
            (Part::Failover, report("Failover", "2 cores", None)),
            (Part::Idle, tuned),
        ]);
        let page = text(&reports, ".");
        assert!(page.contains("| [Idle](#idle) |  | tuning |"));
        assert!(page.contains("| [Failover](#failover) |  | not recorded |"));
    }

    #[test]
    fn each_distinct_machine_is_named_once() {
        let reports = Reports(vec![
            (Part::Failover, report("Failover", "2 cores", None)),
            (Part::Idle, report("Idle", "8 cores", None)),
            (Part::Neighbours, report("Greedy neighbours", "2 cores", None)),
        ]);
        let page = text(&reports, ".");
        assert_eq!(page.matches("2 cores").count(), 1);
        assert_eq!(page.matches("8 cores").count(), 1);
    }

    #[test]
    fn if_rounds_differ_the_page_says_how_many_reached_a_goal() {
        let verdict_of = |measured, rounds: &[f64]| {
            let mut report = report("Failover", "2 cores", Some(measured));
            report.goals[0].rounds = rounds.to_vec();
            verdict(&report.goals[0], measured)
        };
        assert_eq!(verdict_of(1.25, &[1.0, 1.25, 1.5]), "reached");
        assert_eq!(verdict_of(1.25, &[1.0, 1.25, 1.75]), "reached, in 2 of 3 rounds");
        assert_eq!(
            verdict_of(1.75, &[1.0, 1.75, 2.0]),
            "**not reached**, except in 1 of 3 rounds"
        );
        assert_eq!(verdict_of(1.75, &[1.6, 1.75]), "**not reached**");
    }
}
