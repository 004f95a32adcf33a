//! The link between two members is cut while both are well and reach the third: clients of either notice nothing.

use std::time::Duration;

use kotoba_harness::cluster::Cluster;
use kotoba_harness::graph::{create_node, find_nodes, get_nodes, traverse, update_node};
use kotoba_harness::simulation::simulate;
use kotoba_proto::v1::Direction;
use kotoba_state::ids::MemberId;

/// Far less than the link stays cut, which is for as long as this takes.
const WITHIN: Duration = Duration::from_secs(10);
/// Nodes enough that every partition holds some.
const NODES: i64 = 24;

#[test]
fn a_cut_link_to_the_meta_leader_stops_no_client_of_either_end() {
    simulate(async {
        let cluster = Cluster::of(3).await;
        let batch = (0..NODES).map(|n| create_node("Item", [("n", n.into())]));
        let made = cluster.client().execute_operations(batch.collect()).await.unwrap();
        let ids: Vec<u64> = made.iter().map(|outcome| outcome.id).collect();
        let leader = cluster.meta_leader().await;
        for other in (1..=3).filter(|member| *member != leader) {
            cluster.links.cut(MemberId(leader), MemberId(other));
            for end in [leader, other] {
                let client = cluster.impatient_client_of(end, WITHIN);
                for id in &ids {
                    let changed = client.execute_operation(update_node(*id, [("by", (end as i64).into())]));
                    changed.await.unwrap();
                }
                let by_me = find_nodes("Item", [("by", (end as i64).into())]);
                assert_eq!(client.count(by_me).await.unwrap(), NODES as u64);
                let all = client.fetch_rows(get_nodes(ids.iter().copied())).await.unwrap();
                assert_eq!(all.len(), ids.len());
                client.count(traverse(ids[0], Direction::Both, (0, 2))).await.unwrap();
            }
            cluster.links.heal();
        }
    });
}
