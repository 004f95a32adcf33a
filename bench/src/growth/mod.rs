//! How creates, strong reads and edges change as something grows: one file for each thing that grows.

mod clients;
mod degree;
mod entities;
mod values;

use std::sync::Arc;

use anyhow::Result;

use crate::measure::{Drive, sample};
use crate::operation::Operation;
use crate::peer::kotoba::Cluster;
use crate::plot::Plot;
use crate::report::Report;
use crate::settings::Settings;
use crate::table::Table;

const COLUMNS: &[&str] = &["per second", "p50 ms", "p99 ms", "CPU µs", "errors"];
/// Each plot has a column, the end of its file name, and the start of its title.
const DRAWN: [(&str, &str, &str); 3] = [
    ("per second", "rate", "throughput"),
    ("p99 ms", "p99", "p99 latency"),
    ("CPU µs", "cpu", "CPU time"),
];
const CLIENTS: u16 = 64;
/// Reads first: what creates leave behind would be read more slowly.
const OPERATIONS: &[Operation] = &[Operation::Read, Operation::Create];

/// How creates and reads change with one thing.
struct Growth {
    /// As what files are named.
    name: &'static str,
    heading: &'static str,
    about: String,
    /// What is counted on the axis.
    axis: &'static str,
    operations: &'static [Operation],
    table: Table,
}

pub async fn measure(settings: &Settings) -> Result<Report> {
    let about = "This section shows how creates and strong reads of single nodes change as one quantity grows. The \
        cluster has three members and 16 partitions unless stated otherwise. CPU time is given per \
        operation.";
    let mut report = Report::new("Growth", about);
    report = clients::measure(settings).await?.onto(report);
    report = values::measure(settings).await?.onto(report);
    report = entities::measure(settings).await?.onto(report);
    degree::measure(settings, report).await
}

impl Growth {
    fn new(name: &'static str, heading: &'static str, axis: &'static str, about: String) -> Self {
        Growth {
            name,
            heading,
            about,
            axis,
            operations: OPERATIONS,
            table: Table::new(["operation", axis], COLUMNS),
        }
    }

    async fn point(&mut self, settings: &Settings, cluster: &Cluster, point: u64, clients: u16) -> Result<()> {
        for &operation in self.operations {
            let client = Arc::new(cluster.client(operation, clients)?);
            let how = Drive::closed(clients);
            let sample = sample(&client, how, &cluster.members.processes, settings).await?;
            eprintln!(
                "  {point} {}, {operation}: {:.0}/s, p99 {:.2} ms, CPU {:.0} µs",
                self.axis, sample.per_s, sample.p99_ms, sample.cpu_us
            );
            let errors = sample.errors as f64;
            let values = [sample.per_s, sample.p50_ms, sample.p99_ms, sample.cpu_us, errors];
            self.table.enter(&operation.to_string(), point, values);
        }
        Ok(())
    }

    fn onto(self, report: Report) -> Report {
        let report = report.heading(self.heading, &self.about).table(&self.table);
        DRAWN.into_iter().fold(report, |report, (column, file, shown)| {
            report.plot(Plot {
                name: format!("growth-{}-{file}", self.name),
                title: format!("{shown} {}", self.heading.to_lowercase()),
                x: self.axis,
                y: column,
                lines: self.table.lines(column),
            })
        })
    }
}
