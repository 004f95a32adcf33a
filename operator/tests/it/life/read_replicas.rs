//! `spec.readReplicas`: groups are added, repaired and removed, and the rest of the cluster does not notice.

use kotoba_operator::crd::ConditionType::{Degraded, ReadReplicasReady, Ready};
use serde_json::{Value, json};

use super::settle;
use crate::database::Standing;
use crate::world::{World, is, message, reason};

async fn with_tokyo(replicas: u32) -> World {
    let mut world = World::new(json!({ "replicas": 3 }));
    world.run_until_ready().await;
    let members = world.object("statefulsets", "g")["spec"].clone();
    world.edit_spec(|spec| spec["readReplicas"] = json!([{ "name": "tokyo", "region": "jp", "replicas": replicas }]));
    world.run_until(|status| is(status, ReadReplicasReady)).await;
    assert_eq!(world.object("statefulsets", "g")["spec"], members);
    world
}

/// Returns the ids and names of the read replicas that are not removed.
fn current(world: &World) -> Vec<(u64, String)> {
    let state = world.database.state();
    let current = state
        .read_replicas
        .iter()
        .filter(|(_, member)| member.standing != Standing::Removed);
    current.map(|(id, member)| (*id, member.name.clone())).collect()
}

fn selects(selector: &Value, labels: &Value) -> bool {
    selector
        .as_object()
        .unwrap()
        .iter()
        .all(|(key, value)| labels[key] == *value)
}

#[tokio::test]
async fn a_group_joins_in_its_region_and_only_its_own_services_select_it() {
    let world = with_tokyo(2).await;
    assert_eq!(
        message(&world.status(), ReadReplicasReady),
        "2 of 2 read replicas serve"
    );
    let first = world.database.state().read_replicas[&4].clone();
    assert_eq!(
        (first.zone.as_str(), first.peer_address.as_str()),
        ("jp/a", "g-read-tokyo-0.g-read.graphs.svc:7600")
    );
    let labels = &world.object("statefulsets", "g-read-tokyo")["spec"]["template"]["metadata"]["labels"];
    for (service, is_selected) in [
        ("g", false),
        ("g-peers", false),
        ("g-read", true),
        ("g-read-tokyo", true),
    ] {
        assert_eq!(
            selects(&world.object("services", service)["spec"]["selector"], labels),
            is_selected,
            "{service}"
        );
    }
    assert!(!selects(
        &world.object("poddisruptionbudgets", "g")["spec"]["selector"]["matchLabels"],
        labels
    ));
    for policy in ["g", "g-read"] {
        let peer_rule = &world.object("networkpolicies", policy)["spec"]["ingress"][0];
        assert!(selects(&peer_rule["from"][1]["podSelector"]["matchLabels"], labels));
    }
}

#[tokio::test]
async fn read_replicas_that_are_no_longer_wanted_are_removed_with_all_their_objects() {
    let mut world = with_tokyo(2).await;
    world.edit_spec(|spec| spec["readReplicas"][0]["replicas"] = json!(1));
    settle(&mut world).await;
    assert_eq!(current(&world), [(4, "g-read-tokyo-0".to_owned())]);
    world.edit_spec(|spec| spec["readReplicas"] = json!([]));
    let status = settle(&mut world).await;
    assert_eq!(
        (current(&world), reason(&status, ReadReplicasReady)),
        (vec![], String::new())
    );
    for plural in [
        "statefulsets",
        "services",
        "networkpolicies",
        "poddisruptionbudgets",
        "pods",
    ] {
        let objects = world.api.store().all(plural);
        assert!(
            !objects
                .iter()
                .any(|object| object["metadata"]["name"].as_str().unwrap().contains("-read")),
            "{plural}"
        );
    }
    assert_eq!(world.database.state().drains, 0);
}

#[tokio::test]
async fn a_read_replica_that_is_down_or_refused_leaves_the_cluster_ready() {
    let mut world = with_tokyo(1).await;
    world.stop_process("g-read-tokyo-0");
    world.pass().await.unwrap();
    let status = world.status();
    assert_eq!(message(&status, ReadReplicasReady), "g-read-tokyo-0 does not answer");
    assert!(is(&status, Ready) && !is(&status, Degraded));

    world.database.state().refuses_joins = true;
    world.edit_spec(|spec| spec["readReplicas"][0]["replicas"] = json!(2));
    let status = settle(&mut world).await;
    assert!(message(&status, ReadReplicasReady).contains("could not take g-read-tokyo-1 in"));
    assert!(is(&status, Ready));
}

#[tokio::test]
async fn a_lost_disk_and_the_disk_of_a_removed_member_are_replaced_without_a_person() {
    let mut world = with_tokyo(1).await;
    world.delete_pod("g-read-tokyo-0");
    world.delete_claim("g-read-tokyo-0");
    settle(&mut world).await;
    assert_eq!(current(&world), [(5, "g-read-tokyo-0".to_owned())]);
    world.database.state().read_replicas.get_mut(&5).unwrap().standing = Standing::Removed;
    assert!(is(&settle(&mut world).await, ReadReplicasReady));
    assert_eq!(current(&world), [(6, "g-read-tokyo-0".to_owned())]);
}

#[tokio::test]
async fn a_suspension_keeps_the_disks_and_a_larger_size_enlarges_them() {
    let mut world = with_tokyo(1).await;
    world.edit_spec(|spec| spec["suspend"] = json!(true));
    settle(&mut world).await;
    assert!(world.object("pods", "g-read-tokyo-0").is_null());
    world.edit_spec(|spec| {
        spec["suspend"] = json!(false);
        spec["readReplicas"][0]["storage"] = json!({ "size": "50Gi" });
    });
    assert!(is(&settle(&mut world).await, ReadReplicasReady));
    assert_eq!(current(&world), [(4, "g-read-tokyo-0".to_owned())]);
    let claim = world.object("persistentvolumeclaims", "data-g-read-tokyo-0");
    assert_eq!(claim["spec"]["resources"]["requests"]["storage"], "50Gi");
}

#[tokio::test]
async fn a_service_of_someone_else_is_not_taken_over() {
    let mut world = World::new(json!({ "replicas": 1, "readReplicas": [{ "name": "a" }] }));
    let other = json!({ "apiVersion": "v1", "kind": "Service", "metadata": { "name": "g-read-a" } });
    world
        .api
        .store()
        .put(("services".into(), "graphs".into(), "g-read-a".into()), other);
    let status = world.run_until_ready().await;
    assert_eq!(reason(&status, ReadReplicasReady), "NameTaken");
    assert!(world.object("services", "g-read-a")["spec"].is_null());
}

#[tokio::test]
async fn a_group_has_a_budget_and_appears_in_the_status() {
    let world = with_tokyo(2).await;
    assert_eq!(
        world.object("poddisruptionbudgets", "g-read-tokyo")["spec"]["maxUnavailable"],
        1
    );
    let status = &world.object("kotobaclusters", "g")["status"];
    assert_eq!(status["readReplicas"][1]["memberId"], 5);
    assert_eq!(
        status["connection"]["readReplicas"][0]["grpc"],
        "g-read-tokyo.graphs.svc:7700"
    );
}

#[tokio::test]
async fn a_group_gets_no_budget_beside_that_of_a_user() {
    let mut world = with_tokyo(2).await;
    let of_group = world.object("poddisruptionbudgets", "g-read-tokyo")["spec"]["selector"].clone();
    for (selector, budgets) in [(of_group, 2), (json!({ "matchLabels": { "app": "shop" } }), 3)] {
        let budget = json!({ "metadata": { "name": "mine", "namespace": "graphs" }, "spec": { "selector": selector } });
        world.put("poddisruptionbudgets", budget);
        settle(&mut world).await;
        assert_eq!(world.api.store().all("poddisruptionbudgets").len(), budgets);
    }
}

#[tokio::test]
async fn a_group_takes_an_image_after_a_voting_member_has_run_it() {
    let mut world = with_tokyo(2).await;
    for (image, held_pods) in [(crate::world::BAD_IMAGE, 2), ("kotoba:2", 0)] {
        world.edit_spec(|spec| spec["image"] = json!(image));
        settle(&mut world).await;
        let set = world.object("statefulsets", "g-read-tokyo");
        assert_eq!(set["spec"]["updateStrategy"]["rollingUpdate"]["partition"], held_pods);
    }
}

#[tokio::test]
async fn a_group_moves_to_another_class_one_pod_at_a_time() {
    let mut world = with_tokyo(2).await;
    let pods = ["g-read-tokyo-0", "g-read-tokyo-1"];
    for class in [crate::world::MISSING_CLASS, "fast"] {
        world.edit_spec(|spec| spec["readReplicas"][0]["storage"] = json!({ "storageClassName": class }));
        for _ in 0..16 {
            world.pass().await.unwrap();
            world.tick().await;
            assert!(pods.iter().any(|pod| world.database.state().is_ready(pod)));
        }
    }
    for pod in pods {
        assert_eq!(
            world.object("persistentvolumeclaims", &format!("data-{pod}"))["spec"]["storageClassName"],
            "fast"
        );
    }
    assert!(is(&world.status(), ReadReplicasReady));
}

/// Kubernetes restarts the read replicas when this template changes, and an upgrade of the operator must restart no pod.
#[tokio::test]
async fn the_pod_template_stays_as_it_is() {
    let world = with_tokyo(1).await;
    let template = &world.object("statefulsets", "g-read-tokyo")["spec"]["template"];
    insta::assert_snapshot!("read_replica_pod", serde_yaml_ng::to_string(template).unwrap());
}
