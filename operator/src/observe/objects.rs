//! The objects around the pods: which of their names are taken, and which of those that a spec may leave out are there.

use k8s_openapi::NamespaceResourceScope;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{ConfigMap, Service, ServiceAccount};
use k8s_openapi::api::networking::v1::NetworkPolicy;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use kube::api::Api;
use kube::{Client, Resource, ResourceExt};
use serde::de::DeserializeOwned;

use super::api::{Error, get, get_error};
use super::{ExternalService, OptionalObjects, is_orphan_of};
use crate::crd::ExposeType;
use crate::names::{BALANCER_CLASS_ANNOTATION, CLUSTER_LABEL};
use crate::validate::ValidatedCluster;

/// What bears a name.
pub(super) enum Bearer {
    Nothing,
    /// An object of this cluster. An orphan counts too: the next apply gives it this cluster as its owner.
    Own {
        uid: String,
        key: String,
        version: String,
    },
    /// Another object, as `Kind name`.
    Other(String),
}

impl Bearer {
    pub(super) fn of<K: Resource<DynamicType = ()>>(
        found: Option<&impl ResourceExt>,
        cluster: &ValidatedCluster,
    ) -> Self {
        let Some(object) = found else {
            return Bearer::Nothing;
        };
        let is_owned = object.owner_references().iter().any(|owner| owner.uid == cluster.uid);
        let key = format!("{} {}", K::kind(&()), object.name_any());
        if !is_owned && !is_orphan_of(object, &cluster.owner, (CLUSTER_LABEL, &cluster.name.name)) {
            return Bearer::Other(key);
        }
        Bearer::Own {
            uid: object.uid().unwrap_or_default(),
            key,
            version: object.resource_version().unwrap_or_default(),
        }
    }

    pub(super) fn own(&self) -> Option<String> {
        match self {
            Bearer::Own { uid, .. } => Some(uid.clone()),
            Bearer::Nothing | Bearer::Other(_) => None,
        }
    }

    fn version(&self) -> Option<(String, String)> {
        match self {
            Bearer::Own { key, version, .. } => Some((key.clone(), version.clone())),
            Bearer::Nothing | Bearer::Other(_) => None,
        }
    }

    pub(super) fn other(&self) -> Option<String> {
        match self {
            Bearer::Other(object) => Some(object.clone()),
            Bearer::Nothing | Bearer::Own { .. } => None,
        }
    }
}

/// Gives the objects that have a name which this cluster needs and are not its own; and its own optional ones.
pub(super) async fn read(
    client: &Client,
    cluster: &ValidatedCluster,
    set: Option<&StatefulSet>,
) -> Result<(Vec<String>, OptionalObjects), Error> {
    let name = &cluster.name;
    let (peers, connection, external) = (name.peer_service(), name.connection_map(), name.external_service());
    let (account, settings, clients, peers, policy, budget, connection, service) = futures::try_join!(
        bearer::<ServiceAccount>(client, cluster, &name.name),
        bearer::<ConfigMap>(client, cluster, &name.name),
        bearer::<Service>(client, cluster, &name.name),
        bearer::<Service>(client, cluster, &peers),
        bearer::<NetworkPolicy>(client, cluster, &name.name),
        bearer::<PodDisruptionBudget>(client, cluster, &name.name),
        bearer::<ConfigMap>(client, cluster, &connection),
        get::<Service>(client, &name.namespace, &external),
    )?;
    let external = Bearer::of::<Service>(service.as_ref(), cluster);
    let set = Bearer::of::<StatefulSet>(set, cluster);
    let needed = [
        (&account, true),
        (&settings, true),
        (&clients, true),
        (&peers, true),
        (&policy, cluster.network_policy.enabled),
        (&budget, cluster.has_disruption_budget),
        (&set, true),
        (&external, cluster.expose.is_some()),
    ];
    let all = needed.iter().map(|(bearer, _)| *bearer).chain([&connection]);
    let versions = all.filter_map(Bearer::version).collect();
    let taken = needed.into_iter().filter(|(_, is_needed)| *is_needed);
    let optional = OptionalObjects {
        network_policy: policy.own(),
        disruption_budget: budget.own(),
        external_service: external
            .own()
            .zip(service)
            .map(|(uid, service)| of_service(uid, service, cluster)),
        connection_map_is_taken: connection.other().is_some(),
        versions,
    };
    Ok((taken.filter_map(|(bearer, _)| bearer.other()).collect(), optional))
}

pub(super) async fn bearer<K>(client: &Client, cluster: &ValidatedCluster, name: &str) -> Result<Bearer, Error>
where
    K: Resource<Scope = NamespaceResourceScope, DynamicType = ()> + Clone + std::fmt::Debug + DeserializeOwned,
{
    let api: Api<K> = Api::namespaced(client.clone(), &cluster.name.namespace);
    let found = api.get_metadata_opt(name).await;
    let found = found.map_err(|source| get_error::<K>(name, source))?;
    Ok(Bearer::of::<K>(found.as_ref(), cluster))
}

fn of_service(uid: String, service: Service, cluster: &ValidatedCluster) -> ExternalService {
    let balancer = cluster
        .expose
        .as_ref()
        .filter(|expose| expose.type_ == ExposeType::LoadBalancer);
    let wanted_class = balancer.and_then(|expose| expose.load_balancer_class.as_ref());
    let is_class_edited = wanted_class != service.annotations().get(BALANCER_CLASS_ANNOTATION);
    let spec = service.spec.unwrap_or_default();
    let is_balanced = spec.type_.as_deref() == Some(ExposeType::LoadBalancer.as_str());
    let port = |name: &str| {
        let port = spec
            .ports
            .iter()
            .flatten()
            .find(|port| port.name.as_deref() == Some(name))?;
        if is_balanced { Some(port.port) } else { port.node_port }
    };
    let ingress = service.status.and_then(|status| status.load_balancer?.ingress);
    ExternalService {
        uid,
        type_: if is_balanced {
            ExposeType::LoadBalancer
        } else {
            ExposeType::NodePort
        },
        has_outdated_class: is_balanced && is_class_edited && wanted_class != spec.load_balancer_class.as_ref(),
        is_open: spec.selector == Some(cluster.name.selector()),
        bolt_port: port("bolt"),
        client_port: port("client"),
        host: ingress.into_iter().flatten().find_map(|way| way.hostname.or(way.ip)),
        source_ranges: spec.load_balancer_source_ranges.unwrap_or_default(),
    }
}
