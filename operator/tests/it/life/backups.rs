//! Backups go on, and a recovery stays safe, while the cluster's resource is edited wrongly.

use kotoba_operator::crd::ConditionType::{BackupFresh, Stalled};
use kotoba_proto::v1::restore_status::State;
use serde_json::{Value, json};

use super::settle;
use crate::backups::{SCHEDULES, condition, passes, resource, scheduled};
use crate::jobs::Pod;
use crate::recovery::{JOB, restore_is, spec, waits_for};
use crate::world::{BAD_IMAGE, World, is, message};

fn image_of(job: &Value) -> Value {
    job["spec"]["template"]["spec"]["containers"][0]["image"].clone()
}

fn scheduled_job(world: &World) -> Value {
    world.object("cronjobs", "nightly-backup")["spec"]["jobTemplate"].clone()
}

#[tokio::test]
async fn jobs_use_the_image_that_serves() {
    let mut world = scheduled(json!({})).await;
    world.edit_spec(|spec| spec["image"] = json!(BAD_IMAGE));
    settle(&mut world).await;
    passes(&world).await;
    assert_eq!(image_of(&scheduled_job(&world)), "kotoba:1");
    world.edit_spec(|spec| spec["image"] = json!("kotoba:2"));
    world.run_until_ready().await;
    passes(&world).await;
    assert_eq!(image_of(&scheduled_job(&world)), "kotoba:2");
}

#[tokio::test]
async fn a_stuck_job_with_an_outdated_pod_is_replaced() {
    let mut world = scheduled(json!({})).await;
    world.put("kotobabackups", resource("KotobaBackup", "once", json!({})));
    passes(&world).await;
    world.begin_job("nightly-backup", "1");
    for job in ["1", "once-backup"] {
        world.run_job(job, Pod::LacksItsSecret);
    }
    passes(&world).await;
    assert_eq!(world.api.deleted(), [""; 0]);
    world.edit_spec(|spec| spec["image"] = json!("kotoba:2"));
    world.run_until_ready().await;
    for _ in 0..3 {
        passes(&world).await;
    }
    let jobs = world.api.store().all("jobs");
    assert_eq!(Vec::from_iter(jobs.iter().map(image_of)), ["kotoba:2"; 2]);
}

#[tokio::test]
async fn backups_follow_the_last_valid_spec() {
    let world = scheduled(json!({ "podTemplate": { "spec": { "nodeSelector": { "pool": "graphs" } } } })).await;
    world.annotate("kotoba.dev/replace-member", "the second");
    world.put("kotobabackups", resource("KotobaBackup", "once", json!({})));
    world.api.store().edit(SCHEDULES, "nightly", |schedule| {
        schedule["spec"]["schedule"] = json!("0 4 * * *")
    });
    assert!(is(&passes(&world).await, Stalled));
    assert!(condition(&world, "kotobabackups", "once").starts_with("False Running"));
    assert_eq!(
        world.object("cronjobs", "nightly-backup")["spec"]["schedule"],
        "0 4 * * *"
    );
    let pod = &world.object("jobs", "once-backup")["spec"]["template"]["spec"];
    assert_eq!(pod["nodeSelector"]["pool"], "graphs");
}

#[tokio::test]
async fn an_orphaned_cron_job_is_adopted() {
    let world = scheduled(json!({})).await;
    world.api.store().edit("cronjobs", "nightly-backup", |cron_job| {
        cron_job["metadata"]["ownerReferences"] = json!([])
    });
    passes(&world).await;
    assert!(condition(&world, SCHEDULES, "nightly").starts_with("True Scheduled"));
}

#[tokio::test]
async fn a_recovery_that_must_choose_a_backup_stops_at_once_and_speaks_of_the_resources_fields() {
    let mut world = World::new(spec());
    waits_for(&mut world, "Restoring", "").await;
    let rule = &world.object("jobs", JOB)["spec"]["podFailurePolicy"]["rules"][0];
    assert_eq!(
        [&rule["action"], &rule["onExitCodes"]["values"]],
        [&json!("FailJob"), &json!([2])]
    );
    world.run_job(
        JOB,
        Pod::Fails("name a backup with --backup, or a cluster with --of-cluster"),
    );
    let words =
        "name a backup with spec.bootstrap.recovery.backup, or a cluster with spec.bootstrap.recovery.clusterId";
    assert!(is(&waits_for(&mut world, "RestoreFailed", words).await, Stalled));
}

/// The API server refuses the removal once the status says Loading, but the job may be a moment ahead of the status.
#[tokio::test]
async fn a_recovery_that_is_removed_just_after_it_began_keeps_its_job() {
    let mut world = World::new(spec());
    waits_for(&mut world, "Restoring", "").await;
    restore_is(&world, State::Loading, 1);
    world.edit_spec(|spec| spec["bootstrap"] = Value::Null);
    settle(&mut world).await;
    assert!(!world.object("jobs", JOB).is_null());
    world.api.store().delete("jobs", JOB);
    waits_for(&mut world, "Restoring", "add spec.bootstrap.recovery again").await;
}

#[tokio::test]
async fn a_backup_counts_although_older_ones_could_not_be_deleted() {
    let world = scheduled(json!({})).await;
    world.begin_job("nightly-backup", "1");
    world.run_job("1", Pod::Warns("AccessDenied"));
    let status = passes(&world).await;
    assert!(is(&status, BackupFresh) && message(&status, BackupFresh).contains("AccessDenied"));
}

#[tokio::test]
async fn a_backup_is_stale_by_the_next_time_that_its_schedule_names() {
    for (times, days_old, is_fresh) in [("0 3 */2 * *", 3, false), ("@every 2160h", 80, true)] {
        let world = scheduled(json!({})).await;
        world.api.store().edit(SCHEDULES, "nightly", |schedule| {
            schedule["spec"]["schedule"] = json!(times)
        });
        world.begin_job("nightly-backup", "1");
        world.run_job("1", Pod::Succeeds(24 * days_old));
        assert_eq!(is(&passes(&world).await, BackupFresh), is_fresh, "{times}");
    }
}
