//! A member that is cut off leaves the Service and holds up a roll, unless no member has a majority.

use serde_json::json;

use super::{assert_condition, settle};
use crate::world::World;

fn isolate(world: &World, pods: &[&str]) {
    let mut state = world.database.state();
    state.isolated.retain(|pod, _| pods.contains(&pod.as_str()));
    for pod in pods {
        state.isolated.entry((*pod).to_owned()).or_default();
    }
}

fn ready_pods(world: &World) -> Vec<&'static str> {
    let pods = ["g-0", "g-1", "g-2"].into_iter();
    pods.filter(|pod| world.database.state().passes_probe(pod)).collect()
}

#[tokio::test]
async fn an_isolated_member_stays_in_the_service_only_while_no_member_has_a_majority() {
    let mut world = World::new(json!({ "replicas": 3 }));
    world.run_until_ready().await;
    isolate(&world, &["g-0"]);
    world.tick().await;
    world.edit_spec(|spec| spec["image"] = json!("kotoba:2"));
    let status = settle(&mut world).await;
    assert_condition(&status, "Available True QuorumReduced", &[]);
    assert_eq!(ready_pods(&world), ["g-1", "g-2"]);
    assert!(world.api.deleted().iter().all(|deleted| deleted.ends_with("g-0")));

    isolate(&world, &[]);
    world.run_until_ready().await;
    let deleted = world.api.deleted();
    isolate(&world, &["g-0", "g-1", "g-2"]);
    world.edit_spec(|spec| spec["image"] = json!("kotoba:3"));
    world.let_time_pass(600);
    world.tick().await;
    let status = settle(&mut world).await;
    assert_condition(&status, "Available False NoQuorum", &[]);
    assert_eq!(ready_pods(&world), ["g-0", "g-1", "g-2"]);
    assert_eq!(world.api.deleted(), deleted);

    world.edit_spec(|spec| spec["image"] = json!("kotoba:2"));
    isolate(&world, &["g-2"]);
    let status = settle(&mut world).await;
    let words = ["g-2 cannot work: it cannot reach a majority"];
    assert_condition(&status, "Degraded True MemberImpaired", &words);
    assert_eq!(ready_pods(&world), ["g-0", "g-1"]);
}
