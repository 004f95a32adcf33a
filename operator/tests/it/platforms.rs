//! Kubernetes as others run it: OpenShift, a single namespace, IPv6, too little room, Flux.

use kotoba_operator::crd::ConditionType;
use kotoba_operator::platform::Platform;
use serde_json::{Value, json};
use tokio::net::{TcpListener, TcpStream};

use crate::convergence::{members, replicas};
use crate::world::{World, is, platform};

#[tokio::test]
async fn a_platform_that_assigns_users_is_asked_for_none() {
    let mut world = World::new(json!({}));
    world.install_for(Platform {
        assigns_users: true,
        ..platform()
    });
    world.pass().await.unwrap();
    assert_eq!(
        world.object("statefulsets", "g")["spec"]["template"]["spec"]["securityContext"],
        json!({ "runAsNonRoot": true, "fsGroupChangePolicy": "OnRootMismatch", "seccompProfile": { "type": "RuntimeDefault" } })
    );
}

#[tokio::test]
async fn without_the_right_to_read_nodes_zones_come_from_the_labels_of_pods() {
    let mut world = World::new(json!({}));
    world.install_for(Platform {
        hides_nodes: true,
        ..platform()
    });
    world.pass().await.unwrap();
    world.tick().await;
    world.api.store().edit("pods", "g-1", |pod| {
        pod["metadata"]["labels"]["topology.kubernetes.io/zone"] = json!("copied");
    });
    let status = world.run_until_ready().await;
    let zones: Vec<_> = status
        .members
        .iter()
        .map(|member| member.zone.clone().unwrap_or_default())
        .collect();
    assert_eq!(zones, ["", "copied", ""]);
    assert!(world.api.calls().iter().all(|call| call.resource != "nodes"));
}

#[tokio::test]
async fn replicas_that_find_no_place_are_lowered_before_the_founding() {
    let mut world = World::new(json!({ "replicas": 5 }));
    for _ in 0..3 {
        world.pass().await.unwrap();
        world.tick().await;
        world.delete_pod("g-3");
        world.delete_pod("g-4");
    }
    assert!(!is(&world.status(), ConditionType::Initialized));
    world.scale(3);
    world.run_until_ready().await;
    assert_eq!((replicas(&world), members(&world)), (3, vec![1, 2, 3]));
}

#[tokio::test]
async fn a_cluster_that_runs_with_an_earlier_default_of_memory_keeps_it() {
    let requested = |world: &World| {
        world.object("statefulsets", "g")["spec"]["template"]["spec"]["containers"][0]["resources"]["requests"]["memory"].clone()
    };
    let new = World::new(json!({}));
    new.pass().await.unwrap();
    assert_eq!(requested(&new), "2048Mi");
    for memory in ["256Mi", "768Mi"] {
        let mut old = World::new(json!({ "resources": { "requests": { "memory": memory } } }));
        old.run_until_ready().await;
        old.edit_spec(|spec| spec["resources"] = json!({}));
        old.run_until_ready().await;
        assert_eq!((requested(&old), old.api.deleted()), (json!(memory), Vec::new()));
    }
}

#[test]
fn a_resource_that_no_operator_has_seen_is_behind_its_generation() {
    let crd: Value =
        serde_yaml_ng::from_str(&kotoba_operator::crdgen::yaml(kotoba_operator::crdgen::Kind::Cluster).unwrap())
            .unwrap();
    let status = &crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["status"];
    assert_eq!(status["default"], json!({ "observedGeneration": -1 }));
}

#[tokio::test]
async fn the_operators_probes_answer_both_families() {
    if TcpListener::bind("[::1]:0").await.is_err() {
        kotoba_testing::unsupported("this machine has no IPv6");
        return;
    }
    let listener = kotoba_operator::http::listen(([0, 0, 0, 0], 0).into()).await.unwrap();
    let port = listener.local_addr().unwrap().port();
    for host in ["127.0.0.1", "::1"] {
        TcpStream::connect((host, port)).await.unwrap();
    }
}
