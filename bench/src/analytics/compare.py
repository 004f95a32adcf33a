"""Runs the analytical statements on Ladybug and on one member in turns, and compares their answers.

Each line of the output is a JSON list: a statement's name, whether it ran directly after writes, and the milliseconds
of processor time that Ladybug and the member took for one run.
"""

import argparse
import decimal
import json
import random
import re
import tempfile
import time
import tomllib
from pathlib import Path
from typing import Any

import ladybug
from bolt import Connection, Rows
from load import social_files
from measure import comparable

STATEMENTS = Path(__file__).parents[2] / "workload/analytics.toml"
COLUMN_TYPES = {"": "STRING", "int": "INT64", "float": "DOUBLE"}
# The first runs fill the caches of both databases.
WARM_UP_RUNS = 3
WRITTEN_ENTITIES = 100
# An idle member uses less than this part of a processor.
IDLE_SHARE = 0.1
IDLE_WITHIN_S = 120


class Ladybug:
    """Ladybug runs inside this process. One thread takes the least processor time."""

    def __init__(self, path: Path, csv_folder: Path) -> None:
        self.connection = ladybug.Connection(ladybug.Database(str(path), max_num_threads=1))
        self.create_tables(csv_folder)
        for file, names in social_files(csv_folder):
            if len(names) == 1:
                # The first column repeats the id.
                columns = ", ".join(f"column{at + 1}" for at in range(len(properties_of(file))))
                source = f"(LOAD FROM '{file}' (header=false, skip=1) RETURN {columns})"
                self.run(f"COPY {names[0]} FROM {source}")
            else:
                self.run(f"COPY {names[1]} FROM '{file}' (header=true, from='{names[0]}', to='{names[2]}')")
        self.run("CHECKPOINT")

    def create_tables(self, csv_folder: Path) -> None:
        ends: dict[str, list[str]] = {}
        properties: dict[str, list[str]] = {}
        for file, names in social_files(csv_folder):
            if len(names) == 1:
                self.run(f"CREATE NODE TABLE {names[0]} ({', '.join(properties_of(file))}, PRIMARY KEY (id))")
            else:
                ends.setdefault(names[1], []).append(f"FROM {names[0]} TO {names[2]}")
                properties[names[1]] = properties_of(file)
        for name, pairs in ends.items():
            self.run(f"CREATE REL TABLE {name} ({', '.join(pairs + properties[name])})")

    def run(self, text: str, parameters: dict[str, Any] | None = None) -> tuple[Rows, float]:
        began = time.process_time()
        rows = self.connection.execute(text, parameters or {}).get_all()
        milliseconds = (time.process_time() - began) * 1000
        # A sum of integers comes as a decimal number.
        rows = [[int(value) if isinstance(value, decimal.Decimal) else value for value in row] for row in rows]
        return rows, milliseconds


class Member:
    def __init__(self, address: str, process_id: int) -> None:
        self.connection = Connection(address)
        # This is what clock_getcpuclockid returns on Linux.
        self.clock = ~process_id << 3 | 2

    def run(self, text: str, parameters: dict[str, Any] | None = None) -> tuple[Rows, float]:
        began = time.clock_gettime(self.clock)
        rows, _ = self.connection.run(text, parameters)
        return rows, (time.clock_gettime(self.clock) - began) * 1000

    def wait_until_idle(self) -> None:
        """A member that has just started works in the background, which would count as the time of a statement."""
        for _ in range(IDLE_WITHIN_S):
            began = time.clock_gettime(self.clock)
            time.sleep(1)
            if time.clock_gettime(self.clock) - began < IDLE_SHARE:
                return
        raise SystemExit(f"the member is still busy after {IDLE_WITHIN_S} s")


def properties_of(file: Path) -> list[str]:
    """Returns the definitions of the columns that hold properties."""
    with file.open() as lines:
        columns = [column.partition(":") for column in lines.readline().strip().split(",")]
    return [f"{name} {COLUMN_TYPES[kind]}" for name, _, kind in columns if name]


def compared_times(text: str, databases: list[Ladybug | Member]) -> list[float]:
    results = [database.run(text) for database in databases]
    expected, found = (sorted(list(map(comparable, row)) for row in rows) for rows, _ in results)
    if found != expected:
        raise SystemExit(f"{text}\ngives {found[:5]}, but Ladybug has {expected[:5]}")
    return [milliseconds for _, milliseconds in results]


def write(texts: list[str], databases: list[Ladybug | Member], users: int) -> None:
    other, *keys = random.sample(range(users), 1 + WRITTEN_ENTITIES)
    for text in texts:
        parameters = {"keys": keys, "other": other} if "$other" in text else {"keys": keys}
        for database in databases:
            database.run(text, parameters)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("csv_folder", type=Path)
    parser.add_argument("address", help="the Bolt address of a member that has loaded the files")
    parser.add_argument("process_id", type=int, help="the member's process")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--only", default="", help="a regular expression for CLASS.NAME")
    arguments = parser.parse_args()
    classes = tomllib.loads(STATEMENTS.read_text())
    writes = classes.pop("writes")
    texts = {f"{group}.{name}": text for group, members in classes.items() for name, text in members.items()}
    texts = {name: text for name, text in texts.items() if re.search(arguments.only, name)}
    random.seed(1)
    with tempfile.TemporaryDirectory(dir=arguments.csv_folder.parent) as folder:
        member = Member(arguments.address, arguments.process_id)
        databases: list[Ladybug | Member] = [Ladybug(Path(folder, "graph"), arguments.csv_folder), member]
        users = member.run("MATCH (u:User) RETURN count(u)")[0][0][0]
        # The first plan makes the member read its statistics.
        member.run(f"EXPLAIN {next(iter(texts.values()))}")
        member.wait_until_idle()
        for name, text in texts.items():
            for number in range(WARM_UP_RUNS + arguments.rounds):
                times = compared_times(text, databases)
                if number >= WARM_UP_RUNS:
                    print(json.dumps([name, False, times]), flush=True)
        for name, text in texts.items():
            for _ in range(arguments.rounds):
                write(writes, databases, users)
                print(json.dumps([name, True, compared_times(text, databases)]), flush=True)


if __name__ == "__main__":
    main()
