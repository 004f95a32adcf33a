//! The job that fetches the keys of an issuer of tokens. Its certificate may replace those keys, and do nothing else.

use k8s_openapi::api::batch::v1::Job;
use kotoba_tls::files::{CA, CLIENTS};
use serde_json::json;

use super::{Jobs, REPORT, Task, add_volume, certificate_variables, typed};
use crate::crd::TokenIssuer;
use crate::names::{ISSUER_TASK, TLS_DIRECTORY, TLS_VOLUME};

const ISSUER_CA_DIRECTORY: &str = "/etc/kotoba/issuer";

impl Jobs<'_> {
    pub fn issuer(&self, issuer: &TokenIssuer) -> Job {
        let name = self.cluster.name.issuer_job(&issuer.name);
        let mut arguments = Vec::from(["issuer", "sync", &issuer.name, "--exit-on-failure"].map(str::to_owned));
        arguments.push(self.own_address());
        let trusted = issuer.ca_config_map.as_ref();
        arguments.extend(trusted.map(|_| format!("--issuer-ca={ISSUER_CA_DIRECTORY}/{CA}")));
        let mut options = issuer.job.clone().unwrap_or_default();
        // After an exit, the kubelet would delay the next fetch by up to five minutes. An older image ignores the variable.
        options
            .env
            .insert("KOTOBA_RETRY_WITH_OLD_KEYS".to_owned(), "true".to_owned());
        let usual = || typed(json!({ "requests": { "cpu": "10m", "memory": "32Mi" } }));
        options.resources.get_or_insert_with(usual);
        let task = Task {
            name: ISSUER_TASK,
            owner: self.cluster.owner.clone(),
            generation: self.cluster.generation,
            store: None,
            options: &options,
            arguments,
        };
        let without_certificate = Jobs {
            has_certificate: false,
            ..*self
        };
        let mut pod = without_certificate.pod(&task);
        let certificate = json!({ "secret": { "secretName": name } });
        add_volume(&mut pod, TLS_VOLUME, certificate, TLS_DIRECTORY, true);
        if let Some(map) = trusted {
            let volume = json!({ "configMap": { "name": map } });
            add_volume(&mut pod, "issuer-ca", volume, ISSUER_CA_DIRECTORY, true);
        }
        let container = &mut pod.containers[0];
        container
            .args
            .get_or_insert_default()
            .retain(|argument| argument != REPORT);
        container
            .env
            .get_or_insert_default()
            .extend(certificate_variables(CLIENTS));
        self.endless(name, &task, pod)
    }
}
