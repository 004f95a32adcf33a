//! Settings of the database that a cluster's author may change; each is one row of docs/settings.md.
//!
//! What follows from Kubernetes (addresses, directories, names, zones) is the operator's and not among them. The bounds are
//! those of the database, which checks them again.

use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Settings of the database. A change recreates the pods one at a time. An omitted setting has the database's default.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
#[x_kube(
    validation = Rule::new("(has(self.failureTimeoutMs) ? self.failureTimeoutMs : 15000) >= (has(self.heartbeatIntervalMs) ? self.heartbeatIntervalMs : 1000) * (has(self.maxMissedHeartbeats) ? self.maxMissedHeartbeats : 3)")
        .message("config.failureTimeoutMs (default 15000) must be at least heartbeatIntervalMs (default 1000) times maxMissedHeartbeats (default 3)")
)]
pub struct Config {
    /// Maximum duration of a client request, in milliseconds. Default 30000.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 100, max = 86400000))]
    pub request_timeout_ms: Option<i64>,

    /// Memory that a member uses for caches and requests, in MiB. Default: three quarters of its memory limit, or 2048
    /// if it has no limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 256, max = 1048576))]
    pub memory_mib: Option<i64>,

    /// Maximum number of client connections to one member. Default 16384.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1000000))]
    pub max_connections: Option<i64>,

    /// If true, the HTTP port serves the console, Bolt over WebSocket and the Query API to every client that can reach
    /// it. If false, they are available only through a port-forward. Default false.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub http_open_to_all: Option<bool>,

    /// Origins of web pages, in addition to the console, that may use Bolt over WebSocket and the Query API, for
    /// example https://app.example.com.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 64),
        inner(length(max = 300), pattern(r"^https?://[\]\[a-zA-Z0-9._:-]+/?$"))
    )]
    pub allowed_origins: Vec<String>,

    /// Prefixes of the URLs that every client may read with LOAD CSV and apoc.load.json, for example
    /// https://data.example.com/public/. By default, no URL is allowed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 64),
        inner(length(max = 500), pattern(r"^https?://[\]\[a-zA-Z0-9._:-]+(/[^,?#\s]*)?$"))
    )]
    pub import_urls: Vec<String>,

    /// A volume whose files every client may read with LOAD CSV and apoc.load.json, as file:///NAME. All members mount
    /// it read-only. By default, statements can read no files.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub import_volume: Option<ImportVolume>,

    /// Length of one heartbeat interval for failure detection, in milliseconds. Default 1000.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 10, max = 60000))]
    pub heartbeat_interval_ms: Option<i64>,

    /// Number of missed heartbeats after which a member is suspected. Default 3.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1000))]
    pub max_missed_heartbeats: Option<i64>,

    /// Time without a heartbeat after which a member is marked as failed, in milliseconds. Default 15000.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 86400000))]
    pub failure_timeout_ms: Option<i64>,

    /// Time after which the replicas of a failed member are reassigned to other members, if enough members remain, in
    /// seconds. 0 disables this. Default 600.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 31536000))]
    pub replacement_after_s: Option<i64>,

    /// Time for which all members must be well before an automatic number of partitions falls, in seconds. 0 disables
    /// this. Default 600.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 31536000))]
    pub merge_after_s: Option<i64>,

    /// Where the leaders stand while every member holds every partition: Gathered on one member, which is faster, or
    /// Spread over all. If it is omitted, the cluster keeps its choice, which is Gathered if it was created with 0.4.0 or
    /// later.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leaders: Option<LeaderPlacement>,

    /// Memory for the caches of all state files together, in MiB. The default is a quarter of `memoryMib`, so 512 without a memory limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1048576))]
    pub state_cache_mib: Option<i64>,

    /// Memory for the newest Raft log entries, in MiB. The leader sends these entries to followers without reading the
    /// disk. Default 64.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1048576))]
    pub log_cache_mib: Option<i64>,

    /// Maximum rate at which a member copies its replicas to other members, in MiB per second. Default 64.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1048576))]
    pub snapshot_mib_per_s: Option<i64>,

    /// How long old versions of the data remain readable, in seconds. They are kept for at least two minutes.
    /// Default 600.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 31536000))]
    pub history_retention_s: Option<i64>,

    /// Interval in which every replica is read completely to detect damage, in seconds. 0 disables this. Default 86400.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 31536000))]
    pub scrub_interval_s: Option<i64>,

    /// Time after which a member ends if a sync of its log hangs, in seconds. Default 120.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 10, max = 86400))]
    pub stall_timeout_s: Option<i64>,

    /// Time after which a driver gives up a member that has fallen silent, in seconds. Default 6 for three or more
    /// members, 10 with regions, and otherwise 120.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 3, max = 86400))]
    pub receive_timeout_s: Option<i64>,

    /// Maximum number of rows that one query may return. Default 10000000.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub query_max_rows: Option<i64>,

    /// Maximum memory that one query may use, in MiB. By default it grows with the member's memory, and is at least 64.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 48, max = 1048576))]
    pub query_memory_mib: Option<i64>,

    /// Memory for the projections and jobs of the graph algorithms, in MiB. Default: an eighth of the member's memory.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1048576))]
    pub algorithm_memory_mib: Option<i64>,

    /// A Cypher statement that takes at least this many milliseconds is logged. 0 turns the log off. Default 1000.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0))]
    pub query_slow_ms: Option<i64>,

    /// Version of Cypher for statements without the prefix CYPHER: Cypher5 or Cypher25. Default Cypher5.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub default_language: Option<CypherVersion>,

    /// Placement of a new database whose creation names none: Spread or Together. Default Spread.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub default_placement: Option<super::DatabasePlacement>,

    /// Version of Neo4j that clients are told: 5.26.0 or 2026.08.0. Default 2026.08.0, or 5.26.0 if the cluster was founded
    /// by a release before 0.4.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub neo4j_version: Option<Neo4jVersion>,

    /// What is logged, as a tracing filter, for example info,openraft=error,kotoba_node::raft=debug. Default info,openraft=error.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 500))]
    pub log_filter: Option<String>,

    /// Format of the log: Text, or Json for log collectors. Default Text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub log_format: Option<LogFormat>,
}

/// The object that holds the files for LOAD CSV.
#[derive(JsonSchema, Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub struct ImportVolume {
    /// ConfigMap or PersistentVolumeClaim. A claim needs the access mode ReadOnlyMany or ReadWriteMany if the members
    /// run on several Kubernetes nodes.
    pub kind: ImportVolumeKind,

    /// Name of the object, which is in the namespace of the cluster.
    #[schemars(length(min = 1, max = 253), pattern(r"^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$"))]
    pub name: String,
}

#[derive(JsonSchema, Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum ImportVolumeKind {
    ConfigMap,
    PersistentVolumeClaim,
}

#[derive(JsonSchema, Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum CypherVersion {
    Cypher5,
    Cypher25,
}

#[derive(JsonSchema, Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum Neo4jVersion {
    #[serde(rename = "5.26.0")]
    V5,
    #[serde(rename = "2026.08.0")]
    V2026,
}

#[derive(JsonSchema, Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum LeaderPlacement {
    Gathered,
    Spread,
}

/// How the log is written.
#[derive(JsonSchema, Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum LogFormat {
    Text,
    Json,
}

/// A setting that counts something: its name in the spec, its variable, its value, and what is allowed.
pub struct Number {
    pub field: &'static str,
    pub variable: &'static str,
    pub value: Option<i64>,
    pub allowed: std::ops::RangeInclusive<i64>,
}

const DAY_MS: i64 = 86_400_000;
const YEAR_S: i64 = 31_536_000;
const MOST_MIB: i64 = 1_048_576;

impl Config {
    /// All settings that count something, set or not.
    pub fn numbers(&self) -> [Number; 19] {
        let number = |field, variable, value, least, most| Number {
            field,
            variable,
            value,
            allowed: least..=most,
        };
        [
            number(
                "requestTimeoutMs",
                "KOTOBA_REQUEST_TIMEOUT_MS",
                self.request_timeout_ms,
                100,
                DAY_MS,
            ),
            number("memoryMib", "KOTOBA_MEMORY_MIB", self.memory_mib, 256, MOST_MIB),
            number(
                "maxConnections",
                "KOTOBA_MAX_CONNECTIONS",
                self.max_connections,
                1,
                1_000_000,
            ),
            number(
                "heartbeatIntervalMs",
                "KOTOBA_HEARTBEAT_INTERVAL_MS",
                self.heartbeat_interval_ms,
                10,
                60_000,
            ),
            number(
                "maxMissedHeartbeats",
                "KOTOBA_MAX_MISSED_HEARTBEATS",
                self.max_missed_heartbeats,
                1,
                1_000,
            ),
            number(
                "failureTimeoutMs",
                "KOTOBA_FAILURE_TIMEOUT_MS",
                self.failure_timeout_ms,
                1,
                DAY_MS,
            ),
            number(
                "replacementAfterS",
                "KOTOBA_REPLACEMENT_AFTER_S",
                self.replacement_after_s,
                0,
                YEAR_S,
            ),
            number("mergeAfterS", "KOTOBA_MERGE_AFTER_S", self.merge_after_s, 0, YEAR_S),
            number(
                "stateCacheMib",
                "KOTOBA_STATE_CACHE_MIB",
                self.state_cache_mib,
                1,
                MOST_MIB,
            ),
            number("logCacheMib", "KOTOBA_LOG_CACHE_MIB", self.log_cache_mib, 1, MOST_MIB),
            number(
                "snapshotMibPerS",
                "KOTOBA_SNAPSHOT_MIB_PER_S",
                self.snapshot_mib_per_s,
                1,
                MOST_MIB,
            ),
            number(
                "historyRetentionS",
                "KOTOBA_HISTORY_RETENTION_S",
                self.history_retention_s,
                0,
                YEAR_S,
            ),
            number(
                "scrubIntervalS",
                "KOTOBA_SCRUB_INTERVAL_S",
                self.scrub_interval_s,
                0,
                YEAR_S,
            ),
            number(
                "stallTimeoutS",
                "KOTOBA_STALL_TIMEOUT_S",
                self.stall_timeout_s,
                10,
                86_400,
            ),
            number(
                "receiveTimeoutS",
                "KOTOBA_RECEIVE_TIMEOUT_S",
                self.receive_timeout_s,
                3,
                86_400,
            ),
            number(
                "queryMaxRows",
                "KOTOBA_QUERY_MAX_ROWS",
                self.query_max_rows,
                1,
                i64::MAX,
            ),
            number(
                "queryMemoryMib",
                "KOTOBA_QUERY_MEMORY_MIB",
                self.query_memory_mib,
                48,
                MOST_MIB,
            ),
            number(
                "algorithmMemoryMib",
                "KOTOBA_ALGORITHM_MEMORY_MIB",
                self.algorithm_memory_mib,
                1,
                MOST_MIB,
            ),
            number("querySlowMs", "KOTOBA_QUERY_SLOW_MS", self.query_slow_ms, 0, i64::MAX),
        ]
    }

    /// What a member reads from its environment, in a fixed order: only what is set.
    pub fn variables(&self) -> Vec<(&'static str, String)> {
        let numbers = self.numbers().into_iter();
        let numbers = numbers.filter_map(|number| Some((number.variable, number.value?.to_string())));
        let filter = self.log_filter.iter().map(|filter| ("KOTOBA_LOG", filter.clone()));
        let format = self.log_format.iter().map(|format| {
            let format = match format {
                LogFormat::Text => "text",
                LogFormat::Json => "json",
            };
            ("KOTOBA_LOG_FORMAT", format.to_owned())
        });
        let leaders = self.leaders.map(|placement| {
            let placement = match placement {
                LeaderPlacement::Gathered => "gathered",
                LeaderPlacement::Spread => "spread",
            };
            ("KOTOBA_LEADERS", placement.to_owned())
        });
        let language = self.default_language.map(|version| {
            let number = match version {
                CypherVersion::Cypher5 => "5",
                CypherVersion::Cypher25 => "25",
            };
            ("KOTOBA_QUERY_DEFAULT_LANGUAGE", number.to_owned())
        });
        let neo4j_version = self.neo4j_version.map(|version| {
            let number = match version {
                Neo4jVersion::V5 => "5.26.0",
                Neo4jVersion::V2026 => "2026.08.0",
            };
            ("KOTOBA_NEO4J_VERSION", number.to_owned())
        });
        let placement = self
            .default_placement
            .map(|placement| ("KOTOBA_DEFAULT_PLACEMENT", placement.word().to_owned()));
        let is_open = self
            .http_open_to_all
            .map(|is_open| ("KOTOBA_HTTP_OPEN_TO_ALL", is_open.to_string()));
        let origins =
            (!self.allowed_origins.is_empty()).then(|| ("KOTOBA_ALLOWED_ORIGINS", self.allowed_origins.join(",")));
        numbers
            .chain(filter)
            .chain(format)
            .chain(is_open)
            .chain(origins)
            .chain(leaders)
            .chain(language)
            .chain(neo4j_version)
            .chain(placement)
            .collect()
    }
}
