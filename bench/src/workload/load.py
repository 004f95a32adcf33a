"""Loads the social graph, the LDBC data set and a small grid into one database.

usage: load.py LDBC_FOLDER CSV_FOLDER BOLT_ADDRESS [KOTOBA_BINARY GRPC_ADDRESSES]

Without the last two arguments the database is Neo4j, and CSV_FOLDER must be its import folder.
The LDBC data set is left out if LDBC_FOLDER does not exist.
"""

import subprocess
import sys
from pathlib import Path

from bolt import Connection
from schema import create_schema

LDBC_KINDS = ["post", "person", "forum", "tag", "tagclass", "place", "organisation"]
LDBC_INTEGERS = {"id", "creationDate", "birthday", "length", "joinDate", "classYear", "workFrom"}
CONVERSIONS = {"": "", "int": "toInteger", "float": "toFloat"}
ROWS_AT_ONCE = 1000
GRID = """UNWIND range(0, 35) AS i CREATE (c:Cell {i: i, open: i <> 29 AND i <> 34})
WITH collect(c) AS l UNWIND l AS a UNWIND l AS b
WITH a, b WHERE b.i = a.i + 6 OR (b.i = a.i + 1 AND b.i % 6 > 0) CREATE (a)-[:NEXT]->(b)"""


def social_files(folder: Path) -> list[tuple[Path, list[str]]]:
    """Returns each file with its label, or with its start label, type and end label. Nodes come first."""
    files = [(file, file.stem.split("-")) for file in sorted(folder.glob("*.csv"))]
    return sorted(files, key=lambda file: len(file[1]))


def load_with_kotoba(folder: Path, binary: str, addresses: str) -> None:
    command = [binary, "--cluster", addresses, "load", "--not-resumable"]
    for file, names in social_files(folder):
        command += ["--nodes", f"{file}={names[0]}"] if len(names) == 1 else ["--relationships", f"{file}={names[1]}"]
    subprocess.run(command, check=True, stdout=sys.stderr)


def load_with_neo4j(database: Connection, folder: Path) -> None:
    # The workload has no index on the ids of these labels, but the load needs one.
    helpers = ["Topic", "Town", "Region"]
    for label in helpers:
        database.run(f"CREATE CONSTRAINT load_{label} FOR (n:{label}) REQUIRE n.id IS UNIQUE")
    for file, names in social_files(folder):
        with file.open() as lines:
            columns = [column.partition(":") for column in lines.readline().strip().split(",")]
        entries = [f"{name}: {CONVERSIONS[kind]}(row[{at}])" for at, (name, _, kind) in enumerate(columns) if name]
        properties = "{" + ", ".join(entries) + "}"
        if len(names) == 1:
            clause = f"CREATE (:{names[0]} {properties})"
        else:
            ends = f"(a:{names[0]} {{id: toInteger(row[0])}}), (b:{names[2]} {{id: toInteger(row[1])}})"
            clause = f"MATCH {ends} CREATE (a)-[:{names[1]} {properties}]->(b)"
        rows = f"LOAD CSV FROM 'file:///{file.name}' AS row WITH row SKIP 1"
        database.run(f"{rows} CALL (row) {{ {clause} }} IN TRANSACTIONS OF 10000 ROWS")
    for label in helpers:
        database.run(f"DROP CONSTRAINT load_{label}")
    database.run("CALL db.prepareForReplanning()")


def ldbc_label(kind: str) -> str:
    return "Message" if kind in ("post", "comment") else kind.title()


def load_ldbc(database: Connection, folder: Path) -> None:
    for kind in LDBC_KINDS:
        database.run(f"CREATE CONSTRAINT FOR (n:{ldbc_label(kind)}) REQUIRE n.id IS UNIQUE")
    for file in sorted(folder.glob("*/*.csv"), key=lambda file: (file.stem.count("_"), file.stem)):
        names = file.stem.split("_")[:-2]
        if len(names) == 1:
            id_count = 0
            clause = f"CREATE (n:{ldbc_label(names[0])}:{names[0]}) SET n = row[0]"
        else:
            id_count = 2
            ends = f"(a:{ldbc_label(names[0])} {{id: row[0]}}), (b:{ldbc_label(names[2])} {{id: row[1]}})"
            clause = f"MATCH {ends} CREATE (a)-[r:{names[1]}]->(b) SET r = row[2]"
        header, *lines = (line.split("|") for line in file.read_text(encoding="utf-8").splitlines())
        rows = []
        for fields in lines:
            named = zip(header[id_count:], fields[id_count:])
            properties = {name: int(field) if name in LDBC_INTEGERS else field for name, field in named if field}
            rows.append([*map(int, fields[:id_count]), properties])
        for start in range(0, len(rows), ROWS_AT_ONCE):
            database.run(f"UNWIND $rows AS row {clause}", {"rows": rows[start : start + ROWS_AT_ONCE]})


def main(ldbc: str, folder: str, address: str, *kotoba: str) -> None:
    database = Connection(address)
    create_schema(database)
    if Path(ldbc).exists():
        load_ldbc(database, Path(ldbc, "data"))
    database.run(GRID)
    if kotoba:
        load_with_kotoba(Path(folder), *kotoba)
    else:
        load_with_neo4j(database, Path(folder))


if __name__ == "__main__":
    main(*sys.argv[1:])
