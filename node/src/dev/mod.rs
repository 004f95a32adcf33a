//! `kotoba dev`: several members in one process, founded at once, with all that a real cluster has but separate machines.

mod folder;
mod welcome;

use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::Context;
use futures::future::join_all;
use kotoba_proto::v1::CheckHealthResponse;
use tokio::sync::oneshot;
use tokio::time::sleep;

use self::folder::Folder;
use crate::config::{
    AccessSettings, AnonymousRole, BoltSettings, Closing, DEFAULT_BOLT_PORT, DEFAULT_PEER_PORT, ImportSettings,
    ListenSettings, QuerySettings, Settings,
};
use crate::listen::raise_open_files;
use crate::local::founding::found;
use crate::local::login::{Administrator, generate_certificates};
use crate::member::{findings, status};
use crate::run::{Member, ended_by_signal};

/// A kept cluster can stay unhealthy, for example during a restore. It has to run so that it can be repaired.
const HEALTHY_WITHIN: Duration = Duration::from_secs(15);
const LOOK_AGAIN_AFTER: Duration = Duration::from_millis(20);
const IMPORT_DIRECTORY: &str = "./import";
/// Zones of the members in turn.
const ZONES: [&str; 3] = ["zone-a", "zone-b", "zone-c"];

/// The description of a development cluster.
pub struct DevCluster {
    pub members: u8,
    /// The peer address of the first member.
    pub address: SocketAddr,
    pub allowed_origins: Vec<String>,
    pub import: ImportSettings,
    pub queries: QuerySettings,
    /// Without a directory, the data is deleted at the end.
    pub data_dir: Option<PathBuf>,
    pub generates_password: bool,
    pub is_meant_to_be_open: bool,
    pub prints_json: bool,
    pub stops_with_stdin: bool,
}

/// Runs a cluster until it is told to stop.
pub async fn run(cluster: DevCluster) -> anyhow::Result<()> {
    raise_open_files();
    let folder = Folder::open(cluster.data_dir.clone()).await?;
    folder.check_members(cluster.members)?;
    let mut members = Vec::new();
    let serve = async {
        start(&cluster, &folder, &mut members).await?;
        std::future::pending().await
    };
    // The signals are polled first, so that they are handled from the beginning.
    let outcome: anyhow::Result<()> = tokio::select! {
        biased;
        signal = ended_by_signal() => signal.map(drop).map_err(Into::into),
        () = end_of_stdin(), if cluster.stops_with_stdin => Ok(()),
        failure = serve => failure,
    };
    join_all(members.into_iter().map(Member::stop_with_cluster)).await;
    outcome
}

/// Completes when the standard input is closed, which the system does when the program at its other end dies.
async fn end_of_stdin() {
    let (sender, receiver) = oneshot::channel::<()>();
    // The runtime would wait for a blocking task of its own when it shuts down.
    std::thread::spawn(move || {
        let _ = io::copy(&mut io::stdin().lock(), &mut io::sink());
        drop(sender);
    });
    let _ = receiver.await;
}

/// Starts the members, and prints their addresses when they are ready. The caller stops those that were started.
async fn start(cluster: &DevCluster, folder: &Folder, members: &mut Vec<Member>) -> anyhow::Result<()> {
    let begun = Instant::now();
    let requires_login = requires_login(cluster, folder);
    let mut shared = Settings {
        bolt: BoltSettings {
            inside_names: None,
            allowed_origins: Some(cluster.allowed_origins.clone()),
            ..BoltSettings::default()
        },
        import: ImportSettings {
            dir: cluster.import.dir.clone().or(Some(IMPORT_DIRECTORY.to_owned())),
            urls: cluster.import.urls.clone(),
        },
        queries: cluster.queries.clone(),
        access: AccessSettings {
            anonymous: requires_login.then_some(AnonymousRole::None),
            open: Some(cluster.is_meant_to_be_open),
            ..AccessSettings::default()
        },
        ..Settings::default()
    };
    // Members that have had certificates require them from then on.
    if requires_login || folder.has_required_login() {
        shared.tls = generate_certificates(&folder.path, Some(cluster.address.ip()))?;
    }
    for number in 0..cluster.members {
        let mut settings = Settings {
            data_dir: Some(folder.of_member(number)),
            ..settings_of_member(number, cluster.members, cluster.address, shared.clone())
        };
        settings.listen.http_open_to_all = Some(requires_login || cluster.is_meant_to_be_open);
        let kept_address = folder.kept_peer_address(number);
        let chooses_address = kept_address.is_none() && cluster.address.port() == 0 && cluster.members > 1;
        settings.listen.peer = kept_address.or(settings.listen.peer);
        let mut config = settings.into_config()?;
        config.founding.closing = Closing::ByCaller;
        let member = Member::start(config).await?;
        let address = member.process.config.peer_advertise.clone();
        members.push(member);
        if chooses_address {
            folder.keep_peer_address(number, &address)?;
        }
    }
    found(members).await?;
    let first = members.first().context("a cluster has members")?;
    let password = requires_login.then(|| uuid::Uuid::new_v4().simple().to_string());
    if let Some(password) = &password {
        Administrator::of(first)?.set_password(password).await?;
    }
    if let Some(bolt) = first.bolt {
        folder.note_address(&format!("neo4j://{bolt}"))?;
    }
    if cluster.prints_json {
        welcome::print_json(first, folder, password.as_deref())?;
    } else {
        // A program is not made to wait for this, because statements work half a second before the cluster reports its health.
        let health = wait_until_healthy(first).await?;
        welcome::print_text(members, &health, folder, password.as_deref(), begun.elapsed())?;
    }
    Ok(())
}

/// A kept cluster without a login stays open on any address, so that its clients keep working. Its health then says so.
fn requires_login(cluster: &DevCluster, folder: &Folder) -> bool {
    let is_new_and_reachable = folder.kept_members() == 0 && !cluster.address.ip().is_loopback();
    !cluster.is_meant_to_be_open && (cluster.generates_password || folder.has_required_login() || is_new_and_reachable)
}

/// Adds the name, the zone and the addresses of one member to the settings that all members share.
fn settings_of_member(number: u8, count: u8, first: SocketAddr, shared: Settings) -> Settings {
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
        zone: Some(ZONES[usize::from(number) % ZONES.len()].to_owned()),
        node_id: Some(format!("dev-{}", number + 1)),
        listen: ListenSettings {
            bolt: Some(SocketAddr::new(first.ip(), bolt_port).to_string()),
            ..ListenSettings::around(address)
        },
        ..shared
    }
}

/// Returns what `kotoba health` would report, as soon as that is healthy or the time is up.
async fn wait_until_healthy(first: &Member) -> anyhow::Result<CheckHealthResponse> {
    let first = &first.process;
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_ports_follow_the_chosen_address() {
        let first = SocketAddr::from(([127, 0, 0, 1], 8600));
        let second = settings_of_member(1, 3, first, Settings::default())
            .into_config()
            .unwrap();
        let all = [
            second.peer_listen,
            second.http_listen,
            second.bolt_address().unwrap(),
            second.client_listen,
        ];
        assert_eq!(all.map(|address| address.port()), [8601, 8681, 8688, 8701]);
    }
}
