//! `SHOW JOBS`, `SHOW TRIGGERS` and the metrics.

use std::io::{Read, Write};
use std::net::TcpStream;

use kotoba_harness::cluster::Cluster;
use kotoba_harness::simulation::simulate;

use super::{Database, OLD_SESSION, SESSIONS_EXPIRE, job_status, trigger_status};

/// A label of a metric must escape the quote, the backslash and the newline.
const ODD_NAME: &str = "a \"b\"\\\nc";

/// Returns the value of a metric for a job, a trigger or an index of the database `shop`.
fn metric(cluster: &Cluster, member: u64, metric: &str, kind: &str, name: &str) -> Option<f64> {
    let mut stream = TcpStream::connect(cluster.host(member).addresses.http).unwrap();
    stream
        .write_all(b"GET /metrics HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
        .unwrap();
    let mut page = String::new();
    stream.read_to_string(&mut page).unwrap();
    // Rust escapes the characters of these names as Prometheus does.
    let sample = format!("kotoba_{metric}{{database=\"shop\",kind={kind:?},name={name:?}}} ");
    let value = page.lines().find_map(|line| line.strip_prefix(&sample))?;
    Some(value.parse().unwrap())
}

#[test]
fn every_member_lists_the_last_runs_and_the_member_that_ran_them_has_their_metrics() {
    simulate(async {
        let cluster = Cluster::of(3).await;
        let mut shop = Database::new_shop(&cluster).await;
        let leader = cluster.meta_leader().await;
        let writer = leader % 3 + 1;
        shop.run(SESSIONS_EXPIRE);
        shop.run(OLD_SESSION);
        shop.wait_for_count("Session", 0).await;
        shop.repeat(ODD_NAME, "CREATE (:Hourly)", 3_600);
        shop.submit("broken", "UNWIND [0] AS zero CREATE (:Never {quotient: 1 / zero})");
        shop.wait_for_count("Hourly", 1).await;
        shop.wait_for(&job_status("broken", "state"), "'failed'").await;
        shop.install(
            "divide",
            "after",
            "UNWIND $createdNodes AS n SET n.quotient = 1 / n.divisor",
        );
        let mut at_writer = Database::at(&cluster, writer, "shop");
        for divisor in [1, 0, 0] {
            at_writer.run(&format!("CREATE (:Item {{divisor: {divisor}}})"));
        }

        let mut elsewhere = Database::at(&cluster, writer % 3 + 1, "shop");
        let has_run = "lastRun > datetime() - duration('PT1M'), delay IS NOT NULL, failures";
        for (name, columns, expected) in [
            (ODD_NAME, "type, period.seconds, error", "0, 'job', 3600, null"),
            ("sessions", "type, state, error", "0, 'expiry', 'active', null"),
            ("broken", "period, error CONTAINS 'zero'", "1, null, true"),
        ] {
            let status = job_status(name, &format!("{has_run}, {columns}"));
            assert_eq!(elsewhere.query(&status), format!("true, true, {expected}"), "{name}");
        }
        let status = trigger_status("divide", &format!("{has_run}, lost, phase, error CONTAINS 'zero'"));
        assert_eq!(elsewhere.query(&status), "true, true, 2, 2, 'after', true");

        for (member, name_of_metric, kind, name, expected) in [
            (leader, "automation_failures", "job", ODD_NAME, Some(0.0)),
            (leader, "automation_failures", "job", "broken", Some(1.0)),
            (leader, "expired_entities_total", "expiry", "sessions", Some(1.0)),
            (writer, "automation_failures", "job", "broken", None),
            (writer, "automation_failures", "trigger", "divide", Some(2.0)),
            (writer, "trigger_runs_lost_total", "trigger", "divide", Some(2.0)),
        ] {
            let value = metric(&cluster, member, name_of_metric, kind, name);
            assert_eq!(value, expected, "{name_of_metric} of {name} at member {member}");
        }
        let of_job = |name_of_metric: &str| metric(&cluster, leader, name_of_metric, "job", ODD_NAME);
        assert!(of_job("automation_last_run_timestamp_seconds").unwrap() > 0.0);
        assert!(of_job("automation_delay_seconds").unwrap() < 60.0);

        at_writer.run("CREATE (:Item {divisor: 1})");
        assert_eq!(
            elsewhere.query(&trigger_status("divide", "failures, lost, error")),
            "0, 2, null"
        );
        Database::at(&cluster, leader, "shop").run(&format!("CALL apoc.periodic.cancel({ODD_NAME:?})"));
        assert_eq!(of_job("automation_failures"), None);
    });
}
