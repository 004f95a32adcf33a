//! Older and second copies of a member's data directory: found out before they take anything back.

use std::fs;
use std::path::Path;

use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::health_says;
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
        health_says(&cluster, false, "its disk is an older copy, which cannot be repaired").await;
        assert!(cluster.host(1).process.ready().is_err());

        // The newer copy still starts.
        cluster.stop(2).await;
        fs::remove_dir_all(cluster.data_dir(2)).unwrap();
        fs::rename(&newer, cluster.data_dir(2)).unwrap();
        cluster.start(2).await;
        cluster.ready().await;
        assert_eq!(client.count(find_nodes("Paid", [])).await.unwrap(), 20);
    });
}

fn put_in_place(cluster: &Cluster, member: u64, directory: &Path) {
    fs::remove_dir_all(cluster.data_dir(member)).unwrap();
    fs::rename(directory, cluster.data_dir(member)).unwrap();
    cluster.machine(member).mount(directory.parent().unwrap());
}

/// Member 2 loses a write that only members 1 and 2 have. Members 2 and 3 would be a majority without it.
#[test]
fn a_disk_that_has_lost_one_write_does_not_vote_until_it_has_it_again() {
    simulate(async {
        let mut cluster = Cluster::with(Pace::default(), 3, 1).await;
        cluster.stop(3).await;
        let backup = cluster.data_dir(2).with_extension("backup");
        copy_crash_image(&cluster.data_dir(2), &backup);
        let client = cluster.client();
        client.execute_operation(create_node("Paid", [])).await.unwrap();
        cluster.crash(2).await;
        put_in_place(&cluster, 2, &backup);
        cluster.start(2).await;
        health_says(&cluster, false, "its disk is an older copy").await;

        // Only the disk itself knows now that it is older.
        cluster.stop(1).await;
        cluster.restart(2).await;
        cluster.start(3).await;
        health_says(&cluster, false, "its disk is from a later moment than that of member 2").await;
        assert!(cluster.host(3).process.ready().is_err());

        cluster.start(1).await;
        health_says(&cluster, true, "healthy").await;
        cluster.crash(1).await;
        client.execute_operation(create_node("Paid", [])).await.unwrap();
        assert_eq!(client.count(find_nodes("Paid", [])).await.unwrap(), 2);
    });
}

#[test]
fn a_newer_disk_stays_out_of_a_cluster_that_has_continued_from_older_ones() {
    simulate(async {
        let mut cluster = Cluster::with(Pace::default(), 3, 1).await;
        let backups = [1, 2].map(|member| (member, cluster.data_dir(member).with_extension("backup")));
        for (member, backup) in &backups {
            copy_crash_image(&cluster.data_dir(*member), backup);
        }
        cluster
            .client()
            .execute_operation(create_node("Lost", []))
            .await
            .unwrap();
        cluster.agree().await;
        cluster.crash_all(&[1, 2, 3]).await;
        for (member, backup) in &backups {
            put_in_place(&cluster, *member, backup);
            cluster.start(*member).await;
        }
        cluster.ready().await;

        cluster.start(3).await;
        health_says(&cluster, false, "continued from an older copy").await;
        let client = cluster.client();
        client.execute_operation(create_node("Later", [])).await.unwrap();
        assert_eq!(client.count(find_nodes("Lost", [])).await.unwrap(), 0);
        assert!(cluster.host(3).process.ready().is_err());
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
