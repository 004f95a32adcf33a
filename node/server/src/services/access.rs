//! Users and the policy, as an admin lists and changes them.

use std::collections::BTreeMap;

use kotoba_proto::error::status;
use kotoba_proto::v1::access_service_server::AccessService;
use kotoba_proto::v1::error_detail::Kind;
use kotoba_proto::v1::{
    self, ExportUsersRequest, ExportUsersResponse, ExportedUser, ImportUsersRequest, ImportUsersResponse,
    ListUsersRequest, ListUsersResponse, RemoveUserRequest, RemoveUserResponse, SetPolicyRequest, SetPolicyResponse,
    SetUserRequest, SetUserResponse,
};
use kotoba_state::meta::{
    AccessChange, Actions, ClientTls, Command, LEVEL_OF_ACCESS, LEVEL_OF_DATABASES, LEVEL_OF_IMPERSONATION,
    LEVEL_OF_IMPORTED_USERS, MAX_USERS, PasswordHash, Role, RoleChange, Roles, User, check_user_name,
};
use tonic::codegen::http::Extensions;
use tonic::{Request, Response, Status};

use super::authorized::{caller_of, refusal_status};
use super::client::{Answer, ClientEndpoint};
use super::leaving;
use crate::access::databases_of_user;
use crate::access::table::Call;
use crate::access::{Caller, Refusal, as_meant, is_own_hash};
use crate::member::{OPEN_PEER_PORT, role_message};

/// In characters.
const PASSWORD_LENGTH: std::ops::RangeInclusive<usize> = 8..=256;
const NOT_FINISHED: &str =
    "users need format level 1: run the new release on all members, then `kotoba upgrade finish`";

#[tonic::async_trait]
impl AccessService for ClientEndpoint {
    async fn list_users(&self, _: Request<ListUsersRequest>) -> Answer<ListUsersResponse> {
        let catalogue = self.member()?.catalogue.get();
        let users = catalogue.access.users.iter().map(|(name, user)| v1::User {
            name: name.clone(),
            role: role_message(user.role).into(),
            has_password: user.password != PasswordHash::default(),
            source: user.source.clone(),
        });
        let rights = catalogue.access.users.keys().map(|name| {
            let profile = catalogue.access.roles.profiles.get(name).cloned().unwrap_or_default();
            let rights = v1::UserRights {
                granted_roles: profile.roles.into_iter().collect(),
                is_suspended: profile.is_suspended,
                home: profile.home,
                reads: databases_of_user(&catalogue, name, Actions::READING),
                writes: databases_of_user(&catalogue, name, Actions::WRITING),
            };
            (name.clone(), rights)
        });
        Ok(Response::new(ListUsersResponse {
            users: users.collect(),
            rights: rights.collect(),
        }))
    }

    async fn set_user(&self, request: Request<SetUserRequest>) -> Answer<SetUserResponse> {
        let (
            _,
            extensions,
            SetUserRequest {
                name,
                role,
                password,
                source,
            },
        ) = request.into_parts();
        check_user_name(&name).map_err(|reason| status(Kind::Invalid, reason))?;
        let role = role_of(role)?;
        let (password, of_password) = match password.as_deref() {
            None => (None, "stays"),
            Some("") => (Some(PasswordHash::default()), "is removed"),
            Some(password) => (Some(self.hash(&caller_of(&extensions)?.0, password).await?), "is set"),
        };
        let detail = format!("user {name}: the role {}, the password {of_password}", stays_or(role));
        self.change(
            &extensions,
            AccessChange::SetUser {
                name,
                role,
                password,
                source,
            },
            &detail,
        )
        .await?;
        Ok(Response::new(SetUserResponse {}))
    }

    async fn remove_user(&self, request: Request<RemoveUserRequest>) -> Answer<RemoveUserResponse> {
        let (_, extensions, RemoveUserRequest { name }) = request.into_parts();
        check_user_name(&name).map_err(|reason| status(Kind::Invalid, reason))?;
        let detail = format!("user {name} is removed");
        self.change(&extensions, AccessChange::RemoveUser { name }, &detail)
            .await?;
        Ok(Response::new(RemoveUserResponse {}))
    }

    async fn set_policy(&self, request: Request<SetPolicyRequest>) -> Answer<SetPolicyResponse> {
        let (_, extensions, request) = request.into_parts();
        let anonymous = role_of(request.anonymous)?;
        let client_tls = match v1::ClientTls::try_from(request.client_tls).map_err(unknown)? {
            v1::ClientTls::Unspecified => None,
            v1::ClientTls::Offered => Some(ClientTls::Offered),
            v1::ClientTls::Required => Some(ClientTls::Required),
            v1::ClientTls::Insecure => Some(ClientTls::Insecure),
        };
        if anonymous.is_some_and(|role| role != Role::Admin) && !caller_of(&extensions)?.0.cluster_has_logins() {
            self.check_peer_port().await?;
        }
        let detail = format!(
            "the anonymous role {}, TLS for clients {}",
            stays_or(anonymous),
            stays_or(client_tls)
        );
        self.change(&extensions, AccessChange::SetPolicy { anonymous, client_tls }, &detail)
            .await?;
        Ok(Response::new(SetPolicyResponse {}))
    }

    async fn export_users(&self, request: Request<ExportUsersRequest>) -> Answer<ExportUsersResponse> {
        self.check_private(&caller_of(request.extensions())?.0)?;
        let catalogue = super::backup::newest_catalogue(&*self.member()?).await?;
        let roles = catalogue.access.roles.encode().into();
        let users = catalogue.access.users.into_iter().map(|(name, user)| ExportedUser {
            name,
            role: role_message(user.role).into(),
            password_hash: user.password.0,
        });
        Ok(Response::new(ExportUsersResponse {
            users: users.collect(),
            roles,
        }))
    }

    async fn import_users(&self, request: Request<ImportUsersRequest>) -> Answer<ImportUsersResponse> {
        let (_, extensions, ImportUsersRequest { users, roles }) = request.into_parts();
        self.check_private(&caller_of(&extensions)?.0)?;
        if self.member()?.catalogue.get().level < LEVEL_OF_IMPORTED_USERS {
            // A new cluster gets its level a moment after its founding.
            return Err(status(
                Kind::Transient,
                "users can be restored only after the upgrade is finished: see `kotoba upgrade status`",
            ));
        }
        if users.len() > MAX_USERS {
            return Err(status(
                Kind::Invalid,
                format!("a cluster has at most {MAX_USERS} users"),
            ));
        }
        let users: BTreeMap<String, User> = users.into_iter().map(imported).collect::<Result<_, _>>()?;
        if !users.is_empty() || !roles.is_empty() {
            let named = Vec::from_iter(users.iter().map(|(name, user)| format!("{name} ({:?})", user.role)));
            let mut detail = format!("users are added unless they exist: {}", named.join(", "));
            let mut change = AccessChange::AddUsers(users);
            if let Some(roles) = self.imported_roles(&roles).await? {
                detail += &format!("; {} roles are added unless they exist", roles.roles.len());
                change = AccessChange::All(vec![change, AccessChange::Role(RoleChange::Import(roles))]);
            }
            self.change(&extensions, change, &detail).await?;
        }
        Ok(Response::new(ImportUsersResponse {}))
    }
}

impl ClientEndpoint {
    /// A user who exists here gets no roles from a backup.
    async fn imported_roles(&self, encoded: &[u8]) -> Result<Option<Roles>, Status> {
        if encoded.is_empty() {
            return Ok(None);
        }
        let catalogue = super::backup::newest_catalogue(&*self.member()?).await?;
        let mut roles = Roles::decode(encoded).map_err(|error| status(Kind::Invalid, error.to_string()))?;
        let needed_level = if roles.mention_impersonation() {
            LEVEL_OF_IMPERSONATION
        } else {
            LEVEL_OF_DATABASES
        };
        if catalogue.level < needed_level {
            let message = "roles can be restored only after the upgrade is finished: see `kotoba upgrade status`";
            return Err(status(Kind::Transient, message));
        }
        roles
            .profiles
            .retain(|user, _| !catalogue.access.users.contains_key(user));
        Ok(Some(roles))
    }

    /// Refuses to require a login that a program on another machine could avoid.
    async fn check_peer_port(&self) -> Result<(), Status> {
        if self.process.config.peer_listen.ip().is_loopback() {
            return Ok(());
        }
        let catalogue = super::backup::newest_catalogue(&*self.member()?).await?;
        if catalogue.access.members_require_tls {
            return Ok(());
        }
        Err(status(
            Kind::Refused,
            format!("a login would protect nothing, because {OPEN_PEER_PORT}"),
        ))
    }

    fn check_private(&self, caller: &Caller) -> Result<(), Status> {
        if !caller.may_send_passwords() {
            return Err(refusal_status(&self.process, &Refusal::NoTls("passwords")));
        }
        Ok(())
    }

    pub(super) async fn hash(&self, caller: &Caller, password: &str) -> Result<PasswordHash, Status> {
        self.check_private(caller)?;
        if !PASSWORD_LENGTH.contains(&as_meant(password).chars().count()) {
            let (least, most) = PASSWORD_LENGTH.into_inner();
            return Err(status(
                Kind::Invalid,
                format!("a password must have {least} to {most} characters"),
            ));
        }
        let busy = || {
            status(
                Kind::Transient,
                "this member is busy hashing other passwords: try again",
            )
        };
        caller.hash(password).await.ok_or_else(busy)
    }

    pub(super) async fn change(
        &self,
        extensions: &Extensions,
        change: AccessChange,
        detail: &str,
    ) -> Result<(), Status> {
        let (caller, call) = caller_of(extensions)?.clone();
        self.change_as(caller, call, change, detail).await
    }

    pub(super) async fn change_as(
        &self,
        caller: Caller,
        call: Call,
        change: AccessChange,
        detail: &str,
    ) -> Result<(), Status> {
        let running = self.member()?;
        if running.catalogue.get().level < LEVEL_OF_ACCESS {
            return Err(status(Kind::Refused, NOT_FINISHED));
        }
        // The meta leader ends the jobs of a dropped user, but a new user with that name may come first.
        if let Some(gateway) = running.gateway() {
            let users = &running.catalogue.get().access.users;
            for name in names_of_set_users(&change)
                .into_iter()
                .filter(|name| !users.contains_key(*name))
            {
                let ended = gateway.end_jobs_of(name).await;
                ended.map_err(|failure| status(Kind::Transient, failure.message))?;
            }
        }
        // A client that hangs up must not keep its change out of the audit log.
        let detail = detail.to_owned();
        let logged = tokio::spawn(async move {
            let logged = leaving::propose(&running, &Command::ChangeAccess(change)).await;
            match &logged {
                Ok(()) => caller.audit_change(call.path, &detail),
                Err(failure) => caller.audit_change(call.path, &format!("failed ({}): {detail}", failure.message())),
            }
            logged
        });
        logged.await.map_err(|panic| Status::internal(panic.to_string()))?
    }
}

fn names_of_set_users(change: &AccessChange) -> Vec<&String> {
    match change {
        AccessChange::SetUser { name, .. } => vec![name],
        AccessChange::AddUsers(users) => users.keys().collect(),
        AccessChange::All(changes) => changes.iter().flat_map(names_of_set_users).collect(),
        _ => Vec::new(),
    }
}

fn imported(
    ExportedUser {
        name,
        role,
        password_hash,
    }: ExportedUser,
) -> Result<(String, User), Status> {
    check_user_name(&name).map_err(|reason| status(Kind::Invalid, reason))?;
    let role = role_of(role)?.ok_or_else(|| status(Kind::Invalid, format!("user {name} has no role")))?;
    if !password_hash.is_empty() && !is_own_hash(&password_hash) {
        return Err(status(
            Kind::Invalid,
            format!("the password hash of user {name} has an unknown form"),
        ));
    }
    Ok((
        name,
        User {
            role,
            password: PasswordHash(password_hash),
            source: String::new(),
        },
    ))
}

fn role_of(number: i32) -> Result<Option<Role>, Status> {
    Ok(match v1::Role::try_from(number).map_err(unknown)? {
        v1::Role::Unspecified => None,
        v1::Role::None => Some(Role::None),
        v1::Role::Reader => Some(Role::Reader),
        v1::Role::Writer => Some(Role::Writer),
        v1::Role::Admin => Some(Role::Admin),
        v1::Role::Backup => Some(Role::Backup),
    })
}

fn unknown(error: prost::UnknownEnumValue) -> Status {
    status(Kind::Invalid, format!("{error}: is the client of a later release?"))
}

fn stays_or(value: Option<impl std::fmt::Debug>) -> String {
    value.map_or("stays".to_owned(), |value| format!("is {value:?}").to_lowercase())
}
