//! A Kubernetes and a database of memory, and the operator that is run against them, one pass at a time.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use k8s_openapi::api::core::v1::Secret;
use k8s_openapi::jiff::Timestamp;
use kotoba_operator::admin::{Admin, Route};
use kotoba_operator::crd::{ConditionStatus, ConditionType, KotobaCluster, KotobaClusterStatus, truth_of};
use kotoba_operator::lease::Leadership;
use kotoba_operator::metrics::Metrics;
use kotoba_operator::names::{CLUSTER_LABEL, ClusterName, PEER_PORT, READ_REPLICA_OF_LABEL};
use kotoba_operator::platform::Platform;
use kotoba_operator::reclaim::reclaim_disks;
use kotoba_operator::reconcile::{Context, Ending, Error, reconcile};
use kotoba_tls::files::{CA, CLIENTS, MEMBER};
use kotoba_tls::{Files, Pair};
use kube::runtime::controller::Action;
use kube::runtime::events::Recorder;
use serde_json::{Value, json};
use tokio::sync::watch;
use tokio::time::Instant;

use crate::api_server::ApiServer;
use crate::database::{Database, Disk};

/// Passes within which any cluster here must come to rest.
pub const MAX_PASSES: usize = 60;
/// An image with this in its name cannot be pulled.
pub const BAD_IMAGE: &str = "nowhere";
/// A pod with a container of this name never becomes ready.
pub const BAD_SIDECAR: &str = "never-ready";
/// A claim of this storage class gets no volume.
pub const MISSING_CLASS: &str = "missing";

pub struct World {
    pub api: ApiServer,
    pub database: Database,
    name: ClusterName,
    /// Where the process of each pod really listens.
    ports: Arc<Mutex<BTreeMap<String, u16>>>,
    pub context: Arc<Context>,
    /// New pods are not scheduled while their volume requires a node that is missing, and avoid tainted nodes.
    pub has_local_volumes: bool,
    disks_made: u64,
    pods_made: u64,
}

impl World {
    /// A cluster resource that no operator has looked at yet.
    pub fn new(spec: Value) -> Self {
        let api = ApiServer::default();
        let ports: Arc<Mutex<BTreeMap<String, u16>>> = Arc::default();
        let mut world = World {
            database: Database::new(api.tripwire.clone()),
            name: ClusterName {
                namespace: "graphs".into(),
                name: "g".into(),
            },
            context: context(&api, &ports),
            api,
            ports,
            has_local_volumes: false,
            disks_made: 0,
            pods_made: 0,
        };
        world.put_nodes();
        world.put_cluster(spec);
        world
    }

    pub fn put_cluster(&mut self, spec: Value) {
        // A resource is older than its pods, unless it is created over the pods of an earlier one.
        let has_pods = !self.api.store().all("pods").is_empty();
        let created = format!("2026-01-01T00:00:0{}Z", if has_pods { 2 } else { 0 });
        let object = json!({
            "apiVersion": "kotoba.dev/v1alpha1",
            "kind": "KotobaCluster",
            "metadata": { "name": "g", "generation": 1, "creationTimestamp": created },
            "spec": spec,
        });
        self.api
            .store()
            .put(("kotobaclusters".into(), "graphs".into(), "g".into()), object);
    }

    fn put_nodes(&mut self) {
        for (node, region, zone) in [("node-0", "eu", "a"), ("node-1", "us", "b"), ("node-2", "ap", "c")] {
            let labels = json!({
                "topology.kubernetes.io/region": region,
                "topology.kubernetes.io/zone": zone,
                "kubernetes.io/hostname": node,
            });
            let object = json!({
                "apiVersion": "v1",
                "kind": "Node",
                "metadata": { "name": node, "labels": labels },
            });
            self.api
                .store()
                .put(("nodes".into(), String::new(), node.into()), object);
        }
    }

    /// A new process of the operator, which knows nothing.
    pub fn restart_operator(&mut self) {
        self.api.tripwire.restart();
        self.context = context(&self.api, &self.ports);
    }

    pub fn scale(&self, replicas: u32) {
        self.api.store().edit("kotobaclusters", "g", |cluster| {
            cluster["spec"]["replicas"] = json!(replicas)
        });
    }

    pub fn annotate(&self, key: &str, value: &str) {
        self.api.store().edit("kotobaclusters", "g", |cluster| {
            cluster["metadata"]["annotations"][key] = json!(value);
        });
    }

    /// A new version of the operator, which comes with another default image.
    pub fn upgrade_operator(&mut self, image: &str) {
        let context = context(&self.api, &self.ports);
        let mut context = Arc::into_inner(context).unwrap();
        context.cluster_image = Some(image.into());
        self.context = Arc::new(context);
    }

    /// An operator that was installed for another kind of Kubernetes.
    pub fn install_for(&mut self, platform: Platform) {
        let context = Arc::into_inner(context(&self.api, &self.ports)).unwrap();
        self.context = Arc::new(Context { platform, ..context });
    }

    /// An object as it is stored; null where there is none.
    pub fn object(&self, plural: &str, name: &str) -> Value {
        self.api.store().get(plural, name).cloned().unwrap_or_default()
    }

    /// Images of the pods, by their names.
    pub fn images(&self) -> Vec<String> {
        let pods = self.api.store().all("pods");
        pods.iter()
            .map(|pod| {
                pod["status"]["containerStatuses"][0]["image"]
                    .as_str()
                    .unwrap()
                    .to_owned()
            })
            .collect()
    }

    /// CPU that each pod asks for, by their names.
    pub fn cpu(&self) -> Vec<Value> {
        let pods = self.api.store().all("pods");
        let of = |pod: &Value| pod["spec"]["containers"][0]["resources"]["requests"]["cpu"].clone();
        pods.iter().map(of).collect()
    }

    pub fn edit_spec(&self, change: impl FnOnce(&mut Value)) {
        self.api
            .store()
            .edit("kotobaclusters", "g", |cluster| change(&mut cluster["spec"]));
    }

    pub fn delete_pod(&self, pod: &str) {
        self.stop_process(pod);
        self.api.store().delete("pods", pod);
    }

    /// The process ends, and another is started with the next tick; what it wrote stays on its disk.
    pub fn stop_process(&self, pod: &str) {
        let disk = self.database.state().disks.remove(pod);
        let claim = format!("data-{pod}");
        let mut store = self.api.store();
        if let (Some(disk), Some(_)) = (disk, store.get("persistentvolumeclaims", &claim)) {
            store.edit("persistentvolumeclaims", &claim, |claim| {
                claim["disk"] = json!({ "id": disk.id, "cluster_id": disk.cluster_id, "member_id": disk.member_id });
            });
        }
    }

    /// Lets the address of one pod lead to the process of another, as when an IP is given anew.
    pub fn misdirect(&self, pod: &str, to: &str) {
        let mut ports = self.ports.lock().unwrap();
        let port = ports[to];
        ports.insert(pod.into(), port);
    }

    pub fn delete_claim(&self, pod: &str) {
        self.api
            .store()
            .delete("persistentvolumeclaims", &format!("data-{pod}"));
    }

    /// One pass.
    pub async fn pass(&self) -> Result<Action, Error> {
        let object = self.api.store().get("kotobaclusters", "g").unwrap().clone();
        let cluster: KotobaCluster = serde_json::from_value(object).unwrap();
        reconcile(Arc::new(cluster), self.context.clone()).await
    }

    /// Passes until the cluster is as `done` wants it; panics with its status if that never comes.
    pub async fn run_until(&mut self, done: impl Fn(&KotobaClusterStatus) -> bool) -> KotobaClusterStatus {
        for _ in 0..MAX_PASSES {
            self.pass().await.unwrap();
            let status = self.status();
            if done(&status) {
                return status;
            }
            self.tick().await;
        }
        panic!("never came to it: {:#?}", self.status());
    }

    /// Passes until the cluster is ready and nothing is left to do.
    pub async fn run_until_ready(&mut self) -> KotobaClusterStatus {
        let generation = self.api.store().get("kotobaclusters", "g").unwrap()["metadata"]["generation"].as_i64();
        self.run_until(|status| status.observed_generation == generation && is(status, ConditionType::Ready))
            .await
    }

    pub fn status(&self) -> KotobaClusterStatus {
        let store = self.api.store();
        let status = store.get("kotobaclusters", "g").unwrap()["status"].clone();
        serde_json::from_value::<Option<KotobaClusterStatus>>(status)
            .unwrap()
            .unwrap_or_default()
    }

    /// Reasons of the events that were published, each once.
    pub fn events(&self) -> Vec<String> {
        let mut reasons: Vec<String> = Vec::new();
        let mut events = self.api.store().all("events");
        events.sort_by_key(|event| event["eventTime"].as_str().unwrap().to_owned());
        for event in events {
            let reason = event["reason"].as_str().unwrap().to_owned();
            if !reasons.contains(&reason) {
                reasons.push(reason);
            }
        }
        reasons
    }

    /// Deletes the resource, and Kubernetes what belongs to it; gives its last state, as a watch does.
    pub fn delete_cluster(&self) -> KotobaCluster {
        let gone = self.api.store().get("kotobaclusters", "g").unwrap().clone();
        self.api.store().delete("kotobaclusters", "g");
        let of_set = self.api.store().all("persistentvolumeclaims");
        for claim in of_set.iter().filter(|claim| is_owned(claim)) {
            let name = claim["metadata"]["name"].as_str().unwrap();
            self.api.store().delete("persistentvolumeclaims", name);
        }
        let pods = self.api.store().all("pods");
        for pod in pods {
            self.delete_pod(pod["metadata"]["name"].as_str().unwrap());
        }
        for (plural, name) in OBJECTS {
            self.api.store().delete(plural, name);
        }
        self.collect_secrets();
        serde_json::from_value(gone).unwrap()
    }

    /// Deletes the resource as `kubectl delete --cascade=orphan` does.
    pub fn orphan_cluster(&self) {
        let mut store = self.api.store();
        store.delete("kotobaclusters", "g");
        for plural in BTreeSet::from(OBJECTS.map(|(plural, _)| plural))
            .into_iter()
            .chain(["secrets"])
        {
            for object in store.all(plural) {
                store.edit(plural, object["metadata"]["name"].as_str().unwrap(), |object| {
                    if let Some(owners) = object["metadata"]["ownerReferences"].as_array_mut() {
                        owners.retain(|owner| owner["kind"] != "KotobaCluster");
                    }
                });
            }
        }
    }

    /// Deletes the Secrets whose owners are all gone, as the garbage collector does.
    fn collect_secrets(&self) {
        let mut store = self.api.store();
        let owners = [store.all("kotobaclusters"), store.all("persistentvolumeclaims")].concat();
        let exists = |owner: &Value| owners.iter().any(|object| object["metadata"]["uid"] == owner["uid"]);
        for secret in store.all("secrets").iter().filter(|secret| is_owned(secret)) {
            if !secret["metadata"]["ownerReferences"]
                .as_array()
                .unwrap()
                .iter()
                .any(exists)
            {
                store.delete("secrets", secret["metadata"]["name"].as_str().unwrap());
            }
        }
    }

    /// Moves the times that the status records into the past, as if the operator had waited for so long.
    pub fn let_time_pass(&self, seconds: i64) {
        fn move_back(value: &mut Value, seconds: i64) {
            if let Some(time) = value.as_str().and_then(|text| text.parse::<Timestamp>().ok()) {
                *value = json!(Timestamp::from_second(time.as_second() - seconds).unwrap().to_string());
            }
            match value {
                Value::Array(items) => items.iter_mut().for_each(|item| move_back(item, seconds)),
                Value::Object(fields) => fields.values_mut().for_each(|field| move_back(field, seconds)),
                _ => {}
            }
        }
        let mut store = self.api.store();
        store.edit("kotobaclusters", "g", |cluster| {
            move_back(&mut cluster["status"], seconds)
        });
    }

    /// What the operator does when it hears of a deletion.
    pub async fn hear_of_deletion(&self, gone: &KotobaCluster) {
        reclaim_disks(&self.context.client, &self.context.leadership, gone).await;
        self.end_deletions();
        self.collect_secrets();
    }

    /// What the controllers of Kubernetes and the processes of the database do meanwhile.
    pub async fn tick(&mut self) {
        self.database.tick();
        self.end_deletions();
        self.enlarge_volumes();
        if !self.object("kotobaclusters", "g")["status"]["security"]["passwordsAwaitedSince"].is_null() {
            self.let_time_pass(5);
        }
        self.run_read_replicas().await;
        let Some(set) = self.api.store().get("statefulsets", "g").cloned() else {
            return;
        };
        let replicas = set["spec"]["replicas"].as_u64().unwrap();
        let revision = revision(&set);
        for slot in 0..u32::try_from(replicas).unwrap() {
            let pod = self.name.pod(slot);
            self.make_claim(&pod, &set);
            self.make_pod(&pod, slot, &set);
            self.start_process(&pod, &self.name.peer_address(slot)).await;
            self.report_readiness(&pod);
        }
        self.own_claims(&set);
        self.stop_surplus(replicas);
        let generation = set["metadata"]["generation"].clone();
        self.api.store().edit("statefulsets", "g", |set| {
            set["status"] = json!({
                "observedGeneration": generation,
                "updateRevision": revision,
                "replicas": replicas,
            });
        });
    }

    /// Starts the pods of the read replicas. Those that no StatefulSet wants are deleted, and their claims too unless it retains them.
    async fn run_read_replicas(&mut self) {
        let is_of_readers = |object: &Value| !object["metadata"]["labels"][READ_REPLICA_OF_LABEL].is_null();
        let sets = self.api.store().all("statefulsets");
        let (mut wanted, mut retains) = (Vec::new(), false);
        for set in sets.iter().filter(|set| is_of_readers(set)) {
            retains |= set["spec"]["persistentVolumeClaimRetentionPolicy"]["whenScaled"] == "Retain";
            for slot in 0..u32::try_from(set["spec"]["replicas"].as_u64().unwrap()).unwrap() {
                let pod = format!("{}-{slot}", set["metadata"]["name"].as_str().unwrap());
                self.make_claim(&pod, set);
                self.make_pod(&pod, slot, set);
                self.start_process(&pod, &self.name.read_replica_address(&pod, PEER_PORT))
                    .await;
                self.report_readiness(&pod);
                wanted.push(pod);
            }
        }
        let pods = self.api.store().all("pods");
        for pod in pods.iter().filter(|pod| is_of_readers(pod)) {
            let pod = pod["metadata"]["name"].as_str().unwrap().to_owned();
            let set = pod.rsplit_once('-').unwrap().0;
            let is_orphan = self.api.store().orphaning.contains(set) && self.object("statefulsets", set).is_null();
            if !wanted.contains(&pod) && !is_orphan {
                self.delete_pod(&pod);
                if !retains {
                    self.delete_claim(&pod);
                }
            }
        }
    }

    /// Pods that were told to stop have stopped; claims that no pod uses any more go.
    fn end_deletions(&self) {
        let stopping = |object: &Value| !object["metadata"]["deletionTimestamp"].is_null();
        let name = |object: &Value| object["metadata"]["name"].as_str().unwrap().to_owned();
        let pods = self.api.store().all("pods");
        for pod in pods.iter().filter(|pod| stopping(pod)) {
            self.delete_pod(&name(pod));
        }
        let claims = self.api.store().all("persistentvolumeclaims");
        for claim in claims.iter().filter(|claim| stopping(claim)).map(name) {
            let pod = claim.trim_start_matches("data-");
            // Only a pod that has a node protects its claim.
            let is_used = !self.object("pods", pod)["spec"]["nodeName"].is_null();
            if !is_used {
                self.api.store().delete("persistentvolumeclaims", &claim);
            }
        }
    }

    fn enlarge_volumes(&self) {
        let claims = self.api.store().all("persistentvolumeclaims");
        for claim in claims {
            let name = claim["metadata"]["name"].as_str().unwrap();
            self.api.store().edit("persistentvolumeclaims", name, |claim| {
                claim["status"]["capacity"] = claim["spec"]["resources"]["requests"].clone();
            });
        }
    }

    /// The StatefulSet's controller stops pods above its number.
    fn stop_surplus(&self, replicas: u64) {
        let pods = self.api.store().all("pods");
        for pod in pods {
            let pod = pod["metadata"]["name"].as_str().unwrap();
            if self.name.slot_of(pod).is_some_and(|slot| u64::from(slot) >= replicas) {
                self.api.store().edit("pods", pod, |pod| {
                    pod["metadata"]["deletionTimestamp"] = json!("2026-01-01T00:00:00Z");
                });
            }
        }
    }

    /// The StatefulSet's controller makes it the owner of claims, or takes that back: only of those whose pod is there.
    fn own_claims(&self, set: &Value) {
        let policy = &set["spec"]["persistentVolumeClaimRetentionPolicy"]["whenDeleted"];
        let owners = match policy.as_str() {
            Some("Delete") => {
                json!([{ "apiVersion": "apps/v1", "kind": "StatefulSet", "name": "g", "uid": set["metadata"]["uid"] }])
            }
            _ => json!([]),
        };
        let pods = self.api.store().all("pods");
        for pod in pods
            .iter()
            .filter(|pod| !pod["metadata"]["labels"][CLUSTER_LABEL].is_null())
        {
            let claim = format!("data-{}", pod["metadata"]["name"].as_str().unwrap());
            self.api.store().edit("persistentvolumeclaims", &claim, |claim| {
                if is_owned(claim) || policy == "Delete" {
                    claim["metadata"]["ownerReferences"] = owners.clone();
                }
            });
        }
    }

    fn make_claim(&mut self, pod: &str, set: &Value) {
        let claim = format!("data-{pod}");
        if self.api.store().get("persistentvolumeclaims", &claim).is_some() {
            return;
        }
        self.disks_made += 1;
        let size = &set["spec"]["volumeClaimTemplates"][0]["spec"]["resources"]["requests"]["storage"];
        let class = set["spec"]["volumeClaimTemplates"][0]["spec"]["storageClassName"].as_str();
        let mut object = json!({
            "apiVersion": "v1",
            "kind": "PersistentVolumeClaim",
            "metadata": {
                "name": claim,
                "labels": set["spec"]["selector"]["matchLabels"],
                "creationTimestamp": "2026-01-01T00:00:01Z",
                "annotations": { "volume.kubernetes.io/storage-provisioner": "a.test" },
            },
            "spec": { "resources": { "requests": { "storage": size } }, "volumeName": format!("volume-{}", self.disks_made) },
            "status": { "phase": "Bound", "capacity": { "storage": size } },
            "disk": { "id": format!("disk-{}", self.disks_made), "cluster_id": "", "member_id": 0 },
        });
        object["spec"]["storageClassName"] = json!(class.unwrap_or("standard"));
        if class == Some(MISSING_CLASS) {
            object["spec"]["volumeName"] = Value::Null;
            object["status"] = json!({ "phase": "Pending" });
        }
        self.api
            .store()
            .put(("persistentvolumeclaims".into(), "graphs".into(), claim), object);
    }

    fn make_pod(&mut self, pod: &str, slot: u32, set: &Value) {
        let claim = self
            .api
            .store()
            .get("persistentvolumeclaims", &format!("data-{pod}"))
            .cloned();
        let lacks_volume = claim.is_some_and(|claim| {
            !claim["metadata"]["deletionTimestamp"].is_null() || claim["spec"]["storageClassName"] == MISSING_CLASS
        });
        let existing = self.object("pods", pod);
        let waits_for_node =
            existing["spec"]["nodeName"].is_null() && existing["metadata"]["deletionTimestamp"].is_null();
        if !existing.is_null() && waits_for_node && !lacks_volume && self.schedule(pod, slot).is_some() {
            self.api.store().delete("pods", pod);
        }
        if self.api.store().get("pods", pod).is_some() || lacks_volume {
            return;
        }
        let template = &set["spec"]["template"];
        let container = &template["spec"]["containers"][0];
        let image = container["image"].as_str().unwrap();
        let state = if image.contains(BAD_IMAGE) {
            json!({ "waiting": { "reason": "ImagePullBackOff", "message": format!("no image {image}") } })
        } else {
            json!({ "running": { "startedAt": "2026-01-01T00:00:00Z" } })
        };
        self.pods_made += 1;
        let mut object = json!({
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {
                "name": pod,
                "labels": set["spec"]["selector"]["matchLabels"],
                "annotations": template["metadata"]["annotations"],
                "creationTimestamp": "2026-01-01T00:00:01Z",
            },
            "spec": { "nodeName": format!("node-{}", slot % 3), "containers": [container] },
            "status": {
                "hostIP": format!("192.0.2.{}", slot % 3),
                "podIP": format!("10.0.0.{}", self.pods_made),
                "containerStatuses": [{
                    "name": "kotoba", "image": image, "imageID": "", "ready": false, "restartCount": 0, "state": state,
                }],
            },
        });
        if template.to_string().contains(BAD_SIDECAR) {
            object["hasBadSidecar"] = json!(true);
        }
        match self.schedule(pod, slot) {
            Some(node) => object["spec"]["nodeName"] = json!(node),
            None => {
                let reason =
                    json!({ "type": "PodScheduled", "status": "False", "message": "volume node affinity conflict" });
                object["spec"]["nodeName"] = Value::Null;
                object["status"] = json!({ "conditions": [reason] });
            }
        }
        self.api
            .store()
            .put(("pods".into(), "graphs".into(), pod.into()), object);
    }

    /// Returns the node of a new pod. A local volume is tied to the node of its first pod.
    fn schedule(&self, pod: &str, slot: u32) -> Option<String> {
        let is_free = |node: &String| {
            let node = self.object("nodes", node);
            !node.is_null() && node["spec"]["taints"].is_null()
        };
        let preferred = Vec::from_iter((slot..slot + 3).map(|number| format!("node-{}", number % 3)));
        let free = preferred.iter().find(|node| is_free(node)).unwrap_or(&preferred[0]);
        let claim = self.object("persistentvolumeclaims", &format!("data-{pod}"));
        let name = claim["spec"]["volumeName"].as_str().unwrap_or_default();
        let (key, value) = if self.has_local_volumes {
            ("kubernetes.io/hostname", free.as_str())
        } else {
            ("topology.kubernetes.io/zone", "any")
        };
        if self.object("persistentvolumes", name).is_null() {
            let term = json!({ "matchExpressions": [{ "key": key, "operator": "In", "values": [value] }] });
            let spec = json!({ "nodeAffinity": { "required": { "nodeSelectorTerms": [term] } } });
            let volume =
                json!({ "apiVersion": "v1", "kind": "PersistentVolume", "metadata": { "name": name }, "spec": spec });
            self.api
                .store()
                .put(("persistentvolumes".into(), String::new(), name.into()), volume);
        }
        if !self.has_local_volumes {
            return Some(free.clone());
        }
        let volume = self.object("persistentvolumes", name);
        let tied = volume.pointer("/spec/nodeAffinity/required/nodeSelectorTerms/0/matchExpressions/0/values/0")?;
        tied.as_str().map(str::to_owned).filter(is_free)
    }

    /// The process opens the disk that the pod's claim gives it.
    async fn start_process(&self, pod: &str, peer_address: &str) {
        let runs = self
            .api
            .store()
            .get("pods", pod)
            .is_some_and(|pod| !pod["status"]["containerStatuses"][0]["state"]["running"].is_null());
        if !runs {
            return;
        }
        let known = self.ports.lock().unwrap().contains_key(pod);
        if !known {
            let address = self.database.serve(pod, peer_address).await;
            self.ports.lock().unwrap().insert(pod.into(), address.port());
        }
        let claim = format!("data-{pod}");
        let running = self.database.state().disks.get(pod).cloned();
        match running {
            // What the process wrote on its disk is there when another process opens it.
            Some(disk) => self.api.store().edit("persistentvolumeclaims", &claim, |claim| {
                claim["disk"] = json!({ "id": disk.id, "cluster_id": disk.cluster_id, "member_id": disk.member_id });
            }),
            None => {
                let disk = self.api.store().get("persistentvolumeclaims", &claim).unwrap()["disk"].clone();
                let disk = Disk {
                    id: disk["id"].as_str().unwrap().into(),
                    cluster_id: disk["cluster_id"].as_str().unwrap().into(),
                    member_id: disk["member_id"].as_u64().unwrap(),
                };
                self.database.state().disks.insert(pod.into(), disk);
                self.load_certificates(pod);
                self.load_anonymous_role(pod);
            }
        }
    }

    fn load_anonymous_role(&self, pod: &str) {
        let refusal = json!({ "name": "KOTOBA_ANONYMOUS_ROLE", "value": "none" });
        let object = self.object("pods", pod);
        let variables = object["spec"]["containers"][0]["env"].as_array();
        if let Some(security) = self.database.state().security.as_mut() {
            security.closed_by_setting.remove(pod);
            if variables.is_some_and(|variables| variables.contains(&refusal)) {
                security.closed_by_setting.insert(pod.to_owned());
            }
        }
    }

    /// As when the kubelet has brought the Secret; without one the process keeps what it has.
    pub fn load_certificates(&self, pod: &str) {
        let secret = self.secret("g-certificates");
        let pair = |[certificate, key]: [&str; 2]| Pair {
            certificate: secret[certificate].clone(),
            key: secret[key].clone(),
        };
        let has_certificates = secret.contains_key(CA);
        if let Some(security) = self.database.state().security.as_mut().filter(|_| has_certificates) {
            let (ca, member, clients) = (secret[CA].clone(), pair(MEMBER), pair(CLIENTS));
            security.loaded.insert(pod.to_owned(), Files { ca, member, clients });
        }
    }

    /// Its data; none where it is missing.
    pub fn secret(&self, name: &str) -> BTreeMap<String, String> {
        let secret: Option<Secret> = serde_json::from_value(self.object("secrets", name)).unwrap();
        let data = secret.and_then(|secret| secret.data).into_iter().flatten();
        data.map(|(key, value)| (key, String::from_utf8(value.0).unwrap()))
            .collect()
    }

    fn report_readiness(&self, pod: &str) {
        let object = self.object("pods", pod);
        if object["spec"]["nodeName"].is_null() {
            return;
        }
        let ready = if self.database.state().passes_probe(pod) && object["hasBadSidecar"].is_null() {
            "True"
        } else {
            "False"
        };
        let mut store = self.api.store();
        if store.get("pods", pod).is_some() {
            store.edit("pods", pod, |pod| {
                let mut conditions =
                    vec![json!({ "type": "Ready", "status": ready, "lastTransitionTime": "2020-01-01T00:00:00Z" })];
                // What the kubelet says of a change of resources is said only of a pod that was changed.
                if !pod["metadata"]["managedFields"].is_null() {
                    conditions.extend(pod["resizeConditions"].as_array().into_iter().flatten().cloned());
                }
                pod["status"]["conditions"] = json!(conditions);
            });
        }
    }
}

/// What a cluster consists of, but for pods, claims and Secrets.
const OBJECTS: [(&str, &str); 9] = [
    ("configmaps", "g-ca"),
    ("configmaps", "g-connection"),
    ("statefulsets", "g"),
    ("services", "g"),
    ("services", "g-peers"),
    ("configmaps", "g"),
    ("serviceaccounts", "g"),
    ("networkpolicies", "g"),
    ("poddisruptionbudgets", "g"),
];

/// Kubernetes deletes it with another object.
pub fn is_owned(claim: &Value) -> bool {
    let owners = claim["metadata"]["ownerReferences"].as_array();
    owners.is_some_and(|owners| !owners.is_empty())
}

/// What the controller calls the present template.
fn revision(set: &Value) -> String {
    use std::hash::{DefaultHasher, Hash, Hasher};
    let mut hasher = DefaultHasher::new();
    set["spec"]["template"].to_string().hash(&mut hasher);
    format!("g-{:x}", hasher.finish())
}

pub fn is(status: &KotobaClusterStatus, type_: ConditionType) -> bool {
    truth_of(&status.conditions, type_) == ConditionStatus::True
}

/// Reason of a condition.
pub fn reason(status: &KotobaClusterStatus, type_: ConditionType) -> String {
    let found = status
        .conditions
        .iter()
        .find(|condition| condition.type_ == type_.as_str());
    found.map(|condition| condition.reason.clone()).unwrap_or_default()
}

/// An operator in its usual namespace, with all its rights.
pub fn platform() -> Platform {
    Platform {
        namespace: Some("kotoba-system".into()),
        ..Platform::default()
    }
}

/// Message of a condition.
pub fn message(status: &KotobaClusterStatus, type_: ConditionType) -> String {
    let mut conditions = status.conditions.iter();
    let found = conditions.find(|condition| condition.type_ == type_.as_str());
    found.map(|condition| condition.message.clone()).unwrap_or_default()
}

fn context(api: &ApiServer, ports: &Arc<Mutex<BTreeMap<String, u16>>>) -> Arc<Context> {
    let ports = ports.clone();
    let route: Route = Arc::new(move |target, _| {
        let port = ports.lock().unwrap().get(&target.pod).copied().unwrap_or(1);
        format!("127.0.0.1:{port}")
    });
    Arc::new(Context {
        client: api.client(),
        admin: Admin::new(route),
        recorder: Recorder::new(api.client(), "kotoba-operator".into()),
        metrics: Arc::new(Metrics::default()),
        leadership: leading(),
        ending: Ending::default(),
        apply_history: Default::default(),
        used_nodes: Default::default(),
        watched: Default::default(),
        cluster_image: Some("kotoba:1".into()),
        platform: platform(),
    })
}

/// The right to work, for longer than any test takes.
fn leading() -> Leadership {
    watch::channel(Some(Instant::now() + Duration::from_secs(3600))).1
}
