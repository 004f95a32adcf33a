//! The change stream, a follower, and a continuous schedule.

use kotoba_operator::crd::ConditionType::{ChangesRecorded, Following, Ready};
use kotoba_proto::v1::FollowStatus;
use kotoba_proto::v1::restore_status::State;
use serde_json::json;

use crate::backups::{SCHEDULES, passes, resource};
use crate::jobs::Pod;
use crate::recovery::{JOB, restore_is, spec, waits_for};
use crate::world::{World, is, message, reason};

const FOLLOW_JOB: &str = "g-follow";

fn arguments(world: &World, job: &str) -> String {
    world.object("jobs", job)["spec"]["template"]["spec"]["containers"][0]["args"].to_string()
}

async fn following_is(world: &mut World, wanted: &str) -> String {
    let status = world.run_until(|status| reason(status, Following) == wanted).await;
    assert!(is(&status, Ready));
    message(&status, Following).to_owned()
}

#[tokio::test]
async fn the_retention_follows_the_spec_and_stays_without_it() {
    let mut world = World::new(json!({ "replicas": 3, "changes": { "retentionSeconds": 600 } }));
    world.run_until(|status| is(status, ChangesRecorded)).await;
    world.edit_spec(|spec| spec["changes"] = json!(null));
    world.run_until_ready().await;
    assert_eq!(world.database.state().retention_s, 600);
    world.edit_spec(|spec| spec["changes"] = json!({ "retentionSeconds": 0 }));
    world
        .run_until(|status| reason(status, ChangesRecorded) == "Disabled")
        .await;
    assert_eq!(world.database.state().retention_s, 0);
}

#[tokio::test]
async fn a_follower_has_a_job_until_it_is_promoted_and_removing_the_field_promotes_nothing() {
    let (mut spec, follow) = (spec(), json!({ "source": "a:7700", "secret": "source-login" }));
    spec["follow"] = follow.clone();
    let mut world = World::new(spec);
    waits_for(&mut world, "Restoring", "").await;
    assert!(arguments(&world, JOB).contains("--follower") && world.object("jobs", FOLLOW_JOB).is_null());
    restore_is(&world, State::Done, 4);
    world.database.state().follow = Some(FollowStatus {
        source_cluster_id: "a".into(),
        timestamp: 7,
        ..FollowStatus::default()
    });
    world.run_until_ready().await;
    assert!(
        following_is(&mut world, "Lagging")
            .await
            .contains("kubectl logs job/g-follow")
    );
    assert!(arguments(&world, FOLLOW_JOB).contains(r#""follow","run","--source=a:7700""#));
    let job = world.object("jobs", FOLLOW_JOB);
    assert!(job["spec"]["activeDeadlineSeconds"].is_null() && job.to_string().contains("source-login"));

    world.run_job(FOLLOW_JOB, Pod::Fails("wrong password"));
    assert!(following_is(&mut world, "Failing").await.contains("wrong password"));
    world.database.state().follow.as_mut().unwrap().lag_ms = Some(200);
    following_is(&mut world, "Following").await;
    assert_ne!(
        world.object("jobs", FOLLOW_JOB)["metadata"]["uid"],
        job["metadata"]["uid"]
    );

    world.edit_spec(|spec| spec["follow"] = json!(null));
    following_is(&mut world, "NotConfigured").await;
    assert!(world.object("jobs", FOLLOW_JOB).is_null());
    world.edit_spec(|spec| spec["follow"] = follow);
    following_is(&mut world, "Following").await;
    world.edit_spec(|spec| spec["follow"]["promote"] = json!("Failover"));
    following_is(&mut world, "Promoting").await;
    world.pass().await.unwrap();
    assert!(arguments(&world, FOLLOW_JOB).contains(r#""promote","--failover","--yes""#));
    assert!(!world.object("jobs", FOLLOW_JOB).to_string().contains("source-login"));

    world.database.state().follow.as_mut().unwrap().is_promoted = true;
    world.database.state().follow.as_mut().unwrap().building = "the constraint \"mail\" (5 %)".to_owned();
    world.pass().await.unwrap();
    assert!(following_is(&mut world, "Promoting").await.contains("\"mail\" (5 %)"));
    world.database.state().follow.as_mut().unwrap().building.clear();
    assert!(following_is(&mut world, "Promoted").await.contains("up to timestamp 7"));
    assert!(world.object("jobs", FOLLOW_JOB).is_null());
}

#[tokio::test]
async fn a_recovery_to_a_time_reports_a_job_that_fails_after_the_backup_is_loaded() {
    let mut spec = spec();
    spec["bootstrap"]["recovery"]["to"] = json!("2027-01-14T09:30:00Z");
    let mut world = World::new(spec);
    waits_for(&mut world, "Restoring", "").await;
    assert!(arguments(&world, JOB).contains("--to=2027-01-14T09:30:00Z"));
    restore_is(&world, State::Loading, 4);
    world.run_job(JOB, Pod::Fails("it was begun with --to 5"));
    waits_for(&mut world, "RestoreFailed", "spec.bootstrap.recovery.to 5").await;
}

#[tokio::test]
async fn a_continuous_schedule_keeps_an_archiver_and_reports_how_far_it_is() {
    let mut world = World::new(json!({ "replicas": 3, "changes": {} }));
    world.run_until(|status| is(status, ChangesRecorded)).await;
    let schedule = |spec| resource("KotobaBackupSchedule", "nightly", spec);
    world.put(
        SCHEDULES,
        schedule(json!({ "schedule": "0 3 * * *", "continuous": true })),
    );
    let archiving = async |world: &World| {
        passes(world).await;
        passes(world).await;
        let conditions = world.object(SCHEDULES, "nightly")["status"]["conditions"].clone();
        let mut conditions = conditions.as_array().unwrap().iter();
        conditions
            .find(|condition| condition["type"] == "Archiving")
            .map(|condition| condition["reason"].clone())
    };
    assert_eq!(archiving(&world).await.unwrap(), "Starting");
    assert!(arguments(&world, "nightly-archive").starts_with(r#"["backup","archive","--cluster=g."#));
    let now_ms = k8s_openapi::jiff::Timestamp::now().as_millisecond() as u64;
    for (age_ms, expected) in [(3_600_000, "Lagging"), (1_000, "AwaitingBackup")] {
        assert!(
            world.immediate_backups().is_empty(),
            "the archive would not continue it"
        );
        world.database.state().archived_ms = Some(now_ms - age_ms);
        assert_eq!(archiving(&world).await.unwrap(), expected);
    }
    world.finish_immediate_backup().await;
    assert_eq!(archiving(&world).await.unwrap(), "Archiving");
    world.api.store().edit(SCHEDULES, "nightly", |schedule| {
        schedule["spec"]["continuous"] = json!(false)
    });
    assert_eq!(archiving(&world).await, None);
    assert!(world.object("jobs", "nightly-archive").is_null());
}
