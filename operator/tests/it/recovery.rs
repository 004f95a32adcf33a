//! A cluster that begins with a backup.

use kotoba_operator::crd::ConditionType::{Available, Ready, Stalled};
use kotoba_operator::crd::KotobaClusterStatus;
use kotoba_proto::v1::RestoreStatus;
use kotoba_proto::v1::restore_status::State;
use serde_json::{Value, json};

use crate::jobs::Pod;
use crate::world::{World, is, message, reason};

pub const JOB: &str = "g-restore";

pub fn spec() -> Value {
    json!({ "replicas": 3, "bootstrap": { "recovery": { "store": { "claimName": "backups" } } } })
}

pub async fn waits_for(world: &mut World, wanted: &str, words: &str) -> KotobaClusterStatus {
    world
        .run_until(|status| reason(status, Ready) == wanted && message(status, Ready).contains(words))
        .await
}

pub fn has_endpoints(world: &World) -> bool {
    world.object("services", "g")["spec"]["selector"] == json!({ "kotoba.dev/cluster": "g" })
}

pub fn restore_is(world: &World, state: State, objects_loaded: u32) {
    world.database.state().restore = Some(RestoreStatus {
        state: state.into(),
        backup_id: "b".into(),
        objects: 4,
        objects_loaded,
        message: format!("{state:?} {objects_loaded}"),
        ..RestoreStatus::default()
    });
}

#[tokio::test]
async fn clients_come_in_only_when_the_database_says_that_its_backup_is_restored() {
    let mut world = World::new(spec());
    world.pass().await.unwrap();
    assert!(!has_endpoints(&world) && world.object("jobs", JOB).is_null());
    waits_for(&mut world, "Restoring", "").await;
    restore_is(&world, State::Loading, 1);
    world.run_job(JOB, Pod::Fails("no such bucket"));
    assert!(is(
        &waits_for(&mut world, "RestoreFailed", "no such bucket").await,
        Stalled
    ));

    let failed = world.object("jobs", JOB)["metadata"]["uid"].clone();
    world.edit_spec(|spec| spec["bootstrap"]["recovery"]["store"]["claimName"] = json!("right"));
    waits_for(&mut world, "Restoring", "Loading 1").await;
    let job = world.object("jobs", JOB);
    assert!(job["metadata"]["uid"] != failed && job.to_string().contains("right"));
    restore_is(&world, State::Indexing, 4);
    world.run_job(JOB, Pod::Succeeds(0));
    assert!(!is(&waits_for(&mut world, "Restoring", "Indexing").await, Available) && !has_endpoints(&world));

    restore_is(&world, State::Done, 4);
    world.run_until_ready().await;
    assert!(has_endpoints(&world));
    world.api.store().delete("jobs", JOB);
    world.database.state().mute = true;
    world.pass().await.unwrap();
    assert!(has_endpoints(&world) && world.object("jobs", JOB).is_null());
}

#[tokio::test]
async fn a_recovery_that_is_taken_out_of_the_spec_takes_its_job_along() {
    let mut world = World::new(spec());
    waits_for(&mut world, "Restoring", "").await;
    world.edit_spec(|spec| spec["bootstrap"] = Value::Null);
    assert_eq!(world.run_until_ready().await.recovery, None);
    assert!(has_endpoints(&world) && world.object("jobs", JOB).is_null());
}

/// A cluster is made again, with a recovery, on the disks that it left; gives the id of their data.
async fn on_used_disks(are_noted: bool) -> (World, Option<String>) {
    let mut world = World::new(json!({ "replicas": 3 }));
    let old = world.run_until_ready().await.cluster_id;
    world.delete_cluster();
    for slot in (0..3).filter(|_| !are_noted) {
        world
            .api
            .store()
            .edit("persistentvolumeclaims", &format!("data-g-{slot}"), |claim| {
                claim["metadata"]["annotations"] = json!({})
            });
    }
    world.put_cluster(spec());
    waits_for(&mut world, "DisksNotEmpty", "data-g-0, data-g-1, data-g-2").await;
    for _ in 0..4 {
        assert_eq!(world.object("statefulsets", "g")["spec"]["replicas"], 0);
        world.tick().await;
        world.pass().await.unwrap();
    }
    assert!(world.api.store().all("pods").is_empty() && world.object("jobs", JOB).is_null());
    assert_eq!(
        (
            world.status().cluster_id,
            world.api.store().all("persistentvolumeclaims").len()
        ),
        (None, 3)
    );
    (world, old)
}

#[tokio::test]
async fn used_disks_are_opened_when_the_recovery_is_removed() {
    for are_noted in [true, false] {
        let (mut world, old) = on_used_disks(are_noted).await;
        world.edit_spec(|spec| spec["bootstrap"] = Value::Null);
        assert_eq!(world.run_until_ready().await.cluster_id, old);
    }
}

#[tokio::test]
async fn the_backup_is_restored_when_the_used_disks_are_deleted() {
    let (mut world, old) = on_used_disks(true).await;
    (0..3).for_each(|slot| world.delete_claim(&format!("g-{slot}")));
    *world.database.state() = Default::default();
    assert_ne!(waits_for(&mut world, "Restoring", "").await.cluster_id, old);
    assert!(!world.object("jobs", JOB).is_null());
}
