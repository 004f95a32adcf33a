//! The Kubernetes objects of a cluster, one per file: pure functions of the cluster, what was observed, and the plan.

mod client_service;
mod config_map;
mod connection_map;
mod disruption_budget;
mod dry_run;
pub mod image;
pub mod job;
mod network_policy;
mod peer_service;
mod pod;
pub mod read_replicas;
pub mod secrets;
mod service_account;
mod stateful_set;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{ConfigMap, PersistentVolumeClaim, Service, ServiceAccount};
use k8s_openapi::api::networking::v1::NetworkPolicy;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, ObjectMeta};

pub use dry_run::{DryRun, Successor};

use crate::crd::{Expose, MemberTls, Metadata, Role};
use crate::observe::Observed;
use crate::plan::{MigrationStep, Plan, RestoreJob};
use crate::platform::Platform;
use crate::validate::ValidatedCluster;

/// Everything that a cluster consists of.
#[derive(Clone, Debug, PartialEq)]
pub struct Objects {
    pub service_account: ServiceAccount,
    pub config_map: ConfigMap,
    pub peer_service: Service,
    pub client_service: Service,
    /// None where another object has its name.
    pub connection_map: Option<ConfigMap>,
    /// These three are none where the spec does not want them; then they are deleted.
    pub external_service: Option<Service>,
    pub network_policy: Option<NetworkPolicy>,
    pub disruption_budget: Option<PodDisruptionBudget>,
    pub stateful_set: StatefulSet,
    /// The API server has to accept it before the StatefulSet is changed, and before a member is stopped.
    pub dry_run: Option<DryRun>,
    /// Where the plan wants one to be made.
    pub restore_job: Option<Job>,
    pub migration: Option<(PersistentVolumeClaim, Job)>,
}

/// Builds all objects.
pub fn build(cluster: &ValidatedCluster, observed: &Observed, plan: &Plan, platform: &Platform) -> Objects {
    let stateful_set = stateful_set::build(cluster, observed, plan, platform);
    let policy = || network_policy::build(cluster, platform.namespace.as_deref());
    let budget = || disruption_budget::build(cluster, &plan.budget);
    let is_locked = is_locked(observed);
    // A service that only the login protects has no endpoints before the database asks for one.
    let external = |expose: &Expose| {
        client_service::external(
            cluster,
            expose,
            plan.is_closed || !(expose.needs_no_login() || is_locked),
        )
    };
    // Such a Service is deleted, and the next pass creates it again.
    let seen_service = observed.optional.external_service.as_ref();
    let has_outdated_class = seen_service.is_some_and(|service| service.has_outdated_class);
    let recovery = cluster
        .recovery
        .as_ref()
        .filter(|_| plan.restore_job == RestoreJob::Create);
    let neo4j = cluster
        .neo4j
        .as_ref()
        .filter(|_| plan.migration == MigrationStep::Create);
    Objects {
        service_account: service_account::build(cluster),
        config_map: config_map::build(cluster),
        peer_service: peer_service::build(cluster),
        client_service: client_service::build(cluster, plan.is_closed),
        connection_map: (!observed.optional.connection_map_is_taken).then(|| connection_map::build(cluster, plan)),
        external_service: cluster.expose.as_ref().filter(|_| !has_outdated_class).map(external),
        network_policy: cluster.network_policy.enabled.then(policy),
        disruption_budget: cluster.has_disruption_budget.then(budget),
        dry_run: dry_run::of_members(cluster, observed, plan, &stateful_set),
        restore_job: recovery.map(|recovery| jobs(cluster, observed, plan, platform).restore(recovery)),
        migration: neo4j.map(|source| jobs(cluster, observed, plan, platform).migration(source)),
        stateful_set,
    }
}

pub fn follow_job(cluster: &ValidatedCluster, observed: &Observed, plan: &Plan, platform: &Platform) -> Option<Job> {
    Some(jobs(cluster, observed, plan, platform).follow(cluster.follow.as_ref()?))
}

/// Returns none if the jobs of the issuers stay as they are.
pub fn issuer_jobs(
    cluster: &ValidatedCluster,
    observed: &Observed,
    plan: &Plan,
    platform: &Platform,
) -> Option<Vec<Job>> {
    let issuers = plan.issuers.jobs.as_ref()?;
    let jobs = jobs(cluster, observed, plan, platform);
    Some(issuers.iter().map(|issuer| jobs.issuer(issuer)).collect())
}

fn jobs<'a>(
    cluster: &'a ValidatedCluster,
    observed: &'a Observed,
    plan: &Plan,
    platform: &'a Platform,
) -> job::Jobs<'a> {
    job::Jobs {
        cluster,
        image: image::of_pods(cluster, observed),
        platform,
        has_certificate: plan.member_tls != MemberTls::Offered,
    }
}

/// Returns whether clients have to log in. Until the database has said so, a service that was adopted open stays open.
fn is_locked(observed: &Observed) -> bool {
    let recorded = observed.recorded.security.as_ref();
    match recorded.and_then(|security| Some((security.anonymous?, security.member_tls))) {
        Some(policy) => policy == (Role::None, MemberTls::Required),
        None => observed
            .optional
            .external_service
            .as_ref()
            .is_some_and(|service| service.is_open),
    }
}

/// Adds the labels and annotations of the spec, where the operator has none of that key.
pub(crate) fn with(mut own: ObjectMeta, added: &Metadata) -> ObjectMeta {
    for (own, added) in [
        (&mut own.labels, &added.labels),
        (&mut own.annotations, &added.annotations),
    ] {
        for (key, value) in added {
            own.get_or_insert_default()
                .entry(key.clone())
                .or_insert_with(|| value.clone());
        }
    }
    own
}

/// Name, labels and owner, so that everything but the disks and the Secrets goes when the resource goes.
fn metadata(cluster: &ValidatedCluster, name: &str) -> ObjectMeta {
    metadata_with(cluster, name, &Metadata::default())
}

/// The labels and annotations in `added` take precedence over `spec.commonMetadata`.
fn metadata_with(cluster: &ValidatedCluster, name: &str, added: &Metadata) -> ObjectMeta {
    let own = ObjectMeta {
        name: Some(name.to_owned()),
        namespace: Some(cluster.name.namespace.clone()),
        labels: Some(cluster.name.labels()),
        owner_references: Some(vec![cluster.owner.clone()]),
        ..ObjectMeta::default()
    };
    with(with(own, added), &cluster.common_metadata)
}

fn selector(cluster: &ValidatedCluster) -> LabelSelector {
    LabelSelector {
        match_labels: Some(cluster.name.selector()),
        ..LabelSelector::default()
    }
}
