//! What fires a trigger, what it can read, and what it costs.

use kotoba_harness::cluster::Cluster;
use kotoba_harness::graph::create_node;
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::simulate;

use super::{AUDIT, Database, OLD_SESSION, SESSIONS_EXPIRE};
use crate::databases::client_in;

const PHASES: [&str; 3] = ["before", "after", "afterAsync"];

#[test]
fn every_phase_reads_deleted_entities_with_their_large_values() {
    simulate(async {
        const RECORD: &str = "UNWIND $deletedNodes AS n UNWIND $deletedRelationships AS r
            CREATE (:Seen {phase: $trigger, label: labels(n)[0], name: n.name, ofNode: n.embedding,
                type: type(r), weight: r.weight, ofRelationship: properties(r).embedding})";
        const EMBEDDING: &str = "WITH [i IN range(1, 1536) | i / 7.0] AS embedding";
        let cluster = Cluster::of(1).await;
        let mut shop = Database::new_shop(&cluster).await;
        for phase in PHASES {
            shop.install(phase, phase, RECORD);
        }
        shop.run(&format!(
            "{EMBEDDING} CREATE (:Page {{name: 'a', embedding: embedding}})-[:CITES {{weight: 7, embedding: embedding}}]->()"
        ));
        shop.run("MATCH (p:Page) DETACH DELETE p");
        shop.wait_for_count("Seen", 3).await;
        for phase in PHASES {
            let seen = format!(
                "{EMBEDDING} MATCH (s:Seen {{phase: '{phase}'}})
                 RETURN s.label, s.name, s.ofNode = embedding, s.type, s.weight, s.ofRelationship = embedding"
            );
            assert_eq!(shop.query(&seen), "'Page', 'a', true, 'CITES', 7, true", "{phase}");
        }
    });
}

#[test]
fn jobs_and_expiry_fire_triggers_but_triggers_do_not() {
    simulate(async {
        let cluster = Cluster::of(1).await;
        let mut shop = Database::new_shop(&cluster).await;
        shop.run(SESSIONS_EXPIRE);
        for (earlier, phase) in (0..).zip(PHASES) {
            shop.install(
                "echo",
                phase,
                "UNWIND $createdNodes + $deletedNodes AS n CREATE (:Echo)",
            );
            // The creation of the session and its deletion each fire the trigger.
            shop.submit("session", OLD_SESSION);
            let echoes = 2 * (earlier + 1);
            shop.wait_for_count("Echo", echoes).await;
            shop.wait_for_turns().await;
            assert_eq!(shop.count("Echo"), echoes, "{phase}");
        }
    });
}

#[test]
fn typed_writes_are_refused_while_a_trigger_of_their_database_is_active() {
    simulate(async {
        let cluster = Cluster::of(3).await;
        let mut shop = Database::new_shop(&cluster).await;
        let client = client_in(&cluster, "shop");
        let write = async || client.execute_operation(create_node("Item", [])).await.map(drop);
        for phase in PHASES {
            shop.install("audit", phase, AUDIT);
            let refusal = write().await.unwrap_err().to_string();
            assert!(refusal.contains("apoc.trigger.stop"), "{refusal}");
        }
        let elsewhere = cluster.client().execute_operation(create_node("Item", [])).await;
        elsewhere.unwrap();

        shop.run("CALL apoc.trigger.stop('shop', 'audit')");
        write().await.unwrap();
        shop.run("CALL apoc.trigger.start('shop', 'audit')");
        write().await.unwrap_err();
        shop.run("CALL apoc.trigger.drop('shop', 'audit')");
        write().await.unwrap();
        assert_eq!([shop.count("Item"), shop.count("Audit")], [2, 0]);
    });
}

/// The sums over all members.
#[derive(Debug, Default)]
struct Cost {
    entries: u64,
    log_bytes: u64,
    /// These are the reads and commits that were sent to the leader of a partition on another member.
    requests: u64,
}

impl Cost {
    fn so_far(cluster: &Cluster) -> Self {
        let mut total = Cost::default();
        for member in cluster.numbers() {
            let running = cluster.running(member);
            total.entries += running.groups.counts().proposals;
            total.log_bytes += running.groups.counts().log_bytes;
            total.requests += running.router.messages_sent();
        }
        total
    }

    /// Creates, changes and deletes entities through each member.
    async fn of_writes(cluster: &Cluster) -> Self {
        cluster.resolved().await;
        let before = Cost::so_far(cluster);
        for member in cluster.numbers() {
            let mut shop = Database::at(cluster, member, "shop");
            for _ in 0..15 {
                shop.run("CREATE (:Item)-[:OF {weight: 1}]->(:Item)");
                shop.run("MATCH (n:Item) SET n.price = 1");
                shop.run("MATCH (n:Item) DETACH DELETE n");
            }
        }
        cluster.resolved().await;
        let after = Cost::so_far(cluster);
        Cost {
            entries: after.entries - before.entries,
            log_bytes: after.log_bytes - before.log_bytes,
            requests: after.requests - before.requests,
        }
    }

    /// The margin is for the entries and requests of the members' own work.
    fn is_at_most(&self, other: &Cost) -> bool {
        let is_within = |own: u64, limit: u64| own <= limit + limit / 10;
        is_within(self.entries, other.entries)
            && is_within(self.log_bytes, other.log_bytes)
            && is_within(self.requests, other.requests)
    }
}

#[test]
fn a_write_costs_nothing_more_in_a_database_without_active_triggers() {
    simulate(async {
        let cluster = Cluster::with(Pace::default(), 3, 1).await;
        let mut shop = Database::new_shop(&cluster).await;
        // The first writes also fill caches and reserve ids.
        Cost::of_writes(&cluster).await;
        let plain = Cost::of_writes(&cluster).await;

        Database::at(&cluster, 1, "neo4j").install("audit", "before", AUDIT);
        shop.install("audit", "after", AUDIT);
        let with_trigger = Cost::of_writes(&cluster).await;
        assert!(!with_trigger.is_at_most(&plain), "{with_trigger:?} and {plain:?}");
        for procedure in ["stop", "drop"] {
            shop.run(&format!("CALL apoc.trigger.{procedure}('shop', 'audit')"));
            let cost = Cost::of_writes(&cluster).await;
            assert!(cost.is_at_most(&plain), "after {procedure}: {cost:?} and {plain:?}");
        }
    });
}

#[test]
fn the_functions_of_triggers_pick_nodes_by_label_and_changes_by_property() {
    simulate(async {
        let cluster = Cluster::of(1).await;
        let mut shop = Database::new_shop(&cluster).await;
        shop.install(
            "count",
            "before",
            "CREATE (:Seen {counts: [size(apoc.trigger.nodesByLabel($assignedLabels, 'A')), \
             size(apoc.trigger.nodesByLabel($assignedLabels, null)), \
             size(apoc.trigger.nodesByLabel($assignedNodeProperties, 'B')), \
             size(apoc.trigger.propertiesByKey($assignedNodeProperties, 'k')), \
             size(apoc.trigger.propertiesByKey($assignedNodeProperties, 'absent'))]})",
        );
        shop.run("CREATE (:A:B {k: 1, j: 1}), (:A {k: 2}), (:B), (:C {k: 3})");
        assert_eq!(shop.query("MATCH (s:Seen) RETURN s.counts"), "[2, 4, 1, 3, 0]");
    });
}
