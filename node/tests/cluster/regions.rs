//! A cluster in three regions: its order, its routing table, and each fault of a region.

use std::time::Duration;

use kotoba_harness::bolt::{Bolt, PULL, RUN, map, rows_text};
use kotoba_harness::cluster::{Cluster, PARTITIONS};
use kotoba_harness::command::{health_says, outcome_of};
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{ensure, until};
use kotoba_harness::writer::Writer;
use kotoba_proto::v1::GetStatusResponse;
use kotoba_state::ids::MemberId;
use serde_json::{Value, json};

async fn ordered(regions: &[&'static str]) -> Cluster {
    let cluster = Cluster::in_regions(Pace::with_quick_detection(), regions, PARTITIONS).await;
    outcome_of(&cluster, "region order eu us ap --wait").await.unwrap();
    led_in(&cluster, "eu").await;
    cluster
}

async fn led_in(cluster: &Cluster, name: &str) -> GetStatusResponse {
    let is_home = |status: &GetStatusResponse| {
        let mut regions = status.regions.iter();
        regions.any(|region| region.name == name && region.is_home && region.leaders == PARTITIONS)
    };
    cluster.status_where(&format!("all leaders in {name}"), is_home).await
}

#[test]
fn the_leaders_leave_a_lost_home_and_return_and_no_write_is_lost() {
    simulate(async {
        let mut cluster = ordered(&["ap", "eu", "us", "eu"]).await;
        health_says(&cluster, true, "healthy").await;
        let listed = outcome_of(&cluster, "region list -o json").await.unwrap();
        let first: Value = serde_json::from_str(listed.lines().next().unwrap()).unwrap();
        let expected = json!({
            "name": "eu", "position": 1, "members": 2, "members_alive": 2, "read_replicas": 0, "leaders": PARTITIONS,
            "is_home": true, "can_be_lost": true,
        });
        assert_eq!(first, expected);
        let writers = |cluster: &Cluster| Bolt::connect(cluster.bolt(1)).servers(map([]), "WRITE");
        assert_eq!(writers(&cluster), [cluster.bolt(2), cluster.bolt(4)]);

        let writer = Writer::start(cluster.client(), "Across");
        writer.progress(20).await;
        cluster.crash_all(&[2, 4]).await;
        led_in(&cluster, "us").await;
        writer.progress(20).await;
        health_says(&cluster, false, "region eu is lost, or its link to us is cut").await;
        health_says(&cluster, false, "the loss of one of these regions: us, ap").await;
        assert_eq!(writers(&cluster), [cluster.bolt(3)]);

        cluster.start(2).await;
        cluster.start(4).await;
        led_in(&cluster, "eu").await;
        writer.progress(20).await;
        writer.finish().await.check(&cluster.client()).await;
        health_says(&cluster, true, "healthy").await;
    });
}

#[test]
fn a_cut_link_from_home_causes_no_election_and_stops_no_client() {
    simulate(async {
        let cluster = ordered(&["eu", "us", "ap"]).await;
        let terms =
            |status: GetStatusResponse| Vec::from_iter(status.partitions.iter().map(|partition| partition.term));
        let before = terms(led_in(&cluster, "eu").await);
        cluster.links.cut(MemberId(1), MemberId(2));
        health_says(&cluster, false, "region us is lost, or its link to eu is cut").await;
        let writer = Writer::start(cluster.impatient_client_of(2, Duration::from_secs(10)), "Detour");
        writer.progress(20).await;
        assert_eq!(writer.failed(), 0);
        writer.finish().await.check(&cluster.client_of(2)).await;
        assert_eq!(terms(led_in(&cluster, "eu").await), before);
    });
}

#[test]
fn without_two_regions_only_eventual_reads_within_their_bound_are_served() {
    simulate(async {
        let mut cluster = ordered(&["eu", "us", "ap"]).await;
        Bolt::connect(cluster.bolt(1)).query("CREATE (:Item), (:Item)");
        let survivor = cluster.bolt(3);
        // An isolated member closes the connection of a statement that it cannot serve.
        let count = |max_staleness_ms: i64| {
            let mut bolt = Bolt::connect(survivor);
            let metadata = map([
                ("kotoba.consistency", "eventual".into()),
                ("kotoba.max_staleness_ms", max_staleness_ms.into()),
            ]);
            let extra = map([("tx_metadata", metadata)]);
            bolt.try_ask(RUN, &["MATCH (n:Item) RETURN count(n)".into(), map([]), extra])?;
            let pulled = bolt.try_ask(PULL, &[map([("n", (-1).into())])]);
            pulled.map(|(rows, _)| rows_text(&rows))
        };
        assert_eq!(count(10_000).unwrap(), "2");
        cluster.crash_all(&[1, 2]).await;
        health_says(&cluster, false, "survives the loss of only one of its regions").await;
        let failure = until("a read beyond its bound", || {
            std::future::ready(count(300).err().ok_or("it succeeds"))
        })
        .await;
        assert!(failure.message.contains("cannot reach a majority"), "{failure:?}");
        assert_eq!(count(600_000).unwrap(), "2");
    });
}

#[test]
fn an_existing_cluster_gets_regions_by_restarts_and_bad_orders_are_refused() {
    simulate(async {
        let mut cluster = Cluster::with(Pace::with_quick_detection(), 3, PARTITIONS).await;
        let refusal = outcome_of(&cluster, "region order eu us ap").await.unwrap_err();
        assert!(refusal.contains("start the members with --region"), "{refusal}");
        for (number, region) in [(1, "ap"), (2, "us"), (3, "eu")] {
            cluster.options(number).region = region;
            cluster.restart(number).await;
            cluster.ready().await;
        }
        cluster
            .status_where("three regions", |status| status.regions.len() == 3)
            .await;
        for (order, reason) in [
            ("eu us", "start read replicas in the other"),
            (
                "eu us pa",
                "no member is in region \"pa\": the members are in ap, eu, us",
            ),
            ("eu us a/p", "is not the name of a region"),
        ] {
            let refusal = outcome_of(&cluster, &format!("region order {order}"))
                .await
                .unwrap_err();
            assert!(refusal.contains(reason), "{refusal}");
        }
        until("an accepted order", || outcome_of(&cluster, "region order eu us ap")).await;
        led_in(&cluster, "eu").await;

        cluster.options(1).region = "pa";
        cluster.restart(1).await;
        health_says(
            &cluster,
            true,
            "member 1 was started in region \"pa\", but keeps its former region",
        )
        .await;
        outcome_of(&cluster, "region order --clear").await.unwrap();
        until("the new region", || async {
            let listed = outcome_of(&cluster, "region list").await?;
            ensure(listed.contains("pa"), || listed.clone())
        })
        .await;
    });
}
