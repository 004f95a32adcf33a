//! Settings of the meta leader's failure detection.

use std::time::Duration;

/// When a silent member counts as suspected, and when as failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MembershipConfig {
    pub heartbeat_interval: Duration,
    pub failure_detection_interval: Duration,
    pub max_missed_heartbeats: u32,
    pub failure_timeout: Duration,
    /// The replicas of a member that has failed for longer are placed elsewhere; none: never.
    pub replacement_after: Option<Duration>,
    /// An automatic number of partitions falls only after the members have been well for this long; none: never.
    pub merge_after: Option<Duration>,
    /// Leaders are moved to the members on which they belong.
    pub balance_leaders: bool,
    /// Whether the leaders stand on one member while every member holds everything. None keeps the cluster's own choice.
    pub gather_leaders: Option<bool>,
    /// How long a member runs before it agrees that an upgrade is finished; none: until a person says so.
    pub upgrade_window: Option<Duration>,
}

impl Default for MembershipConfig {
    fn default() -> Self {
        MembershipConfig {
            heartbeat_interval: Duration::from_secs(1),
            failure_detection_interval: Duration::from_secs(1),
            max_missed_heartbeats: 3,
            failure_timeout: Duration::from_secs(15),
            // Longer than a machine takes to restart: copying everything costs more than waiting for it.
            replacement_after: Some(Duration::from_secs(600)),
            merge_after: Some(Duration::from_secs(600)),
            balance_leaders: true,
            gather_leaders: None,
            upgrade_window: Some(Duration::from_secs(24 * 3_600)),
        }
    }
}

impl MembershipConfig {
    /// Returns how long a member has to be alive before leaders return to its region. That is a minute by default.
    pub fn settled_after(&self) -> Duration {
        self.failure_timeout * 4
    }

    /// Silence after which a member is suspected.
    pub fn suspect_after(&self) -> Duration {
        self.heartbeat_interval * self.max_missed_heartbeats
    }
}
