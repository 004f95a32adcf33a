//! Time travel, over Bolt and by the command line.

use kotoba_graph::change::time_text;
use kotoba_graph::value::{DateTime, Value};
use kotoba_harness::bolt::{BEGIN, Bolt, COMMIT, last_word, map};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{ended, kotoba};
use kotoba_harness::wait::{run, until};
use kotoba_state::ids::Timestamp;
use kotoba_state::meta::timeline;

const NAMES: &str = "MATCH (n:Town) RETURN n.name";

fn as_of(moment: Value) -> Value {
    map([("tx_metadata", map([("kotoba.asOf", moment)]))])
}

/// Writes, and returns the bookmark and a time at which the graph had that write and no later one.
async fn write(cluster: &Cluster, bolt: &mut Bolt, statement: &str) -> (Value, u64) {
    let (_, bookmark) = bolt.query_with(statement, map([])).unwrap();
    let at = Timestamp(super::text(&bookmark)["kotoba:".len()..].parse().unwrap());
    let mark = until("a mark of the timeline", || async {
        let timeline = cluster.running(1).meta_client.timeline.clone();
        timeline
            .read(move |_, view| timeline::at_or_above(view, at))
            .await
            .unwrap()
            .ok_or("none")
    });
    (bookmark, mark.await.time_ms)
}

#[test]
fn a_transaction_reads_the_graph_as_of_a_bookmark_or_a_time_and_cannot_write() {
    run(async {
        let cluster = Cluster::of(3).await;
        // The median of the clocks counts.
        cluster.clock(cluster.meta_leader().await).set_ahead_ms(-5 * 3_600_000);
        let bolt = &mut Bolt::connect(cluster.bolt(cluster.meta_leader().await % 3 + 1));
        let (bookmark, time_ms) = write(&cluster, bolt, "CREATE (:Town {name: 'Bern'})").await;
        assert!(time_ms.abs_diff(jiff::Timestamp::now().as_millisecond() as u64) < 60_000);
        let (later, _) = write(&cluster, bolt, "MATCH (n) DELETE n").await;
        let datetime = Value::DateTime(DateTime {
            seconds: (time_ms / 1_000) as i64,
            nanoseconds: (time_ms % 1_000) as u32 * 1_000_000,
            offset_seconds: 7_200,
            zone: None,
        });
        for moment in [bookmark.clone(), datetime, Value::String(time_text(time_ms))] {
            assert_eq!(bolt.query_with(NAMES, as_of(moment)).unwrap().0, "'Bern'");
        }
        let extra = map([
            ("bookmarks", Value::List(vec![later.clone()])),
            ("tx_metadata", map([("kotoba.asOf", bookmark.clone())])),
        ]);
        bolt.ask(BEGIN, &[extra]).unwrap();
        assert_eq!(bolt.query(NAMES), "'Bern'");
        assert_eq!(bolt.ask(COMMIT, &[]).unwrap().1["bookmark"], later);
        assert_eq!(bolt.query(NAMES), "");

        let mut refusal = |statement, moment: Value| {
            let failure = bolt.query_with(statement, as_of(moment)).unwrap_err();
            assert!(failure.code.starts_with("Neo.ClientError."), "{failure:?}");
            format!("{}: {}", last_word(&failure), failure.message)
        };
        assert!(refusal("CREATE (:Town)", bookmark.clone()).starts_with("AccessMode"));
        assert!(refusal(NAMES, "yesterday".into()).contains("with its offset"));
        assert!(refusal(NAMES, "2999-01-01T00:00:00Z".into()).contains("lies in the future"));
        assert!(refusal(NAMES, "2001-01-01T00:00:00Z".into()).contains("the oldest time is 2"));

        let time = time_text(time_ms);
        let query = ended(kotoba(&cluster, ".".as_ref(), ["query", NAMES, "--as-of", &time])).await;
        assert_eq!(String::from_utf8_lossy(&query.stdout), "n.name\nBern\n");
        let script = tempfile::NamedTempFile::new().unwrap();
        let count = "MATCH (n) RETURN count(n) AS n;";
        std::fs::write(
            &script,
            format!("{count}\n:asof now\n{count}\n:asof {time}\n:begin\n{count}\n:commit\n"),
        )
        .unwrap();
        let mut shell = kotoba(&cluster, ".".as_ref(), ["shell", "--as-of", &time, "-o", "json"]);
        shell.stdin(script.reopen().unwrap());
        assert_eq!(
            String::from_utf8_lossy(&ended(shell).await.stdout),
            "{\"n\":1}\n{\"n\":0}\n{\"n\":1}\n"
        );

        cluster.forget_the_past().await;
        assert!(refusal(NAMES, bookmark).contains("is no longer kept"));
    });
}
