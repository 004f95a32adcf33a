//! Settings under which a cluster lives fast: short elections, a short log, quick failure detection.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use kotoba_cluster::catalogue::membership::MembershipConfig;
use kotoba_import::Sources;
use kotoba_node::config::{Config, IntegrityConfig, SecurityConfig, Settings, Timing};
use kotoba_raft::Settings as RaftSettings;

use crate::links::Links;

/// What a test may choose.
#[derive(Clone)]
pub struct Pace {
    /// Entries after which a log is shortened, and entries that stay.
    pub snapshot_every_entries: u64,
    pub kept_entries: u64,
    pub snapshot_bytes_per_s: u64,
    pub cluster_id: &'static str,
    pub membership: MembershipConfig,
    /// Unlike the product, tests spread their leaders by default, so that their transactions cross members.
    pub gather_leaders: Option<bool>,
    pub integrity: IntegrityConfig,
    pub state_cache_bytes: usize,
    pub remote_cache: bool,
    pub neo4j_version: &'static str,
    pub default_language: &'static str,
    /// The members serve clients and Bolt on the default ports.
    pub has_usual_ports: bool,
    /// Each member has a folder of its name in that of the certificates.
    pub security: SecurityConfig,
    pub sources: Sources,
    pub driver_interval: Duration,
    /// Raft, requests and the driver have the timers of the product instead of those for tests.
    pub has_default_timers: bool,
    pub checkpoint_age: Duration,
    /// This replaces the default of the product.
    pub history_retention: Option<Duration>,
    /// A split or a merge takes one step for each permit.
    pub split_steps: Option<Arc<tokio::sync::Semaphore>>,
    pub highest_level: u32,
}

impl Default for Pace {
    fn default() -> Self {
        Pace {
            snapshot_every_entries: 1_000,
            kept_entries: 500,
            snapshot_bytes_per_s: 64 << 20,
            cluster_id: crate::cluster::CLUSTER,
            membership: MembershipConfig::default(),
            gather_leaders: Some(false),
            integrity: IntegrityConfig::default(),
            state_cache_bytes: 32 << 20,
            remote_cache: true,
            neo4j_version: "auto",
            default_language: "5",
            has_usual_ports: false,
            security: SecurityConfig::default(),
            sources: Sources::default(),
            driver_interval: Duration::from_millis(50),
            has_default_timers: false,
            checkpoint_age: Duration::from_millis(300),
            history_retention: None,
            split_steps: None,
            highest_level: kotoba_state::meta::LEVEL,
        }
    }
}

impl Pace {
    /// A member that was away for a moment needs a snapshot.
    pub fn with_short_log() -> Self {
        Pace {
            snapshot_every_entries: 20,
            kept_entries: 5,
            ..Pace::default()
        }
    }

    /// Statements may read the files in a directory, and the URLs with these prefixes.
    pub fn with_imports(directory: &Path, prefixes: &[String]) -> Self {
        Pace {
            sources: Sources::new(Some(directory.to_owned()), prefixes).unwrap(),
            ..Pace::default()
        }
    }

    /// An automatic number of partitions falls once the members have been well for this long.
    pub fn merging_after(calm: Duration) -> Self {
        Pace {
            membership: MembershipConfig {
                merge_after: Some(calm),
                ..MembershipConfig::default()
            },
            ..Pace::default()
        }
    }

    /// A member that is away is suspected and failed within seconds.
    pub fn with_quick_detection() -> Self {
        Pace {
            membership: MembershipConfig {
                heartbeat_interval: Duration::from_millis(250),
                failure_detection_interval: Duration::from_millis(100),
                max_missed_heartbeats: 3,
                failure_timeout: Duration::from_millis(2_500),
                ..MembershipConfig::default()
            },
            ..Pace::default()
        }
    }

    /// The settings of one member; its addresses are filled in when its ports are open.
    pub fn config(&self, data_dir: &Path, name: &str, zone: &str, links: &Arc<Links>) -> Config {
        let defaults = Settings::default().into_config().unwrap();
        let mut config = Config {
            data_dir: data_dir.to_owned(),
            name: name.to_owned(),
            zone: zone.to_owned(),
            membership: MembershipConfig {
                gather_leaders: self.gather_leaders,
                ..self.membership.clone()
            },
            integrity: self.integrity.clone(),
            security: SecurityConfig {
                tls_dir: self.security.tls_dir.as_ref().map(|all| all.join(name)),
                ..self.security.clone()
            },
            sources: self.sources.clone(),
            split_steps: self.split_steps.clone(),
            highest_level: self.highest_level,
            history_retention: self.history_retention.unwrap_or(defaults.history_retention),
            raft: self.raft(),
            link_filter: Some(links.clone()),
            ..defaults
        };
        config.queries.remote_cache = self.remote_cache;
        config.queries.neo4j_version = self.neo4j_version.parse().unwrap();
        config.queries.default_language = self.default_language.parse().unwrap();
        if !self.has_default_timers {
            self.shorten_timers(&mut config);
        }
        config
    }

    fn raft(&self) -> RaftSettings {
        let mut raft = RaftSettings {
            log_cache_bytes: 8 << 20,
            state_cache_bytes: self.state_cache_bytes,
            snapshot_bytes_per_s: self.snapshot_bytes_per_s,
            checkpoint_age: self.checkpoint_age,
            ..RaftSettings::default()
        };
        for group in [&mut raft.meta, &mut raft.partition] {
            group.snapshot_every_entries = self.snapshot_every_entries;
            group.kept_entries = self.kept_entries;
        }
        raft
    }

    fn shorten_timers(&self, config: &mut Config) {
        config.timing = Timing {
            driver_interval: self.driver_interval,
            request_timeout: Duration::from_secs(20),
            peer_call_timeout: Duration::from_secs(3),
        };
        config.raft.propose_timeout = Duration::from_secs(5);
        config.raft.barrier_timeout = Duration::from_secs(2);
        for group in [&mut config.raft.meta, &mut config.raft.partition] {
            group.heartbeat_interval = Duration::from_millis(100);
            group.election_timeout_min = Duration::from_millis(400);
            group.election_timeout_max = Duration::from_millis(800);
        }
    }
}
