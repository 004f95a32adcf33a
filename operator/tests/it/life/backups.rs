//! Backups go on, and a recovery stays safe, while the cluster's resource is edited wrongly.

use kotoba_operator::crd::ConditionType::{BackupFresh, Stalled};
use kotoba_operator::crd::KotobaClusterStatus;
use kotoba_proto::v1::FollowStatus;
use kotoba_proto::v1::restore_status::State;
use serde_json::{Value, json};

use super::{assert_condition, settle};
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
    world.finish_immediate_backup().await;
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

fn status_of(world: &World, plural: &str, name: &str) -> KotobaClusterStatus {
    serde_json::from_value(json!({ "conditions": world.object(plural, name)["status"]["conditions"] })).unwrap()
}

async fn edit_schedule(world: &World, change: impl FnOnce(&mut Value)) -> KotobaClusterStatus {
    world.api.store().edit(SCHEDULES, "nightly", change);
    passes(world).await
}

#[tokio::test]
async fn a_new_schedule_takes_one_backup_at_once_and_repeats_a_failed_one_after_an_edit() {
    let world = scheduled(json!({})).await;
    let [failed] = world.immediate_backups().try_into().unwrap();
    world.run_job(&failed, Pod::Fails("no such bucket"));
    for _ in 0..2 {
        assert_condition(&passes(&world).await, "BackupFresh False Failing", &["no such bucket"]);
    }
    assert_eq!(world.immediate_backups().len(), 1);
    edit_schedule(&world, |schedule| {
        schedule["spec"]["store"]["url"] = json!("s3://right")
    })
    .await;
    world.api.store().delete("jobs", &failed);
    world.finish_immediate_backup().await;
    assert_condition(&passes(&world).await, "BackupFresh True Fresh", &[]);
    edit_schedule(&world, |schedule| schedule["spec"]["schedule"] = json!("0 4 * * *")).await;
    assert!(world.immediate_backups().is_empty());
}

#[tokio::test]
async fn after_a_restore_a_schedule_takes_a_backup_unless_suspended_and_names_its_earlier_cluster() {
    let world = scheduled(json!({})).await;
    world.finish_immediate_backup().await;
    assert!(!scheduled_job(&world).to_string().contains("KOTOBA_EARLIER_CLUSTERS"));
    edit_schedule(&world, |schedule| {
        schedule["status"]["lastBackup"]["clusterId"] = json!("lost");
        schedule["spec"]["suspend"] = json!(true);
    })
    .await;
    assert!(world.immediate_backups().is_empty());
    let suspended = status_of(&world, SCHEDULES, "nightly");
    assert_condition(&suspended, "Ready True Suspended", &[]);
    assert!(!is(&suspended, Stalled));

    edit_schedule(&world, |schedule| schedule["spec"]["suspend"] = json!(false)).await;
    world.finish_immediate_backup().await;
    passes(&world).await;
    let variables = scheduled_job(&world)["spec"]["template"]["spec"]["containers"][0]["env"].clone();
    assert_eq!(
        variables[1],
        json!({ "name": "KOTOBA_EARLIER_CLUSTERS", "value": "lost" })
    );
}

#[tokio::test]
async fn a_schedule_or_a_drill_for_a_date_that_does_not_exist_is_stalled() {
    let world = scheduled(json!({})).await;
    world.finish_immediate_backup().await;
    for (field, failing) in [
        ("/spec/schedule", "BackupFresh True Failing"),
        ("/spec/drill/schedule", "Restorable False Failing"),
    ] {
        let set = async |times: &str| {
            edit_schedule(&world, |schedule| *schedule.pointer_mut(field).unwrap() = json!(times)).await
        };
        assert_condition(&set("0 3 30 2 *").await, failing, &["no such date"]);
        let status = status_of(&world, SCHEDULES, "nightly");
        assert_condition(&status, "Ready False NeverRuns", &[&field[1..].replace('/', ".")]);
        assert!(is(&status, Stalled));

        let status = set("0 3 29 2 *").await;
        assert_condition(&status, "BackupFresh True Fresh", &[]);
        assert_condition(&status, "Restorable Unknown Never", &[]);
        assert!(condition(&world, SCHEDULES, "nightly").starts_with("True Scheduled"));
    }
}

#[tokio::test]
async fn a_quota_that_refuses_a_pod_a_claim_or_a_job_is_named() {
    let world = scheduled(json!({})).await;
    world.finish_immediate_backup().await;
    world.put("kotobabackups", resource("KotobaBackup", "once", json!({})));
    passes(&world).await;
    world.exceed_quota("jobs", "once-backup", "FailedCreate");
    passes(&world).await;
    assert!(condition(&world, "kotobabackups", "once").contains("exceeded quota: small"));
    world.run_job("once-backup", Pod::Succeeds(0));

    world.begin_job("nightly-drill", "drill");
    world.run_job("drill", Pod::LacksItsSecret);
    world.api.store().edit("pods", "drill-pod", |pod| {
        let message = "waiting for ephemeral volume controller to create the persistentvolumeclaim";
        pod["status"] = json!({ "conditions": [{ "type": "PodScheduled", "status": "False", "message": message }] });
    });
    world.exceed_quota("pods", "drill-pod", "FailedBinding");
    assert_condition(&passes(&world).await, "Restorable False Failing", &["exceeded quota"]);

    world.exceed_quota("cronjobs", "nightly-backup", "FailedCreate");
    let now = k8s_openapi::jiff::Timestamp::now().to_string();
    for (last_run, expected, words) in [
        ("2020-01-01T03:00:00Z", "Failing", "exceeded quota"),
        (&now, "Fresh", ""),
    ] {
        world.api.store().edit("cronjobs", "nightly-backup", |cron_job| {
            cron_job["status"] = json!({ "lastScheduleTime": last_run })
        });
        assert_condition(&passes(&world).await, &format!("BackupFresh True {expected}"), &[words]);
    }
}

#[tokio::test]
async fn a_backup_that_has_waited_in_vain_begins_when_its_cluster_is_there() {
    let mut world = World::new(json!({}));
    world.put("kotobabackups", resource("KotobaBackup", "once", json!({})));
    passes(&world).await;
    world.api.store().edit("kotobabackups", "once", |backup| {
        let mut conditions = backup["status"]["conditions"].as_array_mut().unwrap().iter_mut();
        conditions.find(|condition| condition["type"] == "Stalled").unwrap()["status"] = json!("True");
    });
    world.run_until_ready().await;
    passes(&world).await;
    assert!(condition(&world, "kotobabackups", "once").starts_with("False Running"));
}

#[tokio::test]
async fn a_recovery_says_that_its_backup_was_partial_although_the_job_reports_after_the_opening() {
    let mut world = World::new(spec());
    waits_for(&mut world, "Restoring", "").await;
    world.exceed_quota("jobs", JOB, "FailedCreate");
    waits_for(&mut world, "Restoring", "exceeded quota").await;
    restore_is(&world, State::Done, 4);
    world.run_until_ready().await;
    world.run_job(JOB, Pod::RestoresPartial("2 partitions are missing"));
    for is_deleted in [false, false, true] {
        if is_deleted {
            world.api.store().delete("jobs", JOB);
        }
        assert_eq!(
            passes(&world).await.recovery.unwrap().message,
            "Done 4; the backup was partial, so data may be missing: 2 partitions are missing"
        );
    }
}

#[tokio::test]
async fn a_source_that_limits_its_clients_admits_the_job_of_a_follower() {
    let mut spec = spec();
    spec["follow"] = json!({ "source": "a:7700" });
    let mut follower = World::new(spec);
    waits_for(&mut follower, "Restoring", "").await;
    restore_is(&follower, State::Done, 4);
    follower.database.state().follow = Some(FollowStatus::default());
    settle(&mut follower).await;
    let mut labels = follower.object("jobs", "g-follow")["spec"]["template"]["metadata"]["labels"].clone();
    labels["kotoba.dev/job-of"] = json!("standby");

    let mut source = World::new(json!({ "networkPolicy": { "clients": [] } }));
    source.run_until_ready().await;
    let rule = source.object("networkpolicies", "g")["spec"]["ingress"][1].clone();
    assert!(rule["from"].as_array().unwrap().iter().any(|peer| {
        let mut wanted = peer["podSelector"]["matchLabels"].as_object().unwrap().iter();
        peer["namespaceSelector"].is_null() && wanted.all(|(label, value)| labels[label] == *value)
    }));
}
