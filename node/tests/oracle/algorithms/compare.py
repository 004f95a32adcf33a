"""Compares the procedures of the graph algorithms with Neo4j's Graph Data Science library. ../README.md describes it."""

import argparse
import json
import math
import re
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import cycle
from pathlib import Path
from typing import Any

from neo4j import GraphDatabase, Session
from neo4j.exceptions import Neo4jError
from neo4j.graph import Node
from neo4j.graph import Path as GraphPath

HERE = Path(__file__).resolve().parent
# Each file of cases has a file with its recorded answers.
FILES = {"cases.cypher": "answers.jsonl", "projections.cypher": "projections.jsonl"}
# The library's distributions have five digits, and vectors have seven.
TOLERANCE = 2e-5
IDS = re.compile(r"node(Ids?|[12ABC])|(source|target)Node(s|Id)?|parentId|from|to")
VARYING = re.compile(r".*(Millis|Time)|jobId|memoryUsage|sizeInBytes|nodePairsConsidered|.*NodeFilter")
COMMUNITIES = ("communityId", "componentId")


@dataclass(frozen=True)
class Case:
    statement: str
    # The statement must fail with these words.
    phrase: str = ""
    # "groups" compares only which nodes share a community, and "shape" only the types and the lengths of lists.
    comparison: str = "values"


def cases(file: str) -> Iterator[Case]:
    for line in (HERE / file).read_text(encoding="utf-8").splitlines():
        if not line or line.startswith("//"):
            continue
        line, _, phrase = line.partition(" // fails: ")
        line, _, comparison = line.partition(" // compares: ")
        statements = in_all_modes(*line.split(" ", 5)[1:]) if line.startswith(":modes ") else [line]
        for statement in statements:
            yield Case(statement, phrase, comparison or "values")


def in_all_modes(algorithm: str, modes: str, product: str, graph: str, options: str = "") -> Iterator[str]:
    """Calls an algorithm in each mode, and then reads and removes what it has added."""
    for mode in modes.split(","):
        entries = [options] if options else []
        if mode in ("mutate", "write"):
            entries += [f"{mode}Property: 'made'"] if product != "relationships" else []
            entries += [f"{mode}RelationshipType: 'MADE'"] if product != "nodes" else []
        yield f"CALL gds.{algorithm}.{mode}('{graph}', {{{', '.join(entries)}}})"
        if (mode, product) == ("mutate", "nodes"):
            yield f"CALL gds.graph.nodeProperty.stream('{graph}', 'made')"
            yield f"CALL gds.graph.nodeProperties.drop('{graph}', 'made') YIELD nodeProperties"
        elif mode == "mutate":
            yield f"CALL gds.graph.relationships.stream('{graph}', ['MADE'])"
            yield f"CALL gds.graph.relationships.drop('{graph}', 'MADE')"
        elif (mode, product) == ("write", "nodes"):
            yield "MATCH (n) WITH n, n.made AS made REMOVE n.made RETURN id(n) AS nodeId, made AS propertyValue"
        elif mode == "write":
            yield "MATCH (a)-[r:MADE]->(b) WITH a, b, r, properties(r) AS made DELETE r RETURN a.k AS a, b.k AS b, made"


class Database:
    """Its statements go to the addresses in turn."""

    def __init__(self, sessions: list[Session]) -> None:
        self.sessions = cycle(sessions)
        if sessions[0].run("MATCH (n) RETURN 1 LIMIT 1").value():
            raise SystemExit("the database is not empty")
        sessions[0].run((HERE / "graph.cypher").read_text(encoding="utf-8")).consume()
        ids = sessions[0].run("MATCH (n) RETURN id(n) ORDER BY n.k").value()
        self.numbers = {node: number for number, node in enumerate(ids)}
        self.parameters = {f"n{number}": node for node, number in self.numbers.items()}

    def empty(self) -> None:
        session = next(self.sessions)
        names = session.run("CALL gds.graph.list() YIELD graphName").value()
        session.run("UNWIND $names AS name CALL gds.graph.drop(name) YIELD graphName RETURN 1", names=names).consume()
        session.run("MATCH (n) DETACH DELETE n").consume()

    def answer(self, case: Case) -> Any:
        try:
            result = next(self.sessions).run(case.statement, self.parameters)
            columns = list(result.keys())
            rows = [self.plain("", dict(record)) for record in result]
        except Neo4jError as error:
            is_expected = case.phrase and case.phrase in str(error.message)
            return {"error": error.code} if is_expected else {"unexpected error": error.message}
        if case.statement.startswith("CALL gds.knn."):
            rows = [{key: value for key, value in row.items() if key != "ranIterations"} for row in rows]
        rows.sort(key=lambda row: json.dumps(rounded([row.get(column) for column in columns])))
        if case.comparison == "groups":
            rows = by_groups(rows)
        return {"columns": columns, "rows": shape_of(rows) if case.comparison == "shape" else rows}

    def plain(self, name: str, value: Any) -> Any:
        """Replaces nodes and their ids by their numbers, and leaves out what varies."""
        if isinstance(value, Node):
            return {"node": value["k"]}
        if isinstance(value, GraphPath):
            return [[node["k"] for node in value.nodes], [[step.type, dict(step)] for step in value.relationships]]
        if isinstance(value, dict):
            present = {key: entry for key, entry in value.items() if entry not in (None, []) and not VARYING.fullmatch(key)}
            return {key: self.plain(key, entry) for key, entry in sorted(present.items())}
        if isinstance(value, list):
            return [self.plain(name, element) for element in value]
        if isinstance(value, float) and not math.isfinite(value):
            return str(value)
        return self.numbers.get(value, value) if IDS.fullmatch(name) else value


def rounded(value: Any) -> Any:
    if isinstance(value, list):
        return [rounded(element) for element in value]
    return f"{value:012.3f}" if isinstance(value, (int, float)) else value


def by_groups(rows: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Numbers the communities in the order of their first nodes."""
    numbers: dict[Any, int] = {}
    for row in rows:
        for column in (*COMMUNITIES, "propertyValue"):
            if column in row:
                row[column] = numbers.setdefault(row[column], len(numbers))
    return rows


def shape_of(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: entry if key == "configuration" else shape_of(entry) for key, entry in value.items()}
    return [shape_of(element) for element in value] if isinstance(value, list) else type(value).__name__


def differences(place: str, actual: Any, expected: Any) -> Iterator[str]:
    if isinstance(actual, dict) and isinstance(expected, dict) and actual.keys() == expected.keys():
        for key in actual:
            yield from differences(f"{place}.{key}", actual[key], expected[key])
    elif isinstance(actual, list) and isinstance(expected, list) and len(actual) == len(expected):
        for position, pair in enumerate(zip(actual, expected)):
            yield from differences(f"{place}[{position}]", *pair)
    elif isinstance(actual, float) and isinstance(expected, float):
        if not math.isclose(actual, expected, rel_tol=TOLERANCE, abs_tol=2e-6):
            yield f"{place} is {actual} instead of {expected}"
    elif (type(actual), actual) != (type(expected), expected):
        yield f"{place} is {actual}\n    instead of {expected}"


def check(database: Database, file: str) -> list[str]:
    recorded = [json.loads(line) for line in (HERE / FILES[file]).read_text(encoding="utf-8").splitlines()]
    if [statement for statement, _ in recorded] != [case.statement for case in cases(file)]:
        return [f"{file} has changed since its answers were recorded; run `record`"]
    failures = []
    for case, (_, expected) in zip(cases(file), recorded):
        found = list(differences("", database.answer(case), expected))
        failures += ["\n  ".join([case.statement, *found[:5]])] if found else []
    print(f"{len(recorded)} statements of {file} were compared, with {len(failures)} failures")
    return failures


def record(database: Database, file: str) -> list[str]:
    answers = [(case, database.answer(case)) for case in cases(file)]
    lines = (json.dumps([case.statement, answer], separators=(",", ":")) + "\n" for case, answer in answers)
    (HERE / FILES[file]).write_text("".join(lines), encoding="utf-8")
    wrong = [(case, answer) for case, answer in answers if "unexpected error" in answer or (case.phrase and "rows" in answer)]
    return [f"{case.statement}\n  {answer}" for case, answer in wrong]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("command", choices=["record", "check"])
    parser.add_argument("addresses", nargs="+", help="the Bolt addresses of the members of an empty database, as HOST:PORT")
    parser.add_argument("--only", choices=FILES, help="the file of cases to use, instead of all")
    arguments = parser.parse_args()
    drivers = [GraphDatabase.driver(f"bolt://{address}", notifications_min_severity="OFF") for address in arguments.addresses]
    sessions = [driver.session() for driver in drivers]
    command = record if arguments.command == "record" else check
    failures = []
    for file in [arguments.only] if arguments.only else FILES:
        database = Database(sessions)
        try:
            failures += command(database, file)
        finally:
            database.empty()
    print("\n".join(failures))
    for driver in drivers:
        driver.close()
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
