//! The commands `backup` and `backups`. Both use the store of a schedule, or else that of the newest `KotobaBackup`.

use k8s_openapi::api::batch::v1::{CronJob, Job, JobSpec};
use k8s_openapi::api::core::v1::PodSpec;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kotoba_operator::build::job::{BACKUP, Jobs};
use kotoba_operator::crd::{
    ConditionType, KotobaBackup, KotobaBackupSchedule, KotobaBackupSpec, KotobaCluster, condition_of,
};
use kotoba_operator::names::{CONTAINER, OWNER_LABEL, TASK_LABEL, TLS_DIRECTORY, TLS_VOLUME};
use kotoba_operator::platform::Platform;
use kotoba_operator::validate::validate;
use kube::ResourceExt;
use kube::api::DeleteParams;
use serde_json::Value;

use crate::args::{BackupArgs, BackupsArgs};
use crate::error::Error;
use crate::job;
use crate::output::Record;
use crate::resource::Kubernetes;
use crate::wait::{NOT_SEEN, Seen, until};

/// Kubernetes removes a job so long after its end.
const JOB_KEPT_S: i32 = 300;
pub const READING: &str = "a job is reading the store";

/// The resource whose store and options are used.
enum Model {
    Schedule(Box<KotobaBackupSchedule>),
    Backup(Box<KotobaBackup>),
}

impl Model {
    fn into_spec(self) -> KotobaBackupSpec {
        match self {
            Model::Backup(backup) => backup.spec,
            Model::Schedule(schedule) => KotobaBackupSpec {
                cluster: schedule.spec.cluster,
                store: schedule.spec.store,
                with_users: schedule.spec.with_users,
                job: schedule.spec.job,
            },
        }
    }
}

async fn model(kubernetes: &Kubernetes, args: &BackupArgs) -> Result<Model, Error> {
    let cluster = &args.cluster;
    let mut schedules: Vec<KotobaBackupSchedule> = kubernetes.list("").await?;
    schedules.retain(|schedule| {
        schedule.spec.cluster == *cluster && args.schedule.iter().all(|name| *name == schedule.name_any())
    });
    if schedules.len() > 1 {
        let names = Vec::from_iter(schedules.iter().map(ResourceExt::name_any)).join(", ");
        return Err(Error::Refused(format!(
            "kotobacluster {cluster} has the schedules {names}: choose one with --schedule"
        )));
    }
    if let Some(schedule) = schedules.pop() {
        return Ok(Model::Schedule(Box::new(schedule)));
    }
    if let Some(name) = &args.schedule {
        return Err(Error::Refused(format!(
            "kotobacluster {cluster} has no schedule {name}"
        )));
    }
    let backups = kubernetes.list::<KotobaBackup>("").await?.into_iter();
    let newest = backups
        .filter(|backup| backup.spec.cluster == *cluster)
        .max_by_key(ResourceExt::creation_timestamp);
    newest.map(Box::new).map(Model::Backup).ok_or_else(|| {
        Error::Refused(format!(
            "no store is known for kotobacluster {cluster}: create a KotobaBackupSchedule, as docs/kubernetes-backups.md describes"
        ))
    })
}

/// Creates a `KotobaBackup`, and returns a sentence about its result.
pub async fn create(kubernetes: &Kubernetes, args: BackupArgs) -> Result<String, Error> {
    kubernetes.cluster(&args.cluster).await?;
    let spec = model(kubernetes, &args).await?.into_spec();
    let metadata = ObjectMeta {
        generate_name: Some(format!("{}-", args.cluster)),
        ..ObjectMeta::default()
    };
    let name = kubernetes
        .create(&KotobaBackup {
            metadata,
            spec,
            status: None,
        })
        .await?
        .name_any();
    eprintln!("created kotobabackup {name}");
    until(args.wait, async || {
        let backup = kubernetes.get::<KotobaBackup>(&name).await?;
        let backup = backup.ok_or_else(|| Error::Failed(format!("kotobabackup {name} was deleted")))?;
        match condition_of(&backup.status.unwrap_or_default().conditions, ConditionType::Ready) {
            Some(ready) if ready.status == "True" => {
                Ok(Seen::Done(format!("The backup is verified: {}.", ready.message)))
            }
            Some(ready) if ready.reason == "Failed" => Err(Error::Failed(ready.message.clone())),
            Some(ready) => Ok(Seen::Waiting(ready.message.clone())),
            None => Ok(Seen::Waiting(NOT_SEEN.to_owned())),
        }
    })
    .await
}

/// Lists the store, or deletes one backup, in a job of its own, because only the pods of jobs have its keys and its volume.
pub async fn list(kubernetes: &Kubernetes, args: BackupsArgs) -> Result<Vec<Record>, Error> {
    let task = if args.delete.is_some() { "delete" } else { "list" };
    let mut arguments = Vec::from([BACKUP, task, "--output=json"].map(str::to_owned));
    arguments.extend(args.delete.map(|id| format!("--backup={id}")));
    arguments.extend(args.force.then(|| "--force".to_owned()));
    let (mut job, owner) = job_on_store(kubernetes, (&args.store, args.image), task, arguments).await?;
    let spec = job.spec.get_or_insert_default();
    spec.active_deadline_seconds = Some(args.store.wait.timeout_s.into());
    if kubernetes.get::<KotobaCluster>(&args.store.cluster).await?.is_none() {
        detach(spec.template.spec.get_or_insert_default(), &args.store.cluster);
    }
    let name = kubernetes.create(&job).await?.name_any();
    let output = async {
        job::wait_for(kubernetes, &owner, READING, args.store.wait).await?;
        job::log(kubernetes, &owner).await
    };
    let output = output.await;
    // If this fails, the job expires.
    let _ = kubernetes.api::<Job>().delete(&name, &DeleteParams::background()).await;
    let mut records = Vec::new();
    for line in output?.lines() {
        match serde_json::from_str::<Value>(line) {
            Ok(backup) if backup["id"].is_string() => records.push(record(&backup)),
            Ok(_) | Err(_) => eprintln!("{}", crate::table::printable(line)),
        }
    }
    Ok(records)
}

/// Takes from a pod what may have gone with its cluster. A command that only uses the store needs none of it.
fn detach(pod: &mut PodSpec, cluster: &str) {
    pod.service_account_name.take_if(|account| account == cluster);
    pod.service_account = None;
    pod.volumes
        .get_or_insert_default()
        .retain(|volume| volume.name != TLS_VOLUME);
    for container in &mut pod.containers {
        (container.volume_mounts.get_or_insert_default()).retain(|mount| mount.name != TLS_VOLUME);
        let names_certificate = |value: &String| value.starts_with(TLS_DIRECTORY);
        (container.env.get_or_insert_default()).retain(|variable| !variable.value.iter().any(names_certificate));
    }
}

/// Returns a job like that of the backups, which runs another command on their store. The text names its owner.
pub async fn job_on_store(
    kubernetes: &Kubernetes,
    (args, image): (&BackupArgs, Option<String>),
    task: &str,
    arguments: Vec<String>,
) -> Result<(Job, String), Error> {
    let model = model(kubernetes, args).await?;
    let of_backups = match &model {
        Model::Schedule(schedule) => {
            let name = format!("{}-{BACKUP}", schedule.name_any());
            let cron_job = kubernetes.get::<CronJob>(&name).await?;
            cron_job.and_then(|cron_job| cron_job.spec?.job_template.spec)
        }
        Model::Backup(backup) => {
            let job = kubernetes
                .get::<Job>(&format!("{}-{BACKUP}", backup.name_any()))
                .await?;
            job.and_then(|job| job.spec)
        }
    };
    let of_backups = of_backups.or_else(|| job_without_cluster(model.into_spec(), image.as_deref()?));
    let owner = format!("{task}-{}", k8s_openapi::jiff::Timestamp::now().as_nanosecond());
    let job = of_backups.and_then(|spec| derived_job(spec, (&args.cluster, image), (task, &owner), arguments));
    let refusal = "the operator has no job for this store yet: wait until the KotobaBackupSchedule is Ready, or give \
                   `kubectl kotoba backups` the image of the database with --image";
    Ok((job.ok_or_else(|| Error::Refused(refusal.to_owned()))?, owner))
}

/// Returns the job that the operator would make for a backup of a cluster with the default spec.
fn job_without_cluster(spec: KotobaBackupSpec, image: &str) -> Option<JobSpec> {
    let metadata = ObjectMeta {
        name: Some(spec.cluster.clone()),
        namespace: Some(String::new()),
        uid: Some(spec.cluster.clone()),
        ..ObjectMeta::default()
    };
    let cluster = KotobaCluster {
        metadata: metadata.clone(),
        spec: serde_json::from_value(serde_json::json!({})).ok()?,
        status: None,
    };
    let jobs = Jobs {
        cluster: &validate(&cluster, Some(image)).ok()?,
        image,
        platform: &Platform::default(),
        has_certificate: false,
    };
    let status = None;
    jobs.backup(&KotobaBackup { metadata, spec, status }).spec
}

fn derived_job(
    of_backups: JobSpec,
    (cluster, image): (&str, Option<String>),
    (task, owner): (&str, &str),
    mut arguments: Vec<String>,
) -> Option<Job> {
    let mut template = of_backups.template;
    let labels = template.metadata.as_mut()?.labels.as_mut()?;
    // Kubernetes has tied the template of a job to that job with these labels.
    labels.retain(|key, _| !key.ends_with("controller-uid") && !key.ends_with("job-name"));
    labels.insert(OWNER_LABEL.to_owned(), owner.to_owned());
    labels.insert(TASK_LABEL.to_owned(), task.to_owned());
    let metadata = ObjectMeta {
        generate_name: Some(format!("{cluster}-{task}-")),
        labels: Some(labels.clone()),
        ..ObjectMeta::default()
    };
    let container = template
        .spec
        .as_mut()?
        .containers
        .iter_mut()
        .find(|container| container.name == CONTAINER)?;
    let store = container.args.take()?.pop()?;
    arguments.extend(["--".to_owned(), store]);
    container.args = Some(arguments);
    container.image = image.or(container.image.take());
    let spec = JobSpec {
        template,
        backoff_limit: Some(0),
        active_deadline_seconds: of_backups.active_deadline_seconds,
        ttl_seconds_after_finished: Some(JOB_KEPT_S),
        ..JobSpec::default()
    };
    Some(Job {
        metadata,
        spec: Some(spec),
        status: None,
    })
}

/// A restore can reach any time from that of a backup to the end of the archive that continues it.
fn record(backup: &Value) -> Record {
    let names = ["id", "cluster_id", "state", "nodes", "relationships", "bytes", "time"];
    let record = names.into_iter().fold(Record::default(), |record, name| {
        record.field(name, backup[name].clone())
    });
    record.field("recoverable_until", backup["archived_until"].clone())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_store_can_be_read_without_its_cluster() {
        let spec = serde_json::json!({ "cluster": "g", "store": { "url": "s3://b/g", "secret": "keys" } });
        let of_backups = job_without_cluster(serde_json::from_value(spec).unwrap(), "kotoba:1").unwrap();
        let job = derived_job(of_backups, ("g", None), ("list", "list-1"), vec!["list".into()]).unwrap();
        let mut pod = job.spec.unwrap().template.spec.unwrap();
        detach(&mut pod, "g");
        assert_eq!(pod.service_account_name, None);
        assert_eq!(pod.containers[0].args.as_deref().unwrap(), ["list", "--", "s3://b/g"]);
        assert_eq!(pod.containers[0].image.as_deref(), Some("kotoba:1"));
    }
}
