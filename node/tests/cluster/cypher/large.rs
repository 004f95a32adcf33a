//! Transactions that need several log entries in one partition.

use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::simulate;

use super::transactions::commit;

#[test]
fn a_transaction_of_many_log_entries_is_atomic_and_durable() {
    simulate(async {
        let mut cluster = Cluster::with(Pace::default(), 3, 1).await;
        let [mut bolt, mut other] = [1, 2].map(|member| Bolt::connect(cluster.bolt(member)));
        let text = "x".repeat(6_000);
        assert_eq!(
            bolt.query(&format!(
                "UNWIND range(1, 1000) AS i CREATE (:Big {{i: i, text: '{text}'}})"
            )),
            ""
        );

        // The conflict is found only when all pieces have been staged.
        bolt.begin();
        assert_eq!(bolt.query("MATCH (n:Big) SET n.lost = true"), "");
        assert_eq!(other.query("CREATE (:Big)"), "");
        assert_eq!(commit(&mut bolt), "Outdated");

        assert_eq!(bolt.query("MATCH (n:Big) SET n.kept = true"), "");
        cluster.crash(1).await;
        assert_eq!(
            other.query("MATCH (n:Big) RETURN count(n.text), count(n.lost), count(n.kept)"),
            "1000, 0, 1001"
        );
        cluster.start(1).await;
        cluster.agree().await;
    });
}
