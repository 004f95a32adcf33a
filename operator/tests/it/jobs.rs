//! What Kubernetes makes of a job, for the API server of memory: one pod, and its end.

use serde_json::{Value, json};

use crate::backups::passes;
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
    /// The remark with which it restores a partial backup.
    RestoresPartial(&'a str),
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

    /// Returns the names of the jobs that the schedule `nightly` has started without its CronJob.
    pub fn immediate_backups(&self) -> Vec<String> {
        let jobs = self.api.store().all("jobs");
        let names = jobs
            .iter()
            .map(|job| job["metadata"]["name"].as_str().unwrap().to_owned());
        names.filter(|name| name.starts_with("nightly-backup-")).collect()
    }

    /// Lets the only such job succeed, and then expire.
    pub async fn finish_immediate_backup(&self) {
        let [job] = self.immediate_backups().try_into().unwrap();
        self.run_job(&job, Pod::Succeeds(0));
        passes(self).await;
        self.api.store().delete("jobs", &job);
        self.api.store().delete("pods", &format!("{job}-pod"));
    }

    /// Publishes the event of a controller that the quota has refused.
    pub fn exceed_quota(&self, plural: &str, name: &str, reason: &str) {
        let now = k8s_openapi::jiff::Timestamp::now();
        let event = json!({
            "metadata": { "name": format!("{name}.{reason}") },
            "involvedObject": { "uid": self.object(plural, name)["metadata"]["uid"] },
            "reason": reason,
            "message": "Error creating: forbidden: exceeded quota: small",
            "lastTimestamp": now.strftime("%Y-%m-%dT%H:%M:%SZ").to_string(),
        });
        self.put("events", event);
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
            Pod::Succeeds(_) | Pod::Warns(_) | Pod::RestoresPartial(_) => {
                let hours = if let Pod::Succeeds(hours) = pod { hours } else { 0 };
                let mut report = json!({
                    "id": format!("of-{name}"), "cluster_id": self.status().cluster_id, "time": time(now - hours * 3_600),
                    "seconds": 1.2, "bytes": 4_096, "nodes": 7, "relationships": 5,
                });
                if let Pod::Warns(warning) = pod {
                    report["warning"] = json!(warning);
                }
                if let Pod::RestoresPartial(remark) = pod {
                    report["state"] = json!("partial");
                    report["remarks"] = json!([remark]);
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
