//! Members move to other volumes one at a time, and the number of members with data never falls.

use kotoba_operator::crd::ConditionType::Ready;
use serde_json::{Value, json};

use super::{assert_condition, assert_stalled, settle, uids};
use crate::database::Standing;
use crate::world::{MAX_PASSES, MISSING_CLASS, World, is};

const CLAIMS: &str = "persistentvolumeclaims";

async fn three_members() -> World {
    let mut world = World::new(json!({ "replicas": 3, "storage": {} }));
    world.run_until_ready().await;
    world
}

async fn run_without_losing_copies(world: &mut World, done: impl Fn(&World) -> bool) {
    for _ in 0..3 * MAX_PASSES {
        world.pass().await.unwrap();
        {
            let database = world.database.state();
            let active = database
                .current()
                .filter(|(_, member)| member.standing == Standing::Active);
            assert!(active.count() >= 3 && database.current().count() <= 4);
            assert!(database.replication_factor == 3 && database.drained_at_once <= 1);
        }
        if done(world) {
            return;
        }
        world.tick().await;
    }
    panic!("the move does not end: {:#?}", world.status());
}

async fn finish(world: &mut World) {
    run_without_losing_copies(world, |world| is(&world.status(), Ready)).await;
    assert_eq!(world.status().replicas, 3);
}

fn of_claims(world: &World, pointer: &str) -> [Value; 3] {
    [0, 1, 2].map(|slot| {
        world
            .object(CLAIMS, &format!("data-g-{slot}"))
            .pointer(pointer)
            .cloned()
            .unwrap_or_default()
    })
}

fn member_ids(world: &World) -> Vec<i64> {
    world
        .status()
        .members
        .iter()
        .filter_map(|member| member.member_id)
        .collect()
}

/// Returns those of the first three members whose removal has not begun.
fn founders(world: &World) -> Vec<u64> {
    let database = world.database.state();
    let staying = database
        .current()
        .filter(|(_, member)| !matches!(member.standing, Standing::Draining { then_remove: true, .. }));
    staying.map(|(id, _)| *id).filter(|id| *id <= 3).collect()
}

fn request_move(world: &World, claim: &str) {
    world.api.store().edit(CLAIMS, claim, |claim| {
        claim["metadata"]["annotations"]["kotoba.dev/move"] = json!("requested")
    });
}

#[tokio::test]
async fn another_class_or_a_smaller_size_replaces_every_member() {
    let mut world = three_members().await;
    for (class, size) in [(json!("fast"), "20Gi"), (json!("fast"), "5Gi"), (Value::Null, "5Gi")] {
        let drains = world.database.state().drains;
        world.edit_spec(|spec| spec["storage"] = json!({ "storageClassName": class, "size": size }));
        finish(&mut world).await;
        assert_eq!(
            of_claims(&world, "/spec/storageClassName"),
            [class.as_str().unwrap_or("standard"); 3]
        );
        assert_eq!(of_claims(&world, "/spec/resources/requests/storage"), [size; 3]);
        assert_eq!(world.database.state().drains, drains + 6);
    }
}

#[tokio::test]
async fn one_member_moves_on_request_and_its_place_is_left_to_its_successors() {
    let mut world = three_members().await;
    request_move(&world, "data-g-1");
    let uncounted = |world: &World| {
        let pod = &world.object("statefulsets", "g")["spec"]["template"]["spec"];
        pod["topologySpreadConstraints"][0]["labelSelector"]["matchExpressions"][0]["values"].clone()
    };
    world.pass().await.unwrap();
    assert_eq!(uncounted(&world), json!(["g-1"]));
    run_without_losing_copies(&mut world, |world| world.api.deleted().contains(&"pods g-1".to_owned())).await;
    assert_eq!(uncounted(&world), json!(["g-3"]));
    finish(&mut world).await;
    assert_eq!((member_ids(&world), uncounted(&world)), (vec![1, 5, 3], Value::Null));
}

#[tokio::test]
async fn a_move_can_be_taken_back_in_each_of_its_phases() {
    for passes in (1..22).step_by(3) {
        let mut world = three_members().await;
        world.edit_spec(|spec| spec["storage"] = json!({ "storageClassName": "fast" }));
        for _ in 0..passes {
            world.pass().await.unwrap();
            world.tick().await;
        }
        let unmoved = founders(&world);
        world.edit_spec(|spec| spec["storage"] = json!({}));
        finish(&mut world).await;
        assert_eq!(
            of_claims(&world, "/spec/storageClassName"),
            ["standard"; 3],
            "after {passes} passes"
        );
        assert_eq!(founders(&world), unmoved, "after {passes} passes");
    }
}

#[tokio::test]
async fn a_mistyped_class_touches_no_member_and_can_be_corrected() {
    let mut world = three_members().await;
    world.edit_spec(|spec| spec["storage"]["storageClassName"] = json!(MISSING_CLASS));
    settle(&mut world).await;
    assert_eq!((member_ids(&world), world.database.state().drains), (vec![1, 2, 3], 0));
    world.edit_spec(|spec| spec["storage"]["storageClassName"] = json!("fast"));
    finish(&mut world).await;
    assert_eq!(of_claims(&world, "/spec/storageClassName"), ["fast"; 3]);
}

#[tokio::test]
async fn a_volume_that_is_too_small_is_named_before_the_drain_and_can_be_corrected() {
    let mut world = three_members().await;
    world.database.state().data_and_room_bytes = (4 << 30, 1 << 30);
    world.edit_spec(|spec| spec["storage"]["size"] = json!("1Gi"));
    assert_stalled(&settle(&mut world).await, &["4.0 GiB", "spec.storage.size"]);
    assert_eq!(world.database.state().drains, 0);
    world.edit_spec(|spec| spec["storage"]["size"] = json!("10Gi"));
    finish(&mut world).await;
    assert_eq!(member_ids(&world), [1, 2, 3]);
}

#[tokio::test]
async fn claims_that_differ_from_the_spec_without_an_edit_stay() {
    let mut world = three_members().await;
    let claims = uids(&world, CLAIMS);
    world.delete_cluster();
    world.put_cluster(json!({ "replicas": 3, "storage": { "size": "1Gi", "storageClassName": "fast" } }));
    let status = world.run_until_ready().await;
    assert_condition(&status, "VolumesHealthy False ShrinkRefused", &["kubectl kotoba move"]);
    world.edit_spec(|spec| spec["storage"]["size"] = json!("10Gi"));
    let status = world.run_until_ready().await;
    assert_condition(&status, "VolumesHealthy False OtherClass", &["data-g-0", "fast"]);
    assert_eq!(uids(&world, CLAIMS), claims);
}

#[tokio::test]
async fn a_spare_member_never_meets_an_automatic_number_that_it_would_double() {
    let mut world = three_members().await;
    {
        let mut database = world.database.state();
        (database.has_one_partition, database.is_count_automatic) = (true, true);
    }
    world.edit_spec(|spec| spec["storage"] = json!({ "storageClassName": "fast" }));
    run_without_losing_copies(&mut world, |world| {
        let database = world.database.state();
        assert!(database.current().count() == 3 || !database.is_count_automatic);
        database.drains == 6 && database.is_count_automatic && is(&world.status(), Ready)
    })
    .await;
    let database = world.database.state();
    assert!(database.is_factor_automatic && database.scalings == 2 && database.splits_wanted == 0);
}
