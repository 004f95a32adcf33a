//! A member serves clients only from a current copy of the catalogue.
//!
//! The gateway reads the number of partitions when it opens. With an empty catalogue it would assume one partition, and write
//! index entries where no other member looks for them.

use std::time::Duration;

use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{PATIENCE, becomes};
use kotoba_state::ids::MemberId;
use kotoba_state::meta::{Answer, Command};

/// A start has three steps that each wait up to 5 s for the catalogue.
const LONGER_THAN_A_START: Duration = Duration::from_secs(18);

#[test]
fn a_member_sees_its_own_change_as_soon_as_the_proposal_returns() {
    simulate(async {
        let cluster = Cluster::of(3).await;
        for member in (1..=3).cycle().take(60).map(|number| cluster.running(number)) {
            let before = member.catalogue.get().counters.clone();
            let answer = member.meta_client.propose(&Command::NextIncarnation, PATIENCE).await;
            assert!(matches!(answer, Ok(Answer::Incarnation(_))), "{answer:?}");
            assert_ne!(member.catalogue.get().counters, before);
        }
    });
}

#[test]
fn a_member_that_reaches_the_leader_but_receives_no_catalogue_serves_no_clients() {
    simulate(async {
        let mut cluster = Cluster::of(3).await;
        cluster.stop(3).await;
        cluster.ready().await;
        assert_eq!(
            Bolt::connect(cluster.bolt(1)).query("CREATE INDEX new FOR (n:A) ON (n.i)"),
            ""
        );
        for sender in [1, 2] {
            cluster.links.cut_one_way(MemberId(sender), MemberId(3));
        }
        cluster.start(3).await;
        assert!(!becomes(|| cluster.running(3).has_gateway(), LONGER_THAN_A_START).await);

        cluster.links.heal();
        assert!(becomes(|| cluster.running(3).has_gateway(), PATIENCE).await);
        assert_eq!(Bolt::connect(cluster.bolt(3)).query("SHOW INDEXES YIELD name"), "'new'");
    });
}
