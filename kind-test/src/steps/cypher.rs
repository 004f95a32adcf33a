//! Cypher on the loaded data set, and the Bolt port of the client service.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::kubernetes::reach;
use crate::process::Program;
use crate::trial::Trial;

const STATEMENT_LIMIT: Duration = Duration::from_secs(60);
const BOLT_PORT: u16 = 7687;
const BOLT_MAGIC: [u8; 4] = [0x60, 0x60, 0xb0, 0x17];
const BOLT_5_4: [u8; 4] = [0, 0, 4, 5];

pub async fn ask(trial: &mut Trial) -> Result<()> {
    let data = trial.data()?;
    let address = trial.address().await?;
    for (statement, expected) in [
        ("MATCH (n) RETURN count(n) AS found", data.graph.nodes.len()),
        ("MATCH ()-[r]->() RETURN count(r) AS found", data.graph.edges.len()),
    ] {
        let printed = Program::new(trial.settings.binaries().join("kotoba"))
            .args(["--cluster", &address, "query", "--csv", statement])
            .run(STATEMENT_LIMIT)
            .await?;
        ensure!(
            printed.trim_end() == format!("found\n{expected}"),
            "{statement} printed {printed:?}, and the files have {expected}"
        );
    }
    shake_hands(trial).await
}

async fn shake_hands(trial: &Trial) -> Result<()> {
    let namespace = trial.installation.namespace;
    let mut service = reach::find_service(&trial.kube, namespace).await?;
    service.port = BOLT_PORT;
    let reach = reach::open(&trial.settings, &trial.platform.kubeconfig, namespace, &service).await?;
    let mut stream = TcpStream::connect(&reach.address).await?;
    let offer = [BOLT_MAGIC, BOLT_5_4, [0; 4], [0; 4], [0; 4]];
    stream.write_all(offer.as_flattened()).await?;
    let mut agreed = [0; 4];
    stream.read_exact(&mut agreed).await.context("reading Bolt's version")?;
    ensure!(agreed == BOLT_5_4, "the Bolt port answered {agreed:?}");
    Ok(())
}
