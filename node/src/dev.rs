//! `kotoba dev`: several members in one process, founded at once, with all that a real cluster has but separate machines.

use std::io::Write;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::Context;
use kotoba_proto::v1::CheckHealthResponse;
use kotoba_state::meta::FirstMember;
use tokio::time::sleep;

use crate::config::{
    BoltSettings, DEFAULT_BOLT_PORT, DEFAULT_PEER_PORT, ImportSettings, ListenSettings, QuerySettings, Settings,
};
use crate::listen::raise_open_files;
use crate::member::{FoundError, FoundingRequest, findings, status};
use crate::run::{Member, ended_by_signal};

const READY_WITHIN: Duration = Duration::from_secs(30);
/// A kept cluster can stay unhealthy, for example during a restore. It has to run so that it can be repaired.
const HEALTHY_WITHIN: Duration = Duration::from_secs(15);
const LOOK_AGAIN_AFTER: Duration = Duration::from_millis(20);
const IMPORT_DIRECTORY: &str = "./import";
/// Zones of the members in turn.
const ZONES: [&str; 3] = ["zone-a", "zone-b", "zone-c"];

/// Runs a cluster of `count` members until a signal; the data goes with it unless a directory is named.
pub async fn run(
    count: u8,
    first: SocketAddr,
    allowed_origins: Vec<String>,
    import: ImportSettings,
    queries: QuerySettings,
    kept: Option<PathBuf>,
) -> anyhow::Result<()> {
    raise_open_files();
    let temporary = TemporaryDirectory::unless(kept.is_some())?;
    let data_dir = kept.unwrap_or_else(|| temporary.path.clone());
    let begun = Instant::now();
    let mut members = Vec::new();
    for number in 0..count {
        let settings = Settings {
            bolt: BoltSettings {
                inside_names: None,
                allowed_origins: Some(allowed_origins.clone()),
                ..BoltSettings::default()
            },
            import: ImportSettings {
                dir: import.dir.clone().or(Some(IMPORT_DIRECTORY.to_owned())),
                urls: import.urls.clone(),
            },
            queries: queries.clone(),
            ..settings(number, count, first, &data_dir)
        };
        members.push(Member::start(settings.into_config()?).await?);
    }
    found(&members).await?;
    wait_until_ready(&members).await?;
    let health = wait_until_healthy(&members).await?;
    print_welcome(&members, &health, &data_dir, temporary.made, begun.elapsed())?;
    ended_by_signal().await?;
    for member in members {
        member.stop().await;
    }
    Ok(())
}

fn settings(number: u8, count: u8, first: SocketAddr, data_dir: &Path) -> Settings {
    let distance = if first.port() == 0 { 0 } else { number.into() };
    let address = SocketAddr::new(first.ip(), first.port().saturating_add(distance));
    // The Bolt port is required, because the programs of the manual would otherwise reach another server on that port.
    // The probes of an eighth member have the first one's usual Bolt port, so the system chooses the ports then.
    let bolt_port = if first.port() == 0 || count > 7 {
        0
    } else {
        address.port().saturating_add(DEFAULT_BOLT_PORT - DEFAULT_PEER_PORT)
    };
    Settings {
        data_dir: Some(data_dir.join(format!("member-{}", number + 1))),
        zone: Some(ZONES[usize::from(number) % ZONES.len()].to_owned()),
        node_id: Some(format!("dev-{}", number + 1)),
        listen: ListenSettings {
            bolt: Some(SocketAddr::new(first.ip(), bolt_port).to_string()),
            ..ListenSettings::around(address)
        },
        ..Settings::default()
    }
}

/// Of each cluster its own, so that no client takes a new one for the one before.
fn cluster_id(members: &[Member]) -> String {
    let kept = members.iter().find_map(|member| member.process.assignment());
    match kept {
        Some(assignment) => assignment.cluster_id,
        None => format!("development-{}", uuid::Uuid::new_v4()),
    }
}

/// Given to a cluster that was kept, this changes nothing.
async fn found(members: &[Member]) -> anyhow::Result<()> {
    let first = &members.first().context("a cluster has members")?.process;
    let request = FoundingRequest {
        cluster_id: cluster_id(members),
        members: members.iter().map(first_member).collect(),
        replication_factor: 0,
        partition_count: 0,
    };
    loop {
        match first.found(request.clone()).await {
            Ok(_) => return Ok(()),
            Err(FoundError::Pending) => {}
            Err(error) => return Err(error.into()),
        }
    }
}

fn first_member(member: &Member) -> FirstMember {
    let config = &member.process.config;
    FirstMember {
        peer_address: config.peer_advertise.clone(),
        client_address: config.client_advertise.clone(),
        zone: config.zone.clone(),
        disk_id: member.process.disk_id(),
        name: config.name.clone(),
        meta_voter: false,
    }
}

async fn wait_until_ready(members: &[Member]) -> anyhow::Result<()> {
    let deadline = Instant::now() + READY_WITHIN;
    for member in members {
        while let Err(missing) = member.process.ready() {
            anyhow::ensure!(
                Instant::now() < deadline,
                "{} is not ready after {READY_WITHIN:?}: {missing}; was the data directory created with another \
                 number of members?",
                member.process.config.name
            );
            sleep(LOOK_AGAIN_AFTER).await;
        }
    }
    Ok(())
}

/// Returns what `kotoba health` would report, as soon as that is healthy or the time is up.
async fn wait_until_healthy(members: &[Member]) -> anyhow::Result<CheckHealthResponse> {
    let first = &members.first().context("a cluster has members")?.process;
    let running = first.running().context("the first member has stopped")?;
    let deadline = Instant::now() + HEALTHY_WITHIN;
    loop {
        let health = findings::check(&status::gather(&running).await, first).await;
        if health.is_healthy || Instant::now() >= deadline {
            return Ok(health);
        }
        sleep(LOOK_AGAIN_AFTER).await;
    }
}

fn print_welcome(
    members: &[Member],
    health: &CheckHealthResponse,
    data_dir: &Path,
    is_temporary: bool,
    took: Duration,
) -> std::io::Result<()> {
    let mut out = std::io::stdout().lock();
    let state = if health.is_healthy {
        "ready"
    } else {
        "running but not healthy"
    };
    writeln!(
        out,
        "KotobaDB with {} members is {state} after {:.1} s; data in {}",
        members.len(),
        took.as_secs_f64(),
        data_dir.display()
    )?;
    if !health.is_healthy {
        for finding in &health.findings {
            writeln!(out, "  - {finding}")?;
        }
    }
    for member in members {
        let config = &member.process.config;
        let bolt = member
            .bolt
            .map(|address| format!("  bolt://{address}"))
            .unwrap_or_default();
        writeln!(
            out,
            "  {}  clients {}{bolt}  metrics http://{}/metrics  {}",
            config.name, config.client_advertise, config.http_listen, config.zone
        )?;
    }
    let (first, config) = (&members[0], &members[0].process.config);
    let (cluster, bolt) = match (
        config.peer_listen == SocketAddr::from(([127, 0, 0, 1], DEFAULT_PEER_PORT)),
        first.bolt,
    ) {
        (true, bolt) if bolt.is_none_or(|bolt| bolt.port() == DEFAULT_BOLT_PORT) => Default::default(),
        (_, bolt) => (
            format!(" -c {}", config.client_advertise),
            bolt.map(|address| format!(" --bolt {address}")).unwrap_or_default(),
        ),
    };
    if is_temporary {
        writeln!(
            out,
            "\nThe data is temporary: Ctrl-C stops the cluster and deletes it. Start with --keep to keep it."
        )?;
    } else {
        writeln!(out, "\nCtrl-C stops the cluster, and keeps its data.")?;
    }
    writeln!(out, "\nTry, in another terminal:")?;
    writeln!(out, "  kotoba shell{bolt}")?;
    writeln!(
        out,
        "  kotoba query{cluster} \"CREATE (p:Person {{name: 'Ada'}}) RETURN p\""
    )?;
    writeln!(out, "  kotoba status{cluster}")?;
    writeln!(out, "\nOpen in a browser: http://{}", config.http_listen)?;
    out.flush()
}

/// A directory that is removed with everything in it.
struct TemporaryDirectory {
    path: PathBuf,
    made: bool,
}

impl TemporaryDirectory {
    fn unless(kept: bool) -> std::io::Result<Self> {
        let path = std::env::temp_dir().join(format!("kotoba-dev-{}", uuid::Uuid::new_v4()));
        if !kept {
            std::fs::create_dir_all(&path)?;
        }
        Ok(TemporaryDirectory { path, made: !kept })
    }
}

impl Drop for TemporaryDirectory {
    fn drop(&mut self) {
        if self.made {
            // What cannot be removed is the system's temporary folder's to clean.
            let _ = std::fs::remove_dir_all(&self.path);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_ports_follow_the_chosen_address() {
        let first = SocketAddr::from(([127, 0, 0, 1], 8600));
        let second = settings(1, 3, first, Path::new("data")).into_config().unwrap();
        let all = [
            second.peer_listen,
            second.http_listen,
            second.bolt_address().unwrap(),
            second.client_listen,
        ];
        assert_eq!(all.map(|address| address.port()), [8601, 8681, 8688, 8701]);
    }
}
