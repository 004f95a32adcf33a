//! How applications connect, and whether they can from outside Kubernetes.

use super::conditions::listing;
use super::verdict::Verdict;
use super::{View, security};
use crate::crd::{Connection, ExposeType, ExternalConnection, ReadReplicaConnection, Role, limits_sources};
use crate::names::{BOLT_PORT, CLIENT_PORT};
use crate::plan::SECURE_SCHEME;

/// None while the services may be another owner's.
pub(super) fn of(view: &View<'_>) -> Option<Connection> {
    let name = &view.cluster.name;
    view.observed.taken_names.is_empty().then(|| Connection {
        bolt: format!("{}://{}", view.plan.bolt_scheme, name.service_address(BOLT_PORT)),
        grpc: name.service_address(CLIENT_PORT),
        members: (0..view.plan.slots).map(|slot| name.client_address(slot)).collect(),
        config_map: (!view.observed.optional.connection_map_is_taken).then(|| name.connection_map()),
        external: external(view),
        read_replicas: Vec::from_iter(view.cluster.read_groups.iter().map(|group| {
            let host = format!("{}.{}.svc", group.object_name, name.namespace);
            ReadReplicaConnection {
                name: group.name.clone(),
                bolt: format!("{}://{host}:{BOLT_PORT}", view.plan.bolt_scheme),
                grpc: format!("{host}:{CLIENT_PORT}"),
            }
        })),
    })
}

/// Returns the first address outside Kubernetes that works. With TLS, the certificate that members serve must be valid for it.
fn external(view: &View<'_>) -> Option<ExternalConnection> {
    let service = view.observed.optional.external_service.as_ref()?;
    let recorded = view.observed.recorded.connection.as_ref();
    let recorded = recorded.and_then(|connection| connection.external.as_ref());
    external_hosts(view).into_iter().find_map(|host| {
        let in_uri = if host.contains(':') {
            format!("[{host}]")
        } else {
            host.clone()
        };
        let address = ExternalConnection {
            bolt: format!("{}://{in_uri}:{}", view.plan.bolt_scheme, service.bolt_port?),
            grpc: format!("{in_uri}:{}", service.client_port?),
        };
        let is_served = recorded == Some(&address) || security::unloaded(view).is_empty();
        let works = view.plan.bolt_scheme != SECURE_SCHEME || (security::is_certified(view, host) && is_served);
        works.then_some(address)
    })
}

fn external_hosts<'a>(view: &View<'a>) -> Vec<&'a String> {
    if let Some(named) = view.cluster.expose.as_ref().and_then(|expose| expose.host.as_ref()) {
        return vec![named];
    }
    let Some(service) = &view.observed.optional.external_service else {
        return Vec::new();
    };
    let pods = view.observed.slots.values().filter_map(|slot| slot.pod.as_ref());
    match service.type_ {
        ExposeType::LoadBalancer => service.host.iter().collect(),
        ExposeType::NodePort => pods.filter(|pod| pod.ready).flat_map(|pod| &pod.host_ip).collect(),
    }
}

fn why_no_address(view: &View<'_>, service: &str) -> String {
    match external_hosts(view)
        .first()
        .filter(|_| view.plan.bolt_scheme == SECURE_SCHEME)
    {
        Some(host) if view.cluster.security.clients.secret_name.is_some() && !security::is_certified(view, host) => {
            format!(
                "for whose address {host} your certificate is not valid: set spec.expose.host to a name that it is valid for"
            )
        }
        Some(_) => "whose address is given when all members have loaded a certificate for it".to_owned(),
        None => format!("which has no address yet (`kubectl describe service {service}` says why)"),
    }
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
        None => format!("by the service {name}, {}", why_no_address(view, &name)),
    };
    let needs_login = view
        .cluster
        .expose
        .as_ref()
        .is_some_and(|expose| !expose.needs_no_login());
    match security::anonymous(view) {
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
