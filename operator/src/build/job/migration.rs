//! The job that copies a Neo4j. Its volume outlives its pods, because the command resumes from the files there.

use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{EnvVar, PersistentVolumeClaim, PodSpec};
use serde_json::json;

use super::{Jobs, MIGRATE, SCRATCH_DIRECTORY, Task, USAGE_EXIT_CODE, add_volume, typed, with_pod_digest};
use crate::crd::Neo4jSource;
use crate::names::{CONTAINER, PASSWORD_KEY};

const CA_DIRECTORY: &str = "/etc/kotoba/neo4j";
/// The exit code of `kotoba` for a refusal, such as a wrong password or a copy that differs. A retry would hide its cause.
const REFUSED_EXIT_CODE: i32 = 1;

impl Jobs<'_> {
    pub fn migration(&self, source: &Neo4jSource) -> (PersistentVolumeClaim, Job) {
        let task = Task {
            name: MIGRATE,
            owner: self.cluster.owner.clone(),
            generation: self.cluster.generation,
            store: None,
            options: &source.job,
            arguments: self.migration_arguments(source),
        };
        let name = self.cluster.name.migrate_job();
        let claim = PersistentVolumeClaim {
            metadata: self.owned(name.clone(), &task),
            spec: Some(typed(self.scratch_claim(source.storage_size.as_ref()))),
            status: None,
        };

        let mut pod = self.pod(&task);
        let volume = json!({ "persistentVolumeClaim": { "claimName": name } });
        add_volume(&mut pod, "scratch", volume, SCRATCH_DIRECTORY, false);
        add_login(&mut pod, source);
        let mut spec = self.job_spec(&task, pod);
        let codes =
            json!({ "containerName": CONTAINER, "operator": "In", "values": [REFUSED_EXIT_CODE, USAGE_EXIT_CODE] });
        spec.pod_failure_policy = Some(typed(
            json!({ "rules": [{ "action": "FailJob", "onExitCodes": codes }] }),
        ));
        let job = Job {
            metadata: with_pod_digest(self.owned(name, &task), &spec),
            spec: Some(spec),
            status: None,
        };
        (claim, job)
    }

    fn migration_arguments(&self, source: &Neo4jSource) -> Vec<String> {
        let mut arguments = vec![
            MIGRATE.to_owned(),
            self.member_addresses(),
            format!("--from={}", source.address),
            format!("--work-dir={SCRATCH_DIRECTORY}"),
        ];
        arguments.extend(
            source
                .ca_config_map
                .iter()
                .map(|_| format!("--from-ca={CA_DIRECTORY}/ca.crt")),
        );
        arguments.extend(source.database.iter().map(|name| format!("--from-database={name}")));
        arguments.extend(source.keep_id.iter().map(|property| format!("--keep-id={property}")));
        arguments.extend(source.skip_unsupported.then(|| "--skip-unsupported".to_owned()));
        arguments
    }
}

fn add_login(pod: &mut PodSpec, source: &Neo4jSource) {
    if let Some(map) = &source.ca_config_map {
        add_volume(
            pod,
            "neo4j-ca",
            json!({ "configMap": { "name": map } }),
            CA_DIRECTORY,
            true,
        );
    }
    let Some(secret) = &source.secret else { return };
    for (name, key) in [("NEO4J_USERNAME", "username"), ("NEO4J_PASSWORD", PASSWORD_KEY)] {
        let reference = json!({ "name": secret, "key": key, "optional": key != PASSWORD_KEY });
        let variable: EnvVar = typed(json!({ "name": name, "valueFrom": { "secretKeyRef": reference } }));
        pod.containers[0].env.get_or_insert_default().push(variable);
    }
}
