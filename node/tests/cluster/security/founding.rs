//! Who may found a closed cluster from another machine.

use std::path::Path;
use std::sync::Arc;

use kotoba_harness::host::{Addresses, Host};
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::simulate;
use kotoba_proto::Credentials;
use kotoba_proto::v1::admin_service_client::AdminServiceClient;
use kotoba_proto::v1::{BootstrapRequest, FirstMember};
use kotoba_simulator::Machine;
use kotoba_tls::Pair;

/// Starts a member that has certificates in `tls` and waits for its founding.
async fn waiting_member(folder: &Path) -> Host {
    let machine = Machine::new("member");
    let hosts = vec![machine.address().to_string()];
    kotoba_cli::create_first_certificates(&folder.join("ca"), &folder.join("tls"), hosts).unwrap();
    let mut config = Pace::default().config(&folder.join("data"), "member", "", &Arc::default());
    config.security.tls_dir = Some(folder.join("tls"));
    config.security.is_meant_to_be_open = false;
    let addresses = Addresses::at(machine.address());
    Host::start(Some(machine), addresses, config).await.unwrap()
}

#[test]
fn a_bootstrap_from_another_machine_needs_the_certificate_of_a_member() {
    simulate(async {
        let folder = tempfile::tempdir().unwrap();
        let host = waiting_member(folder.path()).await;
        let peer = host.addresses.peer.to_string();
        let request = BootstrapRequest {
            cluster_id: "closed".to_owned(),
            members: vec![FirstMember {
                peer_address: peer.clone(),
                client_address: host.addresses.client.to_string(),
                disk_id: host.process.disk_id(),
                ..FirstMember::default()
            }],
            ..BootstrapRequest::default()
        };
        let bootstrap = async |credentials: Credentials| {
            let mut admin = AdminServiceClient::new(credentials.channel(&peer).unwrap());
            admin.bootstrap(request.clone()).await
        };
        let tls = folder.path().join("tls");
        let authority = std::fs::read_to_string(tls.join("ca.crt")).unwrap();
        let with_tls = |own| Credentials::default().with_tls(Some(&authority), own).unwrap();

        for stranger in [Credentials::default(), with_tls(None)] {
            let refusal = bootstrap(stranger).await.unwrap_err();
            assert!(refusal.message().contains("needs a member's certificate"), "{refusal}");
        }
        let [certificate, key] = kotoba_tls::files::MEMBER.map(|name| tls.join(name));
        let own = Pair::read(&certificate, &key).unwrap();
        let founded = bootstrap(with_tls(Some(&own))).await.unwrap().into_inner();
        assert!(founded.password_file.ends_with("admin-password"), "{founded:?}");
    });
}
