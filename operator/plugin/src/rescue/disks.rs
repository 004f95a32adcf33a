//! Finds the remaining disks of a stopped cluster, and copies them to the volume of the rescue, one after the other.
//!
//! A disk is left out only if it is empty, if its Kubernetes node is gone, or if the user has given it up.

use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use k8s_openapi::api::networking::v1::NetworkPolicy;
use kotoba_operator::names::{CLUSTER_LABEL, READ_REPLICA_OF_LABEL};
use kotoba_operator::observe::is_stranded;
use kube::ResourceExt;

use super::pods::Pods;
use super::volume::Volume;
use crate::args::{RescueArgs, WaitArgs};
use crate::error::Error;
use crate::job;
use crate::resource::Kubernetes;
use crate::wait::{Seen, until};

/// A cloud attaches a volume within this time, unless something is wrong with it.
const DISK_OPENS_WITHIN: WaitArgs = WaitArgs { timeout_s: 180 };
/// `kotoba disk serve` says this of a volume that has never had a member.
const EMPTY: &str = "is an empty disk";
/// `kotoba disk copy` says this if an earlier job has completed the copy.
const COPIED: &str = "the folder exists";

/// Returns the claims of the members and of the read replicas.
pub async fn list(kubernetes: &Kubernetes, cluster: &str) -> Result<Vec<PersistentVolumeClaim>, Error> {
    let mut claims = kubernetes.list(&format!("{CLUSTER_LABEL}={cluster}")).await?;
    claims.extend(kubernetes.list(&format!("{READ_REPLICA_OF_LABEL}={cluster}")).await?);
    Ok(claims)
}

/// Fails if `--without` names a claim that the cluster does not have.
pub fn check_names(claims: &[PersistentVolumeClaim], args: &RescueArgs) -> Result<(), Error> {
    let names = Vec::from_iter(claims.iter().map(ResourceExt::name_any));
    args.without
        .iter()
        .find(|name| !names.contains(name))
        .map_or(Ok(()), |name| {
            let (cluster, names) = (&args.cluster, names.join(", "));
            Err(Error::Refused(format!(
                "{cluster} has no volume claim {name}; it has {names}"
            )))
        })
}

/// Returns the claims that may hold data, and says why each of the others does not.
pub async fn remaining(
    kubernetes: &Kubernetes,
    claims: &[PersistentVolumeClaim],
    args: &RescueArgs,
) -> Result<Vec<PersistentVolumeClaim>, Error> {
    let mut remaining = Vec::new();
    for claim in claims {
        let name = claim.name_any();
        let spec = claim.spec.clone().unwrap_or_default();
        if args.without.contains(&name) {
            eprintln!("{name} is given up");
        } else if spec.volume_name.is_none() && spec.data_source.is_none() && spec.data_source_ref.is_none() {
            eprintln!("{name} is left out, because it has no volume");
        } else if is_stranded(&kubernetes.client, claim).await.map_err(Box::new)? {
            eprintln!("{name} is left out, because its Kubernetes node is gone");
        } else {
            remaining.push(claim.clone());
        }
    }
    if remaining.is_empty() {
        return Err(none_is_left(&args.cluster));
    }
    Ok(remaining)
}

pub fn none_is_left(cluster: &str) -> Error {
    Error::Refused(format!(
        "no disk of {cluster} has data: restore a backup, as docs/lost-cluster.md describes"
    ))
}

/// Copies the disks that an earlier run has not copied.
pub async fn copy_all(
    kubernetes: &Kubernetes,
    pods: &Pods,
    claims: &[PersistentVolumeClaim],
    volume: &mut Volume,
    wait: WaitArgs,
) -> Result<(), Error> {
    // Only a namespace that denies traffic by default needs the policy, and it may exist already.
    let (policies, policy) = (kubernetes.api::<NetworkPolicy>(), pods.network_policy());
    let _ = policies.create(&Default::default(), &policy).await;
    for claim in claims {
        let name = claim.name_any();
        if volume.has_copy(&name) {
            continue;
        }
        let owner = pods.owner(&claim.uid().unwrap_or_default());
        let copied = copy(kubernetes, pods, (&name, &owner), wait).await;
        match &copied {
            Ok(true) => {
                volume.record.copied.push(name);
                volume.save(kubernetes).await?;
            }
            Ok(false) => eprintln!("{name} is left out, because it is empty"),
            Err(Error::Failed(_)) => {}
            // The copy continues, and the next run finds it.
            Err(_) => return copied.map(drop),
        }
        job::delete_all::<Job>(kubernetes, &owner).await?;
        job::delete_all::<Pod>(kubernetes, &owner).await?;
        copied?;
    }
    let _ = policies.delete(&policy.name_any(), &Default::default()).await;
    Ok(())
}

/// Copies one disk. Returns false if it is empty.
async fn copy(
    kubernetes: &Kubernetes,
    pods: &Pods,
    (claim, owner): (&str, &str),
    wait: WaitArgs,
) -> Result<bool, Error> {
    let unreadable = |cause| {
        Error::Failed(format!(
            "{claim} cannot be copied: {cause}. Repair that and run the command again, or give this disk up with --without {claim}"
        ))
    };
    if !job::exists(kubernetes, owner).await? {
        job::delete_all::<Pod>(kubernetes, owner).await?;
        let server = kubernetes.create(&pods.server(owner, claim)).await?.name_any();
        let address = match wait_for_server(kubernetes, &server, claim).await {
            Err(Error::Failed(cause)) if cause.contains(EMPTY) => return Ok(false),
            Err(Error::Failed(cause)) if cause.contains("unrecognized subcommand") => {
                let advice = "the image of the members cannot copy disks: name one of 0.6.0 or later with --image";
                return Err(Error::Failed(advice.to_owned()));
            }
            Err(Error::Failed(cause) | Error::StillWaiting(cause)) => return Err(unreadable(cause)),
            address => address?,
        };
        kubernetes.create(&pods.copy(owner, claim, &address)).await?;
    }
    let work = format!(
        "copying {claim}; `kubectl kotoba logs {} --jobs -f` shows the progress",
        pods.cluster()
    );
    match job::wait_for(kubernetes, owner, &work, wait).await {
        Err(Error::Failed(cause)) if cause.contains(COPIED) => Ok(true),
        Err(Error::Failed(cause)) => Err(unreadable(cause)),
        ended => ended.map(|_| true),
    }
}

/// Returns the IP address of the pod that offers a disk, once it listens.
async fn wait_for_server(kubernetes: &Kubernetes, pod: &str, claim: &str) -> Result<String, Error> {
    until(DISK_OPENS_WITHIN, async || {
        let pod = kubernetes.get::<Pod>(pod).await?;
        let pod = pod.ok_or_else(|| Error::Failed("its pod was deleted".to_owned()))?;
        let status = pod.status.unwrap_or_default();
        let container = status.container_statuses.iter().flatten().next();
        let state = container
            .and_then(|container| container.state.clone())
            .unwrap_or_default();
        if let Some(end) = state.terminated {
            let said = end.message.or(end.reason).unwrap_or_default();
            return Err(Error::Failed(said.trim().to_owned()));
        }
        if let Some(ip) = status
            .pod_ip
            .filter(|_| container.is_some_and(|container| container.ready))
        {
            return Ok(Seen::Done(ip));
        }
        let mut conditions = status.conditions.into_iter().flatten();
        let unplaced = conditions
            .find(|condition| condition.type_ == "PodScheduled")
            .and_then(|own| own.message);
        let cause = unplaced.or(state.waiting.and_then(|waiting| waiting.message));
        Ok(Seen::Waiting(format!(
            "the pod that reads {claim} has not started{}",
            cause.map(|cause| format!(" ({cause})")).unwrap_or_default()
        )))
    })
    .await
}
