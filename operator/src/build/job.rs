//! Jobs that run `kotoba backup`, `restore` and `migrate` from the cluster's own image. They alone get the credentials of a store.

mod endless;
mod issuer;
mod migration;

use std::collections::BTreeMap;

use k8s_openapi::api::batch::v1::{CronJob, CronJobSpec, Job, JobSpec, JobTemplateSpec};
use k8s_openapi::api::core::v1::{Affinity, Container, EnvVar, PodSpec, PodTemplateSpec, ResourceRequirements};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
use kotoba_tls::files::{CA, MEMBER};
use kube::{Resource, ResourceExt};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::pod::{as_typed, container_security, mount, pod_security, resources, tls_volume};
use super::with;
use crate::crd::{Drill, JobOptions, KotobaBackup, KotobaBackupSchedule, Metadata, Recovery, Store};
use crate::names::{
    BACKUP_KEYS, CLIENT_PORT, CONTAINER, GENERATION_ANNOTATION, JOB_OF_LABEL, OPERATOR, OWNER_LABEL,
    POD_DIGEST_ANNOTATION, SCHEDULE_LABEL, TASK_LABEL, TEMPLATE_DIGEST_ANNOTATION, TLS_DIRECTORY, TLS_VOLUME,
};
use crate::platform::Platform;
use crate::validate::{ValidatedCluster, quantity};

pub const BACKUP: &str = "backup";
pub const DRILL: &str = "drill";
pub const ARCHIVE: &str = "archive";
pub(super) const FOLLOW: &str = "follow";
const RESTORE: &str = "restore";
const MIGRATE: &str = "migrate";
const PROMOTE: &str = "promote";
const WITH_USERS: &str = "--with-users";
const REPORT: &str = "--report=/dev/termination-log";
const STORE_DIRECTORY: &str = "/backups";
const SCRATCH_DIRECTORY: &str = "/scratch";
const CA_DIRECTORY: &str = "/etc/kotoba/store";
const DEFAULT_DEADLINE_HOURS: i32 = 24;
/// Each attempt goes on where the one before it stopped; together they outlast ten minutes of trouble.
const RETRIES: i32 = 6;
/// A run that could not begin in its time is made up for, unless that is longer ago.
const LATE_START_S: i64 = 6 * 60 * 60;
/// The exit code of `kotoba` for arguments that cannot be right. Another attempt would end in the same way.
const USAGE_EXIT_CODE: i32 = 2;
/// The operator has read the report of a job long before this time is over.
const REPLACEMENT_KEPT_S: i32 = 24 * 60 * 60;

/// The cluster that jobs work for.
pub struct Jobs<'a> {
    pub cluster: &'a ValidatedCluster,
    pub image: &'a str,
    pub platform: &'a Platform,
    /// All members speak TLS, so a job logs in with the certificate for backups.
    pub has_certificate: bool,
}

/// What a job is made from.
struct Task<'a> {
    name: &'static str,
    owner: OwnerReference,
    generation: i64,
    /// The jobs of a follower and of a migration have none.
    store: Option<&'a Store>,
    options: &'a JobOptions,
    arguments: Vec<String>,
}

impl Jobs<'_> {
    pub fn restore(&self, recovery: &Recovery) -> Job {
        let mut arguments = vec![RESTORE.to_owned(), self.member_addresses()];
        arguments.extend(recovery.backup.iter().map(|id| format!("--backup={id}")));
        arguments.extend(recovery.cluster_id.iter().map(|id| format!("--of-cluster={id}")));
        arguments.extend(recovery.to.iter().map(|target| format!("--to={target}")));
        arguments.extend(self.cluster.follow.iter().map(|_| "--follower".to_owned()));
        arguments.extend(recovery.with_users.then(|| WITH_USERS.to_owned()));
        let task = Task {
            name: RESTORE,
            owner: self.cluster.owner.clone(),
            generation: self.cluster.generation,
            store: Some(&recovery.store),
            options: &recovery.job,
            arguments,
        };
        let mut job = self.job(self.cluster.name.restore_job(), &task);
        let codes = json!({ "containerName": CONTAINER, "operator": "In", "values": [USAGE_EXIT_CODE] });
        let policy = json!({ "rules": [{ "action": "FailJob", "onExitCodes": codes }] });
        job.spec.get_or_insert_default().pod_failure_policy = Some(typed(policy));
        job
    }

    pub fn backup(&self, backup: &KotobaBackup) -> Job {
        let tag = format!("backup/{}/{}", backup.name_any(), backup.uid().unwrap_or_default());
        let task = Task::of(
            BACKUP,
            backup,
            (&backup.spec.store, &backup.spec.job),
            self.create(&tag, backup.spec.with_users),
        );
        self.job(format!("{}-{BACKUP}", backup.name_any()), &task)
    }

    /// Its tag keeps it from deleting the backups of others in the same store.
    pub fn scheduled_backups(&self, schedule: &KotobaBackupSchedule) -> CronJob {
        let (spec, mut arguments) = (
            &schedule.spec,
            self.create(&format!("schedule/{}", schedule.name_any()), schedule.spec.with_users),
        );
        arguments.extend(spec.keep.count.map(|count| format!("--keep={count}")));
        arguments.extend(spec.keep.days.map(|days| format!("--keep-days={days}")));
        let task = Task::of(BACKUP, schedule, (&spec.store, &spec.job), arguments);
        let mut pod = self.pod(&task);
        // An image before 0.6.0 ignores the variable, whereas it would refuse a flag.
        if let Some(status) = schedule
            .status
            .as_ref()
            .filter(|status| !status.earlier_cluster_ids.is_empty())
        {
            pod.containers[0].env.get_or_insert_default().push(EnvVar {
                name: "KOTOBA_EARLIER_CLUSTERS".to_owned(),
                value: Some(as_typed(&status.earlier_cluster_ids.join(","))),
                value_from: None,
            });
        }
        self.cron_job(schedule, &task, self.job_spec(&task, pod), &spec.schedule, spec.suspend)
    }

    pub fn drills(
        &self,
        schedule: &KotobaBackupSchedule,
        drill: &Drill,
        cluster_id: &str,
        has_backup: bool,
    ) -> CronJob {
        let spec = &schedule.spec;
        let arguments = [
            BACKUP.to_owned(),
            DRILL.to_owned(),
            format!("--of-cluster={cluster_id}"),
            format!("--dir={SCRATCH_DIRECTORY}"),
        ];
        let task = Task::of(DRILL, schedule, (&spec.store, &spec.job), arguments.into());
        let mut claim = json!({ "spec": self.scratch_claim(drill.storage_size.as_ref()) });
        if !self.cluster.common_metadata.is_empty() {
            claim["metadata"] = json!(self.cluster.common_metadata);
        }
        let mut pod = self.pod(&task);
        let volume = json!({ "ephemeral": { "volumeClaimTemplate": claim } });
        add_volume(&mut pod, "scratch", volume, SCRATCH_DIRECTORY, false);
        pod.containers[0].resources = Some(
            spec.job
                .resources
                .clone()
                .unwrap_or_else(|| resources(&self.cluster.compute)),
        );
        let job = JobSpec {
            // Each attempt takes another volume.
            backoff_limit: Some(1),
            ..self.job_spec(&task, pod)
        };
        self.cron_job(schedule, &task, job, &drill.schedule, spec.suspend || !has_backup)
    }

    /// The services of a closed cluster have no endpoints, so a job asks the members by their own names.
    fn member_addresses(&self) -> String {
        let members = Vec::from_iter((0..self.cluster.replicas).map(|slot| self.cluster.name.client_address(slot)));
        format!("--cluster={}", members.join(","))
    }

    fn scratch_claim(&self, size: Option<&String>) -> Value {
        json!({
            "accessModes": ["ReadWriteOnce"],
            "storageClassName": self.cluster.storage_class,
            "resources": { "requests": { "storage": size.cloned().unwrap_or_else(|| self.size_of_one_copy()) } },
        })
    }

    fn size_of_one_copy(&self) -> String {
        let ValidatedCluster {
            replicas,
            replication_factor,
            ..
        } = *self.cluster;
        let copies = if replication_factor == 0 { 3 } else { replication_factor }.min(replicas);
        let bytes = quantity(&self.cluster.storage_size).unwrap_or_default() * f64::from(replicas) / f64::from(copies);
        format!("{}Mi", (bytes / f64::from(1 << 20)).ceil())
    }

    fn create(&self, tag: &str, with_users: bool) -> Vec<String> {
        let cluster = format!("--cluster={}", self.cluster.name.service_address(CLIENT_PORT));
        let tag = format!("--tag={tag}");
        let arguments = [BACKUP, "create", &cluster, "--verify", &tag].into_iter();
        arguments
            .chain(with_users.then_some(WITH_USERS))
            .map(str::to_owned)
            .collect()
    }

    fn job(&self, name: String, task: &Task) -> Job {
        let spec = self.job_spec(task, self.pod(task));
        Job {
            metadata: with_pod_digest(self.owned(name, task), &spec),
            spec: Some(spec),
            status: None,
        }
    }

    fn cron_job(
        &self,
        schedule: &KotobaBackupSchedule,
        task: &Task,
        job: JobSpec,
        times: &str,
        is_suspended: bool,
    ) -> CronJob {
        let mut of_jobs = with_pod_digest(self.metadata(task), &job);
        of_jobs
            .labels
            .get_or_insert_default()
            .insert(SCHEDULE_LABEL.to_owned(), schedule.name_any());
        CronJob {
            metadata: self.owned(format!("{}-{}", schedule.name_any(), task.name), task),
            spec: CronJobSpec {
                schedule: times.to_owned(),
                time_zone: schedule.spec.time_zone.clone(),
                suspend: Some(is_suspended),
                concurrency_policy: Some("Forbid".to_owned()),
                starting_deadline_seconds: Some(LATE_START_S),
                successful_jobs_history_limit: Some(1),
                failed_jobs_history_limit: Some(1),
                job_template: JobTemplateSpec {
                    metadata: Some(of_jobs),
                    spec: Some(job),
                },
            }
            .into(),
            status: None,
        }
    }

    fn job_spec(&self, task: &Task, pod: PodSpec) -> JobSpec {
        JobSpec {
            backoff_limit: Some(RETRIES),
            active_deadline_seconds: Some(
                i64::from(task.options.deadline_hours.unwrap_or(DEFAULT_DEADLINE_HOURS)) * 3_600,
            ),
            template: PodTemplateSpec {
                metadata: Some(self.metadata_with(task, &task.options.metadata)),
                spec: Some(pod),
            },
            ..JobSpec::default()
        }
    }

    fn owned(&self, name: String, task: &Task) -> ObjectMeta {
        ObjectMeta {
            name: Some(name),
            namespace: Some(self.cluster.name.namespace.clone()),
            owner_references: Some(vec![task.owner.clone()]),
            ..self.metadata(task)
        }
    }

    fn metadata(&self, task: &Task) -> ObjectMeta {
        self.metadata_with(task, &Metadata::default())
    }

    fn metadata_with(&self, task: &Task, added: &Metadata) -> ObjectMeta {
        let labels = [
            ("app.kubernetes.io/name", "kotoba"),
            ("app.kubernetes.io/component", task.name),
            ("app.kubernetes.io/managed-by", OPERATOR),
            (JOB_OF_LABEL, &self.cluster.name.name),
            (OWNER_LABEL, &task.owner.uid),
            (TASK_LABEL, task.name),
        ];
        let own = ObjectMeta {
            labels: Some(labels.map(|(key, value)| (key.to_owned(), value.to_owned())).into()),
            annotations: Some(BTreeMap::from([(
                GENERATION_ANNOTATION.to_owned(),
                task.generation.to_string(),
            )])),
            ..ObjectMeta::default()
        };
        with(with(own, added), &self.cluster.common_metadata)
    }

    fn pod(&self, task: &Task) -> PodSpec {
        let members = self.cluster.overlay.lay_over(PodTemplateSpec {
            metadata: Some(ObjectMeta::default()),
            spec: Some(PodSpec {
                security_context: Some(pod_security(self.platform)),
                ..PodSpec::default()
            }),
        });
        let (members, account) = (
            members.spec.unwrap_or_default(),
            task.options.service_account_name.as_ref(),
        );
        let own = task.options.clone();
        let node_affinity = own.node_affinity.or_else(|| members.affinity?.node_affinity);
        let mut pod = PodSpec {
            restart_policy: Some("Never".to_owned()),
            service_account_name: Some(account.unwrap_or(&self.cluster.name.name).clone()),
            automount_service_account_token: Some(false),
            enable_service_links: Some(false),
            security_context: members.security_context,
            image_pull_secrets: members.image_pull_secrets,
            node_selector: own.node_selector.or(members.node_selector),
            tolerations: own.tolerations.or(members.tolerations),
            // The rules that keep members apart would keep a job off every node that has a member.
            affinity: node_affinity.map(|nodes| Affinity {
                node_affinity: Some(nodes),
                ..Affinity::default()
            }),
            priority_class_name: own.priority_class_name.or(members.priority_class_name),
            dns_policy: members.dns_policy,
            dns_config: members.dns_config,
            host_aliases: members.host_aliases,
            containers: vec![self.container(task)],
            ..PodSpec::default()
        };
        // A drill asks the store alone.
        if self.has_certificate && task.name != DRILL {
            // Only the certificate of the members has the rights for the users, for a promotion and for a first load.
            let needs_admin = task
                .arguments
                .iter()
                .any(|argument| [WITH_USERS, PROMOTE, MIGRATE].contains(&argument.as_str()));
            self.add_certificate(&mut pod, if needs_admin { MEMBER } else { BACKUP_KEYS });
        }
        if let Some(claim) = task.store.and_then(|store| store.claim_name.as_ref()) {
            let volume = json!({ "persistentVolumeClaim": { "claimName": claim } });
            add_volume(
                &mut pod,
                "store",
                volume,
                STORE_DIRECTORY,
                ![BACKUP, ARCHIVE].contains(&task.name),
            );
        }
        if let Some(map) = task.store.and_then(|store| store.ca_config_map.as_ref()) {
            add_volume(
                &mut pod,
                "store-ca",
                json!({ "configMap": { "name": map } }),
                CA_DIRECTORY,
                true,
            );
        }
        pod
    }

    fn add_certificate(&self, pod: &mut PodSpec, keys: [&'static str; 2]) {
        pod.volumes
            .get_or_insert_default()
            .push(tls_volume(self.cluster, &[keys], false));
        let container = &mut pod.containers[0];
        container
            .volume_mounts
            .get_or_insert_default()
            .push(mount(TLS_VOLUME, TLS_DIRECTORY, true));
        container
            .env
            .get_or_insert_default()
            .extend(certificate_variables(keys));
    }

    fn container(&self, task: &Task) -> Container {
        let place = task
            .store
            .map(|store| ["--", store.url.as_deref().unwrap_or(STORE_DIRECTORY)]);
        let last = [REPORT].into_iter().chain(place.into_iter().flatten());
        let store = task.store.cloned().unwrap_or_default();
        let arguments = task.arguments.iter().map(String::as_str).chain(last);
        let endpoint_variable = match store.url.as_ref().and_then(|url| url.split_once("://")) {
            Some(("gs", _)) => "GOOGLE_BASE_URL",
            Some(("az", _)) => "AZURE_STORAGE_ENDPOINT",
            Some(_) | None => "AWS_ENDPOINT_URL",
        };
        // Only images before 0.6.0 read this. Later ones always refuse to open data that needed a login.
        let refuses_opening = task.name == RESTORE && self.cluster.security.access.is_none();
        let variables = [
            (endpoint_variable, store.endpoint.clone()),
            ("AZURE_STORAGE_ACCOUNT_NAME", store.account.clone()),
            ("KOTOBA_REFUSE_OPENING", refuses_opening.then(|| "true".to_owned())),
            ("AWS_REGION", store.region.clone()),
            (
                "AWS_CA_BUNDLE",
                store.ca_config_map.as_ref().map(|_| format!("{CA_DIRECTORY}/ca.crt")),
            ),
        ];
        let variable = |(name, value): (&str, Option<String>)| {
            Some(EnvVar {
                name: name.to_owned(),
                value: Some(as_typed(&value?)),
                value_from: None,
            })
        };
        // Of two variables with one name, the later one counts.
        let of_user = (task.options.env.iter()).map(|(name, value)| (name.as_str(), Some(value.clone())));
        let usual = || -> ResourceRequirements { typed(json!({ "requests": { "cpu": "100m", "memory": "256Mi" } })) };
        Container {
            name: CONTAINER.to_owned(),
            image: Some(self.image.to_owned()),
            image_pull_policy: Some(self.cluster.image_pull_policy.as_str().to_owned()),
            args: Some(arguments.map(as_typed).collect()),
            env: Some(of_user.chain(variables).filter_map(variable).collect()),
            env_from: store
                .secret
                .as_ref()
                .map(|name| typed(json!([{ "secretRef": { "name": name } }]))),
            resources: Some(task.options.resources.clone().unwrap_or_else(usual)),
            security_context: Some(container_security()),
            termination_message_policy: Some("FallbackToLogsOnError".to_owned()),
            ..Container::default()
        }
    }
}

impl<'a> Task<'a> {
    fn of(
        name: &'static str,
        owner: &impl Resource<DynamicType = ()>,
        (store, options): (&'a Store, &'a JobOptions),
        arguments: Vec<String>,
    ) -> Self {
        Task {
            name,
            owner: owner.controller_owner_ref(&()).unwrap_or_default(),
            generation: owner.meta().generation.unwrap_or_default(),
            store: Some(store),
            options,
            arguments,
        }
    }
}

/// Returns a job from the template of a CronJob, which makes up for a run whose job was deleted.
pub fn replacement(cron_job: &CronJob) -> Job {
    let JobTemplateSpec { metadata, spec } = cron_job.spec.clone().unwrap_or_default().job_template;
    let mut job = Job {
        metadata: ObjectMeta {
            namespace: cron_job.namespace(),
            owner_references: cron_job.metadata.owner_references.clone(),
            ..metadata.unwrap_or_default()
        },
        spec: spec.map(|spec| JobSpec {
            ttl_seconds_after_finished: Some(REPLACEMENT_KEPT_S),
            ..spec
        }),
        status: None,
    };
    job.metadata.name = Some(format!(
        "{}-{}",
        cron_job.name_any(),
        job.annotations()[TEMPLATE_DIGEST_ANNOTATION]
    ));
    job
}

/// Returns a job from the template of a CronJob, which does not wait for its time.
///
/// The job's name stays the same until the occasion or the schedule changes, so a job that has failed is not started again at once.
pub fn immediate(cron_job: &CronJob, occasion: &str) -> Job {
    let mut job = replacement(cron_job);
    let suffix = digest(&(occasion, job.annotations()));
    job.metadata.name = Some(format!("{}-{suffix}", cron_job.name_any()));
    job
}

fn with_pod_digest(mut metadata: ObjectMeta, job: &JobSpec) -> ObjectMeta {
    let mut template = job.template.clone();
    // Every edit of the resource changes this annotation.
    template
        .metadata
        .get_or_insert_default()
        .annotations
        .get_or_insert_default()
        .remove(GENERATION_ANNOTATION);
    // Release 0.3 built this pod. Its jobs are compared with it, so that an upgrade of the operator restarts none.
    let earlier_pod = job.template.spec.clone().map(|pod| PodSpec {
        restart_policy: Some("Never".to_owned()),
        affinity: None,
        priority_class_name: None,
        dns_policy: None,
        dns_config: None,
        host_aliases: None,
        ..pod
    });
    let annotations = metadata.annotations.get_or_insert_default();
    annotations.insert(TEMPLATE_DIGEST_ANNOTATION.to_owned(), digest(&template));
    annotations.insert(POD_DIGEST_ANNOTATION.to_owned(), digest(&earlier_pod));
    metadata
}

/// The digest is short, because it becomes a part of a job's name.
fn digest(pod: &impl serde::Serialize) -> String {
    let text = serde_json::to_vec(pod).expect("a pod has a JSON form");
    blake3::hash(&text).to_hex()[..10].to_owned()
}

fn certificate_variables([certificate, key]: [&str; 2]) -> [EnvVar; 3] {
    let files = [("KOTOBA_CA", CA), ("KOTOBA_CERT", certificate), ("KOTOBA_KEY", key)];
    files.map(|(name, file)| typed(json!({ "name": name, "value": format!("{TLS_DIRECTORY}/{file}") })))
}

fn add_volume(pod: &mut PodSpec, name: &str, mut source: Value, path: &str, is_read_only: bool) {
    source["name"] = name.into();
    pod.volumes.get_or_insert_default().push(typed(source));
    pod.containers[0]
        .volume_mounts
        .get_or_insert_default()
        .push(mount(name, path, is_read_only));
}

fn typed<T: DeserializeOwned>(value: Value) -> T {
    serde_json::from_value(value).expect("it is written as Kubernetes reads it")
}
