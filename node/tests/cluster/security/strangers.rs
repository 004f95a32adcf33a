//! What a client on another machine gets from a closed cluster. The addresses exist only in the simulation.

use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::path::PathBuf;
use std::sync::Arc;

use kotoba_harness::host::{Addresses, Host};
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{ensure, until};
use kotoba_proto::Credentials;
use kotoba_proto::v1::admin_service_client::AdminServiceClient;
use kotoba_proto::v1::{BootstrapRequest, BootstrapResponse, FirstMember};
use kotoba_simulator::Machine;
use kotoba_tls::Pair;
use tempfile::TempDir;

/// A member that has certificates, and the machine of its clients.
struct Network {
    member: Host,
    client: Machine,
    folder: TempDir,
}

impl Network {
    /// Starts a member that waits for its founding.
    async fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let tls = folder.path().join("tls");
        let machine = Machine::at("member", Ipv4Addr::new(192, 0, 2, 1));
        let hosts = vec![machine.address().to_string()];
        kotoba_cli::create_first_certificates(&folder.path().join("ca"), &tls, hosts).unwrap();
        let mut config = Pace::default().config(&folder.path().join("data"), "member", "", &Arc::default());
        config.security.tls_dir = Some(tls);
        let member = Host::start(Some(machine), Addresses::at(machine.address()), config).await;
        Network {
            member: member.unwrap(),
            client: Machine::at("client", Ipv4Addr::new(192, 0, 2, 2)),
            folder,
        }
    }

    fn on_client<T: Send>(&self, work: impl Future<Output = T> + Send) -> T {
        let run = || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
            runtime.unwrap().block_on(work)
        };
        std::thread::scope(|scope| self.client.start(|| scope.spawn(run)).join().unwrap())
    }

    fn tls_file(&self, name: &str) -> PathBuf {
        self.folder.path().join("tls").join(name)
    }

    fn with_tls(&self, own: Option<&Pair>) -> Credentials {
        let authority = std::fs::read_to_string(self.tls_file("ca.crt")).unwrap();
        Credentials::default().with_tls(Some(&authority), own).unwrap()
    }

    fn as_member(&self) -> Credentials {
        let [certificate, key] = kotoba_tls::files::MEMBER.map(|name| self.tls_file(name));
        self.with_tls(Some(&Pair::read(&certificate, &key).unwrap()))
    }

    fn bootstrap(&self, credentials: Credentials) -> Result<BootstrapResponse, String> {
        let peer = self.member.addresses.peer.to_string();
        let request = BootstrapRequest {
            cluster_id: "closed".to_owned(),
            members: vec![FirstMember {
                peer_address: peer.clone(),
                client_address: self.member.addresses.client.to_string(),
                disk_id: self.member.process.disk_id(),
                ..FirstMember::default()
            }],
            ..BootstrapRequest::default()
        };
        let answer = self.on_client(async move {
            let mut admin = AdminServiceClient::new(credentials.channel(&peer).unwrap());
            admin.bootstrap(request).await
        });
        answer
            .map(tonic::Response::into_inner)
            .map_err(|status| status.message().to_owned())
    }
}

#[test]
fn a_bootstrap_from_another_machine_needs_the_certificate_of_a_member() {
    simulate(async {
        let network = Network::start().await;
        for stranger in [Credentials::default(), network.with_tls(None)] {
            let refusal = network.bootstrap(stranger).unwrap_err();
            assert!(refusal.contains("needs a member's certificate"), "{refusal}");
        }
        let founded = network.bootstrap(network.as_member()).unwrap();
        assert!(founded.password_file.ends_with("admin-password"), "{founded:?}");
    });
}

#[test]
fn a_driver_on_another_machine_without_tls_is_refused_before_it_sends_a_password() {
    simulate(async {
        let network = Network::start().await;
        network.bootstrap(network.as_member()).unwrap();
        let address = network.member.bolt();
        let handshake = || async move {
            let mut stream = TcpStream::connect(address).unwrap();
            let proposals = [kotoba_bolt::MAGIC, [0, 0, 4, 5], [0; 4], [0; 4], [0; 4]];
            stream.write_all(proposals.as_flattened()).unwrap();
            let mut version = [9; 4];
            stream.read_exact(&mut version).unwrap();
            version
        };
        until("a handshake that offers no version", || async {
            let version = network.on_client(handshake());
            ensure(version == [0; 4], || format!("{version:?}"))
        })
        .await;
        assert_eq!(handshake().await, [0, 0, 4, 5], "loopback needs no TLS");
    });
}
