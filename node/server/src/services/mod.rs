//! The services of a process: each turns a message into a call of the member or the gateway, and its result into a message.

mod access;
pub mod admin;
mod administration;
mod admitted;
mod authorized;
mod backup;
mod bolt;
mod changes;
pub mod client;
mod connections;
mod convert;
mod cypher;
mod databases;
mod events;
mod failures;
mod footprint;
mod health;
mod home_slots;
mod issuers;
mod joining;
mod leaving;
mod managed_users;
mod metered;
mod peer;
mod peer_port;
mod raft;
mod resources;
mod scale;
mod settings;
mod upgrade;
mod web;

#[doc(hidden)]
pub use web::query::fuzz;

use std::sync::Arc;
use std::time::Duration;

use kotoba_cluster::peers::clients::MAX_MESSAGE_BYTES;
use kotoba_proto::FILE_DESCRIPTORS;
use kotoba_proto::calls::{CallServer, Calls};
use kotoba_proto::encoded::cluster_service_server::ClusterServiceServer;
use kotoba_proto::v1::access_service_server::AccessServiceServer;
use kotoba_proto::v1::admin_service_server::AdminServiceServer;
use kotoba_proto::v1::backup_service_server::BackupServiceServer;
use kotoba_proto::v1::call_service_server::CallServiceServer;
use kotoba_proto::v1::change_service_server::ChangeServiceServer;
use kotoba_proto::v1::database_service_server::DatabaseServiceServer;
use kotoba_proto::v1::issuer_service_server::IssuerServiceServer;
use kotoba_proto::v1::peer_service_server::PeerServiceServer;
use kotoba_proto::v1::replay_service_server::ReplayServiceServer;
use kotoba_proto::v1::resource_service_server::ResourceServiceServer;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;
use tonic::server::NamedService;
use tonic_health::pb::health_server::HealthServer;
use tonic_reflection::server::v1::ServerReflectionServer;
use tower::layer::layer_fn;

use self::admitted::Admitted;
use self::authorized::Authorized;
pub use self::bolt::DRIVERS_END_WITHIN;
use self::failures::Explained;
use self::health::HealthEndpoint;
use self::peer_port::PeerPort;
use self::raft::LateRaftService;
pub use self::web::Web;
use crate::access::Authorizer;
use crate::listen::{self, CLIENT_CALL_TIMEOUT, PEER_CALL_TIMEOUT};
use crate::metrics::Metrics;
use crate::services::admin::AdminEndpoint;
use crate::services::client::ClientEndpoint;
use crate::services::metered::Metered;
use crate::services::peer::PeerEndpoint;

/// A frame of a shared stream is decoded before its calls are admitted. Those of the client library stay below 400 KiB.
const MAX_CALL_FRAME_BYTES: usize = 512 << 10;
const MAX_PART_MESSAGE_BYTES: usize = (1 << 20) + 16;
/// The users and roles of a backup come in one message, and so do the rules of a database.
const MAX_ADMIN_MESSAGE_BYTES: usize = 3 << 20;

/// Serves members until cancelled.
pub async fn serve_peers(
    listener: TcpListener,
    authorizer: Arc<Authorizer>,
    cancel: CancellationToken,
) -> anyhow::Result<()> {
    let process = authorizer.process.clone();
    let endpoint = PeerEndpoint {
        process: process.clone(),
    };
    let peer = PeerServiceServer::new(endpoint)
        .max_decoding_message_size(MAX_MESSAGE_BYTES)
        .max_encoding_message_size(MAX_MESSAGE_BYTES);
    let admin = AdminServiceServer::new(AdminEndpoint {
        process: process.clone(),
        drains: Arc::default(),
    });
    let raft = LateRaftService::new(process.clone());
    let peer = authorized(&authorizer, peer);
    let calls = calls(PeerPort(peer.clone()), PEER_CALL_TIMEOUT, &cancel);
    let reflection = reflection(&[name_of(&raft), name_of(&calls), name_of(&peer), name_of(&admin)])?;
    let (server, incoming) = listen::for_peers(listener, process.certificates.clone());
    server
        .layer(layer_fn(PeerPort))
        .add_service(authorized(&authorizer, raft))
        .add_service(authorized(&authorizer, calls))
        .add_service(peer)
        .add_service(authorized(&authorizer, admin))
        .add_service(authorized(&authorizer, reflection))
        .serve_with_incoming_shutdown(incoming, cancel.cancelled_owned())
        .await?;
    Ok(())
}

/// Serves clients until cancelled.
pub async fn serve_clients(
    listener: TcpListener,
    authorizer: Arc<Authorizer>,
    metrics: Arc<Metrics>,
    cancel: CancellationToken,
) -> anyhow::Result<()> {
    let process = authorizer.process.clone();
    let endpoint = ClientEndpoint {
        process: process.clone(),
    };
    let backups = Admitted {
        service: BackupServiceServer::new(endpoint.clone()),
        admission: process.admission.clone(),
    };
    let changes = Admitted {
        service: ChangeServiceServer::new(endpoint.clone()),
        admission: process.admission.clone(),
    };
    // It counts the parts of its stream itself.
    let replay = ReplayServiceServer::new(endpoint.clone()).max_decoding_message_size(MAX_PART_MESSAGE_BYTES);
    let access = AccessServiceServer::new(endpoint.clone()).max_decoding_message_size(MAX_ADMIN_MESSAGE_BYTES);
    let databases = DatabaseServiceServer::new(endpoint.clone()).max_decoding_message_size(MAX_ADMIN_MESSAGE_BYTES);
    let issuers = IssuerServiceServer::new(endpoint.clone()).max_decoding_message_size(MAX_ADMIN_MESSAGE_BYTES);
    let resources = ResourceServiceServer::new(endpoint.clone()).max_decoding_message_size(MAX_ADMIN_MESSAGE_BYTES);
    let service = ClusterServiceServer::new(Metered::new(endpoint, metrics.requests.clone()))
        .max_decoding_message_size(kotoba_proto::MAX_MESSAGE_BYTES)
        .max_encoding_message_size(kotoba_proto::MAX_MESSAGE_BYTES);
    let service = Admitted {
        service,
        admission: process.admission.clone(),
    };
    let service = authorized(&authorizer, service);
    let shared = Explained::new(service.clone(), CLIENT_CALL_TIMEOUT);
    let calls = calls(shared, CLIENT_CALL_TIMEOUT, &cancel).max_decoding_message_size(MAX_CALL_FRAME_BYTES);
    let services = vec![
        name_of(&service),
        name_of(&calls),
        name_of(&backups),
        name_of(&changes),
        name_of(&replay),
        name_of(&access),
        name_of(&databases),
        name_of(&issuers),
        name_of(&resources),
    ];
    let health = HealthServer::new(HealthEndpoint {
        process: process.clone(),
        services: services.clone(),
    });
    let reflection = reflection(&[services, vec![name_of(&health)]].concat())?;
    let (server, incoming) = listen::for_clients(
        listener,
        metrics.client_connections.clone(),
        process.certificates.clone(),
    );
    server
        .layer(layer_fn(|services| Explained::new(services, CLIENT_CALL_TIMEOUT)))
        .add_service(authorized(&authorizer, calls))
        .add_service(service)
        .add_service(authorized(&authorizer, access))
        .add_service(authorized(&authorizer, databases))
        .add_service(authorized(&authorizer, issuers))
        .add_service(authorized(&authorizer, resources))
        .add_service(authorized(&authorizer, backups))
        .add_service(authorized(&authorizer, changes))
        .add_service(authorized(&authorizer, replay))
        .add_service(authorized(&authorizer, health))
        .add_service(authorized(&authorizer, reflection))
        .serve_with_incoming_shutdown(incoming, cancel.cancelled_owned())
        .await?;
    Ok(())
}

fn authorized<S>(authorizer: &Arc<Authorizer>, service: S) -> Authorized<S> {
    let authorizer = authorizer.clone();
    Authorized { service, authorizer }
}

/// The calls of a service that come together.
fn calls<S: Calls>(service: S, within: Duration, cancel: &CancellationToken) -> CallServiceServer<CallServer<S>> {
    CallServiceServer::new(CallServer::new(service, within, cancel.clone()))
}

fn name_of<S: NamedService>(_: &S) -> &'static str {
    S::NAME
}

/// Tells of the services of a port, and of itself.
fn reflection(
    services: &[&str],
) -> anyhow::Result<ServerReflectionServer<impl tonic_reflection::server::v1::ServerReflection>> {
    let builder = tonic_reflection::server::Builder::configure()
        .register_encoded_file_descriptor_set(FILE_DESCRIPTORS)
        .register_encoded_file_descriptor_set(tonic_health::pb::FILE_DESCRIPTOR_SET)
        .with_service_name("grpc.reflection.v1.ServerReflection");
    let named = services
        .iter()
        .fold(builder, |builder, name| builder.with_service_name(*name));
    Ok(named.build_v1()?)
}
