//! Volumes that grow by themselves, and edits that would make them too small.

use kotoba_operator::crd::ConditionType::{Ready, Stalled};
use serde_json::{Value, json};

use super::{assert_condition, assert_stalled, settle, uids};
use crate::world::{World, is};

const CLAIMS: &str = "persistentvolumeclaims";
const GIB: u64 = 1 << 30;

fn sizes(world: &World) -> Vec<Value> {
    let claims = world.api.store().all(CLAIMS);
    claims
        .iter()
        .map(|claim| claim["spec"]["resources"]["requests"]["storage"].clone())
        .collect()
}

async fn with_storage(storage: Value) -> World {
    let mut world = World::new(json!({ "replicas": 3, "storage": storage }));
    world.run_until_ready().await;
    world
}

#[tokio::test]
async fn volumes_grow_once_for_each_shortage_and_stop_at_the_limit() {
    let storage = json!({ "size": "10Gi", "maxSize": "20Gi" });
    let mut world = with_storage(storage.clone()).await;
    let pods = uids(&world, "pods");
    world.database.state().data_and_room_bytes = (6 * GIB, 4 * GIB);
    world.let_time_pass(60);
    settle(&mut world).await;
    assert_eq!(sizes(&world), ["10Gi"; 3]);

    world.database.state().data_and_room_bytes = (8 * GIB, 2 * GIB);
    let status = settle(&mut world).await;
    assert_eq!(sizes(&world), ["15360Mi"; 3]);
    assert_eq!(status.storage_size.as_deref(), Some("15360Mi"));

    world.let_time_pass(60);
    assert_condition(
        &settle(&mut world).await,
        "VolumesHealthy False LimitReached",
        &["spec.storage.maxSize"],
    );
    assert_eq!(sizes(&world), ["20Gi"; 3]);

    world.database.state().data_and_room_bytes = (GIB, 19 * GIB);
    world.orphan_cluster();
    world.put_cluster(json!({ "replicas": 3, "storage": storage }));
    assert_condition(&settle(&mut world).await, "VolumesHealthy True Ok", &[]);
    assert!(is(&world.status(), Ready) && uids(&world, "pods") == pods);
}

#[tokio::test]
async fn the_waiting_time_of_a_provider_is_a_wait_and_no_advice_shrinks_a_volume() {
    let mut world = with_storage(json!({ "size": "10Gi", "maxSize": "200Gi" })).await;
    world.database.state().data_and_room_bytes = (8 * GIB, 2 * GIB);
    world.let_time_pass(60);
    settle(&mut world).await;
    let fail = async |message: &str| {
        let error = json!({ "type": "ControllerResizeError", "status": "True", "message": message });
        world.api.store().edit(CLAIMS, "data-g-0", |claim| {
            claim["status"]["conditions"] = json!([error])
        });
        world.pass().await.unwrap();
        world.let_time_pass(6 * 3600);
        world.pass().await.unwrap();
        world.status()
    };
    let status = fail("api error VolumeModificationRateExceeded: Wait at least 6 hours").await;
    assert_condition(&status, "VolumesHealthy False ResizeDeferred", &["data-g-0", "6 hours"]);
    assert!(is(&status, Ready) && !is(&status, Stalled), "{status:#?}");
    assert_stalled(
        &fail("quota exceeded").await,
        &["Lower spec.storage.maxSize to 15360Mi"],
    );
}

#[tokio::test]
async fn a_reverted_size_waits_for_consent_if_the_volumes_would_be_more_than_half_full() {
    let mut world = with_storage(json!({ "size": "10Gi" })).await;
    world.database.state().data_and_room_bytes = (6 * GIB, 14 * GIB);
    world.edit_spec(|spec| spec["storage"]["size"] = json!("20Gi"));
    settle(&mut world).await;
    let claims = uids(&world, CLAIMS);
    world.edit_spec(|spec| spec["storage"]["size"] = json!("10Gi"));
    world.database.state().mute = true;
    settle(&mut world).await;
    world.database.state().mute = false;
    assert_stalled(
        &settle(&mut world).await,
        &["more than half full", "spec.storage.forceShrink"],
    );
    assert_eq!(uids(&world, CLAIMS), claims);

    world.edit_spec(|spec| spec["storage"]["forceShrink"] = json!(true));
    assert_condition(&settle(&mut world).await, "VolumesHealthy False Moving", &[]);
}

#[tokio::test]
async fn removing_the_name_of_the_default_class_moves_no_member() {
    let mut world = with_storage(json!({ "storageClassName": "standard" })).await;
    let metadata =
        json!({ "name": "standard", "annotations": { "storageclass.kubernetes.io/is-default-class": "true" } });
    let class = json!({ "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": metadata });
    world
        .api
        .store()
        .put(("storageclasses".into(), String::new(), "standard".into()), class);
    let claims = uids(&world, CLAIMS);
    world.edit_spec(|spec| spec["storage"] = json!({}));
    assert!(is(&settle(&mut world).await, Ready));
    assert_eq!(uids(&world, CLAIMS), claims);
}

#[tokio::test]
async fn volumes_grow_only_once_while_a_member_waits_for_its_lost_disk() {
    let mut world = with_storage(json!({ "size": "10Gi", "maxSize": "200Gi" })).await;
    world.delete_claim("g-1");
    world.delete_pod("g-1");
    assert_condition(&settle(&mut world).await, "VolumesHealthy False LostVolume", &[]);
    world.let_time_pass(60);
    world.database.state().data_and_room_bytes = (8 * GIB, 2 * GIB);
    settle(&mut world).await;
    assert_eq!(sizes(&world), ["15360Mi"; 3]);
}

#[tokio::test]
async fn a_refused_size_stays_refused_when_the_stateful_set_is_created_again() {
    let mut world = with_storage(json!({ "size": "20Gi" })).await;
    world.database.state().data_and_room_bytes = (6 * GIB, 14 * GIB);
    world.edit_spec(|spec| spec["storage"] = json!({ "size": "10Gi", "storageClassName": "fast" }));
    settle(&mut world).await;
    let template = &world.object("statefulsets", "g")["spec"]["volumeClaimTemplates"][0]["spec"];
    assert_eq!(template["storageClassName"], "fast");
    assert_eq!(template["resources"]["requests"]["storage"], "20Gi");
}
