//! Every value that Cypher stores is the same after typed JSON, the command line, and an export with a load.
//!
//! The values are stored and read back over gRPC, which carries their bits and no text.

use std::path::Path;

use kotoba_graph::value::zone::offset_in_zone;
use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{ended, kotoba, stderr};
use kotoba_harness::graph::create_node;
use kotoba_harness::request::send;
use kotoba_harness::wait::run;
use kotoba_proto::KotobaCluster;
use kotoba_proto::v1::value::Kind;
use kotoba_proto::v1::{Duration, LocalDateTime, Point, Value, ZonedDateTime, ZonedTime, cell};
use kotoba_proto::value::Properties;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};
use serde_json::json;

const QUERY: &str = "POST /db/neo4j/query/v2";
const TYPED: &str = "content-type: application/vnd.neo4j.query\r\naccept: application/vnd.neo4j.query\r\n";
const RANDOM_VALUES_PER_TYPE: usize = 40;

/// A list of Cypher expressions, with the values that are most easily lost in a text.
const AWKWARD: &str = "[
    0.0 / 0.0, -(0.0 / 0.0), sqrt(-1), 1.0 / 0.0, -1.0 / 0.0, -0.0, 4.9e-324, 1.7976931348623157e308, 0.9452706955539223,
    -9223372036854775808, 9223372036854775807, true,
    date('-999999999-01-01'), date('+999999999-12-31'), date('0000-01-01'), date('0999-01-01'), date('+10000-01-01'),
    localtime('00:00'), localtime('23:59:59.999999999'), time('00:00+18:00'), time('12:00-00:00:01'),
    localdatetime('-999999999-01-01T00:00'), localdatetime('+999999999-12-31T23:59:59.999999999'),
    datetime('-999999999-01-01T00:00+18:00'), datetime('+999999999-12-31T23:59:59.999999999-18:00'),
    datetime('9999-12-31T23:59:59-18:00'), datetime('1880-01-01T00:00[Europe/Paris]'), datetime('2020-01-01T12:00[UTC]'),
    datetime('2024-10-27T02:30+02:00[Europe/Berlin]'), datetime('2024-10-27T02:30+01:00[Europe/Berlin]'),
    duration('PT0S'), duration('PT-0.000000001S'), duration('P-1Y2M-3DT4H-5M6.5S'),
    duration({months: 9223372036854775807, days: 9223372036854775807, seconds: 9223372036854775807, nanoseconds: 999999999}),
    duration({months: -9223372036854775808, days: -9223372036854775808, seconds: -9223372036854775808}),
    point({x: -0.0, y: 1e300}), point({longitude: -180, latitude: 90, height: 4.9e-324})
]";

fn random_values(random: &mut StdRng) -> [Kind; 10] {
    // Each magnitude is equally likely, so there are values near zero and near the ends.
    let mut up_to = |most: i64| random.random_range(-most..=most) >> random.random_range(0..=most.ilog2());
    let days = up_to(365_000_000_000);
    let seconds = up_to(365_000_000_000 * 86_400);
    let offset_seconds = up_to(18 * 3_600) as i32;
    let [months, duration_days, duration_seconds] = [(); 3].map(|()| up_to(i64::MAX));
    let nanoseconds = random.random_range(0..1_000_000_000);
    let time = random.random_range(0..86_400_000_000_000);
    let [x, y, z] = [(); 3].map(|()| f64::from_bits(random.random()));
    let zones = ["Europe/Paris", "America/St_Johns", "Africa/Monrovia", "Etc/GMT+5"];
    let zone = *zones.choose(random).unwrap();
    let zoned = |offset_seconds, zone: &str| {
        Kind::DateTime(ZonedDateTime {
            seconds,
            nanoseconds,
            offset_seconds,
            zone: zone.to_owned(),
        })
    };
    [
        Kind::Float(x),
        Kind::Bytes((0..random.random_range(0..4)).map(|_| random.random::<u8>()).collect()),
        Kind::Date(days),
        Kind::LocalTime(time),
        Kind::Time(ZonedTime {
            nanoseconds: time,
            offset_seconds,
        }),
        Kind::LocalDateTime(LocalDateTime { seconds, nanoseconds }),
        zoned(offset_seconds, ""),
        zoned(offset_in_zone(zone, seconds).unwrap(), zone),
        Kind::Duration(Duration {
            months,
            days: duration_days,
            seconds: duration_seconds,
            nanoseconds: nanoseconds.cast_signed(),
        }),
        Kind::Point(Point {
            srid: 9157,
            x,
            y,
            z: Some(z),
        }),
    ]
}

async fn scalars(client: &KotobaCluster) -> Vec<Value> {
    let mut values = column(client, &format!("UNWIND {AWKWARD} AS v RETURN v"), Properties::new()).await;
    values.push(Kind::Bytes(Vec::new().into()).into());
    let mut random = StdRng::seed_from_u64(1);
    values.extend(
        (0..RANDOM_VALUES_PER_TYPE)
            .flat_map(|_| random_values(&mut random))
            .map(Value::from),
    );
    values
}

/// Returns the scalars, lists of one type, and lists of several types.
async fn scalars_and_lists(client: &KotobaCluster) -> Vec<Value> {
    let scalars = scalars(client).await;
    let uniform = scalars
        .iter()
        .flat_map(|value| [vec![value.clone()], vec![value.clone(); 2]]);
    let mixed = scalars.chunks(3).map(|chunk| [chunk, &["a;b".into()]].concat());
    let lists: Vec<Value> = uniform.chain(mixed).chain([Vec::new()]).map(Value::list).collect();
    [scalars, lists].concat()
}

async fn column(client: &KotobaCluster, statement: &str, parameters: Properties) -> Vec<Value> {
    fn value(cell: &kotoba_proto::v1::Cell) -> Value {
        match cell.kind.as_ref().unwrap() {
            cell::Kind::Value(value) => value.clone(),
            cell::Kind::List(list) => Value::list(list.cells.iter().map(value)),
            other => panic!("{other:?} is not a property value"),
        }
    }
    let mut records = client.run(statement, parameters).await.unwrap();
    let mut values = Vec::new();
    while let Some(row) = records.next().await.unwrap() {
        values.push(value(&row[0]));
    }
    values
}

fn storing(label: &str, list: &str) -> String {
    format!("UNWIND range(0, size({list}) - 1) AS i CREATE (:{label} {{i: i, v: {list}[i]}})")
}

fn reading(label: &str) -> String {
    format!("MATCH (n:{label}) RETURN n.v AS v ORDER BY n.i")
}

async fn store(client: &KotobaCluster, values: &[Value]) {
    let parameters = Properties::from([("values".to_owned(), values.to_vec().into())]);
    column(client, &storing("Original", "$values"), parameters).await;
}

/// The debug text of a float has all of its bits, except that all NaNs are one value, as in a content id.
async fn assert_stored(client: &KotobaCluster, label: &str, expected: &[Value]) {
    let found = column(client, &reading(label), Properties::new()).await;
    for (found, expected) in found.iter().zip(expected) {
        assert_eq!(format!("{found:?}"), format!("{expected:?}"));
    }
    assert_eq!(found.len(), expected.len());
}

/// Runs a command that must succeed, and returns its standard output and its standard error.
async fn command(cluster: &Cluster, folder: &Path, arguments: &[&str]) -> (String, String) {
    let mut command = kotoba(cluster, folder, arguments);
    // The output can be larger than a pipe holds.
    let printed = folder.join("stdout");
    command.stdout(std::fs::File::create(&printed).unwrap());
    let output = ended(command).await;
    assert!(output.status.success(), "{}", stderr(&output));
    (std::fs::read_to_string(printed).unwrap(), stderr(&output))
}

fn type_name(value: &Value) -> &'static str {
    match value.kind.as_ref().unwrap() {
        Kind::Boolean(_) => "bool",
        Kind::Integer(_) => "int",
        Kind::Float(_) => "float",
        Kind::Bytes(_) => "bytes",
        Kind::Date(_) => "date",
        Kind::LocalTime(_) => "localtime",
        Kind::Time(_) => "time",
        Kind::LocalDateTime(_) => "localdatetime",
        Kind::DateTime(_) => "datetime",
        Kind::Duration(_) => "duration",
        Kind::Point(_) => "point",
        other => panic!("{other:?} is not among the scalars"),
    }
}

/// Stores texts under a label, by giving each to `kotoba query` as a parameter with the type of its value.
async fn store_texts(cluster: &Cluster, folder: &Path, label: &str, values: &[Value], texts: &[String]) {
    let names: Vec<String> = (0..texts.len()).map(|at| format!("$p{at}")).collect();
    let mut arguments = vec!["query".to_owned(), storing(label, &format!("[{}]", names.join(", ")))];
    for (at, (value, text)) in values.iter().zip(texts).enumerate() {
        arguments.push(format!("--param=p{at}:{}={text}", type_name(value)));
    }
    command(cluster, folder, &Vec::from_iter(arguments.iter().map(String::as_str))).await;
}

#[test]
fn typed_json_reads_every_value_that_it_writes() {
    run(async {
        let cluster = Cluster::of(1).await;
        let client = cluster.client();
        let http = cluster.host(1).addresses.http;
        let values = scalars_and_lists(&client).await;
        store(&client, &values).await;
        let answer = send(
            http,
            QUERY,
            TYPED,
            &json!({"statement": reading("Original")}).to_string(),
        );
        let rows = answer.body["data"]["values"].as_array().unwrap();
        let list = json!({"$type": "List", "_value": Vec::from_iter(rows.iter().map(|row| &row[0]))});
        let request = json!({"statement": storing("Copy", "$values"), "parameters": {"values": list}});
        let answer = send(http, QUERY, TYPED, &request.to_string());
        assert_eq!(answer.status, 202, "{}", answer.body);
        assert_stored(&client, "Copy", &values).await;

        let statement = "RETURN datetime('2020-01-01T12:00Z'), localtime('12:00:00.100'), \
            datetime('2020-07-15T12:00[Europe/Berlin]')";
        let request = json!({"statement": statement});
        let answer = send(http, QUERY, "content-type: application/json\r\n", &request.to_string());
        assert_eq!(
            answer.body["data"]["values"],
            json!([["2020-01-01T12:00:00Z", "12:00:00.1", "2020-07-15T12:00:00+02:00"]])
        );
    });
}

#[test]
fn the_command_line_reads_every_value_that_it_prints() {
    run(async {
        let cluster = Cluster::of(1).await;
        let client = cluster.client();
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path();
        let values = scalars(&client).await;
        store(&client, &values).await;
        let statement = reading("Original");

        // Only a point has quotes of its own, and its keys may be written without them.
        let (csv, _) = command(&cluster, folder, &["query", &statement, "--csv"]).await;
        let texts = Vec::from_iter(csv.lines().skip(1).map(|line| line.replace('"', "")));
        store_texts(&cluster, folder, "FromCsv", &values, &texts).await;
        assert_stored(&client, "FromCsv", &values).await;

        let (table, _) = command(&cluster, folder, &["query", &statement]).await;
        let texts = Vec::from_iter(table.lines().skip(1).map(|line| line.trim().to_owned()));
        store_texts(&cluster, folder, "FromTable", &values, &texts).await;
        assert_stored(&client, "FromTable", &values).await;

        command(&cluster, folder, &["export", "out", "--format", "jsonl"]).await;
        let lines = std::fs::read_to_string(folder.join("out/nodes.jsonl")).unwrap();
        let mut texts = vec![String::new(); values.len()];
        for line in lines.lines().filter(|line| line.contains("Original")) {
            // The text is cut out of the line, so that no JSON parser can round a float.
            let (_, properties) = line.split_once(r#""properties":{"i":"#).unwrap();
            let (at, text) = properties.strip_suffix("}}").unwrap().split_once(r#","v":"#).unwrap();
            texts[at.parse::<usize>().unwrap()] = text.replace('"', "");
        }
        store_texts(&cluster, folder, "FromJson", &values, &texts).await;
        assert_stored(&client, "FromJson", &values).await;
    });
}

#[test]
fn a_table_prints_a_duration_as_to_string_does_and_json_prints_its_stored_parts() {
    run(async {
        let cluster = Cluster::of(1).await;
        let folder = tempfile::tempdir().unwrap();
        let printed = async |arguments: &[&str]| command(&cluster, folder.path(), arguments).await.0;
        let create = "WITH duration('P14DT16H12M') AS d CREATE (n:A {d: [d]}) RETURN d, n";
        assert_eq!(
            printed(&["query", create]).await,
            "d            n\nP14DT16H12M  (:A {d: [\"P14DT16H12M\"]})\n"
        );
        let read = "MATCH (n:A) RETURN n.d[0] AS d";
        assert_eq!(
            printed(&["query", read, "-o", "json"]).await,
            "{\"d\":\"P0M14DT58320S\"}\n"
        );
        let id = printed(&["query", "MATCH (n:A) RETURN id(n)", "--csv"]).await;
        let node = printed(&["node", "get", id.lines().last().unwrap()]).await;
        assert!(node.contains(r#"{"d":["P14DT16H12M"]}"#), "{node}");
    });
}

#[test]
fn a_load_reads_every_value_that_an_export_writes() {
    run(async {
        let source = Cluster::of(1).await;
        let folder = tempfile::tempdir().unwrap();
        let mut values = scalars_and_lists(&source.client()).await;
        store(&source.client(), &values).await;
        // Cypher refuses these points, but the typed API stores them, and so did earlier releases.
        for (srid, x, y) in [(1, 1.0, 2.0), (7203, f64::INFINITY, f64::NAN)] {
            let point = Value::from(Kind::Point(Point { srid, x, y, z: None }));
            let properties = [("i", Value::from(values.len() as i64)), ("v", point.clone())];
            let creation = create_node("Original", properties);
            source.client().execute_operation(creation).await.unwrap();
            values.push(point);
        }
        let (_, said) = command(&source, folder.path(), &["export", "out"]).await;
        assert!(!said.contains("become strings"), "{said}");
        let target = Cluster::of(1).await;
        command(&target, folder.path(), &["load", "out"]).await;
        assert_stored(&target.client(), "Original", &values).await;
    });
}

#[test]
fn floats_in_plain_json_are_exact() {
    run(async {
        let cluster = Cluster::of(1).await;
        let client = cluster.client();
        let folder = tempfile::tempdir().unwrap();
        let mut random = StdRng::seed_from_u64(2);
        let floats: Vec<f64> = (0..500)
            .flat_map(|_| [random.random(), f64::from_bits(random.random())])
            .filter(|float| float.is_finite())
            .chain([0.9452706955539223, -0.0, 5e-324, f64::MAX])
            .collect();
        let values = Vec::from_iter(floats.iter().copied().map(Value::from));
        let list = json!(floats);

        let http = cluster.host(1).addresses.http;
        let statement = storing("FromHttp", "$list") + " WITH count(*) AS created RETURN $list";
        let request = json!({"statement": statement, "parameters": {"list": list}});
        let answer = send(http, QUERY, "content-type: application/json\r\n", &request.to_string());
        assert_stored(&client, "FromHttp", &values).await;
        assert_eq!(answer.body["data"]["values"][0][0], list);

        let parameter = format!("--param=list:json={list}");
        let statement = storing("FromCommand", "$list");
        command(&cluster, folder.path(), &["query", &statement, &parameter]).await;
        assert_stored(&client, "FromCommand", &values).await;

        let rows = floats
            .iter()
            .enumerate()
            .map(|(at, float)| format!("{at},{at},{float:?}\n"));
        let file = format!(":ID,i:int,v:json\n{}", String::from_iter(rows));
        std::fs::write(folder.path().join("floats.csv"), file).unwrap();
        command(&cluster, folder.path(), &["load", "--nodes", "floats.csv=FromFile"]).await;
        assert_stored(&client, "FromFile", &values).await;
    });
}

#[test]
fn a_script_creates_every_value_that_cypher_can_write() {
    run(async {
        let source = Cluster::of(1).await;
        let mut values = scalars_and_lists(&source.client()).await;
        // Cypher has no literal for bytes.
        values.retain(|value| !format!("{value:?}").contains("Bytes"));
        store(&source.client(), &values).await;
        let folder = tempfile::tempdir().unwrap();
        let script = super::scripts::script(&mut Bolt::connect(source.bolt(1)), "");
        std::fs::write(folder.path().join("script.cypher"), script).unwrap();
        let target = Cluster::of(1).await;
        command(&target, folder.path(), &["query", "--file", "script.cypher"]).await;
        assert_stored(&target.client(), "Original", &values).await;
    });
}

#[test]
fn a_point_in_a_parameter_follows_the_rules_of_the_function() {
    run(async {
        let cluster = Cluster::of(1).await;
        let http = cluster.host(1).addresses.http;
        let stored = |text: &str| {
            let list = json!({"$type": "List", "_value": [{"$type": "Point", "_value": text}]});
            let request = json!({"statement": "CREATE (n {v: $v}) RETURN n.v[0]", "parameters": {"v": list}});
            send(http, QUERY, TYPED, &request.to_string()).body.to_string()
        };
        for (text, expected) in [
            ("SRID=4326;POINT (200 1)", "SRID=4326;POINT (-160.0 1.0)"),
            ("SRID=4326;POINT (37.8 -122.4)", "a latitude must be from -90 to 90"),
            ("SRID=4326;POINT Z (1 2 3)", "does not fit its coordinates"),
            ("SRID=1;POINT (1 2)", "is unknown"),
            ("SRID=7203;POINT (NaN 2)", "must be finite"),
        ] {
            let answer = stored(text);
            assert!(answer.contains(expected), "{text}: {answer}");
        }

        let bolt = &mut Bolt::connect(cluster.bolt(1));
        let swapped = kotoba_graph::value::Point {
            srid: 4326,
            x: 37.8,
            y: -122.4,
            z: None,
        };
        let parameters = [("v".to_owned(), kotoba_graph::value::Value::Point(swapped))].into();
        let refusal = bolt.table("CREATE ({v: $v})", &parameters).unwrap_err();
        assert!(refusal.message.contains("invalid point"), "{}", refusal.message);
        assert_eq!(bolt.query("MATCH (n) RETURN count(n)"), "1");
    });
}
