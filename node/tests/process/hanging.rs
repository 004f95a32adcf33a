//! A process that hangs, as on a disk that does not answer: its connections stay open, and nothing comes back on them.

use std::time::{Duration, Instant};

use futures::future::join_all;
use kotoba_harness::graph::{create_node, get_nodes, update_node};
use kotoba_harness::member::{Member, Ports};
use kotoba_harness::wait::run;

/// An election and what it takes to learn of it; the time of a call between members is 5 s.
const GO_ON_WITHIN: Duration = Duration::from_secs(4);
/// A busy machine may be late once.
const TRIES: usize = 3;
/// Nodes enough that every partition holds some.
const NODES: i64 = 24;

#[test]
fn clients_of_the_others_go_on_after_an_election_when_the_meta_leader_hangs() {
    run(async {
        let directory = tempfile::tempdir().unwrap();
        let start = |number: usize| Member::start(Ports::free(), &directory.path().join(number.to_string()), "");
        let members = Member::found_together((0..3).map(start).collect()).await;
        let batch = (0..NODES).map(|n| create_node("Item", [("n", n.into())]));
        let made = members[0].client().execute_operations(batch.collect()).await.unwrap();
        let ids: Vec<u64> = made.iter().map(|outcome| outcome.id).collect();

        let mut took = Vec::new();
        while took.len() < TRIES && took.iter().all(|took| *took > GO_ON_WITHIN) {
            let status = members[0].client().get_status().await.unwrap();
            let leader = status
                .members
                .iter()
                .find(|one| one.id == status.leader_member_id)
                .unwrap();
            let leads = |member: &&Member| member.ports.client.to_string() == leader.client_address;
            let hanging = members.iter().find(leads).unwrap();
            let others = members.iter().filter(|member| !leads(member));
            let clients: Vec<_> = others.map(Member::client).collect();
            hanging.halt();
            let begun = Instant::now();
            let changes = clients.iter().flat_map(|client| {
                let change = |id: &u64| client.execute_operation(update_node(*id, [("n", 0.into())]));
                ids.iter().map(change)
            });
            join_all(changes)
                .await
                .into_iter()
                .for_each(|changed| drop(changed.unwrap()));
            for client in &clients {
                let rows = client.fetch_rows(get_nodes(ids.iter().copied())).await.unwrap();
                assert_eq!(rows.len(), ids.len());
            }
            took.push(begun.elapsed());
            hanging.go_on();
        }
        assert!(
            took.iter().any(|took| *took <= GO_ON_WITHIN),
            "clients waited for {took:?}"
        );
    });
}
