//! `spec.topology.regions`: the order reaches the database, restarts no pod, and protects each region.

use kotoba_operator::crd::ConditionType::SurvivesRegionLoss;
use serde_json::json;

use super::{assert_stalled, settle, uids};
use crate::world::{World, is, message, reason};

async fn in_regions(replicas: u32) -> World {
    let mut world = World::new(json!({ "replicas": replicas, "topology": { "regions": ["us", "eu", "ap"] } }));
    world.run_until_ready().await;
    world
}

#[tokio::test]
async fn the_members_get_the_regions_of_their_nodes_and_a_new_order_restarts_no_pod() {
    let mut world = in_regions(3).await;
    let zones = Vec::from_iter(
        world
            .database
            .state()
            .members
            .values()
            .map(|member| member.zone.clone()),
    );
    assert_eq!(zones, ["eu/a", "us/b", "ap/c"]);
    assert!(message(&world.status(), SurvivesRegionLoss).ends_with("the leaders are in us"));
    let (pods, template) = (
        uids(&world, "pods"),
        world.object("statefulsets", "g")["spec"]["template"].clone(),
    );
    let spread = &template["spec"]["topologySpreadConstraints"][1];
    assert_eq!(
        (&spread["whenUnsatisfiable"], &spread["minDomains"]),
        (&json!("DoNotSchedule"), &json!(3))
    );

    world.edit_spec(|spec| spec["topology"]["regions"] = json!(["ap", "eu", "us"]));
    world.run_until_ready().await;
    assert_eq!(world.database.state().regions, ["ap", "eu", "us"]);
    assert_eq!(uids(&world, "pods"), pods);
    assert_eq!(world.object("statefulsets", "g")["spec"]["template"], template);
}

#[tokio::test]
async fn a_lost_region_is_reported_and_the_order_can_still_change() {
    let world = in_regions(3).await;
    world.stop_process("g-1");
    world.pass().await.unwrap();
    let status = world.status();
    assert!(!is(&status, SurvivesRegionLoss));
    assert_eq!(reason(&status, SurvivesRegionLoss), "RegionLost");
    assert!(message(&status, SurvivesRegionLoss).starts_with("region us is lost, or its link to eu is cut"));
    assert!(world.events().contains(&"RegionLost".to_owned()));

    world.edit_spec(|spec| spec["topology"]["regions"] = json!(["ap", "eu", "us"]));
    world.pass().await.unwrap();
    assert_eq!(world.database.state().regions, ["ap", "eu", "us"]);
}

#[tokio::test]
async fn a_scale_in_that_would_empty_a_region_waits_and_says_why() {
    let mut world = in_regions(4).await;
    for (member, zone) in world
        .database
        .state()
        .members
        .values_mut()
        .zip(["eu/a", "us/b", "eu/a", "ap/c"])
    {
        member.zone = zone.to_owned();
    }
    world.scale(3);
    assert_stalled(
        &settle(&mut world).await,
        &["region ap would keep 0 members", "Nothing is removed"],
    );
    assert_eq!(world.database.state().drains, 0);
}
