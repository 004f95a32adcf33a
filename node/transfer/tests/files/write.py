"""Writes the Parquet and NetworkX files of this folder. It needs pyarrow, duckdb and networkx."""

import datetime
import decimal
import uuid

import duckdb
import networkx as nx
import pyarrow as pa
import pyarrow.parquet as pq

MOMENT = datetime.datetime(1969, 12, 31, 23, 59, 59, 123456, tzinfo=datetime.UTC)
COLUMNS = {
    "id:ID": (1, pa.int32()),
    ":LABEL": (["A", "B"], pa.list_(pa.string())),
    "truth": (True, pa.bool_()),
    "unsigned": (2**32 - 1, pa.uint32()),
    "single": (0.5, pa.float32()),
    "whole": (2.0, pa.float64()),
    "text": (" x ", pa.large_string()),
    "empty": ("", pa.string()),
    "bytes": (b"\x00\xff", pa.binary()),
    "uuid": (uuid.UUID(int=1).bytes, pa.uuid()),
    "price": (decimal.Decimal("-19.90"), pa.decimal128(20, 2)),
    "count": (decimal.Decimal(7), pa.decimal128(5, 0)),
    "day": (MOMENT.date(), pa.date32()),
    "time": (MOMENT.time(), pa.time64("ns")),
    "local": (MOMENT.replace(tzinfo=None), pa.timestamp("ns")),
    "instant": (MOMENT, pa.timestamp("us", "Europe/Paris")),
    "list": (["a;b", None, ""], pa.list_(pa.string())),
    "none": ([], pa.list_(pa.int64())),
    "nested": ([[1, 2], [], None, [3]], pa.list_(pa.list_(pa.int64()))),
    "structs": (
        [{"a": 1, "b": ["x", "y"]}, None, {"a": None, "b": []}],
        pa.list_(pa.struct([("a", pa.int8()), ("b", pa.list_(pa.string()))])),
    ),
    "map": ([(1, "one"), (2, None)], pa.map_(pa.int32(), pa.string())),
    "written:date": ("2024-02-29", pa.string()),
}

# The second row has only an id.
types = {name: pa.array([value, 2 if name == "id:ID" else None], kind) for name, (value, kind) in COLUMNS.items()}
pq.write_table(pa.table(types), "types.parquet", store_schema=False, write_statistics=False)

for number, compression in enumerate(["snappy", "zstd", "gzip", "lz4"]):
    part = pa.table({"id:ID": [2 * number, 2 * number + 1], "at": [MOMENT, None]})
    name = f"spark.parquet/part-{number}.parquet"
    pq.write_table(part, name, compression=compression, use_deprecated_int96_timestamps=True, row_group_size=1)

pq.write_table(pa.table({"id:ID": [1]}), "brotli.parquet", compression="brotli", store_schema=False)
too_large = pa.table({"id:ID": [1, 2], "n": pa.array([1, 2**63], pa.uint64())})
pq.write_table(too_large, "too-large.parquet", store_schema=False)
hashes = {
    "hash": pa.array([1, 2**64 - 1], pa.uint64()),
    "decimal": pa.array([1, 2**64 - 1], pa.decimal128(20, 0)),
    "small": pa.array([1, 2], pa.uint64()),
}
pq.write_table(pa.table(hashes), "hashes.parquet", store_schema=False)
duckdb.sql("""COPY (SELECT 1::DOUBLE AS "from", 2 AS "to", INTERVAL '1 month 2 days 3.5 seconds' AS took) TO 'duckdb.parquet'""")

graph = nx.Graph(node_default={"colour": "red"})
graph.add_node("a", id=1, seen=True, weight=float("inf"))
graph.add_node("b", id=2, colour="é")
graph.add_edge("a", "b", weight=2)
nx.write_graphml(graph, "networkx.graphml", encoding="iso-8859-1")
