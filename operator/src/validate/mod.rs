//! From the resource as typed to a cluster that can be built: parsed once, defaults filled in, or a reason to act on.
//!
//! The API server has checked most of this by the CRD's rules. It is checked again because an older CRD may
//! still be installed; a wrong value must become a condition here, never a half-made cluster.

mod metadata;
mod read_replicas;
mod replicas;
mod security;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use k8s_openapi::jiff::Timestamp;
use kube::{Resource, ResourceExt};
use std::collections::{BTreeMap, BTreeSet};

pub use self::read_replicas::ReadGroup;
pub use self::security::Security;
use crate::crd::{
    Access, AppliedScale, Changes, ClaimTemplate, Config, Expose, Follow, KotobaCluster, Metadata, Neo4jSource,
    NetworkPolicyOptions, PullPolicy, Reclaim, Recovery, Replacement, Resources, Role, ServiceOptions, Topology,
    Update,
};
use crate::names::{ClusterName, PAUSED_ANNOTATION, PROTECTION_ANNOTATION, REPLACE_ANNOTATION, RESTART_ANNOTATION};
use crate::overlay::{Overlay, Unfit};
use crate::recipe::Compute;

/// Names of pods, claims and label values are made from the cluster's name; with suffixes they must stay below 63.
const MAX_NAME_LENGTH: usize = 40;
/// The status lists every member, and one object holds at most about a megabyte.
const MAX_REPLICAS: u32 = 100;
/// The processor time that a member asks for where the spec neither asks nor limits.
const DEFAULT_CPU: &str = "100m";
/// The lowest replication factor that survives the loss of a member. An automatic factor rises to it.
pub const SAFE_COPIES: u32 = 3;
/// The memory that a member plans with if it has no limit, in MiB.
pub const PLANNED_MEMORY_MIB: i64 = 2048;
/// The memory that it needs beside its caches, in MiB.
const BESIDE_CACHES_MIB: i64 = 192;
/// The default of the first release, whose CRD also wrote it into resources.
pub const FIRST_DEFAULT_MEMORY: &str = "256Mi";
/// The wire's `0` stands for "the database's default".
const DATABASE_DEFAULT: u32 = 0;

/// A cluster that every later step can rely on.
#[derive(Clone, Debug, PartialEq)]
pub struct ValidatedCluster {
    pub name: ClusterName,
    /// Also the id of a database that is founded for it. One made again under its name has another uid, and may open the
    /// database of the earlier one: `status.clusterId` alone says which database it has.
    pub uid: String,
    pub created: Option<Timestamp>,
    pub generation: i64,
    pub owner: OwnerReference,
    pub image: String,
    /// The spec names it. Else it is only for a cluster that has none yet: an operator that comes with another default
    /// must not restart every cluster.
    pub image_is_named: bool,
    /// The operator's own, whatever the spec names.
    pub default_image: Option<String>,
    pub image_pull_policy: PullPolicy,
    /// The number of members. It is never 0, because a suspended cluster keeps its members.
    pub replicas: u32,
    /// The value of `spec.replicas`, if an autoscaler has set it and it is not followed.
    pub ignored_replicas: Option<u32>,
    /// 0: the database's default.
    pub replication_factor: u32,
    pub auto_scale: Option<bool>,
    /// 0: the database's default.
    pub partition_count: u32,
    /// `plan::settle` replaces the size of the spec with the one that the volumes are to have.
    pub storage_size: String,
    /// The size up to which the volumes grow by themselves.
    pub storage_limit: Option<String>,
    pub forces_shrink: bool,
    /// Why the volumes keep a larger size than the spec names. `plan::settle` sets it.
    pub refused_shrink: Option<String>,
    pub common_metadata: Metadata,
    pub storage_class: Option<String>,
    pub claim_template: ClaimTemplate,
    /// CPU and memory of each pod.
    pub compute: Compute,
    /// The spec neither requests memory nor limits it.
    pub memory_is_default: bool,
    pub overlay: Overlay,
    pub service: ServiceOptions,
    pub expose: Option<Expose>,
    pub network_policy: NetworkPolicyOptions,
    pub security: Security,
    pub has_disruption_budget: bool,
    pub service_account: Metadata,
    /// Settings of the database.
    pub config: Config,
    pub topology: Topology,
    pub read_groups: Vec<ReadGroup>,
    /// Another text than before asks for all pods to be made anew.
    pub restart: Option<String>,
    /// What becomes of disks that are no longer used.
    pub reclaim: Reclaim,
    pub update: Update,
    pub replacement: Replacement,
    /// Members that another may follow, because a person says that their disk is lost for good.
    pub replace: BTreeSet<u64>,
    pub recovery: Option<Recovery>,
    pub neo4j: Option<Neo4jSource>,
    pub changes: Option<Changes>,
    pub follow: Option<Follow>,
    pub suspend: bool,
    /// The operator only looks on.
    pub paused: bool,
    /// It has the annotation that protects it from deletion.
    pub is_protected: bool,
}

/// Why a resource cannot be acted on; the text tells its author what to write.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Invalid {
    #[error("the resource has no {0}: it was not read from an API server")]
    Incomplete(&'static str),
    #[error(
        "metadata.name {0:?} must start with a letter, have only lower-case letters, digits and '-', and at most {MAX_NAME_LENGTH} characters: make the cluster under another name"
    )]
    Name(String),
    #[error("spec.replicas is {0}, and must be from 0 to {MAX_REPLICAS}")]
    Replicas(i32),
    #[error("spec.{field} is {value}, and must be at least 1")]
    BelowOne { field: &'static str, value: i32 },
    #[error("spec.config.{field} is {value}, and must be from {least} to {most}")]
    Config {
        field: &'static str,
        value: i64,
        least: i64,
        most: i64,
    },
    #[error(
        "the annotation {REPLACE_ANNOTATION} names {0:?}, and must be ids of members as in status.members[].memberId"
    )]
    Replace(String),
    #[error("spec.resources.{field}.{name} is {amount:?}, and must be a quantity such as 500m or 2Gi")]
    Quantity {
        field: &'static str,
        name: String,
        amount: String,
    },
    #[error(
        "spec.resources.requests.{name} is {request}, above the limit of {limit}: lower the request, raise spec.resources.limits.{name}, or omit the request so that it defaults to the limit"
    )]
    AboveLimit {
        name: String,
        request: String,
        limit: String,
    },
    #[error("spec.storage.size {0:?} is not a quantity such as 20Gi")]
    StorageSize(String),
    #[error("spec.storage.maxSize {0:?} is not a quantity of at least spec.storage.size")]
    StorageLimit(String),
    #[error("spec.commonMetadata has the key {0}, but the prefix kotoba.dev is reserved: remove that key")]
    ReservedKey(String),
    #[error(
        "spec.image is empty and the operator has no default image: set spec.image, or start the operator with --cluster-image"
    )]
    NoImage,
    #[error(transparent)]
    Overlay(#[from] Unfit),
    #[error(
        "spec.expose needs a protection that the spec states: set spec.access to {{}}, give a LoadBalancer spec.expose.sourceRanges, or set spec.expose.openToAll to true"
    )]
    OpenToAll,
    #[error("spec.{0}")]
    Security(String),
    #[error("spec.readReplicas: {0}")]
    ReadReplicas(String),
}

impl ValidatedCluster {
    /// Returns the common labels and annotations that `storage.claimTemplate` does not override.
    pub fn common_claim_metadata(&self) -> Metadata {
        self.common_metadata.without(&self.claim_template.metadata)
    }

    /// Returns the fields that decide the number of copies and of partitions, as the status records them.
    pub fn scale(&self) -> AppliedScale {
        AppliedScale {
            replication_factor: i32::try_from(self.replication_factor).ok().filter(|factor| *factor > 0),
            partitions: i32::try_from(self.partition_count).ok().filter(|count| *count > 0),
            auto_scale: self.auto_scale,
        }
    }
}

/// Checks a resource and fills in what its author left out.
pub fn validate(cluster: &KotobaCluster, default_image: Option<&str>) -> Result<ValidatedCluster, Invalid> {
    let spec = &cluster.spec;
    if quantity(&spec.storage.size).is_none_or(|bytes| bytes < 1.0) {
        return Err(Invalid::StorageSize(spec.storage.size.clone()));
    }
    let limit = spec.storage.max_size.as_ref();
    if let Some(limit) = limit.filter(|limit| quantity(limit) < quantity(&spec.storage.size)) {
        return Err(Invalid::StorageLimit(limit.clone()));
    }
    let common_metadata = metadata::common(&spec.common_metadata, &name_of(cluster)?)?;
    let replicas = replicas::wanted(cluster)?;
    Ok(ValidatedCluster {
        name: name_of(cluster)?,
        uid: cluster.uid().ok_or(Invalid::Incomplete("uid"))?,
        created: cluster.creation_timestamp().map(|time| time.0),
        generation: cluster.metadata.generation.unwrap_or_default(),
        owner: cluster.controller_owner_ref(&()).ok_or(Invalid::Incomplete("uid"))?,
        image_is_named: spec.image.as_ref().is_some_and(|image| !image.is_empty()),
        image: image_of(spec.image.as_deref(), default_image)?,
        default_image: default_image.map(str::to_owned),
        image_pull_policy: spec.image_pull_policy,
        replicas,
        ignored_replicas: Some(spec.replicas.unsigned_abs()).filter(|asked| (1..replicas).contains(asked)),
        replication_factor: at_least_one("replicationFactor", spec.replication_factor)?,
        auto_scale: spec.auto_scale,
        partition_count: at_least_one("partitions", spec.partitions)?,
        storage_size: spec.storage.size.clone(),
        storage_limit: limit.cloned(),
        forces_shrink: spec.storage.force_shrink,
        refused_shrink: None,
        storage_class: spec.storage.storage_class_name.clone(),
        claim_template: spec.storage.claim_template.clone().unwrap_or_default(),
        config: config_of(&spec.config)?,
        compute: compute_of(&spec.resources, &spec.config)?,
        memory_is_default: is_memory_default(&spec.resources),
        overlay: Overlay::check(&metadata::add_to_template(&spec.pod_template, &common_metadata))?,
        service: spec.service.clone(),
        expose: spec
            .expose
            .as_ref()
            .map(|expose| expose_of(expose, spec.access.as_ref()))
            .transpose()?,
        network_policy: spec.network_policy.clone(),
        security: Security::of(cluster, &name_of(cluster)?)?,
        has_disruption_budget: spec.disruption_budget.enabled,
        service_account: spec.service_account.metadata.clone(),
        topology: spec.topology.clone(),
        read_groups: read_replicas::groups_of(spec, &name_of(cluster)?, &common_metadata)?,
        restart: cluster.annotations().get(RESTART_ANNOTATION).cloned(),
        reclaim: spec.storage.reclaim.clone(),
        update: spec.update.clone(),
        replacement: spec.replacement.clone(),
        replace: replace_of(cluster)?,
        recovery: spec.bootstrap.clone().and_then(|bootstrap| bootstrap.recovery),
        neo4j: spec.bootstrap.clone().and_then(|bootstrap| bootstrap.neo4j),
        changes: spec.changes,
        follow: spec.follow.clone(),
        common_metadata,
        suspend: spec.suspend || spec.replicas == 0,
        paused: annotation(cluster, PAUSED_ANNOTATION) == Some("true"),
        is_protected: annotation(cluster, PROTECTION_ANNOTATION) == Some("true"),
    })
}

/// The cluster's name, checked against what a service and a label may be called.
pub fn name_of(cluster: &KotobaCluster) -> Result<ClusterName, Invalid> {
    let name = cluster.name_any();
    let first_is_letter = name.starts_with(|letter: char| letter.is_ascii_lowercase());
    let allowed = |letter: char| letter.is_ascii_lowercase() || letter.is_ascii_digit() || letter == '-';
    if !first_is_letter || !name.chars().all(allowed) || name.ends_with('-') || name.len() > MAX_NAME_LENGTH {
        return Err(Invalid::Name(name));
    }
    Ok(ClusterName {
        namespace: cluster.namespace().ok_or(Invalid::Incomplete("namespace"))?,
        name,
    })
}

/// What is asked for, and the default of what is not named at all: a limit alone is what Kubernetes asks for, too.
fn compute_of(resources: &Resources, config: &Config) -> Result<Compute, Invalid> {
    let limits = quantities("limits", &resources.limits)?;
    let mut requests = quantities("requests", &resources.requests)?;
    let defaults = [
        ("cpu", DEFAULT_CPU, DEFAULT_CPU.to_owned()),
        ("memory", FIRST_DEFAULT_MEMORY, default_memory(config)),
    ];
    for (name, first_default, default) in defaults {
        let limit = limits.get(name);
        // An earlier CRD wrote the default into the resource, whatever was limited.
        if requests
            .get(name)
            .is_some_and(|request| request == first_default && is_above(request, limit))
        {
            requests.remove(name);
        }
        if limit.is_none() {
            requests.entry(name.to_owned()).or_insert(default);
        }
    }
    match requests
        .iter()
        .find(|(name, request)| is_above(request, limits.get(*name)))
    {
        Some((name, request)) => Err(Invalid::AboveLimit {
            name: name.clone(),
            request: request.clone(),
            limit: limits[name].clone(),
        }),
        None => Ok(Compute { requests, limits }),
    }
}

fn is_memory_default(resources: &Resources) -> bool {
    !resources.requests.contains_key("memory") && !resources.limits.contains_key("memory")
}

/// Returns all the memory that a member plans with. The kubelet first evicts the pods that use more than they request.
fn default_memory(config: &Config) -> String {
    let planned = config.memory_mib.unwrap_or(PLANNED_MEMORY_MIB);
    format!("{}Mi", planned.max(memory_of_caches_mib(config)))
}

/// Returns the default request of releases 0.2 to 0.4, which covers only the caches.
pub fn former_default_memory(config: &Config) -> String {
    format!("{}Mi", memory_of_caches_mib(config))
}

/// The sizes of the caches are as in docs/settings.md, but a default cache counts for at most 512 MiB.
fn memory_of_caches_mib(config: &Config) -> i64 {
    let memory = config.memory_mib.unwrap_or(PLANNED_MEMORY_MIB);
    let state = config.state_cache_mib.unwrap_or((memory / 4).min(512));
    let log = config.log_cache_mib.unwrap_or((memory / 32).min(64));
    state + log + BESIDE_CACHES_MIB
}

fn expose_of(typed: &Expose, access: Option<&Access>) -> Result<Expose, Invalid> {
    (typed.needs_no_login() || access.is_some_and(|access| access.anonymous == Role::None))
        .then(|| typed.clone())
        .ok_or(Invalid::OpenToAll)
}

fn is_above(request: &str, limit: Option<&String>) -> bool {
    limit.is_some_and(|limit| quantity(request) > quantity(limit))
}

fn annotation<'a>(cluster: &'a KotobaCluster, key: &str) -> Option<&'a str> {
    cluster.annotations().get(key).map(String::as_str)
}

fn replace_of(cluster: &KotobaCluster) -> Result<BTreeSet<u64>, Invalid> {
    let typed = annotation(cluster, REPLACE_ANNOTATION).unwrap_or_default();
    let ids = typed.split(',').map(str::trim).filter(|id| !id.is_empty());
    ids.map(|id| id.parse().map_err(|_| Invalid::Replace(id.to_owned())))
        .collect()
}

fn config_of(typed: &Config) -> Result<Config, Invalid> {
    for number in typed.numbers() {
        let (least, most) = number.allowed.into_inner();
        if let Some(value) = number.value.filter(|value| *value < least || *value > most) {
            return Err(Invalid::Config {
                field: number.field,
                value,
                least,
                most,
            });
        }
    }
    Ok(typed.clone())
}

fn image_of(typed: Option<&str>, default: Option<&str>) -> Result<String, Invalid> {
    typed
        .filter(|image| !image.is_empty())
        .or(default.filter(|image| !image.is_empty()))
        .map(str::to_owned)
        .ok_or(Invalid::NoImage)
}

fn at_least_one(field: &'static str, typed: Option<i32>) -> Result<u32, Invalid> {
    let Some(value) = typed else {
        return Ok(DATABASE_DEFAULT);
    };
    u32::try_from(value)
        .ok()
        .filter(|value| *value > 0)
        .ok_or(Invalid::BelowOne { field, value })
}

fn quantities(field: &'static str, typed: &BTreeMap<String, IntOrString>) -> Result<BTreeMap<String, String>, Invalid> {
    let checked = typed.iter().map(|(name, value)| {
        let amount = match value {
            IntOrString::Int(number) => number.to_string(),
            IntOrString::String(text) => text.clone(),
        };
        match quantity(&amount) {
            Some(number) if number >= 0.0 => Ok((name.clone(), amount)),
            Some(_) | None => Err(Invalid::Quantity {
                field,
                name: name.clone(),
                amount,
            }),
        }
    });
    checked.collect()
}

/// A Kubernetes quantity as a number, to compare two of them; none if it is not one.
///
/// f64 is exact up to 2^53 bytes (9 PiB), which is above any disk a member could have.
pub fn quantity(text: &str) -> Option<f64> {
    const SUFFIXES: [(&str, f64); 15] = [
        ("Ki", 1024.0),
        ("Mi", 1_048_576.0),
        ("Gi", 1_073_741_824.0),
        ("Ti", 1_099_511_627_776.0),
        ("Pi", 1_125_899_906_842_624.0),
        ("Ei", 1_152_921_504_606_846_976.0),
        ("n", 1e-9),
        ("u", 1e-6),
        ("m", 1e-3),
        ("k", 1e3),
        ("M", 1e6),
        ("G", 1e9),
        ("T", 1e12),
        ("P", 1e15),
        ("E", 1e18),
    ];
    let (number, factor) = SUFFIXES
        .iter()
        .find_map(|(suffix, factor)| Some((text.strip_suffix(suffix)?, *factor)))
        .unwrap_or((text, 1.0));
    let digits = number.trim_start_matches(['+', '-']);
    let number = digits
        .starts_with(|first: char| first.is_ascii_digit() || first == '.')
        .then_some(number)?;
    number.parse::<f64>().ok().map(|value| value * factor)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::crd::KotobaClusterSpec;

    fn cluster(name: &str) -> KotobaCluster {
        let spec = KotobaClusterSpec {
            replicas: 3,
            ..KotobaClusterSpec::default()
        };
        let mut cluster = KotobaCluster::new(name, spec);
        cluster.metadata.namespace = Some("graphs".into());
        cluster.metadata.uid = Some("uid-1".into());
        cluster
    }

    #[test]
    fn what_the_author_left_out_is_filled_in() {
        let valid = validate(&cluster("g"), Some("kotoba:1")).unwrap();
        assert_eq!(
            (valid.image.as_str(), valid.replication_factor),
            ("kotoba:1", DATABASE_DEFAULT)
        );
        assert_eq!(
            (valid.storage_size.as_str(), valid.compute.requests["cpu"].as_str()),
            ("10Gi", "100m")
        );
    }

    #[test]
    fn what_is_not_asked_for_has_its_default_unless_it_is_limited() {
        let asked = |requests: &[(&str, &str)], limits: &[(&str, &str)]| {
            let quantities = |named: &[(&str, &str)]| {
                let quantity =
                    |(name, value): &(&str, &str)| (name.to_string(), IntOrString::String(value.to_string()));
                named.iter().map(quantity).collect()
            };
            let mut typed = cluster("g");
            typed.spec.resources = Resources {
                requests: quantities(requests),
                limits: quantities(limits),
            };
            let requests = validate(&typed, Some("kotoba:1")).unwrap().compute.requests;
            let text = |(name, value): (String, String)| format!("{name}={value}");
            requests.into_iter().map(text).collect::<Vec<_>>().join(" ")
        };
        assert_eq!(asked(&[("cpu", "2")], &[]), "cpu=2 memory=2048Mi");
        assert_eq!(asked(&[("cpu", "2")], &[("memory", "128Mi")]), "cpu=2");
        assert_eq!(asked(&[], &[("memory", "4Gi")]), "cpu=100m");
        // As an earlier CRD wrote it into the resource.
        let defaults = [("cpu", "100m"), ("memory", "256Mi")];
        assert_eq!(asked(&defaults, &[("memory", "200Mi")]), "cpu=100m");
        assert_eq!(asked(&defaults, &[("memory", "4Gi")]), "cpu=100m memory=256Mi");
        assert_eq!(
            asked(&[("memory", "1Gi"), ("hugepages-2Mi", "4Mi")], &[]),
            "cpu=100m hugepages-2Mi=4Mi memory=1Gi"
        );
    }

    #[test]
    fn the_memory_that_is_requested_covers_the_plan_and_the_caches() {
        let requested = |config: Config| {
            let mut typed = cluster("g");
            typed.spec.config = config;
            validate(&typed, Some("i")).unwrap().compute.requests["memory"].clone()
        };
        let large = Config {
            state_cache_mib: Some(4096),
            ..Config::default()
        };
        let small = Config {
            memory_mib: Some(512),
            ..Config::default()
        };
        assert_eq!([large, small].map(requested), ["4352Mi", "512Mi"]);
    }

    #[test]
    fn amounts_that_kubernetes_would_refuse_are_refused_with_what_to_write() {
        let refusal = |requests: (&str, &str), limits: (&str, &str)| {
            let mut typed = cluster("g");
            let amount =
                |(name, value): (&str, &str)| [(name.to_owned(), IntOrString::String(value.to_owned()))].into();
            typed.spec.resources = Resources {
                requests: amount(requests),
                limits: amount(limits),
            };
            validate(&typed, Some("i")).unwrap_err().to_string()
        };
        let no_quantity = refusal(("cpu", "two"), ("cpu", "2"));
        assert!(no_quantity.contains("requests.cpu is \"two\""), "{no_quantity}");
        let above = refusal(("memory", "1Gi"), ("memory", "512Mi"));
        assert!(
            above.contains("requests.memory is 1Gi, above the limit of 512Mi"),
            "{above}"
        );
    }

    #[test]
    fn a_request_of_read_replicas_above_its_limit_is_refused() {
        let mut typed = cluster("g");
        let group = serde_json::json!({
            "name": "near",
            "resources": { "requests": { "memory": "1Gi" }, "limits": { "memory": "512Mi" } },
        });
        typed.spec.read_replicas = serde_json::from_value(serde_json::json!([group])).unwrap();
        let refusal = validate(&typed, Some("i")).unwrap_err().to_string();
        assert!(refusal.starts_with("spec.readReplicas"), "{refusal}");
        assert!(refusal.contains("1Gi, above the limit of 512Mi"), "{refusal}");
    }

    #[test]
    fn the_image_in_the_spec_wins_over_the_default() {
        let mut typed = cluster("g");
        typed.spec.image = Some("mine:2".into());
        assert_eq!(validate(&typed, Some("kotoba:1")).unwrap().image, "mine:2");
        typed.spec.image = None;
        assert_eq!(validate(&typed, None), Err(Invalid::NoImage));
    }

    #[test]
    fn a_name_that_no_service_can_have_is_refused() {
        for name in ["9g", "a.b", "a-", "G", &"g".repeat(41)] {
            assert_eq!(validate(&cluster(name), Some("i")), Err(Invalid::Name(name.to_owned())));
        }
    }

    #[test]
    fn a_size_that_is_no_quantity_is_refused() {
        for size in ["", "Gi", "ten", "0", "-1Gi", "1GiB", "inf", "NaN"] {
            let mut typed = cluster("g");
            typed.spec.storage.size = size.into();
            assert_eq!(
                validate(&typed, Some("i")),
                Err(Invalid::StorageSize(size.into())),
                "{size}"
            );
        }
    }

    #[test]
    fn a_setting_out_of_its_bounds_is_refused_by_its_name() {
        let mut typed = cluster("g");
        typed.spec.config.query_memory_mib = Some(1);
        let refusal = validate(&typed, Some("i")).unwrap_err().to_string();
        assert!(refusal.contains("spec.config.queryMemoryMib is 1"), "{refusal}");
    }

    #[test]
    fn quantities_in_different_units_compare() {
        assert_eq!(quantity("1Gi"), quantity("1024Mi"));
        assert!(quantity("1G") < quantity("1Gi"));
        assert_eq!(quantity("2e3"), Some(2000.0));
    }
}
