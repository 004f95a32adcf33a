//! The runbook for a lost cluster, as the manual has it. An application runs throughout, and is never restarted.

use std::time::Duration;

use anyhow::{Result, ensure};
use serde_json::json;

use super::{LIMIT, create};
use crate::kubectl::Kubectl;
use crate::manual::Section;
use crate::s3;
use crate::trial::Trial;
use crate::wait::{Seen, until};

const RUNBOOK: &str = "lost-cluster.md";
const RECOVERY_LIMIT: Duration = Duration::from_mins(10);
const NODES: u32 = 5_000;

pub async fn rescued(trial: &mut Trial) -> Result<()> {
    let name = trial.installation.cluster;
    let spread = json!({"whenUnsatisfiable": "DoNotSchedule"});
    // With five copies, the two remaining disks are a minority that has every partition, and they are on different nodes.
    let spec = json!({"replicas": 5, "replicationFactor": 5, "access": null, "topology": spread});
    create(trial, spec).await?;
    let application = Application::start(trial).await?;
    let (kubectl, plugin) = (Kubectl::find(trial).await?, Kubectl::plugin(trial)?);
    plugin.is_refused(&format!("rescue {name}"), "--yes").await?;
    let pods = trial.pods().list().await?;
    let node = |slot: &u32| {
        pods[&format!("{name}-{slot}")]
            .spec
            .as_ref()
            .map(|spec| spec.node_name.clone())
    };
    let elsewhere = (1..5).find(|slot| node(slot) != node(&0));
    lose_volumes(trial, &Vec::from_iter((1..5).filter(|slot| Some(*slot) != elsewhere))).await?;
    let rescue = Section::read(trial, RUNBOOK, "Rescue from the remaining disks")?;
    rescue.run(trial, 0, RECOVERY_LIMIT).await?;
    first_query(trial).await?;
    application.continues().await?;
    rescue.run(trial, 1, LIMIT).await?;
    let left = kubectl.run("get jobs,networkpolicies,pvc --output name").await?;
    ensure!(!left.contains(&format!("{name}-rescue")), "the rescue has left {left}");
    application.delete().await
}

pub async fn restored(trial: &mut Trial) -> Result<()> {
    let Some(s3) = s3::start(trial).await? else {
        return Ok(());
    };
    create(trial, json!({"replicas": 3, "access": null})).await?;
    let application = Application::start(trial).await?;
    let section = |trial: &Trial, page, heading| {
        Section::read(trial, page, heading).map(|section| section.replace("https://s3.example:9000", &s3.endpoint))
    };
    let back_up = section(trial, "kubernetes-backups.md", "Back up")?;
    let back_up = back_up.replace("=KEY_ID", &format!("={}", s3::KEY));
    let back_up = back_up.replace("=SECRET_KEY", &format!("={}", s3::SECRET));
    back_up.run(trial, 0, LIMIT).await?;
    application.query("CREATE (:Lost)").await?;
    super::delete(trial).await?;

    let listed = section(trial, RUNBOOK, "List the backups")?
        .run(trial, 0, LIMIT)
        .await?;
    ensure!(listed.contains(&NODES.to_string()), "the list lacks the backup");
    let restore = section(trial, RUNBOOK, "Restore under the old name")?;
    restore.run(trial, 0, LIMIT).await?;
    restore.run(trial, 1, RECOVERY_LIMIT).await?;
    first_query(trial).await?;
    application.continues().await?;

    let kubectl = Kubectl::find(trial).await?;
    kubectl.run("delete kotobabackupschedules,kotobabackups --all").await?;
    kubectl.run("delete secret s3-keys").await?;
    application.delete().await
}

/// Destroys the volumes of some members. Their pods come back with empty ones.
async fn lose_volumes(trial: &Trial, slots: &[u32]) -> Result<()> {
    let (kubectl, name) = (Kubectl::find(trial).await?, trial.installation.cluster);
    let names = |prefix| Vec::from_iter(slots.iter().map(|slot| format!("{prefix}{name}-{slot}"))).join(" ");
    let (claims, pods) = (names("data-"), names(""));
    kubectl
        .run(&format!("annotate pvc {claims} kotoba.dev/deletion-allowed=true"))
        .await?;
    kubectl.run(&format!("delete pvc {claims} --wait=false")).await?;
    kubectl
        .run(&format!("delete pod {pods} --grace-period=1"))
        .await
        .map(drop)
}

async fn first_query(trial: &Trial) -> Result<()> {
    let printed = Section::read(trial, RUNBOOK, "The first query")?
        .run(trial, 0, LIMIT)
        .await?;
    ensure!(printed.contains(&NODES.to_string()), "the graph has other nodes");
    Ok(())
}

/// The Deployment of the section "Connect". Its container idles, and statements run in it with the variables that it started with.
struct Application {
    kubectl: Kubectl,
    /// The name of its pod, and the time at which its container started.
    start: String,
}

impl Application {
    /// Starts the application, which then writes the graph.
    async fn start(trial: &Trial) -> Result<Self> {
        let image = trial.images()?.node.name();
        let idle = format!("{image}\n          args: [query, --file, /dev/stdin]\n          stdin: true");
        let connect = Section::read(trial, "operations.md", "Connect")?;
        connect
            .replace("example.com/shop:1", &idle)
            .run(trial, 0, LIMIT)
            .await?;
        let kubectl = Kubectl::find(trial).await?;
        let start = Self::start_of(&kubectl).await?;
        let application = Application { kubectl, start };
        application
            .query(&format!("UNWIND range(1, {NODES}) AS n CREATE (:Item {{n: n}})"))
            .await?;
        Ok(application)
    }

    async fn start_of(kubectl: &Kubectl) -> Result<String> {
        let fields =
            "jsonpath={.items[*].metadata.name},{.items[*].status.containerStatuses[0].state.running.startedAt}";
        kubectl
            .run(&format!("get pods --selector app=shop --output {fields}"))
            .await
    }

    async fn query(&self, statement: &str) -> Result<String> {
        let program = self.kubectl.program("exec deployment/shop -- /kotoba query --csv");
        program.arg(statement).run(LIMIT).await
    }

    /// Waits until the application reads and writes again, with the login and the CA that it had.
    async fn continues(&self) -> Result<()> {
        let count = until("answer for the application", LIMIT, || async {
            Ok(Seen::Done(self.query("MATCH (n:Item) RETURN count(n)").await?))
        })
        .await?;
        ensure!(count.contains(&NODES.to_string()), "the application reads {count}");
        self.query("CREATE (:Later)").await?;
        ensure!(
            Self::start_of(&self.kubectl).await? == self.start,
            "the application was restarted"
        );
        Ok(())
    }

    async fn delete(self) -> Result<()> {
        let objects = "deployment/shop kotobauser/shop secret/shop-graph";
        self.kubectl.run(&format!("delete {objects}")).await.map(drop)
    }
}
