//! Access by port: the peer port is for the cluster's own pods and the operator, the others for the clients that the spec admits.
//!
//! The peer port trusts its callers (it founds clusters and carries Raft), so it must not be open to all.

use k8s_openapi::api::networking::v1::{
    NetworkPolicy, NetworkPolicyIngressRule, NetworkPolicyPeer, NetworkPolicyPort, NetworkPolicySpec,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use super::job::FOLLOW;
use super::{metadata, selector};
use crate::names::{
    BOLT_PORT, CLIENT_PORT, HTTP_PORT, JOB_OF_LABEL, OPERATOR, PEER_PORT, READ_REPLICA_OF_LABEL, TASK_LABEL,
};
use crate::validate::ValidatedCluster;

pub(super) fn build(cluster: &ValidatedCluster, operator_namespace: Option<&str>) -> NetworkPolicy {
    let own_pods = NetworkPolicyPeer {
        pod_selector: Some(selector(cluster)),
        ..NetworkPolicyPeer::default()
    };
    let read_replicas = (!cluster.read_groups.is_empty()).then(|| NetworkPolicyPeer {
        pod_selector: Some(matching(READ_REPLICA_OF_LABEL, &cluster.name.name)),
        ..NetworkPolicyPeer::default()
    });
    let clients = cluster.network_policy.clients.clone();
    // The operator asks for the status on the port for clients.
    let own_ports = [PEER_PORT].into_iter().chain(clients.is_some().then_some(CLIENT_PORT));
    let mut ingress = vec![NetworkPolicyIngressRule {
        from: Some(
            [own_pods]
                .into_iter()
                .chain(read_replicas)
                .chain(operator_namespace.map(operator))
                .collect(),
        ),
        ports: Some(own_ports.map(port).collect()),
    }];
    if clients.is_some() {
        // A follower names its source only by an address, so all followers in this namespace are admitted.
        let jobs = [(JOB_OF_LABEL, cluster.name.name.as_str()), (TASK_LABEL, FOLLOW)].map(|(label, value)| {
            NetworkPolicyPeer {
                pod_selector: Some(matching(label, value)),
                ..NetworkPolicyPeer::default()
            }
        });
        ingress.push(NetworkPolicyIngressRule {
            from: Some(jobs.into()),
            ports: Some(vec![port(CLIENT_PORT)]),
        });
    }
    // A rule with an empty list would admit all.
    if clients.as_ref().is_none_or(|clients| !clients.is_empty()) {
        ingress.push(NetworkPolicyIngressRule {
            from: clients,
            ports: Some(vec![port(CLIENT_PORT), port(HTTP_PORT), port(BOLT_PORT)]),
        });
    }
    NetworkPolicy {
        metadata: metadata(cluster, &cluster.name.name),
        spec: Some(NetworkPolicySpec {
            pod_selector: Some(selector(cluster)),
            policy_types: Some(vec!["Ingress".to_owned()]),
            ingress: Some(ingress),
            ..NetworkPolicySpec::default()
        }),
    }
}

/// The operator's pods, by the label that its chart sets.
fn operator(namespace: &str) -> NetworkPolicyPeer {
    NetworkPolicyPeer {
        namespace_selector: Some(matching("kubernetes.io/metadata.name", namespace)),
        pod_selector: Some(matching("app.kubernetes.io/name", OPERATOR)),
        ..NetworkPolicyPeer::default()
    }
}

fn matching(label: &str, value: &str) -> LabelSelector {
    LabelSelector {
        match_labels: Some([(label.to_owned(), value.to_owned())].into()),
        ..LabelSelector::default()
    }
}

fn port(number: i32) -> NetworkPolicyPort {
    NetworkPolicyPort {
        port: Some(IntOrString::Int(number)),
        protocol: Some("TCP".to_owned()),
        ..NetworkPolicyPort::default()
    }
}
