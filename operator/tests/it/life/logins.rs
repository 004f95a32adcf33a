//! Passwords, certificates and addresses keep working while the resource and its Secrets change.

use kotoba_operator::crd::ConditionType::{Exposed, Stalled, TlsReady};
use kotoba_tls::{Authority, covers};
use serde_json::{Value, json};

use super::{assert_stalled, settle, warnings};
use crate::security::{password_of, put_secret, running};
use crate::world::{World, is, message, reason};

const PODS: [&str; 3] = ["g-0", "g-1", "g-2"];

#[tokio::test]
async fn removing_access_changes_no_address_and_certificates_of_users_are_still_renewed() {
    let etl = json!({ "name": "etl", "role": "Reader", "certificateSecret": "etl" });
    let mut world = running(json!({ "access": { "users": [etl] } })).await;
    world.edit_spec(|spec| spec["access"] = Value::Null);
    for is_mute in [false, true] {
        world.database.state().mute = is_mute;
        let bolt = settle(&mut world).await.connection.unwrap().bolt;
        assert_eq!(bolt, "neo4j+s://g.graphs.svc:7687");
        assert_eq!(world.object("configmaps", "g-connection")["data"]["NEO4J_URI"], bolt);
    }
    world.api.store().delete("secrets", "etl");
    settle(&mut world).await;
    assert!(world.secret("etl").contains_key("tls.crt"));
}

/// Returns the host of the external address, which the certificate that the members serve must cover.
fn external_host(world: &World) -> Option<String> {
    let bolt = world.status().connection?.external?.bolt;
    let host = bolt.strip_prefix("neo4j+s://").unwrap().rsplit_once(':').unwrap().0;
    let mut state = world.database.state();
    let mut loaded = state.secured().loaded.values();
    assert!(loaded.all(|files| covers(&files.clients.certificate, host)), "{bolt}");
    Some(host.to_owned())
}

async fn with_node_port() -> World {
    let mut world = running(json!({ "access": {} })).await;
    world.edit_spec(|spec| spec["expose"] = json!({ "type": "NodePort" }));
    settle(&mut world).await;
    world
}

/// The API server of memory replaces the ports at every write, so they are given anew before each pass.
async fn pass_with_node_ports(world: &World) {
    world.api.store().edit("services", "g-external", |service| {
        for port in service["spec"]["ports"].as_array_mut().unwrap() {
            port["nodePort"] = json!(30_000);
        }
    });
    world.pass().await.unwrap();
}

#[tokio::test]
async fn the_address_of_a_node_port_is_given_once_the_certificate_is_valid_for_it() {
    let world = with_node_port().await;
    pass_with_node_ports(&world).await;
    assert_eq!(external_host(&world), None);
    PODS.iter().for_each(|pod| world.load_certificates(pod));
    pass_with_node_ports(&world).await;
    assert_eq!(external_host(&world).as_deref(), Some("192.0.2.0"));
}

#[tokio::test]
async fn no_address_is_given_that_the_users_own_certificate_is_not_valid_for() {
    let mut world = with_node_port().await;
    let (hosts, now) = (["graph.example".to_owned()], std::time::SystemTime::now());
    let own = Authority::generate(None).unwrap().issue_for_hosts(&hosts, now).unwrap();
    put_secret(&world, "own", &[("tls.crt", &own.certificate), ("tls.key", &own.key)]);
    world.edit_spec(|spec| spec["tls"] = json!({ "clients": { "secretName": "own" } }));
    settle(&mut world).await;
    PODS.iter().for_each(|pod| world.load_certificates(pod));
    pass_with_node_ports(&world).await;
    assert_eq!(external_host(&world), None);
    assert!(message(&world.status(), Exposed).contains("spec.expose.host"));
    assert!(message(&world.status(), TlsReady).contains("not valid for g.graphs.svc"));
    world.edit_spec(|spec| spec["expose"]["host"] = json!("graph.example"));
    pass_with_node_ports(&world).await;
    assert_eq!(external_host(&world).as_deref(), Some("graph.example"));
}

#[tokio::test]
async fn a_password_secret_that_comes_a_moment_after_the_resource_is_used_and_outlives_it() {
    let mut world = World::new(json!({ "access": {} }));
    world.database.state().secured();
    world.pass().await.unwrap();
    world.pass().await.unwrap();
    assert!(world.object("secrets", "g-admin").is_null());
    put_secret(&world, "g-admin", &[("password", "their password")]);
    world.run_until_ready().await;
    assert_eq!(password_of(&world, "admin").as_deref(), Some("their password"));
    assert!(world.object("secrets", "g-admin")["metadata"]["ownerReferences"].is_null());
}

#[tokio::test]
async fn a_password_that_is_applied_over_a_generated_one_is_used_and_outlives_the_disks() {
    let spec = json!({ "access": {}, "storage": { "reclaim": { "onClusterDelete": "Delete" } } });
    let mut world = running(spec).await;
    world.api.store().edit("secrets", "g-admin", |secret| {
        assert_eq!(secret["type"], "Opaque", "the type of a Secret cannot be changed");
        assert!(
            secret["metadata"]["ownerReferences"].is_null(),
            "External Secrets refuses one with an owner"
        );
        secret["data"]["password"] = json!("bG9uZyBlbm91Z2g=");
    });
    settle(&mut world).await;
    assert_eq!(password_of(&world, "admin").as_deref(), Some("long enough"));
    let gone = world.delete_cluster();
    world.hear_of_deletion(&gone).await;
    assert_eq!(world.secret("g-admin")["password"], "long enough");
}

#[tokio::test]
async fn a_password_that_is_too_short_is_stalled() {
    let mut world = World::new(json!({ "access": {} }));
    world.database.state().secured();
    put_secret(&world, "g-admin", &[("password", "short")]);
    assert_stalled(&settle(&mut world).await, &["g-admin", "8 to 256 characters"]);
    put_secret(&world, "g-admin", &[("password", "long enough")]);
    assert!(!is(&world.run_until_ready().await, Stalled));
}

#[tokio::test]
async fn access_that_waits_for_an_unfinished_upgrade_is_stalled() {
    let mut world = World::new(json!({ "access": {} }));
    world.database.state().secured().can_go_back = true;
    assert_stalled(&settle(&mut world).await, &["kotoba upgrade finish"]);
}

#[tokio::test]
async fn a_generated_password_that_is_deleted_is_generated_again_with_an_event() {
    let mut world = running(json!({ "access": {} })).await;
    let before = password_of(&world, "admin");
    assert_eq!(warnings(&world), [""; 0]);
    world.api.store().delete("secrets", "g-admin");
    settle(&mut world).await;
    let after = world.secret("g-admin").remove("password");
    assert!(after.is_some() && after != before && after == password_of(&world, "admin"));
    let warnings = warnings(&world);
    assert!(
        matches!(&warnings[..], [one] if one.contains("PasswordChanged") && one.contains("g-admin")),
        "{warnings:?}"
    );
}

#[tokio::test]
async fn a_rotation_that_waits_for_a_pod_for_minutes_names_it_and_is_stalled() {
    let mut world = running(json!({})).await;
    world.annotate("kotoba.dev/rotate-ca", "now");
    settle(&mut world).await;
    PODS[..2].iter().for_each(|pod| world.load_certificates(pod));
    assert_eq!(reason(&settle(&mut world).await, TlsReady), "Rotating");
    world.let_time_pass(400);
    let status = settle(&mut world).await;
    assert!(!is(&status, TlsReady) && message(&status, TlsReady).contains("g-2"));
    assert_stalled(&status, &["g-2", "old CA is still trusted"]);

    world.delete_pod("g-2");
    let status = settle(&mut world).await;
    assert!(is(&status, TlsReady) && !is(&status, Stalled), "{status:#?}");
}
