//! Users and the policy, as an admin lists and changes them.

use kotoba_proto::error::status;
use kotoba_proto::v1::access_service_server::AccessService;
use kotoba_proto::v1::error_detail::Kind;
use kotoba_proto::v1::{
    self, ListUsersRequest, ListUsersResponse, RemoveUserRequest, RemoveUserResponse, SetPolicyRequest,
    SetPolicyResponse, SetUserRequest, SetUserResponse,
};
use kotoba_state::meta::{AccessChange, ClientTls, Command, LEVEL_OF_ACCESS, PasswordHash, Role, check_user_name};
use tonic::codegen::http::Extensions;
use tonic::{Request, Response, Status};

use super::authorized::{caller_of, refusal_status};
use super::client::{Answer, ClientEndpoint};
use super::leaving;
use crate::access::{Caller, Refusal, as_meant};
use crate::member::role_message;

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
        Ok(Response::new(ListUsersResponse { users: users.collect() }))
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
        let detail = format!(
            "the anonymous role {}, TLS for clients {}",
            stays_or(anonymous),
            stays_or(client_tls)
        );
        self.change(&extensions, AccessChange::SetPolicy { anonymous, client_tls }, &detail)
            .await?;
        Ok(Response::new(SetPolicyResponse {}))
    }
}

impl ClientEndpoint {
    async fn hash(&self, caller: &Caller, password: &str) -> Result<PasswordHash, Status> {
        if !caller.may_send_passwords() {
            return Err(refusal_status(&self.process, &Refusal::NoTls("passwords")));
        }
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

    async fn change(&self, extensions: &Extensions, change: AccessChange, detail: &str) -> Result<(), Status> {
        let (running, (caller, call)) = (self.member()?, caller_of(extensions)?.clone());
        if running.catalogue.get().level < LEVEL_OF_ACCESS {
            return Err(status(Kind::Refused, NOT_FINISHED));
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
