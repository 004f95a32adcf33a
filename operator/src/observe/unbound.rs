//! Claims that can never get a volume. Only their events say why.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::Event;
use kube::Client;
use kube::api::{Api, ListParams};

use super::Slot;
use super::refused::{EVENTS_LIMIT, told_at};
use crate::names::ClusterName;

/// The claims of a cluster have the same storage class, so a few of them tell the cause.
const MAX_CLAIMS_ASKED: usize = 3;

/// Notes the cause on the claims whose storage class does not exist, or that have none. Events that cannot be read are no error.
pub(super) async fn explain(client: &Client, name: &ClusterName, slots: &mut BTreeMap<u32, Slot>) {
    let api: Api<Event> = Api::namespaced(client.clone(), &name.namespace);
    let claims = slots.values_mut().filter_map(|slot| slot.claim.as_mut());
    for claim in claims
        .filter(|claim| !claim.bound && !claim.deleting)
        .take(MAX_CLAIMS_ASKED)
    {
        let of_claim = format!("involvedObject.uid={}", claim.uid);
        let listed = api
            .list(&ListParams::default().fields(&of_claim).limit(EVENTS_LIMIT))
            .await;
        let newest = listed.into_iter().flatten().max_by_key(told_at);
        claim.unbindable = newest.and_then(|event| event.message).filter(|message| {
            let is_class_missing = message.starts_with("storageclass.") && message.ends_with("not found");
            is_class_missing || message.contains("no storage class is set")
        });
    }
}
