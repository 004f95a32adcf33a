//! `kubectl kotoba console`: its port leads to members that are well, while the same port of the service refuses the graph.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::kubectl::Kubectl;
use crate::kubernetes::reach;
use crate::say::say;
use crate::trial::Trial;
use crate::wait::{Seen, until};

const HTTP_PORT: u16 = 7680;
const ANSWER_LIMIT: Duration = Duration::from_secs(30);
const POD_LIMIT: Duration = Duration::from_secs(240);
const MEMBERS: usize = 3;

pub async fn open(trial: &mut Trial) -> Result<()> {
    let (port, cluster) = (reach::free_port()?, trial.installation.cluster);
    let address = format!("127.0.0.1:{port}");
    let _plugin = Kubectl::plugin(trial)?
        .program(&format!("console {cluster} --port {port}"))
        .spawn()?;
    until("the console's page", ANSWER_LIMIT, || async {
        Ok(match request(&address, "GET /", "").await {
            Ok(page) if page.contains("<title>KotobaDB</title>") => Seen::Done(()),
            other => Seen::Waiting(format!("{other:?}")),
        })
    })
    .await?;
    let asked = members_that_answer(&address).await?;
    ensure!(asked.len() == MEMBERS, "only {asked:?} were asked");

    let (pods, first) = (trial.pods(), format!("{cluster}-0"));
    let uid = pods.delete(&first, None).await?;
    say(format!(
        "without {first} the members {:?} answer",
        members_that_answer(&address).await?
    ));
    pods.wait_for_successors(&BTreeMap::from([(first, uid)]), POD_LIMIT)
        .await?;
    trial.wait_until_whole(MEMBERS, POD_LIMIT).await?;

    let service = reach::find_service(&trial.kube, trial.installation.namespace, trial.installation.cluster).await?;
    let direct = format!("{}:{HTTP_PORT}", service.address);
    if !reach::answers(&direct).await {
        kotoba_testing::unsupported("the service's address is not routed to this machine");
        return Ok(());
    }
    let (page, probe) = (
        request(&direct, "GET /", "").await?,
        request(&direct, "GET /livez", "").await?,
    );
    ensure!(
        page.starts_with("HTTP/1.1 403") && probe.starts_with("HTTP/1.1 200"),
        "the service answers {page} and {probe}"
    );
    Ok(())
}

/// Every request has to be answered.
async fn members_that_answer(address: &str) -> Result<BTreeSet<u64>> {
    let (body, mut members) = (
        r#"{"statement": "CALL kotoba.status() YIELD memberId"}"#,
        BTreeSet::new(),
    );
    for _ in 0..2 * MEMBERS {
        let answer = request(address, "POST /db/neo4j/query/v2", body).await?;
        let json = answer
            .split_once("\r\n\r\n")
            .and_then(|(_, body)| serde_json::from_str::<Value>(body).ok());
        members.insert(
            json.and_then(|json| json["data"]["values"][0][0].as_u64())
                .context(answer)?,
        );
    }
    Ok(members)
}

/// As the console's own page would send it.
async fn request(address: &str, line: &str, body: &str) -> Result<String> {
    let exchange = async {
        let (mut stream, mut answer, length) = (TcpStream::connect(address).await?, String::new(), body.len());
        let headers = format!(
            "host: {address}\r\norigin: http://{address}\r\nconnection: close\r\ncontent-type: application/json\r\n\
             accept: text/html, */*"
        );
        stream
            .write_all(format!("{line} HTTP/1.1\r\n{headers}\r\ncontent-length: {length}\r\n\r\n{body}").as_bytes())
            .await?;
        stream.read_to_string(&mut answer).await.map(|_| answer)
    };
    Ok(tokio::time::timeout(ANSWER_LIMIT, exchange)
        .await
        .context(format!("{line} at {address}"))??)
}
