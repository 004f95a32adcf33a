//! The rules of the CRD, evaluated here as an API server evaluates them.

use kotoba_operator::crd::KotobaCluster;
use kube::CustomResourceExt;
use kube::core::cel::{ValidationErrors, Validator};
use serde_json::{Value, json};

fn schema() -> Value {
    let crd = serde_json::to_value(KotobaCluster::crd()).unwrap();
    crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"].clone()
}

fn cluster(spec: Value) -> Value {
    json!({
        "apiVersion": "kotoba.dev/v1alpha1",
        "kind": "KotobaCluster",
        "metadata": { "name": "g" },
        "spec": spec,
    })
}

/// A cluster that is initialized.
fn running(spec: Value) -> Value {
    let mut object = cluster(spec);
    object["status"] = json!({ "clusterId": "uid-g" });
    object
}

fn created(object: &Value) -> Result<(), ValidationErrors> {
    Validator::new().validate(&schema(), object, None)
}

fn edited(old: &Value, new: &Value) -> Result<(), ValidationErrors> {
    Validator::new().validate(&schema(), new, Some(old))
}

fn refusal(outcome: Result<(), ValidationErrors>) -> String {
    let errors = outcome.expect_err("accepted").into_vec();
    assert_eq!(errors.len(), 1, "{errors:?}");
    errors[0].message.clone()
}

#[test]
fn a_cluster_with_nothing_but_a_name_is_accepted() {
    created(&cluster(json!({}))).unwrap();
    created(&cluster(json!({ "replicas": 1 }))).unwrap();
}

#[test]
fn a_name_that_pods_and_services_cannot_have_is_refused() {
    for (name, rule) in [
        ("g".repeat(41), "40 characters"),
        ("9g".into(), "letter"),
        ("a.b".into(), "letter"),
    ] {
        let mut object = cluster(json!({}));
        object["metadata"]["name"] = json!(name);
        let message = refusal(created(&object));
        assert!(message.contains(rule), "{name}: {message}");
    }
}

#[test]
fn more_copies_than_members_are_refused() {
    let message = refusal(created(&cluster(json!({ "replicas": 2, "replicationFactor": 3 }))));
    assert!(
        message.contains("replicationFactor cannot be above replicas"),
        "{message}"
    );
    let old = running(json!({ "replicas": 5, "replicationFactor": 5 }));
    let message = refusal(edited(&old, &running(json!({ "replicas": 3, "replicationFactor": 5 }))));
    assert!(message.contains("lower replicationFactor first"), "{message}");
}

#[test]
fn the_replication_factor_can_be_changed_named_and_left_out() {
    let specs = [
        json!({ "replicas": 3 }),
        json!({ "replicas": 3, "replicationFactor": 3 }),
        json!({ "replicas": 1, "replicationFactor": 1 }),
        json!({ "replicas": 1, "replicationFactor": 3, "autoScale": true }),
        json!({ "partitions": 16 }),
        json!({ "partitions": 32 }),
    ];
    for old in &specs {
        for new in &specs {
            edited(&running(old.clone()), &running(new.clone())).unwrap();
        }
    }
}

#[test]
fn the_resource_allows_no_more_partitions_than_the_database() {
    assert_eq!(
        schema()["properties"]["spec"]["properties"]["partitions"]["maximum"],
        1024.0
    );
}

#[test]
fn a_size_that_is_no_quantity_above_zero_is_refused() {
    for size in ["ten", "0", "-1Gi"] {
        let message = refusal(created(&cluster(json!({ "storage": { "size": size } }))));
        assert!(message.contains("quantity above zero"), "{size}: {message}");
    }
}

#[test]
fn requests_above_their_limits_are_refused_but_not_defaults_that_an_earlier_crd_wrote() {
    let resources = |requests: Value, limits: Value| {
        created(&cluster(
            json!({ "resources": { "requests": requests, "limits": limits } }),
        ))
    };
    resources(json!({ "cpu": 1, "memory": "1Gi" }), json!({ "cpu": "1500m" })).unwrap();
    resources(json!({}), json!({ "memory": "200Mi" })).unwrap();
    resources(
        json!({ "cpu": "100m", "memory": "256Mi" }),
        json!({ "memory": "200Mi" }),
    )
    .unwrap();
    for (request, limit) in [(json!("2Gi"), json!("1Gi")), (json!(2000), json!("1k"))] {
        let message = refusal(resources(json!({ "memory": request }), json!({ "memory": limit })));
        assert!(
            message.contains("requests cannot be above resources.limits"),
            "{message}"
        );
    }
}

#[test]
fn what_is_fixed_at_the_start_cannot_be_edited_added_or_removed() {
    let pairs = [
        (json!({ "storage": {} }), json!({ "storage": { "claimTemplate": {} } })),
        (
            json!({ "storage": { "claimTemplate": { "metadata": { "labels": { "team": "a" } } } } }),
            json!({ "storage": { "claimTemplate": { "metadata": { "labels": { "team": "b" } } } } }),
        ),
    ];
    for (old, new) in pairs {
        let message = refusal(edited(&running(old), &running(new.clone())));
        assert!(message.contains("fixed when the cluster is made"), "{new}: {message}");
    }
}

#[test]
fn regions_that_could_not_be_lost_are_refused_and_only_their_order_can_change() {
    let spec = |replicas: u32, regions: &str| json!({ "replicas": replicas, "topology": { "regions": Vec::from_iter(regions.split(' ')) } });
    let with_copies = |copies: u32, regions: &str| {
        let mut spec = spec(5, regions);
        spec["replicationFactor"] = json!(copies);
        spec
    };
    for accepted in [spec(3, "a b c"), with_copies(5, "a b c"), with_copies(4, "a b c d")] {
        created(&cluster(accepted)).unwrap();
    }
    for (refused, reason) in [
        (spec(3, "a b"), "put spec.readReplicas into the other"),
        (spec(3, "a b a"), "twice"),
        (spec(2, "a b c"), "each region needs a member"),
        (spec(4, "a b c d"), "at least the number of regions"),
        (with_copies(2, "a b c"), "at least the number of regions"),
        (with_copies(4, "a b c"), "half of the copies"),
    ] {
        let message = refusal(created(&cluster(refused)));
        assert!(message.contains(reason), "{message}");
    }
    let (old, without) = (
        running(spec(3, "a b c")),
        running(json!({ "replicas": 3, "topology": {} })),
    );
    edited(&old, &running(spec(3, "c a b"))).unwrap();
    for (old, new) in [(&old, &running(spec(3, "a b d"))), (&old, &without), (&without, &old)] {
        assert!(refusal(edited(old, new)).contains("only their order can change"));
    }
}

#[test]
fn the_size_and_the_class_of_the_storage_can_be_edited_both_ways() {
    let large = running(json!({ "storage": { "size": "20Gi" } }));
    let fast = running(json!({ "storage": { "size": "10Gi", "storageClassName": "fast" } }));
    edited(&large, &fast).unwrap();
    edited(&fast, &large).unwrap();
}

#[test]
fn replicas_wait_only_while_the_database_is_being_founded() {
    let (three, five) = (json!({ "replicas": 3 }), json!({ "replicas": 5 }));
    let with = |spec: &Value, status: Value| {
        let mut object = cluster(spec.clone());
        object["status"] = status;
        object
    };
    edited(&cluster(five.clone()), &cluster(three.clone())).unwrap();
    let waiting = json!({ "observedGeneration": 1 });
    edited(&with(&five, waiting.clone()), &with(&three, waiting)).unwrap();
    let founding = json!({ "bootstrap": { "state": "Started", "seedPodUid": "pod", "clusterId": "uid-g" } });
    let message = refusal(edited(&with(&five, founding.clone()), &with(&three, founding)));
    assert!(message.contains("while the database is being founded"), "{message}");
    edited(&running(three), &running(five)).unwrap();
}

#[test]
fn a_way_in_from_outside_needs_source_ranges_or_an_explicit_word() {
    let exposed = |type_: &str, ranges: Value, open_to_all: bool| {
        created(&cluster(
            json!({ "expose": { "type": type_, "sourceRanges": ranges, "openToAll": open_to_all } }),
        ))
    };
    exposed("LoadBalancer", json!(["203.0.113.0/24"]), false).unwrap();
    exposed("LoadBalancer", json!([]), true).unwrap();
    exposed("NodePort", json!([]), true).unwrap();
    for ranges in [json!([]), json!(["0.0.0.0/0"]), json!(["203.0.113.0/24", "::/0"])] {
        assert!(refusal(exposed("LoadBalancer", ranges, false)).contains("expose.openToAll"));
    }
    assert!(refusal(exposed("NodePort", json!(["203.0.113.0/24"]), false)).contains("does not limit a NodePort"));
    let with_access = |anonymous| {
        let expose = json!({ "type": "NodePort", "openToAll": false });
        created(&cluster(
            json!({ "expose": expose, "access": { "anonymous": anonymous } }),
        ))
    };
    with_access("None").unwrap();
    assert!(refusal(with_access("Reader")).contains("set spec.access"));
}

/// Whatever is under way: what cannot be taken back any more is told by the operator, and refused by the database.
#[test]
fn a_change_may_be_edited_back_at_any_time() {
    let mut old = running(json!({ "replicas": 3, "storage": { "reclaim": { "onScaleIn": "Delete" } } }));
    old["status"]["leaving"] = json!([5]);
    let mut new = old.clone();
    new["spec"]["replicas"] = json!(5);
    edited(&old, &new).unwrap();
    new["spec"] = json!({
        "suspend": true, "update": { "paused": true }, "replacement": { "mode": "Automatic", "afterSeconds": 60 },
    });
    edited(&old, &new).unwrap();
}

#[test]
fn the_cluster_id_is_written_once() {
    let old = running(json!({}));
    edited(&cluster(json!({})), &old).unwrap();
    let mut other = old.clone();
    other["status"]["clusterId"] = json!("uid-other");
    let mut gone = old.clone();
    gone["status"] = json!({ "replicas": 3 });
    for new in [other, gone, cluster(json!({}))] {
        assert!(refusal(edited(&old, &new)).contains("never changes"));
    }
}

#[test]
fn settings_that_do_not_go_together_are_refused() {
    created(&cluster(
        json!({ "config": { "stateCacheMib": 1024, "logFilter": "debug" } }),
    ))
    .unwrap();
    created(&cluster(
        json!({ "config": { "failureTimeoutMs": 1500, "heartbeatIntervalMs": 500 } }),
    ))
    .unwrap();
    for config in [
        json!({ "failureTimeoutMs": 1500 }),
        json!({ "heartbeatIntervalMs": 6000 }),
    ] {
        let message = refusal(created(&cluster(json!({ "config": config }))));
        assert!(message.contains("failureTimeoutMs"), "{message}");
    }
}

#[test]
fn a_recovery_has_one_store_and_can_be_mended_or_removed_but_not_added() {
    let with = |store: Value| cluster(json!({ "replicas": 3, "bootstrap": { "recovery": { "store": store } } }));
    let (bucket, volume, plain) = (
        with(json!({ "url": "s3://b" })),
        with(json!({ "claimName": "c" })),
        cluster(json!({ "replicas": 3 })),
    );
    created(&bucket).unwrap();
    edited(&bucket, &volume).unwrap();
    edited(&bucket, &plain).unwrap();
    assert!(refusal(edited(&plain, &bucket)).contains("cannot be added later"));
    for store in [json!({}), json!({ "url": "s3://b", "claimName": "c" })] {
        assert!(refusal(created(&with(store))).contains("either url or claimName"));
    }
}

#[test]
fn a_recovery_cannot_be_removed_while_it_loads_but_can_be_added_again_then() {
    let at = |state: &str, spec: &Value| {
        let mut object = running(spec.clone());
        object["status"]["recovery"] = json!({ "state": state, "message": "" });
        object
    };
    let with = json!({ "replicas": 3, "bootstrap": { "recovery": { "store": { "claimName": "c" } } } });
    for without in [json!({ "replicas": 3 }), json!({ "replicas": 3, "bootstrap": {} })] {
        let message = refusal(edited(&at("Loading", &with), &at("Loading", &without)));
        assert!(message.contains("while the backup is being loaded"), "{message}");
        edited(&at("Loading", &without), &at("Loading", &without)).unwrap();
        edited(&at("Loading", &without), &at("Loading", &with)).unwrap();
        for state in ["Pending", "Done"] {
            edited(&at(state, &with), &at(state, &without)).unwrap();
            refusal(edited(&at(state, &without), &at(state, &with)));
        }
    }
}

#[test]
fn a_neo4j_is_named_only_for_a_new_cluster_and_stays_while_its_graph_loads() {
    let neo4j = json!({ "address": "neo4j://old" });
    let (with, without) = (json!({ "bootstrap": { "neo4j": neo4j } }), json!({}));
    created(&cluster(with.clone())).unwrap();
    let both = json!({ "bootstrap": { "neo4j": neo4j, "recovery": { "store": { "claimName": "c" } } } });
    assert!(refusal(created(&cluster(both))).contains("remove one of them"));
    let (mut with, without) = (running(with), running(without));
    assert!(refusal(edited(&without, &with)).contains("cannot be added later"));
    edited(&with, &without).unwrap();
    with["status"]["recovery"] = json!({ "state": "Loading", "message": "" });
    assert!(refusal(edited(&with, &without)).contains("while the graph is being loaded"));
}

#[test]
fn a_follower_begins_with_a_whole_backup_and_may_drop_that_later() {
    let follow = json!({ "source": "a:7700" });
    let with = |recovery: Value| cluster(json!({ "follow": follow, "bootstrap": { "recovery": recovery } }));
    let store = json!({ "claimName": "c" });
    let follower = with(json!({ "store": store }));
    created(&follower).unwrap();
    edited(&follower, &running(json!({ "follow": follow }))).unwrap();
    assert!(refusal(created(&cluster(json!({ "follow": follow })))).contains("begins with a backup"));
    for recovery in [
        json!({ "store": store, "to": "latest" }),
        json!({ "store": store, "withUsers": true }),
    ] {
        assert!(refusal(created(&with(recovery))).contains("remove bootstrap.recovery.to and withUsers"));
    }
}
