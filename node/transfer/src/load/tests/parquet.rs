//! The metadata and the partitions of Parquet.

use super::*;

const BERLIN: &str = "at=DateTime(2024-07-01T00:30:00.123456789+02:00[Europe/Berlin])";

#[test]
fn pandas_keeps_durations_and_zones_and_names_what_is_lost() {
    let loaded = written("@pandas.parquet");
    let expected =
        format!(r#"{BERLIN} exact=1.2345678901234567e19 id=1 kind="a" month=648 took=Duration(P0M0DT5400S)"#);
    assert_eq!(loaded.graph, [expected]);
    loaded.assert_says(&[
        r#"column "month": the type pandas.period is lost"#,
        r#"column "exact": decimals are loaded as floats"#,
        r#"column "__index_level_0__": the row numbers of pandas are left out"#,
    ]);
    let expected = format!("{BERLIN} id=1 took=Duration(P0M0DT5400S)");
    assert_eq!(written("@fastparquet.parquet").graph, [expected]);
}

#[test]
fn a_mapping_can_ask_for_the_stored_numbers() {
    let mapping = "[[nodes]]\nfile = 'pandas.parquet'\n[nodes.columns]\n\
                   took = 'int'\n__index_level_0__ = 'int'\nat = 'ignore'\nexact = 'ignore'\nmonth = 'ignore'";
    let command = format!("--mapping @f {}", sample("writers").display());
    let loaded = text(mapping, &command).unwrap();
    assert_eq!(
        loaded.graph,
        [r#"__index_level_0__=5 id:ID=1 kind="a" took=5400000000"#]
    );
    assert_eq!(loaded.said, "");
}

#[test]
fn an_index_with_a_name_or_with_names_is_data() {
    assert_eq!(written("@pandas-range.parquet").graph, ["id=1 row=10", "id=2 row=12"]);
    let expected = [r#"__index_level_0__="x" id=1"#, r#"__index_level_0__="y" id=2"#];
    assert_eq!(written("@pandas-names.parquet").graph, expected);
}

#[test]
fn the_times_of_polars_pyarrow_duckdb_and_spark_are_kept() {
    for (file, expected) in [
        (
            "@polars.parquet",
            r#"at=DateTime(2024-01-01T00:00:00+09:00[Asia/Tokyo]) both={"count":1,"took":["P0M0DT-0.001S"]} id=1"#,
        ),
        (
            "@int96.parquet",
            "at=DateTime(1970-01-01T05:30:05+05:30) id=1 local=LocalDateTime(1970-01-01T00:00:05)",
        ),
        ("@duckdb-time.parquet", "id=1 opens=Time(08:00:00Z)"),
    ] {
        assert_eq!(written(file).graph, [expected]);
    }
    let spark = written("@spark.parquet");
    let node = &spark.graph[0];
    assert!(node.starts_with("age=Duration(P14M0DT0S)"), "{node}");
    assert!(
        node.ends_with(r#"took=Duration(P0M0DT93600S) waits={"k":"P0M0DT3600S"}"#),
        "{node}"
    );
    spark.assert_says(&[r#"column "anything": the type variant is lost"#]);

    let error = load_in(&sample("writers"), "@duckdb-infinity.parquet").unwrap_err();
    assert_has(&error, r#"column "until": the value is infinity"#);
}

#[test]
fn ids_beyond_the_signed_integers_are_strings() {
    let load = |id: &str, others: [&str; 2]| {
        let ignored = format!("{} = 'ignore', {} = 'ignore'", others[0], others[1]);
        let mapping = format!(
            "nodes = [{{ file = 'hashes.parquet', id = '{id}', columns = {{ {ignored} }} }}]\n\
             [[relationships]]\nfile = 'hashes.parquet'\ntype = 'R'\nstart = ''\nend = ''\n\
             start_column = '{id}'\nend_column = '{id}'\ncolumns = {{ {ignored} }}"
        );
        text(mapping, &format!("--mapping @f {}", sample("").display())).unwrap()
    };
    for (id, others) in [("hash", ["decimal", "small"]), ("decimal", ["hash", "small"])] {
        let loaded = load(id, others);
        assert_eq!(
            loaded.graph[..2],
            [format!(r#"{id}="1""#), format!(r#"{id}="{}""#, u64::MAX)]
        );
        assert_eq!(loaded.ends, [format!("{0}>{0}", u64::MAX), "1>1".to_owned()]);
    }
    assert_eq!(load("small", ["hash", "decimal"]).graph[..2], ["small=1", "small=2"]);
    let command = "--nodes @hashes.parquet --id-column small --id-type string --skip-bad-rows";
    assert_has(&load_in(&sample(""), command).unwrap().graph[0], r#"small="1""#);
}

#[test]
fn each_element_of_a_list_of_labels_is_one_label() {
    assert_eq!(written("@labels.parquet").graph, ["A;B+C id=1"]);
}

#[test]
fn damaged_metadata_never_stop_the_reader_unexpectedly() {
    let whole = fs::read(sample("writers/polars.parquet")).unwrap();
    let schema = whole.windows(12).position(|bytes| bytes == b"ARROW:schema").unwrap();
    let folder = tempfile::tempdir().unwrap();
    let mut warned = 0;
    for position in schema + 15..whole.len() {
        let mut damaged = whole.clone();
        damaged[position] = b'z';
        fs::write(folder.path().join("f"), damaged).unwrap();
        match load_in(folder.path(), "@f") {
            Ok(loaded) => warned += usize::from(loaded.said.contains("cannot be read")),
            Err(error) => assert!(!error.contains("unexpectedly"), "byte {position}: {error}"),
        }
    }
    assert!(warned > 0);
}

#[test]
fn the_folders_of_a_partitioned_table_are_its_columns() {
    let expected = [
        r#"Shop country="a/b =%é+" id=1 year=2024 zip="10""#,
        r#"Shop id=2 year=-1 zip="10""#,
    ];
    for command in [
        "--nodes @shops=Shop",
        "--nodes Shop=@shops",
        "--nodes @shops/*/*/*/*.parquet=Shop",
        "--nodes @shops/country=*=Shop",
    ] {
        assert_eq!(written(command).graph, expected, "{command}");
    }
    assert_eq!(written("@shops").graph, expected.map(|node| &node[5..]));
    let one_partition = written("--nodes @shops/country=__HIVE_DEFAULT_PARTITION__=Shop");
    assert_eq!(one_partition.graph, expected[1..]);
}

/// Makes a folder in which each of these paths is a copy of a file with one row and no id.
fn parts(paths: &[&str]) -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    for path in paths.iter().map(|path| folder.path().join(path)) {
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::copy(sample("duckdb.parquet"), path).unwrap();
    }
    folder
}

#[test]
fn a_partition_has_a_type_only_if_that_keeps_all_its_texts() {
    for (texts, expected) in [
        (["1", "2"], "1"),
        (["01067", "10115"], r#""01067""#),
        (["1.5", "2.0"], "1.5"),
        (["1.10", "1.5"], r#""1.10""#),
        (["false", "true"], "false"),
        (["2024-01-02", "2024-01-03"], "Date(2024-01-02)"),
        (["10%3A00 a+b", "x"], r#""10:00 a+b""#),
    ] {
        let paths = texts.map(|text| format!("t/a={text}/p.parquet"));
        let folder = parts(&[&paths[0], &paths[1]]);
        let loaded = load_in(folder.path(), "--nodes @t").unwrap();
        assert!(loaded.graph[0].starts_with(&format!("a={expected} ")), "{loaded:?}");
    }
}

#[test]
fn what_a_table_holds_besides_its_parts_is_named() {
    let folder = parts(&[
        "t/a=1/p.parquet",
        "t/a=2/p.parquet",
        "t/a=1/.p.parquet.crc",
        "t/_SUCCESS",
        "t/a=1/000000_0",
        "t/_delta_log/0.json",
    ]);
    let whole = load_in(folder.path(), "--nodes @t").unwrap();
    assert_eq!(whole.graph.len(), 2);
    whole.assert_says(&["000000_0", "rows that Delta Lake has deleted"]);
    assert!(
        !whole.said.contains("_SUCCESS") && !whole.said.contains(".crc"),
        "{whole:?}"
    );

    let listed = load_in(folder.path(), "--nodes @t/a=1/p.parquet,@t/a=2/p.parquet=L");
    assert!(listed.unwrap().graph[1].starts_with("L a=2 "));
    let alone = load_in(folder.path(), "--nodes @t/a=1/p.parquet").unwrap();
    assert!(alone.graph[0].starts_with("from="), "{alone:?}");
    alone.assert_says(&["the folder a=… is not loaded"]);

    let uneven = parts(&["t/a=1/p.parquet", "t/b=1/p.parquet"]);
    let error = load_in(uneven.path(), "--nodes @t").unwrap_err();
    assert_has(&error, "other columns");
}
