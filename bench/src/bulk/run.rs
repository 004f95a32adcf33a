//! One round on one cluster: each step beside other clients, and the graph counted after it.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use kotoba_proto::Options;
use kotoba_proto::v1::{FindEdges, FindNodes};
use tokio::time::{Duration, Instant, sleep};

use super::files::{A_TENTH, Graph, HUB, NODES, RELATIONSHIPS};
use super::timeline::Timeline;
use super::{OURS, Tables};
use crate::changes::quantile_ms;
use crate::members::Members;
use crate::operation::{SHARED, VALUE_BYTES};
use crate::peer::MEMBERS;
use crate::peer::kotoba::{PARTITIONS, node};
use crate::settings::Settings;
use crate::steady::{Answer, Load, Steady};

pub const LOAD: &str = "1. load";
pub const RETENTION_S: u64 = 120;
pub const BYSTANDER_PER_S: u32 = 10;
/// A tenth of the nodes has a fifth of the relationships.
pub const LEFT_OF_STATE: f64 = 0.9;
/// Of one create, one edge and one update of two nodes.
const BYSTANDER_OPERATIONS: u32 = 4;
const LOOK_EVERY: Duration = Duration::from_secs(1);
/// State files that have not changed their size for so long are at rest.
const REST: Duration = Duration::from_secs(20);
const REST_LIMIT: Duration = Duration::from_secs(600);
/// No index knows the hub, so it is found among all nodes.
const SCAN_S: u64 = 100;
/// Other clients use neither.
const LABEL: &str = "Loaded";
const TYPE: &str = "LINKS";

pub struct Run<'a> {
    members: Members,
    graph: Graph,
    /// The nodes of other clients.
    shared: Vec<u64>,
    tables: &'a mut Tables,
}

impl<'a> Run<'a> {
    pub(super) async fn start(settings: &Settings, graph: Graph, tables: &'a mut Tables) -> Result<Self> {
        let flags = vec![
            format!("--history-retention-s={RETENTION_S}"),
            format!("--request-timeout-ms={SCAN_S}000"),
        ];
        let members = Members::start_with(settings, MEMBERS, PARTITIONS, flags).await?;
        let (client, mut shared) = (members.cluster(0, Options::default())?, Vec::new());
        for sequence in 0..SHARED as u64 {
            // Each number has a slot of its own, so that the nodes are in all partitions.
            let number = kotoba_proto::RequestNumber {
                client_id: [1; 16],
                sequence,
                sent_after: None,
            };
            shared.push(client.execute_numbered(number, vec![node(VALUE_BYTES).into()]).await?[0].id);
        }
        members.wait_until_leaders_rest().await?;
        Ok(Run {
            members,
            graph,
            shared,
            tables,
        })
    }

    pub async fn all(mut self, folder: &Path) -> Result<()> {
        let graph = self.graph;
        self.load(folder).await?;
        let loaded = self.state_mib()?;
        let at_rest = self.rest(f64::INFINITY).await?;
        self.expect(graph.nodes, graph.relationships).await?;
        let hub = self
            .members
            .kotoba(&[
                "node",
                "find",
                "-l",
                LABEL,
                "-w",
                HUB,
                "--limit=1",
                "-o",
                "json",
                &format!("--timeout-s={SCAN_S}"),
            ])
            .await?;
        let hub = serde_json::from_str::<serde_json::Value>(&hub)?["id"].to_string();
        self.step(
            "2. delete the node with the most relationships",
            graph.of_hub,
            &["node", "delete", &hub, "--detach"],
        )
        .await?;
        let tenth = ["node", "delete", "-l", LABEL, "-w", A_TENTH, "--detach"];
        self.step("3. delete a tenth of the nodes", graph.of_tenth - graph.of_hub, &tenth)
            .await?;
        let left = self.rest(at_rest * LEFT_OF_STATE).await?;
        self.tables
            .disk
            .enter("mean", graph.nodes, [loaded, at_rest, left, left / at_rest]);
        self.expect(
            graph.nodes - graph.nodes.div_ceil(10),
            graph.relationships - graph.of_tenth,
        )
        .await
    }

    async fn load(&mut self, folder: &Path) -> Result<()> {
        let (graph, folder) = (self.graph, folder.display());
        let nodes = format!("--nodes={folder}/{NODES}={LABEL}");
        let relationships = format!("--relationships={folder}/{RELATIONSHIPS}={TYPE}");
        let progress = format!("--progress={folder}/progress");
        let timeline = self
            .step(LOAD, graph.relationships, &["load", &nodes, &relationships, &progress])
            .await?;
        // When this part of the relationships was there. A little below 0 their sorting begins, a little above it ends.
        let reached = |part: f64| {
            let rows = graph.nodes as f64 + part * graph.relationships as f64;
            timeline.reached(rows).context("the members have counted too few rows")
        };
        let (nodes_done, end) = (reached(-0.001)?, timeline.seconds());
        let rates = [
            graph.nodes as f64 / nodes_done,
            graph.relationships as f64 / (end - nodes_done),
            (reached(0.101)? - reached(0.001)?) / (end - reached(0.9)?),
        ];
        eprintln!("  nodes and relationships a second, last tenth of the first: {rates:.2?}");
        self.tables.rates.enter(OURS, graph.nodes, rates);
        Ok(())
    }

    /// Runs a command beside other clients; gives how many of its operations were done when.
    async fn step(&mut self, name: &str, relationships: u64, command: &[&str]) -> Result<Timeline> {
        let terms = self.members.metric("kotoba_raft_term").await?;
        let client = self.members.cluster(0, Options::default())?;
        let others = Steady::start_at(Load::all(&self.shared).map(|load| (load, client.clone())), |_| {
            BYSTANDER_PER_S
        });
        let (began, mut timeline) = (Instant::now(), Timeline::default());
        tokio::select! {
            ended = self.members.kotoba(command) => drop(ended?),
            watched = self.watch(&mut timeline) => watched?,
        }
        timeline.end(began.elapsed());
        let mut answers: Vec<Answer> = others.end().await?.into_iter().flat_map(|felt| felt.answers).collect();
        ensure!(
            answers.iter().all(|answer| answer.is_success),
            "requests of other clients failed"
        );
        answers.sort_by_key(Answer::waited);
        let elections = (self.members.metric("kotoba_raft_term").await? - terms) / MEMBERS as f64;
        let [p99, longest] = [0.99, 1.0].map(|quantile| quantile_ms(&answers, quantile));
        let seconds = timeline.seconds();
        eprintln!(
            "  {name}: {seconds:.0} s, {elections} elections; other clients: p99 {p99:.0} ms, longest {longest:.0} ms"
        );
        self.tables.steps.enter(
            name,
            self.graph.nodes,
            [relationships as f64, seconds, elections, p99, longest],
        );
        Ok(timeline)
    }

    async fn watch(&self, timeline: &mut Timeline) -> Result<()> {
        let processed = || self.members.metric("kotoba_operations_processed_total");
        let (began, before) = (Instant::now(), processed().await?);
        loop {
            sleep(LOOK_EVERY).await;
            let of_others = began.elapsed().as_secs_f64() * f64::from(BYSTANDER_PER_S * BYSTANDER_OPERATIONS);
            timeline.note(began.elapsed(), (processed().await? - before - of_others) as u64);
        }
    }

    async fn expect(&self, nodes: u64, relationships: u64) -> Result<()> {
        let client = self.members.cluster(0, Options::default())?;
        let of_label = FindNodes {
            label: LABEL.to_owned(),
            ..FindNodes::default()
        };
        let of_type = FindEdges {
            r#type: TYPE.to_owned(),
            ..FindEdges::default()
        };
        let found = (client.count(of_label).await?, client.count(of_type).await?);
        ensure!(
            found == (nodes, relationships),
            "the graph has {found:?} nodes and relationships, not {nodes} and {relationships}"
        );
        Ok(())
    }

    /// The size of the state once it rests below a bound, or when the time is up.
    async fn rest(&self, below_mib: f64) -> Result<f64> {
        let began = Instant::now();
        // Until then receipts and old versions are kept.
        sleep(Duration::from_secs(RETENTION_S)).await;
        let (mut since, mut mib) = (Instant::now(), f64::INFINITY);
        while (since.elapsed() < REST || mib > below_mib) && began.elapsed() < REST_LIMIT {
            sleep(LOOK_EVERY).await;
            let now = self.state_mib()?;
            if (now - mib).abs() > now / 200.0 {
                (since, mib) = (Instant::now(), now);
            }
        }
        eprintln!("  {mib:.0} MiB of state after {} s", began.elapsed().as_secs());
        Ok(mib)
    }

    fn state_mib(&self) -> Result<f64> {
        let bytes: Result<u64> = (0..MEMBERS).map(|member| self.members.state_bytes(member)).sum();
        Ok(bytes? as f64 / MEMBERS as f64 / f64::from(1 << 20))
    }
}
