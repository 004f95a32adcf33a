//! Timestamps for writes in a cluster whose meta group has five voters and some learners.

use std::time::Instant;

use kotoba_harness::cluster::Cluster;
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::simulate;
use kotoba_state::ids::MemberId;
use kotoba_transaction::Timestamps;

const TAKEN: u64 = 400;

#[test]
fn a_timestamp_needs_a_majority_of_the_voters_and_no_message_to_other_members() {
    simulate(async {
        let cluster = Cluster::with(Pace::default(), 9, 1).await;
        let status = cluster
            .status_where("five meta voters", |status| {
                status.members.iter().filter(|member| member.meta_voter).count() == 5
            })
            .await;
        let leader = cluster.meta_leader().await;
        let others = status.members.iter().filter(|member| member.id != leader);
        let (voters, learners): (Vec<_>, Vec<_>) = others.partition(|member| member.meta_voter);
        let (source, bystander) = (cluster.running(learners[0].id).timestamps.clone(), learners[1].id);

        let uses = || cluster.links.uses(MemberId(leader), MemberId(bystander));
        let (began, before, mut last) = (Instant::now(), uses(), source.take().await.unwrap());
        for _ in 0..TAKEN {
            let next = source.take().await.unwrap();
            assert!(next > last);
            last = next;
        }
        // Heartbeats and the driver's observations use the link less than a hundred times a second.
        let (used, periodic) = (uses() - before, began.elapsed().as_millis() as u64 / 10);
        assert!(used < periodic + TAKEN / 4, "{used} uses in {:?}", began.elapsed());

        for voter in &voters[..2] {
            cluster.links.isolate(MemberId(voter.id));
        }
        assert!(source.take().await.unwrap() > last, "three of five voters are left");
        cluster.links.isolate(MemberId(voters[2].id));
        assert!(source.take().await.is_err(), "two of five voters are left");
    });
}
