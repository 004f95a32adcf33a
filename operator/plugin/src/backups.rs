//! The commands `backup` and `backups`. Both use the store of a schedule, or else that of the newest `KotobaBackup`.

use k8s_openapi::api::batch::v1::{CronJob, Job, JobSpec};
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kotoba_operator::build::job::BACKUP;
use kotoba_operator::crd::{ConditionType, KotobaBackup, KotobaBackupSchedule, KotobaBackupSpec, condition_of};
use kotoba_operator::names::{CONTAINER, OWNER_LABEL, TASK_LABEL};
use kotoba_operator::observe::{Run, read_jobs};
use kube::ResourceExt;
use kube::api::{DeleteParams, LogParams};
use serde_json::Value;

use crate::args::{BackupArgs, WaitArgs};
use crate::error::Error;
use crate::output::Record;
use crate::resource::Kubernetes;
use crate::wait::{NOT_SEEN, Seen, until};

/// Kubernetes removes a job so long after its end.
const JOB_KEPT_S: i32 = 300;

/// The resource whose store and options are used.
enum Model {
    Schedule(Box<KotobaBackupSchedule>),
    Backup(Box<KotobaBackup>),
}

async fn model(kubernetes: &Kubernetes, args: &BackupArgs) -> Result<Model, Error> {
    let cluster = &args.cluster;
    kubernetes.cluster(cluster).await?;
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
    let spec = match model(kubernetes, &args).await? {
        Model::Backup(backup) => backup.spec,
        Model::Schedule(schedule) => KotobaBackupSpec {
            cluster: schedule.spec.cluster,
            store: schedule.spec.store,
            with_users: schedule.spec.with_users,
            job: schedule.spec.job,
        },
    };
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

/// Lists the store in a job of its own, because only the pods of jobs have its keys and its volume.
pub async fn list(kubernetes: &Kubernetes, args: BackupArgs) -> Result<Vec<Record>, Error> {
    let arguments = [BACKUP, "list", "--output=json"].map(str::to_owned);
    let (mut job, owner) = job_on_store(kubernetes, &args, "list", arguments.into()).await?;
    job.spec.get_or_insert_default().active_deadline_seconds = Some(args.wait.timeout_s.into());
    let name = kubernetes.create(&job).await?.name_any();
    let output = output_of(kubernetes, &owner, args.wait).await;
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

/// Returns a job like that of the backups, which runs another command on their store. The text names its owner.
pub async fn job_on_store(
    kubernetes: &Kubernetes,
    args: &BackupArgs,
    task: &str,
    arguments: Vec<String>,
) -> Result<(Job, String), Error> {
    let of_backups = match model(kubernetes, args).await? {
        Model::Schedule(schedule) => {
            let cron_job = kubernetes
                .get::<CronJob>(&format!("{}-{BACKUP}", schedule.name_any()))
                .await?;
            cron_job.and_then(|cron_job| cron_job.spec?.job_template.spec)
        }
        Model::Backup(backup) => {
            let job = kubernetes
                .get::<Job>(&format!("{}-{BACKUP}", backup.name_any()))
                .await?;
            job.and_then(|job| job.spec)
        }
    };
    let owner = format!("{task}-{}", k8s_openapi::jiff::Timestamp::now().as_nanosecond());
    let job = of_backups.and_then(|spec| derived_job(spec, &args.cluster, (task, &owner), arguments)).ok_or_else(|| {
        Error::Refused("the store is read as by the job of a backup, and there is none: wait until a KotobaBackupSchedule is Ready".to_owned())
    })?;
    Ok((job, owner))
}

fn derived_job(
    of_backups: JobSpec,
    cluster: &str,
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

pub async fn output_of(kubernetes: &Kubernetes, owner: &str, wait: WaitArgs) -> Result<String, Error> {
    let deleted = || Error::Failed("the job that reads the store was deleted".to_owned());
    until(wait, async || {
        let mut jobs = read_jobs(&kubernetes.client, &kubernetes.namespace, owner)
            .await
            .map_err(Box::new)?;
        match jobs.pop().ok_or_else(deleted)?.run {
            Run::Succeeded(_) => Ok(Seen::Done(())),
            Run::Running(None) => Ok(Seen::Waiting("a job is reading the store".to_owned())),
            Run::Stuck(cause) => Ok(Seen::Waiting(cause)),
            Run::Running(Some(cause)) | Run::Failed(cause) => Err(Error::Failed(cause)),
        }
    })
    .await?;
    let pod = kubernetes
        .list::<Pod>(&format!("{OWNER_LABEL}={owner}"))
        .await?
        .pop()
        .ok_or_else(deleted)?;
    let params = LogParams {
        container: Some(CONTAINER.to_owned()),
        ..LogParams::default()
    };
    let log = kubernetes.api::<Pod>().logs(&pod.name_any(), &params).await;
    log.map_err(Error::api::<Pod>("read the logs of"))
}

/// A restore can reach any time from that of a backup to the end of the archive that continues it.
fn record(backup: &Value) -> Record {
    let names = ["id", "cluster_id", "state", "nodes", "relationships", "bytes", "time"];
    let record = names.into_iter().fold(Record::default(), |record, name| {
        record.field(name, backup[name].clone())
    });
    record.field("recoverable_until", backup["archived_until"].clone())
}
