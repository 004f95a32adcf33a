//! What deployment tools and admission policies rely on: corrections roll out, waits end, and every object can be labelled.

use std::time::Duration;

use kotoba_operator::crd::ConditionType::{Ready, Stalled};
use kotoba_tls::certificates_in;
use kube::runtime::controller::Action;
use serde_json::json;

use super::{assert_condition, assert_stalled, settle, uids};
use crate::security::{put_secret, running};
use crate::world::{BAD_SIDECAR, World, is};

#[tokio::test]
async fn a_sidecar_that_keeps_all_pods_unready_is_reported_and_can_be_corrected() {
    let sidecar = json!({ "spec": { "containers": [{ "name": BAD_SIDECAR, "image": "proxy" }] } });
    let mut world = World::new(json!({ "replicas": 3, "podTemplate": sidecar }));
    settle(&mut world).await;
    world.let_time_pass(700);
    world.pass().await.unwrap();
    assert_condition(&world.status(), "Available False NoEndpoints", &[]);

    world.edit_spec(|spec| spec["podTemplate"] = json!({}));
    // The API server of these tests merges where a real one removes what is no longer applied.
    world.api.store().delete("statefulsets", "g");
    while !is(&world.status(), Ready) {
        world.pass().await.unwrap();
        let pods = world.api.store().all("pods");
        assert!(
            pods.iter()
                .filter(|pod| !pod["metadata"]["deletionTimestamp"].is_null())
                .count()
                <= 1
        );
        assert!(
            world.api.requests.lock().unwrap().len() < 3_000,
            "{:#?}",
            world.status()
        );
        world.tick().await;
    }
    assert_eq!(world.api.deleted().len(), 3);
}

#[tokio::test]
async fn a_long_split_is_stalled_only_when_no_member_works() {
    let mut world = World::new(json!({ "replicas": 3, "partitions": 16 }));
    world.run_until_ready().await;
    world.edit_spec(|spec| spec["partitions"] = json!(32));
    for _ in 0..4 {
        world.pass().await.unwrap();
    }
    for _ in 0..3 {
        world.database.state().work_counter += 1;
        world.pass().await.unwrap();
        world.let_time_pass(400);
    }
    world.pass().await.unwrap();
    assert_condition(&world.status(), "Progressing True Rebalancing", &["being split"]);
    world.let_time_pass(400);
    world.pass().await.unwrap();
    assert_condition(&world.status(), "Stalled True NoProgress", &["being split"]);
}

#[tokio::test]
async fn a_cluster_that_stays_degraded_or_is_paused_ends_the_wait_of_a_tool() {
    let mut world = World::new(json!({ "replicas": 3 }));
    world.run_until_ready().await;
    world.database.state().isolated.insert("g-1".to_owned(), false);
    assert!(!is(&settle(&mut world).await, Stalled));
    world.let_time_pass(600);
    assert_stalled(&settle(&mut world).await, &["g-1"]);
    world.database.state().isolated.clear();
    assert!(!is(&world.run_until_ready().await, Stalled));
    world.annotate("kotoba.dev/paused", "true");
    assert_condition(&settle(&mut world).await, "Stalled True Paused", &[]);
}

/// kstatus calls a resource current if `Ready` is true and `Stalled` is not.
#[tokio::test]
async fn a_suspended_cluster_is_current_once_its_pods_are_gone() {
    let mut world = World::new(json!({ "replicas": 3 }));
    world.run_until_ready().await;
    world.api.kubernetes.lock().unwrap().refuses = Some(("pods", "no new pods"));
    world.edit_spec(|spec| {
        spec["suspend"] = json!(true);
        spec["image"] = json!("kotoba:2");
    });
    world.pass().await.unwrap();
    assert_condition(&world.status(), "Ready False Suspended", &["g-0"]);
    assert!(!is(&world.status(), Stalled));
    settle(&mut world).await;
    world.let_time_pass(3600);
    let status = settle(&mut world).await;
    assert_condition(&status, "Ready True Suspended", &[]);
    assert_condition(&status, "Available False Suspended", &[]);
    assert!(!is(&status, Stalled));
}

#[tokio::test]
async fn a_foreign_config_map_with_the_name_of_the_ca_is_reported() {
    let mut world = running(json!({ "replicas": 3 })).await;
    let foreign = json!({ "metadata": { "name": "g-ca" }, "data": { "ca.crt": "theirs" } });
    let key = ("configmaps".into(), "graphs".into(), "g-ca".into());
    world.api.store().put(key, foreign);
    assert_condition(&settle(&mut world).await, "TLSReady False ConfigMapTaken", &["g-ca"]);
    world.api.store().delete("configmaps", "g-ca");
    assert_condition(&settle(&mut world).await, "TLSReady True Valid", &[]);
}

#[tokio::test]
async fn common_labels_and_annotations_reach_every_object() {
    let issuer = json!({ "name": "corp", "url": "https://corp.test", "audience": "g", "job": { "env": { "HTTPS_PROXY": "proxy" } } });
    let spec = json!({ "access": { "issuers": [issuer] }, "expose": {}, "readReplicas": [{ "name": "a" }] });
    let mut world = running(spec).await;
    settle(&mut world).await;
    let claims = uids(&world, "persistentvolumeclaims");
    let common =
        json!({ "labels": { "team": "graph", "app.kubernetes.io/name": "mine" }, "annotations": { "owner": "ada" } });
    world.edit_spec(|spec| spec["commonMetadata"] = common);
    world.run_until_ready().await;
    settle(&mut world).await;
    for plural in [
        "statefulsets",
        "services",
        "configmaps",
        "secrets",
        "serviceaccounts",
        "poddisruptionbudgets",
        "networkpolicies",
        "persistentvolumeclaims",
        "jobs",
    ] {
        let objects = world.api.store().all(plural);
        assert!(!objects.is_empty(), "{plural}");
        for object in objects {
            let nested = ["/spec/template", "/spec/volumeClaimTemplates/0"].map(|path| object.pointer(path));
            for metadata in nested
                .into_iter()
                .flatten()
                .chain([&object])
                .map(|part| &part["metadata"])
            {
                let has_both = metadata["labels"]["team"] == "graph" && metadata["annotations"]["owner"] == "ada";
                assert!(
                    has_both && metadata["labels"]["app.kubernetes.io/name"] != "mine",
                    "{plural}: {metadata}"
                );
            }
        }
    }
    assert!(
        world
            .object("jobs", "g-issuer-corp")
            .to_string()
            .contains("HTTPS_PROXY")
    );
    assert_eq!(uids(&world, "persistentvolumeclaims"), claims);

    world.edit_spec(|spec| spec["commonMetadata"] = json!({ "labels": { "kotoba.dev/cluster": "g" } }));
    assert_condition(
        &settle(&mut world).await,
        "Ready False InvalidSpec",
        &["kotoba.dev/cluster"],
    );
}

#[tokio::test]
async fn an_idle_cluster_costs_few_requests_and_an_edit_by_hand_is_still_taken_back() {
    let mut world = running(json!({ "replicas": 3 })).await;
    settle(&mut world).await;
    world.let_time_pass(600);
    world.api.requests.lock().unwrap().clear();
    assert_eq!(world.pass().await.unwrap(), Action::requeue(Duration::from_secs(60)));
    let requests = world.api.requests.lock().unwrap().clone();
    let writes = Vec::from_iter(requests.iter().filter(|request| !request.starts_with("GET")));
    assert_eq!(
        writes,
        ["PATCH /apis/kotoba.dev/v1alpha1/namespaces/graphs/kotobaclusters/g/status"]
    );
    assert!(requests.len() <= 23, "{requests:#?}");

    let settings = world.object("configmaps", "g")["data"].clone();
    world
        .api
        .store()
        .edit("configmaps", "g", |map| map["data"]["kotoba.toml"] = json!(""));
    world.pass().await.unwrap();
    assert_eq!(world.object("configmaps", "g")["data"], settings);
}

#[tokio::test]
async fn clients_trust_a_deleted_ca_until_no_member_serves_its_certificate() {
    let mut world = running(json!({ "replicas": 3 })).await;
    let published =
        |world: &World| certificates_in(world.object("configmaps", "g-ca")["data"]["ca.crt"].as_str().unwrap());
    let former = published(&world).remove(0);
    for secret in ["g-authority", "g-certificates"] {
        world.api.store().delete("secrets", secret);
    }
    for pod in ["g-0", "g-1", "g-2"] {
        let status = settle(&mut world).await;
        assert!(published(&world).contains(&former) && published(&world).len() == 2);
        assert_condition(&status, "TLSReady False Loading", &[pod]);
        assert!(!is(&status, Ready));
        world.load_certificates(pod);
    }
    assert_condition(&settle(&mut world).await, "TLSReady True Valid", &[]);
    assert!(!published(&world).contains(&former));
}

#[tokio::test]
async fn drivers_are_sent_to_the_pods_unless_the_certificate_lacks_their_names() {
    let mut world = running(json!({ "replicas": 3 })).await;
    let has_inside_name = |world: &World| {
        world
            .object("statefulsets", "g")
            .to_string()
            .contains("KOTOBA_INSIDE_NAMES")
    };
    assert!(has_inside_name(&world));
    let authority = kotoba_tls::Authority::generate(None).unwrap();
    let own = authority
        .issue_for_hosts(&["g.graphs.svc".to_owned()], std::time::SystemTime::now())
        .unwrap();
    put_secret(&world, "own", &[("tls.crt", &own.certificate), ("tls.key", &own.key)]);
    let pods = uids(&world, "pods");
    world.edit_spec(|spec| spec["tls"] = json!({ "clients": { "secretName": "own" } }));
    settle(&mut world).await;
    assert!(!has_inside_name(&world) && uids(&world, "pods") == pods);
}
