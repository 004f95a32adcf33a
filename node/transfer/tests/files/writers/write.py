"""Writes the files of this folder. It needs pandas, pyarrow, fastparquet, polars, duckdb, networkx, pyspark and Java."""

import datetime
import decimal
import shutil
import tempfile
from pathlib import Path

import duckdb
import networkx as nx
import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.parquet as pq
from pyspark.sql import SparkSession

STRINGS = ["a", "b c", "it's", 'q"x', "x,y", "a;b", "", "NULL", " s ", "b\\s", "[z]"]
MIDNIGHT = pd.to_datetime(["2024-07-01 00:30:00.123456789"]).tz_localize("Europe/Berlin")


def write_pandas() -> None:
    texts = {
        "id:ID": [1],
        "s:string[]": [STRINGS],
        "i:int[]": [[80, 443, None]],
        "f:float[]": [np.array([1.0, np.nan])],
        "words:string[]": [np.array(["a", "b c"])],
        "scalars:float[]": [list(np.array([1.5, 2], dtype="float32"))],
        "n:int": [1.0],
        "took:duration": pd.to_timedelta(["-90min"]),
        "at:datetime": MIDNIGHT,
    }
    pd.DataFrame(texts).to_csv("pandas.csv", index=False)

    typed = {
        "id:ID": [1],
        "took": pd.to_timedelta(["90min"]),
        "at": MIDNIGHT,
        "month": pd.period_range("2024-01", periods=1, freq="M"),
        "kind": pd.Categorical(["a"]),
        "exact": [decimal.Decimal("12345678901234567890.12")],
    }
    frame = pd.DataFrame(typed, index=[5])
    frame.to_parquet("pandas.parquet", index=True)
    frame[["id:ID", "took", "at"]].to_parquet("fastparquet.parquet", engine="fastparquet", index=False)

    ids = pd.DataFrame({"id:ID": [1, 2]})
    ids.set_axis(pd.RangeIndex(10, 14, 2, name="row")).to_parquet("pandas-range.parquet")
    ids.set_axis(["x", "y"]).to_parquet("pandas-names.parquet")

    shops = pd.DataFrame({"id:ID": [1, 2], "country": ["a/b =%é+", None], "year": [2024, -1], "zip": ["10", "10"]})
    shutil.rmtree("shops", ignore_errors=True)
    shops.to_parquet("shops", partition_cols=["country", "year", "zip"], basename_template="part-{i}.parquet")


def write_arrow() -> None:
    nested = {
        "id:ID": [1],
        "at": pl.Series([datetime.datetime(2024, 1, 1)]).dt.replace_time_zone("Asia/Tokyo"),
        "both": [{"count": 1, "took": [datetime.timedelta(milliseconds=-1)]}],
    }
    pl.DataFrame(nested).write_parquet("polars.parquet")
    times = {"id:ID": [1], "local": pa.array([5], pa.timestamp("s")), "at": pa.array([5], pa.timestamp("s", "+05:30"))}
    pq.write_table(pa.table(times), "int96.parquet", use_deprecated_int96_timestamps=True)
    pq.write_table(pa.table({"id:ID": [1], ":LABEL": [["A;B", None, "C"]]}), "labels.parquet", store_schema=False)


def write_duckdb() -> None:
    texts = """SELECT 1 AS "id:ID", $strings AS "s:string[]", [80, NULL] AS "i:int[]", [DATE '2024-01-02'] AS "d:date[]",
        INTERVAL '14 months 3 days 04:05:06.5' AS "took:duration", '' AS empty, ' x ' AS padded"""
    duckdb.sql(f"COPY ({texts}) TO 'duckdb.csv'", params={"strings": STRINGS})
    duckdb.sql("""COPY (SELECT 1 AS "id:ID", TIMETZ '10:00:00+02' AS opens) TO 'duckdb-time.parquet'""")
    duckdb.sql("""COPY (SELECT 1 AS "id:ID", 'infinity'::DATE AS until) TO 'duckdb-infinity.parquet'""")


def write_spark() -> None:
    spark = SparkSession.builder.master("local[1]").config("spark.ui.enabled", "false").getOrCreate()
    typed = """SELECT 1 `id:ID`, INTERVAL '1 02:00:00' DAY TO SECOND took, INTERVAL '1-2' YEAR TO MONTH age,
        map('k', INTERVAL '1' HOUR) waits, parse_json('1') anything"""
    texts = r"SELECT 1 `id:ID`, 'a\\b,c' path, CAST(array('a', 'b c', NULL) AS STRING) `s:string[]`"
    for query, form in [(typed, "parquet"), (texts, "csv")]:
        with tempfile.TemporaryDirectory() as folder:
            spark.sql(query).write.save(folder, form, mode="overwrite", header=True)
            shutil.copy(next(Path(folder).glob("part-*")), f"spark.{form}")


def write_networkx() -> None:
    graph = nx.MultiGraph(name="Islands")
    graph.add_edge("Skerrow", "Port Ambry", key="ferry", label="sails, since 2020")
    nx.write_graphml(graph, "islands.graphml")


write_pandas()
write_arrow()
write_duckdb()
write_spark()
write_networkx()
