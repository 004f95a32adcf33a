//! Members come to TLS, change their CA, and outlive wrong clocks and broken files, while clients write.

use std::fs;

use kotoba_harness::wait::{ensure, run, until};
use kotoba_harness::writer::Writer;
use kotoba_proto::v1::peer_service_client::PeerServiceClient;
use kotoba_proto::v1::{ObserveReplicasRequest, Role};
use kotoba_proto::{ClusterError, Credentials};
use kotoba_tls::Identity;
use tonic::Code;

use super::{Secured, cert};

const YEARS_MS: i64 = 20 * 365 * 24 * 3_600_000;

async fn finish_unharmed(secured: &Secured, writer: Writer, credentials: Credentials) {
    writer.progress(20).await;
    assert_eq!(writer.failed(), 0);
    writer.finish().await.check(&secured.client(credentials)).await;
}

#[test]
fn a_running_cluster_gets_certificates_and_then_access_and_no_request_fails() {
    run(async {
        let secured = Secured::without_certificates(3).await;
        let writer = Writer::start(
            secured.client(Credentials::default().with_password("shop", "a long password")),
            "shop",
        );
        let peer_port = Credentials::default().channel(&secured.cluster.host(1).addresses.peer.to_string());
        let mut stranger = PeerServiceClient::new(peer_port.unwrap());
        for number in 1..=3 {
            let answer = stranger.observe_replicas(ObserveReplicasRequest::default()).await;
            assert_ne!(answer.unwrap_err().code(), Code::PermissionDenied);
            cert(secured.folder.path(), &format!("member ca member-{number}"));
            secured.until_loaded().await;
            writer.progress(20).await;
        }
        secured.until_tls_is_required().await;
        until("a closed peer port", || {
            let mut stranger = stranger.clone();
            async move {
                let status = stranger
                    .observe_replicas(ObserveReplicasRequest::default())
                    .await
                    .unwrap_err();
                ensure(status.code() == Code::PermissionDenied, || status.to_string())
            }
        })
        .await;
        secured.cluster.client().get_status().await.unwrap();
        secured.set_user("shop", Role::Admin, "a long password").await;
        secured.set_anonymous(Role::None).await;
        let refused = secured.cluster.client().get_status().await.unwrap_err();
        assert!(
            matches!(&refused, ClusterError::Refused(text) if text.contains("--user")),
            "{refused}"
        );
        finish_unharmed(&secured, writer, secured.with_certificate("ca", &Identity::Member)).await;
    });
}

#[test]
fn a_new_ca_fails_no_request_and_ends_the_connections_of_a_stolen_key() {
    run(async {
        let secured = Secured::closed(3).await;
        let writer = Writer::start(secured.client(secured.with_password("writer")), "rotation");
        let stolen = secured.with_certificate("ca", &Identity::Member);
        let thief = PeerServiceClient::new(
            stolen
                .channel(&secured.cluster.host(1).addresses.peer.to_string())
                .unwrap(),
        );
        let theft = || async {
            thief
                .clone()
                .observe_replicas(ObserveReplicasRequest::default())
                .await
                .unwrap_err()
        };
        cert(secured.folder.path(), "ca new --follows ca");
        let (old, new) = (secured.text("ca/ca.crt"), secured.text("new/ca.crt"));
        for phase in 1..=3 {
            assert_ne!(theft().await.code(), Code::Unavailable);
            for number in 1..=3 {
                let bundle = secured.path(&format!("member-{number}/ca.crt"));
                match phase {
                    1 => fs::write(bundle, format!("{old}{new}")).unwrap(),
                    2 => secured.certify("new", number),
                    _ => fs::write(bundle, &new).unwrap(),
                }
            }
            secured.until_loaded().await;
            writer.progress(20).await;
        }
        until("the thief refused", || async {
            let reason = kotoba_proto::error::reason(&theft().await);
            ensure(
                reason.contains("a CA that was replaced") || reason.contains("not trusted here"),
                || reason,
            )
        })
        .await;
        // A new connection, of a client that knows only the old CA.
        finish_unharmed(&secured, writer, secured.with_password("reader")).await;
    });
}

#[test]
fn members_with_clocks_twenty_years_off_start_and_find_each_other() {
    run(async {
        let mut secured = Secured::open(3).await;
        for (number, ahead_ms) in [(1, YEARS_MS), (2, -YEARS_MS)] {
            secured.cluster.clock(number).set_ahead_ms(ahead_ms);
            secured.cluster.restart(number).await;
        }
        secured.cluster.stop(3).await;
        let writer = Writer::start(secured.client(secured.trusting()), "clocks");
        finish_unharmed(&secured, writer, secured.trusting()).await;
        let findings = secured.cluster.client_of(1).check_health().await.unwrap().findings;
        assert!(
            findings.iter().any(|finding| finding.contains("renew tls.crt")),
            "{findings:?}"
        );
    });
}

#[test]
fn a_member_keeps_its_certificates_where_their_files_are_broken_or_gone() {
    run(async {
        let secured = Secured::open(1).await;
        fs::write(secured.path("member-1/tls.crt"), secured.text("ca/ca.crt")).unwrap();
        let findings = || async {
            secured
                .client(secured.trusting())
                .check_health()
                .await
                .unwrap()
                .findings
                .concat()
        };
        until("a finding", || async {
            let findings = findings().await;
            ensure(findings.contains("tls.crt does not belong to its key"), || findings)
        })
        .await;
        for file in fs::read_dir(secured.path("member-1")).unwrap() {
            fs::remove_file(file.unwrap().path()).unwrap();
        }
        secured.cluster.host(1).process.certificates.reload();
        let advice = "every partition has one copy, so the loss of a member's disk loses data: add members until there are three";
        assert_eq!(findings().await, advice);
    });
}

#[test]
fn only_a_process_with_a_certificate_of_the_cluster_joins() {
    run(async {
        let mut secured = Secured::open(1).await;
        let second = secured.cluster.add().await;
        cert(secured.folder.path(), "ca other");
        let process = &secured.cluster.host(second).process;
        let request = kotoba_proto::v1::JoinClusterRequest {
            peer_address: process.config.peer_advertise.clone(),
            client_address: process.config.client_advertise.clone(),
            disk_id: process.disk_id(),
            ..Default::default()
        };
        let client = secured
            .cluster
            .impatient_client_of(1, std::time::Duration::from_secs(2));
        for (authority, advice) in [("other", "tls.dir"), ("ca", "not trusted")] {
            let refused = client.join_cluster(request.clone()).await.unwrap_err().to_string();
            assert!(refused.contains(advice), "{refused}");
            cert(secured.folder.path(), &format!("member {authority} member-2"));
            process.certificates.reload();
        }
        secured.cluster.join(second, 1).await.unwrap();
        secured.cluster.ready().await;
    });
}
