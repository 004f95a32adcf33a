//! The resource is deleted and created again, or is protected from that.

use kotoba_operator::crd::ConditionType::Ready;
use serde_json::{Value, json};

use super::{assert_stalled, settle, uids};
use crate::security::{password_of, running};
use crate::world::{World, is};

const SECRETS: [&str; 5] = ["g-authority", "g-certificates", "g-admin", "shop", "shop-tls"];

fn with_users() -> Value {
    let shop = json!({ "name": "shop", "role": "Writer", "passwordSecret": "shop", "certificateSecret": "shop-tls" });
    json!({ "access": { "users": [shop] } })
}

#[tokio::test]
async fn orphaned_objects_are_adopted_without_a_restart_or_a_closed_service() {
    let mut spec = with_users();
    spec["expose"] = json!({});
    let mut world = running(spec.clone()).await;
    settle(&mut world).await;
    let before = (
        uids(&world, "pods"),
        uids(&world, "statefulsets"),
        world.status().cluster_id,
    );
    let selector = |world: &World| world.object("services", "g-external")["spec"]["selector"].clone();
    let open = selector(&world);
    world.orphan_cluster();
    world.api.store().edit("services", "g-external", |service| {
        service["metadata"]["ownerReferences"] = json!([])
    });
    world.put_cluster(spec);
    for _ in 0..8 {
        world.pass().await.unwrap();
        assert_eq!(selector(&world), open);
        world.tick().await;
    }
    let status = world.status();
    assert!(is(&status, Ready), "{status:#?}");
    assert_eq!(
        (uids(&world, "pods"), uids(&world, "statefulsets"), status.cluster_id),
        before
    );
    let owner = &world.object("statefulsets", "g")["metadata"]["ownerReferences"][0];
    assert_eq!(owner["uid"], uids(&world, "kotobaclusters")[0]);
}

#[tokio::test]
async fn an_object_with_the_label_but_with_another_owner_is_not_adopted() {
    let mut world = World::new(json!({}));
    let owner = json!({ "apiVersion": "v1", "kind": "Other", "name": "o", "uid": "o" });
    let metadata = json!({ "name": "g", "labels": { "kotoba.dev/cluster": "g" }, "ownerReferences": [owner] });
    world.put("services", json!({ "metadata": metadata }));
    assert_stalled(&settle(&mut world).await, &["Service g", "belongs to something else"]);
}

#[tokio::test]
async fn the_ca_and_the_passwords_outlive_the_cluster_and_its_disks() {
    let mut spec = with_users();
    spec["storage"] = json!({ "reclaim": { "onClusterDelete": "Delete" } });
    let mut world = running(spec).await;
    let before = SECRETS.map(|name| world.secret(name));
    assert_eq!(password_of(&world, "admin").as_ref(), before[2].get("password"));
    world.pass().await.unwrap();
    let gone = world.delete_cluster();
    world.hear_of_deletion(&gone).await;
    assert_eq!(uids(&world, "persistentvolumeclaims").len(), 0);
    world.put_cluster(with_users());
    settle(&mut world).await;
    assert!(SECRETS.map(|name| world.secret(name)) == before, "the Secrets are new");
}

#[tokio::test]
async fn secrets_that_an_earlier_operator_made_lose_their_owners() {
    let mut world = running(with_users()).await;
    let owners = world.object("statefulsets", "g")["metadata"]["ownerReferences"].clone();
    for name in SECRETS {
        world.api.store().edit("secrets", name, |secret| {
            secret["metadata"]["ownerReferences"] = owners.clone();
            secret["metadata"]["annotations"] = json!({});
        });
    }
    settle(&mut world).await;
    world.delete_cluster();
    assert_eq!(uids(&world, "secrets").len(), SECRETS.len());
}

#[tokio::test]
async fn a_generated_password_of_another_cluster_outlives_that_cluster_and_its_disks() {
    let mut world = World::new(with_users());
    world.database.state().secured();
    let original = json!({ "apiVersion": "kotoba.dev/v1alpha1", "kind": "KotobaCluster", "name": "old", "uid": "old" });
    let labels = json!({ "kotoba.dev/cluster": "old", "app.kubernetes.io/managed-by": "kotoba-operator" });
    let metadata = json!({ "name": "shop", "labels": labels, "ownerReferences": [original] });
    world.put(
        "secrets",
        json!({ "metadata": metadata, "data": { "password": "bG9uZyBlbm91Z2g=" } }),
    );
    world.run_until_ready().await;
    world.delete_cluster();
    assert_eq!(world.secret("shop")["password"], "long enough");
}

#[tokio::test]
async fn the_status_says_when_the_namespace_of_a_protected_cluster_is_not_protected() {
    const PROTECTION: &str = "kotoba.dev/deletion-protection";
    let mut world = running(json!({})).await;
    let mut protection = async |namespace_annotations: Value| {
        let namespace = json!({ "metadata": { "name": "graphs", "annotations": namespace_annotations } });
        let key = ("namespaces".into(), String::new(), "graphs".into());
        world.api.store().put(key, namespace);
        world.annotate(PROTECTION, "true");
        let status = world.run_until_ready().await;
        let mut conditions = status.conditions.into_iter();
        let condition = conditions.find(|condition| condition.type_ == "DeletionProtected");
        condition.map_or_else(String::new, |condition| {
            format!("{} {}", condition.status, condition.message)
        })
    };
    let said = protection(json!({})).await;
    let command = format!("kubectl annotate namespace graphs {PROTECTION}=true");
    assert!(said.starts_with("False") && said.ends_with(&command), "{said}");
    assert!(protection(json!({ PROTECTION: "true" })).await.starts_with("True"));
}
