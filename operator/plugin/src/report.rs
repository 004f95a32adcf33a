//! Collects what a bug report needs into one JSON document. It reads no Secret and no ConfigMap.

use std::time::Duration;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::batch::v1::{CronJob, Job};
use k8s_openapi::api::core::v1::{Event, PersistentVolumeClaim, Pod, Service};
use k8s_openapi::api::networking::v1::NetworkPolicy;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use kotoba_operator::crd::{KotobaBackup, KotobaBackupSchedule, KotobaDatabase, KotobaUser};
use kotoba_operator::names::{
    CLUSTER_LABEL, CONTAINER, DISK_ANNOTATION, MEMBER_ANNOTATION, MOVE_ANNOTATION, OPERATOR, PAUSED_ANNOTATION,
    READ_REPLICA_OF_LABEL, REPLACE_ANNOTATION,
};
use kube::ResourceExt;
use kube::api::{Api, ListParams, LogParams};
use serde_json::{Map, Value, json};

use crate::args::ReportArgs;
use crate::error::Error;
use crate::kubectl::selectors;
use crate::resource::{Kubernetes, Object};

const LOG_LINES: i64 = 2_000;
const LOG_BYTES: i64 = 4 << 20;
/// The node of a pod may be down.
const LOG_WITHIN: Duration = Duration::from_secs(10);
const HIDDEN: &str = "(hidden)";
/// Users put passwords into variables, headers and command lines.
const HIDDEN_FIELDS: [&str; 3] = ["value", "args", "command"];
/// Other annotations may hold copies of the spec, or whatever a user has put there.
const SHOWN_ANNOTATIONS: [&str; 5] = [
    DISK_ANNOTATION,
    MEMBER_ANNOTATION,
    MOVE_ANNOTATION,
    PAUSED_ANNOTATION,
    REPLACE_ANNOTATION,
];

struct Collector<'a> {
    kubernetes: &'a Kubernetes,
    objects: Vec<Value>,
    logs: Map<String, Value>,
    /// What could not be read. The rest of the report is still useful.
    errors: Vec<String>,
}

pub async fn collect(kubernetes: &Kubernetes, args: &ReportArgs) -> Result<Value, Error> {
    let name = args.cluster.as_str();
    let mut collector = Collector {
        kubernetes,
        objects: vec![json!(kubernetes.cluster(name).await?)],
        logs: Map::new(),
        errors: Vec::new(),
    };
    let pods = collector.add_objects(name).await;
    let operators = collector.operators().await;
    if !args.no_logs {
        for pod in &pods {
            collector.add_logs(pod, Some(CONTAINER), |_| true).await;
        }
        for pod in &operators {
            // The other lines are about the clusters of other users.
            let is_own = |line: &str| {
                [name, &kubernetes.namespace]
                    .iter()
                    .all(|word| line.contains(&format!("\"{word}\"")))
            };
            collector.add_logs(pod, None, is_own).await;
        }
    }
    let mut report = json!({
        "pluginVersion": env!("CARGO_PKG_VERSION"),
        "kubernetesVersion": kubernetes.client.apiserver_version().await.ok(),
        "objects": collector.objects,
        "operators": operators,
        "logs": collector.logs,
        "errors": collector.errors,
    });
    hide_secrets(&mut report);
    Ok(report)
}

impl Collector<'_> {
    /// Returns the pods among the objects.
    async fn add_objects(&mut self, name: &str) -> Vec<Pod> {
        let [of_members, of_jobs] = selectors(name);
        self.add("", |backup: &KotobaBackup| backup.spec.cluster == name).await;
        self.add("", |schedule: &KotobaBackupSchedule| schedule.spec.cluster == name)
            .await;
        self.add("", |database: &KotobaDatabase| database.spec.cluster == name)
            .await;
        self.add("", |user: &KotobaUser| user.spec.cluster == name).await;
        self.add_all::<StatefulSet>(&of_members).await;
        self.add_all::<Service>(&of_members).await;
        self.add_all::<PodDisruptionBudget>(&of_members).await;
        self.add_all::<NetworkPolicy>(&of_members).await;
        self.add_all::<CronJob>(&of_jobs).await;
        self.add_all::<Job>(&of_jobs).await;
        for label in [CLUSTER_LABEL, READ_REPLICA_OF_LABEL] {
            self.add_all::<PersistentVolumeClaim>(&format!("{label}={name}")).await;
        }
        let pods = [self.add_all(&of_members).await, self.add_all(&of_jobs).await].concat();
        let names = Vec::from_iter(self.objects.iter().map(|object| object["metadata"]["name"].clone()));
        self.add("", |event: &Event| names.contains(&json!(event.involved_object.name)))
            .await;
        pods
    }

    async fn add_all<K: Object>(&mut self, selector: &str) -> Vec<K> {
        self.add(selector, |_| true).await
    }

    async fn add<K: Object>(&mut self, selector: &str, is_wanted: impl Fn(&K) -> bool) -> Vec<K> {
        let listed = self.kubernetes.list::<K>(selector).await;
        let mut objects = self.or_note(listed);
        objects.retain(is_wanted);
        self.objects.extend(objects.iter().map(|object| json!(object)));
        objects
    }

    async fn operators(&mut self) -> Vec<Pod> {
        let labelled = ListParams::default().labels(&format!("app.kubernetes.io/name={OPERATOR}"));
        let listed = Api::<Pod>::all(self.kubernetes.client.clone()).list(&labelled).await;
        self.or_note(
            listed
                .map(|list| list.items)
                .map_err(Error::api::<Pod>("list the operator's")),
        )
    }

    async fn add_logs(&mut self, pod: &Pod, container: Option<&str>, is_wanted: impl Fn(&str) -> bool) {
        let api: Api<Pod> = Api::namespaced(self.kubernetes.client.clone(), &pod.namespace().unwrap_or_default());
        let name = pod.name_any();
        eprintln!("reading the log of {name}");
        let mut containers = pod
            .status
            .iter()
            .flat_map(|status| status.container_statuses.iter().flatten());
        let has_restarted = containers.any(|container| container.restart_count > 0);
        for previous in [false].into_iter().chain(has_restarted.then_some(true)) {
            let params = LogParams {
                container: container.map(str::to_owned),
                tail_lines: Some(LOG_LINES),
                limit_bytes: Some(LOG_BYTES),
                previous,
                ..LogParams::default()
            };
            let log = match tokio::time::timeout(LOG_WITHIN, api.logs(&name, &params)).await {
                Ok(log) => log.map_err(Error::api::<Pod>("read the logs of")),
                Err(_) => Err(Error::Deadline { pod: name.clone() }),
            };
            let lines = self.or_note(log).lines().filter(|line| is_wanted(line)).collect();
            self.logs.insert(
                if previous {
                    format!("{name} (previous)")
                } else {
                    name.clone()
                },
                lines,
            );
        }
    }

    fn or_note<T: Default>(&mut self, read: Result<T, Error>) -> T {
        read.unwrap_or_else(|error| {
            self.errors.push(error.with_causes());
            T::default()
        })
    }
}

fn hide_secrets(value: &mut Value) {
    match value {
        Value::String(text) => *text = text.split_inclusive([' ', '"']).map(without_credentials).collect(),
        Value::Array(items) => items.iter_mut().for_each(hide_secrets),
        Value::Object(fields) => {
            fields.remove("managedFields");
            for (name, field) in fields {
                match field {
                    Value::Object(annotations) if name == "annotations" => {
                        let hidden = annotations
                            .iter_mut()
                            .filter(|(key, _)| !SHOWN_ANNOTATIONS.contains(&key.as_str()));
                        hidden.for_each(|(_, text)| *text = HIDDEN.into());
                    }
                    _ if HIDDEN_FIELDS.contains(&name.as_str()) => *field = HIDDEN.into(),
                    _ => hide_secrets(field),
                }
            }
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}

/// A URL can hold a password before its host, and a signature in its query. A word includes the separator after it.
fn without_credentials(word: &str) -> String {
    let Some((scheme, rest)) = word.split_once("://") else {
        return word.to_owned();
    };
    let (rest, separator) = rest.split_at(rest.trim_end_matches([' ', '"']).len());
    let without_query = rest.split_once('?').map_or(rest, |(before, _)| before);
    let address = without_query.rsplit_once('@').map_or(without_query, |(_, after)| after);
    format!("{scheme}://{address}{separator}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_is_hidden_wherever_a_manifest_or_a_log_can_hold_it() {
        let mut report = json!({
            "metadata": { "annotations": { "kotoba.dev/recipe": "sesame", MOVE_ANNOTATION: "class" } },
            "containers": [{ "env": [{ "name": "TOKEN", "value": "sesame" }], "args": ["--key=sesame"], "command": ["sesame"] }],
            "logs": ["GET \"https://ada:sesame@files.test/a.csv?sig=sesame\" failed"],
        });
        hide_secrets(&mut report);
        assert!(!report.to_string().contains("sesame"), "{report}");
        assert_eq!(report["logs"][0], "GET \"https://files.test/a.csv\" failed");
        assert_eq!(report["metadata"]["annotations"][MOVE_ANNOTATION], "class");
    }
}
