//! `kotoba.status()`.

use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::until;

#[test]
fn it_tells_of_a_failed_member_and_answers_without_a_majority() {
    simulate(async {
        let mut cluster = Cluster::with(Pace::with_quick_detection(), 3, 4).await;
        let address = cluster.bolt(1);
        let becomes = async |returned: &str, expected: &str| {
            let statement =
                format!("CALL kotoba.status() YIELD isHealthy, findings, members, partitions RETURN {returned}");
            until(returned, || async {
                let answer = Bolt::connect(address).query(&statement);
                if answer == expected { Ok(()) } else { Err(answer) }
            })
            .await;
        };
        let behind = "[p IN partitions | [r IN p.replicas WHERE r.isOutOfSync | r.memberId]]";
        becomes(
            &format!("isHealthy, size(members), {behind}"),
            "true, 3, [[], [], [], []]",
        )
        .await;
        cluster.crash(3).await;
        let failed = "[m IN members WHERE m.health = 'failed' | m.id]";
        becomes(
            &format!("isHealthy, {failed}, {behind}"),
            "false, [3], [[3], [3], [3], [3]]",
        )
        .await;
        cluster.crash(2).await;
        becomes("findings[0] CONTAINS 'majority of the members'", "true").await;
    });
}
