//! A cluster that begins with a backup.

use kotoba_operator::crd::ConditionType::{Available, Ready, Stalled};
use kotoba_operator::crd::KotobaClusterStatus;
use kotoba_proto::v1::RestoreStatus;
use kotoba_proto::v1::restore_status::State;
use serde_json::{Value, json};

use crate::jobs::Pod;
use crate::world::{MAX_PASSES, World, is, message, reason};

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
async fn a_recovery_leaves_its_target_to_the_command_and_reports_a_failure_in_the_archive() {
    let mut world = World::new(spec());
    waits_for(&mut world, "Restoring", "").await;
    let job = world.object("jobs", JOB).to_string();
    assert!(!job.contains("--backup") && !job.contains("--to"), "{job}");
    restore_is(&world, State::Loading, 4);
    world.run_job(JOB, Pod::Fails("a segment of the archive is damaged"));
    waits_for(&mut world, "RestoreFailed", "archive is damaged").await;
}

#[tokio::test]
async fn the_job_of_an_open_cluster_starts_when_the_database_knows_that_it_is_meant_to_be_open() {
    let mut open = spec();
    open["access"] = json!({ "anonymous": "Admin" });
    let mut world = World::new(open);
    world.database.state().secured().founds_open = true;
    for _ in 0..MAX_PASSES {
        world.pass().await.unwrap();
        if !world.object("jobs", JOB).is_null() {
            break;
        }
        world.tick().await;
    }
    assert!(!world.object("jobs", JOB).is_null());
    assert!(world.database.state().secured().status("g-0").is_anonymous_set);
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

async fn restored() -> World {
    let mut world = World::new(spec());
    waits_for(&mut world, "Restoring", "").await;
    restore_is(&world, State::Done, 4);
    world.run_until_ready().await;
    world.pass().await.unwrap();
    world
}

fn is_serving(world: &World) -> bool {
    has_endpoints(world) && world.object("statefulsets", "g")["spec"]["replicas"] == 3
}

/// Loses the status, then the resource, and then the resource with its pods.
pub async fn assert_is_adopted(world: &mut World, spec: Value) {
    let serves_until_ready = async |world: &mut World| {
        for _ in 0..8 {
            world.pass().await.unwrap();
            assert!(is_serving(world), "{:#?}", world.status());
            world.tick().await;
        }
        assert!(is(&world.status(), Ready), "{:#?}", world.status());
    };
    world.run_until_ready().await;
    world.pass().await.unwrap();
    let forget = |cluster: &mut Value| cluster["status"] = Value::Null;
    world.api.store().edit("kotobaclusters", "g", forget);
    serves_until_ready(world).await;
    world.orphan_cluster();
    world.put_cluster(spec.clone());
    serves_until_ready(world).await;
    world.delete_cluster();
    world.put_cluster(spec);
    serves_until_ready(world).await;
    assert_eq!(world.database.state().foundings, 1);
}

#[tokio::test]
async fn a_restored_cluster_is_adopted_when_its_manifest_is_applied_again() {
    assert_is_adopted(&mut restored().await, spec()).await;
}

#[tokio::test]
async fn pods_that_serve_are_not_stopped_for_another_backup() {
    let mut world = restored().await;
    let mut other = spec();
    other["bootstrap"]["recovery"]["backup"] = json!("another");
    // An edit after the restore must not pass for the origin of the disks.
    world.edit_spec(|spec| *spec = other.clone());
    world.run_until_ready().await;
    world.orphan_cluster();
    world.put_cluster(other);
    let status = waits_for(&mut world, "DisksNotEmpty", "remove spec.bootstrap").await;
    assert!(is(&status, Stalled) && is_serving(&world));
    world.edit_spec(|spec| spec["bootstrap"] = Value::Null);
    world.run_until_ready().await;
}
