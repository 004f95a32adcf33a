//! Older and second copies of a member's data directory: found out before they take anything back.

use std::fs;
use std::time::Duration;

use kotoba_harness::cluster::Cluster;
use kotoba_harness::disks::{copy, copy_crash_image};
use kotoba_harness::graph::{create_node, find_nodes};
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{ensure, until};
use kotoba_proto::v1::WhoAmIRequest;

/// Waits until a process says why it takes no part.
async fn refused(cluster: &Cluster, number: u64) -> String {
    until("a refused copy", || async {
        let answer = cluster.admin(number).who_am_i(WhoAmIRequest {}).await;
        let answer = answer.map_err(|status| status.to_string())?.into_inner();
        ensure(!answer.refused.is_empty() && !answer.ready, || format!("{answer:?}"))?;
        Ok::<_, String>(answer.refused)
    })
    .await
}

/// No member but the copy and a member that was away is up: they would be a majority without what was acknowledged.
#[test]
fn an_older_copy_of_a_disk_takes_no_acknowledged_write_back() {
    simulate(async {
        let mut cluster = Cluster::of(3).await;
        cluster.stop(2).await;
        let backup = cluster.data_dir(2).with_extension("backup");
        copy(&cluster.data_dir(2), &backup);
        cluster.start(2).await;
        cluster.ready().await;
        cluster.stop(1).await;
        let client = cluster.client();
        for _ in 0..20 {
            client.execute_operation(create_node("Paid", [])).await.unwrap();
        }
        cluster.stop(2).await;
        cluster.stop(3).await;
        let newer = cluster.data_dir(2).with_extension("newer");
        fs::rename(cluster.data_dir(2), &newer).unwrap();
        fs::rename(&backup, cluster.data_dir(2)).unwrap();
        cluster.start(1).await;
        cluster.start(2).await;
        let told = refused(&cluster, 2).await;
        assert!(
            told.contains("an older or a second copy of the directory of member 2"),
            "{told}"
        );

        // What is said to be done helps.
        cluster.stop(2).await;
        fs::remove_dir_all(cluster.data_dir(2)).unwrap();
        fs::rename(&newer, cluster.data_dir(2)).unwrap();
        cluster.start(2).await;
        cluster.ready().await;
        assert_eq!(client.count(find_nodes("Paid", [])).await.unwrap(), 20);
    });
}

/// The count of marks that a member's disk has had, and the one that another member knows of.
fn marks(cluster: &Cluster, member: u64, other: u64) -> (u64, u64) {
    let of = |member| -> serde_json::Value {
        let file = fs::read(cluster.data_dir(member).join("marks.json")).unwrap();
        serde_json::from_slice(&file).unwrap()
    };
    let count = |value: &serde_json::Value| value["count"].as_u64().unwrap_or_default();
    (
        count(&of(member)["own"]),
        count(&of(other)["others"][member.to_string()]),
    )
}

/// As a snapshot of its volume is: the member was not started again after it.
#[test]
fn a_copy_that_was_made_of_a_running_members_disk_takes_nothing_back() {
    simulate(async {
        let pace = Pace {
            mark_every: Duration::from_millis(50),
            ..Pace::default()
        };
        let mut cluster = Cluster::with(pace, 3, 1).await;
        let backup = cluster.data_dir(2).with_extension("backup");
        copy_crash_image(&cluster.data_dir(2), &backup);
        let (before, _) = marks(&cluster, 2, 1);
        cluster
            .client()
            .execute_operation(create_node("Paid", []))
            .await
            .unwrap();
        until("a later mark that another member knows of", || async {
            let marks = marks(&cluster, 2, 1);
            ensure(marks.1 > before, || format!("{marks:?}"))
        })
        .await;
        cluster.stop(2).await;
        fs::remove_dir_all(cluster.data_dir(2)).unwrap();
        fs::rename(&backup, cluster.data_dir(2)).unwrap();
        cluster.start(2).await;
        refused(&cluster, 2).await;
    });
}

#[test]
fn a_copy_of_a_disk_in_use_is_refused_at_another_address_and_its_original_goes_on() {
    simulate(async {
        let mut cluster = Cluster::of(3).await;
        let copied = cluster.new_place();
        copy(&cluster.data_dir(2), &cluster.data_dir(copied));
        let before = cluster.addresses_in_catalogue().await;
        cluster.start(copied).await;
        let told = refused(&cluster, copied).await;
        assert!(told.contains("is a copy of member 2's, which runs at"), "{told}");
        assert_eq!(cluster.addresses_in_catalogue().await, before);
        let client = cluster.client_of(1);
        client.execute_operation(create_node("Person", [])).await.unwrap();

        // Stopped, the member may be moved; its old directory is the older one from then on.
        cluster.stop(copied).await;
        cluster.stop(2).await;
        fs::remove_dir_all(cluster.data_dir(copied)).unwrap();
        copy(&cluster.data_dir(2), &cluster.data_dir(copied));
        cluster.start(copied).await;
        until("a moved member", || async { cluster.host(copied).process.ready() }).await;
        cluster.start(2).await;
        let told = refused(&cluster, 2).await;
        assert!(told.contains("older or a second copy"), "{told}");
        client.execute_operation(create_node("Person", [])).await.unwrap();
        assert_eq!(client.count(find_nodes("Person", [])).await.unwrap(), 2);
    });
}

#[test]
fn a_disk_that_is_not_the_members_says_so_and_health_passes_it_on() {
    simulate(async {
        let mut cluster = Cluster::with(Pace::with_quick_detection(), 3, 1).await;
        let disk_id = cluster.host(2).process.disk_id();
        cluster.stop(2).await;
        let record = cluster.data_dir(2).join("identity.json");
        let whole = fs::read_to_string(&record).unwrap();
        fs::write(&record, whole.replace(&disk_id, "another")).unwrap();
        cluster.start(2).await;
        let told = refused(&cluster, 2).await;
        assert!(told.contains(&format!("write {disk_id} there again")), "{told}");
        let client = cluster.client_of(1);
        until("a finding", || async {
            let health = client.check_health().await.map_err(|error| error.to_string())?;
            let passed_on = health.findings.iter().any(|finding| finding.contains(&told));
            ensure(passed_on, || format!("{health:?}"))
        })
        .await;
        cluster.stop(2).await;
        fs::write(&record, whole).unwrap();
        cluster.start(2).await;
        cluster.ready().await;
    });
}
