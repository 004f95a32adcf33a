//! The number of partitions follows `spec.partitions` and `spec.autoScale`.

use kotoba_operator::crd::ConditionType::Balanced;
use serde_json::json;

use super::{assert_stalled, settle};
use crate::world::{World, message, reason};

#[tokio::test]
async fn an_edit_doubles_the_partitions_with_progress_and_leaves_the_copies_alone() {
    let mut world = World::new(json!({ "replicas": 3, "replicationFactor": 3, "partitions": 16 }));
    world.run_until_ready().await;
    assert_eq!(world.database.state().scalings, 0);
    for wrong in [8, 48] {
        world.edit_spec(|spec| spec["partitions"] = json!(wrong));
        assert_stalled(&settle(&mut world).await, &["can only have 16 times a power of two"]);
    }
    world.edit_spec(|spec| spec["partitions"] = json!(64));
    let splitting = world.run_until(|status| reason(status, Balanced) == "Splitting").await;
    assert!(message(&splitting, Balanced).ends_with("of 64 serve"), "{splitting:#?}");
    assert_eq!(world.run_until_ready().await.partitions.unwrap().total, 64);
    let state = world.database.state();
    assert_eq!(
        (state.scalings, state.is_factor_automatic, state.is_count_automatic),
        (1, false, false)
    );
}

#[tokio::test]
async fn a_lower_number_merges_with_progress_once_the_upgrade_is_finished() {
    let mut world = World::new(json!({ "replicas": 3, "partitions": 16 }));
    world.run_until_ready().await;
    world.database.state().cannot_merge = true;
    world.edit_spec(|spec| spec["partitions"] = json!(64));
    world.run_until(|status| reason(status, Balanced) == "Splitting").await;
    assert_eq!(world.run_until_ready().await.partitions.unwrap().total, 64);
    world.edit_spec(|spec| spec["partitions"] = json!(16));
    assert_stalled(
        &settle(&mut world).await,
        &["has 64", "can only double until its upgrade"],
    );

    world.database.state().cannot_merge = false;
    let merging = world.run_until(|status| reason(status, Balanced) == "Merging").await;
    let progress = message(&merging, Balanced);
    assert!(progress.ends_with("partitions are being merged into 16"), "{progress}");
    assert_eq!(world.run_until_ready().await.partitions.unwrap().total, 16);
}

#[tokio::test]
async fn auto_scale_makes_a_named_number_automatic_and_a_stale_number_changes_nothing() {
    let mut world = World::new(json!({ "replicas": 3, "partitions": 16, "autoScale": true }));
    world.run_until_ready().await;
    assert!(world.database.state().is_count_automatic);
    world.delete_cluster();
    world.put_cluster(json!({ "replicas": 3, "partitions": 32 }));
    assert_eq!(world.run_until_ready().await.partitions.unwrap().total, 16);
    assert_eq!(world.database.state().scalings, 1);
}

#[tokio::test]
async fn a_small_cluster_whose_number_will_never_grow_is_not_founded_with_one_partition() {
    for (spec, first_count) in [
        (json!({ "replicas": 3 }), 0),
        (json!({ "replicas": 3, "autoScale": false }), 16),
        (json!({ "replicas": 5, "autoScale": false }), 0),
    ] {
        let mut world = World::new(spec);
        world.run_until_ready().await;
        assert_eq!(world.database.state().first_count, first_count);
    }
}

#[tokio::test]
async fn new_members_make_room_for_splits_that_lack_it() {
    let mut world = World::new(json!({ "replicas": 3, "partitions": 16 }));
    world.run_until_ready().await;
    world.database.state().are_disks_cramped = true;
    world.edit_spec(|spec| spec["partitions"] = json!(32));
    assert_stalled(&settle(&mut world).await, &["16 of 32"]);
    world.scale(5);
    assert_eq!(world.run_until_ready().await.partitions.unwrap().total, 32);
}
