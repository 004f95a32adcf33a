//! How clients reach a cluster: its service, its network policy, and a way in from outside Kubernetes.

use k8s_openapi::api::networking::v1::NetworkPolicyPeer;
use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::Metadata;

/// The Service that clients inside Kubernetes connect to.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ServiceOptions {
    /// Labels and annotations of the Service.
    #[serde(default, skip_serializing_if = "Metadata::is_empty")]
    pub metadata: Metadata,

    /// IP family policy of this Service and of the Service of spec.expose: SingleStack, PreferDualStack or
    /// RequireDualStack. Default SingleStack.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ip_family_policy: Option<IpFamilyPolicy>,
}

#[derive(JsonSchema, Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum IpFamilyPolicy {
    SingleStack,
    PreferDualStack,
    RequireDualStack,
}

impl IpFamilyPolicy {
    pub fn as_str(self) -> &'static str {
        match self {
            IpFamilyPolicy::SingleStack => "SingleStack",
            IpFamilyPolicy::PreferDualStack => "PreferDualStack",
            IpFamilyPolicy::RequireDualStack => "RequireDualStack",
        }
    }
}

/// The NetworkPolicy of the members.
#[derive(KubeSchema, Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct NetworkPolicyOptions {
    /// If false, no NetworkPolicy is created, and your own policies must keep clients away from port 7600.
    /// Default true.
    #[serde(default = "super::templates::yes")]
    pub enabled: bool,

    /// The pods, namespaces and addresses that may connect to the client and metrics ports, written as in `from` of a
    /// NetworkPolicy. An empty list admits no clients, so that other policies decide. By default, all are admitted.
    /// The cluster's own jobs, and those of followers in its namespace, are always admitted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 64))]
    pub clients: Option<Vec<NetworkPolicyPeer>>,
}

impl Default for NetworkPolicyOptions {
    fn default() -> Self {
        NetworkPolicyOptions {
            enabled: true,
            clients: None,
        }
    }
}

/// A service for clients outside Kubernetes, with the ports for Bolt and gRPC.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
#[x_kube(
    validation = Rule::new("self.type != 'NodePort' || !has(self.sourceRanges) || size(self.sourceRanges) == 0")
        .message("Kubernetes does not limit a NodePort to expose.sourceRanges: use the type LoadBalancer, or a firewall and expose.openToAll"),
    validation = Rule::new("self.type != 'NodePort' || !has(self.loadBalancerClass)")
        .message("expose.loadBalancerClass needs the type LoadBalancer")
)]
pub struct Expose {
    /// Type of the Service: LoadBalancer or NodePort. Default LoadBalancer.
    #[serde(default, rename = "type")]
    pub type_: ExposeType,

    /// The networks from which the load balancer accepts connections, for example 203.0.113.0/24.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 64),
        inner(length(max = 49), pattern(r"^[0-9a-fA-F:.]+/(0|[1-9][0-9]{0,2})$"))
    )]
    pub source_ranges: Vec<String>,

    /// Confirms that every client that reaches the address may read, change and delete all data. It must be true unless
    /// sourceRanges limits the clients or spec.access requires a login. Default false.
    #[serde(default)]
    pub open_to_all: bool,

    /// The host name or IP address that is published in status.connection.external. Default: the address of the load
    /// balancer, or of a Kubernetes node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 253), pattern(r"^[a-zA-Z0-9:._-]+$"))]
    pub host: Option<String>,

    /// If true, a connection is sent only to members on the Kubernetes node that received it (externalTrafficPolicy:
    /// Local). Network policies then see the client's own address. Default false.
    #[serde(default)]
    pub keep_client_address: bool,

    /// The implementation of the load balancer, for example service.k8s.aws/nlb. Changing it recreates the Service, which
    /// may change its address. Default: the implementation of the cloud provider.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 317))]
    pub load_balancer_class: Option<String>,

    /// Fixed ports on the Kubernetes nodes. By default, Kubernetes chooses them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node_ports: Option<NodePorts>,

    /// Labels and annotations of the service, for example those that choose an internal load balancer.
    #[serde(default, skip_serializing_if = "Metadata::is_empty")]
    pub metadata: Metadata,
}

/// Ports on the Kubernetes nodes, which must lie in the range of the Kubernetes cluster, usually 30000 to 32767.
#[derive(KubeSchema, Clone, Copy, Debug, Default, PartialEq, Deserialize, Serialize)]
pub struct NodePorts {
    /// The port for Neo4j's drivers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 65535))]
    pub bolt: Option<i32>,

    /// The port for gRPC clients and the command line.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 65535))]
    pub grpc: Option<i32>,
}

impl Expose {
    /// Its author has accepted that every client which reaches it is admin.
    pub fn needs_no_login(&self) -> bool {
        self.open_to_all || (self.type_ == ExposeType::LoadBalancer && limits_sources(&self.source_ranges))
    }
}

#[derive(JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub enum ExposeType {
    #[default]
    LoadBalancer,
    NodePort,
}

impl ExposeType {
    pub fn as_str(self) -> &'static str {
        match self {
            ExposeType::LoadBalancer => "LoadBalancer",
            ExposeType::NodePort => "NodePort",
        }
    }
}

/// Whether source ranges keep any address out.
pub fn limits_sources(ranges: &[String]) -> bool {
    !ranges.is_empty() && ranges.iter().all(|range| !range.ends_with("/0"))
}
