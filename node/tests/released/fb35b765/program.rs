//! A program that uses what the client library gained in 0.4.0.

use std::collections::BTreeMap;
use std::error::Error;

use kotoba_proto::cluster::{AccessCalls, BackupCalls, DatabaseCalls, IssuerCalls};
use kotoba_proto::v1::resource_service_client::ResourceServiceClient;
use kotoba_proto::v1::{
    CreateDatabaseRequest, DropDatabaseRequest, FindNodes, GroupRole, ImportUsersRequest, Issuer, ListResourcesRequest,
    ManagedUser, RemoveManagedUserRequest, SetIssuerKeysRequest, SetIssuerRequest, SetManagedUserRequest, SubjectUser,
};
use kotoba_proto::{ClusterError, Credentials, KotobaCluster, Options, SERVICE_ACCOUNT_ISSUER};

/// The public key is the generator of the curve P-256.
const KEYS: &str = r#"{"keys": [{"kty": "EC", "crv": "P-256", "kid": "first",
    "x": "axfR8uEsQkf4vOblY6RA8ncDfYEt6zOg9KE5RdiYwpY", "y": "T-NC4v4af5uO5-tKfA-eFivOM1drMV7Oy7ZAaDe_UfU"}]}"#;

/// `address` is that of one member.
pub async fn run(address: &str) -> Result<(), Box<dyn Error>> {
    let cluster = KotobaCluster::connect(address)?;
    let mut resources = ResourceServiceClient::new(Credentials::default().channel(address)?);
    let database = CreateDatabaseRequest {
        name: "library".to_owned(),
        note: "of the program".to_owned(),
    };
    resources.create_database(database).await?;
    let user = ManagedUser {
        name: "librarian".to_owned(),
        note: "of the program".to_owned(),
        source: String::new(),
        home: Some("library".to_owned()),
        grants: BTreeMap::from([("library".to_owned(), "editor".to_owned())]),
        service_account: None,
    };
    let request = SetManagedUserRequest {
        user: Some(user.clone()),
        password: Some("a long password".to_owned()),
    };
    resources.set_managed_user(request).await?;
    let listed = resources.list_resources(ListResourcesRequest {}).await?.into_inner();
    assert_eq!(listed.users[0].user, Some(user));

    let number = store_a_vector(address).await?;
    assert_eq!(DatabaseCalls(cluster.clone()).get().await?.number, 0);
    manage_an_issuer(&cluster).await?;

    let backups = BackupCalls(cluster.clone());
    assert!(backups.check_restore().await?.is_written);
    let timestamp = cluster.execute_query(books()).await?.snapshot().0;
    backups.hold_export("of the program", Some(timestamp)).await?;
    backups.hold_export("of the program", None).await?;

    let access = AccessCalls(cluster);
    let exported = access.export_users_and_roles().await?;
    assert!(!exported.roles.is_empty());
    let name = "librarian".to_owned();
    resources.remove_managed_user(RemoveManagedUserRequest { name }).await?;
    let import = ImportUsersRequest {
        users: exported.users.clone(),
        roles: exported.roles,
    };
    access.import_users_and_roles(import).await?;
    assert_eq!(access.export_users().await?, exported.users);
    resources.drop_database(DropDatabaseRequest { number }).await?;
    Ok(())
}

fn books() -> FindNodes {
    FindNodes {
        label: "Book".to_owned(),
        ..FindNodes::default()
    }
}

/// Returns the number of the database.
async fn store_a_vector(address: &str) -> Result<u32, ClusterError> {
    let credentials = Credentials::default().with_database("library")?;
    let plain = KotobaCluster::connect_as(address, Options::default(), credentials.clone())?;
    let tagged = KotobaCluster::connect_as(address, Options::default(), credentials.with_tagged_values())?;
    let create = "CREATE (:Book {embedding: vector([1, 2], 2, INTEGER8), id: uuid()})";
    plain.run(create, Default::default()).await?;

    let book = plain.fetch_rows(books()).await?.remove(0).into_node().unwrap();
    assert_eq!(book.properties["embedding"], vec![1, 2].into());
    assert_eq!(book.properties["id"].as_str().map(str::len), Some(36));
    let book = tagged.fetch_rows(books()).await?.remove(0).into_node().unwrap();
    let embedding = book.properties["embedding"].as_map().unwrap();
    assert_eq!(embedding[""].as_str(), Some("INTEGER8"));
    assert_eq!(embedding["bytes"].as_bytes(), Some(&[1, 2][..]));
    assert_eq!(book.properties["id"].as_map().unwrap()[""].as_str(), Some("UUID"));

    let database = DatabaseCalls(plain).get().await?;
    assert_eq!(database.name, "library");
    Ok(database.number)
}

async fn manage_an_issuer(cluster: &KotobaCluster) -> Result<(), ClusterError> {
    let issuers = IssuerCalls(cluster.clone());
    let issuer = Issuer {
        name: "corp".to_owned(),
        url: "https://login.example".to_owned(),
        audience: "graph".to_owned(),
        groups_claim: "groups".to_owned(),
        mappings: vec![GroupRole {
            group: "staff".to_owned(),
            role: "reader".to_owned(),
        }],
        bindings: vec![SubjectUser {
            subject: "ada".to_owned(),
            user: "librarian".to_owned(),
        }],
        note: String::new(),
    };
    let request = SetIssuerRequest {
        issuer: Some(issuer.clone()),
        keys: None,
    };
    issuers.set(request).await?;
    let keys = SetIssuerKeysRequest {
        name: issuer.name.clone(),
        url: issuer.url.clone(),
        keys: KEYS.to_owned(),
    };
    issuers.set_keys(keys).await?;
    let listed = issuers.list().await?.remove(0);
    assert_eq!(listed.issuer, Some(issuer));
    assert_eq!(listed.key_count, 1);
    issuers.remove("corp".to_owned()).await?;
    assert!(issuers.list().await?.is_empty());

    assert_eq!(Credentials::default().with_token("a.b.c")?.token(), Some("a.b.c"));
    assert!(Credentials::default().with_token("two words").is_err());
    assert_eq!(SERVICE_ACCOUNT_ISSUER, "kubernetes");
    Ok(())
}
