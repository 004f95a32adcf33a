//! The command `rescue`, which brings a cluster back from the disks that have survived the loss of its majority.
//!
//! It stops the members, copies each disk to one new volume, and makes a backup from the copies there. Only then does it delete
//! the cluster and its claims, and create it again from that backup. `volume` records each finished step, so the command resumes.

mod disks;
mod pods;
mod replace;
mod volume;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::Pod;
use kotoba_operator::crd::{ConditionStatus, ConditionType, KotobaCluster, truth_of};
use kotoba_operator::names::PAUSED_ANNOTATION;
use kotoba_proto::terminal::printable_lines;
use kube::ResourceExt;
use kube::api::DeleteParams;
use serde_json::json;

use self::pods::Pods;
use self::volume::Volume;
use crate::args::{RescueArgs, WaitArgs};
use crate::error::Error;
use crate::job;
use crate::kubectl::selectors;
use crate::resource::Kubernetes;
use crate::wait::{Seen, until};

/// The status of a cluster shows a loss within this time.
const LOSS_SHOWS_WITHIN: WaitArgs = WaitArgs { timeout_s: 60 };

pub async fn rescue(kubernetes: &Kubernetes, args: &RescueArgs) -> Result<String, Error> {
    if !args.yes && !args.backup_only {
        return Err(Error::Refused(format!(
            "a rescue stops the members of {}, copies their disks to a new volume, and then replaces the cluster and its \
             volumes: add --yes to confirm that, or --backup-only to stop before the replacement",
            args.cluster
        )));
    }
    let mut volume = match Volume::find(kubernetes, &args.cluster).await? {
        Some(volume) if volume.record.replacement.is_some() => volume,
        earlier => Box::pin(back_up(kubernetes, args, earlier)).await?,
    };
    let (name, claim) = (&args.cluster, volume.name());
    let backup = volume.record.backup.clone().unwrap_or_default();
    if args.backup_only {
        return Ok(format!(
            "The backup {backup} is on the volume claim {claim}. To replace the cluster, run the command again with --yes."
        ));
    }
    Box::pin(replace::replace(kubernetes, args, &mut volume)).await?;
    Ok(format!(
        "{name} serves the graph of the backup {backup}. The copies of the old disks stay until you delete the volume claim {claim}."
    ))
}

/// Returns whether a rescue has stopped or deleted a cluster, and has not replaced it yet.
pub async fn is_unfinished(kubernetes: &Kubernetes, name: &str) -> Result<bool, Error> {
    let Some(volume) = Volume::find(kubernetes, name).await? else {
        return Ok(false);
    };
    let cluster = kubernetes.get::<KotobaCluster>(name).await?;
    Ok(volume.record.replacement.is_some() || cluster.is_some_and(|cluster| volume.check_is_of(&cluster).is_ok()))
}

/// Stops the members, and returns the volume with a verified backup of their disks.
async fn back_up(kubernetes: &Kubernetes, args: &RescueArgs, earlier: Option<Volume>) -> Result<Volume, Error> {
    let cluster = kubernetes.cluster(&args.cluster).await?;
    if let Some(earlier) = &earlier {
        earlier.check_is_of(&cluster)?;
    }
    disks::check_names(&disks::list(kubernetes, &args.cluster).await?, args)?;
    check_may_stop(kubernetes, &cluster, args).await?;
    stop(kubernetes, args).await?;
    let cluster = kubernetes.cluster(&args.cluster).await?;
    let claims = disks::list(kubernetes, &args.cluster).await?;
    let remaining = disks::remaining(kubernetes, &claims, args).await?;
    let mut volume = match earlier {
        Some(earlier) => earlier,
        None => Volume::create(kubernetes, &cluster, &remaining, args).await?,
    };
    let set = kubernetes.get::<StatefulSet>(&args.cluster).await?;
    let pods = set.and_then(|set| Pods::new(&cluster, set, &volume, args.image.as_ref()));
    let pods = pods.ok_or_else(|| Error::Refused(format!("the StatefulSet {} is missing", args.cluster)))?;
    disks::copy_all(kubernetes, &pods, &remaining, &mut volume, args.wait).await?;

    let sources = Vec::from_iter(
        remaining
            .iter()
            .map(ResourceExt::name_any)
            .filter(|name| volume.has_copy(name)),
    );
    if sources.is_empty() {
        return Err(disks::none_is_left(&args.cluster));
    }
    if volume.record.backup.is_none() || volume.record.sources != sources {
        volume.record.backup = Some(make_backup(kubernetes, &pods, &sources, args).await?);
        volume.record.sources = sources;
        volume.save(kubernetes).await?;
    }
    Ok(volume)
}

async fn check_may_stop(kubernetes: &Kubernetes, cluster: &KotobaCluster, args: &RescueArgs) -> Result<(), Error> {
    let name = &args.cluster;
    if cluster
        .spec
        .follow
        .as_ref()
        .is_some_and(|follow| follow.promote.is_none())
    {
        return Err(Error::Refused(format!(
            "{name} is a follower: create it again from a new backup of its source"
        )));
    }
    if cluster
        .annotations()
        .get(PAUSED_ANNOTATION)
        .is_some_and(|paused| paused == "true")
    {
        return Err(Error::Refused(format!(
            "the operator cannot stop the members of {name}: remove the annotation {PAUSED_ANNOTATION}"
        )));
    }
    if cluster.spec.replicas == 0 {
        return Err(Error::Refused(format!(
            "the new cluster would have no members: set spec.replicas of {name} to their number, and spec.suspend to true"
        )));
    }
    if !args.backup_only {
        let (api, trial) = (kubernetes.api::<KotobaCluster>(), DeleteParams::default().dry_run());
        api.delete(name, &trial)
            .await
            .map_err(Error::api::<KotobaCluster>("delete"))?;
    }
    let lost = until(LOSS_SHOWS_WITHIN, async || {
        let cluster = kubernetes.cluster(name).await?;
        let conditions = cluster.status.unwrap_or_default().conditions;
        if cluster.spec.suspend || truth_of(&conditions, ConditionType::Available) != ConditionStatus::True {
            return Ok(Seen::Done(()));
        }
        Ok(Seen::Waiting(format!(
            "{name} is still available; waiting up to a minute for its status to show the loss"
        )))
    });
    lost.await.map_err(|error| match error {
        Error::StillWaiting(_) => Error::Refused(format!(
            "{name} is available, and needs no rescue: see `kubectl kotoba explain {name}`"
        )),
        other => other,
    })
}

async fn stop(kubernetes: &Kubernetes, args: &RescueArgs) -> Result<(), Error> {
    let suspended = json!({ "spec": { "suspend": true } });
    kubernetes.patch::<KotobaCluster>(&args.cluster, suspended).await?;
    let [of_members, _] = selectors(&args.cluster);
    until(args.wait, async || {
        let set = kubernetes.get::<StatefulSet>(&args.cluster).await?;
        if set.is_some_and(|set| set.spec.unwrap_or_default().replicas != Some(0)) {
            return Ok(Seen::Waiting("waiting for the operator to stop the members".to_owned()));
        }
        let pods = kubernetes.list::<Pod>(&of_members).await?;
        if pods.is_empty() {
            return Ok(Seen::Done(()));
        }
        Ok(Seen::Waiting(format!(
            "waiting for the end of the pods {}; if a Kubernetes node is off for good, delete its Node object",
            Vec::from_iter(pods.iter().map(ResourceExt::name_any)).join(", ")
        )))
    })
    .await
}

/// Returns the id of a backup of the copied disks, and prints what the job has said about them.
async fn make_backup(
    kubernetes: &Kubernetes,
    pods: &Pods,
    sources: &[String],
    args: &RescueArgs,
) -> Result<String, Error> {
    let owner = pods.owner("backup");
    // The job of an interrupted run may have read other disks.
    job::delete_all::<Job>(kubernetes, &owner).await?;
    kubernetes.create(&pods.backup(&owner, sources, args.partial)).await?;
    let work = "making a backup from the copies, and verifying it";
    let report = job::wait_for(kubernetes, &owner, work, args.wait).await;
    if report.is_ok() {
        eprint!("{}", printable_lines(job::log(kubernetes, &owner).await?));
    }
    job::delete_all::<Job>(kubernetes, &owner).await?;
    let report =
        report?.ok_or_else(|| Error::Failed("the report of the job is lost: run the command again".to_owned()))?;
    Ok(report.id)
}
