//! The readiness probe of Kubernetes fails while a member catches up, so that no other member is evicted meanwhile.

use std::time::Duration;

use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::health_says;
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{ensure, until};
use kotoba_proto::v1::SetLastResortRequest;
use kotoba_state::ids::MemberId;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::changes::workload::execute;
use crate::full_disk::probe;

async fn probe_says(cluster: &Cluster, member: u64, words: &str) {
    until(words, || async {
        let answer = probe(cluster, member, "/readyz?in-sync").await;
        ensure(answer.contains(words), || answer)
    })
    .await;
}

#[test]
fn a_member_that_receives_a_snapshot_is_ready_only_when_another_can_be_spared() {
    simulate(async {
        let pace = Pace {
            snapshot_bytes_per_s: 128 << 10,
            ..Pace::with_short_log()
        };
        let mut cluster = Cluster::with(pace, 3, 1).await;
        probe_says(&cluster, 3, "200 OK").await;
        cluster.stop(3).await;
        let write = "CREATE ({ids: [n IN range(1, 700) | randomUUID()]})";
        for _ in 0..80 {
            execute(&cluster.client_of(1), write, [0, 0]).await.unwrap();
        }
        until("logs that lack the first of these writes", || async {
            let groups = [1, 2].map(|member| cluster.running(member).groups.list());
            let is_purged =
                |groups: &Vec<kotoba_raft::Group>| groups.iter().any(|group| group.observe().purged_index > 40);
            ensure(groups.iter().all(is_purged), String::new)
        })
        .await;

        cluster.start(3).await;
        probe_says(&cluster, 3, "1 replicas of this member are catching up").await;
        assert!(probe(&cluster, 3, "/readyz").await.contains("200 OK"));
        probe_says(&cluster, 2, "200 OK").await;
        probe_says(&cluster, 3, "200 OK").await;
        cluster.stop(1).await;
        execute(
            &cluster.impatient_client_of(2, Duration::from_secs(5)),
            "CREATE ()",
            [0, 0],
        )
        .await
        .unwrap();
    });
}

#[test]
fn an_isolated_member_is_ready_only_while_it_is_told_to_be_the_last_resort() {
    simulate(async {
        let cluster = Cluster::with(Pace::default(), 3, 1).await;
        probe_says(&cluster, 3, "200 OK").await;
        for _ in 0..2 {
            cluster.links.isolate(MemberId(3));
            probe_says(&cluster, 3, "this member cannot work: it cannot reach a majority").await;
            health_says(&cluster, false, "member 3").await;
            let request = SetLastResortRequest { last_resort: true };
            cluster.admin(3).set_last_resort(request).await.unwrap();
            probe_says(&cluster, 3, "ok, but it cannot reach a majority").await;

            cluster.links.heal();
            health_says(&cluster, true, "healthy").await;
        }
    });
}

/// Behind a load balancer, these clients would otherwise never reach another member.
#[test]
fn an_isolated_member_ends_the_connections_of_the_grpc_and_http_clients_that_it_refuses() {
    simulate(async {
        let cluster = Cluster::with(Pace::default(), 3, 1).await;
        let has_connections = async |count: usize| {
            let line = format!("\nkotoba_client_connections {count}\n");
            let metrics = probe(&cluster, 3, "/metrics").await;
            ensure(metrics.contains(&line), || format!("the metrics lack {line}"))
        };
        let client = cluster.impatient_client_of(3, Duration::from_millis(300));
        until("a write", || async {
            let written = execute(&client, "CREATE ()", [0, 0]).await;
            written.map_err(|error| error.to_string())
        })
        .await;
        cluster.links.isolate(MemberId(3));
        probe_says(&cluster, 3, "it cannot reach a majority").await;
        until("one open connection", || has_connections(1)).await;
        execute(&client, "CREATE ()", [0, 0]).await.unwrap_err();
        until("no open connection", || has_connections(0)).await;

        let body = r#"{"statement": "CREATE ()"}"#;
        let head = "POST /db/neo4j/query/v2 HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json";
        let request = format!("{head}\r\ncontent-length: {}\r\n\r\n{body}", body.len());
        let mut connection = TcpStream::connect(cluster.host(3).addresses.http).await.unwrap();
        connection.write_all(request.as_bytes()).await.unwrap();
        let mut answer = String::new();
        connection.read_to_string(&mut answer).await.unwrap();
        assert!(answer.contains("DatabaseUnavailable"), "{answer}");
        assert!(answer.contains("connection: close"), "{answer}");
    });
}
