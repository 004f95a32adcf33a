//! `LOAD CSV` reads the places that the resource allows, and no others.

use std::time::Duration;

use anyhow::{Result, ensure};
use serde_json::json;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpListener;

use super::create;
use crate::kubectl::Kubectl;
use crate::process::Program;
use crate::trial::Trial;

const PEOPLE: &str = "name,born\nAda,1815\n\"Babbage, Charles\",1791\n";
const STATEMENT_LIMIT: Duration = Duration::from_secs(60);

pub async fn file_and_url(trial: &mut Trial) -> Result<()> {
    let kubectl = Kubectl::find(trial).await?;
    let file = trial.scratch("people.csv")?;
    std::fs::write(&file, PEOPLE)?;
    let creation = format!("create configmap people --from-file {}", file.display());
    kubectl.run(&creation).await?;

    let mut config = json!({"importVolume": {"kind": "ConfigMap", "name": "people"}});
    let listener = match trial.platform.host_address()? {
        Some(host) => Some(TcpListener::bind((host, 0)).await?),
        None => None,
    };
    if let Some(listener) = &listener {
        config["importUrls"] = json!([format!("http://{}/public/", listener.local_addr()?)]);
    }
    create(trial, json!({"config": config})).await?;

    expect_people(trial, "file:///people.csv").await?;
    match listener {
        Some(listener) => {
            let server = format!("http://{}", listener.local_addr()?);
            expect_refusal(trial, &format!("{server}/private/people.csv")).await?;
            let url = format!("{server}/public/people.csv");
            tokio::try_join!(serve_once(listener), expect_people(trial, &url))?;
        }
        None => kotoba_testing::unsupported("the pods cannot reach a web server on this machine"),
    }
    kubectl.run("delete configmap people").await.map(drop)
}

async fn load(trial: &mut Trial, url: &str) -> Result<Program> {
    let statement = format!("LOAD CSV WITH HEADERS FROM '{url}' AS row RETURN row.name AS name, row.born AS born");
    let address = trial.address().await?;
    let kotoba = Program::new(trial.settings.binaries().join("kotoba"));
    Ok(kotoba.args(["--cluster", &address, "query", "--csv", &statement]))
}

async fn expect_people(trial: &mut Trial, url: &str) -> Result<()> {
    let printed = load(trial, url).await?.run(STATEMENT_LIMIT).await?;
    ensure!(printed.trim_end() == PEOPLE.trim_end(), "{url} gave {printed:?}");
    Ok(())
}

async fn expect_refusal(trial: &mut Trial, url: &str) -> Result<()> {
    let output = load(trial, url).await?.output(STATEMENT_LIMIT).await?;
    let message = String::from_utf8_lossy(&output.stderr);
    ensure!(
        !output.status.success() && message.contains("importUrls"),
        "{url} was not refused with advice: {message}"
    );
    Ok(())
}

async fn serve_once(listener: TcpListener) -> Result<()> {
    let mut connection = BufReader::new(listener.accept().await?.0);
    let mut line = String::new();
    while connection.read_line(&mut line).await? > "\r\n".len() {
        line.clear();
    }
    let answer = format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n{PEOPLE}", PEOPLE.len());
    Ok(connection.write_all(answer.as_bytes()).await?)
}
