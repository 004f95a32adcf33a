//! What the operator measures, for `/metrics`.

use std::collections::BTreeMap;
use std::sync::Mutex;

use prometheus_client::encoding::{EncodeLabelSet, EncodeLabelValue};
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::Histogram;
use prometheus_client::registry::Registry;

use crate::crd::{BackupSummary, ConditionStatus, ConditionType, KotobaClusterStatus, truth_of};
use crate::names::ClusterName;

/// Seconds of a pass: some reads of the API at best, a call that runs into its deadline at worst.
const PASS_SECONDS: [f64; 8] = [0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 15.0];

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, EncodeLabelValue)]
pub enum PassResult {
    Done,
    StepFailed,
    Invalid,
    Conflict,
    Error,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct PassLabels {
    result: PassResult,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct ClusterLabels {
    namespace: String,
    name: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct ConditionLabels {
    namespace: String,
    name: String,
    condition: &'static str,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct ReasonLabels {
    namespace: String,
    name: String,
    condition: String,
    reason: String,
}

/// A `KotobaDatabase` or a `KotobaUser` whose condition `Stalled` is true.
#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
pub struct StalledResource {
    pub namespace: String,
    pub name: String,
    pub kind: String,
    pub reason: &'static str,
}

/// Name, help and value of each gauge of a cluster's backups. One without a value has no series.
type BackupGauge = (&'static str, &'static str, fn(&BackupSummary) -> Option<i64>);
const BACKUP_GAUGES: [BackupGauge; 6] = [
    (
        "kotoba_backup_last_success_seconds",
        "Unix time at which the snapshot of the newest backup was taken",
        |of| Some(of.last.as_ref()?.time.0.as_second()),
    ),
    (
        "kotoba_backup_last_bytes",
        "Size of the newest backup in its store",
        |of| Some(of.last.as_ref()?.bytes),
    ),
    (
        "kotoba_backup_last_duration_seconds",
        "Duration of the newest backup",
        |of| Some(of.last.as_ref()?.seconds),
    ),
    (
        "kotoba_backup_due_seconds",
        "Unix time after which the next scheduled backup is overdue",
        |of| Some(of.due.as_ref()?.0.as_second()),
    ),
    (
        "kotoba_drill_last_success_seconds",
        "Unix time at which the newest successful drill finished",
        |of| Some(of.last_drill.as_ref()?.finished_at.0.as_second()),
    ),
    (
        "kotoba_drill_due_seconds",
        "Unix time after which the next drill is overdue",
        |of| Some(of.drill_due.as_ref()?.0.as_second()),
    ),
];

/// The operator's metrics. Cheap to update; encoded when they are asked for.
pub struct Metrics {
    registry: Mutex<Registry>,
    passes: Family<PassLabels, Counter>,
    pass_seconds: Histogram,
    leading: Gauge,
    pass_started: Family<ClusterLabels, Gauge>,
    last_observed: Family<ClusterLabels, Gauge>,
    conditions: Family<ConditionLabels, Gauge>,
    reasons: Family<ReasonLabels, Gauge>,
    /// The series of `reasons` that each cluster has now.
    current_reasons: Mutex<BTreeMap<ClusterName, Vec<ReasonLabels>>>,
    stalled: Family<StalledResource, Gauge>,
    /// The series of `stalled` that the resources of each cluster have now.
    current_stalled: Mutex<BTreeMap<ClusterName, Vec<StalledResource>>>,
    backups: [Family<ClusterLabels, Gauge>; BACKUP_GAUGES.len()],
}

impl Default for Metrics {
    fn default() -> Self {
        let metrics = Metrics {
            registry: Mutex::new(Registry::default()),
            passes: Family::default(),
            pass_seconds: Histogram::new(PASS_SECONDS),
            leading: Gauge::default(),
            pass_started: Family::default(),
            last_observed: Family::default(),
            conditions: Family::default(),
            reasons: Family::default(),
            current_reasons: Mutex::default(),
            stalled: Family::default(),
            current_stalled: Mutex::default(),
            backups: Default::default(),
        };
        metrics.register();
        metrics
    }
}

impl Metrics {
    /// Returns metrics of an imaginary cluster. Every metric has a sample, which shows its labels.
    pub fn example() -> Self {
        let metrics = Metrics::default();
        let name = ClusterName {
            namespace: "default".into(),
            name: "example".into(),
        };
        metrics.pass_ended(&name, PassResult::Done, 0.0);
        metrics.set_status(&name, &KotobaClusterStatus::default());
        metrics.set_reasons(&name, &[("Ready", "AllGood")]);
        let stalled = StalledResource {
            namespace: "default".into(),
            name: "example".into(),
            kind: "KotobaDatabase".into(),
            reason: "Dropped",
        };
        metrics.set_stalled_resources(&name, vec![stalled]);
        for gauge in &metrics.backups {
            gauge.get_or_create(&labels(&name)).set(0);
        }
        metrics
    }

    fn register(&self) {
        let mut registry = self.registry.lock().expect("nothing panics while it holds this lock");
        registry.register(
            "kotoba_operator_passes",
            "Number of reconciliation passes, by result",
            self.passes.clone(),
        );
        registry.register(
            "kotoba_operator_pass_seconds",
            "Duration of reconciliation passes",
            self.pass_seconds.clone(),
        );
        registry.register(
            "kotoba_operator_leading",
            "1 if this operator replica holds the lease and is therefore active, otherwise 0",
            self.leading.clone(),
        );
        registry.register(
            "kotoba_operator_pass_started_timestamp_seconds",
            "Unix time at which the running pass began, or 0 if none is running. An old value means that it is stuck",
            self.pass_started.clone(),
        );
        registry.register(
            "kotoba_cluster_last_observed_timestamp_seconds",
            "Unix time at which the database last answered the operator",
            self.last_observed.clone(),
        );
        registry.register(
            "kotoba_cluster_condition",
            "Status of a condition of the cluster: 1 for True, 0 for False, -1 for Unknown",
            self.conditions.clone(),
        );
        registry.register(
            "kotoba_cluster_condition_reason",
            "The current reason of a condition of the cluster, in the label; the value is always 1",
            self.reasons.clone(),
        );
        registry.register(
            "kotoba_resource_stalled",
            "A KotobaDatabase or KotobaUser that is stalled, with the reason in the label; the value is always 1",
            self.stalled.clone(),
        );
        for ((name, help, _), gauge) in BACKUP_GAUGES.into_iter().zip(&self.backups) {
            registry.register(name, help, gauge.clone());
        }
    }

    /// All metrics in the OpenMetrics text format.
    pub fn encode(&self) -> Result<String, std::fmt::Error> {
        let mut text = String::new();
        let registry = self.registry.lock().expect("nothing panics while it holds this lock");
        prometheus_client::encoding::text::encode(&mut text, &registry)?;
        Ok(text)
    }

    pub fn set_leading(&self, leading: bool) {
        self.leading.set(i64::from(leading));
    }

    pub fn pass_started(&self, name: &ClusterName, at_s: i64) {
        self.pass_started.get_or_create(&labels(name)).set(at_s);
    }

    pub fn pass_ended(&self, name: &ClusterName, result: PassResult, seconds: f64) {
        self.pass_started.get_or_create(&labels(name)).set(0);
        self.passes.get_or_create(&PassLabels { result }).inc();
        self.pass_seconds.observe(seconds);
    }

    pub fn set_status(&self, name: &ClusterName, status: &KotobaClusterStatus) {
        let observed = status.last_observed_time.as_ref().map_or(0, |time| time.0.as_second());
        self.last_observed.get_or_create(&labels(name)).set(observed);
        self.set_backups(name, status.backups.as_ref());
        let reasons = status
            .conditions
            .iter()
            .map(|condition| (condition.type_.as_str(), condition.reason.as_str()));
        self.set_reasons(name, &Vec::from_iter(reasons));
        for type_ in ConditionType::ALL {
            let value = match truth_of(&status.conditions, type_) {
                ConditionStatus::True => 1,
                ConditionStatus::False => 0,
                ConditionStatus::Unknown => -1,
            };
            self.conditions.get_or_create(&condition_labels(name, type_)).set(value);
        }
    }

    pub fn set_stalled_resources(&self, cluster: &ClusterName, resources: Vec<StalledResource>) {
        replace_series(&self.stalled, &self.current_stalled, cluster, resources);
    }

    fn set_reasons(&self, name: &ClusterName, reasons: &[(&str, &str)]) {
        let series = Vec::from_iter(reasons.iter().map(|&(condition, reason)| ReasonLabels {
            namespace: name.namespace.clone(),
            name: name.name.clone(),
            condition: condition.to_owned(),
            reason: reason.to_owned(),
        }));
        replace_series(&self.reasons, &self.current_reasons, name, series);
    }

    fn set_backups(&self, name: &ClusterName, summary: Option<&BackupSummary>) {
        for ((_, _, value), gauge) in BACKUP_GAUGES.into_iter().zip(&self.backups) {
            if let Some(value) = summary.and_then(value) {
                gauge.get_or_create(&labels(name)).set(value);
            } else {
                gauge.remove(&labels(name));
            }
        }
    }

    /// Drops what was measured of a cluster that is gone.
    pub fn forget(&self, name: &ClusterName) {
        self.set_backups(name, None);
        self.set_reasons(name, &[]);
        self.pass_started.remove(&labels(name));
        self.last_observed.remove(&labels(name));
        for type_ in ConditionType::ALL {
            self.conditions.remove(&condition_labels(name, type_));
        }
    }
}

/// Replaces the series of one cluster. New series are added before old ones are removed, so that no scrape finds a gap.
fn replace_series<L: Clone + Eq + std::hash::Hash>(
    family: &Family<L, Gauge>,
    current: &Mutex<BTreeMap<ClusterName, Vec<L>>>,
    cluster: &ClusterName,
    series: Vec<L>,
) {
    for labels in &series {
        family.get_or_create(labels).set(1);
    }
    let mut current = current.lock().expect("nothing panics while it holds this lock");
    let former = current.remove(cluster).unwrap_or_default();
    for labels in former.iter().filter(|labels| !series.contains(labels)) {
        family.remove(labels);
    }
    if !series.is_empty() {
        current.insert(cluster.clone(), series);
    }
}

fn labels(name: &ClusterName) -> ClusterLabels {
    ClusterLabels {
        namespace: name.namespace.clone(),
        name: name.name.clone(),
    }
}

fn condition_labels(name: &ClusterName, type_: ConditionType) -> ConditionLabels {
    ConditionLabels {
        namespace: name.namespace.clone(),
        name: name.name.clone(),
        condition: type_.as_str(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_measured_of_a_cluster_goes_with_it() {
        let metrics = Metrics::default();
        let name = ClusterName {
            namespace: "graphs".into(),
            name: "g".into(),
        };
        metrics.pass_ended(&name, PassResult::Done, 0.2);
        metrics.set_status(&name, &KotobaClusterStatus::default());
        let shown = r#"kotoba_cluster_condition{namespace="graphs",name="g",condition="Ready"} -1"#;
        assert!(metrics.encode().unwrap().contains(shown));
        metrics.set_reasons(&name, &[("Ready", "Degraded")]);
        metrics.set_reasons(&name, &[("Ready", "AllGood")]);
        let text = metrics.encode().unwrap();
        assert!(text.contains(r#"reason="AllGood"} 1"#) && !text.contains(r#"reason="Degraded""#));
        metrics.forget(&name);
        let text = metrics.encode().unwrap();
        assert!(
            !text.contains("graphs") && text.contains(r#"passes_total{result="Done"} 1"#),
            "{text}"
        );
    }
}
