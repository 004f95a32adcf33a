//! What Kubernetes makes of a job, for the API server of memory: one pod, and its end.

use serde_json::{Value, json};

use crate::world::World;

pub enum Pod<'a> {
    LacksItsSecret,
    /// The job tries again.
    Exits(&'a str),
    Fails(&'a str),
    /// With a backup of the cluster whose snapshot is so many hours old.
    Succeeds(i64),
    /// It makes a backup, and then fails to delete older ones.
    Warns(&'a str),
}

impl World {
    pub fn put(&self, plural: &str, object: Value) {
        let name = object["metadata"]["name"].as_str().unwrap().to_owned();
        self.api.store().put((plural.into(), "graphs".into(), name), object);
    }

    /// As the controller of CronJobs does.
    pub fn begin_job(&self, cron_job: &str, name: &str) {
        let mut job = self.object("cronjobs", cron_job)["spec"]["jobTemplate"].clone();
        job["metadata"]["name"] = json!(name);
        self.put("jobs", job);
    }

    pub fn run_job(&self, name: &str, pod: Pod) {
        let (job, now) = (
            self.object("jobs", name),
            k8s_openapi::jiff::Timestamp::now().as_second(),
        );
        let time = |second| k8s_openapi::jiff::Timestamp::from_second(second).unwrap().to_string();
        let ended = |code: i32, message: &str| json!({ "terminated": { "exitCode": code, "message": message, "finishedAt": time(now) } });
        let (state, condition) = match pod {
            Pod::LacksItsSecret => {
                let waiting = json!({ "reason": "CreateContainerConfigError", "message": "secret \"keys\" not found" });
                (json!({ "waiting": waiting }), None)
            }
            Pod::Exits(message) => (ended(1, message), None),
            Pod::Fails(message) => (ended(1, message), Some("Failed")),
            Pod::Succeeds(_) | Pod::Warns(_) => {
                let hours = if let Pod::Succeeds(hours) = pod { hours } else { 0 };
                let mut report = json!({
                    "id": format!("of-{name}"), "cluster_id": self.status().cluster_id, "time": time(now - hours * 3_600),
                    "seconds": 1.2, "bytes": 4_096, "nodes": 7, "relationships": 5,
                });
                if let Pod::Warns(warning) = pod {
                    report["warning"] = json!(warning);
                }
                (ended(0, &report.to_string()), Some("Complete"))
            }
        };
        let container =
            json!({ "name": "kotoba", "image": "", "imageID": "", "ready": false, "restartCount": 0, "state": state });
        let owner = json!({ "apiVersion": "batch/v1", "kind": "Job", "name": name, "uid": job["metadata"]["uid"] });
        let labels = &job["spec"]["template"]["metadata"]["labels"];
        let metadata = json!({ "name": format!("{name}-pod"), "labels": labels, "ownerReferences": [owner] });
        self.put(
            "pods",
            json!({ "metadata": metadata, "status": { "containerStatuses": [container] } }),
        );
        let conditions = Vec::from_iter(condition.map(|type_| json!({ "type": type_, "status": "True" })));
        self.api
            .store()
            .edit("jobs", name, |job| job["status"] = json!({ "conditions": conditions }));
    }
}
