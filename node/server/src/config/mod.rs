//! All settings of a member: defaults, file, environment and flags, in that order of growing strength.
//!
//! `Settings` is what is typed, in the file and as flags (every key optional, unknown keys refused); `Config` is what the
//! process uses.

mod check;
mod file;
mod memory;
mod origin;
mod place;
mod security;
pub mod table;

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

pub use check::Impossible;
pub use file::{
    AdvertiseSettings, BoltSettings, ImportSettings, ListenSettings, LogFormat, LogSettings, MembershipSettings,
    QuerySettings, Settings, StorageSettings,
};
pub use kotoba_cluster::catalogue::membership::MembershipConfig;
use kotoba_gateway::QueryLimits;
use kotoba_import::Sources;
use kotoba_transaction::clock::WallClock;
pub use place::{Place, SettingsError, into_config};
pub use security::{AccessSettings, AnonymousRole, Audited, SecurityConfig, TlsSettings};

use crate::disk_space::Volume;
use crate::listen::Ports;

/// Where peers speak to this member.
pub const DEFAULT_PEER_PORT: u16 = 7600;
/// Where clients speak to this member.
pub const DEFAULT_CLIENT_PORT: u16 = 7700;
/// Where Neo4j's drivers connect.
pub const DEFAULT_BOLT_PORT: u16 = 7687;
/// Ten thousand clients, and room for those that come and go.
pub const DEFAULT_MAX_CONNECTIONS: usize = 16_384;
/// Probes and metrics.
pub const DEFAULT_HTTP_PORT: u16 = 7680;

/// Longer than a network volume takes to fail over, which a restart would not shorten.
const DEFAULT_STALL_TIMEOUT: Duration = Duration::from_secs(120);

/// The settings a member runs with; nothing is optional any more.
#[derive(Clone)]
pub struct Config {
    pub data_dir: PathBuf,
    pub peer_listen: SocketAddr,
    pub client_listen: SocketAddr,
    pub http_listen: SocketAddr,
    pub bolt_listen: BoltListen,
    /// Else the HTTP port serves the graph to loopback alone.
    pub http_open_to_all: bool,
    /// As browsers write them: in lower case, and without a default port.
    pub allowed_origins: Vec<String>,
    /// Host names whose clients can also reach the members directly.
    pub inside_names: Vec<String>,
    /// The time after which drivers give up a silent connection; none: it follows from the cluster.
    pub receive_timeout: Option<Duration>,
    /// Connections of clients; more are refused.
    pub max_connections: usize,
    /// host:port that other members reach; kept in the catalogue, so a name is better than an IP.
    pub peer_advertise: String,
    /// host:port that clients reach.
    pub client_advertise: String,
    pub zone: String,
    /// This is empty if none was named.
    pub region: String,
    pub is_read_replica: bool,
    /// A label for people, from `--node-id`; never an id.
    pub name: String,
    /// Peer addresses of a hand-made cluster (this member's own may be among them); empty under an operator.
    pub peers: Vec<String>,
    pub security: SecurityConfig,
    pub founding: Founding,
    pub membership: MembershipConfig,
    pub timing: Timing,
    /// Tests set this to let a split take one step for each permit.
    pub split_steps: Option<Arc<tokio::sync::Semaphore>>,
    /// The highest format level that the member offers. Tests lower it to begin with the formats of a release.
    pub highest_level: u32,
    pub history_retention: Duration,
    pub integrity: IntegrityConfig,
    /// What is kept free on the data directory's file system; less where that is small.
    pub reserve_bytes: u64,
    /// The file system, or what stands for it in tests.
    pub volume: Arc<dyn Volume>,
    /// The memory that the caches leave.
    pub working_memory_bytes: usize,
    /// The memory for the graph algorithms.
    pub algorithm_memory_bytes: usize,
    /// Whether that was set, instead of following the member's memory.
    pub is_algorithm_memory_fixed: bool,
    /// That the process may use; counted as two at least, so that one slow read holds up no other.
    pub processors: usize,
    /// What one query may take.
    pub queries: QueryLimits,
    /// What `LOAD CSV` may read.
    pub sources: Sources,
    /// Intervals and bounds of consensus and of the stores.
    pub raft: kotoba_raft::Settings,
    pub log: LogConfig,
    /// The process ends if a sync of its log has hung for this long; none: never.
    pub stall_timeout: Option<Duration>,
    /// The time of day; tests set it.
    pub clock: Arc<dyn WallClock>,
    /// Cuts links between members, in tests.
    pub link_filter: Option<Arc<dyn kotoba_raft::LinkFilter>>,
}

/// Where the Bolt port is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BoltListen {
    /// Beside a usual client port. Elsewhere it could take a port that a set-up from before Bolt has given to another member.
    Beside,
    At(SocketAddr),
    Off,
}

impl Config {
    /// Returns the zone as the catalogue stores it, which is `REGION/ZONE` for a member with a region.
    pub fn full_zone(&self) -> String {
        match self.region.is_empty() {
            true => self.zone.clone(),
            false => format!("{}/{}", self.region, self.zone),
        }
    }

    /// Returns whether other machines can reach a port that gives access to the graph.
    pub fn is_reachable(&self) -> bool {
        let http = self.http_open_to_all.then_some(self.http_listen);
        let ports = [
            Some(self.peer_listen),
            Some(self.client_listen),
            self.bolt_address(),
            http,
        ];
        ports.into_iter().flatten().any(|address| !address.ip().is_loopback())
    }

    pub fn bolt_address(&self) -> Option<SocketAddr> {
        let client = self.client_listen;
        // Below those lie the ports of the same members' probes.
        let usual = DEFAULT_CLIENT_PORT..DEFAULT_CLIENT_PORT + (DEFAULT_BOLT_PORT - DEFAULT_HTTP_PORT);
        match self.bolt_listen {
            BoltListen::Beside if usual.contains(&client.port()) => Some(SocketAddr::new(
                client.ip(),
                client.port() - DEFAULT_CLIENT_PORT + DEFAULT_BOLT_PORT,
            )),
            BoltListen::At(address) => Some(address),
            BoltListen::Beside | BoltListen::Off => None,
        }
    }

    /// Derives the HTTP address of a member that has announced none, if this member's lies at the default distance from its client port.
    pub fn http_address_of(&self, client_address: &str) -> Option<String> {
        let beside = |address: &str| {
            let (host, port) = address.rsplit_once(':')?;
            let port = port.parse::<u16>().ok()?;
            Some((
                host.to_owned(),
                port.checked_sub(DEFAULT_CLIENT_PORT - DEFAULT_HTTP_PORT)?,
            ))
        };
        let ((host, port), (_, own)) = (beside(client_address)?, beside(&self.client_advertise)?);
        (own == self.http_listen.port()).then(|| format!("{host}:{port}"))
    }

    /// As it would be typed; what only tests set is left out.
    fn into_settings(self) -> Settings {
        let millis = |duration: Duration| u64::try_from(duration.as_millis()).ok();
        let mebibytes = |bytes: usize| u64::try_from(bytes >> 20).ok();
        let bolt = self
            .bolt_address()
            .map_or("off".to_owned(), |address| address.to_string());
        let (tls, access) = self.security.into_settings();
        Settings {
            tls,
            access,
            data_dir: Some(self.data_dir),
            zone: Some(self.zone),
            region: Some(self.region),
            read_replica: Some(self.is_read_replica),
            node_id: Some(self.name),
            peers: Some(self.peers),
            request_timeout_ms: millis(self.timing.request_timeout),
            memory_mib: Some(0),
            listen: ListenSettings {
                peer: Some(self.peer_listen.to_string()),
                client: Some(self.client_listen.to_string()),
                http: Some(self.http_listen.to_string()),
                bolt: Some(bolt),
                // The addresses above say it.
                dual_stack: Some(false),
                http_open_to_all: Some(self.http_open_to_all),
                max_connections: u64::try_from(self.max_connections).ok(),
            },
            advertise: AdvertiseSettings {
                peer: Some(self.peer_advertise),
                client: Some(self.client_advertise),
            },
            bolt: BoltSettings {
                allowed_origins: Some(self.allowed_origins),
                inside_names: Some(self.inside_names),
                receive_timeout_s: Some(self.receive_timeout.map_or(0, |timeout| timeout.as_secs())),
            },
            membership: MembershipSettings {
                heartbeat_interval_ms: millis(self.membership.heartbeat_interval),
                failure_detection_interval_ms: millis(self.membership.failure_detection_interval),
                max_missed_heartbeats: Some(self.membership.max_missed_heartbeats),
                failure_timeout_ms: millis(self.membership.failure_timeout),
                replacement_after_s: Some(self.membership.replacement_after.map_or(0, |after| after.as_secs())),
                merge_after_s: Some(self.membership.merge_after.map_or(0, |after| after.as_secs())),
                balance_leaders: Some(self.membership.balance_leaders),
                leaders: Some(match self.membership.gather_leaders {
                    None => file::LeaderPlacement::Unchanged,
                    Some(true) => file::LeaderPlacement::Gathered,
                    Some(false) => file::LeaderPlacement::Spread,
                }),
                upgrade_window_s: Some(self.membership.upgrade_window.map_or(0, |window| window.as_secs())),
            },
            storage: StorageSettings {
                state_cache_mib: mebibytes(self.raft.state_cache_bytes),
                log_cache_mib: mebibytes(self.raft.log_cache_bytes),
                snapshot_mib_per_s: Some(self.raft.snapshot_bytes_per_s >> 20),
                history_retention_s: Some(self.history_retention.as_secs()),
                digest_interval_s: Some(self.integrity.digest_interval.as_secs()),
                scrub_interval_s: Some(self.integrity.scrub_interval.map_or(0, |interval| interval.as_secs())),
                scrub_mib_per_s: Some(self.integrity.scrub_bytes_per_s.map_or(0, |rate| rate >> 20)),
                reserve_mib: Some(self.reserve_bytes >> 20),
                stall_timeout_s: Some(self.stall_timeout.map_or(0, |timeout| timeout.as_secs())),
            },
            queries: QuerySettings {
                max_rows: Some(self.queries.max_rows),
                disabled_rules: Some(self.queries.rules.disabled().join(",")),
                default_language: Some(self.queries.default_language.number()),
                default_placement: Some(self.queries.default_placement.to_string()),
                neo4j_version: Some(self.queries.neo4j_version.setting().to_owned()),
                slow_ms: millis(self.queries.slow.unwrap_or_default()),
                memory_mib: if self.queries.is_memory_fixed {
                    mebibytes(self.queries.memory_bytes)
                } else {
                    Some(0)
                },
                lease_reads: Some(self.raft.lease_reads),
                remote_cache: Some(self.queries.remote_cache),
            },
            algorithms: file::AlgorithmSettings {
                memory_mib: if self.is_algorithm_memory_fixed {
                    mebibytes(self.algorithm_memory_bytes)
                } else {
                    Some(0)
                },
            },
            import: ImportSettings {
                dir: Some(
                    self.sources
                        .directory()
                        .map(|path| path.display().to_string())
                        .unwrap_or_default(),
                ),
                urls: Some(self.sources.prefixes()),
            },
            log: LogSettings {
                filter: Some(self.log.filter),
                format: Some(self.log.format),
            },
        }
    }
}

impl std::fmt::Debug for Config {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Config")
            .field("name", &self.name)
            .field("data_dir", &self.data_dir)
            .field("peer_advertise", &self.peer_advertise)
            .field("client_advertise", &self.client_advertise)
            .finish_non_exhaustive()
    }
}

/// What a member logs, and how.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogConfig {
    /// A tracing filter.
    pub filter: String,
    pub format: LogFormat,
}

impl Default for LogConfig {
    fn default() -> Self {
        LogConfig {
            filter: "info,openraft=error".to_owned(),
            format: LogFormat::Text,
        }
    }
}

/// With what a process with an empty disk founds its cluster, where no operator tells it; zeros stand for defaults.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Founding {
    pub replication_factor: u32,
    pub partition_count: u32,
    /// Founds a cluster of its own where it has no peers, instead of waiting to be told.
    pub alone: bool,
    pub closing: Closing,
}

/// The condition under which a founding closes the new cluster, unless the setting `access.open` forbids that.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Closing {
    #[default]
    IfReachable,
    Always,
    /// The program that runs the members closes them by their settings, and creates the first user itself.
    ByCaller,
}

impl Config {
    /// The same with the ports that the system gave where port 0 was asked for.
    pub(crate) fn on(self, ports: &Ports) -> std::io::Result<Self> {
        let client_listen = ports.client.local_addr()?;
        let peer_listen = ports.peer.local_addr()?;
        let advertise = |advertise: String, was: SocketAddr, is: SocketAddr| match was == is {
            true => advertise,
            false => with_port(&advertise, is.port()),
        };
        Ok(Config {
            http_listen: ports.http.local_addr()?,
            peer_advertise: advertise(self.peer_advertise, self.peer_listen, peer_listen),
            client_advertise: advertise(self.client_advertise, self.client_listen, client_listen),
            peer_listen,
            client_listen,
            ..self
        })
    }
}

/// `host:0` with the port that it stands for; a port that was advertised on purpose stays.
fn with_port(advertise: &str, port: u16) -> String {
    match advertise.strip_suffix(":0") {
        Some(host) => format!("{host}:{port}"),
        None => advertise.to_owned(),
    }
}

/// How replicas are checked against each other, and against what they wrote.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IntegrityConfig {
    /// The least time between two digests of a partition that are compared; where nothing changes none is written.
    pub digest_interval: Duration,
    /// In this time every replica here is read whole once; none: never.
    pub scrub_interval: Option<Duration>,
    /// Bytes read in a second for that. Without it, the scrub chooses its pace.
    pub scrub_bytes_per_s: Option<u64>,
}

impl Default for IntegrityConfig {
    fn default() -> Self {
        IntegrityConfig {
            digest_interval: Duration::from_secs(60),
            scrub_interval: Some(Duration::from_secs(24 * 60 * 60)),
            scrub_bytes_per_s: None,
        }
    }
}

/// Intervals of the member's own loops; tests shorten them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Timing {
    /// One pass of the meta leader's driver.
    pub driver_interval: Duration,
    /// The longest a request may take inside the cluster.
    pub request_timeout: Duration,
    /// One call from member to member.
    pub peer_call_timeout: Duration,
}

impl Default for Timing {
    fn default() -> Self {
        Timing {
            driver_interval: Duration::from_millis(500),
            request_timeout: Duration::from_secs(30),
            peer_call_timeout: Duration::from_secs(5),
        }
    }
}
