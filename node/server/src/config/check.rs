//! From settings as typed to settings as used: fills in the defaults and refuses what cannot be.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener};
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use kotoba_cluster::catalogue::membership::MembershipConfig;
use kotoba_gateway::QueryLimits;
use kotoba_state::meta::check_region_name;
use kotoba_transaction::clock::SystemClock;
use tracing_subscriber::EnvFilter;

use super::file::{LeaderPlacement, LogSettings, MembershipSettings, QuerySettings, Settings, StorageSettings};
use super::{
    BoltListen, Config, DEFAULT_BOLT_PORT, DEFAULT_CLIENT_PORT, DEFAULT_HTTP_PORT, DEFAULT_MAX_CONNECTIONS,
    DEFAULT_PEER_PORT, DEFAULT_STALL_TIMEOUT, Founding, IntegrityConfig, LogConfig, SecurityConfig, Timing, memory,
};
use crate::disk_space::{DEFAULT_RESERVE_BYTES, FileSystem};

/// Below this a query's own buffers do not fit its memory: one step of reads and the parts on their way to a client take
/// half of it.
const LEAST_QUERY_MIB: u64 = 48;
/// One message of the largest size needs half of this.
const LEAST_MEMORY_MIB: u64 = 256;
/// More than any member has; what is typed with too many digits is found here.
const MOST_MIB: u64 = 1 << 20;
/// Intervals of detection: below, the log of changes would be nothing but health; above, no member is ever missed.
const INTERVAL_MS: RangeInclusive<u64> = 10..=60_000;
/// Every member keeps the inside names of all others in its catalogue.
const MAX_INSIDE_NAMES: usize = 16;
const MAX_HOST_BYTES: usize = 253;
const DAY_MS: u64 = 24 * 3_600 * 1_000;
const YEAR_S: u64 = 365 * 24 * 3_600;

/// A value that cannot be.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{key} {problem}")]
pub struct Impossible {
    pub key: &'static str,
    pub problem: String,
    /// Keys that the rule names besides.
    pub related: &'static [&'static str],
}

impl Impossible {
    pub fn new(key: &'static str, problem: impl Into<String>) -> Self {
        Impossible {
            key,
            problem: problem.into(),
            related: &[],
        }
    }
}

impl Settings {
    /// Fills in the defaults and checks what can be checked without starting.
    pub fn into_config(self) -> Result<Config, Impossible> {
        self.into_config_in(memory::of_container())
    }

    fn into_config_in(self, default_memory: usize) -> Result<Config, Impossible> {
        let dual_stack = self.listen.dual_stack.unwrap_or_default() && has_ipv6();
        let listen = |key, typed, port| match listen(key, typed, port)? {
            address if dual_stack && address.ip() == Ipv4Addr::UNSPECIFIED => {
                Ok(SocketAddr::from((Ipv6Addr::UNSPECIFIED, address.port())))
            }
            address => Ok::<_, Impossible>(address),
        };
        let peer_listen = listen("listen.peer", self.listen.peer, DEFAULT_PEER_PORT)?;
        let client_listen = listen("listen.client", self.listen.client, DEFAULT_CLIENT_PORT)?;
        let http_listen = listen("listen.http", self.listen.http, DEFAULT_HTTP_PORT)?;
        let bolt_listen = match self.listen.bolt {
            None => BoltListen::Beside,
            Some(off) if off == "off" => BoltListen::Off,
            typed => BoltListen::At(listen("listen.bolt", typed, DEFAULT_BOLT_PORT)?),
        };
        let peer_advertise = advertise("advertise.peer", "listen.peer", self.advertise.peer, peer_listen)?;
        let client_advertise = advertise(
            "advertise.client",
            "listen.client",
            self.advertise.client,
            client_listen,
        )?;
        let peers = peers(self.peers, &client_advertise)?;
        let max_connections = in_range("listen.max_connections", self.listen.max_connections, 1..=1_000_000)?;
        let reserve = mebibytes("storage.reserve_mib", self.storage.reserve_mib, 0..=MOST_MIB)?;
        let stall_timeout = optional_timeout("storage.stall_timeout_s", self.storage.stall_timeout_s, 10)?;
        let stall_timeout = stall_timeout.or(self.storage.stall_timeout_s.is_none().then_some(DEFAULT_STALL_TIMEOUT));
        let receive_timeout = optional_timeout("bolt.receive_timeout_s", self.bolt.receive_timeout_s, 3)?;
        let membership = self.membership.into_config()?;
        let heartbeat_interval = membership.heartbeat_interval;
        let timing = Timing::default();
        let request_timeout = millis("request_timeout_ms", self.request_timeout_ms, 100..=DAY_MS)?;
        let history_retention = seconds("storage.history_retention_s", self.storage.history_retention_s)?;
        let lease_reads = self
            .queries
            .lease_reads
            .unwrap_or(kotoba_raft::Settings::default().lease_reads);
        if self.data_dir.as_ref().is_some_and(|path| path.as_os_str().is_empty()) {
            return Err(Impossible::new(
                "data_dir",
                "is empty: name a folder, \".\" for the current one",
            ));
        }
        let typed_memory = mebibytes(
            "memory_mib",
            self.memory_mib.filter(|mib| *mib > 0),
            LEAST_MEMORY_MIB..=MOST_MIB,
        )?;
        let memory = typed_memory.map_or(default_memory, |bytes| usize::try_from(bytes).unwrap_or(usize::MAX));
        let integrity = self.storage.integrity()?;
        let most_counted = match self.storage.state_cache_mib {
            Some(_) => usize::MAX,
            None => memory::COUNTED_DEFAULT_CACHE_BYTES,
        };
        let raft = self.storage.into_config(heartbeat_interval, memory)?;
        let caches = raft.state_cache_bytes.min(most_counted) + raft.log_cache_bytes;
        let typed_for_algorithms = self.algorithms.memory_mib.filter(|mib| *mib > 0);
        let typed_for_algorithms = mebibytes("algorithms.memory_mib", typed_for_algorithms, 1..=MOST_MIB)?;
        let for_algorithms = typed_for_algorithms.map_or(memory::default_for_algorithms(memory), |bytes| {
            usize::try_from(bytes).unwrap_or(usize::MAX)
        });
        let beside_caches = memory::beside_caches(memory, typed_memory.is_some(), caches)?;
        Ok(Config {
            data_dir: self.data_dir.unwrap_or_else(|| PathBuf::from("kotoba-data")),
            peer_listen,
            client_listen,
            http_listen,
            bolt_listen,
            http_open_to_all: self.listen.http_open_to_all.unwrap_or_default(),
            allowed_origins: origins(self.bolt.allowed_origins)?,
            inside_names: inside_names(self.bolt.inside_names)?,
            receive_timeout,
            max_connections: max_connections.map_or(DEFAULT_MAX_CONNECTIONS, |most| {
                usize::try_from(most).unwrap_or(usize::MAX)
            }),
            peer_advertise,
            client_advertise,
            zone: self.zone.unwrap_or_default(),
            region: region(self.region)?,
            is_read_replica: self.read_replica.unwrap_or_default(),
            name: self.node_id.unwrap_or_default(),
            peers,
            security: SecurityConfig::of(self.tls, self.access)?,
            founding: Founding::default(),
            membership,
            split_steps: None,
            highest_level: kotoba_state::meta::LEVEL,
            timing: Timing {
                request_timeout: request_timeout.unwrap_or(timing.request_timeout),
                ..timing
            },
            history_retention: history_retention.unwrap_or(Duration::from_secs(600)),
            integrity,
            working_memory_bytes: memory::beside_algorithms(
                memory,
                typed_memory.is_some(),
                beside_caches,
                for_algorithms,
            )?,
            algorithm_memory_bytes: for_algorithms,
            is_algorithm_memory_fixed: typed_for_algorithms.is_some(),
            processors: std::thread::available_parallelism().map_or(0, usize::from).max(2),
            reserve_bytes: reserve.unwrap_or(DEFAULT_RESERVE_BYTES),
            volume: Arc::new(FileSystem),
            queries: self.queries.into_config()?,
            sources: self.import.into_config()?,
            raft: kotoba_raft::Settings { lease_reads, ..raft },
            log: self.log.into_config()?,
            stall_timeout,
            clock: Arc::new(SystemClock),
            link_filter: None,
        })
    }

    /// The defaults, with nothing absent.
    pub fn defaults() -> Self {
        let config = Settings::default()
            .into_config_in(memory::DEFAULT_BYTES)
            .expect("the defaults go together");
        config.into_settings()
    }
}

impl StorageSettings {
    fn integrity(&self) -> Result<IntegrityConfig, Impossible> {
        let default = IntegrityConfig::default();
        let digest = seconds("storage.digest_interval_s", self.digest_interval_s)?;
        let scrub = seconds("storage.scrub_interval_s", self.scrub_interval_s)?;
        let pace = mebibytes("storage.scrub_mib_per_s", self.scrub_mib_per_s, 0..=MOST_MIB)?;
        Ok(IntegrityConfig {
            digest_interval: digest.unwrap_or(default.digest_interval),
            scrub_interval: match scrub {
                None => default.scrub_interval,
                Some(interval) => (!interval.is_zero()).then_some(interval),
            },
            scrub_bytes_per_s: pace.filter(|rate| *rate > 0),
        })
    }

    /// The meta group's heartbeats are what members are heard by: they come at least as often as was asked for.
    fn into_config(self, heartbeat_interval: Duration, memory: usize) -> Result<kotoba_raft::Settings, Impossible> {
        let mut default = kotoba_raft::Settings::default();
        default.meta.heartbeat_interval = default.meta.heartbeat_interval.min(heartbeat_interval);
        default.state_cache_bytes = memory / 4;
        default.log_cache_bytes = default.log_cache_bytes.min(memory / 32);
        let memory = |key, typed: Option<u64>, default| {
            let bytes = mebibytes(key, typed, 1..=MOST_MIB)?;
            Ok(bytes.map_or(default, |bytes| usize::try_from(bytes).unwrap_or(usize::MAX)))
        };
        let pace = mebibytes("storage.snapshot_mib_per_s", self.snapshot_mib_per_s, 1..=MOST_MIB)?;
        Ok(kotoba_raft::Settings {
            snapshot_bytes_per_s: pace.unwrap_or(default.snapshot_bytes_per_s),
            state_cache_bytes: memory(
                "storage.state_cache_mib",
                self.state_cache_mib,
                default.state_cache_bytes,
            )?,
            log_cache_bytes: memory("storage.log_cache_mib", self.log_cache_mib, default.log_cache_bytes)?,
            ..default
        })
    }
}

impl MembershipSettings {
    fn into_config(self) -> Result<MembershipConfig, Impossible> {
        let default = MembershipConfig::default();
        let heartbeat = millis(
            "membership.heartbeat_interval_ms",
            self.heartbeat_interval_ms,
            INTERVAL_MS,
        )?;
        let detection = millis(
            "membership.failure_detection_interval_ms",
            self.failure_detection_interval_ms,
            INTERVAL_MS,
        )?;
        let missed = self.max_missed_heartbeats.map(u64::from);
        in_range("membership.max_missed_heartbeats", missed, 1..=1_000)?;
        let failure = millis("membership.failure_timeout_ms", self.failure_timeout_ms, 1..=DAY_MS)?;
        let replacement = seconds("membership.replacement_after_s", self.replacement_after_s)?;
        let config = MembershipConfig {
            heartbeat_interval: heartbeat.unwrap_or(default.heartbeat_interval),
            failure_detection_interval: detection.unwrap_or(default.failure_detection_interval),
            max_missed_heartbeats: self.max_missed_heartbeats.unwrap_or(default.max_missed_heartbeats),
            failure_timeout: failure.unwrap_or(default.failure_timeout),
            replacement_after: match replacement {
                None => default.replacement_after,
                Some(after) => (!after.is_zero()).then_some(after),
            },
            merge_after: seconds("membership.merge_after_s", self.merge_after_s)?
                .or(default.merge_after)
                .filter(|after| !after.is_zero()),
            balance_leaders: self.balance_leaders.unwrap_or(default.balance_leaders),
            gather_leaders: match self.leaders {
                None | Some(LeaderPlacement::Unchanged) => None,
                Some(LeaderPlacement::Gathered) => Some(true),
                Some(LeaderPlacement::Spread) => Some(false),
            },
            upgrade_window: seconds("membership.upgrade_window_s", self.upgrade_window_s)?
                .or(default.upgrade_window)
                .filter(|window| !window.is_zero()),
        };
        if config.failure_timeout < config.suspect_after() {
            let least = config.suspect_after().as_millis();
            return Err(Impossible {
                key: "membership.failure_timeout_ms",
                problem: format!("must be at least heartbeat_interval_ms * max_missed_heartbeats, which is {least}"),
                related: &["membership.heartbeat_interval_ms", "membership.max_missed_heartbeats"],
            });
        }
        Ok(config)
    }
}

impl QuerySettings {
    fn into_config(self) -> Result<QueryLimits, Impossible> {
        let default = QueryLimits::default();
        let memory = mebibytes(
            "queries.memory_mib",
            self.memory_mib.filter(|mib| *mib > 0),
            LEAST_QUERY_MIB..=MOST_MIB,
        )?;
        in_range("queries.max_rows", self.max_rows, 1..=u64::MAX)?;
        let language = self.default_language.unwrap_or(default.default_language.number());
        let neo4j_version = self.neo4j_version.as_deref().unwrap_or(default.neo4j_version.setting());
        Ok(QueryLimits {
            default_language: language
                .to_string()
                .parse()
                .map_err(|_| Impossible::new("queries.default_language", "must be 5 or 25"))?,
            default_placement: self
                .default_placement
                .map_or(Ok(default.default_placement), |placement| placement.parse())
                .map_err(|rule| Impossible::new("queries.default_placement", rule))?,
            neo4j_version: neo4j_version
                .parse()
                .map_err(|rule| Impossible::new("queries.neo4j_version", rule))?,
            max_rows: self.max_rows.unwrap_or(default.max_rows),
            is_memory_fixed: memory.is_some(),
            remote_cache: self.remote_cache.unwrap_or(default.remote_cache),
            rules: kotoba_cypher::Rules::without(self.disabled_rules.as_deref().unwrap_or_default())
                .map_err(|problem| Impossible::new("queries.disabled_rules", format!("is invalid: {problem}")))?,
            slow: self
                .slow_ms
                .map_or(default.slow, |ms| (ms > 0).then(|| Duration::from_millis(ms))),
            memory_bytes: memory.map_or(default.memory_bytes, |bytes| {
                usize::try_from(bytes).unwrap_or(usize::MAX)
            }),
        })
    }
}

impl super::ImportSettings {
    fn into_config(self) -> Result<kotoba_import::Sources, Impossible> {
        let directory = self.dir.filter(|dir| !dir.is_empty()).map(Into::into);
        let mut prefixes = self.urls.unwrap_or_default();
        prefixes.retain(|prefix| !prefix.is_empty());
        kotoba_import::Sources::new(directory, &prefixes).map_err(|prefix| {
            let problem = format!("has {prefix:?}, which must be http:// or https://, a host, and optionally a path");
            Impossible::new("import.urls", problem)
        })
    }
}

impl LogSettings {
    fn into_config(self) -> Result<LogConfig, Impossible> {
        let default = LogConfig::default();
        let filter = self.filter.unwrap_or(default.filter);
        if let Err(error) = EnvFilter::try_new(&filter) {
            let problem = format!("= {filter:?} is not a valid log filter ({error}); write for example info");
            return Err(Impossible::new("log.filter", problem));
        }
        Ok(LogConfig {
            filter,
            format: self.format.unwrap_or(default.format),
        })
    }
}

fn in_range(key: &'static str, typed: Option<u64>, allowed: RangeInclusive<u64>) -> Result<Option<u64>, Impossible> {
    match typed {
        Some(value) if !allowed.contains(&value) => {
            let (least, most) = allowed.into_inner();
            let problem = match most {
                u64::MAX => format!("= {value} must be at least {least}"),
                most => format!("= {value} must be {least} to {most}"),
            };
            Err(Impossible::new(key, problem))
        }
        Some(_) | None => Ok(typed),
    }
}

fn millis(key: &'static str, typed: Option<u64>, allowed: RangeInclusive<u64>) -> Result<Option<Duration>, Impossible> {
    Ok(in_range(key, typed, allowed)?.map(Duration::from_millis))
}

fn seconds(key: &'static str, typed: Option<u64>) -> Result<Option<Duration>, Impossible> {
    Ok(in_range(key, typed, 0..=YEAR_S)?.map(Duration::from_secs))
}

fn mebibytes(key: &'static str, typed: Option<u64>, allowed: RangeInclusive<u64>) -> Result<Option<u64>, Impossible> {
    Ok(in_range(key, typed, allowed)?.map(|mebibytes| mebibytes << 20))
}

fn peers(typed: Option<Vec<String>>, own_client_address: &str) -> Result<Vec<String>, Impossible> {
    let peers: Vec<String> = typed.iter().flatten().map(|peer| peer.trim().to_owned()).collect();
    if let Some(peer) = peers.iter().find(|peer| !is_host_and_port(peer)) {
        return Err(not_an_address("peers", peer, "10.0.0.2:7600,10.0.0.3:7600"));
    }
    if peers.iter().any(|peer| peer == own_client_address) {
        let problem = format!(
            "has {own_client_address}, which is this member's address for clients: list the addresses for \
             members (--address) instead"
        );
        return Err(Impossible::new("peers", problem));
    }
    Ok(peers)
}

fn has_ipv6() -> bool {
    TcpListener::bind((Ipv6Addr::UNSPECIFIED, 0)).is_ok()
}

fn region(typed: Option<String>) -> Result<String, Impossible> {
    let region = typed.unwrap_or_default();
    if !region.is_empty() {
        check_region_name(&region).map_err(|problem| Impossible::new("region", format!("{region:?} {problem}")))?;
    }
    Ok(region)
}

fn inside_names(typed: Option<Vec<String>>) -> Result<Vec<String>, Impossible> {
    let impossible = |problem: String| Err(Impossible::new("bolt.inside_names", problem));
    let names = Vec::from_iter(typed.into_iter().flatten().filter(|name| !name.is_empty()));
    let is_host = |name: &&String| {
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
        name.len() <= MAX_HOST_BYTES && name.bytes().all(is_allowed)
    };
    if let Some(name) = names.iter().find(|name| !is_host(name)) {
        return impossible(format!(
            "has {name:?}, which is not a host name: write it without a scheme and a port"
        ));
    }
    match names.len() <= MAX_INSIDE_NAMES {
        true => Ok(names),
        false => impossible(format!("has more than {MAX_INSIDE_NAMES} names")),
    }
}

fn origins(typed: Option<Vec<String>>) -> Result<Vec<String>, Impossible> {
    let origin = |typed: &String| {
        let problem = || {
            format!(
                "has {typed:?}, which is not an origin: write it as https://app.example.com or http://localhost:3000"
            )
        };
        super::origin::canonical(typed).ok_or_else(|| Impossible::new("bolt.allowed_origins", problem()))
    };
    typed
        .iter()
        .flatten()
        .filter(|typed| !typed.is_empty())
        .map(origin)
        .collect()
}

fn listen(key: &'static str, typed: Option<String>, port: u16) -> Result<SocketAddr, Impossible> {
    let Some(value) = typed else {
        return Ok(SocketAddr::from(([127, 0, 0, 1], port)));
    };
    value.parse().map_err(|_| not_an_address(key, &value, "0.0.0.0:7700"))
}

/// What others dial: as typed, or the listen address where that names one host.
fn advertise(
    key: &'static str,
    listen_key: &'static str,
    typed: Option<String>,
    listen: SocketAddr,
) -> Result<String, Impossible> {
    match typed {
        Some(value) if is_host_and_port(&value) => Ok(value),
        Some(value) => Err(not_an_address(key, &value, "kotoba-0.kotoba-peers:7600")),
        None if listen.ip().is_unspecified() => {
            let problem = format!(
                "must be set if {listen_key} is {listen}, because others need a host name or address to connect to"
            );
            Err(Impossible::new(key, problem))
        }
        None => Ok(listen.to_string()),
    }
}

fn not_an_address(key: &'static str, value: &str, example: &str) -> Impossible {
    Impossible::new(
        key,
        format!("= {value:?} is not HOST:PORT; write for example {example:?}"),
    )
}

fn is_host_and_port(value: &str) -> bool {
    value
        .rsplit_once(':')
        .is_some_and(|(host, port)| !host.is_empty() && !host.contains([' ', '\t', ';']) && port.parse::<u16>().is_ok())
}

/// Returns none for 0, and for an absent setting.
fn optional_timeout(key: &'static str, seconds: Option<u64>, least: u64) -> Result<Option<Duration>, Impossible> {
    let seconds = in_range(key, seconds.filter(|seconds| *seconds > 0), least..=DAY_MS / 1_000)?;
    Ok(seconds.map(Duration::from_secs))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(text: &str) -> Result<Config, Impossible> {
        toml::from_str::<Settings>(text).unwrap().into_config()
    }

    #[test]
    fn an_empty_file_gives_a_member_on_loopback() {
        let config = parsed("").unwrap();
        assert_eq!(config.client_advertise, "127.0.0.1:7700");
        assert_eq!(config.membership, MembershipConfig::default());
        assert_eq!(config.raft, kotoba_raft::Settings::default());
    }

    #[test]
    fn listening_everywhere_needs_an_advertised_name() {
        let error = parsed("[listen]\npeer = \"0.0.0.0:7600\"").unwrap_err();
        assert_eq!(error.key, "advertise.peer");
    }

    #[test]
    fn dual_stack_widens_only_the_address_of_all_interfaces() {
        let text = "advertise.client = \"a:7700\"\n[listen]\nclient = \"0.0.0.0:7700\"\n";
        assert_eq!(parsed(text).unwrap().client_listen.to_string(), "0.0.0.0:7700");
        let config = parsed(&format!("{text}dual_stack = true")).unwrap();
        let all = if has_ipv6() { "[::]" } else { "0.0.0.0" };
        assert_eq!(config.client_listen.to_string(), format!("{all}:7700"));
        assert_eq!(config.bolt_address().unwrap().to_string(), format!("{all}:7687"));
        assert_eq!(config.peer_listen.to_string(), "127.0.0.1:7600");
    }

    #[test]
    fn a_replacement_after_no_time_at_all_means_never() {
        let after = |text| parsed(text).unwrap().membership.replacement_after;
        assert_eq!(after(""), Some(Duration::from_secs(600)));
        assert_eq!(after("[membership]\nreplacement_after_s = 0"), None);
        let minute = after("[membership]\nreplacement_after_s = 60");
        assert_eq!(minute, Some(Duration::from_secs(60)));
    }

    #[test]
    fn what_is_set_is_what_is_used() {
        let text = "
            request_timeout_ms = 5000
            [storage]
            state_cache_mib = 7
            log_cache_mib = 8
            snapshot_mib_per_s = 9
            history_retention_s = 10
            digest_interval_s = 11
            scrub_interval_s = 0
            scrub_mib_per_s = 12
            [queries]
            max_rows = 5
            memory_mib = 128
            lease_reads = false";
        let config = parsed(text).unwrap();
        let mebibytes = |bytes: usize| bytes >> 20;
        assert_eq!(config.timing.request_timeout, Duration::from_secs(5));
        assert_eq!(mebibytes(config.raft.state_cache_bytes), 7);
        assert_eq!(mebibytes(config.raft.log_cache_bytes), 8);
        assert_eq!(config.raft.snapshot_bytes_per_s, 9 << 20);
        assert!(!config.raft.lease_reads);
        assert_eq!(config.history_retention, Duration::from_secs(10));
        let integrity = IntegrityConfig {
            digest_interval: Duration::from_secs(11),
            scrub_interval: None,
            scrub_bytes_per_s: Some(12 << 20),
        };
        assert_eq!(config.integrity, integrity);
        assert_eq!(
            (config.queries.max_rows, mebibytes(config.queries.memory_bytes)),
            (5, 128)
        );
    }

    #[test]
    fn impossible_values_are_refused_by_their_keys() {
        let refused = [
            ("peers = [\"here\"]", "peers"),
            ("peers = [\"a:1 b:2\"]", "peers"),
            ("peers = [\"127.0.0.1:7700\"]", "peers"),
            ("request_timeout_ms = 1", "request_timeout_ms"),
            ("listen.client = \"7700\"", "listen.client"),
            ("advertise.client = \"graph\"", "advertise.client"),
            (
                "membership.heartbeat_interval_ms = 0",
                "membership.heartbeat_interval_ms",
            ),
            (
                "membership.failure_detection_interval_ms = 100000",
                "membership.failure_detection_interval_ms",
            ),
            (
                "membership.max_missed_heartbeats = 0",
                "membership.max_missed_heartbeats",
            ),
            ("membership.failure_timeout_ms = 10", "membership.failure_timeout_ms"),
            (
                "membership.replacement_after_s = 100000000000",
                "membership.replacement_after_s",
            ),
            ("storage.state_cache_mib = 0", "storage.state_cache_mib"),
            ("storage.log_cache_mib = 17592186044416", "storage.log_cache_mib"),
            ("storage.snapshot_mib_per_s = 0", "storage.snapshot_mib_per_s"),
            (
                "storage.history_retention_s = 100000000000",
                "storage.history_retention_s",
            ),
            ("queries.max_rows = 0", "queries.max_rows"),
            ("queries.disabled_rules = \"joins\"", "queries.disabled_rules"),
            ("queries.default_language = 7", "queries.default_language"),
            ("queries.default_placement = 'near'", "queries.default_placement"),
            ("queries.neo4j_version = \"4.4\"", "queries.neo4j_version"),
            ("queries.memory_mib = 1", "queries.memory_mib"),
            ("log.filter = \"=?=\"", "log.filter"),
        ];
        for (text, key) in refused {
            assert_eq!(parsed(text).unwrap_err().key, key, "{text}");
        }
    }

    #[test]
    fn the_defaults_in_full_mean_what_an_empty_file_means() {
        let defaults = Settings::defaults();
        let text = format!("{defaults:?}");
        assert!(!text.contains("None"), "{text}");
        assert_eq!(defaults.clone().into_config().unwrap().into_settings(), defaults);
    }

    #[test]
    fn the_default_cache_grows_with_the_memory_and_takes_nothing_from_the_budgets() {
        let sizes = [1_024, 2_048, 16_384].map(|mib: usize| {
            let config = Settings::default().into_config_in(mib << 20).unwrap();
            (config.raft.state_cache_bytes >> 20, config.working_memory_bytes >> 20)
        });
        assert_eq!(sizes, [(256, 736), (512, 1_472), (4_096, 15_808)]);
    }
}
