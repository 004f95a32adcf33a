//! Finds a member of a cluster that answers, and asks it for its databases and users.

use k8s_openapi::api::core::v1::Pod;
use kotoba_proto::v1::ListResourcesResponse;
use kube::ResourceExt;

use crate::admin::Target;
use crate::crd::{
    ConditionType, KotobaCluster, KotobaClusterStatus, MemberTls, MigrationState, RecoveryState, condition_of,
};
use crate::names::ClusterName;
use crate::observe::{Secrets, list, read_secrets};
use crate::reconcile::{Context, Error};
use crate::validate::{ValidatedCluster, validate};

/// If so many ready members fail, the cause is not that of one member.
const MAX_TRIES: usize = 3;

pub(super) struct Reached<'a> {
    pub context: &'a Context,
    pub spec: ValidatedCluster,
    pub status: KotobaClusterStatus,
    /// The CA and the certificates of the cluster.
    pub secrets: Secrets,
    pub member: Target,
    pub listed: ListResourcesResponse,
}

/// Why nothing can be done now.
pub(super) enum Wait {
    NoCluster(String),
    /// A person has to act, or the status of the cluster will change first.
    Lasting(String),
    Passing(String),
}

impl<'a> Reached<'a> {
    pub async fn read(
        name: &ClusterName,
        resource: Option<KotobaCluster>,
        context: &'a Context,
    ) -> Result<Result<Self, Wait>, Error> {
        let Some(resource) = resource else {
            let message = format!(
                "there is no KotobaCluster {} in the namespace {}",
                name.name, name.namespace
            );
            return Ok(Err(Wait::NoCluster(message)));
        };
        let lasting = |state: &str| Wait::Lasting(format!("the cluster {} {state}", name.name));
        let Ok(spec) = validate(&resource, context.cluster_image.as_deref()) else {
            return Ok(Err(lasting("has an invalid spec: see its conditions")));
        };
        let status = resource.status.unwrap_or_default();
        if let Some(state) = closed_state(&spec, &status) {
            return Ok(Err(lasting(state)));
        }
        let secrets = read_secrets(&context.client, name, spec.security.certificate_sources(name)).await?;
        if secrets.files.is_none() {
            return Ok(Err(lasting("has no certificates: see its condition TLSReady")));
        }
        let pods = list::<Pod>(&context.client, name).await?;
        for member in ready_members(name, &pods, &secrets).into_iter().take(MAX_TRIES) {
            match context.admin.list_resources(&member).await {
                Ok(listed) => {
                    return Ok(Ok(Reached {
                        context,
                        spec,
                        status,
                        secrets,
                        member,
                        listed,
                    }));
                }
                Err(error) => {
                    if let Some(cause) = error.lasting_cause() {
                        return Ok(Err(Wait::Lasting(cause.to_owned())));
                    }
                }
            }
        }
        let message = format!("the cluster {} does not answer: see its conditions", name.name);
        Ok(Err(Wait::Passing(message)))
    }

    /// The certificates of users have to follow within the minute for which the old CA is still trusted.
    pub fn is_replacing_authority(&self) -> bool {
        let ready = condition_of(&self.status.conditions, ConditionType::TlsReady);
        ready.is_some_and(|ready| ["Rotating", "RotationBlocked"].contains(&ready.reason.as_str()))
    }
}

fn closed_state(spec: &ValidatedCluster, status: &KotobaClusterStatus) -> Option<&'static str> {
    let is_loading = status.migration == Some(MigrationState::Copying)
        || status
            .recovery
            .as_ref()
            .is_some_and(|recovery| recovery.state != RecoveryState::Done);
    let member_tls = status.security.as_ref().map(|security| security.member_tls);
    match member_tls {
        _ if spec.paused => Some("is paused"),
        _ if spec.suspend => Some("is suspended"),
        _ if status.cluster_id.is_none() || is_loading => Some("is not founded or restored yet"),
        Some(MemberTls::Required) => None,
        _ => Some("does not require TLS between its members yet: see its condition TLSReady"),
    }
}

/// The handshake proves that an address still belongs to a member of this cluster.
fn ready_members(name: &ClusterName, pods: &[Pod], secrets: &Secrets) -> Vec<Target> {
    let member = |pod: &Pod| {
        let status = pod
            .status
            .as_ref()
            .filter(|_| pod.metadata.deletion_timestamp.is_none())?;
        let mut conditions = status.conditions.iter().flatten();
        conditions.find(|condition| condition.type_ == "Ready" && condition.status == "True")?;
        name.slot_of(&pod.name_any())?;
        Some(Target {
            namespace: name.namespace.clone(),
            pod: pod.name_any(),
            ip: status.pod_ip.clone()?,
            tls: secrets.client.clone(),
        })
    };
    pods.iter().filter_map(member).collect()
}
