//! A cluster that begins with a Neo4j.

use kotoba_operator::crd::ConditionType::{AccessControlled, Available, Stalled};
use kotoba_operator::crd::MigrationState;
use kotoba_proto::v1::restore_status::State;
use serde_json::{Value, json};

use crate::jobs::Pod;
use crate::recovery::{has_endpoints, restore_is, waits_for};
use crate::world::{World, is};

const NAME: &str = "g-migrate";

fn spec() -> Value {
    json!({ "replicas": 3, "bootstrap": { "neo4j": { "address": "neo4j://old:7687" } } })
}

/// Returns the uids of the job and of its claim, which are null for an object that is absent.
fn uids(world: &World) -> [Value; 2] {
    ["jobs", "persistentvolumeclaims"].map(|plural| world.object(plural, NAME)["metadata"]["uid"].clone())
}

pub async fn while_copying() -> World {
    let mut world = World::new(spec());
    waits_for(&mut world, "Migrating", "kubectl logs job/g-migrate").await;
    assert!(uids(&world).iter().all(Value::is_string) && !has_endpoints(&world));
    world
}

#[tokio::test]
async fn the_cluster_opens_when_the_job_has_verified_the_copy() {
    let mut world = while_copying().await;
    restore_is(&world, State::Loading, 1);
    waits_for(&mut world, "Migrating", "Loading 1").await;
    // The schema and the comparison come after the load.
    restore_is(&world, State::Done, 4);
    let status = waits_for(&mut world, "Migrating", "kubectl logs").await;
    assert!(!is(&status, Available) && !has_endpoints(&world));

    world.run_job(NAME, Pod::Succeeds(0));
    world
        .run_until(|status| status.migration == Some(MigrationState::Done))
        .await;
    world.run_until_ready().await;
    world.pass().await.unwrap();
    assert!(has_endpoints(&world));
    assert_eq!(uids(&world), [Value::Null, Value::Null]);
}

#[tokio::test]
async fn a_graph_that_needs_a_password_is_not_copied_into_an_open_cluster() {
    let mut protected = spec();
    protected["bootstrap"]["neo4j"]["secret"] = json!("login");
    let mut world = World::new(protected);
    world.database.state().is_first_release = true;
    world.database.state().secured().founds_open = true;
    let status = waits_for(&mut world, "MigrationRefused", "spec.access").await;
    assert!(is(&status, Stalled) && uids(&world) == [Value::Null, Value::Null]);

    world.edit_spec(|spec| spec["access"] = json!({ "anonymous": "Admin" }));
    waits_for(&mut world, "Migrating", "kubectl logs").await;
    // A copy that has begun goes on, as under the operator of an earlier release.
    world.edit_spec(|spec| spec["access"] = Value::Null);
    waits_for(&mut world, "Migrating", "kubectl logs").await;
}

#[tokio::test]
async fn a_graph_that_needs_a_password_is_copied_into_a_cluster_without_access_because_that_is_closed() {
    let mut protected = spec();
    protected["bootstrap"]["neo4j"]["secret"] = json!("login");
    let mut world = World::new(protected);
    world.database.state().secured();
    let status = waits_for(&mut world, "Migrating", "kubectl logs").await;
    assert!(is(&status, AccessControlled) && uids(&world).iter().all(Value::is_string));
}

#[tokio::test]
async fn a_running_copy_is_not_stalled_however_long_it_takes() {
    let world = while_copying().await;
    world.pass().await.unwrap();
    world.let_time_pass(3600);
    world.pass().await.unwrap();
    assert!(!is(&world.status(), Stalled), "{:#?}", world.status());
}

#[tokio::test]
async fn a_migrated_cluster_is_adopted_when_its_manifest_is_applied_again() {
    let mut world = while_copying().await;
    world.run_job(NAME, Pod::Succeeds(0));
    world
        .run_until(|status| status.migration == Some(MigrationState::Done))
        .await;
    crate::recovery::assert_is_adopted(&mut world, spec()).await;
    assert_eq!(uids(&world), [Value::Null, Value::Null]);
}

#[tokio::test]
async fn a_corrected_spec_gets_a_new_job_on_the_same_volume() {
    let mut world = while_copying().await;
    let [failed_job, claim] = uids(&world);
    world.run_job(NAME, Pod::Fails("leave them out with --skip-unsupported"));
    let status = waits_for(
        &mut world,
        "MigrationFailed",
        "with spec.bootstrap.neo4j.skipUnsupported",
    )
    .await;
    assert!(is(&status, Stalled) && !has_endpoints(&world));

    world.edit_spec(|spec| spec["bootstrap"]["neo4j"]["skipUnsupported"] = json!(true));
    waits_for(&mut world, "Migrating", "copies").await;
    let [job, same_claim] = uids(&world);
    assert!(job != failed_job && same_claim == claim);
    assert!(world.object("jobs", NAME).to_string().contains("--skip-unsupported"));
}

#[tokio::test]
async fn a_migration_that_is_taken_out_of_the_spec_leaves_nothing() {
    let mut world = while_copying().await;
    world.edit_spec(|spec| spec["bootstrap"] = Value::Null);
    world.run_until(|status| status.migration.is_none()).await;
    assert!(has_endpoints(&world));
    assert_eq!(uids(&world), [Value::Null, Value::Null]);
}

#[tokio::test]
async fn disks_with_data_are_not_opened_beside_a_migration() {
    let mut world = World::new(json!({ "replicas": 3 }));
    world.run_until_ready().await;
    world.delete_cluster();
    world.put_cluster(spec());
    waits_for(&mut world, "DisksNotEmpty", "spec.bootstrap.neo4j names a database").await;
    assert_eq!(uids(&world), [Value::Null, Value::Null]);
}
