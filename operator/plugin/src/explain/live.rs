//! What the plugin sees by itself, and what that says about the status.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::Pod as KubePod;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use kotoba_operator::crd::{ConditionStatus, ConditionType, KotobaCluster, NOT_OBSERVED, truth_of};
use kotoba_operator::names::{CLUSTER_LABEL, READ_REPLICA_OF_LABEL};
use kotoba_operator::observe::Pod;
use kube::ResourceExt;

use super::Finding;
use super::operator::{self, Operator};
use crate::error::Error;
use crate::resource::Kubernetes;

/// An operator writes the status of an available cluster at least once a minute. The rest allows for clocks that differ.
const STALE_AFTER: SignedDuration = SignedDuration::from_mins(3);
/// More pods than this are only counted.
const PODS_LIMIT: usize = 5;

pub(super) struct Live {
    /// The pods of members and read replicas by their names, or why they could not be listed.
    pub pods: Result<BTreeMap<String, Pod>, String>,
    pub operator: Operator,
    pub now: Timestamp,
}

impl Live {
    pub async fn read(kubernetes: &Kubernetes, name: &str) -> Result<(KotobaCluster, Live), Error> {
        let cluster = kubernetes.cluster(name).await?;
        let live = Live {
            now: Timestamp::now(),
            pods: read_pods(kubernetes, name).await.map_err(|error| error.with_causes()),
            operator: operator::find(kubernetes).await,
        };
        Ok((cluster, live))
    }

    /// Returns why the status cannot be taken for the present state. The text follows the word "because".
    pub fn outdates(&self, cluster: &KotobaCluster) -> Option<String> {
        if let Operator::Absent(cause) = &self.operator {
            return Some(cause.clone());
        }
        let status = cluster.status.as_ref();
        let status = status.filter(|status| status.observed_generation != Some(NOT_OBSERVED))?;
        if status.observed_generation < cluster.metadata.generation {
            return Some("the operator has not yet looked at the last edit of the resource".to_owned());
        }
        let is = |type_| truth_of(&status.conditions, type_) == ConditionStatus::True;
        // The time does not advance while the database is down or the spec is invalid.
        if !is(ConditionType::Available) || is(ConditionType::Stalled) {
            return None;
        }
        let last = status.last_observed_time.as_ref().map(|time| time.0);
        if let Some(last) = last.filter(|last| self.now.duration_since(*last) > STALE_AFTER) {
            return Some(format!("the operator has not reached the database since {last}"));
        }
        let ready = self.ready_members(cluster)?;
        (ready < status.ready_replicas && (ready == 0 || is(ConditionType::Ready)))
            .then(|| format!("it counts {} ready pods, and there are {ready}", status.ready_replicas))
    }

    pub fn ready_members(&self, cluster: &KotobaCluster) -> Option<i32> {
        let pods = self.pods.as_ref().ok()?;
        let names = member_pods(cluster).into_iter();
        let ready = names.filter(|name| pods.get(name).is_some_and(|pod| pod.ready));
        i32::try_from(ready.count()).ok()
    }

    /// Describes the pods that should be ready and are not.
    pub fn of_pods(&self, cluster: &KotobaCluster) -> Vec<Finding> {
        let is_wanted = !cluster.spec.suspend && cluster.spec.replicas > 0;
        let Some(pods) = self.pods.as_ref().ok().filter(|_| is_wanted) else {
            return Vec::new();
        };
        let read_replicas = cluster.status.iter().flat_map(|status| &status.read_replicas);
        let mut names = member_pods(cluster);
        names.extend(read_replicas.map(|replica| replica.slot.clone()));
        let namespace = cluster.namespace().unwrap_or_default();
        let mut findings = Vec::from_iter(names.iter().filter_map(|name| of_pod(&namespace, name, pods.get(name))));
        let more = findings.len().saturating_sub(PODS_LIMIT);
        findings.truncate(PODS_LIMIT);
        if more > 0 {
            findings.push(Finding::new(format!("Further pods that are not ready: {more}."), ""));
        }
        if self.ready_members(cluster) == Some(0) {
            let says = "No member has a ready pod, so its Service takes no clients.".to_owned();
            findings.insert(0, Finding::new(says, ""));
        }
        findings
    }

    pub fn unchecked(&self) -> Vec<Finding> {
        let pods = self.pods.as_ref().err();
        let mut says = Vec::from_iter(pods.map(|why| format!("Its pods could not be checked: {why}")));
        if let Operator::Unchecked(why) = &self.operator {
            says.push(format!("Whether an operator is running could not be checked: {why}"));
        }
        says.into_iter().map(|says| Finding::new(says, "")).collect()
    }
}

async fn read_pods(kubernetes: &Kubernetes, name: &str) -> Result<BTreeMap<String, Pod>, Error> {
    let mut pods = BTreeMap::new();
    for label in [CLUSTER_LABEL, READ_REPLICA_OF_LABEL] {
        let listed = kubernetes.list::<KubePod>(&format!("{label}={name}")).await?;
        pods.extend(listed.iter().map(|pod| (pod.name_any(), Pod::without_host(pod))));
    }
    Ok(pods)
}

/// The status knows the number better than the spec does, for example while members leave.
fn member_pods(cluster: &KotobaCluster) -> Vec<String> {
    let members = cluster.status.iter().flat_map(|status| &status.members);
    let listed = Vec::from_iter(members.map(|member| member.slot.clone()));
    if listed.is_empty() {
        let slots = 0..cluster.spec.replicas;
        return slots.map(|slot| format!("{}-{slot}", cluster.name_any())).collect();
    }
    listed
}

fn of_pod(namespace: &str, name: &str, pod: Option<&Pod>) -> Option<Finding> {
    let Some(pod) = pod else {
        let set = name.rsplit_once('-').map_or(name, |(set, _)| set);
        let to_do = format!("if this persists, see `kubectl describe statefulset {set} -n {namespace}`");
        return Some(Finding::new(format!("The pod {name} does not exist."), &to_do));
    };
    let says = match &pod.trouble {
        _ if pod.ready => return None,
        _ if pod.deleting => format!("The pod {name} is stopping."),
        Some(trouble) => format!("The pod {name} is not running: {trouble}"),
        None => format!("The pod {name} is not ready."),
    };
    let to_do = format!("if this persists, see `kubectl describe pod {name} -n {namespace}`");
    Some(Finding::new(says, &to_do))
}
