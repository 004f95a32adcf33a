//! Mistakes and accidents before and during the founding, and members that start.

use kotoba_operator::crd::ConditionType::{Degraded, Progressing, Ready, Stalled, VolumesHealthy};
use serde_json::{Value, json};

use super::{assert_stalled, settle, uids, warnings};
use crate::world::{World, is, message, reason};

const CLAIMS: &str = "persistentvolumeclaims";

#[tokio::test]
async fn a_founding_that_keeps_failing_is_stalled_and_a_corrected_template_reaches_the_pods() {
    let mut world = World::new(json!({ "podTemplate": { "spec": { "dnsPolicy": "Default" } } }));
    world.database.state().fails_founding = true;
    assert!(!is(&settle(&mut world).await, Stalled));
    let before = uids(&world, "pods");
    world.let_time_pass(90);
    assert_stalled(&settle(&mut world).await, &["dns error", "spec.podTemplate"]);

    world.edit_spec(|spec| spec["podTemplate"] = json!({}));
    settle(&mut world).await;
    assert!(uids(&world, "pods").iter().all(|uid| !before.contains(uid)));
    world.database.state().fails_founding = false;
    world.run_until_ready().await;
}

#[tokio::test]
async fn a_corrected_template_reaches_members_that_answer_but_cannot_find_each_other() {
    let mut world = World::new(json!({}));
    world.run_until_ready().await;
    world.database.state().starting = ["g-0", "g-1", "g-2"].map(String::from).into();
    settle(&mut world).await;
    let before = uids(&world, "pods");
    world.edit_spec(|spec| spec["podTemplate"] = json!({ "spec": { "dnsPolicy": "ClusterFirst" } }));
    settle(&mut world).await;
    assert!(uids(&world, "pods").iter().all(|uid| !before.contains(uid)));
}

#[tokio::test]
async fn a_founding_finishes_whichever_pod_is_recreated_in_the_middle() {
    for pod in ["g-0", "g-1", "g-2"] {
        for is_seen_missing in [false, true] {
            let mut world = World::new(json!({}));
            world.database.state().cuts_founding_short = true;
            world.run_until(|status| status.bootstrap.is_some()).await;
            world.database.state().cuts_founding_short = false;
            world.delete_pod(pod);
            if is_seen_missing {
                world.pass().await.unwrap();
            }
            world.tick().await;
            world.run_until_ready().await;
            assert_eq!(world.database.state().foundings, 1);
        }
    }
}

fn put_claim_without_volume(world: &World, slot: u32, created: &str, mut spec: Value) {
    let name = format!("data-g-{slot}");
    spec["storageClassName"] = json!("fsat");
    let metadata = json!({ "name": name, "labels": { "kotoba.dev/cluster": "g" }, "creationTimestamp": created });
    let disk = json!({ "id": name, "cluster_id": "", "member_id": 0 });
    spec["resources"] = json!({ "requests": { "storage": "10Gi" } });
    let claim = json!({ "metadata": metadata, "spec": spec, "status": { "phase": "Pending" }, "disk": disk });
    world.put(CLAIMS, claim);
    let event = json!({
        "metadata": { "name": format!("{name}.1") },
        "involvedObject": { "uid": world.object(CLAIMS, &name)["metadata"]["uid"] },
        "reason": "ProvisioningFailed",
        "message": "storageclass.storage.k8s.io \"fsat\" not found",
    });
    world.put("events", event);
}

#[tokio::test]
async fn a_storage_class_that_does_not_exist_is_named() {
    let world = World::new(json!({ "replicas": 1, "storage": { "storageClassName": "fsat" } }));
    world.pass().await.unwrap();
    put_claim_without_volume(&world, 0, "2026-01-01T00:00:01Z", json!({}));
    world.pass().await.unwrap();
    let status = world.status();
    assert_stalled(&status, &["\"fsat\"", "spec.storage.storageClassName"]);
    assert!(message(&status, VolumesHealthy).contains("\"fsat\"") && world.api.deleted().is_empty());
}

#[tokio::test]
async fn claims_of_an_earlier_cluster_that_never_had_a_volume_are_replaced() {
    for storage in [json!({ "storageClassName": "fast" }), json!({})] {
        let world = World::new(json!({ "storage": storage }));
        let from_snapshot = json!({ "dataSource": { "kind": "VolumeSnapshot", "name": "s" } });
        for (slot, spec) in (0..).zip([json!({}), from_snapshot, json!({ "volumeName": "kept" })]) {
            put_claim_without_volume(&world, slot, "2025-01-01T00:00:00Z", spec);
        }
        for _ in 0..4 {
            world.pass().await.unwrap();
        }
        assert_eq!(world.api.deleted(), ["persistentvolumeclaims data-g-0"]);
    }
}

#[tokio::test]
async fn a_memory_limit_that_is_too_low_is_named() {
    let mut world = World::new(json!({ "replicas": 1, "resources": { "limits": { "memory": "8Mi" } } }));
    world.pass().await.unwrap();
    world.tick().await;
    world.stop_process("g-0");
    world.api.store().edit("pods", "g-0", |pod| {
        let container = &mut pod["status"]["containerStatuses"][0];
        container["restartCount"] = json!(3);
        container["state"] = json!({ "waiting": { "reason": "CrashLoopBackOff" } });
        container["lastState"] = json!({ "terminated": { "reason": "OOMKilled", "exitCode": 137 } });
    });
    world.pass().await.unwrap();
    let status = world.status();
    assert_stalled(&status, &["g-0", "OOMKilled", "spec.resources.limits.memory", "8Mi"]);
    assert!(message(&status, Ready).contains("OOMKilled"));
    world.edit_spec(|spec| spec["resources"]["limits"]["memory"] = json!("1Gi"));
    world.run_until_ready().await;
}

#[tokio::test]
async fn members_that_start_for_the_first_time_are_progress_and_raise_no_warning() {
    let mut world = World::new(json!({}));
    for (replicas, slow) in [(3, "g-2"), (5, "g-4")] {
        world.database.state().starting = vec![slow.to_owned()];
        world.scale(replicas);
        for _ in 0..20 {
            world.pass().await.unwrap();
            let status = world.status();
            assert!(!is(&status, Degraded) && !is(&status, Ready), "{status:#?}");
            world.tick().await;
        }
        world.database.state().starting.clear();
        world.run_until_ready().await;
    }
    assert_eq!(warnings(&world), [""; 0]);
    world.database.state().starting = vec!["g-4".to_owned()];
    assert_eq!(reason(&settle(&mut world).await, Degraded), "MembersDown");
}

#[tokio::test]
async fn a_member_that_never_finishes_its_first_start_is_degradation() {
    let mut world = World::new(json!({}));
    world.database.state().starting = vec!["g-2".to_owned()];
    settle(&mut world).await;
    world.let_time_pass(300);
    assert_eq!(reason(&settle(&mut world).await, Degraded), "MembersDown");
}

#[tokio::test]
async fn a_cluster_that_has_not_served_for_a_long_time_is_stalled() {
    let mut world = World::new(json!({}));
    world.run_until_ready().await;
    world.database.state().starting = ["g-0", "g-1", "g-2"].map(String::from).into();
    assert!(!is(&settle(&mut world).await, Stalled));
    world.let_time_pass(900);
    assert_stalled(&settle(&mut world).await, &["kubectl kotoba explain g"]);
}

#[tokio::test]
async fn the_reason_why_a_container_does_not_start_is_named() {
    const CAUSE: &str = "configmap \"variables\" not found";
    for is_founded in [false, true] {
        let mut world = World::new(json!({ "replicas": 1 }));
        world.pass().await.unwrap();
        world.tick().await;
        if is_founded {
            world.run_until_ready().await;
        }
        world.stop_process("g-0");
        world.api.store().edit("pods", "g-0", |pod| {
            let waiting = json!({ "reason": "CreateContainerConfigError", "message": CAUSE });
            pod["status"]["containerStatuses"][0]["state"] = json!({ "waiting": waiting });
            pod["status"]["conditions"] = json!([{ "type": "Ready", "status": "False" }]);
        });
        world.pass().await.unwrap();
        assert!(is_founded || message(&world.status(), Progressing).contains(CAUSE));
        world.let_time_pass(900);
        world.pass().await.unwrap();
        assert_stalled(&world.status(), &["g-0", CAUSE]);
    }
}
