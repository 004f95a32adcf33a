"""Runs the statements on several databases in turns, compares their answers, and prints the times as lines of JSON.

The first address is that of Neo4j. Each line holds a statement's class, name and number of runs, and its mean
milliseconds on each database.
"""

import argparse
import contextlib
import json
import multiprocessing
import multiprocessing.synchronize
import random
import re
import statistics
import tomllib
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from bolt import Connection, Rows
from schema import SHAPES, STATEMENTS

LDBC_STATEMENTS = Path(__file__).parents[3] / "node/tests/process/conformance/ldbc.cypher"
# Neo4j reaches its speed only after its code has been compiled.
WARM_UP_MS = 1500
WARM_UP_RUNS = 1500
WRITER_PAUSE_S = 0.005
# These statements need much memory or a good plan. They are not part of the geometric mean.
HARD = {
    "large": {
        "set_all": "MATCH (u:User) SET u.flag = $n",
        "reachable": "MATCH (:User {id: $user})-[:FRIEND*]->(f) RETURN count(DISTINCT f)",
        "sort_all": "MATCH (a:User)-[:FRIEND]->(b) RETURN a.id AS x, b.id AS y ORDER BY x, y",
        "value_join": "MATCH (t:Topic), (u:User) WHERE t.id < 1000 AND t.name = u.bio RETURN count(*)",
    },
    "grid": {
        "shortest": """MATCH p = shortestPath((:Cell {i: 0})-[:NEXT*]-(:Cell {i: 35}))
            WHERE all(n IN nodes(p) WHERE n.open) RETURN length(p)""",
        "reachable": "MATCH (:Cell {i: 0})-[:NEXT*]-(b) RETURN count(DISTINCT b)",
        "trails": "MATCH p = (:Cell {i: 0})-[:NEXT*]-() WHERE all(n IN nodes(p) WHERE n.i < 8) RETURN count(p)",
    },
}


@dataclass
class Statement:
    group: str
    name: str
    text: str
    bindings: list[dict[str, Any]]
    runs: int = 3
    writes: bool = False
    before: str | None = None

    def run(self, database: Connection, number: int) -> tuple[Rows, float]:
        binding = self.bindings[number % len(self.bindings)]
        if self.before:
            database.run(self.before, parameters_of(self.before, binding))
        return database.run(self.text, parameters_of(self.text, binding))


def parameters_of(text: str, binding: dict[str, Any]) -> dict[str, Any]:
    return {name: binding[name] for name in re.findall(r"\$(\w+)", text)}


def statements(ldbc: Path, bindings: list[dict[str, Any]], with_shapes: bool) -> Iterator[Statement]:
    for part in LDBC_STATEMENTS.read_text().split("\n// ")[1:]:
        name, text = part.split("\n", 1)
        if name.startswith("I") and (ldbc / "answers").exists():
            answers = json.loads((ldbc / f"answers/{name}.json").read_text())["bindings"]
            group = "LDBC short" if name.startswith("IS") else "LDBC complex"
            yield Statement(group, name, text, [answer["params"] for answer in answers], runs=len(answers))
    groups = tomllib.loads(STATEMENTS.read_text())
    if with_shapes:
        groups.update(tomllib.loads(SHAPES.read_text()))
    del groups["schema"]
    for group, members in groups.items():
        for name, fields in members.items():
            yield Statement(group, name, bindings=bindings, **fields)
    for group, members in HARD.items():
        for name, text in members.items():
            yield Statement(group, name, text, bindings, runs=1, writes=" SET " in text)


def comparable(value: Any) -> str:
    """Sums of floats and collected lists depend on the order in which a database finds its rows."""
    if isinstance(value, list):
        return str(sorted(map(comparable, value)))
    if isinstance(value, dict):
        return str(sorted((key, comparable(item)) for key, item in value.items()))
    # A mean such as 119.2140625 lies on the border between two roundings. The factor moves it to one side.
    return f"{value * (1 + 1e-11):.9g}" if isinstance(value, float) else repr(value)


def answer_of(statement: Statement, rows: Rows) -> list[list[str]]:
    answer = [list(map(comparable, row)) for row in rows]
    return answer if "ORDER BY" in statement.text.rpartition("RETURN")[2] else sorted(answer)


def warm_up(statement: Statement, database: Connection, budget_ms: float) -> None:
    for number in range(WARM_UP_RUNS):
        budget_ms -= statement.run(database, number % statement.runs)[1]
        if budget_ms < 0 and number + 1 >= statement.runs:
            return


def write_until(address: str, users: list[int], stop: multiprocessing.synchronize.Event) -> None:
    database = Connection(address)
    while not stop.wait(WRITER_PAUSE_S):
        database.run("MATCH (u:User {id: $id}) SET u.seen = rand()", {"id": random.choice(users)})


@contextlib.contextmanager
def writer(address: str, users: list[int]) -> Iterator[None]:
    stop = multiprocessing.Event()
    process = multiprocessing.Process(target=write_until, args=(address, users, stop), daemon=True)
    process.start()
    yield
    stop.set()
    process.join()
    if process.exitcode != 0:
        raise SystemExit(f"the writer at {address} has failed")


def one_round(statement: Statement, databases: list[Connection], first_binding: int) -> list[float]:
    numbers = range(first_binding, first_binding + statement.runs)
    results = [[statement.run(database, number) for number in numbers] for database in databases]
    for number, answers in zip(numbers, zip(*results)):
        expected, *others = (answer_of(statement, rows) for rows, _ in answers)
        for answer in others:
            if answer != expected:
                raise SystemExit(f"{statement.text}\nbinding {number}: {answer[:5]}, but Neo4j has {expected[:5]}")
    return [statistics.mean(milliseconds for _, milliseconds in result) for result in results]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("ldbc_folder", type=Path, help="without its answers, the LDBC statements are left out")
    parser.add_argument("csv_folder", type=Path)
    parser.add_argument("addresses", nargs="+")
    parser.add_argument("--rounds", type=int, default=3, choices=range(1, 11))
    parser.add_argument("--only", default="", help="a regular expression for CLASS.NAME")
    parser.add_argument("--warm-up-ms", type=float, default=WARM_UP_MS)
    parser.add_argument("--beside-writer", action="store_true", help="update users on all databases but the first")
    parser.add_argument("--new-parameters", action="store_true", help="give each round other parameters")
    parser.add_argument("--first-binding", type=int, default=0, help="reads take their parameters from this line on")
    parser.add_argument("--shapes", action="store_true", help="also run the statements of shapes.toml")
    parser.add_argument("--transactions", action="store_true", help="run each statement as a driver does by default")
    arguments = parser.parse_args()
    bindings = [json.loads(line) for line in (arguments.csv_folder / "bindings.jsonl").read_text().splitlines()]
    databases = [Connection(address, arguments.transactions) for address in arguments.addresses]

    with contextlib.ExitStack() as writers:
        for address in arguments.addresses[1:] if arguments.beside_writer else []:
            writers.enter_context(writer(address, [binding["user"] for binding in bindings]))
        for statement in statements(arguments.ldbc_folder, bindings, arguments.shapes):
            if not re.search(arguments.only, f"{statement.group}.{statement.name}"):
                continue
            # All databases must receive the same writes, so these are warmed up by whole rounds.
            changes_graph = statement.writes or statement.before is not None
            is_large = statement.group == "large"
            if not changes_graph and not is_large:
                warm_up(statement, databases[0], arguments.warm_up_ms)
            warm_up_rounds = 0 if is_large else 8 if changes_graph else 1
            for number in range(warm_up_rounds + (1 if is_large else arguments.rounds)):
                first_binding = number * statement.runs if changes_graph or arguments.new_parameters else 0
                if not changes_graph:
                    first_binding += arguments.first_binding
                times = one_round(statement, databases, first_binding)
                if number >= warm_up_rounds:
                    print(json.dumps([statement.group, statement.name, statement.runs, times]), flush=True)


if __name__ == "__main__":
    main()
