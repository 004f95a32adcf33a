//! The addresses of a cluster as variables, which an application takes with `envFrom`.

use k8s_openapi::api::core::v1::ConfigMap;

use super::metadata;
use crate::names::{BOLT_PORT, CLIENT_PORT};
use crate::plan::Plan;
use crate::validate::ValidatedCluster;

pub(super) fn build(cluster: &ValidatedCluster, plan: &Plan) -> ConfigMap {
    let name = &cluster.name;
    let members: Vec<String> = (0..plan.slots).map(|slot| name.client_address(slot)).collect();
    let variables = [
        (
            "NEO4J_URI",
            format!("{}://{}", plan.bolt_scheme, name.service_address(BOLT_PORT)),
        ),
        // The command line and the shell read these two.
        ("KOTOBA_CLUSTER", name.service_address(CLIENT_PORT)),
        ("KOTOBA_BOLT", name.service_address(BOLT_PORT)),
        ("KOTOBA_MEMBERS", members.join(",")),
    ];
    ConfigMap {
        metadata: metadata(cluster, &name.connection_map()),
        data: Some(variables.map(|(variable, value)| (variable.to_owned(), value)).into()),
        ..ConfigMap::default()
    }
}
