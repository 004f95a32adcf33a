//! No request takes a member above `memory_mib`, and a statement counts only for what it holds.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use kotoba_graph::value::Value;
use kotoba_harness::bolt::{Bolt, PULL, RUN, map};
use kotoba_harness::member::kotoba;
use kotoba_harness::wait::run;
use serde_json::json;

use super::Site;

const MEMORY_MIB: u64 = 512;
/// This allows for a debug build on a busy machine.
const ANSWERED_WITHIN: Duration = Duration::from_secs(20);

/// A control group in which the kernel kills the member if it exceeds its memory.
struct Cap(PathBuf);

impl Cap {
    fn on(pid: u32) -> Option<Self> {
        let groups = fs::read_to_string("/proc/self/cgroup").ok()?;
        let (_, own) = groups.lines().find_map(|line| line.split_once(":memory:"))?;
        let cap = Cap(format!("/sys/fs/cgroup/memory{own}/kotoba-test-{pid}").into());
        fs::create_dir(&cap.0).ok()?;
        fs::write(cap.0.join("memory.limit_in_bytes"), (MEMORY_MIB << 20).to_string()).ok()?;
        fs::write(cap.0.join("cgroup.procs"), pid.to_string()).ok()?;
        Some(cap)
    }
}

impl Drop for Cap {
    fn drop(&mut self) {
        let _ = fs::remove_dir(&self.0);
    }
}

struct Small {
    site: Site,
    _cap: Option<Cap>,
}

impl Small {
    async fn start() -> Self {
        let mut serve = kotoba();
        serve.env("KOTOBA_MEMORY_MIB", MEMORY_MIB.to_string());
        let site = Site::start(serve, tempfile::tempdir().unwrap()).await;
        let cap = Cap::on(site.member.pid());
        if cap.is_none() {
            kotoba_testing::unsupported("a hard cap needs root and cgroup v1, so the member's memory is only measured");
        }
        Small { site, _cap: cap }
    }

    /// Sends a statement over Bolt, the Query API and gRPC, and returns the three errors or "ok". `maps` is the length of `$a`.
    async fn ask_everywhere(&self, statement: &str, maps: usize) -> [String; 3] {
        let parameter = Value::List(vec![map([("a", 1.into())]); maps]);
        let message = [(
            "a".to_owned(),
            kotoba_wire::value_message(&parameter, kotoba_wire::Encoding::Plain),
        )]
        .into();
        let list = vec![r#"{"a":1}"#; maps].join(",");
        let body = format!(
            r#"{{"statement": {}, "parameters": {{"a": [{list}]}}}}"#,
            json!(statement)
        );
        let mut began = Instant::now();
        let mut checked = |port: &str, outcome: Result<(), String>| {
            let (took, peak) = (began.elapsed(), self.site.member.peak_mib());
            let outcome = outcome.err().unwrap_or("ok".to_owned());
            println!("{statement:.60} | {port}: {took:.1?}, {peak} MiB: {outcome:.150}");
            assert!(took < ANSWERED_WITHIN && peak < MEMORY_MIB);
            assert_eq!(Bolt::connect(self.site.bolt).query("CREATE () RETURN 1"), "1");
            began = Instant::now();
            outcome
        };
        let bolt = Bolt::connect(self.site.bolt).table(statement, &BTreeMap::from([("a".to_owned(), parameter)]));
        let bolt = checked("Bolt", bolt.map(drop).map_err(|failure| failure.message));
        let http = self.site.post("", "accept: application/vnd.neo4j.query\r\n", body);
        let http = checked(
            "HTTP",
            (http.status == 202).then_some(()).ok_or_else(|| http.body.to_string()),
        );
        let grpc = async {
            let mut records = self.site.member.client().run(statement, message).await?;
            while records.next().await?.is_some() {}
            Ok::<_, kotoba_proto::ClusterError>(())
        };
        [
            bolt,
            http,
            checked("gRPC", grpc.await.map_err(|error| error.to_string())),
        ]
    }

    async fn refuses(&self, statement: &str, words: &str) {
        for outcome in self.ask_everywhere(statement, 0).await {
            assert!(outcome.contains(words), "{outcome:.300}");
        }
    }
}

/// Returns a statement whose plan would hold the operand 512 times, because a sort has a copy of its LIMIT.
fn nested_limits(operand: &str) -> String {
    let nest = |inner, _| format!("COUNT {{ RETURN 1 ORDER BY 1 LIMIT {inner} }}");
    format!("RETURN {}", (0..9).fold(operand.to_owned(), nest))
}

#[test]
fn nested_searches_by_id_do_not_double_the_plan() {
    run(async {
        let small = Small::start().await;
        let nest = |inner, level| format!("COUNT {{ MATCH (n{level}) WHERE id(n{level}) = {inner} }}");
        let count = (0..10).fold(format!("size('{}')", "x".repeat(3_000_000)), nest);
        assert_eq!(small.ask_everywhere(&format!("RETURN {count}"), 0).await, ["ok"; 3]);
    });
}

#[test]
fn large_rows_are_refused_before_they_are_built() {
    run(async {
        let small = Small::start().await;
        small.refuses("RETURN range(1, 2000000)", "memory").await;
        let [bolt, http, _] = small.ask_everywhere("RETURN range(1, 1000000)", 0).await;
        assert!(bolt == "ok" && http.contains("a row of the answer has more than"));
        small
            .refuses(
                "WITH reduce(s = 'x', i IN range(1, 20) | s + s) AS s RETURN [i IN range(1, 60) | s]",
                "memory",
            )
            .await;
        small
            .refuses(
                "CREATE () WITH {a: 1} AS m UNWIND range(1, 1000000) AS i RETURN m",
                "would have to be buffered",
            )
            .await;
        let dense = "WITH [i IN range(1, 60000) | 0] AS l UNWIND range(1, 200) AS i CALL (l) { CREATE (:Dense {l: l}) } IN TRANSACTIONS OF 20 ROWS";
        Bolt::connect(small.site.bolt).table(dense, &BTreeMap::new()).unwrap();
        small.refuses("MATCH (n:Dense) RETURN collect(n)", "memory").await;
    });
}

#[test]
fn small_values_count_when_there_are_many() {
    run(async {
        let small = Small::start().await;
        let start = "WITH reduce(s = 'xxx', i IN range(1, 8) | s + s) AS s UNWIND range(1, 1000000) AS i";
        small
            .refuses(
                &format!("{start} RETURN i, max(s + 1), max(s + 2), max(s + 3), max(s + 4)"),
                "memory",
            )
            .await;
        let columns = Vec::from_iter((0..700).map(|column| format!("s + i AS c{column}"))).join(", ");
        let wide = format!("{start} WITH s, i WHERE i > 5000 RETURN {columns} ORDER BY c1");
        small.refuses(&wide, "memory").await;
    });
}

#[test]
fn a_plan_that_doubles_with_each_subquery_is_refused() {
    run(async {
        let small = Small::start().await;
        let long = "x".repeat(3_000_000);
        for operand in [
            format!("size('{long}')"),
            format!("$a.{long}"),
            format!("COUNT {{ (:{long}) }}"),
            format!("size([{}])", ["$a"; 2_400].join(",")),
        ] {
            small
                .refuses(&nested_limits(&operand), "the plan of the statement")
                .await;
        }
    });
}

#[test]
fn large_plans_of_short_texts_do_not_pile_up_in_the_cache() {
    run(async {
        let small = Small::start().await;
        let mut bolt = Bolt::connect(small.site.bolt);
        for number in 0..70 {
            let operand = format!("size('{number}{}')", "x".repeat(7_000));
            assert_eq!(bolt.query(&nested_limits(&operand)), "1");
        }
        assert!(small.site.member.peak_mib() < MEMORY_MIB / 2);
    });
}

#[test]
fn a_parameter_is_refused_by_the_memory_that_it_would_take() {
    run(async {
        let small = Small::start().await;
        for outcome in small.ask_everywhere("RETURN size($a)", 350_000).await {
            assert!(
                outcome.contains("raise memory_mib") || outcome.contains("at most 65536"),
                "{outcome}"
            );
        }
        let shared_by_rows = "WITH $a AS list UNWIND range(0, 4999) AS i RETURN sum(list[i].a)";
        assert_eq!(small.ask_everywhere(shared_by_rows, 50_000).await, ["ok"; 3]);
    });
}

#[test]
fn slow_readers_stop_no_scan_and_no_large_write() {
    run(async {
        let small = Small::start().await;
        let mut other = Bolt::connect(small.site.bolt);
        assert_eq!(other.query("UNWIND range(1, 8000) AS i CREATE (:Row {i: i})"), "");
        let mut readers = Vec::new();
        for _ in 0..40 {
            let mut reader = Bolt::connect(small.site.bolt);
            reader
                .ask(RUN, &["MATCH (r:Row) RETURN r".into(), map([]), map([])])
                .unwrap();
            reader.ask(PULL, &[map([("n", 2_100.into())])]).unwrap();
            readers.push(reader);
        }
        assert_eq!(other.query("MATCH (r:Row) RETURN sum(r.i)"), "32004000");
        assert_eq!(other.query("UNWIND range(1, 5000) AS i CREATE (:Row {i: i})"), "");
        for reader in readers.iter_mut().step_by(13) {
            assert_eq!(reader.ask(PULL, &[map([("n", (-1).into())])]).unwrap().0.len(), 5_900);
        }
    });
}

#[test]
fn large_statements_that_do_not_fit_side_by_side_take_turns() {
    run(async {
        let small = Small::start().await;
        let large = "WITH reduce(s = 'x', i IN range(1, 20) | s + s) AS s RETURN size([i IN range(1, 50) | s + i])";
        let address = small.site.bolt;
        let clients = Vec::from_iter((0..16).map(|_| std::thread::spawn(move || Bolt::connect(address).query(large))));
        for client in clients {
            assert_eq!(client.join().unwrap(), "50");
        }
        assert!(small.site.member.peak_mib() < MEMORY_MIB);
    });
}

/// Each of these statements multiplies one small input by another.
const MULTIPLYING: [&str; 11] = [
    "CALL gds.graph.project.estimate(apoc.map.fromPairs([i IN range(1, 2000) | ['L' + i, {label: 'N'}]]), 'R',
       {nodeProperties: [i IN range(1, 2000) | 'p' + i]})",
    "CALL gds.graph.project.estimate('N', apoc.map.fromPairs([i IN range(1, 2000) | ['R' + i, {type: 'R'}]]),
       {relationshipProperties: [i IN range(1, 2000) | 'p' + i]})",
    "CALL apoc.export.csv.query('RETURN ' + apoc.text.join([i IN range(1, 3000) | '$s AS c' + i], ','), null,
       {stream: true, params: {s: apoc.text.repeat('x', 1000000)}})",
    "CALL apoc.path.expandConfig([], {relationshipFilter: apoc.text.repeat(',', 30000000)})",
    "RETURN size(apoc.cypher.runFirstColumnMany('UNWIND range(1, 5000) AS a RETURN *',
       apoc.map.fromPairs([[apoc.text.repeat('k', 4000000), 1]])))",
    "WITH gds.graph.project('g', 0, null, {sourceNodeLabels: [i IN range(1, 300) | 'L' + i],
       targetNodeLabels: null, targetNodeProperties: null,
       sourceNodeProperties: apoc.map.fromPairs([i IN range(1, 300) | [apoc.text.repeat('p', 250) + i, 1]])}) AS g
     UNWIND range(1, 60) AS i CALL gds.graph.filter(g.graphName + i, g.graphName, '*', '*') YIELD nodeCount RETURN count(*)",
    "RETURN size(apoc.convert.toJson(apoc.text.repeat(apoc.text.code(1), 70000000)))",
    "CYPHER 25 WITH vector([i IN range(1, 4096) | -128], 4096, INTEGER8) AS v
     RETURN size(apoc.text.join([i IN range(1, 18000) | v], ''))",
    "RETURN apoc.text.levenshteinDistance('', apoc.text.repeat('x', 80000000))",
    "WITH apoc.text.repeat('\u{390}', 40000000) AS s RETURN apoc.text.sorensenDiceSimilarity(s, s)",
    "WITH {a: [i IN range(1, 50000) | {a: 1}]} AS m CALL db.cdc.query('', [i IN range(1, 14) | m]) YIELD id RETURN id",
];

#[test]
fn a_short_statement_that_multiplies_its_arguments_stays_within_the_memory() {
    run(async {
        let small = Small::start().await;
        for statement in MULTIPLYING {
            let outcome = Bolt::connect(small.site.bolt).table(statement, &BTreeMap::new());
            let message = outcome.err().map(|failure| failure.message).unwrap_or_default();
            let peak = small.site.member.peak_mib();
            assert!(peak < MEMORY_MIB, "{statement}: {peak} MiB");
            let is_bounded = ["memory", "at most"].iter().any(|words| message.contains(words));
            assert!(message.is_empty() || is_bounded, "{statement}: {message}");
        }
    });
}
