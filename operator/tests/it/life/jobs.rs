//! Jobs are placed like the members, pause with them, and report their failures at once.

use kotoba_proto::v1::FollowStatus;
use kotoba_proto::v1::restore_status::State;
use serde_json::{Value, json};

use super::{assert_condition, assert_stalled, settle};
use crate::backups::{SCHEDULES, passes, resource, scheduled};
use crate::jobs::Pod;
use crate::recovery::{JOB, restore_is, spec, waits_for};
use crate::world::World;

const ARCHIVER: &str = "nightly-archive";

async fn archiving(mut cluster: Value) -> World {
    cluster["changes"] = json!({});
    let mut world = scheduled(cluster).await;
    world.database.state().archived_ms = Some(k8s_openapi::jiff::Timestamp::now().as_millisecond() as u64);
    settle(&mut world).await;
    edit_schedule(&world, "continuous", json!(true)).await;
    world.finish_immediate_backup().await;
    world
}

async fn edit_schedule(world: &World, field: &str, value: Value) {
    world
        .api
        .store()
        .edit(SCHEDULES, "nightly", |schedule| schedule["spec"][field] = value);
    passes(world).await;
    passes(world).await;
}

fn pod_of(world: &World, job: &str) -> Value {
    world.object("jobs", job)["spec"]["template"].clone()
}

fn edit_containers(world: &World, job: &str, change: impl FnOnce(&mut Vec<Value>)) {
    world.api.store().edit("pods", &format!("{job}-pod"), |pod| {
        change(pod["status"]["containerStatuses"].as_array_mut().unwrap())
    });
}

/// Does what the kubelet does with a container that has failed.
fn restart_archiver(world: &World, restarts: u32, state: Value) {
    world.run_job(ARCHIVER, Pod::Exits("403 InvalidAccessKeyId"));
    edit_containers(world, ARCHIVER, |containers| {
        containers[0]["lastState"] = std::mem::replace(&mut containers[0]["state"], state);
        containers[0]["restartCount"] = json!(restarts);
    });
}

#[tokio::test]
async fn a_failing_archiver_is_reported_until_it_has_run_for_a_while() {
    let world = archiving(json!({})).await;
    let failing = async || {
        assert_condition(
            &passes(&world).await,
            "Archiving False Failing",
            &["InvalidAccessKeyId", "Secret"],
        )
    };
    let now = k8s_openapi::jiff::Timestamp::now().to_string();
    restart_archiver(&world, 1, json!({ "running": { "startedAt": now } }));
    failing().await;
    assert_eq!(pod_of(&world, ARCHIVER)["spec"]["restartPolicy"], "OnFailure");

    restart_archiver(&world, 3, json!({ "waiting": { "reason": "CrashLoopBackOff" } }));
    for _ in 0..3 {
        failing().await;
    }
    assert_eq!(world.api.deleted(), ["jobs nightly-archive"]);
    restart_archiver(&world, 1, json!({ "running": { "startedAt": "2020-01-01T00:00:00Z" } }));
    assert_condition(&passes(&world).await, "Archiving True Archiving", &[]);
}

#[tokio::test]
async fn an_evicted_archiver_is_no_failure_unless_its_next_pod_is_refused() {
    let world = archiving(json!({})).await;
    let pod = format!("{ARCHIVER}-pod");
    let archives = async || assert_condition(&passes(&world).await, "Archiving True Archiving", &[]);
    world.run_job(ARCHIVER, Pod::Exits("stopped by a signal"));
    world.api.store().edit("jobs", ARCHIVER, |job| {
        job["metadata"]["creationTimestamp"] = json!("2020-01-01T00:00:00Z")
    });
    world.api.store().edit("pods", &pod, |pod| {
        pod["status"]["phase"] = json!("Failed");
        pod["status"]["conditions"] = json!([{ "type": "DisruptionTarget", "status": "True" }]);
    });
    archives().await;
    world.api.store().delete("pods", &pod);
    world
        .api
        .store()
        .edit("jobs", ARCHIVER, |job| job["status"] = json!({ "failed": 1 }));
    archives().await;

    world.exceed_quota("jobs", ARCHIVER, "FailedCreate");
    assert_condition(&passes(&world).await, "Archiving False Failing", &["exceeded quota"]);
    world.run_job(ARCHIVER, Pod::LacksItsSecret);
    let now = k8s_openapi::jiff::Timestamp::now().to_string();
    edit_containers(&world, ARCHIVER, |containers| {
        containers[0]["state"] = json!({ "running": { "startedAt": now } })
    });
    archives().await;
}

#[tokio::test]
async fn an_archive_that_begins_anew_or_has_lost_changes_gets_a_new_backup() {
    let world = archiving(json!({})).await;
    let gets_backup = async || {
        assert_condition(&passes(&world).await, "Archiving False AwaitingBackup", &[]);
        world.finish_immediate_backup().await;
        assert_condition(&passes(&world).await, "Archiving True Archiving", &[]);
        assert!(world.immediate_backups().is_empty());
    };
    edit_schedule(&world, "continuous", json!(false)).await;
    edit_schedule(&world, "continuous", json!(true)).await;
    gets_backup().await;

    let now_ms = k8s_openapi::jiff::Timestamp::now().as_millisecond() as u64;
    for archived_ms in [now_ms - 2 * 86_400_000, now_ms] {
        assert!(world.immediate_backups().is_empty());
        world.database.state().archived_ms = Some(archived_ms);
        passes(&world).await;
    }
    gets_backup().await;
}

#[tokio::test]
async fn jobs_inherit_the_placement_of_the_members_unless_they_have_their_own() {
    let term = json!({ "matchExpressions": [{ "key": "kubernetes.io/arch", "operator": "In", "values": ["arm64"] }] });
    let nodes = json!({ "requiredDuringSchedulingIgnoredDuringExecution": { "nodeSelectorTerms": [term] } });
    let inherited = json!({
        "affinity": { "nodeAffinity": nodes },
        "priorityClassName": "high",
        "dnsPolicy": "None",
        "dnsConfig": { "nameservers": ["192.0.2.1"] },
    });
    let mut members = inherited.clone();
    members["affinity"]["podAntiAffinity"] = json!({});
    let world = archiving(json!({ "podTemplate": { "spec": members } })).await;
    for (field, value) in inherited.as_object().unwrap() {
        assert_eq!(pod_of(&world, ARCHIVER)["spec"][field], *value);
    }
    edit_schedule(&world, "job", json!({ "metadata": { "labels": { "team": "a" } } })).await;
    assert_eq!(pod_of(&world, ARCHIVER)["metadata"]["labels"]["team"], "a");
    edit_schedule(
        &world,
        "job",
        json!({ "nodeSelector": { "pool": "batch" }, "priorityClassName": "low" }),
    )
    .await;
    let pod = &pod_of(&world, ARCHIVER)["spec"];
    assert_eq!(
        [&pod["nodeSelector"]["pool"], &pod["priorityClassName"]],
        ["batch", "low"]
    );
}

/// The digest is the one that the operator of 8aa8fc0d gives this job.
#[tokio::test]
async fn the_archiver_of_an_earlier_operator_keeps_running() {
    let world = archiving(json!({ "podTemplate": { "spec": { "priorityClassName": "high" } } })).await;
    world.api.store().edit("jobs", ARCHIVER, |job| {
        job["metadata"]["annotations"] = json!({ "kotoba.dev/pod-digest": "c46dfd9ead" })
    });
    passes(&world).await;
    assert_eq!(world.api.deleted(), [""; 0]);
}

#[tokio::test]
async fn a_backup_ends_with_its_own_container_although_a_sidecar_runs() {
    let world = scheduled(json!({})).await;
    world.begin_job("nightly-backup", "0");
    world.run_job("0", Pod::Fails("an old failure"));
    for (end, condition) in [
        (Pod::Succeeds(0), "BackupFresh True Fresh"),
        (Pod::Exits("no room"), "BackupFresh True Failing"),
    ] {
        world.begin_job("nightly-backup", "1");
        world.run_job("1", end);
        world.api.store().edit("jobs", "1", |job| job["status"] = json!({}));
        edit_containers(&world, "1", |containers| {
            containers[0]["state"]["terminated"]["finishedAt"] = json!("2020-01-01T00:00:00Z");
            containers.push(json!({ "name": "istio-proxy", "state": { "running": {} } }));
        });
        for _ in 0..2 {
            assert_condition(&passes(&world).await, condition, &[]);
        }
        assert!(world.object("jobs", "1").is_null());
    }
}

#[tokio::test]
async fn a_failed_backup_is_stalled_and_shows_in_its_cluster() {
    let world = scheduled(json!({})).await;
    world.put("kotobabackups", resource("KotobaBackup", "once", json!({})));
    passes(&world).await;
    world.run_job("once-backup", Pod::Fails("no such bucket"));
    assert_condition(
        &passes(&world).await,
        "BackupFresh False Failing",
        &["once", "no such bucket"],
    );
    for _ in 0..2 {
        let status = serde_json::from_value(world.object("kotobabackups", "once")["status"].clone()).unwrap();
        assert_condition(&status, "Ready False Failed", &[]);
        assert_stalled(&status, &["no such bucket"]);
        // An earlier operator wrote only the first two conditions.
        world.api.store().edit("kotobabackups", "once", |backup| {
            backup["status"]["conditions"].as_array_mut().unwrap().truncate(2)
        });
        passes(&world).await;
    }
}

#[tokio::test]
async fn backups_and_the_archive_pause_with_their_cluster() {
    let mut world = archiving(json!({})).await;
    for is_suspended in [true, false] {
        world.edit_spec(|spec| spec["suspend"] = json!(is_suspended));
        settle(&mut world).await;
        passes(&world).await;
        assert_eq!(
            world.object("cronjobs", "nightly-backup")["spec"]["suspend"],
            is_suspended
        );
        assert_eq!(world.object("jobs", ARCHIVER).is_null(), is_suspended);
    }
}

#[tokio::test]
async fn a_recovery_opens_closed_data_only_if_the_spec_has_chosen_its_access() {
    for access in [Value::Null, json!({ "anonymous": "Admin" })] {
        let mut spec = spec();
        spec["access"] = access.clone();
        let mut world = World::new(spec);
        settle(&mut world).await;
        let variables = pod_of(&world, JOB)["spec"]["containers"][0]["env"]
            .as_array()
            .unwrap()
            .clone();
        assert_eq!(
            variables
                .iter()
                .any(|variable| variable["name"] == "KOTOBA_REFUSE_OPENING"),
            access.is_null()
        );
    }
}

#[tokio::test]
async fn a_follower_that_can_never_catch_up_is_stalled() {
    let mut spec = spec();
    spec["follow"] = json!({ "source": "a:7700" });
    let mut world = World::new(spec);
    waits_for(&mut world, "Restoring", "").await;
    restore_is(&world, State::Done, 4);
    world.database.state().follow = Some(FollowStatus {
        timestamp: 7,
        ..FollowStatus::default()
    });
    settle(&mut world).await;
    world.run_job(
        "g-follow",
        Pod::Fails("the changes after this position are not kept, because a disk was full"),
    );
    let status = settle(&mut world).await;
    assert_stalled(&status, &["never catch up", "newer backup"]);
    assert_condition(&status, "Ready False ChangesGone", &[]);
    assert_condition(&status, "Writable False Following", &[]);
}

#[tokio::test]
async fn each_cloud_gets_its_endpoint_in_its_own_variable() {
    let world = archiving(json!({})).await;
    let endpoint = "https://store.test";
    for (url, account, expected) in [
        (
            "gs://b",
            None,
            json!([{ "name": "GOOGLE_BASE_URL", "value": endpoint }]),
        ),
        (
            "az://b",
            Some("a"),
            json!([{ "name": "AZURE_STORAGE_ENDPOINT", "value": endpoint }, { "name": "AZURE_STORAGE_ACCOUNT_NAME", "value": "a" }]),
        ),
    ] {
        edit_schedule(
            &world,
            "store",
            json!({ "url": url, "endpoint": endpoint, "account": account }),
        )
        .await;
        assert_eq!(pod_of(&world, ARCHIVER)["spec"]["containers"][0]["env"], expected);
    }
}
