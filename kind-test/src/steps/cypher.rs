//! Cypher on the loaded data set, by the command line and by a driver.

use std::time::Duration;

use anyhow::{Result, ensure};

use crate::kubernetes::reach;
use crate::process::{Program, last_lines};
use crate::trial::Trial;

const STATEMENT_LIMIT: Duration = Duration::from_secs(60);
const BOLT_PORT: u16 = 7687;
/// With its installation.
const DRIVER_LIMIT: Duration = Duration::from_secs(240);
const NO_DRIVER: i32 = 77;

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
    ask_by_driver(trial, data.graph.nodes.len()).await
}

/// Neo4j's Python driver routes through the service, and through a port-forward.
async fn ask_by_driver(trial: &Trial, nodes: usize) -> Result<()> {
    let (settings, kubeconfig, namespace) = (
        &trial.settings,
        &trial.platform.kubeconfig,
        trial.installation.namespace,
    );
    let mut service = reach::find_service(&trial.kube, namespace, trial.installation.cluster).await?;
    service.port = BOLT_PORT;
    for reach in [
        reach::open(settings, kubeconfig, namespace, &service).await?,
        reach::open_forward(settings, kubeconfig, namespace, &service).await?,
    ] {
        let _turn = crate::tools::DRIVER.lock().await;
        let program = Program::new(settings.repository.join("node/tests/drivers/run.sh")).env("PROGRAM", "count.py");
        let output = program
            .args(["python==6.*", &reach.address])
            .output(DRIVER_LIMIT)
            .await?;
        if output.status.code() == Some(NO_DRIVER) {
            kotoba_testing::missing("the Python driver could not be installed");
            return Ok(());
        }
        ensure!(
            output.stdout == format!("{}\n{nodes}\n", nodes + 1).as_bytes(),
            "the files have {nodes} nodes, and the driver at {} says:{}",
            reach.address,
            last_lines(&output)
        );
    }
    Ok(())
}
