//! `spec.podTemplate`: a part of a pod, checked, and laid over the pod that the operator builds.
//!
//! Maps are merged. Lists of things with names are joined, and where both have a name the operator's item stays; only containers
//! are merged in turn. Any other value is replaced. What a member cannot work without is never taken from the overlay.

use k8s_openapi::api::core::v1::PodTemplateSpec;
use serde_json::{Map, Value};

use crate::names::{CONTAINER, DATA_DIRECTORY};

/// Fields of the pod that only the operator and the StatefulSet set.
const OWN_OF_POD: [&str; 6] = [
    "serviceAccountName",
    "serviceAccount",
    "hostname",
    "subdomain",
    "nodeName",
    "restartPolicy",
];
/// Of the member's container. Image and resources have fields of their own in the spec.
const OWN_OF_CONTAINER: [&str; 5] = ["image", "imagePullPolicy", "command", "args", "resources"];
/// Of its probes: the overlay says when they ask, and not what.
const PROBES: [&str; 3] = ["startupProbe", "livenessProbe", "readinessProbe"];
const OWN_OF_PROBE: [&str; 4] = ["httpGet", "exec", "tcpSocket", "grpc"];
/// With it a member with an empty disk would found a cluster by itself.
const PEERS_VARIABLE: &str = "KOTOBA_PEERS";

/// Why an overlay cannot be laid over a pod.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unfit {
    #[error("spec.podTemplate.{path}: {problem}")]
    Type { path: String, problem: String },
    #[error("spec.podTemplate{0} is not a field of a pod template: check its spelling and its indentation")]
    Unknown(String),
    #[error(
        "spec.podTemplate mounts a volume at {0}, which would hide the member's data: mount it outside {DATA_DIRECTORY}"
    )]
    HidesData(String),
    #[error("spec.podTemplate sets {PEERS_VARIABLE}: remove it, the operator founds the cluster and joins its members")]
    Peers,
}

/// An overlay that fits the type of a pod template, without the operator's own fields. The API server judges its values.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Overlay(Map<String, Value>);

impl Overlay {
    pub fn check(typed: &Map<String, Value>) -> Result<Self, Unfit> {
        let mut overlay = Value::Object(typed.clone());
        drop_nulls(&mut overlay);
        let read: PodTemplateSpec = serde_path_to_error::deserialize(&overlay).map_err(|error| Unfit::Type {
            path: error.path().to_string(),
            problem: error.into_inner().to_string(),
        })?;
        // Reading passes over a field that it does not know.
        let known = serde_json::to_value(&read).expect("a pod template is JSON");
        if let Some(path) = first_unknown(&overlay, &known) {
            return Err(Unfit::Unknown(path));
        }
        check_member(&read)?;
        drop_own(&mut overlay);
        Ok(Overlay(overlay.as_object().cloned().unwrap_or_default()))
    }

    pub fn fields(&self) -> &Map<String, Value> {
        &self.0
    }

    pub fn lay_over(&self, pod: PodTemplateSpec) -> PodTemplateSpec {
        if self.0.is_empty() {
            return pod;
        }
        let mut merged = serde_json::to_value(&pod).expect("a pod template is JSON");
        let metadata = merged["metadata"].clone();
        merge("", &mut merged, &Value::Object(self.0.clone()));
        merge("", &mut merged["metadata"], &metadata);
        serde_json::from_value(merged).expect("both are pod templates, and so is what they make together")
    }
}

fn check_member(overlay: &PodTemplateSpec) -> Result<(), Unfit> {
    let containers = overlay.spec.iter().flat_map(|spec| &spec.containers);
    for member in containers.filter(|container| container.name == CONTAINER) {
        let mut mounts = member.volume_mounts.iter().flatten();
        if let Some(mount) = mounts.find(|mount| is_in_data(&mount.mount_path)) {
            return Err(Unfit::HidesData(mount.mount_path.clone()));
        }
        if member
            .env
            .iter()
            .flatten()
            .any(|variable| variable.name == PEERS_VARIABLE)
        {
            return Err(Unfit::Peers);
        }
    }
    Ok(())
}

/// As the container runtime reads a path: from the root, with `.` and `..` resolved.
fn is_in_data(mount_path: &str) -> bool {
    let mut parts = Vec::new();
    for part in mount_path.split('/') {
        match part {
            "" | "." => {}
            ".." => drop(parts.pop()),
            name => parts.push(name),
        }
    }
    parts.starts_with(&DATA_DIRECTORY.split('/').skip(1).collect::<Vec<_>>())
}

/// A key without a value in YAML says nothing.
fn drop_nulls(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            fields.retain(|_, value| !value.is_null());
            fields.values_mut().for_each(drop_nulls);
        }
        Value::Array(items) => items.iter_mut().for_each(drop_nulls),
        _ => {}
    }
}

fn first_unknown(typed: &Value, known: &Value) -> Option<String> {
    match typed {
        Value::Object(fields) => fields.iter().find_map(|(name, value)| match known.get(name) {
            None => Some(format!(".{name}")),
            Some(known) => first_unknown(value, known).map(|below| format!(".{name}{below}")),
        }),
        Value::Array(items) => (items.iter().enumerate())
            .find_map(|(index, item)| first_unknown(item, &known[index]).map(|below| format!("[{index}]{below}"))),
        _ => None,
    }
}

fn drop_own(overlay: &mut Value) {
    let remove = |from: Option<&mut Value>, names: &[&str]| {
        if let Some(Value::Object(fields)) = from {
            fields.retain(|name, _| !names.contains(&name.as_str()));
        }
    };
    if let Some(Value::Object(metadata)) = overlay.get_mut("metadata") {
        metadata.retain(|name, _| name == "labels" || name == "annotations");
    }
    remove(overlay.get_mut("spec"), &OWN_OF_POD);
    let containers = overlay.pointer_mut("/spec/containers").and_then(Value::as_array_mut);
    for member in containers.into_iter().flatten().filter(|one| one["name"] == CONTAINER) {
        remove(Some(member), &OWN_OF_CONTAINER);
        for probe in PROBES {
            remove(member.get_mut(probe), &OWN_OF_PROBE);
        }
    }
}

/// What tells the items of a list apart, where the operator has items of its own in it.
fn key_of(list: &str) -> Option<&'static str> {
    match list {
        "containers" | "env" | "volumes" | "ports" => Some("name"),
        "volumeMounts" => Some("mountPath"),
        "topologySpreadConstraints" => Some("topologyKey"),
        _ => None,
    }
}

fn merge(field: &str, below: &mut Value, above: &Value) {
    match (below, above, key_of(field)) {
        // A hook has one action, so two cannot be merged.
        (Value::Object(below), Value::Object(above), _) if field != "preStop" => {
            for (name, value) in above {
                merge(name, below.entry(name).or_insert(Value::Null), value);
            }
        }
        (Value::Array(below), Value::Array(above), Some(key)) => {
            let own = below.len();
            for item in above {
                match below[..own].iter_mut().find(|own| own[key] == item[key]) {
                    Some(container) if field == "containers" => merge("", container, item),
                    Some(_) => {}
                    None => below.push(item.clone()),
                }
            }
        }
        (below, above, _) => *below = above.clone(),
    }
}
