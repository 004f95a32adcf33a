//! Certificates and users: a CA that is replaced while the operator dies, Secrets that are deleted, and access that is switched on.

use std::collections::BTreeMap;
use std::time::SystemTime;

use k8s_openapi::ByteString;
use kotoba_operator::crd::{ConditionType, KotobaClusterStatus, MemberTls};
use kotoba_operator::observe::{Observed, Secrets};
use kotoba_operator::plan::hosts;
use kotoba_operator::validate::ValidatedCluster;
use kotoba_proto::v1;
use kotoba_tls::{Authority, Files, Identity, YEAR, certificates_in, covers, is_issued_by};
use serde_json::{Value, json};

use crate::tripwire::When;
use crate::world::{MAX_PASSES, World, is, message, reason};

const PODS: [&str; 3] = ["g-0", "g-1", "g-2"];
const ROTATE: &str = "kotoba.dev/rotate-ca";

/// With which the operator has nothing to do.
pub fn current_secrets(cluster: &ValidatedCluster, observed: &Observed) -> Secrets {
    let (authority, now) = (Authority::generate(None).unwrap(), observed.now.into());
    let files = Files {
        ca: authority.certificate().to_owned(),
        member: authority.issue(&Identity::Member, now).unwrap(),
        clients: authority.issue_for_hosts(&hosts(cluster, observed), now).unwrap(),
    };
    Secrets {
        authority: Some(authority.into()),
        files: Some(files),
        ..Secrets::default()
    }
}

pub async fn running(spec: Value) -> World {
    let mut world = World::new(spec);
    world.database.state().secured();
    world.run_until_ready().await;
    world
}

/// Returns a cluster as the operator of 0.5.0 has left it: it has no `access`, no user and no stored policy.
pub async fn running_open(spec: Value) -> World {
    let mut world = World::new(spec);
    world.database.state().is_first_release = true;
    world.database.state().secured().founds_open = true;
    world.run_until(|status| status.cluster_id.is_some()).await;
    world.database.state().is_first_release = false;
    PODS.iter().for_each(|pod| world.delete_pod(pod));
    world.tick().await;
    world.run_until_ready().await;
    world
}

pub fn put_secret(world: &World, name: &str, data: &[(&str, &str)]) {
    let data = BTreeMap::from_iter(data.iter().map(|(key, text)| (key, ByteString(text.as_bytes().into()))));
    let secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "data": data});
    world
        .api
        .store()
        .put(("secrets".into(), "graphs".into(), name.into()), secret);
}

fn variables(world: &World) -> String {
    world.object("statefulsets", "g")["spec"]["template"]["spec"]["containers"][0]["env"].to_string()
}

pub fn password_of(world: &World, user: &str) -> Option<String> {
    world.database.state().secured().users.get(user)?.password.clone()
}

/// Each pass one kubelet brings the Secret. At no time does a member distrust another, or the operator lose one.
async fn settle(world: &mut World) -> KotobaClusterStatus {
    for (number, pod) in PODS.iter().cycle().take(MAX_PASSES).enumerate() {
        let passed = world.pass().await;
        if world.api.tripwire.dead() {
            world.restart_operator();
            continue;
        }
        passed.unwrap();
        let status = world.status();
        assert!(is(&status, ConditionType::Available), "{status:#?}");
        if number > 0 && reason(&status, ConditionType::TlsReady) == "Valid" {
            return status;
        }
        world.load_certificates(pod);
        let loaded = world.database.state().secured().loaded.clone();
        for (one, other) in loaded
            .values()
            .flat_map(|one| loaded.values().map(move |other| (one, other)))
        {
            assert!(
                is_issued_by(&one.member.certificate, &other.ca),
                "members distrust each other"
            );
        }
    }
    panic!("never came to it: {:#?}", world.status());
}

fn assert_has_one_new_ca(world: &World, before: &str) {
    let ca = certificates_in(&world.secret("g-authority")["ca.crt"]).remove(0);
    assert_ne!(ca, before);
    assert_eq!(world.object("configmaps", "g-ca")["data"]["ca.crt"], ca);
    assert!(
        world
            .database
            .state()
            .secured()
            .loaded
            .values()
            .all(|files| files.ca == ca)
    );
    assert!(is_issued_by(&world.secret("g-certificates")["backup.crt"], &ca));
}

#[tokio::test]
async fn a_new_cluster_requires_tls_of_its_members_and_a_login_of_its_clients() {
    let world = running(json!({"replicas": 3})).await;
    let status = world.status();
    assert_eq!(reason(&status, ConditionType::TlsReady), "Valid");
    assert_eq!(reason(&status, ConditionType::AccessControlled), "LoginRequired");
    assert_eq!(status.security.unwrap().member_tls, MemberTls::Required);
    assert!(variables(&world).contains("KOTOBA_REQUIRE_MEMBER_TLS") && variables(&world).contains("ANONYMOUS"));
    let clients = &world.secret("g-certificates")["tls.crt"];
    assert!(
        ["g.graphs.svc", "g-2.g-peers.graphs.svc", "localhost"]
            .iter()
            .all(|host| covers(clients, host))
    );
    let writes = world.api.tripwire.writes();
    world.pass().await.unwrap();
    assert_eq!(world.api.tripwire.writes(), writes);
}

/// Gives the writes of the rotation.
async fn rotation(death: Option<(usize, When)>) -> usize {
    let mut world =
        running(json!({"access": {"users": [{"name": "etl", "role": "Reader", "certificateSecret": "etl"}]}})).await;
    let (before, writes) = (
        world.secret("g-certificates")["ca.crt"].clone(),
        world.api.tripwire.writes(),
    );
    death
        .into_iter()
        .for_each(|(write, when)| world.api.tripwire.arm(writes + write, when));
    world.annotate(ROTATE, "2027");
    settle(&mut world).await;
    assert_has_one_new_ca(&world, &before);
    let etl = world.secret("etl");
    assert!(is_issued_by(&etl["tls.crt"], &etl["ca.crt"]) && !etl["ca.crt"].contains(&before));
    assert_eq!(
        Identity::in_pem(&etl["tls.crt"]),
        Some(Identity::User("etl".to_owned()))
    );
    assert!(world.api.deleted().is_empty());
    world.api.tripwire.writes().saturating_sub(writes)
}

#[tokio::test]
async fn a_ca_is_replaced_though_the_operator_dies_halfway() {
    let writes = rotation(None).await;
    rotation(Some((writes / 2, When::After))).await;
}

#[test]
#[ignore = "takes more than 30 s: make soak runs it"]
fn a_ca_is_replaced_though_the_operator_dies_at_any_write() {
    let life = |death| {
        tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()
            .unwrap()
            .block_on(rotation(death))
    };
    let writes = life(None);
    assert!(writes > 8, "{writes}");
    let dies = |when| {
        for write in 0..writes {
            life(Some((write, when)));
        }
    };
    std::thread::scope(|threads| {
        threads.spawn(|| dies(When::Before));
        dies(When::After);
    });
}

#[tokio::test]
async fn a_rotation_waits_for_the_member_that_has_not_loaded_and_names_it() {
    let world = running(json!({})).await;
    let before = world.secret("g-certificates")["member.crt"].clone();
    world.annotate(ROTATE, "2027");
    for _ in 0..5 {
        world.pass().await.unwrap();
        PODS[..2].iter().for_each(|pod| world.load_certificates(pod));
    }
    assert_eq!(world.secret("g-certificates")["member.crt"], before);
    assert!(message(&world.status(), ConditionType::TlsReady).contains("is loaded in g-2,"));
}

#[tokio::test]
async fn either_secret_may_be_deleted() {
    let mut world = running(json!({})).await;
    let before = world.secret("g-certificates")["ca.crt"].clone();
    world.api.store().delete("secrets", "g-certificates");
    settle(&mut world).await;
    assert_eq!(world.secret("g-certificates")["ca.crt"], before);
    world.api.store().delete("secrets", "g-authority");
    settle(&mut world).await;
    assert_has_one_new_ca(&world, &before);
}

#[tokio::test]
async fn the_certificate_for_clients_is_renewed_or_is_the_users_own() {
    let mut world = running(json!({"tls": {"clients": {"names": ["graph.example"]}}})).await;
    let served = |world: &World| world.secret("g-certificates")["tls.crt"].clone();
    let (hosts, now) = (["own.example".to_owned()], SystemTime::now());
    let own = Authority::generate(None).unwrap().issue_for_hosts(&hosts, now).unwrap();
    world.edit_spec(|spec| spec["tls"]["clients"]["secretName"] = json!("own"));
    let status = world.run_until_ready().await;
    assert!(message(&status, ConditionType::TlsReady).contains("own of spec.tls.clients does not exist"));
    assert!(covers(&served(&world), "graph.example"));
    put_secret(&world, "own", &[("tls.crt", &own.certificate), ("tls.key", &own.key)]);
    settle(&mut world).await;
    assert_eq!(served(&world), own.certificate);

    let authority = world.secret("g-authority");
    let (certificate, key) = (authority["ca.crt"].clone(), authority["ca.key"].clone());
    let authority = Authority::from_pair(&kotoba_tls::Pair { certificate, key }).unwrap();
    let old = authority.issue_for_hosts(&hosts, now - 2 * YEAR).unwrap();
    put_secret(&world, "own", &[("tls.crt", &old.certificate), ("tls.key", &old.key)]);
    let status = world
        .run_until(|status| reason(status, ConditionType::TlsReady) == "Expired")
        .await;
    assert!(is(&status, ConditionType::Ready));
    world.edit_spec(|spec| spec["tls"]["clients"]["secretName"] = Value::Null);
    settle(&mut world).await;
    assert!(covers(&served(&world), "graph.example"));
}

#[tokio::test]
async fn access_is_switched_on_behind_its_users_and_restarts_no_pod() {
    let mut world = running_open(json!({})).await;
    let by_hand = v1::SetUserRequest::default();
    world
        .database
        .state()
        .secured()
        .users
        .insert("by-hand".to_owned(), by_hand);
    put_secret(&world, "shop", &[("password", "short")]);
    let users = json!([{"name": "shop", "role": "Writer", "passwordSecret": "shop"}]);
    world.edit_spec(|spec| spec["access"] = json!({ "users": users }));
    for _ in 0..4 {
        world.pass().await.unwrap();
    }
    let status = world.status();
    assert_eq!(reason(&status, ConditionType::AccessControlled), "OpenToAll");
    assert!(message(&status, ConditionType::Ready).contains("the Secret shop of shop needs the key password"));
    assert!(!variables(&world).contains("ANONYMOUS"));

    put_secret(&world, "shop", &[("password", "long enough")]);
    let status = world.run_until_ready().await;
    assert_eq!(reason(&status, ConditionType::AccessControlled), "LoginRequired");
    assert!(status.connection.as_ref().unwrap().bolt.starts_with("neo4j+s://"));
    assert_eq!(password_of(&world, "admin"), world.secret("g-admin").remove("password"));
    assert!(!format!("{status:?}").contains("long enough") && world.api.deleted().is_empty());

    world.api.store().delete("secrets", "shop");
    let status = world.run_until_ready().await;
    assert!(message(&status, ConditionType::AccessControlled).contains("shop keeps its password"));
    assert!(world.secret("shop").is_empty() && variables(&world).contains("ANONYMOUS"));
    put_secret(&world, "shop", &[("password", "another one")]);
    world.run_until_ready().await;
    assert_eq!(password_of(&world, "shop").as_deref(), Some("another one"));

    world.edit_spec(|spec| spec["access"] = json!({}));
    world.run_until_ready().await;
    assert!(world.database.state().secured().users.keys().eq(["admin", "by-hand"]));
    world.edit_spec(|spec| spec["access"] = Value::Null);
    assert!(is(&world.run_until_ready().await, ConditionType::AccessControlled));
}

#[tokio::test]
async fn before_its_upgrade_is_finished_a_cluster_stays_as_it_is_and_is_not_exposed() {
    let mut world = World::new(json!({}));
    world.database.state().is_first_release = true;
    world.database.state().secured().can_go_back = true;
    world.run_until_ready().await;
    world.edit_spec(|spec| *spec = json!({"access": {}, "expose": {}}));
    let status = world
        .run_until(|status| reason(status, ConditionType::Ready) == "AccessPending")
        .await;
    assert!(message(&status, ConditionType::Ready).contains("kotoba upgrade finish"));
    assert!(!variables(&world).contains("ANONYMOUS") && !variables(&world).contains("REQUIRE_MEMBER_TLS"));
    let selects_members = |world: &World| {
        world.object("services", "g-external")["spec"]["selector"] == json!({"kotoba.dev/cluster": "g"})
    };
    assert!(!selects_members(&world));
    world.database.state().secured().can_go_back = false;
    world.run_until_ready().await;
    let status = world.run_until_ready().await;
    assert!(selects_members(&world) && reason(&status, ConditionType::Exposed) == "LoginRequired");
}

#[tokio::test]
async fn a_new_cluster_with_access_is_closed_from_its_first_pod_and_a_foreign_secret_is_left_alone() {
    let world = World::new(json!({"access": {}}));
    world.pass().await.unwrap();
    assert!(variables(&world).contains(r#"{"name":"KOTOBA_ANONYMOUS_ROLE","value":"none"}"#));

    let mut world = World::new(json!({}));
    put_secret(&world, "g-certificates", &[("mine", "text")]);
    let status = world.run_until_ready().await;
    assert_eq!(reason(&status, ConditionType::TlsReady), "NameTaken");
    assert!(world.secret("g-certificates").keys().eq(["mine"]));
}
