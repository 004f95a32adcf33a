//! The number of copies follows `spec.replicas`, `spec.replicationFactor` and `spec.autoScale`.

use kotoba_operator::crd::ConditionType::{Progressing, QuorumAtRisk, Ready};
use serde_json::{Value, json};

use super::{assert_stalled, settle, warnings};
use crate::world::{World, is, message, reason};

async fn running(spec: Value) -> World {
    let mut world = World::new(spec);
    world.run_until_ready().await;
    world
}

fn assert_only_lowered_copies(world: &World) {
    let warnings = warnings(world);
    let are_expected = warnings.iter().all(|warning| warning.contains("CopiesLowered"));
    assert!(are_expected && !warnings.is_empty(), "{warnings:?}");
}

/// Returns the factor, and whether it is automatic.
fn factor(world: &World) -> (usize, bool) {
    let state = world.database.state();
    (state.replication_factor, state.is_factor_automatic)
}

#[tokio::test]
async fn a_single_copy_is_reported_with_advice_and_follows_the_members_to_three_and_back() {
    let mut world = running(json!({ "replicas": 1 })).await;
    let status = world.status();
    assert!(is(&status, QuorumAtRisk) && is(&status, Ready));
    assert!(
        message(&status, QuorumAtRisk).ends_with("set spec.replicas to 3"),
        "{status:#?}"
    );
    world.scale(3);
    assert!(!is(&world.run_until_ready().await, QuorumAtRisk));
    assert_eq!(factor(&world), (3, true));
    world.scale(1);
    assert!(is(&world.run_until_ready().await, QuorumAtRisk));
    assert_eq!((factor(&world), world.database.state().scalings), ((1, true), 0));
    assert_only_lowered_copies(&world);
}

#[tokio::test]
async fn a_named_factor_is_raised_and_lowered_in_the_same_edit_as_the_members() {
    let mut world = running(json!({ "replicas": 1, "replicationFactor": 1 })).await;
    for number in [3, 1] {
        world.edit_spec(|spec| *spec = json!({ "replicas": number, "replicationFactor": number }));
        world.run_until_ready().await;
        assert_eq!(factor(&world), (number, false));
    }
    assert_only_lowered_copies(&world);
    world.edit_spec(|spec| spec["replicationFactor"] = Value::Null);
    world.run_until_ready().await;
    assert_eq!((factor(&world), world.database.state().scalings), ((1, true), 3));
}

#[tokio::test]
async fn a_factor_that_is_not_automatic_refuses_a_scale_in_and_says_to_lower_it() {
    let mut world = running(json!({ "replicas": 3, "autoScale": false })).await;
    world.scale(1);
    assert_stalled(&settle(&mut world).await, &["set spec.replicationFactor to 1"]);
    assert_eq!(factor(&world), (3, false));
    world.edit_spec(|spec| spec["replicationFactor"] = json!(1));
    world.run_until_ready().await;
    assert_eq!(world.database.state().current().count(), 1);
}

#[tokio::test]
async fn an_older_cluster_keeps_its_factor_until_it_is_told_otherwise() {
    let mut world = World::new(json!({ "replicas": 1 }));
    world.database.state().cannot_scale = true;
    world.run_until_ready().await;
    world.api.store().edit("kotobaclusters", "g", |cluster| {
        cluster["status"].as_object_mut().unwrap().remove("scale");
    });
    world.scale(3);
    let status = world.run_until_ready().await;
    assert!(
        message(&status, QuorumAtRisk).ends_with("set spec.autoScale to true"),
        "{status:#?}"
    );

    world.edit_spec(|spec| spec["autoScale"] = json!(true));
    assert_stalled(&settle(&mut world).await, &["kotoba upgrade finish"]);
    assert_eq!(factor(&world), (1, false));
    world.database.state().cannot_scale = false;
    settle(&mut world).await;
    assert!(!is(&world.run_until_ready().await, QuorumAtRisk));
    assert_eq!(factor(&world), (3, true));
}

#[tokio::test]
async fn a_stale_factor_in_a_resource_that_is_created_again_drops_no_copy() {
    let mut world = running(json!({ "replicas": 3 })).await;
    world.delete_cluster();
    world.put_cluster(json!({ "replicas": 3, "replicationFactor": 1, "autoScale": false }));
    let status = world.run_until_ready().await;
    assert_eq!(factor(&world).0, 3);
    assert_eq!(reason(&status, Progressing), "ReplicationFactorDiffers");
}

#[tokio::test]
async fn with_auto_scale_a_named_factor_is_only_the_first_one() {
    let mut world = running(json!({ "replicas": 1, "replicationFactor": 1, "autoScale": true })).await;
    world.scale(3);
    world.run_until_ready().await;
    assert_eq!(factor(&world), (3, true));
    world.edit_spec(|spec| spec["autoScale"] = Value::Null);
    world.run_until_ready().await;
    assert_eq!(factor(&world), (3, false));
}
