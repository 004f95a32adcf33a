//! What a client without a login can learn, and what a driver is led to send or to repeat.

use std::io::{Read, Write};
use std::net::TcpStream;

use kotoba_graph::value::Value;
use kotoba_harness::bolt::{Bolt, HELLO, map};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{ensure, run, until};

use super::roles::tenants;
use super::{Secured, password};
use crate::databases::run_in;

fn scrape(secured: &Secured, host: &str, user: Option<&str>) -> String {
    let login = user.map(|user| data_encoding::BASE64.encode(format!("{user}:{}", password(user)).as_bytes()));
    let login = login.map(|login| format!("authorization: Basic {login}\r\n"));
    let mut stream = TcpStream::connect(secured.cluster.host(1).addresses.http).unwrap();
    let login = login.unwrap_or_default();
    write!(
        stream,
        "GET /metrics HTTP/1.1\r\nhost: {host}\r\n{login}connection: close\r\n\r\n"
    )
    .unwrap();
    let mut page = String::new();
    stream.read_to_string(&mut page).unwrap();
    page
}

#[test]
fn the_metrics_name_tenants_only_to_an_admin_and_are_refused_under_a_foreign_host_name() {
    run(async {
        let (secured, mut admin) = tenants().await;
        let job = "CALL apoc.periodic.submit('merger', 'UNWIND [0] AS zero CREATE ({quotient: 1 / zero})')";
        run_in(&mut admin, "hush", &[job]);
        until("a failed job", || async {
            let page = scrape(&secured, "localhost", Some("admin"));
            let sample = r#"kotoba_automation_failures{database="hush",kind="job",name="merger"} 1"#;
            ensure(page.contains(sample), || page.clone())
        })
        .await;
        for user in [None, Some("writer")] {
            let page = scrape(&secured, "localhost", user);
            assert!(
                page.contains(r#"kotoba_automation_failures{database="",kind="job",name=""} 1"#),
                "{page}"
            );
            assert!(!page.contains("hush") && !page.contains("merger"), "{page}");
        }
        let page = scrape(&secured, "rebound.example:7680", None);
        assert!(page.starts_with("HTTP/1.1 403") && !page.contains("kotoba_"), "{page}");
    });
}

#[test]
fn only_a_driver_that_repeats_no_commit_is_told_to_give_up_a_member_quickly() {
    simulate(async {
        let cluster = Cluster::of(3).await;
        for (user_agent, product, seconds) in [
            ("neo4j-python/4.4.13 Python/3.11", None, 6),
            ("my application", Some("neo4j-python/6.0.2"), 6),
            ("neo4j-python/6.0.2", Some("neo4j-javascript/6.0.1"), 120),
            ("neo4j-java/5.28.5", Some("neo4j-java/5.28.5"), 120),
            ("my application", None, 120),
        ] {
            let bolt_agent = product.map_or(Value::Null, |product| map([("product", product.into())]));
            let hello = map([("user_agent", user_agent.into()), ("bolt_agent", bolt_agent)]);
            let (_, greeting) = Bolt::open(cluster.bolt(1)).ask(HELLO, &[hello]).unwrap();
            let hints = map([("connection.recv_timeout_seconds", seconds.into())]);
            assert_eq!(greeting["hints"], hints, "{user_agent}");
        }
    });
}
