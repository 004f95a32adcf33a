//! The calls with which the operator manages databases and users. Its certificate cannot run Cypher.

use kotoba_gateway::cypher::Failure;
use kotoba_gateway::{DatabaseCopy, Existing, Gateway, NewDatabase};
use kotoba_graph::placement::Placement;
use kotoba_graph::schema::DatabaseLimits;
use kotoba_proto::SERVICE_ACCOUNT_ISSUER;
use kotoba_proto::error::status;
use kotoba_proto::v1::error_detail::Kind;
use kotoba_proto::v1::resource_service_server::ResourceService;
use kotoba_proto::v1::{
    self, CreateDatabaseRequest, CreateDatabaseResponse, DropDatabaseRequest, DropDatabaseResponse,
    ListResourcesRequest, ListResourcesResponse, ListedDatabase, NoteDatabaseRequest, NoteDatabaseResponse,
    RemoveManagedUserRequest, RemoveManagedUserResponse, SetDatabaseLimitsRequest, SetDatabaseLimitsResponse,
    SetManagedUserRequest, SetManagedUserResponse,
};
use kotoba_state::meta::{
    Catalogue, DEFAULT_DATABASE, LEVEL_OF_TENANTS, PasswordHash, StoredSchema, check_database_name, check_note,
};
use tonic::codegen::http::Extensions;
use tonic::{Request, Response, Status};

use super::authorized::caller_of;
use super::backup::newest_catalogue;
use super::changes::status_of;
use super::client::{Answer, ClientEndpoint};
use super::managed_users;
use crate::member::role_message;

#[tonic::async_trait]
impl ResourceService for ClientEndpoint {
    async fn list_resources(&self, _: Request<ListResourcesRequest>) -> Answer<ListResourcesResponse> {
        let catalogue = self.catalogue_of_resources().await?;
        let default = ListedDatabase {
            name: DEFAULT_DATABASE.to_owned(),
            is_online: true,
            limits: Some(limits_in(&catalogue.schema)),
            ..ListedDatabase::default()
        };
        let others = catalogue.databases.existing().map(|(number, row)| ListedDatabase {
            name: row.name.clone(),
            number,
            note: row.note.clone(),
            is_online: row.is_online(),
            is_restoring: row.restore.is_some(),
            limits: Some(limits_in(&row.schema)),
            is_placed_together: Gateway::options_in(&row.schema).slots.placement() == Placement::Together,
        });
        let access = &catalogue.access;
        Ok(Response::new(ListResourcesResponse {
            databases: [default].into_iter().chain(others).collect(),
            users: managed_users::list(access),
            anonymous: access.anonymous.map(role_message).unwrap_or_default().into(),
            accepts_service_accounts: access.issuers.contains_key(SERVICE_ACCOUNT_ISSUER),
            withholds_load: catalogue.founding_level >= LEVEL_OF_TENANTS,
            knows_load: catalogue.level >= LEVEL_OF_TENANTS,
        }))
    }

    async fn create_database(&self, request: Request<CreateDatabaseRequest>) -> Answer<CreateDatabaseResponse> {
        let request = request.map(
            |CreateDatabaseRequest { name, note }| v1::CreateDatabaseWithOptionsRequest {
                name,
                note,
                ..Default::default()
            },
        );
        self.create_database_with_options(request).await
    }

    async fn create_database_with_options(
        &self,
        request: Request<v1::CreateDatabaseWithOptionsRequest>,
    ) -> Answer<CreateDatabaseResponse> {
        let (_, extensions, request) = request.into_parts();
        let (name, note) = (request.name, request.note);
        check_note(&note).map_err(invalid)?;
        check_database_name(&name).map_err(invalid)?;
        let placement = request.placement.map(|text| text.parse::<Placement>()).transpose();
        let placement = placement.map_err(|rule| invalid(format!("the placement {rule}")))?;
        let mut detail = format!("database {name} is created with the note {note:?}");
        detail.extend(placement.map(|placement| format!(", placement is {placement}")));
        let (gateway, database) = (self.gateway()?, name.clone());
        if let Some(source) = request.source {
            check_database_name(&source).map_err(invalid)?;
            detail += &format!(", as a copy of {source}");
            let copy = DatabaseCopy {
                name,
                source,
                as_of: request.as_of.map(|text| text.parse()).transpose().map_err(invalid)?,
                placement,
                existing: Existing::Keep,
                note,
            };
            let creation = async move { gateway.begin_copy(copy, |_| ()).await.map(drop) };
            audited(&extensions, &database, detail, creation).await?;
        } else if request.as_of.is_some() {
            return Err(invalid("as_of needs a source".to_owned()));
        } else {
            let new = NewDatabase {
                placement,
                note,
                ..NewDatabase::default()
            };
            let creation = async move { gateway.create_database(&name, Existing::Keep, new).await.map(drop) };
            audited(&extensions, &database, detail, creation).await?;
        }
        Ok(Response::new(CreateDatabaseResponse {}))
    }

    async fn note_database(&self, request: Request<NoteDatabaseRequest>) -> Answer<NoteDatabaseResponse> {
        let (_, extensions, NoteDatabaseRequest { number, note }) = request.into_parts();
        check_note(&note).map_err(invalid)?;
        let catalogue = self.catalogue_of_resources().await?;
        let row = catalogue.databases.get(number);
        let row = row.ok_or_else(|| invalid(format!("there is no database {number} that can have a note")))?;
        let gateway = self.gateway()?;
        let detail = format!("database {} has the note {note:?}", row.name);
        let change = async move { gateway.note_database(number, note).await };
        audited(&extensions, &row.name, detail, change).await?;
        Ok(Response::new(NoteDatabaseResponse {}))
    }

    async fn set_database_limits(
        &self,
        request: Request<SetDatabaseLimitsRequest>,
    ) -> Answer<SetDatabaseLimitsResponse> {
        let (_, extensions, SetDatabaseLimitsRequest { name, limits }) = request.into_parts();
        let given = limits.unwrap_or_default();
        let limits = DatabaseLimits {
            max_transactions: given.max_transactions,
            max_memory_mib: given.max_memory_mib,
            transaction_timeout_ms: given.transaction_timeout_ms,
            max_entities: given.max_entities,
        };
        limits.check().map_err(invalid)?;
        let gateway = self.gateway()?.open_database(&name).await.map_err(status_of)?;
        let detail = format!("database {name} has the limits {:?}", limits.to_map());
        let change = async move {
            gateway
                .change_options(|options| options.limits = limits)
                .await
                .map(drop)
        };
        audited(&extensions, &name, detail, change).await?;
        Ok(Response::new(SetDatabaseLimitsResponse {}))
    }

    async fn drop_database(&self, request: Request<DropDatabaseRequest>) -> Answer<DropDatabaseResponse> {
        let (_, extensions, DropDatabaseRequest { number }) = request.into_parts();
        if let Some(row) = self.catalogue_of_resources().await?.databases.get(number) {
            if row.note.is_empty() {
                return Err(invalid(format!(
                    "the database {} has no note: use DROP DATABASE",
                    row.name
                )));
            }
            let gateway = self.gateway()?;
            let detail = format!("database {} is dropped", row.name);
            let change = async move { gateway.drop_numbered_database(number).await };
            audited(&extensions, &row.name, detail, change).await?;
        }
        Ok(Response::new(DropDatabaseResponse {}))
    }

    async fn set_managed_user(&self, request: Request<SetManagedUserRequest>) -> Answer<SetManagedUserResponse> {
        let (_, extensions, SetManagedUserRequest { user, password }) = request.into_parts();
        let user = user.unwrap_or_default();
        let (password, of_password) = match password.as_deref() {
            None => (None, "stays"),
            Some("") => (Some(PasswordHash::default()), "is removed"),
            Some(password) => (Some(self.hash(&caller_of(&extensions)?.0, password).await?), "is set"),
        };
        let access = self.catalogue_of_resources().await?.access;
        let change = managed_users::set(&access, &user, password).map_err(invalid)?;
        let detail = format!(
            "user {}: the grants are {:?}, the service account is {:?}, the password {of_password}",
            user.name,
            user.grants,
            user.service_account()
        );
        self.change(&extensions, change, &detail).await?;
        Ok(Response::new(SetManagedUserResponse {}))
    }

    async fn remove_managed_user(
        &self,
        request: Request<RemoveManagedUserRequest>,
    ) -> Answer<RemoveManagedUserResponse> {
        let (_, extensions, RemoveManagedUserRequest { name }) = request.into_parts();
        let access = self.catalogue_of_resources().await?.access;
        if let Some(change) = managed_users::remove(&access, &name).map_err(invalid)? {
            self.change(&extensions, change, &format!("user {name} is removed"))
                .await?;
        }
        Ok(Response::new(RemoveManagedUserResponse {}))
    }
}

impl ClientEndpoint {
    async fn catalogue_of_resources(&self) -> Result<Catalogue, Status> {
        self.gateway()?.check_level_of_databases().map_err(status_of)?;
        newest_catalogue(&*self.member()?).await
    }
}

/// A client that hangs up must not keep its change out of the audit log.
async fn audited(
    extensions: &Extensions,
    database: &str,
    detail: String,
    change: impl Future<Output = Result<(), Failure>> + Send + 'static,
) -> Result<(), Status> {
    let (caller, call) = caller_of(extensions)?.clone();
    let caller = caller.about(database);
    let logged = tokio::spawn(async move {
        let outcome = change.await;
        match &outcome {
            Ok(()) => caller.audit_change(call.path, &detail),
            Err(failure) => caller.audit_change(call.path, &format!("failed ({}): {detail}", failure.message)),
        }
        outcome.map_err(status_of)
    });
    logged.await.map_err(|panic| Status::internal(panic.to_string()))?
}

fn limits_in(schema: &StoredSchema) -> v1::DatabaseLimits {
    let limits = Gateway::options_in(schema).limits;
    v1::DatabaseLimits {
        max_transactions: limits.max_transactions,
        max_memory_mib: limits.max_memory_mib,
        transaction_timeout_ms: limits.transaction_timeout_ms,
        max_entities: limits.max_entities,
    }
}

fn invalid(reason: String) -> Status {
    status(Kind::Invalid, reason)
}
