//! What TLS costs each peer, between its members and for its clients.

use anyhow::{Result, ensure};
use tempfile::TempDir;
use tokio::process::Command;

use crate::certificates::Certificates;
use crate::measure::{Drive, sample};
use crate::operation::Operation;
use crate::peer::Running;
use crate::report::Report;
use crate::settings::Settings;
use crate::table::Table;

const CLIENTS: [u16; 2] = [1, 64];

pub async fn measure(settings: &Settings) -> Result<Report> {
    let folder = TempDir::new_in(&settings.data_dir)?;
    for words in ["cert ca authority", "cert member authority tls"] {
        let mut command = Command::new(std::path::absolute(&settings.programs.kotoba)?);
        let output = command
            .current_dir(folder.path())
            .args(words.split(' '))
            .output()
            .await?;
        ensure!(output.status.success(), "kotoba {words}: {output:?}");
    }
    let certificates = Certificates {
        ca: std::fs::read_to_string(folder.path().join("tls/ca.crt"))?,
        folder: std::path::absolute(folder.path().join("tls"))?,
    };
    let secured = Settings {
        certificates: Some(certificates),
        ..settings.clone()
    };
    let mut table = Table::new(
        ["operation, database", "clients"],
        &["per second", "p50 ms", "p99 ms", "CPU µs", "errors"],
    );
    let mut ways = [("plain", settings), ("TLS", &secured)];
    for _ in 0..settings.rounds {
        for (peer, (way, settings)) in settings
            .programs
            .peers()
            .into_iter()
            .flat_map(|peer| ways.map(|way| (peer, way)))
        {
            let running = Running::start(peer, settings).await?;
            for (operation, clients) in [Operation::Read, Operation::Create]
                .into_iter()
                .flat_map(|one| CLIENTS.map(|clients| (one, clients)))
            {
                let client = running.client(operation, clients).await?;
                let sample = sample(&client, Drive::closed(clients), running.processes(), settings).await?;
                let row = format!("{operation}, {} {way}", peer.name());
                eprintln!("  {row} with {clients}: {:.0}/s", sample.per_s);
                let values = [
                    sample.per_s,
                    sample.p50_ms,
                    sample.p99_ms,
                    sample.cpu_us,
                    sample.errors as f64,
                ];
                table.enter(&row, clients.into(), values);
            }
        }
        ways.reverse();
    }
    let about = "Each database runs with three members, once without TLS (`plain`) and once with TLS between the \
        members and for the clients. With TLS, KotobaDB also checks a password and a role for every call, \
        and etcd checks neither. CPU time is given per record.";
    Ok(Report::new("TLS", about).table(&table))
}
