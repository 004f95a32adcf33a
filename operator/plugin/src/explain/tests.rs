use k8s_openapi::jiff::{SignedDuration, Timestamp};
use kotoba_operator::crd::ReclaimPolicy;
use kotoba_operator::observe::Pod;
use serde_json::{Value, json};

use super::*;

fn cluster(status: Value) -> KotobaCluster {
    serde_json::from_value(json!({
        "apiVersion": "kotoba.dev/v1alpha1",
        "kind": "KotobaCluster",
        "metadata": { "name": "g", "namespace": "graphs", "generation": 2 },
        "spec": {},
        "status": status,
    }))
    .unwrap()
}

fn condition(type_: &str, status: &str, reason: &str, message: &str) -> Value {
    json!({
        "type": type_, "status": status, "reason": reason, "message": message,
        "lastTransitionTime": "2026-01-02T03:04:05Z",
    })
}

fn blocked(predicate: &str) -> KotobaCluster {
    cluster(json!({
        "observedGeneration": 2,
        "operation": {
            "type": "ScaleOut", "phase": "JoinMember", "startedAt": "2026-01-02T03:04:05Z",
            "blockedBy": { "predicate": predicate, "message": "g-1 is down" },
        },
    }))
}

/// An operator works, and all pods are ready.
fn unsuspicious() -> Live {
    let ready = Pod {
        ready: true,
        ..Pod::default()
    };
    Live {
        pods: Ok((0..3).map(|slot| (format!("g-{slot}"), ready.clone())).collect()),
        operator: Operator::Working,
        now: "2026-01-02T03:04:05Z".parse().unwrap(),
    }
}

fn says(findings: &[Finding]) -> Vec<&str> {
    findings.iter().map(|finding| finding.says.as_str()).collect()
}

#[test]
fn a_cluster_that_is_fine_is_told_to_be_fine() {
    let fine = cluster(json!({
        "observedGeneration": 2,
        "conditions": [
            condition("Ready", "True", "AllGood", "3 members serve"),
            condition("Degraded", "False", "None", ""),
        ],
    }));
    let findings = explain(&fine, &unsuspicious());
    assert_eq!(
        says(&findings),
        ["It is fine: the cluster is ready, no operation is in progress, and nothing is waiting."]
    );
}

#[test]
fn a_wait_is_told_with_its_reason_and_what_to_do() {
    let findings = explain(&blocked("MembersDown"), &unsuspicious());
    assert_eq!(
        says(&findings),
        [
            "ScaleOut is under way, at JoinMember; it waits, because members are down, and continuing without them \
             could lose a majority: g-1 is down"
        ]
    );
    assert!(findings[0].to_do.as_ref().unwrap().contains("kubectl describe pod"));
}

#[test]
fn an_operation_that_does_not_move_is_told_with_how_far_it_is() {
    let stalled = cluster(json!({
        "observedGeneration": 2,
        "operation": {
            "type": "ScaleIn", "phase": "DrainMember", "startedAt": "2026-01-02T03:04:05Z",
            "progress": { "done": 3, "total": 18 }, "progressedAt": "2026-01-02T03:14:05Z",
        },
        "conditions": [condition("Progressing", "True", "Stalled", "no progress since 2026-01-02T03:14:05Z")],
    }));
    let findings = explain(&stalled, &unsuspicious());
    assert_eq!(
        says(&findings),
        [
            "ScaleIn is under way, at DrainMember, 3 of 18 done; it waits for nobody.",
            "It is changing (Stalled): no progress since 2026-01-02T03:14:05Z",
        ]
    );
    assert!(findings[1].to_do.is_some());
}

/// That every rule has a text is seen to by the compiler; that it is found by its name, and says what to do, here.
#[test]
fn every_predicate_has_an_explanation() {
    for predicate in Predicate::ALL {
        let findings = explain(&blocked(predicate.as_str()), &unsuspicious());
        assert!(findings[0].says.contains("it waits, because"), "{predicate:?}");
        let to_do = findings[0].to_do.is_some();
        assert!(
            to_do || !predicate.needs_person(),
            "{predicate:?} needs a person, who is not told what to do"
        );
    }
}

#[test]
fn a_rule_of_a_newer_operator_is_told_by_its_name() {
    let findings = explain(&blocked("FullMoon"), &unsuspicious());
    assert!(
        findings[0].says.ends_with("it waits for FullMoon: g-1 is down"),
        "{findings:?}"
    );
    let findings = explain(&blocked("StepFailed"), &unsuspicious());
    assert!(findings[0].says.contains("its last step failed"), "{findings:?}");
}

#[test]
fn conditions_are_told_where_they_are_not_as_one_wants_them() {
    let troubled = cluster(json!({
        "observedGeneration": 2,
        "conditions": [
            condition("Ready", "False", "Degraded", "g-1 is down"),
            condition("Available", "True", "QuorumReduced", ""),
            condition("QuorumAtRisk", "True", "QuorumCritical", "3 partitions"),
            condition("Balanced", "Unknown", "NotObserved", "no member answers"),
            condition("VolumesHealthy", "Unknown", "NotObserved", "no member answers"),
        ],
    }));
    assert_eq!(
        says(&explain(&troubled, &unsuspicious())),
        [
            "It is not ready (Degraded): g-1 is down",
            "It is one loss from losing a majority (QuorumCritical): 3 partitions",
            "It is not known whether it is balanced, or running on healthy disks: no member answers",
        ]
    );
}

/// Nothing is under way while the operator holds still because of them.
#[test]
fn what_kubernetes_refuses_and_what_a_person_has_to_look_at_is_told_with_what_to_do() {
    for (reason, to_do) in [
        ("Refused", "a quota, a policy or a webhook"),
        ("CopiedDisk", "what the process says"),
        ("ClusterIdMismatch", "compare status.clusterId"),
    ] {
        let held = cluster(json!({
            "observedGeneration": 2,
            "conditions": [
                condition("Ready", "False", reason, "it says why"),
                condition("ClusterIdConsistent", "False", reason, "it says why"),
            ],
        }));
        let findings = explain(&held, &unsuspicious());
        assert_eq!(findings[0].says, format!("It is not ready ({reason}): it says why"));
        assert!(findings[0].to_do.as_ref().unwrap().contains(to_do), "{findings:?}");
        assert_eq!(findings[1].to_do, None, "it is said twice");
    }
}

#[test]
fn a_deletion_is_told_with_what_becomes_of_the_disks() {
    let mut gone = cluster(json!({ "clusterId": "uid-g", "observedGeneration": 2 }));
    gone.metadata.deletion_timestamp = serde_json::from_value(json!("2026-01-02T03:04:05Z")).unwrap();
    assert_eq!(
        says(&explain(&gone, &unsuspicious())),
        ["It is being deleted. Its disks stay."]
    );
    gone.spec.storage.reclaim.on_cluster_delete = ReclaimPolicy::Delete;
    assert!(
        explain(&gone, &unsuspicious())[0]
            .says
            .contains("the operator deletes its disks")
    );
}

#[test]
fn every_condition_is_told_when_it_is_not_known() {
    let all = ConditionType::ALL.iter().enumerate();
    let all: Vec<Value> = all
        .map(|(number, type_)| condition(type_.as_str(), "Unknown", "NotObserved", &format!("cause {number}")))
        .collect();
    let unknown = cluster(json!({ "observedGeneration": 2, "conditions": all }));
    assert_eq!(explain(&unknown, &unsuspicious()).len(), ConditionType::ALL.len());
}

#[test]
fn a_resource_that_no_operator_saw_leads_to_the_operator() {
    for cluster in [cluster(Value::Null), cluster(json!({ "observedGeneration": 1 }))] {
        let live = Live {
            operator: Operator::Unchecked("forbidden".into()),
            ..unsuspicious()
        };
        assert_eq!(explain(&cluster, &live)[0].to_do.as_deref(), Some(advice::OPERATOR));
    }
}

fn ready() -> KotobaCluster {
    cluster(json!({
        "observedGeneration": 2,
        "readyReplicas": 3,
        "lastObservedTime": "2026-01-02T03:04:05Z",
        "conditions": [
            condition("Ready", "True", "AllGood", "3 of 3 members serve"),
            condition("Available", "True", "QuorumHealthy", ""),
        ],
    }))
}

#[test]
fn a_status_that_the_pods_contradict_is_not_believed() {
    let pending = Pod {
        trouble: Some("3 nodes were unschedulable".into()),
        ..Pod::default()
    };
    let live = Live {
        pods: Ok([("g-0".to_owned(), pending)].into()),
        operator: Operator::Unchecked("forbidden".into()),
        ..unsuspicious()
    };
    assert_eq!(
        says(&explain(&ready(), &live)),
        [
            "Its status is out of date, because it counts 3 ready pods, and there are 0. It last said that Ready was True \
             (AllGood).",
            "No member has a ready pod, so its Service takes no clients.",
            "The pod g-0 is not running: 3 nodes were unschedulable",
            "The pod g-1 does not exist.",
            "The pod g-2 does not exist.",
            "Whether an operator is running could not be checked: forbidden",
        ]
    );
}

#[test]
fn a_user_who_may_read_only_the_resource_learns_its_age_and_what_was_not_checked() {
    let mut live = Live {
        pods: Err("forbidden".into()),
        operator: Operator::Unchecked("forbidden".into()),
        ..unsuspicious()
    };
    let findings = explain(&ready(), &live);
    assert!(findings[0].says.starts_with("It is fine as far as could be checked"));
    assert_eq!(findings.len(), 3, "{findings:?}");
    live.now += SignedDuration::from_mins(4);
    let findings = explain(&ready(), &live);
    assert!(findings[0].says.contains("has not reached the database since"));
}

#[test]
fn no_member_is_to_be_replaced_without_a_majority() {
    let lost = condition("VolumesHealthy", "False", "LostVolume", "g-1 has lost its disk");
    for other in [
        condition("Available", "False", "NoQuorum", "no leader"),
        condition("Stalled", "True", "MajorityLost", "run `kubectl kotoba rescue g`"),
    ] {
        let broken = cluster(json!({ "observedGeneration": 2, "conditions": [lost, other] }));
        let all = format!("{:?}", explain(&broken, &unsuspicious()));
        assert!(all.contains("kubectl kotoba rescue"), "{all}");
        assert!(!all.contains("replace-member") && !all.contains("--from-disk"), "{all}");
    }
}

#[test]
fn what_was_said_of_an_earlier_spec_is_not_repeated() {
    let mut former = condition("Degraded", "True", "MembersDown", "not serving: g-1");
    former["observedGeneration"] = json!(1);
    let invalid = condition("Ready", "False", "InvalidSpec", "it says why");
    let stopped = cluster(json!({ "observedGeneration": 2, "conditions": [invalid, former] }));
    assert_eq!(
        says(&explain(&stopped, &unsuspicious())),
        ["It is not ready (InvalidSpec): it says why"]
    );
}

#[test]
fn a_suspended_schedule_is_no_reason_to_resume_the_cluster() {
    let archiving = condition("Archiving", "False", "Suspended", "the schedule is suspended");
    let running = cluster(json!({ "observedGeneration": 2, "conditions": [archiving] }));
    assert_eq!(explain(&running, &unsuspicious())[0].to_do, None);
}

/// An API server that has these objects by their paths, and forbids all other reads.
fn kubernetes(objects: Value) -> Kubernetes {
    let service = tower::service_fn(move |request: tonic::codegen::http::Request<kube::client::Body>| {
        let forbidden = json!({ "status": "Failure", "code": 403, "reason": "Forbidden", "message": "forbidden" });
        let (code, answer) = (objects.get(request.uri().path())).map_or((403, forbidden), |found| (200, found.clone()));
        let body = kube::client::Body::from(answer.to_string().into_bytes());
        std::future::ready(tonic::codegen::http::Response::builder().status(code).body(body))
    });
    Kubernetes {
        client: kube::Client::new(service, "graphs"),
        namespace: "graphs".into(),
    }
}

fn operator_pods(namespace: &str, watched: &str) -> Value {
    let variables = json!([
        { "name": "KOTOBA_WATCH_NAMESPACES", "value": watched },
        { "name": "KOTOBA_LEASE_NAME", "value": "ours" },
    ]);
    let pod = json!({
        "metadata": { "name": "operator", "namespace": namespace },
        "spec": { "containers": [{ "name": "operator", "env": variables }] },
    });
    json!({ "metadata": {}, "items": [pod] })
}

fn lease(age_s: i64) -> Value {
    let renewed = Timestamp::now() - SignedDuration::from_secs(age_s);
    json!({ "metadata": {}, "spec": { "holderIdentity": "operator", "renewTime": format!("{renewed:.6}") } })
}

#[tokio::test]
async fn an_operator_works_only_if_it_manages_the_namespace_and_renews_its_lease() {
    let of_system = "/apis/coordination.k8s.io/v1/namespaces/system/leases/ours";
    let of_graphs = "/apis/coordination.k8s.io/v1/namespaces/graphs/leases/ours";
    let (all, own) = ("/api/v1/pods", "/api/v1/namespaces/graphs/pods");
    for (objects, expected) in [
        (
            json!({ all: operator_pods("system", ""), of_system: lease(0) }),
            "Working",
        ),
        (
            json!({ all: operator_pods("system", "a,graphs"), of_system: lease(60) }),
            "renews the lease system/ours",
        ),
        (
            json!({ all: operator_pods("system", "a"), of_system: lease(0) }),
            "manages the namespace graphs",
        ),
        (json!({ all: operator_pods("system", "") }), "Unchecked"),
        (
            json!({ own: operator_pods("graphs", "graphs"), of_graphs: lease(0) }),
            "Working",
        ),
        (json!({}), "Unchecked"),
    ] {
        let found = format!("{:?}", operator::find(&kubernetes(objects)).await);
        assert!(found.contains(expected), "{found} instead of {expected}");
    }
}

#[tokio::test]
async fn a_cluster_without_operator_and_pods_is_neither_fine_nor_shown_as_ready() {
    let none = json!({ "metadata": {}, "items": [] });
    let kubernetes = kubernetes(json!({
        "/apis/kotoba.dev/v1alpha1/namespaces/graphs/kotobaclusters/g": ready(),
        "/api/v1/namespaces/graphs/pods": none,
        "/api/v1/pods": none,
    }));
    let findings = super::cluster(&kubernetes, "g").await.unwrap();
    assert!(
        findings[0].says.contains("out of date, because no operator"),
        "{findings:?}"
    );
    assert!(
        findings[1].says.starts_with("No member has a ready pod"),
        "{findings:?}"
    );
    let shown = checked_cluster(&kubernetes, "g").await.unwrap();
    let summary = show::summary(&shown).to_json();
    assert!(summary["ready"].as_str().unwrap().starts_with("Unknown (OutOfDate)"));
    assert_eq!(summary["members"], "0 of 3 serve");
    assert_eq!(show::partitions(&shown).to_json()["without_leader"], Value::Null);
}
