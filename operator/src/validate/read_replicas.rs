//! Checks `spec.readReplicas`, and fills in what a group takes from the rest of the spec.

use super::metadata::add_to_template;
use super::{Invalid, compute_of, is_memory_default, quantity};
use crate::crd::{KotobaClusterSpec, Metadata, ReadReplicas};
use crate::names::ClusterName;
use crate::overlay::Overlay;
use crate::recipe::Compute;

/// The database accepts no more.
const MAX_READ_REPLICAS: u32 = 16;
/// The label of a pod's revision is the name of its StatefulSet and eleven more characters.
const MAX_SET_NAME_LENGTH: usize = 52;

/// A group of read replicas.
#[derive(Clone, Debug, PartialEq)]
pub struct ReadGroup {
    /// Its name in the spec.
    pub name: String,
    /// The name of its StatefulSet and its Service.
    pub object_name: String,
    pub replicas: u32,
    /// An autoscaler may raise the number up to this one.
    pub max_replicas: u32,
    pub region: Option<String>,
    pub storage_size: String,
    /// The group names no size, so it has that of the members.
    pub inherits_size: bool,
    pub storage_class: Option<String>,
    pub compute: Compute,
    pub memory_is_default: bool,
    pub overlay: Overlay,
}

impl ReadGroup {
    /// Returns the names of the pods that the group should have.
    pub fn pods(&self) -> impl Iterator<Item = String> {
        (0..self.replicas).map(|ordinal| format!("{}-{ordinal}", self.object_name))
    }
}

pub(super) fn groups_of(
    spec: &KotobaClusterSpec,
    cluster: &ClusterName,
    common: &Metadata,
) -> Result<Vec<ReadGroup>, Invalid> {
    let check = |typed: &ReadReplicas| {
        group_of(typed, spec, cluster, common)
            .map_err(|problem| Invalid::ReadReplicas(format!("{}: {problem}", typed.name)))
    };
    let groups = spec.read_replicas.iter().map(check).collect::<Result<Vec<_>, _>>()?;
    let total: u32 = groups.iter().map(|group| group.max_replicas).sum();
    match total <= MAX_READ_REPLICAS {
        true => Ok(groups),
        false => Err(Invalid::ReadReplicas(format!(
            "the groups have {total} read replicas together, and a cluster has at most {MAX_READ_REPLICAS}"
        ))),
    }
}

fn group_of(
    typed: &ReadReplicas,
    spec: &KotobaClusterSpec,
    cluster: &ClusterName,
    common: &Metadata,
) -> Result<ReadGroup, String> {
    let object_name = cluster.read_group(&typed.name);
    if object_name.len() > MAX_SET_NAME_LENGTH {
        return Err(format!(
            "{object_name} has more than {MAX_SET_NAME_LENGTH} characters: give the group a shorter name"
        ));
    }
    let storage = typed.storage.clone().unwrap_or_default();
    let inherits_size = storage.size.is_none();
    let storage_size = storage.size.unwrap_or_else(|| spec.storage.size.clone());
    if quantity(&storage_size).is_none_or(|bytes| bytes < 1.0) {
        return Err(format!("storage.size {storage_size:?} is not a quantity such as 20Gi"));
    }
    let resources = typed.resources.as_ref().unwrap_or(&spec.resources);
    let pod_template = typed.pod_template.as_ref().unwrap_or(&spec.pod_template);
    // These errors name the field of the spec, and the group has a field of the same name.
    let of_group = |error: &dyn ToString| {
        error
            .to_string()
            .replace("spec.resources", "resources")
            .replace("spec.podTemplate", "podTemplate")
    };
    let replicas = u32::try_from(typed.replicas).map_err(|_| "replicas must not be negative")?;
    let max_replicas = typed.max_replicas.map_or(replicas, i32::unsigned_abs);
    if max_replicas < replicas {
        return Err("maxReplicas must not be below replicas".to_owned());
    }
    Ok(ReadGroup {
        name: typed.name.clone(),
        object_name,
        replicas,
        max_replicas,
        inherits_size,
        memory_is_default: is_memory_default(resources),
        region: typed.region.clone(),
        storage_size,
        storage_class: storage
            .storage_class_name
            .or_else(|| spec.storage.storage_class_name.clone()),
        compute: compute_of(resources, &spec.config).map_err(|error| of_group(&error))?,
        overlay: Overlay::check(&add_to_template(pod_template, common)).map_err(|error| of_group(&error))?,
    })
}
