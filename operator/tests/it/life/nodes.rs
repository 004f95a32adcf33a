//! Kubernetes nodes that are deleted or marked for removal, and what the database knows of the members' nodes.

use kotoba_operator::crd::ConditionType::{Ready, Stalled};
use serde_json::{Value, json};

use super::{assert_condition, assert_stalled, settle, uids};
use crate::database::Standing;
use crate::security::running;
use crate::world::{MAX_PASSES, World, is};

const CLAIMS: &str = "persistentvolumeclaims";

async fn on_local_volumes(spec: Value) -> World {
    let mut world = World::new(spec);
    world.has_local_volumes = true;
    world.run_until_ready().await;
    world
}

fn automatic() -> Value {
    json!({ "replicas": 3, "replacement": { "mode": "Automatic", "afterSeconds": 60 } })
}

fn delete_node(world: &World, slot: u32) {
    world.api.store().delete("nodes", &format!("node-{slot}"));
    world.delete_pod(&format!("g-{slot}"));
}

fn taint(world: &World, key: &str) {
    let taints = json!([{ "key": key, "effect": "NoSchedule" }]);
    world
        .api
        .store()
        .edit("nodes", "node-1", |node| node["spec"]["taints"] = taints);
}

fn nodes_of_pods(world: &World) -> Vec<Value> {
    let pods = world.api.store().all("pods");
    pods.iter().map(|pod| pod["spec"]["nodeName"].clone()).collect()
}

/// Returns whether the budget of a cluster whose pods are all ready lets one of them be evicted.
fn may_evict(world: &World, pod: &str) -> bool {
    let budget = &world.object("poddisruptionbudgets", "g")["spec"];
    let exempt = budget["selector"]["matchExpressions"][0]["values"].as_array();
    let exempt = exempt.cloned().unwrap_or_default();
    let selected = nodes_of_pods(world).len() - exempt.len();
    exempt.contains(&json!(pod)) || budget["minAvailable"].as_u64() < Some(selected as u64)
}

fn member_ids(world: &World) -> Vec<u64> {
    world.database.state().current().map(|(id, _)| *id).collect()
}

#[tokio::test]
async fn a_member_whose_node_is_gone_is_replaced_after_one_wait() {
    let mut world = on_local_volumes(automatic()).await;
    delete_node(&world, 1);
    let status = settle(&mut world).await;
    assert_condition(&status, "Ready False LostVolume", &["node-1", "takes its place in"]);
    assert_condition(&status, "Degraded True NodeLost", &["node-1"]);
    assert!(!is(&status, Stalled) && world.api.deleted().is_empty());
    world.let_time_pass(60);
    world.run_until_ready().await;
    assert_eq!(member_ids(&world), [1, 3, 4]);
}

#[tokio::test]
async fn in_manual_mode_a_lost_node_stalls_until_its_member_is_named() {
    let mut world = on_local_volumes(json!({ "replicas": 3 })).await;
    delete_node(&world, 1);
    settle(&mut world).await;
    world.let_time_pass(86_400);
    assert_stalled(
        &settle(&mut world).await,
        &["node-1", "kotoba.dev/replace-member: \"2\""],
    );
    assert!(world.api.deleted().is_empty());
    world.annotate("kotoba.dev/replace-member", "2");
    world.run_until_ready().await;
    assert_eq!(member_ids(&world), [1, 3, 4]);
}

#[tokio::test]
async fn no_claim_is_deleted_while_its_copies_may_be_needed() {
    let mut two_members = automatic();
    two_members["replicas"] = json!(2);
    for (spec, lost_slots) in [(automatic(), &[1, 2][..]), (two_members, &[1])] {
        let mut world = on_local_volumes(spec).await;
        lost_slots.iter().for_each(|slot| delete_node(&world, *slot));
        settle(&mut world).await;
        world.let_time_pass(86_400);
        let status = settle(&mut world).await;
        assert!(is(&status, Stalled) && world.api.deleted().is_empty(), "{status:#?}");
    }
}

#[tokio::test]
async fn a_volume_that_can_follow_its_pod_is_not_replaced() {
    let mut world = World::new(automatic());
    world.run_until_ready().await;
    let claims = uids(&world, CLAIMS);
    delete_node(&world, 2);
    taint(&world, "kotoba.dev/remove");
    settle(&mut world).await;
    world.run_until_ready().await;
    assert_eq!(nodes_of_pods(&world), ["node-0"; 3]);
    assert_eq!(uids(&world, CLAIMS), claims);
}

#[tokio::test]
async fn a_member_leaves_a_marked_node_while_the_budget_holds_the_drain_back() {
    for (spec, key) in [
        (json!({ "replicas": 3 }), "kotoba.dev/remove"),
        (json!({ "replicas": 3 }), "karpenter.sh/disrupted"),
    ] {
        let mut world = on_local_volumes(spec).await;
        taint(&world, key);
        for _ in 0..2 * MAX_PASSES {
            world.pass().await.unwrap();
            let members = Vec::from_iter(world.database.state().current().map(|(_, member)| member.standing));
            assert!(members.iter().filter(|standing| **standing == Standing::Active).count() >= 3);
            let budget = &world.object("poddisruptionbudgets", "g")["spec"]["minAvailable"];
            assert!(!member_ids(&world).contains(&2) || budget.as_u64() >= Some(members.len() as u64));
            if is(&world.status(), Ready) {
                break;
            }
            world.tick().await;
        }
        assert!(is(&world.status(), Ready) && !nodes_of_pods(&world).contains(&json!("node-1")));
        assert_eq!(world.object("poddisruptionbudgets", "g")["spec"]["minAvailable"], 2);
    }
}

#[tokio::test]
async fn a_member_that_is_evicted_before_its_move_is_replaced_even_if_its_node_is_deleted() {
    for is_deleted in [false, true] {
        let mut world = on_local_volumes(json!({ "replicas": 3 })).await;
        taint(&world, "kotoba.dev/remove");
        world.delete_pod("g-1");
        world.tick().await;
        world.pass().await.unwrap();
        if is_deleted {
            delete_node(&world, 1);
        }
        settle(&mut world).await;
        world.run_until_ready().await;
        assert!(member_ids(&world).len() == 3 && !member_ids(&world).contains(&2));
    }
}

#[tokio::test]
async fn a_scale_in_to_two_members_ends_although_one_of_them_has_to_move() {
    let mut world = on_local_volumes(json!({ "replicas": 3 })).await;
    taint(&world, "kotoba.dev/remove");
    world.edit_spec(|spec| spec["replicas"] = json!(2));
    settle(&mut world).await;
    world.run_until_ready().await;
    assert!(member_ids(&world).len() == 2 && !member_ids(&world).contains(&2));
}

#[tokio::test]
async fn removing_a_taint_cancels_the_move_only_if_a_person_has_set_it() {
    for (key, stays) in [("kotoba.dev/remove", true), ("ToBeDeletedByClusterAutoscaler", false)] {
        let mut world = on_local_volumes(json!({ "replicas": 3 })).await;
        taint(&world, key);
        world.pass().await.unwrap();
        let untaint = |node: &mut Value| node["spec"]["taints"] = Value::Null;
        world.api.store().edit("nodes", "node-1", untaint);
        settle(&mut world).await;
        world.run_until_ready().await;
        assert_eq!(member_ids(&world).contains(&2), stays, "{key}");
    }
}

#[tokio::test]
async fn karpenter_may_not_remove_the_node_of_a_local_volume() {
    for has_local_volumes in [true, false] {
        let mut world = World::new(json!({ "replicas": 1 }));
        world.has_local_volumes = has_local_volumes;
        world.run_until_ready().await;
        let manage = |node: &mut Value| node["metadata"]["labels"]["karpenter.sh/nodepool"] = json!("default");
        world.api.store().edit("nodes", "node-0", manage);
        assert!(is(&settle(&mut world).await, Ready) && world.api.deleted().is_empty());
        let annotation = &world.object("pods", "g-0")["metadata"]["annotations"]["karpenter.sh/do-not-disrupt"];
        assert_eq!(annotation == "true", has_local_volumes);
        assert_eq!(may_evict(&world, "g-0"), !has_local_volumes);
    }
}

#[tokio::test]
async fn an_only_copy_may_be_evicted_only_from_a_node_that_was_seen_cordoned_and_unmarked() {
    for spec in [
        json!({ "replicas": 2 }),
        json!({ "replicas": 3, "replicationFactor": 1 }),
    ] {
        let mut world = on_local_volumes(spec).await;
        settle(&mut world).await;
        assert!(!may_evict(&world, "g-1"));
        let cordon = |node: &mut Value| node["spec"]["unschedulable"] = json!(true);
        world.api.store().edit("nodes", "node-1", cordon);
        world.pass().await.unwrap();
        assert!(may_evict(&world, "g-1") && !may_evict(&world, "g-0"));
        taint(&world, "kotoba.dev/remove");
        world.pass().await.unwrap();
        assert!(!may_evict(&world, "g-1"));
    }
}

#[tokio::test]
async fn the_only_member_keeps_its_data_when_karpenter_removes_its_node() {
    let mut world = on_local_volumes(json!({ "replicas": 1 })).await;
    let taints = json!([{ "key": "karpenter.sh/disrupted", "effect": "NoSchedule" }]);
    world
        .api
        .store()
        .edit("nodes", "node-0", |node| node["spec"]["taints"] = taints);
    world.pass().await.unwrap();
    assert!(!may_evict(&world, "g-0"));
    world.run_until_ready().await;
    assert_eq!(nodes_of_pods(&world), ["node-1"]);
}

#[tokio::test]
async fn the_database_learns_the_node_and_the_zone_of_each_member() {
    let mut world = running(json!({ "replicas": 3 })).await;
    let locations = |world: &World| {
        let state = world.database.state();
        Vec::from_iter(
            state
                .current()
                .map(|(id, member)| format!("{} {}", member.zone, state.hosts[id])),
        )
    };
    settle(&mut world).await;
    assert_eq!(locations(&world), ["a node-0", "b node-1", "c node-2"]);
    world.edit_spec(|spec| spec["topology"] = json!({ "zoneKey": "topology.kubernetes.io/region" }));
    taint(&world, "kotoba.dev/remove");
    world.run_until_ready().await;
    settle(&mut world).await;
    assert_eq!(locations(&world), ["eu node-0", "ap node-2", "ap node-2"]);
}
