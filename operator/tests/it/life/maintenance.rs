//! Drains of Kubernetes nodes and other routine work never stop the database, and every edit can be taken back.

use serde_json::{Value, json};

use super::{assert_condition, assert_stalled, settle};
use crate::world::World;

async fn ready(spec: Value) -> World {
    let mut world = World::new(spec);
    world.run_until_ready().await;
    world
}

fn budget(world: &World) -> (Value, Value) {
    let spec = &world.object("poddisruptionbudgets", "g")["spec"];
    (spec["minAvailable"].clone(), spec["unhealthyPodEvictionPolicy"].clone())
}

#[tokio::test]
async fn no_member_can_be_evicted_while_a_copy_catches_up() {
    let mut world = ready(json!({ "replicas": 3 })).await;
    world.database.state().has_lagging_copies = true;
    settle(&mut world).await;
    assert_eq!(budget(&world), (json!(3), json!("AlwaysAllow")));
    world.database.state().starting = vec!["g-1".into(), "g-2".into()];
    settle(&mut world).await;
    assert_eq!(budget(&world), (json!(3), json!("IfHealthyBudget")));

    world.database.state().starting.clear();
    world.database.state().has_lagging_copies = false;
    settle(&mut world).await;
    assert_eq!(budget(&world), (json!(2), json!("IfHealthyBudget")));
    let member = &world.object("pods", "g-0")["spec"]["containers"][0];
    assert_eq!(member["readinessProbe"]["httpGet"]["path"], "/readyz?in-sync");
}

#[tokio::test]
async fn a_rolling_restart_waits_if_a_drain_has_just_used_the_budget() {
    let mut world = ready(json!({ "replicas": 3 })).await;
    world.api.kubernetes.lock().unwrap().eviction_error = Some(429);
    world.edit_spec(|spec| spec["image"] = json!("kotoba:2"));
    settle(&mut world).await;
    assert_eq!(world.api.deleted(), [""; 0]);
    // Kubernetes cannot evict a pod that a second budget selects.
    world.api.kubernetes.lock().unwrap().eviction_error = Some(500);
    world.run_until_ready().await;
    assert_eq!(world.images(), ["kotoba:2"; 3]);
}

#[tokio::test]
async fn a_refused_expansion_stalls_at_once_and_can_be_taken_back() {
    let mut world = ready(json!({ "replicas": 3 })).await;
    world.api.kubernetes.lock().unwrap().refuses = Some(("persistentvolumeclaims", "the class cannot resize"));
    world.edit_spec(|spec| spec["storage"] = json!({ "size": "20Gi" }));
    world.pass().await.unwrap();
    assert_stalled(&world.status(), &["the class cannot resize", "spec.storage.size back"]);
    world.edit_spec(|spec| spec["storage"] = json!({ "size": "10Gi" }));
    world.run_until_ready().await;
    assert_eq!(world.api.deleted(), [""; 0]);
}

#[tokio::test]
async fn a_majority_on_one_node_or_in_one_zone_is_reported() {
    let mut world = ready(json!({ "replicas": 3 })).await;
    world
        .api
        .store()
        .edit("pods", "g-1", |pod| pod["spec"]["nodeName"] = json!("node-0"));
    let status = settle(&mut world).await;
    assert_condition(
        &status,
        "QuorumAtRisk True SharedNode",
        &["node-0", "kubectl kotoba move g-1"],
    );
    assert_condition(&status, "SurvivesZoneLoss False SharedZone", &["zone a"]);
    world.delete_pod("g-1");
    let status = settle(&mut world).await;
    assert_condition(&status, "QuorumAtRisk False Safe", &[]);
    assert_condition(&status, "SurvivesZoneLoss True Spread", &[]);
}

#[tokio::test]
async fn a_new_limit_restarts_the_member_because_it_reads_its_limits_once() {
    let requests = json!({ "cpu": "1", "memory": "1Gi" });
    let mut world = ready(json!({ "replicas": 1, "resources": { "requests": requests } })).await;
    world.api.kubernetes.lock().unwrap().resizes_pods = true;
    for (restarts, (name, limit)) in (1..).zip([("memory", "2Gi"), ("memory", "4Gi"), ("cpu", "2")]) {
        world.edit_spec(|spec| spec["resources"]["limits"][name] = json!(limit));
        world.run_until_ready().await;
        assert_eq!(world.api.deleted(), vec!["pods g-0"; restarts]);
    }
}

#[tokio::test]
async fn retained_claims_are_replaced_only_when_their_names_are_needed_again() {
    let mut world = ready(json!({ "replicas": 3 })).await;
    let deleted_claims = |world: &World| {
        let deleted = world.api.deleted().into_iter();
        deleted
            .filter(|object| object.starts_with("persistentvolumeclaims"))
            .count()
    };
    for (replicas, deleted) in [(5, 0), (3, 0), (4, 1), (5, 2)] {
        world.scale(replicas);
        world.run_until_ready().await;
        assert_eq!(deleted_claims(&world), deleted);
    }
}

#[tokio::test]
async fn a_cluster_that_refuses_writes_says_why() {
    let mut world = ready(json!({ "replicas": 3 })).await;
    world.database.state().members.get_mut(&1).unwrap().disk_full = true;
    assert_condition(&settle(&mut world).await, "Writable True Writable", &[]);
    world.database.state().members.get_mut(&2).unwrap().disk_full = true;
    assert_condition(
        &settle(&mut world).await,
        "Writable False DiskFull",
        &["g-1", "spec.storage.size"],
    );
    world.database.state().is_read_only = true;
    assert_condition(&settle(&mut world).await, "Writable False ReadOnly", &["read-only off"]);
}

#[tokio::test]
async fn an_outage_names_its_cause_at_once() {
    let mut world = ready(json!({ "replicas": 1 })).await;
    world.edit_spec(|spec| spec["image"] = json!(crate::world::BAD_IMAGE));
    let words = ["ImagePullBackOff", "kubectl kotoba"];
    assert_condition(&settle(&mut world).await, "Available False WaitingForQuorum", &words);
}

#[tokio::test]
async fn services_declare_their_ports_as_a_mesh_needs_them() {
    let world = ready(json!({ "replicas": 1 })).await;
    for service in ["g", "g-peers"] {
        let ports = world.object("services", service)["spec"]["ports"].clone();
        for number in [7700, 7687] {
            let port = ports.as_array().unwrap().iter().find(|port| port["port"] == number);
            assert_eq!(
                port.map(|port| &port["appProtocol"]),
                Some(&json!("tcp")),
                "{service} {number}"
            );
        }
    }
}

#[tokio::test]
async fn the_external_service_is_recreated_only_when_its_class_is_edited() {
    let expose = json!({ "openToAll": true, "nodePorts": { "bolt": 30687 } });
    let mut world = ready(json!({ "replicas": 1, "expose": expose })).await;
    world.api.store().edit("services", "g-external", |service| {
        service["spec"]["loadBalancerClass"] = json!("by-a-webhook")
    });
    for (class, deletions) in [(Value::Null, 0), (json!("a.test/internal"), 1), (Value::Null, 2)] {
        world.edit_spec(|spec| spec["expose"]["loadBalancerClass"] = class.clone());
        settle(&mut world).await;
        assert_eq!(world.api.deleted().len(), deletions);
        let service = &world.object("services", "g-external")["spec"];
        assert_eq!(service["ports"][1]["nodePort"], 30687);
        assert!(deletions == 0 || service["loadBalancerClass"] == class);
    }
}
