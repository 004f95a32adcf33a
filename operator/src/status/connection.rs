//! How applications connect, and whether they can from outside Kubernetes.

use super::View;
use super::conditions::listing;
use super::verdict::Verdict;
use crate::crd::{Connection, ExposeType, ExternalConnection, Role, limits_sources};
use crate::names::CLIENT_PORT;

/// None while the services may be another owner's.
pub(super) fn of(view: &View<'_>) -> Option<Connection> {
    let name = &view.cluster.name;
    view.observed.taken_names.is_empty().then(|| Connection {
        bolt: view.cluster.bolt_uri(),
        grpc: name.service_address(CLIENT_PORT),
        members: (0..view.plan.slots).map(|slot| name.client_address(slot)).collect(),
        config_map: (!view.observed.optional.connection_map_is_taken).then(|| name.connection_map()),
        external: external(view),
    })
}

fn external(view: &View<'_>) -> Option<ExternalConnection> {
    let service = view.observed.optional.external_service.as_ref()?;
    let mut pods = view.observed.slots.values().filter_map(|slot| slot.pod.as_ref());
    let found = match service.type_ {
        ExposeType::LoadBalancer => service.host.as_ref(),
        ExposeType::NodePort => pods.find(|pod| pod.ready).and_then(|pod| pod.host_ip.as_ref()),
    };
    let named = view.cluster.expose.as_ref().and_then(|expose| expose.host.as_ref());
    let host = match named.or(found)? {
        ipv6 if ipv6.contains(':') => format!("[{ipv6}]"),
        host => host.clone(),
    };
    Some(ExternalConnection {
        bolt: format!(
            "{}://{host}:{}",
            view.cluster.security.bolt_scheme(),
            service.bolt_port?
        ),
        grpc: format!("{host}:{}", service.client_port?),
    })
}

/// By the service that is there, whatever the spec wants by now.
pub(super) fn exposed(view: &View<'_>) -> Verdict {
    let name = view.cluster.name.external_service();
    let Some(service) = &view.observed.optional.external_service else {
        return match view.cluster.expose {
            Some(_) => Verdict::no("Pending", format!("the service {name} is not there yet")),
            None => Verdict::no("Internal", "its services are for clients inside Kubernetes"),
        };
    };
    let at = match external(view) {
        Some(external) => format!("at {}", external.bolt),
        None => format!("by the service {name}, which has no address yet (`kubectl describe service {name}` says why)"),
    };
    let needs_login = view
        .cluster
        .expose
        .as_ref()
        .is_some_and(|expose| !expose.needs_no_login());
    match super::security::anonymous(view) {
        Some(Role::None) => return Verdict::yes("LoginRequired", format!("users log in {at}")),
        _ if needs_login => {
            return Verdict::no(
                "Pending",
                format!("the service {name} has no endpoints until clients have to log in"),
            );
        }
        _ => {}
    }
    if service.type_ == ExposeType::LoadBalancer && limits_sources(&service.source_ranges) {
        let ranges = listing(service.source_ranges.clone());
        return Verdict::yes("SourceRanges", format!("any login from {ranges} is let in {at}"));
    }
    Verdict::yes("OpenToAll", format!("any login from any address is let in {at}"))
}
