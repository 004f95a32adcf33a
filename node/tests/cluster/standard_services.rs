//! The services that software for gRPC knows without our files: health and reflection.

use std::net::SocketAddr;

use futures::{StreamExt, TryStreamExt};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{ensure, until};
use kotoba_proto::cluster::endpoint;
use kotoba_proto::v1::MemberState;
use kotoba_state::ids::MemberId;
use tonic::transport::Channel;
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_check_response::ServingStatus;
use tonic_health::pb::health_client::HealthClient;
use tonic_reflection::pb::v1::ServerReflectionRequest;
use tonic_reflection::pb::v1::server_reflection_client::ServerReflectionClient;
use tonic_reflection::pb::v1::server_reflection_request::MessageRequest;
use tonic_reflection::pb::v1::server_reflection_response::MessageResponse;

fn channel(address: SocketAddr) -> Channel {
    endpoint(&address.to_string()).unwrap().connect_lazy()
}

fn about(service: &str) -> HealthCheckRequest {
    HealthCheckRequest {
        service: service.to_owned(),
    }
}

/// What a member's health service says of the whole process, and then of the service for clients.
async fn health(cluster: &Cluster, member: u64) -> [ServingStatus; 2] {
    let mut client = HealthClient::new(channel(cluster.host(member).addresses.client));
    let process = client.check(about("")).await.unwrap().into_inner().status();
    let service = client.check(about("kotoba.v1.ClusterService")).await.unwrap();
    [process, service.into_inner().status()]
}

async fn becomes(cluster: &Cluster, member: u64, wanted: ServingStatus) {
    until("the health of a member", || async {
        let health = health(cluster, member).await;
        ensure(health == [wanted; 2], || format!("{health:?}"))
    })
    .await;
}

#[test]
fn a_member_is_healthy_from_its_joining_to_its_removal_and_to_its_end() {
    simulate(async {
        let mut cluster = Cluster::of(1).await;
        assert_eq!(health(&cluster, 1).await, [ServingStatus::Serving; 2]);
        let member = cluster.add().await;
        assert_eq!(health(&cluster, member).await, [ServingStatus::NotServing; 2]);
        cluster.join(member, 1).await.unwrap();
        becomes(&cluster, member, ServingStatus::Serving).await;
        cluster.client_of(1).leave_cluster(member).await.unwrap();
        becomes(&cluster, member, ServingStatus::NotServing).await;

        let mut client = HealthClient::new(channel(cluster.host(1).addresses.client));
        let mut told = client.watch(about("")).await.unwrap().into_inner();
        let first = told.next().await.unwrap().unwrap();
        assert_eq!(first.status(), ServingStatus::Serving);
        let (rest, ()) = tokio::join!(told.try_collect::<Vec<_>>(), cluster.stop(1));
        let rest: Vec<_> = rest.unwrap().iter().map(|news| news.status()).collect();
        assert_eq!(rest, [ServingStatus::NotServing]);
    });
}

#[test]
fn an_empty_member_that_missed_its_drain_learns_of_its_removal() {
    simulate(async {
        let mut cluster = Cluster::of(3).await;
        let member = cluster.add().await;
        cluster.join(member, 1).await.unwrap();
        becomes(&cluster, member, ServingStatus::Serving).await;
        cluster.links.isolate(MemberId(member));
        let client = cluster.client_of(1);
        client.leave_cluster(member).await.unwrap();
        until("the removal", || async {
            let members = client.get_status().await.unwrap().members;
            let is_removed = members.iter().any(|row| row.state() == MemberState::Removed);
            ensure(is_removed, || format!("{members:?}"))
        })
        .await;
        cluster.links.heal();
        becomes(&cluster, member, ServingStatus::NotServing).await;
    });
}

async fn services(address: SocketAddr) -> Vec<String> {
    let list = ServerReflectionRequest {
        host: String::new(),
        message_request: Some(MessageRequest::ListServices(String::new())),
    };
    let mut client = ServerReflectionClient::new(channel(address));
    let mut answers = client
        .server_reflection_info(futures::stream::iter([list]))
        .await
        .unwrap()
        .into_inner();
    let answer = answers.next().await.unwrap().unwrap().message_response;
    let Some(MessageResponse::ListServicesResponse(list)) = answer else {
        panic!("{answer:?}")
    };
    let mut names: Vec<_> = list.service.into_iter().map(|service| service.name).collect();
    names.sort();
    names
}

#[test]
fn each_port_lists_the_services_that_it_has() {
    simulate(async {
        let cluster = Cluster::unassigned(1).await;
        let addresses = cluster.host(1).addresses;
        assert_eq!(
            services(addresses.client).await,
            [
                "grpc.health.v1.Health",
                "grpc.reflection.v1.ServerReflection",
                "kotoba.v1.AccessService",
                "kotoba.v1.BackupService",
                "kotoba.v1.CallService",
                "kotoba.v1.ChangeService",
                "kotoba.v1.ClusterService",
                "kotoba.v1.DatabaseService",
                "kotoba.v1.IssuerService",
                "kotoba.v1.ReplayService",
                "kotoba.v1.ResourceService",
            ]
        );
        assert_eq!(
            services(addresses.peer).await,
            [
                "grpc.reflection.v1.ServerReflection",
                "kotoba.v1.AdminService",
                "kotoba.v1.CallService",
                "kotoba.v1.PeerService",
                "kotoba.v1.RaftService",
            ]
        );
    });
}
