//! The databases, managed users and issuers of the database of memory.

use std::collections::BTreeMap;

use kotoba_proto::v1::issuer_service_server::IssuerService;
use kotoba_proto::v1::resource_service_server::ResourceService;
use kotoba_proto::{SERVICE_ACCOUNT_ISSUER, v1};
use tonic::{Request, Response, Status};

use super::process::Process;

type Answer<T> = Result<Response<T>, Status>;

#[derive(Debug, Default)]
pub struct Resources {
    pub databases: Vec<v1::ListedDatabase>,
    pub users: BTreeMap<String, v1::ListedUser>,
    pub issuers: BTreeMap<String, v1::ListedIssuer>,
    /// Counts the requests that change something.
    pub changes: u32,
    pub withholds_load: bool,
    pub is_being_upgraded: bool,
    pub copies: Vec<v1::CreateDatabaseWithOptionsRequest>,
}

impl Process {
    fn change_resources<T: Default>(&self, change: impl FnOnce(&mut Resources)) -> Answer<T> {
        self.change(|security| {
            security.resources.changes += 1;
            change(&mut security.resources);
        })
    }
}

#[tonic::async_trait]
impl ResourceService for Process {
    async fn list_resources(&self, _: Request<v1::ListResourcesRequest>) -> Answer<v1::ListResourcesResponse> {
        let mut state = self.database.state();
        let security = state.secured();
        let listed = |set: &v1::SetUserRequest| {
            let mut listed = security.resources.users.get(&set.name).cloned().unwrap_or_default();
            let user = listed.user.get_or_insert_default();
            (user.name, user.source) = (set.name.clone(), set.source.clone());
            listed.has_other_rights = set.role() != v1::Role::None;
            listed
        };
        Ok(Response::new(v1::ListResourcesResponse {
            databases: security.resources.databases.clone(),
            users: security.users.values().map(listed).collect(),
            anonymous: security.policy.anonymous,
            accepts_service_accounts: security.resources.issuers.contains_key(SERVICE_ACCOUNT_ISSUER),
            withholds_load: security.resources.withholds_load,
            knows_load: !security.resources.is_being_upgraded,
        }))
    }

    async fn create_database(&self, request: Request<v1::CreateDatabaseRequest>) -> Answer<v1::CreateDatabaseResponse> {
        let v1::CreateDatabaseRequest { name, note } = request.into_inner();
        self.change_resources(|resources| {
            resources.databases.push(v1::ListedDatabase {
                name,
                number: resources.changes,
                note,
                is_online: true,
                ..Default::default()
            });
        })
    }

    async fn create_database_with_options(
        &self,
        request: Request<v1::CreateDatabaseWithOptionsRequest>,
    ) -> Answer<v1::CreateDatabaseResponse> {
        let request = request.into_inner();
        self.change_resources(|resources| {
            resources.databases.push(v1::ListedDatabase {
                name: request.name.clone(),
                number: resources.changes,
                note: request.note.clone(),
                is_restoring: request.source.is_some(),
                is_online: request.source.is_none(),
                is_placed_together: request.placement() == "together",
                ..Default::default()
            });
            resources.copies.extend(request.source.is_some().then_some(request));
        })
    }

    async fn set_database_limits(
        &self,
        request: Request<v1::SetDatabaseLimitsRequest>,
    ) -> Answer<v1::SetDatabaseLimitsResponse> {
        let v1::SetDatabaseLimitsRequest { name, limits } = request.into_inner();
        self.change_resources(|resources| {
            let mut databases = resources.databases.iter_mut();
            databases.find(|database| database.name == name).unwrap().limits = limits;
        })
    }

    async fn note_database(&self, request: Request<v1::NoteDatabaseRequest>) -> Answer<v1::NoteDatabaseResponse> {
        let v1::NoteDatabaseRequest { number, note } = request.into_inner();
        self.change_resources(|resources| {
            let mut databases = resources.databases.iter_mut();
            databases.find(|database| database.number == number).unwrap().note = note;
        })
    }

    async fn drop_database(&self, request: Request<v1::DropDatabaseRequest>) -> Answer<v1::DropDatabaseResponse> {
        let number = request.into_inner().number;
        self.change_resources(|resources| resources.databases.retain(|database| database.number != number))
    }

    async fn set_managed_user(
        &self,
        request: Request<v1::SetManagedUserRequest>,
    ) -> Answer<v1::SetManagedUserResponse> {
        let v1::SetManagedUserRequest { user, password } = request.into_inner();
        let user = user.unwrap();
        self.change(|security| {
            let stored = security.users.entry(user.name.clone()).or_default();
            *stored = v1::SetUserRequest {
                name: user.name.clone(),
                role: v1::Role::None.into(),
                password: password.or(stored.password.take()),
                source: user.source.clone(),
            };
            security.resources.changes += 1;
            let listed = security.resources.users.entry(user.name.clone()).or_default();
            (listed.user, listed.has_own_role) = (Some(user), true);
        })
    }

    async fn remove_managed_user(
        &self,
        request: Request<v1::RemoveManagedUserRequest>,
    ) -> Answer<v1::RemoveManagedUserResponse> {
        let name = request.into_inner().name;
        self.change(|security| {
            security.users.remove(&name);
            security.resources.users.remove(&name);
        })
    }
}

#[tonic::async_trait]
impl IssuerService for Process {
    async fn list_issuers(&self, _: Request<v1::ListIssuersRequest>) -> Answer<v1::ListIssuersResponse> {
        let issuers = self
            .database
            .state()
            .secured()
            .resources
            .issuers
            .values()
            .cloned()
            .collect();
        Ok(Response::new(v1::ListIssuersResponse { issuers }))
    }

    async fn set_issuer(&self, request: Request<v1::SetIssuerRequest>) -> Answer<v1::SetIssuerResponse> {
        let settings = Some(request.into_inner());
        let request = v1::SetIssuerWithOptionsRequest {
            settings,
            options: None,
        };
        self.set_issuer_with_options(Request::new(request)).await
    }

    async fn await_key_request(&self, _: Request<v1::AwaitKeyRequestRequest>) -> Answer<v1::AwaitKeyRequestResponse> {
        Err(Status::unimplemented("only the job of an issuer waits for this"))
    }

    async fn set_issuer_with_options(
        &self,
        request: Request<v1::SetIssuerWithOptionsRequest>,
    ) -> Answer<v1::SetIssuerResponse> {
        let v1::SetIssuerWithOptionsRequest { settings, options } = request.into_inner();
        let v1::SetIssuerRequest { issuer, keys } = settings.unwrap();
        self.change_resources(|resources| {
            let listed = resources.issuers.entry(issuer.clone().unwrap().name).or_default();
            listed.issuer = issuer;
            listed.options = options;
            listed.key_count += u32::from(keys.is_some());
        })
    }

    async fn set_issuer_keys(&self, _: Request<v1::SetIssuerKeysRequest>) -> Answer<v1::SetIssuerKeysResponse> {
        Err(Status::unimplemented("only the job of an issuer sets its keys"))
    }

    async fn remove_issuer(&self, request: Request<v1::RemoveIssuerRequest>) -> Answer<v1::RemoveIssuerResponse> {
        self.change_resources(|resources| drop(resources.issuers.remove(&request.get_ref().name)))
    }
}
