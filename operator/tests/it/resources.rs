//! `KotobaDatabase` and `KotobaUser`: what they create, what they leave alone, and what their deletion takes along.

use std::collections::BTreeSet;

use k8s_openapi::jiff::Timestamp;
use kotoba_operator::names::ClusterName;
use kotoba_operator::resources::reconcile_resources;
use kotoba_proto::v1::{ListedDatabase, ManagedUser, SetUserRequest};
use kotoba_tls::Identity;
use kube::runtime::watcher::Event;
use serde_json::{Value, json};

use crate::rights::Call;
use crate::security::{password_of, put_secret, running};
use crate::world::World;

const DATABASES: &str = "kotobadatabases";
const USERS: &str = "kotobausers";

async fn closed() -> World {
    running(json!({ "access": {} })).await
}

impl World {
    /// The resource is a minute old, or a little younger than those before it.
    fn apply(&self, plural: &str, name: &str, mut spec: Value) {
        spec["cluster"] = json!("g");
        let earlier = self.api.store().all(plural).len() as i64;
        let created = Timestamp::from_second(Timestamp::now().as_second() - 60 + earlier).unwrap();
        let metadata = json!({ "name": name, "generation": 1, "creationTimestamp": created.to_string() });
        let kind = if plural == USERS {
            "KotobaUser"
        } else {
            "KotobaDatabase"
        };
        let object = json!({ "apiVersion": "kotoba.dev/v1alpha1", "kind": kind, "metadata": metadata, "spec": spec });
        self.put(plural, object);
    }

    /// Deletes a `KotobaDatabase`, and gives the operator its last state as a watch does.
    fn delete_database(&self, name: &str) {
        let last = serde_json::from_value(self.object(DATABASES, name)).unwrap();
        self.api.store().delete(DATABASES, name);
        self.context.watched.note_database(None, &Event::Delete(last));
    }

    fn apply_guest(&self, mut spec: Value) {
        spec["cluster"] = json!("g");
        spec["clusterNamespace"] = json!("graphs");
        let metadata = json!({ "name": "app", "generation": 1, "creationTimestamp": "2026-01-01T00:00:00Z" });
        let user =
            json!({ "apiVersion": "kotoba.dev/v1alpha1", "kind": "KotobaUser", "metadata": metadata, "spec": spec });
        let stored = self.api.store().put((USERS.into(), "shop".into(), "app".into()), user);
        self.context
            .watched
            .note_user(None, &Event::Apply(serde_json::from_value(stored).unwrap()));
    }

    fn is_stalled(&self, plural: &str, name: &str) -> bool {
        let stalled = self.object(plural, name)["status"]["conditions"][1].clone();
        assert_eq!(stalled["type"], "Stalled");
        stalled["status"] == "True"
    }

    async fn pass_over_resources(&self) {
        let name = ClusterName {
            namespace: "graphs".to_owned(),
            name: "g".to_owned(),
        };
        reconcile_resources(&name, &self.context).await.unwrap();
    }

    /// Returns the status and the reason of the condition `Ready` after a pass.
    async fn readiness(&self, plural: &str, name: &str) -> String {
        self.pass_over_resources().await;
        let ready = self.object(plural, name)["status"]["conditions"][0].clone();
        format!(
            "{} {}",
            ready["status"].as_str().unwrap(),
            ready["reason"].as_str().unwrap()
        )
    }

    fn databases(&self) -> Vec<String> {
        let mut state = self.database.state();
        let databases = state.secured().resources.databases.iter();
        databases.map(|database| database.name.clone()).collect()
    }

    fn add_database_by_hand(&self, name: &str) {
        self.database
            .state()
            .secured()
            .resources
            .databases
            .push(ListedDatabase {
                name: name.to_owned(),
                number: 1_000,
                is_online: true,
                ..ListedDatabase::default()
            });
    }

    fn managed_user(&self, name: &str) -> Option<ManagedUser> {
        self.database.state().secured().resources.users.get(name)?.user.clone()
    }
}

pub async fn calls_of_resources() -> BTreeSet<Call> {
    let world = closed().await;
    world.apply(DATABASES, "shop", json!({ "deletionPolicy": "Delete" }));
    world.apply(USERS, "app", json!({ "passwordSecret": "app" }));
    world.pass_over_resources().await;
    world.delete_database("shop");
    world.pass_over_resources().await;
    world.api.calls()
}

#[tokio::test]
async fn a_database_is_dropped_only_if_someone_has_deleted_the_resource_that_created_it() {
    type Event = fn(&World);
    let events: [(&str, bool, Event); 7] = [
        ("nothing", true, |_| {}),
        ("the namespace ends", false, |world| {
            world.api.kubernetes.lock().unwrap().is_ending = true
        }),
        ("the CRD ends", false, |world| {
            let words = "create not allowed while custom resource definition is terminating";
            world.api.kubernetes.lock().unwrap().refuses = Some((DATABASES, words));
        }),
        ("the CRD is gone", false, |world| {
            world.api.kubernetes.lock().unwrap().undefined = Some(DATABASES)
        }),
        ("the resource is renamed", false, |world| {
            world.apply(DATABASES, "other", json!({ "name": "shop" }))
        }),
        ("the resource is applied again", false, |world| {
            world.apply(DATABASES, "shop", json!({}))
        }),
        ("the cluster is applied again", false, |world| {
            let mut store = world.api.store();
            store.edit("kotobaclusters", "g", |cluster| {
                cluster["metadata"]["uid"] = json!("another")
            });
        }),
    ];
    let world = closed().await;
    for (what, is_dropped, event) in events {
        world.apply(DATABASES, "shop", json!({ "deletionPolicy": "Delete" }));
        assert_eq!(world.readiness(DATABASES, "shop").await, "True Created", "{what}");
        world.delete_database("shop");
        event(&world);
        world.pass_over_resources().await;
        // A database that was spared is not dropped later either.
        *world.api.kubernetes.lock().unwrap() = Default::default();
        ["shop", "other"]
            .iter()
            .for_each(|name| world.api.store().delete(DATABASES, name));
        world.pass_over_resources().await;
        assert_eq!(world.databases().is_empty(), is_dropped, "{what}");
        world.database.state().secured().resources.databases.clear();
    }
}

#[tokio::test]
async fn a_retained_or_adopted_database_stays_and_a_dropped_one_is_not_created_again() {
    let world = closed().await;
    world.add_database_by_hand("old");
    world.apply(DATABASES, "old", json!({ "deletionPolicy": "Delete" }));
    world.apply(DATABASES, "shop", json!({ "deletionPolicy": "Delete" }));
    world.apply(
        DATABASES,
        "a-rival",
        json!({ "name": "shop", "deletionPolicy": "Delete" }),
    );
    assert_eq!(world.readiness(DATABASES, "old").await, "True Adopted");
    assert_eq!(world.readiness(DATABASES, "a-rival").await, "False NameTaken");
    let retain = |shop: &mut Value| shop["spec"]["deletionPolicy"] = json!("Retain");
    world.api.store().edit(DATABASES, "shop", retain);
    assert_eq!(world.readiness(DATABASES, "shop").await, "True Created");
    ["old", "shop", "a-rival"]
        .iter()
        .for_each(|name| world.delete_database(name));
    world.pass_over_resources().await;
    assert_eq!(world.databases(), ["old", "shop"]);

    world.apply(DATABASES, "new", json!({}));
    world.pass_over_resources().await;
    world.database.state().secured().resources.databases.clear();
    assert_eq!(world.readiness(DATABASES, "new").await, "False Dropped");
    assert!(world.is_stalled(DATABASES, "new") && world.events().contains(&"Dropped".to_owned()));
    let series = r#"kotoba_resource_stalled{namespace="graphs",name="new",kind="KotobaDatabase",reason="Dropped"} 1"#;
    assert!(world.context.metrics.encode().unwrap().contains(series));
    assert!(world.databases().is_empty());
    world.add_database_by_hand("new");
    assert_eq!(world.readiness(DATABASES, "new").await, "True Adopted");
    assert!(!world.is_stalled(DATABASES, "new") && !world.context.metrics.encode().unwrap().contains(series));
}

#[tokio::test]
async fn a_user_gets_its_secrets_and_rights_and_goes_with_its_resource() {
    let mut world = closed().await;
    let grants = json!([{ "database": "shop", "role": "Architect" }]);
    world.apply(
        USERS,
        "app",
        json!({ "passwordSecret": "app", "certificateSecret": "app-tls", "grants": grants }),
    );
    assert_eq!(world.readiness(USERS, "app").await, "False WaitingForDatabase");
    world.apply(DATABASES, "shop", json!({}));
    assert_eq!(world.readiness(USERS, "app").await, "True Created");
    let secret = world.secret("app");
    let user = world.managed_user("app").unwrap();
    assert_eq!((user.home(), &*user.grants["shop"]), ("shop", "architect"));
    assert_eq!(password_of(&world, "app").as_ref(), Some(&secret["NEO4J_PASSWORD"]));
    let connection = ["NEO4J_URI", "NEO4J_USERNAME", "NEO4J_DATABASE"].map(|key| &*secret[key]);
    assert_eq!(connection, ["neo4j+s://g.graphs.svc:7687", "app", "shop"]);
    assert_eq!(world.object("configmaps", "g-ca")["data"]["ca.crt"], secret["ca.crt"]);
    let identity = Identity::in_pem(&world.secret("app-tls")["tls.crt"]);
    assert_eq!(identity, Some(Identity::User("app".to_owned())));

    // Neither kind of pass changes anything at rest.
    let state = |world: &World| {
        (
            world.database.state().secured().resources.changes,
            world.object("secrets", "app"),
        )
    };
    let before = state(&world);
    world.run_until_ready().await;
    world.pass_over_resources().await;
    assert_eq!(state(&world), before);

    // The user changes the password, which clears its source.
    let own = |user: &mut SetUserRequest| (user.password, user.source) = (Some("my own".to_owned()), String::new());
    own(world.database.state().secured().users.get_mut("app").unwrap());
    world.pass_over_resources().await;
    assert_eq!(password_of(&world, "app").as_ref(), Some(&secret["password"]));

    world.api.store().delete("secrets", "app");
    world.pass_over_resources().await;
    assert_ne!(world.secret("app")["password"], secret["password"]);
    assert_eq!(
        password_of(&world, "app").as_ref(),
        Some(&world.secret("app")["password"])
    );

    world.api.store().delete(USERS, "app");
    world.pass_over_resources().await;
    assert_eq!(password_of(&world, "app"), None);
}

#[tokio::test]
async fn a_user_takes_over_no_other_user_and_overwrites_no_secret() {
    let mut world = closed().await;
    put_secret(&world, "own", &[("password", "chosen by a person")]);
    let own = world.object("secrets", "own");
    let admin = password_of(&world, "admin");
    let by_hand = SetUserRequest {
        name: "ada".to_owned(),
        ..SetUserRequest::default()
    };
    world.database.state().secured().users.insert("ada".to_owned(), by_hand);
    for (name, spec, expected) in [
        ("admin", json!({ "passwordSecret": "own" }), "False NameTaken"),
        ("ada", json!({ "passwordSecret": "own" }), "False NameTaken"),
        ("app", json!({ "passwordSecret": "own" }), "True Created"),
        (
            "a-rival",
            json!({ "name": "app", "passwordSecret": "rival" }),
            "False NameTaken",
        ),
        ("etl", json!({ "certificateSecret": "own" }), "False SecretUnusable"),
        ("spy", json!({ "passwordSecret": "g-admin" }), "False SecretUnusable"),
        (
            "pod",
            json!({ "serviceAccount": { "name": "web" } }),
            "False ServiceAccountsNotAccepted",
        ),
    ] {
        world.apply(USERS, name, spec);
        assert_eq!(world.readiness(USERS, name).await, expected, "{name}");
    }
    assert_eq!(
        (world.object("secrets", "own"), password_of(&world, "admin")),
        (own, admin)
    );
    assert_eq!((password_of(&world, "ada"), password_of(&world, "spy")), (None, None));

    world.api.store().delete("secrets", "own");
    assert_eq!(world.readiness(USERS, "app").await, "False SecretUnusable");
    assert_eq!(password_of(&world, "app").unwrap(), "chosen by a person");

    let user = json!({ "name": "app", "role": "Reader", "passwordSecret": "of-spec" });
    world.edit_spec(|spec| spec["access"]["users"] = json!([user]));
    world.run_until_ready().await;
    assert_eq!(world.readiness(USERS, "app").await, "False NameTaken");
    world.run_until_ready().await;
    assert_eq!(world.managed_user("app"), None);
    assert_eq!(
        password_of(&world, "app").as_ref(),
        Some(&world.secret("of-spec")["password"])
    );
}

#[tokio::test]
async fn a_service_account_belongs_to_one_user() {
    let mut world = closed().await;
    world.api.kubernetes.lock().unwrap().signing_keys = Some("key");
    world.edit_spec(|spec| spec["access"]["serviceAccounts"] = json!(true));
    world.run_until_ready().await;
    world.pass().await.unwrap();
    world.apply(USERS, "first", json!({ "serviceAccount": { "name": "web" } }));
    world.apply(
        USERS,
        "second",
        json!({ "serviceAccount": { "namespace": "graphs", "name": "web" } }),
    );
    assert_eq!(world.readiness(USERS, "second").await, "False ServiceAccountTaken");
    let subject = world.managed_user("first").unwrap().service_account;
    assert_eq!(subject.as_deref(), Some("system:serviceaccount:graphs:web"));
    world.api.store().delete(USERS, "first");
    assert_eq!(world.readiness(USERS, "second").await, "True Created");
}

#[tokio::test]
async fn a_resource_says_what_it_needs_of_its_cluster() {
    let mut world = World::new(json!({ "access": { "anonymous": "Admin" } }));
    world.database.state().secured();
    world.apply(DATABASES, "shop", json!({}));
    world.apply(USERS, "app", json!({ "passwordSecret": "app" }));
    assert_eq!(world.readiness(DATABASES, "shop").await, "False WaitingForCluster");
    world.run_until_ready().await;
    assert_eq!(world.readiness(USERS, "app").await, "False ClusterIsOpen");
    world.annotate("kotoba.dev/paused", "true");
    world.apply(DATABASES, "later", json!({}));
    assert_eq!(world.readiness(DATABASES, "shop").await, "True Created");
    assert_eq!(world.databases(), ["shop"]);
    world.delete_cluster();
    assert_eq!(world.readiness(DATABASES, "shop").await, "False WaitingForCluster");
}

#[tokio::test]
async fn only_the_last_spec_of_a_resource_drops_its_database() {
    type Edit = fn(&mut Value);
    let cases: [(&str, Edit, bool); 4] = [
        ("Delete", |shop| shop["spec"]["deletionPolicy"] = json!("Retain"), false),
        ("Retain", |shop| shop["spec"]["deletionPolicy"] = json!("Delete"), true),
        (
            "Delete",
            |shop| shop["metadata"]["finalizers"] = json!(["orphan"]),
            false,
        ),
        (
            "Delete",
            |shop| shop["metadata"]["annotations"]["kotoba.dev/deletion-protection"] = json!("true"),
            false,
        ),
    ];
    let world = closed().await;
    for (number, (policy, last_edit, is_dropped)) in cases.into_iter().enumerate() {
        world.apply(DATABASES, "shop", json!({ "deletionPolicy": policy }));
        assert_eq!(world.readiness(DATABASES, "shop").await, "True Created");
        world.annotate("kotoba.dev/paused", "true");
        world.api.store().edit(DATABASES, "shop", last_edit);
        world.delete_database("shop");
        world.pass_over_resources().await;
        world.annotate("kotoba.dev/paused", "false");
        world.pass_over_resources().await;
        assert_eq!(world.databases().is_empty(), is_dropped, "case {number}");
        world.database.state().secured().resources.databases.clear();
    }
}

#[tokio::test]
async fn a_deletion_that_the_watch_has_not_brought_yet_waits_and_one_that_it_has_missed_drops_nothing() {
    let mut world = closed().await;
    for is_missed in [false, true] {
        world.apply(DATABASES, "shop", json!({ "deletionPolicy": "Delete" }));
        world.pass_over_resources().await;
        let last = || serde_json::from_value(world.object(DATABASES, "shop")).unwrap();
        let (present, gone) = (Event::Apply(last()), Event::Delete(last()));
        world.context.watched.note_database(None, &present);
        world.api.store().delete(DATABASES, "shop");
        world.pass_over_resources().await;
        assert_eq!(world.databases(), ["shop"]);
        if is_missed {
            world.restart_operator();
        } else {
            world.context.watched.note_database(None, &gone);
        }
        world.pass_over_resources().await;
        assert_eq!(world.databases().len(), usize::from(is_missed));
    }
}

#[tokio::test]
async fn a_generated_password_outlives_its_resource_and_can_be_replaced() {
    let world = closed().await;
    let owners = |name| world.object("secrets", name)["metadata"]["ownerReferences"].clone();
    world.apply(USERS, "app", json!({ "passwordSecret": "app" }));
    world.pass_over_resources().await;
    let password = password_of(&world, "app");
    assert_eq!(owners("app"), json!([]));
    world.api.store().delete(USERS, "app");
    world.pass_over_resources().await;
    world.apply(USERS, "app", json!({ "passwordSecret": "app" }));
    assert_eq!(world.readiness(USERS, "app").await, "True Created");
    assert_eq!(password_of(&world, "app"), password);

    // The value is "chosen by a person".
    let replace = |secret: &mut Value| secret["data"]["password"] = json!("Y2hvc2VuIGJ5IGEgcGVyc29u");
    world.api.store().edit("secrets", "app", replace);
    world.pass_over_resources().await;
    assert_eq!(password_of(&world, "app").unwrap(), "chosen by a person");
}

#[tokio::test]
async fn a_user_of_another_namespace_gets_only_what_the_cluster_admits() {
    let mut world = closed().await;
    world.apply(DATABASES, "shop", json!({}));
    let user =
        |database: &str| json!({ "passwordSecret": "login", "grants": [{ "database": database, "role": "Editor" }] });
    world.apply_guest(user("shop"));
    assert_eq!(world.readiness(USERS, "app").await, "False NotAdmitted");
    assert!(world.is_stalled(USERS, "app"));
    assert!(world.managed_user("app@shop").is_none() && world.secret("login").is_empty());

    world.edit_spec(|spec| spec["access"]["namespaces"] = json!([{ "name": "shop", "databases": ["shop"] }]));
    assert_eq!(world.readiness(USERS, "app").await, "True Created");
    assert_eq!(world.object("secrets", "login")["metadata"]["namespace"], "shop");
    assert_eq!(world.secret("login")["NEO4J_URI"], "neo4j+s://g.graphs.svc:7687");
    assert_eq!(world.secret("login")["NEO4J_USERNAME"], "app@shop");
    // A new operator has seen no resource yet.
    world.restart_operator();
    world.pass_over_resources().await;
    assert_eq!(
        password_of(&world, "app@shop").as_ref(),
        Some(&world.secret("login")["password"])
    );

    let foreign_account = json!({ "serviceAccount": { "namespace": "bank", "name": "teller" } });
    let loading = json!({ "passwordSecret": "login", "load": true });
    for spec in [user("neo4j"), foreign_account, loading] {
        world.apply_guest(spec);
        assert_eq!(world.readiness(USERS, "app").await, "False NotAdmitted");
        assert!(world.managed_user("app@shop").is_none());
    }
}

#[tokio::test]
async fn a_resource_is_stalled_when_its_wait_cannot_end_by_itself() {
    let mut world = closed().await;
    world.edit_spec(|spec| spec["suspend"] = json!(true));
    world.pass().await.unwrap();
    world.apply(DATABASES, "shop", json!({}));
    assert_eq!(world.readiness(DATABASES, "shop").await, "False WaitingForCluster");
    assert!(world.is_stalled(DATABASES, "shop"));

    world.edit_spec(|spec| spec["suspend"] = json!(false));
    world.run_until_ready().await;
    let grants = json!([{ "database": "mistyped", "role": "Reader" }]);
    world.apply(USERS, "app", json!({ "passwordSecret": "app", "grants": grants }));
    assert_eq!(world.readiness(USERS, "app").await, "False WaitingForDatabase");
    assert!(!world.is_stalled(DATABASES, "shop") && !world.is_stalled(USERS, "app"));
    world.let_time_pass(180);
    world.api.store().edit(USERS, "app", |user| {
        user["status"]["conditions"][0]["lastTransitionTime"] = json!("2026-01-01T00:00:00Z")
    });
    world.pass_over_resources().await;
    assert!(world.is_stalled(USERS, "app"));
}

#[tokio::test]
async fn limits_follow_the_resource_and_a_copy_waits_for_its_source() {
    let world = closed().await;
    let limit_of = |name: &str| {
        let mut state = world.database.state();
        let mut databases = state.secured().resources.databases.iter();
        let limits = databases.find(|database| database.name == name).unwrap().limits;
        limits.and_then(|limits| limits.max_transactions)
    };
    let copy_of = json!({ "database": "shop", "asOf": "2027-01-14T09:30:00Z" });
    world.apply(
        DATABASES,
        "staging",
        json!({ "copyOf": copy_of, "limits": { "maxTransactions": 5 } }),
    );
    assert_eq!(world.readiness(DATABASES, "staging").await, "False Pending");
    assert!(world.databases().is_empty());

    world.apply(DATABASES, "shop", json!({ "limits": { "maxTransactions": 50 } }));
    assert_eq!(world.readiness(DATABASES, "shop").await, "True Created");
    assert_eq!(limit_of("shop"), Some(50));
    assert_eq!(world.readiness(DATABASES, "staging").await, "False Copying");
    {
        let mut state = world.database.state();
        let resources = &mut state.secured().resources;
        let [copy] = &resources.copies[..] else {
            panic!("{:?}", resources.copies);
        };
        assert_eq!((copy.source(), copy.as_of()), ("shop", "2027-01-14T09:30:00Z"));
        resources.databases[0].limits = None;
        resources.databases[1].is_restoring = false;
        resources.databases[1].is_online = true;
    }
    assert_eq!(world.readiness(DATABASES, "staging").await, "True Created");
    assert_eq!([limit_of("shop"), limit_of("staging")], [Some(50), Some(5)]);
    let changes = world.database.state().secured().resources.changes;
    world.pass_over_resources().await;
    assert_eq!(world.database.state().secured().resources.changes, changes);
}

#[tokio::test]
async fn a_user_may_load_by_default_only_in_an_upgraded_cluster() {
    for (withholds_load, load, role) in [
        (false, None, "reader"),
        (false, Some(false), "reader_without_load"),
        (true, None, "reader_without_load"),
        (true, Some(true), "reader"),
    ] {
        let world = closed().await;
        world.database.state().secured().resources.withholds_load = withholds_load;
        let grants = json!([{ "database": "neo4j", "role": "Reader" }]);
        world.apply(
            USERS,
            "app",
            json!({ "certificateSecret": "app", "grants": grants, "load": load }),
        );
        world.pass_over_resources().await;
        assert_eq!(world.managed_user("app").unwrap().grants["neo4j"], role);
    }
}

#[tokio::test]
async fn a_user_follows_its_resource_while_the_members_cannot_withhold_load() {
    let world = closed().await;
    world.database.state().secured().resources.is_being_upgraded = true;
    let grants = json!([{ "database": "neo4j", "role": "Reader" }]);
    world.apply(
        USERS,
        "app",
        json!({ "grants": grants, "load": false, "certificateSecret": "app" }),
    );
    world.pass_over_resources().await;
    assert_eq!(world.managed_user("app").unwrap().grants["neo4j"], "reader");
    assert_eq!(world.readiness(USERS, "app").await, "False Pending");
}

#[tokio::test]
async fn a_copy_that_has_failed_is_not_made_again() {
    let world = closed().await;
    world.apply(DATABASES, "shop", json!({}));
    assert_eq!(world.readiness(DATABASES, "shop").await, "True Created");
    world.apply(DATABASES, "staging", json!({ "copyOf": { "database": "shop" } }));
    assert_eq!(world.readiness(DATABASES, "staging").await, "False Copying");
    world.database.state().secured().resources.databases.pop();
    assert_eq!(world.readiness(DATABASES, "staging").await, "False Dropped");
    assert_eq!(world.database.state().secured().resources.copies.len(), 1);
}

#[tokio::test]
async fn a_placement_is_passed_on_and_another_one_is_reported() {
    let world = closed().await;
    world.apply(DATABASES, "shop", json!({ "placement": "Together" }));
    assert_eq!(world.readiness(DATABASES, "shop").await, "True Created");
    assert_eq!(world.readiness(DATABASES, "shop").await, "True Created");
    world.database.state().secured().resources.databases[0].is_placed_together = false;
    assert_eq!(world.readiness(DATABASES, "shop").await, "False OtherPlacement");
}
