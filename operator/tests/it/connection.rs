//! How clients reach a cluster: what the status tells them, the network policy, and the way in from outside.

use kotoba_operator::crd::{ConditionType, KotobaClusterStatus};
use serde_json::{Value, json};

use crate::convergence::running;
use crate::world::{World, is, message, reason};

fn put_foreign(world: &World, plural: &str, name: &str) {
    let object = json!({ "metadata": { "name": name, "labels": { "mine": "yes" } } });
    world
        .api
        .store()
        .put((plural.into(), "graphs".into(), name.into()), object);
}

async fn after_two_passes(world: &World) -> KotobaClusterStatus {
    world.pass().await.unwrap();
    world.pass().await.unwrap();
    world.status()
}

#[tokio::test]
async fn the_status_and_a_config_map_say_how_to_connect() {
    let mut world = running(1).await;
    world.scale(2);
    let connection = world.run_until_ready().await.connection.unwrap();
    let members = "g-0.g-peers.graphs.svc:7700,g-1.g-peers.graphs.svc:7700";
    assert_eq!(
        [&connection.bolt, &connection.grpc],
        ["neo4j://g.graphs.svc:7687", "g.graphs.svc:7700"]
    );
    assert_eq!(
        (connection.members.join(","), connection.external),
        (members.to_owned(), None)
    );
    let variables = world.object("configmaps", &connection.config_map.unwrap())["data"].clone();
    assert_eq!(
        [
            &variables["NEO4J_URI"],
            &variables["KOTOBA_CLUSTER"],
            &variables["KOTOBA_MEMBERS"]
        ],
        [&connection.bolt, &connection.grpc, members]
    );
}

#[tokio::test]
async fn objects_of_the_user_are_left_alone_where_the_cluster_can_do_without_their_names() {
    let mut world =
        World::new(json!({ "networkPolicy": { "enabled": false }, "disruptionBudget": { "enabled": false } }));
    let foreign = [
        ("configmaps", "g-connection"),
        ("services", "g-external"),
        ("networkpolicies", "g"),
        ("poddisruptionbudgets", "g"),
    ];
    for (plural, name) in foreign {
        put_foreign(&world, plural, name);
    }
    let before = foreign.map(|(plural, name)| world.object(plural, name));
    assert_eq!(world.run_until_ready().await.connection.unwrap().config_map, None);
    world.edit_spec(|spec| spec["expose"] = json!({ "openToAll": true }));
    let status = after_two_passes(&world).await;
    assert_eq!(reason(&status, ConditionType::Stalled), "NameTaken");
    assert_eq!(foreign.map(|(plural, name)| world.object(plural, name)), before);
}

#[tokio::test]
async fn the_network_policy_is_limited_or_left_out_and_so_is_the_budget() {
    let world = running(3).await;
    let admitted = async |clients: Value| {
        world.edit_spec(|spec| spec["networkPolicy"] = json!({ "clients": clients }));
        world.pass().await.unwrap();
        let rules = world.object("networkpolicies", "g")["spec"]["ingress"].clone();
        let ports = |rule: &Value| {
            rule["ports"]
                .as_array()
                .unwrap()
                .iter()
                .map(|port| port["port"].clone())
                .collect::<Value>()
        };
        assert_eq!(ports(&rules[0]), json!([7600, 7700]), "the operator is kept out");
        let others = rules.as_array().unwrap()[1..].iter();
        others.map(|rule| json!([rule["from"], ports(rule)])).collect::<Value>()
    };
    let shop = json!([{ "podSelector": { "matchLabels": { "app": "shop" } } }]);
    let followers = json!({ "podSelector": { "matchLabels": { "kotoba.dev/task": "follow" } } });
    let jobs = json!([[{ "podSelector": { "matchLabels": { "kotoba.dev/job-of": "g" } } }, followers], [7700]]);
    assert_eq!(admitted(shop.clone()).await, json!([jobs, [shop, [7700, 7680, 7687]]]));
    assert_eq!(admitted(json!([])).await, json!([jobs]));
    world.edit_spec(|spec| {
        spec["networkPolicy"] = json!({ "enabled": false });
        spec["disruptionBudget"] = json!({ "enabled": false });
    });
    assert!(is(&after_two_passes(&world).await, ConditionType::Ready));
    assert_eq!(world.api.deleted(), ["networkpolicies g", "poddisruptionbudgets g"]);
}

#[tokio::test]
async fn a_load_balancer_is_limited_to_its_ranges_and_goes_with_the_field() {
    let world = running(3).await;
    assert_eq!(reason(&world.status(), ConditionType::Exposed), "Internal");
    world.edit_spec(|spec| spec["expose"] = json!({ "sourceRanges": ["203.0.113.0/24"] }));
    let status = after_two_passes(&world).await;
    assert!(message(&status, ConditionType::Exposed).contains("has no address yet"));
    let spec = world.object("services", "g-external")["spec"].clone();
    assert_eq!(spec["loadBalancerSourceRanges"], json!(["203.0.113.0/24"]));
    let ports: Vec<&Value> = spec["ports"]
        .as_array()
        .unwrap()
        .iter()
        .map(|port| &port["port"])
        .collect();
    assert_eq!(ports, [7700, 7687]);

    world.api.store().edit("services", "g-external", |service| {
        service["status"] = json!({ "loadBalancer": { "ingress": [{ "ip": "2001:db8::7" }] } });
    });
    let status = after_two_passes(&world).await;
    assert!(is(&status, ConditionType::Exposed));
    assert_eq!(
        message(&status, ConditionType::Exposed),
        "any login from 203.0.113.0/24 is let in at neo4j://[2001:db8::7]:7687"
    );
    world.edit_spec(|spec| spec["expose"]["host"] = json!("graph.example.com"));
    let external = after_two_passes(&world).await.connection.unwrap().external.unwrap();
    assert_eq!(external.grpc, "graph.example.com:7700");

    world.edit_spec(|spec| spec["expose"] = Value::Null);
    let status = after_two_passes(&world).await;
    assert!(!is(&status, ConditionType::Exposed));
    assert_eq!(status.connection.unwrap().external, None);
    assert_eq!(world.api.deleted(), ["services g-external"]);
}

#[tokio::test]
async fn node_ports_are_open_to_all_and_need_that_word() {
    let world = running(3).await;
    // As an older CRD would let it in.
    world.edit_spec(|spec| spec["expose"] = json!({ "type": "NodePort", "sourceRanges": ["203.0.113.0/24"] }));
    assert_eq!(
        reason(&after_two_passes(&world).await, ConditionType::Ready),
        "InvalidSpec"
    );
    assert!(world.object("services", "g-external").is_null());

    world.edit_spec(|spec| spec["expose"] = json!({ "type": "NodePort", "openToAll": true }));
    world.pass().await.unwrap();
    world.api.store().edit("services", "g-external", |service| {
        service["spec"]["ports"][0]["nodePort"] = json!(30001);
        service["spec"]["ports"][1]["nodePort"] = json!(30002);
    });
    world.pass().await.unwrap();
    let status = world.status();
    assert_eq!(reason(&status, ConditionType::Exposed), "OpenToAll");
    let external = status.connection.unwrap().external.unwrap();
    assert_eq!(
        [external.bolt, external.grpc],
        ["neo4j://192.0.2.0:30002", "192.0.2.0:30001"]
    );
    assert!(world.events().contains(&"OpenToAll".to_owned()));
}
