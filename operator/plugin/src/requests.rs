//! The commands that ask the operator for a change: `move` and `promote`. Each returns a sentence for the user.

use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kotoba_operator::crd::{ConditionType, KotobaCluster, Promotion, condition_of};
use kotoba_operator::names::{CLUSTER_LABEL, DATA_VOLUME, MOVE_ANNOTATION, READ_REPLICA_OF_LABEL};
use kotoba_operator::observe::MoveCause;
use kube::ResourceExt;
use serde_json::json;

use crate::args::{MoveArgs, PromoteArgs};
use crate::error::Error;
use crate::resource::Kubernetes;
use crate::wait::{NOT_SEEN, Seen, until};

pub async fn move_member(kubernetes: &Kubernetes, args: MoveArgs) -> Result<String, Error> {
    let pod = &args.pod;
    let no_member = || {
        Error::Refused(format!(
            "{pod} is not the pod of a member in namespace {}",
            kubernetes.namespace
        ))
    };
    let name = format!("{DATA_VOLUME}-{pod}");
    let claim = kubernetes
        .get::<PersistentVolumeClaim>(&name)
        .await?
        .ok_or_else(no_member)?;
    let labels = claim.labels();
    let cluster = labels
        .get(CLUSTER_LABEL)
        .or(labels.get(READ_REPLICA_OF_LABEL))
        .ok_or_else(no_member)?;
    let status = kubernetes.cluster(cluster).await?.status.unwrap_or_default();
    if !status
        .members
        .iter()
        .chain(&status.read_replicas)
        .any(|member| member.slot == *pod)
    {
        return Err(no_member());
    }
    let requested = MoveCause::Requested.as_str();
    let cancellable = [requested, MoveCause::Autoscaler.as_str()];
    let cause = claim.annotations().get(MOVE_ANNOTATION);
    if args.cancel && cause.is_none_or(|cause| !cancellable.contains(&cause.as_str())) {
        return Err(Error::Refused(format!(
            "no move of {pod} is requested; to stop a move that an edit of spec.storage began, take that edit back"
        )));
    }
    let annotations = json!({ MOVE_ANNOTATION: (!args.cancel).then_some(requested) });
    let patch = json!({ "metadata": { "uid": claim.uid(), "annotations": annotations } });
    kubernetes.patch::<PersistentVolumeClaim>(&name, patch).await?;
    Ok(format!(
        "Requested; `kubectl kotoba status {cluster}` shows the progress."
    ))
}

pub async fn promote(kubernetes: &Kubernetes, args: PromoteArgs) -> Result<String, Error> {
    let name = &args.cluster;
    if kubernetes.cluster(name).await?.spec.follow.is_none() {
        return Err(Error::Refused(format!(
            "kotobacluster {name} has no spec.follow, so there is nothing to promote"
        )));
    }
    if args.failover && !args.yes {
        let warning =
            "a failover loses the changes that have not arrived, and does not stop the source: add --yes to confirm it";
        return Err(Error::Refused(warning.to_owned()));
    }
    let promotion = if args.failover {
        Promotion::Failover
    } else {
        Promotion::Switchover
    };
    kubernetes
        .patch::<KotobaCluster>(name, json!({ "spec": { "follow": { "promote": promotion } } }))
        .await?;
    until(args.wait, async || {
        let cluster = kubernetes.cluster(name).await?;
        let status = cluster.status.unwrap_or_default();
        let following = condition_of(&status.conditions, ConditionType::Following);
        match following.filter(|condition| condition.observed_generation == cluster.metadata.generation) {
            Some(condition) if condition.reason == "Promoted" => {
                Ok(Seen::Done(format!("Promoted: {}.", condition.message)))
            }
            Some(condition) if condition.reason == "NotAFollower" => Err(Error::Refused(condition.message.clone())),
            Some(condition) => Ok(Seen::Waiting(condition.message.clone())),
            None => Ok(Seen::Waiting(NOT_SEEN.to_owned())),
        }
    })
    .await
}
