//! The services that clients dial: any ready member answers.

use k8s_openapi::api::core::v1::{Service, ServicePort, ServiceSpec};

use super::metadata_with;
use super::peer_service::port;
use crate::crd::Expose;
use crate::names::{BALANCER_CLASS_ANNOTATION, BOLT_PORT, CLIENT_PORT, HTTP_PORT};
use crate::validate::ValidatedCluster;

pub(super) fn build(cluster: &ValidatedCluster, is_closed: bool) -> Service {
    let http = ServicePort {
        app_protocol: Some("http".to_owned()),
        ..port("http", HTTP_PORT)
    };
    Service {
        metadata: metadata_with(cluster, &cluster.name.name, &cluster.service.metadata),
        spec: Some(spec(
            cluster,
            is_closed,
            vec![port("client", CLIENT_PORT), http, port("bolt", BOLT_PORT)],
        )),
        ..Service::default()
    }
}

/// Without the port of metrics and console.
pub(super) fn external(cluster: &ValidatedCluster, expose: &Expose, is_closed: bool) -> Service {
    let fixed = expose.node_ports.unwrap_or_default();
    let ports = [("client", CLIENT_PORT, fixed.grpc), ("bolt", BOLT_PORT, fixed.bolt)];
    let ports = ports.map(|(name, number, node_port)| ServicePort {
        node_port,
        ..port(name, number)
    });
    let mut own = metadata_with(cluster, &cluster.name.external_service(), &expose.metadata);
    if let Some(class) = &expose.load_balancer_class {
        let annotations = own.annotations.get_or_insert_default();
        annotations.insert(BALANCER_CLASS_ANNOTATION.to_owned(), class.clone());
    }
    let spec = ServiceSpec {
        load_balancer_class: expose.load_balancer_class.clone(),
        type_: Some(expose.type_.as_str().to_owned()),
        load_balancer_source_ranges: Some(expose.source_ranges.clone()).filter(|ranges| !ranges.is_empty()),
        external_traffic_policy: Some(if expose.keep_client_address { "Local" } else { "Cluster" }.to_owned()),
        ..spec(cluster, is_closed, ports.into())
    };
    Service {
        metadata: own,
        spec: Some(spec),
        ..Service::default()
    }
}

/// A cluster that waits for its backup has no endpoints: one write of a client would keep the backup out for ever.
fn spec(cluster: &ValidatedCluster, is_closed: bool, ports: Vec<ServicePort>) -> ServiceSpec {
    let mut selector = cluster.name.selector();
    selector.extend(is_closed.then(|| ("kotoba.dev/closed".to_owned(), "until-restored".to_owned())));
    ServiceSpec {
        selector: Some(selector),
        ports: Some(ports),
        ip_family_policy: cluster
            .service
            .ip_family_policy
            .map(|policy| policy.as_str().to_owned()),
        ..ServiceSpec::default()
    }
}
