//! Databases with the placement `together`. `backup/databases.rs` tests their backups and followers.

use std::collections::BTreeSet;

use kotoba_graph::id::EntityId;
use kotoba_graph::value::Value;
use kotoba_harness::bolt::{Bolt, ROUTE, map, servers_in};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::graph::{create_edge, create_node, find_nodes, nodes};
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{ensure, run, until};
use kotoba_state::ids::GroupId;

use super::{assert_holds, client_in, fill, query_in, run_in, wait_for_level};
use crate::cypher::indexes::CHECK;
use crate::splits::scale;

/// Returns the numbers of the ranges of 64 slots in which the nodes and relationships lie. An id ends with its slot.
pub const HOMES: &str = "CALL () { MATCH (x) RETURN x UNION ALL MATCH ()-[x]->() RETURN x }
    RETURN collect(DISTINCT id(x) % 4096 / 64)";
/// The indexes that `fill` creates.
const SOUND_INDEXES: &str = "6, 0, 0";

/// The first home has the slot 0, where many other keys lie. The database `shop` gets the second one, in the middle.
pub async fn create_placed_shop(cluster: &Cluster) {
    wait_for_level(cluster).await;
    let creations = [
        "CREATE DATABASE first OPTIONS {placement: 'together'}",
        "CREATE DATABASE shop OPTIONS {placement: 'together'}",
    ];
    run_in(&mut Bolt::connect(cluster.bolt(1)), "system", &creations);
}

#[test]
fn a_placed_database_is_read_in_every_way_through_splits_and_merges() {
    // After a split of three founding partitions, a partition begins at the slot 2,048. With 63, the home lies in two partitions.
    for (members, partitions, later) in [(4, 1, &[8, 2][..]), (1, 3, &[6]), (1, 63, &[])] {
        simulate(async move {
            let cluster = Cluster::with(Pace::default(), members, partitions).await;
            create_placed_shop(&cluster).await;
            let bolt = &mut Bolt::connect(cluster.bolt(1));
            fill(bolt, "first", 5);
            fill(bolt, "shop", 200);
            let check = |count: u32| {
                for member in cluster.started() {
                    let bolt = &mut Bolt::connect(cluster.bolt(member));
                    assert_holds(bolt, "first", "first", 5);
                    assert_holds(bolt, "shop", "shop", count);
                    for (statement, expected) in [
                        (HOMES, "[32]"),
                        (CHECK, SOUND_INDEXES),
                        ("CREATE (:Item {k: 7})", "ConstraintValidationFailed"),
                        ("MATCH (n:Item) WHERE n.k > 0 RETURN n.k ORDER BY n.k LIMIT 1", "1"),
                        ("MATCH (n:Item {owner: 'shop'}) RETURN count(n)", &count.to_string()),
                        ("MATCH (n) WITH n ORDER BY id(n) LIMIT 3 RETURN count(n)", "3"),
                    ] {
                        assert_eq!(query_in(bolt, "shop", statement), expected, "{statement}");
                    }
                }
            };
            check(200);
            for (count, partitions) in (0..200).rev().zip(later) {
                scale(&cluster, *partitions).await;
                run_in(
                    bolt,
                    "shop",
                    &[&format!("MATCH (n:Item) WHERE n.k > {count} DETACH DELETE n")],
                );
                check(count);
            }
        });
    }
}

#[test]
fn the_statements_of_a_placed_database_need_no_other_partition() {
    simulate(async {
        let mut cluster = Cluster::with(Pace::default(), 5, 8).await;
        create_placed_shop(&cluster).await;
        fill(&mut Bolt::connect(cluster.bolt(1)), "shop", 20);
        scale(&cluster, 16).await;
        cluster.balanced().await;

        // Two members without a copy of the home stop, so every partition that they share loses its majority.
        let catalogue = cluster.running(1).catalogue.get();
        let holders = |id| {
            BTreeSet::from_iter(
                catalogue.partitions[&id]
                    .replicas
                    .values()
                    .map(|replica| replica.member),
            )
        };
        let home = catalogue.layout().partition_of(2_048);
        let (own, others): (Vec<u64>, Vec<u64>) =
            (1..=5).partition(|number| holders(home).contains(&cluster.running(*number).me));
        let stopped = BTreeSet::from_iter(others.iter().map(|number| cluster.running(*number).me));
        assert!(
            catalogue
                .layout()
                .all()
                .into_iter()
                .any(|id| holders(id).is_superset(&stopped))
        );
        cluster.crash_all(&others).await;

        let writes = [
            "MATCH (a:Item {k: 20}) CREATE (a)-[:NEXT {owner: 'shop'}]->(:Item {k: 21, owner: 'shop'})",
            "MATCH (n:Item {owner: 'shop'}) SET n.text = 'sold by shop', n.vector = [1.0, n.k]",
            "MATCH (n) MERGE (m:Item {k: n.k}) SET m.seen = true",
        ];
        let bolt = &mut Bolt::connect(cluster.bolt(own[0]));
        until("a leader of the home", || async {
            let answer = query_in(&mut Bolt::connect(cluster.bolt(own[0])), "shop", writes[2]);
            ensure(answer.is_empty(), || answer)
        })
        .await;
        run_in(bolt, "shop", &writes);
        assert_holds(bolt, "shop", "shop", 21);
    });
}

#[test]
fn typed_writes_stay_in_the_home_and_drivers_are_sent_to_its_members() {
    run(async {
        let cluster = Cluster::with(Pace::default(), 4, 8).await;
        create_placed_shop(&cluster).await;
        let shop = client_in(&cluster, "shop");
        let first = shop.execute_operation(create_node("Sold", [])).await.unwrap().id;
        let large = (0..300).map(|_| create_node("Sold", [("text", "x".repeat(10_000).into())]));
        let beside = [create_node("Sold", []), create_edge("NEXT", first, first)];
        for operations in [Vec::from_iter(large), beside.into()] {
            shop.execute_operations(operations).await.unwrap();
        }
        let found = nodes(shop.fetch_rows(find_nodes("Sold", [])).await.unwrap());
        assert_eq!(found.len(), 302);
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        assert_eq!(query_in(bolt, "shop", HOMES), "[32]");
        let outside = EntityId::for_node(1).number();
        let refused = shop.execute_operation(create_edge("NEXT", outside, first)).await;
        assert!(
            refused.as_ref().unwrap_err().to_string().contains("does not exist"),
            "{refused:?}"
        );

        until("the table of the home", || async {
            let context = map([("address", cluster.bolt(1).to_string().as_str().into())]);
            let request = [context, Value::List(Vec::new()), map([("db", "shop".into())])];
            let (_, answer) = Bolt::connect(cluster.bolt(1)).ask(ROUTE, &request).unwrap();
            let catalogue = cluster.running(1).catalogue.get();
            let home = catalogue.layout().partition_of(2_048);
            let leader = catalogue
                .leaders
                .get(&GroupId::Partition(home))
                .map(|leader| leader.member);
            let bolt_of = |is_wanted: &dyn Fn(_) -> bool| {
                let wanted = (1..=4).filter(|number| is_wanted(cluster.running(*number).me));
                BTreeSet::from_iter(wanted.map(|number| cluster.bolt(number)))
            };
            let expected = [
                bolt_of(&|member| Some(member) == leader),
                bolt_of(&|member| catalogue.replica_on(home, member).is_some()),
            ];
            let told = ["WRITE", "READ"].map(|role| BTreeSet::from_iter(servers_in(&answer["rt"], role)));
            ensure(told == expected && told[1].len() == 3, || {
                format!("{told:?} instead of {expected:?}")
            })
        })
        .await;
    });
}

#[test]
fn only_a_copy_changes_the_placement() {
    run(async {
        let cluster = Cluster::with(Pace::default(), 1, 4).await;
        create_placed_shop(&cluster).await;
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        fill(bolt, "shop", 30);
        let large = "MATCH (n:Item {k: 3})-[r]->() SET n.large = apoc.text.repeat('n', 9000), r.large = n.large";
        run_in(bolt, "shop", &[large]);
        for (command, outcome) in [
            ("ALTER DATABASE shop SET OPTION placement 'spread'", "ArgumentError"),
            ("ALTER DATABASE shop REMOVE OPTION placement", "ArgumentError"),
            ("CREATE DATABASE other OPTIONS {placement: 'near'}", "ArgumentError"),
            ("ALTER DATABASE shop SET OPTION maxTransactions 9", ""),
            ("CREATE DATABASE same AS COPY OF shop", ""),
            ("CREATE DATABASE wide AS COPY OF shop OPTIONS {placement: 'spread'}", ""),
            (
                "CREATE DATABASE narrow AS COPY OF wide OPTIONS {placement: 'together'}",
                "",
            ),
            ("SHOW DATABASE wide YIELD options", "{maxTransactions: 9}"),
            (
                "SHOW DATABASE narrow YIELD options",
                "{maxTransactions: 9, placement: 'together'}",
            ),
        ] {
            assert_eq!(query_in(bolt, "system", command), outcome, "{command}");
        }
        for name in ["same", "wide", "narrow"] {
            assert_holds(bolt, name, "shop", 30);
            assert_eq!(query_in(bolt, name, CHECK), SOUND_INDEXES);
            let sizes = "MATCH (n:Item {k: 3})-[r]->(m) RETURN size(n.large), size(r.large), m.k";
            assert_eq!(query_in(bolt, name, sizes), "9000, 9000, 4");
        }
        assert_eq!(
            ["same", "narrow"].map(|name| query_in(bolt, name, HOMES)),
            ["[32]", "[16]"]
        );
        assert!(query_in(bolt, "wide", HOMES).split(',').count() > 10);
    });
}
