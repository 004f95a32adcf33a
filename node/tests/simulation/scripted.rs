//! Faults that random runs have found or should meet. A seed repeats a run only on the same code, so these tests spell them out.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use kotoba_conformance::tck::Failure;
use kotoba_harness::bolt::{BEGIN, Bolt, CLOSED, COMMIT, PULL, RUN, map};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::outcome_of;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{PATIENCE, becomes, until};
use kotoba_proto::v1::MemberState;
use kotoba_simulator::{elapsed, trace};
use kotoba_state::ids::{MemberId, PartitionId};
use kotoba_state::meta::{Command, Evidence};
use tokio::task::JoinSet;
use tokio::time::sleep;

use crate::clients::Clients;
use crate::clients::session::Session;
use crate::model::{LISTS, Step};
use crate::recovery::{RECOVERY_TIME, by, wait_for_recovery};
use crate::scenario::Scenario;

/// Returns a cluster with the timers of the product.
pub async fn found(members: u64, partitions: u32) -> Cluster {
    let scenario = Scenario {
        members,
        partitions,
        ..Scenario::of_fixed_size(rand::random())
    };
    scenario.found_cluster().await
}

#[test]
fn writes_resume_soon_after_all_members_die_during_a_split() {
    simulate(async {
        const RESUME_WITHIN: Duration = Duration::from_secs(20);
        let mut cluster = found(rand::random_range(3..=5), 2).await;
        let members = cluster.numbers();
        let clients = Arc::<Clients>::default();
        let list_ids = clients.create_graph(&cluster).await;
        clients.keep_busy(PATIENCE);
        let running_clients = clients.start(&cluster, &list_ids);
        outcome_of(&cluster, "scale --partitions 4").await.unwrap();
        let is_splitting = || cluster.running(1).catalogue.get().regroupings().next().is_some();
        assert!(becomes(is_splitting, PATIENCE).await);
        // A split of this size takes about 50 ms.
        sleep(rand::random_range(Duration::ZERO..Duration::from_millis(50))).await;

        trace(&format!("== all members die; a split is under way: {}", is_splitting()));
        clients.stop();
        if rand::random() {
            cluster.crash_all(&members).await;
        } else {
            cluster.lose_power(&members);
        }
        for member in members {
            sleep(rand::random_range(Duration::ZERO..Duration::from_secs(1))).await;
            cluster.start(member).await;
        }
        let started = elapsed();
        let mut session = Session::new(&clients, "strong");
        by(started + RESUME_WITHIN, async || {
            let everywhere = (0..LISTS).map(|list| Step::Append { list }).collect();
            session
                .write_in_statement(everywhere)
                .map(drop)
                .map_err(|failure| failure.message)
        })
        .await;
        running_clients.join_all().await;
        wait_for_recovery(&cluster, &clients, started + RECOVERY_TIME).await;
    });
}

/// Such a connection would use a catalogue that no longer changes, and wait for every timeout once the leaders have moved.
#[test]
fn a_removed_member_closes_its_bolt_connections() {
    simulate(async {
        let cluster = found(4, 1).await;
        let mut session = Session::at(&Arc::default(), cluster.bolt(4));
        session.run("CREATE (:Item)", 0.into()).unwrap();
        cluster.client().leave_cluster(4).await.unwrap();
        assert!(becomes(|| cluster.host(4).process.is_removed(), PATIENCE).await);

        // Requests that are under way get two seconds to end.
        sleep(Duration::from_secs(3)).await;
        assert_eq!(session.run("CREATE (:Item)", 0.into()).unwrap_err().code, CLOSED);
        let refusal = Bolt::connect(cluster.bolt(4)).read("RETURN 1").unwrap_err();
        assert!(refusal.message.contains("was removed"), "{refusal:?}");
    });
}

#[test]
fn a_request_under_way_does_not_wait_for_a_disk_that_hangs() {
    simulate(async {
        let cluster = found(3, 2).await;
        let clients = Arc::<Clients>::default();
        let list_ids = clients.create_graph(&cluster).await;
        clients.keep_busy(PATIENCE);
        let _running_clients = clients.start(&cluster, &list_ids);
        let member = rand::random_range(1..=3);
        let mut session = Session::at(&Arc::default(), cluster.bolt(member));
        session.run("RETURN 1", 0.into()).unwrap();

        cluster.machine(member).hang_disk();
        let began = elapsed();
        let failure = session.run("CALL apoc.util.sleep($n)", 25_000.into()).unwrap_err();
        assert_eq!(failure.code, CLOSED);
        assert!(elapsed() - began < Duration::from_secs(10));
    });
}

#[test]
fn a_transaction_that_is_given_up_at_a_hanging_disk_releases_its_locks_at_once() {
    simulate(async {
        let cluster = found(3, 1).await;
        let clients = Arc::<Clients>::default();
        let list_ids = clients.create_graph(&cluster).await;
        clients.keep_busy(PATIENCE);
        let _running_clients = clients.start(&cluster, &list_ids);
        // A leader would lose all locks when it hands its partition over.
        let leads = |member: u64| {
            let groups = cluster.running(member).groups.list();
            let mut seen = groups.iter().map(|group| group.observe());
            seen.any(|seen| seen.leader == Some(seen.replica))
        };
        let member = (1..=3).find(|member| !leads(*member)).unwrap();
        let [mut holder, mut other] = [member, member % 3 + 1].map(|member| Bolt::connect(cluster.bolt(member)));
        assert_eq!(holder.query("CREATE (:Locked)"), "");
        holder.begin();
        assert_eq!(holder.query("MATCH (n:Locked) SET n._lock = true REMOVE n._lock"), "");

        cluster.machine(member).hang_disk();
        let running = holder.try_ask(RUN, &["CALL apoc.util.sleep(25000)".into(), map([]), map([])]);
        let pulled = running.and_then(|_| holder.try_ask(PULL, &[map([("n", (-1).into())])]));
        let failure = pulled.unwrap_err();
        assert_eq!(failure.code, "Neo.TransientError.General.DatabaseUnavailable");
        let closed = elapsed();
        assert_eq!(other.query("MATCH (n:Locked) SET n.x = 1"), "");
        assert!(elapsed() - closed < Duration::from_millis(500));
    });
}

/// A commit that is proposed during the handover gets no answer from the local replica. Its latches must not hold up the others.
#[test]
fn transactions_get_an_answer_while_a_leader_with_a_hanging_disk_steps_aside() {
    simulate(async {
        const BEFORE_THE_HANDOVER: Duration = Duration::from_millis(2_950);
        let cluster = found(3, 1).await;
        let member = cluster.meta_leader().await;
        let address = cluster.bolt(member);
        let mut bolt = Bolt::connect(address);
        assert_eq!(bolt.query("CREATE (:Anchor)"), "");

        cluster.machine(member).hang_disk();
        assert_eq!(bolt.query("CREATE (:Write)"), "");
        sleep(BEFORE_THE_HANDOVER).await;
        let mut writers = JoinSet::new();
        for open_ms in 0..8 {
            writers.spawn_blocking(move || write_until_refused(address, Duration::from_millis(open_ms)));
        }
        for failure in writers.join_all().await.into_iter().filter_map(Result::err) {
            assert!(failure.code.starts_with("Neo.TransientError."), "{failure:?}");
        }
    });
}

/// Runs transactions that stay open for the given time. It returns when one of them fails, or when none can begin.
fn write_until_refused(address: SocketAddr, open_for: Duration) -> Result<(), Failure> {
    const WRITE: &str = "MATCH (a:Anchor) CREATE (:Write {anchor: a.name})";
    let mut bolt = Bolt::connect(address);
    while bolt.try_ask(BEGIN, &[map([])]).is_ok() {
        bolt.try_ask(RUN, &[WRITE.into(), map([]), map([])])?;
        bolt.try_ask(PULL, &[map([("n", (-1).into())])])?;
        std::thread::sleep(open_for);
        bolt.try_ask(COMMIT, &[])?;
    }
    Ok(())
}

#[test]
fn a_member_outlasts_the_routing_tables_of_drivers_that_came_by_an_inside_name() {
    simulate(async {
        let mut cluster = found(3, 1).await;
        cluster.options(2).inside_names = vec!["graph".to_owned()];
        for (dialled, stays) in [("graph:7687", false), ("elsewhere:7687", false), ("graph:7687", true)] {
            let hello = map([("routing", map([("address", dialled.into())]))]);
            drop(Bolt::try_connect(cluster.bolt(2), hello).unwrap());
            let began = elapsed();
            cluster.stop(2).await;
            // The first process had no inside name yet.
            assert_eq!(elapsed() - began >= Duration::from_secs(10), stays, "{dialled}");
            cluster.start(2).await;
        }
    });
}

async fn remove(cluster: &Cluster, member: u64, through: u64) {
    let client = cluster.client_of(through);
    until("an accepted drain", || client.leave_cluster(member)).await;
    until("a removed member", || async {
        let status = client.get_status().await.unwrap().members.remove(member as usize - 1);
        (status.state() == MemberState::Removed).then_some(()).ok_or(status)
    })
    .await;
}

async fn add_member_with_peers(cluster: &mut Cluster, peers: &[u64]) {
    let member = cluster.new_place();
    cluster.options(member).peers = peers.iter().map(|peer| cluster.peer_address(*peer)).collect();
    cluster.start(member).await;
    until("a new member", || async { cluster.host(member).process.ready() }).await;
}

#[test]
fn a_member_joins_although_its_first_peer_was_removed() {
    simulate(async {
        let mut cluster = found(4, 1).await;
        let mut peers = cluster.numbers();
        // The answers of the peers are kept in this order.
        peers.sort_by_key(|peer| cluster.host(*peer).process.disk_id());
        remove(&cluster, peers[0], peers[1]).await;
        assert!(becomes(|| cluster.host(peers[0]).process.is_removed(), PATIENCE).await);
        add_member_with_peers(&mut cluster, &peers).await;
    });
}

#[test]
fn a_member_that_missed_its_drain_and_knows_no_meta_voter_learns_of_its_removal() {
    simulate(async {
        let mut cluster = found(5, 2).await;
        assert!(cluster.running(5).catalogue.get().replicas_on(MemberId(5)) > 0);
        cluster.links.isolate(MemberId(5));
        remove(&cluster, 5, 4).await;
        for _ in 0..2 {
            add_member_with_peers(&mut cluster, &[4]).await;
        }
        for voter in 1..=3 {
            remove(&cluster, voter, 4).await;
            cluster.crash(voter).await;
        }
        // The only member that it still knows must not lead.
        cluster.restart(4).await;
        assert_ne!(cluster.meta_leader().await, 4);

        cluster.links.heal();
        assert!(becomes(|| cluster.host(5).process.is_removed(), PATIENCE).await);
    });
}

#[test]
fn after_a_scale_in_a_cut_link_is_bridged_by_a_remaining_member() {
    simulate(async {
        let mut cluster = found(5, 1).await;
        for member in [4, 5] {
            remove(&cluster, member, 1).await;
            cluster.crash(member).await;
        }
        cluster.lead_all_from(1).await;
        // Member 3 prefers the members with the next higher ids.
        cluster.links.cut(MemberId(1), MemberId(3));
        assert_eq!(Bolt::connect(cluster.bolt(3)).query("CREATE (:Item)"), "");
    });
}

/// A replica is reported as damaged after a failed checkpoint too, although its file is sound when it is opened again.
#[test]
fn a_partition_recovers_if_one_disk_is_lost_while_another_replica_waits_to_be_rebuilt() {
    simulate(async {
        let mut cluster = found(3, 1).await;
        assert_eq!(Bolt::connect(cluster.bolt(1)).query("CREATE (:Item)"), "");
        cluster.crash(3).await;
        cluster.lose_disk(3);
        let reporter = cluster.running(2);
        let report = Command::ReportDiverged {
            partition: PartitionId(0),
            replica: reporter.partitions.get(PartitionId(0)).unwrap().group.replica(),
            evidence: Evidence::Scrub,
            now_ms: reporter.meta_client.now_ms(),
        };
        reporter.meta_client.propose(&report, PATIENCE).await.unwrap();

        cluster.options(3).peers = vec![cluster.peer_address(1)];
        cluster.start(3).await;
        by(elapsed() + RECOVERY_TIME, async || {
            outcome_of(&cluster, "health").await.map(drop)
        })
        .await;
        assert!(reporter.catalogue.get().diverged.is_empty());
        assert_eq!(
            Bolt::connect(cluster.bolt(3)).query("MATCH (n:Item) RETURN count(n)"),
            "1"
        );
    });
}
