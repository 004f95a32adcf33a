//! The settings as typed: in the file (TOML), in the environment, as flags. One struct is all three, so none can lack a setting.
//!
//! The key in the file is the argument's id, and the comment on a field is its meaning everywhere: in `--help`, in
//! `kotoba config`, in docs/settings.md.

use std::net::SocketAddr;
use std::path::PathBuf;

use clap::Args;
use serde::{Deserialize, Serialize};

use super::{AccessSettings, DEFAULT_CLIENT_PORT, DEFAULT_HTTP_PORT, DEFAULT_PEER_PORT, TlsSettings};

/// All settings of a member; what is absent has its default.
#[derive(Clone, Debug, Default, PartialEq, Args, Deserialize, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct Settings {
    /// Directory in which this member stores its data. Only one process can use a directory at a time
    #[arg(long, value_name = "DIR", env = "KOTOBA_DATA_DIR")]
    pub data_dir: Option<PathBuf>,
    /// Failure zone of this member. The replicas of a partition are placed in different zones if possible
    #[arg(long, value_name = "ZONE", env = "KOTOBA_ZONE")]
    pub zone: Option<String>,
    /// Region of this member. A region is a group of zones that are a few milliseconds apart
    #[arg(long, value_name = "REGION", env = "KOTOBA_REGION")]
    pub region: Option<String>,
    /// Run as a read replica, which holds a copy of the whole graph and never votes. A data directory keeps the purpose
    /// with which it joined its cluster
    #[arg(long, value_name = "BOOL", env = "KOTOBA_READ_REPLICA", num_args = 0..=1, default_missing_value = "true")]
    pub read_replica: Option<bool>,
    /// Display name of this member. It is not the member id, which the cluster assigns
    #[arg(long, value_name = "NAME", env = "KOTOBA_NODE_ID")]
    pub node_id: Option<String>,
    /// Peer addresses (--address) of all members of a cluster that runs without the operator. The list may include this
    /// member's own address. Leave it empty under the operator
    #[arg(long, value_name = "HOST:PORT", env = "KOTOBA_PEERS", value_delimiter = ',')]
    pub peers: Option<Vec<String>>,
    /// Maximum duration of a client's request, in milliseconds
    #[arg(long, value_name = "MS", env = "KOTOBA_REQUEST_TIMEOUT_MS")]
    pub request_timeout_ms: Option<u64>,
    /// Memory for caches and requests, in MiB. 0 means three quarters of the container's memory limit, or 2048 if there
    /// is no limit
    #[arg(long, value_name = "MIB", env = "KOTOBA_MEMORY_MIB")]
    pub memory_mib: Option<u64>,
    #[command(flatten)]
    pub listen: ListenSettings,
    #[command(flatten)]
    pub advertise: AdvertiseSettings,
    #[command(flatten)]
    pub bolt: BoltSettings,
    #[command(flatten)]
    pub tls: TlsSettings,
    #[command(flatten)]
    pub access: AccessSettings,
    #[command(flatten)]
    pub membership: MembershipSettings,
    #[command(flatten)]
    pub storage: StorageSettings,
    #[command(flatten)]
    pub queries: QuerySettings,
    #[command(flatten)]
    pub algorithms: AlgorithmSettings,
    #[command(flatten)]
    pub import: ImportSettings,
    #[command(flatten)]
    pub log: LogSettings,
}

#[derive(Clone, Debug, Default, PartialEq, Args, Deserialize, Serialize)]
#[command(next_help_heading = "Addresses")]
#[serde(deny_unknown_fields, default)]
pub struct ListenSettings {
    /// Address on which this member listens for other members
    #[arg(
        id = "listen.peer",
        long = "peer-listen",
        value_name = "IP:PORT",
        env = "KOTOBA_PEER_LISTEN"
    )]
    pub peer: Option<String>,
    /// Address on which this member listens for gRPC clients, such as the `kotoba` command
    #[arg(
        id = "listen.client",
        long = "client-listen",
        value_name = "IP:PORT",
        env = "KOTOBA_CLIENT_LISTEN"
    )]
    pub client: Option<String>,
    /// Address on which this member listens for Bolt (Neo4j drivers), or "off". If it is unset and the client port is
    /// 7700 to 7706, Bolt uses the client port minus 13, provided that this port is free
    #[arg(
        id = "listen.bolt",
        long = "bolt-listen",
        value_name = "IP:PORT",
        env = "KOTOBA_BOLT_LISTEN"
    )]
    pub bolt: Option<String>,
    /// Address of the HTTP port, which serves probes and metrics. For clients on loopback it also serves the console,
    /// Bolt over WebSocket and the Query API
    #[arg(
        id = "listen.http",
        long = "http-listen",
        value_name = "IP:PORT",
        env = "KOTOBA_HTTP_LISTEN"
    )]
    pub http: Option<String>,
    /// Also accept IPv6 connections on ports that listen on 0.0.0.0, if the machine has IPv6
    #[arg(
        id = "listen.dual_stack",
        long = "dual-stack",
        value_name = "BOOL",
        env = "KOTOBA_DUAL_STACK"
    )]
    pub dual_stack: Option<bool>,
    /// Serve the console, Bolt over WebSocket and the Query API to clients at any address, not only on loopback
    #[arg(
        id = "listen.http_open_to_all",
        long = "http-open-to-all",
        value_name = "BOOL",
        env = "KOTOBA_HTTP_OPEN_TO_ALL"
    )]
    pub http_open_to_all: Option<bool>,
    /// Maximum number of open client connections. Further connections receive an error and are closed
    #[arg(
        id = "listen.max_connections",
        long = "max-connections",
        value_name = "NUMBER",
        env = "KOTOBA_MAX_CONNECTIONS"
    )]
    pub max_connections: Option<u64>,
}

impl ListenSettings {
    /// Refuses an address that leaves no room above it for the ports of so many members.
    pub fn check_room(address: SocketAddr, members: u8) -> Result<(), String> {
        let highest = u16::MAX - (DEFAULT_CLIENT_PORT - DEFAULT_PEER_PORT) - u16::from(members.saturating_sub(1));
        match address.port() <= highest {
            true => Ok(()),
            false => Err(format!(
                "{address} is too high: the port for clients is 100 above it; choose a port up to {highest}"
            )),
        }
    }

    /// All ports by one address: members at its port, probes and clients as far above it as the default ports lie apart.
    pub fn around(address: SocketAddr) -> Self {
        let above = |offset: u16| {
            let port = match address.port() {
                // Each any that is free.
                0 => 0,
                port => port.saturating_add(offset),
            };
            Some(SocketAddr::new(address.ip(), port).to_string())
        };
        ListenSettings {
            peer: above(0),
            client: above(DEFAULT_CLIENT_PORT - DEFAULT_PEER_PORT),
            http: above(DEFAULT_HTTP_PORT - DEFAULT_PEER_PORT),
            ..ListenSettings::default()
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Args, Deserialize, Serialize)]
#[command(next_help_heading = "Addresses")]
#[serde(deny_unknown_fields, default)]
pub struct AdvertiseSettings {
    /// Address that other members use to reach this member. It defaults to the listen address, and must be set if that
    /// is 0.0.0.0
    #[arg(
        id = "advertise.peer",
        long = "peer-advertise",
        value_name = "HOST:PORT",
        env = "KOTOBA_PEER_ADVERTISE"
    )]
    pub peer: Option<String>,
    /// Address that clients use to reach this member. It defaults to the listen address, and must be set if that is
    /// 0.0.0.0
    #[arg(
        id = "advertise.client",
        long = "client-advertise",
        value_name = "HOST:PORT",
        env = "KOTOBA_CLIENT_ADVERTISE"
    )]
    pub client: Option<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Args, Deserialize, Serialize)]
#[command(next_help_heading = "Addresses")]
#[serde(deny_unknown_fields, default)]
pub struct BoltSettings {
    /// Origins of web pages, other than the console, that may use Bolt over WebSocket and the Query API, for example
    /// https://app.example.com
    #[arg(
        id = "bolt.allowed_origins",
        long = "allowed-origins",
        value_name = "ORIGIN",
        env = "KOTOBA_ALLOWED_ORIGINS",
        value_delimiter = ','
    )]
    pub allowed_origins: Option<Vec<String>>,
    /// Host names of a Service or load balancer whose clients can also reach the members directly. A driver that dials
    /// one of them is sent the addresses of the members
    #[arg(
        id = "bolt.inside_names",
        long = "inside-names",
        value_name = "HOST",
        env = "KOTOBA_INSIDE_NAMES",
        value_delimiter = ','
    )]
    pub inside_names: Option<Vec<String>>,
    /// Time after which a driver gives up a member that has fallen silent, in seconds. Some drivers also need to send
    /// each message within it. 0 means 120, except that Python's driver gets 6 from three or more members, and 10 with
    /// regions. Other drivers can apply a transaction twice if this time passes during its commit
    #[arg(
        id = "bolt.receive_timeout_s",
        long = "receive-timeout-s",
        value_name = "SECONDS",
        env = "KOTOBA_RECEIVE_TIMEOUT_S"
    )]
    pub receive_timeout_s: Option<u64>,
}

#[derive(Clone, Debug, Default, PartialEq, Args, Deserialize, Serialize)]
#[command(next_help_heading = "Membership")]
#[serde(deny_unknown_fields, default)]
pub struct MembershipSettings {
    /// Length of one heartbeat interval for failure detection, in milliseconds
    #[arg(
        id = "membership.heartbeat_interval_ms",
        long = "heartbeat-interval-ms",
        value_name = "MS",
        env = "KOTOBA_HEARTBEAT_INTERVAL_MS"
    )]
    pub heartbeat_interval_ms: Option<u64>,
    /// How often the leader of the meta group checks for members that have stopped answering, in milliseconds
    #[arg(
        id = "membership.failure_detection_interval_ms",
        long = "failure-detection-interval-ms",
        value_name = "MS",
        env = "KOTOBA_FAILURE_DETECTION_INTERVAL_MS"
    )]
    pub failure_detection_interval_ms: Option<u64>,
    /// Number of heartbeat intervals without an answer after which a member is marked as suspected
    #[arg(
        id = "membership.max_missed_heartbeats",
        long = "max-missed-heartbeats",
        value_name = "COUNT",
        env = "KOTOBA_MAX_MISSED_HEARTBEATS"
    )]
    pub max_missed_heartbeats: Option<u32>,
    /// Time without an answer after which a member is marked as failed, in milliseconds
    #[arg(
        id = "membership.failure_timeout_ms",
        long = "failure-timeout-ms",
        value_name = "MS",
        env = "KOTOBA_FAILURE_TIMEOUT_MS"
    )]
    pub failure_timeout_ms: Option<u64>,
    /// Time after which the replicas of a failed member are rebuilt on other members, if enough members remain, in
    /// seconds. 0 means never
    #[arg(
        id = "membership.replacement_after_s",
        long = "replacement-after-s",
        value_name = "SECONDS",
        env = "KOTOBA_REPLACEMENT_AFTER_S"
    )]
    pub replacement_after_s: Option<u64>,
    /// Time for which all members must be well, with no join, drain, move or upgrade, before an automatic number of
    /// partitions falls, in seconds. 0 means never
    #[arg(
        id = "membership.merge_after_s",
        long = "merge-after-s",
        value_name = "SECONDS",
        env = "KOTOBA_MERGE_AFTER_S"
    )]
    pub merge_after_s: Option<u64>,
    /// Move the leaders of the partitions to the members on which they belong. If false, they stay where they are elected
    #[arg(
        id = "membership.balance_leaders",
        long = "balance-leaders",
        value_name = "BOOL",
        env = "KOTOBA_BALANCE_LEADERS"
    )]
    pub balance_leaders: Option<bool>,
    /// Where the leaders stand while every member holds every partition, or there is only one: `gathered` on one member, or
    /// `spread` over all. `unchanged` keeps the cluster's own choice, which is `gathered` if it was founded with 0.4.0 or later
    #[arg(
        id = "membership.leaders",
        long = "leaders",
        value_name = "PLACEMENT",
        env = "KOTOBA_LEADERS"
    )]
    pub leaders: Option<LeaderPlacement>,
    /// Time for which all members must run a new release before the upgrade is finished automatically, in seconds. A
    /// finished upgrade cannot be rolled back. 0 means never
    #[arg(
        id = "membership.upgrade_window_s",
        long = "upgrade-window-s",
        value_name = "SECONDS",
        env = "KOTOBA_UPGRADE_WINDOW_S"
    )]
    pub upgrade_window_s: Option<u64>,
}

#[derive(Clone, Debug, Default, PartialEq, Args, Deserialize, Serialize)]
#[command(next_help_heading = "Storage")]
#[serde(deny_unknown_fields, default)]
pub struct StorageSettings {
    /// Total memory for caching the graph, in MiB. Three quarters hold nodes and relationships, and the rest holds pages of
    /// the state files. Vector and full-text indexes can take up to half of the total. The default is a quarter of memory_mib
    #[arg(
        id = "storage.state_cache_mib",
        long = "state-cache-mib",
        value_name = "MIB",
        env = "KOTOBA_STATE_CACHE_MIB"
    )]
    pub state_cache_mib: Option<u64>,
    /// Memory for caching the newest Raft log entries, in MiB. Up-to-date followers are served from this cache instead
    /// of from disk
    #[arg(
        id = "storage.log_cache_mib",
        long = "log-cache-mib",
        value_name = "MIB",
        env = "KOTOBA_LOG_CACHE_MIB"
    )]
    pub log_cache_mib: Option<u64>,
    /// Maximum rate at which this member sends copies of its replicas to other members, in MiB per second. The limit
    /// keeps copying from slowing down clients
    #[arg(
        id = "storage.snapshot_mib_per_s",
        long = "snapshot-mib-per-s",
        value_name = "MIB",
        env = "KOTOBA_SNAPSHOT_MIB_PER_S"
    )]
    pub snapshot_mib_per_s: Option<u64>,
    /// How long old versions of nodes and relationships stay readable, in seconds. The minimum is 120
    #[arg(
        id = "storage.history_retention_s",
        long = "history-retention-s",
        value_name = "SECONDS",
        env = "KOTOBA_HISTORY_RETENTION_S"
    )]
    pub history_retention_s: Option<u64>,
    /// Minimum time between two comparisons of the replicas of a partition by their digests, in seconds. No digest is
    /// computed while the partition does not change
    #[arg(
        id = "storage.digest_interval_s",
        long = "digest-interval-s",
        value_name = "SECONDS",
        env = "KOTOBA_DIGEST_INTERVAL_S"
    )]
    pub digest_interval_s: Option<u64>,
    /// Interval at which every replica is read in full (scrubbed) to detect disk damage, in seconds. Each replica is
    /// also scrubbed after the member has run for ten minutes, or sooner with a shorter interval. 0 means never
    #[arg(
        id = "storage.scrub_interval_s",
        long = "scrub-interval-s",
        value_name = "SECONDS",
        env = "KOTOBA_SCRUB_INTERVAL_S"
    )]
    pub scrub_interval_s: Option<u64>,
    /// Rate at which replicas are read during a scrub, in MiB per second. With 0, a scrub takes 5 % of a
    /// processor, or as much as its interval requires
    #[arg(
        id = "storage.scrub_mib_per_s",
        long = "scrub-mib-per-s",
        value_name = "MIB",
        env = "KOTOBA_SCRUB_MIB_PER_S"
    )]
    pub scrub_mib_per_s: Option<u64>,
    /// Space to keep free on the file system of the data directory, in MiB. With less free space, writes are refused
    /// and reads continue. The reserve is limited to 5% of the file system or 64 MiB, whichever is larger
    #[arg(
        id = "storage.reserve_mib",
        long = "reserve-mib",
        value_name = "MIB",
        env = "KOTOBA_RESERVE_MIB"
    )]
    pub reserve_mib: Option<u64>,
    /// Time after which the process ends if a sync of its log hangs, in seconds; 0 means never. The member hands over
    /// its leaders and clients after 3 s in any case
    #[arg(
        id = "storage.stall_timeout_s",
        long = "stall-timeout-s",
        value_name = "SECONDS",
        env = "KOTOBA_STALL_TIMEOUT_S"
    )]
    pub stall_timeout_s: Option<u64>,
}

#[derive(Clone, Debug, Default, PartialEq, Args, Deserialize, Serialize)]
#[command(next_help_heading = "Queries")]
#[serde(deny_unknown_fields, default)]
pub struct QuerySettings {
    /// Maximum number of rows that one query may return. A client can fetch more rows in pages
    #[arg(
        id = "queries.max_rows",
        long = "query-max-rows",
        value_name = "ROWS",
        env = "KOTOBA_QUERY_MAX_ROWS"
    )]
    pub max_rows: Option<u64>,
    /// Optimizer rules to switch off, separated by commas, or "all". This changes only the speed of statements
    #[arg(
        id = "queries.disabled_rules",
        long = "query-disabled-rules",
        value_name = "RULES",
        env = "KOTOBA_QUERY_DISABLED_RULES"
    )]
    pub disabled_rules: Option<String>,
    /// Version of Cypher for statements without the prefix CYPHER: 5 or 25. Both versions accept the same syntax
    #[arg(
        id = "queries.default_language",
        long = "query-default-language",
        value_name = "VERSION",
        env = "KOTOBA_QUERY_DEFAULT_LANGUAGE"
    )]
    pub default_language: Option<u32>,
    /// Placement of a new database whose creation names none: spread or together
    #[arg(
        id = "queries.default_placement",
        long = "default-placement",
        value_name = "PLACEMENT",
        env = "KOTOBA_DEFAULT_PLACEMENT"
    )]
    pub default_placement: Option<String>,
    /// Version of Neo4j that clients are told: 5.26.0, 2026.08.0 or auto. With auto, it is 2026.08.0 unless the cluster
    /// was founded by a release before 0.4
    #[arg(
        id = "queries.neo4j_version",
        long = "neo4j-version",
        value_name = "VERSION",
        env = "KOTOBA_NEO4J_VERSION"
    )]
    pub neo4j_version: Option<String>,
    /// Log a Cypher statement that takes at least this long, without its parameters. 0 turns the log off
    #[arg(
        id = "queries.slow_ms",
        long = "query-slow-ms",
        value_name = "MS",
        env = "KOTOBA_QUERY_SLOW_MS"
    )]
    pub slow_ms: Option<u64>,
    /// Memory limit of one query, in MiB. With 0, a Cypher statement may grow to a sixth of the memory that the caches
    /// leave, and a typed query gets 64. The rows that a typed query sorts must fit into half of it
    #[arg(
        id = "queries.memory_mib",
        long = "query-memory-mib",
        value_name = "MIB",
        env = "KOTOBA_QUERY_MEMORY_MIB"
    )]
    pub memory_mib: Option<u64>,
    /// Let a leader answer reads without contacting a majority while its lease is valid. Set it to false if a machine
    /// can be paused together with its clock for more than 0.1 s, as in the live migration of a virtual machine
    #[arg(
        id = "queries.lease_reads",
        long = "lease-reads",
        value_name = "BOOL",
        env = "KOTOBA_LEASE_READS"
    )]
    pub lease_reads: Option<bool>,
    /// Cache the nodes and relationships that Cypher statements read from partitions without a copy on this member. They
    /// share the memory of storage.state_cache_mib. No read becomes stale by this
    #[arg(
        id = "queries.remote_cache",
        long = "remote-cache",
        value_name = "BOOL",
        env = "KOTOBA_REMOTE_CACHE"
    )]
    pub remote_cache: Option<bool>,
}

#[derive(Clone, Debug, Default, PartialEq, Args, Deserialize, Serialize)]
#[command(next_help_heading = "Graph algorithms")]
#[serde(deny_unknown_fields, default)]
pub struct AlgorithmSettings {
    /// Memory for the projections and jobs of the graph algorithms, in MiB. 0 means an eighth of memory_mib. More than that
    /// is taken from the memory for requests. The member with the most holds all projections of the cluster
    #[arg(
        id = "algorithms.memory_mib",
        long = "algorithm-memory-mib",
        value_name = "MIB",
        env = "KOTOBA_ALGORITHM_MEMORY_MIB"
    )]
    pub memory_mib: Option<u64>,
}

#[derive(Clone, Debug, Default, PartialEq, Args, Deserialize, Serialize)]
#[command(next_help_heading = "LOAD CSV")]
#[serde(deny_unknown_fields, default)]
pub struct ImportSettings {
    /// Directory whose files every client may read with LOAD CSV and apoc.load.json, as file:///NAME. If it is empty,
    /// statements can read no files, except that `kotoba dev` uses ./import
    #[arg(
        id = "import.dir",
        long = "import-dir",
        value_name = "DIR",
        env = "KOTOBA_IMPORT_DIR"
    )]
    pub dir: Option<String>,
    /// Prefixes of the URLs that every client may read with LOAD CSV and apoc.load.json, for example
    /// https://data.example.com/public/
    #[arg(
        id = "import.urls",
        long = "import-urls",
        value_name = "URL",
        env = "KOTOBA_IMPORT_URLS",
        value_delimiter = ','
    )]
    pub urls: Option<Vec<String>>,
}

#[derive(Clone, Debug, Default, PartialEq, Args, Deserialize, Serialize)]
#[command(next_help_heading = "Log")]
#[serde(deny_unknown_fields, default)]
pub struct LogSettings {
    /// What is logged, as a tracing filter, for example info,openraft=error,kotoba_node::raft=debug
    #[arg(id = "log.filter", long = "log-filter", value_name = "FILTER", env = "KOTOBA_LOG")]
    pub filter: Option<String>,
    /// Log format: text, or json for log collectors
    #[arg(
        id = "log.format",
        long = "log-format",
        value_name = "FORMAT",
        env = "KOTOBA_LOG_FORMAT"
    )]
    pub format: Option<LogFormat>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum LeaderPlacement {
    Unchanged,
    Gathered,
    Spread,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, clap::ValueEnum, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum LogFormat {
    #[default]
    Text,
    Json,
}
