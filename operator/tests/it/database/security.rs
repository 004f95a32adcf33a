//! Certificates, users and policy of the database of memory. Its handshakes are real ones.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::Pin;
use std::task::{Context, Poll};

use kotoba_proto::v1;
use kotoba_proto::v1::access_service_server::AccessService;
use kotoba_tls::{Clock, FIRST_BYTE, Files, Protocol, Server, Stream};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tonic::transport::server::Connected;
use tonic::{Request, Response, Status};

use super::catalogue::State;
use super::process::Process;
use super::resources::Resources;

#[derive(Debug, Default)]
pub struct Security {
    /// By pod.
    pub loaded: BTreeMap<String, Files>,
    /// Its upgrade is not finished.
    pub can_go_back: bool,
    /// Its release stores no user and no policy when it founds a cluster, like 0.5.0.
    pub founds_open: bool,
    /// The pods whose settings give anonymous clients no rights.
    pub closed_by_setting: BTreeSet<String>,
    pub users: BTreeMap<String, v1::SetUserRequest>,
    pub policy: v1::SetPolicyRequest,
    pub resources: Resources,
}

impl Security {
    /// Stores what the founding of this release does.
    pub(super) fn found(&mut self) {
        if self.founds_open || self.can_go_back {
            return;
        }
        let admin = v1::SetUserRequest {
            name: "admin".to_owned(),
            role: v1::Role::Admin.into(),
            password: Some("known only to the founder".to_owned()),
            source: String::new(),
        };
        self.users.insert(admin.name.clone(), admin);
        self.policy.anonymous = v1::Role::None.into();
    }

    pub fn status(&self, pod: &str) -> v1::SecurityStatus {
        let is_anonymous_set = self.policy.anonymous() != v1::Role::Unspecified;
        v1::SecurityStatus {
            anonymous: if is_anonymous_set {
                self.policy.anonymous
            } else if self.closed_by_setting.contains(pod) {
                v1::Role::None.into()
            } else {
                v1::Role::Admin.into()
            },
            is_anonymous_set,
            client_tls: self.policy.client_tls,
            members_require_tls: !self.can_go_back,
        }
    }
}

impl State {
    pub fn secured(&mut self) -> &mut Security {
        self.security.get_or_insert_default()
    }

    pub(super) fn has_logins(&self) -> bool {
        self.security.is_some() && !self.is_first_release
    }

    pub(super) fn files_of(&self, pod: &str) -> Option<&Files> {
        self.security.as_ref()?.loaded.get(pod)
    }
}

impl Process {
    /// Without certificates the bytes of a handshake reach the gRPC server, as in the first release.
    pub(super) async fn open(self, stream: TcpStream) -> std::io::Result<Connection> {
        let mut first = [0];
        stream.peek(&mut first).await?;
        let files = self.database.state().files_of(&self.pod).cloned();
        let Some(files) = files.filter(|_| first == [FIRST_BYTE]) else {
            return Ok(Connection(Stream::Left(stream)));
        };
        let server = Server::new(&files, Clock::default()).unwrap();
        Ok(Connection(server.accept(stream, Protocol::Grpc).await?.0))
    }

    pub(super) fn change<T: Default>(&self, change: impl FnOnce(&mut Security)) -> Result<Response<T>, Status> {
        self.database.write(|state| {
            change(state.secured());
            Ok(Response::new(T::default()))
        })
    }
}

#[tonic::async_trait]
impl AccessService for Process {
    async fn export_users(
        &self,
        _: Request<v1::ExportUsersRequest>,
    ) -> Result<Response<v1::ExportUsersResponse>, Status> {
        Err(Status::unimplemented("only backup jobs export users"))
    }

    async fn import_users(
        &self,
        _: Request<v1::ImportUsersRequest>,
    ) -> Result<Response<v1::ImportUsersResponse>, Status> {
        Err(Status::unimplemented("only restore jobs import users"))
    }

    async fn list_users(&self, _: Request<v1::ListUsersRequest>) -> Result<Response<v1::ListUsersResponse>, Status> {
        let user = |set: &v1::SetUserRequest| v1::User {
            name: set.name.clone(),
            role: set.role,
            has_password: !set.password().is_empty(),
            source: set.source.clone(),
        };
        let users = self.database.state().secured().users.values().map(user).collect();
        Ok(Response::new(v1::ListUsersResponse {
            users,
            ..Default::default()
        }))
    }

    async fn set_user(&self, request: Request<v1::SetUserRequest>) -> Result<Response<v1::SetUserResponse>, Status> {
        let mut user = request.into_inner();
        self.change(|security| {
            user.password = user.password.or_else(|| security.users[&user.name].password.clone());
            security.users.insert(user.name.clone(), user);
        })
    }

    async fn remove_user(
        &self,
        request: Request<v1::RemoveUserRequest>,
    ) -> Result<Response<v1::RemoveUserResponse>, Status> {
        self.change(|security| drop(security.users.remove(&request.get_ref().name)))
    }

    async fn set_policy(
        &self,
        request: Request<v1::SetPolicyRequest>,
    ) -> Result<Response<v1::SetPolicyResponse>, Status> {
        let mut policy = request.into_inner();
        self.change(|security| {
            if policy.anonymous() == v1::Role::Unspecified {
                policy.anonymous = security.policy.anonymous;
            }
            security.policy = policy;
        })
    }
}

pub(super) struct Connection(Stream);

impl Connected for Connection {
    type ConnectInfo = ();

    fn connect_info(&self) {}
}

impl AsyncRead for Connection {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<std::io::Result<()>> {
        Pin::new(&mut self.0).poll_read(context, buffer)
    }
}

impl AsyncWrite for Connection {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<std::io::Result<usize>> {
        Pin::new(&mut self.0).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<std::io::Result<()>> {
        Pin::new(&mut self.0).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<std::io::Result<()>> {
        Pin::new(&mut self.0).poll_shutdown(context)
    }
}
