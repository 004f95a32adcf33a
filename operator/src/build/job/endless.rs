//! Jobs that run until they are deleted: the archiver of a schedule, and the carrier of a follower's changes.

use k8s_openapi::api::batch::v1::{Job, JobSpec};
use k8s_openapi::api::core::v1::PodSpec;
use kube::ResourceExt;
use serde_json::json;

use super::{ARCHIVE, BACKUP, FOLLOW, Jobs, PROMOTE, Task, add_volume, typed, with_pod_digest};
use crate::crd::{Follow, KotobaBackupSchedule, Promotion};
use crate::names::{CLIENT_PORT, PASSWORD_KEY, SCHEDULE_LABEL};

const SOURCE_CA_DIRECTORY: &str = "/etc/kotoba/source";

impl Jobs<'_> {
    pub fn archive(&self, schedule: &KotobaBackupSchedule) -> Job {
        let arguments = vec![BACKUP.to_owned(), ARCHIVE.to_owned(), self.own_address()];
        let task = Task::of(ARCHIVE, schedule, (&schedule.spec.store, &schedule.spec.job), arguments);
        let mut job = self.endless(format!("{}-{ARCHIVE}", schedule.name_any()), &task, self.pod(&task));
        job.labels_mut().insert(SCHEDULE_LABEL.to_owned(), schedule.name_any());
        job
    }

    /// The job promotes the cluster instead if the spec says so.
    pub fn follow(&self, follow: &Follow) -> Job {
        let source = format!("--source={}", follow.source);
        let command: &[&str] = match follow.promote {
            None => &["run", &source],
            Some(Promotion::Switchover) => &[PROMOTE, &source],
            Some(Promotion::Failover) => &[PROMOTE, "--failover", "--yes"],
        };
        let arguments = [FOLLOW].iter().chain(command).map(|argument| (*argument).to_owned());
        let task = Task {
            name: FOLLOW,
            owner: self.cluster.owner.clone(),
            generation: self.cluster.generation,
            store: None,
            options: &follow.job,
            arguments: arguments.chain([self.own_address()]).collect(),
        };
        let mut pod = self.pod(&task);
        // A failover must not wait for a Secret that went with the source.
        if follow.promote != Some(Promotion::Failover) {
            add_login(&mut pod, follow);
        }
        self.endless(self.cluster.name.follow_job(), &task, pod)
    }

    pub(super) fn own_address(&self) -> String {
        format!("--cluster={}", self.cluster.name.service_address(CLIENT_PORT))
    }

    /// The command ends when it keeps failing. The kubelet then starts it again with the present keys, also without an operator.
    pub(super) fn endless(&self, name: String, task: &Task, mut pod: PodSpec) -> Job {
        pod.restart_policy = Some("OnFailure".to_owned());
        let spec = JobSpec {
            active_deadline_seconds: None,
            backoff_limit: Some(i32::MAX),
            ..self.job_spec(task, pod)
        };
        Job {
            metadata: with_pod_digest(self.owned(name, task), &spec),
            spec: Some(spec),
            status: None,
        }
    }
}

fn add_login(pod: &mut PodSpec, follow: &Follow) {
    let mut variables = Vec::new();
    if let Some(secret) = &follow.secret {
        for (name, key) in [
            ("KOTOBA_SOURCE_USER", "username"),
            ("KOTOBA_SOURCE_PASSWORD", PASSWORD_KEY),
        ] {
            variables.push(json!({ "name": name, "valueFrom": { "secretKeyRef": { "name": secret, "key": key } } }));
        }
    }
    if let Some(map) = &follow.ca_config_map {
        add_volume(
            pod,
            "source-ca",
            json!({ "configMap": { "name": map } }),
            SOURCE_CA_DIRECTORY,
            true,
        );
        variables.push(json!({ "name": "KOTOBA_SOURCE_CA", "value": format!("{SOURCE_CA_DIRECTORY}/ca.crt") }));
    }
    let environment = pod.containers[0].env.get_or_insert_default();
    environment.extend(variables.into_iter().map(typed::<k8s_openapi::api::core::v1::EnvVar>));
}
