//! The pod template, under `spec.podTemplate`: one container that runs a member, with no rights on its Kubernetes node and none in Kubernetes.
//!
//! Pods are made anew when their recipe changes, and for nothing else: what changes here reaches a pod when it is made
//! anew for another reason. So whatever of a spec is built in here belongs into the recipe.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{
    Affinity, Capabilities, ConfigMapVolumeSource, Container, ContainerPort, EnvVar, EnvVarSource, HTTPGetAction,
    KeyToPath, Lifecycle, LifecycleHandler, NodeAffinity, NodeSelector, NodeSelectorRequirement, NodeSelectorTerm,
    ObjectFieldSelector, PersistentVolumeClaimVolumeSource, PodAffinityTerm, PodAntiAffinity, PodSecurityContext,
    PodSpec, PodTemplateSpec, Probe, ResourceRequirements, SeccompProfile, SecretVolumeSource, SecurityContext,
    SleepAction, TopologySpreadConstraint, Volume, VolumeMount, WeightedPodAffinityTerm,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement, ObjectMeta};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use kotoba_tls::files::{CA, CLIENTS, MEMBER};

use super::{config_map, selector};
use crate::crd::Finalize;
use crate::crd::{ImportVolume, ImportVolumeKind, WhenUnsatisfiable};
use crate::names::{
    BOLT_PORT, CLIENT_PORT, CONTAINER, DATA_DIRECTORY, DATA_VOLUME, HTTP_PORT, PEER_PORT, RECIPE_ANNOTATION,
    RESTART_ANNOTATION, TLS_DIRECTORY, TLS_VOLUME,
};
use crate::observe::Observed;
use crate::plan::users_certificate;
use crate::platform::Platform;
use crate::recipe::{Compute, Recipe};
use crate::validate::ValidatedCluster;

const CONFIG_DIRECTORY: &str = "/etc/kotoba";
const CONFIG_VOLUME: &str = "config";
const IMPORT_DIRECTORY: &str = "/import";
const IMPORT_VOLUME: &str = "kotoba-import";
/// The user of the image; the same number owns the files on the disk.
const USER: i64 = 65532;
/// Time to hand leaders over and close the stores before the kubelet kills the process.
const TERMINATION_GRACE_S: i64 = 60;
/// Kubernetes takes a pod out of its services while it stops it, not before: the member serves this much longer.
const PRE_STOP_S: i64 = 2;

/// What differs between the pods of voting members and those of a group of read replicas.
pub(super) struct PodGroup {
    pub labels: BTreeMap<String, String>,
    /// Selects the pods that should keep apart from each other.
    pub selector: LabelSelector,
    /// The headless service that gives the pods their names.
    pub peer_service: String,
    /// The pods run only in these regions, unless the list is empty.
    pub regions: Vec<String>,
    /// The Service whose clients are sent the addresses of the members.
    pub inside_service: Option<String>,
    pub readiness_probe: Probe,
    /// The status of a pod gets the end of the log of a member that has failed.
    pub keeps_last_words: bool,
}

impl PodGroup {
    pub fn of_members(cluster: &ValidatedCluster, observed: &Observed, uncounted_slots: &[u32]) -> Self {
        let counted = LabelSelectorRequirement {
            key: "statefulset.kubernetes.io/pod-name".to_owned(),
            operator: "NotIn".to_owned(),
            values: Some(uncounted_slots.iter().map(|slot| cluster.name.pod(*slot)).collect()),
        };
        let regions = cluster.topology.of_pods().regions;
        // Drivers keep to the client Service if the user's own certificate lacks the names of the pods.
        let pod_host = format!(
            "{}.{}.{}.svc",
            cluster.name.pod(0),
            cluster.name.peer_service(),
            cluster.name.namespace
        );
        let covers_pods = users_certificate(cluster, observed)
            .is_none_or(|own| own.is_ok_and(|own| kotoba_tls::covers(&own.certificate, &pod_host)));
        PodGroup {
            labels: cluster.name.labels(),
            selector: LabelSelector {
                match_expressions: (!uncounted_slots.is_empty()).then(|| vec![counted]),
                ..selector(cluster)
            },
            // A pod that hangs must have left the Service when its drivers give up on it, which they do after 6 s.
            readiness_probe: Probe {
                timeout_seconds: Some(2),
                ..probe("/readyz?in-sync", 2, 2)
            },
            keeps_last_words: true,
            peer_service: cluster.name.peer_service(),
            inside_service: (covers_pods || !regions.is_empty()).then(|| cluster.name.name.clone()),
            regions,
        }
    }
}

pub(super) fn template(
    cluster: &ValidatedCluster,
    group: &PodGroup,
    recipe: &Recipe,
    platform: &Platform,
    variables: Vec<(&'static str, String)>,
) -> PodTemplateSpec {
    let mut member = container(cluster, group, recipe);
    member
        .env
        .get_or_insert_default()
        .extend(variables.into_iter().map(|(name, text)| value(name, text)));
    let import = cluster.config.import_volume.as_ref().map(import_volume);
    if import.is_some() {
        let mounts = member.volume_mounts.get_or_insert_default();
        mounts.push(mount(IMPORT_VOLUME, IMPORT_DIRECTORY, true));
    }
    let volumes = [config_volume(cluster), tls_volume(cluster, &[MEMBER, CLIENTS], true)];
    let spec = PodSpec {
        service_account_name: Some(cluster.name.name.clone()),
        automount_service_account_token: Some(false),
        enable_service_links: Some(false),
        termination_grace_period_seconds: Some(TERMINATION_GRACE_S),
        security_context: Some(pod_security(platform)),
        topology_spread_constraints: Some(spread(cluster, group)),
        affinity: Some(Affinity {
            node_affinity: in_regions(cluster, group),
            ..apart_on_hosts(group)
        }),
        containers: vec![member],
        volumes: Some(volumes.into_iter().chain(import).collect()),
        ..PodSpec::default()
    };
    cluster.overlay.lay_over(PodTemplateSpec {
        metadata: Some(ObjectMeta {
            labels: Some(group.labels.clone()),
            annotations: Some(annotations(cluster, recipe)),
            ..ObjectMeta::default()
        }),
        spec: Some(spec),
    })
}

fn annotations(cluster: &ValidatedCluster, recipe: &Recipe) -> BTreeMap<String, String> {
    let recipe = (RECIPE_ANNOTATION.to_owned(), recipe.to_text());
    let restart = cluster
        .restart
        .iter()
        .map(|asked| (RESTART_ANNOTATION.to_owned(), asked.clone()));
    restart.chain([recipe]).collect()
}

fn container(cluster: &ValidatedCluster, group: &PodGroup, recipe: &Recipe) -> Container {
    let config_file = format!("{CONFIG_DIRECTORY}/{}", config_map::FILE_NAME);
    Container {
        name: CONTAINER.to_owned(),
        image: Some(recipe.image.clone()),
        image_pull_policy: Some(cluster.image_pull_policy.as_str().to_owned()),
        args: Some(vec!["serve".to_owned(), "--config".to_owned(), config_file]),
        env: Some(environment(cluster, group)),
        ports: Some(vec![
            port("client", CLIENT_PORT),
            port("peer", PEER_PORT),
            port("http", HTTP_PORT),
            port("bolt", BOLT_PORT),
        ]),
        resources: Some(resources(&recipe.compute)),
        lifecycle: Some(Lifecycle {
            pre_stop: Some(LifecycleHandler {
                sleep: Some(SleepAction { seconds: PRE_STOP_S }),
                ..LifecycleHandler::default()
            }),
            ..Lifecycle::default()
        }),
        security_context: Some(container_security()),
        termination_message_policy: group.keeps_last_words.then(|| "FallbackToLogsOnError".to_owned()),
        // Ten minutes: a member with much state recovers it before it serves /livez.
        startup_probe: Some(probe("/livez", 5, 120)),
        liveness_probe: Some(probe("/livez", 10, 6)),
        readiness_probe: Some(group.readiness_probe.clone()),
        volume_mounts: Some(vec![
            mount(DATA_VOLUME, DATA_DIRECTORY, false),
            mount(CONFIG_VOLUME, CONFIG_DIRECTORY, true),
            mount(TLS_VOLUME, TLS_DIRECTORY, true),
        ]),
        ..Container::default()
    }
}

/// Name and addresses, made from the pod's name by the kubelet; and the settings of `spec.config`, which are here and not
/// in the settings file so that a bad one reaches only the pod that is made anew with it. The zone is not among them: a pod cannot see its
/// node's labels, so the operator tells it to the database.
fn environment(cluster: &ValidatedCluster, group: &PodGroup) -> Vec<EnvVar> {
    let pod_name = EnvVarSource {
        field_ref: Some(ObjectFieldSelector {
            api_version: Some("v1".to_owned()),
            field_path: "metadata.name".to_owned(),
        }),
        ..EnvVarSource::default()
    };
    let host = format!("$(POD_NAME).{}.{}.svc", group.peer_service, cluster.name.namespace);
    let settings = cluster.config.variables().into_iter();
    let mut variables = vec![
        EnvVar {
            name: "POD_NAME".to_owned(),
            value_from: Some(pod_name),
            ..EnvVar::default()
        },
        value("KOTOBA_NODE_ID", "$(POD_NAME)".to_owned()),
        value("KOTOBA_PEER_ADVERTISE", format!("{host}:{PEER_PORT}")),
        value("KOTOBA_CLIENT_ADVERTISE", format!("{host}:{CLIENT_PORT}")),
        // As in the settings file; here it also wins over a variable from `spec.podTemplate`.
        value("KOTOBA_DATA_DIR", DATA_DIRECTORY.to_owned()),
        // Not in the file: an image of the first release refuses a key that it does not know.
        value("KOTOBA_DUAL_STACK", "true".to_owned()),
    ];
    variables.extend(settings.map(|(variable, setting)| value(variable, as_typed(&setting))));
    if cluster.config.import_volume.is_some() {
        variables.push(value("KOTOBA_IMPORT_DIR", IMPORT_DIRECTORY.to_owned()));
    }
    if !cluster.config.import_urls.is_empty() {
        variables.push(value(
            "KOTOBA_IMPORT_URLS",
            as_typed(&cluster.config.import_urls.join(",")),
        ));
    }
    if let Some(service) = &group.inside_service {
        variables.push(value("KOTOBA_INSIDE_NAMES", cluster.name.hosts_of(service).join(",")));
    }
    if cluster.update.finalize == Finalize::Manual {
        variables.push(value("KOTOBA_UPGRADE_WINDOW_S", "0".to_owned()));
    }
    variables
}

fn value(name: &str, value: String) -> EnvVar {
    EnvVar {
        name: name.to_owned(),
        value: Some(value),
        ..EnvVar::default()
    }
}

/// The kubelet puts other variables in where it finds `$(NAME)`, and a single `$` where there are two.
pub(super) fn as_typed(setting: &str) -> String {
    setting.replace('$', "$$")
}

pub(super) fn resources(compute: &Compute) -> ResourceRequirements {
    let quantities = |from: &BTreeMap<String, String>| {
        let pairs = from.iter().map(|(name, value)| (name.clone(), Quantity(value.clone())));
        (!from.is_empty()).then(|| pairs.collect())
    };
    ResourceRequirements {
        requests: quantities(&compute.requests),
        limits: quantities(&compute.limits),
        ..ResourceRequirements::default()
    }
}

pub(super) fn pod_security(platform: &Platform) -> PodSecurityContext {
    let user = (!platform.assigns_users).then_some(USER);
    PodSecurityContext {
        run_as_non_root: Some(true),
        run_as_user: user,
        run_as_group: user,
        fs_group: user,
        // A large disk is not walked file by file on every start.
        fs_group_change_policy: Some("OnRootMismatch".to_owned()),
        seccomp_profile: Some(SeccompProfile {
            type_: "RuntimeDefault".to_owned(),
            ..SeccompProfile::default()
        }),
        ..PodSecurityContext::default()
    }
}

pub(super) fn container_security() -> SecurityContext {
    SecurityContext {
        allow_privilege_escalation: Some(false),
        read_only_root_filesystem: Some(true),
        capabilities: Some(Capabilities {
            drop: Some(vec!["ALL".to_owned()]),
            ..Capabilities::default()
        }),
        ..SecurityContext::default()
    }
}

fn spread(cluster: &ValidatedCluster, group: &PodGroup) -> Vec<TopologySpreadConstraint> {
    let over_zones = TopologySpreadConstraint {
        max_skew: 1,
        topology_key: cluster.topology.zone_key.clone(),
        when_unsatisfiable: cluster.topology.when_unsatisfiable.as_str().to_owned(),
        label_selector: Some(group.selector.clone()),
        ..TopologySpreadConstraint::default()
    };
    // A volume stays in the region of its first pod, so a pod has to wait for a region that has no room.
    let over_regions = (group.regions.len() > 1).then(|| TopologySpreadConstraint {
        topology_key: cluster.topology.region_key().to_owned(),
        when_unsatisfiable: WhenUnsatisfiable::DoNotSchedule.as_str().to_owned(),
        min_domains: i32::try_from(group.regions.len()).ok(),
        ..over_zones.clone()
    });
    [over_zones].into_iter().chain(over_regions).collect()
}

fn in_regions(cluster: &ValidatedCluster, group: &PodGroup) -> Option<NodeAffinity> {
    let term = NodeSelectorTerm {
        match_expressions: Some(vec![NodeSelectorRequirement {
            key: cluster.topology.region_key().to_owned(),
            operator: "In".to_owned(),
            values: Some(group.regions.clone()),
        }]),
        ..NodeSelectorTerm::default()
    };
    (!group.regions.is_empty()).then(|| NodeAffinity {
        required_during_scheduling_ignored_during_execution: Some(NodeSelector {
            node_selector_terms: vec![term],
        }),
        ..NodeAffinity::default()
    })
}

/// Preferred, not required: on a Kubernetes of one node a cluster of three must still start.
fn apart_on_hosts(group: &PodGroup) -> Affinity {
    let term = PodAffinityTerm {
        topology_key: "kubernetes.io/hostname".to_owned(),
        label_selector: Some(group.selector.clone()),
        ..PodAffinityTerm::default()
    };
    Affinity {
        pod_anti_affinity: Some(PodAntiAffinity {
            preferred_during_scheduling_ignored_during_execution: Some(vec![WeightedPodAffinityTerm {
                weight: 100,
                pod_affinity_term: term,
            }]),
            ..PodAntiAffinity::default()
        }),
        ..Affinity::default()
    }
}

pub(super) fn probe(path: &str, period_s: i32, failure_threshold: i32) -> Probe {
    Probe {
        http_get: Some(HTTPGetAction {
            path: Some(path.to_owned()),
            port: IntOrString::String("http".to_owned()),
            ..HTTPGetAction::default()
        }),
        period_seconds: Some(period_s),
        timeout_seconds: Some(3),
        failure_threshold: Some(failure_threshold),
        ..Probe::default()
    }
}

fn port(name: &str, number: i32) -> ContainerPort {
    ContainerPort {
        name: Some(name.to_owned()),
        container_port: number,
        protocol: Some("TCP".to_owned()),
        ..ContainerPort::default()
    }
}

pub(super) fn mount(volume: &str, path: &str, read_only: bool) -> VolumeMount {
    VolumeMount {
        name: volume.to_owned(),
        mount_path: path.to_owned(),
        read_only: read_only.then_some(true),
        ..VolumeMount::default()
    }
}

/// A ConfigMap that is missing must not keep the members from starting.
fn import_volume(ImportVolume { kind, name }: &ImportVolume) -> Volume {
    let volume = Volume {
        name: IMPORT_VOLUME.to_owned(),
        ..Volume::default()
    };
    match kind {
        ImportVolumeKind::ConfigMap => Volume {
            config_map: Some(ConfigMapVolumeSource {
                name: name.clone(),
                optional: Some(true),
                ..ConfigMapVolumeSource::default()
            }),
            ..volume
        },
        ImportVolumeKind::PersistentVolumeClaim => Volume {
            persistent_volume_claim: Some(PersistentVolumeClaimVolumeSource {
                claim_name: name.clone(),
                read_only: Some(true),
            }),
            ..volume
        },
    }
}

fn config_volume(cluster: &ValidatedCluster) -> Volume {
    Volume {
        name: CONFIG_VOLUME.to_owned(),
        config_map: Some(ConfigMapVolumeSource {
            name: cluster.name.name.clone(),
            ..ConfigMapVolumeSource::default()
        }),
        ..Volume::default()
    }
}

/// The CA's bundle and these pairs, of the Secret that has all of them.
pub(super) fn tls_volume(cluster: &ValidatedCluster, pairs: &[[&str; 2]], is_optional: bool) -> Volume {
    let item = |key: &&str| KeyToPath {
        key: (*key).to_owned(),
        path: (*key).to_owned(),
        mode: None,
    };
    Volume {
        name: TLS_VOLUME.to_owned(),
        secret: Some(SecretVolumeSource {
            secret_name: Some(cluster.name.certificates_secret()),
            items: Some([CA].iter().chain(pairs.as_flattened()).map(item).collect()),
            optional: Some(is_optional),
            default_mode: None,
        }),
        ..Volume::default()
    }
}
