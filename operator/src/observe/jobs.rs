//! What has come of the jobs of one resource, and what is known of a cluster's backups.

use k8s_openapi::api::batch::v1::{CronJob, Job};
use k8s_openapi::api::core::v1::{ContainerStateTerminated, ContainerStatus, Event, Pod};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use kube::api::{Api, ListParams};
use kube::{Client, ResourceExt};
use serde::Deserialize;

use super::api::{Error, list_labelled};
use super::pod::trouble;
use super::refused::{EVENTS_LIMIT, told_at};
use crate::crd::{BackupReport, KotobaBackup, KotobaBackupSchedule};
use crate::names::{
    CONTAINER, ClusterName, GENERATION_ANNOTATION, OWNER_LABEL, POD_DIGEST_ANNOTATION, TASK_LABEL,
    TEMPLATE_DIGEST_ANNOTATION,
};
use crate::refusal::words;

/// A pod may wait so long for a volume or an image before that is trouble.
const START_WITHIN: SignedDuration = SignedDuration::from_secs(45);
/// An archiver or a follower that cannot work ends sooner than this.
const SETTLED_AFTER: SignedDuration = SignedDuration::from_mins(1);
/// A sidecar that notices the end of the job's own container has ended by then, and Kubernetes retries the job.
const SIDECAR_ENDS_WITHIN: SignedDuration = SignedDuration::from_secs(30);
/// After more restarts, the kubelet would wait up to five minutes before each. A new job starts at once.
const MAX_RESTARTS: i32 = 2;
/// What the kubelet says of a Secret that is missing; waiting does not help.
const MISCONFIGURED: &str = "CreateContainerConfigError";
/// A controller that keeps being refused repeats its event at least every five minutes.
const REFUSAL_IS_CURRENT: SignedDuration = SignedDuration::from_mins(10);
/// The scheduler says this of a pod whose claim does not exist, such as that of a drill.
const LACKS_ITS_CLAIM: &str = "ephemeral volume";
const MAX_MESSAGE_LENGTH: usize = 1_000;

#[derive(Clone, Debug, PartialEq)]
pub struct SeenJob {
    pub name: String,
    pub uid: String,
    pub task: String,
    /// Of the resource that it was made from.
    pub generation: i64,
    /// The digest of its pod's spec; empty if an earlier operator created the job.
    pub pod_digest: String,
    pub template_digest: Option<String>,
    pub run: Run,
    /// Its container has been running for so long that earlier failures are over.
    pub has_settled: bool,
    /// Another container runs in its pod, so Kubernetes may never count the job as ended.
    pub has_sidecar: bool,
    /// What may be missing from the backup that it has restored, if that backup is partial.
    pub partial_remarks: Option<Vec<String>>,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Run {
    /// With the error of the attempt before, if there was one.
    Running(Option<String>),
    /// Its pod does not start, for this reason.
    Stuck(String),
    /// The report is lost where the pod was deleted first.
    Succeeded(Option<BackupReport>),
    Failed(String),
}

/// The resources that back a cluster up.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Backups {
    pub single: Vec<KotobaBackup>,
    pub schedules: Vec<KotobaBackupSchedule>,
    /// Why they cannot be listed.
    pub unreadable: Option<String>,
}

/// What `kotoba --report` writes.
#[derive(Deserialize)]
struct Report {
    id: String,
    cluster_id: String,
    time: Time,
    seconds: f64,
    bytes: i64,
    nodes: i64,
    relationships: i64,
    warning: Option<String>,
}

/// The part of a report that describes a backup from disks.
#[derive(Deserialize)]
struct Completeness {
    state: String,
    #[serde(default)]
    remarks: Vec<String>,
}

impl Run {
    /// The text of every `Run::Stuck` begins with this.
    pub const DOES_NOT_START: &str = "its pod does not start";

    pub fn failure(&self) -> Option<&str> {
        match self {
            Run::Running(None) | Run::Succeeded(_) => None,
            Run::Running(Some(cause)) | Run::Stuck(cause) | Run::Failed(cause) => Some(cause),
        }
    }

    pub fn has_ended(&self) -> bool {
        matches!(self, Run::Succeeded(_) | Run::Failed(_))
    }
}

impl SeenJob {
    /// Returns why Kubernetes does not create the next job of a CronJob.
    pub async fn refusal_for(client: &Client, cron_job: &CronJob) -> Option<String> {
        current_refusal(client, cron_job, "FailedCreate", None).await
    }

    /// It fails, and its resource was edited since: a new one may do better.
    pub fn is_superseded(&self, generation: i64) -> bool {
        self.run.failure().is_some() && self.generation != generation
    }

    /// It keeps failing, and a job that is created now would have another pod, for example with another image.
    pub fn is_stuck_with_outdated_pod(&self, wanted: &Job) -> bool {
        self.run.failure().is_some() && !self.run.has_ended() && self.is_outdated(wanted)
    }

    /// Returns whether a job that is created now would have another pod.
    pub fn is_outdated(&self, wanted: &Job) -> bool {
        let differs = |key: &str, digest: &String| wanted.annotations().get(key) != Some(digest);
        match &self.template_digest {
            Some(digest) => differs(TEMPLATE_DIGEST_ANNOTATION, digest),
            None => differs(POD_DIGEST_ANNOTATION, &self.pod_digest),
        }
    }
}

/// The oldest first.
pub async fn read_jobs(client: &Client, namespace: &str, owner_uid: &str) -> Result<Vec<SeenJob>, Error> {
    let selector = format!("{OWNER_LABEL}={owner_uid}");
    // Pods second, so that those of a job that has ended are seen with their last words.
    let mut jobs: Vec<Job> = list_labelled(client, namespace, &selector).await?;
    let mut pods: Vec<Pod> = list_labelled(client, namespace, &selector).await?;
    jobs.retain(|job| job.metadata.deletion_timestamp.is_none());
    jobs.sort_by_key(ResourceExt::creation_timestamp);
    pods.sort_by_key(ResourceExt::creation_timestamp);
    let mut seen = Vec::new();
    for job in &jobs {
        let uid = job.uid().unwrap_or_default();
        let is_own = |pod: &&Pod| pod.owner_references().iter().any(|owner| owner.uid == uid);
        let newest_first = Vec::from_iter(pods.iter().rev().filter(is_own));
        let mut one = of_job(job, &newest_first, Timestamp::now());
        if !one.run.has_ended()
            && let Some(refusal) = refusal_of_pod(client, job, newest_first.first().copied()).await
        {
            one.run = stuck(&refusal);
        }
        seen.push(one);
    }
    Ok(seen)
}

fn of_job(job: &Job, all_newest_first: &[&Pod], now: Timestamp) -> SeenJob {
    // The end of an evicted pod is no failure of its job.
    let newest_first = Vec::from_iter(all_newest_first.iter().copied().filter(|pod| !is_evicted(pod)));
    let had_pod = !all_newest_first.is_empty() || has_counted_pods(job);
    let started = newest_first.first().and_then(|pod| running_since(pod));
    let annotation = |key: &str| job.annotations().get(key);
    SeenJob {
        run: run_of(job, &newest_first, had_pod, now),
        has_settled: started.is_some_and(|started| now.duration_since(started) >= SETTLED_AFTER),
        has_sidecar: newest_first.iter().any(|pod| has_sidecar(pod)),
        partial_remarks: newest_first.iter().find_map(|pod| partial_remarks(pod)),
        template_digest: annotation(TEMPLATE_DIGEST_ANNOTATION).cloned(),
        name: job.name_any(),
        task: job.labels().get(TASK_LABEL).cloned().unwrap_or_default(),
        generation: annotation(GENERATION_ANNOTATION)
            .and_then(|text| text.parse().ok())
            .unwrap_or_default(),
        pod_digest: annotation(POD_DIGEST_ANNOTATION).cloned().unwrap_or_default(),
        uid: job.uid().unwrap_or_default(),
    }
}

/// Returns why Kubernetes does not create the next pod of a job, or the claim of that pod. Only an event names a quota or a policy.
async fn refusal_of_pod(client: &Client, job: &Job, newest: Option<&Pod>) -> Option<String> {
    match newest {
        Some(pod) if !is_evicted(pod) && phase(pod) != Some("Failed") => {
            trouble(pod).filter(|why| why.contains(LACKS_ITS_CLAIM))?;
            current_refusal(client, pod, "FailedBinding", None).await
        }
        Some(_) | None => {
            let since = newest.and_then(ResourceExt::creation_timestamp);
            current_refusal(client, job, "FailedCreate", since.map(|time| time.0)).await
        }
    }
}

/// Returns the message of the newest event of an object with this reason, if it is recent and later than `since`.
///
/// Events that cannot be read are no error.
async fn current_refusal(
    client: &Client,
    object: &impl ResourceExt,
    reason: &str,
    since: Option<Timestamp>,
) -> Option<String> {
    let api: Api<Event> = Api::namespaced(client.clone(), &object.namespace()?);
    let fields = format!("involvedObject.uid={},reason={reason}", object.uid()?);
    let listed = api
        .list(&ListParams::default().fields(&fields).limit(EVENTS_LIMIT))
        .await;
    let newest = listed.ok()?.into_iter().max_by_key(told_at)?;
    told_at(&newest).filter(|at| Some(*at) > since && Timestamp::now().duration_since(*at) < REFUSAL_IS_CURRENT)?;
    Some(newest.message?.chars().take(MAX_MESSAGE_LENGTH).collect())
}

fn run_of(job: &Job, newest_first: &[&Pod], had_pod: bool, now: Timestamp) -> Run {
    let conditions = job.status.iter().flat_map(|status| status.conditions.iter().flatten());
    let ended = |type_: &str| {
        conditions
            .clone()
            .find(|condition| condition.type_ == type_ && condition.status == "True")
    };
    let ends = newest_first.iter().filter_map(|pod| last_end(own_container(pod)?));
    let error = ends.clone().find(|end| end.exit_code != 0).map(|end| {
        let said = end
            .message
            .as_ref()
            .or(end.reason.as_ref())
            .map_or("it has failed", |text| text.trim());
        said.chars().take(MAX_MESSAGE_LENGTH).collect::<String>()
    });
    if ended("Complete").is_some() || ends.clone().any(|end| end.exit_code == 0) {
        let mut successes = ends.filter(|end| end.exit_code == 0);
        return Run::Succeeded(successes.find_map(|end| report(end.message.as_ref()?, end.finished_at.clone()?)));
    }
    if let Some(failed) = ended("Failed") {
        return Run::Failed(error.or(failed.message.clone()).unwrap_or_default());
    }
    if newest_first.first().is_some_and(|pod| is_not_retried_soon(pod, now)) {
        return Run::Failed(error.unwrap_or_default());
    }
    let is_late = |created: Option<Time>| created.is_some_and(|created| now.duration_since(created.0) >= START_WITHIN);
    let waits = match newest_first.first() {
        Some(pod) => trouble(pod)
            .filter(|why| !why.starts_with("CrashLoopBackOff"))
            .filter(|why| why.starts_with(MISCONFIGURED) || is_late(pod.creation_timestamp())),
        // Kubernetes replaces an evicted pod after a pause.
        None if had_pod => None,
        None => {
            is_late(job.creation_timestamp()).then(|| format!("`kubectl describe job {}` says why", job.name_any()))
        }
    };
    waits.map_or(Run::Running(error), |why| stuck(&why))
}

fn stuck(why: &str) -> Run {
    Run::Stuck(format!("{}: {why}", Run::DOES_NOT_START))
}

fn phase(pod: &Pod) -> Option<&str> {
    pod.status.as_ref()?.phase.as_deref()
}

/// A drain deletes a pod. A kubelet that runs short of resources leaves it in place, with a condition.
fn is_evicted(pod: &Pod) -> bool {
    let mut conditions = pod.status.iter().flat_map(|status| status.conditions.iter().flatten());
    let is_disrupted = conditions.any(|condition| condition.type_ == "DisruptionTarget" && condition.status == "True");
    pod.metadata.deletion_timestamp.is_some() || (is_disrupted && phase(pod) == Some("Failed"))
}

/// Kubernetes counts a pod of a job before it lets that pod go.
fn has_counted_pods(job: &Job) -> bool {
    job.status.as_ref().is_some_and(|status| {
        let uncounted = status.uncounted_terminated_pods.as_ref();
        [status.active, status.failed]
            .into_iter()
            .flatten()
            .any(|count| count > 0)
            || uncounted.is_some_and(|pods| pods.failed.as_ref().is_some_and(|uids| !uids.is_empty()))
    })
}

fn partial_remarks(pod: &Pod) -> Option<Vec<String>> {
    let end = last_end(own_container(pod)?).filter(|end| end.exit_code == 0)?;
    let report: Completeness = serde_json::from_str(end.message.as_ref()?).ok()?;
    (report.state == "partial").then_some(report.remarks)
}

fn containers(pod: &Pod) -> impl Iterator<Item = &ContainerStatus> {
    pod.status
        .iter()
        .flat_map(|status| status.container_statuses.iter().flatten())
}

fn own_container(pod: &Pod) -> Option<&ContainerStatus> {
    containers(pod).find(|container| container.name == CONTAINER)
}

fn is_running(container: &ContainerStatus) -> bool {
    container.state.as_ref().is_some_and(|state| state.running.is_some())
}

fn has_sidecar(pod: &Pod) -> bool {
    containers(pod).any(|container| container.name != CONTAINER && is_running(container))
}

fn running_since(pod: &Pod) -> Option<Timestamp> {
    let running = own_container(pod)?.state.as_ref()?.running.as_ref()?;
    Some(running.started_at.as_ref()?.0)
}

fn last_end(container: &ContainerStatus) -> Option<&ContainerStateTerminated> {
    let mut states = [&container.state, &container.last_state].into_iter().flatten();
    states.find_map(|state| state.terminated.as_ref())
}

fn is_not_retried_soon(pod: &Pod, now: Timestamp) -> bool {
    let Some(container) = own_container(pod).filter(|container| !is_running(container)) else {
        return false;
    };
    let ended = last_end(container).and_then(|end| end.finished_at.as_ref());
    let has_waited = ended.is_some_and(|ended| now.duration_since(ended.0) >= SIDECAR_ENDS_WITHIN);
    container.restart_count >= MAX_RESTARTS || (has_waited && has_sidecar(pod))
}

fn report(text: &str, finished_at: Time) -> Option<BackupReport> {
    let report: Report = serde_json::from_str(text).ok()?;
    Some(BackupReport {
        id: report.id,
        cluster_id: report.cluster_id,
        time: report.time,
        finished_at,
        seconds: report.seconds.ceil() as i64,
        bytes: report.bytes,
        nodes: report.nodes,
        relationships: report.relationships,
        warning: report.warning,
    })
}

/// Never fails: a cluster does not depend on its backups, whose CRDs may not be installed.
pub(super) async fn read_backups(client: &Client, name: &ClusterName) -> Backups {
    let (single, schedules) = (
        Api::<KotobaBackup>::namespaced(client.clone(), &name.namespace),
        Api::<KotobaBackupSchedule>::namespaced(client.clone(), &name.namespace),
    );
    let all = ListParams::default();
    match futures::try_join!(single.list(&all), schedules.list(&all)) {
        Ok((single, schedules)) => Backups {
            single: single
                .into_iter()
                .filter(|backup| backup.spec.cluster == name.name)
                .collect(),
            schedules: schedules
                .into_iter()
                .filter(|schedule| schedule.spec.cluster == name.name)
                .collect(),
            unreadable: None,
        },
        Err(error) => Backups {
            unreadable: Some(words(&error)),
            ..Backups::default()
        },
    }
}
