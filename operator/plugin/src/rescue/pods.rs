//! The pods of a rescue. They have the image, the account and the resources of the members, so whatever admits those admits them.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{Container, Pod, PodSpec};
use k8s_openapi::api::networking::v1::NetworkPolicy;
use kotoba_operator::crd::KotobaCluster;
use kotoba_operator::names::{
    CONTAINER, DATA_DIRECTORY, JOB_OF_LABEL, OWNER_LABEL, PEER_PORT, TASK_LABEL, TLS_DIRECTORY, TLS_VOLUME,
};
use kotoba_operator::nodes::tolerations_of_retired_nodes;
use kube::{Resource, ResourceExt};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::volume::Volume;

const TASK: &str = "rescue";
/// The volume of the rescue is mounted here. It is the store of the backup, and has the copies in a folder.
const STORE_DIRECTORY: &str = "/backups";
const COPIES_DIRECTORY: &str = "/backups/disks";
/// Two uids are cut to this length, so that both fit into the value of one label.
const UID_LENGTH: usize = 24;

pub struct Pods {
    cluster: KotobaCluster,
    members: PodSpec,
    container: Container,
    volume_name: String,
    volume_uid: String,
}

impl Pods {
    pub fn new(cluster: &KotobaCluster, set: StatefulSet, volume: &Volume, image: Option<&String>) -> Option<Self> {
        let members = set.spec?.template.spec?;
        let mut container = members.containers.iter().find(|own| own.name == CONTAINER)?.clone();
        container.image = image.cloned().or(container.image);
        Some(Pods {
            cluster: cluster.clone(),
            members,
            container,
            volume_name: volume.name(),
            volume_uid: volume.uid(),
        })
    }

    pub fn cluster(&self) -> String {
        self.cluster.name_any()
    }

    /// Returns the value of the label by which the objects of one step are found again.
    pub fn owner(&self, step: &str) -> String {
        let short = |uid: &str| String::from_iter(uid.chars().filter(char::is_ascii_alphanumeric).take(UID_LENGTH));
        format!("{}-{}", short(&self.volume_uid), short(step))
    }

    /// Returns the pod that offers a disk. Its volume decides where it runs, even if that node is being retired.
    pub fn server(&self, owner: &str, claim: &str) -> Pod {
        let address = format!("--address=$(POD_IP):{PEER_PORT}");
        let arguments = ["disk", "serve", DATA_DIRECTORY, &address, "--tls-dir", TLS_DIRECTORY];
        let mut spec = self.spec(&arguments, (claim, DATA_DIRECTORY, true));
        let tolerations = self.members.tolerations.iter().flatten().cloned();
        spec["tolerations"] = json!(Vec::from_iter(tolerations.chain(tolerations_of_retired_nodes())));
        let ip = json!({ "fieldRef": { "fieldPath": "status.podIP" } });
        spec["containers"][0]["env"] = json!([{ "name": "POD_IP", "valueFrom": ip }]);
        spec["containers"][0]["readinessProbe"] = json!({ "tcpSocket": { "port": PEER_PORT }, "periodSeconds": 1 });
        typed(json!({ "metadata": self.metadata(owner), "spec": spec }))
    }

    /// Returns the job that copies a disk from the pod with this IP address.
    pub fn copy(&self, owner: &str, claim: &str, ip: &str) -> Job {
        let source = format!("{ip}:{PEER_PORT}");
        let directory = format!("{COPIES_DIRECTORY}/{claim}");
        self.job(
            owner,
            &["disk", "copy", &source, &directory, "--tls-dir", TLS_DIRECTORY],
        )
    }

    /// Returns the job that makes a backup from the copies of some claims.
    pub fn backup(&self, owner: &str, claims: &[String], is_partial: bool) -> Job {
        let copies = Vec::from_iter(
            claims
                .iter()
                .map(|claim| format!("--from-disk={COPIES_DIRECTORY}/{claim}")),
        );
        let mut arguments = vec!["backup", "create", STORE_DIRECTORY, "--with-users", "--verify"];
        arguments.push("--report=/dev/termination-log");
        arguments.extend(is_partial.then_some("--partial"));
        arguments.extend(copies.iter().map(String::as_str));
        self.job(owner, &arguments)
    }

    /// Returns the policy that lets these pods reach each other.
    pub fn network_policy(&self) -> NetworkPolicy {
        let pods = json!({ "matchLabels": { JOB_OF_LABEL: self.cluster(), TASK_LABEL: TASK } });
        let (peers, ports) = (json!([{ "podSelector": pods }]), json!([{ "port": PEER_PORT }]));
        let mut metadata = self.metadata(&self.owner(TASK));
        metadata["name"] = json!(self.volume_name);
        let spec = json!({
            "podSelector": pods,
            "ingress": [{ "from": peers, "ports": ports }],
            "egress": [{ "to": peers, "ports": ports }],
        });
        typed(json!({ "metadata": metadata, "spec": spec }))
    }

    fn job(&self, owner: &str, arguments: &[&str]) -> Job {
        let mut spec = self.spec(arguments, (&self.volume_name, STORE_DIRECTORY, false));
        let node_affinity = self.members.affinity.as_ref().map(|affinity| &affinity.node_affinity);
        spec["affinity"] = json!({ "nodeAffinity": node_affinity });
        spec["nodeSelector"] = json!(self.members.node_selector);
        let metadata = self.metadata(owner);
        let of_pod = json!({ "labels": metadata["labels"], "annotations": metadata["annotations"] });
        let template = json!({ "metadata": of_pod, "spec": spec });
        typed(json!({ "metadata": metadata, "spec": { "backoffLimit": 0, "template": template } }))
    }

    fn metadata(&self, owner: &str) -> Value {
        let mut metadata = json!(self.cluster.spec.common_metadata);
        metadata["generateName"] = json!(format!("{}-", self.volume_name));
        metadata["ownerReferences"] = json!(Vec::from_iter(self.cluster.owner_ref(&())));
        for (key, value) in [
            ("app.kubernetes.io/name", "kotoba"),
            ("app.kubernetes.io/component", TASK),
            (JOB_OF_LABEL, &self.cluster()),
            (TASK_LABEL, TASK),
            (OWNER_LABEL, owner),
        ] {
            metadata["labels"][key] = json!(value);
        }
        metadata
    }

    /// Returns the spec of a pod that runs `kotoba` once, with one claim.
    fn spec(&self, arguments: &[&str], (claim, directory, is_read_only): (&str, &str, bool)) -> Value {
        let Pods { members, container, .. } = self;
        let certificates = members
            .volumes
            .iter()
            .flatten()
            .filter(|volume| volume.name == TLS_VOLUME);
        let mut volumes = Vec::from_iter(certificates.map(|volume| json!(volume)));
        volumes.push(
            json!({ "name": "claim", "persistentVolumeClaim": { "claimName": claim, "readOnly": is_read_only } }),
        );
        volumes.push(json!({ "name": "temporary", "emptyDir": {} }));
        json!({
            "restartPolicy": "Never",
            "serviceAccountName": members.service_account_name,
            "automountServiceAccountToken": false,
            "enableServiceLinks": false,
            "securityContext": members.security_context,
            "imagePullSecrets": members.image_pull_secrets,
            "priorityClassName": members.priority_class_name,
            "tolerations": members.tolerations,
            "volumes": volumes,
            "containers": [{
                "name": CONTAINER,
                "image": container.image,
                "imagePullPolicy": container.image_pull_policy,
                "args": arguments,
                "resources": container.resources,
                "securityContext": container.security_context,
                "terminationMessagePolicy": "FallbackToLogsOnError",
                "volumeMounts": [
                    { "name": TLS_VOLUME, "mountPath": TLS_DIRECTORY, "readOnly": true },
                    { "name": "claim", "mountPath": directory, "readOnly": is_read_only },
                    { "name": "temporary", "mountPath": "/tmp" },
                ],
            }],
        })
    }
}

pub fn typed<T: DeserializeOwned>(object: Value) -> T {
    serde_json::from_value(object).expect("the object has the form of its kind")
}
