//! The issuers of tokens follow `spec.access`, and the condition `TokensAccepted` says how they are.

use kotoba_proto::v1::{Issuer, ListedIssuer, SubjectUser};
use kotoba_tls::Identity;
use serde_json::{Value, json};

use super::{assert_condition, settle};
use crate::jobs::Pod;
use crate::security::running;
use crate::world::World;

const JOB: &str = "g-issuer-corp";

fn with_issuer<T>(world: &World, name: &str, change: impl FnOnce(&mut ListedIssuer) -> T) -> T {
    let mut state = world.database.state();
    change(state.secured().resources.issuers.entry(name.to_owned()).or_default())
}

fn changes(world: &World) -> u32 {
    world.database.state().secured().resources.changes
}

#[tokio::test]
async fn an_issuer_gets_a_job_that_can_only_replace_its_keys_and_goes_with_the_spec() {
    let mappings = json!([{ "group": "staff", "role": "reader" }, { "group": "dba", "role": "admin" }]);
    let corp = json!({ "name": "corp", "url": "https://login.test", "audience": "graph", "mappings": mappings });
    let mut world = running(json!({ "access": { "issuers": [corp] } })).await;
    with_issuer(&world, "by-hand", |listed| {
        listed.issuer = Some(Issuer {
            name: "by-hand".to_owned(),
            ..Issuer::default()
        });
    });
    assert_condition(&settle(&mut world).await, "TokensAccepted False Pending", &[JOB]);
    let volumes = world.object("jobs", JOB)["spec"]["template"]["spec"]["volumes"].clone();
    assert_eq!(
        volumes,
        json!([{ "name": "kotoba-tls", "secret": { "secretName": JOB } }])
    );
    let identity = Identity::in_pem(&world.secret(JOB)["tls.crt"]);
    assert_eq!(identity, Some(Identity::Issuer("corp".to_owned())));

    with_issuer(&world, "corp", |listed| listed.key_count = 1);
    assert_condition(&settle(&mut world).await, "TokensAccepted True Accepted", &["corp"]);
    assert_eq!(changes(&world), 1);
    world.run_job(JOB, Pod::Exits("the status 503"));
    assert_condition(&settle(&mut world).await, "TokensAccepted False Failing", &["503"]);

    world.edit_spec(|spec| spec["access"] = Value::Null);
    let status = settle(&mut world).await;
    assert!(
        status
            .conditions
            .iter()
            .all(|condition| condition.type_ != "TokensAccepted")
    );
    assert_eq!(world.object("jobs", JOB), Value::Null);
    assert!(
        world
            .database
            .state()
            .secured()
            .resources
            .issuers
            .keys()
            .eq(["by-hand"])
    );
}

#[tokio::test]
async fn the_keys_of_kubernetes_are_copied_when_they_change_and_the_bound_users_stay() {
    let mut world = running(json!({ "access": { "serviceAccounts": true } })).await;
    let publish = |world: &World, keys| world.api.kubernetes.lock().unwrap().signing_keys = keys;
    assert_condition(
        &settle(&mut world).await,
        "TokensAccepted False KeysUnavailable",
        &["no such path"],
    );
    publish(&world, Some("first"));
    assert_condition(
        &settle(&mut world).await,
        "TokensAccepted True Accepted",
        &["kotoba.dev/graphs/g"],
    );
    let bindings = vec![SubjectUser::default()];
    with_issuer(&world, "kubernetes", |listed| {
        listed.issuer.as_mut().unwrap().bindings.clone_from(&bindings)
    });
    for (keys, expected) in [(Some("first"), 1), (None, 1), (Some("second"), 2)] {
        publish(&world, keys);
        settle(&mut world).await;
        let listed = with_issuer(&world, "kubernetes", |listed| listed.clone());
        assert_eq!((listed.key_count, changes(&world)), (expected, expected));
        assert_eq!(listed.issuer.unwrap().bindings, bindings);
    }
}
