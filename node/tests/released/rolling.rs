//! A rolling upgrade from each of the two preceding releases, and the way back: members change their build one after the other,
//! while clients write and read.

use std::path::Path;

use kotoba_harness::wait::{ensure, run, until};
use kotoba_proto::{Credentials, KotobaCluster};
use kotoba_state::meta::LEVEL;

use crate::archive::released_program;
use crate::clients::{Clients, Content, Written};
use crate::cluster::{Cluster, MEMBERS, has_blocks, healthy};
use crate::releases::{FIFTH, FOURTH, this_build};
use crate::upgrade::{INDEX, assert_indexed, await_window, back_up, finish_with_large_values};
use crate::{documents, shop};

/// The user of the writer and the reader.
const CLERK: &str = "clerk";
/// Each of these users gets a database of the same name while the members run different builds.
const TENANTS: [&str; 2] = ["bakery", "brewery"];
const AUTOMATION: &str = "CREATE INDEX FOR (p:Pass) ON (p.end) OPTIONS {expireAfter: 'PT0S'};
    CALL apoc.periodic.repeat('chores', 'MATCH (c:Chore) DELETE c', 2)";

#[test]
fn members_of_level_4_are_rolled_to_this_build_and_back_and_finished_under_a_writer_and_splits() {
    let Some(released) = released_program(FIFTH) else {
        return;
    };
    run(async {
        let mut cluster = Cluster::recording(&released.path).await;
        cluster.require_login().await;
        cluster.rows(INDEX).await.unwrap();
        cluster.rows(AUTOMATION).await.unwrap();
        documents::create_schema(&cluster).await;
        documents::add_batch(&cluster, 1).await;
        let clients = Clients::start(|| cluster.client(), Content::Number, Written::default());
        // Partitions and users change while the release has the majority, and again while this build has it.
        for (at, partitions, batch) in [(0, "4", 2), (1, "8", 3)] {
            cluster.replace(at, &this_build()).await;
            split(&cluster, partitions).await;
            assert_new_user_writes(&cluster, TENANTS[at]).await;
            documents::add_batch(&cluster, batch).await;
            documents::assert_batches(&cluster, batch).await;
            clients.progress().await;
        }
        cluster.replace(2, &this_build()).await;
        await_window(&cluster, 4).await;
        documents::add_batch(&cluster, 4).await;
        let store = tempfile::tempdir().unwrap();
        back_up(&cluster, store.path()).await;
        roll(&mut cluster, &released.path, &clients).await;
        documents::assert_batches(&cluster, 4).await;
        let store = store.path().to_str().unwrap();
        cluster.ask(&released.path, &["backup", "verify", store]).await;

        roll(&mut cluster, &this_build(), &clients).await;
        await_window(&cluster, 4).await;
        finish_with_large_values(&cluster).await;
        let written = clients.end().await;
        written.assert_stored(&cluster.client()).await;
        assert_indexed(&cluster, "neo4j", &written).await;
        assert_recorded(&cluster, "neo4j", &written).await;
        documents::assert_batches(&cluster, 4).await;
        documents::assert_constraints(&cluster).await;
        assert_new_user_writes(&cluster, CLERK).await;
        assert_automation_continues(&cluster).await;
        let said = cluster.refused(0, &released.path).await;
        assert!(said.contains(&format!("has format level {LEVEL}")), "{said}");
    });
}

/// Checks on each member that a cluster of the fifth release keeps its default role for new users.
async fn assert_new_user_writes(cluster: &Cluster, name: &str) {
    let create = format!("CREATE USER {name} SET PASSWORD '{}'", shop::PASSWORD);
    cluster.rows(&create).await.unwrap();
    for at in 0..MEMBERS {
        let user = cluster.client_of(at, shop::login(name));
        until("a member that knows the user", || cypher(&user, "MERGE (:Sign)")).await;
    }
}

/// Checks the index and the job of [`AUTOMATION`]. The release has promised that a time without a zone does not expire.
async fn assert_automation_continues(cluster: &Cluster) {
    let create = "CREATE (:Pass {end: datetime('2020-01-01')}), (:Pass {end: localdatetime('2020-01-01')}), (:Chore)";
    cluster.rows(create).await.unwrap();
    until("an expired pass and a finished chore", || async {
        let left = cluster
            .rows("MATCH (n:Pass|Chore) RETURN n.end IS :: LOCAL DATETIME NOT NULL AS local")
            .await?;
        ensure(left == [serde_json::json!({"local": true})], || format!("{left:?}"))
    })
    .await;
}

#[test]
fn members_of_level_3_are_rolled_to_this_build_and_back_and_finished_with_databases_roles_vectors_and_blocks() {
    let Some(released) = released_program(FOURTH) else {
        return;
    };
    run(async {
        let mut cluster = Cluster::recording(&released.path).await;
        // From here on, each build starts on blocks that the other one has written.
        has_blocks(&cluster.client()).await;
        cluster.require_login().await;
        shop::create_schema(&cluster).await;
        cluster.rows(&format!("USE shop {INDEX}")).await.unwrap();
        shop::add_batch(&cluster, 1).await;
        shop::create_owner(&cluster, CLERK, shop::DATABASE).await;
        let components = cluster.rows("CALL dbms.components()").await.unwrap();
        let clerk = shop::login(CLERK).with_tagged_values();
        let clients = Clients::start(
            || cluster.client_as(clerk.clone()),
            Content::NumberVectorAndUuid,
            Written::default(),
        );
        // Partitions, databases and roles change while the release has the majority, and again while this build has it.
        for (at, partitions, batch) in [(0, "4", 2), (1, "8", 3)] {
            cluster.replace(at, &this_build()).await;
            split(&cluster, partitions).await;
            add_tenant(&cluster, TENANTS[at]).await;
            shop::add_batch(&cluster, batch).await;
            shop::assert_batches(&cluster, batch).await;
            clients.progress().await;
        }
        cluster.replace(2, &this_build()).await;
        await_window(&cluster, 3).await;
        // The release has to honour what this build stores on its own: a denial, a dropped database, and a backup.
        let [denied, dropped] = TENANTS;
        let changes = format!("DENY WRITE ON GRAPH {denied} TO {denied}; DROP DATABASE {dropped}");
        cluster.rows(&changes).await.unwrap();
        shop::add_batch(&cluster, 4).await;
        let store = tempfile::tempdir().unwrap();
        back_up(&cluster, store.path()).await;

        roll(&mut cluster, &released.path, &clients).await;
        shop::assert_batches(&cluster, 4).await;
        assert_rights(&cluster, denied, dropped).await;
        let store = store.path().to_str().unwrap();
        let restore = ["restore", store, "--database", denied, "--as", "copy"];
        cluster.ask(&released.path, &restore).await;
        shop::add_batch(&cluster, 5).await;

        roll(&mut cluster, &this_build(), &clients).await;
        await_window(&cluster, 3).await;
        let thai = "CREATE FULLTEXT INDEX FOR (p:Page) ON EACH [p.text] \
                    OPTIONS {indexConfig: {`fulltext.analyzer`: 'thai'}}";
        let refusal = cluster.rows(thai).await.unwrap_err();
        assert!(refusal.contains("the analyzer thai cannot be used until"), "{refusal}");
        let impersonation = format!("GRANT IMPERSONATE ({CLERK}) ON DBMS TO {denied}");
        let refusal = cluster.rows(&impersonation).await.unwrap_err();
        assert!(refusal.contains("IMPERSONATE cannot be used until"), "{refusal}");
        finish_with_large_values(&cluster).await;
        cluster.rows(thai).await.unwrap();
        cluster.rows(&impersonation).await.unwrap();
        let written = clients.end().await;
        written.assert_stored(&cluster.client_as(clerk)).await;
        assert_indexed(&cluster, shop::DATABASE, &written).await;
        assert_recorded(&cluster, shop::DATABASE, &written).await;
        shop::assert_batches(&cluster, 5).await;
        assert_rights(&cluster, denied, dropped).await;
        let copied = cluster.rows("USE copy MATCH (s:Sign) RETURN s.name AS name").await;
        assert_eq!(copied.unwrap(), [serde_json::json!({"name": denied})]);
        assert_eq!(cluster.rows("CALL dbms.components()").await.unwrap(), components);
        let said = cluster.refused(0, &released.path).await;
        assert!(said.contains(&format!("has format level {LEVEL}")), "{said}");
    });
}

/// Replaces the members with another build, one at a time. Each mixture of builds serves the clients.
async fn roll(cluster: &mut Cluster, build: &Path, clients: &Clients) {
    for at in 0..MEMBERS {
        cluster.replace(at, build).await;
        clients.progress().await;
    }
    cluster.assert_version(build).await;
}

async fn split(cluster: &Cluster, partitions: &str) {
    let scale = ["scale", "--partitions", partitions, "--wait"];
    cluster.ask(&this_build(), &scale).await;
    healthy(&cluster.client()).await;
}

/// Checks that the change stream has each row once, whichever build has recorded it.
async fn assert_recorded(cluster: &Cluster, database: &str, written: &Written) {
    let statement = format!(
        "USE {database} CALL db.cdc.earliest() YIELD id \
         CALL db.cdc.query(id, [{{select: 'n', operation: 'c', labels: ['Row']}}]) YIELD txId \
         RETURN count(*) AS count"
    );
    assert_eq!(cluster.rows(&statement).await.unwrap()[0]["count"], written.rows.len());
}

/// Creates a database and its owner, who writes one node through each member in turn.
async fn add_tenant(cluster: &Cluster, name: &str) {
    cluster.rows(&format!("CREATE DATABASE {name}")).await.unwrap();
    shop::create_owner(cluster, name, name).await;
    let merge = format!("MERGE (s:Sign {{name: '{name}'}}) SET s.id = uuid()");
    for at in 0..MEMBERS {
        let tenant = cluster.client_of(at, shop::login(name));
        until("a member that knows the tenant", || cypher(&tenant, &merge)).await;
    }
}

/// Checks on each member that one tenant may only read its own database, and that the database of another tenant is gone.
async fn assert_rights(cluster: &Cluster, denied: &str, dropped: &str) {
    let read = "MATCH (n) RETURN count(n)";
    for at in 0..MEMBERS {
        let tenant = cluster.client_of(at, shop::login(denied));
        let admin = cluster.client_of(at, cluster.credentials());
        let anonymous = cluster.client_of(at, Credentials::default());
        cypher(&tenant, read).await.unwrap();
        for (client, statement, reason) in [
            (
                &tenant,
                "CREATE (:Sign)".to_owned(),
                "does not have the privilege WRITE",
            ),
            (
                &tenant,
                format!("USE shop {read}"),
                "does not have the privilege ACCESS",
            ),
            (&admin, format!("USE {dropped} {read}"), "DatabaseNotFound"),
            (&anonymous, read.to_owned(), "needs a login"),
        ] {
            let refusal = cypher(client, &statement).await.unwrap_err();
            assert!(refusal.contains(reason), "member {at}, {statement}: {refusal}");
        }
    }
}

async fn cypher(client: &KotobaCluster, text: &str) -> Result<(), String> {
    let ran = client.run(text, Default::default()).await;
    ran.map(drop).map_err(|error| error.to_string())
}
