//! The calls with which the operator manages databases and users.

use kotoba_harness::wait::run;
use kotoba_proto::calls::CallChannel;
use kotoba_proto::v1::access_service_client::AccessServiceClient;
use kotoba_proto::v1::resource_service_client::ResourceServiceClient;
use kotoba_proto::v1::{
    CreateDatabaseRequest, DropDatabaseRequest, ExportUsersRequest, ImportUsersRequest, ListResourcesRequest,
    ListResourcesResponse, ListedUser, ManagedUser, NoteDatabaseRequest, RemoveManagedUserRequest,
    SetManagedUserRequest,
};
use kotoba_tls::Identity;

use super::protocols::bolt;
use super::{Secured, password};
use crate::databases::{query_in, run_in, wait_for_level};

type Client = ResourceServiceClient<CallChannel>;

fn channel(secured: &Secured) -> CallChannel {
    let address = secured.cluster.host(1).addresses.client.to_string();
    secured
        .with_certificate("ca", &Identity::Operator)
        .channel(&address)
        .unwrap()
}

async fn start() -> (Secured, Client) {
    let secured = Secured::closed(1).await;
    wait_for_level(&secured.cluster).await;
    let client = ResourceServiceClient::new(channel(&secured));
    (secured, client)
}

async fn list(client: &mut Client) -> ListResourcesResponse {
    client
        .list_resources(ListResourcesRequest {})
        .await
        .unwrap()
        .into_inner()
}

async fn listed_user(client: &mut Client, name: &str) -> Option<ListedUser> {
    let mut users = list(client).await.users.into_iter();
    users.find(|listed| listed.user.as_ref().unwrap().name == name)
}

async fn create(client: &mut Client, name: &str, note: &str) -> (u32, String) {
    let name = name.to_owned();
    let note = note.to_owned();
    let request = CreateDatabaseRequest {
        name: name.clone(),
        note,
    };
    client.create_database(request).await.unwrap();
    let listed = list(client)
        .await
        .databases
        .into_iter()
        .find(|database| database.name == name);
    listed.map(|database| (database.number, database.note)).unwrap()
}

#[test]
fn a_note_belongs_to_one_database_and_only_a_database_with_a_note_is_dropped() {
    run(async {
        let (secured, mut client) = start().await;
        let (first, _) = create(&mut client, "shop", "first").await;
        assert_eq!(create(&mut client, "shop", "second").await, (first, "first".to_owned()));
        let admin = &mut bolt(&secured, "admin", &password("admin")).unwrap();
        run_in(admin, "system", &["CREATE OR REPLACE DATABASE shop"]);
        client
            .drop_database(DropDatabaseRequest { number: first })
            .await
            .unwrap();

        let (number, note) = create(&mut client, "shop", "third").await;
        assert_eq!((number, &*note), (first + 1, ""));
        let refusal = client.drop_database(DropDatabaseRequest { number }).await.unwrap_err();
        assert!(refusal.message().contains("has no note"), "{refusal}");
        let note = "fourth".to_owned();
        client
            .note_database(NoteDatabaseRequest { number, note })
            .await
            .unwrap();
        client.drop_database(DropDatabaseRequest { number }).await.unwrap();
        assert_eq!(list(&mut client).await.databases.len(), 1);
        assert!(secured.text("audit.log").contains("database shop is dropped"));
    });
}

#[test]
fn a_managed_user_has_only_its_grants_and_keeps_its_note_until_it_is_restored() {
    run(async {
        const NAME: &str = "app@shop.example";
        let (secured, mut client) = start().await;
        for database in ["shop", "books", "secret"] {
            create(&mut client, database, "").await;
        }
        let grants = [("shop", "architect"), ("books", "reader")];
        let user = ManagedUser {
            name: NAME.to_owned(),
            note: "note".to_owned(),
            source: "source".to_owned(),
            home: Some("shop".to_owned()),
            grants: grants
                .map(|(database, role)| (database.to_owned(), role.to_owned()))
                .into(),
            service_account: None,
        };
        let mut request = SetManagedUserRequest {
            user: Some(user.clone()),
            password: Some(password(NAME)),
        };
        client.set_managed_user(request.clone()).await.unwrap();
        let as_set = ListedUser {
            user: Some(user),
            has_own_role: true,
            ..ListedUser::default()
        };
        assert_eq!(listed_user(&mut client, NAME).await.unwrap(), as_set);

        let admin = &mut bolt(&secured, "admin", &password("admin")).unwrap();
        run_in(admin, "system", &[&format!("GRANT ROLE editor TO `{NAME}`")]);
        assert!(listed_user(&mut client, NAME).await.unwrap().has_other_rights);
        request.password = None;
        client.set_managed_user(request.clone()).await.unwrap();
        assert_eq!(listed_user(&mut client, NAME).await.unwrap(), as_set);
        secured.until_all_agree().await;
        let app = &mut bolt(&secured, NAME, &password(NAME)).unwrap();
        assert_eq!(app.query("CREATE INDEX FOR (p:Product) ON (p.name)"), "");
        for (database, statement, expected) in [
            ("books", "RETURN 1", "1"),
            ("books", "CREATE ()", "Forbidden"),
            ("secret", "RETURN 1", "Forbidden"),
            ("neo4j", "RETURN 1", "Forbidden"),
        ] {
            assert_eq!(query_in(app, database, statement), expected, "{database}");
        }

        // Otherwise a user could escape the deletion of its resource.
        let own = format!(
            "ALTER CURRENT USER SET PASSWORD FROM '{}' TO 'another one'",
            password(NAME)
        );
        run_in(app, "system", &[&own]);
        run_in(admin, "system", &[&format!("ALTER USER `{NAME}` SET STATUS SUSPENDED")]);
        let changed = listed_user(&mut client, NAME).await.unwrap().user.unwrap();
        assert_eq!((&*changed.note, &*changed.source), ("note", ""));
        client.set_managed_user(request).await.unwrap();
        assert!(listed_user(&mut client, NAME).await.unwrap().is_suspended);

        let mut access = AccessServiceClient::new(channel(&secured));
        let saved = access.export_users(ExportUsersRequest {}).await.unwrap().into_inner();
        let removal = |name: &str| RemoveManagedUserRequest { name: name.to_owned() };
        client.remove_managed_user(removal(NAME)).await.unwrap();
        assert_eq!(listed_user(&mut client, NAME).await, None);
        assert!(!query_in(admin, "system", "SHOW ROLES").contains("app"));
        let users = saved.users;
        let roles = saved.roles;
        access.import_users(ImportUsersRequest { users, roles }).await.unwrap();
        let restored = listed_user(&mut client, NAME).await.unwrap();
        assert!(restored.has_own_role && restored.user.unwrap().note.is_empty());
        let refusal = client.remove_managed_user(removal(NAME)).await.unwrap_err();
        assert!(refusal.message().contains("has no note"), "{refusal}");
    });
}

#[test]
fn the_operator_sets_limits_and_can_withhold_the_privilege_to_load() {
    run(async {
        use kotoba_proto::v1::{DatabaseLimits, SetDatabaseLimitsRequest};
        let (secured, mut client) = start().await;
        create(&mut client, "shop", "note").await;
        let request = |max_transactions| SetDatabaseLimitsRequest {
            name: "shop".to_owned(),
            limits: Some(DatabaseLimits {
                max_transactions,
                ..DatabaseLimits::default()
            }),
        };
        client.set_database_limits(request(Some(0))).await.unwrap_err();
        client.set_database_limits(request(Some(50))).await.unwrap();
        let listed = list(&mut client).await;
        assert!(listed.withholds_load);
        assert_eq!(listed.databases[1].limits, request(Some(50)).limits);

        for (role, outcome) in [
            ("reader_without_load", "Forbidden"),
            ("reader", "ExternalResourceFailed"),
        ] {
            let user = ManagedUser {
                name: "app".to_owned(),
                note: "note".to_owned(),
                grants: [("shop".to_owned(), role.to_owned())].into(),
                ..ManagedUser::default()
            };
            let request = SetManagedUserRequest {
                user: Some(user.clone()),
                password: Some(password("app")),
            };
            client.set_managed_user(request).await.unwrap();
            secured.until_all_agree().await;
            assert_eq!(
                listed_user(&mut client, "app").await.unwrap().user.unwrap().grants,
                user.grants
            );
            let app = &mut bolt(&secured, "app", &password("app")).unwrap();
            assert_eq!(
                app.query("USE shop LOAD CSV FROM 'file:///absent.csv' AS row RETURN row"),
                outcome
            );
        }
    });
}
