//! Names, labels and ports that the objects of a cluster share. Anything that two objects must agree on is here.

use std::collections::BTreeMap;

/// Where members speak to each other, and where the operator speaks to them.
pub const PEER_PORT: i32 = 7600;
/// Where clients speak to a member (gRPC).
pub const CLIENT_PORT: i32 = 7700;
/// Probes and metrics of a member.
pub const HTTP_PORT: i32 = 7680;
/// Neo4j's drivers. A member opens it beside its client port without a setting, which older images would refuse.
pub const BOLT_PORT: i32 = 7687;

/// The label that all objects of a cluster carry, and the only one in selectors: selectors cannot change later.
pub const CLUSTER_LABEL: &str = "kotoba.dev/cluster";
/// On the pods of backups, drills and restores: their cluster. With the label above, services would send clients to them.
pub const JOB_OF_LABEL: &str = "kotoba.dev/job-of";
/// On read replicas: their cluster. With the first label, the client Service and the disruption budget would select them.
pub const READ_REPLICA_OF_LABEL: &str = "kotoba.dev/read-replica-of";
/// On read replicas: the name of their group in the spec.
pub const READ_GROUP_LABEL: &str = "kotoba.dev/read-group";
/// On jobs and their pods: the uid of the resource that they work for.
pub const OWNER_LABEL: &str = "kotoba.dev/owner-uid";
/// On jobs and their pods: backup, drill or restore.
pub const TASK_LABEL: &str = "kotoba.dev/task";
/// The task of a job that fetches the keys of an issuer.
pub const ISSUER_TASK: &str = "issuer";
/// On the jobs of a schedule: its name.
pub const SCHEDULE_LABEL: &str = "kotoba.dev/schedule";
/// On a Secret that was generated for a KotobaUser: the name of that resource.
pub const USER_LABEL: &str = "kotoba.dev/user";
/// On a job: the generation of the resource that it was made from.
pub const GENERATION_ANNOTATION: &str = "kotoba.dev/generation";
/// On a job: a digest of its pod's spec, which tells whether a job that is created now would differ.
pub const POD_DIGEST_ANNOTATION: &str = "kotoba.dev/pod-digest";
/// On a job: the same for its whole pod template. Jobs of release 0.3 lack it.
pub const TEMPLATE_DIGEST_ANNOTATION: &str = "kotoba.dev/template-digest";
/// On a claim: its member is to be moved to a new volume. The value is the cause.
pub const MOVE_ANNOTATION: &str = "kotoba.dev/move";
/// On a claim: the id of the cluster whose `spec.bootstrap` has finished on its disk, a slash, and a digest of that source.
pub const BOOTSTRAP_ANNOTATION: &str = "kotoba.dev/bootstrapped";
/// On a claim: the id of the cluster on its disk, if the operator founded that cluster to require a login.
pub const FOUNDED_CLOSED_ANNOTATION: &str = "kotoba.dev/founded-closed";
/// On the pod template and so on a pod: the member refuses anonymous clients although the spec has no `access`.
pub const CLOSED_BY_DEFAULT_ANNOTATION: &str = "kotoba.dev/closed-by-default";
/// On a pod: `true` keeps Karpenter from removing its Kubernetes node to save cost or to update it.
pub const DO_NOT_DISRUPT_ANNOTATION: &str = "karpenter.sh/do-not-disrupt";
/// The label of the Kubernetes nodes that Karpenter manages.
pub const NODE_POOL_LABEL: &str = "karpenter.sh/nodepool";
/// The taint by which a person marks a Kubernetes node for removal.
pub const REMOVAL_TAINT: &str = "kotoba.dev/remove";
/// The taints by which Karpenter and the cluster autoscaler do so.
pub const AUTOSCALER_TAINTS: [&str; 2] = ["karpenter.sh/disrupted", "ToBeDeletedByClusterAutoscaler"];
/// On a pod: it tolerates the taints of its node only so that its member can hand its data over.
pub const HANDS_OVER_ANNOTATION: &str = "kotoba.dev/hands-over";
/// On the external Service: the class that the spec named. A class without it was set by a webhook.
pub const BALANCER_CLASS_ANNOTATION: &str = "kotoba.dev/load-balancer-class";
/// On a cluster or its namespace: `true` makes the chart's guard refuse the deletion of that object.
pub const PROTECTION_ANNOTATION: &str = "kotoba.dev/deletion-protection";
/// On a Secret: the digest of the password that the operator generated, which tells whether someone has replaced it.
pub const GENERATED_ANNOTATION: &str = "kotoba.dev/generated-password-digest";
/// The label whose value is [`OPERATOR`] on everything that the operator creates.
pub const MANAGED_BY_LABEL: &str = "app.kubernetes.io/managed-by";
/// On a cluster, any text that changes (`kubectl kotoba restart` writes the time): it is put into the pod template, and so all
/// pods are made anew, one at a time.
pub const RESTART_ANNOTATION: &str = "kotoba.dev/restart";
/// On the pod template and so on every pod: what its author decided of it, as text (see `recipe`).
pub const RECIPE_ANNOTATION: &str = "kotoba.dev/recipe";
/// The container of a pod that runs the member.
pub const CONTAINER: &str = "kotoba";
/// Value of app.kubernetes.io/managed-by, and the field manager of what the operator applies.
pub const OPERATOR: &str = "kotoba-operator";
/// The volume claim template; claims are called `data-<pod>`.
pub const DATA_VOLUME: &str = "data";
/// Where that volume is mounted.
pub const DATA_DIRECTORY: &str = "/var/lib/kotoba";
/// On a claim: the id that the disk behind it gives itself. It outlives the pod, which alone could be asked.
pub const DISK_ANNOTATION: &str = "kotoba.dev/disk-id";
/// On a claim, for the person who reads it: the member on that disk.
pub const MEMBER_ANNOTATION: &str = "kotoba.dev/member-id";
/// On the resource: ids of members, with commas, whose disk is lost for good and that another may follow.
pub const REPLACE_ANNOTATION: &str = "kotoba.dev/replace-member";
/// On the resource: `true` keeps the operator from changing anything.
pub const PAUSED_ANNOTATION: &str = "kotoba.dev/paused";

/// On the resource, any text that changes: the cluster gets a new CA. On the CA's Secret: the text that it was made for.
pub const ROTATE_ANNOTATION: &str = "kotoba.dev/rotate-ca";
/// Where members and jobs find their certificates.
pub const TLS_DIRECTORY: &str = "/var/run/kotoba/tls";
pub const TLS_VOLUME: &str = "kotoba-tls";
/// Keys of Secrets, beside those of `kotoba_tls::files`: a certificate and its key.
pub const AUTHORITY_KEYS: [&str; 2] = ["ca.crt", "ca.key"];
pub const OPERATOR_KEYS: [&str; 2] = ["operator.crt", "operator.key"];
pub const BACKUP_KEYS: [&str; 2] = ["backup.crt", "backup.key"];
pub const PASSWORD_KEY: &str = "password";
/// The source of a user begins with this if a KotobaUser manages it.
pub const SOURCE_OF_RESOURCES: &str = "KotobaUser/";
/// The user that every new cluster has.
pub const ADMIN: &str = "admin";

/// A cluster's name in its namespace, from which all others follow.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ClusterName {
    pub namespace: String,
    pub name: String,
}

impl ClusterName {
    /// The pod of a slot; the StatefulSet controller fixes this form.
    pub fn pod(&self, slot: u32) -> String {
        format!("{}-{slot}", self.name)
    }

    pub fn claim(&self, slot: u32) -> String {
        format!("{DATA_VOLUME}-{}", self.pod(slot))
    }

    /// The headless service that gives each pod a DNS name.
    pub fn peer_service(&self) -> String {
        format!("{}-peers", self.name)
    }

    /// The headless service that gives each read replica a DNS name. Their NetworkPolicy has the same name.
    pub fn read_peer_service(&self) -> String {
        format!("{}-read", self.name)
    }

    /// The StatefulSet and the client service of a group of read replicas.
    pub fn read_group(&self, group: &str) -> String {
        format!("{}-read-{group}", self.name)
    }

    pub fn read_replica_address(&self, pod: &str, port: i32) -> String {
        format!("{pod}.{}.{}.svc:{port}", self.read_peer_service(), self.namespace)
    }

    /// Selects all read replicas of the cluster.
    pub fn read_selector(&self) -> BTreeMap<String, String> {
        BTreeMap::from([(READ_REPLICA_OF_LABEL.to_owned(), self.name.clone())])
    }

    /// Returns the host names by which pods can dial a service in the cluster's namespace.
    pub fn hosts_of(&self, service: &str) -> [String; 4] {
        let namespace = &self.namespace;
        [
            service.to_owned(),
            format!("{service}.{namespace}"),
            format!("{service}.{namespace}.svc"),
            format!("{service}.{namespace}.svc.cluster.local"),
        ]
    }

    /// The service for clients outside Kubernetes.
    pub fn external_service(&self) -> String {
        format!("{}-external", self.name)
    }

    /// The ConfigMap that tells applications how to connect.
    pub fn connection_map(&self) -> String {
        format!("{}-connection", self.name)
    }

    /// The Secret with the CA's key, which no pod mounts.
    pub fn authority_secret(&self) -> String {
        format!("{}-authority", self.name)
    }

    pub fn certificates_secret(&self) -> String {
        format!("{}-certificates", self.name)
    }

    pub fn admin_secret(&self) -> String {
        format!("{}-{ADMIN}", self.name)
    }

    /// The ConfigMap with what clients trust.
    pub fn ca_map(&self) -> String {
        format!("{}-ca", self.name)
    }

    /// Returns the name of the job that fetches an issuer's keys, which is also that of the Secret with its certificate.
    pub fn issuer_job(&self, issuer: &str) -> String {
        format!("{}-issuer-{issuer}", self.name)
    }

    /// Returns the audience that the token of a service account must have.
    pub fn audience(&self) -> String {
        format!("kotoba.dev/{}/{}", self.namespace, self.name)
    }

    pub fn follow_job(&self) -> String {
        format!("{}-follow", self.name)
    }

    /// Returns the name of the job that copies a Neo4j, which is also that of its volume claim.
    pub fn migrate_job(&self) -> String {
        format!("{}-migrate", self.name)
    }

    pub fn restore_job(&self) -> String {
        format!("{}-restore", self.name)
    }

    /// A port of the service for clients, from any namespace.
    pub fn service_address(&self, port: i32) -> String {
        format!("{}.{}.svc:{port}", self.name, self.namespace)
    }

    /// What a member is dialled by. A DNS name, because a pod's IP changes when it is made anew.
    pub fn peer_address(&self, slot: u32) -> String {
        self.address(slot, PEER_PORT)
    }

    pub fn client_address(&self, slot: u32) -> String {
        self.address(slot, CLIENT_PORT)
    }

    fn address(&self, slot: u32, port: i32) -> String {
        let (pod, service) = (self.pod(slot), self.peer_service());
        format!("{pod}.{service}.{}.svc:{port}", self.namespace)
    }

    /// The slot of a pod or a member by its name; none if it is not one of this cluster's.
    pub fn slot_of(&self, pod: &str) -> Option<u32> {
        let ordinal = pod.strip_prefix(&self.name)?.strip_prefix('-')?;
        let slot = ordinal.parse().ok()?;
        (self.pod(slot) == pod).then_some(slot)
    }

    /// The slot of a claim by its name; none if it is not a disk of this cluster's.
    pub fn slot_of_claim(&self, claim: &str) -> Option<u32> {
        self.slot_of(claim.strip_prefix(DATA_VOLUME)?.strip_prefix('-')?)
    }

    pub fn selector(&self) -> BTreeMap<String, String> {
        BTreeMap::from([(CLUSTER_LABEL.to_owned(), self.name.clone())])
    }

    /// The selector as text, for list calls and for `status.selector`.
    pub fn selector_text(&self) -> String {
        format!("{CLUSTER_LABEL}={}", self.name)
    }

    pub fn labels(&self) -> BTreeMap<String, String> {
        let recommended = [
            ("app.kubernetes.io/name", "kotoba"),
            ("app.kubernetes.io/instance", &self.name),
            ("app.kubernetes.io/component", "database"),
            ("app.kubernetes.io/part-of", "kotoba"),
            (MANAGED_BY_LABEL, OPERATOR),
            (CLUSTER_LABEL, &self.name),
        ];
        recommended
            .map(|(key, value)| (key.to_owned(), value.to_owned()))
            .into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slot_is_read_back_from_its_pod_and_from_nothing_else() {
        let cluster = ClusterName {
            namespace: "graphs".into(),
            name: "g-1".into(),
        };
        assert_eq!(cluster.slot_of(&cluster.pod(12)), Some(12));
        for other in ["g-1", "g-1-", "g-1-01", "g-1-+1", "g-1-x", "g-2-1", "1"] {
            assert_eq!(cluster.slot_of(other), None, "{other}");
        }
    }
}
