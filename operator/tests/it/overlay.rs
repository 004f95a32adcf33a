//! `spec.podTemplate`: what reaches the pod, what cannot, and what becomes of an overlay that is wrong.

use kotoba_operator::crd::ConditionType;
use serde_json::{Value, json};

use crate::convergence::running;
use crate::world::{World, is, message, reason};

async fn template(overlay: Value) -> Value {
    let world = World::new(json!({ "podTemplate": overlay }));
    world.pass().await.unwrap();
    let template = world.object("statefulsets", "g")["spec"]["template"].clone();
    assert!(!template.is_null(), "{:#?}", world.status().conditions);
    template
}

fn names(list: &Value) -> Vec<&str> {
    let items = list.as_array().unwrap().iter();
    items.map(|item| item["name"].as_str().unwrap()).collect()
}

#[tokio::test]
async fn placement_sidecars_volumes_and_times_reach_the_pod() {
    let placement = json!({
        "imagePullSecrets": [{ "name": "registry" }],
        "nodeSelector": { "pool": "graphs" },
        "tolerations": [{ "key": "pool", "operator": "Exists" }],
        "priorityClassName": "high",
        "terminationGracePeriodSeconds": 300,
    });
    let mut spec = json!({
        "affinity": { "nodeAffinity": {} },
        "securityContext": { "runAsUser": 1000 },
        "dnsConfig": null,
        "volumes": [{ "name": "scratch", "emptyDir": {} }],
        "containers": [
            { "name": "proxy", "image": "proxy:1", "resources": { "limits": { "cpu": 0.5, "memory": "1Gi" } } },
            {
                "name": "kotoba",
                "env": [{ "name": "KOTOBA_RESERVE_MIB", "value": "1" }],
                "volumeMounts": [{ "name": "scratch", "mountPath": "/var/lib/kotoba-scratch" }],
                "startupProbe": { "failureThreshold": 720 },
                "lifecycle": { "preStop": { "exec": { "command": ["/kotoba", "status"] } } },
            },
        ],
    });
    spec.as_object_mut()
        .unwrap()
        .extend(placement.as_object().unwrap().clone());
    let pod =
        template(json!({ "metadata": { "labels": { "team": "a" }, "annotations": { "mesh": "on" } }, "spec": spec }))
            .await;
    let (spec, member) = (&pod["spec"], &pod["spec"]["containers"][0]);
    for (field, value) in placement.as_object().unwrap() {
        assert_eq!(&spec[field], value, "{field}");
    }
    assert_eq!(pod["metadata"]["labels"]["team"], "a");
    assert_eq!(pod["metadata"]["annotations"]["mesh"], "on");
    assert_eq!(names(&spec["containers"]), ["kotoba", "proxy"]);
    assert_eq!(spec["containers"][1]["resources"]["limits"]["cpu"], "0.5");
    assert_eq!(names(&spec["volumes"]), ["config", "kotoba-tls", "scratch"]);
    assert_eq!(
        names(&member["volumeMounts"]),
        ["data", "config", "kotoba-tls", "scratch"]
    );
    assert_eq!(names(&member["env"]).last(), Some(&"KOTOBA_RESERVE_MIB"));
    assert_eq!(member["startupProbe"]["failureThreshold"], 720);
    assert_eq!(member["startupProbe"]["httpGet"]["path"], "/livez");
    assert_eq!(
        member["lifecycle"]["preStop"],
        json!({ "exec": { "command": ["/kotoba", "status"] } })
    );
    assert_eq!(spec["securityContext"]["runAsUser"], 1000);
    assert_eq!(spec["securityContext"]["runAsNonRoot"], true);
    assert!(spec["affinity"]["podAntiAffinity"].is_object());
}

#[tokio::test]
async fn the_operators_own_fields_win() {
    let overlay = json!({
        "metadata": {
            "name": "mine",
            "labels": { "kotoba.dev/cluster": "other", "app.kubernetes.io/name": "kotoba-operator" },
            "annotations": { "kotoba.dev/recipe": "mine" },
        },
        "spec": {
            "serviceAccountName": "admin",
            "hostname": "mine",
            "volumes": [{ "name": "config", "emptyDir": {} }],
            "topologySpreadConstraints": [{ "topologyKey": "topology.kubernetes.io/zone", "maxSkew": 9, "whenUnsatisfiable": "DoNotSchedule" }],
            "containers": [{
                "name": "kotoba",
                "image": "mine:1",
                "command": ["sh"],
                "args": ["dev"],
                "resources": { "limits": { "memory": "1Mi" } },
                "env": [{ "name": "KOTOBA_DATA_DIR", "value": "/tmp" }, { "name": "POD_NAME", "value": "mine" }],
                "ports": [{ "name": "peer", "containerPort": 1 }],
                "readinessProbe": { "exec": { "command": ["true"] } },
            }],
        },
    });
    let (mut laid, mut plain) = (template(overlay).await, template(json!({})).await);
    for pod in [&mut laid, &mut plain] {
        let recipe = pod["metadata"]["annotations"]["kotoba.dev/recipe"].take();
        assert!(recipe.as_str().unwrap().starts_with("{\"template\""), "{recipe}");
    }
    assert_eq!(laid, plain);
}

#[tokio::test]
async fn an_overlay_that_fits_no_pod_is_told_by_its_path_and_changes_nothing() {
    let member = |fields: Value| {
        let mut container = fields;
        container["name"] = json!("kotoba");
        json!({ "spec": { "containers": [container] } })
    };
    let mount = |path: &str| member(json!({ "volumeMounts": [{ "name": "x", "mountPath": path }] }));
    let mut world = running(3).await;
    let set = world.object("statefulsets", "g");
    for (overlay, words) in [
        (
            json!({ "nodeSelector": {} }),
            "spec.podTemplate.nodeSelector is not a field",
        ),
        (
            member(json!({ "envs": [] })),
            "spec.podTemplate.spec.containers[0].envs is not a field",
        ),
        (
            json!({ "spec": { "tolerations": "all" } }),
            "spec.podTemplate.spec.tolerations: invalid type",
        ),
        (
            json!({ "metadata": { "labels": { "mesh": true } } }),
            "spec.podTemplate.metadata.labels.mesh: invalid type",
        ),
        (mount("/var/lib/kotoba/log"), "would hide the member's data"),
        (mount("var/x/../lib//kotoba/"), "would hide the member's data"),
        (
            member(json!({ "env": [{ "name": "KOTOBA_PEERS", "value": "a:1" }] })),
            "sets KOTOBA_PEERS",
        ),
    ] {
        world.edit_spec(|spec| spec["podTemplate"] = overlay);
        world.pass().await.unwrap();
        let status = world.status();
        assert_eq!(reason(&status, ConditionType::Stalled), "InvalidSpec");
        let told = message(&status, ConditionType::Ready);
        assert!(told.contains(words) && is(&status, ConditionType::Stalled), "{told}");
        assert_eq!(world.object("statefulsets", "g"), set);
    }
    world.edit_spec(|spec| spec["podTemplate"] = json!({}));
    assert!(!is(&world.run_until_ready().await, ConditionType::Stalled));
    assert_eq!(world.api.deleted(), Vec::<String>::new());
}

#[tokio::test]
async fn no_member_is_stopped_for_a_pod_that_the_api_server_would_refuse() {
    let mut world = running(3).await;
    let set = world.object("statefulsets", "g");
    world.api.kubernetes.lock().unwrap().refuses = Some(("pods", "no PriorityClass with name high was found"));
    world.edit_spec(|spec| spec["podTemplate"] = json!({ "spec": { "priorityClassName": "high" } }));
    for _ in 0..3 {
        world.pass().await.unwrap();
        world.tick().await;
    }
    let status = world.status();
    assert_eq!(
        message(&status, ConditionType::Stalled),
        "refused by Kubernetes: Pod of StatefulSet g, in a dry run: no PriorityClass with name high was found"
    );
    assert!(is(&status, ConditionType::Stalled) && is(&status, ConditionType::Available));
    assert_eq!(
        (world.object("statefulsets", "g"), world.api.deleted()),
        (set, Vec::new())
    );
    let asked = world.api.kubernetes.lock().unwrap().dry_runs[0]["spec"].clone();
    assert_eq!(
        (&asked["priorityClassName"], names(&asked["volumes"])),
        (&json!("high"), vec!["config", "kotoba-tls", "data"])
    );

    // A quota that the members fill has room for the pod that replaces one.
    world.api.kubernetes.lock().unwrap().refuses = Some(("pods", "exceeded quota: pods"));
    world.run_until_ready().await;
    assert_eq!(world.api.deleted(), ["pods g-2", "pods g-1", "pods g-0"]);
    world.api.kubernetes.lock().unwrap().dry_runs.clear();
    world.pass().await.unwrap();
    assert!(
        world.api.kubernetes.lock().unwrap().dry_runs.is_empty(),
        "asked at rest"
    );
}

#[tokio::test]
async fn labels_and_annotations_reach_service_account_and_claims() {
    let metadata =
        json!({ "labels": { "team": "a", "kotoba.dev/cluster": "other" }, "annotations": { "cloud": "role" } });
    let world = World::new(json!({
        "service": { "metadata": metadata, "ipFamilyPolicy": "PreferDualStack" },
        "serviceAccount": { "metadata": metadata },
        "storage": { "claimTemplate": { "metadata": metadata, "volumeAttributesClassName": "fast" } },
    }));
    world.pass().await.unwrap();
    let service = world.object("services", "g");
    let claim = world.object("statefulsets", "g")["spec"]["volumeClaimTemplates"][0].clone();
    assert_eq!(service["spec"]["ipFamilyPolicy"], "PreferDualStack");
    assert_eq!(claim["spec"]["volumeAttributesClassName"], "fast");
    for object in [service, claim, world.object("serviceaccounts", "g")] {
        let (labels, annotations) = (&object["metadata"]["labels"], &object["metadata"]["annotations"]);
        assert_eq!(
            [&labels["team"], &labels["kotoba.dev/cluster"], &annotations["cloud"]],
            ["a", "g", "role"]
        );
    }
}
