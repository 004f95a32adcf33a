//! Stands in front of each gRPC service, and not of the port: a shared stream hands its calls straight to a service.

use std::convert::Infallible;
use std::sync::Arc;
use std::task::{Context, Poll};

use futures::future::{BoxFuture, Either};
use futures::{Stream, StreamExt};
use kotoba_cypher::{ConnectionRequest, Listing};
use kotoba_gateway::Gateway;
use kotoba_gateway::admission::Client;
use kotoba_gateway::cypher::{
    AdministrationRequest, AuditRecord, AuditedAction, CheckedAdministration, Failure, Rights, code,
};
use kotoba_graph::value::Value;
use kotoba_proto::calls::DATABASE_KEY;
use kotoba_proto::error::{status, to_status};
use kotoba_proto::v1::ErrorDetail;
use kotoba_proto::v1::error_detail::Kind;
use kotoba_state::meta::{ALL_DATABASES, Actions, Catalogue};
use tonic::body::Body;
use tonic::codegen::{Service, http};
use tonic::server::NamedService;
use tonic::{Code, Status};

use super::client::not_running;
use crate::access::table::{self, Call, Need};
use crate::access::{Authorizer, Caller, Login, Refusal};
use crate::listen::ConnectionHandle;
use crate::member::{NO_MAJORITY, Process};

type Response = http::Response<Body>;

/// A service whose requests have a [`Caller`] and their [`Call`] in their extensions, unless they are free or a member's.
#[derive(Clone)]
pub struct Authorized<S> {
    pub service: S,
    pub authorizer: Arc<Authorizer>,
}

impl<S: NamedService> NamedService for Authorized<S> {
    const NAME: &'static str = S::NAME;
}

impl<S, B> Service<http::Request<B>> for Authorized<S>
where
    S: Service<http::Request<B>, Response = Response, Error = Infallible, Future: Send> + Clone + Send + 'static,
    B: Send + 'static,
{
    type Response = Response;
    type Error = Infallible;
    type Future = Either<S::Future, BoxFuture<'static, Result<Response, Infallible>>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, mut request: http::Request<B>) -> Self::Future {
        let refused = |status: Status| -> Self::Future { Either::Right(Box::pin(async { Ok(status.into_http()) })) };
        let connection = request.extensions().get::<Arc<ConnectionHandle>>().cloned();
        let Some((call, connection)) = table::find(&table::GRPC, request.uri().path()).zip(connection) else {
            return refused(Status::unimplemented(""));
        };
        if call.need == Need::Member {
            return match self.authorizer.admit_member(&connection, call) {
                Ok(()) => Either::Left(self.service.call(request)),
                Err(refusal) => refused(refusal_status(&self.authorizer.process, &refusal)),
            };
        }
        // The calls of a shared stream get its extensions, and so its login.
        let login = request.extensions().get::<Login>().cloned();
        let login = login.unwrap_or_else(|| Login::of(request.headers()));
        if call.need == Need::Nothing {
            request.extensions_mut().insert(login);
            return Either::Left(self.service.call(request));
        }
        let Authorized {
            mut service,
            authorizer,
        } = self.clone();
        Either::Right(Box::pin(async move {
            let identified = authorizer.identify(connection, login, call).await;
            let admitted = match identified.map(|caller| with_database_of_call(caller, call, request.headers())) {
                Ok(caller) => check(&caller, call).await.map(|()| caller),
                Err(refusal) => Err(refusal),
            };
            match admitted {
                Ok(caller) => {
                    request.extensions_mut().insert((caller, call));
                    service.call(request).await
                }
                Err(refusal) => Ok(refusal_status(&authorizer.process, &refusal).into_http()),
            }
        }))
    }
}

async fn check(caller: &Caller, call: Call) -> Result<(), Refusal> {
    caller.check_expiry(call)?;
    caller.check(call)?;
    // Reads and writes confirm the admission themselves, when they know their consistency level.
    let is_privileged = matches!(call.need, Need::Admin | Need::Backup | Need::IssuerKeys);
    if is_privileged && ![table::BOOTSTRAP, table::SET_LAST_RESORT].contains(&call) {
        caller.confirm_admission().await?;
    }
    Ok(())
}

/// Refuses a call that this member has admitted by rights that were already outdated.
pub async fn confirm_admission(extensions: &http::Extensions) -> Result<(), Status> {
    let (caller, _) = caller_of(extensions)?;
    let confirmed = caller.confirm_admission().await;
    confirmed.map_err(|refusal| refusal_status(caller.process(), &refusal))
}

/// Returns the caller with the database that the audit log names for a call.
fn with_database_of_call(caller: Caller, call: Call, headers: &http::HeaderMap) -> Caller {
    let named = headers.get(DATABASE_KEY).and_then(|name| name.to_str().ok());
    match call.need {
        Need::Read | Need::Write => {
            let database = caller.chosen_database(named);
            caller.about(&database)
        }
        Need::Backup => caller.about(named.unwrap_or(ALL_DATABASES)),
        Need::Nothing | Need::Status | Need::Admin | Need::IssuerKeys | Need::Member => caller,
    }
}

pub fn caller_of(extensions: &http::Extensions) -> Result<&(Caller, Call), Status> {
    let caller = extensions.get();
    caller.ok_or_else(|| Status::internal("the call has not been authorised"))
}

/// Ends a stream of rows with an error as soon as its caller has lost the right to them.
pub fn while_authorized<T>(
    parts: impl Stream<Item = Result<T, Status>>,
    (caller, call): (Caller, Call),
    database: String,
) -> impl Stream<Item = Result<T, Status>> {
    let state = (Box::pin(parts), caller, database);
    futures::stream::try_unfold(state, move |(mut parts, caller, database)| async move {
        let Some(part) = parts.next().await.transpose()? else {
            return Ok(None);
        };
        let confirmed = caller.confirm_in(call, &database, Actions::READING).await;
        confirmed.map_err(|refusal| refused(Code::PermissionDenied, refusal.to_string()))?;
        Ok(Some((part, (parts, caller, database))))
    })
}

pub fn refusal_status(process: &Process, refusal: &Refusal) -> Status {
    let code = match refusal {
        Refusal::Starting if process.running().is_none() => return not_running(process),
        Refusal::Starting => return status(Kind::NoLeader, NO_MAJORITY),
        Refusal::UnconfirmedRights(_) => return status(Kind::NoLeader, refusal.to_string()),
        Refusal::Later(_) | Refusal::UnknownKey | Refusal::TooManyConnections | Refusal::RightsChanged => {
            return status(Kind::Transient, refusal.to_string());
        }
        Refusal::Role { .. }
        | Refusal::Privilege { .. }
        | Refusal::NobodyToImpersonate
        | Refusal::Impersonation(_)
        | Refusal::ImpersonationOfSuspendedUser
        | Refusal::AdminByImpersonation
        | Refusal::NoMember
        | Refusal::NoDatabase(_)
        | Refusal::NoGroups(_)
        | Refusal::NoMappedGroup => Code::PermissionDenied,
        Refusal::NoLogin
        | Refusal::WrongPassword
        | Refusal::Suspended
        | Refusal::Unreadable
        | Refusal::NoTls(_)
        | Refusal::Token(_)
        | Refusal::TokenExpired
        | Refusal::BootstrapWithoutTls => Code::Unauthenticated,
    };
    refused(code, refusal.to_string())
}

/// Clients of every release show it as `Refused`.
pub fn refused(code: Code, message: String) -> Status {
    let detail = ErrorDetail {
        kind: Kind::Refused.into(),
        message,
        ..ErrorDetail::default()
    };
    to_status(detail, code)
}

/// For Bolt and the Query API.
pub fn refusal_failure(process: &Process, refusal: &Refusal) -> Failure {
    let code = match refusal {
        Refusal::Starting if process.running().is_none() => {
            return Failure::new(code::UNAVAILABLE, process.why_not_running());
        }
        Refusal::Starting => return Failure::new(code::UNAVAILABLE, NO_MAJORITY),
        Refusal::UnconfirmedRights(_) => code::UNAVAILABLE,
        Refusal::RightsChanged => code::OUTDATED,
        Refusal::Later(_) => code::RATE_LIMIT,
        Refusal::UnknownKey => code::KEYS_PENDING,
        Refusal::TooManyConnections => code::BUSY,
        Refusal::Role { .. }
        | Refusal::Privilege { .. }
        | Refusal::NobodyToImpersonate
        | Refusal::Impersonation(_)
        | Refusal::ImpersonationOfSuspendedUser
        | Refusal::AdminByImpersonation
        | Refusal::NoMember
        | Refusal::NoDatabase(_)
        | Refusal::NoGroups(_)
        | Refusal::NoMappedGroup => code::FORBIDDEN,
        Refusal::NoLogin
        | Refusal::WrongPassword
        | Refusal::Suspended
        | Refusal::Unreadable
        | Refusal::NoTls(_)
        | Refusal::Token(_)
        | Refusal::BootstrapWithoutTls => code::UNAUTHORIZED,
        Refusal::TokenExpired => code::TOKEN_EXPIRED,
    };
    Failure::new(code, refusal)
}

impl Rights for Caller {
    fn user(&self) -> Option<kotoba_cypher::User> {
        Caller::user(self)
    }

    fn impersonated_by(&self) -> Option<&str> {
        Caller::impersonated_by(self)
    }

    fn is_admin(&self) -> bool {
        self.may(table::Need::Admin)
    }

    fn client(&self, connection: u64) -> Client {
        Caller::client(self, connection)
    }

    fn require_some_database(&self) -> Result<(), Failure> {
        Caller::require_some_database(self).map_err(|refusal| refusal_failure(self.process(), &refusal))
    }

    fn audits(&self, action: AuditedAction) -> bool {
        Caller::audits(self, action)
    }

    fn audit(&self, record: AuditRecord<'_>) {
        self.audit_action(record);
    }

    fn address(&self) -> std::net::IpAddr {
        self.remote()
    }

    fn actions_in(&self, database: &str) -> Actions {
        Caller::actions_in(self, database)
    }

    fn require(&self, database: &str, needed: Actions) -> Result<(), Failure> {
        self.require_in(database, needed)
            .map_err(|refusal| Failure::new(code::FORBIDDEN, refusal))
    }

    fn may_write(&self) -> Result<(), Failure> {
        let checked = Caller::require(self, table::WRITING_STATEMENT);
        checked.map_err(|refusal| Failure::new(code::FORBIDDEN, refusal))
    }

    fn confirm_admission(&self) -> BoxFuture<'_, Result<(), Failure>> {
        Box::pin(async move {
            let confirmed = Caller::confirm_admission(self).await;
            confirmed.map_err(|refusal| refusal_failure(self.process(), &refusal))
        })
    }

    /// The failure is transient only while there are uncommitted writes, because rows may be refused after their statement has
    /// committed.
    fn confirm<'a>(&'a self, database: &'a str, needed: Actions, writes: bool) -> BoxFuture<'a, Result<(), Failure>> {
        let call = if writes {
            table::WRITING_STATEMENT
        } else {
            table::STATEMENT
        };
        Box::pin(async move {
            if writes {
                let current = self.await_current_rights().await;
                current.map_err(|refusal| refusal_failure(self.process(), &refusal))?;
            }
            let confirmed = self.confirm_in(call, database, needed).await;
            confirmed.map_err(|refusal| Failure::new(code::FORBIDDEN, refusal))
        })
    }

    fn confirm_admin(&self) -> BoxFuture<'_, Result<(), Failure>> {
        Box::pin(async move {
            let confirmed = Caller::confirm(self, table::DATABASE_COMMAND).await;
            confirmed.map_err(|refusal| Failure::new(code::FORBIDDEN, refusal))
        })
    }

    fn settings(&self) -> Vec<Vec<Value>> {
        super::settings::rows(self)
    }

    fn list<'a>(
        &'a self,
        listing: Listing,
        draft: Option<&'a Catalogue>,
    ) -> BoxFuture<'a, Result<Vec<Vec<Value>>, Failure>> {
        Box::pin(super::administration::list(self, listing, draft))
    }

    fn connections(&self, request: ConnectionRequest) -> BoxFuture<'_, Result<Vec<Vec<Value>>, Failure>> {
        Box::pin(super::connections::answer(self, request))
    }

    fn default_gateway(&self) -> Result<Arc<Gateway>, Failure> {
        super::administration::gateway_of(self)
    }

    fn check_administration<'a>(
        &'a self,
        requests: &'a [AdministrationRequest],
        draft: &'a mut Option<Catalogue>,
    ) -> BoxFuture<'a, Result<CheckedAdministration, Failure>> {
        Box::pin(super::administration::check(self, requests, draft))
    }
}
