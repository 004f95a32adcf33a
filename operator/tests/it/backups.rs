//! Backups, schedules and drills: their jobs, and what the conditions and metrics make of those.

use std::collections::BTreeSet;
use std::sync::Arc;

use kotoba_operator::backups::{reconcile_backup, reconcile_schedule};
use kotoba_operator::crd::ConditionType::{BackupFresh, Ready, Restorable};
use kotoba_operator::crd::{ConditionType, KotobaClusterStatus};
use serde_json::{Value, json};

use crate::jobs::Pod;
use crate::rights::Call;
use crate::world::{World, is, message, reason};

pub const SCHEDULES: &str = "kotobabackupschedules";

pub fn resource(kind: &str, name: &str, mut spec: Value) -> Value {
    spec["cluster"] = json!("g");
    spec["store"] = json!({ "url": "s3://backups/$(HOME)", "secret": "keys", "endpoint": "https://s3.example" });
    let created = k8s_openapi::jiff::Timestamp::now()
        .strftime("%Y-%m-%dT%H:%M:%SZ")
        .to_string();
    let metadata = json!({ "name": name, "generation": 1, "creationTimestamp": created });
    json!({ "apiVersion": "kotoba.dev/v1alpha1", "kind": kind, "metadata": metadata, "spec": spec })
}

pub async fn scheduled(cluster: Value) -> World {
    let mut world = World::new(cluster);
    world.run_until_ready().await;
    let spec =
        json!({ "schedule": "0 3 * * *", "keep": { "count": 14, "days": 30 }, "drill": { "schedule": "0 5 * * 0" } });
    let mut schedule = resource("KotobaBackupSchedule", "nightly", spec);
    // The digests of its jobs include the uid, which would otherwise depend on the number of earlier writes.
    schedule["metadata"]["uid"] = json!("uid-nightly");
    world.put(SCHEDULES, schedule);
    passes(&world).await;
    world
}

/// Over each backup, each schedule and the cluster.
pub async fn passes(world: &World) -> KotobaClusterStatus {
    let (backups, schedules) = {
        let store = world.api.store();
        (store.all("kotobabackups"), store.all(SCHEDULES))
    };
    for backup in backups {
        reconcile_backup(Arc::new(serde_json::from_value(backup).unwrap()), world.context.clone())
            .await
            .unwrap();
    }
    for schedule in schedules {
        reconcile_schedule(
            Arc::new(serde_json::from_value(schedule).unwrap()),
            world.context.clone(),
        )
        .await
        .unwrap();
    }
    world.pass().await.unwrap();
    world.status()
}

async fn comes_to(world: &World, type_: ConditionType, truth: bool, expected: &str, words: &str) {
    let status = passes(world).await;
    let (found, said) = (reason(&status, type_), message(&status, type_));
    assert!(
        is(&status, type_) == truth && found == expected && said.contains(words),
        "{found}: {said}"
    );
    assert!(is(&status, Ready), "backups never make a cluster unready");
}

pub fn condition(world: &World, plural: &str, name: &str) -> String {
    let first = &world.object(plural, name)["status"]["conditions"][0];
    Vec::from_iter(["status", "reason", "message"].map(|field| first[field].as_str().unwrap())).join(" ")
}

#[tokio::test]
async fn the_jobs_of_a_schedule_are_placed_as_members_and_are_no_endpoints() {
    let placed =
        json!({ "spec": { "nodeSelector": { "pool": "graphs" }, "imagePullSecrets": [{ "name": "registry" }] } });
    let world = scheduled(json!({ "replicas": 5, "podTemplate": placed })).await;
    let cron_jobs = world.api.store().all("cronjobs");
    let manifest = |cron_job: &Value| {
        let metadata = json!({ "name": cron_job["metadata"]["name"], "namespace": cron_job["metadata"]["namespace"] });
        let object =
            json!({ "apiVersion": "batch/v1", "kind": "CronJob", "metadata": metadata, "spec": cron_job["spec"] });
        serde_yaml_ng::to_string(&object).unwrap()
    };
    let text = Vec::from_iter(cron_jobs.iter().map(manifest)).join("---\n");
    let text = text.replace(
        world.object(SCHEDULES, "nightly")["metadata"]["uid"].as_str().unwrap(),
        "UID",
    );
    assert!(!text.contains("kotoba.dev/cluster") && text.contains("s3://backups/$$(HOME)"));
    insta::assert_snapshot!("cron_jobs", text);
}

#[tokio::test]
async fn freshness_goes_by_the_last_success_and_names_a_failure_beside_it() {
    let mut bare = World::new(json!({}));
    bare.run_until_ready().await;
    comes_to(&bare, BackupFresh, false, "NotConfigured", "").await;
    let world = scheduled(json!({})).await;
    comes_to(&world, BackupFresh, false, "Never", "").await;
    for job in ["1", "2", "3"] {
        world.begin_job("nightly-backup", job);
    }
    world.run_job("1", Pod::Succeeds(27));
    comes_to(&world, BackupFresh, false, "Stale", "of-1").await;
    world.run_job("2", Pod::Succeeds(25));
    comes_to(&world, BackupFresh, true, "Fresh", "of-2").await;
    world.run_job("3", Pod::LacksItsSecret);
    comes_to(&world, BackupFresh, true, "Failing", "secret \"keys\" not found").await;
    world.run_job("3", Pod::Fails("cannot write: the store is full"));
    comes_to(&world, BackupFresh, true, "Failing", "the store is full").await;
    for job in ["1", "2", "3"] {
        world.api.store().delete("jobs", job);
    }
    comes_to(&world, BackupFresh, true, "Failing", "of-2").await;
    world.begin_job("nightly-backup", "4");
    world.run_job("4", Pod::Succeeds(0));
    comes_to(&world, BackupFresh, true, "Fresh", "of-4").await;
    assert!(world.events().contains(&"BackupFailing".to_owned()));
    let metrics = world.context.metrics.encode().unwrap();
    assert!(
        metrics.contains(r#"kotoba_backup_last_bytes{namespace="graphs",name="g"} 4096"#),
        "{metrics}"
    );
}

#[tokio::test]
async fn the_backups_of_an_earlier_cluster_of_the_name_do_not_count() {
    let world = scheduled(json!({})).await;
    world.begin_job("nightly-backup", "1");
    world.run_job("1", Pod::Succeeds(0));
    comes_to(&world, BackupFresh, true, "Fresh", "").await;
    world.api.store().delete("jobs", "1");
    world.api.store().edit(SCHEDULES, "nightly", |schedule| {
        schedule["status"]["lastBackup"]["clusterId"] = json!("earlier")
    });
    comes_to(&world, BackupFresh, false, "Never", "").await;
}

#[tokio::test]
async fn a_job_that_cannot_start_makes_way_when_the_schedule_is_edited() {
    let world = scheduled(json!({})).await;
    world.begin_job("nightly-backup", "1");
    world.run_job("1", Pod::LacksItsSecret);
    passes(&world).await;
    assert!(!world.object("jobs", "1").is_null());
    world.api.store().edit(SCHEDULES, "nightly", |schedule| {
        schedule["spec"]["store"]["secret"] = json!("right")
    });
    passes(&world).await;
    assert!(world.object("jobs", "1").is_null());
}

#[tokio::test]
async fn a_schedule_that_kubernetes_refuses_or_whose_name_is_taken_fails_aloud() {
    let world = scheduled(json!({})).await;
    world.api.kubernetes.lock().unwrap().refuses = Some(("cronjobs", "expected exactly 5 fields"));
    comes_to(&world, BackupFresh, false, "Failing", "expected exactly 5 fields").await;
    world.api.kubernetes.lock().unwrap().refuses = None;
    comes_to(&world, BackupFresh, false, "Never", "").await;
    world.api.store().edit("cronjobs", "nightly-backup", |cron_job| {
        cron_job["metadata"]["ownerReferences"] =
            json!([{ "apiVersion": "v1", "kind": "Other", "name": "o", "uid": "o" }])
    });
    comes_to(&world, BackupFresh, false, "Failing", "belongs to something else").await;
}

async fn drills() -> World {
    let world = scheduled(json!({})).await;
    let is_suspended = || world.object("cronjobs", "nightly-drill")["spec"]["suspend"] == true;
    assert!(is_suspended(), "there is no backup to restore");
    world.begin_job("nightly-backup", "1");
    world.run_job("1", Pod::Succeeds(0));
    comes_to(&world, Restorable, false, "Never", "").await;
    assert!(!is_suspended());
    world.begin_job("nightly-drill", "2");
    world.run_job("2", Pod::Succeeds(0));
    comes_to(&world, Restorable, true, "Restored", "restored in 2 s").await;
    assert!(world.object("jobs", "2").is_null(), "its volume stays");
    comes_to(&world, Restorable, true, "Restored", "").await;
    world.begin_job("nightly-drill", "3");
    world.run_job("3", Pod::Fails("0003.kb is damaged"));
    comes_to(&world, Restorable, false, "Failing", "is damaged").await;
    comes_to(&world, Restorable, false, "Failing", "is damaged").await;
    world
        .api
        .store()
        .edit(SCHEDULES, "nightly", |schedule| schedule["spec"]["drill"] = Value::Null);
    comes_to(&world, Restorable, false, "NotConfigured", "").await;
    assert!(world.object("cronjobs", "nightly-drill").is_null());
    world
}

#[tokio::test]
async fn a_drill_waits_for_a_backup_and_is_remembered_when_its_job_is_gone() {
    drills().await;
}

async fn single_backups() -> World {
    let mut world = World::new(json!({}));
    for name in ["good", "bad"] {
        world.put("kotobabackups", resource("KotobaBackup", name, json!({})));
    }
    passes(&world).await;
    assert!(condition(&world, "kotobabackups", "good").starts_with("False WaitingForCluster"));
    world.run_until_ready().await;
    passes(&world).await;
    world.run_job("good-backup", Pod::Exits("the store is full"));
    world.run_job("bad-backup", Pod::Fails("access denied"));
    comes_to(&world, BackupFresh, false, "Failing", "access denied").await;
    assert_eq!(
        condition(&world, "kotobabackups", "good"),
        "False Failing it is tried again: the store is full"
    );
    assert_eq!(condition(&world, "kotobabackups", "bad"), "False Failed access denied");
    world.run_job("good-backup", Pod::Succeeds(0));
    comes_to(&world, BackupFresh, true, "Fresh", "of-good-backup").await;
    for job in ["good-backup", "bad-backup"] {
        world.api.store().delete("jobs", job);
    }
    passes(&world).await;
    assert_eq!(world.api.store().all("jobs").len(), 0);
    assert_eq!(
        condition(&world, "kotobabackups", "good"),
        "True Verified of-good-backup: 7 nodes, 5 relationships"
    );
    world
}

#[tokio::test]
async fn a_backup_waits_for_its_cluster_and_runs_once() {
    single_backups().await;
}

pub async fn calls_of_backups() -> BTreeSet<Call> {
    &Box::pin(drills()).await.api.calls() | &Box::pin(single_backups()).await.api.calls()
}
