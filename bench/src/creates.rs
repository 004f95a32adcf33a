//! Creates, batches, edges and reads of each peer: rounds over peers, operations and numbers of clients; one sample each.
//!
//! In each round each peer is started anew, three members with their data on disk and flushed, and does every operation with
//! every number of clients; the order of the peers changes from round to round. So what the machine does meanwhile meets all.
//! One client's create has more rounds: peers differ less there than the machine does from one minute to the next.

use std::collections::BTreeSet;

use anyhow::Result;
use tokio::time::{Duration, sleep};

use crate::cell::{Cells, Sample, Subject, median};
use crate::goals;
use crate::measure::{Drive, sample};
use crate::operation::Operation;
use crate::peer::{Peer, Running};
use crate::plot::{Lines, Plot};
use crate::report::Report;
use crate::settings::Settings;
use crate::table::cell;

const ABOUT: &str = "This section compares three members of KotobaDB with three members of etcd. A record is a \
node in KotobaDB and a key in etcd, and its value has 256 bytes. `create` writes a new \
record, `update` changes one of 10,000 records, and `batch` creates 100 records in one \
transaction. `edge` creates a relationship between two of those records. `read` is \
a strong read (linearizable in etcd), and `read-eventual` is an eventual read (serializable \
in etcd).\n\n\
Each database is used through the API that it offers to a Rust program. KotobaDB's client \
sends its calls over a shared stream, and etcd gets one gRPC call per operation. The load \
generator shares the processors with the members, so the cost of the client affects the \
result. Before each operation, the members get 8 s to write out what earlier operations left \
in memory. Creates with one client are measured for three times as many rounds. CPU time and \
flushes are given per record, and the flushes are counted for the whole disk.";

const TABLE_HEAD: &str = "
| operation | clients | database | records/s | p50 ms | p99 ms | CPU µs | flushes | errors |
|---|--:|---|--:|--:|--:|--:|--:|--:|
";

/// Longer than members of KotobaDB keep in memory what they have not written to their state files: 5 s, and what writing it takes.
const REST: Duration = Duration::from_secs(8);

/// How many times as many rounds one client's create has.
const ROUNDS_OF_ONE_CLIENT: u32 = 3;

pub async fn measure(settings: &Settings) -> Result<Report> {
    let mut cells = Cells::new();
    for round in 0..settings.rounds {
        one_round(settings, round, &mut cells).await?;
    }
    if settings.operations.contains(&Operation::Create) && settings.clients.contains(&1) {
        let one_client = Settings {
            operations: vec![Operation::Create],
            clients: vec![1],
            rounds: settings.rounds * ROUNDS_OF_ONE_CLIENT,
            ..settings.clone()
        };
        for round in settings.rounds..one_client.rounds {
            one_round(&one_client, round, &mut cells).await?;
        }
    }
    Ok(report(&cells))
}

async fn one_round(settings: &Settings, round: u32, cells: &mut Cells) -> Result<()> {
    let mut peers = settings.programs.peers();
    if round % 2 == 1 {
        peers.reverse();
    }
    for peer in peers {
        eprintln!("  round {} of {}, {}", round + 1, settings.rounds, peer.name());
        one_peer(settings, peer, cells).await?;
    }
    Ok(())
}

/// Reads first: what writes leave behind would be read more slowly. And batches last: members go on for a while to write what
/// these left, and whatever is measured meanwhile would pay for it.
async fn one_peer(settings: &Settings, peer: Peer, cells: &mut Cells) -> Result<()> {
    let running = Running::start(peer, settings).await?;
    let operations = settings.operations.iter().copied();
    let mut operations: Vec<Operation> = operations.filter(|one| peer.can(*one)).collect();
    operations.sort_by_key(|operation| (!operation.is_read(), *operation == Operation::Batch));
    for operation in operations {
        sleep(REST).await;
        for &clients in &settings.clients {
            let how = Drive {
                records: operation.records(),
                ..Drive::closed(clients)
            };
            let client = running.client(operation, clients).await?;
            let sample = sample(&client, how, running.processes(), settings).await?;
            eprintln!(
                "  {operation} with {clients}: {:.0}/s, p50 {:.2} ms",
                sample.per_s, sample.p50_ms
            );
            let subject = Subject {
                operation,
                clients,
                peer,
            };
            cells.entry(subject).or_default().push(sample);
        }
    }
    Ok(())
}

fn report(cells: &Cells) -> Report {
    let mut report = Report::new("Operations", ABOUT);
    report.goals = goals::all(cells);
    report.text.push_str(TABLE_HEAD);
    for (subject, samples) in cells {
        report.text.push_str(&row(*subject, samples));
        let sample = serde_json::json!({ "subject": subject, "samples": samples });
        report.samples.push(sample);
    }
    let operations: BTreeSet<Operation> = cells.keys().map(|subject| subject.operation).collect();
    let plots = operations.into_iter().map(|operation| plot(cells, operation));
    plots.fold(report, Report::plot)
}

fn plot(cells: &Cells, operation: Operation) -> Plot {
    let mut lines = Lines::new();
    for (subject, samples) in cells.iter().filter(|(subject, _)| subject.operation == operation) {
        let rate = median(samples.iter().map(|sample| sample.per_s));
        let line = lines.entry(subject.peer.name().to_owned()).or_default();
        line.push((f64::from(subject.clients), rate));
    }
    Plot {
        name: operation.to_string(),
        title: format!("{operation}, three members"),
        x: "clients",
        y: "records per second",
        lines,
    }
}

fn row(subject: Subject, samples: &[Sample]) -> String {
    let middle = |figure: fn(&Sample) -> f64| median(samples.iter().map(figure));
    let errors: u64 = samples.iter().map(|sample| sample.errors).sum();
    format!(
        "| {} | {} | {} | {} | {:.2} | {:.2} | {:.0} | {:.3} | {errors} |\n",
        subject.operation,
        subject.clients,
        subject.peer.name(),
        cell(samples.iter().map(|sample| sample.per_s)),
        middle(|sample| sample.p50_ms),
        middle(|sample| sample.p99_ms),
        middle(|sample| sample.cpu_us),
        middle(|sample| sample.flushes),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_has_medians_the_spread_and_all_errors() {
        let sample = |per_s, errors| Sample {
            per_s,
            p50_ms: 1.0,
            p99_ms: 2.0,
            cpu_us: 100.4,
            flushes: 0.125,
            errors,
        };
        let subject = Subject {
            operation: Operation::Read,
            clients: 64,
            peer: Peer::Etcd,
        };
        assert_eq!(
            row(subject, &[sample(900.0, 0)]),
            "| read | 64 | etcd | 900 | 1.00 | 2.00 | 100 | 0.125 | 0 |\n",
            "a single round has no spread"
        );
        let row = row(subject, &[sample(900.0, 1), sample(1_100.0, 0), sample(1_000.0, 2)]);
        assert_eq!(
            row,
            "| read | 64 | etcd | 1000 ± 10 % | 1.00 | 2.00 | 100 | 0.125 | 3 |\n"
        );
    }

    #[test]
    fn peers_are_curves_over_the_numbers_of_clients() {
        let subject = |clients, peer| Subject {
            operation: Operation::Read,
            clients,
            peer,
        };
        let sample = |per_s| Sample {
            per_s,
            p50_ms: 1.0,
            p99_ms: 2.0,
            cpu_us: 100.4,
            flushes: f64::NAN,
            errors: 0,
        };
        let cells = Cells::from([
            (subject(1, Peer::Kotoba), vec![sample(5.0)]),
            (subject(1, Peer::Etcd), vec![sample(1.0), sample(3.0)]),
            (subject(16, Peer::Etcd), vec![sample(20.0)]),
        ]);
        let lines = plot(&cells, Operation::Read).lines;
        assert_eq!(lines["etcd"], [(1.0, 2.0), (16.0, 20.0)]);
        assert_eq!(lines["KotobaDB"], [(1.0, 5.0)]);
        assert!(plot(&cells, Operation::Edge).lines.is_empty());
    }
}
