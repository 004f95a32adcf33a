//! What Kubernetes refuses is in the status within a pass, in its words, and everything goes on that does not need it.

use k8s_openapi::jiff::Timestamp;
use kotoba_operator::crd::{ConditionType, KotobaClusterStatus, MemberState};
use serde_json::json;

use crate::convergence::{members, replicas, running};
use crate::operations::waits_for_an_image;
use crate::world::{BAD_IMAGE, World, is, message, reason};

const WORDS: &str = "the label team is missing";

fn ready(status: &KotobaClusterStatus) -> (String, String) {
    (
        reason(status, ConditionType::Ready),
        status.conditions[0].message.clone(),
    )
}

/// A policy refuses all writes of this kind (plural); none: it is lifted.
fn refuse(world: &World, plural: Option<&'static str>) {
    world.api.kubernetes.lock().unwrap().refuses = plural.map(|plural| (plural, WORDS));
}

#[tokio::test]
async fn an_object_that_a_policy_refuses_is_told_in_its_words() {
    for plural in ["statefulsets", "configmaps", "poddisruptionbudgets"] {
        let mut world = World::new(json!({ "replicas": 3 }));
        refuse(&world, Some(plural));
        world.pass().await.unwrap();
        let (reason, message) = ready(&world.status());
        assert!(
            reason == "Refused" && message.contains(WORDS),
            "{plural}: {reason}: {message}"
        );
        assert_eq!(world.status().observed_generation, Some(1));
        assert!(world.events().contains(&"Refused".to_owned()));
        refuse(&world, None);
        world.run_until_ready().await;
    }
}

/// A pod that is stopped for a template that Kubernetes does not take would come back as it was.
#[tokio::test]
async fn no_pod_is_stopped_while_its_template_is_refused() {
    let mut world = running(3).await;
    refuse(&world, Some("statefulsets"));
    world.annotate("kotoba.dev/restart", "now");
    world.scale(4);
    for _ in 0..3 {
        world.pass().await.unwrap();
        world.tick().await;
    }
    assert_eq!(ready(&world.status()).0, "Refused");
    assert_eq!((world.api.deleted(), replicas(&world)), (Vec::new(), 3));
    refuse(&world, None);
    world.run_until_ready().await;
    assert_eq!(replicas(&world), 4);
}

/// It does nothing for the database, so that nothing is given up.
#[tokio::test]
async fn a_broken_pod_is_made_anew_while_later_templates_are_refused() {
    let mut world = running(3).await;
    world.edit_spec(|spec| spec["image"] = json!(BAD_IMAGE));
    world.run_until(waits_for_an_image).await;
    world.edit_spec(|spec| spec["image"] = json!("kotoba:2"));
    world.pass().await.unwrap();
    refuse(&world, Some("statefulsets"));
    for _ in 0..5 {
        world.tick().await;
        world.pass().await.unwrap();
    }
    assert_eq!(world.images(), ["kotoba:1", "kotoba:1", "kotoba:2"]);
}

#[tokio::test]
async fn a_refused_budget_holds_up_neither_growth_nor_pods_that_are_made_anew() {
    let mut world = running(3).await;
    refuse(&world, Some("poddisruptionbudgets"));
    world.annotate("kotoba.dev/restart", "now");
    world.scale(4);
    let done = |status: &KotobaClusterStatus| {
        let joined = status
            .members
            .iter()
            .filter(|member| member.state == MemberState::Active);
        joined.count() == 4 && is(status, ConditionType::MembersUpToDate)
    };
    let status = world.run_until(done).await;
    assert_eq!(ready(&status).0, "Refused");
    assert_eq!(world.api.deleted(), ["pods g-2", "pods g-1", "pods g-0"]);
}

/// Whether a disk may be deleted later is told by the note on its claim alone.
#[tokio::test]
async fn nobody_joins_while_the_note_on_its_claim_is_refused() {
    let mut world = running(3).await;
    refuse(&world, Some("persistentvolumeclaims"));
    world.scale(4);
    for _ in 0..5 {
        world.pass().await.unwrap();
        world.tick().await;
    }
    assert_eq!(
        (ready(&world.status()).0.as_str(), members(&world).len()),
        ("Refused", 3)
    );
    refuse(&world, None);
    world.run_until_ready().await;
    assert_eq!(members(&world), [1, 2, 3, 4]);
}

#[tokio::test]
async fn a_pod_that_a_quota_refuses_is_told_in_its_words() {
    let world = running(3).await;
    world.scale(4);
    world.pass().await.unwrap();
    let set = world.api.store().get("statefulsets", "g").unwrap()["metadata"]["uid"].clone();
    let told = |pod: &str, minutes_ago: i64, why: &str| {
        let at = Timestamp::from_second(Timestamp::now().as_second() - 60 * minutes_ago).unwrap();
        json!({
            "metadata": { "name": format!("g.{minutes_ago}") },
            "involvedObject": { "kind": "StatefulSet", "name": "g", "uid": set },
            "reason": "FailedCreate",
            "message": format!("create Pod {pod} in StatefulSet g failed error: {why}"),
            "lastTimestamp": at.to_string(),
        })
    };
    let tell = |pod, minutes_ago, why| {
        let key = ("events".into(), "graphs".into(), format!("g.{minutes_ago}"));
        world.api.store().put(key, told(pod, minutes_ago, why));
    };
    tell("g-3", 90, "exceeded quota: long ago");
    tell("g-3", 4, "exceeded quota: pods");
    tell("g-33", 3, "exceeded quota: of another pod");
    world.pass().await.unwrap();
    let (reason, message) = ready(&world.status());
    assert_eq!(reason, "Refused");
    assert_eq!(message, "refused by Kubernetes: Pod g-3: exceeded quota: pods");
    tell("g-3", 1, "pvc data-g-3 is being deleted");
    world.pass().await.unwrap();
    assert_ne!(ready(&world.status()).0, "Refused");
}

fn refuse_pods(world: &World, words: Option<&'static str>) {
    world.api.kubernetes.lock().unwrap().refuses = words.map(|words| ("pods", words));
}

async fn live(world: &mut World) -> KotobaClusterStatus {
    for _ in 0..4 {
        world.pass().await.unwrap();
        world.tick().await;
    }
    world.pass().await.unwrap();
    world.status()
}

/// No pod was stopped, and the status says why.
async fn assert_held(world: &mut World, expected: &str, words: &str) {
    let status = live(world).await;
    let told = message(&status, ConditionType::Stalled);
    assert_eq!(reason(&status, ConditionType::Stalled), expected, "{told}");
    assert!(told.contains(words) && is(&status, ConditionType::Available), "{told}");
    assert_eq!(world.api.deleted(), Vec::<String>::new());
}

#[tokio::test]
async fn a_limit_range_keeps_the_only_member_running() {
    let mut world = running(1).await;
    let set = world.object("statefulsets", "g");
    refuse_pods(&world, Some("maximum memory usage per Container is 2Gi"));
    world.edit_spec(|spec| spec["resources"] = json!({ "limits": { "memory": "4Gi" } }));
    assert_held(&mut world, "Refused", "maximum memory").await;
    assert_eq!(world.object("statefulsets", "g"), set);
}

#[tokio::test]
async fn a_policy_that_appears_after_the_stateful_set_was_updated_stops_a_restart() {
    let mut world = running(3).await;
    world.annotate("kotoba.dev/restart", "now");
    world.pass().await.unwrap();
    refuse_pods(&world, Some(WORDS));
    assert_held(&mut world, "Refused", WORDS).await;
    refuse_pods(&world, None);
    world.run_until_ready().await;
    assert_eq!(world.api.deleted().len(), 3);
}

#[tokio::test]
async fn a_full_quota_stops_a_roll_only_if_the_successor_needs_more_than_is_freed() {
    let mut world = running(3).await;
    let too_much =
        "exceeded quota: team, requested: requests.memory=4Gi, used: requests.memory=6Gi, limited: requests.memory=7Gi";
    refuse_pods(&world, Some(too_much));
    world.edit_spec(|spec| spec["resources"] = json!({ "requests": { "memory": "4Gi" } }));
    assert_held(&mut world, "Refused", "stopping g-2 would not free enough").await;
    let as_much =
        "exceeded quota: team, requested: requests.memory=2Gi, used: requests.memory=6Gi, limited: requests.memory=7Gi";
    refuse_pods(&world, Some(as_much));
    world.edit_spec(|spec| spec["resources"] = json!({}));
    world.annotate("kotoba.dev/restart", "now");
    live(&mut world).await;
    world.run_until_ready().await;
    assert_eq!(world.api.deleted().len(), 3);
}

#[tokio::test]
async fn a_member_whose_volume_is_on_a_cordoned_node_is_not_restarted() {
    for has_local_volumes in [true, false] {
        let mut world = World::new(json!({ "replicas": 1 }));
        world.has_local_volumes = has_local_volumes;
        world.run_until_ready().await;
        let cordon = |world: &World, is_cordoned: bool| {
            let mut store = world.api.store();
            store.edit("nodes", "node-0", |node| {
                node["spec"]["unschedulable"] = json!(is_cordoned)
            });
        };
        cordon(&world, true);
        world.annotate("kotoba.dev/restart", "now");
        if has_local_volumes {
            assert_held(&mut world, "Refused", "node-0").await;
            cordon(&world, false);
        }
        live(&mut world).await;
        assert_eq!(world.api.deleted(), ["pods g-0"]);
    }
}

#[tokio::test]
async fn read_replicas_are_held_while_their_next_pod_is_refused() {
    let mut world = World::new(json!({ "replicas": 3, "readReplicas": [{ "name": "a", "replicas": 2 }] }));
    world
        .run_until(|status| is(status, ConditionType::ReadReplicasReady))
        .await;
    let held = |world: &World| {
        let set = world.object("statefulsets", "g-read-a");
        set["spec"]["updateStrategy"]["rollingUpdate"]["partition"].clone()
    };
    live(&mut world).await;
    world.api.kubernetes.lock().unwrap().dry_runs.clear();
    live(&mut world).await;
    assert!(
        world.api.kubernetes.lock().unwrap().dry_runs.is_empty(),
        "asked at rest"
    );
    refuse_pods(&world, Some(WORDS));
    world.edit_spec(|spec| spec["readReplicas"][0]["resources"] = json!({ "limits": { "memory": "4Gi" } }));
    world.pass().await.unwrap();
    assert_eq!(held(&world), 2);
    world.edit_spec(|spec| spec["readReplicas"][0]["storage"] = json!({ "storageClassName": "fast" }));
    let status = live(&mut world).await;
    assert!(message(&status, ConditionType::ReadReplicasReady).contains(WORDS));
    assert!(!world.api.deleted().iter().any(|object| object.starts_with("pods")));
    refuse_pods(&world, None);
    world.pass().await.unwrap();
    assert_eq!(held(&world), 0);
}

#[tokio::test]
async fn an_image_is_refused_only_when_it_cannot_read_the_format_level() {
    let mut world = crate::security::running(json!({ "replicas": 3 })).await;
    let image =
        |world: &World| world.object("statefulsets", "g")["spec"]["template"]["spec"]["containers"][0]["image"].clone();
    let status = world.status();
    assert_eq!(status.release.as_deref(), Some("1"));
    assert_eq!(status.upgrade.unwrap().rollback.as_deref(), Some("no"));
    world.edit_spec(|spec| spec["image"] = json!("registry.test/kotoba:0.5.0"));
    assert_held(&mut world, "ImageTooOld", "level 5").await;
    assert_eq!(image(&world), "kotoba:1");

    world.database.state().security.as_mut().unwrap().can_go_back = true;
    world.pass().await.unwrap();
    assert_eq!(image(&world), "registry.test/kotoba:0.5.0");
    assert_eq!(
        world.status().upgrade.unwrap().rollback.as_deref(),
        Some("until finished")
    );
}

#[tokio::test]
async fn the_status_has_the_last_words_of_a_member_that_fails_to_start() {
    let end =
        json!({ "terminated": { "exitCode": 1, "reason": "Error", "message": "starting\n\nthe disk has level 5\n" } });
    let waiting = json!({ "waiting": { "reason": "CrashLoopBackOff", "message": "back-off 10s" } });
    for (members, state) in [(1, &waiting), (3, &waiting), (3, &end)] {
        let world = running(members).await;
        world.stop_process("g-0");
        world.api.store().edit("pods", "g-0", |pod| {
            pod["status"]["conditions"] = json!([]);
            pod["status"]["containerStatuses"][0]["state"] = state.clone();
            pod["status"]["containerStatuses"][0]["lastState"] = end.clone();
        });
        world.pass().await.unwrap();
        let told = ready(&world.status()).1;
        assert!(
            told.contains("exit code 1 (Error): starting | the disk has level 5"),
            "{told}"
        );
    }
}

#[tokio::test]
async fn the_loss_of_a_majority_of_disks_leads_to_the_rescue_and_that_of_all_to_a_backup() {
    for (lost, remedy) in [(2, "`kubectl kotoba rescue g`"), (3, "restore a backup")] {
        let mut world = running(3).await;
        for slot in 0..lost {
            world.delete_pod(&format!("g-{slot}"));
            world.delete_claim(&format!("g-{slot}"));
        }
        let status = live(&mut world).await;
        assert_eq!(reason(&status, ConditionType::Stalled), "MajorityLost", "{status:#?}");
        assert!(ready(&status).1.contains(remedy), "{status:#?}");
        assert!(!format!("{status:?}").contains("replace-member"), "{status:#?}");
    }
}
