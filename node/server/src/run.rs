//! A process from its start to its end: open the disk and the ports, serve, find the cluster, stop in reverse.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use kotoba_raft::Groups;
use tokio::net::TcpListener;
use tokio::signal::unix::{SignalKind, signal};
use tokio::task::JoinSet;
use tracing::{error, info, warn};

use crate::access::Authorizer;
use crate::config::{BoltListen, Config};
use crate::discovery;
use crate::listen::{Ports, open_bolt, raise_open_files, serve_http};
use crate::member::Process;
use crate::metrics::Metrics;
use crate::services::{DRIVERS_END_WITHIN, Web, serve_clients, serve_peers};

/// Leaders get this long to hand over; those that have not by then are missed for an election's time.
const HAND_OVER_WITHIN: Duration = Duration::from_secs(2);
/// Requests under way get this long to end before the connections are closed.
const SHUTDOWN_WITHIN: Duration = Duration::from_secs(2);
/// A stop leaves out the last checkpoints if a sync has hung for this long. The log has all that was acknowledged.
const HUNG_AFTER: Duration = Duration::from_secs(5);
const LOOK_AT_DISK_EVERY: Duration = Duration::from_millis(250);
/// A pod's address disappears with its process. A driver that dials it then waits for a timeout, while a refusal sends it on at once.
const REFUSE_DRIVERS_FOR: Duration = Duration::from_secs(10);

/// Runs one member until a signal, or until its disk fails.
pub async fn serve(config: Config) -> anyhow::Result<()> {
    raise_open_files();
    let member = Member::start(config).await?;
    let process = member.process.clone();
    if process.assignment().is_none() && !process.discovers_its_cluster() {
        info!(
            "this member has an empty disk and waits for a cluster; it never founds one by itself. On Kubernetes the operator \
             gives it one. By hand, found one with `kotoba bootstrap {}`, or start it with --bootstrap or --peers; to try things, run `kotoba dev`",
            process.config.peer_advertise
        );
    }
    tokio::select! {
        signal = ended_by_signal() => info!(signal = signal?, "stopping"),
        () = process.cancel.cancelled() => {},
    }
    member.stop().await;
    match process.fatal() {
        Some(reason) => Err(anyhow::anyhow!(reason)),
        None => Ok(()),
    }
}

/// Servers, each until it is cancelled.
type Servers = JoinSet<anyhow::Result<()>>;

/// A process with its ports, serving.
pub struct Member {
    pub process: Arc<Process>,
    /// Where it serves Bolt, if it does.
    pub bolt: Option<SocketAddr>,
    for_clients: Servers,
    for_drivers: Servers,
    for_others: Servers,
}

impl Member {
    /// Opens the ports and the disk, then serves; an empty disk waits to be told its cluster.
    pub async fn start(config: Config) -> anyhow::Result<Self> {
        let ports = Ports::open(config.peer_listen, config.client_listen, config.http_listen)?;
        let config = config.on(&ports)?;
        Self::start_on(ports, config).await
    }

    /// As [`Member::start`], on ports that are open already.
    pub fn start_on(ports: Ports, config: Config) -> BoxFuture<'static, anyhow::Result<Self>> {
        Box::pin(async move {
            let is_required = config.bolt_listen != BoltListen::Beside;
            let bolt_port = config
                .bolt_address()
                .map_or(Ok(None), |address| open_bolt(address, is_required))?;
            let bolt = bolt_port.as_ref().map(TcpListener::local_addr).transpose()?;
            // The member announces the port that it has opened, which the system may have chosen or refused.
            let bolt_listen = bolt.map_or(BoltListen::Off, BoltListen::At);
            let process = Process::open(Config { bolt_listen, ..config })?;
            let metrics = Arc::new(Metrics::new(process.clone()));
            let cancel = process.cancel.clone();
            let (mut for_clients, mut for_others) = (Servers::new(), Servers::new());
            let authorizer = Authorizer::new(process.clone(), metrics.client_connections.max());
            let audit_writer = process.audit.clone().write_lines(process.cancel.clone());
            for_others.spawn(audit_writer.map(Ok));
            for_others.spawn(metrics.clone().record_history().map(Ok));
            if process.config.security.tls_dir.is_some() {
                let reloads = cancel
                    .clone()
                    .run_until_cancelled_owned(process.clone().reload_certificates());
                for_others.spawn(reloads.map(|_| Ok(())));
            }
            for_others.spawn(serve_peers(ports.peer, authorizer.clone(), cancel.clone()));
            // A member that starts at the same time has to be able to ask this one.
            discovery::check_cluster(&process).await?;
            for_clients.spawn(serve_clients(
                ports.client,
                authorizer.clone(),
                metrics.clone(),
                process.clients_cancel.clone(),
            ));
            let (web, drivers) = Web::new(authorizer, metrics, bolt_port);
            let mut for_drivers = Servers::new();
            for_drivers.spawn(drivers);
            for_others.spawn(serve_http(
                ports.http,
                process.certificates.clone(),
                web.routes(),
                cancel.clone(),
            ));
            process.start_if_assigned().await?;
            if process.discovers_its_cluster() {
                tokio::spawn(cancel.run_until_cancelled_owned(discovery::find_cluster(process.clone())));
            }
            Ok(Member {
                process,
                bolt,
                for_clients,
                for_drivers,
                for_others,
            })
        })
    }

    /// Hands over what is led here, answers the clients, stops the other servers, then the groups with a last checkpoint of each.
    pub async fn stop(self) {
        if let Some(running) = self.process.running() {
            running.transfer_leadership(HAND_OVER_WITHIN).await;
        }
        self.stop_with_cluster().await;
    }

    /// Stops like [`Member::stop`], but hands nothing over. This is for a member whose whole cluster stops.
    pub async fn stop_with_cluster(mut self) {
        // What they asked for may wait for what members send.
        self.process.clients_cancelled_at.get_or_init(tokio::time::Instant::now);
        self.process.clients_cancel.cancel();
        tokio::join!(
            end(&mut self.for_clients, SHUTDOWN_WITHIN),
            end(&mut self.for_drivers, DRIVERS_END_WITHIN + SHUTDOWN_WITHIN)
        );
        self.process.cancel.cancel();
        if let Some(running) = self.process.started() {
            running.groups.end_lanes().await;
        }
        end(&mut self.for_others, SHUTDOWN_WITHIN).await;
        if let Some(running) = self.process.started() {
            for (_, local) in running.partitions.all() {
                local.leader.stop();
            }
            tokio::select! {
                () = running.groups.shutdown() => {}
                () = disk_hangs(&running.groups) => warn!("the disk hangs, so the stores are not closed"),
            }
        }
        if self.process.has_inside_drivers.load(Ordering::Relaxed) {
            info!("connections are refused until the drivers' routing tables have expired");
            tokio::time::sleep(REFUSE_DRIVERS_FOR).await;
        }
        info!("stopped");
    }
}

async fn disk_hangs(groups: &Groups) {
    while groups.log_busy_for() < HUNG_AFTER {
        tokio::time::sleep(LOOK_AT_DISK_EVERY).await;
    }
}

/// Waits for the requests that cancelled servers have under way.
async fn end(servers: &mut Servers, within: Duration) {
    let ended = async {
        while let Some(ended) = servers.join_next().await {
            if let Ok(Err(error)) = ended {
                error!(error = %error, "a server ended with an error");
            }
        }
    };
    if tokio::time::timeout(within, ended).await.is_err() {
        info!("requests that did not end in time are cut off");
        servers.abort_all();
    }
}

/// Waits for SIGTERM or SIGINT and names it.
pub async fn ended_by_signal() -> std::io::Result<&'static str> {
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    tokio::select! {
        _ = terminate.recv() => Ok("SIGTERM"),
        _ = interrupt.recv() => Ok("SIGINT"),
    }
}
