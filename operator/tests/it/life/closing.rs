//! A cluster without `spec.access` is closed if the operator has founded it. Every other cluster stays as it is.

use kotoba_operator::crd::ConditionType::Ready;
use kotoba_proto::v1;
use serde_json::{Value, json};

use super::{assert_condition, assert_stalled, settle, uids, warnings};
use crate::recovery::{JOB, restore_is, waits_for};
use crate::security::{password_of, put_secret, running, running_open};
use crate::tripwire::When;
use crate::world::{MAX_PASSES, World, is};

const CLAIMS: &str = "persistentvolumeclaims";

/// Returns a new resource whose image stores no policy when it founds the database.
fn with_older_image(spec: Value) -> World {
    let world = World::new(spec);
    world.database.state().secured().founds_open = true;
    world
}

/// Returns the number of members that give a client without a login all rights.
fn open_members(world: &World) -> usize {
    let state = world.database.state();
    let security = state.security.as_ref().unwrap();
    let members = state.disks.iter().filter(|(_, disk)| !disk.cluster_id.is_empty());
    members
        .filter(|(pod, _)| security.status(pod).anonymous() == v1::Role::Admin)
        .count()
}

/// Runs until the cluster is ready, and restarts the operator if it dies. No member may be open at any time.
async fn run_closed(world: &mut World) {
    for _ in 0..MAX_PASSES {
        let passed = world.pass().await;
        assert_eq!(open_members(world), 0);
        if world.api.tripwire.dead() {
            world.restart_operator();
        } else {
            passed.unwrap();
        }
        if is(&world.status(), Ready) {
            return assert_is_closed(world);
        }
        world.tick().await;
    }
    panic!("the cluster is not ready: {:#?}", world.status());
}

#[track_caller]
fn assert_is_closed(world: &World) {
    let status = world.status();
    assert_condition(
        &status,
        "AccessControlled True LoginRequired",
        &["is in the Secret g-admin"],
    );
    assert_eq!(status.security.unwrap().admin_secret.as_deref(), Some("g-admin"));
    assert_eq!(status.connection.unwrap().bolt, "neo4j+s://g.graphs.svc:7687");
    assert_eq!(
        password_of(world, "admin").unwrap(),
        world.secret("g-admin")["password"]
    );
    assert_eq!(world.database.state().secured().policy.anonymous(), v1::Role::None);
}

#[track_caller]
fn assert_is_untouched(world: &World) {
    let status = world.status();
    assert_condition(&status, "AccessControlled False OpenToAll", &["spec.access.anonymous"]);
    assert!(is(&status, Ready) && world.object("secrets", "g-admin").is_null());
    assert_eq!(status.connection.unwrap().bolt, "neo4j://g.graphs.svc:7687");
    assert_eq!(open_members(world), 3);
    let mut state = world.database.state();
    assert!(state.secured().users.is_empty());
    assert_eq!(state.secured().policy, v1::SetPolicyRequest::default());
}

#[tokio::test]
async fn a_new_cluster_is_never_open_whichever_release_founds_it() {
    for founds_open in [false, true] {
        let mut world = World::new(json!({}));
        world.database.state().secured().founds_open = founds_open;
        run_closed(&mut world).await;
        assert!(world.api.deleted().is_empty());
        assert_eq!(warnings(&world), [""; 0]);
    }
}

#[tokio::test]
async fn a_new_cluster_is_closed_although_the_operator_dies_after_any_write() {
    let mut undisturbed = with_older_image(json!({ "replicas": 1 }));
    run_closed(&mut undisturbed).await;
    for write in 0..undisturbed.api.tripwire.writes() {
        let mut world = with_older_image(json!({ "replicas": 1 }));
        world.api.tripwire.arm(write, When::After);
        run_closed(&mut world).await;
    }
}

#[tokio::test]
async fn a_cluster_is_closed_although_its_resource_is_created_again_right_after_the_founding() {
    let mut world = with_older_image(json!({}));
    while world.database.state().foundings == 0 {
        world.tick().await;
        world.pass().await.unwrap();
    }
    world.delete_cluster();
    world.put_cluster(json!({}));
    run_closed(&mut world).await;
    assert_eq!(world.database.state().foundings, 1);
}

#[tokio::test]
async fn closed_volumes_keep_their_password_and_its_secret_still_changes_it() {
    let mut world = running(json!({ "replicas": 1 })).await;
    world.scale(2);
    world.run_until_ready().await;
    let note =
        |claim: &str| world.object(CLAIMS, claim)["metadata"]["annotations"]["kotoba.dev/founded-closed"].clone();
    assert_eq!(note("data-g-1"), json!(world.status().cluster_id));
    let password = password_of(&world, "admin");
    world.delete_cluster();
    world.put_cluster(json!({ "replicas": 2 }));
    run_closed(&mut world).await;
    assert_eq!(password_of(&world, "admin"), password);
    put_secret(&world, "g-admin", &[("password", "another password")]);
    settle(&mut world).await;
    assert_is_closed(&world);
}

#[tokio::test]
async fn pods_that_an_earlier_operator_has_created_are_replaced_before_the_founding() {
    let mut world = with_older_image(json!({}));
    world.pass().await.unwrap();
    world.api.store().edit("statefulsets", "g", |set| {
        let template = &mut set["spec"]["template"];
        let annotations = template["metadata"]["annotations"].as_object_mut().unwrap();
        annotations.remove("kotoba.dev/closed-by-default").unwrap();
        let variables = template["spec"]["containers"][0]["env"].as_array_mut().unwrap();
        variables.retain(|variable| variable["name"] != "KOTOBA_ANONYMOUS_ROLE");
    });
    world.tick().await;
    run_closed(&mut world).await;
    assert_eq!(world.api.deleted(), ["pods g-0", "pods g-1", "pods g-2"]);
}

#[tokio::test]
async fn an_open_cluster_stays_open_and_rolls_until_its_owner_decides() {
    let mut world = running_open(json!({})).await;
    let pods = uids(&world, "pods");
    world.upgrade_operator("kotoba:2");
    settle(&mut world).await;
    assert_is_untouched(&world);
    assert_eq!(uids(&world, "pods"), pods);
    world.edit_spec(|spec| spec["image"] = json!("kotoba:2"));
    world.run_until_ready().await;
    assert_eq!(world.images(), ["kotoba:2"; 3]);
    assert_is_untouched(&world);

    for access in [json!({ "anonymous": "Admin" }), Value::Null] {
        world.edit_spec(|spec| spec["access"] = access);
        let status = world.run_until_ready().await;
        assert_condition(&status, "AccessControlled False OpenOnRequest", &[]);
        assert_eq!(status.connection.unwrap().bolt, "neo4j://g.graphs.svc:7687");
    }
}

#[tokio::test]
async fn open_volumes_stay_open_even_if_their_claims_tell_nothing() {
    for are_noted in [true, false] {
        let mut world = running_open(json!({})).await;
        world.delete_cluster();
        for slot in (0..3).filter(|_| !are_noted) {
            let forget = |claim: &mut Value| claim["metadata"]["annotations"] = json!({});
            world.api.store().edit(CLAIMS, &format!("data-g-{slot}"), forget);
        }
        world.put_cluster(json!({}));
        world.run_until_ready().await;
        assert_is_untouched(&world);
        assert_eq!(world.api.deleted().len(), if are_noted { 0 } else { 3 });
    }
}

#[tokio::test]
async fn a_new_cluster_is_open_on_request() {
    let world = running(json!({ "access": { "anonymous": "Admin" } })).await;
    assert_condition(&world.status(), "AccessControlled False OpenOnRequest", &[]);
    assert_eq!(open_members(&world), 3);
    assert_eq!(world.status().connection.unwrap().bolt, "neo4j://g.graphs.svc:7687");
}

#[tokio::test]
async fn removing_access_changes_no_user_and_no_policy() {
    let mut world = running(json!({})).await;
    let shop = json!({ "name": "shop", "role": "Writer", "passwordSecret": "shop" });
    world.edit_spec(|spec| spec["access"] = json!({ "anonymous": "Reader", "users": [shop] }));
    world.run_until_ready().await;
    let users = world.database.state().secured().users.clone();
    world.edit_spec(|spec| spec["access"] = Value::Null);
    let status = settle(&mut world).await;
    assert_condition(&status, "AccessControlled True OpenToRead", &[]);
    assert!(is(&status, Ready) && world.api.deleted().is_empty());
    assert_eq!(world.database.state().secured().users, users);
}

#[tokio::test]
async fn a_new_cluster_that_gets_no_certificates_is_stalled_and_not_open() {
    let mut world = with_older_image(json!({}));
    put_secret(&world, "g-certificates", &[("mine", "text")]);
    world.database.state().secured().can_go_back = true;
    assert_stalled(&settle(&mut world).await, &["g-certificates"]);
    world.delete_pod("g-0");
    settle(&mut world).await;
    assert_eq!(open_members(&world), 0);
}

#[tokio::test]
async fn a_restore_and_a_follower_are_closed() {
    for follow in [Value::Null, json!({ "source": "a:7700" })] {
        let mut spec = crate::recovery::spec();
        spec["follow"] = follow;
        let mut world = with_older_image(spec);
        waits_for(&mut world, "Restoring", "").await;
        assert!(open_members(&world) == 0 && !world.object("jobs", JOB).is_null());
        restore_is(&world, v1::restore_status::State::Done, 4);
        settle(&mut world).await;
        assert_is_closed(&world);
    }
}
