//! What an autoscaler may do to a cluster, and how much memory the members request and plan with.

use kotoba_operator::crd::ConditionType::Ready;
use serde_json::{Value, json};

use super::{assert_condition, settle, uids, warnings};
use crate::world::{World, is};

fn scale_as(world: &World, manager: &str, replicas: u32) {
    world.scale(replicas);
    let entry = json!({ "manager": manager, "subresource": "scale", "fieldsV1": { "f:spec": { "f:replicas": {} } } });
    world.api.store().edit("kotobaclusters", "g", |cluster| {
        cluster["metadata"]["managedFields"] = json!([entry])
    });
}

fn container(world: &World, set: &str) -> Value {
    world.object("statefulsets", set)["spec"]["template"]["spec"]["containers"][0].clone()
}

#[tokio::test]
async fn an_autoscaler_suspends_and_resumes_a_cluster_but_deletes_no_copy() {
    let mut world = World::new(json!({ "replicas": 3 }));
    world.run_until_ready().await;
    let claims = uids(&world, "persistentvolumeclaims");
    scale_as(&world, "keda", 0);
    let status = settle(&mut world).await;
    assert_condition(&status, "Ready True Suspended", &["spec.replicas"]);
    assert_eq!(status.replicas, 0);

    for manager in ["keda", "kube-controller-manager"] {
        scale_as(&world, manager, 1);
        world.run_until_ready().await;
        let status = settle(&mut world).await;
        assert_condition(&status, "ReplicasFollowed False WouldDeleteCopies", &["minimum to 3"]);
        assert!(is(&status, Ready) && status.replicas == 3 && world.database.state().drains == 0);
    }
    assert_eq!(uids(&world, "persistentvolumeclaims"), claims);

    scale_as(&world, "kubectl", 2);
    assert_eq!(world.run_until_ready().await.replicas, 2);
    assert!(warnings(&world).iter().any(|warning| warning.contains("CopiesLowered")));
}

#[tokio::test]
async fn an_autoscaler_scales_a_group_of_read_replicas_within_its_bounds() {
    let groups = json!([{ "name": "a", "replicas": 1, "maxReplicas": 3 }, { "name": "b", "replicas": 1 }]);
    let mut world = World::new(json!({ "replicas": 3, "readReplicas": groups }));
    world.run_until_ready().await;
    settle(&mut world).await;
    for (group, asked, expected) in [
        ("g-read-a", 2, 2),
        ("g-read-a", 9, 3),
        ("g-read-a", 0, 1),
        ("g-read-b", 2, 1),
    ] {
        world
            .api
            .store()
            .edit("statefulsets", group, |set| set["spec"]["replicas"] = json!(asked));
        world.pass().await.unwrap();
        assert_condition(&settle(&mut world).await, "ReadReplicasReady True Serving", &[]);
        assert_eq!(world.object("statefulsets", group)["spec"]["replicas"], expected);
    }
}

#[tokio::test]
async fn only_a_new_cluster_requests_all_the_memory_that_it_plans_with() {
    let request = |world: &World, set| container(world, set)["resources"]["requests"]["memory"].clone();
    let mut world = World::new(json!({ "replicas": 1 }));
    world.run_until_ready().await;
    assert_eq!(request(&world, "g"), "2048Mi");

    // These are the pods that release 0.4 creates by default.
    let former = json!({ "requests": { "memory": "768Mi" } });
    let mut world = World::new(json!({ "replicas": 1, "resources": former, "readReplicas": [{ "name": "a" }] }));
    world.run_until_ready().await;
    settle(&mut world).await;
    let pods = uids(&world, "pods");
    world.edit_spec(|spec| spec["resources"] = json!({}));
    settle(&mut world).await;
    assert_eq!([request(&world, "g"), request(&world, "g-read-a")], ["768Mi"; 2]);
    assert_eq!(uids(&world, "pods"), pods);

    world.edit_spec(|spec| spec["resources"] = json!({ "requests": { "memory": "16Gi" } }));
    world.run_until_ready().await;
    let planned = json!({ "name": "KOTOBA_MEMORY_MIB", "value": "12288" });
    assert!(container(&world, "g")["env"].as_array().unwrap().contains(&planned));
}
