//! Finds out whether an operator works for a namespace, by its pods and its lease. The user may lack the right to read either.

use std::collections::BTreeSet;
use std::time::Duration;

use k8s_openapi::api::coordination::v1::Lease;
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use kotoba_operator::names::OPERATOR;
use kotoba_operator::refusal::words;
use kube::api::{Api, ListParams};
use kube::{Client, ResourceExt};

use crate::resource::Kubernetes;

/// The holder of a lease stops working after this time without a renewal.
const RENEWED_WITHIN: SignedDuration = SignedDuration::from_secs(10);
/// The holder renews the lease twice in this time.
const SECOND_LOOK_AFTER: Duration = Duration::from_secs(5);

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Operator {
    Working,
    /// The text says what was seen, and follows the word "because".
    Absent(String),
    /// The text says what could not be read.
    Unchecked(String),
}

pub(super) async fn find(kubernetes: &Kubernetes) -> Operator {
    let (client, namespace) = (&kubernetes.client, &kubernetes.namespace);
    let selector = format!("app.kubernetes.io/name={OPERATOR}");
    let everywhere = Api::<Pod>::all(client.clone());
    let (pods, mut unseen) = match everywhere.list(&ListParams::default().labels(&selector)).await {
        Ok(list) => (list.items, None),
        // An operator without cluster-wide rights runs beside its clusters.
        Err(error) => (
            kubernetes.list::<Pod>(&selector).await.unwrap_or_default(),
            Some(words(&error)),
        ),
    };
    let mut verdict = Operator::Absent(format!("no operator has a pod that manages the namespace {namespace}"));
    for (home, name) in leases(&pods, namespace) {
        match is_renewed(client, &home, &name).await {
            Ok(true) => return Operator::Working,
            Ok(false) => verdict = Operator::Absent(format!("no operator renews the lease {home}/{name}")),
            Err(error) => unseen = Some(words(&error)),
        }
    }
    unseen.map_or(verdict, Operator::Unchecked)
}

/// Returns the namespaces and names of the leases of those operators that manage a namespace.
fn leases(pods: &[Pod], namespace: &str) -> BTreeSet<(String, String)> {
    let manages = |pod: &&Pod| {
        let watched = variable(pod, "KOTOBA_WATCH_NAMESPACES").unwrap_or_default();
        watched.is_empty() || watched.split(',').any(|one| one == namespace)
    };
    let lease = |pod: &Pod| {
        let name = variable(pod, "KOTOBA_LEASE_NAME").unwrap_or(OPERATOR);
        (pod.namespace().unwrap_or_default(), name.to_owned())
    };
    pods.iter().filter(manages).map(lease).collect()
}

fn variable<'a>(pod: &'a Pod, name: &str) -> Option<&'a str> {
    let containers = pod.spec.iter().flat_map(|spec| &spec.containers);
    let mut variables = containers.flat_map(|container| container.env.iter().flatten());
    variables.rfind(|variable| variable.name == name)?.value.as_deref()
}

/// A renewal that looks old is read a second time, because the clock of this machine may differ from the operator's.
async fn is_renewed(client: &Client, namespace: &str, name: &str) -> Result<bool, kube::Error> {
    let api = Api::namespaced(client.clone(), namespace);
    let first = last_renewal(&api, name).await?;
    if first.is_some_and(|time| Timestamp::now().duration_since(time).abs() < RENEWED_WITHIN) {
        return Ok(true);
    }
    tokio::time::sleep(SECOND_LOOK_AFTER).await;
    let second = last_renewal(&api, name).await?;
    Ok(second.is_some() && second != first)
}

/// Returns none if nobody holds the lease.
async fn last_renewal(api: &Api<Lease>, name: &str) -> Result<Option<Timestamp>, kube::Error> {
    let spec = api.get_opt(name).await?.and_then(|lease| lease.spec);
    let held = spec.filter(|spec| spec.holder_identity.as_ref().is_some_and(|holder| !holder.is_empty()));
    Ok(held.and_then(|spec| Some(spec.renew_time?.0)))
}
