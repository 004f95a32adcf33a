//! A client that asks too much hears so, with what to do; the member keeps its memory and serves the others.

use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use http_body_util::Full;
use kotoba_harness::graph::{create_node, find_nodes, get_nodes, properties, update_node};
use kotoba_harness::member::{Member, Ports, kotoba};
use kotoba_harness::wait::{ensure, run, until};
use kotoba_proto::ClusterError;
use kotoba_proto::cluster::endpoint;
use kotoba_proto::error::detail_of;
use kotoba_proto::v1::cluster_service_client::ClusterServiceClient;
use kotoba_proto::v1::error_detail::Kind;
use kotoba_proto::v1::{CreateEdge, ExecuteOperationRequest, ExecuteQueryRequest, JoinClusterRequest, NodeRef, Query};
use tempfile::TempDir;
use tokio::time::timeout;
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::{Service, http};
use tonic::transport::Channel;

const MEMORY_MIB: u64 = 768;

async fn member() -> (TempDir, Member) {
    let (directory, mut command) = (tempfile::tempdir().unwrap(), kotoba());
    command.env("KOTOBA_MEMORY_MIB", MEMORY_MIB.to_string());
    let member = Member::start_by(command, Ports::free(), directory.path(), "");
    (directory, Member::found_together(vec![member]).await.remove(0))
}

fn connection(member: &Member) -> Channel {
    endpoint(&member.ports.client.to_string()).unwrap().connect_lazy()
}

fn request(query: Query) -> ExecuteQueryRequest {
    ExecuteQueryRequest {
        query: Some(query),
        ..Default::default()
    }
}

#[track_caller]
fn says(status: &Status, kind: Kind, words: &str) {
    let detail = detail_of(status).expect("every failed call has a detail");
    assert!(detail.kind() == kind && detail.message.contains(words), "{detail:?}");
}

async fn budgets_are_given_back(member: &Member) {
    until("free budgets", || async {
        let held = member.metric("kotoba_admission_used").await + member.metric("kotoba_admission_queued").await;
        ensure(held == 0.0, || held.to_string())
    })
    .await;
    assert!(member.peak_mib() < MEMORY_MIB, "{} MiB", member.peak_mib());
}

#[test]
fn a_thousand_unread_answers_hold_up_no_other_client() {
    run(async {
        let (_directory, member) = member().await;
        let good = member.client();
        let large = good
            .execute_operation(create_node("Large", [("text", "x".repeat(900_000).into())]))
            .await
            .unwrap()
            .id;
        for _ in 0..8 {
            good.execute_operations(vec![create_node("Plain", [("text", "x".repeat(2_000).into())]); 1_000])
                .await
                .unwrap();
        }
        for query in [find_nodes("Plain", []), get_nodes([large])] {
            let refused = member.metric("kotoba_admission_refused").await;
            let greedy = ClusterServiceClient::new(connection(&member));
            let ask = async |_| greedy.clone().execute_query(request(query.clone())).await;
            let unread = join_all((0..1_000).map(ask)).await;
            until("refusals", || async {
                let refused = member.metric("kotoba_admission_refused").await - refused;
                ensure(refused > 500.0, || refused.to_string())
            })
            .await;
            let served = async {
                good.execute_operation(create_node("Good", [])).await.unwrap();
                assert_eq!(good.fetch_rows(find_nodes("Large", [])).await.unwrap().len(), 1);
            };
            timeout(Duration::from_secs(8), served)
                .await
                .expect("sooner than any queue or query gives up");
            let health = member.ask(&["health"]);
            assert!(health.contains("busy with long queries"), "{health}");
            drop((unread, greedy));
            budgets_are_given_back(&member).await;
        }
    });
}

#[test]
fn bytes_that_would_decode_to_gigabytes_are_refused_undecoded() {
    run(async {
        let (_directory, member) = member().await;
        let before = member.peak_mib();
        for (message, words) in [
            (b"\x0a\x05\x0a\x03\x0a\x01N".repeat(2_300_000), "has 2300000 operations"),
            (b"\x0a\x00".repeat(2_000_000), "has 2000000 operations"),
            (b"\x0a\x05\x0a\x03\x0a\x01\xff".to_vec(), "cannot be read"),
            (b"\x0a\x05\x0a".to_vec(), "cannot be read"),
        ] {
            let body = [&[0][..], &(message.len() as u32).to_be_bytes(), &message].concat();
            let call = http::Request::post("/kotoba.v1.ClusterService/ExecuteOperation")
                .body(Body::new(Full::new(Bytes::from(body))));
            let mut channel = connection(&member);
            std::future::poll_fn(|context| channel.poll_ready(context))
                .await
                .unwrap();
            let answer = channel.call(call.unwrap()).await.unwrap();
            says(
                &Status::from_header_map(answer.headers()).unwrap(),
                Kind::Invalid,
                words,
            );
        }
        assert!(
            member.peak_mib() < before + 64,
            "{before} MiB, then {}",
            member.peak_mib()
        );
        // The command's calls share a stream.
        let nested = |depth| format!("x:json={}1{}", "{\"a\":".repeat(depth), "}".repeat(depth));
        let create = |depth| member.ask(&["node", "create", "-p", &nested(depth)]);
        assert!(
            create(32).contains("CID") && create(33).contains("deeper than 32"),
            "{}",
            create(33)
        );
    });
}

#[test]
fn of_many_large_requests_at_once_some_are_applied_and_the_others_refused_as_transient() {
    run(async {
        let (_directory, member) = member().await;
        let greedy = ClusterServiceClient::new(connection(&member));
        let operations = vec![create_node("Large", [("text", "x".repeat(900_000).into())]); 8];
        let batch = ExecuteOperationRequest {
            operations,
            ..Default::default()
        };
        let send = async |_| greedy.clone().execute_operation(batch.clone()).await;
        let answers: Vec<_> = join_all((0..16).map(send)).await;
        let refusals: Vec<_> = answers.into_iter().filter_map(Result::err).collect();
        refusals
            .iter()
            .for_each(|status| says(status, Kind::Transient, "send fewer at once"));
        assert!((1..16).contains(&refusals.len()));
        assert_eq!(
            member.client().count(find_nodes("Large", [])).await.unwrap(),
            8 * (16 - refusals.len() as u64)
        );
        budgets_are_given_back(&member).await;
    });
}

#[test]
fn limits_are_named_and_errors_do_not_control_the_terminal() {
    run(async {
        let (_directory, member) = member().await;
        let client = member.client();
        let node = client
            .execute_operation(create_node("a\u{202e}\u{9b}", []))
            .await
            .unwrap()
            .id;
        let edge = CreateEdge {
            r#type: "T".to_owned(),
            source: Some(NodeRef::id(node)),
            target: Some(NodeRef::id(node)),
            properties: properties([]),
        };
        let error = client.execute_operations(vec![edge.into(); 1_001]).await.unwrap_err();
        assert!(
            matches!(&error, ClusterError::Invalid(text) if text.contains("1 to 1000")),
            "{error}"
        );
        let join = JoinClusterRequest {
            name: "n".repeat(2 << 20),
            disk_id: "d".to_owned(),
            peer_address: member.ports.peer.to_string(),
            client_address: member.ports.client.to_string(),
            ..Default::default()
        };
        let error = client.join_cluster(join).await.unwrap_err();
        assert!(error.to_string().contains("name has 2097152 bytes"), "{error}");
        let error = client.execute_operation(create_node("", [])).await.unwrap_err();
        assert!(error.to_string().contains("label \"\" has 0 bytes"), "{error}");
        let red = format!("\u{1b}[31m{}", "x".repeat(300));
        for (arguments, spelled) in [
            (["--label", &red], "{1b}"),
            (["-o", "table"], "{202e}"),
            (["-o", "json"], "\\u009b"),
        ] {
            let printed = member.ask(&[["node", "find"], arguments].concat());
            assert!(
                printed.contains(spelled) && !printed.contains(['\u{1b}', '\u{202e}', '\u{9b}']),
                "{printed:?}"
            );
        }
    });
}

#[test]
fn a_small_request_that_changes_large_nodes_takes_its_memory_from_a_budget() {
    run(async {
        let (_directory, member) = member().await;
        let client = member.client();
        let nodes = client
            .execute_operations(vec![create_node("Large", [("text", "x".repeat(900_000).into())]); 6])
            .await
            .unwrap();
        let updates = Vec::from_iter(nodes.iter().map(|node| update_node(node.id, [("seen", true.into())])));
        let update = async {
            loop {
                client.execute_operations(updates.clone()).await.unwrap();
            }
        };
        let counted = until("a long write", || async {
            let used = member.metric("kotoba_admission_used_ratio{budget=\"long_queries").await;
            ensure(used > 0.0, || used.to_string())
        });
        tokio::select! { () = update => {}, () = counted => {} }
        budgets_are_given_back(&member).await;
        // Its client has left, and it was committed all the same.
        assert_eq!(
            client
                .count(find_nodes("Large", [("seen", true.into())]))
                .await
                .unwrap(),
            6
        );
    });
}
